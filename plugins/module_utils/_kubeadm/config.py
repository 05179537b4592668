# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Write the configuration files of each kubeadm version from one description of a cluster.

The description uses the fields of ``kubeadm.k8s.io/v1beta4``, the newest API. They are converted for older APIs, or
refused if an older API has no such field. Sources: kubeadm's apis/kubeadm/v1beta2, v1beta3 and v1beta4 (types.go,
doc.go).
"""

from __future__ import annotations

import copy
import json
import re
from collections.abc import Iterable, Mapping
from dataclasses import dataclass, field
from typing import Any

from .._common import versions
from .._common.problems import refuse
from . import check as config_check
from . import fields as config_fields
from . import values as config_values

Document = dict[str, Any]
Path = tuple[str, ...]

# Timeouts of v1beta4, with their paths in older APIs: in ClusterConfiguration for init, in the same document for join.
_INIT_TIMEOUT: tuple[Path, Path] = (
    ("timeouts", "controlPlaneComponentHealthCheck"),
    ("apiServer", "timeoutForControlPlane"),
)
_JOIN_TIMEOUT: tuple[Path, Path] = (("timeouts", "discovery"), ("discovery", "timeout"))
# v1beta2 has no such fields, but its kubeadm has arguments for them.
_ARGUMENTS_OF_V1BETA2 = frozenset({"skipPhases", "patches"})
# Fields with secret values.
SECRET_FIELDS = frozenset({"token", "tlsBootstrapToken", "certificateKey"})
# JSON's escapes for one character as two surrogates. An even number of backslashes before them are characters.
_SURROGATES = re.compile(r"(?<!\\)((?:\\\\)*)(\\ud[89ab][0-9a-f]{2})(\\ud[c-f][0-9a-f]{2})")


def skipped_phases(cluster: Mapping[str, Any], named: Iterable[str]) -> list[str]:
    """The phases that kubeadm init skips: these, and those of disabled addons.

    Source: manageSkippedAddons in cmd/kubeadm/app/cmd/init.go of 1.36.

    Args:
        cluster: ClusterConfiguration.
        named: the phases in ``skipPhases`` or in an argument.
    """
    addons = {"addon/coredns": cluster.get("dns"), "addon/kube-proxy": cluster.get("proxy")}
    disabled = [phase for phase, addon in addons.items() if isinstance(addon, Mapping) and addon.get("disabled")]
    return list(dict.fromkeys([*named, *disabled]))


@dataclass(frozen=True)
class Description:
    """The configuration for kubeadm with the fields of v1beta4, without apiVersion and kind.

    Attributes:
        cluster: ClusterConfiguration. In all of these, ``extraArgs`` may be a mapping or a list of names and values.
        node: InitConfiguration or JoinConfiguration.
        kubelet: KubeletConfiguration, which is not converted.
        kube_proxy: KubeProxyConfiguration, which is not converted.
    """

    cluster: Document = field(default_factory=dict)
    node: Document = field(default_factory=dict, repr=False)
    kubelet: Document = field(default_factory=dict)
    kube_proxy: Document = field(default_factory=dict)

    @classmethod
    def from_options(cls, options: Mapping[str, Any]) -> Description:
        """From the options of a module with ``ARGUMENT_SPEC``.

        The description is a copy, because Ansible reports a module's options, and later steps add secrets.

        Raises:
            Refusal: it is not valid for any version.
        """
        expect(
            [
                ("InitConfiguration", options["node"]),
                ("ClusterConfiguration", options["cluster"]),
                ("KubeletConfiguration", options["kubelet"]),
                ("KubeProxyConfiguration", options["kube_proxy"]),
            ]
        )
        return cls(**{name: copy.deepcopy(options[name]) for name in ARGUMENT_SPEC})


ARGUMENT_SPEC: Document = {
    name: {"type": "dict", "default": {}} for name in ("cluster", "node", "kubelet", "kube_proxy")
}
# Of modules that run kubeadm init or join. Documented by the fragment _kubeadm.
NODE_SPEC: Document = {
    "node_ip": {"type": "str"},
    "ignore_preflight_errors": {"type": "list", "elements": "str", "default": []},
    "patches": {"type": "dict", "default": {}},
    "kubelet_patch": {"type": "dict", "default": {}},
    "kubelet_defaults": {"type": "dict"},
}


def expect(bodies: Iterable[tuple[str, Any]], kubeadm: versions.Version | None = None) -> None:
    """Check configurations, given as kind and body, for this kubeadm or for any version.

    Raises:
        Refusal: with all problems.
    """
    refuse([problem for kind, body in bodies for problem in config_check.check(kind, body, kubeadm)])


def with_node_ip(node: Document, node_ip: str | None) -> Document:
    """The configuration of a node with the kubelet's ``--node-ip``, unless the user has set it.

    With a cloud provider, the flag is left out. The provider registers the addresses, and kubelets before 1.27 do not
    start with two addresses.
    """
    registration = node.get("nodeRegistration") or {}
    given = config_values.arguments(registration.get("kubeletExtraArgs"))
    if not node_ip or "node-ip" in dict(given) or dict(given).get("cloud-provider"):
        return node
    return _with_argument(node, "node-ip", node_ip)


def with_resolv_conf(node: Document, path: str | None) -> Document:
    """The configuration of a node with the kubelet's ``--resolv-conf``, unless the user has set it."""
    given = config_values.arguments((node.get("nodeRegistration") or {}).get("kubeletExtraArgs"))
    return _with_argument(node, "resolv-conf", path) if path and "resolv-conf" not in dict(given) else node


def _with_argument(node: Document, name: str, value: str) -> Document:
    registration = node.get("nodeRegistration") or {}
    given = config_values.arguments(registration.get("kubeletExtraArgs"))
    extended = [{"name": name, "value": value} for name, value in (*given, (name, value))]
    return {**node, "nodeRegistration": {**registration, "kubeletExtraArgs": extended}}


def render_init(description: Description, kubeadm: versions.Version) -> list[Document]:
    """The documents for ``kubeadm init``. Some settings are in ``arguments`` instead.

    Raises:
        Refusal: the description is not valid for this kubeadm.
    """
    init, cluster, *components = _rendered(
        [
            ("InitConfiguration", description.node),
            ("ClusterConfiguration", description.cluster),
            ("KubeletConfiguration", description.kubelet),
            ("KubeProxyConfiguration", description.kube_proxy),
        ],
        kubeadm,
    )
    if versions.config_api(kubeadm) != "v1beta4":
        _move(init, _INIT_TIMEOUT[0], cluster, _INIT_TIMEOUT[1])
    return [init, cluster, *(document for document in components if len(document) > len(("apiVersion", "kind")))]


def render_join(description: Description, kubeadm: versions.Version) -> list[Document]:
    """The document for ``kubeadm join``. Some settings are in ``arguments`` instead.

    Raises:
        Refusal: as ``render_init``.
    """
    (join,) = _rendered([("JoinConfiguration", description.node)], kubeadm)
    if versions.config_api(kubeadm) != "v1beta4":
        _move(join, _JOIN_TIMEOUT[0], join, _JOIN_TIMEOUT[1])
    return [join]


def arguments(node: Mapping[str, Any], kubeadm: versions.Version) -> list[str]:
    """The settings of a node that this kubeadm accepts only as arguments.

    Skipped phases are not among them. Every kubeadm has an argument for them, which overrides the configuration.
    """
    if versions.config_api(kubeadm) != "v1beta2" or not node.get("patches"):
        return []
    return [f"--experimental-patches={node['patches']['directory']}"]


def secrets(documents: Iterable[Mapping[str, Any]]) -> list[str]:
    """All secrets in documents. Of a bootstrap token, this includes the part without the id."""
    found: list[str] = []

    def walk(value: Any) -> None:
        for key, inner in value.items() if isinstance(value, Mapping) else enumerate(value):
            if key in SECRET_FIELDS and isinstance(inner, str):
                found.extend((inner, inner.rpartition(".")[2]))
            elif isinstance(inner, (Mapping, list)):
                walk(inner)

    for document in documents:
        walk(document)
    return [secret for secret in found if secret]


def dump(documents: list[Document]) -> str:
    """The documents as one YAML file. They are written as JSON, in which no text can be taken for a number."""
    return "---\n".join(_yaml(document) + "\n" for document in documents)


def _yaml(document: Document) -> str:
    """JSON that is valid YAML. JSON escapes some characters as two surrogates, which YAML does not allow (1.2, 5.7)."""

    def one_character(match: re.Match[str]) -> str:
        character = (match[2] + match[3]).encode().decode("unicode_escape").encode("utf-16", "surrogatepass")
        return f"{match[1]}\\U{ord(character.decode('utf-16')):08x}"

    return _SURROGATES.sub(one_character, json.dumps(document, indent=2, sort_keys=True))


def _rendered(bodies: list[tuple[str, Document]], kubeadm: versions.Version) -> list[Document]:
    """Documents of these kinds and bodies for this kubeadm. The caller moves timeouts."""
    expect(bodies, kubeadm)
    documents = []
    for kind, body in bodies:
        api = config_fields.KINDS[kind].replace(
            "kubeadm.k8s.io/v1beta4", f"kubeadm.k8s.io/{versions.config_api(kubeadm)}"
        )
        document = {**_object(kind, body, kubeadm), "apiVersion": api, "kind": kind}
        if api.endswith("/v1beta2"):
            document = {key: value for key, value in document.items() if key not in _ARGUMENTS_OF_V1BETA2}
        documents.append(document)
    return documents


def _object(name: str, body: Mapping[str, Any], kubeadm: versions.Version) -> Document:
    """An object of ``fields`` without fields that are null, which means the same."""
    known = config_fields.fields(name)
    return {
        key: _value(known[key].type, value, kubeadm)
        for key, value in body.items()
        if value is not None and key in known
    }


def _value(type_name: str, value: Any, kubeadm: versions.Version) -> Any:
    if type_name in config_fields.TYPES:
        return _object(type_name, value, kubeadm)
    if type_name.startswith("list of "):
        return [_value(type_name[len("list of ") :], inner, kubeadm) for inner in value]
    if type_name.startswith("map of "):
        return {key: _value(type_name[len("map of ") :], inner, kubeadm) for key, inner in value.items()}
    if type_name == "arguments":
        pairs = config_values.arguments(value)
        as_list = versions.config_api(kubeadm) == "v1beta4"
        return [{"name": name, "value": text} for name, text in pairs] if as_list else dict(pairs)
    return versions.cri_socket(value, kubeadm) if type_name == "socket" else value


def _move(source: Document, path: Path, target: Document, new_path: Path) -> None:
    """Move a nested field to another place, and remove its parent if it is empty."""
    outer, name = path
    if outer not in source:
        return
    value = source[outer].pop(name, None)
    if not source[outer]:
        del source[outer]
    if value is not None:
        target.setdefault(new_path[0], {})[new_path[1]] = value

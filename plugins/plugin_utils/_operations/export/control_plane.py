# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""``cluster_configuration``, the security profile and the files of the control planes. Pure."""

from __future__ import annotations

import re
from collections.abc import Mapping
from typing import Any

from ansible_collections.kubeadm.ha.plugins.module_utils._common import constants
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm import control_plane as compared
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm import orderly_stop
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm.values import arguments, find
from ansible_collections.kubeadm.ha.plugins.module_utils._security.files import is_below

from ..._input import profile_parts
from ..._subjects.control_plane import settings
from . import fields
from .result import LEFT_OUT, SUPPLY, UNMANAGED, Export, HostState, Template

FILES = ".files"
"""Ansible does not read a folder with such a name as an inventory."""

_VARIABLE = "cluster_configuration"
_ELSEWHERE = (
    *("apiVersion", "kind", "kubernetesVersion", "clusterName", "controlPlaneEndpoint", "imageRepository"),
    *("networking", "certificatesDir", "etcd", *compared.SECTIONS.values()),
)
_DEFAULTS = {
    "caCertificateValidityPeriod": "87600h0m0s",
    "certificateValidityPeriod": "8760h0m0s",
    "encryptionAlgorithm": "RSA-2048",
    "dns": {"type": "CoreDNS"},
}
_PUBLIC_ENVIRONMENT = re.compile(r"GO(GC|MEMLIMIT|MAXPROCS|DEBUG)|TZ|(HTTPS?|NO)_PROXY", re.IGNORECASE)


def profile(export: Export, control_planes: Mapping[str, HostState]) -> list[profile_parts.Part]:
    """Set the variables of the parts that a run has turned on, and return these parts."""
    states = control_planes.values()
    names = {name for state in states for name in state["security"]} & profile_parts.VARIABLES.keys()
    contents = {path: file["content"] for state in states for path, file in state["files"].items() if file["content"]}
    on = profile_parts.values_of(names, contents)
    if provider := next(filter(None, (state["encryption"] for state in states)), ""):
        on[profile_parts.ENCRYPTION] = provider
    for name in names - on.keys():
        variable = profile_parts.VARIABLES[name][0]
        export.note(SUPPLY, f"Set {variable}, whose file is missing. Otherwise site.yml turns it off")
    export.variables |= {profile_parts.VARIABLES[name][0]: value for name, value in on.items()}
    return [profile_parts.Profile(on).part(name) for name in on]


def configuration(
    export: Export,
    recorded: Mapping[str, Any],
    control_planes: Mapping[str, HostState],
    parts: list[profile_parts.Part],
) -> None:
    """Take what kubeadm-config and all control planes agree on. With anything else, a run would change one of them."""
    top_level = {
        name: value for name, value in recorded.items() if name not in _ELSEWHERE and value != _DEFAULTS.get(name)
    }
    result = fields.accepted(export, _VARIABLE, fields.pruned(top_level))
    for pod, section in compared.SECTIONS.items():
        result[section] = _pod_section(export, pod, recorded.get(section) or {}, control_planes, parts)
    if local_etcd := find(recorded, "etcd.local"):
        result["etcd"] = {"local": _etcd_section(export, local_etcd, control_planes)}
    export.variables[_VARIABLE] = _without_empty(result)
    for host, state in control_planes.items():
        etcd = state["etcd"]
        by_hand = compared.added_by_hand(recorded, state["control_plane"])
        by_hand += compared.mounts_by_hand(recorded, state["control_plane"])
        if local_etcd:
            by_hand += compared.etcd_by_hand(recorded, etcd["flags"], etcd["folder"], etcd["patched"])
        for change in by_hand:
            text = f"{change.setting} was changed by hand. Add it to {_VARIABLE}, or an upgrade would undo it"
            export.note(LEFT_OUT, text, [host])


def _pod_section(
    export: Export,
    pod: str,
    recorded: Mapping[str, Any],
    control_planes: Mapping[str, HostState],
    parts: list[profile_parts.Part],
) -> dict[str, Any]:
    """Return a section such as ``apiServer``, without what the collection and the parts of the profile add."""
    section = compared.SECTIONS[pod]
    own_flags = {pair for part in parts for pair in part.flags.get(pod, {}).items()}
    own_flags.update(orderly_stop.FLAGS.items())
    pairs = [pair for pair in arguments(recorded.get("extraArgs")) if pair not in own_flags]
    volumes = [
        volume for volume in recorded.get("extraVolumes") or () if not volume["name"].startswith(constants.OWN_VOLUME)
    ]

    def agreed(name: str, entries: list[Any]) -> list[Any]:
        return [entry for entry in entries if _agreed(export, section, name, [entry], control_planes)]

    return {
        "extraArgs": _flags(export, pod, section, pairs, control_planes),
        "extraVolumes": agreed("extraVolumes", volumes),
        "extraEnvs": [variable for variable in recorded.get("extraEnvs") or () if _is_public(export, pod, variable)],
        "certSANs": agreed("certSANs", recorded.get("certSANs") or []),
    }


def _etcd_section(
    export: Export, recorded: Mapping[str, Any], control_planes: Mapping[str, HostState]
) -> dict[str, Any]:
    rest = {name: value for name, value in recorded.items() if name not in ("extraArgs", "extraEnvs", "dataDir")}
    pairs = [pair for pair in arguments(recorded.get("extraArgs")) if pair[0] not in compared.FIXED_FOR_ETCD]
    folder = recorded.get("dataDir") or constants.ETCD_DATA_DIR
    has_folder = folder != constants.ETCD_DATA_DIR and _agreed(export, "etcd.local", "dataDir", folder, control_planes)
    flags = _flags(export, "etcd", "etcd.local", pairs, control_planes)
    return {**rest, "extraArgs": flags, "dataDir": folder if has_folder else ""}


def _without_empty(document: Mapping[str, Any]) -> dict[str, Any]:
    """Drop empty fields, but no flags or feature gates, because these can have an empty value."""
    cleaned = {
        name: _without_empty(value)
        if isinstance(value, Mapping) and name not in ("extraArgs", "featureGates")
        else value
        for name, value in document.items()
    }
    return {name: value for name, value in cleaned.items() if value}


def _flags(
    export: Export, pod: str, section: str, pairs: list[tuple[str, str]], control_planes: Mapping[str, HostState]
) -> Any:
    """Return the flags to export, as a mapping unless one of them occurs twice."""
    kept = []
    for name in dict(pairs):
        entries = [{"name": name, "value": value} for flag, value in pairs if flag == name]
        if any(fields.is_secret(name, entry["value"]) for entry in entries):
            fields.withhold(export, f"{pod} --{name}")
        elif _agreed(export, section, "extraArgs", entries, control_planes):
            kept += entries
    as_mapping = dict(arguments(kept))
    return as_mapping if len(as_mapping) == len(kept) else kept


def _agreed(export: Export, section: str, name: str, value: Any, control_planes: Mapping[str, HostState]) -> bool:
    """Return whether all control planes run with this field and the plan accepts it. Otherwise, note why not."""
    document = {"etcd": {"local": {name: value}}} if section == "etcd.local" else {section: {name: value}}
    is_agreed = True
    for host, state in control_planes.items():
        etcd = state["etcd"]
        differences = compared.differences(document, state["control_plane"])
        for difference in differences + compared.etcd_differences(
            document, etcd["flags"], etcd["folder"], etcd["patched"]
        ):
            subject = (
                f"The name {difference.wanted} in the {difference.setting}"
                if name == "certSANs"
                else difference.setting
            )
            export.note(LEFT_OUT, f"{subject} is not as in {settings.KUBEADM_CONFIG}", [host])
            is_agreed = False
    return is_agreed and fields.is_valid(export, _VARIABLE, document)


def _is_public(export: Export, pod: str, variable: Mapping[str, Any]) -> bool:
    name, value = variable["name"], variable.get("value", "")
    if value and (not _PUBLIC_ENVIRONMENT.fullmatch(name) or fields.is_secret(name, value)):
        fields.withhold(export, f"The environment variable {name} of {pod}")
        return False
    return True


def files(export: Export, recorded: Mapping[str, Any], control_planes: Mapping[str, HostState]) -> None:
    """Keep the files of a run in the inventory. Others are only copied, because their volumes would change."""
    pods: dict[str, list[str]] = {}
    for pod, section in compared.SECTIONS.items():
        for volume in find(recorded, f"{section}.extraVolumes") or ():
            if volume["name"].startswith(constants.OWN_VOLUME) and volume.get("pathType") == "File":
                pods.setdefault(volume["hostPath"], []).append(pod)
    entries = []
    for path in sorted({*pods, *(path for state in control_planes.values() for path in state["files"])}):
        if is_below(path, [constants.OWN_FILES]):
            continue
        copies = {host: state["files"][path] for host, state in control_planes.items() if path in state["files"]}
        first = next(iter(copies.values()), {"content": None, "is_private": True})
        if first["content"] is not None:
            export.files[path] = str(first["content"])
        if len(copies) < len(control_planes) or len({copy["digest"] for copy in copies.values()}) > 1:
            export.note(LEFT_OUT, f"{path} is not the same on all control planes")
        if path in pods:
            content = Template(
                f"{{{{ lookup('ansible.builtin.file', inventory_dir ~ '/{FILES}{path}', rstrip=false) }}}}"
            )
            entries.append({"path": path, "content": content, "pods": pods[path], "secret": first["is_private"]})
            if first["content"] is None:
                text = f"Copy {path} from a control plane to {FILES}{path}, and encrypt it with ansible-vault"
                export.note(SUPPLY, f"{text}. It can have a secret, and the plan needs it")
        elif first["content"] is None:
            export.note(SUPPLY, f"{path} can have a secret. Keep your own backup. Joining control planes get a copy")
        else:
            export.note(UNMANAGED, f"{path}. Joining control planes get a copy, and there is one in {FILES}")
    export.variables["cluster_control_plane_files"] = entries

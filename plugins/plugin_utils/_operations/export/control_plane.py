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
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm.values import arguments, find
from ansible_collections.kubeadm.ha.plugins.module_utils._security import pod_security
from ansible_collections.kubeadm.ha.plugins.module_utils._security.files import is_below

from ..._input import profile_parts
from ..._subjects.control_plane import settings
from . import fields
from .result import LEFT_OUT, SUPPLY, UNMANAGED, Export, Found, Template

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


def profile(made: Export, planes: Mapping[str, Found]) -> list[profile_parts.Part]:
    """Set the variables of the parts that a run has turned on, and return these parts."""
    on: dict[str, Any] = {}
    for found in planes.values():
        contents = {path: one["content"] or "" for path, one in found["files"].items()}
        on |= {name: True for name in found["security"] if name in profile_parts.VARIABLES}
        on |= {profile_parts.ENCRYPTION: found["encryption"]} if found["encryption"] else {}
        if level := re.search(r"enforce: (\w+)", contents.get(pod_security.FILE, "")):
            on |= {profile_parts.POD_SECURITY: level[1]} if profile_parts.POD_SECURITY in on else {}
        if profile_parts.OIDC in on:
            (file,) = profile_parts.Profile().part(profile_parts.OIDC).files
            on[profile_parts.OIDC] = _oidc(settings.load(contents.get(file.path, ""))) or on[profile_parts.OIDC]
    for name in [name for name, value in on.items() if value is True and profile_parts.VARIABLES[name][2] is not True]:
        made.note(
            SUPPLY, f"Set {profile_parts.VARIABLES[name][0]}, whose file is missing. Otherwise site.yml turns it off"
        )
        del on[name]
    made.variables |= {profile_parts.VARIABLES[name][0]: value for name, value in on.items()}
    return [profile_parts.Profile(on).part(name) for name in on]


def _oidc(authentication: Mapping[str, Any]) -> dict[str, Any]:
    found: dict[str, Any] = {}
    for jwt in authentication.get("jwt", ()):
        found = {"issuer": jwt["issuer"]["url"], "client_id": jwt["issuer"]["audiences"][0]}
        found |= {"ca": jwt["issuer"]["certificateAuthority"]} if "certificateAuthority" in jwt["issuer"] else {}
        found |= {f"{kind}_{key}": one for kind, claim in jwt["claimMappings"].items() for key, one in claim.items()}
    return found


def configuration(
    made: Export, recorded: Mapping[str, Any], planes: Mapping[str, Found], added: list[profile_parts.Part]
) -> None:
    """Take what kubeadm-config and all control planes agree on. With anything else, a run would change one of them."""
    others = {name: one for name, one in recorded.items() if name not in _ELSEWHERE and one != _DEFAULTS.get(name)}
    result = fields.accepted(made, _VARIABLE, fields.pruned(others))
    for pod, section in compared.SECTIONS.items():
        given = recorded.get(section) or {}
        of_profile = {pair for part in added for pair in part.flags.get(pod, {}).items()}
        pairs = [pair for pair in arguments(given.get("extraArgs")) if pair not in of_profile]
        volumes = [one for one in given.get("extraVolumes") or () if not one["name"].startswith(constants.OWN_VOLUME)]
        result[section] = {
            "extraArgs": _flags(made, pod, section, pairs, planes),
            "extraVolumes": [one for one in volumes if _agreed(made, section, "extraVolumes", [one], planes)],
            "extraEnvs": [one for one in given.get("extraEnvs") or () if _is_public(made, pod, one)],
            "certSANs": [
                one for one in given.get("certSANs") or () if _agreed(made, section, "certSANs", [one], planes)
            ],
        }
    if local := find(recorded, "etcd.local"):
        rest = {name: one for name, one in local.items() if name not in ("extraArgs", "extraEnvs", "dataDir")}
        pairs = [pair for pair in arguments(local.get("extraArgs")) if pair[0] not in compared.FIXED_FOR_ETCD]
        folder = local.get("dataDir") or constants.ETCD_DATA_DIR
        has_folder = folder != constants.ETCD_DATA_DIR and _agreed(made, "etcd.local", "dataDir", folder, planes)
        flags = _flags(made, "etcd", "etcd.local", pairs, planes)
        result["etcd"] = {"local": {**rest, "extraArgs": flags, "dataDir": folder if has_folder else ""}}
    made.variables[_VARIABLE] = _without_empty(result)
    for host, found in planes.items():
        etcd = found["etcd"]
        by_hand = compared.added_by_hand(recorded, found["control_plane"])
        by_hand += compared.mounts_by_hand(recorded, found["control_plane"])
        by_hand += compared.etcd_by_hand(recorded, etcd["flags"], etcd["folder"], etcd["patched"]) if local else []
        for one in by_hand:
            text = f"{one.setting} was changed by hand. Add it to {_VARIABLE}, or an upgrade would undo it"
            made.note(LEFT_OUT, text, [host])


def _without_empty(document: Mapping[str, Any]) -> dict[str, Any]:
    """A flag can have an empty value."""
    inner = {
        name: _without_empty(one) if isinstance(one, Mapping) and name not in ("extraArgs", "featureGates") else one
        for name, one in document.items()
    }
    return {name: one for name, one in inner.items() if one}


def _flags(made: Export, pod: str, section: str, pairs: list[tuple[str, str]], planes: Mapping[str, Found]) -> Any:
    kept = []
    for name in dict(pairs):
        entries = [{"name": name, "value": value} for other, value in pairs if other == name]
        if any(fields.is_secret(name, one["value"]) for one in entries):
            fields.withhold(made, f"{pod} --{name}")
        elif _agreed(made, section, "extraArgs", entries, planes):
            kept += entries
    as_mapping = dict(arguments(kept))
    return as_mapping if len(as_mapping) == len(kept) else kept


def _agreed(made: Export, section: str, name: str, value: Any, planes: Mapping[str, Found]) -> bool:
    document = {"etcd": {"local": {name: value}}} if section == "etcd.local" else {section: {name: value}}
    is_agreed = True
    for host, found in planes.items():
        etcd = found["etcd"]
        differences = compared.differences(document, found["control_plane"])
        for one in differences + compared.etcd_differences(document, etcd["flags"], etcd["folder"], etcd["patched"]):
            subject = f"The name {one.wanted} in the {one.setting}" if name == "certSANs" else one.setting
            made.note(LEFT_OUT, f"{subject} is not as in {settings.KUBEADM_CONFIG}", [host])
            is_agreed = False
    return is_agreed and fields.is_valid(made, _VARIABLE, document)


def _is_public(made: Export, pod: str, variable: Mapping[str, Any]) -> bool:
    name, value = variable["name"], variable.get("value", "")
    if value and (not _PUBLIC_ENVIRONMENT.fullmatch(name) or fields.is_secret(name, value)):
        fields.withhold(made, f"The environment variable {name} of {pod}")
        return False
    return True


def files(made: Export, recorded: Mapping[str, Any], planes: Mapping[str, Found]) -> None:
    """Files of a run stay in the inventory. Others are only copied, because their volumes would change."""
    pods: dict[str, list[str]] = {}
    for pod, section in compared.SECTIONS.items():
        for volume in find(recorded, f"{section}.extraVolumes") or ():
            if volume["name"].startswith(constants.OWN_VOLUME) and volume.get("pathType") == "File":
                pods.setdefault(volume["hostPath"], []).append(pod)
    entries = []
    for path in sorted({*pods, *(path for found in planes.values() for path in found["files"])}):
        if is_below(path, [constants.OWN_FILES]):
            continue
        copies = {host: found["files"][path] for host, found in planes.items() if path in found["files"]}
        first = next(iter(copies.values()), {"content": None, "is_private": True})
        if first["content"] is not None:
            made.files[path] = str(first["content"])
        if len(copies) < len(planes) or len({one["digest"] for one in copies.values()}) > 1:
            made.note(LEFT_OUT, f"{path} is not the same on all control planes")
        if path in pods:
            content = Template(
                f"{{{{ lookup('ansible.builtin.file', inventory_dir ~ '/{FILES}{path}', rstrip=false) }}}}"
            )
            entries.append({"path": path, "content": content, "pods": pods[path], "secret": first["is_private"]})
            if first["content"] is None:
                text = f"Copy {path} from a control plane to {FILES}{path}, and encrypt it with ansible-vault"
                made.note(SUPPLY, f"{text}. It can have a secret, and the plan needs it")
        elif first["content"] is None:
            made.note(SUPPLY, f"{path} can have a secret. Keep your own backup. Joining control planes get a copy")
        else:
            made.note(UNMANAGED, f"{path}. Joining control planes get a copy, and there is one in {FILES}")
    made.variables["cluster_control_plane_files"] = entries

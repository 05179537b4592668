# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What an export reads on a host. The content of a file leaves the host only if it has no secret."""

from __future__ import annotations

import contextlib
import glob
import os
import re
import socket
import stat
from typing import Any

from .._common import constants, versions, yaml_text
from .._common.files import WRITTEN, read_text
from .._common.https_json import RequestFailed
from .._coredns import installed as coredns
from .._facts import cluster_facts, facts, preparation
from .._helm import preset_objects
from .._helm import releases as helm_releases
from .._kubeadm import patches
from .._kubernetes import client as kube_api
from .._kubernetes import users
from .._load_balancer import kubespray_proxy, local_proxy
from .._manifests import record as manifest_record
from .._node import own_node, programs, static_pods
from .._renewal import installed as renewal
from .._runtime import runtime_releases
from .._security import files, node
from .._system import settings, systemd
from . import containerd
from .secrecy import has_secret

# Other formats can have a secret that no pattern finds, such as a list of tokens.
_PUBLIC_KINDS = re.compile(
    r"Policy|(KubeScheduler|Admission|Authentication|Authorization|Tracing|EgressSelector|PodSecurity)Configuration"
)
_SERVICES = ("etcd.service", "etcd-events.service", "k8s-certs-renew.timer", "haproxy.service", "keepalived.service")


def observe(run: systemd.Runner, timeout: float) -> dict[str, Any]:
    """Return all about this host. Flags and configurations are as they are, so the result must not be logged."""
    installed, present = programs.collect(), own_node.kubeadm_files()
    releases = (versions.find(program["version"]) for program in installed["programs"].values())
    version = next(filter(None, releases), None) or versions.parse(f"1.{versions.NEWEST_MINOR}.0")
    is_control_plane = constants.POD_MANIFESTS[0] in present
    api = cluster_facts.api_state(version, timeout) if is_control_plane and constants.ADMIN_CONF in present else None
    pods = {os.path.basename(path) for path in glob.glob(f"{constants.MANIFESTS}/*")}
    return {
        **installed,
        "hostname": socket.gethostname().lower(),
        "identity": own_node.identity(),
        "ca": facts.kubelet_ca(),
        "api": api and {**api, **(_cluster_objects(timeout) if api["answers"] else {})},
        "control_plane": facts.control_plane() if is_control_plane else None,
        "files": _files() if is_control_plane else {},
        "etcd": facts.etcd_files(),
        "etcd_configuration": read_text(constants.ETCD_CONFIGURATION) or "",
        "kubelet": facts.kubelet(),
        "kubelet_flags": next((flags for _pid, flags in static_pods.processes("kubelet")), {}),
        "cri_socket": own_node.cri_socket(version),
        "patches": {os.path.basename(path): _read_if_public(path) for path in sorted(glob.glob(f"{patches.FOLDER}/*"))},
        "containerd": containerd.observe(run),
        "containerd_release": runtime_releases.number(runtime_releases.selected()),
        "security": node.recorded(),
        "encryption": _encryption_provider(),
        "local_proxy": bool(local_proxy.installed()),
        "kubespray_proxy": kubespray_proxy.own().get("manifest", ""),
        "haproxy": _read_if_ours(constants.HAPROXY),
        "keepalived": _read_if_ours(constants.KEEPALIVED),
        "kube_vip": _read_if_ours(f"{constants.MANIFESTS}/kube-vip.yaml"),
        "static_pods": sorted(pods - {f"{name}.yaml" for name in static_pods.NAMES}),
        "services": [name for name in _SERVICES if systemd.show(run, name).active and not _is_idle(name)],
        "cni": sorted(map(os.path.basename, glob.glob(f"{constants.CNI_CONFIGURATIONS}/*.conf*"))),
        "swap": bool(settings.active_swaps(read_text("/proc/swaps") or "")),
        "selinux": (read_text("/sys/fs/selinux/enforce") or "").strip() == "1",
        "certificate_renewal": renewal.observe(run).get("schedule", ""),
        "additions": preparation.additions(),
        "hosts_entries": settings.HOSTS_BEGIN in (read_text("/etc/hosts") or ""),
    }


def _is_idle(service: str) -> bool:
    """Return whether it is an HAProxy that listens nowhere.

    Debian starts HAProxy with its package, also on a node that needs only the program.
    """
    configuration = read_text(constants.HAPROXY) if service == "haproxy.service" else None
    return bool(configuration) and not re.search(r"(?m)^\s*bind\s", str(configuration))


def _cluster_objects(timeout: float) -> dict[str, Any]:
    """Return the workloads in kube-system, the users of ``cluster_users``, CoreDNS, manifests and releases."""
    observed: dict[str, Any] = {"workloads": [], "users": []}
    with contextlib.suppress(RequestFailed):
        api = kube_api.local_admin(timeout)
        observed["coredns"] = coredns.observe(api)
        observed["manifests"] = sorted(manifest_record.observe(api).get("digests", ()))
        for kind in ("DaemonSet", "Deployment", "StatefulSet"):
            objects = api.get(f"/apis/apps/v1/namespaces/kube-system/{kind.lower()}s")["items"]
            observed["workloads"] += [f"{kind} {workload['metadata']['name']}" for workload in objects]
        for kind in ("clusterrolebindings", "rolebindings"):
            objects = api.get(f"{users.RBAC_PATH}/{kind}?labelSelector={users.LABEL}")["items"]
            observed["users"] += [subject["name"] for binding in objects for subject in binding.get("subjects", ())]
        observed["dns_cache"] = _has_plain_dns_cache(api)
        observed["releases"] = _own_releases(api)
    return observed


def _own_releases(api: kube_api.KubeApi) -> list[str]:
    """Return ``namespace/name`` of each release of Helm whose last revision a run has made."""
    keys = []
    for key, metadata in sorted(helm_releases.last_secrets(api).items()):
        if helm_releases.revision(metadata, helm_releases.stored(api, metadata)).digest:
            keys.append(key)
    return keys


def _has_plain_dns_cache(api: kube_api.KubeApi) -> bool:
    """Return whether the DNS cache has only the values of the preset.

    The variable alone would take back the values that an entry of ``cluster_charts`` has added.
    """
    metadata = helm_releases.last_secrets(api, "kube-system").get(f"kube-system/{preset_objects.DNS_CACHE}")
    release = helm_releases.stored(api, metadata) if metadata else {}
    if not preset_objects.is_own_cache(release.get("manifest", "")):
        return False
    return set(release.get("config") or ()) == {"addresses", "domain"}


def _files() -> dict[str, dict[str, Any]]:
    """Return by path the files that the control plane mounts: ``digest``, ``is_private``, and ``content`` or None."""
    by_path = {}
    for file in files.listed():
        is_private, content = not file["mode"] & stat.S_IROTH, _read_if_public(file["path"])
        is_declared_public = not file["keep"] and not is_private  # secret: false in cluster_control_plane_files
        is_shown = is_declared_public or (file["keep"] and _is_of_public_kind(content))
        if files.is_below(file["path"], [constants.OWN_FILES]):
            content = read_text(file["path"]) if is_declared_public else None  # the collection has written it
        by_path[file["path"]] = {
            "digest": file["digest"],
            "is_private": is_private,
            "content": content if is_shown else None,
        }
    return by_path


def _is_of_public_kind(content: str | None) -> bool:
    return bool(_PUBLIC_KINDS.fullmatch(str(yaml_text.value_at(yaml_text.load_if_valid(content), "kind"))))


def _read_if_public(path: str) -> str | None:
    try:
        with open(path, encoding="utf-8", newline="") as file:
            text = file.read(files.LARGEST)
    except (OSError, ValueError):
        return None
    return None if has_secret(text) else text


def _read_if_ours(path: str) -> str:
    text = read_text(path) or ""
    return text if WRITTEN in text[:100] else ""


def _encryption_provider() -> str:
    paths = (path for path, _value in yaml_text.values_in(yaml_text.read(constants.ENCRYPTION_FILE)))
    return next((str(step) for path in paths for step in path if step in ("secretbox", "aescbc")), "")

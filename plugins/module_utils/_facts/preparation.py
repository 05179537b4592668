# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Check if a host has changed since the last run prepared it.

At the end of the preparation, a run records its settings, and the state of files, programs and services. The next run
compares them in one module, and skips the roles for an unchanged host.
"""

from __future__ import annotations

import fnmatch
import glob
import hashlib
import hmac
import json
import os
import secrets
import shutil
import subprocess
from typing import Any

from .._common import constants
from .._common.files import read_text, write_atomic
from .._load_balancer import local_proxy
from .._pki import files as pki
from .._runtime import container_runtimes
from .._system import settings

RECORD = "/var/lib/kubeadm.ha/prepared.json"
INTERRUPTED = "an interrupted preparation"
# The host does not show which of its settings come from the inventory. These are no secrets.
_ADDITIONS = ("cluster_sysctls", "cluster_kernel_modules", "cluster_host_packages", "cluster_host_services")

_RUNTIMES = container_runtimes.RUNTIMES.values()
_PATHS = (
    "/etc/hosts",
    "/etc/fstab",
    "/etc/modules-load.d/*",
    "/etc/sysctl.d/*",
    "/etc/selinux/config",
    settings.NETWORK_MANAGER_CONF,
    "/etc/apt/preferences.d/*",
    "/etc/crictl.yaml",
    *(f"{runtime.folder}/**" for runtime in _RUNTIMES),
    "/etc/containers/registries.conf.d/*",
    "/etc/haproxy/*",
    "/etc/keepalived/*",
    "/etc/systemd/system/*",
    "/etc/systemd/system/*.d/*",
    "/opt/kubeadm-ha/*",
    "/opt/cni/bin/*",
    "/etc/kubernetes/manifests/etcd.yaml",
    "/etc/kubernetes/manifests/kube-vip.yaml",
    "/etc/kubernetes/pki/etcd/*",
)
_PROGRAMS = ("kubeadm", "kubelet", "kubectl", "crictl", "runc", "haproxy", *(runtime.command for runtime in _RUNTIMES))
_SERVICES = (
    *("kubelet.service", "haproxy.service", "keepalived.service", "bridge-network.service"),
    *(runtime.service for runtime in _RUNTIMES),
)
UPGRADED_ENTRIES = {
    # A newer Kubernetes needs nothing of the kernel or the distribution that an older one does not need.
    "kubernetes": (
        "cluster_bundle",
        "cluster_checksums",
        "cluster_cni_plugins_url",
        "cluster_cni_plugins_version",
        "cluster_crictl_url",
        "cluster_crictl_version",
        "cluster_kubernetes_version",
        "cluster_package_key",
        "cluster_package_repository",
        "cluster_release_url",
        *(f"*bin/{name}" for name in ("kubeadm", "kubelet", "kubectl", "crictl")),
        "/opt/cni/bin/*",
        "/etc/apt/preferences.d/kubernetes.pref",
        "/etc/kubernetes/*",
        "/etc/systemd/system/kubelet.service*",
        "kubelet.service",
        *(f"{runtime.folder}/*" for runtime in _RUNTIMES),  # they name the pause image
    ),
    "network": (
        "cluster_calico_mode",
        "cluster_network",
        "cluster_network_manifests",
        "bridge-network.service",
        "/etc/sysctl.d/*cilium*",
        "/etc/systemd/system/bridge-network.service",
        "/opt/cni/bin/*",
        "/opt/kubeadm-ha/bridge_network.py",
        settings.NETWORK_MANAGER_CONF,
    ),
    "container_runtime": (
        "cluster_container_runtime_version",
        "cluster_containerd_url",
        "cluster_crio_key",
        "cluster_crio_repository",
        "*bin/runc",
        *(f"*bin/{runtime.command}" for runtime in _RUNTIMES),
        "/etc/apt/preferences.d/crio.pref",
        "/etc/systemd/system/cri-o.service",
        *(f"/etc/systemd/system/{runtime.service}*" for runtime in _RUNTIMES),
        *(runtime.service for runtime in _RUNTIMES),
    ),
}
"""By upgraded part, patterns of the record's entries for which the upgrade has done all that a preparation would do."""


def compare(wanted: str, record: str = RECORD) -> dict[str, Any] | None:
    """The changes since the record was written.

    Args:
        wanted: the settings of this run, a JSON object. They may be secret.
        record: the file.

    Returns:
        ``differences``: names of settings, paths, sysctls and services, without their values. ``plan``: the values from
        the plan of that run. None without a record.
    """
    try:
        kept = json.loads(read_text(record) or "")
        before = {**kept["state"], **kept["settings"]}
        now = {**state(), **_added_units(kept.get("additions", {})), **_digests(wanted, kept["salt"])}
        # Records of release 1.0 have other names for sysctls, and no values. The file of the sysctls is compared, too.
        names = {name for name in before.keys() ^ now.keys() if not name.startswith("sysctl ")} | (before.keys() & now)
        changed = sorted(name for name in names if before.get(name) != now.get(name))
        return {"differences": changed, "plan": kept["plan"]}
    except (ValueError, KeyError, TypeError):
        return None


def look(wanted: str, record: str = RECORD) -> dict[str, Any] | None:
    """Do the same, but return None only if no run has ever changed this host.

    The preparation begins with kernel settings, and ends with the record.
    """
    found = compare(wanted, record)
    if found is None and os.path.exists(settings.SYSCTL_CONF):
        return {"differences": [INTERRUPTED], "plan": []}
    return found


def write(wanted: str, plan: list[str], record: str = RECORD) -> None:
    """Record that this host was prepared with these settings and this plan."""
    salt = secrets.token_hex(16)
    kept: dict[str, Any] = {"plan": plan, "salt": salt, "settings": _digests(wanted, salt), "state": state()}
    kept["additions"] = {name: value for name, value in json.loads(wanted).items() if name in _ADDITIONS}
    kept["state"] |= _added_units(kept["additions"])
    os.makedirs(os.path.dirname(record), mode=0o700, exist_ok=True)
    write_atomic(record, json.dumps(kept, indent=1, sort_keys=True).encode(), 0o600)


def record_upgrade(wanted: str, parts: list[str], record: str = RECORD, *, check_mode: bool = False) -> list[str]:
    """Update the entries of the record that the upgrade of these parts has changed, and return their names.

    All other differences stay, so that the next run still prepares the host for them.
    """
    patterns = [pattern for part in parts for pattern in UPGRADED_ENTRIES[part]]
    differences = (compare(wanted, record) or {}).get("differences", [])
    names = [name for name in differences if any(fnmatch.fnmatch(name, pattern) for pattern in patterns)]
    if names and not check_mode:
        kept = json.loads(read_text(record) or "")
        _update(kept["settings"], _digests(wanted, kept["salt"]), names)
        _update(kept["state"], state(), names)
        write_atomic(record, json.dumps(kept, indent=1, sort_keys=True).encode(), 0o600)
    return names


def _update(recorded: dict[str, str], present: dict[str, str], names: list[str]) -> None:
    for name in names:
        if name in present:
            recorded[name] = present[name]
        else:
            recorded.pop(name, None)


def additions(record: str = RECORD) -> dict[str, Any]:
    """Return what the inventory has added to this host, as variables for an export."""
    try:
        kept = json.loads(read_text(record) or "")["additions"]
        return {name: kept[name] for name in _ADDITIONS if name in kept}
    except (ValueError, KeyError, TypeError):
        return {}


def _digests(wanted: str, salt: str) -> dict[str, str]:
    """Digests of settings. They show changes, but not the values."""
    given: dict[str, Any] = json.loads(wanted)
    return {
        name: hmac.new(salt.encode(), json.dumps(value, sort_keys=True).encode(), hashlib.sha256).hexdigest()
        for name, value in given.items()
    }


def state() -> dict[str, str]:
    """The state of everything that a preparation changes, by name. It is quick to read."""
    found = {name: shutil.which(name) for name in _PROGRAMS}
    paths = {path for pattern in _PATHS for path in glob.glob(pattern, recursive=True)}
    for timer in ("backup", "certificates"):  # they come after the record
        paths -= {*glob.glob(f"/etc/systemd/system/kubeadm-ha-{timer}.*")}
    paths.discard(str(pki.ETCD_CA.private))  # a host that leaves hands it over
    paths.discard(constants.POOL_APPROVER_UNIT)  # pools.yml adds and removes it
    return {
        **{path: _stamp(path) for path in paths | {path for path in found.values() if path} if os.path.isfile(path)},
        **_sysctls(),
        "swap": " ".join(settings.active_swaps(read_text("/proc/swaps") or "")),
        **_services(),
    }


def _stamp(path: str) -> str:
    """A text that changes with the file."""
    found = os.stat(path)
    return f"{found.st_size} {found.st_mtime_ns} {found.st_mode:o}"


def _sysctls() -> dict[str, str]:
    """The present values of those that the preparation sets."""
    paths = settings.sysctl_settings(read_text(settings.SYSCTL_CONF) or "")
    return {
        f"sysctl {path.removeprefix('/proc/sys/').replace('/', '.')}": " ".join((read_text(path) or "").split())
        for path in paths
    }


def _added_units(added: dict[str, Any]) -> dict[str, str]:
    names = added.get("cluster_host_services") or ()
    return _units([name if "." in name else f"{name}.service" for name in names]) if names else {}


def _services() -> dict[str, str]:
    return _units([*_SERVICES, *(f"{name}.service" for name in local_proxy.installed())])


def _units(services: list[str]) -> dict[str, str]:
    """Whether each service runs, starts at boot and has read its files."""
    properties = "--property=ActiveState,UnitFileState,NeedDaemonReload"
    command = ["systemctl", "show", properties, *services]
    # pylint: disable-next=ansible-bad-function  # run_command needs the module, which the facts do not have
    blocks = subprocess.run(command, capture_output=True, text=True, check=False).stdout.strip().split("\n\n")
    return dict(zip(services, blocks))

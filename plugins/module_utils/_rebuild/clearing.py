# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Take a host out of its cluster, so that kubeadm can build it again. No key and no data is deleted.

Unlike ``kubeadm reset``, this needs no cluster, and the containers of applications can keep running.
"""

from __future__ import annotations

import contextlib
import glob
import json
import os
import shutil
import signal
import time
from collections.abc import Iterable, Mapping
from typing import Any

from ansible.module_utils.basic import AnsibleModule

from .._common import constants
from .._common.files import finish_together, read_text, write_atomic
from .._etcd import data_dir as etcd_data
from .._load_balancer import endpoint_use
from .._load_balancer.virtual_ip_probe import KUBE_VIP_MANIFEST
from .._networks import leftovers, node_side, single_removal
from .._node import own_node, static_pods, stopped_pods
from .._pki import files as pki
from .._pki import x509
from .._runtime import container_runtimes
from .._snapshot import restore
from . import new_data

_PODS = (*static_pods.NAMES, "kube-vip")
_SECONDS = 60.0


def stop_servers() -> bool:
    """Stop the control plane but not etcd, and return whether it ran."""
    moved = stopped_pods.put_aside(stopped_pods.CONTROL_PLANE)
    _kill(stopped_pods.CONTROL_PLANE)
    return bool(moved)


def _kill(programs: Iterable[str]) -> None:
    """Kill these programs of the control plane. An API server would wait half a minute for its clients.

    Applications can have programs with the same names, and these keep running.
    """
    for name in programs:
        for pid in stopped_pods.pids(name):
            with contextlib.suppress(ProcessLookupError):
                if static_pods.is_trusted(pid, name):
                    os.kill(pid, signal.SIGKILL)


def clear(module: AnsibleModule, host_plan: Mapping[str, Any], restored_etcd_id: str) -> list[str]:
    """Stop the kubelet and the control plane, and move kubeadm's files and etcd's data away. Return their new places.

    Args:
        module: runs programs.
        host_plan: the part of the plan for this host.
        restored_etcd_id: the ID of the etcd cluster whose data stays.
    """
    module.run_command(["systemctl", "stop", "kubelet.service"])
    folders = sorted({*filter(None, (host_plan["data_dir"], host_plan["old_data_dir"]))})
    if host_plan["serves"]:
        _kill([*stopped_pods.CONTROL_PLANE, "kube-vip"])
    _remove_pods(module, host_plan)
    for folder in folders:
        new_data.end_temporary_pod(module, folder)
        stopped_pods.end("", [stopped_pods.ETCD], _SECONDS, data_dir=folder)
    _rename_logs(host_plan["name"])
    if virtual_ip := leftovers.kube_vip(read_text(KUBE_VIP_MANIFEST) or ""):
        address, interface = virtual_ip
        module.run_command(["ip", "address", "delete", address, "dev", interface])
    for name in host_plan.get("other_networks", ()):
        single_removal.remove(module.run_command, name, host_plan["pod_subnet"])
    if host_plan["loses_pods"]:
        _remove_network(module)
    # The manifests go first. After a power failure, etcd would otherwise start without its data.
    places = _move_files(host_plan)
    return places + [place for folder in folders for place in _move_data(folder, restored_etcd_id)]


def _remove_pods(module: AnsibleModule, host_plan: Mapping[str, Any]) -> None:
    """Remove the static pods of the control plane, or all pods if the plan says so."""
    program = module.get_bin_path("crictl", opt_dirs=["/usr/local/bin", "/opt/bin"])
    crictl = [
        program,
        "--timeout=30s",
        "--runtime-endpoint",
        f"unix://{container_runtimes.socket_path(host_plan['socket'])}",
    ]
    code, output, _error = module.run_command([*crictl, "pods", "--output", "json"]) if program else (1, "", "")
    static_pod_names = {
        ("kube-system", f"{pod}-{name}") for pod in _PODS for name in (host_plan["name"], own_node.identity())
    }
    if code != 0:
        return
    for pod in json.loads(output)["items"]:
        metadata = pod["metadata"]
        if host_plan["loses_pods"] or (metadata["namespace"], metadata["name"]) in static_pod_names:
            # Some pod networks fail without an API server. The containers have stopped by then.
            module.run_command([*crictl, "rmp", "--force", pod["id"]])


def _rename_logs(node: str) -> None:
    """Rename the logs of the static pods, because the kubelet counts restarts by these names.

    The new pods would otherwise seem to have the crashes of the outage.
    """
    for pod in _PODS:
        for path in glob.glob(f"{constants.POD_LOGS}/kube-system_{pod}-{node}_*/*/[0-9]*.log*"):
            folder, name = os.path.split(path)
            os.rename(path, f"{folder}/before-restore-{name.replace('.log', '')}")


def _remove_network(module: AnsibleModule) -> None:
    """Remove the pod network. The node may get another subnet, and no pod would start with the former bridge."""
    for change in list(node_side.removal()):
        change.apply()
    module.run_command(["systemctl", "try-restart", "bridge-network.service"])
    for path in (f"{constants.CNI_CONFIGURATIONS}/{constants.BRIDGE_CONFIGURATION}", "/run/flannel/subnet.env"):
        with contextlib.suppress(FileNotFoundError):
            os.unlink(path)
    for link in leftovers.links(os.listdir("/sys/class/net")):
        module.run_command(["ip", "link", "delete", link])


def _move_files(host_plan: Mapping[str, Any]) -> list[str]:
    finish_together(pki.FOLDER)
    paths = [*map(stopped_pods.manifest, _PODS), stopped_pods.FOLDER, constants.ETCD_CONFIGURATION, endpoint_use.FORMER]
    paths += [f"{constants.KUBELET}/{name}" for name in ("pki", "instance-config.yaml", "kubeadm-flags.env")]
    paths += [os.path.dirname(pki.NEXT_CA.public)]
    # An older kubelet does not start with the checkpoints of a newer one.
    if host_plan["other_version"]:
        paths += glob.glob(f"{constants.KUBELET}/*_state")
    paths += [path for path in own_node.kubeadm_files() if not path.endswith("/member")]
    to_move = [path for path in dict.fromkeys(paths) if os.path.lexists(path) and path not in host_plan["keeps"]]
    # A reset empties this folder, so no key outlasts the cluster.
    place = f"{constants.KUBERNETES}/before-{time.strftime('%Y%m%dT%H%M%SZ', time.gmtime())}"
    for path in to_move:
        os.makedirs(place, mode=0o700, exist_ok=True)
        os.makedirs(os.path.dirname(place + path), exist_ok=True)
        shutil.move(path, place + path)
    return [place] if to_move else []


def _move_data(data_dir: str, restored_etcd_id: str) -> list[str]:
    """Move the former data of etcd aside, and the restored data into place. Return where the former data is kept."""
    work, aside = f"{data_dir}/{new_data.WORK}", f"{data_dir}/kubeadm.ha-wipe"
    names = [etcd_data.WORK]
    if new_data.cluster_of(data_dir) != restored_etcd_id or not restored_etcd_id:
        names.append("member")
    for name in names:
        if not os.path.isdir(f"{data_dir}/{name}"):
            continue
        os.makedirs(aside, mode=0o700, exist_ok=True)
        is_taken = os.path.exists(f"{aside}/{name}")
        os.rename(f"{data_dir}/{name}", f"{aside}/{name}-{time.time_ns()}" if is_taken else f"{aside}/{name}")
    if restored_etcd_id and new_data.cluster_of(f"{work}/ready") == restored_etcd_id:
        os.rename(f"{work}/ready/member", f"{data_dir}/member")
    shutil.rmtree(work, ignore_errors=True)
    return [restore.keep(aside, data_dir)] if os.path.isdir(aside) else []


def end_ca_rotation() -> None:
    """Trust only the CA that signs. With two, kubeadm would write a controller manager that cannot sign."""
    text = read_text(constants.CLUSTER_CA)
    if text and len(certificates := x509.parse_all(text)) > 1:
        write_atomic(constants.CLUSTER_CA, certificates[0].pem.encode(), 0o644)

#!/usr/bin/python
# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: kubeadm_reset
short_description: Remove a cluster from this host
version_added: 0.1.0
description:
  - Runs C(kubeadm reset) if necessary, and removes what it leaves behind. This is the pod network's configuration,
    links and routes, and the cluster's iptables rules and kubeconfigs. It is also etcd's data with its copies, and
    the files of this collection.
  - Removes kube-proxy's tables of nftables, and its sets of addresses.
  - Removes the rules that M(kubeadm.ha.host_firewall) has added. Those of a load balancer need O(load_balancer).
  - Keeps other iptables rules, CNI networks and kubeconfigs, the container runtime, and all programs. If the module
    empties a folder that is a mount point, the file system stays mounted.
  - Connects to no other host. If the rest of the cluster continues to run, remove the host's etcd member and node
    first.
  - Changes nothing if a file cannot be deleted, such as an immutable one.
  - Completes an interrupted reset.
author:
  - The kubeadm.ha developers (@kubeadm-ha)
extends_documentation_fragment:
  - kubeadm.ha._attributes
  - kubeadm.ha._attributes.actor
options:
  cluster_id:
    description:
      - The ID of the cluster to remove. If the host belongs to another cluster, the module fails. It continues if the
        host has no ID, such as an etcd host or a host after an interrupted reset.
      - Required, except in check mode.
    type: str
  cri_socket:
    description:
      - The socket of the container runtime, with or without C(unix://). The kubelet's setting has precedence.
    type: str
    required: true
  etcd_data_dir:
    description:
      - The folder of etcd's data. The module also uses the one in etcd's manifest.
      - The data is deleted only if this host had a member there, or if it has the cluster's CA.
    type: path
    default: /var/lib/etcd
  load_balancer:
    description:
      - Whether to stop and disable HAProxy and keepalived, and to delete their files. The module does so only if this
        collection wrote the files.
    type: bool
    default: false
  keep_snapshots:
    description:
      - Whether to keep the local backups with their key, and the snapshots of upgrades and repairs.
      - The backups of C(cluster_backup) always stay.
    type: bool
    default: false
    version_added: 1.2.0
  node:
    description:
      - Whether the host is a node or an etcd host. With V(false), its pods, network and kubelet stay, unless it has the
        cluster's files.
    type: bool
    default: true
    version_added: 2.0.0
"""

EXAMPLES = r"""
- name: Remove the cluster from this host
  kubeadm.ha.kubeadm_reset:
    cluster_id: 3f8a6c01d2e4
    cri_socket: /run/containerd/containerd.sock
"""

RETURN = r"""
cluster_ids:
  description: The IDs of the clusters in the host's certificates and kubeconfigs.
  returned: always
  type: list
  elements: str
  sample: [3f8a6c01d2e4]
removed:
  description: What the module removed, or in check mode would remove.
  returned: success
  type: list
  elements: str
  sample: [kubelet.service, content of /etc/kubernetes, link cni0]
left:
  description: What may belong to the cluster, but stays, each with the reason.
  returned: success
  type: list
  elements: str
  sample: ["/root/.kube/config: also has other clusters"]
"""

import contextlib
import functools
import glob
import os
import time
from collections.abc import Callable, Iterator
from dataclasses import replace
from socket import gethostname

from ansible.module_utils.basic import AnsibleModule

from ansible_collections.kubeadm.ha.plugins.module_utils._backup import installed as backup
from ansible_collections.kubeadm.ha.plugins.module_utils._common import constants, upgrade_snapshots, wait
from ansible_collections.kubeadm.ha.plugins.module_utils._common.changes import Change, ChangeFailed
from ansible_collections.kubeadm.ha.plugins.module_utils._common.files import (
    WRITTEN,
    read_each,
    read_text,
    write_atomic,
)
from ansible_collections.kubeadm.ha.plugins.module_utils._common.outcome import fail, require_yaml
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import describe, some
from ansible_collections.kubeadm.ha.plugins.module_utils._common.yaml_text import Malformed
from ansible_collections.kubeadm.ha.plugins.module_utils._firewall import opening
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm.command import Kubeadm, KubeadmFailed, alone
from ansible_collections.kubeadm.ha.plugins.module_utils._load_balancer import kube_vip, local_proxy
from ansible_collections.kubeadm.ha.plugins.module_utils._networks import (
    cilium_bpf,
    iptables,
    leftovers,
    network_removal,
    node_side,
)
from ansible_collections.kubeadm.ha.plugins.module_utils._node import etcd_protection, own_node
from ansible_collections.kubeadm.ha.plugins.module_utils._offline import images
from ansible_collections.kubeadm.ha.plugins.module_utils._pki import files as pki
from ansible_collections.kubeadm.ha.plugins.module_utils._pki import x509
from ansible_collections.kubeadm.ha.plugins.module_utils._pki.files import cluster_id
from ansible_collections.kubeadm.ha.plugins.module_utils._renewal import installed as renewal
from ansible_collections.kubeadm.ha.plugins.module_utils._runtime import container_runtimes
from ansible_collections.kubeadm.ha.plugins.module_utils._security.node import APPROVER, APPROVER_UNIT
from ansible_collections.kubeadm.ha.plugins.module_utils._snapshot import copies
from ansible_collections.kubeadm.ha.plugins.module_utils._system import logind, mounts, systemd, undeletable

BOOTSTRAP_CONF = f"{constants.KUBERNETES}/bootstrap-kubelet.conf"
KUBE_VIP = f"{constants.MANIFESTS}/kube-vip.yaml"
# kubeadm empties the folder of manifests. The reset needs these two for its later steps, so it keeps copies.
ASIDE = {path: f"{constants.KUBERNETES}/{os.path.basename(path)}.reset" for path in (KUBE_VIP, constants.ETCD_MANIFEST)}
BRIDGE_NETWORK = "bridge-network.service"
KUBELET_SERVICE = "kubelet.service"
BRIDGE_UNIT = f"/etc/systemd/system/{BRIDGE_NETWORK}"
CONTROLLER_MANAGER = f"{constants.MANIFESTS}/kube-controller-manager.yaml"
KUBE_PROXIES = f"{constants.KUBELET}/pods/*/volumes/kubernetes.io~configmap/kube-proxy/config.conf"
# kubeadm reset deletes the files with the pod subnets. The reset needs the subnets later, to remove their routes.
SUBNETS_ASIDE = f"{constants.KUBERNETES}/pod-subnets.reset"
OWN_FOLDER = "/opt/kubeadm-ha"
CNI_LEASES = "/var/lib/cni/networks"
# More folders of kubeadm and the kubelet.
FOLDERS = ("/var/run/kubernetes", "/var/lib/dockershim")
# The files of this collection for each service. The first line of the first file shows who wrote it, so it is deleted
# last.
BALANCERS = {
    "keepalived.service": (
        constants.KEEPALIVED,
        "/etc/keepalived/authentication.conf",
        "/usr/libexec/keepalived/check_haproxy",
    ),
    "haproxy.service": (constants.HAPROXY,),
}
UNENCRYPTED = "an unencrypted copy of etcd, with all Secrets"
NO_KUBECONFIG = "/nonexistent"
NO_NETWORK = f"{constants.CNI_CONFIGURATIONS}/{leftovers.NO_NETWORK_FILE}"


class Reset:
    """The parts of a cluster on this host.

    Attributes:
        left: what may belong to the cluster, but stays, each with the reason.
    """

    def __init__(self, module: AnsibleModule, lock: int | None) -> None:
        self._module = module
        self._kubeadm = Kubeadm(module, lock)
        self._ids = {*filter(None, [module.params["cluster_id"]]), *_own_ids(), *cluster_ids()}
        self._is_node = module.params.get("node", True) or bool(cluster_ids()) or _is_etcd_host()
        self._networks = {*leftovers.NETWORKS}
        self.left: list[str] = []

    def changes(self) -> list[Change]:
        """Look at the host, and return all changes in order. Each change also works if a part of it is already done.

        Raises:
            ChangeFailed: a change is not possible.
        """
        self.left = []
        if not self._is_node:
            # Its pods, rules and interfaces are those of another program.
            return [*self._balancers(), *self._snapshots(), *self._own_files(), *self._firewall()]
        # A file with information about other parts is deleted after these parts, so that an interrupted reset can
        # continue.
        looks: tuple[Callable[[], Iterator[Change]], ...] = (
            self._balancers,
            self._services,
            self._addresses_of_services,
            self._images,
            self._mounts,
            self._node,
            self._bpf_programs,
            self._local_proxy,
            self._virtual_ip,
            self._rules,
            network_removal.tables_and_sets,
            self._routes,
            self._links,
            self._cni,
            self._network_files,
            self._kubeconfigs,
            self._snapshots,
            self._etcd_data,
            self._folders,
            self._own_files,
            self._firewall,
        )
        changes = [change for look in looks for change in look()]
        self._virtual_servers()
        return changes

    def _balancers(self) -> Iterator[Change]:
        for name, files in BALANCERS.items() if self._module.params["load_balancer"] else ():
            if not (read_text(files[0]) or "").startswith(WRITTEN):
                continue
            yield from self._stopped(name)
            yield from self._disabled(name)
            for path in reversed(files):
                yield from _file(path)

    def _services(self) -> Iterator[Change]:
        """These services would restore what the reset removes, so they stop first."""
        yield from etcd_protection.removal(self._module.run_command)
        yield from renewal.removal(self._module.run_command)
        yield from backup.removal(self._module.run_command)
        for name in (BRIDGE_NETWORK, APPROVER, constants.POOL_APPROVER, KUBELET_SERVICE):
            yield from self._stopped(name)

    def _addresses_of_services(self) -> Iterator[Change]:
        """kubeadm kills the pods, and a killed kube-vip would leave the addresses of Services on the interface."""
        pids = set()
        for pid in kube_vip.processes_for_services():
            with contextlib.suppress(OSError):  # the process has ended
                if _is_of_pod(str(pid)):
                    pids.add(pid)
        if pids:
            yield Change("kube-vip for Services", "running", "stopped", lambda: kube_vip.withdraw_services(pids))

    def _images(self) -> Iterator[Change]:
        socket = container_runtimes.socket_path(self._module.params["cri_socket"])
        yield from images.Images(self._module, socket).removal()

    def _stopped(self, name: str) -> Iterator[Change]:
        if systemd.show(self._module.run_command, name).active:
            yield Change(name, "active", "stopped", lambda: self._run("systemctl", "stop", name))

    def _disabled(self, name: str) -> Iterator[Change]:
        if systemd.show(self._module.run_command, name).enabled:
            argv = ("systemctl", "disable", name)
            yield Change(f"{name} at boot", "enabled", "disabled", lambda: self._run(*argv))

    def _mounts(self) -> Iterator[Change]:
        # All mounts are one change, because the list may still change after a drain.
        found = _kubelet_mounts()
        if found:
            yield Change(f"mounts below {constants.KUBELET}", "\n".join(found), "", self._unmount)

    def _unmount(self) -> None:
        for point in _kubelet_mounts():
            # umount blocks if a file server does not answer, and fails if a process uses the mount.
            code, _output, _error = self._try("timeout", "--signal=KILL", "20", "umount", point)
            if code != 0:
                self._try("umount", "--lazy", point)

    def _node(self) -> Iterator[Change]:
        found = [path for path in own_node.kubeadm_files() if not path.startswith(constants.ETCD_DATA_DIR)]
        error, pods = self._kept_pods()[1], self._pods()
        if error and (pods or mounts.content(f"{constants.KUBELET}/pods")):
            raise ChangeFailed(
                f"container runtime: found no answer at {self._socket} ({error}), expected one, to remove the pods "
                "[ContainerRuntime]. Start it, and run again."
            )
        if found or pods:
            before = "".join(f"{line}\n" for line in [*found, *pods])
            yield Change("kubeadm reset", before, "", self._reset)

    def _reset(self) -> None:
        """Run kubeadm reset until no pod is left."""
        remaining = _kubelet_mounts()
        if remaining:
            # kubeadm would delete the data in these mounts.
            raise ChangeFailed(
                f"{constants.KUBELET}: found the mounts {some(remaining)}, expected none [MountInUse]. Unmount them, "
                "and run again. `fuser -m` shows the processes that use them."
            )
        for path, aside in ASIDE.items():
            if os.path.exists(path):
                os.replace(path, aside)
        subnets = "".join(f"--cluster-cidr={subnet}\n" for subnet in self._pod_subnets())
        if subnets and os.path.isdir(constants.KUBERNETES):
            write_atomic(SUBNETS_ASIDE, subnets.encode(), 0o600)
        if not self._pods_gone():
            # Some CNI plugins cannot remove a pod without the API server.
            self._let_go_of_network()
            if not self._pods_gone():
                raise ChangeFailed(
                    f"pods: found {some(self._pods())} after kubeadm reset, expected none [PodStillRunning]. See the "
                    "journal of the container runtime, and run again."
                )

    def _pods_gone(self, patience: float = 10.0) -> bool:
        """Let kubeadm remove pods and files. Return whether no pod is left after this many seconds."""
        if self._kubeadm.installed:
            self._kubeadm.run(
                [
                    "reset",
                    "--force",
                    f"--cri-socket={self._socket}",
                    # The module etcd_member removes the member, and checks the quorum first.
                    "--skip-phases=remove-etcd-member",
                    # With a kubeconfig, kubeadm would ask the cluster for its configuration, and wait for a dead one.
                    f"--kubeconfig={NO_KUBECONFIG}",
                ]
            )
        return wait.until(lambda: not self._pods(), patience)

    def _pods(self) -> list[str]:
        return [*self._kept_pods()[0], *_pod_processes()]

    def _let_go_of_network(self) -> None:
        """Replace the cluster's CNI configuration with one that can remove pods without the API server.

        The container runtime reads new files in this folder within a second.
        """
        write_atomic(NO_NETWORK, leftovers.NO_NETWORK.encode(), 0o644)
        for name in self._cni_configurations()[0]:
            if name != os.path.basename(NO_NETWORK):
                _unlink(f"{constants.CNI_CONFIGURATIONS}/{name}")
        time.sleep(2)

    @functools.cached_property
    def _socket(self) -> str:
        """The runtime's socket in the form that this version of kubeadm needs, from the kubelet or the inventory.

        The property is cached, because the reset deletes the kubelet's files.
        """
        wanted = str(self._module.params["cri_socket"])
        if not self._kubeadm.installed:
            return wanted
        version = self._kubeadm.version
        path = container_runtimes.socket_path(own_node.cri_socket(version) or wanted)
        return f"unix://{path}" if version.minor >= 24 else path

    def _kept_pods(self) -> tuple[list[str], str]:
        """All pods of the container runtime, or an error."""
        path = container_runtimes.socket_path(self._socket)
        if container_runtimes.same_socket(path, container_runtimes.DOCKERSHIM_SOCKET):
            argv = ["docker", "ps", "--all", "--quiet", "--filter", "name=k8s_"]
        else:
            argv = ["crictl", "--timeout=10s", "--runtime-endpoint", f"unix://{path}", "pods", "--quiet"]
        if self._find(argv[0]) is None:
            return [], ""  # newer versions of kubeadm do not need crictl; _pod_processes also finds running pods
        code, output, error = self._try(*argv)
        if code != 0:
            return [], (error.strip().splitlines() or [f"{argv[0]} failed with code {code}"])[-1]
        return [f"pod {identifier[:13]}" for identifier in output.split()], ""

    def _bpf_programs(self) -> Iterator[Change]:
        self.left += cilium_bpf.not_removable(self._module.run_command)
        yield from cilium_bpf.removal(self._module.run_command)

    def _network_files(self) -> Iterator[Change]:
        yield from network_removal.files(self._module.run_command)
        yield from node_side.removal()

    def _local_proxy(self) -> Iterator[Change]:
        """After the pods, because some pod networks ask the API when a pod ends."""
        yield from local_proxy.removal(self._module.run_command)

    def _virtual_ip(self) -> Iterator[Change]:
        """The address of kube-vip, which stays on the interface if kube-vip is killed."""
        settings = leftovers.kube_vip(_manifest(KUBE_VIP))
        if settings is None:
            return
        address, interface = settings
        # With its prefix length, `ip address show to` would match all addresses of that subnet.
        alone_there = ("ip", "-oneline", "address", "show", "dev", interface, "to", address.split("/")[0])
        if self._output(*alone_there).strip():
            argv = ("ip", "address", "delete", address, "dev", interface)
            yield Change(f"address {address} of {interface}", "there", "removed", lambda: self._forget(*argv))

    def _virtual_servers(self) -> None:
        """Only ipvsadm removes these. They may also belong to another program, such as keepalived."""
        found = leftovers.virtual_servers(read_text("/proc/net/ip_vs") or "")
        if found:
            self.left.append(
                f"IPVS entries {some(found)}: if no other program needs IPVS, remove them with ipvsadm --clear"
            )

    def _rules(self) -> Iterator[Change]:
        tools = [tool for tool in iptables.VARIANTS if self._find(f"{tool}-save")]
        for tool in tools or iptables.FAMILIES:
            removal = self._removal(tool)
            if removal:
                names = iptables.names(removal)
                yield Change(f"rules of {tool}", names, "", lambda tool=tool: self._remove_rules(tool))

    def _removal(self, tool: str) -> str:
        owned, others = self._cni_configurations()
        # Programs such as Nomad use the same plugins without a file. The reset may have deleted the cluster's already.
        self._networks |= leftovers.cni_networks(owned.values())
        saved = self._output(f"{tool}-save")
        subnets = leftovers.pod_subnets([read_text(BRIDGE_UNIT) or ""])
        return iptables.removal(
            saved,
            foreign_networks=leftovers.cni_networks(others.values()) | (iptables.networks(saved) - self._networks),
            masquerade=next((one for one in subnets if (":" in one) == tool.startswith("ip6")), ""),
        )

    def _remove_rules(self, tool: str, attempts: int = 5) -> None:
        """Remove the rules, each table in one step. Try again if another program has changed the rules meanwhile."""
        error = ""
        # Only the legacy variant has a lock to wait for.
        patience = [] if tool.endswith("-nft") else ["--wait=10"]
        for _attempt in range(attempts):
            removal = self._removal(tool)
            if not removal:
                return
            argv = [self._find(f"{tool}-restore") or f"{tool}-restore", "--noflush", *patience]
            code, _output, error = self._module.run_command(argv, data=removal)
            if code == 0:
                return
        raise ChangeFailed(
            f"rules of {tool}: found an error of {tool}-restore ({error.strip()}), expected no rules of the cluster "
            "[CommandFailed]. Run again."
        )

    def _pod_subnets(self) -> list[str]:
        paths = (BRIDGE_UNIT, CONTROLLER_MANAGER, *glob.glob(KUBE_PROXIES), SUBNETS_ASIDE)
        return leftovers.pod_subnets(text for text in map(read_text, paths) if text)

    def _routes(self) -> Iterator[Change]:
        """Some pod networks leave their routes behind. With these routes, site.yml would not accept the host again."""
        for subnet in self._pod_subnets():
            tool = ("ip", "-6" if ":" in subnet else "-4", "route")
            for protocol in leftovers.route_protocols(self._output(*tool, "show", "root", subnet)):
                theirs = ("proto", protocol, "root", subnet)
                found, argv = self._output(*tool, "show", *theirs), (*tool, "flush", *theirs)
                yield Change(f"routes into {subnet}, proto {protocol}", found, "", lambda argv=argv: self._run(*argv))

    def _links(self) -> Iterator[Change]:
        owned, others = self._cni_configurations()
        bridges = leftovers.foreign_bridges(owned.values(), others.values())
        foreign = {bridge for bridge in bridges if not self._is_in_pod_subnet(bridge)}
        for link in leftovers.links({*os.listdir("/sys/class/net")} - foreign):
            argv = ("ip", "link", "delete", link)
            yield Change(f"link {link}", "there", "removed", lambda argv=argv: self._forget(*argv))

    def _is_in_pod_subnet(self, link: str) -> bool:
        """Whether the link has an address of pods. Only that tells the bridge of an unknown pod network from others."""
        addresses = ("ip", "-oneline", "address", "show", "dev", link)
        return any(self._output(*addresses, "to", subnet).strip() for subnet in self._pod_subnets())

    def _cni_configurations(self) -> tuple[dict[str, str], dict[str, str]]:
        """CNI configuration files by name: those of the cluster's network, and others."""
        paths = [path for path in glob.glob(f"{constants.CNI_CONFIGURATIONS}/*") if os.path.isfile(path)]
        found = {os.path.basename(path): read_text(path) or "" for path in paths}
        owned = leftovers.cni_configurations(found)
        return {name: found.pop(name) for name in owned}, found

    def _cni(self) -> Iterator[Change]:
        owned, others = self._cni_configurations()
        self.left += [
            f"{constants.CNI_CONFIGURATIONS}/{name}: may belong to another program" for name in sorted(others)
        ]
        for network in sorted(leftovers.cni_networks(owned.values()) - leftovers.cni_networks(others.values())):
            yield from _tree(f"{CNI_LEASES}/{network}")
        for name in owned:
            yield from _file(f"{constants.CNI_CONFIGURATIONS}/{name}")

    def _kubeconfigs(self) -> Iterator[Change]:
        # Only local users, because other homes may be on a file server.
        homes = {line.split(":")[5] for line in (read_text("/etc/passwd") or "").splitlines() if line.count(":") == 6}
        for path, text in sorted(read_each(f"{home}/.kube/config" for home in sorted(homes)).items()):
            found = {*leftovers.ids_in(text if isinstance(text, str) else "")}
            if found and found <= self._ids:
                yield from _file(path)
            elif found & self._ids:
                self.left.append(f"{path}: also has other clusters")

    def _snapshots(self) -> Iterator[Change]:
        for path in copies.snapshots(self._ids):
            # Nobody asks to keep what an interrupted restore has decrypted, or half of a file.
            is_rest = os.path.basename(path) == copies.DECRYPTED or path.endswith(".part")
            if is_rest or not self._module.params["keep_snapshots"]:
                yield Change(path, "there", "removed", functools.partial(mounts.remove, path))
            elif not path.endswith(upgrade_snapshots.ENCRYPTED):
                self.left.append(f"{path}: {UNENCRYPTED}")
        yield from _tree(f"{constants.SNAPSHOTS}-rehearsal")
        if not self._module.params["keep_snapshots"]:
            yield from backup.local_removal()

    def _etcd_data(self) -> Iterator[Change]:
        configured = self._module.params["etcd_data_dir"]
        of_member = copies.member_folders(configured, ASIDE[constants.ETCD_MANIFEST])
        folders = sorted(of_member | ({os.path.normpath(configured)} if configured else set()))
        for folder in folders:
            yield from self._data_folder(folder, of_member=folder in of_member)
        # The member may have had the default folder before it moved.
        for folder in sorted({*folders, constants.ETCD_DATA_DIR}):
            former = copies.former_data(folder)
            for path in former:
                yield Change(path, "there", "removed", functools.partial(mounts.remove, path))
            for path in sorted({*glob.glob(f"{glob.escape(folder)}?*")} - {*former, *folders}):
                if copies.has_data_of(path, self._ids):
                    self.left.append(f"{path}: {UNENCRYPTED}. No run has made it")

    def _data_folder(self, folder: str, *, of_member: bool) -> Iterator[Change]:
        found = mounts.content(folder)
        if users := found and _users_of(folder):
            self.left.append(f"{folder}: in use by {some(users)}, outside of pods")
            return
        names = copies.in_data_folder(folder, self._ids, of_member=of_member)
        self.left += [f"{folder}/{name}: may belong to another program" for name in found if name not in names]

        def remove() -> None:
            for name in names:
                mounts.remove(f"{folder}/{name}")

        if names:
            yield Change(f"content of {folder}", "".join(f"{name}\n" for name in names), "", remove)

    def _folders(self) -> Iterator[Change]:
        for folder in (*FOLDERS, constants.KUBELET, constants.KUBERNETES):
            if found := mounts.content(folder):
                names = "".join(f"{name}\n" for name in found)
                yield Change(f"content of {folder}", names, "", lambda folder=folder: mounts.empty(folder))

    def _own_files(self) -> Iterator[Change]:
        """Units and programs of this collection that only a cluster needs."""
        services = (BRIDGE_UNIT, APPROVER_UNIT, constants.POOL_APPROVER_UNIT)
        texts = {path: read_text(path) or "" for path in (constants.SERVICE_MANAGER, *services)}
        units = {path: text for path, text in texts.items() if text.startswith(WRITTEN)}
        for path in sorted(units.keys() & services):
            yield from self._disabled(os.path.basename(path))
        yield from _tree(OWN_FOLDER)
        yield from _tree(constants.POOL_PROGRAMS)
        yield from _tree(constants.DOWNLOADS)
        yield from logind.removal()
        for path, text in units.items():
            yield Change(path, text, "", lambda path=path: self._remove_unit(path))
        known = (systemd.show(self._module.run_command, name) for name in (BRIDGE_NETWORK, KUBELET_SERVICE))
        if not units and any(unit.needs_daemon_reload for unit in known):
            yield Change("systemd units", "old versions in memory", "reloaded", self._reload)

    def _firewall(self) -> Iterator[Change]:
        stays = not self._module.params["load_balancer"]
        yield from opening.closing(self._module.run_command, keeps_load_balancer=stays)

    def _remove_unit(self, path: str) -> None:
        _unlink(path)
        self._reload()

    def _reload(self) -> None:
        self._run("systemctl", "daemon-reload")

    # Other programs.

    def _find(self, program: str) -> str | None:
        return self._module.get_bin_path(program, opt_dirs=[os.path.dirname(self._kubeadm.path), "/usr/local/bin"])

    def _try(self, *argv: str) -> tuple[int, str, str]:
        """Run a program that may fail or be missing. Return its exit code, output and errors."""
        path = self._find(argv[0])
        if path is None:
            return 127, "", f"no program {argv[0]}"
        return self._module.run_command([path, *argv[1:]])

    def _output(self, *argv: str) -> str:
        code, output, _error = self._try(*argv)
        return output if code == 0 else ""

    def _forget(self, *argv: str) -> None:
        """Run a command that fails if its object no longer exists. ``bring_about`` checks the result."""
        self._try(*argv)

    def _run(self, *argv: str) -> None:
        code, output, error = self._try(*argv)
        if code != 0:
            text = error.strip() or output.strip()
            raise ChangeFailed(
                f"{' '.join(argv)}: found exit code {code} ({text}), expected 0 [CommandFailed]. Correct the cause."
            )


def _is_etcd_host() -> bool:
    return (read_text(constants.SERVICE_MANAGER) or "").startswith(WRITTEN)


def _own_ids() -> list[str]:
    """The IDs of the cluster in ca.crt. While its CA is replaced, the file has two CAs, and the first one signs."""
    with contextlib.suppress(x509.MalformedCertificate):  # none, or cut short by a kubeadm that was stopped
        authorities = x509.parse_all(read_text(pki.CLUSTER_CA.public) or "")
        return [cluster_id(certificate.public_key_hash) for certificate in authorities]
    return []


def cluster_ids(wanted: str | None = None) -> list[str]:
    """The IDs of the clusters whose CA this host has, in ca.crt or in kubeconfigs.

    A cluster whose CA is being replaced has two IDs. This returns the wanted one of them, or else that of the first CA.
    """
    own, found = _own_ids(), set[str]()
    for path in (constants.KUBELET_CONF, BOOTSTRAP_CONF, constants.ADMIN_CONF):
        found |= {each for each in leftovers.ids_in(read_text(path) or "") if each}
    return sorted({*([wanted] if wanted in own else own[:1])} | found - {*own})


def _manifest(path: str) -> str:
    return read_text(path) or read_text(ASIDE[path]) or ""


def _kubelet_mounts() -> list[str]:
    return mounts.below(os.path.realpath(constants.KUBELET))


def _pod_processes() -> Iterator[str]:
    for pid in filter(str.isdigit, os.listdir("/proc")):
        with contextlib.suppress(OSError):  # the process has ended
            if _is_of_pod(pid):
                yield _process(pid)


def _users_of(folder: str) -> list[str]:
    """Processes outside of pods that have open files in this folder."""
    found, start = [], os.path.realpath(folder) + "/"
    for pid in filter(str.isdigit, os.listdir("/proc")):
        with contextlib.suppress(OSError):  # the process has ended
            opened = (os.readlink(path) for path in glob.iglob(f"/proc/{pid}/fd/*"))
            if any(path.startswith(start) for path in opened) and not _is_of_pod(pid):
                found.append(_process(pid))
    return found


def _is_of_pod(pid: str) -> bool:
    """Whether a process is in a control group of a pod."""
    return "kubepods" in (read_text(f"/proc/{pid}/cgroup") or "")


def _process(pid: str) -> str:
    return f"process {pid} ({(read_text(f'/proc/{pid}/comm') or '').strip()})"


def _file(path: str) -> Iterator[Change]:
    """Delete a file. The diff does not show its content, which may be secret."""
    if os.path.lexists(path):
        yield Change(path, "there", "removed", lambda: _unlink(path))


def _tree(folder: str) -> Iterator[Change]:
    if os.path.isdir(folder) and not os.path.islink(folder):
        before = "".join(f"{name}\n" for name in sorted(os.listdir(folder)))
        yield Change(folder, before, "", lambda: _remove_tree(folder))


def _remove_tree(folder: str) -> None:
    mounts.empty(folder)
    if os.path.isdir(folder):
        os.rmdir(folder)


def _unlink(path: str) -> None:
    if os.path.lexists(path):
        os.unlink(path)


def _check_deletions(changes: list[Change]) -> None:
    """Refuse before the first change if a file would stay. The subjects of changes name the files and folders.

    Raises:
        ChangeFailed: there are such files.
    """
    subjects = (change.subject.removeprefix("content of ") for change in changes)
    problems = undeletable.problems((path for path in subjects if path.startswith("/")), skipped={*_kubelet_mounts()})
    if problems:
        raise ChangeFailed(describe(replace(problem, host=gethostname()) for problem in problems))


def bring_about(reset: Reset, changes: list[Change], attempts: int = 3) -> list[Change]:
    """Apply all changes, and look again, until nothing is left.

    Returns:
        All applied changes.

    Raises:
        ChangeFailed: something is left.
    """
    done: dict[str, Change] = {}
    for _attempt in range(attempts):
        for change in changes:
            change.apply()
            done.setdefault(change.subject, change)
        changes = reset.changes()
        if not changes:
            return [*done.values()]
    left = some([change.subject for change in changes])
    raise ChangeFailed(f"host: found {left} after {attempts} attempts, expected no cluster [LeftoverFiles]. Run again.")


def main() -> None:
    module = AnsibleModule(
        argument_spec={
            "cluster_id": {"type": "str"},
            "cri_socket": {"type": "str", "required": True},
            "etcd_data_dir": {"type": "path", "default": constants.ETCD_DATA_DIR},
            "load_balancer": {"type": "bool", "default": False},
            "keep_snapshots": {"type": "bool", "default": False},
            "node": {"type": "bool", "default": True},
        },
        supports_check_mode=True,
    )
    require_yaml(module)
    wanted, ids = module.params["cluster_id"], []
    if not wanted and not module.check_mode:
        fail(
            module,
            "cluster_id: found none, expected the ID of the cluster to remove [Confirmation]. reset.yml prints it.",
        )
    try:
        with alone(module.check_mode) as lock:
            ids = cluster_ids(wanted)
            if wanted and {*ids} - {wanted}:
                fail(
                    module,
                    f"cluster: found {', '.join(ids)} on this host, expected {wanted} [ForeignCluster]. Exclude "
                    "this host from the run, or use the ID of its cluster.",
                    cluster_ids=ids,
                )
            reset = Reset(module, lock)
            changes = reset.changes()
            _check_deletions(changes)
            if changes and not module.check_mode:
                changes = bring_about(reset, changes)
    except (ChangeFailed, KubeadmFailed, Malformed, ValueError, OSError) as error:
        fail(module, str(error), cluster_ids=ids)
    module.exit_json(
        changed=bool(changes),
        cluster_ids=ids,
        removed=[change.subject for change in changes],
        left=reset.left,
        diff=[change.diff() for change in changes],
    )


if __name__ == "__main__":
    main()

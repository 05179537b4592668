# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Checks of the hosts that become nodes or etcd hosts: all hosts at once, and before anything changes.

Limits and codes are those of kubeadm's preflight checks, where it has the same. Source: cmd/kubeadm/app/preflight
and app/constants of 1.20 and later. kubeadm itself stops at the first host that fails.
"""

from __future__ import annotations

import ipaddress
import re
import statistics
from collections.abc import Collection, Iterable, Iterator, Mapping
from dataclasses import dataclass, replace
from typing import Any

from ansible_collections.kubeadm.ha.plugins.module_utils._common import constants
from ansible_collections.kubeadm.ha.plugins.module_utils._common.names import is_node_name
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import Problem, alike
from ansible_collections.kubeadm.ha.plugins.module_utils._common.versions import Version
from ansible_collections.kubeadm.ha.plugins.module_utils._facts.machine import RESOLVER, TIME_SERVICES
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm.values import is_host_address

from ..._input.etcd_settings import METRICS_PORT, EtcdSettings
from ..._input.machine_needs import IGNORE_VARIABLE, OWN_ADDRESS, Needs
from ..._state.findings import FAIL, WARN, Finding
from . import firewalls

CONTROL_PLANE_CPUS = 2
CONTROL_PLANE_MEMORY_MB = 1700
# The images of a control plane need about 1 GB. The kubelet evicts pods when less than 15% of the disk is free.
DISK_FREE_MB = 2000
DISK_FREE_SHARE = 0.15
# Certificates are backdated by minutes at most, and leases are renewed within seconds.
CLOCKS_APART_SECONDS = 60.0

# Supported systems and versions, by the ID in os-release.
# Version 8 of the Red Hat family has dnf only for Python 3.6, which ansible-core 2.18 and 2.19 refuse.
_REDHAT = ("9", "10")
SYSTEMS = {
    "debian": ("12", "13"),
    "ubuntu": ("22.04", "24.04"),
    **dict.fromkeys(("rhel", "centos", "rocky", "almalinux", "ol"), _REDHAT),
}

# Controllers that kubeadm requires (k8s.io/system-validators), by version of control groups.
_CONTROLLERS = {
    1: ("cpu", "cpuacct", "cpuset", "devices", "freezer", "memory", "pids"),
    2: ("cpu", "cpuset", "memory", "pids"),
}
# From 1.34 on, kubeadm warns of other kernels before 6.0 than these (k8s.io/system-validators 1.10.1).
_LONG_TERM = ((5, 4), (5, 10), (5, 15))
# Red Hat maintains this kernel for the whole life of version 9.
_VENDOR_KERNEL = re.compile(r"5\.14\..*\.el9")


Machine = Mapping[str, Any]


@dataclass(frozen=True)
class Candidate:
    """A host that is a node or an etcd host, or will be one.

    Attributes:
        host: its inventory name.
        node_name: the name of its node.
        address: the IP address of its node; empty if unknown.
        machine: see ``machine.collect``. The checks skip missing keys.
        control_plane: it is a control plane.
        joins: it joins a cluster. Otherwise it starts one.
        is_only: it is the only control plane. So no other API server or etcd member connects to it.
        etcd: the settings of its member, on a host of the group etcd.
    """

    host: str
    node_name: str
    address: str
    machine: Machine
    control_plane: bool
    joins: bool = True
    is_only: bool = False
    etcd: EtcdSettings | None = None


def check_new_node(candidate: Candidate, version: Version, needs: Needs) -> list[Finding]:
    """Every problem of a host that becomes a node or an etcd host."""
    checks = (
        _node_name(candidate),
        _system(candidate),
        _ports(candidate, needs),
        _folders(candidate, version, needs),
        _former_network(candidate),
        _both_families(candidate, needs),
        _address(candidate),
        _default_route(candidate),
        check_firewall(candidate, needs),
        *_checks_of_all_nodes(candidate, version, needs),
    )
    return [finding for check in checks for finding in check]


def check_node(candidate: Candidate, version: Version, needs: Needs) -> list[Finding]:
    """Problems of an existing node that can appear after it joined."""
    checks = (*_checks_of_all_nodes(candidate, version, needs), check_firewall(candidate, needs, is_new=False))
    return [finding for check in checks for finding in check]


def sort_out(findings: Iterable[Finding], new: Collection[str], needs: Needs) -> tuple[list[Problem], list[Problem]]:
    """Split problems into errors and warnings.

    Existing nodes have only warnings. An error that the user ignores is a warning, and an ignored warning is hidden.

    Args:
        findings: of all hosts.
        new: inventory names of the hosts that become nodes.
        needs: with the codes that the user ignores.
    """
    errors, warnings = [], []
    for finding in findings:
        problem = finding.problem
        fatal = finding.status == FAIL and problem.host in new
        ignored = finding.ignorable and needs.ignores(problem.code)
        if fatal and not ignored:
            hint = f" To ignore this check, add {problem.code} to {IGNORE_VARIABLE}." if finding.ignorable else ""
            errors.append(replace(problem, action=problem.action + hint))
        elif fatal or not ignored:
            warnings.append(problem)
    return errors, warnings


def _checks_of_all_nodes(candidate: Candidate, version: Version, needs: Needs) -> Iterable[Iterator[Finding]]:
    return (
        _size(candidate),
        _kernel(candidate, version),
        _control_groups(candidate, version, needs),
        check_disks(candidate.host, candidate.machine),
        _clock_service(candidate),
        _resolver(candidate, needs),
        _python(candidate),
    )


def _python(candidate: Candidate) -> Iterator[Finding]:
    python = candidate.machine.get("other_python")
    if python and (candidate.control_plane or candidate.etcd):
        found, expected = f"{python}, without cryptography", "one that the package python3-cryptography serves"
        action = f"Set ansible_python_interpreter to {constants.SYSTEM_PYTHON}."
        yield Finding(FAIL, Problem(candidate.host, "Ansible's Python", found, expected, action, "MissingPackage"))


def _node_name(candidate: Candidate) -> Iterator[Finding]:
    name = candidate.node_name
    if not is_node_name(name) or name.split(".")[0] == "localhost":
        problem = Problem(
            host=candidate.host,
            subject="node name",
            found=name or "none",
            expected="a DNS name in lower case with at most 63 characters, other than localhost",
            action="Rename the host, or set its cluster_node_name.",
            code="Hostname",
        )
        yield Finding(FAIL, problem, ignorable=False)


def _system(candidate: Candidate) -> Iterator[Finding]:
    if "os" not in candidate.machine:
        return
    name, _separator, version = str(candidate.machine["os"]).partition(" ")
    supported = SYSTEMS.get(name, ())
    if version in supported or (supported == _REDHAT and version.split(".")[0] in supported):
        return
    is_newer = bool(supported) and _numbers(version) > _numbers(supported[-1])
    problem = Problem(
        host=candidate.host,
        subject="operating system",
        found=candidate.machine["os"] or "unknown",
        expected="Debian 12 or 13, Ubuntu 22.04 or 24.04, or version 9 or 10 of the Red Hat family",
        action="This newer release may work, but is not tested." if is_newer else "Install a supported system.",
        code="OperatingSystem",
    )
    yield Finding(WARN if is_newer else FAIL, problem)


def _numbers(version: str) -> list[int]:
    return [int(number) for number in re.findall(r"[0-9]+", version)]


def _size(candidate: Candidate) -> Iterator[Finding]:
    if not candidate.control_plane:
        return
    cpus, memory = candidate.machine.get("cpus"), candidate.machine.get("memory_mb")
    if cpus is not None and cpus < CONTROL_PLANE_CPUS:
        expected = f"at least {CONTROL_PLANE_CPUS} for a control plane"
        yield Finding(FAIL, Problem(candidate.host, "CPUs", str(cpus), expected, "Add CPUs.", "NumCPU"))
    if memory is not None and memory < CONTROL_PLANE_MEMORY_MB:
        expected = f"at least {CONTROL_PLANE_MEMORY_MB} MB for a control plane"
        yield Finding(FAIL, Problem(candidate.host, "memory", f"{memory} MB", expected, "Add memory.", "Mem"))


def _ports(candidate: Candidate, needs: Needs) -> Iterator[Finding]:
    listening, owners = candidate.machine.get("listening", ()), candidate.machine.get("owners", {})
    needed = constants.KUBELET_PORTS
    if candidate.control_plane:
        needed = constants.CONTROL_PLANE_PORTS + (constants.ETCD_PORTS if needs.etcd_data else ())
    if candidate.etcd:
        needed += (candidate.etcd.client_port, candidate.etcd.peer_port, METRICS_PORT)
    for port in sorted(set(listening) & set(needed)):
        owner = owners.get(str(port))
        problem = Problem(
            host=candidate.host,
            subject=f"port {port}",
            found=f"in use by {owner}" if owner else "in use",
            expected="free",
            action="Stop this program (ss -tlnp shows it), or let it use another port.",
            code=f"Port-{port}",
        )
        yield Finding(FAIL, problem)
    first, last = needs.node_ports
    others = [
        f"{port} ({owners[str(port)]})" if str(port) in owners else str(port)
        for port in listening
        if first <= port <= last and not candidate.etcd
    ]
    if others:
        problem = Problem(
            host=candidate.host,
            subject="NodePorts",
            found=f"other programs on {', '.join(others)}",
            expected=f"only Services on {first} to {last}",
            action="Let these programs use other ports. A Service with the same port would not work.",
            code="NodePorts",
        )
        yield Finding(WARN, problem)


def _folders(candidate: Candidate, version: Version, needs: Needs) -> Iterator[Finding]:
    occupied = candidate.machine.get("occupied", {})
    needed = []
    if candidate.control_plane and needs.etcd_data:
        action = "Empty it. If it is a mount point, set etcd.local.dataDir in cluster_configuration to a folder in it."
        needed.append((needs.etcd_data, action))
    if candidate.joins and version.minor <= 22 and not candidate.etcd:
        needed.append((constants.MANIFESTS, "Move these files to another folder until the host has joined."))
    for folder, action in needed:
        names = occupied.get(folder, ())
        if names:
            found = ", ".join(names[:3]) + (", …" if len(names) > 3 else "")
            code = f"DirAvailable-{folder.replace('/', '-')}"
            yield Finding(FAIL, Problem(candidate.host, folder, found, "an empty folder, or none", action, code))


def _former_network(candidate: Candidate) -> Iterator[Finding]:
    if count := candidate.machine.get("cilium_pins"):
        found = f"BPF objects of a former Cilium ({count})"
        action = "They can send requests for Services and cluster DNS to pods that no longer exist. Reboot this host."
        yield Finding(WARN, Problem(candidate.host, "/sys/fs/bpf", found, "none", action, "FormerNetwork"))


def _both_families(candidate: Candidate, needs: Needs) -> Iterator[Finding]:
    needs_both = needs.network == "calico" and "," in needs.pods and not candidate.etcd
    if needs_both and not candidate.machine.get("second_address"):
        found, expected = f"only {candidate.address}", "one of IPv4 and one of IPv6 on its interface"
        action = "With dual stack, calico-node does not start without both. Add the second address."
        problem = Problem(candidate.host, "addresses", found, expected, action, "NetworkAddress")
        # Calico's chart and a user's manifest can look for that address on another interface.
        yield Finding(FAIL if needs.calico_mode else WARN, problem)


def _address(candidate: Candidate) -> Iterator[Finding]:
    address, own = candidate.address, candidate.machine.get("addresses")
    found = ""
    try:
        parsed = ipaddress.ip_address(address)
        if not is_host_address(address):
            found = f"{address}, which other hosts cannot reach"
        elif own is not None and str(parsed) not in own:
            found = f"{address}, but the host has {', '.join(own) or 'no address'}"
    except ValueError:
        found = address or "none: the host cannot resolve cluster_control_plane_endpoint"
    if found:
        problem = Problem(
            host=candidate.host,
            subject="advertised address",
            found=found,
            expected="an address of this host",
            action="Set its cluster_node_address.",
            code=OWN_ADDRESS,
        )
        yield Finding(FAIL, problem)
    # etcd refuses a peer whose source address is not in its certificate.
    source = candidate.machine.get("temporary_source")
    if source and (source == address or candidate.control_plane or candidate.etcd):
        found, expected = f"the temporary address {source}", "one that does not change"
        action = "Turn off the privacy extensions of its interface (the sysctl use_tempaddr), and reboot."
        yield Finding(FAIL, Problem(candidate.host, "source of connections", found, expected, action, OWN_ADDRESS))


def _default_route(candidate: Candidate) -> Iterator[Finding]:
    if candidate.machine.get("default_route", True) or candidate.etcd:
        return
    problem = Problem(
        host=candidate.host,
        subject="default route",
        found="none",
        expected="one, so that the host reaches Services",
        action="Add one. A route to cluster_service_subnet is enough if you ignore this check.",
        code="DefaultRoute",
    )
    yield Finding(FAIL, problem)


def _kernel(candidate: Candidate, version: Version) -> Iterator[Finding]:
    release = candidate.machine.get("kernel", "")
    match = re.match(r"(\d+)\.(\d+)", release)
    if match is None:
        return
    kernel = int(match[1]), int(match[2])
    if version.minor >= 34:
        accepted = kernel in _LONG_TERM or kernel >= (6, 0) or bool(_VENDOR_KERNEL.match(release))
        versions = "5.4, 5.10, 5.15, or 6.0 and later"
    else:
        oldest = (4, 19) if version.minor >= 32 else (3, 10)
        accepted, versions = kernel >= oldest, "{}.{} or later".format(*oldest)
    if not accepted:
        fatal = version.minor < 34
        expected = f"{versions}, as kubeadm 1.{version.minor} {'requires' if fatal else 'recommends'}"
        problem = Problem(candidate.host, "kernel", release, expected, "Install another kernel.", "SystemVerification")
        yield Finding(FAIL if fatal else WARN, problem)


def _control_groups(candidate: Candidate, version: Version, needs: Needs) -> Iterator[Finding]:
    groups = candidate.machine.get("cgroups")
    if not groups:
        return
    if groups["version"] == 1 and version.minor >= 31:
        refused = version.minor >= 35
        action = "Boot with the kernel parameter systemd.unified_cgroup_hierarchy=1."
        if refused and needs.takes_cgroup_v1:
            action += " Until then, failCgroupV1 is false, so the kubelet accepts version 1."
        elif refused:
            action += (
                " To keep version 1, set failCgroupV1 to false in cluster_kubelet_configuration, and add"
                f" SystemVerification to {IGNORE_VARIABLE}."
            )
        problem = Problem(
            host=candidate.host,
            subject="control groups",
            found="version 1",
            expected="version 2, which kubelets require from 1.35 on",
            action=action,
            code="SystemVerification",
        )
        yield Finding(FAIL if refused else WARN, problem, ignorable=needs.takes_cgroup_v1 or not refused)
    required = _CONTROLLERS[groups["version"]]
    missing = [name for name in required if name not in groups["controllers"]]
    if missing:
        problem = Problem(
            host=candidate.host,
            subject="cgroup controllers",
            found=f"no {', '.join(missing)}",
            expected=", ".join(required),
            action="Enable them on the kernel's command line, as in cgroup_enable=memory, and reboot.",
            code="SystemVerification",
        )
        yield Finding(FAIL, problem)


def check_disks(host: str, machine: Machine) -> Iterator[Finding]:
    """Disks with too little free space for etcd, the kubelet, the container runtime or logs."""
    # Folders with the same numbers are on one file system: one problem for all of them.
    disks: dict[tuple[int, int], list[str]] = {}
    for folder, disk in machine.get("disks", {}).items():
        disks.setdefault((disk["free_mb"], disk["size_mb"]), []).append(folder)
    for (free, size), folders in disks.items():
        found = f"{free} MB free of {size} MB for {', '.join(folders)}"
        if free < DISK_FREE_MB:
            expected, action = f"at least {DISK_FREE_MB} MB free", "Free space, or use a larger disk."
            yield Finding(FAIL, Problem(host, "disk", found, expected, action, "DiskSpace"))
        elif free < size * DISK_FREE_SHARE:
            expected, action = (
                f"at least {DISK_FREE_SHARE:.0%} free",
                "Free space: below this, the kubelet evicts pods and deletes images that no pod uses.",
            )
            yield Finding(WARN, Problem(host, "disk", found, expected, action, "DiskSpace"))


def _clock_service(candidate: Candidate) -> Iterator[Finding]:
    services = candidate.machine.get("services")
    # A container has the clock of its host.
    if services is None or candidate.machine.get("container") or set(services) & set(TIME_SERVICES):
        return
    problem = Problem(
        host=candidate.host,
        subject="clock",
        found="no service that synchronizes it",
        expected="chrony, systemd-timesyncd or another",
        action="Install one. Certificates and etcd need synchronized clocks.",
        code="TimeSync",
    )
    yield Finding(WARN, problem)


def duties(candidate: Candidate, needs: Needs) -> firewalls.Duties:
    """What a node or an etcd host does for other hosts."""
    if candidate.etcd:
        return firewalls.Duties(etcd_ports=(candidate.etcd.client_port, candidate.etcd.peer_port))
    return firewalls.Duties(
        api_server=candidate.control_plane,
        is_only=candidate.is_only,
        etcd_ports=constants.ETCD_PORTS[:2] if candidate.control_plane and needs.etcd_data else (),
        network=needs.network,
        node_ports=needs.node_ports,
        metallb=needs.metallb,
        calico_mode=needs.calico_mode,
        cilium_port=needs.cilium_port,
    )


def check_firewall(candidate: Candidate, needs: Needs, *, is_new: bool = True) -> Iterator[Finding]:
    """The problem that the firewall of a node or etcd host blocks what other hosts need."""
    if ":" in candidate.address and not is_new:
        return  # its IPv6 rules are not checked
    own = duties(candidate, needs)
    clients = "control planes and other etcd hosts" if candidate.etcd else "other nodes"
    fatal = is_new and firewalls.stops_build(own, candidate.machine, candidate.address)
    expected = firewalls.checked(own, is_new=is_new)
    for problem in firewalls.check(candidate.host, candidate.machine, expected, clients, needs.pods):
        yield Finding(FAIL if fatal else WARN, problem)


def check_load_balancer(
    host: str, machine: Machine, port: int, peers: Collection[str] = (), address: str = ""
) -> list[Finding]:
    """The problem that the firewall of a load balancer blocks the port of the control plane endpoint, or VRRP.

    Args:
        host: its inventory name.
        machine: see ``machine.collect``.
        port: of the endpoint.
        peers: addresses of the load balancers with which it shares a virtual IP.
        address: its own address.
    """
    own = firewalls.Duties(balancer_port=port, vrrp=bool(peers))
    clients = "users, nodes and other load balancers" if peers else "users and nodes"
    problems = firewalls.check(host, machine, firewalls.checked(own), clients, peers=peers)
    return [Finding(FAIL if firewalls.stops_build(own, machine, address) else WARN, problem) for problem in problems]


def _listed(ports: Iterable[int]) -> str:
    return ", ".join(map(str, sorted(ports)))


def _resolver(candidate: Candidate, needs: Needs) -> Iterator[Finding]:
    servers = candidate.machine.get("name_servers", ())
    # If systemd-resolved runs, kubeadm gives the kubelet the file with the real servers.
    if candidate.etcd or needs.resolver or RESOLVER in candidate.machine.get("services", ()) or not servers:
        return
    if all(_is_loopback(server) for server in servers):
        problem = Problem(
            host=candidate.host,
            subject="/etc/resolv.conf",
            found=f"only {', '.join(servers)}",
            expected="DNS servers that pods can reach",
            action="Set resolvConf in cluster_kubelet_configuration to a file with such servers. Otherwise CoreDNS "
            "forwards queries to itself.",
            code="Resolver",
        )
        yield Finding(WARN, problem)


def _is_loopback(address: str) -> bool:
    try:
        return ipaddress.ip_address(address.partition("%")[0]).is_loopback
    except ValueError:
        return False


def check_distinct(machines: Mapping[str, Machine]) -> list[Finding]:
    """Machine IDs, product UUIDs and MAC addresses that several hosts share, as copies of a disk image do."""
    renew = "Create a new one (rm /etc/machine-id; systemd-machine-id-setup), and reboot."
    return [
        Finding(FAIL, Problem(host, subject, f"{value}, also on {others}", "a unique one", action, code))
        for key, code, subject, action in (
            ("machine_id", "MachineID", "machine ID", renew),
            ("product_uuid", "ProductUUID", "product UUID", "Change it in the hypervisor."),
            ("mac", "MACAddress", "MAC address", "Change it in the hypervisor."),
        )
        for host, value, others in alike({host: machine.get(key) for host, machine in machines.items()})
    ]


def check_clocks(machines: Mapping[str, Machine], looked_for_seconds: float) -> list[Finding]:
    """Clocks that differ from the median of all hosts.

    Args:
        machines: by inventory name.
        looked_for_seconds: how long the run took to read all clocks. This much difference is normal.
    """
    if len(machines) < 2:
        return []
    median = statistics.median_low([machine["time"] for machine in machines.values()])
    findings = []
    for host, machine in sorted(machines.items()):
        ahead = machine["time"] - median
        if abs(ahead) > CLOCKS_APART_SECONDS + looked_for_seconds:
            problem = Problem(
                host=host,
                subject="clock",
                found=f"{abs(ahead):.0f} s {'ahead of' if ahead > 0 else 'behind'} the other hosts",
                expected=f"a difference of at most {CLOCKS_APART_SECONDS:.0f} s",
                action="Set the clock, and synchronize it with chrony or systemd-timesyncd.",
                code="ClockSkew",
            )
            findings.append(Finding(FAIL, problem, ignorable=False))
    return findings

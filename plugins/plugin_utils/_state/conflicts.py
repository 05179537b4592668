# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Errors in the state of the hosts that stop every run: hosts that do not answer, unreadable files, contradictions."""

from __future__ import annotations

import re
from collections.abc import Collection, Iterable, Mapping

from ansible_collections.kubeadm.ha.plugins.module_utils._common.constants import (
    CLUSTER_CA,
    KUBELET_CONF,
    POD_MANIFESTS,
)
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import (
    CLUSTER,
    Problem,
    alike,
    by_value,
    listed,
)
from ansible_collections.kubeadm.ha.plugins.module_utils._etcd import membership
from ansible_collections.kubeadm.ha.plugins.module_utils._etcd.client import Member, alarm_problem, hexadecimal
from ansible_collections.kubeadm.ha.plugins.module_utils._pki import files as pki
from ansible_collections.kubeadm.ha.plugins.module_utils._runtime import container_runtimes

from .._input import advice as advise
from .._input.machine_needs import OWN_ADDRESS
from .._input.wanted import Wanted
from . import etcd_views, split_brain
from .node_registration import KEEP_ADDRESS, has_own_name, lost_address, restore_name
from .observation import Observation

# In the status of a member; each member reports the alarms of all members.
ALARM = re.compile(r"memberID:(\d+) alarm:(\w+)")
UNREACHABLE = "Unreachable"

_LEAF_FILES = frozenset(pki.paths(pki.LEAVES))
_ETCD_CA_FILES = frozenset(pki.ETCD_CA.paths)


def unusable(wanted: Wanted, seen: Mapping[str, Observation | None]) -> list[Problem]:
    """Hosts in scope that did not answer, and unreadable or invalid files.

    Files that the run replaces anyway are no problem:

    - On an etcd host, every run replaces broken certificates of the host.
    - On a host that has to join a running cluster, the run replaces certificates of the host and empty files.
    - After an interrupted first kubeadm init, no other host has used its files. The run creates empty ones again.
    """

    def is_replaced(host: str, look: Observation, subject: str, found: str) -> bool:
        if host == interrupted and found == pki.EMPTY:
            return True
        if host in wanted.etcd:
            return subject in _LEAF_FILES or (look.etcd.ca_in_the_making and subject in _ETCD_CA_FILES)
        if look.has_run or look.identity:
            return False
        if runs:
            return subject in _LEAF_FILES or found == pki.EMPTY
        return subject in _LEAF_FILES and bool(wanted.etcd) and subject in pki.ETCD_CLIENT.paths

    interrupted = _interrupted_first_init(wanted, seen)
    runs = any(look.api_answers for host, look in seen.items() if look and host in wanted.control_plane)
    exists = any(look and (look.has_run or look.endpoint_answers) for look in seen.values())
    advice = " If it is lost, run recover.yml." if exists else ""
    problems = [
        silent(host, advice, allows_limit=wanted.allows_limit) for host in wanted.scope if seen.get(host) is None
    ]
    problems += [
        Problem(host, *problem)
        for host, look in seen.items()
        if look
        for problem in look.unusable
        if not is_replaced(host, look, *problem[:2])
    ]
    return problems


def silent(host: str, more: str = "", *, allows_limit: bool = True) -> Problem:
    """The problem that a host of this run does not answer. ``more`` is another sentence of advice."""
    leave_out = f" Or leave the host out with {advise.without(host)}." if allows_limit else ""
    action = f"See the message of SSH above.{leave_out}{more}"
    return Problem(host, "connection", "no answer", "an answer from every host of this run", action, UNREACHABLE)


def no_api_server(hosts: Iterable[str]) -> Problem:
    """No API server on these control planes can show the cluster."""
    found, expected = f"no answer on {', '.join(sorted(hosts))}", "an answer on a control plane that is a node"
    action = "If a run was interrupted just now, wait a minute. Otherwise, run recover.yml to find the cause."
    return Problem(CLUSTER, "API servers", found, expected, action, "NoAPIServer")


def etcd_alarms(members: Collection[Member]) -> list[Problem]:
    """The alarms that these members report. With an alarm, etcd accepts no writes."""
    names = {each.id: each.name for each in members}
    raised = {alarm for each in members for alarm in ALARM.findall(each.error)}
    return [alarm_problem(kind, names.get(member) or hexadecimal(member)) for member, kind in sorted(raised)]


def unfinished_ca(looks: Mapping[str, Observation]) -> list[Problem]:
    """Control planes whose CA is being replaced. kubeadm would write them a manifest with which nothing can sign."""
    action = "Finish the replacement with certificates.yml first."
    return [
        Problem(host, "cluster's CA", "one that is being replaced", "only one CA", action, "UnfinishedCA")
        for host, look in looks.items()
        if pki.SIGNING_CA in look.files
    ]


def _interrupted_first_init(wanted: Wanted, seen: Mapping[str, Observation | None]) -> str | None:
    """The only control plane with files of kubeadm, if kubeadm init stopped there before an API server existed."""
    looks = {host: look for host, look in seen.items() if look}
    if wanted.foreign_etcd or len(looks) < len(seen) or any(look.endpoint_answers for look in looks.values()):
        return None
    marked = [host for host, look in looks.items() if host not in wanted.etcd and look.files - wanted.etcd_client_files]
    if len(marked) != 1 or marked[0] not in wanted.control_plane:
        return None
    look = looks[marked[0]]
    served = look.etcd.data or (wanted.external_etcd and POD_MANIFESTS[0] in look.files)
    stored = [host for host in wanted.etcd & looks.keys() if looks[host].etcd.data and looks[host].etcd.keys != 0]
    return None if look.has_run or served or stored else marked[0]


def duplicates(nodes: Mapping[str, Observation]) -> list[Problem]:
    """Machines with two inventory names, and node names and addresses that two hosts share."""
    action = "Keep only one of these names. It can be in several groups."
    twice = [
        Problem(host, "connection", f"the same machine as {others}", "a different one", action, "DuplicateHost")
        for host, _machine, others in alike({host: _machine_of(look) for host, look in nodes.items()})
    ]
    rest = {host: look for host, look in nodes.items() if host not in {problem.host for problem in twice}}
    names = {host: look.node_name for host, look in rest.items()}
    addresses = {host: look.address or None for host, look in rest.items()}
    return twice + [
        Problem(host, subject, f"{value}, also on {others}", "a different one for each host", action, "DuplicateHost")
        for subject, values, action in (
            ("node name", names, "Set cluster_node_name of each host."),
            (
                "address",
                addresses,
                "Set cluster_node_address of each host to its address in the network of all hosts.",
            ),
        )
        for host, value, others in alike(values)
    ]


def _machine_of(look: Observation) -> tuple[str | None, ...] | None:
    """What only one machine has. Copies of a disk image have other addresses, or at least another product UUID."""
    machine_id, addresses = look.machine.get("machine_id"), look.machine.get("addresses")
    return (machine_id, look.machine.get("product_uuid"), *addresses) if machine_id and addresses else None


def wrong_addresses(wanted: Wanted, nodes: Mapping[str, Observation]) -> list[Problem]:
    """Nodes whose ``cluster_node_address`` is not an address of the host. Load balancers would send requests there."""
    if wanted.needs.ignores(OWN_ADDRESS):
        return []
    return [
        Problem(
            host=host,
            subject="address",
            found=f"{look.address}, which no interface has",
            expected=f"one of {', '.join(look.machine['addresses'])}",
            action=KEEP_ADDRESS
            if host in wanted.control_plane and lost_address(look)
            else "Correct cluster_node_address of this host.",
            code=OWN_ADDRESS,
        )
        for host, look in nodes.items()
        if look.identity and look.address and look.address not in look.machine.get("addresses", [look.address])
    ]


def renamed(nodes: Mapping[str, Observation]) -> list[Problem]:
    """Existing nodes that would get another name."""
    return [
        Problem(
            host=host,
            subject="node name",
            found=f"{look.identity}, in the kubelet's certificate",
            expected=look.node_name,
            action=_back_to_name(look),
            code="FixedSetting",
        )
        for host, look in nodes.items()
        if look.identity and look.identity != look.node_name
    ]


def _back_to_name(look: Observation) -> str:
    from_host = look.node_name == look.machine.get("hostname", "").lower()
    if not from_host or has_own_name(look):
        return f"Set cluster_node_name to {look.identity}. To rename a node, remove it and join it again."
    return restore_name(look.identity)


def other_runtimes(wanted: Wanted, nodes: Mapping[str, Observation]) -> list[Problem]:
    """Existing nodes that would get another container runtime."""
    return [
        container_runtimes.another(host, look.cri_socket, socket)
        for host, socket in wanted.cri_sockets.items()
        if (look := nodes.get(host)) and look.cri_socket and not container_runtimes.same_socket(look.cri_socket, socket)
    ]


def authorities(nodes: Mapping[str, Observation], seen: Mapping[str, Observation | None]) -> dict[str, list[str]]:
    """Public key hashes of the cluster CAs on the hosts and at the endpoint, each with its places."""
    found: dict[str, list[str]] = {}
    for host, look in sorted(nodes.items()):
        if look.ca:
            found.setdefault(look.ca, []).append(host)
    for host in sorted(seen):
        look = seen[host]
        if look and look.endpoint_ca:
            places = found.setdefault(look.endpoint_ca, [])
            if not any(place.startswith("the endpoint") for place in places):
                places.append(f"the endpoint (seen from {host})")
    return found


def several_clusters(authorities: Mapping[str, list[str]], nodes: Mapping[str, Observation]) -> list[Problem]:
    """Hosts with different cluster CAs. The CA at the endpoint, if there is one, shows which hosts are wrong."""
    if len(authorities) < 2:
        return []
    unfinished = unfinished_ca(nodes)
    if unfinished:  # They belong to one cluster, so the advice below would be wrong.
        return unfinished
    problems = [
        Problem(
            host=CLUSTER,
            subject="certificate authority",
            found="; ".join(f"{ca[:19]}… on {', '.join(places)}" for ca, places in sorted(authorities.items())),
            expected="the same CA on all hosts",
            action="These hosts belong to different clusters. Remove hosts from the inventory, or reset them.",
            code="ForeignCluster",
        )
    ]
    published = {look.endpoint_ca for look in nodes.values() if look.endpoint_ca}
    if len(published) == 1:
        (own,) = published
        problems += [
            Problem(
                host=host,
                subject=KUBELET_CONF if KUBELET_CONF in look.files and CLUSTER_CA not in look.files else CLUSTER_CA,
                found=f"the CA {look.ca[:19]}… of another cluster",
                expected=f"{own[:19]}…, as at the endpoint, or no CA",
                action="Reset this host if you do not need its cluster. Otherwise remove it from the inventory.",
                code="ForeignCluster",
            )
            for host, look in sorted(nodes.items())
            if look.ca and look.ca != own
        ]
    return problems


def expected_voters(wanted: Wanted, looks: Mapping[str, Observation]) -> int:
    """The size of etcd. An inventory can lack members, and a member that has lost its data lists only itself."""
    shown = (len(membership.voters(look.members)) for look in looks.values())
    # A silent member lists nobody. If the endpoint still serves the cluster's data, another member must have it.
    is_served = any(look.endpoint_ca for look in looks.values())
    has_others = is_served and not any(look.etcd.answers for look in looks.values())
    return max([len(wanted.etcd or wanted.control_plane), *shown, 2 if has_others else 0])


def lone_members(looks: Mapping[str, Observation]) -> set[str]:
    """Hosts whose etcd member leads a cluster of its own, while the other members have a quorum.

    The first member of a cluster does this if it restarts without its data. It keeps its IDs.
    """
    led = {host: look.members for host, look in looks.items() if look.etcd.answers and look.etcd.leader}
    if not any(len(membership.voters(members)) > 1 and membership.has_quorum(members) for members in led.values()):
        return set()
    alone = {host for host, members in led.items() if [member.name for member in members] == [looks[host].node_name]}
    return alone.difference(*split_brain.with_quorum(looks))  # a restored member is alone, too


def showing_cluster(looks: Mapping[str, Observation]) -> dict[str, Observation]:
    """The hosts whose API server shows the cluster. One with an etcd of its own would show an empty or a former one."""
    able = {host: look for host, look in sorted(looks.items()) if look.api_answers and not look.api_emptied}
    apart = lone_members(looks) | split_brain.stale(looks) | etcd_views.outvoted_hosts(looks)
    return {host: look for host, look in able.items() if host not in apart}


def split_etcd(nodes: Mapping[str, Observation], control_plane: frozenset[str]) -> list[Problem]:
    """Control planes whose etcd member is a cluster of its own. Their API servers show an empty cluster."""
    looks = {host: nodes[host] for host in control_plane & nodes.keys()}
    return [
        Problem(
            host=host,
            subject="etcd",
            found="a cluster with this member only, and another one with the other members",
            expected="one cluster",
            action="This member has lost its data. Run recover.yml, which replaces it.",
            code="EtcdDataLost",
        )
        for host in sorted(lone_members(looks))
    ]


def empty_etcd(nodes: Mapping[str, Observation]) -> list[Problem]:
    """Control planes whose etcd has started again without its data. A single member then forms an empty cluster."""
    action = "Run recover.yml. If no other etcd member has the data, it needs a snapshot."
    return [
        Problem(host, "etcd", "no objects of kubeadm", "the cluster's data", action, "EtcdDataLost")
        for host in sorted(nodes)
        if nodes[host].api_emptied
    ]


def different_keys(nodes: Mapping[str, Observation], control_plane: frozenset[str]) -> list[Problem]:
    """Certificates and keys that must be the same on all control planes, but are not."""
    problems = []
    for path in (pki.SERVICE_ACCOUNTS.private, pki.FRONT_PROXY_CA.public, pki.ETCD_CA.public):
        keys = {host: nodes[host].public_keys.get(path) for host in control_plane & nodes.keys()}
        found = by_value({host: key for host, key in keys.items() if key})
        if len(found) > 1:
            action = "Copy the file that the cluster uses to the other hosts, or reset hosts that are not nodes yet."
            problems.append(unequal(str(path), found, "the same key on all control planes", action))
    return problems


def unequal(path: str, found: Mapping[str, list[str]], expected: str, action: str) -> Problem:
    """Different versions of a file that must be the same on several hosts.

    Args:
        path: of the file.
        found: hosts by public key hash.
        expected: for the message.
        action: for the message.
    """
    versions = "; ".join(f"public key {key[:19]}… on {listed(hosts)}" for key, hosts in sorted(found.items()))
    return Problem(CLUSTER, path, versions, expected, action, "DifferentKeys")

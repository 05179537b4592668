# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The plan for etcd hosts: start a new cluster together, join the running one, or nothing.

Pure functions. An etcd cluster that has had a leader is never started again. Signs of a leader are published
client URLs, and its entries in the data (``data_dir``). Otherwise its first start continues.
"""

from __future__ import annotations

from collections.abc import Collection, Mapping
from dataclasses import dataclass, field, replace
from typing import Any
from urllib.parse import urlsplit

from ansible_collections.kubeadm.ha.plugins.module_utils._common.constants import (
    ETCD_MANIFEST,
    KUBELET_CONF,
    POD_MANIFESTS,
    SERVICE_MANAGER,
)
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER, Problem, by_value
from ansible_collections.kubeadm.ha.plugins.module_utils._etcd import membership
from ansible_collections.kubeadm.ha.plugins.module_utils._etcd.client import (
    Member,
    foreign_data_problem,
    hexadecimal,
    lost_data_problem,
    quorum,
)
from ansible_collections.kubeadm.ha.plugins.module_utils._etcd.initial_state import EXISTING
from ansible_collections.kubeadm.ha.plugins.module_utils._etcd.maintenance import despite_alarm
from ansible_collections.kubeadm.ha.plugins.module_utils._etcd.static_pod import Place, moved
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm import phases
from ansible_collections.kubeadm.ha.plugins.module_utils._pki import files as pki

from ..._input.wanted import Wanted
from ..._state.conflicts import unequal
from ..._state.observation import Observation

MEMBER = "etcd member"


@dataclass
class Decision:
    """The plan for etcd hosts.

    Attributes:
        actions: for each etcd host in scope ``START``, ``ADD`` or ``NOTHING``, and the reason.
        places: name, URLs and data directory of each member, by host.
        endpoints: client URLs of all members, with those that this run adds.
        authority: the host that signs certificates for the others; None if no host can.
        clients: control planes that need a client certificate for etcd before the cluster exists.
    """

    actions: dict[str, tuple[str, str]] = field(default_factory=dict)
    places: dict[str, Place] = field(default_factory=dict)
    endpoints: list[str] = field(default_factory=list)
    authority: str | None = None
    clients: list[str] = field(default_factory=list)
    refusals: list[Problem] = field(default_factory=list)
    warnings: list[Problem] = field(default_factory=list)

    @property
    def initial_cluster(self) -> str:
        """The value of ``--initial-cluster`` for the first start."""
        return ",".join(sorted(f"{place.name}={place.peer_url}" for place in self.places.values()))

    @property
    def changes(self) -> list[str]:
        """The hosts that have to become members."""
        return sorted(host for host, (action, _reason) in self.actions.items() if action != phases.NOTHING)

    def external(self) -> dict[str, Any]:
        """kubeadm's ``client.external``; empty if no endpoint is known."""
        return pki.etcd_hosts_as_external(self.endpoints) if self.endpoints else {}


def are_asked(wanted: Wanted) -> bool:
    """Whether this run needs the state of etcd hosts. Workers and load balancers do not use etcd."""
    return bool(wanted.scope & (wanted.control_plane | wanted.etcd))


def concern_alone(wanted: Wanted) -> bool:
    """Whether this run includes etcd hosts, but no nodes. Then it needs no Kubernetes cluster."""
    return bool(wanted.scope & wanted.etcd) and not wanted.scope & (wanted.control_plane | wanted.workers)


def decide(wanted: Wanted, seen: Mapping[str, Observation | None]) -> Decision:
    """Decide what each etcd host in scope needs.

    Args:
        wanted: the state that the user wants.
        seen: observations by inventory name; None is a host that did not answer.
    """
    looks = {host: look for host in wanted.etcd if (look := seen.get(host))}
    decision = Decision(places=_places(wanted, looks))
    if not wanted.etcd:
        return decision
    decision.warnings += _wrong_number(len(wanted.etcd))
    if not are_asked(wanted):
        return decision
    decision.refusals += _without_address(decision, wanted, looks) + _moved(decision, wanted, looks)
    # Members without space still vote, and this run may raise their quota.
    looks = {host: replace(look, members=tuple(despite_alarm(look.members))) for host, look in looks.items()}
    healthy = with_quorum(looks)
    clusters = {looks[host].etcd.cluster_id for host in healthy}
    if len(clusters) > 1:
        decision.refusals.append(_several_clusters(looks, healthy))
    elif healthy:
        _extend(decision, wanted, looks, looks[healthy[0]])
    elif any(map(was_formed, looks.values())):
        other = _data_of_other_clusters(decision, wanted, looks)
        decision.refusals += other or _without_quorum(wanted, seen, looks)
    else:
        _start(decision, wanted, seen, looks)
    return decision


def _places(wanted: Wanted, looks: Mapping[str, Observation]) -> dict[str, Place]:
    places = {}
    for host in sorted(wanted.etcd):
        look, settings = looks.get(host), wanted.etcd_of(host)
        address = look.address if look else wanted.addresses.get(host)
        if address:
            name = look.node_name if look else host.lower()
            places[host] = Place(name, address, settings.client_port, settings.peer_port, settings.data_dir)
    return places


def _wrong_number(count: int) -> list[Problem]:
    """A number of members that is not useful."""
    if count % 2 and count > 1:
        return []
    found = f"{count}, of which {(count - 1) // 2} can fail" + (f", as with {count - 1}" if count > 1 else "")
    action = "Add two etcd hosts." if count == 1 else "Add or remove one."
    return [Problem(CLUSTER, "etcd hosts", found, "an odd number, at least 3", action, "EtcdMemberCount")]


def _without_address(decision: Decision, wanted: Wanted, looks: Mapping[str, Observation]) -> list[Problem]:
    return [
        Problem(
            host=host,
            subject="address",
            found="none, because the host has no route to the endpoint, or cannot resolve its name",
            expected="the address at which other members and API servers reach this host",
            action="Set its cluster_node_address.",
            code="UnknownAddress",
        )
        for host in sorted(wanted.scope & looks.keys() - decision.places.keys())
    ]


def _moved(decision: Decision, wanted: Wanted, looks: Mapping[str, Observation]) -> list[Problem]:
    """Existing members that would get other URLs or another data directory."""
    return [
        replace(problem, host=host)
        for host in sorted(wanted.scope & looks.keys() & decision.places.keys())
        if looks[host].etcd.data or looks[host].etcd.answers
        for problem in moved(decision.places[host], looks[host].etcd.flags)
    ]


def _healthy(look: Observation) -> int:
    """The number of healthy voters that a host sees."""
    return membership.healthy(membership.voters(look.members))


def with_quorum(looks: Mapping[str, Observation]) -> list[str]:
    """Hosts whose member has a leader and sees a quorum. Those that see most healthy members come first."""
    return sorted(
        (
            host
            for host, look in looks.items()
            if look.etcd.answers and look.etcd.leader and look.members and membership.has_quorum(look.members)
        ),
        key=lambda host: (-_healthy(looks[host]), host),
    )


def was_formed(look: Observation) -> bool:
    """Whether the host's member belongs to a cluster that has had a leader."""
    return look.etcd.formed or any(member.started for member in look.members)


def _several_clusters(looks: Mapping[str, Observation], hosts: Collection[str]) -> Problem:
    found = by_value({host: _shown(looks[host].etcd.cluster_id) for host in hosts})
    return Problem(
        host=CLUSTER,
        subject="etcd",
        found="; ".join(f"the cluster {cluster} on {', '.join(same)}" for cluster, same in sorted(found.items())),
        expected="one cluster",
        action="Remove the hosts of the other clusters from the inventory.",
        code="EtcdClusterMismatch",
    )


def _shown(cluster_id: str) -> str:
    return hexadecimal(cluster_id) or "with an unknown ID"


# The first start.


def _start(
    decision: Decision,
    wanted: Wanted,
    seen: Mapping[str, Observation | None],
    looks: Mapping[str, Observation],
) -> None:
    """There is no etcd cluster yet. All etcd hosts start it together."""
    decision.refusals += _left_out(wanted) + _kubernetes_without_etcd(wanted, seen)
    for host in sorted(looks):
        look = looks[host]
        clusters = {ETCD_MANIFEST: look.etcd.flags.get("initial-cluster"), _data(wanted, host): look.etcd.data_cluster}
        for subject, found in clusters.items():
            if found and _parsed(found) != _parsed(decision.initial_cluster):
                action = "That cluster never had a leader. Delete the file or folder, or restore the old inventory."
                decision.refusals.append(_foreign(host, subject, found, decision.initial_cluster, action))
        if look.etcd.flags.get("initial-cluster-state") == EXISTING:
            action = "Delete the manifest, or add the members of that cluster to the inventory."
            expected = "no manifest, because no etcd host has a cluster"
            decision.refusals.append(_foreign(host, ETCD_MANIFEST, "an existing cluster", expected, action))
        decision.refusals += _files_of_a_node(host, look)
    for host in sorted(wanted.scope & looks.keys()):
        reason = "the first start was interrupted" if has_begun(looks[host]) else "there is no etcd cluster yet"
        decision.actions[host] = (phases.START, reason)
    decision.endpoints = sorted(place.client_url for place in decision.places.values())


def has_begun(look: Observation) -> bool:
    """Whether a run has begun to install etcd on this host."""
    return ETCD_MANIFEST in look.files or look.etcd.data or look.etcd.service_manager


def kubelet_unit(look: Observation) -> dict[str, Any]:
    """The kubelet's unit for checks. The drop-in of an etcd host overrides every unit, also that of a package."""
    own = [path for path in look.kubelet_unit.get("own", ()) if path != SERVICE_MANAGER]
    return {**look.kubelet_unit, "own": own, "reads_flags": True}


def _left_out(wanted: Wanted) -> list[Problem]:
    outside = sorted(wanted.etcd - wanted.scope)
    if not outside:
        return []
    return [
        Problem(
            host=CLUSTER,
            subject="etcd hosts",
            found=f"{', '.join(outside)} left out, and no etcd cluster yet",
            expected=f"all {len(wanted.etcd)} in the run that starts the cluster",
            action="Run without --limit, or include all etcd hosts.",
            code="EtcdHostLeftOut",
        )
    ]


def check_unused(looks: Mapping[str, Observation]) -> list[Problem]:
    """Before kubeadm init, etcd must not have keys of a Kubernetes cluster.

    Args:
        looks: observations of etcd hosts by name.
    """
    used = {host: look.etcd.keys for host, look in looks.items() if look.etcd.keys}
    if not used:
        return []
    return [
        Problem(
            host=CLUSTER,
            subject="etcd",
            found=f"{max(used.values())} keys of a Kubernetes cluster on {', '.join(sorted(used))}",
            expected="no keys, because no control plane has a cluster",
            action="Add the control planes of that cluster to the inventory. If you do not need it, delete its keys: "
            "`etcdctl del --prefix`.",
            code="EtcdNotEmpty",
        )
    ]


def _kubernetes_without_etcd(wanted: Wanted, seen: Mapping[str, Observation | None]) -> list[Problem]:
    """A Kubernetes cluster that exists or may exist needs its own etcd, and not a new one."""
    unknown = sorted(host for host in wanted.control_plane if seen.get(host) is None)
    control_planes = {host: look for host in wanted.control_plane if (look := seen.get(host))}
    signs = {
        "an API server": [host for host, look in control_planes.items() if look.api_answers],
        "an API server at the endpoint": [host for host, look in seen.items() if look and look.endpoint_answers],
        "a control plane": [host for host, look in control_planes.items() if look.has_run],
    }
    found = [f"{sign} ({', '.join(sorted(hosts))})" for sign, hosts in signs.items() if hosts]
    problems = []
    if found:
        problems.append(
            Problem(
                host=CLUSTER,
                subject="etcd hosts",
                found=f"no data on {', '.join(sorted(wanted.etcd))}, but {', '.join(found)}",
                expected="the etcd of this Kubernetes cluster",
                action="Add its etcd hosts to the group etcd, or restore its data with recover.yml.",
                code="EtcdDataLost",
            )
        )
    if unknown and wanted.scope & wanted.etcd:
        problems.append(
            Problem(
                host=CLUSTER,
                subject="control planes",
                found=f"no answer from {', '.join(unknown)}, and no data on the etcd hosts",
                expected="an answer from all, because one of them may use another etcd",
                action="Start these hosts, or remove them from the inventory.",
                code="Unreachable",
            )
        )
    return problems


def _files_of_a_node(host: str, look: Observation) -> list[Problem]:
    """An etcd host cannot be a node. Its kubelet would start the static pods of the old node."""
    found = [path for path in (KUBELET_CONF, *POD_MANIFESTS) if path in look.files]
    if not found:
        return []
    action = "Reset the host, or remove it from the group etcd."
    return [Problem(host, "files of a node", ", ".join(found), "an etcd host without them", action, "LeftoverFiles")]


def _foreign(host: str, subject: str, found: str, expected: str, action: str) -> Problem:
    """Files of another etcd cluster."""
    return Problem(host, subject, found, expected, action, "ForeignEtcdData")


def _data(wanted: Wanted, host: str) -> str:
    return f"{wanted.etcd_of(host).data_dir}/member"


def _parsed(initial_cluster: str) -> frozenset[tuple[str, str, str]]:
    """The members of an ``--initial-cluster``: name, host and port."""
    members = set()
    for part in filter(None, initial_cluster.split(",")):
        name, _separator, url = part.partition("=")
        members.add((name, *_address(url)))
    return frozenset(members)


def _address(url: str) -> tuple[str, str]:
    parts = urlsplit(url)
    return (parts.hostname or url).lower(), str(parts.port or "")


# A running cluster.


def _extend(decision: Decision, wanted: Wanted, looks: Mapping[str, Observation], source: Observation) -> None:
    """Decide what each host needs to be a member of the running cluster.

    Args:
        decision: to fill in.
        wanted: the state that the user wants.
        looks: observations of etcd hosts.
        source: the observation that has the cluster's members, here and in the functions below.
    """
    members = list(source.members)
    own = {host: _own(members, place) for host, place in decision.places.items()}
    for host in sorted(wanted.scope & looks.keys() & own.keys()):
        decision.actions[host] = _step(decision, wanted, host, looks[host], own[host], source)
    adding = sorted(host for host, (action, _reason) in decision.actions.items() if action == phases.ADD)
    finished = {member.id for host in adding if (member := own[host])}
    # The run completes interrupted joins first.
    later = [replace(one, healthy=True, learner=False) if one.id in finished else one for one in members]
    for host in adding:
        change = membership.Add((decision.places[host].peer_url,), learner=True)
        problem = None if own[host] else membership.problem(change, later, host)
        if problem and not membership.passes(change, later):
            decision.refusals.append(problem)
    if any(own[host] is None for host in adding):
        decision.refusals += [membership.left_over(one, CLUSTER) for one in later if one.learner]
    urls = {url for member in members for url in member.client_urls}
    unpublished = {host for host, member in own.items() if member and not member.started}
    decision.endpoints = sorted(urls | {decision.places[host].client_url for host in unpublished | set(adding)})
    unlisted = {one.id for one in members if one.name not in wanted.details.dead} - {
        one.id for one in own.values() if one
    }
    # Without the address of every host, one of them may be such a member.
    if unlisted and own.keys() >= wanted.etcd:
        found = ", ".join(sorted(membership.title(one) for one in members if one.id in unlisted))
        action = "They stay in the cluster. To remove them, run remove_node.yml."
        expected = "all members in the group etcd"
        decision.warnings.append(
            Problem(CLUSTER, "etcd members", f"{found}, not in the inventory", expected, action, "NotInInventory")
        )


def _own(members: Collection[Member], place: Place) -> Member | None:
    """The member with this name, or else with this peer URL."""
    by_name = membership.find(members, name=place.name, peer_urls=(place.peer_url,))
    return by_name or membership.find(members, peer_urls=(place.peer_url,))


def _step(
    decision: Decision,
    wanted: Wanted,
    host: str,
    look: Observation,
    member: Member | None,
    source: Observation,
) -> tuple[str, str]:
    """What a host needs to be a member of the running cluster, and why."""
    place, own, data = decision.places[host], look.etcd, _data(wanted, host)
    if own.cluster_id and own.cluster_id != source.etcd.cluster_id:
        expected = f"no data, or the cluster {_shown(source.etcd.cluster_id)} of {source.node_name}"
        decision.refusals.append(
            _foreign(host, data, f"the etcd cluster {_shown(own.cluster_id)}", expected, _remove_data())
        )
        return phases.NOTHING, "a member of another etcd cluster"
    if member is None and (own.data or own.answers):
        decision.refusals.append(foreign_data_problem(host, data))
        return phases.NOTHING, "not a member, although it has data"
    if member is None:
        decision.refusals += _files_of_a_node(host, look) + _foreign_manifest(host, look, place, source)
        return phases.ADD, "not a member yet"
    if member.name not in ("", place.name):
        decision.refusals.append(_renamed(host, member, place))
        return phases.NOTHING, f"the member {member.name}"
    if not member.started:
        decision.refusals += _files_of_a_node(host, look)
        return phases.ADD, "its member has not started yet"
    if own.member_id and own.member_id != member.id:
        decision.refusals.append(foreign_data_problem(host, data))
        return phases.NOTHING, "data of a removed member"
    if member.learner:
        return phases.ADD, "its member is still a learner"
    # A member that starts without its data creates an empty database, and then stops.
    if own.lost:
        decision.refusals.append(lost_data_problem(host, member))
        return phases.NOTHING, "a member without its data"
    if not member.healthy:
        action = "See the log of its container: `crictl ps -a --name etcd`."
        subject = f"etcd member {member.name}"
        decision.warnings.append(
            Problem(host, subject, "an unhealthy member", "a healthy one", action, "EtcdMemberUnhealthy")
        )
    return phases.NOTHING, "a member of the etcd cluster"


def _remove_data(otherwise: str = "remove the host from the group etcd") -> str:
    return f"If you do not need this data, move it and {ETCD_MANIFEST} away. Otherwise {otherwise}."


def _foreign_manifest(host: str, look: Observation, place: Place, source: Observation) -> list[Problem]:
    """A manifest that was written for another cluster: it has none of this cluster's members."""
    known = {_address(url) for member in source.members for url in member.peer_urls}
    initial_cluster = look.etcd.flags.get("initial-cluster", "")
    others = {(address, port) for _name, address, port in _parsed(initial_cluster)} - {_address(place.peer_url)}
    if not others or others & known:
        return []
    action = "Delete it if that cluster no longer exists. Otherwise remove the host from the group etcd."
    return [_foreign(host, ETCD_MANIFEST, initial_cluster, "no manifest, or members of this cluster", action)]


def _renamed(host: str, member: Member, place: Place) -> Problem:
    return Problem(
        host=host,
        subject=f"etcd member at {place.peer_url}",
        found=member.name,
        expected=place.name,
        action=f"Set cluster_node_name to {member.name}. To rename a member, remove it and add it again.",
        code="FixedSetting",
    )


def _data_of_other_clusters(decision: Decision, wanted: Wanted, looks: Mapping[str, Observation]) -> list[Problem]:
    """Data of clusters without a host of this inventory; empty if any data may be from this cluster."""
    own = {_address(place.peer_url) for place in decision.places.values()}
    formed = {host: look.etcd for host, look in looks.items() if was_formed(look)}
    for etcd in formed.values():
        peers = {(address, port) for _name, address, port in _parsed(etcd.data_cluster)}
        if etcd.answers or not peers or peers & own:
            return []
    action = _remove_data("add the hosts of that cluster to the group etcd")
    return [
        _foreign(host, _data(wanted, host), f"the etcd cluster {etcd.data_cluster}", "no data", action)
        for host, etcd in sorted(formed.items())
    ]


def _without_quorum(
    wanted: Wanted, seen: Mapping[str, Observation | None], looks: Mapping[str, Observation]
) -> list[Problem]:
    """The etcd cluster has no quorum. A change could lose data."""
    members = max((look.members for look in looks.values()), key=len, default=())
    count = len(membership.voters(members)) or len(wanted.etcd)
    states = "; ".join(f"{host}: {_state(seen.get(host))}" for host in sorted(wanted.etcd) if host in seen)
    clusters = {look.etcd.cluster_id for look in looks.values() if was_formed(look) and look.etcd.cluster_id}
    problems = [
        Problem(
            host=CLUSTER,
            subject="etcd quorum",
            found=f"{max(map(_healthy, looks.values()), default=0)} healthy of {count} voters ({states})",
            expected=f"{quorum(count)} healthy voters with a leader",
            action="Start the other members: see their kubelet, container runtime and network. If their data is lost, "
            "run recover.yml.",
            code="EtcdQuorum",
        )
    ]
    if len(clusters) > 1:
        formed = [host for host, look in looks.items() if was_formed(look) and look.etcd.cluster_id]
        problems.append(_several_clusters(looks, formed))
    return problems


def _state(look: Observation | None) -> str:
    if look is None:
        return "unreachable"
    if look.etcd.answers:
        return "running with a leader" if look.etcd.leader else "running without a leader"
    if look.etcd.data:
        return "not running, has data" if look.etcd.formed else "not running, waits for its first start"
    return "no data"


# Certificates.


def certify(
    decision: Decision, wanted: Wanted, seen: Mapping[str, Observation | None], initialising: Collection[str]
) -> None:
    """Choose the host that signs certificates for new etcd hosts and for the first control plane.

    Control planes that join later get the client certificate of the first one.

    Args:
        decision: to fill in.
        wanted: the state that the user wants.
        seen: observations by inventory name.
        initialising: the control plane on which the run initialises the cluster.
    """
    looks = {host: look for host in wanted.etcd if (look := seen.get(host))}
    control_planes = {host: look for host in wanted.control_plane if (look := seen.get(host))}
    if not wanted.etcd or not are_asked(wanted):
        return
    decision.refusals += _several_authorities({**control_planes, **looks})
    key, certificate = str(pki.ETCD_CA.private), pki.ETCD_CA.public
    incomplete = sorted(host for host, look in looks.items() if _has_incomplete_ca(look))
    with_key = sorted(host for host, look in looks.items() if key in look.files and host not in incomplete)
    with_ca = sorted(host for host, look in looks.items() if certificate in look.files and host not in incomplete)
    for host in sorted({*with_key} - {*with_ca}):
        action = "Copy the certificate to this host, or delete the key."
        decision.refusals.append(Problem(host, key, "no certificate for this key", certificate, action, "MissingCA"))
    decision.warnings += _copies(with_key, control_planes)
    decision.clients = sorted(
        host
        for host in control_planes.keys() & {*initialising}
        if not _has_all(control_planes[host], pki.ETCD_CLIENT_FILES)
    )
    asking = [host for host in decision.changes if not _has_all(looks[host], pki.ETCD_HOST_FILES)]
    asking += decision.clients
    starts = any(action == phases.START for action, _reason in decision.actions.values())
    if with_key:
        decision.authority = with_key[0]
    elif starts and not with_ca:
        decision.authority = min(incomplete or wanted.etcd)
    elif asking and (with_ca or not decision.refusals):
        decision.refusals.append(_no_key(wanted, looks, with_ca, control_planes, asking))


def _has_all(look: Observation, files: Collection[str]) -> bool:
    return look.files >= {*files} and not {problem[0] for problem in look.unusable} & {*files}


def _has_incomplete_ca(look: Observation) -> bool:
    """Whether kubeadm was interrupted while it created the CA. This CA has not signed anything."""
    return look.etcd.ca_in_the_making and not _has_all(look, pki.ETCD_CA.paths)


def _several_authorities(looks: Mapping[str, Observation]) -> list[Problem]:
    path = pki.ETCD_CA.public
    with_ca = {host: look for host, look in looks.items() if path in look.public_keys and not _has_incomplete_ca(look)}
    found = by_value({host: look.public_keys[path] for host, look in with_ca.items()})
    if len(found) < 2:
        return []
    action = "These hosts belong to different clusters. Remove hosts from the inventory, or reset them."
    return [unequal(path, found, "the same CA on all etcd hosts and control planes", action)]


def _copies(with_key: Collection[str], control_planes: Mapping[str, Observation]) -> list[Problem]:
    elsewhere = [host for host, look in control_planes.items() if str(pki.ETCD_CA.private) in look.files]
    hosts = sorted({*with_key, *elsewhere})
    if len(hosts) < 2:
        return []
    example = f", for example {min(with_key)}" if with_key else ""
    action = f"Keep it on one etcd host{example}, and delete the other copies."
    return [
        Problem(CLUSTER, str(pki.ETCD_CA.private), f"on {', '.join(hosts)}", "on one etcd host", action, "CAKeyCopies")
    ]


def _no_key(
    wanted: Wanted,
    looks: Mapping[str, Observation],
    with_ca: Collection[str],
    control_planes: Mapping[str, Observation],
    asking: Collection[str],
) -> Problem:
    path = str(pki.ETCD_CA.private)
    silent = sorted(wanted.etcd - looks.keys())
    elsewhere = sorted(host for host, look in control_planes.items() if path in look.files)
    found = f"no key on {', '.join(with_ca)}" if with_ca else "no key on any etcd host"
    found += f"; no answer from {', '.join(silent)}" if silent else ""
    if silent:
        action = f"Start {', '.join(silent)}, or copy the key to another etcd host until the run ends."
    elif elsewhere:
        action = f"Move the key from {elsewhere[0]} to an etcd host."
    else:
        action = "Copy the key to an etcd host until the run ends."
    expected = f"the key on one etcd host, to sign certificates for {', '.join(asking)}"
    return Problem(CLUSTER, path, found, expected, action, "MissingCAKey")


# The etcd in the configuration of a running Kubernetes cluster.


def check_record(wanted: Wanted, decision: Decision, record: Mapping[str, Any]) -> list[Problem]:
    """Compare the inventory with the etcd in the cluster's configuration, in which some endpoints may be old.

    Args:
        wanted: the state that the user wants.
        decision: on etcd hosts.
        record: see ``cluster_facts.cluster_etcd``; empty if unknown.
    """
    topology = "external" if wanted.external_etcd else "stacked"
    if record and record["topology"] != topology:
        action = f"Set cluster_etcd_topology to {record['topology']}. The topology of a cluster cannot change."
        return [Problem(CLUSTER, "cluster_etcd_topology", topology, record["topology"], action, "FixedSetting")]
    recorded = {_address(url) for url in record.get("endpoints", ())}
    if not recorded or not wanted.etcd or not are_asked(wanted):
        return []
    places = sorted(place.client_url for place in decision.places.values())
    if recorded & {_address(url) for url in (*decision.endpoints, *places)}:
        return []
    return [
        Problem(
            host=CLUSTER,
            subject="etcd hosts",
            found=", ".join(places),
            expected=f"{', '.join(sorted(record['endpoints']))}, the etcd of the running cluster",
            action="Add its etcd hosts to the group etcd, or remove its control planes from the inventory.",
            code="EtcdClusterMismatch",
        )
    ]

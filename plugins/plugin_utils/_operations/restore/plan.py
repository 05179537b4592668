# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The plan of a restore, to its end. Pure.

A restore builds the control plane again, as site.yml would on empty hosts, but with the cluster's keys and data. So it
makes no difference what was lost or has changed, and the plan of that build finds the errors before the first change.
"""

from __future__ import annotations

import hashlib
import ipaddress
from collections.abc import Collection, Iterator, Mapping
from dataclasses import dataclass, field, replace
from typing import Any

from ansible_collections.kubeadm.ha.plugins.module_utils._common import constants
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER, Problem, listed, some
from ansible_collections.kubeadm.ha.plugins.module_utils._etcd import membership
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm import phases
from ansible_collections.kubeadm.ha.plugins.module_utils._pki import files as pki

from ..._input import installation
from ..._input.inventory import GROUPS
from ..._input.wanted import Wanted
from ..._state import conflicts, preparation, split_brain
from ..._state.observation import Observation
from ..._state.split_brain import Looks
from ..._subjects.control_plane import settings
from ..site import build, site
from . import identity
from .configuration import Configuration
from .source import Source

# The groups of the plays that prepare hosts. The others follow from a second plan, when the API answers.
EARLY = frozenset(
    f"plan_{name}"
    for name in (
        *("interrupted_packages", "expired_keys", "firewall", "prepare", "virtual_ip", "local_proxy", "images"),
        *("etcd_client", "dns"),
    )
)


@dataclass(frozen=True)
class Request:
    """What a restore needs besides the inventory and the state of the hosts.

    Attributes:
        source: the data.
        survivor: the host on which the user wants etcd to be restored.
        absent: by host that is dead or does not answer, its node name.
        key_names: by control plane, the keys in its EncryptionConfiguration.
        looked_for_seconds: see ``site.make``.
    """

    source: Source
    survivor: str = ""
    absent: Mapping[str, str] = field(default_factory=dict)
    key_names: Mapping[str, Collection[str]] = field(default_factory=dict)
    looked_for_seconds: float = 0.0


@dataclass
class Restore:
    """The decisions.

    Attributes:
        wanted: the inventory, without the hosts that do not answer.
        first: the control plane that begins.
        data_host: the host of the first etcd member.
        saves: the host that takes a snapshot of the present state; empty without a quorum.
        staying: the workers that only connect again. All other nodes and etcd hosts are cleared, and join.
        losing: the nodes whose containers are removed, each with the reason.
        deleted: names of the nodes in the data that leave the cluster.
        record: see ``restore_record``. It has ``etcd`` if the run continues an interrupted one.
        seen: the state of the hosts after they are cleared, for which ``built`` is the plan of site.yml.
    """

    wanted: Wanted
    looks: Looks
    source: Source
    first: str
    data_host: str
    keys: identity.Identity
    configuration: Configuration
    saves: str = ""
    staying: set[str] = field(default_factory=set)
    losing: dict[str, str] = field(default_factory=dict)
    deleted: list[str] = field(default_factory=list)
    record: dict[str, Any] = field(default_factory=dict)
    seen: dict[str, Observation] = field(default_factory=dict)
    built: build.Plan = field(default_factory=build.Plan)
    refusals: list[Problem] = field(default_factory=list)
    warnings: list[Problem] = field(default_factory=list)

    @property
    def cluster_id(self) -> str:
        return pki.cluster_id(self.keys.ca)

    @property
    def nodes(self) -> dict[str, Observation]:
        return build.nodes_of(self.wanted, self.looks)

    @property
    def cleared(self) -> list[str]:
        return sorted(self.nodes.keys() - self.staying | self.wanted.etcd)


def among(wanted: Wanted, hosts: Collection[str]) -> Wanted:
    """The inventory with these hosts only."""
    groups: dict[str, Any] = {group: getattr(wanted, group) & {*hosts} for group in (*GROUPS, "scope")}
    return replace(wanted, **groups)


def has_other_version(wanted: Wanted, look: Observation) -> bool:
    found = look.programs.get("kubelet", {}).get("version")
    return found not in (None, str(wanted.version)) or bool(look.etcd.restore.get("rejoins"))


def make(wanted: Wanted, looks: Looks, request: Request) -> Restore:
    """Plan the restore on the hosts that answer. Among them are a control plane, and a host for etcd."""
    wanted, source, begun = among(wanted, looks), request.source, split_brain.unfinished(looks)
    members = wanted.etcd or wanted.control_plane
    best = identity.best_control_plane(wanted, looks, source)
    choices = (source.host, request.survivor, begun.get("data_host"), best, min(members))
    data_host = next(str(host) for host in choices if host in members)
    first = next(str(host) for host in (data_host, begun.get("first"), best) if host in wanted.control_plane)
    keys = identity.decide(wanted, looks, source, first, data_host)
    made = Restore(wanted, looks, source, first, data_host, keys, Configuration(wanted, source, looks[first]))
    made.refusals += keys.refusals
    if made.refusals:
        return made
    _sort_nodes(made, request)
    _record(made, request, begun)
    stale = set() if begun else split_brain.stale(looks)
    live = [host for side in split_brain.with_quorum(looks) for host in side if host not in stale]
    live = [host for host in live if looks[host].etcd.cluster_id != made.record.get("etcd")]
    made.saves = data_host if data_host in live else next(iter(live), "")
    made.refusals += made.configuration.refusals(request.key_names.get(first, ()))
    made.refusals += _outside(made, live)
    same = (look for look in looks.values() if look.control_plane.get("image", "").endswith(f":v{wanted.version}"))
    made.refusals += settings.rejected_flags(wanted.version, same)
    made.warnings += [*keys.warnings, *made.configuration.undone(looks), *_warnings(made)]
    _build(made, request)
    return made


def _sort_nodes(made: Restore, request: Request) -> None:
    wanted, saved = made.wanted, made.source.nodes
    lasting = {name for name in request.absent.values() if not saved.get(name, {}).get("control_plane")}
    # Workers can be outside of the inventory on purpose, such as those of an autoscaler.
    shown = [look.nodes for look in made.looks.values()] if made.source.path else [saved]
    lasting |= {
        name
        for nodes in shown
        for name, one in nodes.items()
        if one.get("ready", True) and not one.get("control_plane")
    }
    lasting -= {look.node_name for look in made.nodes.values()}
    for host, look in made.nodes.items():
        node, is_plane = saved.get(look.node_name), host in wanted.control_plane
        if node and node["addresses"] and node["control_plane"] != is_plane:
            node = None
        lasting |= set() if node is None else {look.node_name}
        if reason := _why_pods_end(made, look, node):
            made.losing |= {host: reason} if look.is_member or look.is_reused else {}
        elif not is_plane and _can_stay(made, host, look):
            made.staying.add(host)
    made.deleted = sorted(saved.keys() - lasting)


def _why_pods_end(made: Restore, look: Observation, node: Mapping[str, Any] | None) -> str:
    if node is None:
        return f"{made.source.title} has no such node"
    if look.ca and made.keys.ca not in (look.ca, *look.kubelet.get("other_cas", ())):
        return "they trust another CA"
    subnets = [ipaddress.ip_network(one) for one in node.get("subnets", ())]
    own = look.machine.get("bridge_subnets", ())
    fits = all(any(ipaddress.ip_network(one).overlaps(subnet) for subnet in subnets) for one in own)
    return "" if fits or not subnets else f"their node has another subnet in {made.source.title}"


def _can_stay(made: Restore, host: str, look: Observation) -> bool:
    is_intact = look.has_run and look.identity == look.node_name and not look.unusable
    is_intact = is_intact and look.files >= {constants.CLUSTER_CA, constants.KUBELET_CONFIGURATION}
    expires = any(one["path"] == constants.KUBELET_CERTIFICATE for one in look.certificates)
    is_installed = made.wanted.installations.get(host, installation.Installation()).method != installation.EXISTING
    addresses = made.source.nodes[look.node_name].get("addresses") or [look.address]
    differs = look.kubelet.get("other_cas") or (is_installed and has_other_version(made.wanted, look))
    return is_intact and not expires and not differs and look.address in addresses


def _record(made: Restore, request: Request, begun: split_brain.Record) -> None:
    hosts = sorted(
        (look.node_name, look.address)
        for host, look in made.looks.items()
        if host in made.wanted.etcd or host in made.nodes
    )
    inputs = (made.source.digest, made.wanted.version, made.wanted.endpoint, made.data_host, *hosts)
    digest = hashlib.sha256(" ".join(map(str, inputs)).encode()).hexdigest()[:16]
    former = {look.etcd.cluster_id for look in made.looks.values()}
    former |= {
        one for record in split_brain.records(made.looks).values() for one in (record["etcd"], *record["replaces"])
    }
    made.record = {
        "plan": digest,
        "clusters": sorted(made.keys.clusters),
        "replaces": sorted(former - {""}),
        "source": made.source.path,
        "first": made.first,
        "data_host": made.data_host,
        "missed": sorted(request.absent),
        "encryption": made.configuration.encryption_file,
        **({"etcd": begun["etcd"]} if begun.get("plan") == digest else {}),
    }


def _outside(made: Restore, live: Collection[str]) -> Iterator[Problem]:
    """Servers that this run cannot stop would go on with the former data."""
    wanted, looks = made.wanted, made.looks
    names = {looks[host].node_name for host in wanted.control_plane | wanted.etcd}
    others = {membership.title(one) for host in live for one in looks[host].members if one.healthy}
    if wanted.external_etcd:
        others |= {
            name
            for look in looks.values()
            for name, one in look.nodes.items()
            if live and one["control_plane"] and one["ready"]
        }
    for name in sorted(others - names):
        found, action = "a running server that this run does not reach", "Let Ansible reach it, or switch it off."
        yield Problem(name, "connection", found, "an answer, or a dead host", action, conflicts.UNREACHABLE)
    answering = sorted(host for host, look in looks.items() if look.endpoint_ca)
    if answering and not any(constants.POD_MANIFESTS[0] in looks[host].files for host in wanted.control_plane):
        found = f"an API server that is not on a control plane of this run (seen from {listed(answering)})"
        action = "For a drill, set another endpoint. Otherwise, switch the former control planes off."
        yield Problem(CLUSTER, f"control plane endpoint {wanted.endpoint}", found, "none", action, "ForeignCluster")


def _warnings(made: Restore) -> Iterator[Problem]:
    if later := sorted(
        {pki.cluster_id(look.ca) for look in made.nodes.values() if look.ca}
        - made.source.cluster_ids
        - {made.cluster_id}
    ):
        found = f"{made.cluster_id}, because no control plane has an intact ca.crt and ca.key of {listed(later)}"
        action = (
            "Kubeconfigs of the later CA stop working. If only ca.crt is damaged, copy it from another node first. "
            "Otherwise, replace the CA again with certificates.yml afterwards."
        )
        yield Problem(CLUSTER, "CA of the restored cluster", found, "the present one", action, "FormerCA")
    if any(look.kubelet.get("other_cas") for look in made.nodes.values()):
        action = (
            f"The restored cluster trusts only {made.cluster_id}, so kubeconfigs of the other CA stop working. "
            "If the API answers, finish the replacement with certificates.yml first."
        )
        yield Problem(CLUSTER, "cluster's CA", "one that is being replaced", "only one CA", action, "UnfinishedCA")
    if made.source.webhooks and not any(look.is_member for look in made.nodes.values()):
        found = f"{some(made.source.webhooks)}, whose servers do not run yet"
        action = "If no pod starts after the restore, exempt kube-system and their own namespace, and run again."
        yield Problem(CLUSTER, "admission webhooks", found, "none that blocks pods", action, "AdmissionWebhook")


def _build(made: Restore, request: Request) -> None:
    wanted = made.configuration.wanted
    wanted = replace(wanted, details=replace(wanted.details, first=made.first, recovers=True))
    made.seen = {host: split_brain.cleared(look) for host, look in made.looks.items()}
    first = made.seen[made.first]
    kinds = dict.fromkeys(made.keys.receives[made.first], "file") | first.security.kinds
    if made.source.host:  # it has no files, and the inventory may not name this one
        kinds.setdefault(made.configuration.encryption_file, "file")
    made.seen[made.first] = replace(first, security=replace(first.security, kinds=kinds))
    plan = made.built = site.make(wanted, made.seen, request.looked_for_seconds)
    made.refusals += plan.refusals
    made.warnings += plan.warnings
    if plan.refusals:
        return
    plan.etcd.authority = made.keys.authority if wanted.etcd else None
    plan.etcd.places = {host: place for host, place in plan.etcd.places.items() if host == made.data_host}
    for host in wanted.etcd - {made.data_host}:
        plan.steps[host] = replace(plan.steps[host], action=phases.ADD)
    current = preparation.current(plan.given, (), complete=True)
    for host, look in made.nodes.items():
        if look.has_run and preparation.changes(look.preparation, current) == []:
            plan.groups[host].remove("plan_prepare")

# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Find the hosts that were off during a restore, and have come back. Pure.

Their data never wins against the restored cluster, unless the user chooses it. ``split_brain`` explains the records.
"""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, field, replace
from typing import Any

from ansible_collections.kubeadm.ha.plugins.module_utils._common import constants, versions
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import Problem, listed
from ansible_collections.kubeadm.ha.plugins.module_utils._pki import files as pki

from ...._input.wanted import Wanted
from ...._state import split_brain
from ...._state.observation import Observation
from ...._state.split_brain import Observations
from .. import recover


@dataclass
class Returned:
    """What a repair does about such hosts.

    Attributes:
        hosts: those that the repair clears, so that they join again.
        record: names the live etcd cluster, see ``restore_record``. It is empty if there is none.
        refusals: the user has to choose which data to keep.
    """

    hosts: set[str] = field(default_factory=set)
    record: dict[str, Any] = field(default_factory=dict)
    refusals: list[Problem] = field(default_factory=list)

    def applied(self, all_hosts: Mapping[str, Observation | None]) -> dict[str, Observation | None]:
        """Predict the state of all hosts after the returned ones are cleared."""
        predicted = dict(all_hosts)
        if not self.hosts:
            return predicted
        for host, observation in all_hosts.items():
            if not observation:
                continue
            if host in self.hosts:
                endpoint_answers = bool(self.record) and not observation.endpoint_error
                predicted[host] = replace(split_brain.cleared(observation), endpoint_answers=endpoint_answers)
            else:
                # Until then, the endpoint can lead to either cluster.
                predicted[host] = replace(observation, endpoint_ca=None)
        return predicted


def decide(wanted: Wanted, observations: Observations, options: recover.Ask) -> Returned:
    """Find the live etcd cluster, and the hosts that have to join it again.

    The records of restores decide. The user overrides them with ``recover_survivor`` and the confirmation that has the
    ID of that host's etcd.
    """
    quorums, stale = split_brain.with_quorum(observations), split_brain.stale(observations)
    records = split_brain.records(observations).values()
    absent_then = {host for record in records for host in record.get("missed", ())}
    if _has_hosts_of_another_cluster(wanted, observations, absent_then):
        return Returned()  # the diagnosis of the repair refuses them
    if not quorums:
        return Returned(set() if options.survivor in stale else stale)

    chosen = [quorum for quorum in quorums if _is_chosen(wanted, observations, options, quorum)]
    candidates = chosen or [quorum for quorum in quorums if stale.isdisjoint(quorum)]
    if len(candidates) != 1:
        return Returned(stale, refusals=[_ask_to_choose(wanted, observations, quorums, all_stale=not candidates)])
    live = candidates[0]
    etcd_id = observations[live[0]].etcd.cluster_id

    if chosen:
        hosts = {host for host, observation in observations.items() if observation.etcd.cluster_id not in ("", etcd_id)}
    else:
        hosts = set(stale)
    hosts.update(host for quorum in quorums if quorum != live for host in quorum)

    # A node without data of etcd can have missed the restore, too. Only a working API server shows that.
    cluster_ids = {cluster_id for record in records for cluster_id in record["clusters"]}
    if api_host := _first_api_host(observations, excluded=hosts | absent_then):
        absent_nodes = absent_then & observations.keys() & (wanted.control_plane | wanted.workers)
        for host in absent_nodes.difference(live):
            node = observations[host]
            if pki.cluster_id(node.ca) in cluster_ids and _must_join_again(node, api_host, etcd_id):
                hosts.add(host)

    former_etcd_ids = {observations[host].etcd.cluster_id for host in hosts}
    for record in records:
        former_etcd_ids.update([record["etcd"], *record["replaces"]])
    cluster_ids.update(map(pki.cluster_id, _control_plane_cas(wanted, observations)))
    replaces = sorted(former_etcd_ids - {"", etcd_id})
    return Returned(hosts, {"etcd": etcd_id, "clusters": sorted(cluster_ids), "replaces": replaces})


def _has_hosts_of_another_cluster(wanted: Wanted, observations: Observations, absent_then: set[str]) -> bool:
    """Compare the CAs of the front proxy and of etcd, which a CA rotation does not change."""
    front_proxy_cas = {
        observation.public_keys.get(pki.FRONT_PROXY_CA.public) or observation.ca
        for host, observation in observations.items()
        if host in wanted.control_plane
    }
    etcd_hosts = (wanted.etcd & observations.keys()) - absent_then
    etcd_cas = {observations[host].public_keys.get(pki.ETCD_CA.public) for host in etcd_hosts}
    return len(front_proxy_cas - {None}) > 1 or len(etcd_cas - {None}) > 1


def _control_plane_cas(wanted: Wanted, observations: Observations) -> list[str]:
    return [ca for host in sorted(wanted.control_plane & observations.keys()) if (ca := observations[host].ca)]


def _confirmation(wanted: Wanted, observations: Observations, quorum: list[str]) -> str:
    """Return the value of ``recover_confirm`` that keeps the data of this quorum."""
    member = observations[quorum[0]]
    ca = member.ca or next(iter(_control_plane_cas(wanted, observations)), "")  # an etcd host has none
    return split_brain.confirmation(pki.cluster_id(ca), member)


def _is_chosen(wanted: Wanted, observations: Observations, options: recover.Ask, quorum: list[str]) -> bool:
    if options.snapshot or options.survivor not in quorum:
        return False
    return options.confirm == _confirmation(wanted, observations, quorum)


def _ask_to_choose(wanted: Wanted, observations: Observations, quorums: list[list[str]], *, all_stale: bool) -> Problem:
    if all_stale:
        advice = "A restore has replaced it. Start the restored members."
    else:
        advice = "Compare their objects, and choose."
    choices = [
        f"To keep the data of {listed(quorum)}, add -e recover_apply=true -e recover_survivor={quorum[0]} "
        f"-e recover_confirm={_confirmation(wanted, observations, quorum)}."
        for quorum in quorums
    ]
    return split_brain.undecided(quorums, " ".join([advice, *choices, "The other data is moved aside."]))


def _first_api_host(observations: Observations, excluded: set[str]) -> Observation | None:
    for host, observation in sorted(observations.items()):
        if observation.api_answers and host not in excluded:
            return observation
    return None


def _must_join_again(node: Observation, api_host: Observation, etcd_id: str) -> bool:
    """Return whether a node without data of etcd cannot work with the cluster that ``api_host`` shows."""
    if node.etcd.restore.get("etcd") == etcd_id:
        return False  # it already belongs to the restored cluster
    if pki.SIGNING_CA in api_host.files:
        return False  # during a CA rotation, the hosts differ anyway
    kubelet_version = versions.find(node.programs.get("kubelet", {}).get("version"))
    server_version = versions.find(api_host.control_plane.get("image", "").rpartition(":")[2])
    if kubelet_version and server_version and kubelet_version > server_version:
        return True  # the restore was a rollback
    if api_host.nodes.get(node.node_name, {}).get("ready"):
        return False
    server = node.endpoint_use.get("servers", {}).get(constants.KUBELET_CONF)
    return node.ca != api_host.ca or bool(node.control_plane) or server not in api_host.servers.values()

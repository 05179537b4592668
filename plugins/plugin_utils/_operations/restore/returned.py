# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Hosts that were off during a restore, and have come back. They never win against the restored cluster. Pure."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, field, replace
from typing import Any

from ansible_collections.kubeadm.ha.plugins.module_utils._common import constants, versions
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import Problem, listed
from ansible_collections.kubeadm.ha.plugins.module_utils._pki import files as pki

from ..._input.wanted import Wanted
from ..._state import split_brain
from ..._state.observation import Observation
from ..._state.split_brain import Looks
from .. import recover


@dataclass
class Returned:
    """The decisions.

    Attributes:
        hosts: those that the repair clears, so that they join again.
        record: see ``restore_record``; empty if no side is live.
        refusals: the user has to choose a side.
    """

    hosts: set[str] = field(default_factory=set)
    record: dict[str, Any] = field(default_factory=dict)
    refusals: list[Problem] = field(default_factory=list)

    def applied(self, seen: Mapping[str, Observation | None]) -> dict[str, Observation | None]:
        """The state of all hosts afterwards. Until then, the endpoint can lead to either side."""
        found = dict(seen)
        for host, look in seen.items() if self.hosts else ():
            if look and host in self.hosts:
                found[host] = replace(
                    split_brain.cleared(look), endpoint_answers=bool(self.record) and not look.endpoint_error
                )
            elif look:
                found[host] = replace(look, endpoint_ca=None)
        return found


def decide(wanted: Wanted, looks: Looks, ask: recover.Ask) -> Returned:
    """``recover_survivor`` and the confirmation with the ID of its etcd choose a side."""
    running, stale = split_brain.with_quorum(looks), split_brain.stale(looks)
    known = split_brain.records(looks).values()
    ids = {one for record in known for one in record["clusters"]}
    fronts = {
        look.public_keys.get(pki.FRONT_PROXY_CA.public) or look.ca
        for host, look in looks.items()
        if host in wanted.control_plane
    }
    missed = {host for record in known for host in record.get("missed", ())}
    of_etcd = {looks[host].public_keys.get(pki.ETCD_CA.public) for host in wanted.etcd & looks.keys() - missed}
    if len(fronts - {None}) > 1 or len(of_etcd - {None}) > 1:
        return Returned()  # hosts of another cluster, which the diagnosis refuses
    planes = [look.ca for host, look in sorted(looks.items()) if host in wanted.control_plane and look.ca]

    def word(side: list[str]) -> str:
        return split_brain.confirmation(pki.cluster_id(looks[side[0]].ca or next(iter(planes), "")), looks[side[0]])

    chosen = [side for side in running if ask.survivor in side and ask.confirm == word(side) and not ask.snapshot]
    live = chosen or [side for side in running if not stale.intersection(side)]
    if not running:
        return Returned(set() if ask.survivor in stale else stale)
    if len(live) != 1:
        ways = [
            f"To keep the data of {listed(side)}, add -e recover_apply=true -e recover_survivor={side[0]} "
            f"-e recover_confirm={word(side)}."
            for side in running
        ]
        advice = (
            "Compare their objects, and choose." if live else "A restore has replaced it. Start the restored members."
        )
        action = " ".join([advice, *ways, "The other data is moved aside."])
        return Returned(stale, refusals=[split_brain.undecided(running, action)])
    etcd = looks[live[0][0]].etcd.cluster_id
    others = {host for host, look in looks.items() if look.etcd.cluster_id not in ("", etcd)}
    hosts = (others if chosen else stale) | {host for side in running if side != live[0] for host in side}
    source = next(
        (look for host, look in sorted(looks.items()) if look.api_answers and host not in hosts | missed), None
    )
    for host in missed & looks.keys() & (wanted.control_plane | wanted.workers) - {*live[0]}:
        if source and pki.cluster_id(looks[host].ca) in ids and _has_missed(looks[host], source, etcd):
            hosts.add(host)
    former = {looks[host].etcd.cluster_id for host in hosts} | {
        one for each in known for one in (each["etcd"], *each["replaces"])
    }
    clusters = sorted(ids | {*map(pki.cluster_id, planes)})
    return Returned(hosts, {"etcd": etcd, "clusters": clusters, "replaces": sorted(former - {"", etcd})})


def _has_missed(look: Observation, source: Observation, etcd: str) -> bool:
    """Whether a node without data of etcd cannot work with the cluster that ``source`` shows."""
    if look.etcd.restore.get("etcd") == etcd or pki.SIGNING_CA in source.files:
        return False
    own = versions.find(look.programs.get("kubelet", {}).get("version"))
    served = versions.find(source.control_plane.get("image", "").rpartition(":")[2])
    is_ready = source.nodes.get(look.node_name, {}).get("ready")
    server = look.endpoint_use.get("servers", {}).get(constants.KUBELET_CONF)
    is_lost = look.ca != source.ca or bool(look.control_plane) or server not in source.servers.values()
    return bool(own and served and own > served) or (is_lost and not is_ready)

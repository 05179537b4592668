# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Which hosts belong to the cluster of a snapshot, and which CAs and keys the restored cluster has. Pure.

Keys that the hosts still have win against those in the snapshot. Otherwise a restore would undo a CA rotation.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field

from ansible_collections.kubeadm.ha.plugins.module_utils._common import constants
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER, Problem, listed
from ansible_collections.kubeadm.ha.plugins.module_utils._pki import files as pki
from ansible_collections.kubeadm.ha.plugins.module_utils._security import files, keys

from ..._input.wanted import Wanted
from ..._state.observation import Observation
from ..._state.split_brain import Looks
from .source import Source

_NEW = {
    pki.SERVICE_ACCOUNTS: "All tokens of service accounts become invalid, so restart the pods that use one.",
    pki.FRONT_PROXY_CA: "Restart extension API servers, such as metrics-server, afterwards.",
    pki.ETCD_CA: "Other clients of etcd, such as your monitoring, need new certificates.",
}


@dataclass
class Identity:
    """The decisions.

    Attributes:
        ca: public key hash of the CA of the restored cluster.
        clusters: all IDs that this cluster has had.
        keeps: by host, the shared files that stay there.
        receives: by host, the files that it gets from the snapshot unless it has them.
        authority: the host with the key of etcd's CA.
    """

    ca: str = ""
    clusters: set[str] = field(default_factory=set)
    keeps: dict[str, list[str]] = field(default_factory=dict)
    receives: dict[str, list[str]] = field(default_factory=dict)
    authority: str = ""
    refusals: list[Problem] = field(default_factory=list)
    warnings: list[Problem] = field(default_factory=list)


def key_of(holder: Observation | Source, pair: pki.Pair) -> str:
    """The public key hash, if the holder has both files of this pair and they fit together."""
    public, private = (holder.public_keys.get(path, "") for path in pair.paths)
    return public if public == private else ""


def _ids(look: Observation) -> set[str]:
    return {pki.cluster_id(ca) for ca in (look.ca, *look.kubelet.get("other_cas", ())) if ca}


def best_control_plane(wanted: Wanted, looks: Looks, source: Source) -> str:
    """The one whose keys most nodes use, and of those the one with most encryption keys."""

    def rank(host: str) -> tuple[int, ...]:
        look, ring = looks[host], looks[host].security.keyring
        accounts = key_of(look, pki.SERVICE_ACCOUNTS)
        return (
            _users(looks, key_of(look, pki.CLUSTER_CA)),
            sum(bool(key_of(look, pair)) for pair in pki.shared_pairs()),
            accounts == key_of(source, pki.SERVICE_ACCOUNTS),
            len({*ring.labels, *ring.retired}),
        )

    return max(sorted(wanted.control_plane), key=rank)


def _users(looks: Looks, ca: str) -> int:
    return sum(look.ca == ca for look in looks.values())


def decide(wanted: Wanted, looks: Looks, source: Source, first: str, data_host: str) -> Identity:
    """For the hosts that answer."""
    made = Identity(clusters=source.cluster_ids)
    _check_hosts(made, wanted, looks, source)
    holders = [host for host in sorted(wanted.etcd) if key_of(looks[host], pki.ETCD_CA)]
    made.authority = next(iter(holders), data_host)
    for pair in pki.shared_pairs():
        host = made.authority if pair == pki.ETCD_CA else first
        own, saved = key_of(looks[host], pair), key_of(source, pair)
        if pair == pki.CLUSTER_CA:
            own = "" if saved and _users(looks, saved) > _users(looks, own) else own  # the host has missed a rotation
            made.ca = own or saved
        if not own and saved:
            made.receives.setdefault(host, []).extend(pair.paths)
        elif not own:
            (made.warnings if pair in _NEW else made.refusals).append(_missing(pair, source, host))
        for other in wanted.control_plane if host == first else [host]:
            if (own or saved) and key_of(looks[other], pair) == (own or saved):
                made.keeps.setdefault(other, []).extend(pair.paths)
    best = best_control_plane(wanted, looks, source)
    present = key_of(looks[best], pki.CLUSTER_CA)
    if made.ca and _users(looks, present) > _users(looks, made.ca) and not source.host:
        expected = f"a host with the present CA, such as {best}"
        made.refusals.append(Problem(CLUSTER, "recover_survivor", first, expected, "Correct it.", "InvalidVariable"))
    made.receives.setdefault(first, []).extend(_other_files(source))
    return made


def _missing(pair: pki.Pair, source: Source, host: str) -> Problem:
    found = f"no valid one in {source.title} or on {host}"
    action = f"Use a snapshot of snapshot.yml, or copy {listed(pair.paths)} to {host}."
    action = f"The restore creates a new one. {_NEW[pair]}" if pair in _NEW else action
    return Problem(CLUSTER, str(pair.private), found, "the key of this cluster", action, "MissingCAKey")


def _other_files(source: Source) -> Iterator[str]:
    """The files of the profile come from the inventory, and kubeadm makes those of each host."""
    for path in sorted(source.files - {*pki.paths(pki.ALL)}):
        if path in (constants.ENCRYPTION_FILE, keys.RETIRED) or not files.is_below(path, [constants.OWN_FILES]):
            yield path


def _check_hosts(made: Identity, wanted: Wanted, looks: Looks, source: Source) -> None:
    """A restore must never clear a host of another cluster."""
    fronts = {*source.front_proxies, source.public_keys.get(pki.FRONT_PROXY_CA.public, "")}
    planes = [looks[host] for host in sorted(wanted.control_plane)]
    for look in planes:
        if look.public_keys.get(pki.FRONT_PROXY_CA.public) in fronts or _ids(look) & made.clusters or not made.clusters:
            made.clusters |= _ids(look)
    for look in looks.values():
        if made.clusters & {*look.etcd.restore.get("clusters", ())}:
            made.clusters.update(look.etcd.restore["clusters"])
    if not any(look.ca for look in planes):
        # Only a worker is left to show that the CA was replaced after the snapshot.
        workers = (looks[host] for host in wanted.workers)
        made.clusters.update(*(_ids(look) for look in workers if _was_node(wanted, look, source.nodes)))
    of_etcd = {one.get(pki.ETCD_CA.public) for one in ({}, source.public_keys, *(look.public_keys for look in planes))}
    action = "Use a snapshot of that cluster. Or remove this host from the inventory, or reset it."
    expected = f"{listed(sorted(source.cluster_ids))} as in {source.title}, or none"
    for host, look in sorted(looks.items()):
        took_part = made.clusters & {*look.etcd.restore.get("clusters", ())}
        if host in wanted.control_plane | wanted.workers and look.ca and not _ids(look) & made.clusters:
            made.refusals.append(
                Problem(host, "cluster ID", pki.cluster_id(look.ca), expected, action, "ForeignCluster")
            )
        elif host in wanted.etcd and look.public_keys.get(pki.ETCD_CA.public) not in of_etcd and not took_part:
            made.refusals.append(
                Problem(host, "etcd's CA", "another one", "that of this cluster", action, "ForeignCluster")
            )


def _was_node(wanted: Wanted, look: Observation, nodes: Mapping[str, Mapping[str, object]]) -> bool:
    server = look.endpoint_use.get("servers", {}).get(constants.KUBELET_CONF)
    machine = nodes.get(look.node_name, {}).get("machine_id")
    return bool(machine) and machine == look.machine.get("machine_id") and server == f"https://{wanted.endpoint}"

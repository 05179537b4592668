# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Which hosts belong to the cluster of a snapshot, and which CAs and keys the restored cluster has. Pure.

Keys that the hosts still have win against those in the snapshot. Otherwise a restore would undo a CA rotation.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field
from typing import NamedTuple

from ansible_collections.kubeadm.ha.plugins.module_utils._common import constants
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER, Problem, listed
from ansible_collections.kubeadm.ha.plugins.module_utils._pki import files as pki
from ansible_collections.kubeadm.ha.plugins.module_utils._security import files, keys

from ...._input.wanted import Wanted
from ...._state.observation import Observation
from ...._state.split_brain import Observations
from .source import Source

# A restore creates these keys if they are lost. It cannot do without the cluster's CA.
_EFFECT_OF_NEW_KEY = {
    pki.SERVICE_ACCOUNTS: "All tokens of service accounts become invalid, so restart the pods that use one.",
    pki.FRONT_PROXY_CA: "Restart extension API servers, such as metrics-server, afterwards.",
    pki.ETCD_CA: "Other clients of etcd, such as your monitoring, need new certificates.",
}


@dataclass
class Identity:
    """The CAs and keys of the restored cluster, and where they come from.

    Attributes:
        ca: public key hash of the CA of the restored cluster.
        clusters: all IDs that this cluster has had.
        keeps: by host, the shared files that stay there.
        receives: by host, the files that it gets from the snapshot unless it has them.
        etcd_ca_host: the host with the key of etcd's CA.
    """

    ca: str = ""
    clusters: set[str] = field(default_factory=set)
    keeps: dict[str, list[str]] = field(default_factory=dict)
    receives: dict[str, list[str]] = field(default_factory=dict)
    etcd_ca_host: str = ""
    refusals: list[Problem] = field(default_factory=list)
    warnings: list[Problem] = field(default_factory=list)


def key_of(holder: Observation | Source, pair: pki.Pair) -> str:
    """Return the public key hash if the holder has both files of this pair and they fit together."""
    public, private = (holder.public_keys.get(path, "") for path in pair.paths)
    return public if public == private else ""


def _cluster_ids(observation: Observation) -> set[str]:
    """Return the IDs of the CAs that a host trusts. During a CA rotation, there are two."""
    return {pki.cluster_id(ca) for ca in (observation.ca, *observation.kubelet.get("other_cas", ())) if ca}


class _Rank(NamedTuple):
    """How well a control plane is suited to be the first one. An earlier field outweighs all later ones."""

    hosts_using_its_ca: int
    intact_key_pairs: int
    has_service_account_key_of_source: bool
    encryption_keys: int


def best_control_plane(wanted: Wanted, observations: Observations, source: Source) -> str:
    """Return the control plane with the keys that are most worth keeping."""

    def rank(host: str) -> _Rank:
        observation, keyring = observations[host], observations[host].security.keyring
        service_account_key = key_of(observation, pki.SERVICE_ACCOUNTS)
        return _Rank(
            hosts_using_its_ca=_hosts_using(observations, key_of(observation, pki.CLUSTER_CA)),
            intact_key_pairs=sum(bool(key_of(observation, pair)) for pair in pki.shared_pairs()),
            has_service_account_key_of_source=service_account_key == key_of(source, pki.SERVICE_ACCOUNTS),
            encryption_keys=len({*keyring.labels, *keyring.retired}),
        )

    return max(sorted(wanted.control_plane), key=rank)


def _hosts_using(observations: Observations, ca: str) -> int:
    return sum(observation.ca == ca for observation in observations.values())


def decide(wanted: Wanted, observations: Observations, source: Source, first: str, data_host: str) -> Identity:
    """Choose the keys of the restored cluster, among those of the source and of the hosts that answer."""
    identity = Identity(clusters=_all_cluster_ids(wanted, observations, source))
    identity.refusals += _check_foreign_hosts(identity.clusters, wanted, observations, source)
    with_etcd_ca = [host for host in sorted(wanted.etcd) if key_of(observations[host], pki.ETCD_CA)]
    identity.etcd_ca_host = with_etcd_ca[0] if with_etcd_ca else data_host
    for pair in pki.shared_pairs():
        host = identity.etcd_ca_host if pair == pki.ETCD_CA else first
        key = _choose_key(identity, pair, host, observations, source)
        if pair == pki.CLUSTER_CA:
            identity.ca = key
        possible_holders = wanted.control_plane if host == first else {host}
        for holder in possible_holders:
            if key and key_of(observations[holder], pair) == key:
                identity.keeps.setdefault(holder, []).extend(pair.paths)
    best = best_control_plane(wanted, observations, source)
    present_ca = key_of(observations[best], pki.CLUSTER_CA)
    would_undo_rotation = _hosts_using(observations, present_ca) > _hosts_using(observations, identity.ca)
    if identity.ca and would_undo_rotation and not source.host:
        expected = f"a host with the present CA, such as {best}"
        identity.refusals.append(
            Problem(CLUSTER, "recover_survivor", first, expected, "Correct it.", "InvalidVariable")
        )
    identity.receives.setdefault(first, []).extend(_other_files(source))
    return identity


def _choose_key(identity: Identity, pair: pki.Pair, host: str, observations: Observations, source: Source) -> str:
    """Return the hash of the key that this host will have, and note a key that it receives or that is lost."""
    host_key, saved_key = key_of(observations[host], pair), key_of(source, pair)
    has_missed_rotation = (
        pair == pki.CLUSTER_CA
        and bool(saved_key)
        and _hosts_using(observations, saved_key) > _hosts_using(observations, host_key)
    )
    if host_key and not has_missed_rotation:
        return host_key
    if saved_key:
        identity.receives.setdefault(host, []).extend(pair.paths)
        return saved_key
    if pair in _EFFECT_OF_NEW_KEY:
        action = f"The restore creates a new one. {_EFFECT_OF_NEW_KEY[pair]}"
        identity.warnings.append(_missing_key(pair, source, host, action))
    else:
        action = f"Use a snapshot of snapshot.yml, or copy {listed(pair.paths)} to {host}."
        identity.refusals.append(_missing_key(pair, source, host, action))
    return ""


def _missing_key(pair: pki.Pair, source: Source, host: str, action: str) -> Problem:
    found = f"no valid one in {source.title} or on {host}"
    return Problem(CLUSTER, str(pair.private), found, "the key of this cluster", action, "MissingCAKey")


def _other_files(source: Source) -> Iterator[str]:
    """Yield the snapshot's files to restore besides the shared keys.

    The files of the profile come from the inventory, and kubeadm makes those of each host.
    """
    for path in sorted(source.files - {*pki.paths(pki.ALL)}):
        if path in (constants.ENCRYPTION_FILE, keys.RETIRED) or not files.is_below(path, [constants.OWN_FILES]):
            yield path


def _all_cluster_ids(wanted: Wanted, observations: Observations, source: Source) -> set[str]:
    """Return the IDs that the cluster of this source has had. Each CA rotation adds one."""
    cluster_ids = source.cluster_ids
    front_proxy_cas = {*source.front_proxies, source.public_keys.get(pki.FRONT_PROXY_CA.public, "")}
    control_planes = [observations[host] for host in sorted(wanted.control_plane)]
    for observation in control_planes:
        # A CA rotation does not change the CA of the front proxy. A source without any ID fits each cluster.
        has_same_front_proxy = observation.public_keys.get(pki.FRONT_PROXY_CA.public) in front_proxy_cas
        if has_same_front_proxy or _cluster_ids(observation) & cluster_ids or not cluster_ids:
            cluster_ids |= _cluster_ids(observation)
    for observation in observations.values():
        if _took_part_in_restore(observation, cluster_ids):
            cluster_ids.update(observation.etcd.restore["clusters"])
    if not any(observation.ca for observation in control_planes):
        # Only a worker is left to show that the CA was replaced after the snapshot.
        for host in wanted.workers:
            if _was_node(wanted, observations[host], source.nodes):
                cluster_ids |= _cluster_ids(observations[host])
    return cluster_ids


def _took_part_in_restore(observation: Observation, cluster_ids: set[str]) -> bool:
    return not cluster_ids.isdisjoint(observation.etcd.restore.get("clusters", ()))


def _check_foreign_hosts(
    cluster_ids: set[str], wanted: Wanted, observations: Observations, source: Source
) -> Iterator[Problem]:
    """Refuse the hosts of another cluster, because a restore must never clear them."""
    known_etcd_cas = {None, source.public_keys.get(pki.ETCD_CA.public)}  # None is a host without that CA
    known_etcd_cas.update(observations[host].public_keys.get(pki.ETCD_CA.public) for host in wanted.control_plane)
    action = "Use a snapshot of that cluster. Or remove this host from the inventory, or reset it."
    expected = f"{listed(sorted(source.cluster_ids))} as in {source.title}, or none"
    for host, observation in sorted(observations.items()):
        is_node = host in wanted.control_plane or host in wanted.workers
        has_other_etcd_ca = observation.public_keys.get(pki.ETCD_CA.public) not in known_etcd_cas
        if is_node and observation.ca and cluster_ids.isdisjoint(_cluster_ids(observation)):
            yield Problem(host, "cluster ID", pki.cluster_id(observation.ca), expected, action, "ForeignCluster")
        elif host in wanted.etcd and has_other_etcd_ca and not _took_part_in_restore(observation, cluster_ids):
            yield Problem(host, "etcd's CA", "another one", "that of this cluster", action, "ForeignCluster")


def _was_node(wanted: Wanted, worker: Observation, saved_nodes: Mapping[str, Mapping[str, object]]) -> bool:
    """Return whether the source has a node on this very machine, and its kubelet uses this cluster's endpoint."""
    machine_id = saved_nodes.get(worker.node_name, {}).get("machine_id")
    if not machine_id or machine_id != worker.machine.get("machine_id"):
        return False
    server = worker.endpoint_use.get("servers", {}).get(constants.KUBELET_CONF)
    return bool(server == f"https://{wanted.endpoint}")

# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The plan of a restore as text for the user, and as data for the plays. Pure."""

from __future__ import annotations

import time
from collections.abc import Iterator, Mapping
from typing import Any

from ansible_collections.kubeadm.ha.plugins.module_utils._common import constants
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import listed
from ansible_collections.kubeadm.ha.plugins.module_utils._etcd import membership
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm.values import find
from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes.network_policies import IGNORED_BY

from ...._input.wanted import Wanted
from ...._state.observation import Observation
from ...._subjects import pools
from . import networks, plan, steps
from .plan import Restore

DECRYPTED = f"{constants.SNAPSHOTS}/recover.db"


def lines(restore: Restore, now: float) -> list[str]:
    """Return the printed plan: the source, and the differences."""
    source = restore.source
    taken_at = time.strftime("%Y-%m-%d %H:%M", time.gmtime(source.taken_at))
    moment = f"{taken_at} UTC, {_age(now - source.taken_at)} ago"
    if source.path:
        place = f"{source.path} on {source.host}" if source.host else source.origin or source.path
        event = "Taken"
    else:
        place, event = source.title, "Last written"
    printed = [f"Restore of {place}", f"  {event} on {moment}. All later changes in the cluster are lost."]
    if not restore.keys.refusals:
        differences = list(_differences(restore)) or ["none"]
        printed.append(f"  Differences between {source.title} and the restored cluster")
        printed += [f"    {line}" for line in differences]
    return printed + _of_pools(restore)


def _of_pools(restore: Restore) -> list[str]:
    names = {*pools.nodes_by_pool(restore.source.nodes)}.union(*map(pools.in_cluster, restore.observations.values()))
    if not names:
        return []
    return [
        f"  Pools ({listed(sorted(names))}): the run does not contact their machines",
        "    Replace the machines that joined later, and those whose nodes leave.",
        "    Tokens that were revoked later are valid again. Afterwards, run pools.yml with pools_revoke.",
    ]


def _age(seconds: float) -> str:
    for unit, unit_seconds in (("days", 86400), ("hours", 3600), ("minutes", 60)):
        if seconds >= 2 * unit_seconds:
            return f"{seconds // unit_seconds:.0f} {unit}"
    return f"{max(seconds, 0):.0f} s"


def _differences(restore: Restore) -> Iterator[str]:
    source = restore.source
    yield from restore.configuration.differences()
    if source.cluster_ids - {restore.cluster_id}:
        yield f"CA: {listed(sorted(source.cluster_ids))} → {restore.cluster_id}"
    if restore.deleted:
        yield f"nodes that leave: {listed(restore.deleted)}"
    kept_names = source.nodes.keys() - set(restore.deleted)
    new_names = sorted({node.node_name for node in restore.nodes.values()} - kept_names)
    if new_names:
        yield f"new nodes: {listed(new_names)}"
    for _host, node in sorted(restore.nodes.items()):
        saved_addresses = source.nodes.get(node.node_name, {}).get("addresses")
        if saved_addresses and node.address not in saved_addresses:
            yield f"address of {node.node_name}: {saved_addresses[0]} → {node.address}"


def _descriptions(restore: Restore) -> list[str]:
    return [f"{listed([*step.hosts])}: {step.description}" for step in steps.of(restore) if step.changes]


def of_host(wanted: Wanted, host: str, observation: Observation) -> dict[str, Any]:
    """Return the option ``host`` of the module ``cluster_restore``, for a host that keeps nothing."""
    configured = find(wanted.details.applied["cluster_configuration"], "etcd.local.dataDir")
    data_dir = wanted.etcd_of(host).data_dir if wanted.external_etcd else str(configured or constants.ETCD_DATA_DIR)
    return {
        "name": observation.node_name,
        "socket": wanted.cri_sockets.get(host, ""),
        "data_dir": data_dir.rstrip("/") if host in (wanted.etcd or wanted.control_plane) else "",
        "old_data_dir": observation.etcd.folder,
        "serves": host in wanted.control_plane | wanted.etcd,
        "only_etcd": host in wanted.etcd,
        "other_version": plan.has_other_version(wanted, observation),
        "loses_pods": True,
        "keeps": [],
        "is_first": False,
    }


def result(restore: Restore, now: float, variables: Mapping[str, Any]) -> dict[str, Any]:
    """Build the return value ``restore``. The variables are those of the host that restores the data."""
    wanted, source = restore.wanted, restore.source
    hosts = {
        host: of_host(wanted, host, restore.observations[host])
        | {"loses_pods": host in restore.losing_pods, "keeps": restore.keys.keeps.get(host, [])}
        | networks.removal(wanted, source, restore.observations[host])
        for host in (*restore.cleared, *restore.staying)
    }
    driver = variables.get("cluster_cgroup_driver") or "systemd"
    for host in (restore.first, restore.data_host, restore.keys.etcd_ca_host):
        address, port = restore.observations[host].address, wanted.etcd_of(host).peer_port
        hosts[host] |= {
            "address": address,
            "peer_url": membership.peer_url(address, port) if wanted.external_etcd else membership.peer_url(address),
            "kubelet": {"cgroupDriver": driver, **variables.get("cluster_kubelet_configuration", {})},
            "is_first": host == restore.first,
            "has_data": host == restore.data_host,
            "receives": restore.keys.receives.get(host, []),
        }
    staying = {restore.observations[host].node_name for host in restore.staying}
    return {
        "source": source.origin or source.path,
        "file": source.path,
        "age_seconds": round(now - source.taken_at),
        "differences": [*_differences(restore)],
        "steps": _descriptions(restore),
        "hosts": hosts,
        "lacks_enforcer": wanted.network in IGNORED_BY and not source.has_enforcer,
        "init": restore.configuration.for_init(),
        "plan": {
            "record": restore.record,
            "snapshot": source.path if source.host else DECRYPTED,
            **{name: getattr(source, name) for name in ("size", "revision", "prefix", "etcd_version")},
            "server": f"https://{wanted.endpoint}",
            "images": restore.configuration.images(variables.get("cluster_etcd_local", {})),
            "encryption": restore.configuration.keys_to_read(),
            "addons": restore.configuration.managed_addons(),
            "has_other_ca": {*source.authorities} != {restore.keys.ca},
            "deleted_nodes": restore.deleted,
            "cloud_nodes": sorted(hosts[host]["name"] for host in hosts.keys() & wanted.details.cloud_hosts),
            "returning_nodes": sorted(source.nodes.keys() - staying - {*restore.deleted}),
        },
    }

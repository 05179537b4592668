# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The plan of a restore as text for the user, and as data for the plays. Pure."""

from __future__ import annotations

import time
from collections.abc import Iterator, Mapping
from typing import Any

from ansible_collections.kubeadm.ha.plugins.module_utils._common import constants
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import by_value, listed
from ansible_collections.kubeadm.ha.plugins.module_utils._etcd import membership
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm.values import find
from ansible_collections.kubeadm.ha.plugins.module_utils._networks import descriptions

from ..._input.wanted import Wanted
from ..._state.observation import Observation
from . import plan
from .plan import Restore

DECRYPTED = f"{constants.SNAPSHOTS}/recover.db"


def lines(made: Restore, now: float) -> list[str]:
    """The source, the differences, and without errors the steps."""
    source = made.source
    place = f"{source.path} on {source.host}" if source.host else source.path
    moment = f"{time.strftime('%Y-%m-%d %H:%M', time.gmtime(source.taken_at))} UTC, {_age(now - source.taken_at)} ago"
    found = [
        f"Restore of {place if source.path else source.title}",
        f"  {'Taken' if source.path else 'Last written'} on {moment}. All later changes in the cluster are lost.",
    ]
    if not made.keys.refusals:
        found.append(f"  Differences between {source.title} and the restored cluster")
        found += [f"    {line}" for line in [*_differences(made)] or ["none"]]
    if not made.refusals:
        found += ["  Steps", *(f"    {number}. {step}" for number, step in enumerate(steps(made), start=1))]
    return found


def _age(seconds: float) -> str:
    units = (("days", 86400), ("hours", 3600), ("minutes", 60))
    return next(
        (f"{seconds // size:.0f} {name}" for name, size in units if seconds >= 2 * size), f"{max(seconds, 0):.0f} s"
    )


def _differences(made: Restore) -> Iterator[str]:
    source = made.source
    yield from made.configuration.differences()
    if source.cluster_ids - {made.cluster_id}:
        yield f"CA: {listed(sorted(source.cluster_ids))} → {made.cluster_id}"
    new = sorted({look.node_name for look in made.nodes.values()} - (source.nodes.keys() - {*made.deleted}))
    yield from [f"nodes that leave: {listed(made.deleted)}"] if made.deleted else []
    yield from [f"new nodes: {listed(new)}"] if new else []
    for _host, look in sorted(made.nodes.items()):
        if (former := source.nodes.get(look.node_name, {}).get("addresses")) and look.address not in former:
            yield f"address of {look.node_name}: {former[0]} → {look.address}"


def steps(made: Restore) -> list[str]:
    wanted, looks = made.wanted, made.looks
    prepared = sorted(host for host, groups in made.built.groups.items() if "plan_prepare" in groups)
    used = [host for host in made.cleared if looks[host].files]
    joining = sorted(made.nodes.keys() - made.staying - {made.first})
    found = {
        f"prepare {listed(prepared)} for Kubernetes {wanted.version}": prepared,
        f"restore the data on {made.data_host}, and check that etcd starts with it": "etcd" not in made.record,
        f"stop the API servers, and save the present state on {made.saves}": made.saves,
        f"move kubeadm's files and etcd's data aside on {listed(used)}": used,
        **{
            f"remove the containers on {listed(hosts)}, because {why}": True
            for why, hosts in by_value(made.losing).items()
        },
        f"start etcd on {listed(sorted(wanted.etcd))}": wanted.etcd,
        f"build the first control plane on {made.first}": True,
        f"restart the kubelet on {listed(sorted(made.staying))}; the applications keep running": made.staying,
        f"join {listed(joining)}": joining,
        "apply the rest of the inventory, such as labels and charts, and verify the cluster": True,
        "restart each pod that has got another address from Calico since the snapshot": _keeping_calico_pods(made),
    }
    return [step for step, is_needed in found.items() if is_needed]


def hosts_with_calico(seen: Mapping[str, Observation | None]) -> frozenset[str]:
    networks = {host: look.health.pod_network.name for host, look in seen.items() if look and look.health}
    return frozenset(host for host, name in networks.items() if name == descriptions.CALICO.name)


def _keeping_calico_pods(made: Restore) -> set[str]:
    return (made.nodes.keys() - made.losing.keys()) & hosts_with_calico(made.looks)


def of_host(wanted: Wanted, host: str, look: Observation) -> dict[str, Any]:
    """The option ``host`` of the module ``cluster_restore``, for a host that keeps nothing."""
    named = find(wanted.details.applied["cluster_configuration"], "etcd.local.dataDir")
    data_dir = wanted.etcd_of(host).data_dir if wanted.external_etcd else str(named or constants.ETCD_DATA_DIR)
    return {
        "name": look.node_name,
        "socket": wanted.cri_sockets.get(host, ""),
        "data_dir": data_dir.rstrip("/") if host in (wanted.etcd or wanted.control_plane) else "",
        "old_data_dir": look.etcd.folder,
        "serves": host in wanted.control_plane | wanted.etcd,
        "only_etcd": host in wanted.etcd,
        "other_version": plan.has_other_version(wanted, look),
        "loses_pods": True,
        "keeps": [],
        "is_first": False,
    }


def result(made: Restore, now: float, variables: Mapping[str, Any]) -> dict[str, Any]:
    """The return value ``restore``. The variables are those of the host that restores the data."""
    wanted, source = made.wanted, made.source
    hosts = {
        host: of_host(wanted, host, made.looks[host])
        | {"loses_pods": host in made.losing, "keeps": made.keys.keeps.get(host, [])}
        for host in (*made.cleared, *made.staying)
    }
    driver = variables.get("cluster_cgroup_driver") or "systemd"
    for host in (made.first, made.data_host, made.keys.authority):
        address, port = made.looks[host].address, wanted.etcd_of(host).peer_port
        hosts[host] |= {
            "address": address,
            "peer_url": membership.peer_url(address, port) if wanted.external_etcd else membership.peer_url(address),
            "kubelet": {"cgroupDriver": driver, **variables.get("cluster_kubelet_configuration", {})},
            "is_first": host == made.first,
            "has_data": host == made.data_host,
            "receives": made.keys.receives.get(host, []),
        }
    staying = {made.looks[host].node_name for host in made.staying}
    return {
        "source": source.path,
        "age_seconds": round(now - source.taken_at),
        "differences": [*_differences(made)],
        "steps": steps(made),
        "hosts": hosts,
        "init": made.configuration.for_init(),
        "plan": {
            "record": made.record,
            "snapshot": source.path if source.host else DECRYPTED,
            **{name: getattr(source, name) for name in ("size", "revision", "prefix", "etcd_version")},
            "server": f"https://{wanted.endpoint}",
            "images": made.configuration.images(variables.get("cluster_etcd_local", {})),
            "encryption": made.configuration.keys_to_read(),
            "addons": made.configuration.managed_addons(),
            "has_other_ca": {*source.authorities} != {made.keys.ca},
            "deleted_nodes": made.deleted,
            "cloud_nodes": sorted(hosts[host]["name"] for host in hosts.keys() & wanted.details.cloud_hosts),
            "returning_nodes": sorted(source.nodes.keys() - staying - {*made.deleted}),
        },
    }


def groups(made: Restore) -> dict[str, list[str]]:
    """By host, the groups of its plays."""
    wanted = made.wanted
    found = {
        "restore_hosts": {*made.looks},
        "restore_other_version": {
            one for one in wanted.workers - made.staying if plan.has_other_version(wanted, made.looks[one])
        },
        "restore_receives": {host for host, paths in made.keys.receives.items() if paths},
        "restore_data": {made.data_host},
        "restore_first": {made.first},
        "restore_stops": {*wanted.control_plane} if made.saves else set(),
        "restore_saves": {made.saves},
        "restore_cleared": {*made.cleared},
        "restore_staying": made.staying,
        "recover_pod_addresses": _keeping_calico_pods(made),
    }
    return {
        host: [
            *(name for name, hosts in found.items() if host in hosts),
            *plan.EARLY.intersection(made.built.groups[host]),
        ]
        for host in made.looks
    }

# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What the plays of recover.yml read from ``recover_made``. Pure."""

from __future__ import annotations

import time
from dataclasses import asdict
from typing import Any

from ansible_collections.kubeadm.ha.plugins.module_utils._common import constants
from ansible_collections.kubeadm.ha.plugins.module_utils._common.https_json import url
from ansible_collections.kubeadm.ha.plugins.module_utils._etcd import membership

from ..._health.finding import as_record
from ..._state import split_brain
from ..._state.observation import Observation
from ..site import mode, site
from ..site.effective import Effective
from . import recover, recover_outcome, repair_copies
from .diagnosis import Diagnosis
from .recover import Recovery
from .request import Request
from .restore import report as restore_report


def of(request: Request, decision: Diagnosis) -> dict[str, Any]:
    """Return the values of a run that is not refused."""
    recovery, restore = decision.recovery, decision.restore
    is_restore = decision.is_confirmed and request.changes_cluster
    values = _of_diagnosis(request, recovery) | _of_actions(request, recovery)
    values["is_restore"] = is_restore
    # The command of a restore is repeated until the cluster has all that the inventory has.
    values["site_mode"] = mode.RESTORE if request.options.confirm else mode.REPAIR
    if restore and not restore.refusals:
        values["restore"] = restore_report.result(restore, request.now, request.inventory.values(restore.data_host))
    if restore and is_restore:
        values["restore"]["build"] = site.result(restore.wanted, restore.seen, restore.built)
    elif decision.returned_hosts.record and request.changes_cluster:
        hosts = {
            host: restore_report.of_host(request.wanted, host, observation)
            for host, observation in hosts_to_record(request, decision).items()
        }
        values["returned"] = {"plan": {"record": decision.returned_hosts.record}, "hosts": hosts}
    if request.apply and not recovery.subjects(recover.RESTORE):
        faults = recover_outcome.found_by(recovery, request.waived_codes)
        values["faults"] = asdict(faults) if faults and request.changes_cluster else {}
    return values


def hosts_to_record(request: Request, decision: Diagnosis) -> dict[str, Observation]:
    """Return the hosts on which a repair records which etcd cluster is the live one."""
    returned = decision.returned_hosts
    if not returned.record:
        return {}
    with_kubelet = request.wanted.control_plane | request.wanted.workers | request.wanted.etcd
    answering = {host: state for host, state in request.all_hosts.items() if state and host in with_kubelet}
    if returned.hosts:
        return answering
    records = split_brain.records(answering)
    return {host: answering[host] for host, record in records.items() if record.get("unfinished")}


def _of_diagnosis(request: Request, recovery: Recovery) -> dict[str, Any]:
    return {
        "cluster_id": recovery.cluster_id,
        "ca": recovery.ca,
        "cases": [asdict(case) for case in sorted(recovery.cases)],
        "findings": [as_record(finding) for finding in recovery.findings],
        "survivors": [asdict(survivor) for survivor in recovery.survivors],
        "skipped_hosts": sorted(recovery.skipped_hosts),
        "kept": sorted(recovery.kept),
        "refusals": [str(problem) for problem in sorted(set(recovery.refusals))],
        "warnings_found": [str(problem) for problem in sorted(set(recovery.warnings))],
        "applied": request.changes_cluster,
    }


def _of_actions(request: Request, recovery: Recovery) -> dict[str, Any]:
    snapshot = ""
    if recovery.subjects(recover.SNAPSHOT):
        stamp = time.strftime("%Y%m%dT%H%M%SZ", time.gmtime(request.now))
        snapshot = f"{constants.SNAPSHOTS}/{recovery.cluster_id}-{stamp}.db"
    control_planes = {host: request.all_hosts.get(host) for host in request.wanted.control_plane}
    return {
        "actions": [asdict(action) for action in recovery.actions],
        "api_host": recovery.api_host,
        "etcd_host": recovery.etcd_host,
        "members": recovery.subjects(recover.REMOVE_MEMBER),
        "nodes": recovery.subjects(recover.DELETE_NODE),
        "config_maps": _config_maps(request, recovery),
        "pod_ranges": recovery.small.pod_ranges,
        "endpoints": recovery.endpoints,
        "source": recover.FROM_SNAPSHOT if request.options.snapshot else recover.FROM_DATA,
        "places": _places(request),
        "snapshot": snapshot,
        "encryption": repair_copies.encryption(request.public_key, snapshot, recovery, control_planes),
    }


def _config_maps(request: Request, recovery: Recovery) -> dict[str, Any]:
    """Return what the role control_plane_init needs to create the missing ConfigMaps of kubeadm."""
    api_host = request.all_hosts.get(recovery.api_host or "")
    phases = recovery.subjects(recover.UPLOAD)
    if not phases or not api_host or not recovery.after:
        return {}
    return {
        "phases": phases,
        "additions": Effective(request.wanted, request.all_hosts).additions,
        "node_name": api_host.node_name,
        "address": api_host.address,
        "external_etcd": request.wanted.foreign_etcd or recovery.after.etcd.external(),
    }


def _places(request: Request) -> dict[str, dict[str, str]]:
    """Return the name, URLs and data directory of each host's etcd member."""
    wanted, places = request.wanted, {}
    for host in sorted(recover.member_hosts(wanted)):
        observation, settings = request.all_hosts.get(host), wanted.etcd_of(host)
        if observation:
            places[host] = {
                "name": observation.node_name,
                "peer_url": membership.peer_url(observation.address, settings.peer_port),
                "client_url": url("127.0.0.1", settings.client_port),
                "data_dir": recover.data_dir(wanted, host, observation),
            }
    return places

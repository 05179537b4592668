# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Detect an unfinished restore, and hosts that have the data of different etcd clusters (split brain). Pure.

Each restore creates an etcd cluster with a new ID. Hosts that were off meanwhile return with the former data, and can
even form a quorum of their own. etcd cannot tell which cluster has replaced the other. So a restore leaves a record on
its hosts, with the new ID in ``etcd`` and the former ones in ``replaces``. ``restore_record`` lists all fields.

The ID of an etcd cluster is not the ID of the Kubernetes cluster. That one comes from the CA, and outlasts a restore.
"""

from __future__ import annotations

from collections.abc import Collection, Mapping
from dataclasses import replace
from typing import Any

from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER, Problem, by_value, listed
from ansible_collections.kubeadm.ha.plugins.module_utils._etcd import membership
from ansible_collections.kubeadm.ha.plugins.module_utils._etcd.client import hexadecimal
from ansible_collections.kubeadm.ha.plugins.module_utils._pki import files as pki
from ansible_collections.kubeadm.ha.plugins.module_utils._security.encryption import Keyring

from .._input.advice import extra_variable
from .observation import EtcdLook, Observation

Observations = Mapping[str, Observation]
"""The hosts that answer, by inventory name."""
Record = Mapping[str, Any]

# A host keeps these fields of its observation when it leaves its cluster.
_FIELDS_OF_THE_MACHINE = (
    *("node_name", "address", "package_manager", "packages_interrupted", "unavailable", "expired_keys", "machine"),
    *("endpoint_addresses", "endpoint_error", "cri_socket", "programs", "kubelet_unit", "virtual_ip", "back_ends"),
    *("proxy_servers", "preparation", "offline"),
)


def records(observations: Observations) -> dict[str, Record]:
    """Return by host the record of its last restore of this cluster."""
    cluster_ids = {pki.cluster_id(observation.ca) for observation in observations.values() if observation.ca}
    by_host = {}
    for host, observation in sorted(observations.items()):
        record = observation.etcd.restore
        if not record.get("etcd"):
            continue
        if cluster_ids and cluster_ids.isdisjoint(record["clusters"]):
            continue  # after a reset by hand, a host can still have the record of another cluster
        by_host[host] = record
    return by_host


def unfinished(observations: Observations) -> Record:
    """Return the record of a restore that has stopped the cluster, and has not built its first control plane.

    The result is empty if there is no such restore.
    """
    all_records = records(observations).values()
    # A host that was off can still call a restore unfinished that others have finished, or that a later one replaced.
    replaced_ids = {etcd_id for record in all_records for etcd_id in record["replaces"]}
    finished_ids = {record["etcd"] for record in all_records if record.get("unfinished") is False}
    for record in all_records:
        if record.get("unfinished") and record["etcd"] not in replaced_ids | finished_ids:
            return record
    return {}


def stale(observations: Observations) -> set[str]:
    """Return the hosts whose data of etcd a restore has replaced."""
    record_by_host = records(observations)
    etcd_id_by_host = {
        host: observation.etcd.cluster_id
        for host, observation in observations.items()
        if observation.etcd.cluster_id and not observation.api_emptied
    }
    stale_hosts: set[str] = set()
    for etcd_id, hosts in by_value(etcd_id_by_host).items():
        if _was_replaced(etcd_id, hosts, record_by_host):
            stale_hosts.update(hosts)
    return stale_hosts


def _was_replaced(etcd_id: str, hosts: Collection[str], record_by_host: Mapping[str, Record]) -> bool:
    """Return whether a restore has replaced the etcd cluster whose data these hosts have."""
    restores = {record["etcd"]: record for record in record_by_host.values()}
    # A host that has finished a restore has got any other data afterwards. So that restore has not replaced the data.
    finished_here = {
        record["etcd"] for host, record in record_by_host.items() if host in hosts and not record.get("unfinished")
    }
    other_restores = [
        record
        for restored_id, record in restores.items()
        if restored_id != etcd_id and restored_id not in finished_here
    ]
    if not other_restores:
        return False
    if any(etcd_id in record["replaces"] for record in other_restores):
        return True
    # After a total loss, a restore cannot know the former ID. It has then replaced all data that knows of no restore.
    knows_of_a_restore = etcd_id in restores or bool(finished_here)
    return not knows_of_a_restore


def with_quorum(observations: Observations) -> list[list[str]]:
    """Return the hosts of each etcd cluster that accepts writes. More than one list means a split brain.

    A member that has lost its data and runs alone does not count.
    """
    writable = {host: observation for host, observation in observations.items() if _accepts_writes(observation)}
    ids_with_several_members = {
        observation.etcd.cluster_id for observation in writable.values() if len(observation.members) > 1
    }
    cluster_by_host = {}
    for host, observation in writable.items():
        if observation.api_emptied:
            continue
        etcd_id = observation.etcd.cluster_id
        # With --force-new-cluster, as in a restore of release 1.0, a member leaves its cluster but keeps the ID.
        has_split_off = len(observation.members) == 1 and etcd_id in ids_with_several_members
        if not has_split_off:
            cluster_by_host[host] = (etcd_id, "")
        elif _has_kubernetes_objects(observation):
            cluster_by_host[host] = (etcd_id, host)  # a cluster of its own, despite the ID
    return list(by_value(cluster_by_host).values())


def _accepts_writes(observation: Observation) -> bool:
    if not observation.etcd.answers or not observation.etcd.leader or not observation.members:
        return False
    return membership.has_quorum(observation.members)


def _has_kubernetes_objects(observation: Observation) -> bool:
    return bool(observation.settings.get("cluster") or observation.etcd.keys)


def confirmation(cluster_id: str, member: Observation) -> str:
    """Return the value of ``recover_confirm`` that names both the cluster and the etcd cluster of this member.

    A restore changes the second part. The same command therefore does not restore a second time.
    """
    return f"{cluster_id}-{hexadecimal(member.etcd.cluster_id)}"


def continuation(record: Record) -> dict[str, str]:
    """Return the variables that continue an interrupted restore."""
    variables = {"recover_apply": "true"}
    if cluster_id := min(record["clusters"], default=""):
        variables["recover_confirm"] = cluster_id
    if record["source"]:
        variables["recover_snapshot"] = record["source"]
    if record.get("key_file"):
        variables["recover_private_key"] = record["key_file"]
    return variables


def problems(observations: Observations) -> list[Problem]:
    """Return the reasons why only recover.yml may change this cluster."""
    if record := unfinished(observations):
        found = f"an interrupted one from {record['source'] or 'the data of a member'}"
        options = " ".join(extra_variable(name, value) for name, value in continuation(record).items())
        action = f"Run the same command of recover.yml again. It continues the restore. Its options included {options}."
        return [Problem(CLUSTER, "restore", found, "a finished one", action, "UnfinishedRestore")]
    if hosts := stale(observations):
        action = "Run recover.yml with -e recover_apply=true. The host then joins the restored cluster."
        found, expected = "data from before a restore", "that of the restored cluster"
        return [Problem(host, "etcd", found, expected, action, "EtcdClusterMismatch") for host in sorted(hosts)]
    quorums = with_quorum(observations)
    if len(quorums) < 2:
        return []
    cas = {observations[host].ca for quorum in quorums for host in quorum}
    if len(cas) > 1 or None in cas:
        return []  # other checks name hosts of another cluster, and etcd hosts
    return [undecided(quorums, "Run recover.yml, which shows both.")]


def undecided(quorums: Collection[list[str]], action: str) -> Problem:
    """Return the problem that no record shows any of these quorums to be the live cluster."""
    found = " and ".join(f"a quorum on {listed(hosts)}" for hosts in quorums)
    return Problem(
        CLUSTER, "etcd", found, "one cluster that is known to be the live one", action, "EtcdClusterMismatch"
    )


def cleared(observation: Observation) -> Observation:
    """Predict the state of a host after the step ``clear`` of a restore, without the files that it keeps."""
    is_reused = observation.is_member or observation.is_reused or bool(observation.files)
    return Observation(
        **{name: getattr(observation, name) for name in _FIELDS_OF_THE_MACHINE},
        etcd=EtcdLook(restore={"reused": is_reused}),
        kubelet={name: text for name, text in observation.kubelet.items() if name == "defaults"},
        security=replace(observation.security, faults={}, files={}, volumes={}, keyring=Keyring(), refused_pods={}),
    )

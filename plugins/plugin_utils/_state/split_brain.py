# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What the hosts' records say about earlier restores: which one is unfinished, and which etcd cluster is the live one.

Pure. A side is the hosts that have the data of one etcd cluster. Each restore creates an etcd cluster with a new ID.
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

Looks = Mapping[str, Observation]
Record = Mapping[str, Any]

# What a host keeps when it leaves its cluster.
_OF_MACHINE = (
    *("node_name", "address", "package_manager", "packages_interrupted", "unavailable", "expired_keys", "machine"),
    *("endpoint_addresses", "endpoint_error", "cri_socket", "programs", "kubelet_unit", "virtual_ip", "back_ends"),
    *("proxy_servers", "preparation", "offline"),
)


def records(looks: Looks) -> dict[str, Record]:
    """By host. After a reset by hand, a host can still have the record of another cluster."""
    ids = {pki.cluster_id(look.ca) for look in looks.values() if look.ca}
    found = {host: look.etcd.restore for host, look in sorted(looks.items()) if look.etcd.restore.get("etcd")}
    return {host: record for host, record in found.items() if not ids or ids & {*record["clusters"]}}


def unfinished(looks: Looks) -> Record:
    """The record of a restore that has stopped the cluster, and has not built its first control plane; or empty."""
    known = records(looks).values()
    over = {one for record in known for one in record["replaces"]}
    over |= {record["etcd"] for record in known if record.get("unfinished") is False}
    return next((record for record in known if record.get("unfinished") and record["etcd"] not in over), {})


def stale(looks: Looks) -> set[str]:
    """The hosts with data that a restore has replaced."""
    known, found = records(looks), set[str]()
    made = {record["etcd"]: record for record in known.values()}
    ids = {host: look.etcd.cluster_id for host, look in looks.items() if look.etcd.cluster_id and not look.api_emptied}
    for side, hosts in by_value(ids).items():
        # A host that has finished a restore has got any other data afterwards.
        earlier = {known[host]["etcd"] for host in hosts if host in known and not known[host].get("unfinished")}
        others = [record for etcd, record in made.items() if etcd not in {side, *earlier}]
        if any(side in record["replaces"] or not (earlier or side in made) for record in others):
            found.update(hosts)
    return found


def with_quorum(looks: Looks) -> list[list[str]]:
    """The sides that accept writes. A member that has lost its data and runs alone is none."""
    led = {
        host: look
        for host, look in looks.items()
        if look.etcd.answers and look.etcd.leader and look.members and membership.has_quorum(look.members)
    }
    alone = {host for host, look in led.items() if len(look.members) == 1}
    shared = {look.etcd.cluster_id for host, look in led.items() if host not in alone}
    lone = {host for host in alone if led[host].etcd.cluster_id in shared}
    # With --force-new-cluster, as in a restore of release 1.0, the ID stays the same.
    empty = {host for host in lone if not (led[host].settings.get("cluster") or led[host].etcd.keys)}
    keys = {
        host: (look.etcd.cluster_id, host if host in lone else "")
        for host, look in led.items()
        if host not in empty and not look.api_emptied
    }
    return [*by_value(keys).values()]


def confirmation(cluster_id: str, look: Observation) -> str:
    """It names one etcd cluster. After a restore, the same command therefore does not restore a second time."""
    return f"{cluster_id}-{hexadecimal(look.etcd.cluster_id)}"


def continuation(record: Record) -> dict[str, str]:
    """The variables that continue an interrupted restore, without the key of an encrypted snapshot."""
    found = {"recover_confirm": min(record["clusters"], default=""), "recover_snapshot": record["source"]}
    return {"recover_apply": "true", **{name: value for name, value in found.items() if value}}


def problems(looks: Looks) -> list[Problem]:
    """Why only recover.yml may change this cluster."""
    if record := unfinished(looks):
        found = f"an interrupted one from {record['source'] or 'the data of a member'}"
        options = " ".join(extra_variable(name, value) for name, value in continuation(record).items())
        action = f"Run the same command of recover.yml again. It continues the restore. Its options included {options}."
        return [Problem(CLUSTER, "restore", found, "a finished one", action, "UnfinishedRestore")]
    if hosts := stale(looks):
        action = "Run recover.yml with -e recover_apply=true. The host then joins the restored cluster."
        found, expected = "data from before a restore", "that of the restored cluster"
        return [Problem(host, "etcd", found, expected, action, "EtcdClusterMismatch") for host in sorted(hosts)]
    running = with_quorum(looks)
    cas = {looks[host].ca for side in running for host in side}
    is_one_cluster = len(cas) == 1 and None not in cas  # other checks name foreign hosts and etcd hosts
    return [undecided(running, "Run recover.yml, which shows both.")] if len(running) > 1 and is_one_cluster else []


def undecided(running: Collection[list[str]], action: str) -> Problem:
    found = " and ".join(f"a quorum on {listed(hosts)}" for hosts in running)
    return Problem(
        CLUSTER, "etcd", found, "one cluster that is known to be the live one", action, "EtcdClusterMismatch"
    )


def cleared(look: Observation) -> Observation:
    """The state of a host after the step ``clear``, without the files that it keeps."""
    is_reused = look.is_member or look.is_reused or bool(look.files)
    return Observation(
        **{name: getattr(look, name) for name in _OF_MACHINE},
        etcd=EtcdLook(restore={"reused": is_reused}),
        security=replace(look.security, faults={}, files={}, volumes={}, keyring=Keyring(), refused_pods={}),
    )

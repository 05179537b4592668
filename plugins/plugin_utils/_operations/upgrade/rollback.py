# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The snapshot that upgrade.yml takes, and the command that restores it. Pure."""

from __future__ import annotations

import posixpath
import shlex
from collections.abc import Collection, Iterable, Mapping, Sequence
from dataclasses import dataclass, field

from ansible_collections.kubeadm.ha.plugins.module_utils._common import upgrade_snapshots, versions
from ansible_collections.kubeadm.ha.plugins.module_utils._pki import files as pki

from ..._input.wanted import Wanted
from ..._state import split_brain
from ..._subjects.control_plane import etcd_hosts
from ..recover import recover
from ..recover.restore.source import parse_configuration
from . import upgrade

KEPT = 3
"""How many snapshots of upgrades a host keeps."""


@dataclass(frozen=True)
class Rollback:
    """The snapshot of an upgrade, and the way back to it.

    Attributes:
        snapshot: the path of this run's snapshot. Its name has the version, so that a later run finds it.
        hosts: those that store it. A restore reads an unencrypted one on a host with a member of etcd.
        advice: with the command; empty if there is no snapshot of an earlier version.
        obsolete: by host, the snapshots to delete when the new one is stored.
    """

    snapshot: str = ""
    hosts: Sequence[str] = ()
    advice: str = ""
    obsolete: Mapping[str, Sequence[str]] = field(default_factory=dict)

    @property
    def needs_this_snapshot(self) -> bool:
        """Whether the advice is good only after this run has taken its snapshot."""
        return self.snapshot in self.advice


def of(
    wanted: Wanted,
    observations: split_brain.Observations,
    plan: upgrade.Upgrade,
    stamp: str,
    inventories: Sequence[str],
    *,
    encrypted: bool = False,
) -> Rollback:
    """Plan the snapshot of an upgrade that begins at the time ``stamp``, or that continues."""
    cluster_id = _cluster_id(observations, plan)
    members = {host: observations[host] for host in recover.member_hosts(wanted) & observations.keys()}
    healthy = etcd_hosts.with_quorum(members)
    hosts = [plan.api_host] if plan.api_host else []
    if wanted.etcd and not encrypted:
        hosts += healthy[:1]

    of_earlier_run = _snapshot_of_earlier_run(wanted, observations, plan.api_host, cluster_id)
    # A snapshot from the middle of the upgrade gets no version, so that no later run takes it for the one from before.
    version = None if of_earlier_run else _recorded_version(observations, plan.api_host) or plan.current
    path = upgrade_snapshots.path_of(cluster_id, stamp, version, encrypted=encrypted)

    if plan.affects_etcd(wanted) and not plan.refusals:  # the run takes that snapshot
        for_rollback = of_earlier_run or _newest_before(wanted.version, [path], cluster_id)
        obsolete = {host: _obsolete(observations[host].etcd.snapshots, cluster_id, for_rollback) for host in hosts}
    else:
        for_rollback, obsolete = of_earlier_run, {}

    if not for_rollback or not members:  # without members, the user restores etcd
        return Rollback(path, hosts, obsolete=obsolete)
    confirmation = split_brain.confirmation(cluster_id, members[healthy[0]]) if healthy else cluster_id
    return Rollback(path, hosts, _advice(for_rollback, cluster_id, confirmation, inventories), obsolete)


def _cluster_id(observations: split_brain.Observations, plan: upgrade.Upgrade) -> str:
    of_hosts = (observation.ca for observation in observations.values() if observation.ca)
    return pki.cluster_id(plan.ca or next(of_hosts, None))


def _snapshot_of_earlier_run(
    wanted: Wanted, observations: split_brain.Observations, api_host: str, cluster_id: str
) -> str:
    """Return the snapshot from before this upgrade, if an earlier run has begun or finished it."""
    # With an etcd outside of the inventory, the control planes have the snapshots.
    holders = recover.member_hosts(wanted) & observations.keys() or wanted.control_plane & observations.keys()
    newest = _newest_before(wanted.version, _restorable(observations, holders), cluster_id)
    recorded = _recorded_version(observations, api_host)
    if recorded == wanted.version:
        return newest

    kubeadm_versions = {observations[host].programs.get("kubeadm", {}).get("version") for host in holders}
    if kubeadm_versions == {str(recorded)}:
        return ""  # no run has begun
    if upgrade_snapshots.version_of(newest, cluster_id) == recorded:
        return newest
    if _server_versions(observations, api_host) == {recorded}:
        return ""  # only kubeadm is ahead, as after a system update, and the snapshot is that of a former upgrade
    return newest


def _newest_before(target: versions.Version, paths: Iterable[str], cluster_id: str) -> str:
    """Return the newest of these snapshots that has an earlier version of this cluster; empty without one."""
    version_by_path = {path: upgrade_snapshots.version_of(path, cluster_id) for path in paths}
    return max((path for path, version in version_by_path.items() if version and version < target), default="")


def _recorded_version(observations: split_brain.Observations, api_host: str) -> versions.Version | None:
    configuration = observations[api_host].settings.get("cluster", "") if api_host else ""
    return versions.find(parse_configuration(configuration).get("kubernetesVersion"))


def _server_versions(observations: split_brain.Observations, api_host: str) -> set[versions.Version | None]:
    by_node = observations[api_host].versions.get("control_planes", {}) if api_host else {}
    return {versions.find(text) for text in by_node.values()}


def _restorable(observations: split_brain.Observations, members: Collection[str]) -> Iterable[str]:
    """Yield the snapshots that a restore can read: those on the hosts of members, and encrypted ones anywhere."""
    for host, observation in observations.items():
        for path in observation.etcd.snapshots:
            if host in members or path.endswith(upgrade_snapshots.ENCRYPTED):
                yield path


def _obsolete(stored: Sequence[str], cluster_id: str, needed: str) -> list[str]:
    """Return the snapshots that make room for a new snapshot. The one for the rollback stays, however old it is."""
    of_this_cluster = [path for path in stored if upgrade_snapshots.cluster_id_of(path) == cluster_id]
    most_needed_first = sorted(
        of_this_cluster, key=lambda path: (path == needed, upgrade_snapshots.time_of(path)), reverse=True
    )
    return sorted(most_needed_first[KEPT - 1 :])


def _advice(path: str, cluster_id: str, confirmation: str, inventories: Sequence[str]) -> str:
    version = upgrade_snapshots.version_of(path, cluster_id)
    variables = {"cluster_kubernetes_version": version, "recover_snapshot": path}
    if path.endswith(upgrade_snapshots.ENCRYPTED):
        variables["recover_private_key"] = "KEY_FILE"
    variables |= {"recover_apply": "true", "recover_confirm": confirmation}
    arguments = [f"-i {shlex.quote(inventory)}" for inventory in inventories]
    arguments += [f"-e {name}={value}" for name, value in variables.items()]
    advice = (
        f"To roll back to {version}, and to lose all changes since that snapshot, set this version in the inventory"
    )
    return f"{advice} and run: ansible-playbook kubeadm.ha.recover {' '.join(arguments)}"


def lines(rollback: Rollback) -> list[str]:
    """Return what the plan says about the snapshot."""
    place = f"{posixpath.dirname(rollback.snapshot)} on {' and '.join(rollback.hosts)}"
    if rollback.snapshot.endswith(upgrade_snapshots.ENCRYPTED):
        printed = [f"The run stores an encrypted snapshot in {place}. A rollback needs your private key."]
    else:
        printed = [
            f"The run stores a snapshot in {place}. It has all Secrets, and is not encrypted. "
            "To encrypt it, set snapshot_public_key."
        ]
    for host, paths in rollback.obsolete.items():
        if paths:
            printed.append(f"{host} keeps {KEPT} snapshots of upgrades, so the run deletes {', '.join(paths)}.")
    return printed

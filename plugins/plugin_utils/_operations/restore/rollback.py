# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The snapshot that upgrade.yml takes, and the command that restores it. Pure."""

from __future__ import annotations

import posixpath
import shlex
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, field

from ansible_collections.kubeadm.ha.plugins.module_utils._common import upgrade_snapshots, versions
from ansible_collections.kubeadm.ha.plugins.module_utils._pki import files as pki

from ..._input.wanted import Wanted
from ..._state import split_brain
from ..._subjects.control_plane import etcd_hosts
from .. import recover, upgrade
from .source import loaded

KEPT = 3
"""How many snapshots of upgrades a host keeps."""


@dataclass(frozen=True)
class Rollback:
    """The result.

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


def of(
    wanted: Wanted,
    looks: split_brain.Looks,
    made: upgrade.Upgrade,
    stamp: str,
    inventories: Sequence[str],
    *,
    encrypted: bool = False,
) -> Rollback:
    """For an upgrade that begins at this time, or that continues."""
    members = {host: looks[host] for host in recover.member_hosts(wanted) & looks.keys()}
    healthy = etcd_hosts.with_quorum(members)
    cluster_id = pki.cluster_id(made.ca or next((one.ca for one in looks.values() if one.ca), None))
    configuration = looks[made.api_host].settings.get("cluster", "") if made.api_host else ""
    present = versions.find(loaded(configuration).get("kubernetesVersion"))
    hosts = [made.api_host] if made.api_host else []
    if wanted.etcd and not encrypted:
        hosts += healthy[:1]

    def newest_of_an_earlier_version(paths: Iterable[str]) -> str:
        found = {path: upgrade_snapshots.version_of(path, cluster_id) for path in paths}
        return max((path for path, version in found.items() if version and version < wanted.version), default="")

    # With an etcd outside of the inventory, the user restores it. The snapshot for that has to stay, too.
    holders = members or {host: looks[host] for host in wanted.control_plane & looks.keys()}
    kubeadms = {look.programs.get("kubeadm", {}).get("version") for look in holders.values()}
    has_begun = present == wanted.version or kubeadms != {str(present)}
    restored = newest_of_an_earlier_version(_restorable(looks, holders)) if has_begun else ""
    is_of_former_upgrade = present != wanted.version and upgrade_snapshots.version_of(restored, cluster_id) != present
    if restored and is_of_former_upgrade and _server_versions(looks, made.api_host) == {present}:
        restored = ""  # only kubeadm is ahead, as after a system update
    # A snapshot from the middle of the upgrade gets no version, so that no later run takes it for the one from before.
    version = None if restored else present or made.current
    path = upgrade_snapshots.path_of(cluster_id, stamp, version, encrypted=encrypted)
    obsolete = {}
    if made.affects_etcd(wanted) and not made.refusals:
        restored = restored or newest_of_an_earlier_version([path])
        obsolete = {host: _obsolete(looks[host].etcd.snapshots, cluster_id, restored) for host in hosts}
    if not restored or not members:
        return Rollback(path, hosts, obsolete=obsolete)
    confirmation = split_brain.confirmation(cluster_id, members[healthy[0]]) if healthy else cluster_id
    return Rollback(path, hosts, _advice(restored, cluster_id, confirmation, inventories), obsolete)


def _server_versions(looks: split_brain.Looks, api_host: str) -> set[versions.Version | None]:
    shown = looks[api_host].versions.get("control_planes", {}) if api_host else {}
    return {versions.find(text) for text in shown.values()}


def _restorable(looks: split_brain.Looks, members: split_brain.Looks) -> Iterable[str]:
    for host, look in looks.items():
        for path in look.etcd.snapshots:
            if host in members or path.endswith(upgrade_snapshots.ENCRYPTED):
                yield path


def _obsolete(stored: Sequence[str], cluster_id: str, needed: str) -> list[str]:
    """Return those that make room for a new snapshot. The one for the rollback stays, however old it is."""
    own = [path for path in stored if upgrade_snapshots.cluster_id_of(path) == cluster_id]
    by_value = sorted(own, key=lambda path: (path == needed, upgrade_snapshots.time_of(path)), reverse=True)
    return sorted(by_value[KEPT - 1 :])


def _advice(path: str, cluster_id: str, confirmation: str, inventories: Sequence[str]) -> str:
    version = upgrade_snapshots.version_of(path, cluster_id)
    given = {"cluster_kubernetes_version": version, "recover_snapshot": path}
    if path.endswith(upgrade_snapshots.ENCRYPTED):
        given["recover_private_key"] = "KEY_FILE"
    given |= {"recover_apply": "true", "recover_confirm": confirmation}
    words = [*(f"-i {shlex.quote(one)}" for one in inventories), *(f"-e {name}={one}" for name, one in given.items())]
    advice = (
        f"To roll back to {version}, and to lose all changes since that snapshot, set this version in the inventory"
    )
    return f"{advice} and run: ansible-playbook kubeadm.ha.recover {' '.join(words)}"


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

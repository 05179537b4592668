# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The snapshot that upgrade.yml takes, and the command that restores it. Pure."""

from __future__ import annotations

import re
import shlex
from collections.abc import Sequence
from dataclasses import dataclass

from ansible_collections.kubeadm.ha.plugins.module_utils._common import constants, versions
from ansible_collections.kubeadm.ha.plugins.module_utils._pki import files as pki

from ..._input.wanted import Wanted
from ..._state import sides
from ..._subjects.control_plane import etcd_hosts
from .. import recover, upgrade
from .source import loaded


@dataclass(frozen=True)
class Rollback:
    """The result.

    Attributes:
        snapshot: the path of this run's snapshot. Its name has the version, so that a later run finds it.
        hosts: those that store it. A restore reads it on a host with a member of etcd.
        advice: with the command; empty if there is no snapshot of an earlier version.
    """

    snapshot: str = ""
    hosts: Sequence[str] = ()
    advice: str = ""


def of(wanted: Wanted, looks: sides.Looks, made: upgrade.Upgrade, stamp: str, inventories: Sequence[str]) -> Rollback:
    """For an upgrade that begins at this time, or that continues."""
    members = {host: looks[host] for host in recover.member_hosts(wanted) & looks.keys()}
    healthy, cluster_id = (
        etcd_hosts.with_quorum(members),
        pki.cluster_id(made.ca or next((one.ca for one in looks.values() if one.ca), None)),
    )
    text = looks[made.api_host].settings.get("cluster", "") if made.api_host else ""
    present = versions.find(loaded(text).get("kubernetesVersion"))
    path = f"{constants.SNAPSHOTS}/{cluster_id}-{stamp}-v{present or made.current}.db"
    hosts = [*filter(None, [made.api_host]), *(healthy[:1] if wanted.etcd else ())]

    def of_earlier_versions(paths: Sequence[str]) -> list[tuple[str, versions.Version]]:
        names = (re.fullmatch(rf".*/{cluster_id}-\w+-v([\d.]+)\.db", one) for one in sorted(paths))
        return [
            (name[0], version)
            for name in names
            if name and (version := versions.find(name[1])) and version < wanted.version
        ]

    kubeadms = {look.programs.get("kubeadm", {}).get("version") for look in members.values()}
    has_begun = present == wanted.version or kubeadms != {str(present)}
    earlier = of_earlier_versions(
        [one for look in members.values() for one in look.etcd.snapshots] if has_begun else []
    )
    found = earlier or of_earlier_versions([path] if made.affects_etcd(wanted) and not made.refusals else [])
    if not found or not members:
        return Rollback(path, hosts)
    file, version = found[-1]
    given = {
        "cluster_kubernetes_version": version,
        "recover_snapshot": file,
        "recover_apply": "true",
        "recover_confirm": sides.confirmation(cluster_id, members[healthy[0]]) if healthy else cluster_id,
    }
    words = [*(f"-i {shlex.quote(one)}" for one in inventories), *(f"-e {name}={one}" for name, one in given.items())]
    advice = (
        f"To roll back to {version}, and to lose all changes since that snapshot, set this version in the inventory"
    )
    # A snapshot from the middle of the upgrade gets no version, so that no later run takes it for the one from before.
    path = path.replace(f"-v{present}", "") if earlier else path
    return Rollback(path, hosts, f"{advice} and run: ansible-playbook kubeadm.ha.recover {' '.join(words)}")

# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The interface of the role snapshot."""

from __future__ import annotations

from ..kinds import EntryPoint, Option, Role

ROLE = Role(
    entry_points={
        "main": EntryPoint(
            "Take an encrypted snapshot of the cluster, and store it on the controller",
            [
                "Runs on one control plane. The snapshot is removed from there as soon as it is on the controller.",
            ],
            version_added="0.1.0",
        ),
        "look": EntryPoint(
            "Find a control plane that can take a snapshot",
            [
                (
                    "Run it on all control planes. It adds one of them to the group C(snapshot_source). The others "
                    "may be down."
                ),
            ],
            version_added="0.1.0",
            options=["snapshot_public_key", "snapshot_keep", "snapshot_timeout_seconds"],
        ),
        "timer": EntryPoint(
            "Have the control planes take snapshots on a schedule",
            [
                "Run it on all control planes. It applies C(cluster_backup), and gives them local backups without it.",
            ],
            version_added="1.1.0",
            options=["snapshot_etcd_hosts", "snapshot_package_manager"],
        ),
        "latest": EntryPoint(
            "Bring the newest snapshot to the controller",
            [
                (
                    "Reads the bucket or folder of C(cluster_backup), or without it O(snapshot_directory). No host "
                    "has to answer."
                ),
                "A local backup of a control plane is used if it is newer.",
            ],
            version_added="1.1.0",
            options=["snapshot_directory"],
        ),
    },
    options={
        "snapshot_public_key": Option(
            "raw",
            "The public key C(age1…) of the recipient, as C(age-keygen) prints it, or its path. It is required. "
            "Several keys are a list, or have a line each. Each of their private keys opens the snapshot.",
            default="",
            default_text="required",
        ),
        "snapshot_directory": Option(
            "path",
            "Where to store the snapshots on the controller.",
            default_text="C(.snapshots) in the inventory's folder",
        ),
        "snapshot_etcd_hosts": Option(
            "list",
            "The hosts that run only etcd. The one with the key of etcd's CA encrypts it for the snapshot.",
            default=[],
            elements="str",
            version_added="1.1.0",
        ),
        "snapshot_keep": Option(
            "int",
            "How many snapshots of this cluster to keep on the controller. V(0) keeps all. Older ones are removed "
            "after the new one is stored and verified.",
            default=0,
            version_added="1.0.0",
        ),
        "snapshot_package_manager": Option(
            "str", "The name of the Ansible module that installs packages on this host.", default="auto"
        ),
        "snapshot_timeout_seconds": Option("int", "How long to wait for each answer of etcd.", default=30),
    },
    in_readme=[
        "snapshot_public_key",
        "snapshot_etcd_hosts",
        "snapshot_directory",
        "snapshot_keep",
        "snapshot_timeout_seconds",
    ],
)

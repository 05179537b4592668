# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The interface of the role open_snapshot."""

from __future__ import annotations

from ..kinds import EntryPoint, Option, Role

ROLE = Role(
    entry_points={
        "main": EntryPoint(
            "Decrypt a snapshot of a cluster on this host",
            [
                "The private key stays on the controller. The role restores nothing.",
            ],
            version_added="1.0.0",
        ),
    },
    options={
        "open_snapshot_file": Option(
            "path",
            "The path of the encrypted snapshot on the controller. It is required.",
            default="",
            default_text="required",
        ),
        "open_snapshot_private_key": Option(
            "path",
            "The path of the private key on the controller, as C(age-keygen) writes it, or in PEM. It is required.",
            default="",
            default_text="required",
        ),
        "open_snapshot_passphrase_secret": Option(
            "str", "The passphrase of a private key in PEM.", default="", no_log=True, version_added="1.1.0"
        ),
        "open_snapshot_dest": Option(
            "path", "Where to write etcd's data on this host.", default="/var/backups/kubeadm.ha/etcd.db"
        ),
        "open_snapshot_files_dest": Option(
            "path",
            "A folder on this host for the certificates, keys and other files, each with its full path. With V(/), "
            "they go to their original places.",
            default="",
            default_text="not written",
        ),
        "open_snapshot_cluster_id": Option(
            "str", "The expected ID of the cluster.", default="", default_text="any cluster"
        ),
        "open_snapshot_package_manager": Option(
            "str", "The name of the Ansible module that installs packages on this host.", default="auto"
        ),
    },
    in_readme=[
        "open_snapshot_file",
        "open_snapshot_private_key",
        "open_snapshot_dest",
        "open_snapshot_files_dest",
        "open_snapshot_cluster_id",
    ],
)

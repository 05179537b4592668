# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The interface of the role rehearse_restore."""

from __future__ import annotations

from ..kinds import EntryPoint, Option, Role

ROLE = Role(
    entry_points={
        "main": EntryPoint(
            "Rehearse the restore of a snapshot on this control plane",
            [
                "Changes nothing in the cluster, and removes everything that it started.",
            ],
            version_added="1.0.0",
        ),
    },
    options={
        "rehearse_restore_private_key": Option(
            "path",
            "The path of the private key on the controller, as C(age-keygen) writes it, or in PEM. Only local "
            "backups need none.",
            default="",
            default_text="required, except for local backups",
        ),
        "rehearse_restore_passphrase_secret": Option(
            "str", "The passphrase of a private key in PEM.", default="", no_log=True, version_added="1.1.0"
        ),
        "rehearse_restore_directory": Option(
            "path",
            "A folder on the controller. Its newest snapshot of this cluster is used.",
            default_text="C(.snapshots) in the inventory's folder",
        ),
        "rehearse_restore_snapshot": Option(
            "path",
            "A certain snapshot on the controller, instead of the newest one in the folder. In "
            "C(rehearse_restore.yml), V(latest) is the newest one in the bucket or folder of C(cluster_backup), or "
            "a local backup.",
            default="",
            default_text="the newest one of this cluster",
        ),
        "rehearse_restore_timeout_seconds": Option(
            "int", "How long to wait for etcd, the API server, and each of its answers.", default=300
        ),
    },
    in_readme=[
        "rehearse_restore_private_key",
        "rehearse_restore_directory",
        "rehearse_restore_snapshot",
        "rehearse_restore_timeout_seconds",
    ],
)

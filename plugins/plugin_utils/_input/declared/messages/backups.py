# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The codes of messages about snapshots, backups and restores."""

from __future__ import annotations

from ..kinds import Code

CODES = {
    "BackupAge": Code(
        "The age of the last good backup. One missed period is a warning, and two are an error.",
        "Run `kubeadm-ha-backup` on a control plane. It takes a snapshot, or prints the reason.",
    ),
    "BackupFailed": Code(
        "The last backup on this host has failed, and no host has stored one since.",
        "Correct the cause in the message. The timer tries again within 15 minutes.",
    ),
    "BackupLocal": Code(
        "All backups are on the control planes, and would be lost with them.",
        "Set `cluster_backup` to a bucket or a mounted folder, or run `snapshot.yml` on a schedule.",
    ),
    "BackupStale": Code(
        "The host stores no snapshot, because it has missed a restore or new settings, or because a restore has not "
        "ended.",
        "If the host was lost, run `recover.yml`. If its cluster is the live one, run `site.yml`.",
    ),
    "BackupStore": Code(
        "The bucket or folder for snapshots is not mounted, does not answer, refuses a request, or returns other "
        "data. No older snapshot was deleted.",
        "Correct `cluster_backup`, the permissions or the storage, as the message says.",
    ),
    "BackupTimer": Code(
        "The timer for backups is missing or stopped, or does not match `cluster_backup`.",
        "Run `site.yml`. If the inventory lacks the settings of the timer, add them first.",
    ),
    "BackupUnreadable": Code(
        "The file of a backup is gone or damaged, or its storage does not answer.",
        "Find the cause. Then run `kubeadm-ha-backup` on a control plane.",
    ),
    "BackupVersions": Code(
        "The bucket has versioning, so the deletion of old snapshots frees no space.",
        "Add a lifecycle rule that expires noncurrent versions. If the credentials cannot read your rule, add the "
        "code to `health_waivers`.",
    ),
    "EncryptionKey": Code(
        "A key for age is not valid, belongs to another snapshot, or FIPS mode forbids it.",
        "Use the pair of keys from `age-keygen` that belongs to the snapshot.",
    ),
    "FileExists": Code(
        "A new snapshot, or a file from a snapshot, would replace another file.",
        "Move that file away, or use another name or folder.",
    ),
    "RehearsalFailed": Code(
        "etcd or the API server did not start with the snapshot during a rehearsal. The cluster is unchanged.",
        "The message has the end of its output. Correct the cause, or try another snapshot.",
    ),
    "RestoreFailed": Code(
        "etcd did not start with the restored data. The old data and manifests are unchanged.",
        "The message has the end of etcd's log. Correct the cause, and run again.",
    ),
    "RestoreImage": Code(
        "The image of etcd has no `etcdutl`, and the host or the bundle lacks the image that has it. Or a rehearsal "
        "cannot mount that image.",
        "See [Images of etcd without etcdutl](operations/restore.md#limits).",
    ),
    "SnapshotAge": Code(
        "The folder of the snapshots has none of the last 7 days.", "Run `snapshot.yml` on a schedule."
    ),
    "SnapshotAmbiguous": Code(
        "`latest` fits snapshots of several clusters, or of two copies of one that ran at the same time. Or the "
        "newest one is in a place that the run cannot open.",
        "Copy the right file to the controller and give its path, or move the other snapshots away.",
    ),
    "SnapshotChecksum": Code("The snapshot is damaged, or the file is not a snapshot.", "Use another copy."),
    "SnapshotIncomplete": Code(
        "Objects that are older than the snapshot are missing in it, or differ from those of the cluster.",
        "Take a new snapshot, and rehearse its restore.",
    ),
    "SnapshotMissing": Code(
        "The snapshot does not exist or cannot be read, or the folder has no snapshot of this cluster.",
        "Correct the path, or take a snapshot.",
    ),
    "SnapshotVersion": Code(
        "The inventory's minor version is neither that of the snapshot nor the next one.",
        "Restore with the version that the message names. Then run `upgrade.yml`.",
    ),
    "UnfinishedRestore": Code(
        "A restore has stopped the cluster, and was interrupted before its first control plane was complete.",
        "Run the same command of `recover.yml` again.",
    ),
}

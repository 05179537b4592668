# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The variables for what hosts do on a schedule: backups, and the renewal of certificates."""

from __future__ import annotations

from ..kinds import Variable

BACKUPS = {
    "cluster_backup": Variable(
        dict,
        "Where the control planes [store snapshots on a schedule](operations/scheduled_backups.md). A mapping needs "
        "either `folder` or `s3`. Instead of a mapping, `local` keeps them on the control planes, and `none` ends "
        "them. Without the variable, they are local, unless the hosts already have a folder or bucket.",
        words=("local", "none"),
        secret=True,
        groups=("control_plane",),
    ),
}

CERTIFICATES = {
    "cluster_certificate_renewal": Variable(
        str,
        "The schedule on which hosts [renew their "
        "certificates](operations/certificates.md#renew-them-automatically). `none` removes the timer.",
        default_text="the present schedule, or `Tue 03:00`",
        shared=True,
    ),
}

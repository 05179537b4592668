# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The interface of the role etcd_maintenance."""

from __future__ import annotations

from ..kinds import EntryPoint, Option, Role

ROLE = Role(
    entry_points={
        "main": EntryPoint(
            "Defragment etcd, and end a lack of space",
            [
                (
                    "Prints the size of each member's database, and the plan or all errors. Then it defragments one "
                    "member after the other, the leader last."
                ),
                "Run it on all control planes. It uses the first one that reaches etcd.",
                "The result of the module C(kubeadm.ha.etcd_maintenance) is in the variable C(etcd_maintenance_made).",
            ],
            version_added="1.0.0",
        ),
    },
    options={
        "etcd_maintenance_force": Option(
            "bool", "Whether to defragment all members, also those with little free space.", default=False
        ),
        "etcd_maintenance_timeout_seconds": Option(
            "int", "How long to wait for the defragmentation of one member, and for another run.", default=600
        ),
    },
    in_readme=["etcd_maintenance_force", "etcd_maintenance_timeout_seconds"],
)

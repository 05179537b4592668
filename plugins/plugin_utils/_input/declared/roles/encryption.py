# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The interface of the role encryption."""

from __future__ import annotations

from ..kinds import EntryPoint, Option, Role

ROLE = Role(
    entry_points={
        "main": EntryPoint(
            "Show encryption at rest, rotate its key, or turn it off",
            [
                (
                    "Prints the keys of each control plane, and how many Secrets in etcd have each key. Then it "
                    "does the stages that are left. Every API server confirms a stage before the next one begins."
                ),
                (
                    "Run it on all control planes, with C(any_errors_fatal). It reads C(cluster_encryption) from "
                    "the inventory."
                ),
            ],
            version_added="1.1.0",
        ),
    },
    options={
        "encryption_action": Option(
            "str",
            "V(show) changes nothing. V(rotate) replaces the key, or finishes an interrupted change. V(disable) "
            "decrypts all Secrets. V(rewrite) gives all Secrets the present key.",
            default="show",
            choices=("show", "rotate", "rewrite", "disable"),
        ),
    },
    in_readme=["encryption_action"],
)

# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The interface of the role node_labels."""

from __future__ import annotations

from ..kinds import EntryPoint, Option, Role

ROLE = Role(
    entry_points={
        "main": EntryPoint(
            "Set labels and taints of nodes",
            [
                (
                    "Runs on one control plane, for all nodes. Sets labels and taints, and removes those that it "
                    "has set earlier and that are no longer in the variables. It keeps those of others."
                ),
            ],
            version_added="0.1.0",
        ),
    },
    options={
        "node_labels_nodes": Option(
            "list",
            "The nodes, each with C(name), and optionally C(labels), C(taints) and C(schedulable). The role does not "
            "change others.",
            required=True,
            elements="dict",
            fields={
                "name": Option("str", "The node's name.", required=True),
                "labels": Option("dict", "Its labels, by key."),
                "taints": Option(
                    "list", "Its taints, each with C(key), C(effect) and an optional C(value).", elements="dict"
                ),
                "schedulable": Option(
                    "bool",
                    "Whether workloads may run on this control plane. The role removes the taint that kubeadm has "
                    "set. If this is false again later, the role restores the taint.",
                ),
            },
        ),
        "node_labels_timeout_seconds": Option("int", "How long to wait for a node that has just joined.", default=60),
    },
    in_readme=["node_labels_nodes", "node_labels_timeout_seconds"],
)

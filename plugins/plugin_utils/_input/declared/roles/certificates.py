# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The interface of the role certificates."""

from __future__ import annotations

from ..kinds import EntryPoint, Option, Role

ROLE = Role(
    entry_points={
        "main": EntryPoint(
            "List certificates with their expiry dates, and plan their renewal",
            [
                (
                    "Prints every certificate on the hosts of the play, soonest expiry first, and how those that "
                    "expire soon are renewed."
                ),
                "Changes nothing. The result is in C(certificates_made).",
            ],
            version_added="1.0.0",
        ),
        "kubeconfigs": EntryPoint(
            "Renew the kubeconfigs on the controller",
            [
                "Run this on a control plane. Does nothing if there is no kubeconfig at O(certificates_kubeconfig).",
            ],
            version_added="1.0.0",
        ),
    },
    options={
        "certificates_days": Option(
            "int", "Certificates are renewed if they expire within this many days, at most 360.", default=30
        ),
        "certificates_renew": Option(
            "bool",
            "Put the hosts into the groups of the plays that renew their certificates. If a host does not answer, "
            "the role fails.",
            default=False,
        ),
        "certificates_renewed": Option(
            "bool", "Fail if certificates are left that should have been renewed.", default=False
        ),
        "certificates_rotate_ca": Option(
            "str",
            "The ID of the cluster's CA. With it, the role puts the hosts into the groups for the next stage of the "
            "CA's replacement.",
            default="",
        ),
        "certificates_rotated": Option(
            "int", "The stage that this run has done. The role fails if it is unfinished.", default=0
        ),
        "certificates_kubeconfig": Option(
            "path",
            "The administrator's kubeconfig on the controller.",
            default_text="C(cluster_kubeconfig_path), or if that is not set, to C(kubeconfig) beside the inventory",
        ),
        "certificates_endpoint": Option(
            "str", "The control plane endpoint.", default_text="C(cluster_control_plane_endpoint)"
        ),
        "certificates_cluster_name": Option(
            "str",
            "The name of the cluster in kubeconfigs.",
            default_text="C(cluster_name), or if that is not set, to V(kubernetes)",
        ),
        "certificates_users": Option(
            "list",
            "Users with a kubeconfig.",
            default_text="C(cluster_users), or if that is not set, to none",
            elements="dict",
        ),
    },
    in_readme=["certificates_days", "certificates_renew", "certificates_rotate_ca", "cluster_kubeconfig_path"],
)

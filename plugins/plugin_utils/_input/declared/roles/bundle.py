# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The interface of the role bundle."""

from __future__ import annotations

from ..kinds import EntryPoint, Option, Role

ROLE = Role(
    entry_points={
        "main": EntryPoint(
            "Download all that the inventory needs into the folder cluster_bundle",
            [
                "Runs on the controller, and contacts no host.",
            ],
            version_added="1.1.0",
        ),
    },
    options={
        "bundle_systems": Option(
            "list",
            "The systems of the hosts, such as V(debian-12) or V(ubuntu-24.04). A download requires it.",
            default=[],
            default_text="required",
            elements="str",
        ),
        "bundle_architectures": Option(
            "list",
            "The architectures of the hosts.",
            default=[],
            default_text="C(cluster_architecture) of each host, or V(amd64)",
            elements="str",
        ),
        "bundle_upgrade_from": Option(
            "str",
            "The version that the cluster has now. All steps from it to the version of the inventory are included.",
            default="",
        ),
        "bundle_sources": Option(
            "dict", "By system, lines of a C(sources.list).", default={}, default_text="the system's own servers"
        ),
        "bundle_push": Option(
            "bool",
            "Whether to also copy each image to the first mirror of its registry in C(cluster_registry_mirrors).",
            default=False,
        ),
        "bundle_list": Option(
            "path",
            "The file to which C(artifacts.yml) writes the list as JSON.",
            default_text="C(.artifacts.json) in the inventory's folder",
        ),
    },
    in_readme=[
        "bundle_systems",
        "bundle_architectures",
        "bundle_upgrade_from",
        "bundle_sources",
        "bundle_push",
        "bundle_list",
    ],
)

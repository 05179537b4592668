# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The variables of single playbooks. Those that a role reads are with this role."""

from __future__ import annotations

from .. import value_formats
from .kinds import Option

ALL_PLAYBOOKS = {
    "cluster_plan_outside_timeout_seconds": Option(
        "int",
        "How long to wait for an SSH connection to a host outside this run. After this time, the host counts as down.",
        default=5,
    ),
}

UPGRADE = {
    "upgrade_versions": Option(
        "list",
        "Patch releases of the minor versions between the present one and the target, such as V([1.35.6]). For a "
        "missing one, the run uses the default.",
        default=[],
        default_text="the newest ones of the download server",
        elements="str",
    ),
    "upgrade_release_url": Option(
        "str",
        "Where C(stable-1.x.txt) names the newest release of a minor version.",
        default="{{ cluster_release_url | default('https://dl.k8s.io/release', true) }}",
        default_text="C(cluster_release_url), or V(https://dl.k8s.io/release)",
        stands_for="cluster_release_url",
    ),
    "upgrade_batch": Option(
        "str", "How many workers are upgraded at once, a number or a percentage such as V(20%).", default="1"
    ),
    "upgrade_max_nodes": Option(
        "str",
        "After how many hosts the run ends, so that the next run continues. Empty for all of them.",
        default="",
        default_text="all",
        version_added="1.1.0",
    ),
    "upgrade_network": Option(
        "bool", "Whether to upgrade Calico, Cilium and kube-vip, too.", default=False, version_added="1.2.0"
    ),
    "upgrade_etcd_image": Option(
        "str",
        "The image with which etcd members restart if they are too old for the next minor version of etcd. Its "
        "tag is the version of etcd, such as V(registry.example.com/etcd:v3.5.26).",
        default="",
        default_text="etcd's own image in C(quay.io/coreos/etcd)",
        form=value_formats.IMAGE,
    ),
    "upgrade_drain_timeout_seconds": Option(
        "int",
        "How long to wait until the pods have left a node, and until their workloads are available again.",
        default=300,
    ),
}

REBOOT = {
    "reboot_force": Option(
        "bool", "Whether to reboot all hosts of the run, also those that do not need it.", default=False
    ),
    "reboot_update": Option(
        "bool",
        "Whether to install the updates of the system's packages before the reboot. This includes containerd, "
        "within its major version, and runc. Packages on hold, of Kubernetes, of CRI-O and of Docker stay as "
        "they are.",
        default=False,
    ),
    "reboot_batch": Option(
        "str", "How many workers are rebooted at once, a number or a percentage such as V(20%).", default="1"
    ),
    "reboot_max_nodes": Option(
        "str",
        "After how many hosts the run ends, so that the next run continues. Empty for all of them.",
        default="",
        default_text="all",
        version_added="1.1.0",
    ),
    "reboot_include_load_balancers": Option(
        "bool",
        "Whether to also reboot the hosts that are only load balancers, the holder of the virtual IP last.",
        default=True,
        version_added="1.1.0",
    ),
    "reboot_timeout_seconds": Option("int", "How long to wait until a host is up again.", default=600),
    "reboot_drain_timeout_seconds": Option(
        "int",
        "How long to wait until the pods have left a node, and until their workloads are available again.",
        default=300,
    ),
}

RECOVER = {
    "recover_apply": Option(
        "bool",
        "Whether to repair the cluster. Otherwise, the run only prints the diagnosis.",
        default=False,
    ),
    "recover_confirm": Option("str", "The confirmation of a restore, as the diagnosis prints it.", default=""),
    "recover_snapshot": Option(
        "str", "A snapshot from which to restore etcd.", default="", default_text="the remaining data of a member"
    ),
    "recover_private_key": Option(
        "str",
        "The private key for an encrypted snapshot. Both files are on the controller. Without it, the snapshot is "
        "a local backup, or an unencrypted one on the host that restores etcd.",
        default="",
    ),
    "recover_survivor": Option(
        "str", "The host on which to restore etcd.", default="", default_text="the one with the latest data"
    ),
    "recover_forget": Option(
        "raw",  # a list cannot be null, as a blank answer in AWX is
        "Names of dead members and nodes to remove, although the inventory does not have them. A list, or text "
        "with commas.",
        default=[],
    ),
}

HEALTH = {
    "health_directory": Option(
        "str",
        "A folder on the controller for the files of the report. Without one, the run only prints it.",
        default="",
    ),
    "health_bundle": Option(
        "bool", "Whether to also write an archive with logs and configurations into C(health_directory).", default=False
    ),
    "health_probe_pods": Option(
        "bool",
        "Whether to start a small pod on each node, and to send requests from it. Not in check mode.",
        default=False,
        version_added="1.1.0",
    ),
    "health_fail_on": Option(
        "str",
        "With V(fail), the run fails if a check has failed or could not be done. With V(warn), it also fails "
        "after a warning. With V(never), no finding fails it.",
        default="fail",
    ),
    "health_waivers": Option("dict", "By code, the reason to accept its findings.", default={}),
}

REMOVE_NODE = {
    "remove_node_name": Option("str", "The host's inventory name or node name.", required=True),
    "remove_node_drain_timeout_seconds": Option(
        "int", "How long to wait until the pods have left the node.", default=300
    ),
    "remove_node_least_voters": Option("int", "How many voting etcd members must remain.", default=2),
}

RESET = {
    "reset_confirm": Option("str", "The ID of the cluster to remove, or V(none) if no host shows one.", required=True),
}

SELF_HOSTING = {
    "self_hosting_state": Option("str", "V(daemon_sets), or V(static_pods) for the rollback.", default="daemon_sets"),
    "self_hosting_confirm": Option("str", "The ID of the cluster. The rollback does not need it.", default=""),
    "self_hosting_timeout_seconds": Option("int", "How long to wait for each pod.", default=300),
}

TAKE_OVER_ETCD = {
    "take_over_confirm": Option("str", "The ID of the cluster, as the plan prints it.", default=""),
}

# Our plays pass these to each other. Users do not set them.
INTERNAL = {
    "cluster_plan_control_plane": Option("list", "Internal.", elements="str", required=True),
    "cluster_plan_workers": Option("list", "Internal.", elements="str", required=True),
    "cluster_plan_load_balancers": Option("list", "Internal.", elements="str", required=True),
    "cluster_plan_etcd": Option("list", "Internal.", default=[], elements="str"),
    "cluster_plan_variables": Option("dict", "Internal.", default={}),
    "cluster_plan_labels": Option("dict", "Internal.", default={}),
    "cluster_plan_taints": Option("dict", "Internal.", default={}),
    "cluster_plan_schedulable": Option("dict", "Internal.", default={}),
    "cluster_plan_external_etcd": Option("bool", "Internal.", default=False),
    "cluster_plan_skip_phases": Option("list", "Internal.", default=[], elements="str"),
    "upgrade_control_plane": Option("list", "Internal.", elements="str", required=True),
    "upgrade_workers": Option("list", "Internal.", elements="str", required=True),
    "upgrade_load_balancers": Option("list", "Internal.", elements="str", required=True),
    "upgrade_etcd": Option("list", "Internal.", default=[], elements="str"),
    "upgrade_observation": Option("str", "Internal.", required=True),
    "upgrade_outside": Option("list", "Internal.", default=[], elements="dict"),
    "reboot_control_plane": Option("list", "Internal.", elements="str", required=True),
    "reboot_workers": Option("list", "Internal.", elements="str", required=True),
    "reboot_load_balancers": Option("list", "Internal.", elements="str", required=True),
    "reboot_etcd": Option("list", "Internal.", default=[], elements="str"),
    "reboot_observation": Option("str", "Internal.", required=True),
    "reboot_outside": Option("list", "Internal.", default=[], elements="dict"),
    "recover_control_plane": Option("list", "Internal.", elements="str", required=True),
    "recover_workers": Option("list", "Internal.", elements="str", required=True),
    "recover_load_balancers": Option("list", "Internal.", elements="str", required=True),
    "recover_observation": Option("str", "Internal.", required=True),
    "recover_looked_since": Option("float", "Internal.", required=True),
    "recover_etcd": Option("list", "Internal.", default=[], elements="str"),
    "recover_network_objects": Option("list", "Internal.", default=[], elements="str"),
    "recovery_control_plane": Option("list", "Internal.", elements="str", required=True),
    "recovery_workers": Option("list", "Internal.", elements="str", required=True),
    "recovery_load_balancers": Option("list", "Internal.", elements="str", required=True),
    "recovery_variables": Option("dict", "Internal.", required=True),
    "recovery_observation": Option("str", "Internal.", required=True),
    "recovery_looked_since": Option("float", "Internal.", required=True),
    "recovery_etcd": Option("list", "Internal.", default=[], elements="str"),
    "recovery_network_objects": Option("list", "Internal.", default=[], elements="str"),
    "recovery_external_etcd": Option("bool", "Internal.", default=False),
    "recovery_skip_phases": Option("list", "Internal.", default=[], elements="str"),
    "recovery_apply": Option("bool", "Internal.", default=False),
    "recovery_confirm": Option("str", "Internal.", default=""),
    "recovery_snapshot": Option("str", "Internal.", default=""),
    "recovery_private_key": Option("str", "Internal.", default=""),
    "recovery_survivor": Option("str", "Internal.", default=""),
    "recovery_forget": Option("list", "Internal.", default=[], elements="str"),
    "reset_plan_confirm": Option("str", "Internal.", default=""),
    "reset_plan_outside": Option("list", "Internal.", default=[], elements="str"),
    "reset_plan_load_balancers": Option("list", "Internal.", default=[], elements="str"),
    "reset_plan_kubernetes_version": Option("str", "Internal."),
    "reset_plan_endpoint": Option("str", "Internal."),
    "reset_plan_cri_socket": Option("str", "Internal."),
    "reset_plan_etcd_data_dir": Option("str", "Internal."),
    "health_control_plane": Option("list", "Internal.", elements="str", required=True),
    "health_workers": Option("list", "Internal.", elements="str", required=True),
    "health_load_balancers": Option("list", "Internal.", elements="str", required=True),
    "health_etcd": Option("list", "Internal.", default=[], elements="str"),
    "health_observation": Option("str", "Internal.", required=True),
    "health_outside": Option("list", "Internal.", default=[], elements="dict"),
    "health_looked_since": Option("float", "Internal.", required=True),
    "health_snapshot_directory": Option("str", "Internal.", default=""),
}

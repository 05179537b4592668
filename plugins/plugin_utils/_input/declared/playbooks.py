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
        default_text="C(cluster_release_url), or V(https://dl.k8s.io/release)",
        stands_for="cluster_release_url",
    ),
    "upgrade_batch": Option(
        "str",
        "How many workers are upgraded at once, a number or a percentage such as V(20%).",
        default="",
        form=value_formats.BATCH,
        default_text="as many as budgets, zones and free room allow, at most a tenth",
    ),
    "upgrade_max_nodes": Option(
        "str",
        "After how many hosts the run ends, so that the next run continues. Empty for all of them.",
        default="",
        form=value_formats.HOST_COUNT,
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
        form=value_formats.TIMEOUT,
    ),
}

REBOOT = {
    "reboot_force": Option(
        "bool", "Whether to reboot all hosts of the run, also those that do not need it.", default=False
    ),
    "reboot_update": Option(
        "bool",
        "Whether to install the updates of the system's packages. A host reboots only if one of them needs it. This "
        "includes containerd, within its major version, and runc. Packages on hold, of Kubernetes, of CRI-O and of "
        "Docker stay as they are.",
        default=False,
    ),
    "reboot_security_update": Option(
        "bool",
        "Whether to update the packages that lack a security fix. C(reboot_update) includes them.",
        default=False,
        version_added="2.0.0",
    ),
    "reboot_batch": Option(
        "str",
        "How many workers are rebooted at once, a number or a percentage such as V(20%).",
        default="1",
        form=value_formats.BATCH,
    ),
    "reboot_max_nodes": Option(
        "str",
        "After how many hosts the run ends, so that the next run continues. Empty for all of them.",
        default="",
        form=value_formats.HOST_COUNT,
        default_text="all",
        version_added="1.1.0",
    ),
    "reboot_include_load_balancers": Option(
        "bool",
        "Whether to also reboot the hosts that are only load balancers, the holder of the virtual IP last.",
        default=True,
        version_added="1.1.0",
    ),
    "reboot_timeout_seconds": Option(
        "int", "How long to wait until a host is up again.", default=600, form=value_formats.TIMEOUT
    ),
    "reboot_drain_timeout_seconds": Option(
        "int",
        "How long to wait until the pods have left a node, and until their workloads are available again.",
        default=300,
        form=value_formats.TIMEOUT,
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

POOLS = {
    "pools_revoke": Option(
        "str",
        "The pools whose token is revoked: a list, or text with commas. Each gets a new token and new user data.",
        default="",
        default_text="none",
        version_added="2.0.0",
    ),
    "pools_directory": Option(
        "str",
        "The folder on the controller for the user data. A relative path begins at the folder of the inventory.",
        default=".pools",
        version_added="2.0.0",
    ),
}

REMOVE_NODE = {
    "remove_node_name": Option(
        "raw", "The host's inventory name or node name. For several hosts, a list, or text with commas.", required=True
    ),
    "remove_node_drain_timeout_seconds": Option(
        "int", "How long to wait until the pods have left the node.", default=300
    ),
    "remove_node_least_voters": Option("int", "How many voting etcd members must remain.", default=2),
}

CHANGE_NETWORK = {
    "change_network_max_nodes": Option(
        "str",
        "After how many nodes the run ends, such as V(1) for a canary. A run that moves nodes with this limit keeps "
        "the former network.",
        default="",
        form=value_formats.HOST_COUNT,
        default_text="all",
        version_added="2.0.0",
    ),
    "change_network_batch": Option(
        "str",
        "How many workers move at once, a number or a percentage such as V(20%).",
        default="1",
        form=value_formats.BATCH,
        version_added="2.0.0",
    ),
    "change_network_confirm": Option(
        "str",
        "The cluster's ID. It accepts that policies do not apply during the change, or get lost. The plan says when "
        "it is needed.",
        default="",
        version_added="2.0.0",
    ),
    "change_network_drain_timeout_seconds": Option(
        "int",
        "How long to wait until the pods have left a node, and until their workloads are available again.",
        default=300,
        form=value_formats.TIMEOUT,
        version_added="2.0.0",
    ),
}

REPLACE = {
    "replace_hosts": Option(
        "raw",
        "The hosts and groups to replace: a list, or text with commas. V(cp1=cp4) lets the spare machine V(cp4) take "
        "the place of V(cp1). The hook C(cluster_hook_reinstall) reinstalls the hosts without a spare.",
        required=True,
        version_added="2.0.0",
    ),
    "replace_batch": Option(
        "str",
        "How many workers are replaced at once, a number or a percentage such as V(20%).",
        default="1",
        form=value_formats.BATCH,
        version_added="2.0.0",
    ),
    "replace_timeout_seconds": Option(
        "int",
        "How long to wait after the hook until a reinstalled host answers.",
        default=1800,
        form=value_formats.TIMEOUT,
        version_added="2.0.0",
    ),
    "replace_drain_timeout_seconds": Option(
        "int",
        "How long to wait until the pods have left a node, and until their workloads are available again.",
        default=300,
        form=value_formats.TIMEOUT,
        version_added="2.0.0",
    ),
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

# Our plays set these for the tasks that read the state of the cluster. They also have the hosts outside of the run.
INTERNAL = {
    "cluster_plan_control_plane": Option("list", "The inventory names of the control planes.", elements="str"),
    "cluster_plan_workers": Option("list", "The inventory names of the workers.", elements="str"),
    "cluster_plan_load_balancers": Option("list", "The inventory names of the load balancers.", elements="str"),
    "cluster_plan_etcd": Option("list", "The inventory names of the etcd hosts.", elements="str"),
}

# SPDX-License-Identifier: GPL-3.0-or-later
"""replace.yml builds a reinstalled host with the tasks of site.yml, in their order, and leaves out none by accident."""

import re
from pathlib import Path

import yaml

PLAYBOOKS = Path(__file__).parents[2] / "playbooks"
# The plays of site.yml for these groups work on the whole cluster, or on hosts that have run before.
NOT_FOR_A_NEW_HOST = [
    "plan_charts",
    "plan_cluster_endpoint",
    "plan_cluster_proxy_mode",
    "plan_cluster_settings",
    "plan_control_plane_settings",
    "plan_coredns",
    "plan_dns",
    "plan_early_manifests",
    "plan_encryption",
    "plan_encryption_keys",
    "plan_etcd_client",
    "plan_etcd_endpoints",
    "plan_expired_keys",
    "plan_files",
    "plan_former_endpoint",
    "plan_former_proxy",
    "plan_initialise",
    "plan_kubelet_settings",
    "plan_kubelet_start",
    "plan_kubelets_first",
    "plan_kubespray",
    "plan_kubespray_proxy",
    "plan_labels",
    "plan_local_proxy_permissions",
    "plan_manifests",
    "plan_network",
    "plan_node_address",
    "plan_node_endpoint",
    "plan_old_images",
    "plan_proxy_mode",
    "plan_settings_record",
    "plan_uncordon",
    "plan_users",
]


def load(name):
    return yaml.safe_load((PLAYBOOKS / name).read_text())


def phases(playbook):
    names = [entry["ansible.builtin.import_playbook"] for entry in load(playbook)]
    return [name for name in names if name.startswith("_site/")]


SITE_PLAYS = [play for name in phases("site.yml") for play in load(name)]
BUILD = load("_replace/tasks/build.yml")


def groups_in(text):
    return set(re.findall(r"\bplan_\w+", str(text)))


def test_spare_machines_get_all_phases_of_site():
    assert phases("replace.yml") == phases("site.yml")


def test_task_files_are_in_the_order_of_site_and_for_the_same_groups():
    remaining = [
        (play, task.get("ansible.builtin.import_tasks")) for play in SITE_PLAYS for task in play.get("tasks", ())
    ]
    for task in BUILD:
        if name := task.get("ansible.builtin.include_tasks", "").removeprefix("../../_site/"):
            place = [imported for _play, imported in remaining].index(name)
            assert groups_in(task["when"]) <= groups_in(remaining[place][0]["hosts"]), name
            remaining = remaining[place + 1 :]


def test_each_group_of_site_is_built_or_is_not_for_a_new_host():
    of_site = groups_in([play["hosts"] for play in SITE_PLAYS]) - {"plan_join_control_plane"}  # a part of plan_join
    assert of_site - groups_in(BUILD) == set(NOT_FOR_A_NEW_HOST)

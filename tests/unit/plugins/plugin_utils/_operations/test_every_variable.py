# SPDX-License-Identifier: GPL-3.0-or-later
"""Each declared variable gets another value on a running cluster. The plan names all that the run then changes.

A new variable needs no work here if its other value follows from its declaration. Otherwise, add one to OTHER_VALUES.
"""

import json
from dataclasses import replace

import pytest

from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER
from ansible_collections.kubeadm.ha.plugins.plugin_utils._frame import approval
from ansible_collections.kubeadm.ha.plugins.plugin_utils._input.variables import VARIABLES
from ansible_collections.kubeadm.ha.tests.unit.plugins.helpers import site_plays
from ansible_collections.kubeadm.ha.tests.unit.plugins.helpers.running_inventory import JANE, RunningInventory

CONFIG_MAP = {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "a"}}
FLAGS = {"nodeRegistration": {"kubeletExtraArgs": {"max-pods": "50"}}}
OTHER_VALUES = {
    "cluster_approved_plan": "0123456789-abcdef0123",
    "cluster_backup": {
        "folder": "/mnt/backups",
        "public_keys": ["age1e6hk9qmevsq5ezspt3yk2r8rkwkhfqrhkmjqa447tuyyqvdd3veq5qvdvm"],
    },
    "cluster_bundle": "/srv/bundle",
    "cluster_bundle_images": ["example.com/app:1"],
    "cluster_bundle_skip_images": ["example.com/app:1"],
    "cluster_certificate_renewal": "weekly",
    "cluster_charts": [{"name": "web", "namespace": "shop", "chart": "oci://example.com/web", "version": "1.0.0"}],
    "cluster_checksums": {"kubeadm": "a" * 64},
    "cluster_configuration": {"apiServer": {"extraArgs": {"event-ttl": "2h"}}},
    "cluster_container_runtime_version": "2.2.1",
    "cluster_containerd_cri_settings": {"enable_cdi": True},
    "cluster_containerd_settings": {"oom_score": -999},
    "cluster_control_plane_endpoint": "192.0.2.10:8443",
    "cluster_control_plane_files": [{"path": "/etc/kubernetes/extra/a.yaml", "content": "a"}],
    "cluster_coredns": {"replicas": 3},
    "cluster_cri_socket": "unix:///run/other.sock",
    "cluster_crio_settings": {"crio": {"runtime": {"log_level": "debug"}}},
    "cluster_docker_settings": {"debug": True},
    "cluster_endpoint_confirm": "192.0.2.10:6443",
    "cluster_etcd_endpoints": ["https://192.0.2.31:2379"],
    "cluster_etcd_extra_args": {"snapshot-count": "5000"},
    "cluster_etcd_local": {"imageTag": "3.6.5-0"},
    "cluster_external_endpoint": "192.0.2.10:6443",
    "cluster_host_packages": ["jq"],
    "cluster_host_services": ["iscsid"],
    "cluster_image_repository": "registry.example.com/k8s",
    "cluster_init_configuration": FLAGS,
    "cluster_join_configuration": FLAGS,
    "cluster_kernel_modules": ["dm_crypt"],
    "cluster_kube_proxy_configuration": {"conntrack": {"maxPerCore": 0, "min": 1000}},
    "cluster_kubeadm_ignore_preflight_errors": ["NumCPU"],
    "cluster_kubeadm_skip_phases": ["addon/coredns"],
    "cluster_kubelet_certificate_names": ["node.example.com"],
    "cluster_kubelet_configuration": {"maxPods": 60},
    "cluster_kubernetes_version": "1.34.3",
    "cluster_load_balancer_bind_address": "192.0.2.10",
    "cluster_load_balancer_port": 8443,
    "cluster_manifests": [{"name": "base", "namespace": "shop", "objects": [CONFIG_MAP]}],
    "cluster_metallb_addresses": ["198.51.100.0/28"],
    "cluster_network_manifests": ["/srv/network.yml"],
    "cluster_node_address": "10.0.0.99",
    "cluster_node_kubelet_configuration": {"maxPods": 60},
    "cluster_node_labels": {"zone": "a"},
    "cluster_node_taints": [{"key": "gpu", "effect": "NoSchedule"}],
    "cluster_oidc": {"issuer": "https://login.example.com", "client_id": "kubernetes"},
    "cluster_patches": {"kube-scheduler.yaml": {"metadata": {"labels": {"a": "b"}}}},
    "cluster_pod_subnet": "10.200.0.0/16",
    "cluster_pools": {"batch": {"addresses": ["198.51.100.0/24"]}},
    "cluster_proxy": {"https": "http://proxy.example.com:3128"},
    "cluster_registry_credentials": {"example.com": {"username": "a", "password": "b"}},
    "cluster_registry_mirrors": {"docker.io": ["https://mirror.example.com"]},
    "cluster_removed_settings": ["kube-apiserver --v"],
    "cluster_service_subnet": "10.100.0.0/16",
    "cluster_sysctls": {"vm.max_map_count": 262144},
    "cluster_users": [JANE, {"name": "night-shift", "bindings": [{"cluster_role": "cluster-admin"}]}],
    "cluster_virtual_ip": "192.0.2.10/24",
    "cluster_virtual_router_id": 77,
}
TEXTS_BY_ENDING = {
    "_url": "https://example.com/other",
    "_repository": "https://example.com/other/",
    "_key": "https://example.com/key",
    "_version": "v4.9.9",
    "_dir": "/srv/other",
    "_file": "/srv/other.json",
    "_path": "/srv/other",
}
OF_ONE_HOST = ("cluster_node_address", "cluster_node_name")
# These plays run without a step of their own. They change nothing, or only what the steps for access name.
CHECKS = ("Verify", "Test the nodes", "Check the certificates", "Record which hosts are prepared")
# Such plays read these variables, and a new value alone changes nothing.
ONLY_READ = {
    "cluster_kubeadm_ignore_preflight_errors": "turns errors of the verification into warnings",
    "cluster_name": "names the cluster in kubeconfigs that are written for another reason",
    "cluster_proxy": "is the environment for downloads",
}


@pytest.fixture(scope="module", params=["keepalived", "kube-vip"])
def cluster(request, tmp_path_factory, ca):
    return RunningInventory(tmp_path_factory.mktemp("inventory"), ca, request.param)


@pytest.fixture(scope="module")
def unchanged(cluster):
    return cluster.plan()


def other_values(name, present):
    variable = VARIABLES[name]
    if name in OTHER_VALUES:
        return [OTHER_VALUES[name]]
    if variable.choices:
        return [choice for choice in variable.choices if choice != present]
    if variable.type is bool:
        return [value for value in (True, False) if value != present]
    if variable.type is int and present:
        return [present + 1]
    assert variable.type is str, f"add a value for {name} to OTHER_VALUES"
    return [next((text for ending, text in TEXTS_BY_ENDING.items() if name.endswith(ending)), "other")]


def assert_steps_name_the_work(cluster, unchanged, plan):
    """Each play that gets more hosts than without a change has a step for them, and the steps are in its order."""
    before = {play["name"]: hosts for play, hosts in site_plays.running(cluster.groups, unchanged)}
    running = site_plays.running(cluster.groups, plan)
    subjects = {change.subject for change in plan.changes}
    for play, hosts in running:
        hosts -= before.get(play["name"], set())
        if hosts and not play["name"].startswith(CHECKS):
            named = hosts <= subjects or (site_plays.is_delegated(play) and CLUSTER in subjects)
            assert named, f"no step for {sorted(hosts - subjects)} in: {play['name']}"

    assert site_plays.steps_out_of_order(cluster.groups, plan) == []
    printed = approval.lines(plan.changes)
    assert len(printed) == len(set(printed))
    assert not [change.action for change in plan.changes if change.action in plan.text]


def test_unchanged_inventory_has_no_step(unchanged):
    assert (unchanged.refusals, unchanged.changes) == ((), [])


@pytest.mark.parametrize("name", VARIABLES)
def test_other_value_has_a_step_or_a_refusal_or_no_effect(cluster, unchanged, name):
    for value in other_values(name, cluster.variables.get(name, VARIABLES[name].default)):
        plan = cluster.plan(only_on="w1" if name in OF_ONE_HOST else None, **{name: value})
        if plan.refusals:
            malformed = [str(problem) for problem in plan.refusals if problem.code == "InvalidVariable"]
            assert not malformed, "add a valid value to OTHER_VALUES"
        elif plan.changes:
            assert_steps_name_the_work(cluster, unchanged, plan)
        else:
            # The same plays run on the same hosts, and none of them reads the variable.
            assert plan.groups == unchanged.groups
            running = site_plays.running(cluster.groups, plan)
            readers = [play["name"] for play, _hosts in running if name in site_plays.variables_of(play)]
            assert not readers or name in ONLY_READ, f"{value!r} has no step"


def test_plan_names_the_users_that_get_and_lose_roles(cluster):
    admin = {"name": "night-shift", "groups": ["ops"], "bindings": [{"cluster_role": "cluster-admin"}]}
    plan = cluster.plan(cluster_users=[admin])
    assert approval.lines(plan.changes) == [
        "Step for cluster: give the user night-shift the role cluster-admin in the whole cluster",
        "Step for cluster: take from the user jane the role view in the namespace shop",
        "Step for controller: write night-shift.kubeconfig with a new key for the user night-shift, in the groups ops",
        "Step for cluster: record the user night-shift, in the groups ops",
        "Step for cluster: record jane as a former user",
    ]


def with_record(cluster, monkeypatch, record):
    states = {host: replace(state, user_groups=record) for host, state in cluster.states.items()}
    monkeypatch.setattr(cluster, "states", states)


def record_of(plan):
    return json.loads(plan.values["users"]["record"]["data"]["record"])


@pytest.mark.parametrize("record", [{"jane": []}, {}], ids=["recorded", "added by release 1.2"])
def test_removed_user_is_recorded_as_a_former_one(cluster, monkeypatch, record):
    with_record(cluster, monkeypatch, record | {"joe": None})
    assert record_of(cluster.plan(cluster_users=[])) == {"jane": None, "joe": None}


def test_former_user_needs_no_further_step(cluster, monkeypatch, unchanged):
    with_record(cluster, monkeypatch, {"jane": [], "joe": None})
    assert cluster.plan().changes == unchanged.changes


def test_name_of_a_former_user_is_used_again_only_on_request(cluster, monkeypatch):
    with_record(cluster, monkeypatch, {"jane": [], "joe": None})
    (refusal,) = cluster.plan(cluster_users=[JANE, {"name": "joe"}]).refusals
    assert (refusal.code, refusal.subject) == ("FormerUser", "cluster_users, joe")
    accepted = cluster.plan(cluster_users=[JANE, {"name": "joe", "reuse_name": True}])
    assert record_of(accepted) == {"jane": [], "joe": []}


@pytest.mark.parametrize("mode", ["repair", "restore"])
def test_recovery_goes_on_without_a_former_user(cluster, monkeypatch, mode):
    with_record(cluster, monkeypatch, {"jane": [], "joe": None})
    joe = {"name": "joe", "bindings": [{"cluster_role": "edit"}]}
    plan = cluster.plan(mode=mode, cluster_users=[JANE, joe])
    assert not plan.refusals
    assert "[FormerUser]" in plan.text
    assert plan.values["users"] == {"record": {}, "left_out": ["joe"], "checked_bindings": []}
    assert not [change for change in plan.changes if "joe" in change.action]


def test_kubeconfig_that_is_only_missing_is_shown_and_keeps_the_digest(cluster, unchanged, tmp_path):
    plan = cluster.plan(cluster_kubeconfig_path=str(tmp_path / "config"))
    assert [change.subject for change in plan.changes] == ["controller", "controller"]
    assert approval.digest("goal", "id", plan.changes) == approval.digest("goal", "id", unchanged.changes)


def test_other_groups_of_a_user_need_an_approval(cluster):
    changes = cluster.plan(cluster_users=[JANE | {"groups": ["admins"]}]).changes
    assert [change.subject for change in changes] == ["controller", "cluster"]
    assert all("in the groups admins" in change.action and not change.is_routine for change in changes)


@pytest.mark.parametrize("listed", [[JANE, {"name": "joe", "groups": ["admins"]}], [JANE | {"groups": ["admins"]}]])
def test_new_member_of_a_group_needs_an_approval_also_without_any_kubeconfig(cluster, tmp_path, listed):
    plan = cluster.plan(cluster_users=listed, cluster_kubeconfig_path=str(tmp_path / "config"))
    actions = [change.action for change in plan.changes if not change.is_routine]
    assert actions == [f"record the user {listed[-1]['name']}, in the groups admins"]
    assert "Record the users" in [play["name"] for play, _hosts in site_plays.running(cluster.groups, plan)]
    assert record_of(plan) == {user["name"]: user.get("groups", []) for user in listed}


def test_plan_checks_a_new_role_unless_a_manifest_may_bring_it(cluster, unchanged):
    listed = [JANE | {"bindings": [*JANE["bindings"], {"cluster_role": "veiw"}]}]
    role = {"apiVersion": "rbac.authorization.k8s.io/v1", "kind": "ClusterRole", "metadata": {"name": "veiw"}}
    alone = cluster.plan(cluster_users=listed)
    with_manifest = cluster.plan(cluster_users=listed, cluster_manifests=[{"name": "roles", "objects": [role]}])
    assert alone.values["users"]["checked_bindings"] == [{"user": "jane", "cluster_role": "veiw", "namespace": ""}]
    assert with_manifest.values["users"]["checked_bindings"] == unchanged.values["users"]["checked_bindings"] == []


def test_variable_of_the_role_for_kube_vip_or_keepalived_has_a_step(cluster):
    plan = cluster.plan(virtual_ip_image="example.com/kube-vip:v1.2.4")
    carriers = {change.subject for change in plan.changes if "the virtual IP" in change.action}
    assert carriers == set(cluster.groups["load_balancers"] or cluster.groups["control_plane"])

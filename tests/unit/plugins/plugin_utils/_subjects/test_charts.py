# SPDX-License-Identifier: GPL-3.0-or-later
"""Entries and presets become releases, and these become steps."""

from __future__ import annotations

import datetime
import json
from dataclasses import asdict, replace

import pytest

from ansible_collections.kubeadm.ha.plugins.module_utils._common import versions
from ansible_collections.kubeadm.ha.plugins.module_utils._helm.releases import Revision
from ansible_collections.kubeadm.ha.plugins.plugin_utils._frame import action
from ansible_collections.kubeadm.ha.plugins.plugin_utils._health import charts as health
from ansible_collections.kubeadm.ha.plugins.plugin_utils._health.finding import State
from ansible_collections.kubeadm.ha.plugins.plugin_utils._input import pod_network
from ansible_collections.kubeadm.ha.plugins.plugin_utils._input.charts import presets
from ansible_collections.kubeadm.ha.plugins.plugin_utils._input.charts.release import Release
from ansible_collections.kubeadm.ha.plugins.plugin_utils._state.observation import Observation
from ansible_collections.kubeadm.ha.plugins.plugin_utils._subjects.bundle import helm, manifests
from ansible_collections.kubeadm.ha.plugins.plugin_utils._subjects.charts import chart_steps as steps
from ansible_collections.kubeadm.ha.tests.unit.plugins.helpers.inventories import inventory

WEB = {"name": "web", "chart": "web", "repository": "https://charts.example.com", "version": "1.0.0"}
ALL = {"cluster_network": "cilium", "cluster_metrics_server": True, "cluster_metallb_addresses": ["192.0.2.100"]}


def releases(**variables):
    found = inventory(**variables)
    assert action.input_problems(found) == []
    return {one.name: one for one in found.charts}


def wanted(**variables):
    found = inventory(**variables)
    return action.wanted_of({"network_objects": [], "scope": found.scope}, found)


def cluster(network=None, **revisions):
    listed = {f"default/{name}": asdict(one) for name, one in revisions.items()}
    return Observation("cp1", "", api_answers=True, releases={"revisions": listed, "error": ""}, network=network or {})


@pytest.mark.parametrize(
    ("entries", "words"),
    [
        (["web"], "no name"),
        ([{**WEB, "vaules": {}}], "Did you mean values?"),
        ([{**WEB, "name": "Web"}], "lower-case"),
        ([{**WEB, "version": 1.1}], "one exact version"),
        ([{**WEB, "version": "^1.0.0"}], "one exact version"),
        ([{**WEB, "version": None}], "no version"),
        ([{**WEB, "repository": "https://me:geheim@example.com"}], "without a password"),
        ([{**WEB, "chart": "bitnami/web"}], "only the name"),
        ([{"name": "web", "chart": "--post-renderer=x"}], "a name, a path"),
        ([{**WEB, "values": "password: geheim"}], "a mapping"),
        ([{**WEB, "values": {"geheim": datetime.datetime.fromisoformat("2030-01-01T10:00")}}], "in quotes"),
        ([{**WEB, "timeout_seconds": "5m"}], "a whole number"),
        ([WEB, WEB], "two entries"),
        ([{"name": "metallb", "version": "0.16.1"}], "also set its variable"),
    ],
)
def test_wrong_entry_is_named_without_its_secrets(entries, words):
    (problem,) = action.input_problems(inventory(cluster_charts=entries))
    assert words in str(problem)
    assert "geheim" not in str(problem)


@pytest.mark.parametrize("text", ["192.0.2.9-192.0.2.1", "192.0.2.5/24", "192.0.2.1-fd00::1", "pool", 5])
def test_wrong_addresses_are_refused(text):
    assert [one.code for one in action.input_problems(inventory(cluster_metallb_addresses=[text]))] == [
        "InvalidVariable"
    ]


@pytest.mark.parametrize(
    ("pool", "found"),
    [("192.0.2.8/29", "the endpoint"), ("192.0.2.20-192.0.2.22", "w1"), ("10.96.0.0/24", "subnet"), ("fd00::/64", "")],
)
def test_pool_has_no_address_that_is_in_use(pool, found):
    problems = [*steps.pool_conflicts([pool], wanted(), {"w1": "192.0.2.22"})]
    assert [found in one.found for one in problems] == [True] * bool(found)


def test_network_comes_first_with_the_entries_before_it():
    assert [*releases(**ALL, cluster_charts=[WEB])] == ["cilium", "metallb", "metallb-pool", "metrics-server", "web"]
    entries = [{**WEB, "name": "crds"}, {"name": "cilium"}, WEB, {"name": "metallb", "state": "absent"}]
    assert [*releases(**ALL, cluster_charts=entries)] == [
        "crds",
        "cilium",
        "metrics-server",
        "web",
        "metallb-pool",
        "metallb",
    ]


def test_pod_network_is_never_uninstalled():
    (problem,) = action.input_problems(inventory(**ALL, cluster_charts=[{"name": "cilium", "state": "absent"}]))
    assert problem.code == "FixedSetting"


def test_manifests_replace_the_preset_and_an_entry_replaces_the_manifests():
    assert releases(cluster_network="cilium", cluster_network_manifests=["cilium.yml"]) == {}
    found = inventory(cluster_network="flannel", cluster_charts=[{**WEB, "name": "flannel"}])
    assert found.charts[0].is_network
    assert manifests.load(found.cluster, None) == ([], [])


def test_cilium_gets_the_families_and_the_endpoint():
    subnets = {
        "cluster_pod_subnet": "10.244.0.0/16,fd00:244::/56",
        "cluster_service_subnet": "10.96.0.0/12,fd00:96::/108",
    }
    values = releases(**ALL, **subnets)["cilium"].values
    assert values["ipv6"] == values["ipv4"] == {"enabled": True}
    assert "kubeProxyReplacement" not in values
    values = releases(**ALL, cluster_configuration={"proxy": {"disabled": True}})["cilium"].values
    assert (values["kubeProxyReplacement"], values["k8sServiceHost"], values["k8sServicePort"]) == (
        True,
        "192.0.2.10",
        6443,
    )


def test_entry_merges_with_its_preset():
    mirror = {"name": "cilium", "repository": "https://mirror.example.com", "values": {"operator": {"debug": True}}}
    found = releases(**ALL, cluster_charts=[mirror])["cilium"]
    assert found.values["operator"] == {"replicas": 2, "debug": True}
    assert (found.address, found.namespace) == ("https://mirror.example.com/cilium", "kube-system")
    assert found.checksum
    for change in ({"version": "1.20.3"}, {"chart": "cilium.tgz"}):
        found = releases(**ALL, cluster_charts=[{"name": "cilium", **change}])["cilium"]
        assert (found.checksum, found.follows) == ("", False)


def test_dead_host_changes_no_preset():
    assert inventory(dead=["w1"], **ALL).charts == inventory(**ALL).charts
    assert releases(groups={"control_plane": ["cp1"]}, **ALL)["metallb"].values["speaker"]["ignoreExcludeLB"]


def test_metrics_server_verifies_kubelets_unless_the_user_turns_their_certificates_off():
    assert "kubelet certificates" in inventory(**ALL).profile.on
    assert "args" not in releases(**ALL)["metrics-server"].values
    assert releases(**ALL, cluster_kubelet_certificates=False)["metrics-server"].values["args"] == [
        "--kubelet-insecure-tls"
    ]


def test_upgrade_of_kubernetes_changes_no_preset_and_warns():
    before, after = (releases(**ALL, cluster_kubernetes_version=one)["cilium"] for one in ("1.34.3", "1.35.0"))
    assert before.version != after.version
    assert steps.kept([after], {before.key: Revision(1, "deployed", 0, before.version)}) == [before]
    assert presets.unsupported(before, before.version, versions.parse("1.34.9")) == []
    (warning,) = presets.unsupported(after, before.version, versions.parse("1.35.0"))
    assert f"version: {after.version}" in warning.action


def test_upgrade_of_kubernetes_keeps_the_release_of_calico():
    newer = inventory(cluster_network="calico", cluster_kubernetes_version="1.36.2").cluster
    kept = pod_network.kept_for(newer, {"release": "v3.31.7"})
    assert "v3.31.7" in pod_network.sources("calico", (), kept)[0].place
    assert "v3.32.1/manifests" in pod_network.outdated(newer, {"release": "v3.31.7"})[0].action
    assert pod_network.outdated(newer, {"release": "v3.32.1"}) == []
    assert pod_network.kept_for({**newer, "cluster_network_manifests": ["calico.yaml"]}, {"release": "v3.31.7"}) == ""


@pytest.mark.parametrize(
    ("state", "last", "actions"),
    [
        ("present", None, ["install"]),
        ("present", Revision(1, "uninstalled", 0, "1.0.0", "same"), ["install"]),
        ("present", Revision(1, "deployed", 0, "1.0.0", "same"), []),
        ("present", Revision(1, "deployed", 0, "1.0.0", "other"), ["upgrade"]),
        *(("present", Revision(2, one, 0, "1.0.0", "same"), ["repair"]) for one in ("failed", "pending-install")),
        ("absent", Revision(1, "uninstalling", 0), ["uninstall"]),
        ("absent", None, []),
    ],
)
def test_step_follows_from_the_last_revision(state, last, actions):
    found = steps.installed(cluster(other=Revision(1, "failed", 0), **({"web": last} if last else {})))
    assert [
        one.action for one in steps.decide([Release(**WEB, state=state)], {"default/web": "same"}, found)
    ] == actions


def test_network_from_manifests_becomes_a_release_only_on_request():
    source, release = cluster({"objects": ["DaemonSet.apps kube-system/cilium"]}), Release("cilium", is_network=True)
    assert [one.code for one in steps.errors([steps.Step(release, "install", "")], source)] == ["FixedSetting"]
    assert [*steps.errors([steps.Step(replace(release, adopt=True), "install", "")], source)] == []


def test_entry_with_another_namespace_gets_a_warning():
    (warning,) = steps.namesakes([Release("web", "shop", state="absent")], {"default/web": Revision(1, "deployed", 0)})
    assert "default/web" in warning.found


def test_pool_goes_with_metallb_also_without_its_variable():
    found = releases(cluster_network_policy=False, cluster_charts=[{"name": "metallb", "state": "absent"}]).values()
    assert [(one.key, one.state) for one in found] == [
        (f"metallb-system/metallb{end}", "absent") for end in ("-pool", "")
    ]


def test_digest_changes_with_the_values_and_the_chart(tmp_path):
    web, local = Release(**WEB, values={"a": 1, "b": 2}), Release("web", chart=str(tmp_path))
    assert helm.digest(web) == helm.digest(replace(web, values={"b": 2, "a": 1}))
    for checksum in ("", f"sha256:{'0' * 64}"):  # only a checksum shows that a mirror has the same chart
        mirrors = {
            helm.digest(replace(web, repository=f"https://{one}.example.com", checksum=checksum)) for one in "ab"
        }
        assert len(mirrors) == (1 if checksum else 2)
    found = {helm.digest(one) for one in (web, replace(web, version="1.0.1"), replace(web, values={"a": 1}))}
    for text in ("name: one", "name: two"):
        (tmp_path / "Chart.yaml").write_text(text)
        found.add(helm.digest(local))
    assert len(found) == 5


@pytest.mark.parametrize(
    ("revisions", "statuses"),
    [
        ({"web": Revision(1, "deployed", 0)}, ["pass"]),
        ({}, ["warn"]),
        ({"web": Revision(2, "failed", 0), "foreign": Revision(1, "failed", 0)}, ["fail", "warn"]),
        ({"web": Revision(2, "pending-upgrade", 10)}, ["warn"]),
        ({"web": Revision(2, "pending-upgrade", 1000)}, ["fail"]),
    ],
)
def test_health_reports_releases(revisions, statuses):
    state = State(wanted(cluster_charts=[WEB]), {"cp1": cluster(**revisions)})
    assert [one.status for one in health.releases(state)] == statuses


def test_first_container_of_cilium_marks_no_requests_and_users_keep_their_environment():
    own = {"name": "OWN", "value": "1"}
    release = releases(**ALL | {"cluster_charts": [{"name": "cilium", "values": {"extraEnv": [own]}}]})["cilium"]
    unmarked = {"name": "CILIUM_ENABLE_K8S_HOST_FIREWALL_BYPASS", "value": "false"}
    assert json.loads(release.for_helm)["extraEnv"] == [unmarked, own]


def test_cilium_restarts_its_pods_and_maps_ports_from_its_next_change_on():
    release = releases(**ALL)["cilium"]
    values = json.loads(release.for_helm)
    assert values["rollOutCiliumPods"] is values["operator"]["rollOutPods"] is values["envoy"]["rollOutPods"] is True
    assert values["cni"] == {"binPath": "/opt/cni/bin", "chainingMode": "portmap"}
    assert helm.digest(release) == "796aa7e193604baa"  # that of installed releases
    assert "portmap" not in releases(**ALL, cluster_kubeadm_skip_phases=["addon/kube-proxy"])["cilium"].for_helm

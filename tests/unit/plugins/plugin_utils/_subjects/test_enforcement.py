# SPDX-License-Identifier: GPL-3.0-or-later
"""Which clusters have kube-router without any variable."""

import json
from dataclasses import asdict, replace

import pytest
import yaml

from ansible_collections.kubeadm.ha.plugins.module_utils._facts.preparation import INTERRUPTED
from ansible_collections.kubeadm.ha.plugins.module_utils._helm.releases import Revision
from ansible_collections.kubeadm.ha.plugins.plugin_utils._frame import action
from ansible_collections.kubeadm.ha.plugins.plugin_utils._health import preset_checks
from ansible_collections.kubeadm.ha.plugins.plugin_utils._health.finding import State
from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations.site import (
    build,
    charts_and_images,
    default_enforcer,
)
from ansible_collections.kubeadm.ha.plugins.plugin_utils._state.observation import Observation
from ansible_collections.kubeadm.ha.plugins.plugin_utils._subjects.bundle import helm
from ansible_collections.kubeadm.ha.plugins.plugin_utils._subjects.charts import preset_conflicts
from ansible_collections.kubeadm.ha.tests.unit.plugins.helpers.inventories import inventory

KEY = "kube-system/kube-router"
VALUES = ["extraArgs", "ipv4", "ipv6", "nodePorts", "serviceSubnets"]
NEW = Observation("cp1", "192.0.2.11")
RUNNING = replace(NEW, api_answers=True, nodes={"cp1": {}}, network={"network": "bridge", "ignored_policies": []})
DORMANT = replace(RUNNING, network={"network": "bridge", "ignored_policies": ["shop/closed"]})


def installed(value_names=tuple(VALUES), status="deployed"):
    revisions = {KEY: asdict(Revision(1, status, 0, "1.0.0", ""))}
    releases = {"revisions": revisions, "add_ons": {KEY: {"value_names": list(value_names)}}}
    return replace(RUNNING, network={"network": "bridge"}, releases=releases)


def begun(cluster):
    return replace(cluster, network={**cluster.network, "built_with_enforcer": True})


def planned(cluster, *, recovers=False, **variables):
    found = inventory(**variables)
    assert action.input_problems(found) == []
    wanted = action.wanted_of({"network_objects": [], "scope": found.scope}, found)
    wanted = replace(wanted, details=replace(wanted.details, recovers=recovers))
    return default_enforcer.for_site(found, wanted, {"cp1": cluster})


@pytest.mark.parametrize("network", ["bridge", "flannel"])
def test_new_cluster_gets_it(network):
    wanted = planned(NEW, cluster_network=network)
    assert [release.key for release in wanted.charts] == [KEY]
    assert default_enforcer.is_recorded(wanted, {"cp1": NEW})


def test_it_follows_the_charts_that_nodes_need_and_precedes_the_others():
    chart = {"chart": "oci://example.com/a", "version": "1.0.0"}
    entries = [{"name": "web", **chart}, {"name": "cloud", "early": True, **chart}]
    assert [one.name for one in planned(NEW, cluster_charts=entries).charts] == ["cloud", "kube-router", "web"]


@pytest.mark.parametrize(
    ("variables", "gap"),
    [
        ({"cluster_network_policy": False}, "ignores NetworkPolicy objects"),
        ({"cluster_kubernetes_version": "1.20.3"}, "needs Kubernetes 1.21"),
        ({"cluster_kubeadm_skip_phases": ["addon/kube-proxy"]}, "needs kube-proxy"),
        ({"cluster_network": "none"}, "only if your own network enforces them"),
    ],
)
def test_plan_names_the_gap_and_does_not_refuse(variables, gap):
    wanted = planned(NEW, **variables)
    assert wanted.charts == ()
    assert not default_enforcer.is_recorded(wanted, {"cp1": NEW})
    assert gap in "".join(preset_conflicts.network_lines(wanted, {}))


@pytest.mark.parametrize(
    ("cluster", "has_it"),
    [
        pytest.param(RUNNING, False, id="earlier release"),
        pytest.param(replace(RUNNING, network={}), False, id="takeover"),
        pytest.param(replace(RUNNING, network={}, preparation={"differences": [INTERRUPTED]}), True, id="after init"),
        pytest.param(begun(RUNNING), True, id="before the charts"),
        pytest.param(begun(DORMANT), False, id="dormant policies"),
        pytest.param(installed(), True, id="installed"),
        pytest.param(installed(status="failed"), True, id="failed"),
        pytest.param(installed([*VALUES, "image"]), False, id="values that the inventory lacks"),
    ],
)
def test_running_cluster_keeps_what_it_has_and_a_first_run_continues(cluster, has_it):
    assert [release.state for release in planned(cluster).charts] == ["present"] * has_it


@pytest.mark.parametrize(("cluster", "has_it"), [(NEW, False), (begun(RUNNING), False), (installed(), True)])
def test_repair_installs_nothing_new(cluster, has_it):
    assert bool(planned(cluster, recovers=True).charts) is has_it


def test_entry_changes_its_values_but_a_release_of_the_user_with_that_name_stays_apart():
    (release,) = planned(NEW, cluster_charts=[{"name": "kube-router", "values": {"image": "a"}}]).charts
    assert (release.key, release.values["image"]) == (KEY, "a")
    own = {"name": "kube-router", "chart": "oci://example.com/a", "version": "1.0.0"}
    assert [(one.key, one.values) for one in planned(NEW, cluster_charts=[own]).charts] == [("default/kube-router", {})]


@pytest.mark.parametrize(
    ("network", "own", "flags"),
    [
        ("bridge", {}, ["--netpol-default-deny"]),
        ("bridge", {"extraArgs": ["-v=2"]}, ["--netpol-default-deny", "-v=2"]),
        ("flannel", {"extraArgs": ["-v=2"]}, ["-v=2"]),
    ],
)
def test_new_pods_wait_for_their_rules_also_beside_flags_of_the_user(network, own, flags):
    (release,) = planned(NEW, cluster_network=network, cluster_charts=[{"name": "kube-router", "values": own}]).charts
    for given in (release, replace(release, texts=(json.dumps(own),))):
        *_earlier, last = yaml.safe_load_all(given.for_helm)
        assert last["extraArgs"] == flags
    assert helm.digest(release) == helm.digest(replace(release, defaults={}))  # site.yml restarts no running one


def test_new_cluster_without_helm_is_refused_with_the_reason(tmp_path, monkeypatch):
    monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path))
    variables = {"cluster_helm_url": tmp_path.as_uri()}
    wanted, plan = planned(NEW, **variables), build.Plan(api_host="cp1")
    (error,) = charts_and_images.of_site(inventory(**variables), wanted, {"cp1": NEW}, plan, repairs=False).errors
    assert "cluster_network_policy" in error.action


def test_bundle_of_an_earlier_release_still_builds_a_cluster(tmp_path):
    (tmp_path / "index.json").write_text(json.dumps({"format": 1, "files": {}}))
    wanted = planned(NEW, cluster_bundle=str(tmp_path))
    assert wanted.charts == ()
    assert ["leaves out kube-router" in warning.action for warning in wanted.details.warnings] == [True]


@pytest.mark.parametrize(
    ("cluster", "value", "statuses"),
    [(DORMANT, None, ["fail"]), (DORMANT, True, ["fail"]), (DORMANT, False, []), (RUNNING, None, [])],
)
def test_ignored_policies_fail_the_report_unless_they_are_turned_off(cluster, value, statuses):
    state = State(planned(cluster, cluster_network_policy=value), {"cp1": cluster})
    assert [finding.status for finding in preset_checks.ignored_policies(state)] == statuses

# SPDX-License-Identifier: GPL-3.0-or-later
"""What site.yml and upgrade.yml give to kubelets: defaults, flags, patches, and swap."""

import json
from dataclasses import replace

import pytest
import yaml

from ansible_collections.kubeadm.ha.plugins.module_utils._common import versions
from ansible_collections.kubeadm.ha.plugins.module_utils._inspection.patch_files import describe
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm import patches
from ansible_collections.kubeadm.ha.plugins.plugin_utils._health import drift
from ansible_collections.kubeadm.ha.plugins.plugin_utils._health.finding import State
from ansible_collections.kubeadm.ha.plugins.plugin_utils._input.wanted import Details
from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations.site import kubelet_steps, site
from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations.upgrade import upgrade
from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations.upgrade.protections import kubelets as protection
from ansible_collections.kubeadm.ha.plugins.plugin_utils._state.observation import Observation
from ansible_collections.kubeadm.ha.plugins.plugin_utils._subjects.control_plane import (
    additions,
    kubelet_defaults,
    kubelet_patches,
    settings,
)
from ansible_collections.kubeadm.ha.plugins.plugin_utils._subjects.control_plane.kubelets import Decision
from ansible_collections.kubeadm.ha.tests.unit.plugins.helpers.simulated_cluster import SimulatedCluster

VERSION = versions.parse("1.34.3")
OF_KUBEADM = {"kind": "KubeletConfiguration", "shutdownGracePeriod": "0s", "shutdownGracePeriodCriticalPods": "0s"}
RESERVED = {"systemReserved": {"memory": "768Mi", "pid": "1000"}}
SHUTDOWN = {"shutdownGracePeriod": "45s", "shutdownGracePeriodCriticalPods": "15s"}
DEFAULTS = RESERVED | SHUTDOWN
MACHINE = {"memory_mb": 8300, "services": ["systemd-logind"]}
GIB = 1 << 30


def inventory(shared=None, own=None, files=None, flags=(), **more):
    return Details(
        applied={**Details().applied, "cluster_kubelet_configuration": shared or {}},
        kubelets={"w1": own} if own else {},
        patches={"w1": files or {}},
        kubelet_flags={"w1": list(flags)},
        **more,
    )


def node(defaults=None, fields=None, flags="", files=None, **kubelet):
    kubelet |= {"configuration": yaml.safe_dump(OF_KUBEADM | (defaults or {}) | (fields or {}))}
    kubelet |= {"flags": f'KUBELET_KUBEADM_ARGS="--node-ip=192.0.2.1 {flags}"\n'}
    if defaults is not None:
        kubelet |= {"defaults": json.dumps(defaults), "patched": list(defaults)}
    described = {
        name: {**describe(name, patches.text_of(content).encode()), "sets": list(content)}
        for name, content in (files or {}).items()
    }
    return Observation("w1", "", has_run=True, machine=MACHINE, kubelet=kubelet, patch_files=described)


def new_cluster(details, version=VERSION):
    """Return the options for w1, and the lines of the plan."""
    cluster = SimulatedCluster(1, 1)
    wanted = replace(cluster.wanted(details=details), version=version)
    plan = site.make(wanted, cluster.looks())
    looks = {host: replace(look, machine=MACHINE) for host, look in cluster.looks().items()}
    plan.kubelets = kubelet_steps.decide(site.checks.Run(wanted, looks, plan, 0.0, (), False))
    return kubelet_steps.result(plan, "w1"), "\n".join(plan.kubelets.lines())


def run_site(details, running, **more):
    added = additions.decide(details, {"w1": running})
    recorded = {"kubelet": yaml.safe_dump(OF_KUBEADM)}
    made = settings.decide(
        details.applied,
        VERSION,
        recorded,
        {"w1": running},
        details.patches,
        [],
        of_nodes=details.kubelets,
        added=added,
        **more,
    )
    made.refusals += added.errors
    return made


def configuration(made):
    return yaml.safe_load(made.kubelets["w1"])


def observed(running, details=None, kubelet="v1.33.4"):
    nodes = {"w1": {"ready": True, "kubelet": kubelet}}
    source = Observation("cp1", "", api_answers=True, nodes=nodes, settings={"kubelet": yaml.safe_dump(OF_KUBEADM)})
    wanted = replace(SimulatedCluster(1, 1).wanted(details=details or inventory()), version=VERSION)
    return State(wanted, {"cp1": source, "w1": running})


def run_upgrade(running, details=None, kubelet="v1.33.4"):
    """Return the options for w1, and the reasons to leave something out."""
    made = upgrade.Upgrade(names={"w1": "w1"}, kubelets={} if kubelet == f"v{VERSION}" else {"w1": kubelet})
    offers = list(protection.offers(observed(running, details, kubelet), made, made.kubelets))
    options = next((offer.options["w1"] for offer in offers if offer.options), {})
    return options, [f"{offer.title}: {offer.obstacle}" for offer in offers if offer.obstacle]


@pytest.mark.parametrize(
    ("details", "expected"),
    [
        (inventory(), DEFAULTS),
        (inventory({"systemReserved": {"cpu": "1"}}), DEFAULTS),
        (inventory({"kubeReserved": {"memory": "1Gi"}}), {"systemReserved": {"pid": "1000"}} | SHUTDOWN),
        (inventory(own={"systemReserved": {"memory": "0", "pid": "0"}}), SHUTDOWN),
        (inventory(flags=[("system-reserved", "cpu=1")]), SHUTDOWN),
        (inventory({"memoryManagerPolicy": "Static"}), SHUTDOWN),
        (inventory({"shutdownGracePeriod": "0s"}), RESERVED),
        (inventory(files={"kubeletconfiguration.yaml": "shutdownGracePeriod: 10s"}), RESERVED),
        (inventory({"featureGates": {"GracefulNodeShutdown": False}}), RESERVED),
        (inventory(flags=[("feature-gates", "A=true,AllBeta=false")]), RESERVED),
    ],
)
def test_new_node_gets_what_the_user_leaves_open(details, expected):
    assert new_cluster(details)[0]["kubelet_defaults"] == expected


def test_old_version_is_a_named_gap():
    options, lines = new_cluster(inventory(), versions.parse("1.24.17"))
    assert "kubelet_defaults" not in options
    assert "no reservations and no orderly shutdown before Kubernetes 1.25 (cp1, w1)" in lines


def test_larger_host_reserves_more_and_never_over_a_quarter():
    sizes = [1 << power for power in range(11)]
    hosts = (Observation("", "", machine={"memory_mb": size * 1040}) for size in sizes)
    reserved = [int(kubelet_defaults.reservations(host)["memory"].removesuffix("Mi")) for host in hosts]
    assert reserved == sorted(reserved)
    assert all(0 < amount <= size * 256 for amount, size in zip(reserved, sizes))


@pytest.mark.parametrize("running", [node(), node(DEFAULTS), node(SHUTDOWN | {"systemReserved": {"pid": "1000"}})])
def test_site_leaves_a_running_kubelet_alone(running):
    assert run_site(inventory(), running).kubelets == {}


def test_off_value_replaces_both_times_and_the_defaults_return_without_it():
    made = run_site(inventory({"shutdownGracePeriod": "0s"}), node(DEFAULTS))
    assert configuration(made) == {"kind": "KubeletConfiguration", "shutdownGracePeriod": "0s"} | RESERVED
    assert made.kubelet_defaults == {"w1": RESERVED}
    assert configuration(run_site(inventory(), node(RESERVED))) == OF_KUBEADM | DEFAULTS
    assert run_site(inventory(), node(RESERVED), repairs=True).kubelets == {}


@pytest.mark.parametrize(("free", "expected"), [(GIB, RESERVED["systemReserved"]), (1, {"pid": "1000"})])
def test_memory_returns_if_there_is_room(free, expected):
    own = {"systemReserved": {"memory": "0", "pid": "1000"}}
    running = node(SHUTDOWN | {"systemReserved": {"pid": "1000"}}, own, unrequested_memory=free)
    made = run_site(inventory(), running, removed=settings.Removed(kubelet=["systemReserved.memory"]))
    assert configuration(made)["systemReserved"] == expected


def test_default_that_was_changed_by_hand_stays_and_an_upgrade_names_it():
    running = node(DEFAULTS, {"systemReserved": {"memory": "3Gi", "pid": "1000"}})
    assert run_site(inventory(), running).kubelets["w1"] == running.kubelet["configuration"]
    found = [finding.problem.subject for finding in drift.kubelets_by_hand(observed(running))]
    assert found == ["kubelet systemReserved.memory"]
    assert [finding.status for finding in drift.kubelets_by_hand(observed(node(DEFAULTS)))] == ["pass"]


def test_upgrade_brings_the_defaults_with_the_new_kubelet():
    assert run_upgrade(node(unrequested_memory=GIB)) == ({"defaults": DEFAULTS}, [])
    assert run_upgrade(node(DEFAULTS)) == ({}, [])


def test_upgrade_restarts_a_kubelet_that_keeps_its_version():
    options, _reasons = run_upgrade(node(fields={"maxPods": 7}, unrequested_memory=GIB), kubelet=f"v{VERSION}")
    assert yaml.safe_load(options["configuration"]) == OF_KUBEADM | DEFAULTS | {"maxPods": 7}


@pytest.mark.parametrize(
    ("running", "expected", "reason"),
    [
        (node(unrequested_memory=GIB // 8), SHUTDOWN | {"systemReserved": {"pid": "1000"}}, "leave 128Mi of the 768Mi"),
        (node(), SHUTDOWN | {"systemReserved": {"pid": "1000"}}, "unknown"),
        (node(fields={"memoryManagerPolicy": "Static"}, unrequested_memory=GIB), SHUTDOWN, "memory manager"),
        (node(values={"feature-gates": "GracefulNodeShutdown=false"}, unrequested_memory=GIB), RESERVED, "gate"),
    ],
)
def test_upgrade_leaves_out_and_names_what_does_not_fit(running, expected, reason):
    options, (named,) = run_upgrade(running)
    assert options == {"defaults": expected}
    assert "on w1" in named
    assert reason in named


def test_upgrade_respects_off_values_that_wait_for_site():
    off = inventory({"shutdownGracePeriod": "0s", "systemReserved": {"memory": "0", "pid": "0"}})
    assert run_upgrade(node(unrequested_memory=GIB), off) == ({}, [])


@pytest.mark.parametrize(("present", "line"), [("", "none → 50 (w1)"), ("--max-pods=7", "7 → 50 (w1)")])
def test_new_or_changed_flag_is_applied(present, line):
    made = run_site(inventory(flags=[("max-pods", "50")]), node(flags=present))
    assert (made.lines(), list(made.kubelets)) == ([f"kubelet --max-pods: {line}"], ["w1"])


@pytest.mark.parametrize("running", [node(flags="--root-dir=/data"), node(values={"root-dir": "/data"})])
def test_flag_that_the_kubelet_has_changes_nothing(running):
    made = run_site(inventory(flags=[("root-dir", "/data")]), running)
    assert (made.kubelets, made.refusals) == ({}, [])


@pytest.mark.parametrize("flag", ["root-dir", "cloud-provider", "node-ip", "register-with-taints"])
def test_flag_that_a_running_kubelet_cannot_change_is_refused(flag):
    made = run_site(inventory(flags=[(flag, "other")]), node())
    assert [(problem.subject, problem.code) for problem in made.refusals] == [(f"kubelet --{flag}", "FixedSetting")]


def test_first_control_plane_takes_the_flags_for_init():
    details = inventory(flags=[("max-pods", "50"), ("v", "2")], init_kubelet_flags={"w1": [("max-pods", "40")]})
    added = additions.decide(details, {"w1": node(initialised=True)})
    assert added.kubelet_flags == {"w1": [("max-pods", "40")]}
    assert list(added.lines()) == ["Not for w1: kubelet --v, which cluster_init_configuration lacks"]


def test_changed_patch_sets_its_fields_and_takes_the_former_ones_back():
    former = {"maxPods": 7, "podsPerCore": 3}
    running = node(fields=former | {"by": "hand"}, files={"kubeletconfiguration.yaml": former})
    made = run_site(inventory(files={"kubeletconfiguration.yaml": "maxPods: 9"}), running)
    assert configuration(made) == OF_KUBEADM | {"maxPods": 9, "by": "hand"}
    assert made.lines()[0] == "patch kubeletconfiguration.yaml: another content → applied (w1)"
    assert run_site(inventory(files={"kubeletconfiguration.yaml": former}), running).kubelets == {}


@pytest.mark.parametrize(
    "files",
    [
        {"kubeletconfiguration+json.yaml": [{"op": "remove", "path": "/maxPods"}]},
        {"kubeletconfiguration.yaml": {"maxPods": 7, "staticPodURLHeader": {"token": ["hunter22"]}}},
        {"kubeletconfiguration-swap.yaml": {"maxPods": 7}},
    ],
)
def test_patch_that_cannot_be_applied_is_refused(files):
    running = node(files={"kubeletconfiguration-swap.yaml": {"failSwapOn": False}})
    (problem,) = run_site(inventory(files=files), running).refusals
    assert problem.subject == f"cluster_patches[{next(iter(files))}]"
    assert "hunter22" not in str(problem)


def test_patches_apply_in_the_order_of_their_names():
    files = {
        "kubeletconfiguration2+json.json": '[{"op": "add", "path": "/dns/-", "value": "b"}, '
        '{"op": "move", "from": "/hard/a~1b", "path": "/hard/c"}]',
        "kubeletconfiguration1.yaml": "dns: [a]\ngone: null\n---\nhard: {a/b: 1}\nsoft: {$patch: replace, y2: 2}",
        "etcd.yaml": {"spec": {}},
    }
    result = kubelet_patches.applied({"dns": ["z"], "gone": 1, "hard": {"d": 2}, "soft": {"x": 1}}, files)
    assert result == {"dns": ["a", "b"], "hard": {"c": 1, "d": 2}, "soft": {"y2": 2}}


@pytest.mark.parametrize(
    ("details", "expected"),
    [
        (inventory(), False),
        (inventory({"failSwapOn": False}), True),
        (inventory({"failSwapOn": False}, own={"failSwapOn": True}), False),
        (inventory(own={"failSwapOn": False}), True),
        (inventory(files={"kubeletconfiguration.yaml": "failSwapOn: false"}), True),
        (inventory(flags=[("fail-swap-on", "false")]), True),
    ],
)
def test_swap_stays_if_the_kubelet_allows_it(details, expected):
    assert new_cluster(details)[0].get("allows_swap", False) is expected


def test_plan_promises_no_delay_of_a_shutdown_without_logind():
    decision = Decision({"w1": DEFAULTS, "w2": DEFAULTS}, without_logind={"w2"})
    assert decision.lines() == [
        "Kubelets reserve 768Mi of memory and 1000 process IDs, and delay a shutdown by up to 45s (w1)",
        "Kubelets reserve 768Mi of memory and 1000 process IDs (w2)",
    ]

# SPDX-License-Identifier: GPL-3.0-or-later
"""The first run on a cluster that kubeadm.ha did not create."""

from __future__ import annotations

import dataclasses
from typing import Any

import pytest

from ansible_collections.kubeadm.ha.plugins.module_utils._pki import files as pki
from ansible_collections.kubeadm.ha.plugins.plugin_utils._input import installation
from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations.site import build, site
from ansible_collections.kubeadm.ha.plugins.plugin_utils._subjects.hosts import machine_checks
from ansible_collections.kubeadm.ha.tests.unit.plugins.helpers.simulated_cluster import SimulatedCluster

PREPARED = {"differences": [], "plan": []}
PACKAGED = {"path": "/usr/lib/systemd/system/kubelet.service", "own": [], "reads_flags": True}
BY_HAND = {"path": "/etc/systemd/system/kubelet.service", "own": [], "reads_flags": True}
KUBESPRAY = {"path": "/etc/systemd/system/kubelet.service", "own": [], "reads_flags": False}


def plan(
    method: str = "existing", network: str = "none", etcd: dict[str, Any] | None = None, **host: Any
) -> tuple[build.Wanted, build.Plan]:
    """The plan of a cluster with one control plane and one worker, each with these facts."""
    cluster = SimulatedCluster(1, 1).converge()
    looks = {name: look and dataclasses.replace(look, **host) for name, look in cluster.looks().items()}
    methods = dict.fromkeys(looks, installation.Installation(method))
    external = {"external_etcd": True, "foreign_etcd": etcd} if etcd else {}
    wanted = cluster.wanted(installations=methods, network=network, **external)
    return wanted, site.make(wanted, looks)


def kubelet(folder: str) -> dict[str, dict[str, Any]]:
    return {"kubelet": {"path": f"{folder}/kubelet", "version": "1.20.2", "output": "v1.20.2", "held": False}}


def refused(made: build.Plan) -> set[tuple[str, str]]:
    return {(problem.code, problem.found) for problem in made.refusals}


def test_plan_names_the_nodes_only_before_a_run_has_prepared_them() -> None:
    wanted, made = plan(kubelet_unit=PACKAGED)
    assert (made.taken_over, made.refusals) == (["cp1", "w1"], [])
    assert "takes over nodes that kubeadm.ha did not create: cp1, w1\n" in site.text(wanted, made)
    wanted, made = plan(kubelet_unit=PACKAGED, preparation=PREPARED)
    assert made.taken_over == []
    assert "takes over" not in site.text(wanted, made)


def test_new_hosts_are_not_taken_over() -> None:
    cluster = SimulatedCluster(1, 1)
    assert site.make(cluster.wanted(), cluster.looks()).taken_over == []


@pytest.mark.parametrize(
    ("method", "folder", "codes"),
    [
        ("packages", "/usr/bin", set()),
        ("binaries", "/usr/local/bin", set()),
        ("existing", "/usr/bin", set()),
        ("binaries", "/usr/bin", {"DuplicateProgram"}),
    ],
)
def test_installation_method_must_be_that_of_the_nodes(method: str, folder: str, codes: set[str]) -> None:
    _wanted, made = plan(method, programs=kubelet(folder), kubelet_unit=PACKAGED)
    assert {problem.code for problem in made.refusals} == codes


def test_plan_warns_before_it_replaces_a_unit() -> None:
    _wanted, made = plan("binaries", programs=kubelet("/usr/local/bin"), kubelet_unit=BY_HAND)
    warned = {(one.host, one.found) for one in made.warnings if one.code == "KubeletUnit"}
    assert warned == {("cluster", BY_HAND["path"])}  # one warning for all hosts
    _wanted, made = plan("existing", programs=kubelet("/usr/local/bin"), kubelet_unit=BY_HAND)
    assert not [one for one in made.warnings if one.code == "KubeletUnit"]


def test_unit_with_flags_is_not_replaced() -> None:
    """Without its --node-ip, a host behind NAT would register the same address as others."""
    unit = {**BY_HAND, "flags": ["node-ip"]}
    _wanted, made = plan("binaries", programs=kubelet("/usr/local/bin"), kubelet_unit=unit)
    assert refused(made) == {("KubeletUnit", "--node-ip in the unit")}
    _wanted, made = plan("existing", programs=kubelet("/usr/local/bin"), kubelet_unit=unit)
    assert refused(made) == set()


@pytest.mark.parametrize("method", installation.METHODS)
def test_kubelets_with_files_of_another_tool_are_refused(method: str) -> None:
    _wanted, made = plan(method, programs=kubelet("/usr/local/bin"), kubelet_unit=KUBESPRAY)
    assert {("KubeletUnit", f"{KUBESPRAY['path']} without kubeadm's flags")} <= refused(made)


@pytest.mark.parametrize(
    ("network", "found", "accepted"),
    [
        ("none", ("10-calico.conflist",), True),
        ("calico", ("10-calico.conflist", "87-podman-bridge.conflist"), True),
        ("manifest", ("10-weave.conflist",), True),
        ("bridge", ("10-bridge.conflist",), True),
        ("bridge", (), True),
        ("bridge", ("10-calico.conflist",), False),
        ("flannel", ("05-cilium.conflist",), False),
    ],
)
def test_running_pod_network_is_not_replaced(
    network: str, found: tuple[str, ...], accepted: bool, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(machine_checks, "check_clocks", lambda *_: [])
    _wanted, made = plan(network=network, kubelet_unit=PACKAGED, machine={"cni": found})
    assert refused(made) == (set() if accepted else {("CNIConfiguration", found[0])})


def test_external_etcd_of_the_cluster_is_kept() -> None:
    """Such as services on the control planes, with certificates outside of kubeadm's folder."""
    files = {name: f"/etc/ssl/etcd/ssl/{name}" for name in pki.ETCD_CLIENT_FIELDS}
    endpoints = ["https://10.0.1.1:2379"]
    found = {
        "members": (),
        "etcd_record": {"topology": "external", "endpoints": endpoints, "files": files},
        "etcd_servers": tuple(endpoints),
    }
    _wanted, made = plan(etcd={"endpoints": endpoints, **files}, **found)
    assert (made.refusals, made.taken_over) == ([], ["cp1", "w1"])
    assert not any(step.follows for step in made.steps.values())
    _wanted, made = plan(**found)
    assert refused(made) == {("FixedSetting", "stacked")}

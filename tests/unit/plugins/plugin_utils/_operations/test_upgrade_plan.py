# SPDX-License-Identifier: GPL-3.0-or-later
"""The steps that a user approves for an upgrade, and the hosts that its plays get."""

from dataclasses import replace

import pytest

from ansible_collections.kubeadm.ha.plugins.module_utils._common import versions
from ansible_collections.kubeadm.ha.plugins.plugin_utils._frame import approval
from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations.upgrade import upgrade
from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations.upgrade.plan import plan
from ansible_collections.kubeadm.ha.tests.unit.plugins.helpers.upgrade_requests import request
from ansible_collections.kubeadm.ha.tests.unit.plugins.plugin_utils._operations.test_upgrade import (
    NEWEST,
    Cluster,
    member,
    with_coredns,
)


def request_for(cluster, target, releases=NEWEST):
    return request(cluster.wanted(versions.parse(target)), cluster.looks(), upgrade.Ask(releases))


def hosts_of(result, group):
    return [host for host, groups in result.groups.items() if group in groups]


def test_check_mode_has_the_same_steps_and_gives_no_play_a_host():
    asked = request_for(Cluster.of("1.34.3", workers=1), "1.36.2")
    applied, checked = plan(asked, check_mode=False), plan(asked, check_mode=True)
    assert approval.lines(applied.changes) == [
        "Step for cp1: take a snapshot of etcd, unless this upgrade has one",
        "Step for cp1, cp2, cp3: upgrade the control plane to 1.35.9",
        "Step for kube-proxy: install the release for Kubernetes 1.35.9",
        "Step for cp1, cp2, cp3: upgrade the control plane to 1.36.2",
        "Step for kube-proxy: install the release for Kubernetes 1.36.2",
        "Step for cp1, cp2, cp3, w1: drain the node, update the container runtime's configuration, "
        "with a restart if it changes, and upgrade the kubelet from v1.34.3",
        "Step for cp1, cp2, cp3: restart the pods that still use former certificates",
    ]
    assert hosts_of(applied, "upgrade_round_2") == ["cp1", "cp2", "cp3"]
    assert len(hosts_of(applied, "upgrade_snapshot")) == 1
    assert (checked.changes, checked.groups) == (applied.changes, {})


@pytest.mark.parametrize(
    ("present", "has_bundle", "hosts"),
    [("1.35.1", False, ["cp1", "cp2", "cp3", "w1"]), ("1.35.1", True, []), ("1.36.2", False, [])],
)
def test_hosts_that_pull_images_have_a_step(present, has_bundle, hosts):
    cluster = Cluster.of(present, workers=1)
    running = {part: {} for part in ("missing", "patched", "arguments", "mounts", "names")}
    running["image"] = f"registry.example.com/kube-apiserver:v{present}"
    seen = {host: replace(look, control_plane=running) for host, look in cluster.looks().items()}
    asked = request(cluster.wanted(versions.parse("1.36.2")), seen, upgrade.Ask(NEWEST))
    result = plan(replace(asked, has_bundle=has_bundle), check_mode=False)
    assert not result.refusals
    assert [change.subject for change in result.changes if change.action == "pull the new images"] == hosts
    assert bool(result.changes) == (present != "1.36.2")


@pytest.mark.parametrize(
    ("folder", "add_ons"), [("pki", ["CoreDNS", "kube-proxy"]), ("ssl", ["kube-proxy"])], ids=["kubeadm", "kubespray"]
)
def test_add_ons_that_kubeadm_replaces_have_a_step(folder, add_ons):
    result = plan(request_for(with_coredns("1.33.1", folder), "1.34.9"), check_mode=True)
    assert [change.subject for change in result.changes if "release for Kubernetes 1.34.9" in change.action] == add_ons


def rehearsed(result):
    return [
        {host: (options["step"], options["version"]) for host, options in rehearsal["hosts"].items()}
        for rehearsal in result.values["rehearsals"]
    ]


def test_each_version_is_rehearsed_on_all_nodes():
    result = plan(request_for(Cluster.of("1.34.3", workers=1), "1.36.2"), check_mode=False)
    assert rehearsed(result) == [
        {**dict.fromkeys(["cp1", "cp2", "cp3"], ("control_plane", version)), "w1": ("kubelet", version)}
        for version in ("1.35.9", "1.36.2")
    ]
    assert sorted(hosts_of(result, "upgrade_rehearsal_2")) == ["cp1", "cp2", "cp3", "w1"]


def test_etcd_hosts_rehearse_the_target_at_once():
    members = (member("e1", leader=True),)
    cluster = replace(Cluster.of("1.34.3"), etcd={"e1": "1.34.3"}, members=members)
    first, second = rehearsed(plan(request_for(cluster, "1.36.2"), check_mode=True))
    assert first["e1"] == ("etcd_host", "1.36.2")
    assert "e1" not in second


def test_no_host_rehearses_without_a_new_version():
    assert rehearsed(plan(request_for(Cluster.of("1.36.2", workers=1), "1.36.2"), check_mode=False)) == [{}]


def test_leader_of_etcd_is_upgraded_last():
    members = (member("e1"), member("e2", leader=True), member("e3"))
    cluster = replace(Cluster.of("1.35.1"), etcd=dict.fromkeys(["e1", "e2", "e3"], "1.35.1"), members=members)
    result = plan(request_for(cluster, "1.36.2"), check_mode=False)
    assert (hosts_of(result, "upgrade_etcd"), hosts_of(result, "upgrade_etcd_last")) == (["e1", "e3"], ["e2"])


def test_key_that_cannot_encrypt_the_snapshot_stops_the_upgrade():
    cluster = Cluster.of("1.35.1")
    wanted = cluster.wanted(versions.parse("1.36.2"))
    asked = request(wanted, cluster.looks(), upgrade.Ask(NEWEST), snapshot_public_key="age1cut")
    assert [refusal.code for refusal in plan(asked, check_mode=False).refusals] == ["EncryptionKey"]


def test_refused_plan_has_no_steps():
    result = plan(request_for(Cluster.of("1.36.2"), "1.35.1"), check_mode=False)
    assert ({refusal.code for refusal in result.refusals}, result.changes, result.groups) == ({"Downgrade"}, [], {})


@pytest.mark.parametrize(
    ("target", "releases", "minors"), [("1.36.2", {}, [34, 35]), ("1.36.2", {34: NEWEST[34]}, [35]), ("1.34.3", {}, [])]
)
def test_download_server_is_asked_only_for_unknown_releases_on_the_way(target, releases, minors):
    asked = request_for(Cluster.of("1.33.4"), target, releases)
    assert upgrade.unknown_minors(asked.state, asked.options) == (minors, "cp1")

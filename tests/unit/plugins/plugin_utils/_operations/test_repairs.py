# SPDX-License-Identifier: GPL-3.0-or-later
"""Repairs without a change of etcd's members, and the way back to a snapshot."""

from __future__ import annotations

from dataclasses import replace

import pytest

from ansible_collections.kubeadm.ha.plugins.module_utils._common import versions
from ansible_collections.kubeadm.ha.plugins.module_utils._pki import expiry
from ansible_collections.kubeadm.ha.plugins.plugin_utils._input import subnets
from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations.recover import recover, triage
from ansible_collections.kubeadm.ha.plugins.plugin_utils._subjects.control_plane import certificates
from ansible_collections.kubeadm.ha.tests.unit.plugins.plugin_utils._operations.test_recover import Damaged

PLANES = ("cp1", "cp2", "cp3")


def diagnose(changes, ask=None, cluster=None):
    """The diagnosis of a healthy cluster, in which these observations differ. None is a host that does not answer."""
    cluster = cluster or Damaged().converge()
    seen = {host: replace(look, etcd=replace(look.etcd, cluster_id="255")) for host, look in cluster.looks().items()}
    seen |= {host: one and replace(seen[host], **one) for host, one in changes.items()}
    wanted = replace(cluster.wanted(), pods=subnets.parse("10.244.0.0/16"))
    return triage.diagnose(wanted, seen, ask or recover.Ask(), expired=certificates.check_looks(seen)[0])


def actions(made):
    return [(action.kind, action.on) for action in made.actions[:-1]]


def test_lost_certificate_of_a_kubelet_is_renewed_unless_others_have_expired_too():
    lost = expiry.LOST.as_dict()
    made = diagnose({"w1": {"certificates": (lost,)}})
    assert (actions(made), made.refusals) == ([(recover.RENEW, "w1")], [])
    made = diagnose({"cp2": {"certificates": (lost, {**lost, "path": "/etc/kubernetes/pki/apiserver.crt"})}})
    assert (actions(made), [one.code for one in made.refusals]) == ([], ["CertificateExpired"])


@pytest.mark.parametrize(
    ("host", "differences", "has_etcd", "is_ended"),
    [
        ("cp3", ["kubelet.service"], False, True),
        ("cp3", ["kubelet.service"], True, False),
        ("cp3", [], False, False),
        ("w1", ["kubelet.service"], False, False),
    ],
)
def test_api_server_is_ended_if_kubelet_and_member_have_stopped(host, differences, has_etcd, is_ended):
    etcd = replace(Damaged().converge().looks()[host].etcd, cluster_id="255", answers=has_etcd)
    made = diagnose({host: {"etcd": etcd, "preparation": {"differences": differences, "plan": []}}})
    assert actions(made) == ([(recover.END_HUNG, host)] if is_ended else [])


@pytest.mark.parametrize(
    ("arguments", "image", "obstacle"),
    [
        (["cluster-cidr=10.244.0.0/16"], "registry.k8s.io", ""),
        (["shutdown-delay-duration=3s"], "registry.k8s.io", ""),
        (["shutdown-delay-duration=9s"], "registry.k8s.io", "cluster_configuration"),
        (["cluster-cidr=10.1.0.0/16"], "registry.k8s.io", "cluster_pod_subnet"),
        (["encryption-provider-config=/a"], "registry.k8s.io", "cluster_configuration"),
        ([], "mirror.example.com/k8s", "cluster_image_repository"),
    ],
)
def test_missing_config_map_is_created_only_from_an_inventory_that_describes_the_cluster(arguments, image, obstacle):
    cluster = Damaged()
    cluster.version = versions.parse("1.33.4")
    cluster.converge()
    cluster.finished_phases.remove("upload-config/kubeadm")
    pods = {
        "arguments": {"kube-apiserver": arguments},
        "image": f"{image}/kube-apiserver:v1",
        "patched": {},
        "missing": {},
    }
    made = diagnose({"cp2": {"control_plane": {**pods, "mounts": {}, "names": []}}}, cluster=cluster)
    assert [one.subject for one in made.small.obstacles] == ([obstacle] if obstacle else [])
    assert made.subjects(recover.UPLOAD) == ([] if obstacle else ["upload-config/kubeadm"])
    assert [case.repaired for case in made.cases] == [not obstacle]


def test_join_without_a_config_map_is_refused_with_the_cause_that_keeps_the_run_from_creating_it():
    cluster = Damaged().converge()
    cluster.finished_phases.remove("upload-config/kubeadm")
    cluster.reinstall("w1")
    pods = {"arguments": {}, "image": "mirror.example.com/k8s/kube-apiserver:v1", "patched": {}, "missing": {}}
    made = diagnose({"cp2": {"control_plane": {**pods, "mounts": {}, "names": []}}}, cluster=cluster)
    assert [one.subject for one in made.refusals if one.code == "MissingConfigMap"] == ["cluster_image_repository"]


@pytest.mark.parametrize(("difference", "kept"), [("sysctl net.ipv4.ip_forward", False), ("/etc/hosts", True)])
def test_host_is_prepared_again_for_a_kernel_setting_and_not_for_a_file(difference, kept):
    made = diagnose({"w1": {"preparation": {"differences": [difference], "plan": []}}})
    assert ("w1" in made.kept, "w2" in made.kept or "cp1" in made.kept) == (kept, True)


def confirmed(etcd="ff", **more):
    return recover.Ask(confirm=f"{diagnose({}).cluster_id}-{etcd}", snapshot=True, **more)


def test_way_back_saves_the_state_before_any_member_leaves():
    assert actions(diagnose({}, confirmed(survivor="cp2"))) == [
        *((recover.STOP, host) for host in PLANES),
        (recover.SNAPSHOT, "cp2"),
        *[(recover.REMOVE_MEMBER, "cp2")] * 2,
        (recover.REJOIN, "cp1"),
        (recover.REJOIN, "cp3"),
        (recover.RESTORE, "cp2"),
    ]


@pytest.mark.parametrize("etcd", ["", "fe"])
def test_way_back_needs_the_present_id_of_etcd(etcd):
    made = diagnose({}, confirmed(etcd))
    assert (actions(made), made.restores) == ([], None)
    assert f"recover_confirm={confirmed().confirm}." in made.cases[0].remedy


def test_way_back_is_refused_while_a_control_plane_does_not_answer():
    made = diagnose({"cp3": None}, confirmed())
    assert (made.actions, [(one.host, one.code) for one in made.refusals]) == ([], [("cp3", "Unreachable")])

# SPDX-License-Identifier: GPL-3.0-or-later
"""A patch leaves its host only if a join has written it, and the host can do without it."""

import pytest

from ansible_collections.kubeadm.ha.plugins.module_utils._inspection.patch_files import describe
from ansible_collections.kubeadm.ha.plugins.plugin_utils._state.observation import EtcdLook, Observation
from ansible_collections.kubeadm.ha.plugins.plugin_utils._subjects.control_plane import former_patches

NAME, TEXT = "kube-apiserver.yaml", "metadata: {}"


def later_run(name=NAME, on_host=TEXT, flags=(), inventory=(), unwanted=(), is_stacked=True):
    record = former_patches.decide({"cp1": {name: TEXT}}, {}, {"cp1": {name: TEXT}}, [], []).record
    files = {name: {**describe(name, on_host.encode()), "sets": flags}}
    etcd = EtcdLook(flags={"name": "cp1"} if is_stacked else {})
    node = Observation("cp1", "", control_plane={"arguments": {}}, etcd=etcd, patch_files=files)
    return former_patches.decide({"cp1": dict(inventory)}, {"cp1": node}, {}, record, unwanted)


def listed(name, text):
    return {"name": name, "on_host": text, "unwanted": [f"patch {name}"]}


@pytest.mark.parametrize(
    "case",
    [
        {},
        {"inventory": {"kube-apiserver-renamed.yaml": TEXT}},
        listed(NAME, "by: hand"),
        {"name": "etcd.yaml"},
        {"name": "corednsdeployment.yaml"},
    ],
    ids=str,
)
def test_patch_is_removed(case):
    assert later_run(**case).removed == {"cp1": [case.get("name", NAME)]}


@pytest.mark.parametrize(
    "case",
    [
        {"on_host": "by: hand"},
        {"name": "etcd.yaml", "is_stacked": False},
        {"name": "etcd.yaml", "flags": ["quota-backend-bytes"]},
        listed("etcd.yaml", "spec: {volumes: [{name: etcd-data, hostPath: {path: /mnt/etcd}}]}"),
        listed("etcd+json.json", '[{"op": "replace", "path": "/spec/volumes/1/hostPath/path", "value": "/mnt"}]'),
        listed("etcd+json.json", '[{"op": "add", "path": "/spec/containers/0/command/-", "value": "--wal-dir"}]'),
        listed("corednsdeployment.yaml", "spec: {template: {spec: {containers: [{name: coredns, image: own}]}}}"),
        {"name": "kubeproxydaemonset.yaml"},
        {"flags": ["encryption-provider-config"]},
    ],
    ids=str,
)
def test_patch_stays_and_is_named(case):
    made = later_run(**case)
    assert (made.removed, made.kept) == ({}, {f"patch {case.get('name', NAME)}"})

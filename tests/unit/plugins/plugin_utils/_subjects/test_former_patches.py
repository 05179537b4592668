# SPDX-License-Identifier: GPL-3.0-or-later
"""A patch leaves its host only if a join has written it, and the host can do without it."""

import pytest

from ansible_collections.kubeadm.ha.plugins.module_utils._inspection.patch_files import digest
from ansible_collections.kubeadm.ha.plugins.plugin_utils._state.observation import Observation
from ansible_collections.kubeadm.ha.plugins.plugin_utils._subjects.control_plane import former_patches

NAME, TEXT = "kube-apiserver.yaml", "metadata: {}"


def later_run(name=NAME, on_host=TEXT, flags=(), inventory=(), unwanted=()):
    record = former_patches.decide({"cp1": {name: TEXT}}, {}, ["cp1"], [], []).record
    files = {name: {"digest": digest(name, on_host.encode()), "sets": flags}}
    node = Observation("cp1", "", control_plane={"arguments": {}}, patch_files=files)
    return former_patches.decide({"cp1": dict(inventory)}, {"cp1": node}, [], record, unwanted)


@pytest.mark.parametrize("case", [{}, {"on_host": "by: hand", "unwanted": [f"patch {NAME}"]}], ids=["own", "listed"])
def test_patch_is_removed(case):
    assert later_run(**case).removed == {"cp1": [NAME]}


@pytest.mark.parametrize(
    "case",
    [
        {"on_host": "by: hand"},
        {"name": "etcd.yaml"},
        {"flags": ["encryption-provider-config"]},
        {"inventory": {"kube-apiserver-renamed.yaml": TEXT}},
    ],
    ids=str,
)
def test_patch_stays_and_is_named(case):
    made = later_run(**case)
    assert (made.removed, made.kept) == ({}, {f"patch {case.get('name', NAME)}"})

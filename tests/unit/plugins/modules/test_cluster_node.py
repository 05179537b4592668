# SPDX-License-Identifier: GPL-3.0-or-later
"""A node is deleted from the API and from the ClusterStatus of kubeadm. Nothing else changes."""

from __future__ import annotations

import copy
from typing import Any, cast

import pytest
import yaml
from hypothesis import given
from hypothesis import strategies as st

from ansible_collections.kubeadm.ha.plugins.module_utils._common import constants
from ansible_collections.kubeadm.ha.plugins.module_utils._common.https_json import Document, RequestFailed
from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes.client import KubeApi
from ansible_collections.kubeadm.ha.plugins.modules import cluster_node

STATUS = "apiEndpoints:\n  cp1:\n    advertiseAddress: 192.0.2.21\n  cp10:\n    advertiseAddress: 192.0.2.30\n"


class Api:
    """Two control planes. The name of one begins with the name of the other."""

    def __init__(self, *, status: bool = True) -> None:
        self.objects: dict[str, Document] = {
            **{f"/api/v1/nodes/{name}": {"metadata": {"name": name}} for name in ("cp1", "cp10")},
            constants.KUBEADM_CONFIG: {"data": {cluster_node.CLUSTER_STATUS: STATUS} if status else {}},
        }
        self.fails = False

    def find(self, path: str) -> Document | None:
        return copy.deepcopy(self.objects.get(path))

    def replace(self, path: str, document: Document) -> Document:
        self.objects[path] = document
        return document

    def delete(self, path: str) -> bool:
        if self.fails:
            raise RequestFailed("DELETE …: timed out")
        return self.objects.pop(path, None) is not None


NAMES = st.sampled_from(["cp1", "cp10", "cp1.example.com", "cp-1", "1", "c.1"])


def written(names: list[str]) -> str:
    """ClusterStatus in the format of kubeadm 1.20."""
    endpoints = "".join(
        f"  {name if not name.isdigit() else repr(name)}:\n    advertiseAddress: 192.0.2.{number}\n    bindPort: 6443\n"
        for number, name in enumerate(names, 11)
    )
    return (
        f"apiEndpoints:{'' if names else ' {}'}\n{endpoints}apiVersion: kubeadm.k8s.io/v1beta2\nkind: ClusterStatus\n"
    )


@given(st.lists(NAMES, unique=True), NAMES)
def test_cluster_status_loses_only_the_deleted_node(names: list[str], gone: str) -> None:
    text = written(names)
    after = cluster_node.without_node(text, gone)
    assert (after == text) == (gone not in names)
    before, kept = yaml.safe_load(text), yaml.safe_load(after)
    assert kept["apiEndpoints"] or {name: one for name, one in before["apiEndpoints"].items() if name != gone} == {}
    assert kept["kind"] == before["kind"]
    assert cluster_node.without_node(after, gone) == after


def test_unknown_text_does_not_change() -> None:
    assert cluster_node.without_node("", "cp1") == ""
    assert cluster_node.without_node("other:\n  cp1:\n    a: b\n", "cp1") == "other:\n  cp1:\n    a: b\n"


def attempt(removal: cluster_node.Removal, api: Any, *, check_mode: bool = False) -> None:
    removal.attempt(cast(KubeApi, api), check_mode=check_mode)


@pytest.mark.parametrize("status", [True, False])
def test_only_one_node_is_deleted(*, status: bool) -> None:
    api, checked, removal, again = Api(status=status), *(cluster_node.Removal("cp1") for _time in range(3))
    attempt(checked, api, check_mode=True)
    assert "/api/v1/nodes/cp1" in api.objects
    attempt(removal, api)
    assert removal.diffs == checked.diffs
    assert removal.node["control_plane"] is False
    assert api.objects.keys() == {"/api/v1/nodes/cp10", constants.KUBEADM_CONFIG}
    if status:
        assert "cp10:" in api.objects[constants.KUBEADM_CONFIG]["data"][cluster_node.CLUSTER_STATUS]
        assert "cp1:" not in api.objects[constants.KUBEADM_CONFIG]["data"][cluster_node.CLUSTER_STATUS]
    attempt(again, api)
    assert again.diffs == {}


def test_diff_includes_the_changes_of_a_failed_attempt() -> None:
    api, removal = Api(), cluster_node.Removal("cp1")
    api.fails = True
    with pytest.raises(RequestFailed):
        attempt(removal, api)
    api.fails = False
    attempt(removal, api)
    assert len(removal.diffs) == 2


def test_removed_node_loses_the_names_for_its_certificate():
    api, names = Api(), {"cp1": "cp1 192.0.2.21", "cp10": "cp10 192.0.2.30"}
    api.objects[constants.KUBELET_NAMES] = {"data": names}
    attempt(cluster_node.Removal("cp1"), api, check_mode=True)
    assert [*api.objects[constants.KUBELET_NAMES]["data"]] == ["cp1", "cp10"]
    attempt(cluster_node.Removal("cp1"), api)
    assert api.objects[constants.KUBELET_NAMES]["data"] == {"cp10": "cp10 192.0.2.30"}

# SPDX-License-Identifier: GPL-3.0-or-later
"""What a change asks of Helm and of the API server."""

from __future__ import annotations

import json
from unittest.mock import Mock

import pytest

from ansible_collections.kubeadm.ha.plugins.module_utils._common.https_json import RequestFailed
from ansible_collections.kubeadm.ha.plugins.module_utils._helm import change, releases

KIND = "CustomResourceDefinition"
SPEC = {"group": "example.com", "names": {"kind": "Route"}}
DEFINITION = {"apiVersion": "apiextensions.k8s.io/v1", "kind": KIND, "metadata": {"name": "routes"}, "spec": SPEC}


@pytest.fixture
def make(monkeypatch, tmp_path):
    kubectl = tmp_path / "kubectl"
    kubectl.write_text("#!/bin/sh\nexec cat\n")
    kubectl.chmod(0o755)

    def run(owner="kubectl", labels=None, **options):
        """Whether the definition of this owner was overwritten, the module, and Helm's last arguments."""
        written = []

        def request(_method, path, body, _type):
            if "force=true" not in path and f"fieldManager={owner}&" not in path:
                raise RequestFailed("conflict", 409)
            written.append(path)
            return body

        metadata = {"name": "routes", "managedFields": [{"manager": owner, "fieldsV1": {"f:spec": {}}}]}
        resources = [{"kind": KIND, "name": "customresourcedefinitions", "namespaced": False}]
        found = {"kind": KIND, "metadata": metadata, "resources": resources, "gitVersion": "v1.34.3"}
        api = Mock(server="https://192.0.2.21:6443", request=request, find=lambda _path: found, get=lambda _path: found)
        last = {
            "creationTimestamp": "2020-01-01T00:00:00Z",
            "labels": {"version": "1", "status": "deployed", **(labels or {})},
        }
        monkeypatch.setattr(releases, "last_secrets", lambda *_: {} if labels is None else {"shop/web": last})
        params = {
            "name": "web",
            "namespace": "shop",
            "state": "present",
            "digest": "new",
            "helm": "helm",
            "chart": "web",
        }
        params |= {"namespace_labels": {}, "timeout_seconds": 1, "adopt": False, "wait": True, "skip_crds": False}
        module = Mock(params=params | options, check_mode=False, _diff=False)
        last |= {"name": "web", "namespace": "shop"}
        module.get_bin_path.return_value = kubectl
        module.run_command.return_value = (0, json.dumps(DEFINITION), "")
        assert change.Change(module, api, {}, None).make()
        return bool(written), module, module.run_command.call_args.args[0]

    return run


@pytest.mark.parametrize(
    ("owner", "labels", "is_own"),
    [
        ("kubectl", None, False),
        ("kubectl", {}, False),
        ("kubeadm.ha/shop/other", None, False),
        ("kubeadm.ha", {"kubeadm-ha-manager": "own"}, False),
        ("kubeadm.ha/shop/web", {"kubeadm-ha-manager": "own"}, True),
        ("kubeadm.ha", {}, True),
        ("helm", {}, True),
    ],
)
def test_definition_of_another_owner_stays_without_adopt(make, owner, labels, is_own):
    written, module, _argv = make(owner, labels)
    assert (written, module.warn.called) == (is_own, not is_own)
    assert make(owner, labels, adopt=True)[0]


def test_definitions_and_the_wait_can_be_left_out(make):
    written, _module, argv = make(adopt=True, skip_crds=True, wait=False)
    assert not written
    assert "--wait" not in argv
    assert "--wait" in make()[2]


def test_adopt_moves_a_release_of_helm_3_to_server_side_apply(make):
    assert "--server-side=true" in make(labels={}, adopt=True)[2]


def test_helm_does_not_depend_on_the_control_plane_endpoint(make):
    _written, _module, arguments = make()
    assert "--kube-apiserver=https://192.0.2.21:6443" in arguments

# SPDX-License-Identifier: GPL-3.0-or-later
"""The API grants a user exactly the configured rights."""

from __future__ import annotations

import json
from pathlib import Path

import pytest
from charts import kubectl
from support import STATE, api, playbook, succeed
from variant_cluster import VARIANTS

from ansible_collections.kubeadm.ha.plugins.module_utils._common.https_json import RequestFailed
from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes import kubeconfig
from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes.client import KubeApi

pytestmark = [pytest.mark.state(VARIANTS), pytest.mark.usefixtures("cluster")]

JANE = STATE / "jane.kubeconfig"
PODS = "/api/v1/namespaces/shop/pods"
RETURNED = {
    "name": "jane",
    "groups": ["developers"],
    "bindings": [{"cluster_role": "view", "namespace": "shop"}],
    "reuse_name": True,
}


def as_user(path: Path) -> KubeApi:
    return KubeApi(kubeconfig.parse(path.read_text()), 5.0)


def refused(path: Path, target: str, method: str = "GET", body: dict[str, object] | None = None) -> bool:
    """Whether the API accepts the user, but refuses the request."""
    try:
        as_user(path).request(method, target, body)
    except RequestFailed as error:
        assert error.status == 403, error
        return True
    return False


def test_user_can_only_read_her_namespace() -> None:
    assert JANE.stat().st_mode & 0o777 == 0o600
    assert as_user(JANE).get(PODS)["items"] == []
    assert refused(JANE, "/api/v1/namespaces/default/pods")
    assert refused(JANE, "/api/v1/nodes")
    assert refused(JANE, "/api/v1/namespaces/shop/secrets")
    config_map = {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "x"}}
    assert refused(JANE, "/api/v1/namespaces/shop/configmaps", "POST", config_map)
    who = "/apis/authorization.k8s.io/v1/selfsubjectrulesreviews"
    assert not refused(JANE, who, "POST", {"spec": {"namespace": "shop"}})


def test_user_has_the_rights_of_her_groups() -> None:
    bindings = "/apis/rbac.authorization.k8s.io/v1/clusterrolebindings"
    api().create(
        bindings,
        {
            "metadata": {"name": "developers"},
            "roleRef": {
                "apiGroup": "rbac.authorization.k8s.io",
                "kind": "ClusterRole",
                "name": "system:node-problem-detector",
            },
            "subjects": [{"apiGroup": "rbac.authorization.k8s.io", "kind": "Group", "name": "developers"}],
        },
    )
    try:
        assert not refused(JANE, "/api/v1/nodes/w1")
    finally:
        api().delete(f"{bindings}/developers")


def test_removed_user_loses_her_bindings_and_new_user_gets_his(inventory: Path, tmp_path: Path) -> None:
    joe = {"name": "joe@example.com", "path": str(tmp_path / "joe"), "bindings": [{"cluster_role": "view"}]}
    others = ("-e", json.dumps({"cluster_users": [joe]}), "--limit", "cp1")
    before = JANE.read_text()
    checked = succeed(playbook(*others, "--check", "--diff", inventory=inventory))
    assert "-user jane: view in namespace shop" in checked.output
    assert "+user joe@example.com: view in the whole cluster" in checked.output
    assert not (tmp_path / "joe").exists()
    assert not refused(JANE, PODS)
    run = succeed(playbook(*others, inventory=inventory))
    assert "user jane: found bindings, expected none" in run.output
    assert "PRIVATE KEY" not in run.output
    assert checked.changed == run.changed == {"cp1": 2}  # the bindings and files, and the record of the users
    assert refused(JANE, PODS)
    assert JANE.read_text() == before
    assert not refused(tmp_path / "joe", "/api/v1/namespaces/default/pods")
    assert refused(tmp_path / "joe", "/api/v1/nodes")
    assert set(succeed(playbook(*others, inventory=inventory)).changed.values()) == {0}


def test_repair_gives_no_rights_to_a_former_certificate(inventory: Path) -> None:
    kubectl("cp1", "label node cp2 node-role.kubernetes.io/control-plane-")
    run = succeed(playbook("-e", "recover_apply=true", book="playbooks/recover.yml", inventory=inventory))
    assert "cp2" in kubectl("cp1", "get nodes --selector node-role.kubernetes.io/control-plane")
    assert "[FormerUser]" in run.output
    assert refused(JANE, PODS)


def test_former_certificate_gets_rights_again_only_on_request(inventory: Path) -> None:
    before = JANE.read_text()
    run = playbook("--limit", "cp1", inventory=inventory)
    assert run.code != 0
    assert "[FormerUser]" in run.output
    assert refused(JANE, PODS)
    returned = ("-e", json.dumps({"cluster_users": [RETURNED]}), "--limit", "cp1")
    succeed(playbook(*returned, inventory=inventory))
    assert not refused(JANE, PODS)
    assert JANE.read_text() == before
    assert set(succeed(playbook("--limit", "cp1", inventory=inventory)).changed.values()) == {0}


def test_role_that_does_not_exist_is_refused(inventory: Path) -> None:
    jane = {"name": "jane", "groups": ["developers"], "bindings": [{"cluster_role": "veiw", "namespace": "shop"}]}
    run = playbook("-e", json.dumps({"cluster_users": [jane]}), "--limit", "cp1", "--check", inventory=inventory)
    assert run.code != 0
    assert "ClusterRole veiw: found none" in run.output

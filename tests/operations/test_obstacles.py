# SPDX-License-Identifier: GPL-3.0-or-later
"""What would block a join or a removal for ever is refused before the first change.

The playbooks use the module node_obstacles.
"""

import contextlib

import pytest
from support import api, eventually, extended, findings, host, lab, node_is_ready, playbook, succeed

from ansible_collections.kubeadm.ha.plugins.module_utils._common.https_json import RequestFailed

pytestmark = pytest.mark.state("stacked")

ADMISSION = "/apis/admissionregistration.k8s.io/v1"
FINALIZER = "example.com/inventory"
GONE = "https://10.210.0.29:2380"
ETCDCTL = (
    "kubectl --kubeconfig /etc/kubernetes/admin.conf -n kube-system exec etcd-cp1 -- etcdctl "
    "--cacert /etc/kubernetes/pki/etcd/ca.crt --cert /etc/kubernetes/pki/etcd/healthcheck-client.crt "
    "--key /etc/kubernetes/pki/etcd/healthcheck-client.key"
)


def remove(name, *arguments):
    return playbook("-e", f"remove_node_name={name}", *arguments, book="playbooks/remove_node.yml")


def assert_refused(run, *words):
    assert run.code != 0, run.output[-6000:]
    assert not run.changes
    assert [word for word in words if word not in run.output] == [], run.output[-6000:]


def set_finalizers(name, finalizers):
    api().request(
        "PATCH", f"/api/v1/nodes/{name}", {"metadata": {"finalizers": finalizers}}, "application/merge-patch+json"
    )


def is_denied():
    try:
        api().request("DELETE", "/api/v1/nodes/w2?dryRun=All")
    except RequestFailed as error:
        return "keep-nodes" in str(error)
    return False


@contextlib.contextmanager
def policy_against_changes_of_nodes():
    rule = {"apiGroups": [""], "apiVersions": ["v1"], "resources": ["nodes"], "operations": ["CREATE", "DELETE"]}
    specs = {
        "validatingadmissionpolicies": {
            "matchConstraints": {"resourceRules": [rule]},
            "validations": [{"expression": "false", "message": "ask the platform team"}],
        },
        "validatingadmissionpolicybindings": {"policyName": "keep-nodes", "validationActions": ["Deny"]},
    }
    with contextlib.ExitStack() as stack:
        for kind, spec in specs.items():
            api().create(f"{ADMISSION}/{kind}", {"metadata": {"name": "keep-nodes"}, "spec": spec})
            stack.callback(api().delete, f"{ADMISSION}/{kind}/keep-nodes")
        eventually(is_denied, "the policy is in force")
        yield


def test_finalizer_and_policy_stop_a_removal():
    set_finalizers("w2", [FINALIZER])
    with policy_against_changes_of_nodes():
        run = remove("w2")
    set_finalizers("w2", None)
    assert_refused(run, "[NodeDeletion]", FINALIZER, "kubectl patch node w2", "keep-nodes", "ask the platform team")


def test_immutable_file_stops_a_removal():
    path = "/var/lib/kubelet/config.yaml"
    host("w2").check_output(f"chattr +i {path}")
    run = remove("w2")
    host("w2").check_output(f"chattr -i {path}")
    assert_refused(run, "[UndeletableFiles]", f"w2: {path}")
    assert node_is_ready("w2")


def test_policy_stops_a_join(tmp_path):
    lab("up", "w3")
    with policy_against_changes_of_nodes():
        run = playbook("--limit", "w3", inventory=extended(tmp_path, workers=["w3"]))
    assert_refused(run, "[NodeRegistration]", "node w3", "ask the platform team")


def test_quota_and_missing_binding_stop_a_join(tmp_path):
    quotas = "/api/v1/namespaces/kube-system/resourcequotas"
    bindings, approval = "/apis/rbac.authorization.k8s.io/v1/clusterrolebindings", "kubeadm:node-autoapprove-bootstrap"
    binding = api().get(f"{bindings}/{approval}")
    api().delete(f"{bindings}/{approval}")
    api().create(quotas, {"metadata": {"name": "no-secrets"}, "spec": {"hard": {"secrets": "0"}}})
    eventually(lambda: api().get(f"{quotas}/no-secrets")["status"].get("used"), "the quota is in force")
    run = playbook("--limit", "w3", inventory=extended(tmp_path, workers=["w3"]))
    api().delete(f"{quotas}/no-secrets")
    api().create(bindings, {**binding, "metadata": {"name": approval}})
    assert_refused(run, "[NodeRegistration]", "no-secrets", "[MissingPermissions]", approval)


def test_learner_of_a_lost_machine_stops_a_join_until_recover_removes_it(tmp_path):
    host("cp1").check_output(f"{ETCDCTL} member add gone --learner --peer-urls={GONE}")
    join = playbook(inventory=extended(tmp_path, control_plane=["w3"]))
    assert_refused(join, "[EtcdLearner]", GONE, "kubeadm.ha.recover")

    report = playbook(book="playbooks/health.yml")
    assert "EtcdLearner" in findings(report), report.output[-6000:]
    assert GONE in report.output

    succeed(playbook("-e", "recover_apply=true", book="playbooks/recover.yml"))
    assert GONE not in host("cp1").check_output(f"{ETCDCTL} member list")


def test_ignored_finalizer_is_named_if_it_stays():
    set_finalizers("w2", [FINALIZER])
    run = remove("w2", "-e", '{"cluster_kubeadm_ignore_preflight_errors": ["NodeDeletion"]}')
    assert run.code != 0
    assert FINALIZER in run.failures[-1], run.output[-6000:]
    set_finalizers("w2", None)
    assert api().find("/api/v1/nodes/w2") is None

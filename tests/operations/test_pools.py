# SPDX-License-Identifier: GPL-3.0-or-later
"""A pool in a hardened cluster: its image, machines with Debian's cloud-init, its guards, and other operations."""

import base64
import datetime
import ipaddress
import json
import re
import stat
from pathlib import Path

import pool_machines as machines
import pytest
from cryptography import x509
from restores import Cluster
from support import STATE, eventually, findings, host, lab, needs_attention, succeed
from traffic import PODS, SERVICES, pod, service

from ansible_collections.kubeadm.ha.plugins.module_utils._common.https_json import RequestFailed
from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes import join_tokens
from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes.client import is_ready

pytestmark = pytest.mark.state("empty", older=True)

NODES = "/api/v1/nodes"
RECORD = "/api/v1/namespaces/kube-system/configmaps/kubeadm-ha-pools"
POLICY_BINDING = "/apis/admissionregistration.k8s.io/v1/validatingadmissionpolicybindings/kubeadm-ha-pools"
TAINT = {"key": "example.com/batch", "value": "yes", "effect": "NoSchedule"}
# The worker w1 of the inventory has an address in the second subnet.
BATCH = {
    "addresses": ["10.210.0.32/29", "10.210.0.30/31"],
    "labels": {"example.com/disk": "fast"},
    "taints": [TAINT],
    "kubelet": {"maxPods": 42},
}
NODE = machines.node_of("batch", "w3")


class WithPool(Cluster):
    @property
    def user_data(self):
        return self.folder / ".pools/batch.yml"

    @property
    def token(self):
        return machines.token_in(self.user_data.read_text())

    def verdict_for(self, node, **request):
        client = machines.client_with(self.token, self.kubeconfig)
        return machines.verdict(self.api, machines.ask(client, node, **request))

    def expect_traffic(self):
        """A pod on the pool's node reads from a Service on the worker, and the API server gets its log."""
        api, name = self.api, f"pool-{datetime.datetime.now():%H%M%S}"
        api.create(PODS, pod(name, "w1", ["httpd", "-f", "-p", "8080", "-h", "/bin"]))
        address = api.create(SERVICES, service(name))["spec"]["clusterIP"]
        script = f"until wget -T 5 -q -O /dev/null http://{address}/busybox 2>/dev/null; do sleep 1; done; echo arrived"
        api.create(PODS, pod(f"{name}-client", NODE, ["sh", "-c", script]))
        eventually(lambda: api.get(f"{PODS}/{name}-client")["status"]["phase"] == "Succeeded", "the client ends")
        logs = f"kubectl --kubeconfig /etc/kubernetes/admin.conf logs {name}-client"
        eventually(lambda: host("cp1").run(logs).stdout == "arrived\n", "the API server trusts the kubelet")
        for path in (f"{SERVICES}/{name}", f"{PODS}/{name}", f"{PODS}/{name}-client"):
            api.delete(path)


@pytest.fixture(scope="module")
def cluster(tmp_path_factory):
    groups = {"control_plane": ["cp1"], "workers": ["w1"], "pool_images": ["w3", "w4"]}
    settings = {"cluster_security_profile": "hardened", "cluster_pools": {"batch": BATCH}}
    made = WithPool(tmp_path_factory.mktemp("pools"), groups, **settings)
    lab("up", *made.hosts)
    succeed(made.run("site"))
    return made


def test_image_has_no_identity_and_no_secret(cluster):
    for name in cluster.groups["pool_images"]:
        machines.make_ready_for_cloud_init(name)
    with_password = {"registry.example.com": {"username": "user", "password": "not-for-images"}}
    refused = cluster.run("pool_image", cluster_registry_credentials=with_password)
    assert "[PoolImage]" in refused.output and refused.changes == set()
    digest = re.search(r"Digest of this plan: (\S+)", succeed(cluster.run("pool_image", "--check")).output)[1]
    succeed(cluster.run("pool_image", cluster_approved_plan=digest))
    lab("power-off", "w3", "w4")
    disk = machines.disk("w3")
    assert (disk / "etc/machine-id").read_text() == ""
    assert [*disk.glob("etc/ssh/ssh_host_*"), *disk.glob("etc/kubernetes/**/*.*")] == []


def test_plan_changes_nothing_and_the_token_is_only_in_the_user_data(cluster):
    assert "Pool" in findings(cluster.run("health"))
    planned = succeed(cluster.run("pools", "--check", "--diff"))
    assert not cluster.user_data.exists() and cluster.api.find(POLICY_BINDING) is None
    digest = re.search(r"Digest of this plan: (\S+)", planned.output)[1]
    run = succeed(cluster.run("pools", "-vvv", "--diff", cluster_approved_plan=digest))
    token_id, secret = cluster.token.split(".")
    assert secret not in run.output and base64.b64encode(secret.encode()).decode() not in run.output
    assert stat.S_IMODE(cluster.user_data.stat().st_mode) == 0o600
    assert (cluster.user_data.parent / ".gitignore").read_text() == "/batch.yml\n"
    again = succeed(cluster.run("pools"))
    assert again.changes == set() and f"token {token_id}, valid until" in again.output


def test_machine_joins_by_itself_with_the_settings_of_its_pool(cluster):
    machines.start("w3", cluster.user_data.read_text())
    eventually(lambda: is_ready(cluster.api.find(f"{NODES}/{NODE}") or {}), "the machine is a Ready node", 180)
    node = cluster.api.get(f"{NODES}/{NODE}")
    assert node["metadata"]["labels"].items() >= {"example.com/disk": "fast", "kubeadm.ha/pool": "batch"}.items()
    assert TAINT in node["spec"]["taints"] and node["status"]["capacity"]["pods"] == "42"
    assert "systemReserved" in host("w3").file("/var/lib/kubelet/config.yaml").content_string
    cluster.expect_traffic()
    assert not host("w3").file("/etc/kubeadm-ha-pool/join.json").exists
    assert cluster.token.split(".")[1] not in host("w3").check_output("journalctl; cat /var/log/cloud-init*.log")


@pytest.mark.parametrize(
    ("node", "reason"),
    [
        ("cp1", "no name of the pool"),
        ("other-10-210-0-35", "no name of the pool"),
        ("batch-10-210-0-21", "not among the addresses"),
        ("batch-10-210-0-31", "belongs to the inventory"),
        (NODE, "exists"),
    ],
)
def test_token_gets_no_certificate_for_other_nodes(cluster, node, reason):
    assert reason in cluster.verdict_for(node)


def test_only_one_of_two_requests_gets_a_name(cluster):
    assert cluster.verdict_for("batch-10-210-0-36") == "Approved"
    assert "another machine" in cluster.verdict_for("batch-10-210-0-36")
    assert "no request for" in cluster.verdict_for("batch-10-210-0-37", signer="kubernetes.io/kube-apiserver-client")


@pytest.mark.parametrize("path", ["namespaces/kube-system/secrets/kubeadm-certs", "secrets", "pods", "nodes"])
def test_token_reads_only_what_a_join_needs(cluster, path):
    with pytest.raises(RequestFailed) as refused:
        machines.client_with(cluster.token, cluster.kubeconfig).request("GET", f"/api/v1/{path}")
    assert refused.value.status == 403


def test_node_cannot_claim_another_address_or_leave_out_its_taints(cluster):
    name = "batch-10-210-0-38"
    kubelet = cluster.api.acting_as(f"system:node:{name}", "system:nodes")
    labels, foreign = {"kubeadm.ha/pool": "batch"}, {"addresses": [{"type": "InternalIP", "address": "10.210.0.21"}]}
    right = {"metadata": {"name": name, "labels": labels}, "spec": {"taints": [TAINT]}}
    kubelet.create(f"{NODES}?dryRun=All", right)
    for change, reason in (
        ({"status": foreign}, "only report the address"),
        ({"spec": {}}, "with the taints"),
        ({"spec": {"taints": [TAINT], "podCIDRs": ["10.244.0.0/24"]}}, "may not choose the subnet"),
        ({"metadata": {"name": name}}, "needs the label"),
        (
            {"metadata": {"name": name, "labels": {**labels, "node-role.kubernetes.io/control-plane": ""}}},
            "not allowed",
        ),
    ):
        with pytest.raises(RequestFailed, match=reason):
            kubelet.create(f"{NODES}?dryRun=All", right | change)
    running = cluster.api.acting_as(f"system:node:{NODE}", "system:nodes")
    with pytest.raises(RequestFailed, match="only report the address"):
        running.request("PATCH", f"{NODES}/{NODE}/status", {"status": foreign}, "application/merge-patch+json")
    names = [x509.IPAddress(ipaddress.ip_address("10.210.0.21"))]
    path = machines.ask(running, NODE, "kubernetes.io/kubelet-serving", "server auth", names)
    line = f"'{Path(path).name}' stays pending"
    eventually(lambda: line in host("cp1").check_output("journalctl --unit=pool-approver"), "the approver has seen it")
    assert not cluster.api.get(path)["status"].get("conditions")
    cluster.api.delete(path)


def test_nodes_of_the_pool_are_no_error(cluster):
    run = succeed(cluster.run("site"))
    assert run.changes == set() and "NotInInventory" not in run.output and "UnusedGroup" not in run.output
    assert "prepares it again" not in run.output
    assert not findings(cluster.run("health")) & {"Pool", "PoolToken", "PoolImage", "NotInInventory"}
    rotation = cluster.run("certificates", "--check", certificates_rotate_ca=True)
    assert rotation.code and "Scale the pools to zero" in rotation.output
    without_pool = cluster.run("pools", cluster_pools={})
    assert without_pool.code and f"remove_node_name={NODE}" in without_pool.output


def test_health_finds_an_old_token_and_missing_guards_and_one_run_repairs_them(cluster):
    token = cluster.token
    soon = datetime.datetime.now(datetime.timezone.utc) + datetime.timedelta(hours=2)
    patch = {"stringData": {"expiration": soon.strftime(join_tokens.TIME)}}
    cluster.api.request("PATCH", join_tokens.parse_token(token).path, patch, "application/merge-patch+json")
    cluster.api.delete(POLICY_BINDING)
    host("cp1").check_output("systemctl stop pool-approver")
    report = needs_attention(cluster.run("health"))
    assert findings(report) >= {"Pool", "PoolToken"}
    assert "pool-approver.service" in report.output and "ValidatingAdmissionPolicyBinding" in report.output
    succeed(cluster.run("pools"))
    renewed = join_tokens.expiration(cluster.api.get(join_tokens.parse_token(token).path))
    assert cluster.token == token and renewed > soon + datetime.timedelta(days=6)
    assert cluster.api.find(POLICY_BINDING) and host("cp1").service("pool-approver").is_running


def test_token_can_be_revoked_while_a_worker_does_not_answer(cluster):
    former = cluster.token
    client = machines.client_with(former, cluster.kubeconfig)
    lab("cut", "w1", "--from", "controller")
    succeed(cluster.run("pools", pools_revoke="batch"))
    lab("heal", "w1", "--from", "controller")
    assert "belongs to the inventory" in cluster.verdict_for("batch-10-210-0-31")

    def is_refused():
        try:
            client.request("GET", f"{NODES}/w1")
        except RequestFailed as error:
            return error.status == 401
        return False

    eventually(is_refused, "the former token is refused", 30)
    assert cluster.token != former
    user = f"system:bootstrap:{former.split('.')[0]}"
    waiting = cluster.api.acting_as(user, "system:bootstrappers:kubeadm-ha:pool:batch")
    binding = "create clusterrolebinding waiting --clusterrole system:node-bootstrapper"
    host("cp1").check_output(f"kubectl --kubeconfig /etc/kubernetes/admin.conf {binding} --user {user}")
    assert "revoked" in machines.verdict(cluster.api, machines.ask(waiting, "batch-10-210-0-39"))
    assert cluster.verdict_for("batch-10-210-0-39") == "Approved"


def test_join_goes_on_after_a_power_failure_and_the_name_is_free_after_a_long_silence(cluster):
    api, name = cluster.api, machines.node_of("batch", "w4")
    path = f"{NODES}/{name}"

    def waiting():
        return [one["metadata"]["name"] for one in api.each(machines.REQUESTS) if not one["status"].get("conditions")]

    host("cp1").check_output("systemctl stop pool-approver")
    machines.start("w4", cluster.user_data.read_text())
    eventually(waiting, "the machine waits for its certificate")
    lab("power-off", "w4")
    for request in waiting():  # otherwise it would take the name for five minutes
        api.delete(f"{machines.REQUESTS}/{request}")
    host("cp1").check_output("systemctl start pool-approver")
    lab("power-on", "w4")
    eventually(lambda: is_ready(api.find(path) or {}), "the machine is a Ready node", 180)

    lab("power-off", "w4")
    eventually(lambda: not is_ready(api.get(path)), "the node is not Ready")
    assert "exists" in cluster.verdict_for(name)
    long_ago = {"status": {"conditions": [{"type": "Ready", "lastTransitionTime": "2020-01-01T00:00:00Z"}]}}
    api.request("PATCH", f"{path}/status", long_ago, "application/strategic-merge-patch+json")
    api.request("PATCH", RECORD, {"data": {"claims": "{}"}}, "application/merge-patch+json")
    assert cluster.verdict_for(name) == "Approved"
    api.delete(path)


def test_upgrade_asks_for_a_new_image_and_the_pool_works_on(cluster):
    versions = json.loads((STATE / "kubernetes.yml").read_text())["lab_versions"]
    if len(versions) < 2:
        pytest.skip("the lab has only one version of Kubernetes")
    cluster.variables["cluster_kubernetes_version"] = versions[-1]
    assert "[PoolImage]" in succeed(cluster.run("upgrade")).output
    assert cluster.api.get(f"{NODES}/{NODE}")["status"]["nodeInfo"]["kubeletVersion"] == f"v{versions[0]}"
    reported = findings(cluster.run("health"))
    assert "PoolImage" in reported and "VersionSkew" not in reported
    cluster.expect_traffic()


def test_restore_keeps_the_pool_and_says_what_returns(cluster):
    run = cluster.restore(**cluster.snapshot())
    assert "Pools (batch)" in run.output and not cluster.has("later")
    eventually(lambda: is_ready(cluster.api.get(f"{NODES}/{NODE}")), "the node of the pool is Ready")
    cluster.expect_traffic()
    assert cluster.verdict_for("batch-10-210-0-35") == "Approved"


def test_node_of_a_machine_that_is_gone_and_then_the_pool_can_be_removed(cluster):
    lab("power-off", "w3")
    eventually(lambda: not is_ready(cluster.api.get(f"{NODES}/{NODE}")), "the node is not Ready")
    assert f"remove_node.yml -e remove_node_name={NODE}" in succeed(cluster.run("pools", "--check")).output
    succeed(cluster.run("remove_node", remove_node_name=NODE))
    assert cluster.api.find(f"{NODES}/{NODE}") is None
    token = join_tokens.parse_token(cluster.token)
    succeed(cluster.run("pools", cluster_pools={}))
    assert (cluster.api.find(token.path), cluster.api.find(POLICY_BINDING)) == (None, None)
    assert not cluster.user_data.exists() and not host("cp1").file("/opt/kubeadm-ha-pools").exists

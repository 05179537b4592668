# SPDX-License-Identifier: GPL-3.0-or-later
"""Faults from the reports of users: the module health_report names each, and operations look before they act."""

from __future__ import annotations

import contextlib
import json
import re
import shlex
import subprocess
import time
from datetime import datetime

import pytest
from release import RELEASE
from support import (
    CONTROL_PLANES,
    KUBECONFIG,
    STATE,
    api,
    cluster_id,
    eventually,
    host,
    lab,
    node_is_ready,
    playbook,
    succeed,
    wait_until_ready,
)

pytestmark = pytest.mark.state("stacked")

MANIFESTS = "/etc/kubernetes/manifests"
KUBELET = "/var/lib/kubelet/config.yaml"
CONFIG_MAPS = "/api/v1/namespaces/kube-system/configmaps"
NEXT = ("--check", "-e", f"cluster_kubernetes_version={RELEASE.series}.99")
WEBHOOK = """
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingWebhookConfiguration
metadata: {name: policy}
webhooks:
  - name: policy.example.com
    admissionReviewVersions: [v1]
    sideEffects: None
    timeoutSeconds: 2
    clientConfig: {service: {namespace: default, name: uninstalled}}
    rules: [{apiGroups: [""], apiVersions: [v1], operations: [CREATE], resources: [pods]}]
"""
AGGREGATED = """
apiVersion: apiregistration.k8s.io/v1
kind: APIService
metadata: {name: v1.gone.example.com}
spec:
  {group: gone.example.com, version: v1, groupPriorityMinimum: 1, versionPriority: 1, service: {namespace: a, name: b}}
"""
# Only one of its pods fits on the node.
WORKLOAD = f"""
apiVersion: apps/v1
kind: Deployment
metadata: {{name: db}}
spec:
  replicas: 2
  selector: {{matchLabels: {{app: db}}}}
  template:
    metadata: {{labels: {{app: db}}}}
    spec:
      nodeSelector: {{kubernetes.io/hostname: w1}}
      terminationGracePeriodSeconds: 1
      containers: [{{name: main, image: {RELEASE.image("pause")}, ports: [{{containerPort: 9, hostPort: 9}}]}}]
"""
BUDGET = """
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: db}
spec: {maxUnavailable: 1, selector: {matchLabels: {app: db}}}
"""


def kubectl(command, given=None):
    argv = [STATE / "kubectl", "--kubeconfig", KUBECONFIG, *shlex.split(command)]
    return subprocess.run(argv, input=given, capture_output=True, text=True, check=True).stdout


@pytest.fixture
def undo():
    with contextlib.ExitStack() as stack:
        yield stack.callback


def create(undo, manifest):
    kubectl("apply -f -", manifest)
    undo(kubectl, "delete --ignore-not-found -f -", manifest)


def run_on(undo, name, command, back):
    host(name).check_output(command)
    undo(host(name).check_output, back)


def change_file(undo, name, command, path):
    """The file returns with its time. Otherwise, the next run restarts the service that is older than the file."""
    run_on(undo, name, f"cp -p --parents {path} /root && {command} {path}", f"mv /root{path} {path}")


def change_manifest(undo, name, pod, script):
    path = f"{MANIFESTS}/{pod}.yaml"
    change = f"cp -p {path} /root/{pod} && sed {shlex.quote(script)} {path} >/root/new && mv /root/new {path}"
    run_on(undo, name, change, f"mv /root/{pod} {path}")


def report(folder, *argv):
    """The run, and its findings that have not passed, by host and code."""
    run = playbook("-e", f"health_directory={folder}", *argv, book="playbooks/health.yml")
    assert run.changes == set()
    findings = json.loads((folder / "health.json").read_text())["findings"]
    return run, {(one["host"], one["code"]): one for one in findings if one["status"] != "pass"}


def errors(run):
    return set(re.findall(r"^ *Error: (\w+): .*? \[(\w+)]\.", run.output, re.MULTILINE))


def ready_replicas():
    return api().get("/apis/apps/v1/namespaces/default/deployments/db")["status"].get("readyReplicas")


def has_all_static_pods():
    pods = api().get("/api/v1/namespaces/kube-system/pods?labelSelector=tier=control-plane")["items"]
    return len(pods) == 4 * len(CONTROL_PLANES)


def all_api_servers_are_ready():
    ask = "kubectl --kubeconfig /etc/kubernetes/admin.conf --request-timeout 5s get --raw /readyz"
    ask += " --server https://127.0.0.1:6443 --tls-server-name kubernetes"
    return all(host(name).run(ask).succeeded for name in CONTROL_PLANES)


def expect_healthy(folder):
    eventually(has_all_static_pods, "each control plane has its four pods", 240)
    # Just after the start of a kubelet, its pods still have their former status.
    eventually(all_api_servers_are_ready, "each API server is ready", 240)
    wait_until_ready()
    succeed(report(folder)[0])


def lease_has_ended(component):
    lease = api().get(f"/apis/coordination.k8s.io/v1/namespaces/kube-system/leases/{component}")["spec"]
    return datetime.fromisoformat(lease["renewTime"]).timestamp() + lease["leaseDurationSeconds"] < time.time()


def has_logged(name, component, pattern):
    return host(name).run(f"grep -qE %s /var/log/pods/kube-system_{component}-*/*/*.log", pattern).rc == 0


@pytest.mark.skipif(RELEASE.minor < 24, reason="older versions have other labels and budgets")
def test_half_broken_cluster_is_not_called_healthy_and_not_upgraded(undo, tmp_path):
    create(undo, f"{WORKLOAD}---{BUDGET}")
    eventually(
        lambda: "1 0" in kubectl("get pdb db -o jsonpath='{.status.currentHealthy} {.status.disruptionsAllowed}'"),
        "a pod",
    )
    create(undo, f"{WEBHOOK}---{AGGREGATED}")
    copy = f"{MANIFESTS}/kube-scheduler.yaml.bak"
    run_on(undo, "cp2", f"cp {MANIFESTS}/kube-scheduler.yaml {copy}", f"rm {copy}")
    kubectl("label node cp3 node-role.kubernetes.io/control-plane-")
    undo(kubectl, "label node cp3 node-role.kubernetes.io/control-plane=")
    proxy = api().get(f"{CONFIG_MAPS}/kube-proxy")["data"]["kubeconfig.conf"]
    patch = "-n kube-system patch configmap kube-proxy --type merge --patch-file /dev/stdin"
    kubectl(patch, json.dumps({"data": {"kubeconfig.conf": proxy.replace(":6443", ":16443")}}))
    undo(kubectl, patch, json.dumps({"data": {"kubeconfig.conf": proxy}}))
    key = "/etc/kubernetes/pki/apiserver-kubelet-client.key"
    run_on(undo, "cp3", f"mv {key} /root/key", f"mv /root/key {key}")
    refusing = {("cluster", "AdmissionWebhook"), ("cluster", "PodDisruptionBudget"), ("cp3", "MissingFiles")}
    refusing |= {("cp2", "StrayManifest"), ("cp3", "RoleLabel")}
    upgrade = playbook(*NEXT, book="playbooks/upgrade.yml")
    assert refusing <= errors(upgrade)
    assert re.search(r"because of db-\S+ \(0/\d nodes are available", upgrade.output)

    data = api().get(f"{CONFIG_MAPS}/kubeadm-config")["data"]
    api().delete(f"{CONFIG_MAPS}/kubeadm-config")
    undo(api().create, CONFIG_MAPS, {"metadata": {"name": "kubeadm-config"}, "data": data})
    run, found = report(tmp_path, "-e", '{"health_waivers": {"AggregatedAPI": "being removed"}}')
    assert run.code != 0
    assert {*refusing, ("cluster", "StaleEndpoint"), ("cluster", "MissingConfigMap")} <= found.keys()
    assert found["w1", "StaleEndpoint"]["status"] == "fail"  # nothing listens there
    assert found["cluster", "AggregatedAPI"]["waived"] == "being removed"
    assert found["cluster", "ChangedByHand"]["status"] == "unknown"
    flag = '{"cluster_configuration": {"apiServer": {"extraArgs": {"shutdown-delay-duration": "9s"}}}}'
    diagnosis = playbook("-e", flag, book="playbooks/recover.yml")
    assert "No problems." not in diagnosis.output
    assert set(diagnosis.changed.values()) == {0}
    assert {("cluster", "AdmissionWebhook")} <= errors(diagnosis)
    assert "cluster: lost ConfigMap: cluster_configuration: found other settings" in diagnosis.output
    assert ("cluster", "MissingConfigMap") in errors(diagnosis)
    assert "cp3: lost label" in diagnosis.output
    assert "[StrayManifest]" in diagnosis.output
    assert "[StaleEndpoint]" in diagnosis.output


def test_crashing_schedulers_fail_the_report_and_the_verification(undo, tmp_path):
    undo(expect_healthy, tmp_path)
    for name in CONTROL_PLANES:
        change_manifest(undo, name, "kube-scheduler", r"s|^\( *\)- kube-scheduler$|&\n\1- --no-such=flag|")
    eventually(lambda: all(has_logged(name, "kube-scheduler", "no-such") for name in CONTROL_PLANES), "three crashes")
    eventually(lambda: lease_has_ended("kube-scheduler"), "the lease ends")
    _run, found = report(tmp_path)
    assert ("cluster", "NoLeader") in found
    assert all("unknown flag: --no-such" in found[name, "ComponentDown"]["found"] for name in CONTROL_PLANES)
    assert "Remove the flag" in playbook(*NEXT, book="playbooks/upgrade.yml").output
    site = playbook("-e", "cluster_verify_timeout_seconds=1")
    assert site.code != 0
    assert "[NoLeader]" in site.output
    assert "unknown flag: --no-such" in site.output


def test_kubelets_get_a_lost_certificate_again(tmp_path):
    for name in ("w2", "cp2"):
        host(name).check_output("rm /var/lib/kubelet/pki/kubelet-client*; systemctl restart kubelet || true")
    _run, found = report(tmp_path)
    assert "kubelet-client-current.pem (no such file)" in found["w2", "CertificateExpired"]["found"]
    assert ("w2", "ComponentDown") in found
    succeed(playbook("-e", "certificates_renew=true", book="playbooks/certificates.yml"))
    expect_healthy(tmp_path)


def test_stopped_kubelet_is_named_and_started_and_a_crashing_one_is_not_called_repaired(undo, tmp_path):
    flags = "/var/lib/kubelet/kubeadm-flags.env"
    undo(expect_healthy, tmp_path)
    run_on(undo, "w1", "systemctl stop kubelet", "systemctl start kubelet")
    mend = f"sed -i 's/--bogus //' {flags}; systemctl restart kubelet"
    run_on(undo, "w2", f"""sed -i 's/="/="--bogus /' {flags}; systemctl restart kubelet || true""", mend)
    _run, found = report(tmp_path)
    assert "systemctl start kubelet" in found["w1", "ComponentDown"]["action"]
    assert "unknown flag: --bogus" in found["w2", "ComponentDown"]["found"]
    eventually(lambda: not node_is_ready("w2"), "w2 is not Ready")
    run = playbook("-e", "recover_apply=true", "-e", "cluster_verify_timeout_seconds=5", book="playbooks/recover.yml")
    assert run.code != 0
    assert "Not finished: w2: changed settings" in run.output
    assert "Repaired" not in run.output
    eventually(lambda: node_is_ready("w1"), "the run has started the kubelet of w1")


def stop_etcd(name):
    stop = "crictl stop --timeout 5 $(crictl ps -q --name 'kube-apiserver|etcd')"
    host(name).check_output(f"systemctl stop kubelet; {stop}")


def test_changes_of_etcd_by_hand_stop_an_upgrade_and_are_no_loss_of_data(undo, tmp_path):
    undo(expect_healthy, tmp_path)
    undo(host("cp2").check_output, "systemctl start kubelet")
    stop_etcd("cp2")
    back = "mv /var/lib/disk2/member /var/lib/etcd/"
    run_on(undo, "cp2", "mkdir -p -m 700 /var/lib/disk2 && mv /var/lib/etcd/member /var/lib/disk2/", back)
    output = report(tmp_path)[0].output
    assert "Do not start it" in output
    assert "systemctl start kubelet" not in output
    script = (
        r"s|^\( *path: \)/var/lib/etcd$|\1/var/lib/disk2|; s|^\( *\)- etcd$|&\n\1- --quota-backend-bytes=8589934592|"
    )
    change_manifest(undo, "cp2", "etcd", script)
    assert "data lost" not in playbook(book="playbooks/recover.yml").output
    refused = playbook(*NEXT, book="playbooks/upgrade.yml").output
    assert "cp2: etcd's data folder: found /var/lib/disk2, expected /var/lib/etcd, as in kubeadm-config" in refused
    assert "cp2: etcd --quota-backend-bytes: found 8589934592" in refused


def test_member_with_a_damaged_database_is_replaced(tmp_path):
    stop_etcd("cp3")
    host("cp3").check_output("dd if=/dev/zero of=/var/lib/etcd/member/snap/db bs=4096 count=4 conv=notrunc")
    host("cp3").check_output("systemctl start kubelet")
    eventually(lambda: has_logged("cp3", "etcd", "panic"), "etcd crashes")
    assert "its data is damaged" in playbook(book="playbooks/recover.yml").output
    succeed(playbook("-e", "recover_apply=true", book="playbooks/recover.yml"))
    expect_healthy(tmp_path)


def test_reboot_stops_if_an_evicted_pod_does_not_start_again(undo, tmp_path):
    create(undo, WORKLOAD)
    eventually(ready_replicas, "a pod runs")
    # The plan would refuse a quota that exists already.
    client = f"{STATE}/kubectl --kubeconfig {KUBECONFIG}"
    script = (
        f"{client} create quota none --hard pods=0; sleep 3; {client} delete pods --field-selector status.phase=Pending"
    )
    (tmp_path / "hook.yml").write_text(json.dumps([{"ansible.builtin.shell": script, "delegate_to": "localhost"}]))
    undo(kubectl, "delete quota none")
    given = f"reboot_force=true reboot_drain_timeout_seconds=15 cluster_hook_before_drain={tmp_path}/hook.yml"
    run = playbook("--limit", "w1,w2", "-e", given, book="playbooks/reboot.yml")
    assert run.code != 0
    assert re.search(
        r"ReplicaSet default/db-\w+: found 0 Ready pods .*exceeded quota.*\[WorkloadUnavailable]", run.output
    )
    assert [name for name, task in run.changes if task == "Reboot"] == ["w1"]


def test_faults_of_hosts_and_networks_are_found(undo, tmp_path):
    undo(expect_healthy, tmp_path)
    kubectl("cordon w1")  # without VRRP, the virtual IP can move and end this connection
    undo(kubectl, "uncordon w1")
    for name, rule in (
        ("w1", "INPUT -p tcp --dport 10250 -j REJECT"),
        ("w2", "OUTPUT -d 10.244.0.0/16 -j REJECT"),
        ("cp1", "OUTPUT -m conntrack --ctorigdst 10.96.0.1 -j REJECT"),
        *((name, "INPUT -p vrrp -j DROP") for name in ("lb1", "lb2")),
    ):
        run_on(undo, name, f"iptables -I {rule}", f"iptables -D {rule}")
    run_on(undo, "cp3", f"mv {MANIFESTS}/kube-scheduler.yaml /root", f"mv /root/kube-scheduler.yaml {MANIFESTS}")
    run_on(undo, "w1", "touch /run/reboot-required", "rm /run/reboot-required")
    run_on(undo, "w2", "systemctl stop bridge-network", "systemctl start bridge-network")
    change_file(undo, "lb2", "sed -i s/10.210.0.23/10.210.0.29/", "/etc/haproxy/haproxy.cfg")
    expected = {
        *(("w1", code) for code in ("KubeletUnreachable", "RebootDue", "CordonedNode")),
        *(("w2", code) for code in ("PodNetwork", "ClusterDNS", "PodRoutes")),
        ("cp1", "ServiceUnreachable"),
        ("cp3", "ComponentDown"),
        ("lb2", "LoadBalancer"),
        ("cluster", "VirtualIPHolders"),
    }
    # An API server keeps its connection to a kubelet.
    host("w1").check_output("systemctl restart kubelet")
    assert expected - report(tmp_path)[1].keys() == set()


def test_report_is_written_without_an_api(undo, tmp_path):
    undo(expect_healthy, tmp_path)
    lab("power-off", "cp1", "cp2")
    undo(lab, "power-on", "cp1", "cp2")
    run, found = report(tmp_path)
    assert run.code != 0
    assert found["cluster", "EtcdQuorum"]["status"] == "fail"
    assert {found[key]["status"] for key in (("cp1", "Unreachable"), ("cluster", "NodeNotReady"))} == {"unknown"}


def test_symptoms_of_kubeadms_troubleshooting_page_are_found(undo, tmp_path):
    undo(expect_healthy, tmp_path)
    create(undo, WORKLOAD)
    eventually(ready_replicas, "a pod runs")
    without_portmap = """echo '{"cniVersion": "0.4.0", "name": "a", "plugins": [{"type": "bridge"}]}'"""
    run_on(undo, "w1", f"{without_portmap} >/etc/cni/net.d/00-a.conflist", "rm /etc/cni/net.d/00-a.conflist")
    hairpin = "echo {} | tee /sys/class/net/cni0/brif/*/hairpin_mode"
    run_on(undo, "w1", hairpin.format(0), hairpin.format(1))
    run_on(undo, "w2", "systemctl stop containerd", "systemctl start containerd")
    change_file(undo, "cp3", "sed -i 's/SystemdCgroup = true/SystemdCgroup = false/'", "/etc/containerd/config.toml")
    other = "s|authority-data: .*|authority-data: $(base64 -w0 /etc/kubernetes/pki/front-proxy-ca.crt)|"
    run_on(undo, "cp2", f'mkdir -p .kube; sed "{other}" /etc/kubernetes/admin.conf >.kube/config', "rm .kube/config")
    change_file(undo, "cp1", "echo 'podPidsLimit: 99' >>", KUBELET)
    data = api().get(f"{CONFIG_MAPS}/kube-proxy")["data"]
    api().delete(f"{CONFIG_MAPS}/kube-proxy")
    undo(api().create, CONFIG_MAPS, {"metadata": {"name": "kube-proxy"}, "data": data})
    _run, found = report(tmp_path)
    expected = {("w1", "HostPort"), ("w1", "Hairpin"), ("w2", "ComponentDown"), ("cp3", "CgroupDriver")}
    expected |= {("cp2", "StaleKubeconfig"), ("cp1", "ChangedByHand"), ("cluster", "MissingConfigMap")}
    assert expected - found.keys() == set()
    assert {("cp1", "ChangedByHand"), ("cluster", "MissingConfigMap")} <= errors(
        playbook(*NEXT, book="playbooks/upgrade.yml")
    )


def test_faults_that_hurt_only_later_are_found(undo, tmp_path):
    undo(expect_healthy, tmp_path)
    standby = "lb1" if "10.210.0.10/" in host("lb2").check_output("ip address") else "lb2"
    run_on(undo, standby, "systemctl stop keepalived", "systemctl start keepalived")
    run_on(undo, "cp2", "mv /etc/kubernetes/pki/sa.key /root", "mv /root/sa.key /etc/kubernetes/pki")
    run_on(undo, "w1", "iptables -I FORWARD -j DROP", "iptables -D FORWARD -j DROP")
    select = """-n kube-system patch ds kube-proxy -p '{"spec": {"template": {"spec": {"nodeSelector": {"a": %s}}}}}'"""
    kubectl(select % '"typo"')
    undo(kubectl, select % "null")
    binding = kubectl("get clusterrolebinding system:coredns -o yaml")
    kubectl("delete -f -", binding)
    undo(kubectl, "create -f -", binding)
    # Its backend is Ready, and does not speak TLS.
    backend = "{namespace: kube-system, name: kube-dns, port: 9153}}\n    namespaceSelector: {matchLabels: {a: b}}"
    create(undo, WEBHOOK.replace("{namespace: default, name: uninstalled}}", backend))
    create(undo, "{apiVersion: v1, kind: Namespace, metadata: {name: shop, labels: {a: b}}}")
    eventually(lambda: not kubectl("-n kube-system get pods -l k8s-app=kube-proxy"), "the pods have ended")
    refusing = {("cp2", "MissingFiles"), ("cluster", "MissingPermissions"), ("cluster", "PodCreation")}
    _run, found = report(tmp_path)
    failed = {key for key, one in found.items() if one["status"] == "fail"}
    assert {*refusing, (standby, "ComponentDown"), ("w1", "Firewalld"), ("w2", "MissingKubeProxy")} <= failed
    (holder,) = {"lb1", "lb2"} - {standby}
    refusing |= {(standby, "ComponentDown"), (holder, "NoStandby")}
    assert errors(playbook("--check", "-e", "reboot_force=true", book="playbooks/reboot.yml")) == refusing


def test_what_would_not_start_again_is_found_and_not_restarted(undo, tmp_path):
    undo(expect_healthy, tmp_path)
    expected = set()
    for name, command, path in (
        ("w1", "rm", "/etc/kubernetes/kubelet.conf"),
        ("w1", "rm", "/opt/cni/bin/bridge"),
        ("w2", "rm", KUBELET),
        ("cp1", "echo 'maxPods: [oops' >>", KUBELET),
        ("cp1", "echo '[broken' >>", "/etc/containerd/config.toml"),
        ("cp2", "truncate -s 1500", "/etc/kubernetes/scheduler.conf"),
        ("cp3", "truncate -s 0", "/etc/kubernetes/pki/sa.key"),
        ("lb1", "echo '  bogus' >>", "/etc/haproxy/haproxy.cfg"),
    ):
        change_file(undo, name, command, path)
        expected.add(f"{name}: {path}: found")
    for name, service in (("w2", "kubelet"), ("lb2", "keepalived")):
        run_on(undo, name, f"systemctl disable {service}", f"systemctl enable {service}")
        expected.add(f"{name}: {service}.service: found a disabled service")
    binding = kubectl("get clusterrolebinding kubeadm:node-autoapprove-certificate-rotation -o yaml")
    kubectl("delete -f -", binding)
    undo(kubectl, "create -f -", binding)
    select = """-n kube-system patch service kube-dns -p '{"spec": {"selector": {"k8s-app": "%s"}}}'"""
    kubectl(select % "typo")
    undo(kubectl, select % "kube-dns")
    run, found = report(tmp_path)
    assert {one for one in expected if f"Error: {one}" not in run.output} == set()
    assert found["cluster", "MissingPermissions"]["status"] == "warn"
    assert "Error: cluster: Service kube-system/kube-dns: found one that selects no Ready pod" in run.output
    reboot = playbook("--check", "-e", "reboot_force=true", book="playbooks/reboot.yml").output
    assert {one for one in expected if f"Error: {one}" not in reboot} == set()
    upgrade = errors(playbook(*NEXT, book="playbooks/upgrade.yml"))
    assert {("w2", "MissingFiles"), ("cp1", "DamagedFile"), ("cp3", "DamagedFile")} <= upgrade


def test_removal_and_replacement_of_the_ca_look_first(undo):
    create(undo, WEBHOOK)
    copy = f"{MANIFESTS}/kube-scheduler.yaml.bak"
    run_on(undo, "cp2", f"cp {MANIFESTS}/kube-scheduler.yaml {copy}", f"rm {copy}")
    removal = playbook("-e", "remove_node_name=w2", book="playbooks/remove_node.yml")
    assert (errors(removal), removal.changes) == ({("cluster", "AdmissionWebhook")}, set())
    rotation = playbook("-e", f"certificates_rotate_ca={cluster_id()}", book="playbooks/certificates.yml")
    assert {("cluster", "AdmissionWebhook"), ("cp2", "StrayManifest")} <= errors(rotation)
    assert rotation.changes == set()

# SPDX-License-Identifier: GPL-3.0-or-later
"""With the inventory of export.yml, the plan changes no setting: after plain commands, and after site.yml.

The cluster of plain commands then gets kubelets and a proxy like those of kubespray, and is taken over.

The playbooks run the modules export_info, export_inventory and kubespray_node.
"""

from __future__ import annotations

import json
import os
import re
import signal
import subprocess
from pathlib import Path

import pytest
import yaml
from kubelab.settings import HOSTS
from plain_commands import commands_for
from release import RELEASE, variables
from support import ROOT, STATE, ansible_environment, eventually, host, lab, listing, needs_attention, playbook, succeed

pytestmark = pytest.mark.state("empty")

CONTROL_PLANE, WORKER = NODES = ("cp1", "w1")
ADDRESS = HOSTS[CONTROL_PLANE].address
SECRET, TEXT = "s3cr3t-of-the-test", "{{ text }}{% x"
KUBECTL = "kubectl --kubeconfig /etc/kubernetes/admin.conf"
POLICY = "apiVersion: audit.k8s.io/v1\nkind: Policy\nrules: [{level: None}]\n"
OF_KUBELET = "/var/lib/kubelet/config.yaml"
OF_KUBESPRAY = "/etc/kubernetes/kubelet-config.yaml"

FLAGS = {
    "event-ttl": "2h",
    "audit-policy-file": "/etc/kubernetes/own/audit.yaml",
    "token-auth-file": "/etc/kubernetes/own/tokens.csv",
    "cors-allowed-origins": "^{{ text }}$",
    "service-account-jwks-uri": f"https://user:{SECRET}@{ADDRESS}/keys",
}
NAMES = ["k8s.test", "localhost", "127.0.0.1"]
VOLUME = {"name": "own", "hostPath": "/etc/kubernetes/own", "mountPath": "/etc/kubernetes/own", "readOnly": True}

BY_HAND = f"""
set -e
{KUBECTL} label node {WORKER} example.com/rack=7 node-role.kubernetes.io/worker=
{KUBECTL} taint node {WORKER} example.com/slow=yes:PreferNoSchedule
{KUBECTL} taint node {CONTROL_PLANE} node-role.kubernetes.io/control-plane-
{KUBECTL} run workload --image={RELEASE.image("pause")} --overrides='{{"spec": {{"nodeName": "{WORKER}"}}}}'
{KUBECTL} wait --for=condition=Ready --timeout=3m --all nodes
# With both nodes Ready, the pods of DNS spread. Otherwise site.yml would move one.
{KUBECTL} --namespace kube-system delete pods --selector k8s-app=kube-dns
{KUBECTL} wait --for=condition=Ready --timeout=3m --all pods --all-namespaces
"""

AS_KUBESPRAY = f"""
set -e
cp {OF_KUBELET} {OF_KUBESPRAY}
printf 'kubeReserved:\\n  cpu: "100m"\\n' >> {OF_KUBESPRAY}
echo 'containerRuntimeEndpoint : unix:///run/containerd/containerd.sock' >> {OF_KUBESPRAY}
sed -i '/^containerRuntimeEndpoint:/d' {OF_KUBESPRAY}
cat > /etc/kubernetes/kubelet.env <<ENV
KUBELET_ARGS="--v=2 --node-ip=$ADDRESS --config={OF_KUBESPRAY} --kubeconfig=/etc/kubernetes/kubelet.conf"
ENV
rm -r /etc/systemd/system/kubelet.service.d /etc/default/kubelet
cd /etc/systemd/system
cat > kubelet.service <<'UNIT'
[Service]
EnvironmentFile=-/etc/kubernetes/kubelet.env
ExecStart=/usr/local/bin/kubelet $KUBELET_ARGS
Restart=always
[Install]
WantedBy=multi-user.target
UNIT
printf '[Service]\\nExecStart=/bin/true\\n' > k8s-certs-renew.service
printf '[Timer]\\nOnCalendar=yearly\\n[Install]\\nWantedBy=timers.target\\n' > k8s-certs-renew.timer
systemctl daemon-reload
systemctl enable --now --quiet k8s-certs-renew.timer
systemctl restart kubelet
"""

NGINX = "/etc/kubernetes/manifests/nginx-proxy.yml"
# busybox forwards instead of nginx.
WITH_PROXY = f"""
set -e
mkdir -p /etc/kubernetes/manifests
cat > {NGINX} <<POD
apiVersion: v1
kind: Pod
metadata:
  name: nginx-proxy
  namespace: kube-system
  labels:
    k8s-app: kube-nginx
spec:
  hostNetwork: true
  terminationGracePeriodSeconds: 1
  containers:
    - name: proxy
      image: {RELEASE.image("pause")}
      command: [busybox, nc, -ll, -p, "6443", -e, busybox, nc, {ADDRESS}, "6443"]
POD
again sh -c 'ss -Htln sport 6443 | grep -q .'
sed -i 's,server: .*,server: https://localhost:6443,' /etc/kubernetes/kubelet.conf
"""

# The DaemonSet names the proxy as kubespray's Calico does.
THROUGH_PROXY = f"""
set -e
mv /etc/kubernetes/pki /etc/kubernetes/ssl
ln -s ssl /etc/kubernetes/pki
k() {{ {KUBECTL} --namespace kube-system "$@"; }}
k get configmap kube-proxy -o yaml | sed 's,server: .*,server: https://127.0.0.1:6443,' | k replace -f -
k delete pods -l k8s-app=kube-proxy
k create configmap api --from-literal KUBERNETES_SERVICE_HOST=localhost --from-literal KUBERNETES_SERVICE_PORT=6443
k create -f - <<SET
apiVersion: apps/v1
kind: DaemonSet
metadata: {{name: network}}
spec:
  selector: {{matchLabels: {{app: network}}}}
  template:
    metadata: {{labels: {{app: network}}}}
    spec:
      hostNetwork: true
      containers: [{{name: agent, image: "{RELEASE.image("pause")}", envFrom: [{{configMapRef: {{name: api}}}}]}}]
SET
k rollout status --timeout=3m daemonset/network daemonset/kube-proxy
"""


class Place:
    """A folder with a list of hosts, and the exports of a test."""

    def __init__(self, folder):
        self.folder = folder
        of_lab = {
            name: value for name, value in variables().items() if name.endswith(("_url", "_repository", "_errors"))
        }
        of_lab |= {name: variables()[name] for name in ("cluster_crictl_version", "cluster_cni_plugins_version")}
        self.given = {"ansible_ssh_common_args": f"-F {STATE / 'ssh_config'}", "ansible_user": "root", **of_lab}
        self.hosts = self.write("list", hosts=dict.fromkeys(NODES), vars={**self.given, "ansible_become_pass": SECRET})

    def write(self, name, **everything):
        (self.folder / f"{name}.yml").write_text(yaml.safe_dump({"all": everything}))
        return self.folder / f"{name}.yml"

    def run(self, book, inventory, *argv):
        log = self.folder / "playbook.log"
        return playbook(*argv, inventory=inventory, book=f"playbooks/{book}.yml", log=log, searched=False)

    def export(self, name, *argv, hosts=None, outcome=succeed):
        run = outcome(self.run("export", hosts or self.hosts, "-e", f"export_path={self.folder / name}", *argv))
        written = [path.read_text() for path in (self.folder / name).rglob("*") if path.is_file()]
        assert SECRET not in "".join([run.output, *written])
        return self.folder / name / "hosts.yml"

    def plan(self, inventory):
        output = succeed(self.run("plan", inventory)).output
        assert not re.search(": change (?!mode of /var/lib/etcd:)", output), output  # that mode is no setting
        assert not re.search("(add|remove) the (label|taint)", output), output
        return output


def values(inventory, name):
    """The variables of a host, as a playbook gets them."""
    command = ["ansible", name, "-i", inventory, "-m", "debug", "-a", "var=hostvars[inventory_hostname]"]
    environment = {**ansible_environment(), "ANSIBLE_CALLBACK_RESULT_FORMAT": "json"}
    done = subprocess.run(command, cwd=ROOT, env=environment, capture_output=True, text=True, check=True)
    return json.loads(done.stdout.partition("=>")[2])["hostvars[inventory_hostname]"]


def report(inventory):
    return (inventory.parent / "report.txt").read_text()


def containers():
    pods = f"{KUBECTL} get pods -A -l k8s-app!=kube-proxy -o jsonpath='{{..containerID}}'"
    return host(CONTROL_PLANE).check_output(pods).split()


def kill_when(condition, inventory, *argv):
    """Kill site.yml as soon as this command succeeds on the worker."""
    command = ["ansible-playbook", "site.yml", "-i", inventory, *argv]
    options = {"cwd": ROOT, "env": ansible_environment(), "stdout": subprocess.DEVNULL, "start_new_session": True}
    with subprocess.Popen(command, **options) as killed:
        try:
            eventually(lambda: host(WORKER).run(condition).rc == 0, condition, 400)
        finally:
            os.killpg(killed.pid, signal.SIGKILL)


def configz(name):
    return json.loads(host(CONTROL_PLANE).check_output(f"{KUBECTL} get --raw /api/v1/nodes/{name}/proxy/configz"))


@pytest.fixture(scope="class")
def place(boot, keeps_lab, tmp_path_factory):
    if keeps_lab:
        lab("reinstall", *NODES)
    else:
        lab("down")  # each class needs new hosts
        boot(*NODES)
    return Place(tmp_path_factory.mktemp("export"))


@pytest.fixture(scope="class")
def plain(place):
    bare = commands_for(RELEASE)
    bare.in_parallel(lambda name: bare.ssh(name, bare.PREPARE, ADDRESS=HOSTS[name].address, VERSION=RELEASE.tag), NODES)
    documents = [
        {
            "apiVersion": bare.KUBEADM_API,
            "kind": "InitConfiguration",
            "localAPIEndpoint": {"advertiseAddress": ADDRESS},
        },
        {
            "apiVersion": bare.KUBEADM_API,
            "kind": "ClusterConfiguration",
            "kubernetesVersion": RELEASE.tag,
            "networking": {"podSubnet": "10.200.0.0/16", "serviceSubnet": "10.201.0.0/16"},
            "etcd": {"local": {**RELEASE.etcd, "extraArgs": RELEASE.arguments({"quota-backend-bytes": "4294967296"})}},
            "apiServer": {"extraArgs": RELEASE.arguments(FLAGS), "extraVolumes": [VOLUME], "certSANs": NAMES},
        },
        {
            "apiVersion": "kubelet.config.k8s.io/v1beta1",
            "kind": "KubeletConfiguration",
            **variables()["cluster_kubelet_configuration"],
            "maxPods": 50,
        },
        {
            "apiVersion": "kubeproxy.config.k8s.io/v1alpha1",
            "kind": "KubeProxyConfiguration",
            "conntrack": {"maxPerCore": 0},
            "iptables": {"syncPeriod": "45s"},
        },
    ]
    script = f"""
    set -e
    mkdir -p /etc/kubernetes/own
    printf %s "$POLICY" > /etc/kubernetes/own/audit.yaml
    echo {SECRET},jane,1 > /etc/kubernetes/own/tokens.csv
    printf %s "$CONFIGURATION" > /root/kubeadm.yaml
    kubeadm init --config /root/kubeadm.yaml{bare.SKIPPED}{bare.IGNORED} > /dev/null
    kubeadm token create --print-join-command
    """
    line = bare.ssh(CONTROL_PLANE, script, POLICY=POLICY, CONFIGURATION=yaml.safe_dump_all(documents)).strip()
    bare.ssh(WORKER, f"{line}{bare.IGNORED} && sed -i 's/^maxPods: 50/maxPods: 70/' {OF_KUBELET}")
    bare.ssh(WORKER, "systemctl restart kubelet")
    for name in NODES:
        bare.connect(name, {one: f"10.200.{number}.0/24" for number, one in enumerate(NODES)})
    bare.ssh(CONTROL_PLANE, f"{bare.AGAIN}again {KUBECTL} get serviceaccount default\n{BY_HAND}")
    pods = len(host(CONTROL_PLANE).check_output(f"{KUBECTL} get pods --all-namespaces --output name").split())
    eventually(
        lambda: sum(len(host(name).file("/var/lib/kubelet/pods").listdir()) for name in NODES) == pods,
        "the kubelets have removed the files of the deleted pods",
    )
    return place


class TestPlainCommands:
    def test_export_changes_no_host_and_its_plan_no_setting(self, plain):
        before = {name: listing(name) for name in NODES}
        inventory = plain.export("first", "-vvv", "--diff")
        for name in NODES:
            assert listing(name) == before[name]
        assert f"Step for {WORKER}: record the kubelet's present maxPods" in plain.plan(inventory)
        own, worker = (values(inventory, name) for name in NODES)
        assert own["cluster_control_plane_endpoint"] == f"{ADDRESS}:6443"
        assert own["cluster_configuration"]["apiServer"] == {
            "extraArgs": {name: value for name, value in FLAGS.items() if SECRET not in value},
            "extraVolumes": [VOLUME],
            "certSANs": NAMES,
        }
        assert own["cluster_kube_proxy_configuration"] == {
            "conntrack": {"maxPerCore": 0},
            "iptables": {"syncPeriod": "45s"},
        }
        assert own["cluster_containerd_cri_settings"] == {"restrict_oom_score_adj": True}
        assert (own["cluster_kubelet_configuration"]["maxPods"], own["cluster_control_plane_schedulable"]) == (50, True)
        assert worker["cluster_node_kubelet_configuration"] == {"maxPods": 70}
        assert worker["cluster_node_labels"] == {"example.com/rack": "7", "node-role.kubernetes.io/worker": ""}
        assert worker["cluster_node_taints"] == [
            {"key": "example.com/slow", "value": "yes", "effect": "PreferNoSchedule"}
        ]
        assert (inventory.parent / ".files/etc/kubernetes/own/audit.yaml").read_text() == POLICY
        for name in ("--service-account-jwks-uri", "tokens.csv", "ansible_become_pass", "10-bridge.conflist"):
            assert name in report(inventory)

    def test_export_replaces_no_file(self, plain):
        inventory = plain.export("again")
        argv = ("-e", f"export_path={inventory.parent}")
        assert succeed(plain.run("export", plain.hosts, *argv)).changes == set()
        inventory.write_text("mine")
        assert "[ExportExists]" in plain.run("export", plain.hosts, *argv).output
        assert inventory.read_text() == "mine"

    def test_silent_host_of_a_kubespray_inventory_keeps_its_place(self, plain):
        silent = {"ansible_host": HOSTS[WORKER].address, "ansible_port": 1, "ip": HOSTS[WORKER].address}
        groups = {
            "kube_control_plane": {CONTROL_PLANE: None},
            "etcd": {CONTROL_PLANE: None},
            "kube_node": {"n": silent},
        }
        hosts = plain.write("groups", children={name: {"hosts": one} for name, one in groups.items()}, vars=plain.given)
        inventory = plain.export("silent", hosts=hosts, outcome=needs_attention)
        found = values(inventory, "n")
        assert (found["group_names"], found["cluster_node_name"], found["ansible_port"]) == (["workers"], WORKER, 1)
        assert "no answer" in report(inventory)

    def test_takes_over_kubelets_of_kubespray_after_a_rollback_and_an_interruption(self, plain):
        bare = commands_for(RELEASE)
        before_kubespray = plain.export("old")
        bare.ssh(WORKER, bare.AGAIN + WITH_PROXY)
        bare.ssh(CONTROL_PLANE, THROUGH_PROXY)
        bare.in_parallel(lambda name: bare.ssh(name, AS_KUBESPRAY, ADDRESS=HOSTS[name].address), NODES)
        assert "kubeReserved.cpu only in" in plain.run("plan", before_kubespray).output
        inventory = plain.export("kubespray")
        settings, running = [configz(name) for name in NODES], containers()
        refused = plain.run("site", inventory)
        assert ("[Confirmation]" in refused.output, refused.changes) == (True, set())
        confirm = ("-e", f"take_over_confirm={report(inventory).split()[3].strip(',')}")

        host(CONTROL_PLANE).check_output("echo KUBELET_EXTRA_ARGS=--max-pods=33 > /etc/default/kubelet")
        assert "other values of maxPods" in plain.run("site", inventory, *confirm).output
        assert OF_KUBESPRAY in host(CONTROL_PLANE).check_output("pgrep -ax kubelet")
        host(CONTROL_PLANE).check_output("rm /etc/default/kubelet")

        kill_when(f"pgrep -ax kubelet | grep {OF_KUBELET}", inventory, *confirm)
        assert host(WORKER).file(OF_KUBESPRAY).exists
        kill_when("grep 127.0.0.1:7445 /etc/kubernetes/kubelet.conf", inventory, *confirm)

        assert "DaemonSet kube-system/network among its users" in succeed(plain.run("site", inventory, *confirm)).output
        assert ([configz(name) for name in NODES], containers()) == (settings, running)
        assert not host(CONTROL_PLANE).service("k8s-certs-renew.timer").is_running
        assert host(WORKER).file(NGINX).exists
        host(CONTROL_PLANE).check_output(f"{KUBECTL} --namespace kube-system delete daemonset network")
        succeed(plain.run("site", inventory))
        eventually(lambda: not host(WORKER).check_output("ss -Htln sport 6443"), "the end of the proxy", 60)
        last = succeed(plain.run("site", inventory))
        assert (last.changes, "[StaleEndpoint]" in last.output) == (set(), False)
        host(WORKER).check_output(f"kubeadm upgrade node --patches /etc/kubernetes/patches{bare.IGNORED}")
        upgraded = yaml.safe_load(host(WORKER).file(OF_KUBELET).content_string)
        assert (upgraded["maxPods"], upgraded["kubeReserved"]) == (70, {"cpu": "100m"})


class TestSite:
    def test_site_changes_nothing_with_the_export_of_its_own_cluster(self, place):
        files = [
            {"path": "/etc/kubernetes/files/public", "content": f"{TEXT}\n", "secret": False},
            {"path": "/etc/kubernetes/files/private", "content": SECRET, "pods": ["kube-scheduler"]},
        ]
        given = {
            **variables(),
            **place.given,
            "cluster_control_plane_endpoint": f"{HOSTS[WORKER].address}:8443",
            "cluster_virtual_ip": "",
            "cluster_network": "bridge",
            "cluster_network_policy": False,
            "cluster_configuration": {"etcd": {"local": RELEASE.etcd}},
            "cluster_containerd_cri_settings": {"restrict_oom_score_adj": True},
            "cluster_kube_proxy_configuration": {"conntrack": {"maxPerCore": 0}},
            "cluster_kubeconfig_path": str(place.folder / "own" / "kubeconfig"),
            "cluster_security_profile": "hardened",
            "cluster_registry_mirrors": {"registry.test": [f"https://{ADDRESS}:5000/cache"]},
            "cluster_control_plane_files": "FILES",
        }
        own = {"cluster_node_kubelet_configuration": {"maxPods": 70}, "cluster_node_labels": {"example.com/rack": "7"}}
        groups = {"control_plane": {CONTROL_PLANE: None}, "workers": {WORKER: own}, "load_balancers": {WORKER: None}}
        built = place.write("built", children={name: {"hosts": one} for name, one in groups.items()}, vars=given)
        built.write_text(built.read_text().replace(": FILES", f": !unsafe {json.dumps(files)}"))
        succeed(place.run("site", built))
        inventory = place.export("site", "-vvv", "--diff")
        assert place.run("plan", inventory).code != 0
        assert ".files/etc/kubernetes/files/private" in report(inventory)
        Path(inventory.parent, ".files/etc/kubernetes/files/private").write_text(SECRET)
        place.plan(inventory)
        kubeconfig = f"cluster_kubeconfig_path={given['cluster_kubeconfig_path']}"
        assert succeed(place.run("site", inventory, "-e", kubeconfig)).changes == set()

        local = ("-e", "cluster_load_balancer=local", "-e", "cluster_endpoint_confirm=127.0.0.1:7445")
        built.write_text(built.read_text().replace("cluster_control_plane_endpoint:", "cluster_external_endpoint:"))
        succeed(place.run("site", built, *local))
        inventory = place.export("local")
        Path(inventory.parent, ".files/etc/kubernetes/files/private").write_text(SECRET)
        assert values(inventory, WORKER)["cluster_external_endpoint"] == given["cluster_control_plane_endpoint"]
        place.plan(inventory)
        assert succeed(place.run("site", inventory, "-e", kubeconfig)).changes == set()

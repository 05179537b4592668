# SPDX-License-Identifier: GPL-3.0-or-later
"""A cluster that kubespray itself has built is taken over, with its etcd, and then operated.

It needs KUBESPRAY=DIR. The tests build on each other.
take_over_etcd.yml runs the module kubespray_etcd.
"""

from __future__ import annotations

import contextlib
import json
import os
import re
import signal
import subprocess

import kubespray
import pytest
import yaml
from kubelab.settings import HOSTS, STATE
from release import older_release, upgrade_target
from support import (
    KUBECONFIG,
    ROOT,
    ansible_environment,
    api,
    eventually,
    host,
    lab,
    node_is_ready,
    playbook,
    succeed,
    wait_until_ready,
)
from traffic import PODS, Writer, expect_service_across_nodes, pod

pytestmark = [
    pytest.mark.state("empty", older=True),
    pytest.mark.skipif(not kubespray.CHECKOUT, reason="KUBESPRAY is not set"),
]

FIRST, SECOND, THIRD = CONTROL_PLANES = ("cp1", "cp2", "cp3")
WORKER, NEW = "w1", "w4"
NODES = (*CONTROL_PLANES, WORKER)
KUBECTL = "kubectl --kubeconfig /etc/kubernetes/admin.conf"
CRI = "cluster_containerd_cri_settings"
MANIFEST = "/etc/kubernetes/manifests/etcd.yaml"
LOOKUP = "nslookup -type=a kubernetes.default.svc.cluster.local | busybox grep -q 10.233.0.1"
RESOLVE = f"while :; do {LOOKUP} && echo resolved || echo failed; sleep 1; done"


class Exported:
    def __init__(self, folder):
        self.inventory, self._variables = folder / "hosts.yml", folder / "group_vars" / "all.yml"
        self.confirm = ("-e", f"take_over_confirm={re.search(r'[0-9a-f]{12}', (folder / 'report.txt').read_text())[0]}")

    def set(self, without=None, **more):
        found = yaml.safe_load(self._variables.read_text())
        kept = {name: value for name, value in found.items() if not (without and name.startswith(without))}
        self._variables.write_text(yaml.safe_dump(kept | more))

    def get(self, name):
        return yaml.safe_load(self._variables.read_text())[name]

    @contextlib.contextmanager
    def variables_of(self, group, name):
        everything = yaml.safe_load(self.inventory.read_text())
        yield everything["all"]["children"].setdefault(group, {}).setdefault("hosts", {}).setdefault(name, {})
        self.inventory.write_text(yaml.safe_dump(everything))

    def play(self, book, *argv):
        return playbook(*argv, inventory=self.inventory, book=f"playbooks/{book}.yml", searched=False, seconds=1800)

    def kill_when(self, name, condition, book):
        """Kill the playbook as soon as this command succeeds on this host."""
        command = ["ansible-playbook", f"playbooks/{book}.yml", "-i", self.inventory, *self.confirm]
        options = {"cwd": ROOT, "env": ansible_environment(), "start_new_session": True}
        with subprocess.Popen(command, stdin=subprocess.DEVNULL, **options) as run:
            eventually(lambda: run.poll() is not None or host(name).run(condition).rc == 0, condition, 600)
            assert run.poll() is None
            os.killpg(run.pid, signal.SIGKILL)


@pytest.fixture(scope="module")
def cluster(boot, keeps_lab, tmp_path_factory):
    boot(*NODES, NEW)
    with kubespray.ready(tmp_path_factory.mktemp("kubespray"), with_runtime=True, release=older_release()) as theirs:
        is_built = keeps_lab and host(WORKER).file("/etc/kubernetes/kubelet.env").exists
        theirs.prepare(CONTROL_PLANES, [WORKER], kubelet_max_pods=90)
        if not is_built:
            theirs.play("cluster.yml")
    administrator = host(FIRST).file("/etc/kubernetes/admin.conf").content_string
    KUBECONFIG.touch(mode=0o600)
    KUBECONFIG.write_text(re.sub(r"server: .*", f"server: https://{HOSTS[FIRST].address}:6443", administrator))
    exported = Exported(theirs.export())
    exported.set(cluster_kubeconfig_path=str(KUBECONFIG))
    return exported


def settings(name):
    return api().get(f"/api/v1/nodes/{name}/proxy/configz")["kubeletconfig"]


def workloads():
    pods = f"{KUBECTL} get pods -A -l 'k8s-app notin (kube-proxy,kube-nginx),!tier' -o jsonpath='{{..containerID}}'"
    return sorted(host(FIRST).check_output(pods).split())


def members():
    """The ID and the name of each member."""
    files = "/etc/kubernetes/pki/etcd/healthcheck-client"
    tls = f"--cacert /etc/kubernetes/pki/etcd/ca.crt --cert {files}.crt --key {files}.key"
    answer = host(FIRST).check_output(f"curl -sSf {tls} -d {{}} https://127.0.0.1:2379/v3/cluster/member/list")
    return {one["ID"]: one["name"] for one in json.loads(answer)["members"]}


@contextlib.contextmanager
def through_proxy(name):
    """Clients use this node's proxy. The kubeconfig names only one API server, which the run restarts."""
    text, here = KUBECONFIG.read_text(), "127.0.0.1:17445"
    argv = ["ssh", "-F", STATE / "ssh_config", "-S", "none", "-L", f"{here}:127.0.0.1:7445", name, "echo; cat"]
    # ssh would make a shared stream non-blocking, which Ansible refuses.
    with subprocess.Popen(argv, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL) as tunnel:
        assert tunnel.stdout.readline()
        KUBECONFIG.write_text(re.sub(r"https://[\d.:]+", f"https://{here}", text))
        try:
            yield
        finally:
            KUBECONFIG.write_text(text)


def expect_no_loss(writer):
    print(f"\n{len(writer.written)} writes, the longest gap was {writer.longest_gap:.1f} s")
    assert (writer.lost(), writer.wrong) == ([], [])


def test_takeover_survives_kills_while_a_client_writes_and_resolves_names(cluster):
    assert ": change " not in succeed(cluster.play("plan")).output
    for book in ("site", "take_over_etcd"):
        refused = cluster.play(book)
        assert (refused.code != 0, refused.changes) == (True, set())
    api().create(PODS, pod("resolver", WORKER, ["sh", "-c", RESOLVE]))
    eventually(lambda: "resolved" in host(FIRST).run(f"{KUBECTL} logs resolver").stdout, "a name is resolved")
    before, since = ([*map(settings, NODES)], workloads()), len(host(FIRST).check_output(f"{KUBECTL} logs resolver"))
    with Writer("takeover", per_second=3) as writer:
        cluster.kill_when(SECOND, "pgrep -ax kubelet | grep /var/lib/kubelet/config.yaml", "site")
        cluster.kill_when(WORKER, "grep 127.0.0.1:7445 /etc/kubernetes/kubelet.conf", "site")
        succeed(cluster.play("site", *cluster.confirm))
        writer.goes_on()
    expect_no_loss(writer)
    assert writer.longest_gap < 5
    assert ([*map(settings, NODES)], workloads()) == before
    assert set(host(FIRST).check_output(f"{KUBECTL} logs resolver")[since:].split()) == {"resolved"}
    api().delete(f"{PODS}/resolver")
    assert succeed(cluster.play("site")).changes == set()


def with_etcd(cluster, **local):
    cluster.set(cluster_configuration={**cluster.get("cluster_configuration"), "etcd": {"local": local}})


def etcd_service_is_healthy(name):
    folder = "/etc/ssl/etcd/ssl"
    tls = f"--cacert {folder}/ca.pem --cert {folder}/member-{name}.pem --key {folder}/member-{name}-key.pem"
    return host(name).run(f"curl -sf --max-time 5 {tls} https://127.0.0.1:2379/health").succeeded


def test_etcd_stays_a_service_without_a_spare_member_or_if_its_pod_fails(cluster):
    with_etcd(cluster, **older_release().etcd)
    host(THIRD).check_output("systemctl stop etcd")
    started = host(FIRST).check_output("systemctl show --property MainPID etcd")
    host(SECOND).check_output("systemctl stop kubelet")
    refused = cluster.play("take_over_etcd", *cluster.confirm)
    host(SECOND).check_output("systemctl start kubelet")
    assert (refused.code != 0, "quorum" in refused.output, refused.changes) == (True, True, set()), refused.output
    assert f"{THIRD}: etcd member: found an unhealthy member" in refused.output
    assert f"{SECOND}: kubelet: found a stopped kubelet" in refused.output
    assert host(FIRST).check_output("systemctl show --property MainPID etcd") == started
    host(THIRD).check_output("systemctl start etcd")
    eventually(lambda: all(map(etcd_service_is_healthy, CONTROL_PLANES)), "all etcd members are healthy")
    eventually(lambda: bool(settings(SECOND)), f"the kubelet of {SECOND} answers")
    wait_until_ready()
    succeed(cluster.play("take_over_etcd", "--check"))

    with_etcd(cluster, **older_release().etcd, extraArgs={"no-such-flag": "1"})
    failed = cluster.play("take_over_etcd", *cluster.confirm)
    assert "[EtcdMemberUnhealthy]" in failed.output, failed.output
    assert "not defined: -no-such-flag" in failed.output
    for name in CONTROL_PLANES:
        assert (host(name).service("etcd").is_running, host(name).file(MANIFEST).exists) == (True, False)


def test_etcd_becomes_stacked_through_kills_and_keeps_its_members(cluster):
    with_etcd(cluster, **older_release().etcd)
    before = members()
    with through_proxy(WORKER):
        with Writer("etcd", per_second=3) as writer:
            cluster.kill_when(SECOND, "! systemctl is-active etcd", "take_over_etcd")
            cluster.kill_when(SECOND, "pgrep -a kube-apiserver | grep servers=https://127.0.0.1:2379", "take_over_etcd")
            succeed(cluster.play("take_over_etcd", *cluster.confirm))
            writer.goes_on()
        expect_no_loss(writer)
    assert writer.longest_gap < 5
    assert (set(members()), sorted(members().values())) == (set(before), [*CONTROL_PLANES])
    assert not any(host(name).service("etcd").is_enabled for name in CONTROL_PLANES)
    assert succeed(cluster.play("take_over_etcd", *cluster.confirm)).changes == set()
    assert cluster.play("plan").code != 0
    cluster.set(without="cluster_etcd_")
    assert ": change " not in succeed(cluster.play("plan")).output
    succeed(cluster.play("site"))


def open_files(name):
    """The limit of a new container on this node."""
    path = f"{PODS}/limit-{name}"
    api().create(PODS, pod(f"limit-{name}", name, ["sh", "-c", "ulimit -n"]))
    try:
        eventually(lambda: api().get(path)["status"]["phase"] == "Succeeded", f"a pod runs on {name}")
        return int(host(FIRST).check_output(f"{KUBECTL} logs limit-{name}"))
    finally:
        api().delete(path)


def test_new_worker_runs_pods_without_the_files_of_kubesprays_containerd(cluster):
    with cluster.variables_of("control_plane", FIRST) as own:
        theirs = own[CRI]
    with cluster.variables_of("workers", NEW) as own:
        own |= {"ansible_host": HOSTS[NEW].address, CRI: theirs}
    refused = cluster.play("site", "--limit", NEW)
    assert (refused.code != 0, refused.changes) == (True, set())
    named = {*re.findall(rf"{NEW}: (\S+): .*\[RuntimeFile]", refused.output)}
    assert named == {"/etc/containerd/cri-base.json", "/usr/local/bin/runc"}, refused.output
    with cluster.variables_of("workers", NEW) as own:
        del own[CRI]
    kubespray.bridge(NEW)
    succeed(cluster.play("site", "--limit", NEW))
    kubespray.routes(*NODES, NEW)
    assert open_files(FIRST) == kubespray.OPEN_FILES != open_files(NEW)
    expect_service_across_nodes(FIRST, NEW)


def test_cluster_gets_a_new_host_for_a_dead_control_plane(cluster):
    with cluster.variables_of("control_plane", THIRD) as own:
        del own[CRI]
    lab("reinstall", THIRD)
    kubespray.bridge(THIRD)
    succeed(cluster.play("recover", "-e", "recover_apply=true"))
    kubespray.routes(*NODES, NEW)
    assert (node_is_ready(THIRD), sorted(members().values())) == (True, [*CONTROL_PLANES])
    expect_service_across_nodes(THIRD, NEW)


def upgrade_and_keep_coredns(cluster):
    """Without dns.disabled, as in a cluster that kubespray has built with 1.30."""
    path = "/api/v1/namespaces/kube-system/configmaps/kubeadm-config"
    found = api().get(path)
    recorded = yaml.safe_load(found["data"]["ClusterConfiguration"])
    recorded["dns"].pop("disabled", None)
    api().replace(path, found | {"data": {"ClusterConfiguration": yaml.safe_dump(recorded)}})
    folder = cluster.inventory.parent.with_name("again")
    succeed(cluster.play("export", "-e", f"export_path={folder}"))
    named, phases = cluster.get("cluster_configuration"), Exported(folder).get("cluster_kubeadm_skip_phases")
    named.get("dns", {}).pop("disabled", None)
    cluster.set(cluster_configuration=named, cluster_kubeadm_skip_phases=phases)
    cluster.set(cluster_kubernetes_version=upgrade_target())
    # Each change of a spec raises the generation. Its text differs between versions of the API server.
    fields = "{.items[*].metadata.uid} {..generation} {..limits} {..clusterIP}"
    objects = f"{KUBECTL} -n kube-system get deployments,services -l k8s-app=kube-dns -o jsonpath='{fields}'"
    before = host(FIRST).check_output(objects)
    assert "300Mi" in before
    api().delete(f"{PODS}/resolver")  # it has no controller
    succeed(cluster.play("upgrade"))
    assert host(FIRST).check_output(objects) == before


def test_upgraded_cluster_is_healthy_and_its_kubelets_keep_their_settings(cluster):
    kept = ("maxPods", "address", "kubeReserved", "systemReserved", "shutdownGracePeriod", "clusterDNS", "failSwapOn")
    before = {name: settings(name) for name in (*NODES, NEW)}
    assert (before[WORKER]["maxPods"], before[NEW]["kubeReserved"]) == (90, before[FIRST]["kubeReserved"])
    upgrade_and_keep_coredns(cluster)
    for name, found in before.items():
        assert api().get(f"/api/v1/nodes/{name}")["status"]["nodeInfo"]["kubeletVersion"] == f"v{upgrade_target()}"
        assert [settings(name)[one] for one in kept] == [found[one] for one in kept]
    succeed(cluster.play("health"))

# SPDX-License-Identifier: GPL-3.0-or-later
"""A cluster without load balancers: each node reaches the API through its own proxy. The tests build on each other."""

from __future__ import annotations

import contextlib
import json
import shlex
import subprocess
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest
from kubelab import settings
from orderly_stop import expect_no_request_is_cut_off
from support import STATE, eventually, findings, host, lab, playbook, rewritten, succeed

from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes import kubeconfig
from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes.client import KubeApi, is_ready
from ansible_collections.kubeadm.ha.plugins.module_utils._pki import files as pki
from ansible_collections.kubeadm.ha.plugins.module_utils._pki import x509

pytestmark = pytest.mark.state("empty")

PLANES, WORKERS = ("cp1", "cp2", "cp3"), ("w1", "w2")
NODES = (*PLANES, *WORKERS)
ADDRESS = {name: settings.HOSTS[name].address for name in NODES}
VIRTUAL_IP = "10.210.0.10"
CURL_TIMEOUT = 28
ROLE = "tests/endpoint/role.yml"


class Cluster:
    def __init__(self, folder, searched):
        self.folder, self.searched, self.runs = folder, searched, 0
        self.groups = {"control_plane": ["cp1", "cp2"], "workers": ["w1"]}
        self.variables = {
            "cluster_load_balancer": "local",
            "cluster_control_plane_endpoint": "",
            "cluster_virtual_ip": "",
            "cluster_kubeconfig_path": str(folder / "kubeconfig"),
            "cluster_users": [{"name": "jane", "bindings": [{"cluster_role": "view"}]}],
        }

    def play(self, book, *argv, **more):
        def change(everything):
            everything["vars"].update(self.variables)
            # The default route of cp2 and w2 is in another network. They have to find their addresses.
            own = {name: {"cluster_node_address": ADDRESS[name]} for name in ("cp1", "cp3")}
            everything["children"] = {
                group: {"hosts": {name: own.get(name) for name in names}} for group, names in self.groups.items()
            }

        self.runs += 1
        return playbook(
            *argv,
            "-e",
            json.dumps(more),
            inventory=rewritten(self.folder, change),
            book=book if "/" in book else f"playbooks/{book}.yml",
            log=self.folder.parent / f"{self.runs}-{Path(book).stem}.log",
            searched=self.searched,
        )

    def config(self, name="kubeconfig"):
        return kubeconfig.parse((self.folder / name).read_text())

    def nodes(self):
        return {one["metadata"]["name"]: one for one in KubeApi(self.config()).get("/api/v1/nodes")["items"]}


@pytest.fixture(scope="module")
def cluster(boot, keeps_lab, tmp_path_factory):
    if keeps_lab:
        lab("reinstall", *NODES, "lb1")
    else:
        boot(*NODES, "lb1")
    return Cluster(tmp_path_factory.mktemp("inventory"), searched=not keeps_lab)


def statistics(name, *, spare=False):
    """HAProxy's own view of its servers with checks, or of those without, by address."""
    ask = (
        "import socket; s = socket.socket(socket.AF_UNIX); s.connect('/var/lib/haproxy/local-proxy.sock');"
        "s.sendall(b'show stat\\n'); print(s.makefile().read())"
    )
    titles, *rows = (line.split(",") for line in host(name).run("python3 -c %s", ask).stdout.splitlines() or [""])
    found = (
        dict(zip(titles, row)) for row in rows if row[0] == "kube_apiserver" and row[1].startswith("spare") == spare
    )
    return {one["addr"].rpartition(":")[0]: one for one in found if one.get("addr") and one["status"] != "MAINT"}


def wait_for_servers(names, planes, seconds=120):
    wanted = {ADDRESS[plane]: "UP" for plane in planes}
    for name in names:
        eventually(
            lambda name=name: {address: one["status"] for address, one in statistics(name).items()} == wanted,
            f"{name} forwards to {planes}",
            seconds,
        )


@contextlib.contextmanager
def clients(name):
    """Afterwards, the result has what clients.py has seen on this node."""
    program = (Path(__file__).parent / "clients.py").read_text()
    argv = ["ssh", "-F", STATE / "ssh_config", name, f"timeout 900 python3 -c {shlex.quote(program)}"]
    seen = {}
    with subprocess.Popen(argv, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as process:
        assert process.stdout.readline() == "ready\n"
        yield seen
        seen.update(json.loads(process.communicate()[0]))
    print(f"clients on {name}: {seen}")


def test_port_in_use_is_refused_before_any_change(cluster):
    host("w1").check_output("systemd-run --unit=other python3 -m http.server --bind 127.0.0.1 7445")
    run = cluster.play("site")
    host("w1").check_output("systemctl stop other")
    assert run.code != 0
    assert "[Port-7445]" in run.output
    assert run.changes == set()


def test_check_mode_shows_the_proxy(cluster):
    assert ("w1", "/etc/haproxy/local-proxy.cfg") in succeed(cluster.play("site", "--check", "--diff")).subjects
    assert not host("w1").file("/etc/haproxy").exists


def test_build_and_second_run(cluster):
    succeed(cluster.play("site"))
    assert {name: node["status"]["addresses"][0]["address"] for name, node in cluster.nodes().items()} == {
        name: ADDRESS[name] for name in ("cp1", "cp2", "w1")
    }
    assert "https://127.0.0.1:7445" in host("w1").file("/etc/kubernetes/kubelet.conf").content_string
    assert host("w1").socket("tcp://127.0.0.1:7445").is_listening
    assert not host("w1").socket("tcp://0.0.0.0:7445").is_listening
    wait_for_servers(["cp1", "cp2", "w1"], ["cp1", "cp2"])
    assert succeed(cluster.play("site")).changes == set()


def test_run_restores_the_permissions_of_the_proxies_and_otherwise_leaves_the_step_out(cluster):
    step, binding = "Let the local proxies discover the control planes", "clusterrolebinding kubeadm-ha:local-proxy"
    assert step not in succeed(cluster.play("site")).output
    host("cp1").check_output(f"kubectl --kubeconfig /etc/kubernetes/admin.conf delete {binding}")
    assert step in succeed(cluster.play("site")).output
    host("cp1").check_output(f"kubectl --kubeconfig /etc/kubernetes/admin.conf get {binding}")


def test_kubeconfigs_work_from_outside(cluster):
    for name in ("kubeconfig", "jane.kubeconfig"):
        assert cluster.config(name).server == f"https://{ADDRESS['cp1']}:6443"
        assert KubeApi(cluster.config(name)).get("/api/v1/namespaces/default")


def test_new_worker_needs_only_one_control_plane(cluster):
    cluster.groups["workers"].append("w2")
    assert succeed(cluster.play("site", "--limit", "w2")).contacted == {"w2", "cp1"}
    assert cluster.nodes()["w2"]["status"]["addresses"][0]["address"] == ADDRESS["w2"]


def test_nodes_that_a_run_leaves_out_learn_of_a_control_plane(cluster):
    cluster.groups["control_plane"].append("cp3")
    process = host("w1").check_output("systemctl show --property=MainPID local-proxy")
    assert not succeed(cluster.play("site", "--limit", "cp3")).contacted & {*WORKERS}
    wait_for_servers(NODES, PLANES, 30)
    assert host("w1").check_output("systemctl show --property=MainPID local-proxy") == process
    assert succeed(cluster.play("site")).changes == set()


def test_control_plane_prefers_its_own_api_server(cluster):
    before = statistics("cp2")
    with clients("cp2"):
        after = statistics("cp2")
    assert [address for address in after if after[address]["stot"] != before[address]["stot"]] == [ADDRESS["cp2"]]


def test_stopping_api_server_finishes_its_requests_and_leaves_the_proxy(cluster):
    expect_no_request_is_cut_off("cp1", "127.0.0.1:7445")
    wait_for_servers(NODES, PLANES)


@pytest.mark.parametrize("lost", PLANES)
def test_nodes_reach_the_api_within_five_seconds_after_a_loss(cluster, lost):
    wait_for_servers(NODES, PLANES)
    try:
        with clients("w1") as seen:
            lab("power-off", lost)
            time.sleep(10)
    finally:
        lab("power-on", lost)
    assert seen["lost"]
    assert seen["gap"] < 5


def test_nodes_reach_the_api_within_five_seconds_after_a_server_freezes(cluster):
    wait_for_servers(NODES, PLANES)
    process = host("cp2").check_output("pgrep -x kube-apiserver")
    try:
        with clients("w1") as worker, clients("cp2") as own:
            host("cp2").check_output(f"kill -STOP {process}")
            time.sleep(10)
    finally:
        host("cp2").run(f"kill -CONT {process}")
    for seen in (worker, own):
        assert seen["lost"]
        assert seen["gap"] < 5


def test_nodes_use_slow_api_servers_until_one_is_quick_again(cluster):
    wait_for_servers(NODES, PLANES)
    processes = {name: host(name).check_output("pgrep -x kube-apiserver") for name in PLANES}
    watch = (
        "curl -s --max-time 60 -o /dev/null --cacert /etc/kubernetes/pki/ca.crt"
        " --cert /var/lib/kubelet/pki/kubelet-client-current.pem https://127.0.0.1:7445/api/v1/nodes?watch=true"
    )
    with ThreadPoolExecutor() as pool:
        try:
            for name, process in processes.items():
                host(name).check_output(f"kill -STOP {process}")
            eventually(lambda: {one["status"] for one in statistics("w1").values()} == {"DOWN"}, "all checks fail")
            asked = pool.submit(host("w1").run, watch)
            time.sleep(2)
            assert not asked.done(), "the proxy has closed the connection"
        finally:
            for name, process in processes.items():
                pool.submit(host(name).run, f"kill -CONT {process}")
    # No check would end this connection if its server died later.
    assert asked.result().rc != CURL_TIMEOUT
    assert [one["scur"] for one in statistics("w1", spare=True).values()] == ["0"] * len(PLANES)


def test_cold_start(cluster):
    lab("power-off", *NODES)
    lab("power-on", *WORKERS)
    # Without an API, a node knows the control planes from its disk.
    eventually(lambda: statistics("w1").keys() == {ADDRESS[name] for name in PLANES}, "the last list")
    lab("power-on", *PLANES)
    wait_for_servers(NODES, PLANES, 300)
    for name in NODES:
        shown = "systemctl show --value --property={}TimestampMonotonic {}"
        proxy = int(host(name).check_output(shown.format("ActiveEnter", "local-proxy")))
        assert 0 < proxy <= int(host(name).check_output(shown.format("ExecMainStart", "kubelet")))
    assert succeed(cluster.play("site")).changes == set()
    assert all(map(is_ready, cluster.nodes().values()))


def test_health_finds_a_stopped_proxy_and_recover_starts_it(cluster):
    host("w2").check_output("systemctl stop local-proxy")
    run = cluster.play("health")
    assert {"ComponentDown", "EndpointUnreachable"} <= findings(run)
    assert "local-proxy" in run.output
    succeed(cluster.play("recover", recover_apply=True))
    wait_for_servers(["w2"], PLANES)
    assert not findings(succeed(cluster.play("health"))) & {"LoadBalancer", "StaleEndpoint", "ComponentDown"}


def test_reboot(cluster):
    def boots():
        return {name: host(name).check_output("cat /proc/sys/kernel/random/boot_id") for name in NODES}

    before = boots()
    succeed(cluster.play("reboot", "--limit", "w1", reboot_force=True))
    assert [name for name, boot in boots().items() if boot != before[name]] == ["w1"]
    node = cluster.nodes()["w1"]
    assert is_ready(node)
    assert not node["spec"].get("unschedulable")
    wait_for_servers(["w1"], PLANES)


def test_nodes_forget_a_removed_control_plane_and_kubeconfigs_leave_it(cluster):
    assert cluster.config().server == f"https://{ADDRESS['cp1']}:6443"
    assert not succeed(cluster.play("remove_node", remove_node_name="cp1")).contacted & {*WORKERS}
    cluster.groups["control_plane"].remove("cp1")
    wait_for_servers(NODES[1:], PLANES[1:], 60)
    assert "cp1" not in cluster.nodes()
    assert KubeApi(cluster.config("jane.kubeconfig")).get("/api/v1/namespaces/default")
    assert not host("cp1").socket("tcp://127.0.0.1:7445").is_listening


def test_change_of_the_servers_closes_no_other_connection(cluster):
    with clients("w1") as seen:
        assert succeed(cluster.play(ROLE, local_proxy_servers=[ADDRESS["cp1"]])).changed["w1"] == 1
        assert ADDRESS["cp1"] in statistics("w1")
    assert seen["lost"] == 0


def test_settings_of_another_release_close_no_connection(cluster):
    configuration = "/etc/haproxy/local-proxy.cfg"
    host("w1").check_output(f"sed -i 's/timeout check 4s/timeout check 3s/' {configuration}")
    with clients("w1") as seen:
        succeed(cluster.play("site"))
    assert host("w1").file(configuration).contains("timeout check 4s")
    assert seen["lost"] == 0
    assert succeed(cluster.play("site")).changes == set()


def test_role_removes_the_proxy_and_adds_it_to_a_running_node(cluster):
    role = "/apis/rbac.authorization.k8s.io/v1/clusterroles/kubeadm-ha:local-proxy"
    assert succeed(cluster.play(ROLE, local_proxy_state="absent")).changed == {"w1": 1, "cp3": 1}
    assert not host("w1").socket("tcp://127.0.0.1:7445").is_listening
    assert not KubeApi(cluster.config()).find(role)
    assert succeed(cluster.play(ROLE, local_proxy_state="absent")).changes == set()
    assert "[InvalidVariable]" in cluster.play(ROLE, local_proxy_servers=["cp2"]).output
    both = ["[::1]:7446", "127.0.0.1:7445"]
    succeed(cluster.play(ROLE, local_proxy_servers=[ADDRESS["cp2"]], local_proxy_endpoints=both))
    wait_for_servers(["w1"], PLANES[1:], 30)
    succeed(cluster.play(ROLE))
    assert not host("w1").socket("tcp://::1:7446").is_listening
    succeed(cluster.play(ROLE, local_proxy_endpoints=both))
    assert host("w1").socket("tcp://::1:7446").is_listening


def test_load_balancers_serve_clients_outside(cluster):
    cluster.groups["load_balancers"] = ["lb1", "cp3"]
    cluster.variables.update(cluster_virtual_ip=VIRTUAL_IP, cluster_load_balancer_port=8443)
    succeed(cluster.play("site"))
    assert cluster.config().server == cluster.config("jane.kubeconfig").server == f"https://{VIRTUAL_IP}:8443"
    for _each_server in range(4):
        assert cluster.nodes()
    assert host("cp3").service("haproxy").is_running
    wait_for_servers(NODES[1:], PLANES[1:])
    assert not host("lb1").file("/etc/haproxy/local-proxy.cfg").exists
    assert succeed(cluster.play("site")).changes == set()


def test_reset_removes_the_proxies(cluster):
    confirm = pki.cluster_id(x509.parse(cluster.config().ca).public_key_hash)
    succeed(cluster.play("reset", reset_confirm=confirm))
    for name in NODES:
        assert not host(name).socket("tcp://127.0.0.1:7445").is_listening
        assert host(name).check_output("find /etc /opt /var/lib -xdev -name 'local?proxy*'") == ""

# SPDX-License-Identifier: GPL-3.0-or-later
"""HAProxy on the control planes, with its own port. It follows the members, and a reload keeps all connections."""

from __future__ import annotations

import contextlib
import http.client
import json
import ssl
import threading
import urllib.request
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest
import yaml
from kubelab.settings import HOSTS as LAB
from release import RELEASE
from support import KUBECONFIG, ROOT, STATE, Run, api, eventually, host, playbook, succeed
from variant_cluster import MANIFEST, VARIANTS

from ansible_collections.kubeadm.ha.plugins.module_utils._common.https_json import present_certificate, verified_context
from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes import kubeconfig

pytestmark = [pytest.mark.state(VARIANTS), pytest.mark.usefixtures("cluster")]

BALANCERS = ("cp1", "cp2")
ENDPOINT = "https://10.210.0.21:8443"
CONFIG_MAPS = "/api/v1/namespaces/default/configmaps"
SHOW = """python3 -c "import socket; s = socket.socket(socket.AF_UNIX); s.connect('/run/haproxy/admin.sock');
s.sendall(b'{}\\n'); print(s.makefile().read())" """
MEMBERS = {"cp1": "10.210.0.21", "cp2": "10.210.0.22"}


def ask(name: str, question: str) -> list[str]:
    """Send a command to HAProxy on a host, and return the answer."""
    return host(name).check_output(SHOW.replace("{}", question)).splitlines()


def up(name: str) -> set[str]:
    """The back ends that HAProxy on a host uses."""
    lines = (line for line in ask(name, "show stat") if line.startswith("kube_apiserver,") and ",UP," in line)
    return {line.split(",")[1] for line in lines} - {"BACKEND"}


def worker(name: str) -> str:
    """The HAProxy process that accepts new connections."""
    return next(line for line in ask(name, "show info") if line.startswith("Pid:"))


def balance(inventory: Path, backends: dict[str, str], *argv: str, **more: Any) -> Run:
    variables = json.dumps({"load_balancer_backends": backends, **more})
    return playbook("-e", variables, *argv, inventory=inventory, book="tests/variants/balance.yml")


@pytest.mark.parametrize("name", BALANCERS)
def test_every_load_balancer_uses_every_control_plane(name: str) -> None:
    eventually(lambda: up(name) == set(BALANCERS), f"{name} reports both API servers as up")


def test_users_and_nodes_use_the_load_balancer() -> None:
    assert kubeconfig.parse(KUBECONFIG.read_text()).server == ENDPOINT
    for name in ("cp1", "cp2", "w1"):
        own = name != "w1" and RELEASE.kubelet_uses_own_api_server
        server = f"https://{LAB[name].address}:6443" if own else ENDPOINT
        assert f"server: {server}\n" in host(name).file("/etc/kubernetes/kubelet.conf").content_string


@pytest.mark.parametrize(
    "path", sorted((ROOT / "tests/unit/fixtures/haproxy").glob("*.cfg")), ids=lambda path: path.stem
)
def test_haproxy_accepts_the_rendered_configurations(path: Path) -> None:
    checked = host("cp1").run("printf %s %s > /tmp/case.cfg; haproxy -c -f /tmp/case.cfg", "%s", path.read_text())
    assert checked.rc == 0, checked.stderr


class Watch:
    """A connection through the load balancer that waits for ConfigMaps."""

    def __init__(self) -> None:
        config = kubeconfig.parse(KUBECONFIG.read_text())
        context = verified_context(config.ca)
        present_certificate(context, config.certificate, config.key)
        self._connection = http.client.HTTPSConnection("10.210.0.21", 8443, timeout=60, context=context)
        since = api().get(CONFIG_MAPS)["metadata"]["resourceVersion"]
        self._connection.request("GET", f"{CONFIG_MAPS}?watch=1&resourceVersion={since}")
        self._answer = self._connection.getresponse()

    def next(self) -> str:
        """Wait for the next ConfigMap, and return its name."""
        return json.loads(self._answer.readline())["object"]["metadata"]["name"]

    def close(self) -> None:
        self._connection.close()


@contextlib.contextmanager
def clients() -> Iterator[list[str]]:
    """Open new connections all the time. Yield the errors."""
    failures: list[str] = []
    stopped = threading.Event()
    context = ssl.create_default_context()
    context.check_hostname, context.verify_mode = False, ssl.CERT_NONE

    def connect() -> None:
        while not stopped.is_set():
            try:
                urllib.request.urlopen(f"{ENDPOINT}/readyz", timeout=20, context=context).read()
            except OSError as error:
                failures.append(str(error))
            stopped.wait(0.02)

    threads = [threading.Thread(target=connect) for _number in range(2)]
    for thread in threads:
        thread.start()
    try:
        yield failures
    finally:
        stopped.set()
        for thread in threads:
            thread.join()


def announce(name: str) -> str:
    api().create(CONFIG_MAPS, {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": name}})
    return name


@pytest.fixture
def watch() -> Iterator[Watch]:
    names = ("before", "during", "after")
    watch = Watch()
    yield watch
    watch.close()
    for name in names:
        api().delete(f"{CONFIG_MAPS}/{name}")


def test_connections_survive_a_change_of_back_ends(inventory: Path, watch: Watch) -> None:
    """The new back end refuses connections, like a control plane before its join."""
    addresses = api().get("/api/v1/nodes/w1")["status"]["addresses"]
    joining = next(one["address"] for one in addresses if one["type"] == "InternalIP")
    old = worker("cp1")
    assert announce("before") == watch.next()
    with clients() as failures:
        run = succeed(balance(inventory, {**MEMBERS, "cp3": joining}))
        assert run.changed == {"cp1": 1, "cp2": 1}
        assert worker("cp1") != old
        assert announce("during") == watch.next()
        succeed(balance(inventory, MEMBERS))
    assert failures == []
    assert announce("after") == watch.next()
    assert succeed(balance(inventory, MEMBERS)).changed == {"cp1": 0, "cp2": 0}


def test_reports_and_repairs_a_failed_reload(inventory: Path) -> None:
    """The file is correct and the unit was reloaded, but the old process still runs because the port is in use."""
    node = host("cp2")
    node.check_output("systemd-run --unit=port-in-use python3 -m http.server 8444")
    eventually(lambda: node.socket("tcp://0.0.0.0:8444").is_listening, "the port is in use")
    old = worker("cp2")
    run = balance(inventory, MEMBERS, "--limit", "cp2", cluster_load_balancer_port=8444)
    try:
        assert run.code != 0
        assert "found a process with old settings" in run.output
        assert "cannot bind socket" in run.output
        assert worker("cp2") == old
    finally:
        node.check_output("systemctl stop port-in-use")
    try:
        checked = balance(inventory, MEMBERS, "--limit", "cp2", "--check", cluster_load_balancer_port=8444)
        assert succeed(checked).changed == {"cp2": 1}
        again = balance(inventory, MEMBERS, "--limit", "cp2", cluster_load_balancer_port=8444)
        assert succeed(again).changed == {"cp2": 1}
        assert worker("cp2") != old
    finally:
        succeed(balance(inventory, MEMBERS))


def test_haproxy_listens_on_ipv6_and_ipv4(inventory: Path) -> None:
    """The lab has IPv6 only on the loopback interface."""
    succeed(balance(inventory, MEMBERS, "--limit", "cp2", cluster_load_balancer_bind_address="::"))
    try:
        for address in ("[::1]", "127.0.0.1"):
            found = host("cp2").check_output(f"curl --silent --insecure https://{address}:8443/readyz")
            assert found == "ok"
    finally:
        succeed(balance(inventory, MEMBERS))


def test_control_plane_outside_the_inventory_stays_a_back_end(inventory: Path, tmp_path: Path) -> None:
    hosts = yaml.safe_load((inventory / "hosts.yml").read_text())
    for group in hosts["all"]["children"].values():
        group["hosts"].pop("cp2", None)
    hosts["all"]["vars"]["ansible_ssh_common_args"] = f"-F {STATE / 'ssh_config'}"
    folder = tmp_path / "inventory"
    folder.mkdir()
    (folder / "hosts.yml").write_text(yaml.safe_dump(hosts))
    for name in ("group_vars", "host_vars", "lab_variables.py"):
        (folder / name).symlink_to(inventory / name)
    paths = {"cluster_kubeconfig_path": str(KUBECONFIG), "cluster_network_manifests": [str(MANIFEST)]}
    run = succeed(playbook("--check", "-e", json.dumps(paths), inventory=folder))
    assert set(run.changed.values()) == {0}
    assert "Warning: cluster: load balancers: found control planes that are not in the inventory: cp2" in run.output


def test_plan_lists_all_nodes_that_cannot_reach_the_endpoint(inventory: Path) -> None:
    """The lab's network has no host with this address. The only error is that the certificates lack it."""
    run = playbook(
        "-e", "cluster_control_plane_endpoint=10.210.0.250:8443", inventory=inventory, book="playbooks/plan.yml"
    )
    assert run.code != 0
    assert [one["code"] for one in run.result["errors"]] == ["Confirmation"], run.output
    assert "Warning: cluster: control plane endpoint 10.210.0.250:8443" in run.output
    assert "seen from cp1, cp2, trixie1, w1" in run.output

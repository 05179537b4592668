# SPDX-License-Identifier: GPL-3.0-or-later
"""The cluster with external etcd: its hosts, and the state of its etcd members and load balancers."""

from __future__ import annotations

import json
from dataclasses import replace
from pathlib import Path
from typing import Any

from kubelab.settings import HOSTS as LAB
from support import KUBECONFIG, ROOT, api, eventually, host, node_is_ready, variables, wait_until_ready

from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes import kubeconfig
from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes.client import KubeApi

CONTROL_PLANES = ("cp1", "cp2")
WORKERS = ("w1",)
NODES = (*CONTROL_PLANES, *WORKERS)


LAB_INVENTORY = ROOT / "inventories" / "lab_external_etcd"
ENDPOINT = variables(LAB_INVENTORY)["cluster_control_plane_endpoint"]
VIRTUAL_IP = ENDPOINT.rpartition(":")[0]

ETCD = ("etcd1", "etcd2", "etcd3")
BALANCERS = ("lb1", "lb2")
HOSTS = (*ETCD, *NODES, *BALANCERS)

PKI = Path("/etc/kubernetes/pki")
# The files below PKI on each kind of host, as in kubeadm's guides to external etcd.
CLIENT_FILES = {"apiserver-etcd-client.crt", "apiserver-etcd-client.key", "etcd/ca.crt"}
MEMBER_FILES = CLIENT_FILES | {
    f"etcd/{name}.{kind}" for name in ("server", "peer", "healthcheck-client") for kind in ("crt", "key")
}
CONTROL_PLANE_FILES = CLIENT_FILES | {
    *("sa.key", "sa.pub"),
    *(
        f"{name}.{kind}"
        for name in ("ca", "apiserver", "apiserver-kubelet-client", "front-proxy-ca", "front-proxy-client")
        for kind in ("crt", "key")
    ),
}

FIGURES: list[str] = []
"""Measurements, which pytest prints at the end of the session."""


def url(name: str, port: int = 2379) -> str:
    return f"https://{LAB[name].address}:{port}"


def etcd(name: str, call: str, **body: Any) -> dict[str, Any]:
    """Call the JSON gateway of a host's etcd with mutual TLS, and return the answer.

    Raises:
        AssertionError: it does not answer.
    """
    identity = (
        f"--cacert {PKI}/etcd/ca.crt --cert {PKI}/etcd/healthcheck-client.crt --key {PKI}/etcd/healthcheck-client.key"
    )
    data = json.dumps(body)
    answer = host(name).check_output(f"curl -sSf --max-time 5 {identity} -d '{data}' {url(name)}/v3/{call}")
    return dict(json.loads(answer))


def members(name: str) -> dict[str, dict[str, Any]]:
    """The members by name, as this host's etcd lists them."""
    return {member["name"]: member for member in etcd(name, "cluster/member/list")["members"]}


def leader(names: tuple[str, ...] = ETCD) -> str:
    """The host with etcd's leader."""
    return next(
        name
        for name in names
        for status in [etcd(name, "maintenance/status")]
        if status["leader"] == status["header"]["member_id"]
    )


def make_leader(name: str) -> str:
    """Move etcd's leadership to this host. Return the host's name."""
    if (former := leader()) != name:
        etcd(former, "maintenance/transfer-leadership", targetID=members(former)[name]["ID"])
    return name


def etcd_is_healthy(names: tuple[str, ...] = ETCD) -> bool:
    """Whether exactly these hosts are voters of one cluster with one leader, and none reports an error."""
    try:
        statuses = [etcd(name, "maintenance/status") for name in names]
        voters = {title for title, member in members(names[0]).items() if not member.get("isLearner")}
    except AssertionError:
        return False
    return (
        voters == set(names)
        and len({status["header"]["cluster_id"] for status in statuses}) == 1
        and len({status.get("leader") for status in statuses}) == 1
        and not any(status.get("errors") for status in statuses)
    )


def holders() -> list[str]:
    """The load balancers with the virtual IP."""
    return [name for name in BALANCERS if f" {VIRTUAL_IP}/" in host(name).check_output("ip -4 -oneline address show")]


def has_every_api_server(name: str) -> bool:
    """Whether HAProxy on this host reports every control plane as up."""
    statistics = host(name).check_output(
        "python3 -c \"import socket; s = socket.socket(socket.AF_UNIX); s.connect('/run/haproxy/admin.sock'); "
        "s.sendall(b'show stat\\n'); print(s.makefile().read())\""
    )
    lines = (line.split(",") for line in statistics.splitlines())
    up = {fields[1] for fields in lines if fields[0] == "kube_apiserver" and "UP" in fields}
    return set(CONTROL_PLANES) <= up


def is_healthy() -> bool:
    """Whether all members, load balancers and nodes are healthy."""
    try:
        return (
            etcd_is_healthy()
            and len(holders()) == 1
            and all(has_every_api_server(name) for name in BALANCERS)
            and all(node_is_ready(name) for name in NODES)
        )
    except AssertionError:
        return False


def etcd_servers(name: str) -> set[str]:
    """The etcd endpoints in the arguments of a host's API server."""
    command = api().get(f"/api/v1/namespaces/kube-system/pods/kube-apiserver-{name}")["spec"]["containers"][0][
        "command"
    ]
    servers = next(word for word in command if word.startswith("--etcd-servers="))
    return set(servers.partition("=")[2].split(","))


def wait_for_quorum(names: tuple[str, ...]) -> None:
    """Wait until these members have a leader, and no API server sends its reads to a lost member any longer."""

    def has_leader() -> bool:
        statuses = [etcd(name, "maintenance/status") for name in names]
        leaders = {status.get("leader") for status in statuses}
        return len(leaders) == 1 and leaders <= {status["header"]["member_id"] for status in statuses}

    def reads_at_once(control_plane: str) -> bool:
        server = KubeApi(replace(kubeconfig.parse(KUBECONFIG.read_text()), server=url(control_plane, 6443)), 2)
        # It uses its connections to the members in turn, and has others for each kind of object.
        paths = ("/readyz", "/api/v1/nodes/w1", "/api/v1/namespaces/kube-system/configmaps/kubeadm-config")
        return all(server.request("GET", path) for path in paths for _member in ETCD)

    eventually(has_leader, f"{' and '.join(names)} have a leader")
    eventually(lambda: all(map(reads_at_once, CONTROL_PLANES)), "each API server reads from them")
    wait_until_ready()


def pki_files(name: str) -> dict[str, str]:
    """All files below PKI: mode and owner, by path."""
    found = host(name).check_output(f"find {PKI} -type f -printf '%P %m %u:%g\\n'")
    return dict(line.split(" ", 1) for line in found.splitlines())

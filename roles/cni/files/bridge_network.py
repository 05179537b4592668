# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs on each node: creates a bridge for its pods, and routes to the pods of all other nodes in the same subnet.

It watches the Node objects with the kubelet's certificate, and changes the routes when nodes join, leave or change.
"""

from __future__ import annotations

import argparse
import http.client
import ipaddress
import json
import os
import queue
import socket
import ssl
import subprocess
import sys
import tempfile
import threading
import time
from collections.abc import Iterator

CONFLIST = "/etc/cni/net.d/10-bridge.conflist"
BRIDGE_PORTS = "/sys/class/net/cni0/brif"
CA = "/etc/kubernetes/pki/ca.crt"
CERTIFICATE = "/var/lib/kubelet/pki/kubelet-client-current.pem"
# The routing protocol of these routes. The numbers above 4 are for administrators (rt_protos(5)).
PROTOCOL = "98"
WATCH_SECONDS = 300
CHECK_SECONDS = 2
MASQUERADE_SECONDS = 10
CONNECT_SECONDS = 15
# The first probe follows 5 seconds of silence. The connection ends after 3 probes without an answer (tcp(7)).
KEEPALIVE = {socket.TCP_KEEPIDLE: 5, socket.TCP_KEEPINTVL: 2, socket.TCP_KEEPCNT: 3}
# Nodes without a route, one a line, each with the reason. systemd removes the file when the service stops.
MISSING = "/run/bridge-network/missing"

Nodes = dict[str, dict[str, str]]
"""By node, its pod network of each IP family, with the node's address of this family or an empty text."""


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--node", required=True, help="name of this node")
    parser.add_argument("--endpoint", required=True, help="host:port of the API")
    parser.add_argument("--pod-subnet", required=True, help="network of all pods, or one of each family with a comma")
    options = parser.parse_args()
    news: queue.SimpleQueue[Nodes] = queue.SimpleQueue()
    threading.Thread(target=keep_masquerading, args=(options.pod_subnet,), daemon=True).start()
    watcher = threading.Thread(target=watch, args=(options.endpoint, news), daemon=True)
    watcher.start()
    nodes, reported = None, None
    while watcher.is_alive():  # systemd starts the service again if the watcher fails
        try:
            nodes = news.get(timeout=CHECK_SECONDS)
        except queue.Empty:
            # Check the routes again: a restart of systemd-networkd and ifdown remove them.
            if nodes is None:
                continue
        try:
            missing = follow(options.node, nodes)
        except (OSError, ValueError, subprocess.CalledProcessError) as error:
            missing = [f"{options.node}: {error}"]
        if missing != reported:
            report(missing)
            reported = missing


def watch(endpoint: str, news: queue.SimpleQueue[Nodes]) -> None:
    """Put the nodes' networks into the queue each time they change."""
    known = None
    while True:
        try:
            for nodes in node_networks(endpoint):
                if nodes != known:
                    news.put(nodes)
                    known = nodes
        except (OSError, ValueError, KeyError, http.client.HTTPException, subprocess.CalledProcessError) as error:
            # The node has not joined yet, or no API server answers. The routes stay as they are.
            print(f"waiting: {error}", file=sys.stderr, flush=True)
        time.sleep(2)


def node_networks(endpoint: str) -> Iterator[Nodes]:
    """The nodes: the current state, and the new state after each event of the watch."""
    listed = json.loads(request(endpoint, "/api/v1/nodes").read())
    nodes = {node["metadata"]["name"]: network for node in listed["items"] if (network := describe(node))}
    yield dict(nodes)
    version = listed["metadata"]["resourceVersion"]
    path = f"/api/v1/nodes?watch=true&resourceVersion={version}&timeoutSeconds={WATCH_SECONDS}"
    for line in request(endpoint, path):
        event = json.loads(line)
        if event["type"] == "ERROR":
            return
        name, network = event["object"]["metadata"]["name"], describe(event["object"])
        if event["type"] == "DELETED" or not network:
            nodes.pop(name, None)
        else:
            nodes[name] = network
        yield dict(nodes)


def request(endpoint: str, path: str) -> http.client.HTTPResponse:
    """A response with status 200. This reads the certificate each time, because the kubelet renews it."""
    context = ssl.create_default_context(cafile=CA)
    context.verify_flags &= ~ssl.VERIFY_X509_STRICT  # Python 3.13 would refuse CAs that Kubernetes accepts
    context.load_cert_chain(CERTIFICATE)
    connection = http.client.HTTPSConnection(endpoint, context=context, timeout=CONNECT_SECONDS)
    connection.connect()
    connection.sock.settimeout(WATCH_SECONDS + 30)
    # A watch only receives. Without probes, it would not end when the virtual IP moves or its server loses power.
    connection.sock.setsockopt(socket.SOL_SOCKET, socket.SO_KEEPALIVE, 1)
    for option, value in KEEPALIVE.items():
        connection.sock.setsockopt(socket.IPPROTO_TCP, option, value)
    connection.request("GET", path)
    response = connection.getresponse()
    if response.status != 200:
        raise OSError(f"GET {path}: {response.status} {response.reason}")
    return response


def describe(node: dict) -> dict[str, str]:
    """A value of ``Nodes``; empty until the node has a pod network and an address."""
    addresses = [entry["address"] for entry in node["status"].get("addresses", []) if entry["type"] == "InternalIP"]
    return {
        network: next((address for address in addresses if (":" in address) == (":" in network)), "")
        for network in (node["spec"].get("podCIDRs", []) if addresses else [])
    }


def follow(own_name: str, nodes: Nodes) -> list[str]:
    """Update the routes and this node's CNI configuration.

    Returns:
        The nodes without a route, each with the reason.
    """
    others = {name: networks for name, networks in nodes.items() if name != own_name}
    wanted = {network: (address, name) for name, networks in others.items() for network, address in networks.items()}
    shown = []
    for family in {"-6" if ":" in network else "-4" for networks in nodes.values() for network in networks}:
        shown += json.loads(run("ip", "-json", family, "route", "show", "proto", PROTOCOL) or "[]")
    laid = {route["dst"]: route.get("gateway") for route in shown}
    for network in laid.keys() - wanted.keys():
        run("ip", "route", "del", network, "proto", PROTOCOL)
    missing = []
    for network, (address, name) in wanted.items():
        if not address:
            missing.append(f"{name}: {network}: the node has no address of this IP family")
        elif laid.get(network) != address:
            try:
                run("ip", "route", "replace", network, "via", address, "proto", PROTOCOL)
            except subprocess.CalledProcessError as error:
                missing.append(f"{name}: {network} via {address}: {error.stderr.strip()}")
    if own_name in nodes:
        write_conflist([*nodes[own_name]])
        restore_gateways([*nodes[own_name]])
    return missing


def restore_gateways(networks: list[str]) -> None:
    """Give the bridge back an address that it has lost. The plugin would do so only for the next pod."""
    if not os.path.isdir(BRIDGE_PORTS) or not os.listdir(BRIDGE_PORTS):
        return
    (bridge,) = json.loads(run("ip", "-json", "address", "show", "cni0"))
    present = [ipaddress.ip_address(entry["local"]) for entry in bridge["addr_info"] if entry["scope"] == "global"]
    for network in map(ipaddress.ip_network, networks):
        # An address of a former range has to stay alone, because it shows that the pods need new addresses.
        if all(address.version != network.version for address in present):
            run("ip", "address", "replace", f"{network[1]}/{network.prefixlen}", "dev", "cni0")


def report(missing: list[str]) -> None:
    """Write the nodes without a route to the journal, and to the file that the plan reads."""
    print("\n".join(missing) or "each node has a route", file=sys.stderr, flush=True)
    with open(MISSING, "w", encoding="utf-8") as stream:
        stream.writelines(f"{line}\n" for line in missing)


def write_conflist(networks: list[str]) -> None:
    """Write the CNI configuration for the pods of this node. The container runtime reloads it."""
    bridge = {
        "type": "bridge",
        "bridge": "cni0",
        "isGateway": True,
        "hairpinMode": True,
        "ipam": {
            "type": "host-local",
            "ranges": [[{"subnet": network}] for network in networks],
            "routes": [{"dst": "::/0" if ":" in network else "0.0.0.0/0"} for network in networks],
        },
    }
    portmap = {"type": "portmap", "capabilities": {"portMappings": True}}
    content = json.dumps({"cniVersion": "0.4.0", "name": "bridge", "plugins": [bridge, portmap]}, indent=2) + "\n"
    try:
        with open(CONFLIST, encoding="utf-8") as stream:
            if stream.read() == content:
                return
    except FileNotFoundError:
        os.makedirs(os.path.dirname(CONFLIST), exist_ok=True)
    with tempfile.NamedTemporaryFile("w", dir=os.path.dirname(CONFLIST), prefix=".bridge.", delete=False) as stream:
        stream.write(content)
        os.fchmod(stream.fileno(), 0o644)
    os.replace(stream.name, CONFLIST)


def keep_masquerading(pod_subnet: str) -> None:
    """A reload of firewalld can empty iptables."""
    while True:
        try:
            for one in pod_subnet.split(","):
                masquerade(one)
        except (OSError, subprocess.CalledProcessError) as error:
            print(f"masquerading: {error}", file=sys.stderr, flush=True)
        time.sleep(MASQUERADE_SECONDS)


def masquerade(pod_subnet: str) -> None:
    """Let pods use the node's address for connections out of the pod subnet."""
    rule = ["POSTROUTING", "-s", pod_subnet, "!", "-d", pod_subnet, "-j", "MASQUERADE"]
    tool = "ip6tables" if ":" in pod_subnet else "iptables"
    if subprocess.run([tool, "-w", "-t", "nat", "-C", *rule], capture_output=True, check=False).returncode != 0:
        run(tool, "-w", "-t", "nat", "-A", *rule)


def run(*argv: str) -> str:
    return subprocess.run(argv, check=True, capture_output=True, text=True).stdout


if __name__ == "__main__":
    main()

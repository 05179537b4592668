# SPDX-License-Identifier: GPL-3.0-or-later
"""A control plane and a worker with a node port, and what kube-proxy has written on them."""

import re
from dataclasses import dataclass, field
from pathlib import Path

from support import host, playbook, two_nodes

CONTROL_PLANE, NODE_PORT = "w5", 30153


@dataclass
class Cluster:
    folder: Path
    worker: str
    own: dict = field(default_factory=dict)

    def inventory(self, mode):
        proxy = {"mode": mode, "conntrack": {"maxPerCore": 0}, "ipvs": {"excludeCIDRs": ["192.0.2.0/24"]}}
        return two_nodes(self.folder, CONTROL_PLANE, self.worker, own=self.own, cluster_kube_proxy_configuration=proxy)

    def play(self, mode, *argv, book="site"):
        return playbook(
            *argv,
            inventory=self.inventory(mode),
            book=f"playbooks/{book}.yml",
            seconds=2400,
            searched=False,
            log=self.folder / ".log",
        )


def kubectl(command):
    return host(CONTROL_PLANE).check_output(f"kubectl --kubeconfig /etc/kubernetes/admin.conf -n kube-system {command}")


def add_node_port():
    kubectl("delete service metrics --ignore-not-found")
    kubectl(f"create service nodeport metrics --tcp=9153 --node-port={NODE_PORT}")
    kubectl("set selector service metrics k8s-app=kube-dns")


def answers(node, address):
    return node.run(f"curl -sf --noproxy '*' -m 10 -o /dev/null http://{address}:{NODE_PORT}/metrics").succeeded


def mode(node):
    return node.check_output("curl -s --noproxy '*' http://127.0.0.1:10249/proxyMode")


def in_image(node, command):
    """Run a program of kube-proxy's image, which the host lacks."""
    return node.check_output(f"chroot /proc/$(pgrep -xo kube-proxy)/root {command}")


def rules(node):
    """The chains and rules of Kubernetes in iptables, without the kubelet's."""
    saved = node.check_output("for tool in ip{,6}tables-{legacy,nft}; do $tool-save | sed s/^/$tool:/; done")
    lines = re.findall(r"(?m)^.*KUBE-.*", re.sub(r" \[\d+:\d+]", "", saved))
    return sorted(line for line in lines if not re.search("KUBE-(FIREWALL|KUBELET|IPTABLES-HINT)", line))

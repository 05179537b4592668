# SPDX-License-Identifier: GPL-3.0-or-later
"""A small cluster that is hardened, has a proxy on each node, and keeps Kubernetes' own grace periods and timeouts.

If the lab has two versions, as by default, its upgrade goes from the older to the newer one. Otherwise it goes to
another patch release, whose programs are the same and report another version.
"""

from __future__ import annotations

import base64
import contextlib
import hashlib
import json
import re
from collections.abc import Callable, Iterator, Sequence
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from types import SimpleNamespace

import pytest
from kubelab.releases import order
from release import RELEASE, has_coredns, variables
from support import STATE, Run, eventually, host, lab, playbook, served, two_nodes

CONTROL_PLANE, WORKER = MACHINES = ("cp1", "w1")
LOG = STATE / "logs" / "small-cluster.log"
MOST_PODS = {CONTROL_PLANE: "41", WORKER: "42"} if RELEASE.minor > 25 else dict.fromkeys(MACHINES, "110")
OWN = {
    name: {"cluster_node_kubelet_configuration": {"maxPods": int(pods)}} if pods != "110" else None
    for name, pods in MOST_PODS.items()
}
OTHER_VERSION = next(iter(RELEASE.offered[1:]), None)
OLDER, NEWER = sorted([RELEASE.version, OTHER_VERSION or RELEASE.other_patch], key=order)
HARDENED = order(OLDER) >= order("1.32.0")  # older versions lack parts of the profile
SETTINGS = {"cluster_load_balancer": "local", "cluster_control_plane_endpoint": ""}
SETTINGS |= {"cluster_security_profile": "hardened"} if HARDENED else {}


@contextlib.contextmanager
def serve(tree: Path) -> Iterator[str]:
    """The URL of a server with the programs of both releases. The hosts have the images of both."""
    lab("up", *MACHINES)
    if OTHER_VERSION:
        yield variables()["cluster_release_url"]
        return
    if len(OLDER) != len(NEWER):
        pytest.skip(f"the text {OLDER} cannot replace {NEWER} in a program")
    for name in MACHINES:
        for image in RELEASE.images:
            if image.endswith(RELEASE.tag):
                other = image.replace(RELEASE.tag, f"v{RELEASE.other_patch}")
                host(name).check_output(f"ctr --namespace k8s.io images tag {image} {other}")
    for version in (OLDER, NEWER):
        folder = tree / f"v{version}" / "bin" / "linux" / "amd64"
        folder.mkdir(parents=True)
        for name in ("kubeadm", "kubelet", "kubectl"):
            program = (RELEASE.programs / name).read_bytes().replace(RELEASE.tag.encode(), f"v{version}".encode())
            (folder / name).write_bytes(program)
            (folder / f"{name}.sha256").write_text(hashlib.sha256(program).hexdigest())
    with served(tree) as url:
        yield url


def runner(downloads: str, folder: Path) -> Callable[..., Run]:
    """A function that runs a playbook for the small cluster."""
    settings = {**SETTINGS, "cluster_release_url": downloads}
    inventory = two_nodes(folder, CONTROL_PLANE, WORKER, own=OWN, **settings)
    ignored = variables()["cluster_kubeadm_ignore_preflight_errors"]
    if not has_coredns():  # kubeadm 1.20 fails to check a missing CoreDNS
        ignored = [*ignored, "CoreDNSUnsupportedPlugins", "CoreDNSMigration"]

    def play(version: str, book: str, *argv: str, charts: Sequence[object] = ()) -> Run:
        given = {"cluster_kubernetes_version": version, "cluster_kubeadm_ignore_preflight_errors": ignored}
        (folder / "group_vars/all/charts.yml").write_text(json.dumps({"cluster_charts": charts}))
        return playbook("-e", json.dumps(given), *argv, inventory=inventory, book=book, log=LOG)

    return play


def versions() -> dict[str, str]:
    """The version of each kubelet, and of the API server's image."""
    kubectl = "kubectl --kubeconfig /etc/kubernetes/admin.conf"
    nodes = json.loads(host(CONTROL_PLANE).check_output(f"{kubectl} get nodes --output json"))["items"]
    manifest = host(CONTROL_PLANE).file("/etc/kubernetes/manifests/kube-apiserver.yaml").content_string
    image = next(line for line in manifest.splitlines() if " image: " in line)
    found = {node["metadata"]["name"]: node["status"]["nodeInfo"]["kubeletVersion"] for node in nodes}
    assert {node["metadata"]["name"]: node["status"]["capacity"]["pods"] for node in nodes} == MOST_PODS
    return {**found, "kube-apiserver": image.rpartition(":")[2]}


def keys_in_etcd():
    """The keys that encrypt the stored Secrets, without the random part of their names."""
    first, last = (base64.b64encode(key).decode() for key in (b"/registry/secrets/", b"/registry/secrets0"))
    answer = host(CONTROL_PLANE).check_output(
        "cd /etc/kubernetes/pki/etcd && curl -sSf --cacert ca.crt --cert server.crt --key server.key -d %s %s",
        json.dumps({"key": first, "range_end": last}),
        "https://127.0.0.1:2379/v3/kv/range",
    )
    stored = (base64.b64decode(one["value"]) for one in json.loads(answer)["kvs"])
    found = (re.match(rb"k8s:enc:\w+:v1:(\w+)", value) for value in stored)
    return {match[1].decode() if match else "identity" for match in found}


def observe():
    server = "awk '/server:/ { print $2 }' /etc/kubernetes/kubelet.conf"
    return SimpleNamespace(
        versions=versions(),
        flags=host(CONTROL_PLANE).check_output("ps -ww -o args= -C kube-apiserver").split(),
        keys=keys_in_etcd(),
        proxies={name: host(name).run("systemctl is-active local-proxy").stdout.strip() for name in MACHINES},
        proxy_processes={name: host(name).check_output("systemctl show -p MainPID local-proxy") for name in MACHINES},
        server_of_worker=host(WORKER).check_output(server),
    )


def watch_through_a_pause():
    """The exit code of a watch of the worker, during which the only API server is too slow for any check."""
    process = host(CONTROL_PLANE).check_output("pgrep -x kube-apiserver")
    watch = (
        "curl -sf -o /dev/null --cacert /etc/kubernetes/pki/ca.crt"
        " --cert /var/lib/kubelet/pki/kubelet-client-current.pem"
        " 'https://127.0.0.1:7445/api/v1/nodes?watch=true&timeoutSeconds=12'"
    )
    with ThreadPoolExecutor() as pool:
        asked = pool.submit(host(WORKER).run, watch)
        host(CONTROL_PLANE).check_output(f"sleep 3; kill -STOP {process}; sleep 6; kill -CONT {process}")
    return asked.result().rc


def remove_flags_of_api_server(name):
    """Take those that begin with this name out of kubeadm-config and out of the manifest, and wait for the new pod."""
    kubectl = "kubectl --kubeconfig /etc/kubernetes/admin.conf --namespace kube-system"
    machine = host(CONTROL_PLANE)
    machine.check_output(
        f"{kubectl} get configmap kubeadm-config -o yaml | sed '/name: {name}/,+1d' | {kubectl} replace -f -"
    )
    manifest = "/etc/kubernetes/manifests/kube-apiserver.yaml"
    machine.check_output(f"sed '/{name}/d' {manifest} >/etc/kubernetes/edited && mv /etc/kubernetes/edited {manifest}")

    def runs_without_it():
        answer = machine.run(f"{kubectl} get pod kube-apiserver-{CONTROL_PLANE} -o json")
        pod = json.loads(answer.stdout) if answer.succeeded and name not in answer.stdout else {}
        return any(container["ready"] for container in pod.get("status", {}).get("containerStatuses", ()))

    eventually(runs_without_it, "the API server runs without the flag", 240)

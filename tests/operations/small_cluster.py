# SPDX-License-Identifier: GPL-3.0-or-later
"""A small cluster on its own hosts is upgraded. Unlike the others, it is hardened and has a proxy on each node.

If the lab has an older version, as in `make test`, the upgrade begins there. Otherwise it goes to another patch
release, whose programs are the same and report another version.
"""

from __future__ import annotations

import base64
import contextlib
import hashlib
import json
import re
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from types import SimpleNamespace

import pytest
from charts import history, killed, kubectl, sample
from kubelab.releases import order
from lookups import look_up
from release import RELEASE, has_coredns, variables
from support import STATE, Run, host, lab, playbook, served, succeed, two_nodes

CONTROL_PLANE, WORKER = MACHINES = ("etcd4", "etcd5")  # the lab gives them as much processor time as control planes
LOG = STATE / "logs" / "small-cluster.log"
MOST_PODS = {CONTROL_PLANE: "41", WORKER: "42"} if RELEASE.minor > 25 else dict.fromkeys(MACHINES, "110")
OWN = {
    name: {"cluster_node_kubelet_configuration": {"maxPods": int(pods)}} if pods != "110" else None
    for name, pods in MOST_PODS.items()
}
PREVIOUS = max((one for one in RELEASE.offered if order(one) < order(RELEASE.version)), key=order, default=None)
OLDER, NEWER = sorted([RELEASE.version, PREVIOUS or RELEASE.other_patch], key=order)
HARDENED = order(OLDER) >= order("1.32.0")  # older versions lack parts of the profile
SETTINGS = {"cluster_load_balancer": "local", "cluster_control_plane_endpoint": ""}
SETTINGS |= {"cluster_security_profile": "hardened"} if HARDENED else {}


@contextlib.contextmanager
def serve(tree: Path) -> Iterator[str]:
    """The URL of a server with the programs of both releases. The hosts have the images of both."""
    lab("up", *MACHINES)
    if PREVIOUS:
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
    inventory = two_nodes(folder, CONTROL_PLANE, WORKER, own=OWN, cluster_release_url=downloads, **SETTINGS)
    ignored = variables()["cluster_kubeadm_ignore_preflight_errors"]
    if not has_coredns():  # kubeadm 1.20 fails to check a missing CoreDNS
        ignored = [*ignored, "CoreDNSUnsupportedPlugins", "CoreDNSMigration"]

    def play(version: str, book: str, *argv: str, **chart: object) -> Run:
        given = {"cluster_kubernetes_version": version, "cluster_kubeadm_ignore_preflight_errors": ignored}
        (folder / "group_vars/all/charts.yml").write_text(json.dumps({"cluster_charts": [sample(**chart)]}))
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


def change_chart(run):
    """By step, its run, and the chart's objects and revisions after it."""
    objects = "get deployments,greetings --namespace demo --output jsonpath='{.items[*].kind} {.items[*].text}'"
    steps = {"built": (None, kubectl(CONTROL_PLANE, objects), history(CONTROL_PLANE))}
    stopped = killed(CONTROL_PLANE, lambda: run(OLDER, "site.yml", values={"ready": False}))
    steps["killed"] = (stopped, kubectl(CONTROL_PLANE, objects), history(CONTROL_PLANE))
    changed = run(OLDER, "site.yml", "--diff", values={"greeting": "welcome", "password": "Another-Kanarienvogel"})
    steps["changed"] = (changed, kubectl(CONTROL_PLANE, objects), history(CONTROL_PLANE))
    removed = run(OLDER, "site.yml", state="absent")
    return {**steps, "removed": (removed, kubectl(CONTROL_PLANE, objects), None)}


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


def build_and_upgrade(tree: Path, folder: Path) -> SimpleNamespace:
    """Return the runs, and what the cluster was like between them. test_9_upgrade.py judges them."""
    seen = SimpleNamespace()
    with serve(tree) as downloads:
        run = runner(downloads, folder)
        succeed(run(OLDER, "site.yml"))
        kubectl(CONTROL_PLANE, "create secret generic kept --from-literal=key=value")
        seen.before, seen.unchanged = observe(), succeed(run(OLDER, "site.yml"))
        seen.chart = change_chart(run)
        succeed(run(NEWER, "playbooks/upgrade.yml"))
        seen.again, seen.after = succeed(run(NEWER, "playbooks/upgrade.yml")), observe()
        if HARDENED:
            seen.rotation = run(NEWER, "playbooks/encryption.yml", "--diff", "-e", "encryption_action=rotate")
        seen.rotated_keys, seen.health = (
            keys_in_etcd(),
            run(NEWER, "playbooks/health.yml", "-e", "health_probe_pods=true", state="absent"),
        )
    seen.lookups = [waited for _started, waited in look_up(WORKER, "10.96.0.10", 2)] if has_coredns() else []
    seen.watch = watch_through_a_pause()
    # The hosts stay for the search for secrets. Their programs would take processor time from the other tests.
    for name in MACHINES:
        host(name).run(
            "systemctl stop kubelet bridge-network 'kubelet-approver*' 'local-proxy*';"
            " pkill -KILL '^(kube-|etcd|coredns)'"
        )
    return seen

# SPDX-License-Identifier: GPL-3.0-or-later
"""The comparison with KubeOne. Each side builds a cluster, runs again, adds a worker, and upgrades the six nodes.

Both use an HAProxy that neither has configured. A step begins 10 s after all pods are ready. It ends when the tool has
ended and all nodes are Ready with the version.
"""

import contextlib
import json
import os
import shlex
import sys
import tempfile
import time
from functools import partial
from pathlib import Path
from typing import NamedTuple

import kubeone
import sites
from kubelab.releases import order
from kubelab.settings import HOSTS
from measuring import Figure, lab, run, say, site, with_load
from release import RELEASE
from support import eventually, host

from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes.client import is_ready

BALANCER, CONTROL_PLANES, WORKERS, NEW = "lb1", ["cp1", "cp2", "cp3"], ["w1", "w2"], "w3"
NODES = [*CONTROL_PLANES, *WORKERS, NEW]
TARGET = max(RELEASE.offered, key=order)
ENDPOINT = HOSTS[BALANCER].address
ETCD_IMAGE, NEW_ETCD = "registry.k8s.io/etcd", "3.5.99-0"
KUBECTL = "kubectl --kubeconfig /etc/kubernetes/admin.conf"
HAPROXY = """\
defaults
    mode tcp
    timeout connect 5s
    timeout client 24h
    timeout server 24h
listen api
    bind *:6443
    option httpchk GET /readyz
    default-server check check-ssl verify none inter 1s fall 2 rise 2
""" + "".join(f"    server {name} {HOSTS[name].address}:6443\n" for name in CONTROL_PLANES)
# KubeOne does none of this work.
TURNED_OFF = {
    "cluster_encryption": "none",
    "cluster_network_policy": False,
    "cluster_backup": "none",
    "cluster_certificate_renewal": "none",
}


class Step(NamedTuple):
    """Limit and goal say how many times as fast as KubeOne we are."""

    name: str
    workers: list
    limit: float
    goal: float

    @property
    def version(self):
        return TARGET if self.name == "upgrade" else RELEASE.version


STEPS = [
    Step("build", WORKERS, 1.5, 2.5),
    Step("second_run", WORKERS, 2.3, 4),
    Step("add_worker", [*WORKERS, NEW], 2.7, 7),
    Step("upgrade", [*WORKERS, NEW], 3, 4),
]
NEW_ETCD_LIMIT = 2


def runs_of_kubeone(folder):
    """Prepare each step, and yield its timed work."""
    for step in STEPS:
        for name in {"build": [*CONTROL_PLANES, *WORKERS], "add_worker": [NEW]}.get(step.name, []):
            kubeone.prepare(name, NODES)
        for name in NODES if step.name == "upgrade" else []:
            kubeone.use_repository(name, step.version)
        yield lambda step=step: kubeone.apply(folder, step.version, ENDPOINT, CONTROL_PLANES, step.workers)


def our_runs(folder, etcd_tag=None):
    variables = {**TURNED_OFF, "cluster_control_plane_endpoint": f"{ENDPOINT}:6443"}
    own = sites.Site(folder, {"control_plane": CONTROL_PLANES, "workers": WORKERS}, variables)
    inventory = own.inventory()
    yield from [lambda: site(inventory=inventory)] * 2
    own.groups["workers"] = [*WORKERS, NEW]
    own.inventory()
    yield lambda: site("--limit", NEW, inventory=inventory)
    if etcd_tag:
        record_etcd_tag(etcd_tag)
        own.variables["cluster_configuration"] = {"etcd": {"local": {"imageTag": etcd_tag}}}
    own.inventory(cluster_kubernetes_version=TARGET)
    yield lambda: run("ansible-playbook", "playbooks/upgrade.yml", "-i", inventory)


def record_etcd_tag(new):
    """Let the next upgrade bring this etcd. The lab has only one, so the same program gets the tag."""
    former = RELEASE.etcd["imageTag"]
    for name in CONTROL_PLANES:
        host(name).check_output(f"ctr -n k8s.io images tag {ETCD_IMAGE}:{former} {ETCD_IMAGE}:{new}")
    read = f"{KUBECTL} -n kube-system get configmap kubeadm-config -o yaml"
    host("cp1").check_output(f"{read} | sed 's/imageTag: {former}/imageTag: {new}/' | {KUBECTL} replace -f -")


def listed(kind):
    answer = host("cp1").run(f"{KUBECTL} get {kind} --all-namespaces -o json")
    return json.loads(answer.stdout)["items"] if answer.succeeded else []


def timed(step, work):
    nodes = len([*CONTROL_PLANES, *step.workers])

    def nodes_are_ready():
        found = [node["status"]["nodeInfo"]["kubeletVersion"] for node in listed("nodes") if is_ready(node)]
        return found == [f"v{step.version}"] * nodes

    def until_ready():
        work()
        eventually(nodes_are_ready, "all nodes are Ready with the version", 300)

    os.sync()
    time.sleep(10)
    took = with_load(until_ready)
    pods = 4 * len(CONTROL_PLANES) + 2 + nodes  # the static pods, CoreDNS and kube-proxy
    eventually(lambda: [*map(is_ready, listed("pods"))] == [True] * pods, "all pods are ready", 300)
    return took


def measure(side, runs):
    say(f"{side}, on new hosts: {', '.join(step.name for step in STEPS)} ...")
    lab("down")
    lab("up", BALANCER, *NODES)
    configure = f"printf %s {shlex.quote(HAPROXY)} >/etc/haproxy/haproxy.cfg"
    host(BALANCER).check_output(f"apt-get install -qq -y haproxy && {configure} && systemctl restart haproxy")
    with tempfile.TemporaryDirectory() as folder, contextlib.closing(runs(Path(folder))) as works:
        return [timed(step, next(works)) for step in STEPS]


def figure(name, ours, theirs, limit, goal=None):
    how = f"{ours[1]} over {theirs[1]}, so {theirs[0] / ours[0]:.2f} times as fast"
    return Figure(f"{name}_percent_of_kubeone", 100 / limit, 100 * ours[0] / theirs[0], how, goal and 100 / goal)


def figures():
    """Our times in percent of KubeOne's."""
    if not kubeone.PROGRAM:
        say("no comparison with KubeOne: set KUBEONE=PROGRAM")
        return []
    if not os.access(kubeone.PROGRAM, os.X_OK) or kubeone.PROGRAM.is_dir():
        sys.exit(f"KUBEONE must name the program kubeone. It is {kubeone.PROGRAM}.")
    if RELEASE.version == TARGET or not RELEASE.etcd:
        sys.exit("The comparison with KubeOne needs KUBERNETES_VERSION=1.33:1.34.")
    theirs = measure("KubeOne", runs_of_kubeone)
    ours = measure("this collection", our_runs)
    # KubeOne restarts etcd in each upgrade, also with the same image.
    with_new_etcd = measure("this collection with a new etcd", partial(our_runs, etcd_tag=NEW_ETCD))[-1]
    if json.dumps([pod["spec"] for pod in listed("pods")]).count(f"{ETCD_IMAGE}:{NEW_ETCD}") != len(CONTROL_PLANES):
        sys.exit("The upgrade has not changed etcd.")
    found = [figure(step.name, *both, step.limit, step.goal) for step, *both in zip(STEPS, ours, theirs, strict=True)]
    return [*found, figure("new_etcd", with_new_etcd, theirs[-1], NEW_ETCD_LIMIT)]

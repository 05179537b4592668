# SPDX-License-Identifier: GPL-3.0-or-later
"""The health report, and the plans of reboots and of an upgrade, on a cluster with many nodes and 30 pods on each.

The control plane and one worker are real. The API has a copy of this worker for each other node, and their hosts
replay its answers.
"""

import ipaddress
import json
import tempfile
import time
from pathlib import Path
from typing import NamedTuple

import hosts
import pods
import simulation
from release import RELEASE, newest
from support import api, host, rewritten

COUNTS = (100, 1000)
PODS_PER_NODE = 30
CONTROL_PLANE, WORKER = REAL = ("cp1", "w1")
_NODES, _SYSTEM_PODS = "/api/v1/nodes", "/api/v1/namespaces/kube-system/pods"
_MERGE = "application/merge-patch+json"
# Processor time over that of ping. The plan of an upgrade needs a second task on each host, for the rehearsal.
PING_LIMITS, PING_GOAL = {"health": 2.5, "reboot": 2.5, "upgrade": 4.5}, 2
# By module, what each simulated worker answers.
_COMMON_ANSWERS = {
    "ping": {"ping": "pong"},
    "reboot_info": {"reasons": [], "updates": [], "updates_with_reboot": []},
    "next_boot": {"findings": []},
    "verified_binaries": {"changed": True},
    "upgrade_rehearsal": {"obstacles": [], "ignored_obstacles": [], "images": [], "unknown_plugins": ""},
}


class Cost(NamedTuple):
    """The time of a playbook, and its largest process on the controller and on the control plane.

    The processor times are those of the controller: for the playbook, and for a ping of the same hosts.
    """

    seconds: float
    controller_mb: float
    module_mb: float
    processor_seconds: float
    ping_seconds: float

    @property
    def against_ping(self):
        return f"{self.processor_seconds:.1f} s of a processor over {self.ping_seconds:.1f} s for ping"

    def __str__(self):
        memory = f"{self.controller_mb:.0f} MB on the controller, {self.module_mb:.0f} MB in a module"
        return f"{self.seconds:.1f} s, {memory}, {self.against_ping}"


def figures(inventory, say):
    """Yield the name, limit, value and parts of each figure. The inventory is that of a built cluster."""
    runs = playbook_arguments()
    if "upgrade" not in runs:
        say("no plan of an upgrade: set KUBERNETES_VERSION=OLDER:NEWER")
    answers = {book: record(inventory, book, arguments) for book, arguments in runs.items()}
    for name in REAL:  # the API server then asks its own kubelet in place of theirs, and no packet leaves the host
        host(name).check_output(f"ip route replace local {simulation.ADDRESSES} dev lo")
    results = {book: [] for book in runs}
    present = 0
    with pods.standing_still():
        for count in COUNTS:
            say(f"creating {count} nodes and their pods ...")
            simulated = count - len(REAL)
            add_nodes(range(present, simulated), answers["health"])
            present = simulated
            for book, arguments in runs.items():
                cost = measure(inventory, book, arguments, range(simulated), answers[book])
                results[book].append(cost)
                say(f"  {book}: {cost}")
    few, many = COUNTS
    for book, (small, large) in results.items():
        over_ping = large.processor_seconds / large.ping_seconds
        yield f"{book}_over_ping_{many}", PING_LIMITS[book], over_ping, large.against_ping, PING_GOAL
        parts = zip(("time", "controller_mb", "module_mb"), ("s", "MB", "MB"), small[:3], large[:3], strict=True)
        for part, unit, before, after in parts:
            how = f"{after:.1f} {unit} with {many} nodes over {before:.1f} {unit} with {few}"
            yield f"{book}_{part}_growth", many / few, after / before, how


def playbook_arguments():
    runs = {"health": (), "reboot": ("--check", "-e", "reboot_force=true")}
    if newest() != RELEASE.version:
        runs["upgrade"] = ("--check", "-e", f"cluster_kubernetes_version={newest()}")
    return runs


def record(inventory, book, arguments):
    """Return what the real worker answers to node_info in this playbook."""
    with tempfile.TemporaryDirectory() as folder:
        options = ("-e", f"folder={folder}", "-e", f"recorded_playbook={book}")
        hosts.measure("ansible-playbook", Path(__file__).with_name("record.yml"), "-i", inventory, *options, *arguments)
        return json.loads(Path(folder, "workers.json").read_text())


def name_of(number):
    return f"node{number:04}"


def copy_for(number, document, real):
    """Return a document about the real worker as that of a simulated one, with its name, address and pod range."""
    copy = simulation.with_identity(document, real, name_of(number), str(simulation.FIRST + number), "no endpoint")
    return json.loads(json.dumps(copy).replace(_pod_prefix(REAL.index(WORKER)), _pod_prefix(len(REAL) + number)))


def _pod_prefix(index):
    """The first three bytes of the range of the node that has joined in this place."""
    return str(ipaddress.ip_network(simulation.PODS)[256 * index]).removesuffix("0")


def add_nodes(numbers, real):
    """Create these nodes, each with kube-proxy and with pods of ReplicaSets that span ten nodes."""
    client = api(60)
    node = client.get(f"{_NODES}/{WORKER}")
    (proxy,) = client.each(f"{_SYSTEM_PODS}?labelSelector=k8s-app%3Dkube-proxy&fieldSelector=spec.nodeName%3D{WORKER}")
    for original in (node, proxy):
        for key in ("uid", "resourceVersion", "managedFields"):
            del original["metadata"][key]
    for number in numbers:
        client.create(_NODES, copy_for(number, node, real))
        # Admission taints each new node, and the controller that would remove the taint stands still.
        client.request("PATCH", f"{_NODES}/{name_of(number)}", {"spec": {"taints": None}}, _MERGE)
        pod = copy_for(number, proxy, real)
        pod["metadata"]["name"] = f"kube-proxy-{name_of(number)}"
        client.create(_SYSTEM_PODS, pod)
        client.request("PATCH", f"{_SYSTEM_PODS}/{pod['metadata']['name']}/status", {"status": pod["status"]}, _MERGE)
    names = [*map(name_of, numbers)]
    pods.create(
        {
            f"{names[first]}-{index}": names[first : first + pods.REPLICAS]
            for first in range(0, len(names), pods.REPLICAS)
            for index in range(PODS_PER_NODE)
        }
    )


def measure(inventory, book, arguments, numbers, real):
    with tempfile.TemporaryDirectory() as folder:
        extended = simulate(Path(folder), inventory, numbers, real)
        ping_seconds = hosts.measure("ansible", "all", "-m", "ping", "-i", extended)[0]
        host(CONTROL_PLANE).check_output("rm -f /run/rewrite")
        begin = time.monotonic()
        processor_seconds, controller_mb, _output = hosts.measure(
            "ansible-playbook", f"playbooks/{book}.yml", "-i", extended, *arguments
        )
        seconds = time.monotonic() - begin
    module_mib = max(map(float, host(CONTROL_PLANE).check_output("cat /run/rewrite").split()[1::2]))
    return Cost(seconds, controller_mb, module_mib * 2**20 / 1e6, processor_seconds, ping_seconds)


def simulate(folder, inventory, numbers, real):
    """Return a copy of the inventory with the simulated workers."""
    answers = folder / "answers"
    (answers / "node_info").mkdir(parents=True)
    for module, answer in _COMMON_ANSWERS.items():
        (answers / f"{module}.json").write_text(json.dumps(answer))
    for number in numbers:
        answer = copy_for(number, real, real)
        answer["machine"] |= simulation.machine(number)
        (answers / "node_info" / f"{name_of(number)}.json").write_text(json.dumps(answer))

    def add_workers(everything):
        groups = everything["children"]
        control_planes = groups["control_plane"]["hosts"]
        control_planes[CONTROL_PLANE] = {
            **(control_planes[CONTROL_PLANE] or {}),
            "ansible_python_interpreter": "/opt/measured",
        }
        replayed = {"ansible_connection": "replay", "replay_answers": str(answers)}
        groups["workers"]["hosts"] |= {name: {**replayed, "replay_name": name} for name in map(name_of, numbers)}

    (folder / "inventory").mkdir()
    return rewritten(folder / "inventory", add_workers, inventory)

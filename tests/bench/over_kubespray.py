# SPDX-License-Identifier: GPL-3.0-or-later
"""The comparison with kubespray."""

import contextlib
import json
import sys
import tempfile
from pathlib import Path

import kubespray
import sites
from kubelab.releases import order
from measuring import Figure, lab, plain_commands, run, say, site, with_load
from release import RELEASE
from support import INVENTORY, host

CONTROL_PLANES, WORKERS, NEW = ["cp1", "cp2", "cp3"], ["w1", "w2"], "w3"


def our_runs(folder, target):
    lab("up", *CONTROL_PLANES, *WORKERS, NEW)
    groups = {"control_plane": CONTROL_PLANES, "workers": WORKERS}
    variables = {"cluster_load_balancer": "local", "cluster_control_plane_endpoint": ""}
    own = sites.Site(folder, groups, variables)
    inventory = own.inventory()
    yield from [lambda: site(inventory=inventory)] * 2
    groups["workers"] = [*WORKERS, NEW]
    own.inventory()
    yield lambda: site("--limit", NEW, inventory=inventory)
    own.inventory(cluster_kubernetes_version=target)
    yield lambda: run("ansible-playbook", "playbooks/upgrade.yml", "-i", inventory)


def runs_of_kubespray(folder, target):
    lab("up", *CONTROL_PLANES, *WORKERS, NEW)
    with kubespray.ready(folder) as theirs:
        theirs.prepare(CONTROL_PLANES, WORKERS)
        yield from [lambda: theirs.play("cluster.yml")] * 2
        theirs.prepare(CONTROL_PLANES, [*WORKERS, NEW])
        yield lambda: theirs.play("scale.yml", "--limit", NEW)
        given = theirs.upgrade_arguments(target)
        yield lambda: theirs.play("upgrade-cluster.yml", *given)


def plain_runs(_folder, target):
    """The floor. Plain commands have no second run, so one module that does nothing takes its place."""
    lab("up", "--topology", "stacked")
    lab("up", NEW)
    commands = plain_commands()
    yield lambda: commands.build("stacked")
    yield lambda: run("ansible", "control_plane:workers", "-m", "ping", "-i", INVENTORY)
    yield lambda: commands.add_worker(NEW)
    yield lambda: commands.upgrade(target)


def figures() -> list[Figure]:
    """Our times in percent of kubespray's. Both build three control planes and two workers, with a proxy on each."""
    if not kubespray.CHECKOUT:
        say("no comparison with kubespray: set KUBESPRAY=DIR")
        return []
    goals, target = {"first_run": 3.5, "second_run": 25, "add_worker": 2, "upgrade": 2}, max(RELEASE.offered, key=order)
    if target == RELEASE.version:
        say("no upgrade: set KUBERNETES_VERSION=OLDER:NEWER")
        del goals["upgrade"]

    def measure(name, runs):
        say(f"{name}, on new hosts: {', '.join(goals)} ...")
        lab("down")
        with tempfile.TemporaryDirectory() as folder, contextlib.closing(runs(Path(folder), target)) as each:
            took = [with_load(next(each)) for _goal in goals]
        nodes = json.loads(host("cp1").check_output(f"{plain_commands().KUBECTL} get nodes -o json"))["items"]
        found = [one["status"]["nodeInfo"]["kubeletVersion"] for one in nodes]
        if found != [f"v{target}"] * len([*CONTROL_PLANES, *WORKERS, NEW]):
            sys.exit(f"{name} has not done the same work: the nodes have {found}")
        return took

    sides = {"kubespray": runs_of_kubespray, "this collection": our_runs, "plain commands": plain_runs}
    return [
        Figure(
            f"{key}_percent_of_kubespray",
            100 / goal,
            100 * ours[0] / theirs[0],
            f"{ours[1]} over {theirs[1]}; plain commands {plain[1]}",
        )
        for (key, goal), theirs, ours, plain in zip(goals.items(), *map(measure, sides, sides.values()), strict=True)
    ]

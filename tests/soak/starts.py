# SPDX-License-Identifier: GPL-3.0-or-later
"""The ways to get the cluster for the first step."""

import os
import shutil
import subprocess
import sys
from pathlib import Path

import checkpoints
import commands
import workload
import yaml
from invariants import follow_advice
from kubelab.saved.catalog import Catalog
from lab_cluster import Cluster
from owner import create_owner
from plans import Plan
from runs import Attempt, Command, must
from support import INVENTORY, KUBECONFIG, STATE, lab

CATALOG = Catalog(STATE)


def start(cluster: Cluster, plan: Plan) -> None:
    if plan.checkpoint:
        _load_checkpoint(cluster, plan.checkpoint)
    elif plan.first:
        lab("power-on", *cluster.hosts)
        follow_advice(cluster, None, lambda command: Attempt(cluster, command).complete())
    else:
        _create(cluster, plan.state)


def _create(cluster: Cluster, state: str) -> None:
    shutil.rmtree(cluster.folder)
    cluster.folder.mkdir(0o700)
    create_owner(cluster.folder)
    if state:
        _load_state(cluster, state)
    else:
        cluster.clear_lane()
        cluster.install(*cluster.hosts)
        commands.fill_bundle(cluster)
    must(cluster, Command("site"))
    workload.install(cluster.api)


def _load_state(cluster: Cluster, name: str) -> None:
    cluster.note(f"loading the state {name}", shown=True)
    environment = os.environ | {"PYTHONPATH": os.pathsep.join(sys.path)}
    subprocess.run([sys.executable, "-u", Path(__file__).with_name("load_state.py"), name], env=environment, check=True)
    groups = yaml.safe_load((INVENTORY / "hosts.yml").read_text())["all"]["children"]
    cluster.memory.groups = {group: list(content["hosts"]) for group, content in groups.items()}
    cluster.mark_as_used(*cluster.hosts)
    shutil.copy(KUBECONFIG, cluster.kubeconfig)


def _load_checkpoint(cluster: Cluster, name: str) -> None:
    checkpoints.restore_files(CATALOG.folder(name), cluster.folder, cluster.bundle)
    cluster.load()
    if reason := CATALOG.record(name).why_stale():
        cluster.note(f"loading {name} with --stale: {reason}. Its hosts have what the former code left.", shown=True)
        lab("load", name, "--stale")
    else:
        cluster.note(f"loading {name}", shown=True)
        lab("load", name)
    cluster.mark_as_used(*cluster.hosts, *cluster.memory.removed)
    if 6 in cluster.shape.families:
        lab("imitate", "ipv6", *cluster.hosts)  # the new bridge has no such address

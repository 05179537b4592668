# SPDX-License-Identifier: GPL-3.0-or-later
"""Without upgrade_batch, a large cluster takes several workers at once, and its applications keep their pods."""

import re
import threading

import pytest
import yaml
from release import upgrade_target
from restores import Cluster
from support import eventually, playbook, succeed
from traffic import IMAGE, PODS
from visitors import DEPLOYMENTS

pytestmark = pytest.mark.state("empty", older=True)

WORKERS = ["w1", "w2", "w3", "w4", "w5"]
# They make a tenth of the workers two. The run leaves them out, so nothing connects to them.
OTHERS = {f"other{number}": {"ansible_host": f"10.210.0.{100 + number}"} for number in range(15)}


def deploy(api, name):
    """Two pods on different nodes, without a budget."""
    labels = {"app": name}
    term = {"topologyKey": "kubernetes.io/hostname", "labelSelector": {"matchLabels": labels}}
    pod = {
        "containers": [{"name": "main", "image": IMAGE, "command": ["/bin/busybox", "sleep", "86400"]}],
        "affinity": {"podAntiAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": [term]}},
        "terminationGracePeriodSeconds": 0,
    }
    template = {"metadata": {"labels": labels}, "spec": pod}
    spec = {"replicas": 2, "selector": {"matchLabels": labels}, "template": template}
    api.create(DEPLOYMENTS, {"metadata": {"name": name}, "spec": spec})
    eventually(lambda: api.get(f"{DEPLOYMENTS}/{name}")["status"].get("readyReplicas") == 2, f"{name} runs")


def test_workers_go_in_batches_and_their_pods_prefer_those_that_are_done(tmp_path):
    cluster = Cluster(tmp_path, {"control_plane": ["cp1"], "workers": WORKERS}).empty()
    succeed(cluster.run("site"))
    target = cluster.variables["cluster_kubernetes_version"] = upgrade_target()
    succeed(cluster.run("upgrade", "--limit", "control_plane"))
    api = cluster.api
    deploy(api, "shop")

    others = tmp_path / "others.yml"
    others.write_text(yaml.safe_dump({"workers": {"hosts": OTHERS}}))
    arguments = ("-i", str(others), "--limit", ",".join(cluster.nodes))
    running, cordoned, tainted, ended = [], [], set(), threading.Event()

    def watch():
        while not ended.wait(0.3):
            running.append(
                sum(pod["status"]["phase"] == "Running" for pod in api.each(f"{PODS}?labelSelector=app%3Dshop"))
            )
            nodes = list(api.nodes())
            cordoned.append(sum(bool(node["spec"].get("unschedulable")) for node in nodes))
            tainted.update(node["metadata"]["name"] for node in nodes if "awaits-drain" in str(node["spec"]))

    watcher = threading.Thread(target=watch)
    watcher.start()
    try:
        run = succeed(playbook(*arguments, inventory=cluster.inventory(), book="playbooks/upgrade.yml", seconds=1800))
    finally:
        ended.set()
        watcher.join()

    assert re.search(r"Batches, each in one zone: \[w1\], \[w\d, w\d\]", run.output), run.output
    assert (max(cordoned), min(running)) == (2, 1)
    assert tainted == {*WORKERS}
    assert {node["status"]["nodeInfo"]["kubeletVersion"] for node in api.nodes()} == {f"v{target}"}
    assert [node["spec"].get("taints") for node in api.nodes() if node["metadata"]["name"] in WORKERS] == [None] * 5

# SPDX-License-Identifier: GPL-3.0-or-later
"""After a restore, a node has mounted the volumes of the snapshot's pods, and no others. Their data stays."""

import pytest
from restores import DEFAULT, Cluster
from support import api, eventually, host
from traffic import PODS, pod

pytestmark = pytest.mark.state("stacked")

NODE = "w2"


def start_with_volume(name):
    """Start a pod with a local persistent volume that has its name in a file. Return the pod's UID."""
    folder, size = f"/srv/{name}", {"storage": "1Gi"}
    host(NODE).check_output(f"mkdir {folder} && echo {name} >{folder}/text")
    on_node = {"key": "kubernetes.io/hostname", "operator": "In", "values": [NODE]}
    common = {"accessModes": ["ReadWriteOnce"], "storageClassName": name}
    volume = {
        "capacity": size,
        "local": {"path": folder},
        "nodeAffinity": {"required": {"nodeSelectorTerms": [{"matchExpressions": [on_node]}]}},
    }
    api().create("/api/v1/persistentvolumes", {"metadata": {"name": name}, "spec": common | volume})
    claim = {"metadata": {"name": name}, "spec": common | {"resources": {"requests": size}}}
    api().create("/api/v1/namespaces/default/persistentvolumeclaims", claim)
    document = pod(name, NODE, ["sleep", "86400"], restart="Always")
    document["spec"]["volumes"] = [{"name": "data", "persistentVolumeClaim": {"claimName": name}}]
    document["spec"]["containers"][0]["volumeMounts"] = [{"name": "data", "mountPath": "/data"}]
    uid = api().create(PODS, document)["metadata"]["uid"]
    eventually(lambda: api().get(f"{PODS}/{name}")["status"]["phase"] == "Running", f"{name} runs")
    return uid


def has_mounts(uid):
    return f"/var/lib/kubelet/pods/{uid}/" in host(NODE).check_output("cat /proc/mounts")


def text_in(name):
    return host("cp1").run(f"kubectl --kubeconfig /etc/kubernetes/admin.conf exec {name} -- cat /data/text").stdout


def test_mounts_follow_the_restored_pods(tmp_path):
    cluster = Cluster(tmp_path, DEFAULT)
    start_with_volume("kept")
    deleted = start_with_volume("deleted")
    snapshot = cluster.snapshot()
    api().delete(f"{PODS}/deleted")
    later = start_with_volume("later")
    eventually(lambda: not has_mounts(deleted), "the volumes of the deleted pod are unmounted")
    assert has_mounts(later)

    cluster.restore(**snapshot)
    for name in ("kept", "deleted"):
        eventually(lambda name=name: text_in(name) == f"{name}\n", f"the pod {name} reads its data")
    eventually(lambda: not has_mounts(later), "the volumes of the later pod are unmounted")
    assert host(NODE).file("/srv/later/text").content_string == "later\n"

# SPDX-License-Identifier: GPL-3.0-or-later
"""An upgrade gives reservations and an orderly shutdown to nodes that have joined without them."""

import pytest
from release import newest
from restores import Cluster
from support import INVENTORY, eventually, host, succeed, variables

from ansible_collections.kubeadm.ha.plugins.module_utils._common import constants
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm import patches

pytestmark = pytest.mark.state("empty", older=True)

DAEMON_SETS = "/apis/apps/v1/namespaces/default/daemonsets"
_DEFAULTS = r"/^systemReserved:/,+2d; s/^\(shutdownGracePeriod[A-Za-z]*\): .*/\1: 0s/"


@pytest.fixture(scope="module")
def cluster(tmp_path_factory):
    """Its nodes are as release 1.2 leaves them, and a pod requests almost all memory of w1."""
    built = Cluster(tmp_path_factory.mktemp("defaults"), {"control_plane": ["cp1"], "workers": ["w1"]}).empty()
    succeed(built.run("site"))
    for name in built.nodes:
        host(name).check_output("rm %s", f"{patches.FOLDER}/{patches.DEFAULTS}")
        host(name).check_output("sed -i %s %s && systemctl restart kubelet", _DEFAULTS, constants.KUBELET_CONFIGURATION)
    eventually(lambda: memory(built, "capacity") - memory(built, "allocatable") == 100 * 1024, "all memory of w1")
    image = next(name for name in variables(INVENTORY)["lab_images"] if "/pause:" in name)
    requests = {"memory": f"{memory(built, 'allocatable') - 200 * 1024}Ki"}
    container = {"name": "main", "image": image, "resources": {"requests": requests}}
    labels = {"app": "large"}
    template = {"metadata": {"labels": labels}, "spec": {"containers": [container]}}
    spec = {"selector": {"matchLabels": labels}, "template": template}
    built.api.create(DAEMON_SETS, {"metadata": {"name": "large"}, "spec": spec})
    eventually(lambda: built.api.get(f"{DAEMON_SETS}/large")["status"]["numberReady"] == 1, "the large pod")
    return built


def memory(cluster, kind):
    return int(cluster.api.get("/api/v1/nodes/w1")["status"][kind]["memory"].removesuffix("Ki"))


def protections(cluster, name):
    kubelet = cluster.api.get(f"/api/v1/nodes/{name}/proxy/configz")["kubeletconfig"]
    return sorted(kubelet.get("systemReserved", ())), kubelet["shutdownGracePeriod"]


def upgrade(cluster):
    cluster.variables["cluster_kubernetes_version"] = newest()
    return succeed(cluster.run("upgrade"))


def test_site_restarts_no_kubelet_for_them(cluster):
    assert succeed(cluster.run("site")).changes == set()
    assert protections(cluster, "w1") == ([], "0s")


def test_upgrade_brings_them_and_names_the_node_without_room(cluster):
    run = upgrade(cluster)
    assert "leaves out the reservations for the system on w1, because the requests of its pods leave" in run.output
    assert protections(cluster, "cp1") == (["memory", "pid"], "45s")
    assert protections(cluster, "w1") == (["pid"], "45s")
    assert cluster.api.get(f"{DAEMON_SETS}/large")["status"]["numberReady"] == 1
    assert succeed(cluster.run("site")).changes == set()


def test_upgrade_to_the_same_version_brings_the_rest(cluster):
    cluster.api.delete(f"{DAEMON_SETS}/large")
    eventually(lambda: not cluster.api.get("/api/v1/namespaces/default/pods")["items"], "the end of the large pod")
    upgrade(cluster)
    assert protections(cluster, "w1") == (["memory", "pid"], "45s")
    assert upgrade(cluster).changes == set()

# SPDX-License-Identifier: GPL-3.0-or-later
"""A new kubelet protects its host and its pods. Flags and patches reach a running cluster."""

import pytest
from restores import Cluster
from support import beside_the_lab, eventually, findings, host, succeed

from ansible_collections.kubeadm.ha.plugins.module_utils._common import constants
from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes.client import is_ready

pytestmark = pytest.mark.state("empty")

PODS = "/api/v1/namespaces/default/pods"
COREDNS = "/apis/apps/v1/namespaces/kube-system/deployments/coredns"
LABELS = {"metadata": {"labels": {"team": "platform"}}}
ADDED = {
    "cluster_init_configuration": {"nodeRegistration": {"kubeletExtraArgs": {"max-pods": "40"}}},
    "cluster_join_configuration": {"nodeRegistration": {"kubeletExtraArgs": {"max-pods": "50", "node-labels": "a=b"}}},
    "cluster_patches": {
        "kube-scheduler.yaml": LABELS,
        "etcd.yaml": LABELS,
        "corednsdeployment.yaml": {"spec": {"template": LABELS}},
        "kubeletconfiguration+json.yaml": [{"op": "add", "path": "/containerLogMaxFiles", "value": 7}],
    },
}


@pytest.fixture(scope="module")
def cluster(tmp_path_factory):
    built = Cluster(tmp_path_factory.mktemp("kubelets"), {"control_plane": ["cp1"], "workers": ["w1"]}).empty()
    for name in built.nodes:
        host(name).check_output("systemctl unmask systemd-logind && systemctl start systemd-logind")
    host("w1").check_output("rm -r /var/lib/apt/lists && apt-get update")  # those of the lab have few packages
    host("w1").check_output("apt-get install --yes --no-install-recommends unattended-upgrades")
    host("w1").check_output("systemctl restart systemd-logind")
    succeed(built.run("site"))
    return built


def kubelet(cluster, name):
    return cluster.api.get(f"/api/v1/nodes/{name}/proxy/configz")["kubeletconfig"]


def started(name, program):
    return host(name).check_output(f"pgrep -x {program}")


def start_pod(cluster, name, script="sleep 9999", **more):
    """The script can write to /out, which is /srv of w1."""
    image = host("w1").check_output("ctr --namespace k8s.io images list --quiet | grep -m1 /pause:")
    container = {"name": "main", "image": image, "command": ["sh", "-c", script], **more}
    container["volumeMounts"] = [{"name": "out", "mountPath": "/out"}]
    spec = {"nodeName": "w1", "containers": [container], "volumes": [{"name": "out", "hostPath": {"path": "/srv"}}]}
    cluster.api.create(PODS, {"metadata": {"name": name}, "spec": spec})
    eventually(lambda: is_ready(cluster.api.get(f"{PODS}/{name}")), f"the pod {name}")


def test_new_nodes_reserve_memory_and_process_ids(cluster):
    for name in cluster.nodes:
        reserved = kubelet(cluster, name)["systemReserved"]
        status = cluster.api.get(f"/api/v1/nodes/{name}")["status"]
        capacity, allocatable = (int(status[kind]["memory"].removesuffix("Ki")) for kind in ("capacity", "allocatable"))
        assert capacity - allocatable > int(reserved["memory"].removesuffix("Mi")) * 1024 > 0
        assert int(reserved["pid"]) > 0
    assert succeed(cluster.run("site")).changes == set()


def test_pod_gets_its_time_at_a_shutdown_with_unattended_upgrades(cluster):
    start_pod(cluster, "slow", "trap 'sleep 20; echo saved >/out/slow; exit' TERM; while :; do sleep 1; done")
    boot = cluster.api.get("/api/v1/nodes/w1")["status"]["nodeInfo"]["bootID"]
    host("w1").run("systemctl reboot")

    def is_back():
        node = cluster.api.get("/api/v1/nodes/w1")
        return node["status"]["nodeInfo"]["bootID"] != boot and is_ready(node)

    eventually(is_back, "w1 after its reboot", 180)
    assert host("w1").file("/srv/slow").content_string == "saved\n"


def test_ended_pods_do_not_disturb_a_reboot_of_all_hosts(cluster):
    succeed(cluster.run("reboot", reboot_force=True))
    assert not {"ShutdownDelay", "ChangedByHand", "SettingDiffers"} & findings(succeed(cluster.run("health")))


def test_health_names_a_kubelet_that_cannot_delay_a_shutdown(cluster):
    limit, restart = "/etc/systemd/logind.conf.d/zz.conf", "systemctl restart systemd-logind kubelet"
    host("w1").check_output(f"printf '[Login]\\nInhibitDelayMaxSec=5\\n' >{limit} && {restart}")
    eventually(lambda: int(host("w1").check_output("ps -o etimes= -C kubelet")) > 11, "a kubelet that has settled")
    assert "ShutdownDelay" in findings(cluster.run("health"))
    host("w1").check_output(f"rm {limit} && {restart}")


def test_swap_stays_if_the_kubelet_allows_it(cluster):
    host("w1").check_output("echo '/swapfile none swap sw 0 0' >>/etc/fstab")
    allowed = beside_the_lab(cluster_kubelet_configuration={"failSwapOn": False})
    assert ("w1", "/etc/fstab") in succeed(cluster.run("site", "--check", "--diff")).subjects
    assert ("w1", "/etc/fstab") not in succeed(cluster.run("site", "--check", "--diff", **allowed)).subjects
    host("w1").check_output("sed -i /swapfile/d /etc/fstab")


def test_added_flags_and_patches_are_applied(cluster):
    run = succeed(cluster.run("site", **beside_the_lab(**ADDED)))
    assert "Step for w1: change kubelet --max-pods: none → 50" in run.output
    assert "Step for cp1: change patch etcd.yaml: none → applied" in run.output
    found = {name: kubelet(cluster, name) for name in cluster.nodes}
    assert {name: (one["maxPods"], one["containerLogMaxFiles"]) for name, one in found.items()} == {
        "cp1": (40, 7),
        "w1": (50, 7),
    }
    assert cluster.api.get("/api/v1/nodes/w1")["metadata"]["labels"]["a"] == "b"
    assert cluster.api.get(COREDNS)["spec"]["template"]["metadata"]["labels"]["team"] == "platform"
    for pod in ("etcd", "kube-scheduler"):
        assert "team: platform" in host("cp1").file(f"{constants.MANIFESTS}/{pod}.yaml").content_string
    assert succeed(cluster.run("site", **beside_the_lab(**ADDED))).changes == set()


def test_patch_cannot_take_the_data_of_etcd_away(cluster):
    before, volume = started("cp1", "etcd"), {"name": "etcd-data", "hostPath": {"path": "/srv/empty"}}
    moved = {**ADDED["cluster_patches"], "etcd.yaml": {"spec": {"volumes": [volume]}}}
    run = cluster.run("site", **beside_the_lab(**{**ADDED, "cluster_patches": moved}))
    assert "a change of etcd's data folder" in run.output
    assert started("cp1", "etcd") == before


def test_wrong_flag_is_taken_back(cluster):
    wrong = {"nodeRegistration": {"kubeletExtraArgs": {"max-pods": "many", "node-labels": "a=b"}}}
    run = cluster.run("site", **beside_the_lab(**{**ADDED, "cluster_join_configuration": wrong}))
    assert "[SettingsRejected]" in run.output
    eventually(lambda: host("w1").run("curl -sf localhost:10248/healthz").succeeded, "the former kubelet")
    assert kubelet(cluster, "w1")["maxPods"] == 50


def test_values_of_the_user_win_and_the_defaults_return_without_them(cluster):
    default = kubelet(cluster, "w1")
    off = {"shutdownGracePeriod": "0s", "systemReserved": {"memory": "0"}}
    succeed(cluster.run("site", **beside_the_lab(cluster_kubelet_configuration=off)))
    own = kubelet(cluster, "w1")
    assert (own["shutdownGracePeriod"], own["maxPods"], own["containerLogMaxFiles"]) == ("0s", 110, 5)
    assert own["systemReserved"] == {**default["systemReserved"], "memory": "0"}
    succeed(cluster.run("site"))
    again = kubelet(cluster, "w1")
    assert (again["shutdownGracePeriod"], again["systemReserved"]) == ("45s", default["systemReserved"])

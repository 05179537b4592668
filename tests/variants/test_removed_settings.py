# SPDX-License-Identifier: GPL-3.0-or-later
"""Settings leave the running programs when they leave the inventory. Those of others stay."""

import pytest
import yaml
from kubelab.settings import HOSTS
from restores import Cluster
from support import INVENTORY, beside_the_lab, findings, host, succeed, variables

from ansible_collections.kubeadm.ha.plugins.module_utils._common import constants
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm import patches

pytestmark = pytest.mark.state("empty")

COREDNS = "/apis/apps/v1/namespaces/kube-system/deployments/coredns"
RESOURCES = {"limits": {"memory": "300Mi"}}
SETTINGS = {
    "cluster_configuration": {
        "apiServer": {"extraArgs": {"event-ttl": "2h", "enable-admission-plugins": "NodeRestriction,PodNodeSelector"}},
        "etcd": {"local": {"extraArgs": {"log-level": "warn"}}},
        "scheduler": {"extraVolumes": [{"name": "more", "hostPath": "/srv", "mountPath": "/srv"}]},
    },
    "cluster_kubelet_configuration": {"maxPods": 77, "featureGates": {"GracefulNodeShutdown": False}},
    "cluster_kube_proxy_configuration": {"iptables": {"syncPeriod": "77s"}},
    "cluster_init_configuration": {"nodeRegistration": {"kubeletExtraArgs": {"pods-per-core": "40"}}},
    "cluster_join_configuration": {"nodeRegistration": {"kubeletExtraArgs": {"pods-per-core": "50"}}},
    "cluster_patches": {
        "kube-controller-manager.yaml": {"metadata": {"labels": {"team": "platform"}}},
        "kubeletconfiguration.yaml": {"containerLogMaxFiles": 7},
        "etcd.yaml": {"metadata": {"labels": {"team": "platform"}}},
        "corednsdeployment.yaml": {
            "spec": {
                "template": {
                    "metadata": {"labels": {"team": "platform"}},
                    "spec": {"containers": [{"name": "coredns", "resources": RESOURCES}]},
                }
            }
        },
    },
}


@pytest.fixture(scope="module")
def cluster(tmp_path_factory):
    groups = {"control_plane": ["cp1"], "workers": ["w1"]}
    built = Cluster(tmp_path_factory.mktemp("removed"), groups, cluster_coredns={"resources": RESOURCES}).empty()
    succeed(built.run("site", cluster_expose_metrics=True, **beside_the_lab(**SETTINGS)))
    return built


def flags(program):
    return host("cp1").check_output(f"ps -ww -o args= -C {program}").split()


def kubelet(cluster, name):
    found = cluster.api.get(f"/api/v1/nodes/{name}/proxy/configz")["kubeletconfig"]
    return found["maxPods"], found.get("featureGates"), found["containerLogMaxFiles"], found.get("podsPerCore")


def ports_of_metrics():
    """Return those of the control plane that the worker reaches."""
    connect = f"timeout 3 bash -c ': </dev/tcp/{HOSTS['cp1'].address}/%d'"
    return [port for port in (2381, 10249, 10257, 10259) if host("w1").run(connect % port).succeeded]


def labels_of_coredns(cluster):
    return cluster.api.get(COREDNS)["spec"]["template"]["metadata"]["labels"]


def test_check_mode_shows_the_removal_and_changes_nothing(cluster):
    run = succeed(cluster.run("site", "--check", "--diff"))
    assert {("cp1", "kube-apiserver --event-ttl"), ("cp1", "etcd --log-level")} <= run.subjects
    assert "kubelet maxPods: 77 → none" in run.output
    assert "--event-ttl=2h" in flags("kube-apiserver")
    assert ports_of_metrics() == [2381, 10249, 10257, 10259]
    assert "patch etcd.yaml: applied → none" in run.output
    assert "platform" in host("cp1").file(constants.ETCD_MANIFEST).content_string
    assert labels_of_coredns(cluster)["team"] == "platform"


def test_run_on_the_control_plane_takes_its_settings_back(cluster):
    by_hand = {"spec": {"template": {"metadata": {"labels": {"owner": "dns"}}}}}
    cluster.api.request("PATCH", COREDNS, by_hand, "application/merge-patch+json")
    succeed(cluster.run("site", "--limit=cp1"))
    assert labels_of_coredns(cluster) == {"k8s-app": "kube-dns", "owner": "dns"}
    (container,) = cluster.api.get(COREDNS)["spec"]["template"]["spec"]["containers"]
    assert container["resources"]["limits"] == RESOURCES["limits"]
    assert "platform" not in host("cp1").file(constants.ETCD_MANIFEST).content_string
    cluster.api.request(
        "PATCH",
        COREDNS,
        {"spec": {"template": {"metadata": {"labels": {"owner": None}}}}},
        "application/merge-patch+json",
    )
    assert "--event-ttl=2h" not in flags("kube-apiserver")
    assert "--enable-admission-plugins=NodeRestriction" in flags("kube-apiserver")
    assert "--log-level=warn" not in flags("etcd")
    assert ports_of_metrics() == []
    assert "/srv" not in host("cp1").file(f"{constants.MANIFESTS}/kube-scheduler.yaml").content_string
    assert "platform" not in host("cp1").file(f"{constants.MANIFESTS}/kube-controller-manager.yaml").content_string
    assert set(host("cp1").file(patches.FOLDER).listdir()) == {patches.DEFAULTS}
    proxy = yaml.safe_load(cluster.api.get(f"{constants.CONFIG_MAPS}/kube-proxy")["data"]["config.conf"])
    assert "syncPeriod" not in proxy["iptables"]
    assert (kubelet(cluster, "cp1"), kubelet(cluster, "w1")) == (
        (110, None, 5, None),
        (77, {"GracefulNodeShutdown": False}, 7, 50),
    )


def test_node_that_was_left_out_follows_in_the_next_run(cluster):
    run = succeed(cluster.run("site", "--diff"))
    assert kubelet(cluster, "w1") == (110, None, 5, None)
    assert {name for name, _subject in run.subjects} == {"w1"}
    assert "Not in the inventory" not in run.output
    assert not {"ChangedByHand", "SettingDiffers"} & findings(succeed(cluster.run("health")))


def test_setting_without_a_record_stays_until_the_inventory_removes_it(cluster):
    name, flag = "kube-controller-manager --node-monitor-grace-period", "--node-monitor-grace-period=70s"
    manager = {"controllerManager": {"extraArgs": {"node-monitor-grace-period": "70s"}}}
    succeed(cluster.run("site", **beside_the_lab(cluster_configuration=manager)))
    cluster.api.delete(f"{constants.CONFIG_MAPS}/{constants.SETTINGS_RECORD}")
    cluster.variables["cluster_configuration"] = {"etcd": variables(INVENTORY)["cluster_configuration"]["etcd"]}
    run = succeed(cluster.run("site"))
    assert f"Not in the inventory, and kept: {name}" in run.output
    assert (run.changes, flag in flags("kube-controller")) == (set(), True)
    cluster.variables["cluster_removed_settings"] = [name]
    succeed(cluster.run("site"))
    assert flag not in flags("kube-controller")
    assert succeed(cluster.run("site")).changes == set()

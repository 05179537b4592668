# SPDX-License-Identifier: GPL-3.0-or-later
"""The three whole sites in inventories/sites are built on two nodes, upgraded and restored.

The pod network is the lab's, which STACK chooses. The lab's own chart takes the place of each chart. The DNS cache runs
if ADDONS has its image. The company and the research cluster are behind an air gap.
"""

import json

import cloud
import dns_cache
import pytest
import sites
import yaml
from charts import PASSWORD, sample
from kubelab import firewall
from name_servers import answering, resolver
from release import older_release, upgrade_target
from restores import Cluster
from support import ROOT, host, lab, playbook, succeed

from ansible_collections.kubeadm.ha.plugins.plugin_utils._input.variables import VARIABLES
from inventories import load

pytestmark = pytest.mark.state("empty", older=True)

# These need the site's addresses, its kernel, or images that the lab does not have.
LEFT_OUT = {
    "cluster_calico_mode",
    "cluster_control_plane_endpoint",
    "cluster_external_endpoint",
    "cluster_host_services",
    "cluster_kernel_modules",
    "cluster_kubernetes_version",
    "cluster_network",
    "cluster_virtual_ip",
    "cluster_virtual_ip_provider",
}


def on_the_lab(site, worker, forwarder):
    inventory = load(ROOT / f"inventories/sites/{site}.yml", cloud_token=PASSWORD)
    names = VARIABLES.keys() - LEFT_OUT
    given = json.loads(json.dumps(inventory.values(worker, names) | inventory.values("cp1", names)))
    given["cluster_coredns"]["forwarders"] = [forwarder]
    if not dns_cache.IMAGES:
        given.pop("cluster_dns_cache", None)
    (chart,) = given["cluster_charts"]
    given["cluster_charts"] = [
        sample({"image": older_release().image("pause")}, once="once" in chart, early="early" in chart)
    ]
    if site == "home":
        root = {"apiVersion": "lab.example.com/v1", "kind": "Greeting", "metadata": {"name": "root"}}
        given["cluster_manifests"][0]["objects"] = [root]
    else:
        given["cluster_control_plane_endpoint"] = "127.0.0.1:7445"
    if site == "company":
        given["cluster_manifests"].append(cloud.controller())
    return given


def put_behind_air_gap(cluster, bundle, forwarder):
    cluster.variables |= {"cluster_bundle": str(bundle), "bundle_systems": ["debian-12"]}
    sites.registry()  # with the lab's own images
    mirrors = sites.registry(*dns_cache.IMAGES)
    upgrade = {"cluster_kubernetes_version": upgrade_target(), "bundle_upgrade_from": older_release().version}
    succeed(cluster.run("bundle", **mirrors))
    succeed(cluster.run("bundle", **mirrors, **upgrade))
    lab("imitate", "no-images", *cluster.nodes)
    lab("imitate", "air-gap", *cluster.nodes)
    firewall.spare_udp_port(forwarder.partition(":")[2])


def expect_answer_of_forwarder(cluster):
    has_cache = "cluster_dns_cache" in cluster.variables
    before = dns_cache.queries("w1") if has_cache else 0
    with resolver(cluster, "w1") as resolve:
        assert resolve("www.example.org") == "192.0.2.1"
    if has_cache:
        assert dns_cache.queries("w1") > before


def expect_complete_export(cluster, folder):
    succeed(cluster.run("export", export_path=str(folder)))
    exported = yaml.safe_load((folder / "group_vars/all.yml").read_text())
    assert exported.get("cluster_dns_cache") == cluster.variables.get("cluster_dns_cache")
    report = (folder / "report.txt").read_text()
    assert "Add the release demo/web" in report
    assert "haproxy.service" not in report
    assert ("may delete their images" in report) == ("cluster_bundle" in cluster.variables)
    supplied = {name: cluster.variables.get(name, []) for name in ("cluster_charts", "cluster_manifests")}
    (folder / "group_vars/all.yml").write_text(yaml.safe_dump(exported | supplied))
    run = succeed(playbook("--check", "--diff", inventory=folder / "hosts.yml"))
    assert run.changes == set(), run.output


@pytest.mark.parametrize(("site", "worker"), [("company", "w1"), ("home", "cp3"), ("research", "gpu1")])
def test_site_works_after_its_build_an_upgrade_and_a_restore(site, worker, tmp_path):
    lab("down")  # this ends an air gap
    lab("up", "cp1", "w1")  # the name servers listen in its network
    with answering("192.0.2.1") as forwarder:
        groups = {"control_plane": ["cp1"], "workers": ["w1"]}
        cluster = Cluster(tmp_path, groups, **on_the_lab(site, worker, forwarder)).empty()
        if site == "home":
            for name in cluster.nodes:  # the lab has shortened the lists
                host(name).check_output("rm -r /var/lib/apt/lists/* && apt-get update")
        else:
            put_behind_air_gap(cluster, tmp_path / "bundle", forwarder)
        if "cluster_dns_cache" in cluster.variables:
            dns_cache.keep_interfaces(cluster.nodes)
        succeed(cluster.run("site"))
        assert succeed(cluster.run("site")).changes == set()

        cluster.variables["cluster_kubernetes_version"] = upgrade_target()
        succeed(cluster.run("upgrade"))
        expect_answer_of_forwarder(cluster)

        snapshot = cluster.snapshot()
        assert "UnappliedChange" not in succeed(cluster.run("recover", **snapshot)).output
        cluster.restore(**snapshot)
        assert (cluster.has("before"), cluster.has("later")) == (True, False)
        expect_answer_of_forwarder(cluster)
        assert host("cp1").service("kubeadm-ha-certificates.timer").is_running
        succeed(cluster.run("health"))
        assert succeed(cluster.run("site")).changes == set()
        expect_complete_export(cluster, tmp_path / "exported")

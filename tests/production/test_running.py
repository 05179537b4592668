# SPDX-License-Identifier: GPL-3.0-or-later
"""A running, hardened cluster behind firewalld and ufw gets the presets from a bundle.

The tests build on each other.
"""

import re

import add_ons
import pytest
from kubelab.settings import HOSTS
from restores import Cluster
from support import eventually, host, lab, succeed

pytestmark = [pytest.mark.state("empty"), *add_ons.MARKS]
CONTROL_PLANE, WORKER = NODES = "w3", "w4"
ADDRESS = HOSTS[WORKER].address
UFW = """rm -r /var/lib/apt/lists/* && apt-get -qq update && apt-get -qq install --no-install-recommends ufw &&
ufw allow 22/tcp && ufw --force enable"""
OTHER_CLASS = """
apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata: {name: nfs, annotations: {storageclass.kubernetes.io/is-default-class: "true"}}
provisioner: example.com/nfs
"""


@pytest.fixture(scope="module")
def shop(tmp_path_factory):
    groups = {"control_plane": [CONTROL_PLANE], "workers": [WORKER]}
    cluster = Cluster(tmp_path_factory.mktemp("running"), groups, cluster_security_profile="hardened").empty()
    cluster.variables["cluster_firewall"] = "open"
    lab("imitate", "firewalld", WORKER)
    host(CONTROL_PLANE).check_output(UFW)
    succeed(cluster.run("site"))
    return add_ons.Shop(cluster)


def rules(node):
    return host(node).check_output("iptables-nft-save && iptables-legacy-save")


def test_check_mode_names_the_policies_and_respects_another_default_class(shop):
    cluster = shop.cluster
    with add_ons.repository() as url:
        entries = add_ons.entries(url)
        entries[1]["values"] = {"tolerations": [{"operator": "Exists"}]}  # Traefik behind both firewalls
        cluster.variables |= {**add_ons.ALL, "cluster_charts": entries, "cluster_bundle": f"{cluster.folder}-bundle"}
        succeed(cluster.run("bundle", **add_ons.mirrors(), bundle_systems=["debian-12"]))
    shop.create("Namespace", "NetworkPolicy")
    shop.kubectl("apply -f -", OTHER_CLASS)
    output = succeed(cluster.run("site", "--check", "--diff")).output
    assert "The policy shop/shop begins to apply" in output
    assert "its StorageClass is not the default, because of nfs" in output
    assert '"storageclass.kubernetes.io/is-default-class": "false"' in output
    assert "traefik" not in shop.kubectl("get namespaces,customresourcedefinitions")
    shop.kubectl("delete storageclass nfs")


def test_application_answers_on_the_ports_of_the_nodes(shop):
    assert "ignores NetworkPolicy" not in succeed(shop.cluster.run("site")).output
    shop.deploy()
    for node in NODES:
        shop.expect_served(HOSTS[node].address)
    shop.expect_clients(blocked=True)
    assert succeed(shop.cluster.run("site")).changes == set()
    shop.expect_healthy()


def test_report_finds_what_a_reload_of_firewalld_breaks_and_its_advice_helps(shop):
    host(WORKER).check_output("firewall-cmd --reload")
    eventually(lambda: "KUBE-POD-FW" in rules(WORKER), "the rules for policies")
    found, text = shop.health()
    assert "GatewayController" in found["fail"], text
    shop.kubectl(re.search(r"`kubectl (--namespace traefik delete pod .*?)`", text)[1])
    shop.expect_served(ADDRESS)
    shop.expect_clients(blocked=True)


def test_deleted_objects_fail_the_report_until_a_run_restores_them(shop):
    shop.kubectl("-n kube-system delete daemonset/kube-router-policies storageclass/local-path ingressclass/traefik")
    found, text = shop.health()
    assert found["fail"] == {"PolicyEnforcement", "LocalStorage", "GatewayController"}, text
    succeed(shop.cluster.run("site"))
    assert "local-path (default)" in shop.kubectl("get storageclass")
    shop.expect_served(ADDRESS)
    shop.expect_clients(blocked=True)


def test_report_finds_a_deleted_definition_and_a_lost_volume_and_its_advice_helps(shop):
    host(WORKER).check_output("rm -r /opt/local-path-provisioner")
    shop.kubectl("delete pods -l app=shop")
    eventually(lambda: "does not exist" in shop.kubectl("get events"), "a failed mount")
    shop.kubectl("delete customresourcedefinition tlsroutes.gateway.networking.k8s.io")
    found, text = shop.health()
    assert "GatewayController" in found["fail"], text
    assert f"Error: {WORKER}: claim shop/data: found no /opt/local-path-provisioner/" in text
    succeed(shop.cluster.run("site"))
    shop.kubectl("-n traefik delete pods --all")
    shop.kubectl("delete deployment/shop persistentvolumeclaim/data")
    shop.deploy()
    shop.expect_served(ADDRESS)


def test_rules_stay_while_a_node_has_no_pod_of_kube_router(shop):
    patch = '{"spec": {"template": {"spec": {"nodeSelector": {"node-role.kubernetes.io/control-plane": ""}}}}}'
    shop.kubectl(f"-n kube-system patch daemonset kube-router-policies -p '{patch}'")
    eventually(lambda: host(WORKER).run("pgrep -x kube-router").failed, "the end of the program")
    shop.kubectl("-n kube-system rollout status daemonset/kube-router-policies")
    assert f"{WORKER}: kube-router: found no Ready pod" in shop.health()[1]
    assert "KUBE-POD-FW" in rules(WORKER)
    for command in ("undo", "status"):
        shop.kubectl(f"-n kube-system rollout {command} daemonset/kube-router-policies")


def test_uninstallation_removes_the_rules_and_keeps_routes_and_data(shop):
    names = ("traefik", "gateway-api", "local-path-provisioner", "kube-router")
    shop.cluster.variables["cluster_charts"] = [{"name": name, "state": "absent"} for name in names]
    succeed(shop.cluster.run("site"))
    for node in NODES:
        eventually(lambda n=node: not re.search("ROUTER|POD-FW|NWPLCY", rules(n)), "no rules")
    eventually(lambda: add_ons.page(ADDRESS) != shop.text, "the end of the gateway")
    assert len(shop.kubectl("get httproutes,ingresses -o name").split()) == 2
    shop.expect_clients(blocked=False)


def test_removal_names_the_volume_and_reset_keeps_its_data(shop):
    cluster = shop.cluster
    output = cluster.run("remove_node", "--check", remove_node_name=WORKER).output
    assert re.search(r"shop/data.*\[LocalData]", output), output
    succeed(cluster.run("reset", reset_confirm=re.search(r"cluster ([0-9a-f]{12})", cluster.run("plan").output)[1]))
    assert host(WORKER).check_output("cat /opt/local-path-provisioner/*_shop_data/index.html") == shop.text

# SPDX-License-Identifier: GPL-3.0-or-later
"""inventories/sites/production.yml with the lab's addresses is built, upgraded and restored."""

import add_ons
import pytest
import s3
import yaml
from kubelab import stack
from kubelab.settings import CONTROLLER_ADDRESS
from release import upgrade_target
from restores import Cluster
from support import ROOT, host, lab, succeed

pytestmark = [
    pytest.mark.state("empty", older=True),
    pytest.mark.skipif(stack.chosen() != ["calico"], reason="needs STACK=calico"),
    *add_ons.MARKS,
]
ADDRESS = "10.210.0.100"


@pytest.fixture(scope="module")
def shop(tmp_path_factory):
    text = (ROOT / "inventories/sites/production.yml").read_text().replace("192.0.2.", "10.210.0.")
    example, folder = yaml.safe_load(text)["all"], tmp_path_factory.mktemp("production")
    del example["vars"]["cluster_kubernetes_version"]
    groups = {name: [*group["hosts"]] for name, group in example["children"].items()}
    cluster = Cluster(folder, groups, **example["vars"]).empty()
    with add_ons.repository() as url, s3.served(folder, CONTROLLER_ADDRESS) as bucket:
        cluster.variables["cluster_backup"] |= {"public_keys": [cluster.owner.public], "s3": bucket.settings}
        cluster.variables |= {**add_ons.mirrors(), "cluster_charts": add_ons.entries(url, "metallb")}
        yield add_ons.Shop(cluster)


def expect_everything(shop):
    shop.expect_served(ADDRESS)
    shop.expect_clients(blocked=True)
    assert succeed(shop.cluster.run("site")).changes == set()
    shop.expect_healthy()


def test_one_run_builds_a_cluster_that_serves_an_application(shop):
    succeed(shop.cluster.run("site"))
    shop.deploy()
    expect_everything(shop)


def test_it_serves_after_an_upgrade(shop):
    shop.cluster.variables["cluster_kubernetes_version"] = upgrade_target()
    succeed(shop.cluster.run("upgrade"))
    assert shop.kubectl("get nodes").count(upgrade_target()) == 5
    expect_everything(shop)


def test_it_serves_after_the_loss_of_all_control_planes_and_a_restore_from_the_bucket(shop):
    cluster = shop.cluster
    host("cp1").check_output("kubeadm-ha-backup")
    shop.kubectl("delete httproute,networkpolicy --all")
    lab("reinstall", *cluster.groups["control_plane"])
    cluster.restore(recover_snapshot="latest", recover_private_key=str(cluster.owner.private))
    expect_everything(shop)

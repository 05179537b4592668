# SPDX-License-Identifier: GPL-3.0-or-later
"""A running cluster gets sysctls, packages and a service from its inventory."""

import pytest
import yaml
from restores import Cluster
from support import host, succeed

pytestmark = pytest.mark.state("empty")

# The lab's hosts share all sysctls but those of the network. tests/kernel has the others, and kernel modules.
ADDED = {
    "cluster_sysctls": {"net.core.somaxconn": 5000},
    "cluster_host_packages": ["rsync", "cron"],
    "cluster_host_services": ["cron"],
}


@pytest.fixture(scope="module")
def cluster(tmp_path_factory):
    built = Cluster(tmp_path_factory.mktemp("additions"), {"control_plane": ["cp1"]}).empty()
    host("cp1").check_output("rm -r /var/lib/apt/lists/* && apt-get update")  # the lab has shortened the lists
    succeed(built.run("site"))
    return built


def test_plan_refuses_a_harmful_sysctl(cluster):
    refused = cluster.run("site", cluster_sysctls={"net.ipv4.ip_forward": 0})
    assert "cluster_sysctls[net.ipv4.ip_forward]" in str(refused.failures), refused.output
    assert refused.changes == set()


def test_plan_refuses_to_add_to_a_text(cluster):
    refused = cluster.run("site", preflight_sysctls="net.ipv4.ip_forward=1", **ADDED)
    assert "so that cluster_sysctls can add to it" in str(refused.failures), refused.output
    assert refused.changes == set()


def test_value_that_the_kernel_rejects_is_not_kept_for_the_next_boot(cluster):
    at_boot = host("cp1").file("/etc/sysctl.d/99-zz-kubeadm-ha.conf")
    before = at_boot.content_string
    refused = cluster.run("site", cluster_sysctls={"net.core.somaxconn": "many"})
    assert "found an error for the value many" in str(refused.failures), refused.output
    assert at_boot.content_string == before
    succeed(cluster.run("site"))  # otherwise the next plan names the rewritten file as a change


@pytest.mark.parametrize("name", ["open-iscis", "libz-dev"], ids=["misspelt", "virtual"])
def test_package_that_cannot_be_installed_is_named(cluster, name):
    refused = cluster.run("site", cluster_host_packages=[name])
    assert name in str(refused.failures), refused.output
    assert refused.changes == set()


def test_additions_restart_nothing_and_are_exported(cluster, tmp_path):
    node = host("cp1")
    containers = set(node.check_output("crictl ps --quiet").split())
    cluster.variables |= ADDED | {"preflight_more_packages": ["tree"]}
    assert "cluster_sysctls" in succeed(cluster.run("site", "--check")).output
    assert not node.package("cron").is_installed

    succeed(cluster.run("site"))
    assert node.sysctl("net.core.somaxconn") == 5000
    assert node.file("/etc/sysctl.d/99-zz-kubeadm-ha.conf").contains("net.ipv4.ip_forward = 1")
    assert all(node.package(name).is_installed for name in ("rsync", "tree"))
    assert node.service("cron").is_running
    assert set(node.check_output("crictl ps --quiet").split()) == containers
    assert succeed(cluster.run("site")).changes == set()

    succeed(cluster.run("export", export_path=str(tmp_path / "export")))
    exported = yaml.safe_load((tmp_path / "export/group_vars/all.yml").read_text())
    assert {name: exported.get(name) for name in ADDED} == ADDED


def test_next_run_starts_a_service_that_somebody_has_stopped(cluster):
    host("cp1").check_output("systemctl disable --now cron")
    succeed(cluster.run("site"))
    assert host("cp1").service("cron").is_running
    assert host("cp1").service("cron").is_enabled

# SPDX-License-Identifier: GPL-3.0-or-later
"""A host loses what it keeps for its pods, or gets files that its programs have not read yet."""

import re
from collections import Counter

import pytest
from restores import DEFAULT, Cluster
from support import api, eventually, findings, host, succeed
from traffic import PODS

pytestmark = pytest.mark.state("stacked")

KUBELET = "/var/lib/kubelet/config.yaml"
WRONG_DRIVER = f"sed -i 's/^cgroupDriver:.*/cgroupDriver: cgroupfs/' {KUBELET}"


@pytest.fixture
def cluster(tmp_path):
    return Cluster(tmp_path, DEFAULT, cluster_kubelet_configuration={"maxPods": 110})


def line_with(run, beginning):
    (line,) = set(re.findall(rf"(?m)^ *(?:Error|Warning): ({re.escape(beginning)}.*)", run.output))
    return line


def shared_addresses():
    users = Counter(pod["status"].get("podIP") for pod in api().get(PODS)["items"])
    return [address for address, count in users.items() if count > 1]


def test_bridge_gets_a_lost_address_back(cluster):
    cluster.start_application("w2")
    show = "ip -4 -brief address show cni0"
    address = host("w2").check_output(show).split()[2]
    host("w2").check_output(f"ip address delete {address} dev cni0")
    eventually(lambda: address in host("w2").check_output(show), "the bridge has its address", 30)


def test_pods_without_a_lease_get_addresses_of_their_own(cluster):
    untouched = cluster.start_application("w1")
    containers_of_w1 = untouched()
    cluster.start_application("w2")
    host("w2").check_output("rm /var/lib/cni/networks/bridge/10.* /var/lib/cni/networks/bridge/last_reserved_ip.0")
    assert "StalePodAddress" in findings(cluster.run("health"))
    for _pod in range(4):
        cluster.start_application("w2")
    assert shared_addresses()

    assert "w2: stale pod address" in succeed(cluster.run("recover", recover_apply=True)).output
    assert shared_addresses() == []
    assert untouched() == containers_of_w1
    assert "StalePodAddress" not in findings(succeed(cluster.run("health")))


def test_kubelet_is_not_restarted_with_another_cgroup_driver(cluster):
    succeed(cluster.run("site"))
    host("w2").check_output(f"sleep 3; {WRONG_DRIVER}")
    assert "A restart can do harm now" in line_with(cluster.run("health"), f"w2: {KUBELET}")
    assert "[CgroupDriver]" in cluster.run("reboot", "--check", "--limit", "w2", reboot_force=True).output

    succeed(cluster.run("recover", recover_apply=True))
    assert "cgroupDriver: systemd" in host("w2").file(KUBELET).content_string
    cluster.expect_new_pods()


def test_advice_repairs_a_kubelet_that_runs_with_another_cgroup_driver(cluster):
    host("w2").check_output(f"{WRONG_DRIVER}; systemctl restart kubelet")
    error = line_with(cluster.run("health"), "w2: the kubelet's driver")
    driver, path = re.search(r"Set cgroupDriver to (\w+) in (\S+), and restart the kubelet", error).groups()
    host("w2").check_output(f"sed -i 's/^cgroupDriver:.*/cgroupDriver: {driver}/' {path}; systemctl restart kubelet")
    cluster.expect_new_pods()


def test_files_that_would_end_a_service_at_its_next_start_are_named(cluster):
    host("w1").check_output("chmod -x /usr/local/bin/kubelet")
    host("lb1").check_output("sed -i '/^ *server /s/:6443/:6444/' /etc/haproxy/haproxy.cfg")
    host("lb2").check_output("sed -i 's/interface .*/interface eth7/' /etc/keepalived/keepalived.conf")
    report = cluster.run("health")
    assert "[RestartChanges]" in line_with(report, "lb1: /etc/haproxy/haproxy.cfg")
    assert "[RestartChanges]" in line_with(report, "lb2: /etc/keepalived/keepalived.conf")
    refused = cluster.run("reboot", "--check", "--limit", "w1", reboot_force=True)
    assert "[DamagedFile]" in str(refused.failures), refused.output

    host("w1").check_output(re.search("`(.*)`", line_with(report, "w1: /usr/local/bin/kubelet"))[1])
    succeed(cluster.run("site"))
    assert "RestartChanges" not in findings(succeed(cluster.run("health")))

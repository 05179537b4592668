# SPDX-License-Identifier: GPL-3.0-or-later
"""A build and an upgrade as users have them: without a cache of bytecode, and with Kubernetes' own timeouts."""

from __future__ import annotations

import json

import pytest
import small_cluster
from charts import kubectl
from lookups import look_up
from release import has_coredns
from small_cluster import CONTROL_PLANE, HARDENED, MACHINES, NEWER, OLDER, WORKER
from support import CANARY, findings, host, succeed

pytestmark = pytest.mark.state("empty", bytecode=False)

ORDERLY_STOP = {"--shutdown-delay-duration=3s", "--shutdown-watch-termination-grace-period=20s"}

hardened = pytest.mark.skipif(not HARDENED, reason="needs Kubernetes 1.32")


@pytest.fixture(scope="module")
def run(tmp_path_factory):
    # pylint: disable-next=contextmanager-generator-missing-cleanup  # pytest runs each fixture to its end
    with small_cluster.serve(tmp_path_factory.mktemp("release")) as downloads:
        yield small_cluster.runner(downloads, tmp_path_factory.mktemp("inventory"))


@pytest.fixture(scope="module")
def built(run):
    succeed(run(OLDER, "site.yml"))
    kubectl(CONTROL_PLANE, "create secret generic kept --from-literal=key=value")
    host(WORKER).check_output("touch /etc/haproxy/local-proxy.cfg")  # as if another release had written it
    return small_cluster.observe()


@pytest.fixture(scope="module")
def upgraded(run, built):
    small_cluster.remove_flags_of_api_server("shutdown-")  # as in the clusters of release 1
    succeed(run(NEWER, "playbooks/upgrade.yml"))
    return small_cluster.observe()


def test_second_run_with_the_older_version_changes_nothing(run, built):
    assert built.versions == dict.fromkeys([*MACHINES, "kube-apiserver"], f"v{OLDER}")
    assert succeed(run(OLDER, "site.yml")).changes == set()


def test_cluster_has_no_shortcut_of_the_lab(built):
    pod = json.loads(kubectl(CONTROL_PLANE, f"-n kube-system get pod kube-apiserver-{CONTROL_PLANE} -o json"))
    assert pod["spec"]["terminationGracePeriodSeconds"] == 30
    assert "node-monitor-grace-period" not in host(CONTROL_PLANE).check_output("pgrep --list-full kube-controller")
    for name in MACHINES:
        kubelet = json.loads(kubectl(CONTROL_PLANE, f"get --raw /api/v1/nodes/{name}/proxy/configz"))
        assert kubelet["kubeletconfig"]["nodeStatusUpdateFrequency"] == "10s"
        assert not host(name).file("/var/cache/kubeadm-ha-bytecode").exists


def test_upgrade_reaches_the_newer_version_and_a_second_one_changes_nothing(run, upgraded):
    assert upgraded.versions == dict.fromkeys([*MACHINES, "kube-apiserver"], f"v{NEWER}")
    again = succeed(run(NEWER, "playbooks/upgrade.yml"))
    assert again.changes == set()
    assert f"node {WORKER}: Ready, worker, kubelet v{NEWER}" in again.output


def test_run_after_the_upgrade_prepares_no_host_again(run, upgraded):
    after = succeed(run(NEWER, "site.yml"))
    assert "prepares it again" not in after.output, after.output
    assert after.changes == set()


@hardened
def test_upgrade_keeps_the_hardened_profile_and_the_proxies(built, upgraded):
    flags = {"--profiling=false", "--audit-log-maxage=30", "--kubelet-certificate-authority=/etc/kubernetes/pki/ca.crt"}
    for cluster in (built, upgraded):
        assert flags <= {*cluster.flags}, cluster
        assert cluster.keys == {"key1"}
        assert cluster.proxies == dict.fromkeys(MACHINES, "active")
        assert cluster.server_of_worker == "https://127.0.0.1:7445"


@hardened
@pytest.mark.on_demand  # it takes three minutes
def test_rotation_gives_all_secrets_a_new_key(run, upgraded):
    succeed(run(NEWER, "playbooks/encryption.yml", "--diff", "-e", "encryption_action=rotate"))
    assert small_cluster.keys_in_etcd() == {"key2"}
    assert len(CANARY.harvest.encryption_keys) >= 2, "the search for secrets knows both keys"


def test_upgraded_cluster_starts_pods_and_resolves_names(run, upgraded):
    if not has_coredns():
        pytest.skip("this lab has no CoreDNS")
    health = succeed(run(NEWER, "playbooks/health.yml", "-e", "health_probe_pods=true"))
    assert findings(health) == set(), health.output
    assert max(waited for _started, waited in look_up(WORKER, "10.96.0.10", 2)) < 5


def test_upgrade_restarts_only_a_proxy_with_new_settings(built, upgraded):
    assert [name for name in MACHINES if built.proxy_processes[name] != upgraded.proxy_processes[name]] == [WORKER]


def test_proxy_keeps_the_connections_to_its_only_api_server(upgraded):
    assert small_cluster.watch_through_a_pause() == 0


@hardened
def test_api_server_of_a_new_and_of_an_upgraded_cluster_stops_by_itself_with_open_watches(built, upgraded):
    for cluster in (built, upgraded):
        assert {*cluster.flags} >= ORDERLY_STOP
    process = host(CONTROL_PLANE).check_output("pgrep -x kube-apiserver")
    host(CONTROL_PLANE).check_output(f"kill {process}; timeout 25 tail --pid={process} --follow /dev/null")

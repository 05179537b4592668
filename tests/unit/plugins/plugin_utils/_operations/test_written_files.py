# SPDX-License-Identifier: GPL-3.0-or-later
"""A plan names the files that its steps write, on the hosts that write them, and no others."""

from types import SimpleNamespace

import pytest

from ansible_collections.kubeadm.ha.plugins.module_utils._common import constants
from ansible_collections.kubeadm.ha.plugins.module_utils._facts.preparation import RECORD
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm import patches
from ansible_collections.kubeadm.ha.plugins.module_utils._pki import files as pki
from ansible_collections.kubeadm.ha.plugins.module_utils._system.settings import SYSCTL_CONF
from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations.certificates import ca_rotation, written
from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations.certificates.renewal import Work
from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations.encryption import plan as encryption
from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations.encryption.request import Request
from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations.etcd_maintenance import plan as maintenance
from ansible_collections.kubeadm.ha.tests.unit.plugins.helpers.running_inventory import RunningInventory

from .test_ca_rotation import OLD, advance
from .test_ca_rotation import cluster as trusting

PLANES, BALANCERS = {"cp1", "cp2", "cp3"}, {"lb1", "lb2"}
NODES = PLANES | {"w1", "w2"}
API_SERVER, _CONTROLLER_MANAGER, SCHEDULER = constants.POD_MANIFESTS


@pytest.fixture(scope="module")
def cluster(tmp_path_factory, ca):
    return RunningInventory(tmp_path_factory.mktemp("inventory"), ca, "keepalived")


def hosts_by_file(plan):
    assert not plan.refusals
    found = {}
    for host, writes in plan.writes.items():
        for path in set(writes.replaced) - {RECORD}:
            found.setdefault(path, set()).add(host)
    return found


def test_a_run_without_changes_asks_no_host(cluster):
    assert cluster.plan().writes == {}


@pytest.mark.parametrize(
    ("name", "value", "files"),
    [
        ("cluster_kubelet_configuration", {"maxPods": 60}, {constants.KUBELET_CONFIGURATION: NODES}),
        (
            "cluster_node_kubelet_configuration",
            {"maxPods": 60},
            {constants.KUBELET_CONFIGURATION: NODES, f"{patches.FOLDER}/{patches.OF_NODE}": NODES},
        ),
        ("cluster_configuration", {"apiServer": {"extraArgs": {"event-ttl": "2h"}}}, {API_SERVER: PLANES}),
        (
            "cluster_patches",
            {"kube-scheduler.yaml": {"metadata": {"labels": {"a": "b"}}}},
            {SCHEDULER: PLANES, "/etc/kubernetes/patches/kube-scheduler.yaml": PLANES},
        ),
        ("cluster_sysctls", {"vm.max_map_count": 262144}, {SYSCTL_CONF: NODES}),
        ("cluster_containerd_settings", {"oom_score": -999}, {"/etc/containerd/config.toml": NODES}),
        ("cluster_virtual_router_id", 77, {constants.KEEPALIVED: BALANCERS}),
        ("cluster_load_balancer_bind_address", "192.0.2.10", {constants.HAPROXY: BALANCERS}),
    ],
)
def test_a_setting_names_only_its_own_files(cluster, name, value, files):
    assert hosts_by_file(cluster.plan(**{name: value})) == files


def test_a_renewal_writes_the_certificate_and_its_key():
    pair = pki.leaf("front-proxy-client")
    assert written.by_renewal(Work(kubeadm={pair.public: "front-proxy-client"})).overwritten == [*pair.paths]


def test_each_stage_of_a_new_ca_writes_the_trust_of_the_hosts_that_have_not_done_it():
    def replaced(hosts, name):
        rotation = ca_rotation.decide(hosts)
        return set(written.by_stage(rotation.stage, rotation.steps[name], hosts[name]).replaced)

    hosts = trusting(OLD)
    for _stage in range(3):
        assert all({constants.CLUSTER_CA, constants.KUBELET_CONF} <= replaced(hosts, name) for name in hosts)
        assert not replaced(hosts, "w1") & set(constants.POD_MANIFESTS)
        assert replaced(advance(hosts, {"cp1"}), "cp1") == set()
        hosts = advance(hosts)


@pytest.mark.parametrize(("alarms", "size"), [([], 500), (["NOSPACE"], 0)])
def test_a_defragmentation_needs_room_for_the_data_of_its_member(alarms, size):
    found = {"item": "cp1", "plan": [], "defragmented": ["b"], "alarms": alarms, "members": {"b": {"used_bytes": 500}}}
    states = {
        host: SimpleNamespace(etcd=SimpleNamespace(flags={"name": name}, folder="/data"))
        for host, name in (("cp1", "a"), ("cp2", "b"))
    }
    writes = maintenance.plan([found], states).writes
    assert {host: files.folders for host, files in writes.items()} == {"cp2": {"/data/member/snap": size}}


@pytest.mark.parametrize(("action", "hosts"), [("rotate", {"cp1", "cp2"}), ("show", set())])
def test_a_new_key_is_written_on_each_control_plane(action, hosts):
    key = "secretbox:key1-00000000"
    state = {"labels": [key], "configuration": constants.ENCRYPTION_FILE, "confirmed": True}
    results = {host: {"state": state, "secrets": {key: 1}, "others": [], "node": host} for host in ("cp1", "cp2")}
    plan = encryption.plan(Request(action, results, profile=None, salt="11111111", provider="secretbox"))
    assert hosts_by_file(plan).get(constants.ENCRYPTION_FILE, set()) == hosts

# SPDX-License-Identifier: GPL-3.0-or-later
"""Which settings leave the ConfigMaps when they leave the inventory."""

import pytest

from ansible_collections.kubeadm.ha.plugins.module_utils._common import versions
from ansible_collections.kubeadm.ha.plugins.plugin_utils._input import setting_names
from ansible_collections.kubeadm.ha.plugins.plugin_utils._input.wanted import APPLIED
from ansible_collections.kubeadm.ha.plugins.plugin_utils._subjects.control_plane import ownership, settings


class Cluster:
    def __init__(self, kubelet=""):
        self.stored = {"cluster": "apiVersion: kubeadm.k8s.io/v1beta4", "kubelet": f"kind: Kubelet\n{kubelet}"}

    def run(self, server=None, kubelet=None, unwanted=(), *, fails=False, nodes=()):
        given = dict(zip(APPLIED, [{"apiServer": server}, kubelet or {}, {}]))
        made = ownership.decide(given, given, self.stored, unwanted, is_complete=True, kubelets=nodes)
        removed, version = made.with_removed(settings.Removed()), versions.parse("1.34.3")
        changes = settings.decide(given, version, self.stored, {}, {}, [], removed=removed)
        self.stored["record"] = made.during if fails else made.after
        for config_map in () if fails else changes.objects:
            ((key, text),) = config_map["data"].items()
            self.stored["kubelet" if key == "kubelet" else "cluster"] = text
        return made

    @property
    def kubelet(self):
        return {name: value for name, value in settings.load(self.stored["kubelet"]).items() if name != "kind"}

    @property
    def server(self):
        return settings.load(self.stored["cluster"])["apiServer"]


def test_cluster_of_an_earlier_release_gets_no_record_and_keeps_its_setting():
    cluster = Cluster("maxPods: 50")
    assert cluster.run(kubelet={"maxPods": 50}).after == {}
    assert (cluster.run().foreign, cluster.kubelet) == (["kubelet maxPods"], {"maxPods": 50})
    cluster.run(unwanted=["kubelet maxPods"])
    assert cluster.kubelet == {}


def test_removal_keeps_the_gates_of_others_and_revives_no_former_value():
    cluster = Cluster("maxPods: 50\nfeatureGates: {A: true}")
    cluster.run(kubelet={"maxPods": 60, "featureGates": {"B": False}, "evictionHard": {"memory.available": "1Gi"}})
    assert cluster.kubelet["featureGates"] == {"A": True, "B": False}
    assert (cluster.run().after, cluster.kubelet) == ({}, {"featureGates": {"A": True}})


def test_value_that_somebody_has_changed_since_stays():
    cluster = Cluster()
    cluster.run(kubelet={"maxPods": 60})
    cluster.stored["kubelet"] = "maxPods: 61"
    assert (cluster.run().foreign, cluster.kubelet) == (["kubelet maxPods"], {"maxPods": 61})


def test_failed_change_does_not_make_the_setting_that_of_somebody_else():
    cluster = Cluster()
    cluster.run({"extraArgs": {"event-ttl": "2h"}})
    cluster.run({"extraArgs": {"event-ttl": "3h"}}, fails=True)
    cluster.run()
    assert cluster.server["extraArgs"] == []


def test_api_server_keeps_its_encryption_and_the_volume_of_that_file():
    cluster, keys = Cluster(), {"name": "keys", "hostPath": "/keys", "mountPath": "/keys"}
    flags = [{"name": "encryption-provider-config", "value": "/keys/a.yaml"}]
    cluster.run({"extraArgs": flags, "extraVolumes": [keys, {"name": "log", "hostPath": "/log", "mountPath": "/log"}]})
    cluster.run()
    assert cluster.server == {"extraArgs": flags, "extraVolumes": [keys]}


def test_setting_cannot_be_wanted_and_removed():
    made = Cluster().run(kubelet={"featureGates": {"A": True}}, unwanted=["kubelet featureGates"])
    assert [problem.code for problem in made.errors] == ["ConflictingVariables"]


@pytest.mark.parametrize(
    "name",
    [
        "--event-ttl",
        "kube-apiserver --event-ttl=2h",
        {"kubelet": "a"},
        "kubelet clusterDNS",
        "etcd --quota-backend-bytes",
    ],
)
def test_wrong_or_harmful_removal_is_refused(name):
    assert [problem.code for problem in setting_names.check(setting_names.VARIABLE, [name])] == ["InvalidVariable"]


def test_flag_that_an_export_withholds_is_neither_recorded_nor_removed():
    cluster = Cluster()
    assert cluster.run({"extraArgs": {"oidc-required-claim": "token=open-sesame"}}).during == {}
    assert cluster.run().foreign == ["kube-apiserver --oidc-required-claim"]


def test_flags_for_an_orderly_stop_are_named_only_with_other_values():
    cluster = Cluster()
    flags = "{shutdown-delay-duration: 9s, shutdown-watch-termination-grace-period: 20s}"
    cluster.stored["cluster"] += f"\napiServer: {{extraArgs: {flags}}}"
    assert cluster.run().foreign == ["kube-apiserver --shutdown-delay-duration"]


def test_value_that_the_nodes_have_from_kubespray_stays():
    cluster = Cluster()
    cluster.run(kubelet={"maxPods": 250}, nodes=["maxPods: 250"])
    assert cluster.run().removed == set()


def test_field_of_kubeadm_stays_and_each_plan_names_it():
    cluster = Cluster("clusterDNS: [10.96.0.10]")
    assert cluster.run().foreign == []
    cluster.run(kubelet={"clusterDNS": ["169.254.20.10"]})
    assert cluster.run().foreign == cluster.run().foreign == ["kubelet clusterDNS"]


def scheduler_on(address):
    return {"scheduler": {"extraArgs": [{"name": "bind-address", "value": address}]}}


def test_exposed_metrics_leave_with_their_variable():
    empty, exposed = {name: {} for name in APPLIED}, scheduler_on("0.0.0.0")
    first = ownership.decide(empty, empty | {APPLIED[0]: exposed}, {}, (), is_complete=True, exposes_metrics=True)
    stored = {"cluster": settings.dump(exposed), "record": first.after}
    assert ownership.decide(empty, empty, stored, (), is_complete=True).removed == {"kube-scheduler --bind-address"}


@pytest.mark.parametrize(("address", "named"), [("127.0.0.1", []), ("0.0.0.0", ["kube-scheduler --bind-address"])])
def test_plan_names_only_an_open_port_that_the_inventory_lacks(address, named):
    empty, stored = {name: {} for name in APPLIED}, {"cluster": settings.dump(scheduler_on(address))}
    assert ownership.decide(empty, empty, stored, (), is_complete=True).foreign == named

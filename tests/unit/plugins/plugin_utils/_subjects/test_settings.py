# SPDX-License-Identifier: GPL-3.0-or-later
"""Which settings of a running cluster change, where, and what stays as the cluster has it."""

from __future__ import annotations

import dataclasses
from typing import Any

import pytest
import yaml

from ansible_collections.kubeadm.ha.plugins.module_utils._common import versions
from ansible_collections.kubeadm.ha.plugins.plugin_utils._input.wanted import Details
from ansible_collections.kubeadm.ha.plugins.plugin_utils._state.observation import EtcdLook, Observation
from ansible_collections.kubeadm.ha.plugins.plugin_utils._subjects.control_plane import settings

CLUSTER = """\
apiServer:
  certSANs:
  - 192.0.2.10
  extraArgs:
  - name: audit-log-maxage
    value: "30"
  - name: feature-gates
    value: A=true
apiVersion: kubeadm.k8s.io/v1beta4
kind: ClusterConfiguration
kubernetesVersion: v1.36.2
networking:
  dnsDomain: cluster.local
"""
KUBELET = """\
apiVersion: kubelet.config.k8s.io/v1beta1
authentication:
  anonymous:
    enabled: false
  webhook:
    cacheTTL: 0s
    enabled: true
kind: KubeletConfiguration
nodeStatusReportFrequency: 5m0s
"""
KUBE_PROXY = "apiVersion: kubeproxy.config.k8s.io/v1alpha1\nconntrack:\n  maxPerCore: 0\nkind: KubeProxyConfiguration\n"
RECORDED = {"cluster": CLUSTER, "kubelet": KUBELET, "kube_proxy": KUBE_PROXY, "restarts": False}


def control_plane(*arguments: str, patched: tuple[str, ...] = ()) -> Observation:
    """A control plane whose API server has these arguments, some of them from patches."""
    has = {
        "arguments": {"kube-apiserver": ["audit-log-maxage=30", *arguments]},
        "mounts": {},
        "names": ("cp1", "192.0.2.10"),
        "patched": {"kube-apiserver": patched},
        "missing": {},
    }
    return Observation("cp", "192.0.2.11", control_plane=has, kubelet={"configuration": KUBELET})


def decide(
    nodes: dict[str, Observation],
    recorded: dict[str, Any] | None = None,
    patches: dict[str, dict[str, Any]] | None = None,
    endpoints: list[str] | None = None,
    complete: bool = True,
    **named: dict[str, Any],
) -> settings.Decision:
    variables = {
        "cluster_configuration": named.get("cluster", {}),
        "cluster_kubelet_configuration": named.get("kubelet", {}),
        "cluster_kube_proxy_configuration": named.get("kube_proxy", {}),
    }
    found = {**RECORDED, **(recorded or {})}
    version = versions.parse("1.36.2")
    return settings.decide(variables, version, found, nodes, patches or {}, endpoints or [], complete=complete)


def applied(made: settings.Decision, field: str) -> Any:
    """A configuration that is applied in the cluster."""
    (text,) = (thing["data"][field] for thing in made.objects if field in thing.get("data", {}))
    return yaml.safe_load(text)


def changed(made, host):
    """What gets other settings, on this host or in the cluster."""
    due = {
        "control plane": made.parts(host),
        "kubelet": host in made.kubelets,
        "cluster": made.objects or made.kube_proxy,
    }
    return [name for name, is_due in due.items() if is_due]


def test_nothing_changes_without_named_settings() -> None:
    made = decide({"cp1": control_plane("profiling=false")})
    assert (made.lines(), made.recorded, made.objects, changed(made, "cp1")) == ([], {}, [], [])


def test_nothing_changes_where_the_cluster_has_the_settings() -> None:
    """kubeadm writes durations in another form, and leaves out false in some fields."""
    made = decide(
        {"cp1": control_plane()},
        cluster={"apiServer": {"extraArgs": {"audit-log-maxage": 30}, "certSANs": ["192.0.2.10"]}},
        kubelet={"nodeStatusReportFrequency": "5m", "protectKernelDefaults": False, "readOnlyPort": 0},
        kube_proxy={"conntrack": {"maxPerCore": 0}},
    )
    assert (made.lines(), made.recorded, changed(made, "cp1")) == ([], {}, [])


@pytest.mark.parametrize(
    ("found", "wanted"),
    [
        ({"imageMinimumGCAge": "0s"}, {"imageMinimumGCAge": "0"}),
        ({"syncFrequency": "1h6m0s"}, {"syncFrequency": "1.1h"}),
        ({"syncFrequency": "500ms"}, {"syncFrequency": ".5s"}),
        (
            {"registerWithTaints": [{"key": "a", "effect": "NoSchedule"}]},
            {"registerWithTaints": [{"key": "a", "value": "", "effect": "NoSchedule"}]},
        ),
        ({}, {"allowedUnsafeSysctls": [], "providerID": "", "featureGates": {}, "nodeLeaseDurationSeconds": 0}),
        ({"rotateCertificates": True}, {"rotateCertificates": False}),
        ({"containerRuntimeEndpoint": ""}, {"containerRuntimeEndpoint": "unix:///run/containerd/containerd.sock"}),
        ({}, {"staticPodURLHeader": {"Authorization": ["secret"]}}),
    ],
)
def test_kubelet_keeps_a_value_that_kubeadm_writes_in_another_form(found: Any, wanted: Any) -> None:
    text = settings.dump(found | {"kind": "KubeletConfiguration"})
    look = Observation("w1", "192.0.2.21", kubelet={"configuration": text})
    assert decide({"w1": look}, {"kubelet": text}, kubelet=wanted).differences == {}


@pytest.mark.parametrize("kubelet", [{"resolvConf": ""}, {"cgroupsPerQOS": False}, {"clusterDNS": ["192.0.2.53"]}])
def test_kubelet_gets_a_value_with_a_meaning_of_its_own(kubelet: dict[str, Any]) -> None:
    assert decide({"cp1": control_plane()}, kubelet=kubelet).kubelets


def test_empty_lists_remove_nothing() -> None:
    empty: dict[str, Any] = {"certSANs": [], "extraArgs": [], "extraVolumes": [], "extraEnvs": []}
    assert decide({"cp1": control_plane()}, cluster={"apiServer": empty}).differences == {}
    made = decide({"cp1": control_plane()}, cluster={"apiServer": {**empty, "extraArgs": {"v": 2}}})
    assert made.cluster["apiServer"]["certSANs"] == ["192.0.2.10"]


def test_variable_with_an_empty_value_is_the_same_without_it() -> None:
    recorded = CLUSTER.replace("apiServer:\n", "apiServer:\n  extraEnvs:\n  - name: A\n")
    cluster = {"apiServer": {"extraEnvs": [{"name": "A", "value": ""}]}}
    assert decide({"cp1": control_plane()}, {"cluster": recorded}, cluster=cluster).differences == {}


def test_environment_variables_change_on_all_control_planes() -> None:
    """The state of a host does not have them, so that a run without all control planes does not record them."""
    cluster = {"apiServer": {"extraEnvs": [{"name": "A", "value": "1"}]}}
    made = decide({"cp1": control_plane()}, cluster=cluster)
    assert list(made.differences.values()) == [["kubeadm-config", "cp1"]]
    limited = decide({"cp1": control_plane()}, complete=False, cluster=cluster)
    assert (limited.control_planes, limited.objects) == (["cp1"], [])


def test_patch_of_a_flag_has_precedence_on_its_host() -> None:
    cluster = {"apiServer": {"extraArgs": [{"name": "v", "value": "2"}]}}
    recorded = {"cluster": settings.dump(settings.combined(settings.load(CLUSTER), cluster))}
    assert decide({"cp1": control_plane("v=2", "v=4")}, recorded, cluster=cluster).control_planes == ["cp1"]
    assert decide({"cp1": control_plane("v=2", "v=4", patched=("v",))}, recorded, cluster=cluster).lines() == []


def test_pod_that_the_user_removed_has_no_differences() -> None:
    recorded = CLUSTER + 'scheduler:\n  extraArgs:\n  - name: v\n    value: "4"\n'
    made = decide({"cp1": control_plane()}, {"cluster": recorded}, cluster={"scheduler": {"extraArgs": {"v": 4}}})
    assert made.differences == {}


def test_plan_shows_flags_that_only_the_manifest_has() -> None:
    look = control_plane("secure-port=6443", "oidc-issuer-url=https://id.example.com", "v=4", patched=("v",))
    made = decide({"cp1": look}, cluster={"scheduler": {"extraArgs": {"v": 2}}})
    assert made.differences["kube-apiserver --oidc-issuer-url", "https://id.example.com", "none"] == ["cp1"]
    assert len(made.differences) == 2
    assert decide({"cp1": look}).differences == {}


def test_reads_texts_that_ansible_has_marked() -> None:
    class Unsafe(str):
        __slots__ = ()

    assert settings.load(Unsafe("maxPods: 7")) == {"maxPods": 7}


@pytest.mark.parametrize(("subnet", "codes"), [("10.50.0.0/16", ["FixedSetting"]), ("10.96.0.0/12", [])])
def test_flags_cannot_change_a_subnet(subnet: str, codes: list[str]) -> None:
    look = control_plane("service-cluster-ip-range=10.96.0.0/12")
    made = decide({"cp1": look}, cluster={"apiServer": {"extraArgs": {"service-cluster-ip-range": subnet}}})
    assert [problem.code for problem in made.refusals] == codes


@pytest.mark.parametrize(("flag", "codes"), [("v", ["ChangedByHand"]), ("encryption-provider-config", [])])
def test_flag_for_encrypted_secrets_is_not_lost(flag: str, codes: list[str]) -> None:
    look = control_plane("encryption-provider-config=/etc/enc.yaml")
    made = decide({"cp1": look}, cluster={"apiServer": {"extraArgs": {flag: "/etc/enc.yaml"}}})
    assert [problem.code for problem in made.refusals] == codes


def test_control_planes_do_not_change_during_an_upgrade() -> None:
    recorded = {"cluster": CLUSTER.replace("v1.36.2", "v1.37.0")}
    (problem,) = decide({"cp1": control_plane()}, recorded, cluster={"scheduler": {"extraArgs": {"v": 4}}}).refusals
    assert (problem.code, problem.found) == ("FixedSetting", "v1.36.2")
    assert decide({"cp1": control_plane()}, recorded).refusals == []


def test_changed_flag_of_the_api_server() -> None:
    made = decide(
        {"cp1": control_plane(), "w1": Observation("w1", "192.0.2.21")},
        cluster={"apiServer": {"extraArgs": {"audit-log-maxage": "60", "profiling": "false"}}},
    )
    assert made.differences == {
        ("kube-apiserver --audit-log-maxage", "30", "60"): ["kubeadm-config", "cp1"],
        ("kube-apiserver --profiling", "none", "false"): ["kubeadm-config", "cp1"],
    }
    assert changed(made, "cp1") == ["control plane", "cluster"]
    assert changed(made, "w1") == ["cluster"]
    arguments = {one["name"]: one["value"] for one in applied(made, "ClusterConfiguration")["apiServer"]["extraArgs"]}
    assert arguments == {"audit-log-maxage": "60", "feature-gates": "A=true", "profiling": "false"}
    assert applied(made, "ClusterConfiguration") == made.cluster


def test_interrupted_run_continues_on_the_host_that_lacks_the_setting() -> None:
    cluster = {"apiServer": {"extraArgs": [{"name": "profiling", "value": "false"}]}}
    recorded = {"cluster": settings.dump(settings.combined(settings.load(CLUSTER), cluster))}
    made = decide({"cp1": control_plane("profiling=false"), "cp2": control_plane()}, recorded, cluster=cluster)
    assert made.control_planes == ["cp2"]
    assert made.objects == []


def test_names_are_added_to_the_certificate_and_never_removed() -> None:
    made = decide({"cp1": control_plane()}, cluster={"apiServer": {"certSANs": ["k8s.example.com"]}})
    assert made.cluster["apiServer"]["certSANs"] == ["192.0.2.10", "k8s.example.com"]


def test_older_configurations_have_flags_as_a_mapping() -> None:
    old = "apiServer:\n  extraArgs:\n    a: b\napiVersion: kubeadm.k8s.io/v1beta3\n"
    made = decide(
        {"cp1": control_plane()}, {"cluster": old}, cluster={"scheduler": {"extraArgs": [{"name": "v", "value": "4"}]}}
    )
    assert made.cluster["scheduler"] == {"extraArgs": {"v": "4"}}
    assert made.cluster["apiServer"] == {"extraArgs": {"a": "b"}}


def test_new_etcd_endpoints_of_the_same_run_are_kept() -> None:
    external = CLUSTER + "etcd:\n  external:\n    endpoints:\n    - https://192.0.2.41:2379\n"
    made = decide(
        {"cp1": control_plane()},
        {"cluster": external},
        endpoints=["https://192.0.2.42:2379"],
        cluster={"scheduler": {"extraArgs": {"v": "4"}}},
    )
    assert made.cluster["etcd"]["external"]["endpoints"] == ["https://192.0.2.42:2379"]


def test_changed_configuration_of_kubelets() -> None:
    made = decide(
        {
            "cp1": control_plane(),
            "w1": Observation("w1", "192.0.2.21", kubelet={"configuration": KUBELET + "own: 1\n"}),
        },
        patches={"cp1": {"kubeletconfiguration0+merge.yaml": {"maxPods": 50}}},
        kubelet={"maxPods": 200},
    )
    assert changed(made, "cp1") == ["cluster"]
    assert yaml.safe_load(made.kubelets["w1"]) == {**yaml.safe_load(KUBELET), "own": 1, "maxPods": 200}
    assert applied(made, "kubelet")["maxPods"] == 200


def test_kubelet_that_has_not_read_its_configuration_restarts() -> None:
    look = Observation("w1", "192.0.2.21", kubelet={"configuration": KUBELET, "restarts": True})
    made = decide({"w1": look}, kubelet={"authentication": {"webhook": {"enabled": True}}})
    assert yaml.safe_load(made.kubelets["w1"]) == yaml.safe_load(KUBELET)


@pytest.mark.parametrize(("restarts", "mode"), [(False, "nftables"), (True, None)])
def test_kube_proxy_restarts_with_a_changed_configuration(restarts: bool, mode: str | None) -> None:
    """Also if an earlier run was interrupted before the pods restarted."""
    made = decide({}, {"restarts": restarts}, kube_proxy={"mode": mode, "conntrack": {"maxPerCore": 0}})
    assert yaml.safe_load(made.kube_proxy).get("mode") == mode
    assert changed(made, "w1") == ["cluster"]


def test_kube_proxy_does_not_change_in_a_limited_run() -> None:
    assert changed(decide({}, complete=False, kube_proxy={"mode": "nftables"}), "w1") == []


@pytest.mark.parametrize(
    ("field", "subjects"),
    [
        ({"etcd": {"local": {"extraArgs": {"initial-cluster-token": 1}}}}, ["etcd.local.extraArgs"]),
        ({"featureGates": {"ControlPlaneKubeletLocalMode": True}}, ["featureGates.ControlPlaneKubeletLocalMode"]),
        ({"dns": {"disabled": False}, "apiServer": {"certSANs": ["a"]}}, []),
    ],
)
def test_warning_of_fields_that_no_run_changes(field: dict[str, Any], subjects: list[str]) -> None:
    found = settings.unapplied(field, RECORDED)
    assert [problem.subject for problem in found] == [f"cluster_configuration: {subject}" for subject in subjects]


def test_text_that_go_reads_as_a_number_is_quoted() -> None:
    assert settings.dump({"a": "1e3", "b": "y", "c": "v1", "d": 5}) == 'a: "1e3"\nb: "y"\nc: v1\nd: 5\n'


@pytest.mark.parametrize(("domain", "codes"), [("cluster.local", []), ("k8s.local", ["FixedSetting"]), (None, [])])
def test_dns_domain_is_fixed(domain: str | None, codes: list[str]) -> None:
    assert [problem.code for problem in settings.fixed(domain, RECORDED)] == codes


STACKED = {"cluster": f"{CLUSTER}etcd:\n  local:\n    dataDir: /var/lib/etcd\n"}
QUOTA = {"quota-backend-bytes": "8"}


def member(folder="/var/lib/etcd", patched=(), **flags):
    own = EtcdLook(flags={"name": "cp", **flags}, folder=folder, patched=patched)
    return dataclasses.replace(control_plane(), etcd=own)


def test_inventory_keeps_what_a_person_has_changed_in_etcd_and_restarts_only_the_other_members():
    nodes = {"cp1": member("/disk2", **QUOTA), "cp2": member(), "cp3": member("/own", ("/own",), **QUOTA)}
    made = decide(nodes, STACKED, cluster={"etcd": {"local": {"dataDir": "/disk2/", "extraArgs": QUOTA}}})
    assert made.lines() == [
        "etcd --quota-backend-bytes: none → 8 (kubeadm-config, cp2)",
        "etcd's data folder: /var/lib/etcd → /disk2 (kubeadm-config, cp2)",
    ]
    assert [made.parts(host) for host in nodes] == [[], ["etcd"], []]
    wanted = {"dataDir": "/disk2/", "extraArgs": [{"name": "quota-backend-bytes", "value": "8"}]}
    assert applied(made, "ClusterConfiguration")["etcd"]["local"] == made.cluster["etcd"]["local"] == wanted


def test_changed_flag_of_etcd_names_the_changes_by_hand_that_it_would_undo():
    nodes = {"cp1": member("/disk2", **{"log-level": "warn", "quota-backend-bytes": "4"})}
    made = decide(nodes, STACKED, cluster={"etcd": {"local": {"extraArgs": QUOTA}}})
    assert [one.setting for one in made.undone["cp1"]] == ["etcd --log-level", "etcd's data folder"]


def test_flags_with_which_a_member_would_lose_its_data_are_not_applied():
    given = {"etcd": {"local": {"extraArgs": {"wal-dir": "/wal"}}}}
    assert decide({"cp1": member()}, STACKED, cluster=given).lines() == []
    assert [one.code for one in settings.unapplied(given, STACKED)] == ["FixedSetting"]
    assert settings.unapplied({"etcd": {"local": {"dataDir": "/disk2", "extraArgs": QUOTA}}}, STACKED) == []


@pytest.mark.parametrize(
    ("present", "kept", "own", "shared", "lines", "after"),
    [
        ("", "", {"maxPods": 50}, {}, ["kubelet maxPods: none → 50 (w1)"], 50),
        ("maxPods: 50\n", '{"maxPods": 50}', {"maxPods": 50}, {"maxPods": 9}, [], None),
        ("maxPods: 50\n", "", {"maxPods": 50}, {}, [], 50),
        ("maxPods: 50\n", '{"maxPods": 50}', {}, {"maxPods": 9}, ["kubelet maxPods: 50 → 9 (w1)"], 9),
        ("maxPods: 50\n", '{"maxPods": 50}', {}, {}, ["kubelet maxPods: 50 → none (w1)"], None),
    ],
)
def test_kubelet_settings_of_one_node_have_precedence_and_can_be_removed(present, kept, own, shared, lines, after):
    look = Observation("w1", "192.0.2.21", kubelet={"configuration": KUBELET + present, "patch": kept})
    variables = {**Details().applied, "cluster_kubelet_configuration": shared}
    made = settings.decide(variables, versions.parse("1.36.2"), RECORDED, {"w1": look}, {}, [], of_nodes={"w1": own})
    assert [line for line in made.lines() if "w1" in line] == lines
    assert settings.load(made.kubelets.get("w1", "")).get("maxPods") == after


def test_value_that_a_kubelet_already_has_is_recorded_for_upgrades_and_is_no_changed_setting():
    look = Observation("w1", "192.0.2.21", kubelet={"configuration": f"{KUBELET}maxPods: 50\n"})
    own = {"w1": {"maxPods": 50}}
    made = settings.decide(Details().applied, versions.parse("1.36.2"), RECORDED, {"w1": look}, {}, [], of_nodes=own)
    assert (made.lines(), changed(made, "w1")) == ([], ["kubelet"])
    assert made.recorded == {"w1": ["maxPods"]}
    assert made.kubelets == {"w1": look.kubelet["configuration"]}


def test_value_that_a_person_gave_to_a_flag_of_kubeadm_is_a_change_by_hand():
    look = control_plane("enable-admission-plugins=NodeRestriction,AlwaysPullImages", "authorization-mode=Node,RBAC")
    made = decide({"cp1": look}, cluster={"apiServer": {"extraArgs": {"audit-log-maxage": "7"}}})
    assert made.undone["cp1"] == [
        ("kube-apiserver --enable-admission-plugins", "NodeRestriction,AlwaysPullImages", "NodeRestriction")
    ]
    metrics = member(**{"listen-metrics-urls": "http://0.0.0.0:2381", "snapshot-count": "10000"})
    made = decide({"cp1": metrics}, STACKED, cluster={"etcd": {"local": {"extraArgs": QUOTA}}})
    assert [one.setting for one in made.undone["cp1"]] == ["etcd --listen-metrics-urls"]


def test_volume_that_was_added_by_hand_is_not_dropped_silently():
    look = control_plane()
    look.control_plane["mounts"] = {"kube-apiserver": ["/srv/by-hand", "/srv/removed", "/srv/added"]}
    volumes = "apiServer:\n  extraVolumes: [{name: a, hostPath: /a, mountPath: /srv/removed}]\n"
    wanted = {
        "apiServer": {
            "extraVolumes": [{"name": "a", "hostPath": "/a", "mountPath": "/srv/added"}],
            "extraArgs": {"v": "2"},
        }
    }
    made = decide({"cp1": look}, {**RECORDED, "cluster": CLUSTER.replace("apiServer:\n", volumes)}, cluster=wanted)
    (undone,) = made.undone["cp1"]
    assert undone.setting == "kube-apiserver volume /srv/by-hand"
    assert "apiServer.extraVolumes" in settings.by_hand("cp1", undone, "").action


@pytest.mark.parametrize(("other", "is_change"), [("maxPods: 50\n", False), ("", True), ("{", True)])
def test_value_that_all_kubelets_have_is_only_recorded_in_the_cluster(other, is_change):
    texts = {"w1": f"{KUBELET}maxPods: 50\n", "w2": KUBELET + other}
    nodes = {name: Observation(name, "192.0.2.21", kubelet={"configuration": text}) for name, text in texts.items()}
    made = decide(nodes, kubelet={"maxPods": 50})
    assert (bool(made.lines()), applied(made, "kubelet")["maxPods"]) == (is_change, 50)
    assert (made.recorded == {"kubelet-config": ["maxPods"]}) != is_change

# SPDX-License-Identifier: GPL-3.0-or-later
"""The checks of the health report. tests/operations/test_health.py breaks a real cluster."""

from __future__ import annotations

import datetime
import re
from dataclasses import asdict, replace
from pathlib import Path

import pytest

from ansible_collections.kubeadm.ha.plugins.module_utils._common.versions import Version
from ansible_collections.kubeadm.ha.plugins.module_utils._etcd.client import Member
from ansible_collections.kubeadm.ha.plugins.module_utils._inspection.cluster import Cluster
from ansible_collections.kubeadm.ha.plugins.module_utils._inspection.components import Pod
from ansible_collections.kubeadm.ha.plugins.module_utils._inspection.host import STOPPED, Host, Program
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm.phases import INIT_PHASES
from ansible_collections.kubeadm.ha.plugins.plugin_utils._health import checks, connectivity, drift, report
from ansible_collections.kubeadm.ha.plugins.plugin_utils._health.finding import State
from ansible_collections.kubeadm.ha.plugins.plugin_utils._input.charts.release import Release
from ansible_collections.kubeadm.ha.plugins.plugin_utils._input.wanted import Wanted
from ansible_collections.kubeadm.ha.plugins.plugin_utils._state.observation import EtcdLook, Observation

PLANES = ("cp1", "cp2", "cp3")
ENDPOINT = "192.0.2.10:6443"
WANTED = Wanted(Version(34, 3), ENDPOINT, frozenset(PLANES), workers=frozenset({"w1"}))
NODES = {name: {"ready": True, "control_plane": name in PLANES, "kubelet": "v1.34.3"} for name in (*PLANES, "w1")}
MEMBERS = tuple(Member(name, name, (name,), (name,), learner=False, healthy=True, hashed=True) for name in PLANES)
PROBES = {"service": {"10.96.0.1": ""}, "dns": {"10.96.0.10": ""}, "pod": {"10.244.0.2 on cp1": ""}}
HOST = Host(
    {"kubelet": Program("", "", [])}, {"kubelet.conf": f"https://{ENDPOINT}"}, [], [], PROBES, "", {}, [], [], [], []
)
PROXY = Pod("kube-system/kube-proxy-a", "w1", False, True, "", "", 0, None, [])
OTHERS = [replace(PROXY, node=name) for name in PLANES]
CLUSTER = Cluster({}, [], [PROXY, *OTHERS], [], dict.fromkeys(NODES, ""), {}, [], "", [], [], [], [], "")
PODS = {"arguments": {}, "mounts": {}, "patched": {}, "names": [], "missing": {}}
NO_KEY = {"control_plane": {**PODS, "missing": {"kube-apiserver": ["/etc/kubernetes/pki/sa.key"]}}}
HOOK = {"name": "a.example.com", "configuration": "c", "service": "a/b", "rejects": True, "pods": True}
BUDGET = {"name": "shop/db", "nodes": ["w1"], "others": {"db-1": "CrashLoopBackOff"}, "stuck": True}
REWRITTEN = replace(HOST, next_start=[["/var/lib/kubelet/config.yaml", *"abc", "RestartChanges"]])
STUCK = {"node": "w1", "ends": False, "blame": "node", "cause": "no address", "count": 1, "pods": ["shop/cart"]}
KUBELET = "kind: KubeletConfiguration\ncgroupDriver: systemd\n"
NOW = datetime.datetime(2030, 1, 2, tzinfo=datetime.timezone.utc)


def state(cluster=None, planes=None, **hosts):
    """A healthy cluster with changes: of what its API shows, of all control planes, and of single hosts."""
    shown = {
        "api_answers": True,
        "nodes": NODES,
        "members": MEMBERS,
        "init_phases": frozenset(INIT_PHASES),
        "dns": {"pods": 2, "ready": ["cp1", "w1"], "starting": {}},
        "versions": {"control_planes": dict.fromkeys(PLANES, "1.34.3")},
        "settings": {"cluster": "kubernetesVersion: v1.34.3", "kubelet": KUBELET},
        "control_plane": PODS,
        "cluster_health": replace(CLUSTER, **cluster or {}),
        **(planes or {}),
    }
    common = {"health": HOST, "endpoint_answers": True, "machine": {"time": 0.0}}
    seen = {name: Observation(name, name, **common, **(shown if name in PLANES else {})) for name in NODES}
    return State(WANTED, seen | {name: one and replace(seen[name], **one) for name, one in hosts.items()})


def in_zones(zones):
    return {"nodes": {name: {**node, "zone": zone} for (name, node), zone in zip(NODES.items(), zones, strict=True)}}


def kubelet(more="", **others):
    return {"has_run": True, "kubelet": {"configuration": KUBELET + more, **others}}


def found(given):
    return {(one.status, one.problem.host, one.problem.code) for one in checks.run(given) if one.status != "pass"}


def test_healthy_cluster_passes_every_check():
    assert found(state()) == set()
    assert len(checks.run(state())) >= len(checks.ALL)


def test_advice_for_a_kubelet_that_does_not_run_is_not_about_its_port():
    def advice(**hosts):
        given = state({"kubelets": {"w1": "connection refused"}}, **hosts)
        return next(one.problem.action for one in connectivity.kubelets.function(given))

    assert "port 10250" in advice()
    for programs in ({"kubelet": Program("no process", "", [])}, {}):
        assert "port 10250" not in advice(w1={"health": replace(HOST, programs=programs)})


@pytest.mark.parametrize(
    ("program", "ended", "warns"),
    [
        ("kube-apiserver", 105.0, False),
        ("kube-apiserver", 400.0, True),
        ("kube-apiserver", None, True),
        ("etcd", 105.0, True),
    ],
)
def test_restart_by_a_run_is_no_crash_and_hides_no_later_one(program, ended, warns):
    pod = Pod("kube-system/kube-apiserver-cp2", "cp2", True, True, "", "", 6, 100.0, [])
    health = replace(HOST, programs={program: Program("", "", [], ended)})
    given = state({"pods": [*CLUSTER.pods, pod]}, cp2={"health": health})
    assert found(given) == ({("warn", "cp2", "ComponentRestarts")} if warns else set())


def test_own_api_server_is_no_stale_endpoint_while_a_repair_has_moved_its_manifest():
    def stale(pods):
        health = replace(HOST, servers={"/etc/kubernetes/kubelet.conf": "https://192.0.2.11:6443"})
        return [*drift.endpoints.function(state(cp1={"health": health, "control_plane": pods}))]

    assert not stale({})
    assert stale({**PODS, "server": "https://192.0.2.99:6443"})


def test_dns_without_a_ready_pod_fails_also_if_the_rest_of_the_cluster_is_unknown():
    dns = {"pods": 2, "ready": [], "starting": {"coredns-a": "CrashLoopBackOff"}, "schedulable": True}
    assert ("fail", "cluster", "ClusterDNSNotReady") in found(state(planes={"cluster_health": None, "dns": dns}))


def test_without_the_api_the_checks_for_an_upgrade_do_not_pass():
    passed = {one.problem.code for one in checks.run(state(planes={"api_answers": False})) if one.status == "pass"}
    assert not passed & {"RemovedAPI", "ChangedByHand"}


def test_without_any_answer_nothing_that_needs_one_passes():
    given = State(WANTED, dict.fromkeys(NODES))
    assert {one.problem.code for one in checks.run(given) if one.status == "pass"} == set()
    assert report.make(given, checks.run(given), "a", {}, NOW)["status"] == "fail"


@pytest.mark.parametrize(
    ("given", "expected"),
    [
        (state({"without_leader": ["kube-scheduler"]}), "fail cluster NoLeader"),
        (state({"conditions": {"w1": {"Ready": "stopped posting"}}}), "fail w1 NodeNotReady"),
        (state({"conditions": {"w1": {"DiskPressure": "full"}}}), "fail w1 NodeCondition"),
        (state({"pods": [*OTHERS, replace(PROXY, reason="CrashLoopBackOff")]}), "fail w1 ComponentDown"),
        (state({"pods": [*OTHERS, replace(PROXY, restarts=9, crashed_seconds=30.0)]}), "warn w1 ComponentRestarts"),
        (state({"pods": [*OTHERS, replace(PROXY, restarts=9, crashed_seconds=86400.0)]}), ""),
        (state({"pods": OTHERS}), "warn w1 MissingKubeProxy"),
        (state({"pods": OTHERS, "conditions": {"w1": {"Ready": ""}}}), "fail w1 NodeNotReady"),
        (state({"forbidden": ["coredns"]}), "fail cluster MissingPermissions"),
        (state({"forbidden": ["rotation"]}), "warn cluster MissingPermissions"),
        (state({"stuck": [STUCK]}), "fail w1 PodsNotStarting"),
        (state({"stuck": [{**STUCK, "blame": "application"}]}), ""),
        (state({"kubelet_settings": {"w1": '{"cgroupDriver": "systemd"}'}}, w1={**kubelet(), "health": REWRITTEN}), ""),
        (
            state({"kubelet_settings": {"w1": '{"cgroupDriver": "cgroupfs"}'}}, w1={**kubelet(), "health": REWRITTEN}),
            "warn w1 RestartChanges",
        ),
        (state({"dns_policies": ["deny"]}, w1={"health": replace(HOST, probes={"dns": {"a": "no answer"}})}), ""),
        (
            state(
                {"dns_policies": ["deny"]}, w1={"health": replace(HOST, probes={"dns": {"a": "the answer SERVFAIL"}})}
            ),
            "fail w1 ClusterDNS",
        ),
        (state({"full": {"w1": 110}}), "warn w1 UsedUp"),
        (state(w1={"health": replace(HOST, used_up=[["inodes", 9, 9, ""]])}), "fail w1 UsedUp"),
        (state(cp3={"cluster_health": replace(CLUSTER, old_apis={"a": 34})}), "warn cluster RemovedAPI"),
        (state({"old_apis": {"a": 35}}), ""),
        (
            state({"token_keys": ["a"]}, cp3={"cluster_health": replace(CLUSTER, token_keys=["b"])}),
            "fail cp3 TokenRejected",
        ),
        (state({"token_keys": ["a"]}, cp3={"cluster_health": replace(CLUSTER, token_keys=["a", "b"])}), ""),
        (state(planes=in_zones("abba")), "warn cluster ZoneQuorum"),
        (state(planes=in_zones("abca")), ""),
        (state({"dns_service": "none"}), "fail cluster ClusterDNS"),
        (
            state(w1={"has_run": True, "health": replace(HOST, obstacles=[[*"abcd", "ChangedHost"]])}),
            "fail w1 ChangedHost",
        ),
        (state(w1={"health": replace(HOST, obstacles=[["haproxy.service", *"bcde"]])}), ""),
        (state(cp2={"files": frozenset({"/etc/kubernetes/pki/ca-signing.crt"})}), "warn cp2 UnfinishedCA"),
        (state(cp2=NO_KEY), "fail cp2 MissingFiles"),
        (state(cp2={"self_hosted": True}), "fail cluster SelfHosted"),
        (state(w1={"has_run": True, "machine": {"time": 0.0, "blocked": ["10250/tcp"]}}), "fail w1 Firewalld"),
        (state(w1={"health": replace(HOST, programs={"keepalived": Program("no process", "", [])})}), ""),
        (state({"pod_error": "500 failed calling webhook"}), "fail cluster PodCreation"),
        (state({"webhooks": [HOOK], "pod_error": 'webhook "a.example.com"'}), "fail cluster AdmissionWebhook"),
        (state({"webhooks": [{**HOOK, "rejects": False, "pods": False}]}), "warn cluster AdmissionWebhook"),
        (state({"budgets": [BUDGET]}), "warn cluster PodDisruptionBudget"),
        (state({"requests": ["csr-a"]}), "warn cluster CertificateRequests"),
        (state({"kubelets": {"w1": "tls: internal error"}}), "fail w1 KubeletUnreachable"),
        (state(planes={"dns": {"pods": 0, "ready": []}}), "fail cluster ClusterDNSNotReady"),
        (state(planes={"servers": {"kube-system/kube-proxy": "https://old:6443"}}), "warn cluster StaleEndpoint"),
        (state(planes={"nodes": {**NODES, "w1": {**NODES["w1"], "kubelet": "v1.35.0"}}}), "fail w1 VersionSkew"),
        (state(planes={"members": MEMBERS[:2]}), "warn cluster EtcdVoters"),
        (state(planes={"members": (*MEMBERS[:2], replace(MEMBERS[2], file_bytes=2 * 10**9))}), "warn cp3 EtcdQuota"),
        (state(w1={"health": replace(HOST, programs={"etcd": Program("", "", ["v"])})}), "warn w1 ProcessDiffers"),
        (state(w1={"health": replace(HOST, probes={}, unprobed="401")}), "unknown w1 NoAPIServer"),
        (state(w1={"endpoint_answers": False}), "fail w1 EndpointUnreachable"),
        (state(w1={"health": replace(HOST, probes={"proxy": {"old:6443": "refused"}})}), "fail w1 StaleEndpoint"),
        (state({"missing_config_maps": ["kube-system/coredns"]}), "fail cluster MissingConfigMap"),
        (state(w1={"health": replace(HOST, unmapped_pods=["shop/web"])}), "fail w1 HostPort"),
        (state(w1={"health": replace(HOST, without_hairpin=["cni0"])}), "warn w1 Hairpin"),
        (state(cp1={"health": replace(HOST, kubeconfigs={"config": "expired"})}), "warn cp1 StaleKubeconfig"),
        (state(w1={**kubelet(), "health": replace(HOST, cgroup_drivers=["cgroupfs"])}), "fail w1 CgroupDriver"),
        (state(w1={**kubelet(), "health": replace(HOST, cgroup_drivers=["cgroupfs", "systemd"])}), ""),
        (state(w1=kubelet("maxPods: 250")), "warn w1 ChangedByHand"),
        (state(w1=kubelet("failSwapOn: false")), "warn w1 ChangedByHand"),
        (state(w1=kubelet("maxPods: 250", patched=["maxPods"])), ""),
        (state(w1=kubelet("syncFrequency: 0s\nresolvConf: /run/a\nlogging: {verbosity: 0}")), ""),
        (
            state(w1={"has_run": True, "kubelet": {"configuration": "kind: KubeletConfiguration"}}),
            "warn w1 SettingDiffers",
        ),
        (
            state(w1={"preparation": {"differences": ["sysctl net.ipv4.ip_forward", "/etc/hosts"]}}),
            "warn w1 ChangedHost",
        ),
        (state(w1={"preparation": {"differences": ["/etc/hosts"]}}), ""),
        (state(w1=None), "unknown w1 Unreachable"),
        (state(w1=None, cp1={"health": replace(HOST, probes={"pod": {"a on w1": "lost"}})}), "unknown w1 Unreachable"),
        (state(planes={"init_phases": frozenset(INIT_PHASES[:-1])}), "warn cluster MissingKubeProxy"),
        (state(cp1={"api_answers": False, "api_error": "/etc/kubernetes/admin.conf: empty"}), "fail cp1 NoKubeconfig"),
        (state(cp2={"etcd": EtcdLook(flags={"name": "cp2"}, folder="/disk2")}), "warn cp2 ChangedByHand"),
        (state(cp2={"etcd": EtcdLook(flags={"log-level": "warn"}, folder="/d", patched=("log-level", "/d"))}), ""),
    ],
)
def test_each_fault_has_one_finding(given, expected):
    assert found(given) == ({tuple(expected.split())} if expected else set())


@pytest.mark.parametrize(
    ("waiting", "expected"), [([], []), (["deleted"], []), (["w1", "deleted", "cp3"], ["cp3", "w1"])]
)
def test_nodes_that_wait_for_the_mode_of_kube_proxy_are_named(waiting, expected):
    settings = {**state().api.settings, "kube_proxy": "mode: nftables", "proxy_waiting": waiting}
    given = state(planes={"settings": settings})
    assert found(given) == ({("warn", "cluster", "ProxyMode")} if expected else set())
    for problem in checks.problems(given, [drift.proxy_mode], NODES):
        assert [name for name in (*NODES, "deleted") if name in problem.found] == expected
        assert "nftables" in problem.expected
        assert "Run site.yml" in problem.action


@pytest.mark.parametrize("text", ["maxPods: [oops", "- a list"])
def test_damaged_configuration_is_named_and_the_report_goes_on(text):
    given = state({"requests": ["csr-a"]}, w1={"has_run": True, "kubelet": {"configuration": text}})
    assert {one for one in found(given) if one[0] != "unknown"} == {
        ("fail", "w1", "DamagedFile"),
        ("warn", "cluster", "CertificateRequests"),
    }


EXTRA = "apiServer: {extraVolumes: [{name: a, hostPath: /b, mountPath: /srv/a/}]}"


@pytest.mark.parametrize(
    ("pod", "path", "recorded", "patched", "by_hand"),
    [
        ("kube-apiserver", "/srv/a", "", [], True),
        ("kube-apiserver", "/etc/kubernetes/pki/more", "", [], True),
        ("kube-apiserver", "/srv/a/", EXTRA, [], False),
        ("kube-scheduler", "/srv/a/", EXTRA, [], True),
        ("kube-apiserver", "/srv/a", "", ["/srv/a"], False),
        ("kube-apiserver", "/etc/pki", "", [], False),
        ("kube-apiserver", "/etc/pki/tls/certs", "", [], False),
        ("kube-apiserver", "/srv/a", "certificatesDir: /srv/a/", [], False),
        ("kube-apiserver", "/srv/a", "etcd: {external: {keyFile: /srv/a/client.key}}", [], False),
        ("kube-controller-manager", "/a", "controllerManager: {extraArgs: {flex-volume-plugin-dir: /a}}", [], False),
    ],
)
def test_mount_that_kubeadm_would_drop_is_found(pod, path, recorded, patched, by_hand):
    pods = {**PODS, "mounts": {pod: [path]}, "patched": {pod: patched}}
    given = state(planes={"settings": {"cluster": f"kind: a\n{recorded}"}}, cp2={"control_plane": pods})
    problems = checks.problems(given, [drift.changed_by_hand], PLANES)
    expected = [("cp2", f"{pod} volume {path}", "ChangedByHand")] if by_hand else []
    assert [(one.host, one.subject, one.code) for one in problems] == expected


def test_drains_are_refused_unless_the_run_continues_an_interrupted_one():
    broken = {"webhooks": [HOOK], "budgets": [BUDGET]}
    assert [one.status == "fail" for one in checks.before_drains(state(broken), {"w1"})] == [True, True]
    assert [one.problem.code for one in checks.before_drains(state(broken), {"cp1"})] == ["AdmissionWebhook"]
    assert checks.before_drains(state(broken), set()) == []
    drained = {"nodes": {**NODES, "cp1": {**NODES["cp1"], "drained": True}}}
    assert [one.status == "fail" for one in checks.before_drains(state(broken, drained), {"w1"})] == [False, False]


@pytest.mark.parametrize(
    ("data", "advice"),
    [
        ({"formed": True}, "Run `systemctl start kubelet`"),
        ({}, "Do not start it"),
        ({"formed": True, "began_alone": True}, "Do not start it"),
    ],
)
def test_nobody_is_told_to_start_a_member_of_etcd_without_its_data(data, advice):
    stopped = replace(HOST, programs={"kubelet": Program(f"no process, {STOPPED}", "", [])})
    given = state(cp2={"health": stopped, "etcd": EtcdLook(flags={"name": "cp2"}, **data)})
    (problem,) = (one.problem for one in checks.run(given) if one.problem.subject == "kubelet")
    assert problem.action.startswith(advice)


def test_data_of_a_new_cluster_is_wrong_while_etcd_has_members_that_the_inventory_lacks():
    stopped = replace(HOST, programs={"kubelet": Program(f"no process, {STOPPED}", "", [])})
    given = state(cp2={"health": stopped, "etcd": EtcdLook(flags={"name": "cp2"}, formed=True, began_alone=True)})
    given = State(replace(WANTED, control_plane=frozenset({"cp2"})), given.seen)
    (problem,) = (one.problem for one in checks.run(given) if one.problem.subject == "kubelet")
    assert problem.action.startswith("Do not start it")


@pytest.mark.parametrize(("served_ca", "advice"), [("sha256:1", "Do not start it"), (None, "Run `systemctl start")])
def test_only_control_plane_of_the_inventory_is_not_alone_while_the_endpoint_serves(served_ca, advice):
    stopped = replace(HOST, programs={"kubelet": Program(f"no process, {STOPPED}", "", [])})
    etcd = EtcdLook(flags={"name": "cp1"}, formed=True, began_alone=True)
    silent = Observation("cp1", "cp1", health=stopped, etcd=etcd, endpoint_ca=served_ca)
    given = State(Wanted(Version(34, 3), ENDPOINT, frozenset({"cp1"})), {"cp1": silent})
    (problem,) = (one.problem for one in checks.run(given) if one.problem.subject == "kubelet")
    assert problem.action.startswith(advice)


def test_restarts_are_refused_for_faults_of_their_own_hosts_and_for_dead_members():
    def refused(given, hosts, *, system_pods=False):
        return [
            one.problem.code
            for one in checks.before_restarts(given, hosts, system_pods=system_pods)
            if one.status == "fail"
        ]

    crashing = state(cp2={"health": replace(HOST, programs={"kube-scheduler": Program("no process", "", [])})})
    assert refused(state(), PLANES, system_pods=True) == refused(crashing, ["cp1"]) == []
    assert refused(crashing, PLANES) == ["ComponentDown"]
    assert refused(state(cp2=NO_KEY), PLANES) == ["MissingFiles"]
    dead = state(planes={"members": (*MEMBERS[:2], replace(MEMBERS[2], healthy=False))}, cp3=None)
    assert refused(dead, ["cp1"]) == ["EtcdMemberUnhealthy"]
    assert refused(state({"webhooks": [HOOK]}), PLANES) == []
    assert refused(state({"webhooks": [HOOK]}), PLANES, system_pods=True) == ["AdmissionWebhook"]


def test_each_finding_names_an_anchor_of_the_manual():
    page = (Path(__file__).parents[5] / "docs/messages.md").read_text()
    anchors = {f"docs/messages.md#{code}" for code in re.findall(r"(?m)^\| `(\w+)", page)}
    given = state({"conditions": {"w1": {"Ready": ""}}})
    named = [one["documentation"] for one in report.make(given, checks.run(given), "a", {}, NOW)["findings"]]
    assert (named[0], {*named} - anchors) == ("docs/messages.md#NodeNotReady", set())


def test_waived_finding_stays_in_the_report_and_changes_no_status():
    given = state({"conditions": {"w1": {"Ready": ""}}})
    made = report.make(given, checks.run(given), "a", {}, NOW)
    assert (made["status"], [host["name"] for host in made["hosts"] if host["status"] == "fail"]) == ("fail", ["w1"])
    waived = report.make(given, checks.run(given), "a", {"NodeNotReady": "in repair"}, NOW)
    assert {waived["status"], *(host["status"] for host in waived["hosts"])} == {"pass"}
    assert (waived["findings"][0]["status"], waived["findings"][0]["waived"]) == ("fail", "in repair")
    assert [one.subject for one in report.wrong_waivers(["A"])] == ["health_waivers"]
    assert [one.subject for one in report.wrong_waivers({"A": " ", "B": True, "C": "why"})] == [
        "health_waivers.A",
        "health_waivers.B",
    ]


@pytest.mark.parametrize(("days", "status"), [(None, "warn"), (0.5, "pass"), (8.0, "warn")])
def test_old_snapshots_cause_a_warning(days, status):
    assert report.snapshot("/srv", days).status == status


def test_missing_key_of_an_observation_is_an_error():
    values = asdict(CLUSTER)
    del values["webhooks"]
    with pytest.raises(TypeError, match="webhooks"):
        Cluster.from_dict(values)


@pytest.mark.parametrize(
    ("preset", "objects", "cluster", "expected"),
    [
        ("traefik", {}, {}, ""),
        ("traefik", {"missing": ["IngressClass traefik"]}, {}, "fail cluster GatewayController"),
        ("traefik", {"faults": [["Deployment a/b", "1 of 2 pods Ready", True]]}, {}, "warn cluster GatewayController"),
        ("traefik", {"faults": [["Service a/b", "no external address", False]]}, {}, "fail cluster GatewayController"),
        ("traefik", {}, {"closed_ports": [["w1", "a/b", "80", "Connection refused"]]}, "fail w1 GatewayController"),
        ("local-path-provisioner", {}, {"waiting_claims": [["nfs", "a/b", "failed to create volume"]]}, ""),
        (
            "local-path-provisioner",
            {},
            {"waiting_claims": [["own", "a/b", "failed to create volume"]]},
            "fail cluster LocalStorage",
        ),
        (
            "kube-router",
            {},
            {"pods": [*CLUSTER.pods, *(replace(one, name="a/kube-router-policies-b") for one in OTHERS)]},
            "fail w1 PolicyEnforcement",
        ),
    ],
)
def test_presets_are_judged_only_if_the_inventory_has_them(preset, objects, cluster, expected):
    release = Release(preset, preset=preset)
    working = {"missing": [], "faults": [], "classes": [{"name": "own", "default": True, "release": release.key}]}
    releases = {
        "revisions": {release.key: {"number": 1, "status": "deployed", "seconds": 0}},
        "add_ons": {release.key: working | objects},
    }
    given = state(cluster, {"releases": releases})
    assert found(given) == set()
    assert " ".join(map(" ".join, found(replace(given, wanted=replace(WANTED, charts=(release,)))))) == expected


@pytest.mark.parametrize(("installed", "is_harmful"), [("1.34.9", False), ("1.35.0", True), ("1.30.0", True)])
def test_no_restart_is_advised_into_an_unsupported_kubelet(installed, is_harmful):
    replaced = replace(HOST, next_start=[["/usr/bin/kubelet", "a", "b", "Restart it.", "RestartChanges"]])
    given = state(w1={"health": replaced, "programs": {"kubelet": {"version": installed}}}, cp1={"health": replaced})
    advised = {finding.problem.host for finding in checks.run(given) if finding.problem.action == "Restart it."}
    assert advised == ({"cp1"} if is_harmful else {"cp1", "w1"})
    assert (("warn", "w1", "VersionSkew") in found(given)) == is_harmful


def test_swap_at_boot_takes_back_the_advice_to_reboot_but_not_to_restart():
    changes = [["/etc/fstab", *"abc", "Swap"], ["/usr/bin/kubelet", "a", "b", "Restart it.", "RestartChanges"]]
    given = state(w1={"health": replace(HOST, next_start=changes, reboot=["a new kernel"])})
    advice = {finding.problem.code: finding.problem.action for finding in checks.run(given)}
    assert "/etc/fstab" in advice["RebootDue"]
    assert advice["RestartChanges"] == "Restart it."


def test_used_up_resource_advises_a_restart_only_after_the_kubelet_is_corrected():
    restart, other = "Restart it, and raise LimitNOFILE of its unit.", "Raise fs.file-max."
    health = replace(HOST, used_up=[["open files of kubelet", 99, 100, restart], ["open files", 99, 100, other]])
    given = state(w1={"health": health, "programs": {"kubelet": {"version": "1.35.0"}}})
    advice = {finding.problem.subject: finding.problem.action for finding in checks.run(given)}
    assert advice["open files of kubelet"].endswith(f"First correct this: installed kubelet. Afterwards: {restart}")
    assert advice["open files"] == other
    assert "do harm" not in advice["installed kubelet"]


@pytest.mark.parametrize(("period", "differs"), [("20s", False), ("5s", True)])
def test_api_server_that_an_upgrade_has_not_reached_may_lack_the_orderly_stop(period, differs):
    recorded = f"apiServer: {{extraArgs: {{shutdown-watch-termination-grace-period: {period}}}}}"
    pods = {**PODS, "arguments": {"kube-apiserver": []}}
    cluster = state(planes={"settings": {"cluster": recorded, "kubelet": KUBELET}, "control_plane": pods})
    assert (("warn", "cp1", "SettingDiffers") in found(cluster)) == differs

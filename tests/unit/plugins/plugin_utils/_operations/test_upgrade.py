# SPDX-License-Identifier: GPL-3.0-or-later
"""An upgrade breaks no rule of the version skew policy, continues after any interruption, and ends at the target."""

from __future__ import annotations

from dataclasses import dataclass, field, replace
from typing import Any

import pytest
from hypothesis import given
from hypothesis import strategies as st

from ansible_collections.kubeadm.ha.plugins.module_utils._common import versions
from ansible_collections.kubeadm.ha.plugins.module_utils._common.versions import Version
from ansible_collections.kubeadm.ha.plugins.module_utils._etcd.client import Member
from ansible_collections.kubeadm.ha.plugins.module_utils._pki import files as pki
from ansible_collections.kubeadm.ha.plugins.plugin_utils._frame import drain_order
from ansible_collections.kubeadm.ha.plugins.plugin_utils._health.finding import State
from ansible_collections.kubeadm.ha.plugins.plugin_utils._input.machine_needs import Needs
from ansible_collections.kubeadm.ha.plugins.plugin_utils._input.wanted import Details, Wanted
from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations.reboot import reboot
from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations.recover.restore.plan import among
from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations.upgrade import batches, new_version, upgrade
from ansible_collections.kubeadm.ha.plugins.plugin_utils._state.observation import EtcdLook, Observation

NEWEST = {minor: Version(minor, 9) for minor in range(20, 39)}
PROGRAMS: dict[str, Any] = {}


def member(name: str, **changes: Any) -> Member:
    urls = (f"https://{name}:2379",)
    return replace(Member(name, name, urls, urls, learner=False, healthy=True, version="3.6.8"), **changes)


@dataclass
class Cluster:
    """The versions that run, by node name, and what kubeadm recorded."""

    control_planes: dict[str, Version]
    kubelets: dict[str, Version]
    recorded: Version
    kube_proxy: Version
    silent: set[str] = field(default_factory=set)
    not_ready: set[str] = field(default_factory=set)
    drained: set[str] = field(default_factory=set)
    members: tuple[Member, ...] = (member("cp1"), member("cp2"), member("cp3"))
    files: frozenset[str] = frozenset()  # of control planes
    kubelet_unit: dict[str, Any] = field(default_factory=dict)  # of all nodes
    more: dict[str, Any] = field(default_factory=dict)  # that control planes show
    runtime: str = "containerd://2.1.4"
    etcd: dict[str, str] = field(default_factory=dict)  # by etcd host, the version that it was installed for

    @classmethod
    def of(cls, version: str, kubelets: str = "", workers: int = 2) -> Cluster:
        own, names = versions.parse(version), [f"w{number}" for number in range(1, workers + 1)]
        planes = dict.fromkeys(("cp1", "cp2", "cp3"), own)
        older = versions.parse(kubelets or version)
        return cls(planes, {**planes, **dict.fromkeys(names, older)}, own, own)

    def wanted(self, target: Version, scope: set[str] | None = None, **changes: Any) -> Wanted:
        workers = self.kubelets.keys() - self.control_planes.keys()
        return Wanted(
            target,
            "192.0.2.10:6443",
            frozenset(self.control_planes),
            workers=frozenset(workers),
            scope=frozenset(scope or {*self.kubelets, *self.etcd}),
            etcd=frozenset(self.etcd),
            external_etcd=bool(self.etcd),
            **changes,
        )

    def looks(self) -> dict[str, Observation | None]:
        nodes = {
            name: {
                "ready": name not in self.not_ready | self.silent,
                "control_plane": name in self.control_planes,
                "kubelet": f"v{version}",
                "address": None,
                "drained": name in self.drained,
                "runtime": self.runtime,
            }
            for name, version in self.kubelets.items()
        }
        found = {
            "control_planes": {name: str(version) for name, version in self.control_planes.items()},
            "recorded": str(self.recorded),
            "kube_proxy": str(self.kube_proxy),
        }
        speaks = {"api_answers": True, "nodes": nodes, "versions": found, "files": self.files, **self.more}
        speaks |= {} if self.etcd else {"members": self.members}
        hosts = {
            name: None
            if name in self.silent
            else Observation(name, "", etcd=EtcdLook(kubernetes=version), members=self.members)
            for name, version in self.etcd.items()
        }
        return hosts | {
            name: None
            if name in self.silent
            else Observation(
                name,
                "",
                ca="sha256:" + "0" * 64,
                endpoint_answers=True,
                kubelet_unit=self.kubelet_unit,
                **(speaks if name in self.control_planes else {}),
            )
            for name in self.kubelets
        }

    def decide(
        self, target: str | Version, scope: set[str] | None = None, ask: upgrade.Ask | None = None, **changes: Any
    ) -> upgrade.Upgrade:
        wanted = target if isinstance(target, Version) else versions.parse(target)
        return upgrade.decide(self.wanted(wanted, scope, **changes), self.looks(), ask or upgrade.Ask(NEWEST))

    def steps(self, made: upgrade.Upgrade, target: Version) -> list[tuple[str, str, Version]]:
        """What the playbook does, in order: one control plane after the other, then one kubelet after the other."""
        pods = [("pods", host, version) for version, hosts in zip(made.path, made.rounds) for host in hosts]
        return pods + [("kubelet", host, target) for host in sorted(made.kubelets)]

    def take(self, kind: str, host: str, version: Version, stage: int = 3) -> None:
        """One step, up to the stage at which it was interrupted."""
        if kind == "kubelet":
            self.kubelets[host] = version
            return
        applies = self.recorded != version
        assert version.minor <= self.control_planes[host].minor + 1, "kubeadm refuses to skip a minor version"
        assert applies or self.recorded == version, "kubeadm upgrade node goes to the recorded version"
        self.control_planes[host] = version
        if stage > 1:
            self.recorded = version
        if stage > 2 and set(self.control_planes.values()) == {version}:
            self.kube_proxy = version

    def check_skew(self) -> None:
        running = self.control_planes.values()
        assert max(running).minor - min(running).minor <= 1
        for kubelet in self.kubelets.values():
            assert all(versions.kubelet_rule(kubelet, server) is None for server in running)


def codes(made: upgrade.Upgrade) -> set[str]:
    return {problem.code for problem in made.refusals}


@given(st.data())
def test_an_upgrade_keeps_the_skew_policy_and_ends_at_the_target(data: st.DataObject) -> None:
    start = data.draw(st.integers(28, 35), "present minor")
    kubelet = data.draw(st.integers(start - 2, start), "minor of the kubelets")
    target = Version(data.draw(st.integers(start, min(kubelet + 3, 38)), "target"), 9)
    cluster = Cluster.of(f"1.{start}.5", f"1.{kubelet}.1", workers=data.draw(st.integers(0, 3)))
    for name in ("cp3", "cp2")[: data.draw(st.sampled_from((0, 2)), "fewer control planes")]:
        del cluster.control_planes[name], cluster.kubelets[name]
    cluster.members = tuple(member(name, version="3.5.26") for name in cluster.control_planes)
    interruptions = data.draw(st.integers(0, 5), "interrupted runs")
    for run in range(interruptions + 2):
        made = cluster.decide(target)
        assert made.refusals == []
        assert len(made.path) <= upgrade.MOST_ROUNDS
        steps = cluster.steps(made, target)
        if not steps:
            break
        done = len(steps)
        if run < interruptions:
            done = data.draw(st.integers(0, len(steps)), "steps before the run is interrupted")
        for number, step in enumerate(steps):
            stage = 3 if number < done else data.draw(st.integers(0, 2), "stage of the step that is interrupted")
            if stage:
                cluster.take(*step, stage=stage)
            cluster.check_skew()
            if number == done:
                break
    assert {*cluster.control_planes.values(), *cluster.kubelets.values(), cluster.recorded} == {target}
    assert cluster.kube_proxy == target


def test_control_planes_take_each_minor_version_and_nodes_go_straight_to_the_target() -> None:
    made = Cluster.of("1.34.9").decide("1.36.2")
    assert list(map(str, made.path)) == ["1.35.9", "1.36.2"]
    assert made.rounds == [["cp1", "cp2", "cp3"], ["cp1", "cp2", "cp3"]]
    assert made.kubelets == dict.fromkeys(("cp1", "cp2", "cp3", "w1", "w2"), "v1.34.9")


def test_control_planes_today_and_workers_next_week() -> None:
    cluster = Cluster.of("1.35.6")
    target = versions.parse("1.36.2")
    made = cluster.decide(target, {"cp1", "cp2", "cp3"})
    assert made.refusals == [] and set(made.kubelets) == {"cp1", "cp2", "cp3"}
    for step in cluster.steps(made, target):
        cluster.take(*step)
    made = cluster.decide(target, {"w1"})
    assert (made.refusals, made.path, made.kubelets) == ([], [], {"w1": "v1.35.6"})


def test_a_version_that_was_reached_before_is_not_left_for_an_older_one() -> None:
    cluster = Cluster.of("1.34.9")
    cluster.control_planes["cp1"] = versions.parse("1.35.12")
    assert cluster.decide("1.36.2").path[0] == versions.parse("1.35.12")


def test_kubeadm_runs_again_if_it_was_interrupted_before_it_recorded_the_version() -> None:
    cluster = replace(Cluster.of("1.36.2"), recorded=versions.parse("1.35.6"))
    assert cluster.decide("1.36.2").rounds == [["cp1", "cp2", "cp3"]]


def test_an_addon_that_an_interrupted_run_left_behind_is_upgraded() -> None:
    cluster = Cluster.of("1.36.2")
    assert cluster.decide("1.36.2").rounds == []
    cluster.kube_proxy = versions.parse("1.35.6")
    assert cluster.decide("1.36.2").rounds == [["cp1"]]


@pytest.mark.parametrize(
    ("change", "target", "scope", "code"),
    [
        ({}, "1.34.9", None, "Downgrade"),
        ({"silent": {"w1"}}, "1.36.2", None, "Unreachable"),
        ({"not_ready": {"cp2"}}, "1.36.2", None, "ControlPlaneNodesReady"),
        ({}, "1.36.2", {"cp1", "w1"}, "ControlPlaneLeftOut"),
        ({}, "1.36.2", {"w1"}, "ControlPlaneLeftOut"),
        ({"members": (member("cp1"), member("cp2", healthy=False))}, "1.36.2", None, "EtcdMemberUnhealthy"),
        ({"members": (member("cp1"), member("cp2", learner=True))}, "1.36.2", None, "EtcdMemberUnhealthy"),
        ({"members": (member("elsewhere", version="3.5.21"),)}, "1.36.2", None, "EtcdVersion"),
        ({"kubelets": {"cp1": Version(35, 6), "w1": Version(32, 1)}}, "1.36.2", None, "KubeletVersion"),
        ({"silent": {"cp1", "cp2", "cp3"}}, "1.36.2", None, "NoAPIServer"),
        ({"files": frozenset({pki.SIGNING_CA})}, "1.36.2", None, "UnfinishedCA"),
        ({"kubelet_unit": {"path": "/etc/systemd/system/kubelet.service"}}, "1.36.2", None, "KubeletUnit"),
        ({"more": {"budgets": {"shop/cart": ["w1"]}}}, "1.36.2", None, "PodDisruptionBudget"),
        ({"more": {"kubelet": {"names": ["pod-infra-container-image"]}}}, "1.36.2", None, "UnsupportedSetting"),
    ],
)
def test_obstacles_are_found_before_the_first_change(
    change: dict[str, Any], target: str, scope: set[str] | None, code: str
) -> None:
    assert codes(replace(Cluster.of("1.35.6"), **change).decide(target, scope)) >= {code}
    assert codes(Cluster.of("1.35.6").decide("1.36.2")) == set()


def test_all_obstacles_are_named_at_once() -> None:
    cluster = replace(Cluster.of("1.35.6"), silent={"w1"}, not_ready={"cp2"}, members=(member("cp1", healthy=False),))
    assert codes(cluster.decide("1.36.2")) == {"Unreachable", "ControlPlaneNodesReady", "EtcdMemberUnhealthy"}


def test_a_dead_worker_that_is_left_out_stops_nobody() -> None:
    cluster = replace(Cluster.of("1.35.6"), silent={"w1"})
    assert cluster.decide("1.36.2", {"cp1", "cp2", "cp3", "w2"}).refusals == []


def test_a_minor_version_without_a_known_release_is_asked_for() -> None:
    made = Cluster.of("1.33.9").decide("1.36.2", ask=upgrade.Ask({34: Version(34, 9)}))
    assert made.between == [35]
    assert codes(made) == {"MissingVariable"}


def with_old_etcd(*names: str, leader: str = "", **changes: Any) -> Cluster:
    """A cluster of 1.33 whose members have an etcd that is too old for 3.6."""
    members = tuple(member(name, version="3.5.24", leader=name == leader) for name in names)
    return replace(Cluster.of("1.33.9"), members=members, **changes)


def test_members_first_restart_with_a_newer_patch_release_and_the_leader_last() -> None:
    cluster = with_old_etcd("cp1", "cp2", "cp3", leader="cp1")
    made, image = cluster.decide("1.36.2"), "quay.io/coreos/etcd:v3.5.26"
    assert made.refusals == []
    assert [*made.etcd_images.items()] == [("cp2", image), ("cp3", image), ("cp1", image)]
    assert f"{image}, one member at a time: cp2, cp3, cp1" in upgrade.text(cluster.wanted(Version(36, 2)), made)
    # An interrupted run continues with the others.
    cluster.members = (*cluster.members[:2], member("cp3", version="3.5.26"))
    assert {*cluster.decide("1.36.2").etcd_images} == {"cp1", "cp2"}
    assert cluster.decide("1.33.12").etcd_images == {}


@pytest.mark.parametrize(("tag", "restarted"), [("3.5.24-0", []), ("3.6.5-0", ["cp1"])])
def test_members_that_stay_at_their_minor_version_do_not_restart(tag, restarted):
    cluster = with_old_etcd("cp1", more={"settings": {"cluster": f"etcd: {{local: {{imageTag: {tag}}}}}"}})
    assert [*cluster.decide("1.34.9").etcd_images] == restarted


@pytest.mark.parametrize(
    ("tag", "target", "warns"),
    [("3.5.26-0", "1.36.2", True), ("3.5.26-0", "1.35.6", False), ("3.6.5-0", "1.36.2", False), ("", "1.36.2", False)],
)
def test_warns_if_the_cluster_pins_an_etcd_that_the_next_kubeadm_cannot_start(tag, target, warns):
    recorded = {"settings": {"cluster": f"etcd: {{local: {{imageTag: '{tag}'}}}}"}}
    made = replace(Cluster.of("1.34.9"), more=recorded).decide(target)
    assert made.refusals == []
    found = [problem.found for problem in made.warnings if problem.code == "EtcdVersion"]
    assert found == ([tag] if warns else [])


def test_members_on_etcd_hosts_restart_likewise() -> None:
    cluster = with_old_etcd(*ETCD_HOSTS, etcd=dict.fromkeys(ETCD_HOSTS, "1.33.9"))
    made = cluster.decide("1.36.2")
    assert (made.refusals, [*made.etcd_images]) == ([], [*made.etcd])


@pytest.mark.parametrize(
    ("image", "accepted"),
    [
        ("registry.example.com:5000/etcd:3.5.26-0", True),
        ("registry.example.com/etcd:v3.5.31@sha256:" + 64 * "0", True),
        ("registry.example.com/etcd:v3.5.24", False),
        ("registry.example.com/etcd:v3.6.8", False),
        ("registry.example.com/etcd", False),
    ],
)
def test_image_of_the_user_has_the_necessary_release(image: str, accepted: bool) -> None:
    made = with_old_etcd("cp1").decide("1.36.2", ask=upgrade.Ask(NEWEST, etcd_image=image))
    assert codes(made) == (set() if accepted else {"InvalidVariable"})
    assert made.etcd_images == {"cp1": image}


def test_user_answers_for_an_older_etcd() -> None:
    made = with_old_etcd("cp1").decide("1.36.2", needs=Needs(ignored=frozenset({"etcdversion"})))
    assert (made.refusals, made.etcd_images) == ([], {})


def test_hosts_with_control_groups_that_the_target_refuses_are_named() -> None:
    cluster = Cluster.of("1.34.9")
    machine = {"cgroups": {"version": 1, "controllers": ["cpu", "cpuacct", "cpuset", "devices", "freezer", "memory"]}}
    looks = {name: replace(look, machine=machine) for name, look in cluster.looks().items() if look}
    made = upgrade.decide(cluster.wanted(versions.parse("1.35.6")), looks, upgrade.Ask(NEWEST))
    assert {problem.host for problem in made.refusals if "version 1" in problem.found} == {*cluster.kubelets}


def test_control_planes_on_a_full_disk_are_refused() -> None:
    cluster = Cluster.of("1.35.6")
    machine = {"disks": {"/var/lib": {"free_mb": 14_000, "size_mb": 100_000}}}
    looks = {name: replace(look, machine=machine) for name, look in cluster.looks().items() if look}
    made = upgrade.decide(cluster.wanted(versions.parse("1.36.2")), looks, upgrade.Ask(NEWEST))
    assert {problem.host for problem in made.refusals} == {*cluster.control_planes}
    assert {problem.host for problem in made.warnings} >= {"w1"}


@pytest.mark.parametrize(
    ("batch", "right"), [("1", True), ("20%", True), ("0", False), ("101%", False), ("all", False)]
)
def test_batch_is_a_number_or_a_percentage(batch: str, right: bool) -> None:
    assert (drain_order.check("upgrade", batch, "") == []) is right


def test_finishes_a_node_that_has_the_new_version_and_is_still_drained() -> None:
    made = replace(Cluster.of("1.36.2"), drained={"w1"}, not_ready={"w1"}).decide("1.36.2")
    assert (made.refusals, [*made.kubelets]) == ([], ["w1"])


def test_plan_shows_the_way_and_what_restarts() -> None:
    cluster = Cluster.of("1.34.9", workers=1)
    shown = upgrade.text(cluster.wanted(versions.parse("1.36.2")), cluster.decide("1.36.2"))
    assert "1.35.9 -> 1.36.2" in shown
    assert "w1   drained once, kubelet 1.34.9 -> 1.36.2" in shown
    assert "-> 1.36.2, which can restart the static pods" in shown


ETCD_HOSTS = {"etcd1": "1.35.6", "etcd2": "1.35.6", "etcd3": "1.35.6"}
ETCD_MEMBERS = (member("etcd1", leader=True), member("etcd2"), member("etcd3"))


def with_etcd_hosts(**changes: Any) -> Cluster:
    return replace(Cluster.of("1.35.6"), **{"etcd": ETCD_HOSTS, "members": ETCD_MEMBERS, **changes})


def test_etcd_hosts_are_upgraded_with_the_leader_last_and_only_once() -> None:
    cluster = with_etcd_hosts()
    made = cluster.decide("1.36.2")
    assert made.refusals == []
    assert [*made.etcd] == ["etcd2", "etcd3", "etcd1"]
    assert made.members == ["etcd1", "etcd2", "etcd3"]
    cluster = with_etcd_hosts(etcd={**ETCD_HOSTS, "etcd2": "1.36.2", "etcd3": "1.36.2"})
    assert [*cluster.decide("1.36.2").etcd] == ["etcd1"]


@pytest.mark.parametrize(
    ("change", "scope", "code"),
    [
        ({}, {"cp1", "cp2", "cp3"}, "EtcdHostLeftOut"),
        ({}, {"etcd1", "etcd2", "etcd3"}, "ControlPlaneLeftOut"),
        ({"silent": {"etcd2"}}, None, "Unreachable"),
        ({"members": (*ETCD_MEMBERS[:2], member("etcd3", healthy=False))}, None, "EtcdMemberUnhealthy"),
        ({"members": ETCD_MEMBERS[:2]}, None, "NoEtcdMember"),
        ({"members": (*ETCD_MEMBERS, member("elsewhere", version="3.5.21"))}, None, "EtcdVersion"),
        ({"etcd": {**ETCD_HOSTS, "etcd1": "1.36.4"}}, None, "Downgrade"),
    ],
)
def test_obstacles_on_etcd_hosts(change: dict[str, Any], scope: set[str] | None, code: str) -> None:
    assert codes(with_etcd_hosts(**change).decide("1.36.2", scope)) == {code}


def test_workers_are_upgraded_without_the_etcd_hosts() -> None:
    cluster = with_etcd_hosts(kubelets=Cluster.of("1.35.6").kubelets, **vars_of("1.36.2"))
    made = cluster.decide("1.36.2", {"w1"})
    assert (made.refusals, made.etcd, [*made.kubelets]) == ([], {}, ["w1"])


def vars_of(version: str) -> dict[str, Any]:
    """A control plane that has this version."""
    made = Cluster.of(version)
    return {"control_planes": made.control_planes, "recorded": made.recorded, "kube_proxy": made.kube_proxy}


@pytest.mark.parametrize(
    ("runtime", "target", "warned"),
    [
        ("containerd://1.6.20~ds1", "1.38.0", True),
        ("containerd://1.7.24", "1.37.9", False),
        ("containerd://2.0.0", "1.38.0", False),
        ("cri-o://1.37.0", "1.38.0", True),
        ("cri-o://1.38.1", "1.38.0", False),
        ("", "1.38.0", False),
    ],
)
def test_warns_of_an_older_crio_and_of_containerd_1_from_kubernetes_1_38_on(
    runtime: str, target: str, warned: bool
) -> None:
    made = replace(Cluster.of("1.37.1"), runtime=runtime).decide(target)
    hosts = {problem.host for problem in made.warnings if problem.code == "ContainerRuntimeVersion"}
    assert hosts == ({*made.kubelets} if warned else set())
    assert made.kubelets


def test_a_budget_stops_only_the_nodes_with_its_pods() -> None:
    cluster = replace(Cluster.of("1.35.6"), more={"budgets": {"shop/cart": ["w1"]}})
    assert cluster.decide("1.36.2", {"cp1", "cp2", "cp3"}).refusals == []
    assert cluster.decide("1.36.2", needs=Needs(ignored=frozenset({"poddisruptionbudget"}))).refusals == []


@pytest.mark.parametrize(
    ("flag", "ignored", "refused"),
    [("oidc-client-id", False, True), ("oidc-client-id", True, False), ("encryption-provider-config", True, True)],
)
def test_flags_that_kubeadm_would_remove_are_refused(flag: str, ignored: bool, refused: bool) -> None:
    cluster = Cluster.of("1.35.1")
    cluster.more = {
        "control_plane": {
            "arguments": {"kube-apiserver": [f"{flag}=x", "secure-port=6443"]},
            "mounts": {},
            "patched": {},
            "missing": {},
        },
        "settings": {"cluster": "kubernetesVersion: v1.35.1"},
    }
    wanted = cluster.wanted(NEWEST[36], needs=Needs(ignored=frozenset({"changedbyhand"} if ignored else ())))
    made = upgrade.decide(wanted, cluster.looks(), upgrade.Ask())
    found = {(problem.code, problem.subject) for problem in (made.refusals if refused else made.warnings)}
    assert found == {("ChangedByHand", f"kube-apiserver --{flag}")}
    assert bool(made.refusals) == refused
    cluster.more["settings"] = {"cluster": f"apiServer: {{extraArgs: [{{name: {flag}, value: x}}]}}"}
    assert upgrade.decide(wanted, cluster.looks(), upgrade.Ask()).refusals == []


@pytest.mark.parametrize(("ignored", "refused"), [((), {"kube-apiserver volume /a"}), (("changedbyhand",), set())])
def test_mounts_that_kubeadm_would_remove_are_refused(ignored: tuple[str, ...], refused: set[str]) -> None:
    cluster = Cluster.of("1.35.1")
    cluster.more = {
        "control_plane": {
            "arguments": {},
            "mounts": {"kube-apiserver": ["/etc/ssl/certs", "/a"]},
            "patched": {},
            "missing": {},
        },
        "settings": {"cluster": "kubernetesVersion: v1.35.1"},
    }
    wanted = cluster.wanted(NEWEST[36], needs=Needs(ignored=frozenset(ignored)))
    assert {one.subject for one in upgrade.decide(wanted, cluster.looks(), upgrade.Ask()).refusals} == refused


def test_etcd_without_the_data_of_the_cluster_is_refused() -> None:
    cluster = Cluster.of("1.35.1")
    cluster.more = {"api_emptied": True}
    made = upgrade.decide(cluster.wanted(NEWEST[36]), cluster.looks(), upgrade.Ask())
    assert {problem.code for problem in made.refusals} == {"EtcdDataLost"}


def with_dead(cluster, host, target):
    """The plans of an upgrade and of a forced reboot, with this host in cluster_dead."""
    seen = {name: look for name, look in cluster.looks().items() if name != host}
    wanted = among(cluster.wanted(versions.parse(target), details=Details(dead=frozenset([host]))), seen)
    return upgrade.decide(wanted, seen, upgrade.Ask(NEWEST)), reboot.decide(wanted, seen, reboot.Ask(force=True))


@pytest.mark.parametrize(("not_ready", "kubelet"), [(set(), "1.35.1"), ({"w2"}, "1.35.1"), ({"w2"}, "1.32.1")])
def test_dead_worker_is_neither_a_refusal_nor_awaited(not_ready, kubelet):
    cluster = replace(Cluster.of("1.35.1"), not_ready=not_ready, drained={"w2"})
    cluster.kubelets["w2"] = versions.parse(kubelet)
    for made in with_dead(cluster, "w2", "1.36.9"):
        assert (made.refusals, made.nodes) == ([], ["cp1", "cp2", "cp3", "w1"])
        assert "NodeNotReady" not in {one.code for one in made.warnings}


@pytest.mark.parametrize(("host", "pods"), [("cp3", "1.35.1"), ("cp3", "1.36.9"), ("etcd3", "1.35.1")])
def test_dead_server_is_sent_to_recover(host, pods):
    names = [f"{host[:-1]}{number}" for number in (1, 2, 3)]
    cluster = replace(
        Cluster.of(pods), not_ready={host}, members=tuple(member(one, healthy=one != host) for one in names)
    )
    cluster.kubelets = dict.fromkeys(cluster.kubelets, Version(35, 1))
    cluster.etcd = dict.fromkeys(names, pods) if host == "etcd3" else {}
    for made in with_dead(cluster, host, "1.36.9"):
        assert made.refusals
        assert all("recover.yml" in one.action for one in made.refusals)


def test_node_outside_of_the_inventory_is_not_dead_because_another_one_is():
    cluster = Cluster.of("1.35.1")
    seen = {name: look for name, look in cluster.looks().items() if name not in ("w1", "w2")}
    wanted = among(cluster.wanted(Version(35, 1), details=Details(dead=frozenset(["w2"]))), seen)
    assert reboot.decide(wanted, seen, reboot.Ask(force=True)).nodes == ["cp1", "cp2", "cp3", "w1"]


def test_workers_are_upgraded_without_a_wait_for_a_dead_control_plane():
    made, _reboot = with_dead(replace(Cluster.of("1.36.9", "1.35.1"), not_ready={"cp3"}), "cp3", "1.36.9")
    assert (made.refusals, made.control_planes, [*made.kubelets]) == ([], ["cp1", "cp2"], ["w1", "w2"])


def with_coredns(present, folder="ssl", coredns=True):
    cluster = Cluster.of(present)
    cluster.more = {"settings": {"cluster": f"certificatesDir: /etc/kubernetes/{folder}\n"}}
    cluster.more["coredns"] = {"present": {}, "original": {}, "unfinished": False} if coredns else {}
    return cluster


@pytest.mark.parametrize(
    ("cluster", "target", "is_refused"),
    [
        (with_coredns("1.30.1"), "1.31.9", True),
        (with_coredns("1.31.2"), "1.31.9", True),
        (with_coredns("1.30.1"), "1.32.9", True),
        (with_coredns("1.31.2"), "1.32.9", False),
        (with_coredns("1.31.9"), "1.31.9", False),
        (with_coredns("1.30.1", folder="pki"), "1.31.9", False),
        (with_coredns("1.30.1", coredns=False), "1.31.9", False),
    ],
)
def test_upgrade_is_refused_if_kubeadm_would_replace_the_coredns_of_kubespray(cluster, target, is_refused):
    made = cluster.decide(target)
    assert codes(made) == ({"KubesprayCoreDNS"} if is_refused else set())
    assert "CoreDNS" not in {warning.subject for warning in made.warnings}


def test_coredns_of_kubespray_is_replaced_only_with_a_consent_of_its_own():
    cluster = with_coredns("1.30.1")
    (refusal,) = cluster.decide("1.31.9", needs=Needs(ignored=frozenset(["changedbyhand"]))).refusals
    assert "add KubesprayCoreDNS to cluster_kubeadm_ignore_preflight_errors" in refusal.action
    made = cluster.decide("1.31.9", needs=Needs(ignored=frozenset(["kubespraycoredns"])))
    assert made.refusals == []
    assert "KubesprayCoreDNS" in {warning.code for warning in made.warnings}


def test_hosts_pull_the_images_of_each_version_from_the_registry_of_the_cluster():
    own = {"image": "registry.example.com:5000/k8s/kube-apiserver:v1.33.4"}
    source = replace(Cluster.of("1.33.4").looks()["cp1"], control_plane=own)
    asked = ([Version(34, 9), Version(35, 9)], [["cp2"], ["cp1", "cp2"]], ["cp1", "cp2", "w1"])
    found = new_version.pulls(source, *asked)
    assert found["w1"] == [f"registry.example.com:5000/k8s/kube-proxy:v1.{minor}.9" for minor in (34, 35)]
    assert (len(found["cp1"]), len(found["cp2"])) == (5, 8)
    assert "w1" not in new_version.pulls(replace(source, versions={}), *asked)  # Cilium can replace kube-proxy


def test_pool_limits_the_target_but_no_step_waits_for_its_nodes() -> None:
    def with_pool(kubelet: str) -> upgrade.Upgrade:
        cluster = Cluster.of("1.35.6")
        nodes = cluster.looks()["cp1"].nodes
        of_pool = {**nodes["w1"], "kubelet": kubelet, "pool": "batch"}
        return replace(cluster, more={"nodes": {**nodes, "batch-192-0-2-7": of_pool}}).decide("1.36.2")

    made = with_pool("v1.33.4")
    assert (made.refusals, [warning.code for warning in made.warnings]) == ([], ["PoolImage"])
    assert "batch-192-0-2-7" not in made.nodes
    (refusal,) = with_pool("v1.32.4").refusals
    assert refusal.code == "KubeletVersion" and "pool_image.yml" in refusal.action


def merging(workers, with_hooks=(), drained=(), zones=("a",)):
    cluster = Cluster.of("1.34.9", "1.33.9", workers)
    cluster.drained = set(drained)
    wanted, looks = cluster.wanted(NEWEST[34]), cluster.looks()
    for number in range(1, workers + 1):
        looks["cp1"].nodes[f"w{number}"]["zone"] = zones[number % len(zones)]
    made = upgrade.decide(wanted, looks, upgrade.Ask())
    return made.order.workers(), batches.merging(State(wanted, looks), made, with_hooks)


def test_small_cluster_goes_one_by_one():
    assert merging(19)[1] == {}


def test_workers_of_a_zone_may_share_a_batch_after_the_canary_unless_they_have_a_hook():
    order, merge = merging(30, with_hooks=["w7"], zones=("a", "b"))
    assert merge["most"] == 3
    of_zone_a, of_zone_b = ({f"w{number}" for number in range(first, 31, 2)} for first in (2, 1))
    assert [*map(set, merge["groups"])] == [of_zone_a - {order[0]}, of_zone_b - {"w7"}]


def test_workers_of_an_interrupted_batch_are_finished_first():
    order, merge = merging(30, drained=["w4", "w5", "w6"])
    assert (order[0], merge["groups"][0]) == ("w4", ["w5", "w6"])


def test_plays_get_the_hosts_of_the_merged_batches():
    order = drain_order.DrainOrder({"servers": [["cp"]], "workers": [["a"], ["b"], ["c"]], "load_balancers": []})
    answer = order.answer({host: f"node-{host}" for host in order.hosts()})
    workers = drain_order.batches_of_workers(answer, [["node-cp"], ["node-a", "node-c"], ["node-b"]])
    merged = drain_order.with_workers(answer, workers)
    assert (merged["servers"], merged["workers"], merged["sizes"]) == (["cp"], ["a", "c", "b"], [2, 1])

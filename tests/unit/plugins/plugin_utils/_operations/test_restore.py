# SPDX-License-Identifier: GPL-3.0-or-later
"""The plan of a restore, and of the return of hosts that have missed one, on a simulated cluster."""

from dataclasses import replace

import pytest
import yaml
from hypothesis import given
from hypothesis import strategies as st

from ansible_collections.kubeadm.ha.plugins.module_utils._common import constants, versions
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm import orderly_stop
from ansible_collections.kubeadm.ha.plugins.module_utils._pki import files as pki
from ansible_collections.kubeadm.ha.plugins.module_utils._security.encryption import Keyring
from ansible_collections.kubeadm.ha.plugins.module_utils._security.state import Security
from ansible_collections.kubeadm.ha.plugins.plugin_utils._frame.plan import Plan
from ansible_collections.kubeadm.ha.plugins.plugin_utils._input import subnets
from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations.recover import diagnosis, recover
from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations.recover.restore import report, steps
from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations.recover.restore.source import Source
from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations.site import site
from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations.upgrade import rollback, upgrade
from ansible_collections.kubeadm.ha.plugins.plugin_utils._state import split_brain
from ansible_collections.kubeadm.ha.plugins.plugin_utils._state.observation import EtcdLook, Observation
from ansible_collections.kubeadm.ha.tests.unit.plugins.helpers.simulated_cluster import ENDPOINT, SimulatedCluster

PLANES, VERSION = ("cp1", "cp2", "cp3"), versions.parse("1.33.4")
CA, LATER_CA = (f"sha256:{digit * 64}" for digit in "ab")
ID, LATER_ID, KEY = "a" * 12, "b" * 12, "secretbox:key1-00000000"
MACHINE = {"machine_id": "1" * 32}
BUILT = SimulatedCluster(3, 2, version=VERSION).converge()


def keys(ca=CA, others="sha256:c"):
    return {path: ca if pair == pki.CLUSTER_CA else others for pair in pki.shared_pairs() for path in pair.paths}


def programs(version):
    return {
        name: {"version": version, "output": f"v{version}", "path": f"/usr/local/bin/{name}"}
        for name in ("kubeadm", "kubelet")
    }


def configuration(version="1.33.4", **more):
    networking = {"podSubnet": "10.244.0.0/16", "dnsDomain": "cluster.local"}
    named = {"kubernetesVersion": f"v{version}", "imageRepository": "registry.k8s.io", "networking": networking}
    return yaml.safe_dump({**named, "controlPlaneEndpoint": ENDPOINT, **more})


class World:
    """A healthy cluster, and its snapshot."""

    def __init__(self):
        self.wanted, self.seen = BUILT.wanted(), BUILT.looks()
        self.change(
            *self.seen, ca=CA, endpoint_ca=CA, preparation={"differences": [], "plan": []}, programs=programs("1.33.4")
        )
        for host in PLANES:
            (own,) = (one for one in self.seen[host].members if one.name == host)
            etcd = EtcdLook(answers=True, leader=True, cluster_id="1", data=True, formed=True, member_id=own.id)
            self.change(host, etcd=etcd, public_keys=keys(), settings={"cluster": configuration()})
        nodes = {
            host: {"control_plane": host in PLANES, "addresses": [look.address], "subnets": ["10.244.1.0/24"]}
            for host, look in self.seen.items()
        }
        self.source = Source(
            path="/s.age",
            digest="1",
            authorities=[CA],
            cluster=configuration(),
            nodes=nodes,
            public_keys=keys(),
            kube_proxy_image="p:v1.33.4",
        )

    def change(self, *hosts, **values):
        self.seen |= {host: replace(self.seen[host], **values) for host in hosts if self.seen[host]}

    def etcd(self, *hosts, **values):
        for host in hosts:
            self.change(host, etcd=replace(self.seen[host].etcd, **values))

    def saved(self, **values):
        self.source = replace(self.source, **values)

    def lose(self, *empty, dead=()):
        """So that no quorum is left."""
        self.change(*self.seen, endpoint_ca=None, endpoint_answers=False, api_answers=False, members=(), nodes={})
        self.etcd(*self.seen, answers=False, leader=False)
        self.seen |= {host: Observation(host, self.seen[host].address) for host in empty} | dict.fromkeys(dead)

    def diagnose(self, confirm=ID, *, snapshot=True, latest=False, **asked):
        sources = {"": self.source} if snapshot else {one: replace(self.source, path="", host=one) for one in PLANES}
        absent = {host: host for host, look in self.seen.items() if not look}
        found = diagnosis.AvailableSources(sources, absent=absent, is_latest=latest)
        ask = recover.Ask(confirm=confirm, snapshot=snapshot, private_key=snapshot, **asked)
        return diagnosis.diagnose(self.wanted, self.seen, ask, found)

    def restore(self, confirm=ID, **asked):
        found = self.diagnose(confirm, **asked)
        assert (found.is_confirmed, found.recovery.refusals) == (True, [])
        return found.restore

    def codes(self, *given, **asked):
        return {one.code for one in self.diagnose(*given, **asked).recovery.refusals}


@pytest.fixture
def world():
    return World()


@given(st.fixed_dictionaries(dict.fromkeys(BUILT.hosts, st.sampled_from(["down", "empty", "dead"]))))
def test_snapshot_restores_after_any_loss_that_leaves_a_machine_for_a_control_plane(fates):
    def having(*kinds):
        return {host for host, fate in fates.items() if fate in kinds}

    world = World()
    world.lose(*having("empty"), dead=having("dead"))
    if having("dead") >= {*PLANES}:
        assert world.codes() == {"Unreachable"}
        return
    assert "Confirmation" in world.codes("") & world.codes(LATER_ID)
    made = world.restore()
    assert made.staying == having("down") - {*PLANES}
    assert {*made.cleared} | made.staying == having("down", "empty") == Plan(steps.of(made)).groups.keys()
    assert {*made.deleted} == having("dead") & {*PLANES}
    assert {*made.keys.keeps.get(made.first, ()), *made.keys.receives[made.first]} == pki.SHARED


def test_total_loss_without_a_snapshot_asks_for_one(world):
    world.lose(*PLANES)
    (problem,) = world.diagnose("", snapshot=False).recovery.refusals
    assert problem.code == "EtcdDataLost" and "recover_snapshot" in problem.action


def test_working_cluster_goes_back_only_with_the_id_of_its_etcd(world):
    assert [world.diagnose(word).is_confirmed for word in ("", ID, f"{ID}-2")] == [False] * 3
    assert world.restore(f"{ID}-1").backup_host == "cp1"


def test_running_member_that_ansible_cannot_reach_stops_the_restore(world):
    world.seen["cp3"] = None
    assert world.codes(f"{ID}-1") == {"Unreachable"}


def test_drill_refuses_the_endpoint_of_the_running_cluster(world):
    world.lose(*world.seen)
    world.change("w1", endpoint_answers=True, endpoint_ca=CA)
    assert world.codes() == {"ForeignCluster"}


@pytest.mark.parametrize("host", ["cp2", "w1"])
def test_host_of_another_cluster_is_never_cleared(world, host):
    world.lose(*PLANES)
    world.change(host, ca=LATER_CA, public_keys=keys(LATER_CA, "sha256:d"))
    assert world.codes() == world.codes(LATER_ID) == {"ForeignCluster"}


@pytest.mark.parametrize(("saved", "works"), [("1.31.9", False), ("1.32.1", True), ("1.33.9", True), ("1.34.3", False)])
def test_version_that_does_not_fit_is_refused_with_one_that_works(world, saved, works):
    world.saved(cluster=configuration(saved))
    refusals = world.diagnose(f"{ID}-1").recovery.refusals
    assert [(one.code, saved in one.action) for one in refusals] == [("SnapshotVersion", True)] * (not works)


def test_rollback_joins_workers_again_also_after_their_binaries_are_back(world):
    world.change(*PLANES, "w1", programs=programs("1.34.3"))
    assert world.restore(f"{ID}-1").staying == {"w2"}
    world.change("w1", programs=programs("1.33.4"), etcd=EtcdLook(restore={"rejoins": True}))
    assert world.restore(f"{ID}-1").staying == {"w2"}


def test_other_subnet_is_refused(world):
    world.wanted = replace(world.wanted, pods=subnets.parse("10.50.0.0/16"))
    assert world.codes(f"{ID}-1") == {"FixedSetting"}


def test_restore_does_not_undo_a_ca_rotation(world):
    world.change(*world.seen, ca=LATER_CA, endpoint_ca=LATER_CA)
    world.change(*PLANES, public_keys=keys(LATER_CA))
    made = world.restore(f"{LATER_ID}-1")
    assert (made.cluster_id, made.keys.receives, made.staying) == (LATER_ID, {"cp1": []}, {"w1", "w2"})
    assert report.result(made, 0, {})["plan"]["has_other_ca"]


def test_plan_says_that_a_restore_ends_an_unfinished_ca_rotation(world):
    world.change(*world.seen, ca=LATER_CA, endpoint_ca=LATER_CA, kubelet={"other_cas": [CA]})
    world.change(*PLANES, public_keys=keys(LATER_CA))
    (warning,) = (one for one in world.restore(f"{LATER_ID}-1").warnings if one.code == "UnfinishedCA")
    assert f"trusts only {LATER_ID}" in warning.action


def test_workers_join_again_if_only_the_former_ca_is_left(world):
    world.lose(*PLANES)
    servers = {"servers": {constants.KUBELET_CONF: f"https://{ENDPOINT}"}}
    world.change("w1", "w2", ca=LATER_CA, endpoint_use=servers)
    world.change("w1", machine=MACHINE)
    world.source.nodes["w1"]["machine_id"] = MACHINE["machine_id"]
    made = world.restore()
    assert (made.cluster_id, made.losing_pods.keys()) == (ID, {"w1", "w2"})
    assert "FormerCA" in {one.code for one in made.warnings}


def test_nodes_that_were_added_or_replaced_lose_their_pods_and_removed_ones_leave(world):
    world.source.nodes["gone"] = world.source.nodes.pop("w1")
    world.change("w2", machine=MACHINE | {"bridge_subnets": ["10.244.7.0/24"]})
    made = world.restore(f"{ID}-1")
    assert (made.losing_pods.keys(), made.deleted, made.staying) == ({"w1", "w2"}, ["gone"], set())


def test_missing_keys_are_named_before_any_change(world):
    world.lose(*PLANES)
    world.saved(used_keys=[KEY])
    assert world.codes() == {"EncryptionKeyLost"}
    world.saved(labels=[KEY])
    assert world.restore().configuration.keys_to_read()["used"] == [KEY]
    world.saved(public_keys={path: key for path, key in keys().items() if "etcd" not in path})
    assert [one.subject for one in world.restore().warnings if one.code == "MissingCAKey"] == [pki.ETCD_CA.private]
    world.saved(public_keys={})
    assert world.codes() == {"MissingCAKey"}


def test_only_flags_that_the_data_needs_outlast_the_inventory(world):
    flags = {"encryption-provider-config": "/etc/own/keys.yaml", "v": "4", **orderly_stop.FLAGS}
    world.lose(*PLANES)
    world.saved(cluster=configuration(apiServer={"extraArgs": flags}), used_keys=["aescbc:mine"])
    assert world.codes() == {"MissingFiles"}
    world.saved(files=frozenset(["/etc/own/keys.yaml"]), key_names=["mine"])
    result = report.result(world.restore(), 0, {})
    server = result["init"]["additions"]["apiServer"]
    assert (
        [one["value"] for one in server["extraArgs"]]
        == [one["hostPath"] for one in server["extraVolumes"]]
        == ["/etc/own/keys.yaml"]
    )
    assert result["differences"] == ["kube-apiserver --v: 4 → none"]


def test_plan_names_the_flags_that_a_snapshot_of_release_1_gains(world):
    world.lose(*PLANES)
    assert report.result(world.restore(), 0, {})["differences"] == [
        "kube-apiserver --shutdown-delay-duration: none → 3s",
        "kube-apiserver --shutdown-watch-termination-grace-period: none → 20s",
    ]


@pytest.mark.parametrize(("delay", "warnings"), [("3s", []), ("9s", ["kube-apiserver --shutdown-delay-duration"])])
def test_only_another_time_for_the_orderly_stop_is_dropped(world, delay, warnings):
    configuration = world.restore(f"{ID}-1").configuration
    pods = {"arguments": {"kube-apiserver": [f"shutdown-delay-duration={delay}"]}, "patched": {}, "mounts": {}}
    world.change("cp1", control_plane=pods)
    assert [problem.found for problem in configuration.dropped_settings(world.seen)] == warnings


def test_cluster_that_encrypts_keeps_doing_so_with_an_older_snapshot(world):
    world.change(*PLANES, security=Security(keyring=Keyring([KEY], configuration=constants.ENCRYPTION_FILE)))
    world.saved(used_keys=["identity"])
    assert world.restore(f"{ID}-1").configuration.keys_to_read()["used"] == ["identity"]


def test_control_planes_without_the_key_of_their_ca_are_restored_in_place(world):
    world.lose(dead=["cp2", "cp3"])
    world.change("cp1", public_keys={})
    world.saved(public_keys={})
    found = world.diagnose()
    assert (found.restore, found.recovery.restores, found.recovery.refusals) == (None, "cp1", [])


def interrupted(world, *, unfinished):
    record = world.restore(f"{ID}-1").record | {"etcd": "2", "unfinished": unfinished, "reused": True}
    world.lose("cp2", "cp3")
    world.etcd(*PLANES, restore=record)
    world.etcd("cp1", cluster_id="2")


def test_steps_name_their_hosts_and_one_approval_covers_them(world):
    changes = [change for step in steps.of(world.restore(f"{ID}-1")) for change in step.changes]
    assert {change.subject for change in changes} >= {*PLANES, "w1"}
    assert {(change.approved_subject, change.rebuilds) for change in changes} == {("cluster", True)}


def test_command_that_continues_a_restore_has_the_key_of_its_snapshot(world):
    world.saved(key_file="/home/ada/key.txt")
    record = world.restore(f"{ID}-1").record
    assert split_brain.continuation(record)["recover_private_key"] == "/home/ada/key.txt"
    del record["key_file"]  # as in the records of 1.x
    assert "recover_private_key" not in split_brain.continuation(record)


def test_interrupted_restore_keeps_its_data_and_stops_other_playbooks(world):
    interrupted(world, unfinished=True)
    assert world.restore(f"{ID}-1").record["etcd"] == "2"
    assert "UnfinishedRestore" in {one.code for one in site.make(world.wanted, world.seen).refusals}
    assert world.codes(snapshot=False) == {"UnfinishedRestore"}
    world.saved(digest="of another snapshot")
    assert "etcd" not in world.restore().record


def test_repeated_command_does_not_restore_again_while_the_first_host_reboots(world):
    interrupted(world, unfinished=False)
    assert world.codes(f"{ID}-1") == {"EtcdQuorum"}
    assert "etcd" not in world.restore(f"{ID}-2").record


def test_repeated_command_says_that_the_restore_is_done(world):
    world.etcd(*PLANES, cluster_id="2", restore=world.restore(f"{ID}-1").record | {"etcd": "2", "unfinished": False})
    for path, digest, latest in (("/s.age", "1", False), ("/the-latest-one-now.age", "2", True)):
        world.saved(path=path, digest=digest)
        found = world.diagnose(f"{ID}-1", latest=latest)
        assert (found.is_confirmed, found.not_restored) == (False, None)
        assert found.recovery.cases[0].remedy.startswith("The data is already restored from /s.age.")


@pytest.mark.parametrize("snapshot", [True, False])
@pytest.mark.parametrize("confirm", ["typo", ID, f"{ID}-9", f"{LATER_ID}-1"])
def test_confirmation_that_restores_nothing_is_an_error(world, confirm, snapshot):
    found = world.diagnose(confirm, snapshot=snapshot)
    assert (found.is_confirmed, found.not_restored.code, found.not_restored.found) == (False, "Confirmation", confirm)


def test_snapshot_without_a_confirmation_is_an_error_and_a_plain_repair_is_none(world):
    assert world.diagnose("").not_restored.found == "nothing"
    assert world.diagnose("", snapshot=False).not_restored is None


@pytest.mark.parametrize(("confirm", "digest"), [(ID, "1"), ("typo", "1"), (f"{ID}-1", "of another snapshot")])
def test_only_the_same_command_counts_as_done_after_going_back(world, confirm, digest):
    world.etcd(*PLANES, cluster_id="2", restore=world.restore(f"{ID}-1").record | {"etcd": "2", "unfinished": False})
    world.saved(digest=digest)
    assert world.diagnose(confirm).not_restored.code == "Confirmation"


def test_command_of_a_restore_after_a_loss_can_be_repeated_but_not_with_a_later_backup(world):
    lost = World()
    lost.lose(*PLANES)
    world.etcd(*PLANES, cluster_id="2", restore=lost.restore(ID).record | {"etcd": "2", "unfinished": False})
    assert world.diagnose(ID, latest=True).not_restored is None
    world.saved(digest="of a later backup")
    assert world.diagnose(ID, latest=True).not_restored.code == "Confirmation"


def split(world, etcd="2", **record):
    """cp1 runs alone with restored data, and the other two have the former quorum."""
    own = world.seen["cp1"]
    nodes = {name: node for name, node in own.nodes.items() if name not in ("cp2", "cp3")}
    world.change("cp1", members=tuple(one for one in own.members if one.name == "cp1"), nodes=nodes)
    world.etcd(
        "cp1", cluster_id=etcd, restore=record and {"etcd": etcd, "clusters": [ID], "unfinished": False, **record}
    )


@pytest.mark.parametrize("replaces", [["1"], []], ids=["lost quorum", "total loss"])
def test_hosts_that_return_never_win(world, replaces):
    split(world, replaces=replaces)
    found = world.diagnose("", snapshot=False)
    assert (found.returned_hosts.hosts, found.recovery.api_host, found.recovery.refusals) == ({"cp2", "cp3"}, "cp1", [])
    assert [one.kind for one in found.recovery.actions] == [recover.CLEAR, recover.CLEAR, recover.BUILD]
    assert {one.code for one in site.make(world.wanted, world.seen).refusals} == {"EtcdClusterMismatch"}


def test_they_do_not_win_while_the_restored_host_is_off(world):
    world.etcd("w1", restore={"etcd": "2", "clusters": [ID], "replaces": ["1"]})
    world.seen["cp1"] = None
    assert world.codes("", snapshot=False) == {"EtcdClusterMismatch"}


@pytest.mark.parametrize("etcd", ["1", "2"])
def test_user_chooses_between_two_quorums_without_a_record(world, etcd):
    split(world, etcd)
    found = world.diagnose(snapshot=False, survivor="cp1")
    assert found.recovery.actions == []
    assert f"recover_survivor=cp1 -e recover_confirm={ID}-{etcd}" in found.recovery.refusals[0].action
    assert world.diagnose(f"{ID}-{etcd}", snapshot=False, survivor="cp1").returned_hosts.hosts == {"cp2", "cp3"}
    assert world.diagnose(f"{ID}-1", snapshot=False, survivor="cp3").returned_hosts.hosts == {"cp1"}


def test_record_of_a_former_cluster_means_nothing(world):
    world.etcd("w1", restore={"etcd": "2", "clusters": [LATER_ID], "replaces": ["1"], "unfinished": True})
    assert split_brain.problems(world.seen) == []


def test_mixed_versions_block_no_repair_and_it_changes_no_binary(world):
    world.change("cp1", programs=programs("1.34.3"))
    world.change(*PLANES, settings={"cluster": configuration("1.34.3")})
    for version, others in (("1.33.4", {"cp1"}), ("1.34.3", {"cp2", "cp3", "w1", "w2"})):
        world.wanted = replace(world.wanted, version=versions.parse(version))
        made = world.diagnose("", snapshot=False).recovery
        assert made.refusals == []
        assert not any("plan_prepare" in made.after.groups[host] for host in others)
        assert site.make(world.wanted, world.seen).refusals


def test_continued_upgrade_names_the_snapshot_from_before_it(world):
    wanted = replace(world.wanted, version=versions.parse("1.34.3"))
    plan = upgrade.Upgrade(api_host="cp1", ca=CA, path=[wanted.version])
    first = rollback.of(wanted, world.seen, plan, "20260101T000000Z", ["my hosts"])
    assert f"-i 'my hosts' -e cluster_kubernetes_version=1.33.4 -e recover_snapshot={first.snapshot} " in first.advice
    assert first.advice.endswith(f"recover_confirm={ID}-1")
    world.change("cp1", programs=programs("1.34.3"))
    world.etcd("cp1", snapshots=(first.snapshot,))
    assert rollback.of(wanted, world.seen, plan, "20260102T000000Z", ["my hosts"]).advice == first.advice


@pytest.mark.parametrize("encrypted", [False, True])
def test_snapshot_for_the_rollback_outlives_those_of_continued_runs(world, encrypted):
    wanted = replace(world.wanted, version=versions.parse("1.34.3"))
    plan = upgrade.Upgrade(api_host="cp1", ca=CA, path=[wanted.version])
    first = rollback.of(wanted, world.seen, plan, "20260101T000000Z", [], encrypted=encrypted)
    assert ("recover_private_key" in first.advice) == encrypted
    world.change("cp1", programs=programs("1.34.3"))
    stored = {first.snapshot}
    for day in range(2, 8):
        world.etcd("cp1", snapshots=tuple(stored))
        continued = rollback.of(wanted, world.seen, plan, f"2026010{day}T000000Z", [], encrypted=True)
        assert continued.advice == first.advice
        assert (first.needs_this_snapshot, continued.needs_this_snapshot) == (True, False)
        stored = {continued.snapshot, *stored} - {*continued.obsolete["cp1"]}
    assert sorted(path.split("-")[1][:8] for path in stored) == ["20260101", "20260106", "20260107"]


def test_kubeadm_of_a_system_update_does_not_send_the_rollback_to_the_upgrade_before(world):
    wanted = replace(world.wanted, version=versions.parse("1.34.3"))
    plan = upgrade.Upgrade(api_host="cp1", ca=CA, path=[wanted.version])
    world.change("cp1", programs=programs("1.33.5"), versions={"control_planes": {"cp1": "1.33.4"}})
    world.etcd("cp1", snapshots=(f"/var/backups/kubeadm.ha/{ID}-20250101T000000Z-v1.32.1.db",))
    assert "roll back to 1.33.4" in rollback.of(wanted, world.seen, plan, "20260101T000000Z", []).advice


def test_rebuilt_control_plane_keeps_the_defaults_of_its_kubelet_and_gets_no_others(world):
    assert world.restore(f"{ID}-1").built.kubelets.defaults == {}
    world.change("cp1", kubelet={"defaults": '{"shutdownGracePeriod": "45s"}'})
    assert world.restore(f"{ID}-1").built.kubelets.defaults == {"cp1": {"shutdownGracePeriod": "45s"}}


def test_new_machine_gets_no_default_for_what_the_kubelets_of_the_snapshot_set(world):
    world.lose(*PLANES)
    own = {"systemReserved": {"memory": "2Gi"}, "shutdownGracePeriod": "90s", "failSwapOn": False}
    world.saved(kubelet=yaml.safe_dump({"kind": "KubeletConfiguration", **own}))
    kubelets = world.restore().built.kubelets
    assert kubelets.defaults["cp1"] == {"systemReserved": {"pid": "500"}}
    assert "cp1" in kubelets.with_swap


@pytest.mark.parametrize("has_enforcer", [True, False])
def test_rules_for_policies_are_removed_only_if_the_snapshot_lacks_kube_router(world, has_enforcer):
    world.wanted = replace(world.wanted, network="bridge")
    world.saved(has_enforcer=has_enforcer)
    assert report.result(world.restore(f"{ID}-1"), 0, {})["lacks_enforcer"] is not has_enforcer

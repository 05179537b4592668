# SPDX-License-Identifier: GPL-3.0-or-later
"""The steps of tests/soak on the simulated cluster.

No run loses the quorum, the health checks agree with the simulation, and the advice leads to a healthy cluster.
"""

import functools
import pickle

import pytest
from hypothesis import given, seed, settings
from hypothesis import strategies as st
from steps import FAULTS, OPERATIONS, READING, Step

from ansible_collections.kubeadm.ha.plugins.module_utils._common.versions import Version
from ansible_collections.kubeadm.ha.plugins.module_utils._pki import files as pki
from ansible_collections.kubeadm.ha.plugins.plugin_utils._frame import advice, records, rules
from ansible_collections.kubeadm.ha.plugins.plugin_utils._frame.advice import Command
from ansible_collections.kubeadm.ha.plugins.plugin_utils._health import capacity, checks, drift, liveness
from ansible_collections.kubeadm.ha.plugins.plugin_utils._health.finding import FAIL, WARN, State
from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations.recover import next_command
from ansible_collections.kubeadm.ha.plugins.plugin_utils._state.unfinished import unfinished
from ansible_collections.kubeadm.ha.tests.unit.plugins.helpers.simulated_life import Life

CHECKS = (liveness.work, liveness.api_servers, liveness.nodes, capacity.etcd, capacity.skew, drift.endpoints)
# They change nothing that the simulation has, so only the frame decides about them.
WITHOUT_EFFECT = {*READING, "etcd_maintenance", "self_hosting", "take_over_etcd"}


def choice(pick, items):
    return sorted(items)[pick % len(items)]


class User:
    """Edits the inventory, runs commands, and does what they advise."""

    def __init__(self):
        self.cluster, self.log, self.last, self.refusals = Life(), [], Command("site"), []

    def copy(self):
        return pickle.loads(pickle.dumps(self))

    def prepare(self, operation, pick):
        """Change the inventory for an operation, and return its command."""
        cluster, variables = self.cluster, {}
        if operation == "settings":
            cluster.flag += 1
        elif operation == "add_node":
            cluster.add(choice(pick, ["control_plane", "workers"]))
        elif operation == "endpoint":
            cluster.endpoint = variables["cluster_endpoint_confirm"] = f"192.0.2.10:{7000 + len(self.log)}"
        elif operation == "upgrade":
            cluster.version = Version(
                min(disk.kubelet for disk in (cluster.disks[name] for name in cluster.nodes or cluster.disks)).minor
                + 1,
                1,
            )
        elif operation == "restore" and cluster.snapshots:
            source = cluster.snapshots[pick % len(cluster.snapshots)][0]
            cluster.version = source.version
            ca = next(
                (look.ca for _host, look in sorted(cluster.answering().items()) if look.ca), source.authorities[0]
            )
            word = f"{pki.cluster_id(ca)}-{int(cluster.stored.etcd):x}"
            variables = {"recover_apply": True, "recover_snapshot": source.path, "recover_confirm": word}
        elif operation == "ca_stage":
            variables = {"certificates_rotate_ca": cluster.rotation().id}
        variables |= {
            "reboot": {"reboot_force": True},
            "remove_node": {"remove_node_name": choice(pick, cluster.hosts)},
            "recover": {"recover_apply": True},
            "renew": {"certificates_renew": True},
            "encryption": {"encryption_action": "rotate"},
        }.get(operation, {})
        return Command(OPERATIONS[operation], variables)

    def run(self, command, killed_after=None):
        """Return the next command of its result."""
        name, cluster = command.playbook, self.cluster
        variables = {**(self.last.variables if command.repeat else {}), **command.variables}
        self.last, record = Command(name, variables), records.OPERATIONS[name]
        work = unfinished(cluster.answering(), cluster.endpoint)
        changes = record.changes == records.ALWAYS or variables.keys() & {*record.changes}
        blocking = [*rules.check(record, cluster.looks(), work, cluster.endpoint)] if changes else []
        self.refusals = blocking or cluster.play(name, variables, killed_after)
        self.log.append(f"{self.last}, killed after {killed_after}: {[*map(str, self.refusals)]}")
        if name == "remove_node":  # it says to take the host out of the inventory
            cluster.given_up |= {variables["remove_node_name"]} - cluster.nodes.keys() - cluster.answering().keys()
        if name == "recover":  # as its diagnosis says
            gone = {
                one
                for one in cluster.diagnosis.recovery.skipped_hosts
                if one in cluster.workers or one not in cluster.nodes
            }
            cluster.given_up |= gone
        if name == "recover" and (cluster.diagnosis.recovery.refusals or "recover_apply" not in variables):
            return next_command.of_diagnosis(cluster.diagnosis.recovery, work)
        return advice.after(name, self.refusals, work) if self.refusals else None

    def health(self):
        """Compare the checks with the simulation, and return their advice."""
        cluster = self.cluster
        state = State(cluster.wanted(), cluster.looks())
        problems = [one.problem for one in checks.run(state, CHECKS) if one.status in (FAIL, WARN)]
        alive = (one for one in problems if one.code != "NodeNotReady" or cluster.hosts[one.host].up)
        codes, faults = {one.code for one in alive} - {"EtcdVoters"}, cluster.faults()
        self.log.append(f"health: {sorted(codes)}, simulation: {sorted(faults)}")
        if grave := faults & {
            "EtcdClusterMismatch" if cluster.works else "NoAPIServer"
        }:  # the checks cannot know much else
            assert grave <= codes, str(self)
        else:
            assert codes == faults, str(self)
        return advice.after("health", problems, [*state.unfinished.values()])

    def follow(self, command, most=3):
        """The stages of a CA rotation count as one command, and health.yml as none."""
        done = []
        while True:
            of_health = self.health()
            if not self.cluster.faults():
                return
            command = command or of_health
            assert command, f"no advice\n{self}"
            is_stage = "certificates_rotate_ca" in command.variables and done[-1:] == [command] and not self.refusals
            done += [] if is_stage else [command]
            assert len(done) <= most, f"too many commands\n{self}"
            command = self.run(command)

    def take(self, step):
        cluster, pick = self.cluster, step.pick
        self.log.append(f"step {step}")
        host = choice(pick, cluster.hosts)
        if step.fault in ("dies", "late"):
            cluster.die(host)
            cluster.pass_time()
            cluster.given_up = frozenset([host] * (pick % 2))
        if step.fault == "pending":
            self.prepare(choice(pick, ["settings", "add_node", "upgrade"]), pick)
        command = self.prepare(step.operation, pick // 2)
        advised = self.run(command, pick if step.fault == "killed" else None)
        if step.other:  # the lease lets the second of two runs wait
            advised = self.run(self.prepare(step.other, pick))
        elif step.fault in ("killed", "undone"):
            advised = self.run(command if step.fault == "killed" else self.prepare("restore", pick))
        self.follow(advised)
        if step.fault in ("dies", "late"):
            self.log.append(f"{host} is back")
            cluster.hosts[host].up, cluster.given_up = True, frozenset()
            if step.fault == "dies":
                cluster.reinstall(host)
            cluster.pass_time()
            self.follow(None)
        cluster.version = cluster.stored.pods  # only the fault "pending" has an upgrade that waits

    def __repr__(self):
        return "\n".join(self.log)


@functools.cache
def _first():
    return User()


def live(*steps):
    user = _first().copy()
    for step in steps:
        user.take(step)
    return user


@st.composite
def steps(draw):
    faults = [fault for fault in FAULTS if fault != "blocked"]  # these simulated hosts have no file system
    operations, fault = st.sampled_from(sorted(OPERATIONS)), draw(st.sampled_from(["", *faults]))
    other = draw(operations) if fault in ("killed", "together") else ""
    return Step(draw(operations), fault, other, pick=draw(st.integers(0, 9)))


@pytest.mark.parametrize("first", OPERATIONS)
def test_any_operation_can_follow_a_finished_or_a_killed_one(first):
    for number, second in enumerate(OPERATIONS):
        live(Step(first, "together", second, pick=number % 2))
        if first not in WITHOUT_EFFECT:
            live(Step(first, "killed", second, pick=number % 2))


@pytest.mark.parametrize("operation", sorted(OPERATIONS.keys() - WITHOUT_EFFECT - {"reset"}))
def test_restore_goes_back_to_before_any_operation(operation):
    user = live()
    former_etcd = user.cluster.stored.etcd
    user.take(Step(operation, "undone"))
    assert user.cluster.stored.etcd != former_etcd, user


@seed(1)
@settings(max_examples=25, database=None)
@given(st.lists(steps(), min_size=2, max_size=4))
def test_cluster_lives_through_operations_and_faults(sequence):
    live(*sequence)


@pytest.mark.parametrize("fate", ["silent", "cluster_dead", "reinstalled"])
@pytest.mark.parametrize("host", ["cp1", "cp3", "w1"])
@pytest.mark.parametrize(
    ("operation", "before", "pause"),
    [
        ("upgrade", 0, 0),
        ("upgrade", 0, 3),
        ("reboot", 0, 3),
        ("encryption", 0, 3),
        *(("ca_stage", done, 0) for done in range(3)),
    ],
)
def test_advice_leads_on_if_a_host_dies_during_a_run(operation, before, pause, host, fate):
    user = live()
    for _run in range(before):
        user.run(user.prepare(operation, 0))
    command, cluster = user.prepare(operation, 0), user.cluster
    user.run(command, pause)
    cluster.reinstall(host) if fate == "reinstalled" else cluster.die(host)
    cluster.given_up = frozenset([host] * (fate == "cluster_dead"))
    cluster.pass_time()
    user.follow(user.run(command), most=4)  # one more, for the interrupted work


@pytest.mark.parametrize(
    "step",
    [
        pytest.param("upgrade+dies", id="a dead control plane before an upgrade"),
        pytest.param("site+dies@1", id="a member in cluster_dead"),
        pytest.param("add_node+dies@1", id="a join beside a member in cluster_dead"),
        pytest.param("add_node+pending@2", id="a new host and a new version"),
        pytest.param("upgrade+killed:add_node@3", id="a new host during an upgrade"),
        pytest.param("endpoint+late@4", id="a dead worker before a move"),
        pytest.param("remove_node+killed:reboot@2", id="a drained node whose host was reset"),
        pytest.param("remove_node+killed:endpoint@1", id="a drained node without its member"),
        pytest.param("restore+killed:health", id="an interrupted restore"),
    ],
)
def test_advice_has_no_circle(step):
    live(Step.parse(step))


@pytest.mark.parametrize("stages", range(3))
@pytest.mark.parametrize("pause", range(4))
def test_interrupted_ca_rotation_continues_with_the_same_command(stages, pause):
    user = live()
    command = user.prepare("ca_stage", 0)
    for killed_after in [*[None] * stages, pause]:
        user.run(command, killed_after)
    assert user.health() == command


def test_repair_does_not_advise_the_upgrade_that_waits_for_it():
    user = live()
    user.prepare("upgrade", 0)
    user.cluster.die("cp3")
    user.cluster.pass_time()
    assert user.run(Command("recover")) == Command("recover", {"cluster_kubernetes_version": "1.34.1"}, repeat=True)

# SPDX-License-Identifier: GPL-3.0-or-later
"""reboot.yml forgets no host, deletes no pod without consent, and gives no pods to a node that it has not tested."""

import json

import pytest
from objects import create, described, kubectl, play, pod_spec, run_on
from support import eventually, host, lab, node_is_ready, succeed
from traffic import Writer

pytestmark = pytest.mark.state("stacked")

BALANCERS = ("lb1", "lb2")


def boot(name):
    return host(name).file("/proc/sys/kernel/random/boot_id").content_string


def codes(run):
    return [one["code"] for one in run.result["errors"]]


def is_cordoned(name):
    return kubectl(f"get node {name} -o jsonpath={{.spec.unschedulable}}") == "true"


def bare_pod(undo, name):
    create(undo, described("v1/Pod", name, **pod_spec("w1")))
    kubectl(f"wait pod/{name} --for=condition=Ready --timeout=90s")


def test_load_balancers_reboot_while_a_client_writes():
    before = {name: boot(name) for name in BALANCERS}
    for name in BALANCERS:
        host(name).check_output("touch /run/reboot-required")
    with Writer("balancers") as writer:
        run = succeed(play("reboot"))
        writer.goes_on()
    assert writer.lost() == writer.wrong == []
    assert [name for name in BALANCERS if boot(name) == before[name]] == []
    assert len([line for line in run.tasks if line["task"] == "Let keepalived give the address up"]) == 1


def test_plan_names_a_missing_successor_and_a_dead_endpoint(undo):
    run_on(undo, "lb1", "touch /run/reboot-required", "rm /run/reboot-required")
    run_on(undo, "lb2", "systemctl stop keepalived", "systemctl start keepalived")
    alone = play("reboot")
    assert (alone.code, alone.changes) == (2, set())
    assert "NoStandby" in codes(alone)
    run_on(undo, "lb1", "systemctl stop keepalived", "systemctl start keepalived")
    dead = play("reboot", "--limit", "workers")
    assert codes(dead) == ["EndpointUnreachable"]
    assert "Nothing to do" not in dead.output


def test_pods_without_a_controller_need_an_approval_that_covers_them(undo, tmp_path):
    def reboot(*argv, **variables):
        return play("reboot", "--limit", "w1", *argv, reboot_force=True, **variables)

    eventually(lambda: host("cp1").run("kubectl --kubeconfig /etc/kubernetes/admin.conf get nodes").succeeded, "API")
    bare_pod(undo, "first")
    for refused in (reboot(), play("remove_node", remove_node_name="w1")):
        assert (codes(refused), refused.changes) == (["UnmanagedPods"], set())
    digest = succeed(reboot("--check")).result["digest"]
    bare_pod(undo, "second")
    assert codes(reboot(cluster_approved_plan=digest)) == ["PlanNotApproved"]
    kubectl("delete pod second")

    # This pod comes after the plan.
    undo(kubectl, "delete pod late --ignore-not-found")
    late = json.dumps(described("v1/Pod", "late", **pod_spec(nodeName="w1")))
    command = {"cmd": "kubectl --kubeconfig /etc/kubernetes/admin.conf apply -f -", "stdin": late}
    task = {"ansible.builtin.command": command, "delegate_to": "cp1", "when": f"'{tmp_path}/once' is exists"}
    (tmp_path / "hook.yml").write_text(json.dumps([task]))
    (tmp_path / "once").touch()
    hook = {"cluster_hook_before_drain": f"{tmp_path}/hook.yml"}
    digest = succeed(reboot("--check", **hook)).result["digest"]
    stopped = reboot(cluster_approved_plan=digest, **hook)
    assert "found default/late, expected none [UnmanagedPods]" in stopped.output
    assert (kubectl("get pods -o name").split(), is_cordoned("w1")) == (["pod/first", "pod/late"], False)

    kubectl("delete pod late")
    (tmp_path / "once").unlink()
    succeed(reboot(cluster_approved_plan=digest, **hook))
    assert kubectl("get pods -o name") == ""


def test_node_stays_cordoned_after_a_failed_reboot_until_it_has_passed_its_probe():
    failed = play("reboot", "--limit", "w1", reboot_force=True, reboot_timeout_seconds=1)
    assert (failed.code, is_cordoned("w1")) == (2, True)
    assert "[CordonedNode]" in failed.output
    succeed(play("reboot", "--limit", "w2"))
    succeed(play("upgrade", "--limit", "w2"))
    assert is_cordoned("w1")
    succeed(play("reboot"))
    assert not is_cordoned("w1")
    assert "kubeadm.ha/hook" not in kubectl("get node w1 -o jsonpath={.metadata.annotations}")


def test_updates_include_containerd_and_runc():
    def versions():
        return host("w2").check_output("dpkg-query --show containerd runc")

    for package in ("containerd", "runc"):  # a tilde makes a version older
        host("w2").check_output(f"sed -i '/^Package: {package}$/,/^$/s/^Version: .*/&~old/' /var/lib/dpkg/status")
    assert versions().count("~old") == 2
    succeed(play("reboot", "--limit", "w2", reboot_update=True))
    assert "~old" not in versions()
    assert not is_cordoned("w2")


def test_removal_keeps_a_pod_without_a_controller_on_a_node_that_is_not_ready(undo):
    create(undo, described("v1/Pod", "bare", **pod_spec("w1")))
    kubectl("wait pod/bare --for=condition=Ready --timeout=90s")
    host("w1").check_output("systemctl stop kubelet")
    eventually(lambda: not node_is_ready("w1"), "w1 is not Ready")
    refused = play("remove_node", remove_node_name="w1")
    assert ([one["code"] for one in refused.result["errors"]], refused.changes) == (["UnmanagedPods"], set())


def test_host_that_joins_again_is_tested_before_it_gets_pods():
    kubectl("cordon w1")
    kubectl("annotate node w1 kubeadm.ha/drain=reboot")
    lab("reinstall", "w1")
    run = succeed(play("site"))
    tasks = [line["task"] for line in run.tasks]
    assert tasks.index("Send requests from the probe pod") < tasks.index("Uncordon the node")
    assert not is_cordoned("w1")

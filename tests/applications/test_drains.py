# SPDX-License-Identifier: GPL-3.0-or-later
"""Plans say what drains do to applications, and operators control the run."""

import json
import re

import pytest
from objects import budget, create, database, described, kubectl, play, pod_spec, use_up_addresses, wait_for, workload
from support import eventually, host, succeed

pytestmark = pytest.mark.state("stacked")


def lines(run, kind):
    return "\n".join(re.findall(rf"(?m)^ +{kind}: .*", run.output))


def test_plans_name_lost_data_and_refuse_what_cannot_end(undo):
    database(undo, "orders", ["w2"])
    held = described("v1/Pod", "held", **pod_spec("w2"))
    held["metadata"]["finalizers"] = ["example.com/uninstalled"]
    create(
        undo,
        described("v1/Namespace", "locked"),
        workload("legacy", pod_spec("w2"), namespace="locked"),
        workload(
            "metrics", pod_spec("w2", volumes=[{"name": "series", "emptyDir": {}}], terminationGracePeriodSeconds=1800)
        ),
        workload("twice", pod_spec("w2")),
        *(budget(name, "twice") for name in ("first", "second")),
        described("v1/Pod", "bare", **pod_spec("w2")),
        held,
    )
    undo(kubectl, """patch pod held -p '{"metadata": {"finalizers": null}}'""")
    wait_for("statefulset/orders", "deployment/metrics", "deployment/twice", "-n locked deployment/legacy")
    kubectl("delete pod held --wait=false")
    kubectl("label namespace locked pod-security.kubernetes.io/enforce=restricted")
    create(undo, described("v1/ResourceQuota", "just-enough", hard={"pods": 5}))
    before = kubectl("get pods -A -o jsonpath={.items[*].metadata.uid}")
    reboot = play("reboot", "--limit", "w2", reboot_force=True)
    assert [one["code"] for one in reboot.result["errors"]] == ["EvictionRefused", "WorkloadUnavailable"]
    assert re.search(
        r"(?s)twice.*more than one PodDisruptionBudget.*legacy.*violates PodSecurity", lines(reboot, "Error")
    )
    for text in ("(series)", "default/bare", "1800 s for default/metrics", "finalizer example.com/uninstalled"):
        assert text in lines(reboot, "Warning")
    removal = play("remove_node", remove_node_name="w2")
    assert "orders-w2 (claim default/data-orders-0)" in lines(removal, "Warning")
    assert "no other node for default/orders-0, because of its volume" in lines(removal, "Error")
    assert reboot.changes | removal.changes == set()
    assert kubectl("get pods -A -o jsonpath={.items[*].metadata.uid}") == before


@pytest.fixture
def hooks(tmp_path):
    """They write to the file calls. A file such as after_node-w1 has a command that this call runs once."""
    for name in ("before_drain", "after_node"):
        once = f"{name}-{{{{ hook_node }}}}"
        script = f"cd {tmp_path}; echo {{{{ hook_operation }}}}:{once} >>calls; ! mv {once} now || . ./now"
        task = {"name": "Note the call", "ansible.builtin.shell": script, "delegate_to": "localhost"}
        (tmp_path / f"{name}.yml").write_text(json.dumps([task]))
    return {f"cluster_hook_{name}": f"{tmp_path}/{name}.yml" for name in ("before_drain", "after_node")}


def calls(folder):
    found = (folder / "calls").read_text().split()
    (folder / "calls").write_text("")
    return found


def rebooted(run):
    return [line["on"] for line in run.tasks if line["task"] == "Reboot"]


# The worker of Ansible that runs the hook, and its parent.
KILL = "p=$$; until grep -q ^ansible-playb /proc/$p/comm; do p=$(ps -o ppid= $p | xargs); done"
KILL += "; kill -9 $(ps -o ppid= $p) $p"


def test_hooks_gate_each_node_and_the_next_run_continues(undo, hooks, tmp_path):
    for node, zone in (("w1", "b"), ("w2", "a")):
        kubectl(f"label node {node} topology.kubernetes.io/zone={zone}")
        undo(kubectl, f"label node {node} topology.kubernetes.io/zone-")
    held = described("v1/Pod", "stuck", **pod_spec("w2"))
    held["metadata"]["finalizers"] = ["example.com/uninstalled"]
    create(undo, held)
    undo(kubectl, """patch pod stuck -p '{"metadata": {"finalizers": null}}'""")
    kubectl("delete pod stuck --wait=false")

    def reboot(most, limit="workers"):
        return play("reboot", "--limit", limit, reboot_force=True, reboot_batch=2, reboot_max_nodes=most, **hooks)

    (tmp_path / "before_drain-w2").write_text("exit 1")
    failed = reboot(2)
    assert (failed.code, rebooted(failed), calls(tmp_path)) == (2, [], ["reboot:before_drain-w2"])
    assert "w2: hook before_drain: found a failed task" in failed.output
    assert "Set cluster_hook_before_drain" in lines(play("reboot"), "Error")
    (tmp_path / "wrong.yml").write_text("[{debug: {}}, {block: [{no.such.module: {}}]}]")
    assert "keyword in task 2" in lines(play("reboot", cluster_hook_after_node=f"{tmp_path}/wrong.yml"), "Error")
    (tmp_path / "after_node-w2").write_text(KILL)
    killed = reboot(2)
    assert (killed.code, rebooted(killed)) == (-9, ["w2"])
    assert calls(tmp_path) == ["reboot:before_drain-w2", "reboot:after_node-w2"]
    assert [one["code"] for one in reboot(1, "w1").result["errors"]] == ["OpenHook"]
    assert rebooted(succeed(reboot(1))) == ["w1"]
    assert calls(tmp_path) == ["reboot:after_node-w2", "reboot:before_drain-w1", "reboot:after_node-w1"]
    assert "kubeadm.ha/hook" not in kubectl("get nodes -o jsonpath={.items[*].metadata.annotations}")


def test_node_that_returns_broken_stays_cordoned_and_stops_the_run(undo):
    kubectl("drain w1 --ignore-daemonsets --force")
    kubectl("uncordon w1")
    use_up_addresses(undo, "w1")
    stopped = play("reboot", "--limit", "workers", reboot_force=True)
    assert (stopped.code, rebooted(stopped)) == (2, ["w1"])
    assert re.search(r"w1: probe pod: .*no IP addresses.*\[PodsNotStarting]", stopped.output)
    assert kubectl("get node w1 -o jsonpath={.spec.unschedulable}") == "true"
    assert "[OpenHook]" in lines(play("reboot", "--limit", "w2", reboot_force=True), "Error")
    host("w1").check_output("grep -rl leaked /var/lib/cni/networks | xargs rm")
    assert rebooted(succeed(play("reboot", "--limit", "workers"))) == []
    assert kubectl("get node w1 -o jsonpath={.spec.unschedulable}") == ""


def test_removal_has_hooks_and_waits_for_attached_volumes(undo, hooks, tmp_path):
    source = {"attacher": "example.com", "nodeName": "w2", "source": {"persistentVolumeName": "disk"}}
    create(undo, described("storage.k8s.io/v1/VolumeAttachment", "disk", **source))
    kubectl("""patch volumeattachment disk --subresource status -p '{"status": {"attached": true}}'""")
    eventually(lambda: not kubectl("get pods"), "the pods of other tests have ended")
    (tmp_path / "after_node-w2").write_text("exit 1")
    given = {"remove_node_name": "w2", "remove_node_drain_timeout_seconds": 25, **hooks}
    stopped = play("remove_node", **given)
    assert stopped.code == 2
    assert "attached volumes: found disk" in stopped.output
    kubectl("delete volumeattachment disk")
    succeed(play("remove_node", **given))
    assert calls(tmp_path) == ["remove_node:before_drain-w2", *["remove_node:after_node-w2"] * 2]
    assert "w2" not in kubectl("get nodes")
    succeed(play("site", "--limit", "w2"))

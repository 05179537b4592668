# SPDX-License-Identifier: GPL-3.0-or-later
"""A restore is killed, or a host loses its power, in each stage. The same command is repeated until it ends."""

import signal
from concurrent.futures import ThreadPoolExecutor

import pytest
from support import KUBECONFIG, answers, eventually, host, lab, succeed

pytestmark = pytest.mark.state("stacked")

MANIFESTS = "/etc/kubernetes/manifests"


def kill(cluster, command, play):
    run = cluster.run("recover", env={"KUBEADM_HA_KILL": play}, **command)
    assert run.code == -signal.SIGKILL, run.output


def cut_power(cluster, command, name, *signs):
    """When the host has passed these tests of the shell, one after the other."""
    script = "; ".join(f"until test {sign}; do sleep 0.02; done" for sign in signs)
    with ThreadPoolExecutor(1) as pool:
        running = pool.submit(cluster.run, "recover", env={"KUBEADM_HA_KILL": "Verify"}, **command)
        # The module stops at once, because the lab needs a moment to switch the host off.
        seen = host(name).run("timeout 400 sh -c %s", f"{script}; pkill -STOP 'python3|kubeadm'")
        lab("power-off", name)
        lab("power-on", name)
        run = running.result()
    assert seen.rc == 0 and run.code != 0, run.output
    assert "Repaired" not in run.output
    return run


def test_the_same_command_finishes_the_restore_after_each_interruption(stacked):
    command = stacked.confirmed(**stacked.snapshot(), recover_survivor="cp1")
    cut_power(stacked, command, "cp1", "-d /var/lib/etcd/kubeadm.ha-new/next/member")
    kill(stacked, command, "Stop the API servers")
    assert stacked.has("later")  # until here, the cluster works as before
    kill(stacked, command, "Save the present state")
    assert "[UnfinishedRestore]" in stacked.run("site").failures[0]
    cut_power(stacked, command, "cp1", f"! -e {MANIFESTS}/etcd.yaml")
    kill(stacked, command, "Build the first control plane")
    run = cut_power(stacked, command, "cp1", f"-e {MANIFESTS}/kube-scheduler.yaml")
    assert "Connect the workers" not in run.output
    kill(stacked, command, "Record that the restored cluster is the live one")
    eventually(answers, "the API answers")
    stacked.write("during-the-restore")
    kill(stacked, command, "Plan the rest of the restore")
    KUBECONFIG.unlink()  # as on a new controller
    cut_power(stacked, command, "cp2", "-e /etc/kubernetes/pki/apiserver.crt")
    assert KUBECONFIG.exists(), "kubectl works after a restore that has failed"
    succeed(stacked.run("recover", **command))
    assert stacked.has("during-the-restore")
    assert host("cp1").run("ls -d /var/backups/kubeadm.ha/recover.db /var/lib/etcd/kubeadm.ha-*").stdout == ""
    stacked.expect_working()

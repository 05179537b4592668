# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The codes of messages about the course of a run: its lease, its approval, its hosts and its commands."""

from __future__ import annotations

from ..kinds import Code

CODES = {
    "AnotherRun": Code(
        "Another run is writing the same file, is changing the encryption keys, or is changing a Helm release.",
        "Wait until it ends. If it was killed, it ends by itself.",
    ),
    "ChangesPending": Code(
        "The plan has steps, and `cluster_fail_on_drift` is on.",
        "Read the steps. Apply them, or change the inventory so that it describes the cluster.",
    ),
    "CommandFailed": Code("A program failed. The message has its output.", "Correct the cause, and run again."),
    "Confirmation": Code(
        "A reset, a restore, a takeover from kubespray, a CA rotation and self-hosting need the cluster's ID as "
        "confirmation. A change of the endpoint needs the new endpoint. The value is missing or wrong.",
        "Check the value in the message. Then set `reset_confirm`, `recover_confirm`, `take_over_confirm`, "
        "`certificates_rotate_ca`, `self_hosting_confirm` or `cluster_endpoint_confirm` to it.",
    ),
    "ControlPlaneLeftOut": Code(
        "`--limit` leaves out control planes that the run needs.",
        "Run without `--limit`, or include all control planes.",
    ),
    "ExportExists": Code(
        "`export_path` has other files, or an earlier [export](operations/export.md) that differs.",
        "Choose a new folder, or delete this one.",
    ),
    "HostLeftOut": Code("`--limit` leaves out hosts that this playbook needs.", "Run without `--limit`."),
    "KubectlFailed": Code(
        "A kubectl command failed. The message contains its output.",
        "Correct the cause. If a PodDisruptionBudget blocks a drain, add replicas or change the budget.",
    ),
    "LeaseExpired": Code(
        "The run could not renew its lease for 30 seconds, so another run would not wait for it.",
        "Start no other run. Check SSH to the control planes, and their free space.",
    ),
    "LoadBalancerLeftOut": Code(
        "`--limit` leaves out load balancers, which do not get the address of a new control plane.",
        "Run again for the load balancers.",
    ),
    "ModuleFailed": Code(
        "A module failed on the host. The message contains its output.",
        "Check that Ansible can run modules there as root.",
    ),
    "NeedsAttention": Code(
        "A run has [found errors, or has left some](operations/runs.md#success-and-failure). Or a job of AWX has "
        "listed certificates that expire soon.",
        "Do what the output advises.",
    ),
    "NoCluster": Code(
        "There is no cluster to recover.",
        "Run `site.yml` to create one. If you have lost a cluster, "
        "[restore a snapshot](operations/restore.md#after-a-total-loss) instead.",
    ),
    "NotRepaired": Code(
        "`recover.yml` has found [this problem](operations/recover.md#problems-and-their-repairs), and it is still "
        "there at the end of the run.",
        "Do what the message advises. After a diagnosis, add `-e recover_apply=true`.",
    ),
    "OperationRunning": Code(
        "Another run holds the [lease](operations/runs.md#one-run-at-a-time) of the cluster.",
        "Wait until that run has ended, or stop it. Then run the same command again.",
    ),
    "PlanNotApproved": Code(
        "The plan is not the one whose digest is in `cluster_approved_plan`.",
        "Read the plan again with `--check`, and [approve its digest](operations/runs.md#approve-a-plan).",
    ),
    "RequestFailed": Code(
        "An API server or etcd did not answer a request in the middle of a run, or rejected it.",
        "Run the same command again. If the error stays, run `health.yml`, and see the log of this server.",
    ),
    "Root": Code("The module does not run as root.", "Set `become: true`."),
    "StillAlive": Code("`recover_forget` has a node or member that is alive.", "Remove it with `remove_node.yml`."),
    "StillInCluster": Code(
        "The host belongs to a cluster that also runs on other hosts.",
        "Remove it with `remove_node.yml` first, or reset all hosts.",
    ),
    "TasksLeftOut": Code(
        "`--tags` leaves out tasks, but each step needs the steps before it.",
        "Run without `--tags`. To choose hosts, use `--limit`.",
    ),
    "TaskFailed": Code(
        "A task has failed for a reason that no check has foreseen. The message names the task, and quotes its error.",
        "Correct the cause, and run the same command again.",
    ),
    "UnfinishedReplacement": Code(
        "A run of [`replace.yml`](operations/replace.md) has not replaced all its hosts.",
        "Run the same command again.",
    ),
    "UnfinishedRun": Code(
        "A host has failed or has become unreachable during the run.",
        "See the first error of the run. Start the host, and run the same command again.",
    ),
    "Unreachable": Code(
        "A host does not answer over SSH.",
        "Start it, or put it into the group [`cluster_dead`](concepts.md#dead-hosts). If its address has "
        "changed, correct `ansible_host`. With sudo-rs and a password, [set "
        "`ansible_become_exe`](install.md#connect-with-ssh).",
    ),
    "UnsupportedStrategy": Code(
        "Ansible uses Mitogen, with which the lease and the probes do not work.",
        "Set `ANSIBLE_STRATEGY=linear` in the environment.",
    ),
}

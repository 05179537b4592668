# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The variables for the whole cluster, and for a run."""

from __future__ import annotations

from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm.values import Type

from ... import value_formats
from ..kinds import Variable

_NAME = Type("a name without spaces and quotes", lambda value: value.isprintable() and not {*value} & {*" '\""})
_SECONDS = Type("a whole number of seconds from 0", lambda value: value >= 0)
_JSON_FILE = Type("a path that ends with .json", lambda value: value.isprintable() and value.endswith(".json"))

CLUSTER = {
    "cluster_kubernetes_version": Variable(
        str,
        "The Kubernetes version, without a `v`. Only [`upgrade.yml`](operations/upgrade.md) changes it in a running "
        "cluster.",
        default_text="required",
        shared=True,
    ),
    "cluster_name": Variable(
        str,
        "The cluster's name in kubeadm's configuration (*fixed*) and in the kubeconfig.",
        default="kubernetes",
        form=_NAME,
        shared=True,
    ),
    "cluster_approved_plan": Variable(
        str,
        "The digest of the only [plan that the run may apply](operations/runs.md#approve-a-plan).",
        form=value_formats.DIGEST,
        shared=True,
    ),
    "cluster_result_file": Variable(
        str,
        "A file on the controller for [the result as JSON](reference/results.md#the-result-as-data). The run also "
        "writes it as Markdown, with the ending `.md`.",
        form=_JSON_FILE,
        shared=True,
    ),
    "cluster_fail_on_drift": Variable(
        bool,
        "Whether `plan.yml` and runs with `--check` fail if changes are pending.",
        default=False,
        shared=True,
    ),
    "cluster_hook_before_drain": Variable(
        str,
        "A task file that runs [before a node is drained](operations/applications.md#hooks). Can differ by host or "
        "group.",
    ),
    "cluster_hook_after_node": Variable(
        str, "A task file that runs after a node is back, or has left the cluster. Can differ by host or group."
    ),
    "cluster_hook_reinstall": Variable(
        str,
        "A task file with which [`replace.yml`](operations/replace.md) installs a new system on a host. Can differ by "
        "host or group.",
    ),
    "cluster_lease_wait_seconds": Variable(
        int,
        "How long a run [waits for another one](operations/runs.md#one-run-at-a-time).",
        default=1800,
        form=_SECONDS,
        shared=True,
    ),
}

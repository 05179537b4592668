# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The step ``lease``: whether a run waits for another one, gives up, or goes on. ``lease.py`` has the mechanism.

``playbooks/_shared/tasks/lease.yml`` repeats the step for each control plane. All runs ask them in the same order, so
two runs meet on the first one that answers.
"""

from __future__ import annotations

import time
from collections.abc import Mapping
from typing import Any

from ansible.utils.display import Display

from ansible_collections.kubeadm.ha.plugins.module_utils._common import lease_file
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import Problem

from .._input.variables import DEFAULTS
from . import lease, output, run_notes
from .action import refuse
from .current_run import Run

WAIT_VARIABLE = "cluster_lease_wait_seconds"


def take(run: Run, shell: lease_file.Shell, host: str = "") -> bool:
    """Take the lease on one control plane, and return whether the run needs it on no further one."""
    if not run.applies_plan:
        return True
    state, content = lease.take(shell, run.notes["lease"], _Waiting(run).should_wait)
    if state == lease_file.OTHER:
        _refuse_or_warn(run, holder=content)
    elif content.get("operation") == run.name:
        _note_approval(run, stored=content)
    lease.start_renewer(shell, run.notes["lease"], holds=state == lease_file.HELD, host=host)
    if state == lease.NO_ANSWER:
        return False
    # A run on workers alone stops at the first control plane that answers, so that its cost stays flat.
    return set(run.play_hosts) <= set(run.groups.get("workers", ()))


def _repairs_without_quorum(run: Run) -> bool:
    """Return whether the run ignores the lease of another run, so that a hanging one cannot block the repair."""
    return run.record.repairs and not run.has_quorum


class _Waiting:
    """Decides how long a run waits for the holder of the lease, and tells the user once about each holder."""

    def __init__(self, run: Run) -> None:
        seconds = run.setting(WAIT_VARIABLE)
        if seconds is None:
            seconds = DEFAULTS[WAIT_VARIABLE]
        self._run = run
        self._deadline = run.notes["began"] + seconds
        self._announced: set[Problem] = set()

    def should_wait(self, holder: Mapping[str, Any], holder_is_alive: bool) -> bool:
        """Wait until the deadline, and after it only until the holder proves to be alive or its lease expires."""
        # What a run has observed of the cluster would be out of date after the other run, so it has no time to wait.
        has_observed_cluster = "__operation_has_looked" in self._run.variables
        time_is_up = time.time() > self._deadline or has_observed_cluster
        if holder_is_alive and time_is_up:
            return False
        if _repairs_without_quorum(self._run):
            return False
        problem = lease_file.problem(holder, "This run waits for it.")
        if not time_is_up and problem not in self._announced:
            self._announced.add(problem)
            Display().display(str(problem))
        return True


def _refuse_or_warn(run: Run, holder: Mapping[str, Any]) -> None:
    """End the run because another one holds the lease. A repair without a quorum only warns, and goes on."""
    if _repairs_without_quorum(run):
        output.warn(lease_file.problem(holder, "Stop it. A repair without a quorum does not wait."))
    else:
        refuse([lease_file.problem(holder, "Wait until it has ended, or stop it. Then run the same command again.")])


def _note_approval(run: Run, stored: dict[str, Any]) -> None:
    """Note the approval that an interrupted run of the same operation has left on the host."""
    if stored["digest"] == run.approved_digest:
        run_notes.add(approved=True, stored=stored)
    else:
        run_notes.add(approved=True)

# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The step ``open``: begin the notes of an operation, and check its groups, its command line and its safeguards."""

from __future__ import annotations

import contextlib
import getpass
import os
import socket
import time

from ansible.utils.display import Display

from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import report, some

from .._input import lost_settings
from .._input.inventory import GROUPS, Inventory
from . import approval, lease, output, records, result, result_files, run_notes, safeguards
from .action import refuse
from .current_run import Run


def begin_notes(run: Run, *, is_open_step: bool) -> None:
    """Replace the shared notes with those of a new operation.

    If the step ``open`` was left out, a later step calls this. It keeps what the plan has noted until then.
    """
    follows_other_operation = "lease" in run.notes  # a playbook of the user can import several operations
    if follows_other_operation:
        lease.release(run.notes["lease"])
    new_lease = lease.new(run.name, _owner(run))
    if follows_other_operation or is_open_step:
        run_notes.clear()
    run_notes.add(operation=run.name, lease=new_lease, began=time.time(), status="refused")
    widened_by = run.record.widened_by
    run_notes.add(widened=bool(widened_by) and (widened_by not in run.variables or run.is_on(widened_by)))
    if is_open_step:
        run_notes.write(run_notes.DRAIN_ORDER)
        run_notes.empty(run_notes.WARNINGS)
    run.notes = run_notes.current()


def begin_result(run: Run) -> None:
    """Read what the user wants of the result. Write its files now, which shows that they can be written."""
    if given_path := run.setting(result_files.VARIABLE):
        path = os.path.abspath(os.path.expanduser(given_path))
        refuse(result_files.inside_inventory(path, run.variables["ansible_inventory_sources"]))
        run_notes.add(result_file=path)
        result.publish()
        refuse(result_files.foreign_page(path))
    run_notes.add(fails_on_drift=bool(run.setting(result.DRIFT_VARIABLE)))


def _owner(run: Run) -> str:
    """Return who has started the run and where, for the message of another run that waits for it."""
    user = f"user {os.getuid()}"
    with contextlib.suppress(KeyError, OSError):  # the user of a container can lack a name
        user = run.value("awx_user_name") or getpass.getuser()
    if job := run.value("awx_job_id"):
        return f"{user} in job {job}"
    return f"{user} on {socket.gethostname()}"


def check_input(run: Run) -> None:
    """Refuse a run that cannot begin with this inventory and command line, and print the warnings."""
    limit = run.play_hosts if "ansible_limit" in run.variables else None
    refuse(list(records.check(run.record, run.groups, limit, run.variables["ansible_run_tags"])))
    refuse(list(lost_settings.stray_words(str(run.variables.get(lost_settings.STRAY_WORDS, "")))))
    needs_cluster = bool(run.record.groups)
    if needs_cluster:
        _check_safeguards(run, limit)
        if dead := run.groups.get(records.DEAD):
            Display().display(f"Hosts in the group {records.DEAD}, which this run does not contact: {some(dead)}")
    else:
        refuse(list(lost_settings.removed(run.inventory.given_names)))
        if run.applies_plan:
            refuse(safeguards.errors(run.name, run.inventory))
    if run.record.names_misspelt:
        for line in report(run.inventory.misspelt(unknown=True)):
            output.show(line)


def _check_safeguards(run: Run, limit: list[str] | None) -> None:
    hosts = {host for group in GROUPS for host in run.groups.get(group, ())}
    hosts -= set(run.groups.get(records.DEAD, ()))
    if limit is not None:
        hosts &= set(limit)
    inventory = Inventory.of_run(sorted(hosts), run.variables, run.templar)
    refuse(list(lost_settings.removed(inventory.given_names)))
    errors = safeguards.errors(run.name, inventory) if run.changes_cluster else []
    if not run.check_mode:
        refuse(errors)
    # Check mode warns of what would stop the real run, except for the approval: the user has no digest yet.
    warnings = [problem for problem in errors if problem.subject != approval.VARIABLE]
    warnings += safeguards.warnings(run.name, inventory)
    for line in report(warnings):
        output.show(line)

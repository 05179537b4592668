# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The steps that a run has named so far. recover.yml makes a second plan, which can find more of them."""

from __future__ import annotations

from collections.abc import Iterable

from ansible.utils.display import Display

from . import approval, run_notes
from .approval import Change


def read() -> list[Change]:
    return [Change(**fields) for fields in run_notes.current().get("steps", ())]


def add(changes: Iterable[Change]) -> None:
    """Print the steps that the first plan could not foresee, and add them to the result of the run."""
    noted = read()
    known = {(step.subject, step.action) for step in noted}
    if further := [step for step in changes if (step.subject, step.action) not in known]:
        Display().display("\n".join(approval.lines(further)))
        run_notes.add(steps=[vars(step) for step in (*noted, *further)])

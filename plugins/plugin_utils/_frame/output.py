# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Print text for people, and keep its warnings for the result and for the end of the output."""

from __future__ import annotations

import re

from ansible.utils.display import Display

from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import Problem, without_secrets

from . import run_notes

_WARNING_LINE = re.compile(r"^ *Warning: (.+)$", re.MULTILINE)
_CODE = re.compile(r" \[([A-Z][^\s\]]*)]\.")


def show(text: str) -> None:
    """Print a text that can have warnings in the form of ``problems.report``."""
    Display().display(text)
    _note_warnings_in(text)


def show_last(text: str) -> None:
    """Print such a text after Ansible's recap if the callback can do that, or else at once."""
    if has_ending():
        run_notes.append(run_notes.ENDING, text)
        _note_warnings_in(text)
    else:
        show(text)


def has_ending() -> bool:
    """Return whether the callback ends the output with the texts of ``show_last``, the errors and the next command."""
    return (run_notes.folder() / run_notes.ENDING).exists()


def _note_warnings_in(text: str) -> None:
    for warning in _WARNING_LINE.findall(text):
        note_warning(warning)


def warn(warning: Problem | str) -> None:
    """Print a warning as Ansible prints its own."""
    Display().warning(str(warning))
    note_warning(str(warning))


def note_warning(text: str) -> None:
    """Keep a warning that was printed in another way."""
    run_notes.append(run_notes.WARNINGS, one_line(without_secrets(text)))


def one_line(text: str) -> str:
    return " ".join(text.split())


def warnings() -> list[str]:
    """Return the warnings of the present operation in their order, each of them once."""
    return list(dict.fromkeys(run_notes.lines(run_notes.WARNINGS)))


def code_of(message: str) -> str:
    """Return the code in a message, which is empty if it has none."""
    found = _CODE.search(message)
    return found[1] if found else ""

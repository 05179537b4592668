# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The file to which a module writes a snapshot."""

from __future__ import annotations

import os

from .._common.problems import Problem, Refusal


def check_free(dest: str, *, force: bool) -> None:
    """Refuse to replace a file that has any content, because it may be the only good backup."""
    if not force and os.path.isfile(dest) and os.path.getsize(dest):
        action = "Give each snapshot its own name, or set force to replace this file."
        raise Refusal([Problem("", dest, "a file", "a free name for the snapshot", action, "FileExists")])

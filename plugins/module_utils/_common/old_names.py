# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Names of earlier releases that still work: the warning, and return values. docs/compatibility.md lists them."""

from __future__ import annotations

from .problems import CLUSTER, Problem


def warning(subject: str, replacement: str) -> str:
    """Return the text of a warning. Ansible's own deprecations are off in ansible.cfg, and announce a removal."""
    action = "It still works. See docs/compatibility.md."
    return str(Problem(CLUSTER, subject, "a deprecated form", replacement, action, "OldName"))

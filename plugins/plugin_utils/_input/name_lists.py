# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Variables with several names of hosts. They are lists in a file, and text on the command line and in a survey."""

from __future__ import annotations

import re


def split(value: object) -> list[str]:
    """Return each name once, in the given order. Commas, spaces and line breaks separate the names in a text."""
    entries = value if isinstance(value, (list, tuple)) else [value]
    words = [word for entry in entries if entry is not None for word in re.findall(r"[^\s,]+", str(entry))]
    return list(dict.fromkeys(words))

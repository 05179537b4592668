# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Amounts that are valid for Kubernetes, but whose unit is a slip. For example, 300m of memory are 0.3 bytes."""

from __future__ import annotations

import re

EXPECTED = {
    "cpu": "cores, or thousandths of a core with the unit m",
    **dict.fromkeys(("memory", "storage", "ephemeral-storage"), "bytes with a unit such as Mi or Gi"),
}
"""By resource."""
_LEAST_BYTES, _MOST_CORES = 100_000, 99


def probably_meant(resource: str, amount: object) -> str | None:
    """Return the amount with the unit that fits the resource, or None if the amount is plausible."""
    match = re.fullmatch(r"([0-9]+(?:\.[0-9]+)?)(m|Mi?|Gi?)?", str(amount))
    if not match or resource not in EXPECTED or not float(match[1]):
        return None
    number, unit = match.groups()
    if resource == "cpu":
        is_slip = unit != "m" and (unit is not None or float(number) > _MOST_CORES)
        return f"{number}m" if is_slip else None
    is_slip = unit in ("m", None) and float(number) < _LEAST_BYTES
    return f"{number}Mi" if is_slip else None

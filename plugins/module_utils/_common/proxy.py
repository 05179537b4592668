# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Environment variables for programs that use the site's proxy, and for those that must not use any."""

from __future__ import annotations

import os
import re
from collections.abc import Mapping
from typing import Any


def environment(proxy: Mapping[str, Any], *direct: str) -> dict[str, str]:
    """For programs that download from the internet. Empty without a proxy.

    Args:
        proxy: ``http`` and ``https``, the addresses of the proxy, and ``no_proxy``, the exceptions as a list or as
            one text with commas.
        direct: hosts and subnets that are never reached through the proxy; several can be in one text, with commas.
    """
    found = {f"{name}_proxy": str(proxy[name]) for name in ("http", "https") if proxy.get(name)}
    if not found:
        return {}
    exceptions, given = ["localhost", "127.0.0.1", "::1"], proxy.get("no_proxy") or ()
    for text in (*direct, *([given] if isinstance(given, str) else given)):
        exceptions += [re.sub(r"^\[(.*)]$", r"\1", part.strip()) for part in str(text).split(",") if part.strip()]
    found["no_proxy"] = ",".join(dict.fromkeys(exceptions))
    # Some programs read only the lower case names, others only the upper case ones.
    return found | {name.upper(): value for name, value in found.items()}


def without_proxy() -> dict[str, str]:
    """For programs that reach the cluster. kubeadm also copies such variables into the pods of the control plane."""
    return {name: "" for name in os.environ if name.lower().endswith("_proxy")}

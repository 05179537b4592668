# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read the state of the pools on a control plane. No function returns a secret."""

from __future__ import annotations

import os
import subprocess
from collections.abc import Iterable
from typing import Any

from .._common import constants, names
from .._common.https_json import Document, RequestFailed
from .._kubernetes import records
from .._kubernetes.client import KubeApi
from .._system import commands


def observe(api: KubeApi) -> dict[str, Any]:
    """Return the ``record``, the ``tokens``, the objects that are ``differing``, and whether the ``approver`` runs.

    Raises:
        RequestFailed: the API server does not answer.
    """
    from .._kubernetes import pool_rules, pools  # most clusters have no pools

    record = records.read(api, pools.RECORD)
    return {
        "record": record,
        "tokens": pools.tokens(api),
        "differing": pool_rules.differing(api, record) if record else [],
        "approver": _approver_runs(),
    }


def _approver_runs() -> bool:
    try:
        state = commands.output("systemctl", "show", "--value", "--property=SubState", constants.POOL_APPROVER)
    except (OSError, subprocess.SubprocessError):
        return False
    return state.strip() == "running"


def if_used(api: KubeApi, nodes: Iterable[Document]) -> dict[str, Any]:
    """Return the same, or only an ``error``, under the key ``pools``. Without any sign of pools, ask nothing."""
    is_used = os.path.exists(constants.POOL_APPROVER_UNIT) or any(names.pool_of(node["metadata"]) for node in nodes)
    try:
        return {"pools": observe(api)} if is_used else {}
    except RequestFailed as error:  # such as Secrets that cannot be decrypted, which must not stop a repair
        return {"pools": {"error": str(error)}}

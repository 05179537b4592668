# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Collect the return value ``health`` of ``node_info``, which the health report and rolling operations need.

The code that only control planes need is imported where it is used, so that other hosts do not compile it.
"""

from __future__ import annotations

import contextlib
from collections.abc import Callable, Mapping
from concurrent.futures import Executor
from typing import Any

from .._common import versions
from .._common.https_json import RequestFailed
from .._kubernetes import client as kube_api
from . import host


class Inspection:
    """It begins in the background, so that the timeouts of a faulty host do not add to those of other facts."""

    def __init__(self, pool: Executor, run: Callable[..., Any], version: versions.Version, timeout: float) -> None:
        self._pool = pool
        self._version = version
        self._timeout = timeout
        self._host = pool.submit(host.observe, run, version, timeout)

    def finish(self, api_state: Mapping[str, Any] | None, patches: Mapping[str, Any]) -> dict[str, Any]:
        """Return the state of this host, and that of the cluster if the host's API server answers.

        Args:
            api_state: the return value ``api`` of ``node_info``.
            patches: the inventory's patches, which are no changes by hand.
        """
        if not api_state or not api_state["answers"]:
            return {"cluster": None, "error": "", "host": self._host.result()}
        from . import rewrites

        by_hand = self._pool.submit(rewrites.describe, kube_api.local_admin(self._timeout), patches)
        health = {**self._cluster(api_state), "host": self._host.result()}
        with contextlib.suppress(RequestFailed):  # the state of the cluster has this error, too
            health["host"]["by_hand"] = by_hand.result()
        return health

    def _cluster(self, api_state: Mapping[str, Any]) -> dict[str, Any]:
        from . import cluster

        present = [versions.find(text) for text in api_state["versions"]["control_planes"].values()]
        is_older = any(version and version.minor < self._version.minor for version in present)
        try:
            state = cluster.observe(kube_api.local_admin(self._timeout), before_upgrade=is_older)
        except RequestFailed as error:
            return {"cluster": None, "error": str(error)}
        return {"cluster": state, "error": ""}

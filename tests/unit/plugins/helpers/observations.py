# SPDX-License-Identifier: GPL-3.0-or-later
"""Results of node_info for tests that name only the values that matter to them."""

from __future__ import annotations

import dataclasses

from ansible_collections.kubeadm.ha.plugins.plugin_utils._state.observation import EtcdLook, Observation


def complete(result):
    """The result with None, which stands for the default, in place of each missing value."""
    own, of_etcd = (dict.fromkeys(one.name for one in dataclasses.fields(kind)) for kind in (Observation, EtcdLook))
    api = {**own, "finished_phases": (), "emptied": None, "error": None, "forbids": None}
    files = {**of_etcd, **(result.get("etcd_files") or {})}
    return {
        **own,
        **result,
        "api": result["api"] and api | result["api"],
        "etcd": result["etcd"] and of_etcd | result["etcd"],
        "etcd_files": files,
    }


def observation(result):
    return Observation.from_result(complete(result))

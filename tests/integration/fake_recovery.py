# SPDX-License-Identifier: GPL-3.0-or-later
"""The actions of recover.yml that need a cluster, for test_recover.py, which installs this file under their names.

Variables: ``fake_restores`` is the host that restores etcd, ``fake_saves`` the one that takes a snapshot of it, and
``fake_fails`` the action that fails.
"""

from __future__ import annotations

import time
from pathlib import Path
from typing import Any

from ansible.plugins.action import ActionBase  # type: ignore[import-untyped]

from ansible_collections.kubeadm.ha.plugins.module_utils._common import versions
from ansible_collections.kubeadm.ha.plugins.plugin_utils._input.inventory import Inventory
from ansible_collections.kubeadm.ha.plugins.plugin_utils._input.wanted import Wanted
from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations.recover import diagnosis, recover
from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations.recover.plan import plan
from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations.recover.request import Request
from ansible_collections.kubeadm.ha.plugins.plugin_utils._state.observation import Observation


def _plan(options: dict[str, Any], inventory: Inventory, variables: dict[str, Any]) -> dict[str, Any]:
    wanted = Wanted(versions.parse("1.36.2"), "192.0.2.10:6443", frozenset(options["control_plane"]))
    seen = {host: Observation(host, "192.0.2.11") for host in wanted.control_plane}
    restores, saves = variables.get("fake_restores"), variables.get("fake_saves")
    actions = [recover.Action(recover.RESTORE, restores, "", restores)] if restores else []
    actions += [recover.Action(recover.SNAPSHOT, saves, saves, saves)] if saves else []
    ask = recover.Ask(snapshot=options["snapshot"], private_key=bool(options["sources"]["private_key"]))
    made = recover.Recovery(actions=actions, restores=restores, etcd_host=saves)
    diagnosis.diagnose = lambda *_given: diagnosis.Diagnosis(made)  # each task has a process of its own
    public_key = variables.get("snapshot_public_key", "")
    planned = plan(Request(inventory, wanted, seen, ask, apply=options["apply"], public_key=public_key))
    return {**planned.values, "groups": planned.groups}


class ActionModule(ActionBase):  # type: ignore[misc]
    def run(self, tmp: str | None = None, task_vars: dict[str, Any] | None = None) -> dict[str, Any]:
        variables, options = task_vars or {}, self._task.args
        name = self._task.action.rpartition(".")[2] + ("_check" if self._task.check_mode else "")
        if name == variables.get("fake_fails"):
            return {"failed": True, "msg": f"{name} has failed"}
        if name == "inventory_check":
            return {"checked_at": time.time(), "network_objects": []}
        if name == "recover_plan":
            return _plan(options, Inventory(options, variables, self._templar), variables)
        if name in ("cluster_snapshot", "etcd_snapshot"):
            return {"path": options["dest"]}
        if name == "open_snapshot":
            Path(options["dest"]).write_text(f"decrypted {options['src']}")
        if name == "etcd_restore" and options["source"] == recover.FROM_SNAPSHOT:
            return {"restored": Path(options["snapshot"]).read_text()}
        return {}

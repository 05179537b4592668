# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The running pods of this node, as its container runtime knows them."""

from __future__ import annotations

import json
from typing import NamedTuple

from ansible.module_utils.basic import AnsibleModule

from .._common.changes import ChangeFailed
from .._runtime import container_runtimes
from .._system.commands import output_of
from . import programs


class Sandbox(NamedTuple):
    """The sandbox of a pod. ``pod`` is the pod's namespace and name."""

    id: str
    pod: str
    pod_uid: str
    address: str


class Sandboxes:
    """The sandboxes of this node. Each method raises ``ChangeFailed`` if crictl fails."""

    def __init__(self, module: AnsibleModule, cri_socket: str | None) -> None:
        self._module = module
        self._command = [programs.find("crictl") or "crictl", "--timeout=60s"]
        if cri_socket:
            self._command.append(f"--runtime-endpoint=unix://{container_runtimes.socket_path(cri_socket)}")

    def with_address(self) -> list[Sandbox]:
        sandboxes = []
        for sandbox_id in self._running():
            try:
                status = json.loads(self._crictl("inspectp", sandbox_id))["status"]
            except ChangeFailed:
                if sandbox_id in self._running():
                    raise
                continue
            if address := (status.get("network") or {}).get("ip"):
                pod = status["metadata"]
                sandboxes.append(Sandbox(sandbox_id, f"{pod['namespace']}/{pod['name']}", pod["uid"], address))
        return sandboxes

    def stop(self, sandbox: Sandbox, grace_seconds: int) -> None:
        """Stop a sandbox. The kubelet then starts the pod again in a new one, as its restart policy says."""
        # The end of a sandbox would kill its containers at once.
        if containers := self._crictl("ps", "--quiet", f"--pod={sandbox.id}").split():
            self._crictl("stop", f"--timeout={grace_seconds}", *containers)
        self._crictl("stopp", sandbox.id)

    def _running(self) -> list[str]:
        return self._crictl("pods", "--quiet", "--state=ready").split()

    def _crictl(self, *arguments: str) -> str:
        return output_of(self._module.run_command, *self._command, *arguments)

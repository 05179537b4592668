# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The bridge of the network ``bridge``, and the pods that are connected to it."""

from __future__ import annotations

import ipaddress
import json
import os

from ansible.module_utils.basic import AnsibleModule

from .._common import constants, wait
from .._common.files import read_text
from .._common.problems import Problem, Refusal
from .._node.sandboxes import Sandbox, Sandboxes
from .._system.commands import output_of
from . import machine

NAME = "cni0"

_CODE = "StalePodRange"
_CONFIGURATION = f"{constants.CNI_CONFIGURATIONS}/{constants.BRIDGE_CONFIGURATION}"
_SERVICE = "bridge-network.service"
_SERVICE_SECONDS = 20.0
_GRACE_SECONDS = 30


class PodBridge:
    """The bridge on this host. Each method raises ``ChangeFailed`` if a command fails."""

    def __init__(self, module: AnsibleModule, cri_socket: str | None) -> None:
        self._module = module
        self._sandboxes = Sandboxes(module, cri_socket)

    def ranges(self) -> list[str]:
        if not os.path.exists(f"/sys/class/net/{NAME}"):
            return []
        return machine.bridge_subnets(json.loads(self._run("ip", "-json", "address", "show", NAME)))

    def sandboxes(self) -> list[Sandbox]:
        """Return the running sandboxes that have an address of the bridge."""
        ranges = [ipaddress.ip_network(text) for text in self.ranges()]
        return [
            sandbox
            for sandbox in self._sandboxes.with_address()
            if any(ipaddress.ip_address(sandbox.address) in pod_range for pod_range in ranges)
        ]

    def replace(self, pod_range: str) -> list[Sandbox]:
        """Stop the sandboxes on the bridge, delete the bridge, and return the stopped sandboxes.

        The bridge goes last, so that the next run finds an interrupted repair.
        """
        self._wait_for_configuration(pod_range)
        sandboxes = self.sandboxes()
        for sandbox in sandboxes:
            self._sandboxes.stop(sandbox, _GRACE_SECONDS)
        self._run("ip", "link", "delete", NAME)
        return sandboxes

    def _wait_for_configuration(self, pod_range: str) -> None:
        """Wait for the new CNI configuration, so that the stopped pods get no address of the former range again."""
        self._run("systemctl", "start", _SERVICE)
        if not wait.until(lambda: f'"subnet": "{pod_range}"' in (read_text(_CONFIGURATION) or ""), _SERVICE_SECONDS):
            action = f"No pod was stopped. Check the node's podCIDR, and see `journalctl --unit {_SERVICE}`."
            raise Refusal([Problem("", _CONFIGURATION, "another range", pod_range, action, _CODE)])

    def _run(self, *argv: str) -> str:
        return output_of(self._module.run_command, *argv)

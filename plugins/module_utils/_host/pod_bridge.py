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
from . import container_runtimes, machine, programs

NAME = "cni0"

_CODE = "StalePodRange"
_CONFIGURATION = f"{constants.CNI_CONFIGURATIONS}/{constants.BRIDGE_CONFIGURATION}"
_SERVICE = "bridge-network.service"
_SERVICE_SECONDS = 20.0
_GRACE_SECONDS = 30


class PodBridge:
    """Each method raises ``Refusal`` if a command fails."""

    def __init__(self, module: AnsibleModule, cri_socket: str | None) -> None:
        self._module = module
        self._crictl = [programs.find("crictl") or "crictl", "--timeout=60s"]
        if cri_socket:
            self._crictl.append(f"--runtime-endpoint=unix://{container_runtimes.socket_path(cri_socket)}")

    def ranges(self) -> list[str]:
        if not os.path.exists(f"/sys/class/net/{NAME}"):
            return []
        return machine.bridge_subnets(json.loads(self._run("ip", "-json", "address", "show", NAME)))

    def pods(self) -> dict[str, str]:
        """Return the names of the running pods with an address of the bridge, by the ID of their sandbox."""
        ranges = [ipaddress.ip_network(text) for text in self.ranges()]
        pods = {}
        for sandbox in self._run(*self._crictl, "pods", "--quiet", "--state=ready").split():
            status = json.loads(self._run(*self._crictl, "inspectp", sandbox))["status"]
            address = (status.get("network") or {}).get("ip")
            if address and any(ipaddress.ip_address(address) in pod_range for pod_range in ranges):
                pods[sandbox] = "{namespace}/{name}".format(**status["metadata"])
        return pods

    def replace(self, pod_range: str) -> list[str]:
        """Return the stopped pods. The bridge goes last, so that the next run finds an interrupted repair."""
        self._wait_for_configuration(pod_range)
        pods = self.pods()
        for sandbox in pods:
            # The end of a sandbox would kill its containers at once.
            if containers := self._run(*self._crictl, "ps", "--quiet", f"--pod={sandbox}").split():
                self._run(*self._crictl, "stop", f"--timeout={_GRACE_SECONDS}", *containers)
            self._run(*self._crictl, "stopp", sandbox)
        self._run("ip", "link", "delete", NAME)
        return list(pods.values())

    def _wait_for_configuration(self, pod_range: str) -> None:
        """With the former one, the stopped pods would get addresses of the former range again."""
        self._run("systemctl", "start", _SERVICE)
        if not wait.until(lambda: f'"subnet": "{pod_range}"' in (read_text(_CONFIGURATION) or ""), _SERVICE_SECONDS):
            action = f"No pod was stopped. Check the node's podCIDR, and see `journalctl --unit {_SERVICE}`."
            raise Refusal([Problem("", _CONFIGURATION, "another range", pod_range, action, _CODE)])

    def _run(self, *argv: str) -> str:
        code, output, error = self._module.run_command(list(argv))
        if code != 0:
            found, action = f"an error ({error.strip()})", "Run again, or reboot this host."
            raise Refusal([Problem("", " ".join(argv), found, "success", action, _CODE)])
        return str(output)

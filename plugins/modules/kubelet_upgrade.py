#!/usr/bin/python
# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: kubelet_upgrade
short_description: Restart the kubelet with the version that is installed
version_added: 1.0.0
description:
  - Writes the kubelet's configuration with C(kubeadm upgrade node phase kubelet-config), and restarts the kubelet.
    Before the restart, it removes flags that the new version lacks from C(/var/lib/kubelet/kubeadm-flags.env).
  - Waits until the node is Ready with the new version. Does nothing if it already has this version.
  - A new kubelet can restart all static pods. So on a control plane, the module holds the collection's lock in etcd,
    checks that the cluster can spare the member and the API server, and hands over leadership and the virtual IP.
    For a new minor version, it stops these pods in order first, if the cluster can do without them for a long time.
  - Also restarts the node's own proxy, if its configuration has changed since its start.
  - Drain the node first. M(kubeadm.ha.node_drain) does.
author:
  - The kubeadm.ha developers (@kubeadm-ha)
extends_documentation_fragment:
  - kubeadm.ha._attributes
  - kubeadm.ha._attributes.actor
options:
  version:
    description: The Kubernetes version of the kubeadm and the kubelet on this host.
    type: str
    required: true
  endpoint:
    description: The control plane endpoint, C(host:port).
    type: str
    required: true
  restart:
    description:
      - With V(false), the module only writes the configuration and the flags. This needs only the new kubeadm.
      - Do this before you install the new kubelet. Otherwise, a reboot starts it with the old configuration.
      - In check mode, the module then reports a change whenever the node has another version.
    type: bool
    default: true
  defaults:
    description:
      - Reservations and times for a shutdown that the kubelet gets with its new version. They become a patch.
    type: dict
    version_added: 2.0.0
  timeout_seconds:
    description: How long to wait until the node is Ready.
    type: int
    default: 180
seealso:
  - module: kubeadm.ha.kubeadm_upgrade
"""

EXAMPLES = r"""
- name: Run the kubelet that was installed
  kubeadm.ha.kubelet_upgrade:
    version: 1.36.2
    endpoint: 192.0.2.10:6443
"""

RETURN = r"""
before:
  description: The kubelet's version before, as the node reported it.
  returned: success
  type: str
  sample: v1.35.6
"""

from typing import Any

from ansible.module_utils.basic import AnsibleModule

from ansible_collections.kubeadm.ha.plugins.module_utils._common import constants, versions, wait
from ansible_collections.kubeadm.ha.plugins.module_utils._common.changes import difference
from ansible_collections.kubeadm.ha.plugins.module_utils._common.files import read_text, write_atomic
from ansible_collections.kubeadm.ha.plugins.module_utils._common.https_json import RequestFailed
from ansible_collections.kubeadm.ha.plugins.module_utils._common.outcome import reported
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import Problem, Refusal
from ansible_collections.kubeadm.ha.plugins.module_utils._control_plane import guarded, pod_restart, upgrade_command
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm import kubelet_flags, patches
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm.command import Kubeadm, alone
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm.retired import KUBELET_FLAGS
from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes import client as kube_api
from ansible_collections.kubeadm.ha.plugins.module_utils._load_balancer import local_proxy
from ansible_collections.kubeadm.ha.plugins.module_utils._node import own_node
from ansible_collections.kubeadm.ha.plugins.module_utils._node.programs import FLAGS_FILE
from ansible_collections.kubeadm.ha.plugins.module_utils._security import node as security
from ansible_collections.kubeadm.ha.plugins.module_utils._system import logind, systemd


def without_removed(flags: str, version: versions.Version) -> str:
    """The text of ``kubeadm-flags.env`` without flags that this version of the kubelet refuses."""
    return kubelet_flags.without(flags, [name for name, minor in KUBELET_FLAGS.items() if minor <= version.minor])


class Upgrade:
    """The kubelet of one node on its way to a version."""

    def __init__(self, module: AnsibleModule, lock: int | None) -> None:
        self._module, self._lock = module, lock
        self._version = versions.parse(module.params["version"])
        self._seconds = module.params["timeout_seconds"]
        self._name = own_node.identity() or ""
        self._api = kube_api.kubelet_api(module.params["endpoint"])

    def run(self) -> dict[str, Any]:
        """Restart the kubelet if the node has another version, and return what to report.

        Raises:
            KubeadmFailed: kubeadm does not write the configuration.
            Refusal: the kubelet does not restart, or the node is not Ready in time.
            RequestFailed: the API server does not answer.
        """
        before = self._node()["kubelet"] or ""
        if before == f"v{self._version}":
            # An interrupted run may have restarted it just now.
            waits = self._module.params["restart"] and not self._module.check_mode
            if waits and not wait.until(self._works, self._seconds):
                raise Refusal(self._problems())
            return {"changed": False, "before": before}
        if not self._module.check_mode:
            diffs = self._configure()
            if not self._module.params["restart"]:
                return {"changed": bool(diffs), "before": before, "diff": diffs}
            self._restart(is_new_minor=not before.startswith(f"v1.{self._version.minor}."))
        diff = difference(f"kubelet of {self._name}", before, f"v{self._version}")
        return {"changed": True, "before": before, "diff": diff}

    def _node(self) -> dict[str, Any]:
        return kube_api.describe_node(self._api.get(f"/api/v1/nodes/{self._name}"))

    def _configure(self) -> list[dict[str, str]]:
        """Write the configuration and the flags. The diffs only name the files, which can contain passwords."""
        before = {path: read_text(path) for path in (constants.KUBELET_CONFIGURATION, FLAGS_FILE)}
        defaults = self._module.params["defaults"]
        for change in () if defaults is None else [*logind.changes(), *patches.default_changes(defaults)]:
            change.apply()
        option = upgrade_command.kubelet_patches(self._version)
        Kubeadm(self._module, self._lock).run(["upgrade", "node", "phase", "kubelet-config", *option])
        flags = read_text(FLAGS_FILE) or ""
        wanted = without_removed(flags, self._version)
        if wanted != flags:
            write_atomic(FLAGS_FILE, wanted.encode(), 0o644)
        changed = [path for path, text in before.items() if read_text(path) != text]
        return [difference(path, "", f"written for v{self._version}") for path in changed]

    def _restart(self, *, is_new_minor: bool) -> None:
        if security.BENCHMARK in (parts := security.recorded()):  # kubeadm and packages have replaced files
            for change in security.permissions(parts, self._module.run_command):
                change.apply()
        self._module.run_command(["systemctl", "daemon-reload"])  # packages may have brought another unit
        if local_proxy.installed():
            proxy = systemd.Service(self._module, f"{local_proxy.PROXY}.service")
            proxy.reads([local_proxy.CONFIGURATION])
            proxy.settle()
        run = self._module.run_command
        with pod_restart.turn_of_all_pods(self._name, run, self._seconds, is_new_minor=is_new_minor):
            guarded.kubelet(self._name, run, self._seconds, self._api, works=self._works, problems=self._problems)

    def _works(self) -> bool:
        node = self._node()
        return node["ready"] and node["kubelet"] == f"v{self._version}"

    def _problems(self) -> list[Problem]:
        try:
            node = self._node()
        except RequestFailed as error:
            node = {"kubelet": f"no answer ({error})", "ready": False}
        ready = "Ready" if node["ready"] else "not Ready"
        problem = Problem(
            host=self._name,
            subject="kubelet",
            found=f"{node['kubelet']}, {ready}, after {self._seconds} s",
            expected=f"v{self._version}, Ready, with a renewed Lease",
            action="See its journal (journalctl -u kubelet). After you have corrected the cause, run the same command "
            "again. It continues with this host.",
            code="KubeletUpgrade",
        )
        return [problem]


def main() -> None:
    module = AnsibleModule(
        argument_spec={
            "version": {"type": "str", "required": True},
            "endpoint": {"type": "str", "required": True},
            "restart": {"type": "bool", "default": True},
            "defaults": {"type": "dict"},
            "timeout_seconds": {"type": "int", "default": 180},
        },
        supports_check_mode=True,
    )
    with reported(module), alone(module.check_mode) as lock:
        result = Upgrade(module, lock).run()
    module.exit_json(**result)


if __name__ == "__main__":
    main()

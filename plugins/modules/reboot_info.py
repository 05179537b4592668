#!/usr/bin/python
# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: reboot_info
short_description: Find out whether a host needs a reboot
version_added: 1.0.0
description:
  - Looks for C(/run/reboot-required), asks C(needs-restarting -r) on Red Hat, and compares the running kernel and
    systemd with the installed ones. A kernel counts if it was installed since the boot.
  - Can also list the packages that have updates. Packages on hold, of Kubernetes, of CRI-O and of Docker are not in
    this list. Nor is another major version of containerd, of which the module warns.
author:
  - The kubeadm.ha developers (@kubeadm-ha)
extends_documentation_fragment:
  - kubeadm.ha._attributes
  - kubeadm.ha._attributes.reader
options:
  updates:
    description:
      - Whether to look for updates of packages. This fetches the lists of packages first.
      - In check mode, apt fetches them into a temporary folder.
    type: bool
    default: false
  security_updates:
    description:
      - Whether to look for the updates of packages that lack a security fix. O(updates) includes them.
      - The module fails if no repository of the host tells which updates these are.
    type: bool
    default: false
    version_added: 2.0.0
  timeout_seconds:
    description: How long to wait for other processes that use apt.
    type: int
    default: 300
seealso:
  - module: ansible.builtin.reboot
"""

EXAMPLES = r"""
- name: Find out whether the host needs a reboot
  kubeadm.ha.reboot_info:
  register: found
"""

RETURN = r"""
reasons:
  description: Why the host needs a reboot. Empty if it needs none.
  returned: success
  type: list
  elements: str
  sample: [/run/reboot-required (linux-image-6.1.0-42-amd64)]
updates:
  description: Packages that have updates. Empty without O(updates) and O(security_updates).
  returned: success
  type: list
  elements: str
  sample: [libssl3, tzdata]
updates_with_reboot:
  description: Those of the updates that need a reboot, such as a kernel, or a library of a running service.
  returned: success
  type: list
  elements: str
  sample: [libssl3]
  version_added: 2.0.0
"""

import os
import tempfile
from dataclasses import replace

from ansible.module_utils.basic import AnsibleModule

from ansible_collections.kubeadm.ha.plugins.module_utils._common.changes import ChangeFailed
from ansible_collections.kubeadm.ha.plugins.module_utils._common.outcome import reported
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import Problem, Refusal
from ansible_collections.kubeadm.ha.plugins.module_utils._node import reboot
from ansible_collections.kubeadm.ha.plugins.module_utils._packages import apt, errors, sources
from ansible_collections.kubeadm.ha.plugins.module_utils._packages.updates import for_security, needing_reboot
from ansible_collections.kubeadm.ha.plugins.module_utils._runtime import runtime_releases
from ansible_collections.kubeadm.ha.plugins.module_utils._runtime.container_runtimes import CONTAINERD
from ansible_collections.kubeadm.ha.plugins.module_utils._system import platforms


def updates(module: AnsibleModule, scratch: str) -> list[str]:
    """The packages of this host that have updates. ``scratch`` is an empty folder.

    Raises:
        ChangeFailed: the host has neither apt nor dnf.
        Refusal: the lists of packages cannot be fetched or read.
    """
    manager = platforms.package_manager()
    options = apt.with_copied_lists(scratch) if manager == "apt" and module.check_mode else []
    if manager == "apt":
        try:
            apt.run(module, ["apt-get", "update", *options], module.params["timeout_seconds"])
        except ChangeFailed as failure:
            raise Refusal([errors.explain("apt-get update", str(failure), sources.read())]) from failure
        command = ["apt-get", "--simulate", "--with-new-pkgs", "upgrade", *options]
        expected, parse = (0,), reboot.updates_of_apt
    elif manager == "dnf":
        command, expected, parse = ["dnf", "--quiet", "check-update"], (0, 100), reboot.updates_of_dnf
    else:
        raise ChangeFailed(
            f"package manager: found {manager}, expected apt or dnf [MissingProgram]. Update the host yourself."
        )
    code, output, error = module.run_command(command, environ_update=apt.ENVIRONMENT)
    if code not in expected:
        problem = errors.explain(" ".join(command[:4]), error or f"exit code {code}", sources.read())
        raise Refusal([replace(problem, code="CommandFailed")])  # the released code of this error
    found = parse(output)
    if not module.params["updates"]:
        lacking = for_security(found, manager, module.run_command, options)
        found = {name: version for name, version in found.items() if name in lacking}
    # The service of a host with upstream's archive does not run the package's program.
    running = "" if runtime_releases.selected() else runtime_releases.running().get(CONTAINERD, "")
    for name, release in reboot.major_upgrades(found, running).items():
        del found[name]
        action = "This run leaves it out. Set cluster_container_runtime_version, and run upgrade.yml."
        offered, expected = f"an update to {release}", f"the same major version as {running}"
        module.warn(str(Problem("this host", name, offered, expected, action, "ContainerRuntimeVersion")))
    return [*found, *reboot.unconfigured(output)]


def main() -> None:
    module = AnsibleModule(
        argument_spec={
            "updates": {"type": "bool", "default": False},
            "security_updates": {"type": "bool", "default": False},
            "timeout_seconds": {"type": "int", "default": 300},
        },
        supports_check_mode=True,
    )
    # The lists of apt can be too large for a /tmp in memory.
    with reported(module), tempfile.TemporaryDirectory(dir="/var/tmp") as scratch:
        os.chmod(scratch, 0o755)  # apt downloads as a user of its own
        found = updates(module, scratch) if module.params["updates"] or module.params["security_updates"] else []
        with_reboot = needing_reboot(found, platforms.package_manager(), module.run_command)
    reasons = reboot.reasons(module.run_command)
    module.exit_json(changed=False, reasons=reasons, updates=found, updates_with_reboot=with_reboot)


if __name__ == "__main__":
    main()

#!/usr/bin/python
# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: interrupted_packages
short_description: Complete an interrupted installation of packages
version_added: 0.1.0
description:
  - If a host loses power during an installation, apt does not work until dpkg has configured the unpacked packages. The
    module runs dpkg for this. It keeps changed configuration files.
  - If dpkg is still running, the module waits for it. On a host without dpkg, it does nothing.
author:
  - The kubeadm.ha developers (@kubeadm-ha)
extends_documentation_fragment:
  - kubeadm.ha._attributes
  - kubeadm.ha._attributes.actor
options:
  timeout_seconds:
    description: How long to wait for other processes that use apt or dpkg.
    type: int
    default: 300
"""

EXAMPLES = r"""
- name: Complete an interrupted installation
  kubeadm.ha.interrupted_packages:
"""

RETURN = r""" # """

from ansible.module_utils.basic import AnsibleModule

from ansible_collections.kubeadm.ha.plugins.module_utils._common.changes import ChangeFailed, difference
from ansible_collections.kubeadm.ha.plugins.module_utils._common.outcome import fail
from ansible_collections.kubeadm.ha.plugins.module_utils._packages import apt


def main() -> None:
    module = AnsibleModule(
        argument_spec={"timeout_seconds": {"type": "int", "default": 300}},
        supports_check_mode=True,
    )
    if not apt.interrupted():
        module.exit_json(changed=False)
    try:
        if not module.check_mode:
            apt.run(module, [*apt.CONFIGURE], module.params["timeout_seconds"])
    except ChangeFailed as error:
        fail(
            module,
            "dpkg: found an interrupted installation, expected a complete one [InterruptedPackages]. Correct the "
            f"cause in the output of `dpkg --configure -a`:\n{error}",
        )
    module.exit_json(changed=True, diff=[difference(apt.NOTES, "interrupted", "done")])


if __name__ == "__main__":
    main()

#!/usr/bin/python
# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: pool_identity
short_description: Remove what the machines of an image must not share
version_added: 2.0.0
description:
  - Internal. It can change in any release.
  - Removes the state and the logs of cloud-init, the machine ID, the random seed, and the host keys of SSH. The host
    accepts no new SSH connection afterwards. At the next boot, systemd and cloud-init create them again.
author:
  - The kubeadm.ha developers (@kubeadm-ha)
extends_documentation_fragment:
  - kubeadm.ha._attributes
  - kubeadm.ha._attributes.actor
"""

EXAMPLES = r"""
- name: Remove the identity of the machine
  kubeadm.ha.internal.pool_identity:
"""

RETURN = r"""
removed:
  description: The files and folders that had an identity.
  returned: success
  type: list
  elements: str
"""

import glob
import os

from ansible.module_utils.basic import AnsibleModule

from ansible_collections.kubeadm.ha.plugins.module_utils._common.files import read_text
from ansible_collections.kubeadm.ha.plugins.module_utils._common.outcome import reported
from ansible_collections.kubeadm.ha.plugins.module_utils._system import commands

MACHINE_ID = "/etc/machine-id"
CLOUD_INSTANCES = "/var/lib/cloud/instances/*"
# The host keys come last, because no run can reach the host without them.
FILES = (
    "/var/lib/dbus/machine-id",
    "/var/lib/systemd/random-seed",
    "/var/lib/systemd/credential.secret",
    "/var/lib/dhcp/*.leases",
    "/etc/ssh/ssh_host_*",
)


def main() -> None:
    module = AnsibleModule(argument_spec={}, supports_check_mode=True)
    with reported(module):
        files = [path for pattern in FILES for path in sorted(glob.glob(pattern)) if not os.path.islink(path)]
        removed = [*glob.glob(CLOUD_INSTANCES), *([MACHINE_ID] if read_text(MACHINE_ID) else []), *files]
        if not module.check_mode:
            commands.output_of(module.run_command, "cloud-init", "clean", "--logs")
            # Without the file, systemd would take the next boot for the first one, and enable units (machine-id(5)).
            os.truncate(MACHINE_ID, 0)
            for path in files:
                os.unlink(path)
            os.sync()
    diff = {"before": "".join(f"{path}\n" for path in removed), "after": ""}
    module.exit_json(changed=bool(removed), removed=removed, diff=diff)


if __name__ == "__main__":
    main()

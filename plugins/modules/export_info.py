#!/usr/bin/python
# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: export_info
short_description: Read the settings of a host for an export
version_added: 1.1.0
description:
  - Reads what M(kubeadm.ha.export_inventory) needs. Unlike M(kubeadm.ha.node_info), it needs no variables.
  - Changes nothing. Keys, and files that can have a secret, stay on the host.
  - The result has flags and environment variables as they are, so set C(no_log).
author:
  - The kubeadm.ha developers (@kubeadm-ha)
extends_documentation_fragment:
  - kubeadm.ha._attributes
  - kubeadm.ha._attributes.reader
options:
  timeout_seconds:
    description: The timeout of each request to the host's API server.
    type: int
    default: 5
seealso:
  - module: kubeadm.ha.export_inventory
"""

EXAMPLES = r"""
- name: Read this host
  kubeadm.ha.export_info:
  register: host
  no_log: true
"""

RETURN = r"""
found:
  description: The state of the host, as JSON. Its form may change.
  returned: success
  type: str
"""

import json
import os

from ansible.module_utils.basic import AnsibleModule

from ansible_collections.kubeadm.ha.plugins.module_utils._backup import installed as backup
from ansible_collections.kubeadm.ha.plugins.module_utils._common.outcome import fail, reported
from ansible_collections.kubeadm.ha.plugins.module_utils._takeover import reading


def main() -> None:
    module = AnsibleModule(argument_spec={"timeout_seconds": {"type": "int", "default": 5}}, supports_check_mode=True)
    if os.geteuid() != 0:
        fail(module, f"user: found uid {os.geteuid()}, expected root [Root]. Set become: true.")
    with reported(module):
        observation = reading.observe(module.run_command, module.params["timeout_seconds"])
    module.exit_json(found=json.dumps({**observation, "backup_store": backup.configured_store()}))


if __name__ == "__main__":
    main()

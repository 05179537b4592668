#!/usr/bin/python
# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: pool_approver
short_description: Run the service that decides on the certificate requests of pools
version_added: 2.0.0
description: Internal. It can change in any release.
author:
  - The kubeadm.ha developers (@kubeadm-ha)
extends_documentation_fragment:
  - kubeadm.ha._attributes
  - kubeadm.ha._attributes.actor
options:
  programs:
    description: The source of the service, by file name. If it is empty, the module removes the service.
    type: dict
    required: true
"""

EXAMPLES = r"""
- name: Remove the approver
  kubeadm.ha.internal.pool_approver:
    programs: {}
"""

RETURN = "#"

import contextlib
import glob
import os
from collections.abc import Mapping

from ansible.module_utils.basic import AnsibleModule

from ansible_collections.kubeadm.ha.plugins.module_utils._common.constants import (
    POOL_APPROVER,
    POOL_APPROVER_UNIT,
    POOL_PROGRAMS,
)
from ansible_collections.kubeadm.ha.plugins.module_utils._common.files import WRITTEN
from ansible_collections.kubeadm.ha.plugins.module_utils._common.outcome import reported
from ansible_collections.kubeadm.ha.plugins.module_utils._system.systemd import Service

# Not -I, with which the program could not import the file beside it.
UNIT = f"""{WRITTEN}
[Unit]
Description=Approval of the certificates of pools

[Service]
ExecStart=/usr/bin/python3 -E -s -B {POOL_PROGRAMS}/pool_approver.py
Restart=always
RestartSec=2
NoNewPrivileges=yes
CapabilityBoundingSet=

[Install]
WantedBy=multi-user.target
"""


def install(service: Service, programs: Mapping[str, str]) -> None:
    for name, source in programs.items():
        service.write(f"{POOL_PROGRAMS}/{name}", source)
    service.write(POOL_APPROVER_UNIT, UNIT)
    service.settle(enabled=True, started=True)


def remove(service: Service) -> None:
    if not os.path.exists(POOL_APPROVER_UNIT):
        return
    service.act(f"stop {POOL_APPROVER}", "systemctl", "disable", "--now", POOL_APPROVER)
    for path in glob.glob(f"{POOL_PROGRAMS}/*.py"):
        service.remove(path)
    if not service.module.check_mode:
        with contextlib.suppress(OSError):  # it has files of others
            os.rmdir(POOL_PROGRAMS)
    service.remove(POOL_APPROVER_UNIT)
    service.act("reload systemd", "systemctl", "daemon-reload")


def main() -> None:
    module = AnsibleModule(argument_spec={"programs": {"type": "dict", "required": True}}, supports_check_mode=True)
    with reported(module):
        service = Service(module, POOL_APPROVER)
        if module.params["programs"]:
            install(service, module.params["programs"])
        else:
            remove(service)
    diffs = [diff for diff in service.diffs if not diff["after_header"].startswith(POOL_PROGRAMS)]
    module.exit_json(changed=bool(service.actions), actions=service.actions, diff=diffs)


if __name__ == "__main__":
    main()

#!/usr/bin/python
# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: certificate_timer
short_description: Install or remove the timer that renews the certificates of this control plane or etcd host
version_added: 1.2.0
description:
  - The timer does what M(kubeadm.ha.certificate_renew) and M(kubeadm.ha.static_pod_restart) do, without Ansible.
  - It waits for the timers of the other hosts, and for playbooks that change the cluster.
author:
  - The kubeadm.ha developers (@kubeadm-ha)
extends_documentation_fragment:
  - kubeadm.ha._attributes
  - kubeadm.ha._attributes.actor
options:
  schedule:
    description: A calendar event of systemd. An empty string removes the timer.
    type: str
    required: true
  etcd_hosts:
    description:
      - Whether the cluster's etcd runs on hosts of its own, which also have this timer. The one with the key of etcd's
        CA then renews the certificates of that CA for all hosts. It needs the package C(python3-cryptography).
    type: bool
    default: false
    version_added: 2.0.0
seealso:
  - module: kubeadm.ha.certificate_info
"""

EXAMPLES = r"""
- name: Renew certificates on Monday mornings
  kubeadm.ha.certificate_timer:
    schedule: Mon 03:00 UTC
"""

RETURN = r"""
next_run:
  description: When the timer fires next, in UTC.
  returned: with a schedule
  type: str
  sample: "2030-01-07T03:00:00Z"
"""

import json
import os
import time

from ansible.module_utils.basic import AnsibleModule

from ansible_collections.kubeadm.ha.plugins.module_utils._common.files import WRITTEN
from ansible_collections.kubeadm.ha.plugins.module_utils._common.outcome import reported
from ansible_collections.kubeadm.ha.plugins.module_utils._pki import expiry
from ansible_collections.kubeadm.ha.plugins.module_utils._renewal import installed, job
from ansible_collections.kubeadm.ha.plugins.module_utils._system import systemd, timers, zip_application

SERVICE = f"""{WRITTEN}
[Unit]
Description=Renew the certificates of this Kubernetes host that expire soon

[Service]
Type=oneshot
ExecStart={installed.PROGRAM}
TimeoutStartSec={4 * job.LOCK_SECONDS}
"""
TIMER = f"""{WRITTEN}
[Unit]
Description=Renew the certificates of this Kubernetes host

[Timer]
OnCalendar={{}}
# A host that is off at this time renews after its next boot.
Persistent=true

[Install]
WantedBy=timers.target
"""


def install(module: AnsibleModule, schedule: str) -> systemd.Service:
    service = systemd.Service(module, installed.TIMER)
    if not module.check_mode:
        os.makedirs(installed.FOLDER, mode=0o700, exist_ok=True)
    zip_application.install(service, installed.PROGRAM, job, check_mode=module.check_mode)
    settings = {"schedule": schedule, "etcd_hosts": module.params["etcd_hosts"]}
    service.write(installed.SETTINGS, json.dumps(settings), read_at_start=False)
    service.write(f"{timers.UNITS}/{installed.NAME}.service", SERVICE, read_at_start=False)
    service.write(f"{timers.UNITS}/{installed.TIMER}", TIMER.format(schedule))
    service.settle(enabled=True, started=True)
    return service


def main() -> None:
    module = AnsibleModule(
        argument_spec={"schedule": {"type": "str", "required": True}, "etcd_hosts": {"type": "bool", "default": False}},
        supports_check_mode=True,
    )
    with reported(module):
        if schedule := module.params["schedule"]:
            next_run = time.gmtime(timers.periods(schedule, time.time(), installed.VARIABLE)[0])
            service = install(module, schedule)
            module.exit_json(
                changed=bool(service.actions), diff=service.diffs, next_run=time.strftime(expiry.TIME, next_run)
            )
        changes = list(installed.removal(module.run_command))
        if not module.check_mode:
            for change in changes:
                change.apply()
    module.exit_json(changed=bool(changes), diff=[change.diff() for change in changes])


if __name__ == "__main__":
    main()

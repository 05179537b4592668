# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Install the timer, its settings, and a program that is made of the code of this collection."""

from __future__ import annotations

import json
import os
import shutil
import time
from collections.abc import Mapping
from typing import Any

from ansible.module_utils.basic import AnsibleModule

from .._common.files import WRITTEN
from .._host import systemd, timers, zip_application
from . import installed, job

_CREDENTIAL_KEYS = ("access_key", "secret_key")
_SERVICE = f"""{WRITTEN}
[Unit]
Description=Store a snapshot of the Kubernetes cluster, if this period has none
After=network-online.target remote-fs.target

[Service]
Type=oneshot
ExecStart={installed.PROGRAM} --if-due
TimeoutStartSec={2 * job.LONGEST_SECONDS}
Nice=10
"""
_TIMER = f"""{WRITTEN}
[Unit]
Description=Store snapshots of the Kubernetes cluster

[Timer]
OnCalendar={{}}
AccuracySec=1s
# These make up for a snapshot that was missed or has failed.
OnActiveSec=15min
OnUnitInactiveSec=15min

[Install]
WantedBy=timers.target
"""


def provide(module: AnsibleModule) -> dict[str, Any]:
    """Prove the settings, and install them. Settings that do not work are installed only in a repair.

    Raises:
        job.ERRORS: they do not work.
    """
    options = module.params
    settings = json.loads(options["settings"])
    job.periods(settings["schedule"], time.time())
    backup, is_new, failure = job.Job(settings), False, None
    try:
        if not module.check_mode:
            is_new = backup.adopt(options["addresses"], options["etcd_ca_keys"], repair=options["repair"])
        elif settings["s3"] and shutil.which("curl"):
            backup.store.paths()
    except job.ERRORS as error:
        if not options["repair"]:
            raise
        failure = error
        module.warn(f"{job.problem_of(error)} The repair goes on without a new backup.")
    service = _install(module, settings)
    if not module.check_mode:
        backup.report(failure)
    last = backup.record.last
    if is_new:
        for path in last["missing"]:
            module.warn(f"{path}: found none, expected it in the snapshot [MissingFiles]. Keep a copy of it elsewhere.")
        for problem in backup.warnings():
            module.warn(str(problem))
    snapshot = f"{backup.store.name}/{last['path']}" if last else ""
    return {"changed": is_new or bool(service.actions), "diff": service.diffs, "snapshot": snapshot}


def _install(module: AnsibleModule, settings: Mapping[str, Any]) -> systemd.Service:
    service = systemd.Service(module, installed.TIMER)
    if not module.check_mode:
        os.makedirs(installed.FOLDER, mode=0o700, exist_ok=True)
    zip_application.install(service, installed.PROGRAM, job, check_mode=module.check_mode)
    s3 = dict(settings["s3"])
    credentials = {name: s3.pop(name) for name in _CREDENTIAL_KEYS if name in s3}
    service.write(installed.CREDENTIALS, json.dumps(credentials), secret=True, read_at_start=False)
    service.write(installed.SETTINGS, json.dumps({**settings, "s3": s3}, indent=2, sort_keys=True), read_at_start=False)
    service.write(f"{timers.UNITS}/{installed.SERVICE}", _SERVICE, read_at_start=False)
    service.write(f"{timers.UNITS}/{installed.TIMER}", _TIMER.format(settings["schedule"]))
    service.settle(enabled=True, started=True)
    return service

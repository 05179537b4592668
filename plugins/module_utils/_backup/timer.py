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

from .._common.changes import difference
from .._common.files import WRITTEN
from .._system import systemd, timers, zip_application
from . import installed, job, local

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
    """Prove the settings, and install them.

    Settings that do not work are installed only in a repair, or if the inventory names no folder or bucket.

    Raises:
        job.ERRORS: they do not work.
    """
    options = module.params
    settings, etcd_ca_keys = json.loads(options["settings"]), options["etcd_ca_keys"]
    is_kept = bool(settings.pop("is_default", False) and installed.configured_store())
    key_diffs = []
    if is_kept:  # a missing variable replaces nothing
        settings, etcd_ca_keys = installed.settings(), etcd_ca_keys and {}
    elif settings.get("local"):
        if not os.path.exists(installed.KEY):
            key_diffs.append(difference(installed.KEY, "", "(a new secret)"))
        try:
            settings, etcd_ca_keys = _with_keys(settings, etcd_ca_keys, check_mode=module.check_mode), None
        except job.ERRORS as error:
            module.warn(f"{job.problem_of(error)} This host gets no backups.")
            return {"changed": False, "snapshot": ""}
    job.periods(settings["schedule"], time.time())
    backup, is_new, failure = job.of(settings), False, None
    try:
        if not module.check_mode:
            is_new = backup.adopt(options["addresses"], etcd_ca_keys, repair=options["repair"], is_kept=is_kept)
        elif settings["s3"] and shutil.which("curl"):
            backup.store.paths()
    except job.ERRORS as error:
        if not (options["repair"] or is_kept or settings.get("local")):
            raise
        failure = error
        module.warn(f"{job.problem_of(error)} The run goes on without a new backup.")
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
    return {"changed": is_new or bool(service.actions), "diff": key_diffs + service.diffs, "snapshot": snapshot}


def _with_keys(
    settings: Mapping[str, Any], etcd_ca_keys: Mapping[str, str] | None, *, check_mode: bool
) -> dict[str, Any]:
    """Complete the settings of local backups by the key of etcd's CA, which is encrypted for this host."""
    former = installed.settings()
    public_key = former.get("sealed_for", "") if check_mode else local.public_key()
    if etcd_ca_keys is not None and former.get("sealed_for") == public_key:
        # The host with the key may be dead, and each encryption has another result.
        etcd_ca_keys = {**etcd_ca_keys, **(former["etcd_ca_keys"] or {})}
    return {**settings, "sealed_for": public_key, "etcd_ca_keys": etcd_ca_keys}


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

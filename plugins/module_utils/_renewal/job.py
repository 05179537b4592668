# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""One run of the timer that renews the certificates of a control plane, without Ansible.

All timers fire at once. A lock in etcd lets one host finish before the next one begins.
"""

from __future__ import annotations

import argparse
import datetime
import json
import os
import shutil
import subprocess
import sys
import time
from collections.abc import Mapping, Sequence
from pathlib import Path

from .._common import constants, restore_record
from .._common.files import read_text, write_atomic
from .._common.problems import Failure, Problem, Refusal, message
from .._etcd import lock
from .._host import api_servers, certificates, pod_restart, signing, timers
from .._kubeadm.command import Kubeadm, alone
from .._pki import expiry
from . import installed, lease

LOCK_SECONDS = 1800
_POD_SECONDS = 120
# It exists from before the first new file until the last restart.
_UNFINISHED = Path(installed.FOLDER, "unfinished")


class Commands:
    """The two methods of an Ansible module that the renewal needs."""

    def get_bin_path(self, name: str, opt_dirs: Sequence[str]) -> str | None:
        return shutil.which(name, path=os.pathsep.join([*opt_dirs, *os.get_exec_path()]))

    def run_command(
        self, argv: Sequence[str], pass_fds: Sequence[int] = (), environ_update: Mapping[str, str] | None = None
    ) -> tuple[int, str, str]:
        environment = {**os.environ, **(environ_update or {})}
        # pylint: disable-next=ansible-bad-function  # there is no Ansible here
        process = subprocess.run(argv, pass_fds=pass_fds, env=environment, capture_output=True, text=True, check=False)
        return process.returncode, process.stdout, process.stderr


def horizon(schedule: str) -> datetime.datetime:
    """Return the time until which a certificate must be valid, or this run renews it.

    A run renews what the health report would warn of by its second next run. So one attempt may fail.
    """
    seconds = timers.periods(schedule, time.time(), installed.VARIABLE)[-1]
    return datetime.datetime.fromtimestamp(seconds, datetime.timezone.utc)


def renew(host: str, until: datetime.datetime) -> list[str]:
    """Renew the certificates that are due, restart the pods that use them, and return kubeadm's names for them."""
    if not _due_certificates(until) and not _UNFINISHED.exists():
        return []
    commands, etcd_lock = Commands(), lock.Lock(api_servers.own_etcd().ask, f"{lock.KEY}-certificates")
    with etcd_lock.kept(LOCK_SECONDS), lease.held(host, LOCK_SECONDS), alone(check_mode=False) as descriptor:
        _expect_no_other_work(host)
        names = _due_certificates(until)  # a run may have renewed them meanwhile
        _UNFINISHED.touch()
        if names:
            signing.renew(Kubeadm(commands, descriptor), names)
        for pod in pod_restart.outdated():
            pod_restart.restart(pod, host, commands.run_command, _POD_SECONDS)
        pod_restart.wait_until_healthy(host, _POD_SECONDS)
        _UNFINISHED.unlink()
    return sorted(names.values())


def _due_certificates(until: datetime.datetime) -> dict[str, str]:
    due = [certificate for certificate in certificates.find() if certificate.is_due(until)]
    return expiry.renewable_here(due, certificates.authority_keys())


def _expect_no_other_work(host: str) -> None:
    if (read_text(constants.CLUSTER_CA) or "").count("BEGIN CERTIFICATE") > 1:
        work = "a replacement of the CA"
    elif restore_record.read().get("unfinished"):
        work = "a restore"
    else:
        return
    action = "Finish it. health.yml prints the command."
    raise Refusal([Problem(host, "unfinished work", work, "none", action, "CertificateTimer")])


def main() -> int:
    argparse.ArgumentParser(description="Renew the certificates of this control plane that expire soon.").parse_args()
    renewed, error = [], ""
    try:
        schedule = timers.read_json(installed.SETTINGS).get("schedule", "")
        renewed = renew(api_servers.own_name(), horizon(schedule))
    except (Failure, ValueError, OSError) as failure:
        error = message(failure)
    status = {"at": time.strftime(expiry.TIME, time.gmtime()), "renewed": renewed, "error": error}
    write_atomic(installed.STATUS, json.dumps(status).encode(), 0o600)
    if error:
        sys.stderr.write(f"{error}\n")
        return 1
    sys.stdout.write(f"Renewed: {', '.join(renewed) or 'none, because none expires soon'}\n")
    return 0

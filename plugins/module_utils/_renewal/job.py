# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""One run of the timer that renews the certificates of a control plane or an etcd host, without Ansible.

All timers fire at once. A lock in etcd lets one host finish before the next one begins.
"""

from __future__ import annotations

import argparse
import datetime
import json
import os
import shutil
import socket
import subprocess
import sys
import time
from collections.abc import Collection, Mapping, Sequence
from pathlib import Path

from .._common import constants, restore_record
from .._common.files import read_text, write_atomic
from .._common.problems import Failure, Problem, Refusal, message, refuse
from .._control_plane import pod_restart, signing
from .._etcd import lock
from .._etcd.cluster import EtcdCluster
from .._kubeadm.command import Kubeadm, alone
from .._node import api_servers, certificates, own_node
from .._pki import expiry
from .._system import timers
from . import etcd_ca, installed, lease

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


def renew(host: str, until: datetime.datetime, *, has_etcd_hosts: bool) -> list[str]:
    """Renew the certificates that are due, restart the pods that use them, and return kubeadm's names for them.

    Raises:
        Refusal: the host with the key of etcd's CA has not answered. The other certificates are renewed then.
    """
    requested = etcd_ca.signed_by_it(_due(until)) if has_etcd_hosts else []
    before = {path: read_text(path) for path in requested}
    answers = etcd_ca.exchange(_etcd(host).ask, requested) if has_etcd_hosts else {}
    names: dict[str, str] = {}
    if answers or _for_kubeadm(until, requested) or _UNFINISHED.exists():
        commands, etcd_lock = Commands(), lock.Lock(_etcd(host).ask, f"{lock.KEY}-certificates")
        with etcd_lock.kept(LOCK_SECONDS), lease.held(host, LOCK_SECONDS), alone(check_mode=False) as descriptor:
            _expect_no_other_work(host)
            names = _for_kubeadm(until, requested)  # a run may have renewed them meanwhile
            _UNFINISHED.touch()
            if names:
                signing.renew(Kubeadm(commands, descriptor), names)
            for path, pem in answers.items():
                if read_text(path) == before[path]:  # likewise, and then with another key
                    write_atomic(path, pem.encode(), 0o644)
                    names[path] = expiry.BY_KUBEADM[path].name
            for pod in pod_restart.outdated():
                pod_restart.restart(pod, host, commands.run_command, _POD_SECONDS)
            pod_restart.wait_until_healthy(host, _POD_SECONDS)
            _UNFINISHED.unlink()
    refuse([_unanswered(host, path) for path in requested if path not in answers])
    return sorted(names.values())


def _due(until: datetime.datetime) -> list[expiry.Expiry]:
    return [certificate for certificate in certificates.find() if certificate.is_due(until)]


def _for_kubeadm(until: datetime.datetime, requested: Collection[str]) -> dict[str, str]:
    due = (certificate for certificate in _due(until) if certificate.path not in requested)
    return expiry.renewable_here(due, certificates.authority_keys())


def _etcd(host: str) -> EtcdCluster:
    if os.path.exists(constants.POD_MANIFESTS[0]):
        return api_servers.own_etcd()
    return pod_restart.own_member(host, _POD_SECONDS)[1]


def _unanswered(host: str, path: str) -> Problem:
    found = "no answer from the host with the key of etcd's CA"
    action = "Check that this etcd host and its timer run. Or renew the certificates with certificates.yml."
    return Problem(host, path, found, "a new certificate", action, "CertificateTimer")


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
    argparse.ArgumentParser(description="Renew the certificates of this host that expire soon.").parse_args()
    renewed, error = [], ""
    try:
        settings, host = timers.read_json(installed.SETTINGS), own_node.identity() or socket.gethostname()
        renewed = renew(host, horizon(settings.get("schedule", "")), has_etcd_hosts=bool(settings.get("etcd_hosts")))
    except (Failure, ValueError, OSError) as failure:
        error = message(failure)
    status = {"at": time.strftime(expiry.TIME, time.gmtime()), "renewed": renewed, "error": error}
    write_atomic(installed.STATUS, json.dumps(status).encode(), 0o600)
    if error:
        sys.stderr.write(f"{error}\n")
        return 1
    sys.stdout.write(f"Renewed: {', '.join(renewed) or 'none, because none expires soon'}\n")
    return 0

# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Make the API server of this control plane load the present encryption keys."""

from __future__ import annotations

from .._common import constants, wait
from .._common.problems import Problem, Refusal
from .._control_plane import pod_restart
from .._kubernetes import client as kube_api
from .._node import api_servers
from .._system import systemd
from . import encryption

_API_SERVER = constants.CONTROL_PLANE_PODS[0]
_RELOAD_SECONDS = 75.0  # an API server reads the file once a minute


def confirm(run: systemd.Runner, timeout_seconds: float) -> bool:
    """Wait until the API server is ready with the present file, and return whether it had another one.

    Raises:
        Refusal, RequestFailed: see ``pod_restart.restart``.
    """
    if encryption.server_flags().get(encryption.FLAG) != constants.ENCRYPTION_FILE:
        return False
    host, had_read_it = api_servers.own_name(), encryption.has_read_the_file()
    reloads = not had_read_it and kube_api.local_is_ready() and bool(encryption.loaded_hash())
    if not had_read_it and not (reloads and wait.until(encryption.has_read_the_file, _RELOAD_SECONDS, pause=2.0)):
        pod_restart.restart(_API_SERVER, host, run, timeout_seconds, also_reads=[constants.ENCRYPTION_FILE])
    if not wait.until(lambda: kube_api.local_is_ready() and encryption.has_read_the_file(), timeout_seconds):
        found, action = "no ready API server with these encryption keys", "See its log in /var/log/pods, and run again."
        raise Refusal([Problem(host, _API_SERVER, found, "a ready one", action, "PodNotHealthy")])
    return not had_read_it

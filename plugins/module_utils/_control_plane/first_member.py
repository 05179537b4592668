# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Give the first etcd member the protected manifest of ``etcd_protection`` before the first API server starts.

etcd needs the flags for a new cluster once. Later, their change would also restart the API server, and so end the
leadership of the controller manager.
"""

from __future__ import annotations

from collections.abc import Collection, Sequence

from .._common import constants, wait
from .._common.files import read_text, write_atomic
from .._common.https_json import Document
from .._etcd import data_dir as etcd_data
from .._kubeadm import config as kubeadm_config
from .._kubeadm.command import Kubeadm, flags
from .._node import api_servers, etcd_protection, stopped_pods
from .._snapshot import restore_steps
from .._system import systemd

_START_SECONDS = 30.0
_STOP_SECONDS = 60.0


class FirstMember:
    """Runs single phases of ``kubeadm init``. Each method that does so returns the phases that the rest has to skip.

    Args:
        kubeadm: runs them.
        documents: its configuration.
        patch_arguments: see ``config.arguments``.
    """

    def __init__(self, kubeadm: Kubeadm, documents: list[Document], patch_arguments: Sequence[str]) -> None:
        self._kubeadm = kubeadm
        self._documents = documents
        self._patch_arguments = patch_arguments

    @staticmethod
    def can_start_alone(skipped_phases: Collection[str]) -> bool:
        """Whether the user skips no phase that etcd may need."""
        return all(phase.startswith("addon") for phase in skipped_phases)

    def protect(self) -> list[str]:
        """Write the protected manifest for a member that has its data."""
        self._run("etcd", "local", *self._patch_arguments)
        _protect_manifest()
        return ["etcd"]

    def start_and_protect(self, run: systemd.Runner, data_dir: str, ignored_checks: Collection[str]) -> list[str]:
        """Let the member create its data, stop it, and protect it. ``kubeadm init`` starts the kubelet again."""
        self._run("preflight", *flags(ignore_preflight_errors=ignored_checks))
        if _has_formed(data_dir):  # in an interrupted run
            return ["preflight", *self.protect()]
        self._run("certs", "all")
        self._run("kubeconfig", "all")
        self._run("etcd", "local", *self._patch_arguments)
        self._run("kubelet-start")
        if not wait.until(lambda: _has_formed(data_dir), _START_SECONDS, pause=0.1):
            return ["preflight"]  # kubeadm init waits longer, and names the cause
        systemd.control(run, "stop", "kubelet.service")
        _protect_manifest()
        stopped_pods.end(api_servers.own_name(), [stopped_pods.ETCD], _STOP_SECONDS, data_dir=data_dir)
        return ["preflight", "etcd"]

    def _run(self, *phase: str) -> None:
        config, secrets = kubeadm_config.dump(self._documents), kubeadm_config.secrets(self._documents)
        self._kubeadm.run(["init", "phase", *phase], config=config, secrets=secrets)


def _has_formed(data_dir: str) -> bool:
    found = etcd_data.look(data_dir)
    return bool(found and found["member_id"] and found["formed"])


def _protect_manifest() -> None:
    manifest = read_text(constants.ETCD_MANIFEST) or ""
    if etcd_protection.begins_new_cluster(manifest):
        write_atomic(constants.ETCD_MANIFEST, restore_steps.protected(manifest).encode(), 0o600)

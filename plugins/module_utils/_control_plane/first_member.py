# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Give the first etcd member the protected manifest of ``etcd_protection`` before the first API server starts.

etcd needs the flags for a new cluster once. Later, their change would also restart the API server, and so end the
leadership of the controller manager.
"""

from __future__ import annotations

import os
from collections.abc import Collection, Sequence

from .._common import constants, wait
from .._common.files import read_text, write_atomic
from .._common.https_json import Document
from .._etcd import data_dir as etcd_data
from .._etcd import initial_state
from .._kubeadm import config as kubeadm_config
from .._kubeadm.command import Kubeadm, flags
from .._node import api_servers, etcd_protection, stopped_pods
from .._system import systemd
from . import manifest_rewrite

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
        """Write the protected manifest for a member that has its data, and does not run."""
        write_atomic(constants.ETCD_MANIFEST, self._protected_manifest().encode(), 0o600)
        return ["etcd"]

    def start_and_protect(self, run: systemd.Runner, data_dir: str, ignored_checks: Collection[str]) -> list[str]:
        """Let the member create its data, stop it, and protect it. ``kubeadm init`` starts the kubelet again."""
        self._run("preflight", *flags(ignore_preflight_errors=ignored_checks))
        if not _has_formed(data_dir):
            self._run("certs", "all")
            self._run("kubeconfig", "all")
            self._write_manifest()
            self._run("kubelet-start")
        if not wait.until(lambda: _has_formed(data_dir), _START_SECONDS, pause=0.1):
            return ["preflight"]  # kubeadm init waits longer, and names the cause
        protected = self._protected_manifest()
        if read_text(constants.ETCD_MANIFEST) != protected:
            systemd.control(run, "stop", "kubelet.service")
            stopped_pods.end(api_servers.own_name(), [stopped_pods.ETCD], _STOP_SECONDS, data_dir=data_dir)
            write_atomic(constants.ETCD_MANIFEST, protected.encode(), 0o600)
        return ["preflight", "etcd"]

    @staticmethod
    def watch_unless_protected(run: systemd.Runner) -> None:
        """Call it after ``kubeadm init``, for a member that could not start alone."""
        manifest = read_text(constants.ETCD_MANIFEST) or ""
        if etcd_protection.is_missing(manifest):
            for change in etcd_protection.watch(run, manifest, initial_state.protected(manifest)):
                change.apply()

    def _protected_manifest(self) -> str:
        os.makedirs(constants.MANIFESTS, exist_ok=True)
        manifest = manifest_rewrite.rendered(self._kubeadm, self._write_manifest)[stopped_pods.ETCD]
        return initial_state.protected(manifest) if etcd_protection.begins_new_cluster(manifest) else manifest

    def _write_manifest(self) -> None:
        self._run("etcd", "local", *self._patch_arguments)

    def _run(self, *phase: str) -> None:
        config, secrets = kubeadm_config.dump(self._documents), kubeadm_config.secrets(self._documents)
        self._kubeadm.run(["init", "phase", *phase], config=config, secrets=secrets)


def _has_formed(data_dir: str) -> bool:
    found = etcd_data.look(data_dir)
    return bool(found and found["member_id"] and found["formed"])

# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Keep an etcd member that has lost its data from beginning a new cluster.

kubeadm gives the first members of a cluster the flags for a new one. etcd reads them whenever it finds no data. The
*protected* manifest has ``--initial-cluster-state=existing`` instead, but a changed manifest restarts the member.

A member that must not restart now gets a *watch*: systemd puts the protected manifest in place as soon as the data is
gone, and at a boot without the data. The watch does nothing once the manifest has changed in another way.
"""

from __future__ import annotations

import hashlib
import os
from collections.abc import Iterator
from functools import partial

from .._common import constants
from .._common.changes import Change, file_change
from .._common.files import read_text
from .._etcd import initial_state
from .._system import systemd, timers
from . import static_pods

NAME = "kubeadm-ha-etcd-data"
_PATH_UNIT, _SERVICE = f"{NAME}.path", f"{NAME}.service"
# The kubelet ignores names that begin with a dot. In the same folder, the manifest is replaced in one step.
_PROTECTED = f"{constants.MANIFESTS}/.etcd.protected"
_CHECKSUM = f"{constants.MANIFESTS}/.etcd.sha256"

_PATH_UNIT_TEXT = """\
# Written by kubeadm.ha.
[Unit]
Description=Watch the data of etcd

[Path]
PathChanged={log}

[Install]
WantedBy=multi-user.target
"""
# The first event of a deletion comes before its end, and systemd drops the events while the service runs.
_SERVICE_TEXT = """\
# Written by kubeadm.ha.
[Unit]
Description=Keep etcd from beginning a new cluster without its data
Before=kubelet.service
ConditionPathExists={protected}
StartLimitIntervalSec=0

[Service]
Type=oneshot
ExecStart=/bin/sh -c 'for pause in 0 0.05 0.2 1; do sleep $$pause; \\
  if ! ls "$$0"/*.wal >/dev/null && sha256sum --check --status {checksum}; then exec mv {protected} {manifest}; fi; \\
  done' "{log}"

[Install]
WantedBy=multi-user.target
"""


def begins_new_cluster(manifest: str) -> bool:
    """Whether a member with this manifest begins a new cluster if it finds no data."""
    # etcd refuses a flag beside its variable, so such a manifest is left to its author.
    has_variable = "ETCD_INITIAL_CLUSTER_STATE" in manifest
    return initial_state.begins_new_cluster(static_pods.flags_of(manifest)) and not has_variable


def is_missing(manifest: str) -> bool:
    """Whether this host's member has neither the protected manifest nor a watch for its present one."""
    if not begins_new_cluster(manifest):
        return False
    is_enabled = os.path.exists(f"{timers.UNITS}/multi-user.target.wants/{_PATH_UNIT}")
    return not (is_enabled and os.path.exists(_PROTECTED) and read_text(_CHECKSUM) == _checksum(manifest))


def watch(run: systemd.Runner, manifest: str, protected: str) -> Iterator[Change]:
    """The changes after which the member with this manifest has a watch."""
    if not is_missing(manifest):
        return
    log = f"{static_pods.etcd_folder_of(manifest, constants.ETCD_DATA_DIR)}/member/wal".replace("%", "%%")
    paths = {"log": log, "protected": _PROTECTED, "checksum": _CHECKSUM, "manifest": constants.ETCD_MANIFEST}
    for unit, text in ((_PATH_UNIT, _PATH_UNIT_TEXT), (_SERVICE, _SERVICE_TEXT)):
        yield from file_change(f"{timers.UNITS}/{unit}", text.format(**paths), 0o644)
    for change in file_change(_PROTECTED, protected, 0o600):
        yield Change(change.subject, "", "the protected manifest", change.apply)  # it can have secrets of the user
    yield Change(_PATH_UNIT, "stopped", "running", partial(_start, run))
    yield from file_change(_CHECKSUM, _checksum(manifest), 0o600)  # last, because it shows that the watch is complete


def removal(run: systemd.Runner) -> Iterator[Change]:
    """The changes after which the host has no watch."""
    for path in (_CHECKSUM, _PROTECTED):
        if os.path.exists(path):
            yield Change(path, "there", "removed", partial(os.unlink, path))
    yield from timers.removal_of_units(run, _PATH_UNIT, _SERVICE)


def _checksum(manifest: str) -> str:
    """The line with which ``sha256sum`` recognizes this manifest."""
    return f"{hashlib.sha256(manifest.encode()).hexdigest()}  {constants.ETCD_MANIFEST}\n"


def _start(run: systemd.Runner) -> None:
    systemd.control(run, "enable", _PATH_UNIT, _SERVICE)
    systemd.control(run, "restart", _PATH_UNIT)

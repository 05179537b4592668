# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The security of a host outside of Kubernetes: modes and owners, the approver, and the kubelet's certificate."""

from __future__ import annotations

import contextlib
import glob
import os
import pwd
import shutil
import socket
import ssl
import stat
from collections.abc import Collection, Iterator
from functools import partial

from .._common import constants
from .._common.changes import Change, ChangeFailed, file_change
from .._common.files import WRITTEN, find_program, read_text
from .._common.https_json import verified_context
from .._node import own_node, static_pods
from .._pki.expiry import KUBELET_REQUESTED_SERVING
from .._system import systemd
from . import keys

BENCHMARK, KUBELET_CERTIFICATES = "CIS benchmark", "kubelet certificates"
RECORD = f"{constants.KUBERNETES}/kubeadm.ha-security"
"""It names the parts of the profile that a run has turned on. Later runs turn off only these."""

APPROVER = "kubelet-approver.service"
APPROVER_UNIT, APPROVER_PROGRAM = f"/etc/systemd/system/{APPROVER}", "/opt/kubeadm-ha/kubelet_approver.py"
APPROVER_TEXT = f"""{WRITTEN}
[Unit]
Description=Approval of the serving certificates of kubelets

[Service]
ExecStart=/usr/bin/python3 -I {APPROVER_PROGRAM}
Restart=always
RestartSec=2
NoNewPrivileges=yes
CapabilityBoundingSet=

[Install]
WantedBy=multi-user.target
"""

_ETCD = "etcd"
_KUBEADM_FILES = (f"{constants.MANIFESTS}/*.yaml", f"{constants.KUBERNETES}/*.conf")


def recorded() -> list[str]:
    return (read_text(RECORD) or "").splitlines()


def record(parts: Collection[str]) -> Iterator[Change]:
    if parts:
        yield from file_change(RECORD, "".join(f"{part}\n" for part in sorted(parts)), 0o600)
    elif os.path.exists(RECORD):
        yield Change(RECORD, read_text(RECORD) or "", "", partial(os.unlink, RECORD))


def permissions(parts: Collection[str], run: systemd.Runner, etcd_folder: str = "") -> Iterator[Change]:
    """Yield a change for each mode or owner that differs from the profile.

    Args:
        parts: those of the profile.
        run: runs a command.
        etcd_folder: the data folder of a member that does not exist yet.
    """
    strict, was_strict = BENCHMARK in parts, BENCHMARK in recorded()
    units = (f"{folder}kubelet.service{rest}" for folder in systemd.UNIT_FOLDERS for rest in ("", ".d/10-kubeadm.conf"))
    modes = dict.fromkeys((constants.KUBELET_CONFIGURATION, *units), 0o600 if strict else 0o644)
    modes |= {path: 0o600 for pattern in _KUBEADM_FILES if strict for path in glob.glob(pattern)}
    modes = {os.path.realpath(path): mode for path, mode in modes.items() if strict or was_strict}
    modes |= {constants.ENCRYPTION_FILE: 0o600, keys.RETIRED: 0o600}
    manifest = read_text(constants.ETCD_MANIFEST) or ""
    folder = static_pods.etcd_folder_of(manifest) if static_pods.flags_of(manifest) else etcd_folder
    for path, mode in {**modes, folder: 0o700}.items():
        if os.path.exists(path) and (present_mode := stat.S_IMODE(os.stat(path).st_mode)) != mode:
            yield Change(f"mode of {path}", f"{present_mode:04o}", f"{mode:04o}", partial(os.chmod, path, mode))
    if os.path.isdir(folder):
        owner = _owner(folder)
        if (strict and owner != _ETCD) or (was_strict and not strict and owner == _ETCD):
            wanted = _ETCD if strict else "root"
            yield Change(f"owner of {folder}", owner, wanted, partial(_change_owner, folder, wanted, run))


def _owner(path: str) -> str:
    try:
        return pwd.getpwuid(os.stat(path).st_uid).pw_name
    except KeyError:
        return str(os.stat(path).st_uid)


def _change_owner(folder: str, user: str, run: systemd.Runner) -> None:
    """Give etcd's data folder to this user, who is created if necessary. etcd itself keeps running as root."""
    if user not in {account.pw_name for account in pwd.getpwall()}:
        options = ["--system", "--user-group", "--no-create-home", "--home-dir=/nonexistent", "--shell=/sbin/nologin"]
        code, _output, error = run([find_program("useradd") or "useradd", *options, user])
        if code not in (0, 9) or not run(["id", user])[1]:  # 9: a directory service has it
            raise ChangeFailed(f"user {user}: found an error ({error.strip()}), expected a new user [CommandFailed].")
    entry, former = pwd.getpwnam(user), os.stat(folder).st_uid
    # A restore gives its files to the owner of the folder.
    for path in glob.glob(f"{glob.escape(folder)}/member/**", recursive=True) if former else ():
        with contextlib.suppress(FileNotFoundError):
            os.lchown(path, entry.pw_uid, entry.pw_gid)
    shutil.chown(folder, entry.pw_uid, entry.pw_gid)


def approver_error(run: systemd.Runner) -> str:
    """Return why the approver does not run, or would not start again; or empty."""
    unit = systemd.show(run, APPROVER)
    if not unit.active or not unit.enabled:
        return "disabled" if unit.active else "stopped"
    return "" if os.path.exists(APPROVER_PROGRAM) else f"no {APPROVER_PROGRAM}"


def unused_certificate(parts: Collection[str]) -> Iterator[Change]:
    """Yield the removal of a serving certificate that the kubelet no longer uses. Its expiry would be reported."""
    path, configuration = KUBELET_REQUESTED_SERVING, own_node.kubelet_configuration()
    is_off = configuration is not None and not configuration.get("serverTLSBootstrap")
    is_unused = KUBELET_CERTIFICATES in {*recorded()} - {*parts} and is_off
    if is_unused and os.path.lexists(path):
        yield Change(path, "there", "removed", partial(os.unlink, path))


def serving_error(ca: str = "") -> str:
    """Return why an API server that trusts this CA, by default the cluster's, would refuse this kubelet; or empty."""
    addresses = next((flags.get("node-ip", "") for _pid, flags in static_pods.processes("kubelet")), "")
    address = addresses.partition(",")[0]
    try:
        context = verified_context(ca or read_text(constants.CLUSTER_CA) or "")
        context.check_hostname = bool(address)
        plain = socket.create_connection((address or "127.0.0.1", constants.KUBELET_PORTS[1]), 5.0)
        with contextlib.closing(plain), context.wrap_socket(plain, server_hostname=address or None):
            return ""
    except ssl.SSLCertVerificationError as error:
        return f"another certificate ({error.verify_message})"
    except (OSError, ValueError) as error:
        return "no certificate" if isinstance(error, ssl.SSLError) else f"no answer ({error})"

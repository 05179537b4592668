# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Let kubeadm write the manifest of a control plane's etcd member again, with other flags or another data folder."""

from __future__ import annotations

import contextlib
import filecmp
import glob
import json
import os
import shutil
import time
from collections.abc import Collection, Iterator, Mapping
from typing import Any

from .._common import constants, wait, yaml_text
from .._common.changes import difference
from .._common.files import read_text, write_atomic
from .._common.problems import Problem, Refusal
from .._etcd import data_dir as etcd_data
from .._etcd import space
from .._facts import facts
from .._kubeadm import config as kubeadm_config
from .._kubeadm import control_plane, patches
from .._kubeadm.command import Kubeadm
from .._kubeadm.values import arguments
from .._node import static_pods, stopped_pods
from .._system import systemd
from . import manifest_rewrite, pod_restart

_COPY = "member.incomplete"


@contextlib.contextmanager
def patched(
    configuration: str,
    image: str = "",
    removed_patches: Collection[str] = (),
    added_patches: Mapping[str, Any] | None = None,
) -> Iterator[str]:
    """Yield a folder with the host's patches and one more, with which etcd starts no new cluster after a loss of data.

    Args:
        configuration: the text of the ClusterConfiguration. If it sets the flag itself, it has precedence.
        image: the image that the member keeps; empty for that of kubeadm.
        removed_patches: the names of the host's patches that the folder lacks.
        added_patches: by name, patches that the host does not have yet.
    """
    flag = {"op": "add", "path": "/spec/containers/0/command/-", "value": "--initial-cluster-state=existing"}
    given = yaml_text.value_at(yaml_text.load(configuration, "ClusterConfiguration"), "etcd", "local", "extraArgs")
    operations = [] if "initial-cluster-state" in dict(arguments(given)) else [flag]
    if image:
        operations.append({"op": "replace", "path": "/spec/containers/0/image", "value": image})
    with patches.staged(removed_patches, added_patches or {}) as folder:
        if operations:
            with open(f"{folder}/etcd-kubeadm-ha+json.json", "w", encoding="utf-8") as file:
                json.dump(operations, file)
        yield folder


def differences(cluster: Mapping[str, Any], removed: Collection[str] = ()) -> list[control_plane.Difference]:
    """Return the settings of a ClusterConfiguration that this host's member lacks, and removed flags that it has."""
    member = facts.etcd_files()
    flags = (
        control_plane.Difference(f"etcd --{name}", value, control_plane.NONE) for name, value in member["flags"].items()
    )
    surplus = [flag for flag in flags if flag.setting in removed]
    return control_plane.etcd_differences(cluster, member["flags"], member["folder"], member["patched"]) + surplus


def apply(
    kubeadm: Kubeadm,
    run: systemd.Runner,
    host: str,
    cluster: Mapping[str, Any],
    timeout_seconds: float,
    removed: Collection[str] = (),
    removed_patches: Collection[str] = (),
    added_patches: Mapping[str, Any] | None = None,
) -> list[dict[str, str]]:
    """Restart the member if it has such differences, or if its patches change. Return the diff.

    Raises:
        Refusal: its data cannot be moved, or see ``pod_restart.change_member``.
        KubeadmFailed: kubeadm refuses the configuration.
        RequestFailed: see ``pod_restart.change_member``.
    """
    member, changes = facts.etcd_files(), differences(cluster, removed)
    updates = patches.update(removed_patches, added_patches or {}, "etcd")
    if not changes and not updates:
        return []
    old_folder, old_manifest = member["folder"], read_text(constants.ETCD_MANIFEST) or ""
    with patches.staged(removed_patches, added_patches or {}) as folder:
        keeps_folder = [old_folder] if patches.have_path("etcd", old_folder, folder) else []
    new_folder = control_plane.etcd_folder(cluster, old_folder, [*member["patched"], *keeps_folder])
    is_bind_mount = (
        os.path.exists(new_folder) and os.path.exists(old_folder) and os.path.samefile(new_folder, old_folder)
    )
    moves = os.path.realpath(new_folder) != os.path.realpath(old_folder) and not is_bind_mount
    if moves:
        _check_folder(host, old_folder, new_folder)
    text, backup_name = kubeadm_config.dump([dict(cluster)]), f"member-{time.strftime('%Y%m%dT%H%M%SZ', time.gmtime())}"

    def switch(source: str, target: str, manifest: str) -> None:
        with _moved(run, host, source, target, backup_name) if moves else contextlib.nullcontext():
            write_atomic(constants.ETCD_MANIFEST, manifest.encode(), 0o600)

    with patched(text, static_pods.image_of(old_manifest), removed_patches, added_patches) as folder:
        by_hand = control_plane.etcd_by_hand(cluster, member["flags"], old_folder, member["patched"])
        settled = manifest_rewrite.settled_flags("etcd", [*changes, *by_hand])
        new_manifest = manifest_rewrite.for_configuration(kubeadm, host, "etcd", text, folder, settled)
        name, members = pod_restart.own_member(host, timeout_seconds)
        is_full = any(space.FLAG in change.setting for change in changes) and space.is_full(members)
        try:
            pod_restart.change_member(
                name,
                members,
                run,
                timeout_seconds,
                lambda: switch(old_folder, new_folder, new_manifest),
                lambda: switch(new_folder, old_folder, old_manifest),
                unavoidable=True,
                full=is_full,
            )
        except Refusal:
            # A move that was undone leaves two copies of all Secrets. They would outlast a reset.
            copies = [
                path for path in (f"{old_folder}/{backup_name}", f"{new_folder}/{backup_name}") if os.path.isdir(path)
            ]
            if copies and wait.until(lambda: pod_restart.is_healthy_member(name, members, full=is_full), 0.0):
                for path in copies:
                    shutil.rmtree(path)
            raise
    if moves:
        shutil.rmtree(f"{old_folder}/{backup_name}")
    for update in updates:
        update.apply()
    manifest_diff = difference(constants.ETCD_MANIFEST, old_manifest, read_text(constants.ETCD_MANIFEST) or "")
    return [manifest_diff, *(update.diff() for update in updates)]


def _check_folder(host: str, old: str, new: str) -> None:
    """Check that the new folder has enough space, and no data of another member.

    An interrupted move can have left a copy of this member's data there.
    """
    subject, new_data, old_data = f"etcd's data folder {new}", etcd_data.look(new), etcd_data.look(old) or {}
    if new_data and (not new_data["member_id"] or new_data["member_id"] != old_data.get("member_id")):
        action = "Choose another folder, or move this data away."
        raise Refusal([Problem(host, subject, "data of another member", "none", action, "InvalidVariable")])
    nearest = new
    while not os.path.exists(nearest):
        nearest = os.path.dirname(nearest)
    size = sum(map(os.path.getsize, glob.glob(f"{glob.escape(old)}/member/*/*")))
    free = shutil.disk_usage(nearest).free
    if free < 2 * size:
        expected, action = f"{2 * size >> 20} MiB, twice the size of the data", "Free some space."
        raise Refusal([Problem(host, subject, f"{free >> 20} MiB free", expected, action, "DiskSpace")])


def _is_up_to_date(copy: str, member: str) -> bool:
    """Return whether the copy of a member's folder exists, and has all that is in the member's write-ahead log."""
    logs = [os.path.relpath(path, member) for path in glob.glob(f"{glob.escape(member)}/wal/*.wal")]
    return os.path.isdir(copy) and filecmp.cmpfiles(member, copy, logs, shallow=False)[0] == logs


@contextlib.contextmanager
def _moved(run: systemd.Runner, host: str, source: str, target: str, backup_name: str) -> Iterator[None]:
    """Stop the member and copy its data, so that the caller can change the manifest.

    At any time, the folder in the manifest has the member's latest data. A rename would leave it empty for a moment,
    and the first control plane would then start a new cluster.
    """

    def call(*argv: str) -> None:
        code, _output, error = run([*argv])
        if code:
            action = f"The member keeps its data in {source}. Correct the cause, and run again."
            raise Refusal([Problem(host, " ".join(argv), error.strip(), "success", action, "ServiceFailed")])

    data_dir = static_pods.flags_of(read_text(constants.ETCD_MANIFEST) or "")["data-dir"]
    try:
        call("systemctl", "stop", "kubelet.service")  # it would start the member again
        stopped_pods.end(host, [stopped_pods.ETCD], 60.0, data_dir=data_dir)
        os.makedirs(target, exist_ok=True)
        os.chmod(target, 0o700)
        os.chown(target, os.stat(source).st_uid, os.stat(source).st_gid)
        shutil.rmtree(f"{target}/{_COPY}", ignore_errors=True)
        if _is_up_to_date(f"{target}/{backup_name}", f"{source}/member"):
            # The way back. It needs no space, and works if the new folder has lost its data.
            os.rename(f"{target}/{backup_name}", f"{target}/{_COPY}")
        else:
            call("cp", "--archive", f"{source}/member", f"{target}/{_COPY}")
        if os.path.lexists(f"{target}/member"):
            os.rename(f"{target}/member", f"{target}/{backup_name}.earlier")
        os.rename(f"{target}/{_COPY}", f"{target}/member")
        call("sync", "--file-system", target)
        yield
        call("sync", "--file-system", constants.ETCD_MANIFEST)
        with contextlib.suppress(FileNotFoundError):
            os.rename(f"{source}/member", f"{source}/{backup_name}")
    finally:
        run(["systemctl", "start", "kubelet.service"])

# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decrypt a snapshot on a host with a private key that stays on the controller."""

from __future__ import annotations

import codecs
import os
from typing import Any

from ansible.errors import AnsibleActionFail
from ansible.plugins.action import ActionBase

from ansible_collections.kubeadm.ha.plugins.module_utils._common import age
from ansible_collections.kubeadm.ha.plugins.module_utils._common.outcome import NO_CRYPTOGRAPHY
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import Problem, Refusal
from ansible_collections.kubeadm.ha.plugins.module_utils._snapshot import archive, decryption, format1, pem_keys

_LONGEST_KEY_FILE = 1 << 20


def chosen(src: str, cluster_id: str) -> str:
    """The path of a snapshot: ``src``, or the newest one of this cluster if it is a folder.

    Raises:
        Refusal: there is none.
    """
    src = os.path.expanduser(src)
    if os.path.isfile(src):
        return src
    found = archive.stored(src, cluster_id)
    if not found:
        wanted = f"a snapshot of cluster {cluster_id}" if cluster_id else "a snapshot"
        action = "Correct the path, or take a snapshot."
        raise Refusal([Problem("controller", src, "none", wanted, action, "SnapshotMissing")])
    return found[0]


def look(src: str, private_key: str, cluster_id: str, passphrase: str = "") -> tuple[dict[str, Any], bytes]:
    """The manifest of a snapshot, and the key of the file.

    Args:
        src: path of the snapshot.
        private_key: path of the private key.
        cluster_id: the expected one. Empty accepts any cluster.
        passphrase: of a private key in PEM.

    Raises:
        AgeError: this is not a snapshot, or not one for this private key.
        Refusal: it is a snapshot of another cluster.
        OSError: a file cannot be read.
    """
    with open(private_key, "rb") as file:
        content = file.read(_LONGEST_KEY_FILE)
    # Windows PowerShell saves the output of age-keygen as UTF-16.
    identity = content.decode("utf-16" if content.startswith(codecs.BOM_UTF16_LE) else "utf-8-sig", "replace")
    if old := format1.read_header(src):
        file_key = format1.file_key(src, old, pem_keys.private_key(identity, passphrase))
        manifest = format1.manifest(old)
    else:
        with open(src, "rb") as file:
            header = age.read_header(file)
            if "-----BEGIN " in identity:
                file_key = pem_keys.decrypt_header(header, pem_keys.private_key(identity, passphrase))
            else:
                file_key = age.decrypt_header(header, identity)
            manifest = archive.manifest_of(age.decrypt(file, file_key))
    if cluster_id not in ("", manifest["cluster_id"]):
        subject, found, action = f"{src}: cluster ID", manifest["cluster_id"], "Use a snapshot of this cluster."
        raise Refusal([Problem("controller", subject, found, cluster_id, action, "ForeignCluster")])
    return manifest, file_key


class ActionModule(ActionBase):
    """See plugins/modules/open_snapshot.py for the options and results."""

    TRANSFERS_FILES = True
    _supports_check_mode = True

    def run(self, tmp: str | None = None, task_vars: dict[str, Any] | None = None) -> dict[str, Any]:
        result: dict[str, Any] = super().run(tmp, task_vars)
        if age.IMPORT_ERROR:
            raise AnsibleActionFail(NO_CRYPTOGRAPHY)
        options = dict(self._task.args)
        passphrase = str(options.pop("passphrase", None) or "")  # it must not reach the host
        # The first call checks the options and creates the host's key. The second one decrypts the snapshot.
        request = self._execute_module(module_args={**options}, task_vars=task_vars)
        public_key = request.pop("_public_key", "")
        if request.get("failed"):
            return {**result, **request}
        cluster_id = request.get("cluster_id") or options.get("cluster_id") or ""
        try:
            src = chosen(options["src"], cluster_id)
            manifest, file_key = look(src, os.path.expanduser(options["private_key"]), cluster_id, passphrase)
        except (age.AgeError, Refusal, OSError) as error:
            raise AnsibleActionFail(str(error)) from None
        if self._task.check_mode:
            return {**result, **request, "file": src, "manifest": manifest}
        copy = self._transfer_file(src, self._connection._shell.join_path(self._connection._shell.tmpdir, "snapshot"))
        header = decryption.header_for(public_key, src, file_key)
        done = self._execute_module(module_args={**options, "src": copy, "header": header}, task_vars=task_vars)
        done.pop("_public_key", None)
        return {**result, **done, "file": src, "manifest": manifest}

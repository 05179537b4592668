# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Seal the files of ``files.listed`` for another control plane, and write them there."""

from __future__ import annotations

import base64
import os
import stat
from collections.abc import Mapping, Sequence
from typing import Any

from .._common import constants
from .._common.changes import difference
from .._common.files import write_atomic
from .._common.problems import Problem, Refusal
from .._pki import sealing
from . import files

_PURPOSE = {"files of": "control plane"}


def seal(contents: Mapping[str, bytes], public_key: str) -> str:
    """Encrypt files for the host that has requested them."""
    return sealing.seal(
        {path: base64.b64encode(content).decode() for path, content in contents.items()}, public_key, _PURPOSE
    )


def export(receivers: Mapping[str, str]) -> dict[str, Any]:
    """Return the ``files`` of ``files.listed``, and ``envelopes`` with their content, sealed for each receiver."""
    entries = files.listed()
    contents = {entry["path"]: files.read(entry["path"]) for entry in entries}
    return {"files": entries, "envelopes": {host: seal(contents, key) for host, key in receivers.items() if key}}


class Replacement:
    """The files that this host lacks, or has with another content.

    Attributes:
        diffs: they show only files that everybody may read.
    """

    def __init__(self, wanted: Sequence[Mapping[str, Any]]) -> None:
        """Compare entries like those of ``files.listed`` with this host. Public ones can have their ``content``."""
        self._before = {entry["path"]: _state(entry["path"]) for entry in wanted}
        self._wanted = [entry for entry in wanted if self._differs(entry)]
        self.paths = [str(entry["path"]) for entry in self._wanted]
        self.diffs = [self._diff(entry) for entry in self._wanted]

    def _differs(self, entry: Mapping[str, Any]) -> bool:
        before = self._before[entry["path"]]
        if before is None:
            return True
        if entry.get("keep"):
            return False
        return bool((files.digest(entry["path"], before[0]), before[1]) != (entry["digest"], entry["mode"]))

    def _diff(self, entry: Mapping[str, Any]) -> dict[str, str]:
        content, mode = self._before[entry["path"]] or (b"", files.PUBLIC_MODE)
        is_public = "content" in entry and mode & stat.S_IROTH
        before = content.decode(errors="replace") if is_public or not content else "(a secret)"
        return difference(entry["path"], before, entry.get("content", "(a new secret)"))

    def apply(self, envelope: str | None) -> None:
        """Write the files.

        Raises:
            AgeError: the envelope is not for this host.
            Refusal: it lacks a file.
        """
        sealed = sealing.unseal(envelope, sealing.take(files.KEY), _PURPOSE) if envelope else {}
        contents = {path: base64.b64decode(text) for path, text in sealed.items()}
        contents |= {entry["path"]: entry["content"].encode() for entry in self._wanted if "content" in entry}
        for path in {*self.paths} - contents.keys():
            raise Refusal(
                [Problem("", path, "no content", "its content in the envelope", "Run again.", "CertificateTransfer")]
            )
        for entry in self._wanted:
            if files.is_below(entry["path"], [constants.OWN_FILES]):
                os.makedirs(constants.OWN_FILES, mode=0o700, exist_ok=True)
            write_atomic(entry["path"], contents[entry["path"]], entry["mode"])

    def undo(self) -> None:
        """Restore the old contents. New files stay, because another pod may already read them."""
        for path in self.paths:
            if (before := self._before[path]) and _state(path) != before:
                write_atomic(path, *before)


def _state(path: str) -> tuple[bytes, int] | None:
    return (files.read(path), stat.S_IMODE(os.stat(path).st_mode)) if os.path.exists(path) else None

# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Reads the files that charts and files of the control plane name, and gives their fields the usual types."""

from __future__ import annotations

import contextlib
import datetime
import json
import os
import re
from collections.abc import Callable, Mapping
from dataclasses import dataclass
from typing import Any

from ansible.errors import AnsibleError

from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import Problem, Refusal

from . import documents, limits, variables

_TYPES = {**dict.fromkeys(("adopt", "early", "once", "secret", "skip_crds", "wait"), bool), "timeout_seconds": int}
_ENCRYPTED_PARTS = re.compile(r"!vault +\|-?\s+\$ANSIBLE_VAULT;|(?m:^sops:)(?s:.*)\bmac: ENC\[")
_ADVICE_FOR_ANSIBLE_SYNTAX = "Correct the file. Only Helm reads it: put {{ in quotes, and remove !unsafe."


@dataclass(frozen=True)
class Reader:
    """Reads the files of an entry. Its methods take the subject and the fields of the entry, and raise ``Refusal``."""

    host: str
    folder: str
    decrypt: Callable[[bytes], bytes]

    def chart(self, subject: str, fields: Mapping[str, Any]) -> dict[str, Any]:
        """Return an entry of ``cluster_charts``. Each of its ``values_files`` has its ``text`` and ``documents``."""
        entry, paths = _with_usual_types(fields), fields.get("values_files")
        if "values" in entry:
            entry["values"] = as_json(entry["values"])
        if isinstance(entry.get("ca"), str):
            entry["ca"] = entry["ca"].replace("\ufeff", "")
        if isinstance(paths, list):
            needed = enumerate(() if entry.get("state") == "absent" else paths)
            entry["values_files"] = [
                self._values_file(f"{subject}.values_files[{index}]", path) for index, path in needed
            ]
        return entry

    def file(self, subject: str, fields: Mapping[str, Any]) -> dict[str, Any]:
        """Return an entry of ``cluster_control_plane_files``, with the text of ``src`` as its ``content``."""
        entry = _with_usual_types(fields)
        if (path := entry.pop("src", None)) is not None:
            if entry.get("content") is not None:
                raise self._refusal(subject, "src and content", "only one of them", "Remove the other.")
            entry["content"] = self.text(f"{subject}.src", path)
            if not entry["content"]:
                raise self._refusal(f"{subject}.src", f"nothing in {path}", "text", "Correct the file.")
        return entry

    def manifest(self, _subject: str, fields: Mapping[str, Any]) -> dict[str, Any]:
        """Return an entry of ``cluster_manifests``. Its files are read later, and only by the runs that need them."""
        return dict(as_json(_with_usual_types(fields)))

    def place(self, path: str) -> str:
        """Return the path on the controller. A relative one starts in the inventory's folder."""
        return os.path.join(self.folder, os.path.expanduser(path))

    def _values_file(self, subject: str, path: Any) -> dict[str, Any]:
        text = self.text(subject, path)
        try:
            loaded = documents.load(text, limits.VARIABLE)
        except limits.TooLarge as error:
            raise Refusal([error.problem(self.host, subject)]) from None
        except ValueError as error:  # it can quote a password that begins with * or !
            line = "".join(re.findall(r" in line \d+$", str(error)))
            action = _ADVICE_FOR_ANSIBLE_SYNTAX if re.search(r": +(!unsafe\b|{{)", text) else "Correct the file."
            raise self._refusal(subject, f"{path} with a mistake{line}", "YAML", action) from None
        if not all(isinstance(document, dict) for document in loaded):
            raise self._refusal(subject, f"no mapping in {path}", "the values of a chart", "Correct the file.")
        return {"text": text, "documents": loaded}

    def text(self, subject: str, path: Any, limit: limits.Limits = limits.VARIABLE) -> str:
        """Return the text of a file, decrypted if ansible-vault has encrypted it."""
        action = "Correct it. A relative path starts in the inventory's folder."
        if not isinstance(path, str) or not path.isprintable():
            raise self._refusal(subject, "another value", "a path on the controller", action)
        full_path = self.place(path)
        try:
            with open(full_path, "rb") as stream:
                content = stream.read(limit.size + 1)
            limit.check(len(content))
            if (text := documents.decoded(content)).lstrip().startswith("$ANSIBLE_VAULT;"):
                text = documents.decoded(self.decrypt(text.lstrip().encode()))
        except limits.TooLarge as error:
            raise Refusal([error.problem(self.host, subject)]) from None
        except OSError as error:
            shown = full_path if re.fullmatch(r"[\w./~ -]+", path) else "a text"  # it can be the content
            raise self._refusal(subject, f"{shown} ({error.strerror})", "a readable file", action) from None
        except UnicodeError:
            raise self._refusal(subject, f"other data in {full_path}", "text in UTF-8", "Correct the file.") from None
        except AnsibleError:
            action = "Give its password, for example with --ask-vault-pass, and check that the file is complete."
            raise self._refusal(
                subject, f"no password that decrypts {full_path}", "the vault's password", action
            ) from None
        if _ENCRYPTED_PARTS.search(text):
            action = "Decrypt them, and encrypt the whole file with ansible-vault."
            raise self._refusal(
                subject, f"single encrypted values in {full_path}", "values that programs can read", action
            )
        if documents.is_template(path, text):
            action = "Ansible resolves no template in it. Put lookup('template', …) into objects, values or content."
            raise self._refusal(subject, f"the template {full_path}", "a plain file", action)
        return text

    def _refusal(self, subject: str, found: str, expected: str, action: str) -> Refusal:
        return Refusal([Problem(self.host, subject, found, expected, action, "InvalidVariable")])


def _with_usual_types(entry: Mapping[str, Any]) -> dict[str, Any]:
    converted = {name: variables.as_type(kind, entry.get(name)) for name, kind in _TYPES.items()}
    return {**entry, **{name: value for name, value in converted.items() if value is not None}}


def as_json(value: Any) -> Any:
    """Return the value with dates and all names as text, as Helm reads them.

    The form in which a time was written is lost, so that stays an error.
    """
    if isinstance(value, Mapping):
        converted = {as_json(name): as_json(child) for name, child in value.items()}
        with contextlib.suppress(TypeError):
            sorted(converted)
            return converted  # the digest of a release depends on the order of numbers
        return {
            json.dumps(name) if isinstance(name, (int, float)) else name: child for name, child in converted.items()
        }
    if isinstance(value, list):
        return [*map(as_json, value)]
    is_day = isinstance(value, datetime.date) and not isinstance(value, datetime.datetime)
    return value.isoformat() if is_day else value

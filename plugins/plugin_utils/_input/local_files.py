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

_TYPES = {"adopt": bool, "once": bool, "skip_crds": bool, "wait": bool, "secret": bool, "timeout_seconds": int}
_ENCRYPTED_PARTS = re.compile(r"!vault +\|-?\s+\$ANSIBLE_VAULT;|(?m:^sops:)(?s:.*)\bmac: ENC\[")
_NOT_OF_ANSIBLE = "Correct the file. Only Helm reads it: put {{ in quotes, and remove !unsafe."


@dataclass(frozen=True)
class Reader:
    """Its methods take the subject and the fields of an entry, and raise ``Refusal``."""

    host: str
    folder: str
    decrypt: Callable[[bytes], bytes]

    def chart(self, here: str, given: Mapping[str, Any]) -> dict[str, Any]:
        """In the result, each of ``values_files`` is a mapping with its ``text`` and its ``documents``."""
        entry, paths = _typed(given), given.get("values_files")
        if "values" in entry:
            entry["values"] = as_json(entry["values"])
        if isinstance(entry.get("ca"), str):
            entry["ca"] = entry["ca"].replace("\ufeff", "")
        if isinstance(paths, list):
            needed = enumerate(() if entry.get("state") == "absent" else paths)
            entry["values_files"] = [self._values(f"{here}.values_files[{index}]", path) for index, path in needed]
        return entry

    def file(self, here: str, given: Mapping[str, Any]) -> dict[str, Any]:
        entry = _typed(given)
        if (path := entry.pop("src", None)) is not None:
            if entry.get("content") is not None:
                raise self._wrong(here, "src and content", "only one of them", "Remove the other.")
            entry["content"] = self.text(f"{here}.src", path)
            if not entry["content"]:
                raise self._wrong(f"{here}.src", f"nothing in {path}", "text", "Correct the file.")
        return entry

    def manifest(self, _here: str, given: Mapping[str, Any]) -> dict[str, Any]:
        """Its files are read later, and only by the runs that need them."""
        return dict(as_json(_typed(given)))

    def place(self, path: str) -> str:
        return os.path.join(self.folder, os.path.expanduser(path))

    def _values(self, here: str, path: Any) -> dict[str, Any]:
        text = self.text(here, path)
        try:
            found = documents.load(text, limits.VARIABLE)
        except limits.TooLarge as error:
            raise Refusal([error.problem(self.host, here)]) from None
        except ValueError as error:  # it can quote a password that begins with * or !
            line = "".join(re.findall(r" in line \d+$", str(error)))
            action = _NOT_OF_ANSIBLE if re.search(r": +(!unsafe\b|{{)", text) else "Correct the file."
            raise self._wrong(here, f"{path} with a mistake{line}", "YAML", action) from None
        if not all(isinstance(one, dict) for one in found):
            raise self._wrong(here, f"no mapping in {path}", "the values of a chart", "Correct the file.")
        return {"text": text, "documents": found}

    def text(self, here: str, path: Any, limit: limits.Limits = limits.VARIABLE) -> str:
        action = "Correct it. A relative path starts in the inventory's folder."
        if not isinstance(path, str) or not path.isprintable():
            raise self._wrong(here, "another value", "a path on the controller", action)
        place = self.place(path)
        try:
            with open(place, "rb") as stream:
                content = stream.read(limit.size + 1)
            limit.check(len(content))
            if (text := documents.decoded(content)).lstrip().startswith("$ANSIBLE_VAULT;"):
                text = documents.decoded(self.decrypt(text.lstrip().encode()))
        except limits.TooLarge as error:
            raise Refusal([error.problem(self.host, here)]) from None
        except OSError as error:
            shown = place if re.fullmatch(r"[\w./~ -]+", path) else "a text"  # it can be the content
            raise self._wrong(here, f"{shown} ({error.strerror})", "a readable file", action) from None
        except UnicodeError:
            raise self._wrong(here, f"other data in {place}", "text in UTF-8", "Correct the file.") from None
        except AnsibleError:
            action = "Give its password, for example with --ask-vault-pass, and check that the file is complete."
            raise self._wrong(here, f"no password that decrypts {place}", "one", action) from None
        if _ENCRYPTED_PARTS.search(text):
            action = "Decrypt them, and encrypt the whole file with ansible-vault."
            raise self._wrong(here, f"single encrypted values in {place}", "values that programs can read", action)
        return text

    def _wrong(self, here: str, found: str, expected: str, action: str) -> Refusal:
        return Refusal([Problem(self.host, here, found, expected, action, "InvalidVariable")])


def _typed(entry: Mapping[str, Any]) -> dict[str, Any]:
    converted = {name: variables.as_type(kind, entry.get(name)) for name, kind in _TYPES.items()}
    return {**entry, **{name: value for name, value in converted.items() if value is not None}}


def as_json(value: Any) -> Any:
    """Helm reads dates and all names as text. The form in which a time was written is lost, so that stays an error."""
    if isinstance(value, Mapping):
        found = {as_json(name): as_json(inner) for name, inner in value.items()}
        with contextlib.suppress(TypeError):
            sorted(found)
            return found  # the digest of a release depends on the order of numbers
        return {json.dumps(name) if isinstance(name, (int, float)) else name: inner for name, inner in found.items()}
    if isinstance(value, list):
        return [*map(as_json, value)]
    is_day = isinstance(value, datetime.date) and not isinstance(value, datetime.datetime)
    return value.isoformat() if is_day else value

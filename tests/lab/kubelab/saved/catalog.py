# SPDX-License-Identifier: GPL-3.0-or-later
"""The saved states of a lab: their names, their records, and whether they still fit the code."""

from __future__ import annotations

import hashlib
import json
import re
import time
from collections.abc import Iterable, Sequence
from dataclasses import asdict, dataclass, replace
from pathlib import Path

from ..errors import LabError, UsageError
from ..settings import CLONE

CODE = ("ansible.cfg", "site.yml", "meta", "playbooks", "plugins", "roles", "inventories/lab*", "tests/lab")
"""These files and folders of the clone decide what a build leaves on the hosts."""

OLDEST_DAYS = 7
"""The certificates and package lists of a saved cluster age, although it does not run."""

RECORD = "record.json"
_NAME = re.compile(r"[A-Za-z0-9][A-Za-z0-9._-]{0,99}")


@dataclass(frozen=True)
class Record:
    """What the lab was like when it was saved."""

    saved_at: float
    code: str
    """The digest of ``CODE``."""
    cache_folders: list[str]
    """The bases of the disks, which the state does not contain."""
    versions: list[str]
    hosts: list[str]
    running: list[str]
    ready: bool
    """Whether .lab/kubeconfig showed a ready cluster."""
    images: dict[str, list[str]]
    """By host, the names of containerd's images."""
    parts: Sequence[str] = ()
    """The files and folders at the top of the state and of its disks."""
    has_stale_origin: bool = False
    """Whether the lab was loaded from a stale state."""

    def write(self, folder: Path) -> None:
        """Write the record into a complete state."""
        parts = sorted(str(path.relative_to(folder)) for path in (*folder.glob("*"), *folder.glob("hosts/*/*")))
        (folder / RECORD).write_text(json.dumps(asdict(replace(self, parts=parts)), indent=2) + "\n")

    def missing_from_cache(self) -> list[str]:
        return [folder for folder in self.cache_folders if not Path(folder).is_dir()]

    def why_stale(self) -> str:
        """Return why the state has to be built again, or an empty text."""
        if missing := self.missing_from_cache():
            return f"{missing[0]} is no longer in the cache"
        if self.has_stale_origin:
            return "its lab was loaded from a stale state"
        if any(Path(folder).parent.stat().st_mtime > self.saved_at for folder in self.cache_folders):
            return "the cache was built again since it was saved"
        if self.code != code_digest():
            return "the collection or the lab has changed since it was saved"
        if time.time() - self.saved_at > OLDEST_DAYS * 86400:
            return f"it is older than {OLDEST_DAYS} days"
        return ""


class Catalog:
    """The folder with the saved states of a lab."""

    def __init__(self, state: Path) -> None:
        self.root = state / "saved"

    def names(self) -> list[str]:
        return sorted(path.name for path in self.root.glob("*/") if _NAME.fullmatch(path.name))

    def folder(self, name: str) -> Path:
        """Return the folder for this name, which does not have to exist."""
        if not _NAME.fullmatch(name):
            expected = "up to 100 letters, digits, dots, dashes and underscores, beginning with a letter or a digit"
            raise UsageError("name of the state", found=repr(name), expected=expected)
        return self.root / name

    def existing(self, name: str) -> Path:
        """Return the folder of a state that was saved."""
        if not self.folder(name).is_dir():
            raise LabError(
                f"state {name}",
                found="it was not saved",
                expected=f"one of {' '.join(self.names())}" if self.names() else "",
                do="see `lab saved`; the states test-* exist once a test has used them",
            )
        return self.folder(name)

    def record(self, name: str) -> Record:
        """Return the record of a state that has all its parts."""
        folder, advice = self.existing(name), f"run `lab forget {name}`, and save it again"
        try:
            record = Record(**json.loads((folder / RECORD).read_text()))
        except (OSError, ValueError, TypeError) as error:
            raise LabError(f"state {name}", found=f"its record is unreadable ({error})", do=advice) from error
        for part in record.parts:
            if not (folder / part).exists():
                raise LabError(f"state {name}", found=f"{part} is missing", do=advice)
        return record


def code_digest() -> str:
    places = [place for pattern in CODE for place in CLONE.glob(pattern)]
    files = [path for place in places for path in (place, *place.rglob("*"))]
    return digest(path for path in files if path != CLONE / "tests/lab/README.md")


def digest(paths: Iterable[Path]) -> str:
    """Return a digest of these files. It has their whole paths, because a saved inventory links into the clone."""
    result = hashlib.sha256()
    for path in sorted(paths):
        if path.is_file() and "__pycache__" not in path.parts:
            result.update(f"{path}\0".encode() + path.read_bytes())
    return result.hexdigest()

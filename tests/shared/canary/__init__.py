# SPDX-License-Identifier: GPL-3.0-or-later
"""Searches everything that playbook runs print and leave behind for the cluster's secrets.

Each run has its own fact cache. A sampler records processes and temporary files on all hosts. After each test file,
the search looks for every private key, token and certificate key. It covers these records, the hosts' disks, memory and
journals, and this machine's temporary folders.
"""

from __future__ import annotations

import contextlib
import itertools
import os
import shutil
import threading
import time
from collections.abc import Iterator
from pathlib import Path

from . import search
from .harvest import Harvest
from .sampler import Sampler
from .shapes import Known

MARK = "KUBEADM_HA_CANARY"
WAYS = CHECKED, REAL, UNCHANGED, FAILING = "in check mode", "with a change", "without a change", "failing"
WITHOUT_HOSTS = ("artifacts.yml", "bundle.yml")
"""These playbooks never see a secret of the cluster. tests/offline searches their output for a password."""


class Canary:
    """The records of one test file's runs.

    Args:
        state: the lab's folder. The records are in a folder below it.

    Attributes:
        known: the secrets to search for. Tests can add more.
        harvest: collects the secrets from hosts.
        ways: playbooks that ran: the name, and one of ``WAYS``.
    """

    def __init__(self, state: Path) -> None:
        self._state = state
        self._folder = state / "canary" / str(os.getpid())
        self.reset()

    def reset(self) -> None:
        """Forget all secrets and records."""
        shutil.rmtree(self._folder, ignore_errors=True)
        self._begin = time.time()
        self._numbers = itertools.count(1)
        self.known = Known()
        self.harvest = Harvest(self._state, self.known)
        self.ways: set[tuple[str, str]] = set()
        self._lock = threading.Lock()
        self._sampler: Sampler | None = None

    def _create_folder(self) -> Path:
        """Create this session's folder. Remove the folders of ended sessions."""
        with self._lock:
            if not self._folder.exists():
                for other in self._folder.parent.glob("*"):
                    if not Path("/proc", other.name).exists():
                        shutil.rmtree(other, ignore_errors=True)  # another session may remove it, too
                for name in ("facts", "local", "tmp", "runs"):
                    (self._folder / name).mkdir(parents=True)
                self._folder.chmod(0o700)
        return self._folder

    @property
    def runs(self) -> Path:
        """The folder with the output of each run."""
        return self._create_folder() / "runs"

    def environment(self) -> dict[str, str]:
        """Environment variables that make ansible-playbook write its cache, log and temporary files to the folder."""
        folder = self._create_folder()
        return {
            MARK: str(folder),
            "ANSIBLE_CACHE_PLUGIN": "jsonfile",
            # One cache for each run, so that no run depends on the facts of another.
            "ANSIBLE_CACHE_PLUGIN_CONNECTION": str(folder / "facts" / str(next(self._numbers))),
            "ANSIBLE_LOCAL_TEMP": str(folder / "local"),
            "ANSIBLE_LOG_PATH": str(folder / "ansible.log"),
            "TMPDIR": str(folder / "tmp"),
        }

    @contextlib.contextmanager
    def watching(self) -> Iterator[None]:
        """Record processes and temporary files while a run lasts."""
        folder = self._create_folder()
        with self._lock:
            if self._sampler is None:
                own = [folder / "local", folder / "tmp", folder / "facts"]
                seen = (folder / "processes", folder / "temporary files")
                self._sampler = Sampler(self._state, self.harvest, f"{MARK}={folder}".encode(), own, *seen)
        with self._sampler:
            yield

    def keep(self, book: str, argv: tuple[str, ...], code: int, *shown: str, changed: bool = False) -> None:
        """Keep the output of a run."""
        way = CHECKED if "--check" in argv else REAL if changed else UNCHANGED
        self.ways.add((Path(book).name, FAILING if code else way))
        (self.runs / f"{next(self._numbers)} {Path(book).stem}").write_text("\n".join(shown))

    def search(self, *own: Path) -> list[str]:
        """Search everything. Return one line for each place with a secret.

        Args:
            own: the tests' own folders. They may contain secrets.
        """
        folder = self._create_folder()
        self.harvest.collect()
        # They contain the keys of users. Parallel suites use other folders, so their keys are not secrets here.
        self.harvest.collect_from_users(path for place in own for path in search.changed_since(place, self._begin, ()))
        # The search of the lab's hosts is separate.
        outside = {self._state, *own, *Path("/tmp").glob("pytest-of-*")}
        places = (self._state / "logs", self._state.parent, Path.home() / ".ansible", Path("/tmp"))
        written = (path for place in places for path in search.changed_since(place, self._begin, outside - {place}))
        search.journals(self._state, folder)
        # One call for all files, because grep needs long to load so many patterns.
        hosts = (*search.disks(self._state), *search.memories(self._state))
        found = search.files(self.known, [folder, *written, *hosts])
        return [f"{place} ({where})" for place, where in sorted(found.items())]

    def insecure_files(self) -> list[str]:
        """Cluster files that users other than root can read or change."""
        return search.insecure_files(self._state)

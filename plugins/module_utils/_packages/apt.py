# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""apt and dpkg: read their output, write their files, and run them."""

from __future__ import annotations

import fnmatch
import glob
import os
import re
import shutil
import time
from collections.abc import Mapping
from dataclasses import dataclass
from typing import TYPE_CHECKING

from .._common.changes import ChangeFailed
from .._common.files import WRITTEN, read_text, write_atomic
from . import openpgp

if TYPE_CHECKING:  # the program for backups imports this file without Ansible
    from ansible.module_utils.basic import AnsibleModule

KEYRINGS = "/etc/apt/keyrings"
SOURCES = "/etc/apt/sources.list.d"
LISTS = "/var/lib/apt/lists"
PREFERENCES = "/etc/apt/preferences.d"
# dpkg keeps its unfinished operations in this folder, in files with numbers as names. While there are any, apt does not
# work (dpkg(1); debSystem::CheckUpdates in apt).
NOTES = "/var/lib/dpkg/updates"

ANY = "*"
CONFIGURE = ("dpkg", "--configure", "-a", "--force-confdef", "--force-confold")
ENVIRONMENT = {"LC_ALL": "C", "DEBIAN_FRONTEND": "noninteractive"}
STATUS_FORMAT = "${Package}\\t${Version}\\t${db:Status-Want}\\t${db:Status-Status}\\n"
# Hooks of `apt-get update` change the host. On Ubuntu, one of them marks its lists as updated.
NO_HOOKS = "".join(f"#clear APT::Update::{hook};\n" for hook in ("Pre-Invoke", "Post-Invoke", "Post-Invoke-Success"))
_ARMOUR = "-----BEGIN PGP PUBLIC KEY BLOCK-----"
LOCKED = re.compile(r"Could not get lock|lock was locked by|is another process using it")


@dataclass(frozen=True)
class Installed:
    """One installed package.

    Attributes:
        version: the full version with Debian's revision.
        held: it is on hold.
        whole: its installation has finished.
    """

    version: str
    held: bool
    whole: bool


def parse_status(output: str) -> dict[str, Installed]:
    """The installed packages by name, from dpkg-query with ``STATUS_FORMAT``."""
    rows = [line.split("\t") for line in output.splitlines() if line.count("\t") == 3]
    return {
        name: Installed(version, want == "hold", status == "installed")
        for name, version, want, status in rows
        if status not in ("not-installed", "config-files")
    }


def parse_madison(output: str) -> dict[str, list[str]]:
    """The available versions by package, the newest first, from ``apt-cache madison``."""
    found: dict[str, list[str]] = {}
    for line in output.splitlines():
        cells = [cell.strip() for cell in line.split("|")]
        if len(cells) == 3 and cells[2].endswith("Packages"):
            found.setdefault(cells[0], []).append(cells[1])
    return found


def matches(version: str, pattern: str) -> bool:
    """Whether a version matches a pattern with apt's wildcards."""
    return fnmatch.fnmatchcase(version, pattern)


def is_satisfied(installed: Installed | None, pattern: str) -> bool:
    return installed is not None and installed.whole and matches(installed.version, pattern)


def key_file(name: str, key: bytes) -> str:
    """The path for a repository's key. apt needs another suffix for armoured keys than for binary ones."""
    return f"{KEYRINGS}/{name}.{'asc' if is_armoured(key) else 'gpg'}"


def is_armoured(key: bytes) -> bool:
    return _ARMOUR.encode() in key


def source(url: str, key_path: str, key_from: str) -> str:
    """The source file of a flat repository with its own key. A comment contains the origin of the key."""
    return f"{WRITTEN} The key is from {key_from}\nTypes: deb\nURIs: {url}\nSuites: /\nSigned-By: {key_path}\n"


def signed_by(source: str) -> list[str]:
    """The paths of the keys in a source file."""
    return re.findall(r"^Signed-By: (\S+)$", source, re.MULTILINE)


def preferences(packages: Mapping[str, str]) -> str:
    """A preferences file that keeps these versions. The priority 1000 allows no downgrade."""
    pins = [
        f"Package: {name}\nPin: version {pattern}\nPin-Priority: 1000\n"
        for name, pattern in sorted(packages.items())
        if pattern != ANY
    ]
    return "\n".join([f"{WRITTEN}\n", *pins])


def interrupted() -> bool:
    """Whether dpkg was interrupted on this host, or is running."""
    try:
        return any(name.isdigit() for name in os.listdir(NOTES))
    except OSError:
        return False


def expired_keys() -> list[str]:
    """The expired keys of repositories that this collection has added."""
    sources = [read_text(path) or "" for path in sorted(glob.glob(f"{SOURCES}/*.sources"))]
    paths = [path for source in sources if source.startswith(WRITTEN) for path in signed_by(source)]
    return [path for path in paths if _has_expired(path)]


def _has_expired(path: str) -> bool:
    try:
        with open(path, "rb") as file:
            return all(key.expires < time.time() for key in openpgp.read(file.read()))
    except (OSError, ValueError):
        return False  # apt reports the error


def apart(folder: str) -> list[str]:
    """The options with which apt reads only the sources.list in this folder, and keeps its lists and files there."""
    for name in ("lists/partial", "archives/partial"):
        os.makedirs(f"{folder}/{name}", exist_ok=True)
    write_atomic(f"{folder}/hooks.conf", NO_HOOKS.encode(), 0o644)
    settings = [f"Dir::Etc::sourcelist={folder}/sources.list", f"Dir::State::lists={folder}/lists"]
    settings += [f"Dir::Etc::{name}={folder}/lists/partial" for name in ("sourceparts", "preferencesparts")]
    settings += ["Dir::Etc::preferences=/dev/null", "APT::Default-Release=", "APT::Sandbox::User=root"]
    settings += [f"Dir::Cache::archives={folder}/archives", "Dir::Cache::pkgcache=", "Dir::Cache::srcpkgcache="]
    return [f"--config-file={folder}/hooks.conf", *(f"--option={one}" for one in settings)]


def with_copied_lists(folder: str) -> list[str]:
    """The options with which apt uses the host's sources, but a copy of its lists in this folder."""
    os.makedirs(f"{folder}/lists/partial")
    for path in filter(os.path.isfile, glob.glob(f"{LISTS}/*_*")):
        shutil.copy2(path, f"{folder}/lists")
    write_atomic(f"{folder}/hooks.conf", NO_HOOKS.encode(), 0o644)
    settings = [f"Dir::State::lists={folder}/lists", "Dir::Cache::pkgcache=", "Dir::Cache::srcpkgcache="]
    return [f"--config-file={folder}/hooks.conf", *(f"--option={one}" for one in settings)]


def run(module: AnsibleModule, argv: list[str], patience: float) -> str:
    """Run a command of apt or dpkg, and return its output. If another process uses them, wait for it.

    Args:
        module: runs the command.
        argv: the command.
        patience: seconds to wait for other processes.

    Raises:
        ChangeFailed: the command has failed. The message is the end of its output.
    """
    deadline = time.monotonic() + patience
    while True:
        code, output, error = module.run_command(argv, environ_update=ENVIRONMENT)
        if code == 0:
            return output
        if not LOCKED.search(error) or time.monotonic() > deadline:
            lines = (error.strip() or output.strip()).splitlines()
            raise ChangeFailed("\n".join(lines[-10:]) or f"{' '.join(argv[:2])}: exit code {code}")
        time.sleep(1)

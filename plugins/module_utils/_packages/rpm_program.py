# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Take a program out of a signed package in a repository for dnf. The host's repositories and keys do not change."""

from __future__ import annotations

import io
import os
import platform
import shutil
import subprocess
import tarfile
import tempfile
from pathlib import Path

from .._common import download
from .._common.problems import Problem, Refusal

_SECONDS = 120
_PAUSE_SECONDS = 2.0


def save(name: str, version: str, repository: str, key_url: str, dest: str) -> None:
    """Write the program with the name of its package to ``dest``.

    Raises:
        Refusal: the repository does not give a package of this version with a valid signature.
    """
    with tempfile.TemporaryDirectory(prefix="kubeadm-ha-") as folder:
        package, key = f"{folder}/package.rpm", f"{folder}/key.asc"
        try:
            download.save(_location(f"{name}-{version}", repository, folder), package, _PAUSE_SECONDS, timeout=30)
            download.save(key_url, key, _PAUSE_SECONDS, timeout=30)
            _verify(package, key, database=f"{folder}/keys")
            _extract(package, f"./usr/bin/{name}", dest)
        except (*download.ERRORS, subprocess.SubprocessError, tarfile.TarError, KeyError) as error:
            found, expected = f"no package {name} {version} ({' '.join(str(error).split())})", "a signed one"
            action = "Check the version, the repository, its key and the proxy."
            raise Refusal([Problem("", repository, found, expected, action, "PackageRepository")]) from error


def _location(package: str, repository: str, folder: str) -> str:
    # In a file, because the URL can have a password.
    Path(folder, "asked.repo").write_text(
        f"[asked]\nname=asked\nbaseurl={repository}\nskip_if_unavailable=0\n", "utf-8"
    )
    settings = [f"--setopt={name}={folder}" for name in ("reposdir", "cachedir", "logdir", "persistdir")]
    query = ["--quiet", "--location", "--latest-limit=1", f"--arch={platform.machine()}", "--setopt=excludepkgs="]
    locations = [
        word for word in _run("dnf", "repoquery", *settings, *query, package).decode().split() if "://" in word
    ]
    if not locations:
        raise ValueError("the repository does not list it")
    return locations[0]


def _verify(package: str, key: str, database: str) -> None:
    os.mkdir(database)
    _run("rpmkeys", f"--dbpath={database}", "--import", key)
    # For a package without a signature, rpmkeys also ends with 0.
    if b"signatures OK" not in _run("rpmkeys", f"--dbpath={database}", "--checksig", package):
        raise ValueError("it has no signature")


def _extract(package: str, member: str, dest: str) -> None:
    content = _run("rpm2archive", "-", stdin=Path(package).read_bytes())
    with tarfile.open(fileobj=io.BytesIO(content)) as archive, open(dest, "wb") as file:
        shutil.copyfileobj(archive.extractfile(member) or io.BytesIO(), file)


def _run(*argv: str, stdin: bytes = b"") -> bytes:
    environment = {**os.environ, "LC_ALL": "C"}
    # pylint: disable-next=ansible-bad-function  # run_command has no timeout
    process = subprocess.run(argv, input=stdin, capture_output=True, check=False, env=environment, timeout=_SECONDS)
    if process.returncode != 0:
        raise ValueError((process.stderr or process.stdout).decode(errors="replace").strip().rpartition("\n")[2])
    return process.stdout

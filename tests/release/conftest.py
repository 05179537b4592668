# SPDX-License-Identifier: GPL-3.0-or-later
"""The release file of the last commit. It is built as MAINTAINERS.md describes."""

from __future__ import annotations

import tarfile
from pathlib import Path

import pytest
from release_tools import ARCHIVE, ROOT, run


@pytest.fixture(scope="session", autouse=True)
def tools() -> None:
    run(ROOT, "make", "release-tools")


@pytest.fixture(scope="session")
def clone(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """A clone with the commit of a release, and the release file."""
    folder = tmp_path_factory.mktemp("clone")
    run(folder, "git", "clone", "--quiet", str(ROOT), ".")
    run(folder, "antsibull-changelog", "release", "--update-existing")
    run(folder, "git", "add", "--all")
    author = ("-c", "user.name=T", "-c", "user.email=t@example.com")
    run(folder, "git", *author, "commit", "--quiet", "--allow-empty", "--message=Release")
    run(folder, ".ci/release")
    return folder


@pytest.fixture(scope="session")
def installed(clone: Path, tmp_path_factory: pytest.TempPathFactory) -> Path:
    folder = tmp_path_factory.mktemp("installed")
    with tarfile.open(clone / ARCHIVE) as archive:
        archive.extractall(folder)
    return folder

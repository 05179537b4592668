# SPDX-License-Identifier: GPL-3.0-or-later
"""The release file: a maintainer follows MAINTAINERS.md, and a user gets the collection from Galaxy."""

from __future__ import annotations

import re
from pathlib import Path

from release_tools import ARCHIVE, VERSION, run

SBOM = f"kubeadm-ha-{VERSION}.spdx"
LINK = re.compile(r"\]\(([^)#\s]+)[^)]*\)")


def test_another_clone_builds_the_same_files(clone: Path, tmp_path: Path) -> None:
    run(tmp_path, "git", "clone", "--quiet", str(clone), ".")
    run(tmp_path, ".ci/release")
    for name in (ARCHIVE, SBOM):
        assert (tmp_path / name).read_bytes() == (clone / name).read_bytes()


def test_file_has_only_what_users_need(installed: Path) -> None:
    assert {path.name for path in installed.iterdir()} == {
        *("MANIFEST.json", "FILES.json", "LICENSE", "LICENSES", "REUSE.toml"),
        *("README.md", "CHANGELOG.md", "CODE_OF_CONDUCT.md", "MAINTAINERS.md", "SECURITY.md"),
        *(".ansible-lint", "ansible.cfg", "bindep.txt", "execution-environment.yml", "requirements.txt"),
        *("changelogs", "docs", "extensions", "inventories", "meta", "playbooks", "plugins", "roles"),
    }


def test_links_of_the_readme_work_on_galaxy(installed: Path) -> None:
    assert [link for link in LINK.findall((installed / "README.md").read_text()) if "://" not in link] == []


def test_links_of_other_pages_work_in_the_installed_collection(installed: Path) -> None:
    links = [(page, link) for page in installed.rglob("*.md") for link in LINK.findall(page.read_text())]
    assert len(links) > 100
    assert [
        (str(page.relative_to(installed)), link)
        for page, link in links
        if "://" not in link and not (page.parent / link).exists()
    ] == []


def test_galaxy_has_no_findings(clone: Path) -> None:
    output = run(clone, "python", "-m", "galaxy_importer.main", ARCHIVE)
    assert "Importer processing completed successfully" in output
    assert [line for line in output.splitlines() if re.match("WARNING|ERROR", line)] == []


def test_each_file_has_a_licence(clone: Path) -> None:
    run(clone, "reuse", "lint")


def test_sbom_lists_each_file(clone: Path, installed: Path) -> None:
    listed = re.findall(r"(?m)^FileName: \./(.+)$", (clone / SBOM).read_text())
    files = [path for path in installed.rglob("*") if path.is_file() and path.stat().st_size]
    missing = {str(path.relative_to(installed)) for path in files} - set(listed)
    assert missing == {"LICENSE", "LICENSES/GPL-3.0-or-later.txt", "REUSE.toml"}

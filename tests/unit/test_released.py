# SPDX-License-Identifier: GPL-3.0-or-later
"""No name of a release disappears, and a new name needs a new version."""

from __future__ import annotations

import re
from pathlib import Path

import pytest
import surface

ROOT = Path(__file__).resolve().parents[2]
VERSION = surface.version(ROOT)
RELEASES = surface.releases()


@pytest.fixture(scope="module")
def names() -> set[surface.Name]:
    return surface.names(ROOT)


def test_released_names_still_exist(names: set[surface.Name]) -> None:
    # The variable of a playbook still works if a page no longer shows it.
    current = names | {("playbook variable", word) for word in surface.words(ROOT)}
    assert sorted(surface.released() - current) == []


def test_list_has_every_kind_of_name() -> None:
    assert surface.released() >= {
        ("playbook", "site"),
        ("playbook variable", "snapshot_open_host"),
        ("role", "recovery"),
        ("role etcd main variable", "etcd_patience_seconds"),
        ("variable", "cluster_pod_subnet"),
        ("module", "snapshot_key"),
        ("module etcd_static_pod option", "patience_seconds"),
        ("module node_info return", "traces"),
        ("filter", "cri_socket"),
        ("lookup", "snapshots"),
        ("callback", "phases"),
        ("statistic", "reset_removed"),
        ("message", "NumCPU"),
    }


def minor(version: str) -> list[int]:
    return [int(part) for part in version.split(".")[:2]]


def test_interface_grows_only_with_a_new_minor_version(names: set[surface.Name]) -> None:
    earlier = [minor(one) for one in RELEASES]
    assert minor(VERSION) >= max(earlier)
    if minor(VERSION) in earlier:
        assert sorted(names - surface.released()) == [], "Raise the version in galaxy.yml; see MAINTAINERS.md."
    assert [one for one, added in RELEASES.items() if added and not one.endswith(".0")] == []


def test_each_release_of_the_changelog_is_recorded() -> None:
    assert {*surface.load((ROOT / "changelogs/changelog.yaml").read_text())["releases"]} == {*RELEASES}


@pytest.mark.parametrize("page", ["README.md", "docs/install.md", "docs/awx.md"])
def test_commands_have_the_present_version(page: str) -> None:
    assert {*re.findall(r"kubeadm.ha(?:-ee)?[- :](\d+\.\d+\.\d+)", (ROOT / page).read_text())} == {VERSION}


def claims():
    """Each name with its version_added, or with that of its parent. Options of shared fragments have none."""

    def inside(owner, options, inherited, parent=""):
        for name, spec in (options or {}).items():
            added = max(spec.get("version_added", inherited), inherited, key=minor)  # entry points share options
            yield (owner, parent + name), added
            for key in ("options", "suboptions", "contains"):
                yield from inside(owner, spec.get(key), added, f"{parent}{name}.")

    for folder, kind in surface.KINDS.items():
        for path in ROOT.glob(f"plugins/{folder}/[!_]*.py"):
            texts = surface.texts(path)
            spec = surface.load(texts["DOCUMENTATION"])
            added = spec["version_added"]
            yield (kind, path.stem), added
            yield from inside(f"{kind} {path.stem} option", spec.get("options"), added)
            yield from inside(f"{kind} {path.stem} return", surface.load(texts.get("RETURN", "")), added)
    for path in ROOT.glob("roles/*/meta/argument_specs.yml"):
        role = path.parents[1].name
        for entry, spec in surface.load(path.read_text())["argument_specs"].items():
            yield ("role", role) if entry == "main" else (f"role {role} entry", entry), spec["version_added"]
            yield from inside(f"role {role} {entry} variable", spec.get("options"), spec["version_added"])


def test_version_added_is_the_first_version_with_the_name() -> None:
    first = {name: version for version, added in RELEASES.items() for name in added}
    assert {name: first.get(name, VERSION) for name, added in claims() if added != first.get(name, VERSION)} == {}

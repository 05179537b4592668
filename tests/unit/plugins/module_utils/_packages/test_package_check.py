# SPDX-License-Identifier: GPL-3.0-or-later
"""Packages that apt cannot install. tests/integration/test_repository_key.py uses a real apt."""

from __future__ import annotations

import os
from pathlib import Path

import pytest

from ansible_collections.kubeadm.ha.plugins.module_utils._packages import package_check

MADISON = """\
     socat |  1.7.4.4-2 | http://mirror.example.com/debian bookworm/main amd64 Packages
 conntrack | 1:1.4.7-1+b2 | http://mirror.example.com/debian bookworm/main amd64 Packages
 conntrack | 1:1.4.7-1 | http://security.example.com/debian bookworm-security/main amd64 Packages
"""
DEBIAN = "http://mirror.example.com/debian/dists/bookworm/InRelease"
SECURITY = "http://security.example.com/debian/dists/bookworm-security/InRelease"


@pytest.fixture
def fetched(monkeypatch: pytest.MonkeyPatch) -> dict[str, str]:
    """The output of apt-helper, as ``output``, on a host with current package lists."""
    outputs = {"output": f"Get:1 {DEBIAN} [151 kB]\nGet:2 {SECURITY} [35 kB]\n"}
    answers = {"apt-cache": MADISON, "dpkg-query": "", "apt-get": f"'{DEBIAN}' mirror 0 \n"}
    monkeypatch.setattr(package_check, "_HELPER", os.devnull)
    monkeypatch.setattr(package_check, "_INDEXES", os.devnull)
    monkeypatch.setattr(package_check.shutil, "which", str)
    monkeypatch.setattr(package_check, "_LISTS", ("/proc/self",))
    monkeypatch.setattr(package_check, "_run", lambda *argv: answers.get(argv[0], outputs["output"]))
    return outputs


def test_columns_of_any_width_are_read(fetched: dict[str, str]) -> None:
    assert package_check.unavailable({"socat": "", "conntrack": ""}) == {}
    assert package_check.unavailable({"socat": "", "conntrack": "", "nosuch": ""}) == {"nosuch": ""}


def test_one_available_source_is_enough(fetched: dict[str, str]) -> None:
    fetched["output"] = f"Err:1 {DEBIAN}\n  Could not connect\nGet:2 {SECURITY} [35 kB]\n"
    assert package_check.unavailable({"socat": "", "conntrack": ""}) == {"socat": f"{DEBIAN} (Could not connect)"}


def test_repository_without_a_signed_index_is_no_problem(fetched: dict[str, str]) -> None:
    fetched["output"] = f"Err:1 {DEBIAN}\n  404  Not Found [IP: 192.0.2.1 80]\n"
    assert package_check.unavailable({"socat": "", "conntrack": ""}) == {}


def test_slow_mirror_is_no_problem(fetched: dict[str, str]) -> None:
    fetched["output"] = f"Err:1 {DEBIAN}\n  Connection timed out [IP: 192.0.2.1 80]\n"
    assert package_check.unavailable({"socat": ""}) == {}


def test_password_of_a_repository_is_not_in_arguments(fetched: dict[str, str], monkeypatch: pytest.MonkeyPatch) -> None:
    arguments: list[str] = []
    monkeypatch.setattr(package_check, "_run", lambda *argv: arguments.extend(argv) or "")
    assert package_check.unavailable({"kubeadm": "http://jane:s3cret@mirror.example.com/kubernetes/"}) == {}
    assert "s3cret" not in " ".join(arguments)


def test_missing_output_is_no_problem(fetched: dict[str, str]) -> None:
    fetched["output"] = ""
    assert package_check.unavailable({"conntrack": "", "kubeadm": "http://mirror.example.com/kubernetes/"}) == {}


def test_empty_lists_show_no_missing_package(fetched: dict[str, str], monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(package_check, "_INDEXES", "/nonexistent/*")
    assert package_check.unavailable({"nosuch": ""}) == {}


@pytest.mark.skipif(not os.path.exists(package_check._HELPER), reason="needs apt")
def test_new_lists_show_what_the_old_ones_cannot(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    repository, lists = tmp_path / "repository", tmp_path / "lists"
    repository.mkdir()
    lists.mkdir()
    (repository / "Packages").write_text("Package: offered\nVersion: 1\nArchitecture: all\nFilename: a.deb\n")
    (tmp_path / "sources.list").write_text(f"deb [trusted=yes] file:{repository} ./\n")
    (tmp_path / "apt.conf").write_text(f'Dir::Etc "{tmp_path}"; Dir::State::lists "{lists}"; Dir::Cache "{tmp_path}";')
    monkeypatch.setenv("APT_CONFIG", str(tmp_path / "apt.conf"))
    monkeypatch.setattr(package_check.apt, "LISTS", str(lists))
    monkeypatch.setattr(package_check, "_INDEXES", f"{lists}/*_Packages*")
    asked = {"offered": "", "nosuch": ""}

    assert package_check.unavailable(asked) == {}
    assert package_check.unavailable(asked, fetches_lists=True) == {"nosuch": ""}
    assert not list(lists.glob("*_*"))

    (repository / "Packages").unlink()
    assert package_check.unavailable(asked, fetches_lists=True) == {}

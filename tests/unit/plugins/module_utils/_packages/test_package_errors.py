# SPDX-License-Identifier: GPL-3.0-or-later
"""Errors of the real apt with a configuration of its own, and recorded errors of dnf."""

import os
import shutil
import socket
import subprocess

import pytest

from ansible_collections.kubeadm.ha.plugins.module_utils._packages import errors, sources


@pytest.mark.skipif(not shutil.which("apt-get"), reason="needs apt")
@pytest.mark.parametrize(
    ("name", "entry"),
    [
        ("old.list", "deb file:{folder} legacy main"),
        ("old.list", "deb [arch=amd64] file://{folder}/gone/ /"),
        ("old.list", "deb http://ann:hunter2@{closed}/core:/stable:/v1.28/deb/ /"),
        ("old.list", "deb file:{folder}"),
        ("old.sources", "Types: deb\nURIs: http://{closed}/apt/\nSuites:\n legacy\nComponents: main"),
    ],
)
def test_error_of_apt_names_only_the_file_of_the_broken_source(tmp_path, monkeypatch, name, entry):
    for folder in ("etc/apt/sources.list.d", "etc/apt/apt.conf.d", "var/lib/apt/lists", "var/cache/apt", "good"):
        (tmp_path / folder).mkdir(parents=True)
    (tmp_path / "good/Packages").touch()
    (tmp_path / "apt.conf").write_text(f'Dir "{tmp_path}"; Acquire::Retries "0"; APT::Sandbox::User "root";')
    (tmp_path / "etc/apt/sources.list").write_text(
        f"deb [trusted=yes] file:{tmp_path}/good ./\n# deb file:{tmp_path} legacy main\n"
    )
    broken = tmp_path / "etc/apt/sources.list.d" / name
    environment = {"PATH": os.environ["PATH"], "APT_CONFIG": str(tmp_path / "apt.conf")}
    with socket.socket() as closed:
        closed.bind(("127.0.0.1", 0))
        broken.write_text(entry.format(folder=tmp_path, closed=f"127.0.0.1:{closed.getsockname()[1]}") + "\n")
        update = subprocess.run(["apt-get", "update"], env=environment, capture_output=True, text=True, check=False)
    monkeypatch.setattr(sources, "ETC", str(tmp_path / "etc"))
    problem = errors.explain("packages", update.stderr, sources.read())
    assert (problem.code, problem.subject) == ("PackageRepository", f"package source in {broken}"), update.stderr
    assert "hunter2" not in str(problem)


def test_error_of_dnf_names_the_file_of_the_repository():
    files = {"/etc/yum.repos.d/a.repo": "[base]\n[old-k8s]\n", "/etc/yum.repos.d/b.repo": "[old]\n"}
    problem = errors.explain("", "Failed to download metadata for repo 'old-k8s': Cannot download repomd.xml", files)
    assert (problem.code, problem.subject) == ("PackageRepository", "package source in /etc/yum.repos.d/a.repo")


@pytest.mark.parametrize(
    ("output", "code"),
    [
        ("No package matching 'haproxy' is available", "MissingPackage"),
        ("No package haproxy available.", "MissingPackage"),
        ("E: Failed to fetch file:/a  Error writing to file - write (28: No space left on device)", "DiskSpace"),
        ("E: Sub-process /usr/bin/dpkg returned an error code (1)", "PackageFailed"),
    ],
)
def test_each_error_has_a_code_and_keeps_its_text(output, code):
    problem = errors.explain("packages haproxy", output, {})
    assert problem.code == code
    assert output in problem.found

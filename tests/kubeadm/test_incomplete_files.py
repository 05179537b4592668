# SPDX-License-Identifier: GPL-3.0-or-later
"""kubeadm continues after a power cut during the creation of certificates, if incomplete files are removed."""

from __future__ import annotations

import subprocess
from pathlib import Path

import pytest

from ansible_collections.kubeadm.ha.plugins.module_utils._common import versions
from ansible_collections.kubeadm.ha.plugins.module_utils._common.files import read_each
from ansible_collections.kubeadm.ha.plugins.module_utils._pki import files as pki


def make_certificates(program: Path, version: versions.Version, folder: Path) -> subprocess.CompletedProcess[str]:
    words = ["init", "phase", "certs", "all", f"--cert-dir={folder}", f"--kubernetes-version=v{version}"]
    words += ["--control-plane-endpoint=127.0.0.1:6443"]
    return subprocess.run([program, *words], capture_output=True, text=True, check=False)


@pytest.fixture(scope="module")
def complete(program: Path, version: versions.Version, tmp_path_factory: pytest.TempPathFactory) -> Path:
    """All certificates and keys of kubeadm."""
    folder = tmp_path_factory.mktemp("pki")
    assert make_certificates(program, version, folder).returncode == 0
    return folder


def contents(folder: Path) -> dict[str, str | OSError]:
    """The content of the files, as if they were in kubeadm's folder."""
    there = read_each(path.replace(pki.FOLDER, str(folder)) for path in pki.paths(pki.ALL))
    return {path.replace(str(folder), pki.FOLDER): content for path, content in there.items()}


def test_files_of_kubeadm_are_complete(complete: Path) -> None:
    assert len(contents(complete)) == len(pki.paths(pki.ALL))
    assert pki.incomplete(contents(complete)) == []


def test_ca_without_its_key_is_complete(complete: Path) -> None:
    there = contents(complete)
    del there[str(pki.CLUSTER_CA.private)]
    assert pki.incomplete(there) == []


# kubeadm writes a key before its certificate.
DAMAGED = [("ca.crt", False), ("apiserver.crt", False), ("etcd/ca.crt", False), ("sa.pub", False)]
DAMAGED += [(name, True) for name in ("ca.crt", "front-proxy-ca.key", "etcd/peer.crt", "apiserver.key", "sa.key")]


@pytest.mark.parametrize(
    ("name", "emptied"), DAMAGED, ids=[f"{name}-{'empty' if e else 'missing'}" for name, e in DAMAGED]
)
def test_kubeadm_continues_after_incomplete_files_are_removed(
    program: Path, version: versions.Version, complete: Path, tmp_path: Path, name: str, emptied: bool
) -> None:
    folder = tmp_path / "pki"
    subprocess.run(["cp", "--archive", complete, folder], check=True)
    damaged = folder / name
    damaged.write_text("") if emptied else damaged.unlink()
    for path in pki.incomplete(contents(folder)):
        (folder / Path(path).relative_to(pki.FOLDER)).unlink()
    done = make_certificates(program, version, folder)
    assert done.returncode == 0, done.stderr
    assert len(contents(folder)) == len(pki.paths(pki.ALL))
    assert pki.incomplete(contents(folder)) == []

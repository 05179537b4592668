# SPDX-License-Identifier: GPL-3.0-or-later
"""A rehearsal restores a snapshot next to a real etcd and API server. It leaves nothing behind, even if killed."""

from __future__ import annotations

import json
import os
import subprocess
import sys
from pathlib import Path
from typing import Any

import pytest
import yaml
from kubelab.artifacts.parts import parts
from kubelab.cache import Cache
from kubelab.settings import STATE, cache_directory
from rehearsal import ADDRESS
from release import RELEASE

ROOT = Path(__file__).resolve().parents[2]
pytestmark = pytest.mark.on_demand  # tests/operations rehearses a restore on a cluster


@pytest.fixture(scope="module")
def results(program: Path, tmp_path_factory: pytest.TempPathFactory) -> dict[str, Any]:
    """The results of rehearsal.py."""
    etcd = program.parent
    if not (etcd / "etcd").exists():
        log = tmp_path_factory.mktemp("build") / "build.log"
        etcd = Cache(cache_directory(), STATE / "logs").get(parts(log)) / "root/usr/bin"
    api = f"kubeadm.k8s.io/{RELEASE.kubeadm_api}"
    node = {"name": "cp1", "criSocket": "/run/containerd/containerd.sock"}
    configuration = [
        {
            "apiVersion": api,
            "kind": "ClusterConfiguration",
            "kubernetesVersion": RELEASE.tag,
            "etcd": {"local": RELEASE.etcd},
        },
        {
            "apiVersion": api,
            "kind": "InitConfiguration",
            "localAPIEndpoint": {"advertiseAddress": ADDRESS},
            "nodeRegistration": node,
        },
    ]
    options = {
        "kubeadm": str(program),
        "configuration": yaml.safe_dump_all(configuration),
        "programs": {"etcd": str(etcd), "kube-apiserver": str(program.parent)},
    }
    namespaces = ["unshare", "--mount", "--net", "--pid", "--fork", "--mount-proc", "--kill-child"]
    run = subprocess.run(
        [*namespaces, sys.executable, Path(__file__).with_name("rehearsal.py"), json.dumps(options)],
        env={**os.environ, "PYTHONPATH": str(ROOT / ".collections")},
        stdout=subprocess.PIPE,
        text=True,
        check=True,
    )
    return dict(json.loads(run.stdout.splitlines()[-1]))


def test_rehearsal_compares_the_snapshot_with_the_cluster(results: dict[str, Any]) -> None:
    found = results["result"]
    assert found["differences"]["secrets"] == {"cluster": 3, "snapshot": 2}
    assert found["objects"]["compared"] > 20
    assert set(found["seconds"]) == {"decrypt", "restore", "etcd", "kube-apiserver"}


def test_nothing_remains_of_a_rehearsal(results: dict[str, Any]) -> None:
    assert results["remains"] == []


def test_nothing_remains_of_a_killed_rehearsal(results: dict[str, Any]) -> None:
    assert not results["remains_after_kill"]

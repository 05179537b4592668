# SPDX-License-Identifier: GPL-3.0-or-later
"""pki_export and pki_import: cp2 receives exactly the shared certificates and keys of control planes, encrypted."""

from __future__ import annotations

import re
import subprocess
from pathlib import Path

import pytest
from release import RELEASE
from support import ROOT, ansible_environment, api, eventually, host, node_is_ready, playbook, succeed
from variant_cluster import RECEIVER_KEY, VARIANTS

from ansible_collections.kubeadm.ha.plugins.module_utils._common import age

pytestmark = [pytest.mark.state(VARIANTS), pytest.mark.usefixtures("cluster")]

FOLDER = "/etc/kubernetes/pki"
SHARED = (
    "ca.crt",
    "ca.key",
    "sa.pub",
    "sa.key",
    "front-proxy-ca.crt",
    "front-proxy-ca.key",
    "etcd/ca.crt",
    "etcd/ca.key",
)
LEAVES = (
    *("apiserver", "apiserver-kubelet-client", "front-proxy-client", "apiserver-etcd-client"),
    *("etcd/server", "etcd/peer", "etcd/healthcheck-client"),
)


def digests(name: str) -> dict[str, str]:
    """SHA-256 by path below the folder."""
    listed = host(name).check_output(f"cd {FOLDER} && find . -type f | xargs sha256sum")
    return {path.removeprefix("./"): digest for digest, path in (line.split() for line in listed.splitlines())}


def test_second_control_plane_has_the_shared_files_and_its_own_leaf_certificates() -> None:
    first, second = digests("cp1"), digests("cp2")
    assert {path for path in second if first.get(path) == second[path]} == set(SHARED)
    assert set(second) == {*SHARED, *(f"{leaf}.{kind}" for leaf in LEAVES for kind in ("crt", "key"))}


@pytest.mark.parametrize("path", SHARED)
def test_only_root_can_read_the_received_keys(path: str) -> None:
    file = host("cp2").file(f"{FOLDER}/{path}")
    assert (file.user, file.group, file.mode) == ("root", "root", 0o600 if path.endswith(".key") else 0o644)


def run_module(name: str, module: str, arguments: str, *flags: str) -> subprocess.CompletedProcess[str]:
    """Run a module on a host."""
    return subprocess.run(
        [
            "ansible",
            name,
            "-i",
            Path(__file__).parent / "inventory",
            "-m",
            f"kubeadm.ha.{module}",
            "-a",
            arguments,
            *flags,
        ],
        cwd=ROOT,
        env=ansible_environment(),
        capture_output=True,
        text=True,
        check=False,
    )


def test_new_request_replaces_that_of_an_interrupted_import(inventory: Path) -> None:
    for _attempt in range(2):
        assert run_module("cp2", "pki_import", "state=requested host=cp2").returncode == 0
        file = host("cp2").file(RECEIVER_KEY)
        assert (file.user, file.mode, file.size) == ("root", 0o600, len(age.new_identity()))
    digest = host("cp2").check_output(f"sha256sum {RECEIVER_KEY}")
    assert run_module("cp2", "pki_import", "state=requested host=cp2").returncode == 0
    assert host("cp2").check_output(f"sha256sum {RECEIVER_KEY}") != digest
    host("cp2").check_output(f"rm {RECEIVER_KEY}")


def test_interrupted_join_is_reset_and_repeated_with_the_received_certificates(inventory: Path) -> None:
    """Simulates an interruption on cp2: only some files exist, and a receiver's key is left.

    The reset deletes all certificates. The run must restore the received ones, because kubeadm cannot download them.
    """
    node = host("cp2")
    before = {path: digest for path, digest in digests("cp2").items() if path in SHARED}
    run_module("cp2", "pki_import", "state=requested host=cp2")
    socket = RELEASE.socket("containerd")
    node.check_output(f"cp -a {FOLDER} /run/kept && kubeadm reset --force --cri-socket={socket}")
    api().delete("/api/v1/nodes/cp2")
    node.check_output(f"mkdir -p {FOLDER} && cp -a /run/kept/ca.* /run/kept/apiserver.* {FOLDER} && rm -rf /run/kept")
    run = succeed(playbook("--diff", inventory=inventory))
    assert re.search(r"Step for cp2: reset, then join as control plane", run.output)
    assert {path: digest for path, digest in digests("cp2").items() if path in SHARED} == before
    assert not node.file(RECEIVER_KEY).exists
    eventually(lambda: node_is_ready("cp2"), "cp2 is Ready again")

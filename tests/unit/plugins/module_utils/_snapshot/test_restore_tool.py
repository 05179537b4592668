# SPDX-License-Identifier: GPL-3.0-or-later
"""A restore with the images of etcd that have no etcdutl. A script stands for crictl."""

import os
import subprocess
from types import SimpleNamespace

import pytest

from ansible_collections.kubeadm.ha.plugins.module_utils._backup import installed
from ansible_collections.kubeadm.ha.plugins.module_utils._common import constants
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import Refusal
from ansible_collections.kubeadm.ha.plugins.module_utils._node import static_pods
from ansible_collections.kubeadm.ha.plugins.module_utils._snapshot import restore, restore_steps, restore_tool
from ansible_collections.kubeadm.ha.plugins.plugin_utils._health import restorable

WITHOUT, WITH = "registry.k8s.io/etcd:3.6.4-0", "registry.k8s.io/etcd:3.6.5-0"
CRICTL = """#!/bin/sh
cd "${0%/*}"
if [ "$1" = pull ]; then grep -xF "$2" registry >>images; else grep -xF "$3" images; fi
"""


def run(command):
    done = subprocess.run(command, capture_output=True, text=True, check=False)
    return done.returncode, done.stdout, done.stderr


@pytest.fixture
def module(tmp_path, monkeypatch):
    for name, script in {"crictl": CRICTL, "ctr": "#!/bin/sh\nexit 1\n"}.items():
        (tmp_path / name).write_text(script)
        (tmp_path / name).chmod(0o755)
    (tmp_path / "etcd.yaml").write_text(f"spec:\n  containers:\n  - name: etcd\n    image: {WITHOUT}\n")
    monkeypatch.setenv("PATH", str(tmp_path), prepend=os.pathsep)
    monkeypatch.setattr(constants, "ETCD_MANIFEST", str(tmp_path / "etcd.yaml"))
    monkeypatch.setattr(restore_tool, "MOUNT_POINT", str(tmp_path / "mount"))
    monkeypatch.setattr(static_pods, "processes", lambda _program: [])
    return SimpleNamespace(run_command=run, check_mode=False, get_bin_path=lambda name, **_options: tmp_path / name)


@pytest.mark.parametrize("tag", ["3.6.0-0", "3.6.1-1", "3.6.4-0@sha256:ab"])
def test_tool_comes_from_the_same_repository(tag):
    assert restore_tool.image_for(f"example.com:5000/k8s/etcd:{tag}") == "example.com:5000/k8s/etcd:3.6.5-0"


@pytest.mark.parametrize("tag", ["3.5.21-0", "3.6.6-0", "3.6.11-0", "v3.6.4", "3.7.1-0"])
def test_other_images_restore_their_own_data(tag):
    assert restore_tool.image_for(f"example.com/etcd:{tag}") == f"example.com/etcd:{tag}"


def test_restored_data_is_still_tried_with_the_etcd_of_the_cluster():
    member = restore_steps.Member({"data-dir": "/data"}, WITHOUT)
    pod = restore_steps.pod(member, uid="a", target="/data/b/c", restore=["etcdutl"], force=False, tool_image=WITH)
    assert [pod["spec"][kind][0]["image"] for kind in ("initContainers", "containers")] == [WITH, WITHOUT]


def test_health_warns_until_the_host_has_the_image(module, tmp_path):
    (finding,) = restorable.of_hosts({"cp1": installed.observe(run)})
    assert (finding.problem.host, finding.problem.code) == ("cp1", "RestoreImage")
    (tmp_path / "registry").write_text(WITH)
    assert restore.pull_tool_image(module, WITHOUT) == WITH
    assert not [*restorable.of_hosts({"cp1": installed.observe(run)})]


def test_registry_without_the_image_stops_a_restore_unless_the_own_image_has_the_tool(module, monkeypatch):
    with pytest.raises(Refusal, match=rf"{WITH}.*\[ImagePull]"):
        restore.pull_tool_image(module, WITHOUT)
    monkeypatch.setattr(restore_tool, "is_in_image", lambda _run, image: image == WITHOUT)
    assert restore.pull_tool_image(module, WITHOUT) == WITHOUT

# SPDX-License-Identifier: GPL-3.0-or-later
"""The real containerd has the same data, snapshotter and mirrors with the file of a run as with the host's own."""

import subprocess
from pathlib import Path
from types import SimpleNamespace

import pytest
from kubelab import chroot

from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import Refusal
from ansible_collections.kubeadm.ha.plugins.module_utils._runtime import container_runtimes, runtime_files
from ansible_collections.kubeadm.ha.plugins.modules import container_runtime

pytestmark = pytest.mark.on_demand  # it downloads two packages

OWN = """\
version = 2
root = "/data/containerd"  # the large disk
[proxy_plugins.stargz]
  type = "snapshot"
  address = "/run/stargz.sock"
[plugins."io.containerd.snapshotter.v1.overlayfs"]
  root_path = "/fast/layers"
[plugins."io.containerd.grpc.v1.cri"]
  enable_selinux = true
  containerd.snapshotter = "stargz"
  containerd.disable_snapshot_annotations = false
  containerd.runtimes.runc.runtime_type = "io.containerd.runc.v2"
"""
OLD_MIRRORS = """\
[plugins."io.containerd.grpc.v1.cri".registry]
  mirrors."quay.io".endpoint = [
    "https://cache.example.com",
  ]
  configs."cache.example.com".tls.ca_file = "/etc/cache.pem"
  configs."cache.example.com".auth = { username = "robot", password = "hunter22" }
"""
OWN_FOLDER = '[plugins."io.containerd.grpc.v1.cri".registry]\n  config_path = "/srv/registries"\n'


@pytest.fixture(scope="module", params=["bookworm", "forky"])
def containerd(request, tmp_path_factory):
    folder = tmp_path_factory.mktemp(request.param)
    chroot.make(folder / "root", folder / "debian.log", "extract", ["containerd"], suite=request.param)
    return folder / "root/usr/bin/containerd"


@pytest.fixture
def run(containerd, tmp_path, monkeypatch):
    """Return a function that writes the file as the module does, and returns what containerd makes of it."""
    config, original = tmp_path / "config.toml", tmp_path / "config.toml.orig"
    monkeypatch.setattr(runtime_files, "CONTAINERD_CONFIG", str(config))
    monkeypatch.setattr(runtime_files, "CONTAINERD_ORIGINAL", str(original))
    monkeypatch.setattr(runtime_files, "CONTAINERD_DROP_INS", f"{tmp_path}/conf.d/*.toml")

    def command(argv):
        done = subprocess.run([containerd, *argv[1:]], capture_output=True, text=True, check=False)
        return done.returncode, done.stdout, done.stderr

    def write(own=None, mirrors=None, **options):
        if own:
            config.write_text(own)
            original.write_text(own)
        version = container_runtimes.parse_version(command(["", "--version"])[1])
        mirrors = container_runtimes.parse_mirrors(mirrors or {})
        wanted = runtime_files.Wanted("pause:1", "systemd", "/run/c.sock", mirrors=mirrors, **options)
        file = container_runtime.beside_others(SimpleNamespace(run_command=command), version, wanted)[0]
        Path(file.path).write_text(file.content)
        code, dump, error = command(["", "--config", file.path, "config", "dump"])
        assert code == 0, error
        assert file.secret == ("hunter22" in file.content)
        return dump.replace("'", '"')

    return write


def test_takeover_keeps_the_data_and_the_mirrors_and_later_runs_do_too(run):
    first = run(OWN + OLD_MIRRORS)
    for line in (
        'root = "/data/containerd"',
        'root_path = "/fast/layers"',
        'address = "/run/stargz.sock"',
        'snapshotter = "stargz"',
        "disable_snapshot_annotations = false",
        "enable_selinux = true",
        'endpoint = ["https://cache.example.com"]',
        'password = "hunter22"',
    ):
        assert line in first
    assert ('ca_file = "/etc/cache.pem"' in first) == ("version = 2" in first)  # containerd 2 has no such setting
    assert run() == first


def test_inventory_replaces_old_mirrors_only_if_it_has_all_of_them(run):
    with pytest.raises(Refusal, match="mirrors of quay.io"):
        run(OWN + OLD_MIRRORS, {"docker.io": ["https://hub.example.com"]})
    assert "endpoint = [" not in run(mirrors={"quay.io": ["https://cache.example.com"]})


def test_own_folder_with_mirrors_stays_in_use(run):
    assert 'config_path = "/srv/registries"' in run(OWN + OWN_FOLDER)
    assert "/certs.d:/srv/registries" in run(mirrors={"quay.io": ["https://cache.example.com"]})
    assert 'config_path = "/srv/registries"' in run()


def test_settings_of_a_variable_end_with_it_except_for_the_data_folder(run):
    plain = run("version = 2\n")
    mirror = {"registry": {"mirrors": {"quay.io": {"endpoint": ["https://cache.example.com"]}}}}
    run(cri=mirror, credentials={"quay.io": ("robot", "hunter22")})
    assert run() == plain
    run(settings={"root": "/data/containerd"})
    assert 'root = "/data/containerd"' in run()

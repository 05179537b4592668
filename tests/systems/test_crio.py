# SPDX-License-Identifier: GPL-3.0-or-later
"""A small cluster on CRI-O: build, second run, reboot and reset. The tests run in order.

Debian has no CRI-O, so CRIO_PROGRAMS names a folder with ``crio`` and ``pinns`` of the lab's minor version of
Kubernetes. The test serves them in a package with upstream's paths.
"""

from __future__ import annotations

import functools
import os
from pathlib import Path

import pytest
from kubelab.artifacts import apt_repository
from release import RELEASE
from support import api, cluster_id, findings, host, served, succeed
from traffic import expect_service_across_nodes

PROGRAMS = os.environ.get("CRIO_PROGRAMS", "")
pytestmark = [pytest.mark.state("empty"), pytest.mark.skipif(not PROGRAMS, reason="needs CRIO_PROGRAMS=DIR")]

CONTROL_PLANE, WORKER = MACHINES = ("cp1", "w1")
UNIT = """
[Unit]
Before=kubelet.service
[Service]
Type=notify
ExecStart=/usr/bin/crio
ExecReload=/bin/kill -s HUP $MAINPID
Restart=on-failure
[Install]
WantedBy=multi-user.target
"""
CONFIGURATION = """
[crio.image]
signature_policy = "/etc/crio/policy.json"
[crio.runtime]
default_runtime = "runc"
[crio.runtime.runtimes.runc]
runtime_path = "/usr/libexec/crio/runc"
monitor_path = "/usr/bin/conmon"
"""
RUNC = """#!/bin/sh
# The lab's wrapper needs JSON without spaces.
export PATH=/usr/sbin:/usr/bin
for word in "$@"; do
    [ ! -f "$word/config.json" ] || python3 -m json.tool --compact "$word/config.json" "$word/config.json"
done
exec /usr/local/lib/lab/runc "$@"
"""
# The hosts cannot pull images, and overlays work only in some of their folders.
COPY_IMAGES = """
set -e
rm -r /var/lib/apt/lists/*
apt-get -qq update
apt-get -qq install --no-install-recommends skopeo
printf '[storage]\\ndriver = "overlay"\\nrunroot = "/run/containers/storage"\\ngraphroot = "/var/lib/docker/crio"\\n' \\
    >/etc/containers/storage.conf
systemctl start containerd
for image in "$@"; do
    ctr --namespace k8s.io images export /var/lib/docker/image.tar "$image"
    skopeo copy --quiet oci-archive:/var/lib/docker/image.tar "containers-storage:$image"
done
dpkg --remove containerd
"""


@pytest.fixture(scope="module")
def play(new_lab, tmp_path_factory):
    folder = tmp_path_factory.mktemp("crio")
    (folder / "runc").write_text(RUNC)
    files = {
        "usr/libexec/crio/runc": folder / "runc",
        **{f"usr/bin/{name}": Path(PROGRAMS, name) for name in ("crio", "pinns")},
        "usr/lib/systemd/system/crio.service": UNIT,
        "etc/crio/crio.conf.d/10-crio.conf": CONFIGURATION,
        "etc/crio/policy.json": '{"default": [{"type": "insecureAcceptAnything"}]}',
    }
    package = apt_repository.Package("cri-o", f"{RELEASE.series}.0-1.1", "conmon, libsqlite3-0", files)
    apt_repository.write(folder, RELEASE.series, [package], folder / "log")
    run = new_lab(
        {"control_plane": [CONTROL_PLANE], "workers": [WORKER]},
        cluster_control_plane_endpoint="10.210.0.21:6443",
        cluster_virtual_ip="",
        cluster_container_runtime="crio",
        cluster_containerd_cri_settings={},
    )
    for name in MACHINES:
        host(name).check_output(f"bash -c %s - {' '.join(RELEASE.images)}", COPY_IMAGES)
    with served(folder / apt_repository.ROOT) as url:
        yield functools.partial(run, "-e", f"cluster_crio_repository={url}/v{RELEASE.series}/deb/")


def expect_to_work(play):
    expect_service_across_nodes(CONTROL_PLANE, WORKER)
    assert findings(succeed(play(book="playbooks/health.yml"))) == set()


def test_builds_a_cluster_that_a_second_run_does_not_change(play):
    succeed(play("--check", "--diff"))
    succeed(play())
    runtimes = [node["status"]["nodeInfo"]["containerRuntimeVersion"] for node in api().get("/api/v1/nodes")["items"]]
    assert [runtime.partition(":")[0] for runtime in runtimes] == ["cri-o"] * 2
    assert succeed(play()).changes == set()
    expect_to_work(play)


def test_reboots(play):
    run = succeed(play("-e", "reboot_force=true", book="playbooks/reboot.yml"))
    assert {name for name, task in run.changes if task == "Reboot"} == {*MACHINES}
    expect_to_work(play)


def test_reset_leaves_no_container(play):
    succeed(play("-e", f"reset_confirm={cluster_id()}", book="playbooks/reset.yml"))
    for name in MACHINES:
        assert host(name).run("pgrep -l 'conmon|kube|etcd|coredns'").stdout == ""

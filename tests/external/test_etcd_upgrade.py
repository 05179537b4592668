# SPDX-License-Identifier: GPL-3.0-or-later
"""The etcd hosts of a cluster move from 3.5 through 3.6 to 3.7, as docs/etcd.md describes.

No package has these versions. So ETCD_RELEASES names two folders, with etcd, etcdctl and etcdutl of 3.6 and of 3.7.
"""

import json
import os
import re
import subprocess
from pathlib import Path

import pytest
from external import CONTROL_PLANES, ETCD, WORKERS, etcd, etcd_is_healthy
from kubelab.artifacts.images import Image
from owner import create_owner
from release import RELEASE
from support import INVENTORY, findings, import_images, playbook, succeed, wait_until_ready
from traffic import Writer, expect_service_across_nodes

FOLDERS = [Path(folder) for folder in os.environ.get("ETCD_RELEASES", "").split(":") if folder]
PROGRAMS = ("etcd", "etcdctl", "etcdutl")

pytestmark = [
    pytest.mark.state("external_etcd"),
    pytest.mark.skipif(len(FOLDERS) != 2, reason="needs ETCD_RELEASES=DIR:DIR"),
]


@pytest.fixture(scope="module")
def releases(tmp_path_factory):
    """Give the hosts an image of each folder. Return the releases by minor version."""
    repository = RELEASE.image("etcd").rpartition(":")[0]
    by_minor = {}
    for folder in FOLDERS:
        printed = subprocess.run([folder / "etcd", "--version"], capture_output=True, text=True, check=True).stdout
        release = re.search(r"\d+\.\d+\.\d+", printed)[0]
        archive = tmp_path_factory.mktemp("image") / "etcd.tar"
        Image(f"{repository}:{release}-0", {f"usr/local/bin/{name}": folder / name for name in PROGRAMS}).write(archive)
        import_images([*ETCD, *CONTROL_PLANES], [archive])
        by_minor[release.rpartition(".")[0]] = release
    return by_minor


def pin(release, flags=None):
    # Of the files in this folder, the last name in the alphabet has precedence.
    variables = INVENTORY / "group_vars" / "all" / "version_of_etcd.yml"
    values = {"cluster_etcd_local": {"imageTag": f"{release}-0"}, "cluster_etcd_extra_args": flags or {}}
    variables.write_text(json.dumps(values))


def running_releases():
    return {etcd(name, "maintenance/status")["version"] for name in ETCD}


def expect_refusal(release, expected):
    before = running_releases()
    pin(release)
    run = playbook()
    assert run.result["status"] == "refused"
    output = " ".join(run.output.split())
    assert re.search(rf"expected {expected}[^\[]*\[EtcdVersion]", output), output
    assert running_releases() == before


def test_run_refuses_a_skipped_minor_version(releases):
    expect_refusal(releases["3.7"], "one minor version at a time")


@pytest.mark.parametrize(("minor", "flags"), [("3.6", {"snapshot-count": "20"}), ("3.7", {})], ids=["3.6", "3.7"])
def test_members_get_the_next_minor_version_while_a_client_writes(minor, flags, releases, tmp_path):
    pin(releases[minor], flags)
    with Writer(f"etcd-{minor.replace('.', '-')}") as writer:
        run = succeed(playbook())
        writer.goes_on()
    print(f"Longest gap of the API: {writer.longest_gap:.1f} s")
    assert writer.wrong == writer.lost() == []
    assert "EtcdVersion" not in run.output
    assert running_releases() == {releases[minor]}
    assert etcd_is_healthy()
    assert succeed(playbook()).changes == set()

    expect_service_across_nodes(WORKERS[0], CONTROL_PLANES[0])
    wait_until_ready()
    assert findings(playbook(book="playbooks/health.yml")) == set()

    owner = create_owner(tmp_path)
    succeed(owner.take())
    assert len(owner.snapshots) == 1


def test_plan_warns_of_the_way_back(releases):
    expect_refusal(releases["3.6"], "3.7 or later")

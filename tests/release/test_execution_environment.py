# SPDX-License-Identifier: GPL-3.0-or-later
"""The execution environment is built from the release file, as docs/awx.md describes. Jobs in it operate a cluster.

ansible-runner starts each job in a new container, as AWX does.
"""

from __future__ import annotations

import json
import shutil
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

import pytest
from kubelab import chroot, packages
from release_tools import ARCHIVE, ROOT, run
from support import HOSTS, INVENTORY, JOBS, NODES, STATE, api

pytestmark = pytest.mark.state("empty")

IMAGE = "kubeadm-ha-ee"

# crun refuses hybrid control groups. The default limits can exceed those of a machine that is itself a container.
CONTAINERS = """\
[containers]
netns = "host"
default_ulimits = ["nofile=16384:16384", "nproc=30000:30000"]
[engine]
runtime = "runc"
cgroup_manager = "cgroupfs"
events_logger = "none"
"""
STORAGE = '[storage]\ndriver = "overlay"\ngraphroot = "{0}/images"\nrunroot = "{0}/run"\n'

Job = Callable[[str], dict[str, Any]]


@pytest.fixture(scope="module")
def podman(tmp_path_factory: pytest.TempPathFactory) -> Iterator[dict[str, str]]:
    """The environment for a podman with its own storage. Its base image is made from Debian's packages."""
    folder = tmp_path_factory.mktemp("podman")
    log = folder / "build.log"
    packages.install_missing(log, {name: name for name in ("mmdebstrap", "podman", "runc")})
    (folder / "containers.conf").write_text(CONTAINERS)
    (folder / "storage.conf").write_text(STORAGE.format(folder))
    environment = {"CONTAINERS_CONF": f"{folder}/containers.conf", "CONTAINERS_STORAGE_CONF": f"{folder}/storage.conf"}

    chroot.make(folder / "debian.tar", log, "minbase", ["ca-certificates"], chroot.TRUST_MACHINE_CERTIFICATES)
    run(folder, "podman", "import", "debian.tar", "debian:12", **environment)
    yield environment
    run(folder, "podman", "rmi", "--all", "--force", **environment)


@pytest.fixture(scope="module")
def project(clone: Path, installed: Path, podman: dict[str, str], tmp_path_factory: pytest.TempPathFactory) -> Path:
    """The unpacked release file, after the build of the image."""
    folder = tmp_path_factory.mktemp("project")
    shutil.copytree(installed, folder, dirs_exist_ok=True)
    shutil.copy(clone / ARCHIVE, folder)
    run(folder, "ansible-builder", "build", "--tag", IMAGE, **podman)
    return folder


@pytest.fixture(scope="module")
def job(
    project: Path, podman: dict[str, str], boot: Callable[..., None], tmp_path_factory: pytest.TempPathFactory
) -> Job:
    """Runs the playbook of a job template. Returns the data of its last event, with `changed` and `artifact_data`."""
    boot()

    def start(playbook: str) -> dict[str, Any]:
        folder = tmp_path_factory.mktemp("job")
        shutil.copytree(project, folder / "project")
        container = ["--process-isolation", f"--container-image={IMAGE}", "--container-option=--user=root"]
        container += [f"--container-volume-mount={path}:{path}" for path in (STATE, ROOT / "inventories")]
        work = [f"--playbook={JOBS}/{playbook}", f"--cmdline=--inventory {INVENTORY}"]
        output = run(folder, "ansible-runner", "run", ".", *container, *work, **podman)
        assert "deprecated" not in output
        events = (json.loads(path.read_text()) for path in folder.glob("artifacts/*/job_events/*.json"))
        return next(event["event_data"] for event in events if event["event"] == "playbook_on_stats")

    return start


def test_plan_names_each_node_and_changes_nothing(job: Job) -> None:
    result = job("plan.yml")
    assert result["artifact_data"]["plan_result"]["actions"].keys() >= set(NODES)
    assert result["changed"] == {}


def test_build_creates_the_cluster(job: Job) -> None:
    assert job("site.yml")["changed"].keys() >= set(HOSTS)
    assert {node["metadata"]["name"] for node in api().get("/api/v1/nodes")["items"]} == set(NODES)


def test_second_build_changes_nothing(job: Job) -> None:
    assert job("site.yml")["changed"] == {}


def test_diagnosis_finds_no_problem(job: Job) -> None:
    result = job("recover.yml")["artifact_data"]["recover_result"]
    assert (result["cases"], result["refusals"]) == ([], [])

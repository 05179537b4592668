# SPDX-License-Identifier: GPL-3.0-or-later
"""A saved lab comes back as it was, and a stale one is not used."""

from __future__ import annotations

import dataclasses
import json
import shutil

import pytest
import states
from kubelab.lab import Lab
from release import RELEASE, has_coredns
from support import api, eventually, findings, host, lab, playbook, succeed
from traffic import CONFIG_MAPS, PODS, pod

pytestmark = pytest.mark.state("stacked")

IMAGE = "example.com/by-hand:1"
CTR = "ctr --namespace k8s.io images"


def build_two_nodes():
    lab("up", "--topology", "single")
    succeed(playbook())


SCRATCH = states.State("scratch", build_two_nodes)
NAME = "test-scratch"


@pytest.fixture(autouse=True)
def without_the_scratch_state():
    shutil.rmtree(states.CATALOG.folder(NAME), ignore_errors=True)
    yield
    shutil.rmtree(states.CATALOG.folder(NAME), ignore_errors=True)


def add_image():
    host("w1").check_output(f"{CTR} tag {RELEASE.image('pause')} {IMAGE}")


def expect_pod_with_the_image():
    document = pod("by-hand", "w1", ["true"])
    document["spec"]["containers"][0]["image"] = IMAGE
    api().create(PODS, document)
    eventually(lambda: api().get(f"{PODS}/by-hand")["status"]["phase"] == "Succeeded", "the pod has run")


def test_loaded_cluster_is_healthy_at_once_and_site_changes_nothing():
    if has_coredns():
        health = succeed(playbook(book="playbooks/health.yml"))
        assert findings(health) == set(), health.output
    run = succeed(playbook())
    assert run.changes == set()
    assert "prepares it again" not in run.output


def test_load_brings_back_data_files_and_images_and_drops_all_later_changes():
    api().create(CONFIG_MAPS, {"metadata": {"name": "before"}})
    host("w1").check_output("echo before >/root/file && rm /etc/issue")
    add_image()
    lab("save", NAME)
    api(20).create(CONFIG_MAPS, {"metadata": {"name": "later"}})
    host("w1").check_output(f"echo later >>/root/file && {CTR} remove {IMAGE}")
    lab("up", "w3")

    lab("load", NAME)
    assert api().find(f"{CONFIG_MAPS}/before")
    assert not api().find(f"{CONFIG_MAPS}/later")
    assert host("w1").check_output("cat /root/file") == "before"
    assert not host("w1").file("/etc/issue").exists
    assert "w3" not in Lab().running
    expect_pod_with_the_image()


def test_host_that_was_off_stays_off_and_has_its_disk():
    lab("power-off", "cp2")
    lab("save", NAME)
    lab("load", NAME)
    hosts = json.loads(lab("status", "--json"))["hosts"]
    assert [entry["host"] for entry in hosts if entry["state"] != "running"] == ["cp2"]
    lab("power-on", "cp2")
    assert host("cp2").file("/var/lib/etcd/member").exists


def test_stale_state_is_refused_and_built_again_with_its_images():
    said = []
    states.load(SCRATCH, said.append)
    api().create(CONFIG_MAPS, {"metadata": {"name": "stale"}})
    add_image()
    lab("save", NAME)
    assert states.why_unusable(SCRATCH) == ""

    dataclasses.replace(states.CATALOG.record(NAME), code="of another commit").write(states.CATALOG.folder(NAME))
    with pytest.raises(AssertionError, match="--stale"):
        lab("load", NAME)
    assert api().find(f"{CONFIG_MAPS}/stale"), "the refusal leaves the lab alone"

    states.load(SCRATCH, said.append)
    assert ["not saved yet" in said[0], "has changed" in said[1]] == [True, True]
    assert not api().find(f"{CONFIG_MAPS}/stale")
    expect_pod_with_the_image()
    assert states.imported_images(SCRATCH) == {"w1": [IMAGE]}, "the next build keeps it, too"


def test_state_does_not_become_current_by_another_save():
    lab("down")
    lab("up", "lb1")
    lab("save", NAME)
    dataclasses.replace(states.CATALOG.record(NAME), code="of another commit").write(states.CATALOG.folder(NAME))
    lab("load", NAME, "--stale")
    lab("save", NAME)
    with pytest.raises(AssertionError, match="loaded from a stale state"):
        lab("load", NAME)

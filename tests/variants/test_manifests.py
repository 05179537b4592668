# SPDX-License-Identifier: GPL-3.0-or-later
"""Manifests from a bundle, through the build, the handover, an upgrade, a restore and their removal."""

import hashlib
import json
import socket

import pytest
import sites
from charts import PASSWORD, kubectl, sample
from kubelab.settings import HOSTS
from release import older_release, upgrade_target
from restores import Cluster
from support import findings, served, succeed

pytestmark = pytest.mark.state("empty", older=True)

SECRET = {"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "login"}, "stringData": {"password": PASSWORD}}
FROM_URL = {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "download"}, "data": {"text": "{{ text }}"}}


@pytest.fixture(scope="module")
def cluster(tmp_path_factory):
    folder = tmp_path_factory.mktemp("manifests")
    built = Cluster(
        folder,
        {"control_plane": ["cp1"]},
        cluster_control_plane_schedulable=True,
        cluster_expose_metrics=True,
        cluster_bundle=str(folder / "bundle"),
        cluster_charts=[sample({"image": older_release().image("pause")}, once=True)],
    ).empty()
    (folder / "root.yml").write_text(
        "apiVersion: lab.example.com/v1\nkind: Greeting\nmetadata: {name: root}\ntext: first\n"
    )
    (folder / "download.json").write_text(json.dumps(FROM_URL))
    checksum = "sha256:" + hashlib.sha256(json.dumps(FROM_URL).encode()).hexdigest()
    with served(folder) as url:
        built.variables["cluster_manifests"] = [
            {"name": "login", "namespace": "shop", "objects": [SECRET]},
            {"name": "download", "source": f"{url}/download.json", "checksum": checksum},
            {"name": "root", "source": "../root.yml", "once": True},
        ]
        succeed(built.run("bundle", bundle_systems=["debian-12"], **sites.registry()))
    assert ("cp1", "Greeting root") in succeed(built.run("site", "--check", "--diff")).subjects
    run = succeed(built.run("site", "--diff", "-vvv"))
    assert PASSWORD not in run.output + str(run.tasks)
    return built


def text(name):
    return kubectl("cp1", f"get {name} --ignore-not-found --output 'jsonpath={{..text}}'")


def has_secret():
    return bool(kubectl("cp1", "get secret/login --namespace shop --ignore-not-found"))


def expect_exposed_metrics():
    for port in (2381, 10249, 10257, 10259):
        socket.create_connection((HOSTS["cp1"].address, port), 10).close()


def test_build_applies_all_sources_and_a_second_run_changes_nothing(cluster):
    assert (text("configmap/download"), text("greeting/root"), has_secret()) == ("{{ text }}", "first", True)
    expect_exposed_metrics()
    assert succeed(cluster.run("site")).changes == set()


def test_run_restores_only_what_is_not_handed_over(cluster):
    kubectl("cp1", "delete configmap/download greeting/root")
    kubectl("cp1", "delete secrets --selector owner=helm --namespace demo")
    assert succeed(cluster.run("site", "--diff")).subjects == {("cp1", "ConfigMap download")}
    assert (text("configmap/download"), text("greeting/root")) == ("{{ text }}", "")
    assert not {"ReleaseFailed", "ManifestFailed"} & findings(succeed(cluster.run("health")))


def test_refused_object_fails_the_run(cluster):
    wrong = [{"name": "wrong", "objects": [{**SECRET, "immutable": PASSWORD}]}]
    run = cluster.run("site", cluster_manifests=wrong)
    assert "ManifestFailed" in findings(cluster.run("health", cluster_manifests=wrong))
    assert run.code != 0
    assert "manifest wrong, Secret login" in run.failures[-1]
    assert PASSWORD not in run.output + str(run.tasks)


def test_restore_applies_the_inventory_and_remembers_the_handover(cluster):
    kubectl("cp1", "delete configmap/download greeting/root --ignore-not-found")
    cluster.variables["cluster_manifests"][2]["source"] = "deleted-after-the-handover.yml"
    cluster.restore(**cluster.snapshot())
    expect_exposed_metrics()
    assert (text("configmap/download"), text("greeting/root")) == ("{{ text }}", "")


def test_entry_is_removed_after_an_upgrade(cluster):
    cluster.variables["cluster_manifests"] = [{"name": "login", "state": "absent"}]
    cluster.variables |= {"cluster_kubernetes_version": upgrade_target(), "cluster_bundle": ""}
    succeed(cluster.run("upgrade"))
    expect_exposed_metrics()
    assert has_secret()
    assert "remove the manifest login" in succeed(cluster.run("site")).output
    assert (text("configmap/download"), has_secret()) == ("{{ text }}", False)
    assert succeed(cluster.run("site")).changes == set()

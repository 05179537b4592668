# SPDX-License-Identifier: GPL-3.0-or-later
"""The folder of a bundle, and what the plan finds in it."""

from __future__ import annotations

import hashlib
import json
from dataclasses import replace
from pathlib import Path

import pytest

from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import Refusal
from ansible_collections.kubeadm.ha.plugins.module_utils._common.versions import Version
from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations.bundle import bundle_options
from ansible_collections.kubeadm.ha.plugins.plugin_utils._state.observation import Observation
from ansible_collections.kubeadm.ha.plugins.plugin_utils._subjects.bundle import (
    artifacts,
    debs,
    registries,
    verification,
)
from ansible_collections.kubeadm.ha.plugins.plugin_utils._subjects.bundle.artifacts import (
    IMAGE,
    PACKAGE,
    Artifact,
    Reference,
)
from ansible_collections.kubeadm.ha.plugins.plugin_utils._subjects.bundle.needs import Needs, Request, collect
from ansible_collections.kubeadm.ha.plugins.plugin_utils._subjects.bundle.store import Store
from ansible_collections.kubeadm.ha.tests.unit.plugins.helpers.inventories import inventory

DIGEST = f"sha256:{'a' * 64}"
PAUSE = Artifact(IMAGE, "registry.k8s.io/pause:3.10", architecture="amd64")
KMOD = Artifact(PACKAGE, "kmod", "", "amd64", "debian-12")


@pytest.fixture
def kubelet(tmp_path):
    """A program on a server."""
    path = tmp_path / "server/v1.34.3/bin/linux/amd64/kubelet"
    path.parent.mkdir(parents=True)
    path.write_bytes(b"program")
    path.with_suffix(".sha256").write_text(hashlib.sha256(b"program").hexdigest())
    return artifacts.program("kubelet", "v1.34.3", "amd64", path.as_uri())


@pytest.fixture
def folder(tmp_path, kubelet):
    store = Store(str(tmp_path / "bundle"), online=True)
    store.file(kubelet)
    store.file(PAUSE, lambda path: Path(path).write_bytes(b"x" * 1_000_000) and {"names": [f"pause@{DIGEST}"]})
    return tmp_path / "bundle"


def check(folder, needed, *, changing=("w1",), free_mb=9000, **offline):
    machine = {"disks": {"/var/lib/containerd": {"free_mb": free_mb, "size_mb": 10_000}}}
    looks = {"w1": Observation("w1", "", machine=machine, offline=offline)}
    needs = Needs({"w1": {*needed}}, {"w1": set()})
    return verification.check(inventory(), Store(str(folder), online=False), needs, looks, changing)


def codes(supply):
    return [(one.problem.code, one.status == "fail") for one in supply.findings]


def test_format_1_has_these_paths_and_this_index(folder, kubelet):
    """Users keep bundles, so later releases have to find these files."""
    index = json.loads((folder / "index.json").read_text())
    assert index["format"] == 1
    assert [*index["files"]] == [
        "images/amd64/registry.k8s.io_pause_3.10.tar",
        "programs/v1.34.3/bin/linux/amd64/kubelet",
    ]
    assert index["files"][kubelet.path].keys() == {"sha256", "size", "source"}
    assert KMOD.path == "packages/debian-12/amd64/Packages"
    assert artifacts.manifest("https://example.com/a.yml").path == "manifests/26ee8ece-a.yml"
    assert Artifact("chart", "web", "1.0.0", source="https://example.com/web").path == "charts/6b194379-web-1.0.0.tgz"


def test_only_missing_and_damaged_files_are_fetched(folder, kubelet):
    for content, fetched in ((b"program", []), (b"pr0gram", [kubelet.path])):
        (folder / kubelet.path).write_bytes(content)
        store = Store(str(folder), online=True)
        assert Path(store.file(kubelet)).read_bytes() == b"program"
        assert store.fetched == fetched


def test_bundle_serves_a_program_whatever_the_mirror_is_but_not_with_another_checksum(folder, kubelet):
    store = Store(str(folder), online=False)
    assert store.file(replace(kubelet, source="https://example.com/v2.0/k8s/v1.34.3/bin/linux/amd64/kubelet"))
    with pytest.raises(Refusal, match="Checksum"):
        store.file(replace(kubelet, sha256="0" * 64))


def test_download_with_another_checksum_is_not_kept(tmp_path, kubelet):
    with pytest.raises(Refusal, match="Checksum"):
        Store(str(tmp_path / "new"), online=True).file(replace(kubelet, sha256="0" * 64))
    assert [*(tmp_path / "new").iterdir()] == []


@pytest.mark.parametrize(
    "text", ["", "[]", '{"format": 2}', '{"format": 1, "files": {"../x": {"sha256": "a", "size": 1}}}']
)
def test_damaged_index_is_named(folder, text):
    (folder / "index.json").write_text(text)
    for online in (False, True):  # it may be the file of another program
        with pytest.raises(Refusal, match=r"index\.json.*DamagedArtifact"):
            Store(str(folder), online=online)


def test_damaged_file_is_an_error_if_the_inventory_needs_it(folder, kubelet):
    (folder / kubelet.path).write_bytes(b"pr0gram")
    assert codes(check(folder, [kubelet])) == [("DamagedArtifact", True)]
    assert codes(check(folder, [PAUSE])) == [("DamagedArtifact", False)]


def test_host_needs_only_what_it_lacks(folder):
    assert codes(check(folder, [KMOD], packages=[])) == []
    (finding,) = check(folder, [KMOD], packages=["kmod"]).findings
    assert "debian-12 in bundle_systems" in finding.problem.action
    held = {"images": {"registry.k8s.io_pause_3.10": DIGEST}, "guarded": True}
    assert check(folder, [PAUSE], changing=(), free_mb=1, **held) == verification.Supply(
        [], {"w1": [PAUSE.path]}, {"w1": [PAUSE.path]}, {"w1": []}, {"w1": []}
    )
    assert check(folder, [PAUSE], changing=(), **{**held, "guarded": False}).groups == {"w1": ["images"]}
    assert check(folder, [], changing=(), **held).groups == {"w1": ["old_images"]}
    assert check(folder, [PAUSE], images={"registry.k8s.io_pause_3.10": "sha256:b"}).lacking == {"w1": [PAUSE.path]}


def test_images_must_not_make_the_kubelet_evict_pods(folder):
    assert codes(check(folder, [PAUSE], free_mb=1504)) == [("DiskSpace", True)]
    assert codes(check(folder, [PAUSE], free_mb=1505)) == []


@pytest.mark.parametrize("setting", [{"cluster_install_method": "packages"}, {"cluster_container_runtime": "crio"}])
def test_settings_that_need_a_server_are_refused(setting):
    assert [*verification.conflicts(inventory(**setting))] == []
    assert {one.code for one in verification.conflicts(inventory(cluster_bundle="/b", **setting))} == {
        "ConflictingVariables"
    }


@pytest.mark.parametrize(
    ("text", "name"),
    [
        ("busybox", "docker.io/library/busybox:latest"),
        ("calico/node:v3", "docker.io/calico/node:v3"),
        ("localhost/a", "localhost/a:latest"),
        ("example.com:5000/a/b", "example.com:5000/a/b:latest"),
        (f"quay.io/a@{DIGEST}", f"quay.io/a@{DIGEST}"),
        (f"quay.io/a:1@{DIGEST}", f"quay.io/a:1@{DIGEST}"),
    ],
)
def test_image_gets_the_name_that_the_kubelet_asks_for(text, name):
    assert str(Reference.parse(text)) == name


def test_image_for_an_architecture_is_the_one_for_linux_that_all_processors_run():
    platforms = [("windows", "amd64", ""), ("linux", "amd64", "v3"), ("linux", "amd64", ""), ("linux", "arm64", "v8")]
    listed = [
        {"digest": "/".join(one), "platform": dict(zip(("os", "architecture", "variant"), one))} for one in platforms
    ]
    assert [registries.instance(listed, cpu) for cpu in ("amd64", "arm64", "s390x")] == [
        "linux/amd64/",
        "linux/arm64/v8",
        "",
    ]


def test_placeholder_that_a_webhook_replaces_is_no_image():
    pod = {"containers": [{"image": "auto"}, {"image": "example.com/auto"}]}
    assert [*artifacts.containers(pod)] == [{"image": "example.com/auto"}]


def test_bundle_can_have_the_packages_of_ubuntu_26_04():
    options = {"systems": ["ubuntu-26.04"], "architectures": [], "upgrade_from": "", "versions": [], "sources": {}}
    assert [*bundle_options.check(options, Version(34, 3))] == []
    assert " resolute " in debs.sources(artifacts.Platform("ubuntu-26.04", "amd64"))[0]


def test_bundle_without_an_image_that_only_a_setting_names_still_works(folder):
    agent = replace(PAUSE, name="example.com/agent:1")
    needs = Needs({"w1": {PAUSE, agent}}, {"w1": set()}, optional={agent.name, PAUSE.name}, pulled_later={"tool"})
    looks = {"w1": Observation("w1", "")}
    supply = verification.check(inventory(), Store(str(folder), online=False), needs, looks, ())
    assert codes(supply) == [("MissingArtifact", False), ("ImagePullPolicy", False)]
    assert supply.lacking == supply.lasting == supply.images == {"w1": [PAUSE.path]}
    assert codes(check(folder, [agent])) == [("MissingArtifact", True)]


def test_name_without_a_version_matches_all_versions():
    image = Reference.parse(f"web:1@{DIGEST}")
    assert all(map(image.matches, ("web", "docker.io/library/web:1", f"web@{DIGEST}")))
    assert not any(map(image.matches, ("we", "web:latest", "example.com:5000/web", "web:1@sha256:b")))


def test_manifests_name_images_too(tmp_path):
    head = {"apiVersion": "v1", "metadata": {"name": "a"}}
    pod = {**head, "kind": "Pod", "spec": {"containers": [{"image": "web"}]}}
    settings = {**head, "kind": "ConfigMap", "data": {"pod": "containers: [{image: example.com/tool:1}]"}}
    (tmp_path / "a.yml").write_text(f"{pod}\n---\n{ {'apiVersion': 'v1', 'kind': 'List', 'items': [settings]} }")
    found = inventory(cluster_network="manifest", cluster_network_manifests=[str(tmp_path / "a.yml")])
    made = collect(found, Request({}, [Version(34, 3)], networks=["1.34.3"]), Store(str(tmp_path / "b"), online=True))
    assert (made.problems, made.always_pulled, made.optional) == ([], {"web"}, {"example.com/tool:1"})


def test_earlier_bundle_without_the_image_for_restores_only_causes_a_warning(folder):
    tool = replace(PAUSE, name="registry.k8s.io/etcd:3.6.5-0")
    needs = Needs({"cp1": {PAUSE, tool}}, {"cp1": set()}, optional={tool.name}, for_restores={tool.name})
    looks = {"cp1": Observation("cp1", "")}
    supply = verification.check(inventory(), Store(str(folder), online=False), needs, looks, ())
    assert codes(supply) == [("RestoreImage", False)]

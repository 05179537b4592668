# SPDX-License-Identifier: GPL-3.0-or-later
"""The list of all downloads, with the real kubeadm and Helm."""

from __future__ import annotations

import pytest
from kubelab.artifacts.helm import helm
from kubelab.cache import Cache
from kubelab.settings import STATE, cache_directory
from release import RELEASE

from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations.bundle import bundle_options
from ansible_collections.kubeadm.ha.plugins.plugin_utils._subjects.bundle import needs
from ansible_collections.kubeadm.ha.plugins.plugin_utils._subjects.bundle.store import Store, sha256
from ansible_collections.kubeadm.ha.tests.unit.plugins.helpers.inventories import inventory

GROUPS = {"control_plane": ["cp1"], "workers": ["w1"], "load_balancers": ["lb1"], "etcd": ["etcd1"]}
OPTIONS = {"systems": ["debian-12"], "architectures": [], "upgrade_from": "", "versions": [], "etcd_image": ""}


@pytest.fixture
def collect(program, tmp_path, monkeypatch):
    monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path))
    folder = tmp_path / f"{RELEASE.tag}/bin/linux/amd64"
    folder.mkdir(parents=True)
    (folder / "kubeadm").symlink_to(program)
    (folder / "kubeadm.sha256").write_text(sha256(program))
    served = Cache(cache_directory(), STATE / "logs").get(helm()) / "served"
    given = {"cluster_kubernetes_version": RELEASE.version, "cluster_release_url": tmp_path.as_uri()}
    given["cluster_helm_url"] = (served / "helm").as_uri()
    chart = {
        "name": "web",
        "chart": str(served / "charts/sample-1.0.0.tgz"),
        "values": {"image": "web", "pullPolicy": ""},
    }

    def listed(options=None, more=(), **variables):
        found = inventory(GROUPS, **given, **variables, cluster_charts=[chart, *more])
        made = needs.collect(
            found, bundle_options.to_request(found, {**OPTIONS, **(options or {})}, str), Store.of(found.cluster)
        )
        assert made.problems == []
        return made

    return listed


def names(made, host, kind):
    return {one.name for one in made.hosts[host] if one.kind == kind}


def test_each_host_needs_the_images_and_packages_of_its_role(collect):
    made = collect(cluster_configuration={"etcd": {"local": RELEASE.etcd}})
    web = "docker.io/library/web:latest"
    of_charts = {web, "docker.io/cloudnativelabs/kube-router:v2.11.1"}
    assert names(made, "cp1", "image") == {*RELEASE.images, *of_charts}
    assert names(made, "w1", "image") == {*map(RELEASE.image, ("kube-proxy", "coredns", "pause")), *of_charts}
    assert (names(made, "lb1", "image"), names(made, "lb1", "package")) == (set(), {"haproxy"})
    assert names(made, "cp1", "program") - names(made, "w1", "program") == {"helm"}
    assert made.always_pulled == {"web"}


def test_nodes_get_the_images_that_an_operator_starts_unless_they_are_skipped(collect, tmp_path):
    (tmp_path / "operator/templates").mkdir(parents=True)
    (tmp_path / "operator/Chart.yaml").write_text("{apiVersion: v2, name: operator, version: 1.0.0}")
    data = {"pod": "containers: [{image: tool}]", "images": f"a/used:1 a/unused:1 {RELEASE.image('pause')}"}
    text = f"apiVersion: v1\nkind: ConfigMap\nmetadata: {{name: a}}\ndata: {data}"
    (tmp_path / "operator/templates/settings.yaml").write_text(text)
    chart = {"name": "operator", "chart": str(tmp_path / "operator")}
    made = collect(
        more=[chart],
        cluster_bundle_skip_images=["web", "a/unused", "cloudnativelabs/kube-router", RELEASE.image("coredns")],
    )
    assert made.optional == {"docker.io/library/tool:latest", "docker.io/a/used:1"}
    assert names(made, "w1", "image") == {*map(RELEASE.image, ("kube-proxy", "coredns", "pause")), *made.optional}
    assert not made.optional & (names(made, "lb1", "image") | names(made, "etcd1", "image"))
    assert (made.always_pulled, made.pulled_later) == (set(), {"tool"})


def test_list_follows_the_settings_for_each_architecture(collect):
    made = collect(
        {"architectures": ["amd64", "arm64"]},
        cluster_etcd_topology="external",
        cluster_etcd_local={"imageTag": "3.6.99-0"},
        cluster_image_repository="example.com/k8s",
        cluster_container_runtime_version="2.3.4",
        cluster_virtual_ip="192.0.2.10",
        cluster_virtual_ip_provider="kube-vip",
    )
    assert "example.com/k8s/etcd:3.6.99-0" in names(made, "etcd1", "image")
    assert not any("etcd" in name or "registry.k8s.io" in name for name in names(made, "cp1", "image"))
    assert any("kube-vip" in name for name in names(made, "cp1", "image"))
    urls = {one.source for one in made.all() if one.name == "containerd" and one.kind == "program"}
    assert {url.rpartition("-linux-")[2] for url in urls} == {"amd64.tar.gz", "arm64.tar.gz"}


def test_upgrade_needs_each_minor_version_and_the_image_of_etcd():
    found = inventory(cluster_kubernetes_version="1.35.1", cluster_network="cilium")
    options = {**OPTIONS, "upgrade_from": "1.32.3", "versions": ["1.34.2"]}
    asked = bundle_options.to_request(found, options, lambda minor: f"v1.{minor}.9")
    assert [[*map(str, one)] for one in (asked.versions, asked.between)] == [["1.32.3", "1.35.1"], ["1.33.9", "1.34.2"]]
    assert asked.etcd_images == {"cp1": ["quay.io/coreos/etcd:v3.5.26"]}
    assert len({one.version for one in asked.releases}) == 2


def test_members_get_an_image_with_etcdutl_if_theirs_has_none(collect):
    listed = collect(
        cluster_configuration={"etcd": {"local": {"imageTag": "3.6.4-0"}}}, cluster_etcd_local={"imageTag": "3.6.4-0"}
    )
    tool = RELEASE.image("etcd").rpartition(":")[0] + ":3.6.5-0"
    assert tool in names(listed, "cp1", "image")
    assert tool not in names(listed, "w1", "image")
    assert listed.for_restores == listed.optional == {tool}

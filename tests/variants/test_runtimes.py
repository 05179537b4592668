# SPDX-License-Identifier: GPL-3.0-or-later
"""Different container runtimes in one cluster: containerd 1.6 and 1.7, and Docker before Kubernetes 1.24."""

from __future__ import annotations

import json
import ssl
from pathlib import Path
from typing import Any

import pytest
from registry import ADDRESS, serving
from release import RELEASE, only_before, variables
from support import Run, api, eventually, host, node_is_ready, playbook
from traffic import IMAGE
from variant_cluster import VARIANTS

from ansible_collections.kubeadm.ha.tests.unit.plugins.helpers.certificates import authority

pytestmark = [pytest.mark.state(VARIANTS), pytest.mark.usefixtures("cluster")]

BOOK = str(Path(__file__).parent / "container_runtime.yml")
RUNTIMES = {
    "cp1": "docker://20.10." if RELEASE.has_dockershim else "containerd://1.6.",
    "cp2": "containerd://1.6.",
    "w1": "containerd://1.6.",
    "trixie1": "containerd://1.7.",
}
CONFIG = "/etc/containerd/config.toml"
CRICTL = "PATH=$PATH:/opt/bin crictl"  # w1 has its programs there
PODS = "/api/v1/namespaces/default/pods"
PULLED = "/api/v1/namespaces/default/events?fieldSelector=reason%3DPulled%2CinvolvedObject.name%3D"


def keep_runtime(inventory: Path, name: str, *arguments: str, **variables: object) -> Run:
    extra = ("--extra-vars", json.dumps(variables))
    return playbook("--limit", name, *arguments, *extra, inventory=inventory, book=BOOK)


def pull(name: str, image: str) -> None:
    """Let the kubelet of a node pull an image. The image contains no program."""
    kube, pod = api(), f"pulls-on-{name}"
    container = {"name": "main", "image": image, "command": ["/greeting"]}
    spec = {"nodeName": name, "restartPolicy": "Never", "containers": [container]}
    uid = kube.create(PODS, {"metadata": {"name": pod}, "spec": spec})["metadata"]["uid"]
    try:
        eventually(
            lambda: any(event["involvedObject"]["uid"] == uid for event in kube.get(f"{PULLED}{pod}")["items"]),
            f"{name} has pulled {image}",
        )
    finally:
        kube.delete(f"{PODS}/{pod}?gracePeriodSeconds=0")


@pytest.mark.parametrize("name", RUNTIMES)
def test_node_uses_the_configured_container_runtime(name: str) -> None:
    node = api().get(f"/api/v1/nodes/{name}")
    assert node["status"]["nodeInfo"]["containerRuntimeVersion"].startswith(RUNTIMES[name])
    socket = RELEASE.socket("docker" if RUNTIMES[name].startswith("docker") else "containerd")
    if RELEASE.annotates_socket:
        assert node["metadata"]["annotations"]["kubeadm.alpha.kubernetes.io/cri-socket"] == socket
    else:
        assert socket in host(name).file(RELEASE.socket_file).content_string
    assert socket in host(name).check_output("cat /etc/crictl.yaml")
    assert "kube-proxy" in host(name).check_output(f"{CRICTL} ps")


@only_before(24, "dockershim")
def test_second_runtime_of_a_host_has_no_pods() -> None:
    """Docker installs containerd, which the kubelet could use, too."""
    both = host("cp1")
    assert both.service("containerd").is_running
    assert both.file("/run/containerd/containerd.sock").exists
    assert both.run("ctr --namespace k8s.io containers ls --quiet").stdout == ""
    assert "kube-apiserver" in both.check_output("docker ps --format '{{.Names}}'")


@pytest.mark.parametrize("name", RUNTIMES)
def test_runtime_and_kubelet_agree_on_the_cgroup_driver(name: str) -> None:
    assert "cgroupDriver: systemd" in host(name).check_output("cat /var/lib/kubelet/config.yaml")
    # The systemd driver names slices, cgroupfs folders.
    process = host(name).check_output("pgrep --oldest kube-proxy")
    assert "/kubepods.slice/" in host(name).check_output(f"cat /proc/{process}/cgroup")


@pytest.mark.parametrize("name", RUNTIMES)
def test_node_pulls_from_the_mirror(name: str) -> None:
    """Each host pulls an image with another name, so that none is cached."""
    with serving(f"lab/{name}") as requested:
        pull(name, f"docker.io/lab/{name}:1")
    assert any(path.startswith(f"/v2/lab/{name}/manifests/1") for path in requested)


@pytest.mark.parametrize(("server", "client"), [("cp1", "trixie1"), ("trixie1", "cp1")])
def test_pods_of_different_runtimes_reach_each_other(server: str, client: str) -> None:
    kube, name = api(), f"on-{server}"
    container = {
        "name": "main",
        "image": IMAGE,
        "command": ["/bin/busybox", "httpd", "-f", "-p", "8080", "-h", "/bin"],
    }
    spec = {"nodeName": server, "terminationGracePeriodSeconds": 0, "containers": [container]}
    try:
        kube.create(PODS, {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": name}, "spec": spec})
        eventually(lambda: "podIP" in kube.get(f"{PODS}/{name}")["status"], f"pod {name} has an address")
        address = kube.get(f"{PODS}/{name}")["status"]["podIP"]
        fetch = f"curl --silent --fail --max-time 5 --output /dev/null http://{address}:8080/busybox"
        eventually(lambda: host(client).run(fetch).rc == 0, f"{client} reads from {name}")
    finally:
        kube.delete(f"{PODS}/{name}")


def test_node_keeps_its_runtime(inventory: Path) -> None:
    other = RELEASE.other_runtime
    run = playbook("--limit", "w1", "-e", f"cluster_container_runtime={other}", inventory=inventory)
    assert run.code != 0
    assert (
        f"w1: container runtime: found {RELEASE.socket(other)}, expected {RELEASE.socket('containerd')}" in run.output
    )
    assert not host("w1").exists({"docker": "dockerd", "crio": "crio"}[other])


def test_crio_repository_has_its_own_key(inventory: Path) -> None:
    """Runs only in check mode, because the lab has no package of CRI-O. It uses the lab's Kubernetes repository.

    The other hosts already have that repository, so the test uses w1.
    """
    repository = variables()["cluster_package_repository"]
    wanted = {
        "cluster_container_runtime": "crio",
        "cluster_crio_repository": repository,
        "container_runtime_packages": ["kubernetes-cni"],
    }
    run = keep_runtime(inventory, "w1", "--check", "--diff", **wanted)
    assert f"+URIs: {repository}" in run.output, run.output
    assert f"The key is from {repository}Release.key" in run.output
    assert f"container runtime: found {RELEASE.socket('crio')}, expected " in " ".join(run.output.split())


def test_restores_the_old_files_after_invalid_settings(inventory: Path) -> None:
    before = host("w1").file(CONFIG).content_string
    run = keep_runtime(inventory, "w1", cluster_containerd_settings={"disabled_plugins": ["io.containerd.grpc.v1.cri"]})
    assert run.code != 0
    assert "found no CRI plugin" in run.output
    assert "Its old files were restored." in run.output
    assert host("w1").file(CONFIG).content_string == before
    assert host("w1").check_output("ctr plugins list id==cri").split()[-1] == "ok"
    assert node_is_ready("w1")


def test_configures_mirrors_with_their_ca_and_removes_old_mirrors(inventory: Path, tmp_path: Path) -> None:
    hosts = "/etc/containerd/certs.d/{}/hosts.toml"
    own = hosts.format("own.example.com")
    host("w1").check_output(f"mkdir -p $(dirname {own}); echo 'server = \"https://own.example.com\"' > {own}")
    since = host("w1").check_output("systemctl show containerd --property ActiveEnterTimestampMonotonic")
    ca = authority("mirror")
    ca.issue("mirror", address=ADDRESS[0]).write(tmp_path, "mirror")
    tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    tls.load_cert_chain(tmp_path / "mirror.crt", tmp_path / "mirror.key")
    other = {"quay.io": [{"endpoint": f"https://{ADDRESS[0]}:{ADDRESS[1]}/proxy", "ca": ca.pem}]}

    def keep(mirrors: dict[str, list[Any]]) -> None:
        run = keep_runtime(inventory, "w1", cluster_registry_mirrors=mirrors)
        assert (run.code, run.changed) == (0, {"w1": 1}), run.output
        assert {name for name in ("quay.io", "docker.io") if host("w1").file(hosts.format(name)).exists} == set(mirrors)

    keep(other)
    with serving("proxy/lab/over-tls", tls) as requested:
        pull("w1", "quay.io/lab/over-tls:1")
    assert any(path.startswith("/v2/proxy/lab/over-tls/manifests/1") for path in requested)
    keep({"docker.io": ["http://10.210.0.1:5050"]})
    assert host("w1").file(own).exists, "files of the user must stay"
    # containerd reads the mirrors on each pull, so it does not restart.
    assert host("w1").check_output("systemctl show containerd --property ActiveEnterTimestampMonotonic") == since

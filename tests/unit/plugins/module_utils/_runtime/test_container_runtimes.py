# SPDX-License-Identifier: GPL-3.0-or-later
"""Which container runtime works with which Kubernetes, its socket, and the variables for registries."""

from __future__ import annotations

import re
from pathlib import Path
from typing import Any

import pytest
import yaml
from hypothesis import given
from hypothesis import strategies as st

from ansible_collections.kubeadm.ha.plugins.module_utils._common import versions
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import Refusal
from ansible_collections.kubeadm.ha.plugins.module_utils._node import reboot
from ansible_collections.kubeadm.ha.plugins.module_utils._runtime import container_runtimes
from ansible_collections.kubeadm.ha.plugins.module_utils._runtime.container_runtimes import (
    CONTAINERD,
    CRIO,
    DOCKER,
    RUNTIMES,
    Mirror,
    RuntimeVersion,
)
from ansible_collections.kubeadm.ha.tests.unit.plugins.helpers.certificates import authority

ROOT = Path(__file__).resolve().parents[5]
OLD, NEW = versions.Version(20, 2), versions.Version(34, 0)
PEM = "-----BEGIN CERTIFICATE-----\nMIIB\n-----END CERTIFICATE-----\n"

kubernetes = st.builds(versions.Version, st.integers(versions.OLDEST_MINOR, versions.NEWEST_MINOR), st.integers(0, 20))


@pytest.mark.parametrize(
    ("output", "version"),
    [
        ("containerd github.com/containerd/containerd 1.6.20~ds1 1.6.20~ds1-1+deb12u3", (1, 6)),
        ("containerd github.com/containerd/containerd 1.7.24~ds1 1.7.24~ds1-6+b4\n", (1, 7)),
        ("containerd containerd.io 1.7.27 05044ec0a9a75232cad458027ca83437aae3f4da", (1, 7)),
        ("containerd github.com/containerd/containerd/v2 v2.1.4 75cb2b7193e4e490e9fbdc236c0e811ccaba3376", (2, 1)),
        ("Docker version 20.10.24+dfsg1, build 297e128", (20, 10)),
        ("crio version 1.28.1\nVersion:        1.28.1\nGitCommit:      unknown", (1, 28)),
    ],
)
def test_version_is_read_from_the_output(output: str, version: tuple[int, int]) -> None:
    assert container_runtimes.parse_version(output) == version


@pytest.mark.parametrize("output", ["", "containerd", "containerd development"])
def test_output_without_a_version_is_an_error(output: str) -> None:
    with pytest.raises(ValueError, match="expected a version"):
        container_runtimes.parse_version(output)


@pytest.mark.parametrize(
    ("runtime", "version", "socket"),
    [
        (CONTAINERD, OLD, "/run/containerd/containerd.sock"),
        (CONTAINERD, NEW, "unix:///run/containerd/containerd.sock"),
        (CRIO, OLD, "/var/run/crio/crio.sock"),
        (CRIO, NEW, "unix:///var/run/crio/crio.sock"),
        (DOCKER, OLD, "/var/run/dockershim.sock"),
        (DOCKER, versions.Version(23, 17), "/var/run/dockershim.sock"),
    ],
)
def test_default_socket_has_the_format_of_the_kubernetes_version(
    runtime: str, version: versions.Version, socket: str
) -> None:
    assert container_runtimes.cri_socket(runtime, version) == socket


@given(st.sampled_from([*RUNTIMES]), kubernetes, st.sampled_from(["", "unix://"]))
def test_configured_socket_has_the_format_of_the_kubernetes_version(
    runtime: str, version: versions.Version, scheme: str
) -> None:
    given_socket = container_runtimes.cri_socket(runtime, version, f"{scheme}/run/cri-dockerd.sock")
    assert given_socket == ("unix://" if version.minor >= 24 else "") + "/run/cri-dockerd.sock"


def test_docker_has_no_socket_from_1_24_on() -> None:
    with pytest.raises(ValueError, match="found docker"):
        container_runtimes.cri_socket(DOCKER, versions.Version(24, 0))


def test_unknown_runtime_is_an_error() -> None:
    with pytest.raises(ValueError, match="found rkt"):
        container_runtimes.cri_socket("rkt", OLD)


def test_paths_of_the_same_socket_are_recognized() -> None:
    assert container_runtimes.same_socket("/run/crio/crio.sock", "unix:///var/run/crio/crio.sock")
    assert not container_runtimes.same_socket("/run/crio/crio.sock", "/run/containerd/containerd.sock")


# The files of kubeadm 1.20, 1.24 and 1.34.
REMOTE_FLAGS = (
    'KUBELET_KUBEADM_ARGS="--container-runtime=remote --container-runtime-endpoint=/run/containerd/containerd.sock"\n'
)
DOCKER_FLAGS = 'KUBELET_KUBEADM_ARGS="--network-plugin=cni --pod-infra-container-image=k8s.gcr.io/pause:3.2"\n'
LATER_FLAGS = 'KUBELET_KUBEADM_ARGS="--container-runtime-endpoint=unix:///var/run/crio/crio.sock"\n'
INSTANCE = 'apiVersion: kubelet.config.k8s.io/v1beta1\ncontainerRuntimeEndpoint: "unix:///var/run/crio/crio.sock"\n'


@pytest.mark.parametrize(
    ("flags", "instance", "version", "socket"),
    [
        (None, None, OLD, None),
        (None, None, NEW, None),
        (REMOTE_FLAGS, None, OLD, "/run/containerd/containerd.sock"),
        (DOCKER_FLAGS, None, OLD, "/var/run/dockershim.sock"),
        (LATER_FLAGS, None, versions.Version(24, 0), "unix:///var/run/crio/crio.sock"),
        ('KUBELET_KUBEADM_ARGS=""\n', INSTANCE, NEW, "unix:///var/run/crio/crio.sock"),
        ('KUBELET_KUBEADM_ARGS=""\n', None, NEW, None),
    ],
)
def test_socket_is_read_from_the_files_of_kubeadm(
    flags: str | None, instance: str | None, version: versions.Version, socket: str | None
) -> None:
    assert container_runtimes.socket_of_kubelet(flags, instance, version) == socket


@pytest.mark.parametrize(
    ("version", "minor", "wanted"),
    [
        ((2, 0), 22, "1.7"),
        ((2, 0), 23, None),
        ((1, 5), 25, None),
        ((1, 5), 26, "1.6 or later"),
        ((1, 7), 20, None),
        ((1, 7), 36, None),
    ],
)
def test_containerd_without_a_cri_version_of_the_kubelet_is_an_error(
    version: tuple[int, int], minor: int, wanted: str | None
) -> None:
    kube = versions.Version(minor, 1)
    problems = container_runtimes.incompatible("w1", CONTAINERD, RuntimeVersion(*version), kube)
    assert [problem.expected.startswith(wanted) for problem in problems if wanted] == ([True] if wanted else [])
    assert bool(problems) == bool(wanted)


def test_mirrors_can_be_urls_and_mappings() -> None:
    ca = authority("mirror").pem
    mirrors = container_runtimes.parse_mirrors(
        {
            "docker.io": ["https://a.example.com", {"endpoint": "http://[2001:db8::1]:5000/x/y/", "skip_verify": True}],
            "registry.example.com:5000": [{"endpoint": "https://b.example.com", "ca": ca}],
        }
    )
    assert mirrors == {
        "docker.io": (
            Mirror("https", "a.example.com"),
            Mirror("http", "[2001:db8::1]:5000", prefix="x/y", skip_verify=True),
        ),
        "registry.example.com:5000": (Mirror("https", "b.example.com", ca=ca),),
    }


@pytest.mark.parametrize(
    ("value", "found"),
    [
        (["https://a.example.com"], "another type"),
        ({"https://docker.io": ["https://a.example.com"]}, "'https://docker.io'"),
        ({"../../etc": ["https://a.example.com"]}, "'../../etc'"),
        ({"docker.io": "https://a.example.com"}, "another type"),
        ({"docker.io": []}, "no mirror"),
        ({"docker.io": None}, "no mirror"),
        ({"docker.io": ["a.example.com"]}, "'a.example.com'"),
        ({"docker.io": ["ftp://a.example.com"]}, "'ftp://a.example.com'"),
        ({"docker.io": ["https://user:word@a.example.com"]}, "a user name or password in a URL"),
        ({"docker.io": ["https://a.example.com?x"]}, "'https://a.example.com?x'"),
        ({"docker.io": [7]}, "7"),
        ({"docker.io": ["https://a.example.com", "http://a.example.com/"]}, "a mirror twice"),
        ({"docker.io": [{"endpoint": "https://a", "skip_verfy": True}]}, "skip_verfy"),
        ({"docker.io": [{"endpoint": "https://a", "skip_verify": "yes"}]}, "skip_verify 'yes'"),
        ({"docker.io": [{"endpoint": "https://a", "ca": "/etc/ca.pem"}]}, "another text in ca"),
    ],
)
def test_invalid_mirrors_are_an_error(value: Any, found: str) -> None:
    with pytest.raises(Refusal) as refused:
        container_runtimes.parse_mirrors(value)
    assert [problem.found for problem in refused.value.problems] == [found]


def test_all_invalid_mirrors_are_reported_with_a_suggestion() -> None:
    with pytest.raises(Refusal) as refused:
        container_runtimes.parse_mirrors({"a b": ["x"], "docker.io": [{"endpoint": "https://a", "skipverify": True}]})
    assert len(refused.value.problems) == 3
    assert "Did you mean skip_verify?" in str(refused.value)


def test_error_does_not_contain_a_private_key() -> None:
    key = PEM + "-----BEGIN EC PRIVATE KEY-----\nc2VjcmV0\n-----END EC PRIVATE KEY-----\n"
    with pytest.raises(Refusal) as refused:
        container_runtimes.parse_mirrors({"docker.io": [{"endpoint": "https://a", "ca": key}]})
    assert "c2VjcmV0" not in str(refused.value)


def problems(version: versions.Version = OLD, **settings: Any) -> list[str]:
    return [str(problem) for problem in container_runtimes.check("w1", settings, version)]


@pytest.mark.parametrize("runtime", [None, *RUNTIMES])
def test_supported_runtime_has_no_problem(runtime: str | None) -> None:
    assert problems(cluster_container_runtime=runtime, cluster_cri_socket=None, cluster_registry_mirrors=None) == []


@given(kubernetes)
def test_docker_is_an_error_from_1_24_on(version: versions.Version) -> None:
    found = problems(version, cluster_container_runtime="docker")
    assert bool(found) == (version.minor >= 24)
    assert all("found docker, " in problem and "[UnsupportedSetting]" in problem for problem in found)


def test_mirrors_that_docker_does_not_support_are_an_error_only_for_docker() -> None:
    mirrors = {"docker.io": ["https://a.example.com/x"], "quay.io": ["https://a.example.com"]}
    assert problems(cluster_container_runtime="containerd", cluster_registry_mirrors=mirrors) == []
    assert len(problems(cluster_container_runtime="docker", cluster_registry_mirrors=mirrors)) == 2
    hub = {"docker.io": ["https://a.example.com"]}
    assert problems(cluster_container_runtime="docker", cluster_registry_mirrors=hub) == []


def test_errors_contain_no_password() -> None:
    mirrors = {
        "docker.io": ["https://robot:s3cret@harbor.example.com"],
        "quay.io": [{"endpoint": "https://harbor.example.com", "username": "robot", "password": "s3cret"}],
        "ghcr.io": "https://robot:s3cret@harbor.example.com",
    }
    credentials = {"a.example.com": "s3cret", "https://robot:s3cret@b.example.com": {}, "c": {"password": "s3cret"}}
    found = problems(cluster_registry_mirrors=mirrors, cluster_registry_credentials=credentials)
    assert len(found) == 7
    assert "s3cret" not in "".join(found)
    assert sum("cluster_registry_credentials instead" in text for text in found) == 3


def test_password_with_a_line_end_is_an_error() -> None:
    (text,) = problems(cluster_registry_credentials={"a:5000": {"username": "robot", "password": "s3cret\n"}})
    assert "a space or a line end around the username or password" in text
    assert "s3cret" not in text


def test_credentials_are_read_by_registry() -> None:
    login = {"username": "robot", "password": "4711"}
    assert container_runtimes.parse_credentials({"a:5000": login}) == {"a:5000": ("robot", "4711")}


def test_password_that_yaml_reads_as_a_number_is_an_error() -> None:
    login = yaml.safe_load("{username: robot, password: 01234567}")
    (text,) = problems(cluster_registry_credentials={"a:5000": login})
    assert "expected text [InvalidVariable]. Put it in quotes." in text
    assert str(0o1234567) not in text


@pytest.mark.parametrize("name", ["cluster_containerd_cri_settings", "cluster_containerd_settings"])
def test_password_in_settings_that_ansible_logs_is_an_error(name: str) -> None:
    login = {"registry": {"configs": {"a.example.com": {"auth": {"password": "s3cret"}}}}}
    (text,) = problems(**{name: login})
    assert "Set cluster_registry_credentials instead." in text
    assert problems(**{name: {"registry": {"config_path": "/etc/certs"}}}) == []


@pytest.mark.parametrize("name", ["cluster_containerd_settings", "cluster_crio_settings"])
def test_setting_without_a_value_is_refused(name: str) -> None:
    """TOML has no null. The run would stop on the host, after others have changed."""
    (text,) = problems(**{name: {"metrics": {"address": None}}})
    assert f"{name}.metrics.address: found nothing" in text
    assert problems(**{name: {"metrics": {"address": ""}}}) == []


@pytest.mark.parametrize("name", RUNTIMES)
def test_each_runtime_is_in_every_list(name: str) -> None:
    """The documentation cannot read ``RUNTIMES``, so this test names the lists that lack a new runtime."""
    lists = {
        "docs/variables.md": rf"^\| `cluster_container_runtime` .*`{name}`",
        "plugins/modules/container_runtime.py": rf"choices: \[.*\b{name}\b",
        "roles/container_runtime/README.md": rf"`{name}`",
        "roles/container_runtime/meta/argument_specs.yml": rf"^ +- {name}$",
    }
    texts = {path: (ROOT / path).read_text(encoding="utf-8") for path in lists}
    lacking = [path for path, pattern in lists.items() if not re.search(pattern, texts[path], re.MULTILINE)]
    assert not lacking, f"Add {name} to: {', '.join(lacking)}"


@pytest.mark.parametrize("name", RUNTIMES)
def test_reboot_updates_no_other_runtime_than_containerd(name: str) -> None:
    assert {*map(reboot.is_ours, RUNTIMES[name].packages.values())} == {name == "containerd"}

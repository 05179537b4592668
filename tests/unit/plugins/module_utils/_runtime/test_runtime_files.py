# SPDX-License-Identifier: GPL-3.0-or-later
"""The configuration files of each container runtime, with random and with all settings."""

from __future__ import annotations

import base64
import json
from pathlib import Path
from typing import Any

import pytest
import tomllib
from hypothesis import given
from hypothesis import strategies as st

from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import Refusal
from ansible_collections.kubeadm.ha.plugins.module_utils._runtime import runtime_files
from ansible_collections.kubeadm.ha.plugins.module_utils._runtime.container_runtimes import (
    CONTAINERD,
    CRIO,
    DOCKER,
    RUNTIMES,
    Mirror,
    RuntimeVersion,
    parse_mirrors,
)
from ansible_collections.kubeadm.ha.plugins.module_utils._runtime.runtime_files import Wanted, render

GOLDEN = Path(__file__).parents[3] / "fixtures" / "runtimes"
PEM = "-----BEGIN CERTIFICATE-----\nMIIB\n-----END CERTIFICATE-----"
CASES = {
    "containerd-1": (CONTAINERD, (1, 6)),
    "containerd-2.0": (CONTAINERD, (2, 0)),
    "containerd-2": (CONTAINERD, (2, 1)),
    "containerd-2.3": (CONTAINERD, (2, 3)),
    "crio": (CRIO, (1, 28)),
    "docker": (DOCKER, (20, 10)),
}
# The version in the output of ``containerd config default``.
CONFIG_VERSIONS = {(1, 6): 2, (1, 7): 2, (2, 0): 3, (2, 1): 3, (2, 2): 3, (2, 3): 4, (2, 4): 4}
VERSIONS = {name: [tuple(runtime.assumed)] for name, runtime in RUNTIMES.items()}
VERSIONS |= {CONTAINERD: list(CONFIG_VERSIONS), CRIO: [(1, 20), (1, 34)], DOCKER: [(20, 10), (26, 1)]}
V1, IMAGES, RUNTIME = "io.containerd.grpc.v1.cri", "io.containerd.cri.v1.images", "io.containerd.cri.v1.runtime"


def wanted(**changes: Any) -> Wanted:
    return Wanted(
        **{
            "sandbox_image": "registry.example.com/pause:3.2",
            "cgroup_driver": "systemd",
            "socket": "unix:///run/runtime.sock",
            **changes,
        }
    )


def full(runtime: str) -> Wanted:
    """A configuration that uses all variables."""
    mirrors: dict[str, Any] = {
        "docker.io": [{"endpoint": "https://b.example.com", "ca": PEM}, "http://a.example.com:5000"],
    }
    if runtime != DOCKER:
        mirrors["k8s.gcr.io"] = [{"endpoint": "https://b.example.com/k8s/proxy", "ca": PEM, "skip_verify": True}]
    settings: dict[str, Any] = {
        CONTAINERD: {"debug": {"level": "warn"}},
        CRIO: {"crio": {"runtime": {"pids_limit": 4096}}},
        DOCKER: {"log-opts": {"max-file": "3"}, "exec-opts": ["native.umask=normal"]},
    }
    return wanted(
        mirrors=parse_mirrors(mirrors),
        cni_bin_dir="/usr/lib/cni",
        cri={
            "restrict_oom_score_adj": True,
            "max_concurrent_downloads": 5,
            "stream_server_port": "10010",
            "cni": {"max_conf_num": 2},
            "containerd": {
                "snapshotter": "native",
                "runtimes": {"gvisor": {"runtime_type": "io.containerd.runsc.v1", "sandbox_mode": "podsandbox"}},
            },
        },
        settings=settings[runtime],
    )


def contents(runtime: str, version: tuple[int, int], want: Wanted) -> dict[str, str]:
    files = render(runtime, RuntimeVersion(*version), want)
    assert len({file.path for file in files}) == len(files)
    return {file.path: file.content for file in files}


def config(runtime: str, version: tuple[int, int], want: Wanted) -> dict[str, Any]:
    """The main configuration file of the runtime, parsed."""
    files = contents(runtime, version, want)
    if runtime == DOCKER:
        return json.loads(files[runtime_files.DOCKER_CONFIG])
    return tomllib.loads(files[{CONTAINERD: runtime_files.CONTAINERD_CONFIG, CRIO: runtime_files.CRIO_CONFIG}[runtime]])


@pytest.mark.parametrize("name", CASES)
def test_files_with_all_settings_match_the_fixture(name: str) -> None:
    runtime, version = CASES[name]
    shown = "".join(f"==> {path}\n{text}\n" for path, text in contents(runtime, version, full(runtime)).items())
    assert shown == (GOLDEN / f"{name}.txt").read_text()


runtime_versions = st.sampled_from([(runtime, version) for runtime, several in VERSIONS.items() for version in several])
drivers = st.sampled_from(["systemd", "cgroupfs"])


@given(runtime_versions, drivers)
def test_each_runtime_has_the_cgroup_driver_and_the_sandbox_image(
    runtime_version: tuple[str, tuple[int, int]], driver: str
) -> None:
    runtime, version = runtime_version
    read = config(runtime, version, wanted(cgroup_driver=driver))
    if runtime == DOCKER:
        assert read["exec-opts"] == [f"native.cgroupdriver={driver}"]
        return
    if runtime == CRIO:
        driver_found, image = read["crio"]["runtime"]["cgroup_manager"], read["crio"]["image"]["pause_image"]
        assert read["crio"]["runtime"]["conmon_cgroup"] == ("system.slice" if driver == "systemd" else "pod")
    else:
        assert read["version"] == CONFIG_VERSIONS[version]
        plugins = read["plugins"]
        cri = plugins[V1] if version < (2, 0) else plugins[RUNTIME]
        driver_found = "systemd" if cri["containerd"]["runtimes"]["runc"]["options"]["SystemdCgroup"] else "cgroupfs"
        image = cri["sandbox_image"] if version < (2, 0) else plugins[IMAGES]["pinned_images"]["sandbox"]
    assert (driver_found, image) == (driver, "registry.example.com/pause:3.2")


@pytest.mark.parametrize(("version", "name", "value"), [
    ((1, 7), "bin_dir", "/opt/x"), ((2, 0), "bin_dir", "/opt/x"), ((2, 1), "bin_dirs", ["/opt/x"]),
])  # fmt: skip
def test_folder_for_cni_plugins_has_its_name_in_each_containerd(
    version: tuple[int, int], name: str, value: Any
) -> None:
    plugins = config(CONTAINERD, version, wanted(cni_bin_dir="/opt/x"))["plugins"]
    cni = plugins[V1 if version < (2, 0) else RUNTIME]["cni"]
    assert cni == {name: value, "conf_dir": "/etc/cni/net.d"}


names = st.sampled_from(
    ["restrict_oom_score_adj", "registry_", "max_concurrent_downloads", "stream_server_port", "enable_selinux", "other"]
)
leaves = st.booleans() | st.integers(0, 9) | st.text("abc", max_size=3)
cri_settings = st.dictionaries(names, leaves | st.dictionaries(names, leaves, max_size=2), max_size=4)


def leaves_of(table: Any, path: tuple[str, ...] = ()) -> set[tuple[Any, ...]]:
    if isinstance(table, dict):
        return {leaf for name, value in table.items() for leaf in leaves_of(value, (*path, name))}
    return {(*path, repr(table))}


@given(cri_settings)
def test_containerd_1_and_2_get_the_same_settings(cri: dict[str, Any]) -> None:
    """Each setting is in exactly one table for containerd 2, with the same path as for containerd 1."""
    old = config(CONTAINERD, (1, 7), wanted(cri=cri))["plugins"][V1]
    new = config(CONTAINERD, (2, 0), wanted(cri=cri))["plugins"]
    found = [leaf for plugin in new.values() for leaf in leaves_of(plugin)]
    renamed = {("sandbox_image", *leaf[2:]) if leaf[0] == "pinned_images" else leaf for leaf in found}
    assert len(found) == len(renamed)
    assert renamed == leaves_of(old)


@pytest.mark.parametrize(
    ("runtime", "over"),
    [
        (CONTAINERD, {"plugins": {V1: {"cni": {"conf_dir": "/x"}}}}),
        (CRIO, {"crio": {"network": {"network_dir": "/x"}}}),
        (DOCKER, {"live-restore": False}),
    ],
)
def test_settings_of_the_user_override_others(runtime: str, over: dict[str, Any]) -> None:
    read = config(runtime, VERSIONS[runtime][0], wanted(settings=over))
    assert leaves_of(over) <= leaves_of(read)
    assert read != config(runtime, VERSIONS[runtime][0], wanted())


def test_docker_always_has_the_cgroup_driver_of_the_kubelet() -> None:
    read = config(DOCKER, (20, 10), wanted(settings={"exec-opts": ["native.cgroupdriver=cgroupfs", "x=y"]}))
    assert read["exec-opts"] == ["native.cgroupdriver=systemd", "x=y"]


@given(st.permutations(["b", "d", "a"]))
def test_order_of_settings_does_not_matter(order: list[str]) -> None:
    settings = {name: dict.fromkeys(order, 1) for name in order}
    expected = {name: dict.fromkeys(sorted(order), 1) for name in sorted(order)}
    for runtime in RUNTIMES:
        version = VERSIONS[runtime][0]
        assert contents(runtime, version, wanted(settings=settings)) == contents(
            runtime, version, wanted(settings=expected)
        )


mirrors = st.builds(
    Mirror,
    st.sampled_from(["http", "https"]),
    st.sampled_from(["a.example.com", "b.example.com:5000"]),
    st.sampled_from(["", "x/y"]),
    st.sampled_from(["", PEM]),
    st.booleans(),
)


lists_of_mirrors = st.lists(mirrors, min_size=1, max_size=3, unique_by=lambda mirror: (mirror.host, mirror.prefix))


@given(st.dictionaries(st.sampled_from(["docker.io", "quay.io", "r:5000"]), lists_of_mirrors))
def test_containerd_uses_mirrors_in_their_order(several: dict[str, list[Mirror]]) -> None:
    files = contents(CONTAINERD, (1, 7), wanted(mirrors={name: tuple(value) for name, value in several.items()}))
    for registry, values in several.items():
        hosts = tomllib.loads(files[f"{runtime_files.CONTAINERD_HOSTS}/{registry}/hosts.toml"])["host"]
        urls = [f"{m.scheme}://{m.host}" + (f"/v2/{m.prefix}" if m.prefix else "") for m in values]
        assert list(hosts) == urls
        for url, mirror in zip(urls, values, strict=True):
            assert hosts[url].get("override_path", False) == bool(mirror.prefix)
        assert all(files[host["ca"]].endswith(PEM + "\n") for host in hosts.values() if "ca" in host)


def test_files_that_are_read_on_each_pull_cause_no_restart() -> None:
    read_at_start = {
        runtime: {
            file.path
            for file in render(runtime, RuntimeVersion(*VERSIONS[runtime][0]), full(runtime))
            if file.read_at_start
        }
        for runtime in RUNTIMES
    }
    assert read_at_start == {
        CONTAINERD: {runtime_files.CONTAINERD_CONFIG},
        CRIO: {runtime_files.CRIO_CONFIG, runtime_files.CRIO_REGISTRIES},
        DOCKER: {runtime_files.DOCKER_CONFIG},
    }


@pytest.mark.parametrize("registry", [{"mirrors": {}}, {"configs": {"a": {"tls": {"insecure_skip_verify": True}}}}])
def test_old_settings_for_mirrors_are_kept_but_not_combined_with_new_ones(registry: dict[str, Any]) -> None:
    read = config(CONTAINERD, (1, 7), wanted(cri={"registry": registry}))
    assert "config_path" not in read["plugins"][V1]["registry"]
    with pytest.raises(Refusal, match="ConflictingVariables"):
        render(
            CONTAINERD, RuntimeVersion(1, 7), wanted(cri={"registry": registry}, mirrors={"a": (Mirror("http", "b"),)})
        )


@pytest.mark.parametrize(
    ("version", "settings"),
    [
        ((1, 7), {"plugins": {RUNTIME: {"enable_selinux": True}}}),
        ((1, 7), {"version": 3}),
        ((2, 0), {"plugins": {V1: {"enable_selinux": True}}}),
        ((2, 0), {"version": 2}),
        ((2, 3), {"version": 3}),
    ],
)
def test_tables_that_containerd_ignores_are_an_error(version: tuple[int, int], settings: dict[str, Any]) -> None:
    with pytest.raises(Refusal, match="cluster_containerd_cri_settings"):
        render(CONTAINERD, RuntimeVersion(*version), wanted(settings=settings))


def test_tables_that_moved_in_version_4_are_an_error() -> None:
    settings = {"grpc": {"uid": 1}, "metrics": {"address": "127.0.0.1:1"}}
    with pytest.raises(Refusal, match=r"io\.containerd\.server\.v1\.grpc(?s:.*)io\.containerd\.server\.v1\.metrics"):
        render(CONTAINERD, RuntimeVersion(2, 3), wanted(settings=settings))
    assert config(CONTAINERD, (2, 2), wanted(settings=settings))["grpc"] == {"uid": 1}


@pytest.mark.parametrize("runtime", RUNTIMES)
def test_optional_files_are_found_by_their_path_and_marked(runtime: str) -> None:
    """So a later run can remove them, and keeps files of the user."""
    version = RuntimeVersion(*VERSIONS[runtime][0])
    plain = {file.path for file in render(runtime, version, wanted())}
    more = [file for file in render(runtime, version, full(runtime)) if file.path not in plain]
    assert more
    for file in more:
        assert any(Path(file.path).match(pattern) for pattern in RUNTIMES[runtime].optional_files)
        assert file.content.startswith(runtime_files.HEADER)


CREDENTIALS = {"harbor.example.com": ("robot", "s3cret"), "docker.io": ("jane", "t0ken")}


@pytest.mark.parametrize("version", VERSIONS[CONTAINERD])
def test_containerd_has_credentials_for_each_server(version: tuple[int, int]) -> None:
    found = config(CONTAINERD, version, wanted(credentials=CREDENTIALS))
    registry = found["plugins"][V1 if version < (2, 0) else IMAGES]["registry"]
    assert registry["configs"]["harbor.example.com"]["auth"] == {"username": "robot", "password": "s3cret"}
    assert registry["configs"]["registry-1.docker.io"]["auth"] == {"username": "jane", "password": "t0ken"}
    assert registry["config_path"] == runtime_files.CONTAINERD_HOSTS


def test_crio_has_credentials_in_a_separate_file() -> None:
    want = wanted(credentials=CREDENTIALS)
    auths = json.loads(contents(CRIO, (1, 34), want)[runtime_files.CRIO_CREDENTIALS])["auths"]
    assert base64.b64decode(auths["harbor.example.com"]["auth"]) == b"robot:s3cret"
    assert config(CRIO, (1, 34), want)["crio"]["image"]["global_auth_file"] == runtime_files.CRIO_CREDENTIALS


@pytest.mark.parametrize("runtime", [CONTAINERD, CRIO])
def test_files_with_passwords_are_marked_as_secret(runtime: str) -> None:
    own_way = {"registry": {"configs": {"a.example.com": {"auth": {"username": "jane", "password": "t0ken"}}}}}
    want = wanted(credentials=CREDENTIALS, cri=own_way)
    encoded = base64.b64encode(b"robot:s3cret").decode()
    for file in render(runtime, RuntimeVersion(*VERSIONS[runtime][0]), want):
        assert file.secret == any(text in file.content for text in ("s3cret", "t0ken", encoded))
    assert not any(file.secret for file in render(runtime, RuntimeVersion(*VERSIONS[runtime][0]), wanted()))


def test_proxy_is_in_a_drop_in_of_the_service() -> None:
    file = runtime_files.proxy_file("crio.service", {"http_proxy": "http://a/%20b"})
    assert file.path == "/etc/systemd/system/crio.service.d/90-kubeadm-ha-proxy.conf"
    assert file.content.endswith('[Service]\nEnvironment="http_proxy=http://a/%%20b"\n')
    assert runtime_files.proxy_file("crio.service", {}).content == ""


def test_old_mirrors_end_the_default_folder_of_containerd_2() -> None:
    registry = {"mirrors": {"docker.io": {"endpoint": ["https://a.example.com"]}}}
    read = config(CONTAINERD, (2, 2), wanted(cri={"registry": registry}))
    assert read["plugins"]["io.containerd.cri.v1.images"]["registry"] == {**registry, "config_path": ""}

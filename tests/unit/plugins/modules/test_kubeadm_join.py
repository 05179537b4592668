# SPDX-License-Identifier: GPL-3.0-or-later
"""The module's actions on a host, depending on the state of the host."""

from __future__ import annotations

import contextlib
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import pytest
import yaml

from ansible_collections.kubeadm.ha.plugins.module_utils._common import constants, versions
from ansible_collections.kubeadm.ha.plugins.module_utils._common.https_json import RequestFailed
from ansible_collections.kubeadm.ha.plugins.module_utils._control_plane import cluster_ca
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm import config as kubeadm_config
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm import phases
from ansible_collections.kubeadm.ha.plugins.module_utils._pki import files as pki
from ansible_collections.kubeadm.ha.plugins.modules import kubeadm_join
from ansible_collections.kubeadm.ha.tests.unit.plugins.helpers.manifests import pod as pod_with
from ansible_collections.kubeadm.ha.tests.unit.plugins.helpers.simulated_cluster import SimulatedCluster


@pytest.mark.parametrize("host", ["cp2", "w1"])
def test_complete_node_needs_nothing(host: str) -> None:
    cluster = SimulatedCluster(3, 1).converge()
    assert cluster.action_on_host(phases.FINISH, cluster.hosts[host]) == phases.NOTHING


def test_bare_host_joins() -> None:
    cluster = SimulatedCluster(3, 1).converge()
    cluster.reset(cluster.hosts["w1"])
    assert cluster.action_on_host(phases.JOIN, cluster.hosts["w1"]) == phases.JOIN


def test_host_without_a_node_joins_again() -> None:
    cluster = SimulatedCluster(3, 1).converge()
    del cluster.nodes["w1"]
    assert cluster.action_on_host(phases.REJOIN, cluster.hosts["w1"]) == phases.REJOIN


def test_control_plane_without_a_kubelet_certificate_joins_again_despite_its_old_node() -> None:
    cluster = SimulatedCluster(3, 1).converge()
    cluster.hosts["w1"].has_run = False
    assert cluster.action_on_host(phases.REJOIN, cluster.hosts["w1"]) == phases.REJOIN


def test_worker_without_a_kubelet_configuration_joins_again_despite_its_old_node() -> None:
    cluster = SimulatedCluster(3, 1).converge()
    cluster.hosts["w1"].files.discard(constants.KUBELET_CONF)
    assert cluster.plan().steps["w1"].action == phases.REJOIN
    assert cluster.action_on_host(phases.REJOIN, cluster.hosts["w1"]) == phases.REJOIN


def test_worker_with_only_a_ca_joins_again() -> None:
    cluster = SimulatedCluster(3, 1).converge()
    cluster.reset(cluster.hosts["w1"])
    cluster.hosts["w1"].files = {constants.CLUSTER_CA}
    assert cluster.action_on_host(phases.REJOIN, cluster.hosts["w1"]) == phases.REJOIN


def test_voter_without_its_label_finishes_its_join() -> None:
    cluster = SimulatedCluster(3, 1).converge()
    cluster.nodes["cp2"]["control_plane"] = False
    assert cluster.action_on_host(phases.FINISH, cluster.hosts["cp2"]) == phases.FINISH


def test_node_with_another_name_is_an_error() -> None:
    cluster = SimulatedCluster(3, 1).converge()
    cluster.hosts["w1"].name = "renamed"
    cluster.hosts["w1"].identity = "w1"
    with pytest.raises(ValueError, match=r"found w1 .*, expected renamed \[FixedSetting\]"):
        cluster.action_on_host(phases.JOIN, cluster.hosts["w1"])


def test_silent_etcd_is_an_error(monkeypatch: pytest.MonkeyPatch) -> None:
    """A member that is slow for five seconds still votes. The next steps could reset its host."""
    cluster = SimulatedCluster(3, 1).converge()
    silent = {"answers": False, "error": "timed out", "members": []}
    monkeypatch.setattr(cluster, "etcd_of", lambda _host: silent)
    with pytest.raises(RequestFailed):
        cluster.action_on_host(phases.FINISH, cluster.hosts["cp2"])


def test_empty_manifest_of_etcd_is_written_again(monkeypatch: pytest.MonkeyPatch) -> None:
    cluster = SimulatedCluster(3, 1).converge()
    silent = {"answers": False, "error": "refused", "members": []}
    monkeypatch.setattr(cluster, "etcd_of", lambda _host: silent)
    monkeypatch.setattr(kubeadm_join, "read_text", {constants.ETCD_MANIFEST: ""}.get)
    assert cluster.action_on_host(phases.FINISH, cluster.hosts["cp2"]) == phases.FINISH


CONTROL_PLANE: dict[str, Any] = {
    "endpoint": "lb.example.com:6443",
    "token": None,
    "ca_hash": None,
    "control_plane": True,
    "certificate_key": None,
    "node_name": "cp2",
    "address": "192.0.2.12",
    "node": {"nodeRegistration": {"kubeletExtraArgs": [{"name": "v", "value": 2}]}, "controlPlane": None},
}


@pytest.mark.parametrize("kubeadm", ["1.20.2", "1.25.3", "1.36.0"])
def test_check_mode_needs_no_credentials(kubeadm: str) -> None:
    (document,) = kubeadm_config.render_join(kubeadm_join.describe(CONTROL_PLANE), versions.parse(kubeadm))
    assert document["discovery"] == {"bootstrapToken": {"apiServerEndpoint": "lb.example.com:6443"}}
    assert document["controlPlane"] == {"localAPIEndpoint": {"advertiseAddress": "192.0.2.12"}}
    assert document["nodeRegistration"]["name"] == "cp2"


class Recorder:
    """Records the calls of kubeadm."""

    def __init__(self) -> None:
        self.argv: list[str] = []
        self.config = ""

    def run(self, argv: list[str], *, config: str) -> None:
        self.argv, self.config = argv, config


def test_flags_and_patches_have_the_format_of_kubeadm_1_20() -> None:
    """kubeadm 1.20 takes arguments as a mapping. It accepts patches only through a command-line flag."""
    told = Recorder()
    patches = {"directory": "/etc/kubernetes/patches"}
    options: dict[str, Any] = {
        **CONTROL_PLANE,
        "node": {**CONTROL_PLANE["node"], "patches": patches},
        "cluster_configuration": {"kind": "ClusterConfiguration", "etcd": {"local": {"extraArgs": {"v": "1"}}}},
    }
    kubeadm_join.start_etcd(told, versions.parse("1.20.2"), options, "cp1=https://192.0.2.11:2380")
    assert told.argv == ["init", "phase", "etcd", "local", "--experimental-patches=/etc/kubernetes/patches"]
    init, cluster = yaml.safe_load_all(told.config)
    assert init["nodeRegistration"] == {"name": "cp2", "kubeletExtraArgs": {"v": "2"}}
    assert "patches" not in init
    assert cluster["etcd"]["local"]["extraArgs"] == {
        "v": "1",
        "initial-cluster": "cp1=https://192.0.2.11:2380",
        "initial-cluster-state": "existing",
    }


def test_flags_have_the_format_of_the_cluster_configuration() -> None:
    """v1beta4 takes arguments as a list. An argument can occur twice in the list."""
    told = Recorder()
    said = [{"name": "v", "value": "1"}, {"name": "v", "value": "2"}, {"name": "initial-cluster", "value": "old"}]
    cluster = {"apiVersion": "kubeadm.k8s.io/v1beta4", "etcd": {"local": {"extraArgs": said}}}
    options = {**CONTROL_PLANE, "cluster_configuration": cluster}
    kubeadm_join.start_etcd(told, versions.parse("1.36.2"), options, "cp1=https://192.0.2.11:2380")
    _init, cluster = yaml.safe_load_all(told.config)
    assert cluster["etcd"]["local"]["extraArgs"] == [
        *said[:2],
        {"name": "initial-cluster", "value": "cp1=https://192.0.2.11:2380"},
        {"name": "initial-cluster-state", "value": "existing"},
    ]


OPTIONS: dict[str, Any] = {
    "endpoint": "192.0.2.10:6443",
    "version": "1.29.0",
    "token": "abcdef.0123456789abcdef",
    "ca_hash": "sha256:" + "a" * 64,
    "control_plane": True,
    "certificate_key": None,
    "node_name": "cp2",
    "address": "192.0.2.12",
    "node_ip": None,
    "resolv_conf": "",
    "rehearse": False,
    "external_etcd": False,
    "etcd_endpoints": [],
    "cluster_configuration": {},
    "node": {},
}


def test_kubeadm_downloads_no_certificates_without_a_key() -> None:
    assert kubeadm_join.describe(OPTIONS).node["controlPlane"] == {
        "localAPIEndpoint": {"advertiseAddress": "192.0.2.12"}
    }
    (document,) = kubeadm_config.render_join(kubeadm_join.describe(OPTIONS), kubeadm_join.versions.parse("1.20.2"))
    assert "certificateKey" not in document["controlPlane"]


def test_kubeadm_gets_the_certificate_key() -> None:
    described = kubeadm_join.describe({**OPTIONS, "certificate_key": "k" * 64})
    assert described.node["controlPlane"]["certificateKey"] == "k" * 64


class Reset:
    """Simulates kubeadm reset, which deletes the certificates."""

    def __init__(self, *paths: Path) -> None:
        self.paths = paths

    def run(self, argv: list[str]) -> None:
        assert argv[0] == "reset"
        for path in self.paths:
            path.unlink()


@pytest.mark.parametrize(
    ("changes", "stays"),
    [({}, True), ({"certificate_key": "k"}, False), ({"control_plane": False}, False)],
    ids=["copied before", "downloaded", "worker"],
)
def test_copied_certificates_stay_after_a_reset(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, changes: dict[str, Any], stays: bool
) -> None:
    pair = pki.Pair(str(tmp_path / "ca.crt"), str(tmp_path / "ca.key"), authority=True)
    monkeypatch.setattr(pki, "shared_pairs", lambda _etcd_client: (pair,))
    files = [Path(path) for path in pair.paths]
    for path in files:
        path.write_text(path.name, encoding="ascii")
    kubeadm_join.undo(Reset(*files), {**OPTIONS, **changes})  # type: ignore[arg-type]
    assert [path.exists() for path in files] == [stays, stays]
    if stays:
        assert [path.read_text(encoding="ascii") for path in files] == ["ca.crt", "ca.key"]
        assert [path.stat().st_mode & 0o777 for path in files] == [0o644, 0o600]


class Bootstrapping:
    """A kubelet without a certificate until its restart, and an API server that becomes ready later."""

    def __init__(self, ready_after: float) -> None:
        self.now, self.restarted_at, self.ready_after = 0.0, -1.0, ready_after

    def sleep(self, seconds: float) -> None:
        self.now += seconds

    def restart(self, _host: str, _run: object) -> None:
        self.restarted_at = self.now


@pytest.mark.parametrize(
    ("certified", "ready_after", "restarted_at"),
    [(False, 7.0, 7.0), (True, 0.0, -1.0), (False, 1000.0, -1.0)],
    ids=["once the API server is ready", "not with a certificate", "not without an API server"],
)
def test_kubelet_restarts_when_the_api_server_is_ready(
    monkeypatch: pytest.MonkeyPatch, certified: bool, ready_after: float, restarted_at: float
) -> None:
    host = Bootstrapping(ready_after)
    clock = SimpleNamespace(monotonic=lambda: host.now, sleep=host.sleep)
    monkeypatch.setattr(kubeadm_join, "time", clock)
    monkeypatch.setattr(kubeadm_join, "os", SimpleNamespace(path=SimpleNamespace(exists=lambda _path: certified)))
    monkeypatch.setattr(kubeadm_join.kube_api, "local_is_ready", lambda: host.now >= host.ready_after)
    monkeypatch.setattr(kubeadm_join.stopped_pods, "restart_kubelet", host.restart)
    kubeadm_join.speed_up_bootstrap("cp2", SimpleNamespace(run_command=None))  # type: ignore[arg-type]
    assert host.restarted_at == restarted_at
    assert host.now <= 60.0


class Steps:
    """Records the changes of a join in order: the commands of kubeadm, and the join of etcd."""

    installed = True

    def __init__(self, version: str) -> None:
        self.installed_version = versions.parse(version)
        self.done: list[str] = []

    @property
    def version(self) -> versions.Version:
        return self.installed_version

    def manifests_in(self, _folder: str) -> contextlib.nullcontext[None]:
        return contextlib.nullcontext()

    def run(self, argv: list[str], **_more: object) -> str:
        skipped = next((one for one in argv if one.startswith("--skip-phases=")), "")
        self.done.append("kubeadm join" if skipped else " ".join(["kubeadm", *argv]))
        return ""


@pytest.fixture
def host(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> Path:
    """A host whose joins are recorded by ``Steps``. Returns the folder of its manifests."""
    folder = tmp_path / "manifests"
    pods = tuple(f"{folder}/{pod}.yaml" for pod in constants.CONTROL_PLANE_PODS)
    monkeypatch.setattr(kubeadm_join, "credential_problems", lambda _options, _token: [])
    monkeypatch.setattr(kubeadm_join.constants, "MANIFESTS", str(folder))
    monkeypatch.setattr(kubeadm_join.constants, "POD_MANIFESTS", pods)
    monkeypatch.setattr(kubeadm_join.constants, "ETCD_MANIFEST", f"{folder}/etcd.yaml")
    monkeypatch.setattr(kubeadm_join.etcd, "local_context", lambda: None)
    return folder


def joined(monkeypatch: pytest.MonkeyPatch, version: str, action: str, **other: object) -> list[str]:
    """The changes of the module for this action."""
    steps = Steps(version)
    monkeypatch.setattr(kubeadm_join, "Kubeadm", lambda _module, _lock: steps)
    monkeypatch.setattr(kubeadm_join, "decide", lambda _options: (action, "a reason"))
    monkeypatch.setattr(kubeadm_join, "speed_up_bootstrap", lambda _host, _module: steps.done.append("kubelet"))
    monkeypatch.setattr(kubeadm_join.stopped_pods, "restart_kubelet", lambda _host, _run: steps.done.append("restart"))
    monkeypatch.setattr(kubeadm_join.etcd_join, "join", lambda _cluster, **_more: steps.done.append("etcd"))
    options = {
        **OPTIONS,
        "version": version,
        "patches": {},
        "kubelet_patch": {},
        "ignore_preflight_errors": [],
        **other,
    }
    module = SimpleNamespace(params=options, check_mode=False, no_log_values=set(), run_command=None)
    assert kubeadm_join.join(module, None)["changed"]  # type: ignore[arg-type]
    return steps.done


MANIFESTS = "kubeadm join phase control-plane-prepare control-plane"


@pytest.mark.usefixtures("host")
@pytest.mark.parametrize("version", ["1.20.2", "1.29.3", "1.36.2"])
def test_etcd_joins_before_the_api_server_starts(monkeypatch: pytest.MonkeyPatch, version: str) -> None:
    done = joined(monkeypatch, version, phases.JOIN)
    assert done == ["kubeadm join", "etcd", MANIFESTS, "kubelet", "kubeadm join"]


@pytest.mark.usefixtures("host")
def test_kubelet_also_restarts_with_external_etcd(monkeypatch: pytest.MonkeyPatch) -> None:
    assert joined(monkeypatch, "1.36.2", phases.JOIN, external_etcd=True) == ["kubeadm join", "kubelet", "kubeadm join"]


def test_kubelet_of_a_worker_finds_its_folder_of_manifests(monkeypatch, host):
    joined(monkeypatch, "1.36.2", phases.JOIN, control_plane=False)
    assert host.is_dir()


@pytest.mark.parametrize(("scheduler", "written"), [("spec", False), ("", True), (None, True)])
def test_only_missing_manifests_are_written(
    monkeypatch: pytest.MonkeyPatch, host: Path, scheduler: str | None, written: bool
) -> None:
    """An administrator may have changed the others."""
    monkeypatch.setattr(kubeadm_join, "votes", lambda _options: True)
    host.mkdir()
    for pod in ("etcd", *constants.CONTROL_PLANE_PODS):
        (host / f"{pod}.yaml").write_text("edited")
    if scheduler is None:
        (host / "kube-scheduler.yaml").unlink()
    else:
        (host / "kube-scheduler.yaml").write_text(scheduler)
    done = joined(monkeypatch, "1.36.2", phases.FINISH)
    # Otherwise, the kubelet does not start the changed pods.
    assert done == [*(["restart", MANIFESTS] if written else []), "kubelet", "kubeadm join"]


def test_controller_manager_can_sign_after_a_repair_during_a_ca_rotation(monkeypatch, host):
    """It does not start with a file of two CAs, which kubeadm's manifest names."""
    host.mkdir()
    manifest, signing = host / "kube-controller-manager.yaml", host.parent / "ca-signing.crt"
    manifest.write_text(pod_with(f"--cluster-signing-cert-file={constants.CLUSTER_CA}"))
    signing.touch()
    monkeypatch.setattr(cluster_ca, "_MANIFEST", str(manifest))
    monkeypatch.setattr(cluster_ca.pki, "SIGNING_CA", str(signing))
    monkeypatch.setattr(kubeadm_join, "votes", lambda _options: False)
    joined(monkeypatch, "1.36.2", phases.FINISH)
    assert manifest.read_text() == pod_with(f"--cluster-signing-cert-file={signing}")

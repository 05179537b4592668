# SPDX-License-Identifier: GPL-3.0-or-later
"""The state of a container runtime, and files that other tools have changed."""

from __future__ import annotations

import glob
from pathlib import Path
from typing import Any
from unittest import mock

import pytest
import tomllib

from ansible_collections.kubeadm.ha.plugins.module_utils._runtime import runtime_files, toml
from ansible_collections.kubeadm.ha.plugins.module_utils._runtime.container_runtimes import RuntimeVersion
from ansible_collections.kubeadm.ha.plugins.modules import container_runtime

# Output of ``ctr plugins ls`` from containerd 1.6, 1.7 and 2.1.
PLUGINS = """\
TYPE                            ID                       PLATFORMS      STATUS
io.containerd.content.v1        content                  -              ok
io.containerd.snapshotter.v1    aufs                     linux/amd64    skip
io.containerd.transfer.v1       local                    -              ok
io.containerd.cri.v1            images                   -              ok
"""


class Module:
    """A host whose ctr prints this output."""

    def __init__(self, code: int, output: str, error: str = "") -> None:
        self.answer = (code, output, error)

    def get_bin_path(self, name: str) -> str:
        return f"/usr/bin/{name}"

    def run_command(self, argv: list[str]) -> tuple[int, str, str]:
        assert argv == ["ctr", "--address", "/run/containerd/containerd.sock", "plugins", "ls"]
        return self.answer


def lack(code: int, output: str, error: str = "") -> str | None:
    module: Any = Module(code, output, error)
    return container_runtime.lack_of_containerd(module, "/run/containerd/containerd.sock")


@pytest.mark.parametrize(
    "line",
    [
        "io.containerd.grpc.v1           cri                      linux/amd64    ok        \n",
        "io.containerd.grpc.v1                     cri                      -              ok        \n",
    ],
)
def test_containerd_with_its_cri_plugin_is_ready(line: str) -> None:
    assert lack(0, PLUGINS + line) is None


def test_containerd_with_a_failed_cri_plugin_is_not_ready() -> None:
    line = "io.containerd.grpc.v1           cri                      linux/amd64    error     \n"
    assert lack(0, PLUGINS + line) == "its CRI plugin in the state error"


def test_containerd_without_its_cri_plugin_is_not_ready() -> None:
    assert lack(0, PLUGINS) == "no CRI plugin (see disabled_plugins)"


def test_containerd_that_does_not_answer_has_the_error_of_ctr() -> None:
    assert lack(1, "", "ctr: connection refused\n") == "ctr: connection refused"


def test_only_old_files_of_the_collection_are_removed(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    runtimes = container_runtime.container_runtimes.RUNTIMES
    elsewhere = runtimes["containerd"]._replace(optional_files=(f"{tmp_path}/*/hosts.toml",))
    monkeypatch.setitem(runtimes, "containerd", elsewhere)
    contents = {"wanted": runtime_files.HEADER, "stale": runtime_files.HEADER, "foreign": "server = 'x'\n"}
    for name, content in contents.items():
        (tmp_path / name).mkdir()
        (tmp_path / name / "hosts.toml").write_text(content)
    wanted = [runtime_files.RuntimeFile(f"{tmp_path}/wanted/hosts.toml", runtime_files.HEADER)]
    assert container_runtime.stale("containerd", wanted) == [f"{tmp_path}/stale/hosts.toml"]


NVIDIA = {"runtime_type": "io.containerd.runc.v2", "options": {"BinaryName": "/usr/bin/nvidia-container-runtime"}}


class Containerd:
    """Imports files like containerd: version 1 replaces the table of a plugin, version 2 each setting."""

    def __init__(self, minor: tuple[int, int]) -> None:
        self.version = RuntimeVersion(*minor)
        self.table = runtime_files.CRI_V1 if minor < (2, 0) else runtime_files.CRI_RUNTIME
        self.warnings: list[str] = []

    def warn(self, text: str) -> None:
        self.warnings.append(text)

    def run_command(self, argv: list[str]) -> tuple[int, str, str]:
        assert argv[:2] == ["containerd", "--config"]
        assert argv[3:] == ["config", "dump"]
        plugins: dict[str, Any] = {}
        files = [argv[2]]
        for path in files:
            file = tomllib.loads(Path(path).read_text())
            files += [found for pattern in file.get("imports", []) for found in sorted(glob.glob(pattern))]
            own = file.get("plugins", {})
            plugins = {**plugins, **own} if self.version < (2, 0) else runtime_files.merged(plugins, own)
        defaults = {self.table: {"enable_cdi": False, "containerd": {"default_runtime_name": "runc"}}}
        return 0, toml.dump({"plugins": runtime_files.merged(defaults, plugins)}), ""

    def run(self, image: str = "pause:1", **cri: Any) -> dict[str, Any]:
        """Write containerd's configuration as the module does. Return the settings of the CRI plugin."""
        module: Any = self
        wanted = runtime_files.Wanted(image, "systemd", "unix:///run/containerd/containerd.sock", cri=cri)
        file = container_runtime.beside_others(module, self.version, wanted)[0]
        Path(file.path).write_text(file.content)
        return tomllib.loads(file.content)["plugins"][self.table]

    def add(self, path: str, settings: dict[str, Any]) -> None:
        """Change a file as other tools do."""
        found = tomllib.loads(Path(path).read_text()) if Path(path).exists() else {}
        Path(path).write_text(toml.dump(runtime_files.merged(found, {"plugins": {self.table: settings}})))


@pytest.fixture(params=[(1, 6), (1, 7), (2, 1), (2, 3)], ids=str)
def containerd(request: pytest.FixtureRequest, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Containerd:
    monkeypatch.setattr(runtime_files, "CONTAINERD_CONFIG", f"{tmp_path}/config.toml")
    monkeypatch.setattr(runtime_files, "CONTAINERD_DROP_INS", f"{tmp_path}/conf.d/*.toml")
    (tmp_path / "conf.d").mkdir()
    return Containerd(request.param)


def test_runtimes_that_others_add_to_the_file_are_kept(containerd: Containerd) -> None:
    """nvidia-ctk does this before 1.18."""
    alone = containerd.run()
    others = {"runtimes": {"nvidia": NVIDIA}, "default_runtime_name": "nvidia"}
    containerd.add(runtime_files.CONTAINERD_CONFIG, {"enable_cdi": True, "containerd": others})
    for image in ("pause:1", "pause:1", "pause:2"):
        found = containerd.run(image)
        assert found["containerd"] == {**others, "runtimes": {**alone["containerd"]["runtimes"], "nvidia": NVIDIA}}
        assert found["enable_cdi"] is True
    found = containerd.run(enable_cdi=False, containerd={"default_runtime_name": "runc"})
    assert (found["enable_cdi"], found["containerd"]["default_runtime_name"]) == (False, "runc")
    assert containerd.warnings == []


def test_original_configuration_is_kept(containerd: Containerd, monkeypatch: pytest.MonkeyPatch) -> None:
    config = Path(runtime_files.CONTAINERD_CONFIG)
    original = config.with_suffix(".orig")
    monkeypatch.setattr(runtime_files, "CONTAINERD_ORIGINAL", str(original))
    module: Any = mock.Mock(check_mode=False)
    for text in (None, runtime_files.HEADER, "a = 1\n", "a = 2\n"):
        if text:
            config.write_text(text)
        container_runtime.keep_original(container_runtime.Service(module, "containerd.service"))
        assert original.exists() == (text not in (None, runtime_files.HEADER))
    assert original.read_text() == "a = 1\n"


def test_drop_in_of_others_is_not_copied(containerd: Containerd) -> None:
    """nvidia-ctk writes one from 1.18 on. For containerd 1, it copies the settings of the CRI plugin."""
    alone = containerd.run()
    drop_in = runtime_files.CONTAINERD_DROP_INS.replace("*", "99-nvidia")
    containerd.add(drop_in, runtime_files.merged(alone, {"containerd": {"runtimes": {"nvidia": NVIDIA}}}))
    assert containerd.run() == alone
    assert containerd.warnings == []
    containerd.run(restrict_oom_score_adj=True, cni={"conf_dir": "/x"})
    assert "cni.conf_dir = '/etc/cni/net.d' instead of '/x'" in containerd.warnings[0]


def test_warning_does_not_show_a_password(containerd: Containerd) -> None:
    """The drop-in of nvidia-ctk contains the previous password."""

    def settings(password: str) -> dict[str, Any]:
        return {"registry": {"configs": {"r.example.com": {"auth": {"username": "ci", "password": password}}}}}

    containerd.run(**settings("old-secret"))
    plugins = tomllib.loads(Path(runtime_files.CONTAINERD_CONFIG).read_text())["plugins"]
    drop_in = runtime_files.CONTAINERD_DROP_INS.replace("*", "99-nvidia")
    Path(drop_in).write_text(toml.dump({"plugins": plugins}))
    containerd.run(**settings("new-secret"))
    assert "registry.configs.r.example.com.auth.password" in containerd.warnings[0]
    assert "secret" not in containerd.warnings[0]

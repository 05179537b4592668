# SPDX-License-Identifier: GPL-3.0-or-later
"""Programs are installed with the right version and checksum, completely or not at all."""

from __future__ import annotations

import hashlib
import http.server
import tarfile
import threading
from pathlib import Path
from typing import Any

import pytest
from ansible.module_utils.basic import AnsibleModule

from ansible_collections.kubeadm.ha.plugins.module_utils._common.changes import ChangeFailed
from ansible_collections.kubeadm.ha.plugins.modules import verified_binaries
from ansible_collections.kubeadm.ha.plugins.modules.verified_binaries import Installer
from ansible_collections.kubeadm.ha.tests.unit.plugins.helpers.ansible_core import patch_module_args

PLUGINS = ["loopback", "bridge"]


def script(path: Path, says: str) -> Path:
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(f"#!/bin/sh\necho {says} >&2\n")
    path.chmod(0o755)
    return path


def sha256(path: Path) -> str:
    return hashlib.sha256(path.read_bytes()).hexdigest()


@pytest.fixture
def server(tmp_path: Path) -> Path:
    folder = tmp_path / "server"
    folder.mkdir()
    return folder


def publish(path: Path) -> Path:
    path.with_name(f"{path.name}.sha256").write_text(f"{sha256(path)}  {path.name}\n")
    return path


def program(server: Path, version: str = "v1.20.2") -> Path:
    return publish(script(server / "kubelet", f"Kubernetes {version}"))


def archive(server: Path, words: str) -> Path:
    """An archive of CNI plugins with this version."""
    path = server / "plugins.tgz"
    with tarfile.open(path, "w:gz") as tar:
        for name in sorted(PLUGINS):
            tar.add(script(server / "files" / name, f"CNI {name} plugin {words}"), f"./{name}")
    return publish(path)


class Host:
    """A host with a folder for programs, and the module on it."""

    def __init__(self, folder: Path) -> None:
        self.folder = folder
        with patch_module_args({}):
            self._installer = Installer(AnsibleModule({}), timeout=5)

    def binary(self, source: Path, **more: Any) -> dict[str, Any]:
        packed = source.suffix == ".tgz"
        place = {
            "dest": str(self.folder if packed else self.folder / source.name),
            "members": PLUGINS if packed else [],
        }
        asked = {"version": "v1.20.2", "version_command": [], "sha256": None}
        return {"url": source.as_uri(), **place, **asked, **more}

    def found(self, binary: dict[str, Any]) -> str:
        return self._installer.found(binary)

    def is_wanted(self, binary: dict[str, Any]) -> bool:
        return self.found(binary) == self._installer.wanted(binary)

    def install(self, binary: dict[str, Any]) -> None:
        assert not self.is_wanted(binary)
        self._installer.install(binary)
        assert self.is_wanted(binary)


@pytest.fixture
def host(tmp_path: Path) -> Host:
    return Host(tmp_path / "host")


def test_program_is_verified_with_the_checksum_of_the_server(host: Host, server: Path) -> None:
    host.install(host.binary(program(server)))


def test_program_of_another_version_is_replaced(host: Host, server: Path) -> None:
    script(host.folder / "kubelet", "Kubernetes v1.20.20")
    assert host.found(host.binary(program(server))) == "Kubernetes v1.20.20"
    host.install(host.binary(program(server)))


def test_empty_program_is_replaced(host: Host, server: Path) -> None:
    script(host.folder / "kubelet", "").write_text("")
    host.install(host.binary(program(server)))


def test_checksum_in_the_variables_has_precedence(host: Host, server: Path) -> None:
    source = program(server)
    source.with_name("kubelet.sha256").unlink()
    host.install(host.binary(source, sha256=sha256(source)))


def test_download_with_another_checksum_than_in_the_variables_is_an_error(host: Host, server: Path) -> None:
    with pytest.raises(ChangeFailed, match=f"expected {'a' * 64}"):
        host.install(host.binary(program(server), sha256="a" * 64))
    assert not host.folder.exists()


def test_changed_program_is_replaced_if_its_checksum_is_set(host: Host, server: Path) -> None:
    source = program(server)
    script(host.folder / "kubelet", "Kubernetes v1.20.2, with something added")
    assert host.is_wanted(host.binary(source))
    assert host.found(host.binary(source, sha256=sha256(source))) == "another checksum"
    host.install(host.binary(source, sha256=sha256(source)))


def test_program_of_another_version_is_an_error_despite_its_checksum(host: Host, server: Path) -> None:
    source = program(server, "v1.20.1")
    with pytest.raises(ChangeFailed, match="WrongProgram"):
        host.install(host.binary(source, sha256=sha256(source)))


def test_version_of_plugins_is_read_from_their_output(host: Host, server: Path) -> None:
    host.install(host.binary(archive(server, "v1.7.1"), version="v1.7.1"))
    binary = host.binary(archive(server, "v1.7.10"), version="v1.7.10")
    assert host.found(binary) == "CNI loopback plugin v1.7.1"
    host.install(binary)


def test_missing_or_old_plugin_is_replaced(host: Host, server: Path) -> None:
    binary = host.binary(archive(server, "v1.7.1"), version="v1.7.1")
    host.install(binary)
    script(host.folder / "bridge", "CNI bridge plugin v1.6.0")
    assert host.found(binary) == "CNI bridge plugin v1.6.0"
    (host.folder / "bridge").unlink()
    assert host.found(binary) == f"no {host.folder}/bridge"


def test_plugins_without_a_version_are_kept(host: Host, server: Path) -> None:
    host.install(host.binary(archive(server, "version unknown"), version="v1.1.1"))
    assert host.is_wanted(host.binary(archive(server, "version unknown"), version="v1.7.1"))


def test_archive_is_verified_with_its_checksum(host: Host, server: Path) -> None:
    source = archive(server, "v1.7.1")
    with pytest.raises(ChangeFailed, match=r"found SHA-256 .*\[Checksum\]"):
        host.install(host.binary(source, version="v1.7.1", sha256="a" * 64))
    host.install(host.binary(source, version="v1.7.1", sha256=sha256(source)))


def test_plugins_of_calico_are_kept(host: Host, server: Path) -> None:
    binary = host.binary(archive(server, "v1.7.1"), version="v1.7.1", versioned=["bridge"])
    host.install(binary)
    script(host.folder / "loopback", "CNI loopback plugin v3.32.1")
    assert host.is_wanted(binary)
    (host.folder / "loopback").unlink()
    host.install(binary)


def test_url_gets_the_architecture_of_the_host(host: Host, server: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("platform.machine", lambda: "aarch64")
    host.install(host.binary(program(server / "arm64"), url=f"{server.as_uri()}/{{architecture}}/kubelet"))


def test_download_is_repeated_unless_it_is_refused(host: Host, server: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    source = program(server)
    content = source.read_bytes()
    answers = [(404, content), (503, content), (200, content[:5]), (200, content)]

    class Unreliable(http.server.BaseHTTPRequestHandler):
        def do_GET(self) -> None:
            status, sent = answers.pop(0)
            self.send_response(status)
            self.send_header("Content-Length", str(len(content)))
            self.end_headers()
            self.wfile.write(sent)

    monkeypatch.setattr(verified_binaries, "PAUSE_SECONDS", 0)
    with http.server.HTTPServer(("127.0.0.1", 0), Unreliable) as mirror:
        threading.Thread(target=mirror.serve_forever, daemon=True).start()
        binary = host.binary(source, url=f"http://127.0.0.1:{mirror.server_port}/kubelet", sha256=sha256(source))
        with pytest.raises(ChangeFailed, match=r"^Failure downloading .* 404"):
            host.install(binary)
        host.install(binary)
        mirror.shutdown()


def test_archive_with_the_checksum_and_version_of_containerd(host: Host, server: Path) -> None:
    source = archive(server, "v2.3.4")
    Path(f"{source}.sha256").rename(f"{source}.sha256sum")
    host.install(host.binary(source, version="2.3.4", checksum_suffix=".sha256sum"))
    assert not host.is_wanted(host.binary(source, version="3.4"))


@pytest.fixture
def downloads(tmp_path, monkeypatch):
    monkeypatch.setattr(verified_binaries.constants, "DOWNLOADS", str(tmp_path / "kept"))
    return tmp_path / "kept"


@pytest.mark.parametrize("make", [program, archive])
def test_earlier_download_is_installed_and_deleted(host, server, downloads, make):
    binary = host.binary(source := make(server, "v1.20.2"))
    assert [host._installer.keep(binary) for _call in range(2)] == [True, False]
    source.unlink()
    host.install(binary)
    assert [*downloads.iterdir()] == []


def test_earlier_download_with_another_checksum_is_not_installed(host, server, downloads):
    host._installer.keep(host.binary(program(server, "v1.21.0"), version="v1.21.0"))
    host.install(host.binary(program(server)))
    assert "v1.21.0" in (downloads / "kubelet").read_text()  # an upgrade by two versions still needs it

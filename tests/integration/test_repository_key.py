# SPDX-License-Identifier: GPL-3.0-or-later
"""Package repositories that do not answer or have a renewed key, with a real apt and real keys."""

from __future__ import annotations

import contextlib
import functools
import gzip
import hashlib
import http.server
import itertools
import os
import subprocess
import tempfile
import threading
from collections.abc import Callable, Iterator
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any
from unittest import mock

import pytest

from ansible_collections.kubeadm.ha.plugins.module_utils._common.changes import ChangeFailed
from ansible_collections.kubeadm.ha.plugins.module_utils._packages import apt, openpgp, package_check
from ansible_collections.kubeadm.ha.plugins.modules import held_packages

# Servers and apt compare modification times in whole seconds.
MODIFIED_AT = itertools.count(1_700_000_000)
RENEW = "renew the key of the repository kubernetes"


@dataclass
class Signer:
    """The owner of a repository. The key expired in 2021."""

    home: str
    fingerprint: str = field(init=False)

    def __post_init__(self) -> None:
        self.gpg("--faked-system-time=20200101T000000", "--quick-gen-key", "signer", "ed25519", "sign", "1y")
        listed = self.gpg("--list-keys", "--with-colons").decode()
        self.fingerprint = next(line.split(":")[9] for line in listed.splitlines() if line.startswith("fpr"))

    def gpg(self, *arguments: str) -> bytes:
        command = ["gpg", "--homedir", self.home, "--batch", "--quiet", "--passphrase", "", *arguments]
        return subprocess.run(command, check=True, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL).stdout

    def key(self, *, armoured: bool = True) -> bytes:
        return self.gpg("--export", *(["--armor"] if armoured else []))

    def renew(self) -> None:
        self.gpg("--quick-set-expire", self.fingerprint, "10y")

    def sign(self, folder: Path, version: str) -> None:
        """Write a repository that contains this version of kubeadm."""
        packages = f"Package: kubeadm\nVersion: {version}\nArchitecture: all\nFilename: kubeadm.deb\nSize: 1\n".encode()
        (folder / "Packages").write_bytes(packages)
        (folder / "Packages.gz").write_bytes(gzip.compress(packages))
        files = [(name, (folder / name).read_bytes()) for name in ("Packages", "Packages.gz")]
        sums = "".join(f" {hashlib.sha256(data).hexdigest()} {len(data)} {name}\n" for name, data in files)
        (folder / "Release").write_text(f"Date: Wed, 01 Jan 2025 00:00:00 UTC\nSHA256:\n{sums}")
        signed = self.gpg("--clearsign", "--output", "-", str(folder / "Release"))
        (folder / "InRelease").write_bytes(signed)
        now = next(MODIFIED_AT)
        for path in folder.iterdir():
            os.utime(path, (now, now))


@dataclass
class Host:
    """A host whose apt downloads lists, but installs nothing."""

    root: Path
    url: str
    installed: str = ""

    def __post_init__(self) -> None:
        for name in ("lists/partial", "cache/archives/partial", "keyrings", "sources", "preferences"):
            (self.root / name).mkdir(parents=True)
        (self.root / "status").touch()
        settings = {
            "Dir::State::lists": "lists", "Dir::State::status": "status", "Dir::Cache": "cache",
            "Dir::Etc::sourcelist": "none", "Dir::Etc::sourceparts": "sources",
            "Dir::Etc::preferencesparts": "preferences",
        }  # fmt: skip
        # apt's own user cannot read the folders of pytest.
        lines = ['APT::Sandbox::User "root";\n']
        lines += [f'{name} "{self.root / place}";\n' for name, place in settings.items()]
        # As on Ubuntu, where Ansible reads the age of the lists from this file.
        lines.append(f'APT::Update::Post-Invoke-Success {{"touch {self.root}/updated";}};\n')
        (self.root / "apt.conf").write_text("".join(lines))

    def run_command(self, argv: list[str], **_how: Any) -> tuple[int, str, str]:
        if argv[0] == "dpkg-query":
            return 0, f"kubeadm\t{self.installed}\thold\tinstalled\n" if self.installed else "", ""
        if argv[:2] != ["apt-get", "update"] and argv[0] != "apt-cache":
            return 0, "", ""
        environment = {**os.environ, "LC_ALL": "C", "APT_CONFIG": str(self.root / "apt.conf")}
        done = subprocess.run(argv, check=False, capture_output=True, text=True, env=environment)
        return done.returncode, done.stdout, done.stderr

    def want(self, version: str, *, check_mode: bool = False, key: str = "") -> list[str]:
        """Run the module for this version. Return its actions."""
        params = {"name": "kubernetes", "url": self.url, "key": key or f"{self.url}Release.key", "downgrade": False}
        params |= {"packages": {"kubeadm": f"{version}-*"}, "timeout_seconds": 5, "download_to": None}
        self.warnings: list[str] = []
        module = mock.Mock(
            params=params, check_mode=check_mode, run_command=self.run_command, warn=self.warnings.append
        )
        folders = {name: str(self.root / name.lower()) for name in ("KEYRINGS", "SOURCES", "PREFERENCES")}
        with mock.patch.multiple(apt, **folders):
            packages = held_packages.Packages(module)
            packages.bring_about()
        return packages.actions

    @property
    def files(self) -> dict[Path, float]:
        """The modification time of each file, without apt's cache."""
        return {path: path.stat().st_mtime for path in self.root.rglob("*") if "cache" not in path.parts}

    @property
    def keys(self) -> dict[str, bytes]:
        return {path.name: path.read_bytes() for path in (self.root / "keyrings").iterdir()}


@pytest.fixture
def new_signer() -> Iterator[Callable[[], Signer]]:
    """Creates signers. gpg's agent has its socket in their folder, so the path must be short."""
    with contextlib.ExitStack() as stack:

        def make() -> Signer:
            home = stack.enter_context(tempfile.TemporaryDirectory(ignore_cleanup_errors=True))
            stack.callback(subprocess.run, ["gpgconf", "--homedir", home, "--kill", "all"], check=True)
            return Signer(home)

        yield make


@pytest.fixture
def signer(new_signer: Callable[[], Signer]) -> Signer:
    return new_signer()


@pytest.fixture
def repository(tmp_path: Path) -> Iterator[Path]:
    """The folder of a repository on loopback. The file ``url`` beside it contains the address."""
    folder = tmp_path / "repository"
    folder.mkdir()
    handler = functools.partial(http.server.SimpleHTTPRequestHandler, directory=str(folder))
    with (
        mock.patch.object(http.server.SimpleHTTPRequestHandler, "log_message"),
        http.server.ThreadingHTTPServer(("127.0.0.1", 0), handler) as server,
    ):
        (tmp_path / "url").write_text(f"http://127.0.0.1:{server.server_port}/")
        threading.Thread(target=server.serve_forever, daemon=True).start()
        yield folder
        server.shutdown()


@pytest.fixture
def host(tmp_path: Path, repository: Path, signer: Signer) -> Host:
    """A host that has used the repository for a long time: its key has expired, and its lists contain only 1.34.1."""
    host = Host(tmp_path / "host", (tmp_path / "url").read_text())
    old = signer.key()
    signer.renew()
    signer.sign(repository, "1.34.1-1.1")
    (repository / "Release.key").write_bytes(signer.key())
    host.want("1.34.1")
    (host.root / "keyrings" / "kubernetes.asc").write_bytes(old)
    signer.sign(repository, "1.34.2-1.1")
    return host


def test_renewed_key_replaces_the_expired_one(host: Host, signer: Signer) -> None:
    assert host.want("1.34.2", check_mode=True)[0] == RENEW
    assert host.keys != {"kubernetes.asc": signer.key()}
    assert host.want("1.34.2")[0] == RENEW
    assert host.keys == {"kubernetes.asc": signer.key()}
    assert RENEW not in host.want("1.34.2")


def test_check_mode_changes_no_file_and_runs_no_hook(host: Host) -> None:
    before = host.files
    assert host.want("1.34.2", check_mode=True)[0] == RENEW
    assert host.files == before


def test_expired_key_is_renewed_also_if_all_packages_are_installed(host: Host, signer: Signer) -> None:
    """Otherwise Ansible's module apt fails on the host, because python-apt cannot update the lists."""
    host.installed = "1.34.1-1.1"
    with mock.patch.object(apt, "SOURCES", str(host.root / "sources")):
        assert apt.expired_keys() == [str(host.root / "keyrings" / "kubernetes.asc")]
        assert host.want("1.34.1") == [RENEW]
        assert apt.expired_keys() == []
    assert host.keys == {"kubernetes.asc": signer.key()}
    assert host.want("1.34.1") == []


def test_expired_key_without_a_renewed_one_is_a_warning_if_all_packages_are_installed(
    host: Host, repository: Path
) -> None:
    """Repositories of old minor versions keep their expired key."""
    host.installed = "1.34.1-1.1"
    (repository / "Release.key").write_bytes(host.keys["kubernetes.asc"])
    assert host.want("1.34.1") == []
    assert "[ExpiredKey]" in host.warnings[0]
    assert "already has the key at this URL" in host.warnings[0]


def test_another_key_is_an_error_with_both_fingerprints(
    host: Host, repository: Path, signer: Signer, new_signer: Callable[[], Signer]
) -> None:
    before, other = host.keys, new_signer()
    other.renew()
    other.sign(repository, "1.34.2-1.1")
    (repository / "Release.key").write_bytes(other.key())
    with pytest.raises(ChangeFailed, match="If the owner of the repository has announced the new key") as refused:
        host.want("1.34.2")
    assert f"has the fingerprint {other.fingerprint}, but this host trusts {signer.fingerprint}." in str(refused.value)
    assert host.keys == before
    # An attacker can add a key to the known one.
    (repository / "Release.key").write_bytes(signer.key() + other.key())
    with pytest.raises(ChangeFailed, match="If the owner of the repository has announced the new key"):
        host.want("1.34.2")
    assert host.keys == before


def test_subkey_without_a_signature_of_the_known_key_is_not_trusted(
    host: Host, repository: Path, signer: Signer, new_signer: Callable[[], Signer]
) -> None:
    """The fingerprint covers only the primary key."""
    before, other = host.keys, new_signer()
    other.renew()
    other.sign(repository, "1.34.2-1.1")
    foreign = other.key(armoured=False)
    size = 2 + foreign[1]
    assert foreign[0] == 0x98  # a public key, whose length is one octet; 0xB8 is the same as a subkey
    (repository / "Release.key").write_bytes(signer.key(armoured=False) + b"\xb8" + foreign[1:size])
    with pytest.raises(ChangeFailed, match=r"\[PackageRepository\]"):
        host.want("1.34.2")
    assert host.keys == before


def test_key_that_was_not_renewed_is_an_error(host: Host, repository: Path) -> None:
    (repository / "Release.key").write_bytes(host.keys["kubernetes.asc"])
    with pytest.raises(ChangeFailed, match="EXPKEYSIG(?s:.*)already has the key at this URL"):
        host.want("1.34.2")


def test_renewed_key_comes_from_the_inventory_if_the_old_one_does(host: Host, signer: Signer) -> None:
    old = host.keys["kubernetes.asc"].decode()
    with pytest.raises(ChangeFailed, match=r"\[PackageRepository\]"):
        host.want("1.34.2", key=old)
    host.want("1.34.2", key=signer.key().decode())
    assert host.keys == {"kubernetes.asc": signer.key()}


@pytest.mark.parametrize("algorithm", ["rsa2048", "ed25519"])
def test_keys_are_read_as_by_gpg(signer: Signer, algorithm: str) -> None:
    signer.gpg("--quick-gen-key", "other", algorithm, "sign", "1y")
    signer.gpg("--quick-gen-key", "lasting", algorithm, "sign", "0")
    signer.gpg("--quick-add-key", signer.fingerprint, algorithm, "sign", "1d")
    signer.gpg("--default-key", "lasting", "--quick-sign-key", signer.fingerprint)
    rows = [line.split(":") for line in signer.gpg("--list-keys", "--with-colons").decode().splitlines()]
    ends = [float(row[6] or "inf") for row in rows if row[0] == "pub"]
    prints = [row[9] for before, row in zip(rows, rows[1:], strict=False) if before[0] == "pub"]
    expected = [openpgp.Key(one, end) for one, end in zip(prints, ends, strict=True)]
    assert openpgp.read(signer.key()) == openpgp.read(signer.key(armoured=False)) == expected


@pytest.mark.parametrize("text", [b"", b"<html>moved</html>", b"\x99\x01", b"-----BEGIN PGP PUBLIC KEY BLOCK-----\n"])
def test_other_text_than_a_key_is_an_error(text: bytes) -> None:
    with pytest.raises(ValueError, match="found"):
        openpgp.read(text)


@pytest.fixture
def unavailable(host: Host, monkeypatch: pytest.MonkeyPatch) -> Callable[..., dict[str, str]]:
    """The check of packages, on a host that has installed packages from the repository."""
    host.want("1.34.2")
    monkeypatch.setenv("APT_CONFIG", str(host.root / "apt.conf"))
    monkeypatch.setattr(package_check, "_LISTS", (str(host.root / "lists"),))
    return package_check.unavailable


def test_check_of_available_packages_changes_nothing(host: Host, unavailable: Callable[..., dict[str, str]]) -> None:
    before = host.files
    assert unavailable({"kubeadm": "", "dpkg": "http://127.0.0.1:9/"}) == {}
    assert unavailable({"kubeadm": host.url}) == {}
    assert host.files == before


def test_missing_package_is_reported_only_with_current_lists(
    host: Host, unavailable: Callable[..., dict[str, str]]
) -> None:
    assert unavailable({"kubeadm": "", "kubeadn": ""}) == {"kubeadn": ""}
    os.utime(host.root / "lists", (0, 0))
    assert unavailable({"kubeadn": ""}) == {}


def test_repository_without_an_answer_is_reported(host: Host, unavailable: Callable[..., dict[str, str]]) -> None:
    found = unavailable({"kubeadm": "", "cri-o": "http://127.0.0.2:9/crio/", "kubelet": f"{host.url}wrong/"})
    assert found.keys() == {"cri-o", "kubelet"}
    assert found["cri-o"].startswith("http://127.0.0.2:9/crio/InRelease (Could not connect")
    assert found["kubelet"].startswith(f"{host.url}wrong/InRelease (404")


def test_unreachable_proxy_is_reported(
    host: Host, unavailable: Callable[..., dict[str, str]], monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("http_proxy", "http://127.0.0.1:9")
    os.utime(host.root / "lists", (0, 0))
    assert unavailable({"kubeadm": "", "haproxy": ""}).keys() == {"kubeadm", "haproxy"}

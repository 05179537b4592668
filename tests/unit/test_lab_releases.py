# SPDX-License-Identifier: GPL-3.0-or-later
"""Where the lab takes Kubernetes from: folders, its cache, and a download server with upstream's layout."""

from __future__ import annotations

import contextlib
import functools
import hashlib
import http.server
import io
import tarfile
import threading
from collections.abc import Callable, Iterator
from pathlib import Path

import pytest
from kubelab import conda, packages, releases, upstream
from kubelab.artifacts import mirror
from kubelab.artifacts.kubernetes import PROGRAMS
from kubelab.cache import Cache
from kubelab.errors import LabError, UsageError

from ansible_collections.kubeadm.ha.plugins.module_utils._common import versions

VERSION = "1.36.2"
KUBEADM = """#!/bin/sh
[ "$1" = version ] && echo v{version} && exit
images="kube-proxy:v{version} coredns/coredns:v1.14.2 pause:3.10.2 etcd:3.6.8-0"
for image in $images; do echo "registry.k8s.io/$image"; done
"""


def programs(folder: Path, version: str = VERSION, *more: str) -> Path:
    """A folder with stand-ins for the programs, of which kubeadm answers as the real one does."""
    folder.mkdir(parents=True)
    for name in (*PROGRAMS, *more):
        (folder / name).write_text(KUBEADM.format(version=version) if name == "kubeadm" else f"{name} {version}")
        (folder / name).chmod(0o755)
    return folder


@pytest.fixture(autouse=True)
def _debian(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(packages, "candidates", lambda names, log: dict.fromkeys(names, "3.6.0-1"))  # a newer Debian
    monkeypatch.setattr(upstream, "newest", lambda wanted=None, servers=None: None)
    monkeypatch.setattr(conda, "usable", lambda: False)


@pytest.fixture
def choose(tmp_path: Path) -> Callable[..., list[releases.Release]]:
    cache = Cache(tmp_path / "cache", tmp_path / "logs")
    return functools.partial(releases.choose, cache, tmp_path / "log")


def test_newest_folder_is_chosen_and_all_are_offered(tmp_path: Path, choose: Callable[..., list]) -> None:
    folders = [programs(tmp_path / version, version, "etcd") for version in ("1.35.6", "1.36.2")]
    both = ":".join(map(str, folders))
    assert [release.version for release in choose(both, None)] == ["1.36.2", "1.35.6"]
    assert [release.version for release in choose(both, "v1.35.6")] == ["1.35.6", "1.36.2"]
    with pytest.raises(UsageError, match=r"1\.34\.1"):
        choose(both, "1.34.1")


@pytest.mark.parametrize(("version", "lacks"), [("1.36.2", "kubelet"), ("1.36.2", "etcd")])
def test_missing_program_is_named(tmp_path: Path, choose: Callable[..., list], version: str, lacks: str) -> None:
    folder = programs(tmp_path / "programs", version, "etcd", "crictl")
    (folder / lacks).unlink()
    with pytest.raises(UsageError, match=f"no {lacks}"):
        choose(str(folder), None)


def test_program_that_cannot_start_is_named(tmp_path: Path, choose: Callable[..., list]) -> None:
    folder = programs(tmp_path / "programs", VERSION, "etcd", "crictl")
    (folder / "kubelet").chmod(0o644)
    with pytest.raises(UsageError, match="no kubelet"):
        choose(str(folder), None)
    (folder / "kubelet").chmod(0o755)
    (folder / "kubeadm").write_text("<html>Not found</html>")
    with pytest.raises(LabError, match="kubeadm.*Exec format error"):
        choose(str(folder), None)


def test_folder_without_crictl_gets_that_of_the_lab(tmp_path: Path) -> None:
    folder = programs(tmp_path / "programs", VERSION, "etcd")
    assert mirror.crictl_version(folder) == "1.20.0"
    (folder / "crictl").write_text("#!/bin/sh\necho crictl version v1.36.0")
    (folder / "crictl").chmod(0o755)
    assert mirror.crictl_version(folder) == "1.36.0"


@pytest.fixture
def channel(tmp_path, monkeypatch):
    """micromamba is installed, and its channel has these versions."""
    monkeypatch.setattr(conda, "usable", lambda: True)
    monkeypatch.setattr(conda, "versions", lambda: ["1.18.8", "1.31.4", "1.33.10", "1.33.4", "1.34.3"])
    monkeypatch.setattr(
        conda, "installed", lambda version, *_: contextlib.nullcontext(programs(tmp_path / version, version, "etcd"))
    )


def test_conda_forge_follows_upstream_and_the_lab_says_why(channel, choose, capsys):
    assert [release.version for release in choose(None, None)] == ["1.34.3"]
    assert "1.34.3, from conda-forge, because upstream's download server does not answer" in capsys.readouterr().err
    assert [release.version for release in choose(None, "1.33:v1.34.3")] == ["1.33.10", "1.34.3"]
    assert "1.34.3, from the cache" in capsys.readouterr().err


def test_upstream_is_preferred(channel, choose, tmp_path, monkeypatch):
    monkeypatch.setattr(upstream, "newest", lambda wanted: VERSION)
    folder = programs(tmp_path / "download", VERSION, "etcd")
    monkeypatch.setattr(upstream, "downloaded", lambda *_: contextlib.nullcontext(folder))
    assert choose(None, None)[0].version == VERSION


def test_old_version_in_the_cache_does_not_become_the_default(channel, choose):
    assert choose(None, "1.31")[0].version == "1.31.4"
    assert choose(None, None)[0].version == "1.34.3"


def test_version_that_the_channel_lacks_is_refused_with_its_versions(channel, choose):
    with pytest.raises(LabError, match=r"has only 1\.31\.4 1\.33\.4 1\.33\.10 1\.34\.3"):
        choose(None, "1.33.1")


@pytest.mark.parametrize("version", ["latest", "1.3", "1.18.8", "1.33,1.34", "34"])
def test_wrong_version_is_refused(channel, choose, version):
    with pytest.raises(UsageError, match="KUBERNETES_VERSION"):
        choose(None, version)


@pytest.mark.parametrize(("etcd", "tag"), [("3.6.5", ""), ("3.5.30", "3.5.30-0")])
def test_etcd_of_another_minor_version_gets_its_own_tag(tmp_path, choose, etcd, tag):
    folder = programs(tmp_path / "programs", VERSION, "etcd")
    (folder / "etcd").write_text(f"#!/bin/sh\necho etcd Version: {etcd}")
    assert releases.etcd_tag(Cache(tmp_path / "cache", tmp_path / "logs"), choose(str(folder), None)) == tag


def test_cached_programs_are_used_without_a_folder(tmp_path: Path, choose: Callable[..., list]) -> None:
    cache = Cache(tmp_path / "cache", tmp_path / "logs")
    for version in ("1.36.2", "1.35.6"):
        (release,) = choose(str(programs(tmp_path / version, version, "etcd")), None)
        cache.get(release.programs)
    (newest,) = choose(None, None)
    assert newest.version == "1.36.2"
    assert cache.find(newest.programs), "what is cached is not copied again"
    assert choose(None, "1.35.6")[0].version == "1.35.6"


def test_default_download_is_the_newest_tested_version() -> None:
    tested = max(minor for minor, status in versions.MINORS.items() if status != versions.ACCEPTED)
    assert f"1.{tested}" == upstream.NEWEST_TESTED


def test_debian_has_one_version_and_others_are_refused_with_the_way_out(choose: Callable[..., list]) -> None:
    assert choose(None, None)[0].version == choose(None, "1.20.2")[0].version == "1.20.2"
    with pytest.raises(LabError, match="KUBERNETES_PROGRAMS"):
        choose(None, "1.36.2")


@pytest.fixture
def server(tmp_path: Path) -> Iterator[tuple[Path, upstream.Servers]]:
    """A server with upstream's layout, and its folder."""
    root = tmp_path / "upstream"
    folder = programs(root / f"release/v{VERSION}/bin/linux/amd64")
    for program in list(folder.iterdir()):
        write_sum(program, program.name + ".sha256", "{digest}")
    (root / "release/stable-1.36.txt").write_text(f"v{VERSION}")
    etcd = pack(root / "etcd/v3.6.8/etcd-v3.6.8-linux-amd64.tar.gz", "etcd-v3.6.8-linux-amd64/etcd")
    write_sum(etcd, "SHA256SUMS", "0000  etcd-v3.6.8-darwin-amd64.zip\n{digest}  {name}\n")
    coredns = pack(root / "coredns/v1.14.2/coredns_1.14.2_linux_amd64.tgz", "coredns")
    write_sum(coredns, f"{coredns.name}.sha256", "{digest}  {name}\n")
    crictl = pack(root / "crictl/v1.36.0/crictl-v1.36.0-linux-amd64.tar.gz", "crictl")
    write_sum(crictl, f"{crictl.name}.sha256", "{digest}")
    handler = functools.partial(Quiet, directory=str(root))
    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), handler) as served:
        threading.Thread(target=served.serve_forever, daemon=True).start()
        base = f"http://127.0.0.1:{served.server_port}"
        yield root, upstream.Servers(f"{base}/release", f"{base}/etcd", f"{base}/coredns", f"{base}/crictl")
        served.shutdown()


class Quiet(http.server.SimpleHTTPRequestHandler):
    def log_message(self, *_words: object) -> None:
        pass


def pack(archive: Path, member: str) -> Path:
    archive.parent.mkdir(parents=True)
    with tarfile.open(archive, "w:gz") as tar:
        entry = tarfile.TarInfo(member)
        entry.size = len(member)
        tar.addfile(entry, io.BytesIO(member.encode()))
    return archive


def write_sum(file: Path, name: str, text: str) -> None:
    digest = hashlib.sha256(file.read_bytes()).hexdigest()
    file.with_name(name).write_text(text.format(digest=digest, name=file.name))


def test_download_is_complete(server: tuple[Path, upstream.Servers], tmp_path: Path, monkeypatch) -> None:
    monkeypatch.undo()
    _root, servers = server
    assert upstream.newest(servers=servers) == upstream.newest(VERSION, servers) == VERSION
    assert upstream.newest("1.36", servers) == VERSION
    assert upstream.newest("1.36.99", servers) is None
    with upstream.downloaded(VERSION, tmp_path / "cache", servers) as folder:
        found = {path.name: path.read_text() for path in folder.iterdir()}
    assert set(found) == {*PROGRAMS, "etcd", "coredns", "crictl"}
    assert found["coredns"] == "coredns"


@pytest.mark.parametrize(
    "file", [f"release/v{VERSION}/bin/linux/amd64/kubelet", "coredns/v1.14.2/coredns_1.14.2_linux_amd64.tgz"]
)
def test_download_with_another_checksum_is_refused(
    server: tuple[Path, upstream.Servers], tmp_path: Path, file: str
) -> None:
    root, servers = server
    (root / file).write_text("something else")
    with pytest.raises(LabError, match="SHA-256"), upstream.downloaded(VERSION, tmp_path / "cache", servers):
        pass


@pytest.mark.parametrize("uri", ["http://mirror.example.com/", "mirror+file:{}/"])
def test_debian_13_gives_its_mirror_to_hosts_with_debian_12(uri, tmp_path, monkeypatch) -> None:
    (tmp_path / "list").write_text("# The first one counts.\nhttp://mirror.example.com/\tpriority:1\n")
    keyring = "/usr/share/keyrings/debian-archive-keyring"
    target = f"{uri.format(tmp_path / 'list')}|trixie|Debian|main|{keyring}.pgp"
    monkeypatch.setattr(packages.platform, "freedesktop_os_release", lambda: {"VERSION_CODENAME": "trixie"})
    monkeypatch.setattr(packages.shell, "output", lambda _command: target)
    expected = f"deb [signed-by={keyring}.gpg] http://mirror.example.com/ bookworm main"
    assert packages.debian_sources.__wrapped__() == [expected]

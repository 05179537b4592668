# SPDX-License-Identifier: GPL-3.0-or-later
"""Only missing programs need a download server. The check shows whether the server answers."""

from __future__ import annotations

import functools
import http.server
import threading
from collections.abc import Iterator
from pathlib import Path

import pytest

from ansible_collections.kubeadm.ha.plugins.module_utils._packages import download_check

UNREACHABLE = "http://127.0.0.1:9/release"


@pytest.fixture
def server() -> Iterator[str]:
    """A server without files."""
    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), http.server.BaseHTTPRequestHandler) as found:
        threading.Thread(target=found.serve_forever, daemon=True).start()
        yield f"http://127.0.0.1:{found.server_port}/release"
        found.shutdown()


def test_server_that_does_not_answer_is_reported(tmp_path: Path, server: str) -> None:
    others = {"/a/crictl": server, "/a/bridge": "file:///srv/release", str(tmp_path): UNREACHABLE}
    found = download_check.unavailable({"/a/kubeadm": UNREACHABLE, **others})
    assert found.keys() == {"/a/kubeadm"}
    assert found["/a/kubeadm"].startswith(f"{UNREACHABLE} (")


def test_unreachable_proxy_is_reported(server: str, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("http_proxy", "http://127.0.0.1:9")
    assert download_check.unavailable({"/a/crictl": server}).keys() == {"/a/crictl"}


def test_file_that_the_server_lacks_is_reported(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("NETRC", str(tmp_path / "netrc"))
    monkeypatch.setattr("platform.machine", lambda: "aarch64")
    (tmp_path / "arm64.sha256").touch()
    handler = functools.partial(http.server.SimpleHTTPRequestHandler, directory=tmp_path)
    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), handler) as found:
        threading.Thread(target=found.serve_forever, daemon=True).start()
        url = f"http://127.0.0.1:{found.server_port}"
        programs = {"/a/kubeadm": f"{url}/{{architecture}}.sha256", "/a/crictl": f"{url}/v9.sha256"}
        anonymous = download_check.unavailable(programs)
        (tmp_path / "netrc").touch()
        with_login = download_check.unavailable(programs)
        found.shutdown()
    assert (anonymous, with_login) == ({"/a/crictl": f"{url}/v9.sha256 (status 404)"}, {})

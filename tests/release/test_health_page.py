# SPDX-License-Identifier: GPL-3.0-or-later
"""The page of the health report, in a real browser."""

from __future__ import annotations

import html
import os
import subprocess
import threading
from functools import partial
from http.server import SimpleHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

from ansible_collections.kubeadm.ha.plugins.plugin_utils._health import formats

HOSTILE = "\"'></title><img src=/image><link rel=stylesheet href=/style><script>document.write(6*7+'ran')</script>"


def browse(page: str, folder: Path) -> tuple[str, list[str]]:
    """The page after its scripts have run, and the paths that the browser asked for."""
    asked: list[str] = []

    class Handler(SimpleHTTPRequestHandler):
        def log_request(self, *_: object, **__: object) -> None:
            asked.append(self.path)

    (folder / "health.html").write_text(page, encoding="utf-8")
    options = ["--headless", "--disable-gpu", "--disable-quic", "--no-first-run", "--disable-background-networking"]
    options += ["--disable-component-update", "--disable-sync", f"--user-data-dir={folder}/profile", "--dump-dom"]
    options += ["--no-sandbox"] if os.geteuid() == 0 else []
    with ThreadingHTTPServer(("127.0.0.1", 0), partial(Handler, directory=str(folder))) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        command = ["chromium", *options, f"http://127.0.0.1:{server.server_port}/health.html"]
        try:
            return subprocess.check_output(command, encoding="utf-8", timeout=120), asked
        finally:
            server.shutdown()


def test_hostile_text_stays_text_and_nothing_is_loaded(tmp_path: Path) -> None:
    finding = dict.fromkeys(("code", "host", "subject", "found", "expected", "action", "waived"), HOSTILE)
    report = {
        "schema_version": 1,
        "time": "2030-01-02T03:04:05Z",
        "status": "pass",
        "cluster": dict.fromkeys(("name", "id", "endpoint"), HOSTILE),
        "hosts": [{"name": HOSTILE, "groups": ["workers"], "status": "pass"}],
        "findings": [{**finding, "status": status} for status in ("fail", "pass")],
    }
    page = formats.files(report)["health.html"]
    shown, asked = browse(page, tmp_path)
    assert f"<dd>{html.escape(HOSTILE, quote=False)}" in shown
    assert [tag for tag in ("<img", "<link", "<script") if tag in shown] == []
    assert asked == ["/health.html"]

    # The page's policy also holds if some text is not escaped.
    shown, asked = browse(page.replace("</body>", f"{HOSTILE}</body>"), tmp_path)
    assert "<img" in shown
    assert "42ran" not in shown
    assert asked == ["/health.html"]

# SPDX-License-Identifier: GPL-3.0-or-later
"""Real curl against a server on loopback, for answers that the S3 server of tests/etcd cannot give."""

import io
import os
import tempfile
import threading
from http.server import BaseHTTPRequestHandler, HTTPServer

import pytest

from ansible_collections.kubeadm.ha.plugins.module_utils._backup import stores
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import Refusal
from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations.health.request import check_bucket

BUSY = (503, b"<Error><Code>SlowDown</Code></Error>")
EXPIRY = "<Status>Enabled</Status><NoncurrentVersionExpiration/>"


class Handler(BaseHTTPRequestHandler):
    def answer(self):
        assert self.headers["authorization"]
        self.server.received.append(self.rfile.read(int(self.headers.get("content-length", 0))))
        status, body, *headers = self.server.answers.pop(0)
        self.send_response(status)
        for header in (*headers, ("content-length", len(body)), ("connection", "close")):
            self.send_header(*header)
        self.end_headers()
        self.wfile.write(body)

    protocol_version = "HTTP/1.1"
    do_GET = do_PUT = do_DELETE = answer


@pytest.fixture
def server(monkeypatch):
    monkeypatch.setattr(stores, "_PAUSES_SECONDS", (0, 0, 0))
    monkeypatch.setenv("no_proxy", "127.0.0.1")
    with HTTPServer(("127.0.0.1", 0), Handler) as server:
        server.s3 = dict.fromkeys(("bucket", "region", "access_key", "secret_key"), "test")
        server.s3 |= {"endpoint": f"http://127.0.0.1:{server.server_port}", "prefix": "production", "ca": ""}
        server.bucket, server.received = stores.Bucket(server.s3, os.environ), []
        threading.Thread(target=server.serve_forever, args=(0.01,)).start()
        yield server
        server.shutdown()


@pytest.mark.parametrize("size", [5, 1 << 20, 3_000_000])
def test_busy_server_gets_and_returns_exactly_the_file(server, tmp_path, size):
    content, download = os.urandom(size), io.BytesIO()
    (tmp_path / "snapshot").write_bytes(content)
    server.answers = [BUSY, (200, b""), BUSY, (429, b"later"), (200, content)]
    server.bucket.put("snapshot", str(tmp_path / "snapshot"))
    server.bucket.get("snapshot", download.write)
    assert server.received[1] == download.getvalue() == content


@pytest.mark.parametrize(("answer", "attempts"), [(BUSY, 4), ((403, b""), 1), ((503, b"x" * 3_000_000), 1)])
def test_attempts_end(server, answer, attempts):
    server.answers = [answer] * 9
    with pytest.raises(Refusal, match=rf"{answer[0]}.*\[BackupStore]"):
        server.bucket.get("snapshot", len)
    assert len(server.received) == attempts


def test_controller_needs_no_files_in_memory(server, monkeypatch, tmp_path):
    monkeypatch.delattr(os, "memfd_create", raising=False)
    monkeypatch.setattr(tempfile, "tempdir", str(tmp_path))
    server.answers = [(200, b"<ListBucketResult/>")]
    assert server.bucket.paths() == []
    assert not [*tmp_path.iterdir()]


@pytest.mark.parametrize(
    ("marker", "status", "rule", "codes"),
    [
        ("false", 404, "", []),
        ("true", 404, "", ["BackupVersions"]),
        ("true", 200, f"{EXPIRY}<Filter><Prefix>production/</Prefix></Filter>", []),
        ("true", 200, f"{EXPIRY}<Filter><Prefix>logs/</Prefix></Filter>", ["BackupVersions"]),
        ("true", 200, EXPIRY.replace("Enabled", "Disabled"), ["BackupVersions"]),
    ],
)
def test_deletion_that_never_frees_space_is_reported(server, marker, status, rule, codes):
    rules = f"<LifecycleConfiguration><Rule>{rule}</Rule></LifecycleConfiguration>"
    server.answers = [(204, b"", ("X-Amz-Delete-Marker", marker)), (status, rules.encode())]
    server.bucket.delete("snapshot")
    assert [problem.code for problem in server.bucket.kept_versions()] == codes


@pytest.mark.parametrize(
    ("status", "day", "codes"), [(200, 1, ["SnapshotMissing"]), (200, 2, []), (200, 3, []), (403, 2, ["BackupStore"])]
)
def test_health_looks_for_the_last_backup_from_the_controller(server, status, day, codes):
    path = "197b9d1d201b-f7a58b-20260101T000000Z/lab-116cec24d802-2026010{}T000000Z.tar.age"
    listing = f"<ListBucketResult><Contents><Key>production/{path.format(day)}</Key></Contents></ListBucketResult>"
    server.answers = [(status, listing.encode())]
    findings = check_bucket(server.s3, path.format(2))
    assert [finding.problem.code for finding in findings] == codes

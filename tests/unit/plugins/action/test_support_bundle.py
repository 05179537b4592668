# SPDX-License-Identifier: GPL-3.0-or-later
"""The archive of a support bundle: the order of its hosts, its limits and its index."""

from __future__ import annotations

import json
import tarfile

from ansible_collections.kubeadm.ha.plugins.action.internal import support_bundle
from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations.health import bundle_content


def unpacked(parts, folder):
    with tarfile.open(parts.write(str(folder), {"health.json": "{}"})) as archive:
        return {one.name.partition("/")[2]: archive.extractfile(one).read().decode() for one in archive}


def test_healthy_workers_come_last_and_dead_hosts_are_not_asked():
    findings = [
        {"host": "w2", "code": "NodeNotReady", "status": "fail"},
        {"host": "cp1", "code": "Unreachable", "status": "unknown"},
    ]
    scope = ["w1", "w2", "x1", "cp1"]
    hosts, left_out = bundle_content.choose({"findings": findings}, scope, [*scope, "w3"], ["w1", "w2", "w3"])
    assert hosts == ["x1", "w2", "w1"]
    assert left_out == {"cp1": "missing: unreachable", "w3": "missing: not in this run"}


def test_index_names_what_the_limits_and_dead_hosts_leave_out(tmp_path, monkeypatch):
    monkeypatch.setattr(support_bundle, "ALL_BYTES", 10)
    parts = support_bundle.Parts(tmp_path / "parts")
    parts.start(["a", "b", "hangs"], {"dead": "missing: unreachable"})
    parts.add("a", {"../../x": "123456"}, {"y": "cut: why"})
    assert not parts.exhausted()
    parts.add("b", {"x": "123456"}, {})
    assert parts.exhausted() == "size"
    files = unpacked(parts, tmp_path)
    assert files.keys() == {"health.json", "index.json", "hosts/a/x"}
    notes = json.loads(files["index.json"])["notes"]
    assert notes.keys() == {"api", "hosts/a/y", "hosts/b", "hosts/hangs", "hosts/dead"}
    assert len([*tmp_path.iterdir()]) == 2
    assert (tmp_path / ".gitignore").read_text() == "/health-bundle-*.tar.gz\n"


def test_bundle_has_a_time_limit(tmp_path, monkeypatch):
    monkeypatch.setattr(support_bundle, "ALL_SECONDS", -1)
    parts = support_bundle.Parts(tmp_path / "parts")
    parts.start([], {})
    assert parts.exhausted() == "time"


def test_findings_lose_the_passwords_of_the_inventory():
    values = {"credentials": {"registry": {"username": "me", "password": 123456}}, "vrrp": "sesame"}
    scrubber = support_bundle.Scrubber(bundle_content.passwords(values))
    finding = {"subject": "kubelet", "found": "its log: me 123456 sesame", "expected": "", "action": ""}
    assert bundle_content.scrubbed({"findings": [finding]}, scrubber)["findings"][0]["found"] == "its log: me *** ***"

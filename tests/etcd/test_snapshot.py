# SPDX-License-Identifier: GPL-3.0-or-later
"""Unencrypted snapshots of real etcd, checked by etcd's own tool."""

from __future__ import annotations

import json
import os
import stat
import subprocess
from pathlib import Path

import pytest
from conftest import EtcdKind, LocalEtcd, Program

from ansible_collections.kubeadm.ha.plugins.module_utils._etcd import client as etcd
from ansible_collections.kubeadm.ha.plugins.module_utils._rebuild import summary
from ansible_collections.kubeadm.ha.plugins.module_utils._snapshot import database
from ansible_collections.kubeadm.ha.plugins.modules import etcd_snapshot


# Debian's releases have 3.4 and 3.5.
@pytest.mark.parametrize("local_etcd", [EtcdKind("bookworm"), EtcdKind("trixie")], indirect=True, ids=["3.4", "3.5"])
def test_snapshot_is_complete_and_lists_the_members(local_etcd: LocalEtcd, program: Program, tmp_path: Path) -> None:
    local_etcd.begin(1)
    (member,) = local_etcd.processes.values()
    for number in range(100):
        body = {"key": etcd.encoded(f"/registry/{number}"), "value": etcd.encoded("x" * 20_000)}
        etcd.call(member.client_url, local_etcd.context, "/kv/put", 10.0, body)
    folder, port = local_etcd.folder, member.client_port
    options = {
        "endpoints": [member.client_url],
        "ca_file": f"{folder}/ca.crt",
        "cert_file": f"{folder}/member.crt",
        "key_file": f"{folder}/member.key",
        "dest": f"{tmp_path}/etcd.db",
        "quorum": True,
        "timeout_seconds": 5,
    }

    result = etcd_snapshot.take(options, check_mode=False)

    command = [program("bookworm").with_name("etcdctl"), "snapshot", "status", "-w", "json", options["dest"]]
    environment = {**os.environ, "ETCDCTL_API": "3"}
    status = json.loads(subprocess.run(command, check=True, capture_output=True, env=environment).stdout)
    assert status["revision"] == result["revision"]
    assert status["totalKey"] > 100
    assert os.path.getsize(options["dest"]) == result["size_bytes"]
    assert stat.S_IMODE(os.stat(options["dest"]).st_mode) == 0o600
    assert os.listdir(tmp_path) == ["etcd.db"]
    assert database.client_urls(options["dest"], port) == {member.client_url}
    member.kill()

    # A restore marks its new revision with an entry that has no key. The next snapshots have it, too.
    restore = [program("trixie").with_name("etcdctl"), "snapshot", "restore", options["dest"], "--mark-compacted"]
    subprocess.run([*restore, "--bump-revision=1000", f"--data-dir={tmp_path}/new"], check=True, capture_output=True)
    assert summary.of_file(f"{tmp_path}/new/member/snap/db", is_snapshot=False)["revision"] == status["revision"] + 1000
    assert database.client_urls(f"{member.data}/member/snap/db", port) == {member.client_url}

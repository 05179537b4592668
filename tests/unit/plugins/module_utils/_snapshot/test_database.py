# SPDX-License-Identifier: GPL-3.0-or-later
"""Damaged snapshots and those of another cluster are refused. tests/etcd uses real ones."""

from __future__ import annotations

import hashlib
import json
from collections.abc import Callable
from pathlib import Path

import pytest

from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import Refusal
from ansible_collections.kubeadm.ha.plugins.module_utils._pki import files as pki
from ansible_collections.kubeadm.ha.plugins.module_utils._pki import x509
from ansible_collections.kubeadm.ha.plugins.module_utils._snapshot import database
from ansible_collections.kubeadm.ha.tests.unit.plugins.helpers import certificates, protobuf

CA = certificates.authority("kubernetes").pem
CLUSTER = pki.cluster_id(x509.parse(CA).public_key_hash)
PUBLISHED = {"client-ca-file": CA, "requestheader-client-ca-file": certificates.authority("front-proxy").pem}
FORMS = {"protobuf": protobuf.config_map(PUBLISHED), "JSON": json.dumps({"data": PUBLISHED}).encode()}


def snapshot(data: bytes) -> bytes:
    return data + hashlib.sha256(data).digest()


def codes(path: Path, content: bytes, cluster_id: str = CLUSTER) -> list[tuple[str, str]]:
    path.write_bytes(content)
    return [(problem.code, problem.found) for problem in database.verify(str(path), cluster_id)]


@pytest.mark.parametrize("form", FORMS)
def test_cluster_is_identified_by_its_published_ca(form: str, tmp_path: Path) -> None:
    content = snapshot(bytes(5000) + FORMS[form] + bytes(5000))
    assert codes(tmp_path / "etcd.db", content) == []
    assert codes(tmp_path / "etcd.db", content, "0123456789ab") == [("ForeignCluster", CLUSTER)]
    assert codes(tmp_path / "etcd.db", snapshot(b"empty")) == [("ForeignCluster", "none")]


def test_snapshot_with_encrypted_config_maps_is_accepted(tmp_path: Path) -> None:
    entry = b"/registry/configmaps/kube-system/extension-apiserver-authentication\x10\x19\x18\x19 \x01*\xa3\x13"
    assert codes(tmp_path / "etcd.db", snapshot(entry + b"k8s:enc:aescbc:v1:key1:")) == []


@pytest.mark.parametrize("convert", [protobuf.config_map, lambda data: json.dumps(data).encode()])
def test_cluster_has_two_ids_while_its_ca_is_replaced(convert: Callable[[dict[str, str]], bytes]) -> None:
    new = certificates.authority("kubernetes").pem
    ids = {CLUSTER, pki.cluster_id(x509.parse(new).public_key_hash)}
    assert database.cluster_ids(convert({**PUBLISHED, "client-ca-file": CA + new})) == ids


@pytest.mark.parametrize("size", [0, 1, 31, 32, 33, database.PIECE_BYTES, database.PIECE_BYTES + 7])
def test_checksum_is_verified_for_each_size(size: int) -> None:
    content = snapshot(bytes(size))
    for length in (10, 32, database.PIECE_BYTES):
        pieces = [content[start : start + length] for start in range(0, min(len(content), 10**5), length)]
        if sum(map(len, pieces)) == len(content):
            assert b"".join(database.checked(pieces, "etcd.db")) == content
    with pytest.raises(Refusal) as refused:
        list(database.checked([content[:-1] + bytes([content[-1] ^ 1])], "etcd.db"))
    assert [problem.code for problem in refused.value.problems] == ["SnapshotChecksum"]


def test_missing_empty_and_damaged_files_are_refused(tmp_path: Path) -> None:
    content = snapshot(FORMS["protobuf"])
    for wrong in (b"", content[:-1], content[:-32], b"x" + content[1:]):
        assert [code for code, _found in codes(tmp_path / "etcd.db", wrong)] == ["SnapshotChecksum"]
    (problem,) = database.verify(str(tmp_path / "missing"), CLUSTER)
    assert problem.code == "SnapshotMissing"


def test_client_urls_of_members_are_found(tmp_path: Path) -> None:
    members = [
        {"id": 1, "peerURLs": ["https://a:2380"], "name": "a", "clientURLs": ["https://a:2379", "https://[::1]:2379"]},
        {"id": 2, "peerURLs": ["https://b:2380"], "isLearner": True, "name": "b", "clientURLs": ["https://b:2379"]},
        {"id": 3, "peerURLs": ["https://c:2380"], "name": "c"},
    ]
    path = tmp_path / "db"
    path.write_bytes(b"\0".join(json.dumps(member, separators=(",", ":")).encode() for member in members))
    found = database.client_urls(str(path), 2379)
    assert found == {"https://a:2379", "https://[::1]:2379", "https://b:2379", "https://c:2379"}
    assert database.client_urls(str(tmp_path / "missing"), 2379) == set()

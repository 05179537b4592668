# SPDX-License-Identifier: GPL-3.0-or-later
"""kubeadm reads every field of the rendered configuration, and rejects the values that the collection rejects."""

from __future__ import annotations

import subprocess
from pathlib import Path
from typing import Any

import pytest
import yaml
from release import RELEASE

from ansible_collections.kubeadm.ha.plugins.module_utils._common import versions
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm import check as config_check
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm import config as kubeadm_config
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm.config import Description
from ansible_collections.kubeadm.ha.tests.unit.plugins.helpers import configurations

VERSION = versions.parse(RELEASE.version)
API = f"kubeadm.k8s.io/{RELEASE.kubeadm_api}"
# ``kubeadm config migrate`` prints the value of an older API in this field.
NOT_SHOWN = ".timeouts.controlPlaneComponentHealthCheck: '0s'"
KINDS = {"init": ("InitConfiguration", "ClusterConfiguration"), "join": ("JoinConfiguration",)}


@pytest.fixture
def config_migrate(program: Path, tmp_path: Path) -> Any:
    """Convert documents with kubeadm. Return the converted documents by kind, its messages and its exit code."""

    def run(documents: list[dict[str, Any]]) -> tuple[dict[str, dict[str, Any]], str, int]:
        path = tmp_path / "kubeadm.yaml"
        path.write_text(kubeadm_config.dump(documents), encoding="utf-8")
        done = subprocess.run(
            [program, "config", "migrate", "--old-config", path], capture_output=True, text=True, check=False
        )
        found = {document["kind"]: document for document in yaml.safe_load_all(done.stdout)} if done.stdout else {}
        return found, done.stderr, done.returncode

    return run


def missing_in(wanted: Any, found: Any, path: str = "") -> list[str]:
    """The places where a document lacks a value that it must have. Other fields may have defaults."""
    if isinstance(wanted, dict):
        inner = found if isinstance(found, dict) else {}
        return [place for key, value in wanted.items() for place in missing_in(value, inner.get(key), f"{path}.{key}")]
    if isinstance(wanted, list) and isinstance(found, list) and len(wanted) == len(found):
        return [
            place for index, value in enumerate(wanted) for place in missing_in(value, found[index], f"{path}[{index}]")
        ]
    # Go omits false.
    return [] if wanted == found or (wanted is False and found is None) else [f"{path}: {found!r} for {wanted!r}"]


def without_variable(value, name):
    if isinstance(value, list):
        return [without_variable(one, name) for one in value if not isinstance(one, dict) or one.get("name") != name]
    return {key: without_variable(one, name) for key, one in value.items()} if isinstance(value, dict) else value


@pytest.mark.parametrize("command", ["init", "init with local etcd", "join", "join from a file"])
def test_kubeadm_reads_every_field(config_migrate: Any, command: str) -> None:
    documents = configurations.golden(RELEASE.kubeadm_api)[command]
    if RELEASE.minor < 34:  # variables of containers got this source in 1.34
        documents = without_variable(documents, "FROM_FILE")
    for document in documents:
        if document["kind"] == "ClusterConfiguration":
            # Without a version, kubeadm reads the newest one from the internet. It rejects old ones.
            document["kubernetesVersion"] = RELEASE.tag
            if RELEASE.minor < 35:  # this API got the field in 1.35, and the plan refuses it before
                document.get("etcd", {}).get("external", {}).pop("httpEndpoints", None)
    found, said, code = config_migrate(documents)
    assert code == 0, said
    assert "unknown field" not in said
    for document in documents:
        lost = missing_in(document, found[document["kind"]])
        assert [place for place in lost if not place.startswith(NOT_SHOWN)] == []


# Values that ``kubeadm config migrate`` rejects. The collection also rejects values that make kubeadm or a cluster
# component fail later.
REJECTED: list[tuple[str, str, dict[str, Any]]] = [
    ("init", "cluster", {"etcd": {"local": {}, "external": {"endpoints": ["https://192.0.2.1:2379"]}}}),
    ("init", "cluster", {"etcd": {"external": {"endpoints": ["http://192.0.2.1:2379"], "caFile": "/ca.crt"}}}),
    ("init", "cluster", {"etcd": {"external": {"endpoints": ["192.0.2.1:2379"]}}}),
    ("init", "cluster", {"etcd": {"external": {"endpoints": ["https://a:2379"], "certFile": "/a", "caFile": "/b"}}}),
    ("init", "cluster", {"etcd": {"external": {"endpoints": ["https://a:2379"], "certFile": "/a", "keyFile": "/b"}}}),
    ("init", "cluster", {"etcd": {"external": {"endpoints": ["https://a:2379"], "caFile": "ca.crt"}}}),
    ("init", "cluster", {"etcd": {"local": {"dataDir": "etcd"}}}),
    ("init", "cluster", {"etcd": {"local": {"serverCertSANs": ["UPPER.example.com"]}}}),
    ("init", "cluster", {"certificatesDir": "pki"}),
    ("init", "cluster", {"apiServer": {"certSANs": ["10.0.0.0/8"]}}),
    ("init", "cluster", {"networking": {"dnsDomain": "Cluster.local"}}),
    ("init", "cluster", {"featureGates": {"EtcdLearnerMode": True}}),
    ("init", "node", {"nodeRegistration": {"name": "CP_1"}}),
    ("init", "node", {"localAPIEndpoint": {"advertiseAddress": "cp1"}}),
    ("init", "node", {"localAPIEndpoint": {"advertiseAddress": "192.0.2.1", "bindPort": 70000}}),
    ("init", "node", {"bootstrapTokens": [{"token": "abcdef.0123"}]}),
    ("init", "node", {"bootstrapTokens": [{"token": "abcdef.0123456789abcdef", "usages": ["sign"]}]}),
    ("init", "node", {"bootstrapTokens": [{"token": "abcdef.0123456789abcdef", "groups": ["system:nodes"]}]}),
    ("init", "node", {"bootstrapTokens": [{"token": "abcdef.0123456789abcdef", "ttl": "1 day"}]}),
    (
        "init",
        "node",
        {"bootstrapTokens": [{"token": "abcdef.0123456789abcdef", "expires": "2030-01-31T12:00:00Z"}]},
    ),
    ("join", "node", {"discovery": {"file": {"kubeConfigPath": "http://lb"}}}),
    (
        "join",
        "node",
        {
            "discovery": {
                "bootstrapToken": {"apiServerEndpoint": "lb", "token": "abcdef.0123456789abcdef"},
                "tlsBootstrapToken": "abcdef.0123456789abcdef",
            }
        },
    ),
]


@pytest.mark.parametrize(("command", "part", "body"), REJECTED)
def test_kubeadm_rejects_the_values_that_the_collection_rejects(
    config_migrate: Any, command: str, part: str, body: dict[str, Any]
) -> None:
    kind = "ClusterConfiguration" if part == "cluster" else KINDS[command][0]
    assert config_check.check(kind, body, VERSION) != []
    documents = [{"apiVersion": API, "kind": kind, **body}]
    if command == "init":
        rest = kubeadm_config.render_init(Description(cluster={"kubernetesVersion": RELEASE.tag}), VERSION)
        documents = [document if document["kind"] != kind else {**document, **documents[0]} for document in rest]
    _found, said, code = config_migrate(documents)
    assert code != 0, said


def test_kubeadm_reports_an_unknown_field(config_migrate: Any) -> None:
    """The test of all fields searches for this message."""
    document = {"apiVersion": API, "kind": "ClusterConfiguration", "kubernetesVersion": RELEASE.tag}
    _found, said, _code = config_migrate([{**document, "nonsense": 1}])
    assert 'unknown field "nonsense"' in said

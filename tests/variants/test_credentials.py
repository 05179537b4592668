# SPDX-License-Identifier: GPL-3.0-or-later
"""Expiring credentials are renewed while hosts still join, with the same token and certificate key."""

from __future__ import annotations

import base64
import json
import os
import subprocess
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest
from cryptography.hazmat.primitives.ciphers.aead import AESGCM
from support import CANARY, ROOT, api, host
from variant_cluster import VARIANTS

pytestmark = [pytest.mark.state(VARIANTS), pytest.mark.usefixtures("cluster")]

SECRETS = "/api/v1/namespaces/kube-system/secrets"
NONCE_BYTES = 12


def credentials(inventory: Path, **options: Any) -> dict[str, Any]:
    """Run the module join_credentials on cp1, and return its result."""
    done = subprocess.run(
        [
            "ansible",
            "cp1",
            "-i",
            inventory,
            "-m",
            "kubeadm.ha.join_credentials",
            "-a",
            json.dumps(options),
            "--one-line",
        ],
        cwd=ROOT,
        env={**os.environ, "ANSIBLE_CONFIG": str(ROOT / "ansible.cfg"), "ANSIBLE_CALLBACK_RESULT_FORMAT": "json"},
        capture_output=True,
        text=True,
        check=True,
    )
    result: dict[str, Any] = json.loads(done.stdout.partition("=> ")[2])
    return result


@pytest.fixture(scope="module")
def created(cluster: None, inventory: Path) -> Iterator[dict[str, Any]]:
    created = credentials(inventory, control_plane=True, lifetime_minutes=1)
    yield created
    credentials(inventory, state="absent", token_id=created["token_id"])
    left = {secret["metadata"]["name"] for secret in api().get(SECRETS)["items"]}
    assert not {name for name in left if name.startswith("bootstrap-token-") or name == "kubeadm-certs"}


def renew(inventory: Path, created: dict[str, Any]) -> bool:
    renewed = credentials(inventory, token=created["token"], certificate_key=created["certificate_key"])
    return bool(renewed["changed"])


def test_renews_deleted_and_expiring_credentials(created: dict[str, Any], inventory: Path) -> None:
    token = f"{SECRETS}/bootstrap-token-{created['token_id']}"
    before = api().get(token)["data"]
    # Kubernetes deletes them in the same order: first the token that owns them.
    for owner in api().get(f"{SECRETS}/kubeadm-certs")["metadata"]["ownerReferences"]:
        api().delete(f"{SECRETS}/{owner['name']}")
    api().delete(f"{SECRETS}/kubeadm-certs")
    assert renew(inventory, created)
    after = api().get(token)["data"]
    assert after["token-secret"] == before["token-secret"]
    assert base64.b64decode(after["expiration"]) > base64.b64decode(before["expiration"])
    sealed = base64.b64decode(api().get(f"{SECRETS}/kubeadm-certs")["data"]["ca.key"])
    opened = AESGCM(bytes.fromhex(created["certificate_key"])).decrypt(sealed[:NONCE_BYTES], sealed[NONCE_BYTES:], None)
    assert opened.decode().strip() == host("cp1").check_output("cat /etc/kubernetes/pki/ca.key").strip()
    assert not renew(inventory, created)


def test_module_leaks_no_secret(created: dict[str, Any], tmp_path_factory: pytest.TempPathFactory) -> None:
    """The automatic search covers only files that run a playbook."""
    assert CANARY.search(tmp_path_factory.getbasetemp()) == []

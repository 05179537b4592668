# SPDX-License-Identifier: GPL-3.0-or-later
"""Files that are encrypted for one host cannot be used on another."""

from __future__ import annotations

import base64
from typing import Any

import pytest

from ansible_collections.kubeadm.ha.plugins.module_utils._common import age
from ansible_collections.kubeadm.ha.plugins.module_utils._common.age import AgeError
from ansible_collections.kubeadm.ha.plugins.module_utils._pki import sealing

PURPOSE = {"host": "cp2", "ca": "sha256:" + "a" * 64, "files": ["/etc/kubernetes/pki/ca.key"]}
FILES = {"/etc/kubernetes/pki/ca.key": "-----BEGIN PRIVATE KEY-----\nsecret\n"}
IDENTITY = age.new_identity()
ENVELOPE = sealing.seal(FILES, age.recipient_of(IDENTITY), PURPOSE)


def test_files_are_decrypted_on_the_receiving_host() -> None:
    assert sealing.unseal(ENVELOPE, IDENTITY, PURPOSE) == FILES
    assert b"secret" not in base64.b64decode(ENVELOPE)


@pytest.mark.parametrize(
    "change",
    [{"host": "cp3"}, {"ca": "sha256:" + "b" * 64}, {"files": []}, {"more": 1}],
    ids=["host", "CA", "files", "more"],
)
def test_files_for_another_host_or_ca_are_an_error(change: dict[str, Any]) -> None:
    with pytest.raises(AgeError, match="another host, CA or list of files"):
        sealing.unseal(ENVELOPE, IDENTITY, {**PURPOSE, **change})


@pytest.mark.parametrize("envelope", ["", "no base64", ENVELOPE[:-8], base64.b64encode(b"{}").decode()])
def test_damaged_data_is_an_error(envelope: str) -> None:
    with pytest.raises(AgeError, match="changed data.*CertificateTransfer"):
        sealing.unseal(envelope, IDENTITY, PURPOSE)


def test_data_for_another_key_is_an_error() -> None:
    with pytest.raises(AgeError, match="another key"):
        sealing.unseal(ENVELOPE, age.new_identity(), PURPOSE)

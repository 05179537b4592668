# SPDX-License-Identifier: GPL-3.0-or-later
"""Checks for leaked secrets. tests/shared/canary does the search."""

from __future__ import annotations

from pathlib import Path

from support import CANARY


def expect_no_leak(own_folder: Path) -> None:
    """Assert that the runs of this file have leaked no secret, and have left the cluster's files to root."""
    if CANARY.ways:
        leaks = CANARY.search(own_folder)
        assert not leaks, "\n".join(leaks)
        assert CANARY.insecure_files() == []


def expect_all_kinds_of_secrets(control_planes: int = 3, certificate_keys: bool = True) -> None:
    """Assert that the search knows the secrets of a build.

    Each control plane has four shared keys, seven own keys, and those in its kubeconfigs. There are certificate keys
    only if kubeadm has copied the certificates to other control planes.
    """
    assert CANARY.harvest.keys >= 14 * control_planes
    assert CANARY.harvest.tokens
    assert CANARY.harvest.certificate_keys or not certificate_keys
    assert CANARY.harvest.undecrypted_uploads == 0

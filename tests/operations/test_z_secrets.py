# SPDX-License-Identifier: GPL-3.0-or-later
"""The runs of this session leak no secret of the cluster; see tests/shared/secrecy.py."""

from __future__ import annotations

import pytest
from canary import REAL, WAYS, WITHOUT_HOSTS
from secrecy import NoSecretLeaks
from support import CANARY, ROOT


class TestSecrets(NoSecretLeaks):
    """After the reset of the cluster, so its files no longer exist."""

    test_only_root_can_access_cluster_files = None  # test_8_secrets.py contains it

    def test_search_covers_the_keys_of_certificate_uploads_and_snapshots(self) -> None:
        assert CANARY.harvest.undecrypted_uploads == 0
        assert CANARY.harvest.data_keys or ("snapshot.yml", REAL) not in CANARY.ways

    def test_every_playbook_ran_in_check_mode_for_real_and_with_a_failure(self, keeps_lab: bool) -> None:
        if keeps_lab:
            pytest.skip("with --keep-lab, not all tests have to run")
        books = [path.name for path in (ROOT / "playbooks").glob("*.yml") if path.name not in WITHOUT_HOSTS]
        assert {(book, way) for book in books for way in WAYS} - CANARY.ways == set()

# SPDX-License-Identifier: GPL-3.0-or-later
"""The runs of this session leak no secret of the cluster; see tests/shared/secrecy.py."""

from __future__ import annotations

import contextlib
import secrets
from collections.abc import Iterator
from pathlib import Path

import pytest
from canary import CHECKED, FAILING, REAL, UNCHANGED, WITHOUT_HOSTS
from secrecy import NoSecretLeaks
from small_cluster import HARDENED
from support import CANARY, ROOT, STATE, host

BOOKS = sorted({path.name for path in (ROOT / "playbooks").glob("*.yml")} - {*WITHOUT_HOSTS})
ONLY_READING = {"health.yml", "plan.yml", "rehearse_restore.yml"}
# The search of `make test` sees no change by these playbooks. The beginning of the test's ID in which they make one:
ON_DEMAND = {
    "certificates.yml": "tests/operations/test_7_rotate_ca.py",
    "reboot.yml": "tests/operations/test_7_maintenance.py::test_reboots_hosts_one_by_one",
    "self_hosting.yml": "tests/systems/test_self_hosting.py",
    "take_over_etcd.yml": "tests/upgrade/test_kubespray.py",
    **({} if HARDENED else {"encryption.yml": "tests/security/test_3_rotation.py"}),
}
PLANTED = "the planted secret"


@contextlib.contextmanager
def leaks(secret: str) -> Iterator[set[str]]:
    """Put a secret into every kind of place. Yield the expected text of each finding."""
    node = host("w1")
    places = ["/tmp/leak", "/run/leak", "/var/lib/leak"]
    here = [Path.home() / ".ansible/tmp/leak", STATE / "logs/leak", Path("/tmp/leak-of-a-canary"), ROOT / "leak"]
    for place in places:
        node.check_output(f"printf %s > {place}", secret)
    node.check_output("logger --tag=leak %s", secret)
    node.check_output("systemd-run --unit=leak --property=Type=exec sh -c %s", f"sleep 600; : {secret}")
    for path in here:
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(secret)
    try:
        yield {
            "/root/tmp/leak: ",
            "/root/run/leak: ",
            "w1/upper/var/lib/leak: ",
            "journal of w1: ",
            "/processes: ",
            "/temporary files: ",
            *(f"{path}: " for path in here),
        }
    finally:
        node.check_output(f"systemctl stop leak; rm {' '.join(places)}")
        for path in here:
            path.unlink()


@pytest.fixture(scope="module")
def searched(cluster, tmp_path_factory):
    """The findings of one search for the cluster's secrets and for a planted one, and the places of the latter."""
    secret = secrets.token_hex(32)
    CANARY.known.secret(PLANTED, secret.encode())
    with leaks(secret) as places:
        with CANARY.watching():
            pass  # it takes a sample at its end
        found = CANARY.search(tmp_path_factory.getbasetemp())
    # The journal keeps it, and another suite of this session may search again.
    CANARY.known.labels = {piece: label for piece, label in CANARY.known.labels.items() if label != PLANTED}
    return found, places


@pytest.fixture
def ways(book, keeps_lab):
    if keeps_lab:
        pytest.skip("with --keep-lab, not all tests have to run")
    return {way for name, way in CANARY.ways if name == book}


class TestSecrets(NoSecretLeaks):
    """After the reset of the cluster, so its files no longer exist."""

    test_only_root_can_access_cluster_files = None  # test_8_secrets.py contains it

    # pylint: disable-next=arguments-renamed  # the arguments are fixtures
    def test_output_files_and_processes_contain_no_secret(self, searched):
        found = [line for line in searched[0] if f": {PLANTED} (" not in line]
        assert not found, "\n".join(found)

    def test_search_finds_a_planted_secret_in_every_place(self, searched):
        found, places = searched
        missed = [place for place in places if not any(place + PLANTED in line for line in found)]
        assert not missed, "\n".join([f"missed {missed}, found:", *found])

    def test_search_covers_the_keys_of_certificate_uploads_snapshots_and_rotations(self, searched):
        assert CANARY.harvest.undecrypted_uploads == 0
        assert CANARY.harvest.data_keys or ("snapshot.yml", REAL) not in CANARY.ways
        assert len(CANARY.harvest.encryption_keys) >= 2 or ("encryption.yml", REAL) not in CANARY.ways

    @pytest.mark.parametrize("book", BOOKS)
    def test_playbook_ran_with_and_without_check_mode_and_with_a_failure(self, ways):
        assert {CHECKED, FAILING} <= ways
        assert {REAL, UNCHANGED} & ways

    @pytest.mark.parametrize("book", [book for book in BOOKS if book not in ONLY_READING])
    def test_playbook_made_a_real_change(self, book, ways, request):
        if book in ON_DEMAND and not any(test.nodeid.startswith(ON_DEMAND[book]) for test in request.session.items):
            pytest.skip(f"only on demand: {ON_DEMAND[book]}")
        assert REAL in ways

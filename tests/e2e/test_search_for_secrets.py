# SPDX-License-Identifier: GPL-3.0-or-later
"""The search that follows each test file finds a secret in every kind of place."""

from __future__ import annotations

import contextlib
import secrets
from collections.abc import Iterator
from pathlib import Path

import pytest
from support import CANARY, ROOT, STATE, host

pytestmark = pytest.mark.state("empty")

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


def test_search_finds_a_planted_secret_in_every_place(boot, tmp_path):
    boot("w1")
    secret = secrets.token_hex(32)
    CANARY.known.secret(PLANTED, secret.encode())
    with leaks(secret) as places:
        with CANARY.watching():
            pass  # it takes a sample at its end
        found = CANARY.search(tmp_path)
    missed = [place for place in places if not any(place + PLANTED in line for line in found)]
    assert not missed, "\n".join([f"missed {missed}, found:", *found])

# SPDX-License-Identifier: GPL-3.0-or-later
"""The documentation site, in a real browser. `make docs` has checked its links."""

from __future__ import annotations

import re
import subprocess
from pathlib import Path

import pytest

ROOT = Path(__file__).parents[2]


@pytest.fixture(scope="module")
def site() -> Path:
    subprocess.run(["make", "docs"], cwd=ROOT, check=True)
    return ROOT / ".cache/site"


def browse(address: str) -> str:
    """The page after its scripts have run."""
    options = ["--headless", "--no-sandbox", "--virtual-time-budget=20000", "--dump-dom"]
    return subprocess.run(["chromium", *options, address], check=True, stdout=subprocess.PIPE, text=True).stdout


def test_start_page_leads_to_operations_and_modules(site: Path) -> None:
    page = browse(f"file://{site}/index.html")
    assert "highly available Kubernetes clusters" in page
    for other in ("docs/operations/upgrade.html", "collections/index.html"):
        assert f'href="{other}"' in page
        assert (site / other).is_file()


def test_each_message_code_has_an_anchor(site: Path) -> None:
    codes = re.findall(r"^\| `(\w+)", (ROOT / "docs/messages.md").read_text(), re.MULTILINE)
    assert re.findall(r'<tr [^>]*id="(\w+)"', (site / "docs/messages.html").read_text()) == codes


def test_search_finds_a_message_code(site: Path) -> None:
    page = browse(f"file://{site}/search.html?q=ClusterDNSOnOneNode")
    results = page.partition('id="search-results"')[2]
    assert 'href="docs/messages.html"' in results

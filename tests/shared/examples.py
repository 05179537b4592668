# SPDX-License-Identifier: GPL-3.0-or-later
"""The examples in the documentation, for tests that run them."""

import re
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
OWN_PLAYBOOK = "docs/own_playbook.md"


def blocks(page, replacements=None):
    """The blocks of YAML in a page, with the values of a test in the place of the page's."""
    text = (ROOT / page).read_text()
    for shown, own in (replacements or {}).items():
        text = text.replace(shown, str(own))
    return re.findall(r"^```yaml\n(.*?)^```", text, re.MULTILINE | re.DOTALL)

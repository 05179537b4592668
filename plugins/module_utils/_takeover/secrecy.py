# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Whether a text may have a secret, by the patterns of the support bundle. In doubt, it has one."""

from __future__ import annotations

import re

from .._common.problems import without_secrets
from .._common.scrubber import Scrubber

# The patterns would take these for the values of secrets: the duration of a token, and the digest of an image.
_HARMLESS = re.compile(r"""(?<=[=:]) *["']?([0-9]+(h|m|s|ms))+["']?(?![^\s,])|(?<=sha256:)[0-9a-f]{64}""")


def has_secret(text: str) -> bool:
    text = _HARMLESS.sub("true", text)
    return Scrubber().text(text) != text or without_secrets(text) != text or "sshpass" in text

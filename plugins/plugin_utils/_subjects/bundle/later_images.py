# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Images of pods that a program starts later, so that a chart or a manifest has no container for them. Pure."""

from __future__ import annotations

import contextlib
import re
from collections.abc import Iterable, Iterator, Mapping
from typing import Any

from ..._input import documents, limits
from . import artifacts

_PART = r"[a-z0-9]+(?:[._-]+[a-z0-9]+)*"
_NAME = re.compile(rf"(?:{_PART}:\d+/)?{_PART}(?:/{_PART})*(?::\w[\w.-]*)?(?:@sha256:[0-9a-f]{{64}})?", re.ASCII)


def in_templates(objects: Iterable[Mapping[str, Any]]) -> Iterator[Mapping[str, Any]]:
    """The containers of pods in ConfigMaps, without those whose image is a placeholder."""
    return (one for one in artifacts.containers([*_embedded(objects)]) if _NAME.fullmatch(one["image"]))


def _embedded(objects: Iterable[Mapping[str, Any]]) -> Iterator[Any]:
    for data in (one.get("data") for one in objects if one.get("kind") == "ConfigMap"):
        for text in data.values() if isinstance(data, Mapping) else ():
            if isinstance(text, str) and "image" in text:
                with contextlib.suppress(ValueError):  # a file of another kind
                    yield from documents.load(text, limits.VARIABLE)

# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Images of pods that a program starts later, so that a chart or a manifest has no container for them. Pure."""

from __future__ import annotations

import contextlib
import re
from collections.abc import Iterable, Iterator, Mapping, Sequence
from typing import Any

from ..._input import documents, limits
from . import artifacts

_PART = r"[a-z0-9]+(?:[._-]+[a-z0-9]+)*"
_NAME = re.compile(rf"(?:{_PART}:\d+/)?{_PART}(?:/{_PART})*(?::\w[\w.-]*)?(?:@sha256:[0-9a-f]{{64}})?", re.ASCII)
# A registry, a path and a version. A taint or a role can have the same form, but no version.
_UNMISTAKABLE = re.compile(r"[^/]+[.:][^/]+/.+(?::v?\d.*|:latest|@.+)")
_LONGEST = 500


def in_templates(objects: Iterable[Mapping[str, Any]]) -> Iterator[Mapping[str, Any]]:
    """The containers of pods in ConfigMaps, without those whose image is a placeholder."""
    return (one for one in artifacts.containers([*_embedded(objects)]) if _NAME.fullmatch(one["image"]))


def in_settings(objects: Sequence[Mapping[str, Any]]) -> set[str]:
    """The images with a tag or a digest in arguments, variables, custom resources and ConfigMaps."""
    public = [one for one in objects if one.get("kind") not in ("Secret", "CustomResourceDefinition")]
    return {image for name, text in _texts("", [*public, *_embedded(objects)]) for image in _images(name.lower(), text)}


def _texts(name: str, value: Any) -> Iterator[tuple[str, str]]:
    """Each text, with the name of its field, variable or flag."""
    if isinstance(value, Mapping):
        for key, inner in value.items():
            if key != "metadata":
                yield from _texts(str(value.get("name") if key == "value" else key), inner)
    elif isinstance(value, list):
        for before, inner in zip([None, *value], value):
            follows_flag = isinstance(before, str) and before.startswith("-") and "=" not in before
            yield from _texts(str(before) if follows_flag else name, inner)
    elif isinstance(value, str):
        yield value.partition("=")[::2] if value.startswith("-") else (name, value)


def _images(name: str, text: str) -> Iterator[str]:
    for word in re.split(r"[\s,=]+", text) if name.endswith("images") else [text.strip()]:
        if len(word) <= _LONGEST and ":" in word.rpartition("/")[2] and _NAME.fullmatch(word):
            is_named = name.endswith(("image", "images")) or ("image" in name and "/" in word)
            if is_named or _UNMISTAKABLE.fullmatch(word):
                yield word


def _embedded(objects: Iterable[Mapping[str, Any]]) -> Iterator[Any]:
    for data in (one.get("data") for one in objects if one.get("kind") == "ConfigMap"):
        for text in data.values() if isinstance(data, Mapping) else ():
            if isinstance(text, str) and "image" in text.lower():
                with contextlib.suppress(ValueError):  # a file of another kind
                    yield from documents.load(text, limits.VARIABLE)

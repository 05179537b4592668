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
    """Yield the containers of pods in ConfigMaps, without those whose image is a placeholder."""
    return (
        container for container in artifacts.containers([*_embedded(objects)]) if _NAME.fullmatch(container["image"])
    )


def in_settings(objects: Sequence[Mapping[str, Any]]) -> set[str]:
    """Return the images with a tag or a digest in arguments, variables, custom resources and ConfigMaps."""
    public = [document for document in objects if document.get("kind") not in ("Secret", "CustomResourceDefinition")]
    images: set[str] = set()
    for name, text in _texts("", [*public, *_embedded(objects)]):
        images.update(_images(name.lower(), text))
    return images


def _texts(name: str, value: Any) -> Iterator[tuple[str, str]]:
    """Yield each string, with the name of its field, variable or flag."""
    if isinstance(value, Mapping):
        for key, inner in value.items():
            if key != "metadata":
                yield from _texts(str(value.get("name") if key == "value" else key), inner)
    elif isinstance(value, list):
        for previous, inner in zip([None, *value], value):
            follows_flag = isinstance(previous, str) and previous.startswith("-") and "=" not in previous
            yield from _texts(str(previous) if follows_flag else name, inner)
    elif isinstance(value, str):
        if value.startswith("-"):
            flag, _equals, argument = value.partition("=")
            yield flag, argument
        else:
            yield name, value


def _images(name: str, text: str) -> Iterator[str]:
    """Yield the images in the value of the setting with this name."""
    candidates = re.split(r"[\s,=]+", text) if name.endswith("images") else [text.strip()]
    for candidate in candidates:
        has_version = ":" in candidate.rpartition("/")[2]
        if len(candidate) > _LONGEST or not has_version or not _NAME.fullmatch(candidate):
            continue
        is_image_setting = name.endswith(("image", "images")) or ("image" in name and "/" in candidate)
        if is_image_setting or _UNMISTAKABLE.fullmatch(candidate):
            yield candidate


def _embedded(objects: Iterable[Mapping[str, Any]]) -> Iterator[Any]:
    """Yield the YAML documents in ConfigMaps that may name an image."""
    for document in objects:
        data = document.get("data")
        if document.get("kind") != "ConfigMap" or not isinstance(data, Mapping):
            continue
        for text in data.values():
            if isinstance(text, str) and "image" in text.lower():
                with contextlib.suppress(ValueError):  # a file of another kind
                    yield from documents.load(text, limits.VARIABLE)

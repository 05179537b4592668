# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The Pod in the manifest of a static pod, and the flags of its program.

An empty manifest describes no pod. For any other text that is no Pod, each function raises ``yaml_text.Malformed``.
"""

from __future__ import annotations

import glob
import os
import re
from collections.abc import Callable, Iterator, Sequence
from typing import Any, NamedTuple

from . import constants, yaml_text
from .files import read_each
from .https_json import Document

_FLAG = re.compile(r"--?([A-Za-z][\w.-]*)(?:=(.*))?", re.DOTALL)


class Flag(NamedTuple):
    """A flag without its dashes. ``place`` has its one or two words in the command line."""

    name: str
    value: str
    place: slice


def flags_in(words: Sequence[str]) -> Iterator[Flag]:
    """Yield the flags of a command line: ``--name=value``, ``--name value``, and ``--name``, which means true."""
    for index, word in enumerate(words):
        if not (flag := _FLAG.fullmatch(word)):
            continue
        name, following = flag[1].replace("_", "-"), words[index + 1 : index + 2]
        if flag[2] is not None:
            yield Flag(name, flag[2], slice(index, index + 1))
        elif following and not _FLAG.fullmatch(following[0]):
            yield Flag(name, following[0], slice(index, index + 2))
        else:
            yield Flag(name, "true", slice(index, index + 1))


def load(manifest: str) -> Document:
    """Return the Pod; an empty mapping for an empty manifest."""
    try:
        pod = yaml_text.load(manifest, "")
    except yaml_text.Malformed as error:
        raise _malformed(manifest, error.found) from None
    if pod and not _is_pod(pod):
        raise _malformed(manifest, "no complete Pod")
    return pod


def _is_pod(pod: Document) -> bool:
    def are(kind: type, *lists: Any) -> bool:
        return all(isinstance(items, list) and all(isinstance(item, kind) for item in items) for items in lists)

    containers = yaml_text.value_at(pod, "spec", "containers")
    return (
        bool(containers)
        and are(dict, containers, pod["spec"].get("volumes") or [])
        and all(are(dict, one.get("volumeMounts") or [], one.get("env") or []) for one in containers)
        and all(are(object, one.get("command") or [], one.get("args") or []) for one in containers)
    )


def _malformed(manifest: str, found: str) -> yaml_text.Malformed:
    """Callers pass texts, so this looks for the file."""
    paths = (path for path, text in read_each(glob.glob(f"{constants.MANIFESTS}/*")).items() if text == manifest)
    action = (
        "Correct it, or put back a copy: the kubelet cannot start this pod again. "
        f"If you have no copy, move the file out of {constants.MANIFESTS}, and run recover.yml."
    )
    return yaml_text.Malformed(min(paths, key=len, default="manifest of a static pod"), found, action)


def main_container(pod: Document) -> Document:
    """Return the container with the name or the program of the pod, or else the first. A sidecar can come before it."""
    containers: list[Document] = yaml_text.value_at(pod, "spec", "containers") or [{}]
    name = yaml_text.value_at(pod, "metadata", "name")
    named = (one for one in containers if name in (one.get("name"), *map(os.path.basename, words_of(one)[:1])))
    return next(named, containers[0])


def words_of(container: Document) -> list[str]:
    """Return the command line of a container."""
    return [str(word) for key in ("command", "args") for word in container.get(key) or ()]


def flags(manifest: str) -> list[tuple[str, str]]:
    """Return the name and the value of each flag of the main container. A flag can be there several times."""
    return [(flag.name, flag.value) for flag in flags_in(words_of(main_container(load(manifest))))]


def environment(manifest: str) -> dict[str, str]:
    """Return the variables of the main container that have their value in the manifest."""
    variables = main_container(load(manifest)).get("env") or ()
    return {str(variable.get("name")): str(variable["value"]) for variable in variables if "value" in variable}


def with_flags(manifest: str, change: Callable[[str, str], Sequence[tuple[str, str]]]) -> str:
    """Return the manifest with the flags that ``change`` gives for each flag of the main container."""
    pod = load(manifest)
    container = main_container(pod)
    for words in (container.get("command") or [], container.get("args") or []):
        for name, value, place in reversed([*flags_in([*map(str, words)])]):
            if (wanted := [*change(name, value)]) != [(name, value)]:
                words[place] = [f"--{new_name}={new_value}" for new_name, new_value in wanted]
    return yaml_text.rewrite(manifest, pod)

# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read and change the forwarders and single zones of a Corefile. The rest of its text stays. Pure."""

from __future__ import annotations

import re
import textwrap
from collections.abc import Iterator, Sequence
from dataclasses import dataclass

ROOT = "."

_TOKEN = re.compile(r'"(?:\\.|[^"\\])*"|#.*|[^\s#]+')
_FORWARD = re.compile(r"^[ \t]*forward[ \t]+\.((?:[ \t]+[^\s{}#]+)+)", re.MULTILINE)


@dataclass(frozen=True)
class Block:
    """A server block. ``whole`` and ``body`` are its places in the text."""

    zones: tuple[str, ...]
    whole: slice
    body: slice


def _tokens(text: str) -> Iterator[re.Match[str]]:
    return (token for token in _TOKEN.finditer(text) if not token[0].startswith("#"))


def words(text: str) -> list[str]:
    """Return the tokens that matter. When kubeadm migrates a Corefile, it changes comments, quotes and indentation."""
    return [token[0].strip('"') for token in _tokens(text)]


def lines(text: str) -> list[list[str]]:
    """Return the words of each line that has any. A line break ends the arguments of a plugin."""
    found: list[list[str]] = []
    end = 0
    for token in _tokens(text):
        if not found or "\n" in text[end : token.start()]:
            found.append([])
        found[-1].append(token[0].strip('"'))
        end = token.end()
    return found


def blocks(text: str) -> Iterator[Block]:
    depth = opening = 0
    keys: list[re.Match[str]] = []
    for token in _tokens(text):
        if token[0] == "{":
            depth += 1
            if depth == 1:
                opening = token.end()
        elif token[0] == "}":
            depth -= 1
            if depth == 0 and keys:
                zones = tuple(_zone(key[0]) for key in keys)
                yield Block(zones, slice(keys[0].start(), token.end()), slice(opening, token.start()))
                keys = []
        elif depth == 0:
            if keys and "\n" in text[keys[-1].end() : token.start()] and not keys[-1][0].endswith(","):
                keys = []  # the line before was an import
            keys.append(token)


def _zone(key: str) -> str:
    return key.lower().rstrip(",").removeprefix("dns://").removesuffix(":53").rstrip(".") or ROOT


def is_body(text: str) -> bool:
    """Return whether a text stays inside the braces that are put around it."""
    whole = f"zone {{\n{text}\n}}"
    has_open_quote = any(token[0].startswith('"') and not token[0][1:].endswith('"') for token in _tokens(text))
    return not has_open_quote and [block.whole for block in blocks(whole)] == [slice(0, len(whole))]


def zones(text: str) -> dict[str, str]:
    """Return the body of the block of each zone, except for the root."""
    return {
        zone: textwrap.dedent(text[block.body]).strip()
        for block in blocks(text)
        for zone in block.zones
        if zone != ROOT
    }


def with_zone(text: str, zone: str, body: str | None) -> str:
    """Return the Corefile with this body for the zone, or without the zone if the body is None."""
    new = "" if body is None else f"{zone}:53 {{\n{textwrap.indent(body.strip(), '    ')}\n}}\n"
    for block in blocks(text):
        if block.zones == (zone,):
            return text[: block.whole.start] + new + text[block.whole.stop :].removeprefix("\n")
        if zone in block.zones:  # the other zones keep the block
            keys = (key.rstrip(",") for key in words(text[block.whole.start : block.body.start - 1]))
            others = " ".join(key for key in keys if _zone(key) != zone)
            rest = f"{text[: block.whole.start]}{others} {text[block.body.start - 1 :]}"
            return with_zone(rest, zone, body)
    return text.removesuffix("\n") + "\n" + new


def _forward(text: str) -> re.Match[str] | None:
    for block in blocks(text):
        if ROOT in block.zones:
            return _FORWARD.search(text, block.body.start, block.body.stop)
    return None


def forwarders(text: str) -> list[str]:
    line = _forward(text)
    return list(dict.fromkeys(line[1].split())) if line else []


def with_forwarders(text: str, addresses: Sequence[str]) -> str:
    line = _forward(text)
    if line is None:
        return text
    if len(addresses) == 1 and addresses[0] != "/etc/resolv.conf":
        # kubeadm can take a Corefile with any single forwarder for its default one, which an upgrade replaces.
        addresses = [addresses[0]] * 2
    return f"{text[: line.start(1)]} {' '.join(addresses)}{text[line.end(1) :]}"

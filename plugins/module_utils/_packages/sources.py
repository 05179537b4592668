# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The package sources of a host, and which of them an error is about."""

from __future__ import annotations

import glob
import re
from collections.abc import Iterator, Mapping
from urllib.parse import unquote

from .._common.files import read_each

ETC = "/etc"
_PATTERNS = ("apt/sources.list", "apt/sources.list.d/*.list", "apt/sources.list.d/*.sources", "yum.repos.d/*.repo")
_ONE_LINE = re.compile(r"(?m)^[ \t]*deb(?:-src)?[ \t]+(?:\[[^]]*][ \t]*)?(\S+)[ \t]+(\S+)")
_LOGIN = re.compile(r"(?<=://)[^\s/]*@")
_DNF_REPOSITORY = re.compile(r"""for repo(?:sitory)?:? ['"]?([\w.:-]*\w)""")


def read() -> dict[str, str]:
    """Return the content of each file, by its path."""
    paths = [path for pattern in _PATTERNS for path in glob.glob(f"{ETC}/{pattern}")]
    return {path: content for path, content in read_each(paths).items() if isinstance(content, str)}


def named_in(error: str, files: Mapping[str, str]) -> list[str]:
    """Return the files that the error names, or that have a source which it names."""
    return sorted(path for path, content in files.items() if _is_named(path, content, _normalized(error)))


def _is_named(path: str, content: str, error: str) -> bool:
    if re.search(rf"{re.escape(path)}(?!\.d/)", error):
        return True
    if path.endswith(".repo"):
        return any(name in _DNF_REPOSITORY.findall(error) for name in re.findall(r"(?m)^\[(.+)]", content))
    entries = _deb822_entries(content) if path.endswith(".sources") else _ONE_LINE.findall(content)
    return any(mention in error for uri, suite in entries for mention in _mentions(uri, suite))


def _deb822_entries(content: str) -> Iterator[tuple[str, str]]:
    for stanza in re.split(r"\n\s*\n", content):
        fields = {name.lower(): value.split() for name, value in re.findall(r"(?m)^(\w+):(.*(?:\n[ \t].*)*)", stanza)}
        if fields.get("enabled") != ["no"]:
            yield from ((uri, suite) for uri in fields.get("uris", ()) for suite in fields.get("suites", ()))


def _mentions(uri: str, suite: str) -> list[str]:
    """Return how apt names a source, its indexes, and its packages. The suite of a flat repository is a folder."""
    base = _normalized(uri).rstrip("/")
    if suite.endswith("/"):
        folder = suite.lstrip("/")
        return [f"{base} {folder} ", f"{base}/{folder}"]
    return [f"{base} {suite} ", f"{base}/dists/{suite}/", f"{base}/pool/"]


def _normalized(text: str) -> str:
    """Return a text with URIs as apt prints them: without their login, and file:///srv as file:/srv."""
    return unquote(_LOGIN.sub("", text)).replace(":///", ":/")

# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Remove secrets from logs, files and objects, before a message quotes them or a support bundle takes them. Pure."""

from __future__ import annotations

import base64
import hashlib
import json
import re
from collections.abc import Iterable, Iterator
from typing import Any
from urllib.parse import quote, unquote

from .problems import SECRET_WORDS

MASK = "***"
_DROPPED = ("managedFields", "images", "kubeconfig.conf", "kubectl.kubernetes.io/last-applied-configuration")

# Each pattern begins with a fixed text or has a bound, so that no line of a log takes quadratic time.
# The large ones stay texts, because most tasks import this file and scrub nothing, and compiling them is slow.
_NAME = SECRET_WORDS + r"[\w.-]{0,40}(?![\w.-])(?<!file)(?<!path)(?<!name)(?<!dir)(?<!ref)(?<!ttl)(?<!\.go)"
_QUOTED = r"""\\+".*?(?:\\+"|$)|"(?:[^"\\\n]|\\.)*"?|'[^'\n]*'?"""
_VALUE = rf"(?!(?:true|false|null)\b)(?:{_QUOTED}|\[[^]\n]*]?|(?:(?:bearer|basic|token) +)?\S+)"
_SECRET_NAME = rf"(?i){_NAME}$"
_BASE64 = re.compile(r"([A-Za-z0-9+/]{24,}={0,2})((?<=[A-Za-z0-9+/]{64})(?:\\n| )[A-Za-z0-9+/=]{1,23}(?![\w+/=]))?")
_KEY = r"[A-Z0-9 ]{0,30}PRIVATE KEY[A-Z ]{0,10}-----"
# Each keeps its first group.
_RULES = (
    rf"(-----BEGIN {_KEY})(?:(?s:.{{0,16384}}?)-----END {_KEY}|.+)",
    # The kubelet logs whole containers, also those of users.
    r"(EnvVar\{Name:[^,\n]{0,256},Value:)(?:(?s:.{0,16384}?)(?=,ValueFrom:)|.*)",
    r"""(Environment=["']?\w+=)(?:.*\\\n)*.*""",
    r"(eyJ)[\w-]{8,}(?:\.[\w-]+){0,4}",
    r"(\.)(?<=[a-z0-9]{6}\.)[a-z0-9]{16}(?![a-z0-9])",
    r"(AGE-SECRET-KEY-)\w+",
    r"""(://)(?:[^\s/@:"]{0,256}:(?!\d+/)[^\s"]{0,512}|[^\s/@"]{1,512})(?=@)""",
    r"""(:)(?<=\w:)[^\s/:@"]{1,256}(?=@(?!sha256:))""",
    r"(bearer +)[\w.~+/=-]{8,}",
    rf"""(name\\*["']?: *\\*["']?[\w.-]{{0,80}}?{_NAME}\\*["']?,? *\\*["']?value\\*["']?: *){_VALUE}""",
    rf"""({_NAME}\\*["']?[ \t]*[=:][ \t]*){_VALUE}""",
    rf"""(--(?!-)[\w.-]{{0,80}}?{_NAME}["']?,?(?:[ \t]+|\n *- +))(?!-){_VALUE}""",
    r"(^[ \t]*(?:auth_pass|stats auth|user \S+ .{0,200}?password)[ \t]+).*",
)
# The value of these is the rest of the line, and the lines that are indented below it.
_SETTING = rf"""(?i)[ \t-]*["']?\b[\w./-]{{0,80}}?{_NAME}["']?[ \t]*[=:](?! *(?:true|false)\b)"""
_HIDDEN = re.compile(r"""\b(?:env|extraEnvs|last-applied-configuration)\\*["']? *[:=](?!\[]EnvVar)""", re.IGNORECASE)
_NAMED = re.compile(r"""[ -]*name: *["']?([\w.-]+)["']?$""")


class Scrubber:
    """Removes what looks like a secret, and these passwords in their usual encodings."""

    def __init__(self, passwords: Iterable[str] = ()) -> None:
        forms = {form for password in passwords if password.strip() for form in _encodings(password)}
        self._passwords = sorted(forms, key=len, reverse=True)

    def text(self, text: str) -> str:
        for password in self._passwords:
            text = text.replace(password, MASK)
        text = "\n".join(_without_blocks(_without_base64(text.split("\n"))))
        for pattern in _RULES:
            text = re.sub(pattern, rf"\1{MASK}", text, flags=re.IGNORECASE | re.MULTILINE)
        return re.sub(r"(sha256:)?[0-9a-f]{64,}", _alias, text)

    def document(self, value: Any) -> Any:
        """Return decoded JSON without its secrets, and with its structure."""
        if isinstance(value, list):
            # In a command line, the argument after a flag such as --password is its value.
            is_flag = [isinstance(entry, str) and entry.startswith("-") and "=" not in entry for entry in value]
            after_secret_flag = {
                index + 1 for index, entry in enumerate(value) if is_flag[index] and _is_secret_name(entry)
            }
            return [
                MASK if index in after_secret_flag and not is_flag[index] else self.document(entry)
                for index, entry in enumerate(value)
            ]
        if not isinstance(value, dict):
            return self.text(value) if isinstance(value, str) else value
        kept: dict[str, Any] = {}
        for key, child in value.items():
            if key.lower() in ("env", "httpheaders"):
                named = [entry for entry in child if isinstance(entry, dict)] if isinstance(child, list) else []
                kept[key] = [{"name": self.document(entry.get("name"))} for entry in named]
            elif child and child is not True and _is_secret_name(str(value.get("name")) if key == "value" else key):
                kept[key] = MASK
            elif key not in _DROPPED:
                kept[key] = self.document(child)
        return kept


def _is_secret_name(name: str) -> bool:
    return bool(re.search(_SECRET_NAME, name))


def _encodings(password: str) -> Iterator[str]:
    for plain in (password, unquote(password)):
        yield from (plain, quote(plain, safe=""), json.dumps(plain)[1:-1])
        data = plain.encode()
        for offset in range(3):  # inside a longer text, without the characters that its neighbours change
            inner = base64.b64encode(bytes(offset) + data)[4 if offset else 0 : (offset + len(data)) // 3 * 4]
            if len(inner) >= 8:
                yield inner.decode()


def _alias(match: re.Match[str]) -> str:
    """Replace a long hexadecimal number by an alias, unless it is the digest of an image.

    A certificate key looks like the ID of a container. With an alias, a reader can still follow the container.
    """
    return match[0] if match[1] else MASK + hashlib.sha256(match[0].encode()).hexdigest()[:8]


def _mask_if_base64(match: re.Match[str]) -> str:
    """Return the mask if the match looks like base64, and otherwise the match itself.

    Paths and hexadecimal numbers have fewer capitals than base64, and names in camel case consist of words.
    """
    text = match[1]
    words = sum(map(len, re.findall("[A-Z]?[a-z]{3,}", text)))
    return MASK if sum(map(str.isupper, text)) * 8 > len(text) and words < 0.7 * len(text) else match[0]


def _without_base64(lines: Iterable[str]) -> Iterator[str]:
    """Yield the lines with base64 masked, also that of a key without its first or last line.

    The end of a wrapped text is too short to be recognized, so the line before it decides.
    """
    continues_base64 = False
    for line in lines:
        last_word = re.split(r"[^A-Za-z0-9+/=]", line[-80:].rstrip())[-1]
        kept = line.rstrip()[: -len(last_word)] + MASK if continues_base64 and last_word else line
        has_mixed_case = last_word not in (last_word.lower(), last_word.upper())
        continues_base64 = (len(last_word) in (64, 76) and has_mixed_case) or bool(
            re.search(f"-----BEGIN {_KEY}$", line)
        )
        if "-----END " in kept:
            kept = re.sub(rf"[\w+/=]{{1,76}}(?=(?:\\+[rn]| )*-----END {_KEY})", MASK, kept)
        yield _BASE64.sub(_mask_if_base64, kept)


def _without_blocks(lines: Iterable[str]) -> Iterator[str]:
    """Yield the lines without the values of secret settings, also those that span several lines.

    Hosts have no parser for YAML, so this follows the indentation.
    """
    block_indent, entry_column, secret_name = -1, 0, False
    for line in lines:
        indent, named = len(line) - len(line.lstrip()), _NAMED.match(line)
        text_column = len(line) - len(re.sub(r"^\s*(?:- +)*", "", line))
        if block_indent >= 0 and (
            indent > block_indent or line[indent:][:1] in ("", "#") or line[block_indent:][:2] == "- "
        ):
            entry_column = entry_column or (text_column if text_column > indent else -1)
            if named and text_column == entry_column:  # of an entry of a list, such as a variable
                yield line
            continue
        secret_key = (
            re.match(_SETTING, line) or _HIDDEN.search(line) or (re.match(" *value:", line) if secret_name else None)
        )
        block_indent, entry_column = text_column if secret_key else -1, 0
        secret_name = bool(named and _is_secret_name(named[1]))
        yield f"{line[: secret_key.end()]} {MASK}" if secret_key else line

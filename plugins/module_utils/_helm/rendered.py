# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What Helm has rendered or printed, in a form that shows no secret. Pure."""

from __future__ import annotations

import base64
import re
from collections.abc import Iterable, Iterator, Mapping
from typing import Any

from .._common.constants import CNI_CONFIGURATIONS
from .._common.https_json import Document
from .._common.problems import SECRET_WORDS, without_secrets
from .._kubeadm.values import find

# In logs, the further words would also match ordinary text.
_SECRET_NAME = re.compile(rf"{SECRET_WORDS}|pass|pwd|[\w.-]key$|^secure.", re.IGNORECASE)
# A flag, or a line of a file in the values. Its name has to end with the word, which --secret-name does not.
_SETTING = re.compile(
    rf"""(?:{SECRET_WORDS}|secret[_-]?key|bindpw)["']?[ \t]*[=:][ \t]*"""
    r"""(?:"((?:\\.|[^"\\\n])+)"|'([^'\n]+)'|(\S.*))""",
    re.IGNORECASE,
)
_PRIVATE_KEY = re.compile(r"-----BEGIN [A-Z ]*PRIVATE KEY-----.*?-----END [A-Z ]*PRIVATE KEY-----", re.DOTALL)
_SHORTEST = 4
_HIDDEN = "(not shown)"


def secrets(values: Any, *, is_secret: bool = False) -> Iterator[str]:
    """Yield the values below names such as ``password``. Charts also write them to other objects than Secrets."""
    if isinstance(values, Mapping):
        for name, inner in values.items():
            setting = f"{values.get('name', '')}" if name == "value" else str(name)  # as in a list of variables
            is_section = setting == "auth" and isinstance(inner, Mapping)  # also has the names of users and databases
            if setting.startswith("tlsSecret") and isinstance(inner, Mapping) and not is_secret:
                # Its prefix is that of the names of Secrets, and often the name of the application.
                yield from secrets({key: value for key, value in inner.items() if key != "prefix"}, is_secret=True)
                continue
            yield from secrets(inner, is_secret=is_secret or bool(_SECRET_NAME.search(setting) and not is_section))
    elif isinstance(values, list):
        for previous, inner in zip([None, *values], values):
            yield from secrets(inner, is_secret=is_secret)
            if isinstance(previous, str) and re.fullmatch(r"-[\w.-]+", previous) and not str(inner).startswith("-"):
                yield from _in_text(f"{previous}={inner}")
    elif isinstance(values, (str, int)) and not isinstance(values, bool):
        text = str(values)
        if len(text) >= _SHORTEST and (is_secret or "PRIVATE KEY" in text):
            lines = [line.strip() for line in text.splitlines() if len(line.strip()) >= 16]
            yield from (text, base64.b64encode(text.encode()).decode(), *lines)
        elif not is_secret:
            yield from _in_text(text)


def _in_text(text: str) -> Iterator[str]:
    for value in ("".join(forms).strip() for forms in _SETTING.findall(text)):
        if value.lower().rstrip(",") not in ("true", "false", "null"):
            yield from secrets(value, is_secret=True)


def hidden(text: str, values: Any) -> str:
    """Return the text without private keys, logins in URLs, and the secrets in these values."""
    text = _PRIVATE_KEY.sub(_HIDDEN, text)
    if longest_first := sorted({*secrets(values)}, key=len, reverse=True):
        text = re.sub("|".join(map(_in_any_quoting, longest_first)), _HIDDEN, text)
    return without_secrets(text)


def _in_any_quoting(secret: str) -> str:
    """Return a pattern for the secret. Charts quote it for YAML, JSON, URLs or HTML, and the diff quotes it again."""

    def forms(sign: re.Match[str]) -> str:
        character = sign[0]
        plain = {"\n": r"(?:\n|\\{1,8}n) *", "\r": r"\r|\\{1,8}r", "\t": r"\t|\\{1,8}t", " ": "[ +]", "'": "''?"}
        units = len(character.encode("utf-16-le", "surrogatepass")) // 2
        percent = "".join(f"%{byte:02X}" for byte in character.encode(errors="surrogatepass"))
        escaped = rf"(?:\\{{1,8}}u[0-9a-fA-F]{{4}}){{{units}}}|{percent}|&#?\w{{2,6}};"
        return "(?:" + escaped + "|" + plain.get(character, r"\\{0,7}" + re.escape(character)) + ")"

    # A row of backslashes is one part. Otherwise, the search would try each way to split it.
    parts = (re.sub(r"[^A-Za-z0-9]", forms, part) for part in re.split(r"\\+", secret))
    first, *rest = parts
    # The diff shows a backslash with an n as a line break.
    return r"(?:\\|%5C)+".join([first, *(rf"[n\n]{part[1:]}" if part[:1] == "n" else part for part in rest)])


def objects(documents: Iterable[Any]) -> Iterator[Document]:
    """Yield the objects with a name, also those in a List."""
    for document in documents:
        if isinstance(document, dict) and isinstance(document.get("items"), list):
            yield from objects(document["items"])
        elif isinstance(find(document, "kind"), str) and isinstance(find(document, "metadata.name"), str):
            yield document


def is_pod_network(manifest: str) -> bool:
    """Return whether a release writes the configuration of CNI on the nodes."""
    return "DaemonSet" in manifest and CNI_CONFIGURATIONS in manifest

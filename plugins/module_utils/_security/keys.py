# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The keys with which the API server of this host encrypts Secrets.

A key has the label ``provider:name``. The first one encrypts, and all decrypt. Keys that no Secret needs any more move
to a second file, which no API server reads. They open the Secrets of old snapshots.
"""

from __future__ import annotations

import base64
import os
import re
import secrets
from collections.abc import Collection, Iterable, Mapping

from .._common import constants, yaml_text
from .._common.files import WRITTEN, read_text, write_atomic
from .._common.problems import Problem, Refusal, some

IDENTITY = "identity"
"""The provider that does not encrypt."""
PROVIDERS = ("secretbox", "aescbc")
LABEL = re.compile(rf"{IDENTITY}|({'|'.join(PROVIDERS)}):key(\d+)-[0-9a-f]{{8}}")
RETIRED = f"{constants.ENCRYPTION_FOLDER}/retired.yaml"

Keys = dict[str, str]
"""By label, the secret in base64."""

_HEAD = f"""{WRITTEN} Change it only with encryption.yml.
apiVersion: apiserver.config.k8s.io/v1
kind: EncryptionConfiguration
resources:
  - resources:
      - secrets
    providers:
"""
_SECRET = re.compile(r"[\w+/]{43}=")


def render(keys: Mapping[str, str]) -> str:
    entries = []
    for label, secret in keys.items():
        provider, _colon, name = label.partition(":")
        inner = f"\n          keys:\n            - name: {name}\n              secret: {secret}" if name else " {}"
        entries.append(f"      - {provider}:{inner}\n")
    return _HEAD + "".join(entries)


def parse(text: str) -> Keys | None:
    """Return the keys in a text that means the same as one of ``render``.

    For any other text, return None. It could encrypt objects that no run rewrites.
    """
    document = yaml_text.load_if_valid(text)
    providers = yaml_text.value_at(document, "resources", 0, "providers")
    keys: Keys = {}
    for entry in providers if isinstance(providers, list) else ():
        for provider in entry if isinstance(entry, dict) else ():
            name, secret = (yaml_text.value_at(entry, provider, "keys", 0, field) for field in ("name", "secret"))
            keys[f"{provider}:{name}" if name else provider] = str(secret or "")
    are_valid = all(LABEL.fullmatch(label) and (label == IDENTITY or _SECRET.fullmatch(keys[label])) for label in keys)
    return keys if keys and are_valid and yaml_text.load(render(keys), "") == document else None


def read(path: str = "") -> Keys:
    """Return the keys in a file, by default those of the API server.

    Raises:
        Refusal: the file is damaged, or was changed by hand.
    """
    path = path or constants.ENCRYPTION_FILE
    text = read_text(path)
    keys = {} if text is None else parse(text)
    if keys is None:
        raise Refusal([changed_by_hand("", path)])
    return keys


def changed_by_hand(host: str, path: str) -> Problem:
    action = "Undo the change. Or move the file away and run site.yml, which copies the keys of other control planes."
    return Problem(host, path, "a changed or damaged file", "the one that a run has written", action, "DamagedFile")


def write(keys: Keys, retired: Mapping[str, str] | None = None) -> None:
    """Give the API server these keys, and retire all others."""
    before, already_retired = read(), read(RETIRED)
    everything = {
        label: secret for label, secret in sorted({**(retired or {}), **before, **already_retired}.items()) if secret
    }
    unused = {label: secret for label, secret in everything.items() if label not in keys}
    os.makedirs(constants.OWN_FILES, mode=0o700, exist_ok=True)
    if unused.keys() - already_retired.keys():  # first, so that each key is in one of the files at any time
        write_atomic(RETIRED, render(already_retired | unused).encode(), 0o600)
    if [*keys.items()] != [*before.items()]:
        write_atomic(constants.ENCRYPTION_FILE, render(keys).encode(), 0o600)
    if unused and already_retired.keys() & keys.keys():
        write_atomic(RETIRED, render(unused).encode(), 0o600)
    elif already_retired and not unused:
        os.unlink(RETIRED)


def add(labels: Iterable[str], offered: Mapping[str, str] | None = None) -> None:
    """Let the API server also read with these keys.

    Args:
        labels: in their order. On a host without keys, the first one encrypts.
        offered: keys from elsewhere. Those that are not needed are retired.

    Raises:
        Refusal: a key is neither here nor offered.
    """
    active = read()
    known = {IDENTITY: "", **(offered or {}), **read(RETIRED), **active}
    wanted = [*active, *labels]
    if missing := sorted({*wanted} - known.keys()):
        raise Refusal([lost("", missing)])
    write({label: known[label] for label in wanted}, offered)


def lost(host: str, labels: Collection[str]) -> Problem:
    action = (
        f"Copy the folder {constants.ENCRYPTION_FOLDER} from another control plane or from a snapshot. Until then, do "
        "not restart API servers that run."
    )
    return Problem(host, "encryption keys", "none", some(sorted(labels)) or "those in use", action, "EncryptionKeyLost")


def new_secret() -> str:
    return base64.b64encode(secrets.token_bytes(32)).decode()


def serial(label: str) -> int:
    """Return the number in a key's label. Newer keys have higher numbers."""
    match = LABEL.fullmatch(label)
    return int(match[2] or 0) if match else 0

# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The mapping ``cluster_backup``: its checks, and its complete form for the hosts. Pure."""

from __future__ import annotations

import json
import posixpath
import re
import ssl
from collections.abc import Collection, Iterator, Mapping
from typing import Any

from ansible_collections.kubeadm.ha.plugins.module_utils._backup import installed
from ansible_collections.kubeadm.ha.plugins.module_utils._common import age, constants
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER, Problem
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm.values import Type, like, show
from ansible_collections.kubeadm.ha.plugins.module_utils._security.files import digest, is_below

from . import advice, schedules, variables

# A reset or a reboot empties them.
_VOLATILE_FOLDERS = (
    *(constants.KUBERNETES, constants.KUBELET, constants.ETCD_DATA_DIR, installed.FOLDER, installed.LOCAL),
    *("/run", "/var/run", "/dev", "/tmp", "/var/tmp"),
)

# What the inventory wants. The first two are also values of the variable.
NONE, LOCAL, UNSET, CONFIGURED = "none", "local", "unset", "configured"


def _parse_public_keys(value: Any) -> list[str]:
    try:
        return age.recipients("\n".join(value if isinstance(value, list) else [value]))
    except (age.AgeError, TypeError):
        return []


def _is_folder(value: Any) -> bool:
    if not isinstance(value, str) or not value.startswith("/") or not value.isprintable():
        return False
    path = posixpath.normpath(value).strip("/")
    return bool(path) and not is_below(f"/{path}", _VOLATILE_FOLDERS)


def _is_prefix(value: Any) -> bool:
    if not isinstance(value, str) or not value.isprintable():
        return False
    return all(part not in ("", ".", "..") for part in value.strip("/").split("/"))


def _is_ca(value: Any) -> bool:
    try:
        ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT).load_verify_locations(
            cadata=str(value).encode("ascii", "ignore").decode()
        )
    except (ssl.SSLError, ValueError):
        return False
    return isinstance(value, str) and "PRIVATE KEY" not in value


def _public_keys_advice(value: Any) -> str:
    for index, key in enumerate(value if isinstance(value, list) else [value]):
        if _parse_public_keys(key):
            continue
        item = f"public_keys[{index}]"
        if re.search("AGE-SECRET-KEY|PRIVATE KEY", str(key)):
            return f"{item} is a private key. Write the public one, which `age-keygen -y key.txt` prints."
        if re.search(r"(?m)^\s*(ssh|ecdsa|sk)-\S+ AAAA", str(key)):
            return f"{item} is an SSH key, which backups do not support. Let its owner create a key with `age-keygen`."
        if str(key).startswith("age1"):
            return f"{item} is damaged, or needs a plugin of age. Copy the output of `age-keygen -y key.txt`."
        return f"{item} is not a key. Write the key itself, which `age-keygen -y key.txt` prints."
    return "Add a key. `age-keygen -y key.txt` prints one."


def _endpoint_advice(value: Any) -> str:
    text = str(value)
    if "@" in text:
        return "Move the login to s3.access_key and s3.secret_key."
    if "://" not in text:
        return "Start it with https://, or with http:// if the server has no TLS."
    return "Write only https://HOST or https://HOST:PORT. The rest belongs in s3.bucket and s3.prefix."


_ADVICE = {
    "schedule": schedules.advice,
    "public_keys": _public_keys_advice,
    "endpoint": _endpoint_advice,
    "keep": lambda _value: f"Write only a number. {advice.COUNTS_SNAPSHOTS}",
}
# Words in the keys of other backup programs. The first match counts.
_SYNONYMS = {
    "keep": "keep retention retain ttl expire expiry days max count prune rotate",
    "schedule": "cron interval frequency every time timezone calendar",
    "public_keys": "recipient recipients",
    "folder": "path dir directory dest destination",
    "secret_key": "secret password",
    "access_key": "access user username",
    "endpoint": "url host server",
    "ca": "ca cacert cert certificate",
    "prefix": "folder dir directory",
}
_QUOTE_DIGITS = "Correct it. In YAML, put digits in quotes."
_FIELDS = {
    "public_keys": Type(
        "a list of public keys age1…",
        lambda value: bool(_parse_public_keys(value)),
        secret=True,  # it may be the private key
    ),
    "schedule": Type(schedules.EXPECTED[schedules.BACKUP], schedules.has_form),
    "keep": Type("a whole number, or 0 to keep all", lambda value: re.fullmatch(r"[0-9]{1,9}", str(value)) is not None),
    "folder": Type("an absolute path that outlasts a reset and a reboot, such as /mnt/backups/kubernetes", _is_folder),
    "local_disk": Type("true or false", lambda value: isinstance(value, bool)),
    "s3": Type("a mapping", lambda value: isinstance(value, Mapping), secret=True),
}
_S3_FIELDS = {
    "endpoint": Type(
        "a URL without a password and a path, such as https://s3.eu-central-1.amazonaws.com",
        like(re.compile(r"https?://(?:[A-Za-z0-9._-]+|\[[0-9a-fA-F:]+])(?::[0-9]{1,5})?/?")),
    ),
    "bucket": Type(
        "only the name of a bucket", like(re.compile(r"\w[\w.-]*", re.ASCII)), action="Put a path into s3.prefix."
    ),
    "prefix": Type("a path in the bucket, such as clusters/production", _is_prefix, action=_QUOTE_DIGITS),
    "region": Type("a name such as eu-central-1", like(re.compile(r"[\w-]+", re.ASCII))),
    "access_key": Type(
        "text without spaces and commas", like(re.compile(r"[!-+\--~]+")), secret=True, action=_QUOTE_DIGITS
    ),
    "secret_key": Type("text without a line end", like(re.compile(r"\S(?:.*\S)?")), secret=True, action=_QUOTE_DIGITS),
    "ca": Type("certificates in PEM", _is_ca, secret=True, action="Write the content of the file, and not its path."),
}


def _without_empty(settings: Mapping[str, Any]) -> dict[str, Any]:
    return {name: value for name, value in settings.items() if value not in (None, "")}


def _unknown_key_advice(key: str, known: Collection[str]) -> str:
    words = set(advice.words(key))
    if key in ("enabled", "enable", "disabled", "suspend", "state"):
        return "For no backups, write cluster_backup: none. For backups, leave only this key out."
    if words & {"insecure", "verify"}:
        return "The server's certificate is always verified. Put its CA into s3.ca."
    if words & {"private", "identity"}:
        return "Keep the private key out of the inventory. Backups need only public_keys."
    if key in _S3_FIELDS:
        return "Move it into s3."
    if key in _FIELDS and key != "folder":
        return "Move it out of s3, directly below cluster_backup."
    synonyms = (name for name, other_words in _SYNONYMS.items() if name in known and words & set(other_words.split()))
    suggested = next(synonyms, None) or advice.choice(key, known)
    return advice.rename(key, suggested) if suggested else advice.UNKNOWN_KEY


def _check_fields(
    subject: str, settings: Mapping[str, Any], types: Mapping[str, Type], required: Collection[str]
) -> Iterator[Problem]:
    for name in settings.keys() - types.keys():
        # Without a space after the colon, YAML makes a password a part of the name.
        key = re.split(r"\W", str(name))[0]
        action = _unknown_key_advice(key, types)
        yield Problem(CLUSTER, subject, f"the unknown key {key}", f"only {', '.join(types)}", action, "InvalidVariable")
    for name, field_type in types.items():
        value = _without_empty(settings).get(name)
        if value is None and name in required:
            yield Problem(CLUSTER, f"{subject}.{name}", "none", field_type.expected, "Set it.", "MissingVariable")
        elif value is not None and not field_type.accepts(value):
            found = "another value" if field_type.secret else show(value)
            action = _ADVICE[name](value) if name in _ADVICE else field_type.action
            yield Problem(CLUSTER, f"{subject}.{name}", found, field_type.expected, action, "InvalidVariable")


def kind(value: Mapping[str, Any] | str | None) -> str:
    """Return what a value of ``cluster_backup`` asks for. An empty mapping counts as a missing variable."""
    if not value:
        return UNSET
    return value if isinstance(value, str) else CONFIGURED


def configured(value: Mapping[str, Any] | str | None) -> Mapping[str, Any]:
    """Return the settings of a folder or a bucket, or nothing."""
    if not isinstance(value, Mapping):
        return {}
    local_disk = variables.as_type(bool, value.get("local_disk"))
    return value if local_disk is None else {**value, "local_disk": local_disk}


def check(variable: str, value: Mapping[str, Any] | str) -> Iterator[Problem]:
    """Check ``cluster_backup``."""
    settings = configured(value)
    if not settings:
        return
    yield from _check_fields(variable, settings, _FIELDS, ["public_keys"])
    if isinstance(settings.get("s3"), Mapping):
        yield from _check_fields(
            f"{variable}.s3", settings["s3"], _S3_FIELDS, ["endpoint", "bucket", "access_key", "secret_key"]
        )
    stores = _without_empty(settings).keys() & {"folder", "s3"}
    if len(stores) != 1:
        found = "both folder and s3" if stores else "neither folder nor s3"
        yield Problem(CLUSTER, variable, found, "one of them", "Choose where the snapshots go.", "InvalidVariable")


def complete(settings: Mapping[str, Any]) -> dict[str, Any]:
    """Return valid settings with their defaults, and with a ``digest`` of them all."""
    completed = {"schedule": "daily", "keep": 14, "folder": "", "s3": {}, **_without_empty(settings)}
    completed |= {"public_keys": sorted(_parse_public_keys(completed["public_keys"])), "keep": int(completed["keep"])}
    completed["schedule"] = schedules.with_zone(completed["schedule"])
    if completed["s3"]:
        s3 = {"prefix": "", "region": "us-east-1", "ca": "", **_without_empty(completed["s3"])}
        completed["s3"] = s3 | {name: s3[name].strip("/") for name in ("endpoint", "prefix")}
    return {**completed, "digest": digest("cluster_backup", json.dumps(completed, sort_keys=True).encode())}


def of_timer(value: Mapping[str, Any] | str | None) -> dict[str, Any]:
    """Return the complete settings for a valid value of ``cluster_backup``, or nothing if it turns the backups off."""
    if kind(value) == NONE:
        return {}
    local = {"local": True, "folder": installed.LOCAL, "public_keys": [], "schedule": "00/12:00", "keep": 5}
    return complete(configured(value) or local)

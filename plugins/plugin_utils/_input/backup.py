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

from . import advice

_DAY = r"(?:mon|tue|wed|thu|fri|sat|sun)[a-z]*"
# Hosts ask systemd, which knows the rest of its rules.
_SCHEDULE = re.compile(
    rf"(?:(?:minute|hour|dai|week|month|quarter|semiannual|year)ly |(?=[^ ]*(?:[-:~]|{_DAY}))"
    rf"(?:{_DAY}(?:[,.-]+{_DAY})* )?(?:[\d*][\d*,./]*[-~][\d*,./~-]+ )?(?:[\d*,./]+:[\d*,./:]+ )?)"
    r"(?P<zone>UTC |[a-z]+/[\w/+-]+ )?",
    re.ASCII | re.IGNORECASE,
)
# A reset or a reboot empties them.
_NOT_KEPT = (constants.KUBERNETES, constants.KUBELET, constants.ETCD_DATA_DIR, installed.FOLDER, "/run", "/dev")


def _keys(value: Any) -> list[str]:
    try:
        return age.recipients("\n".join(value if isinstance(value, list) else [value]))
    except (age.AgeError, TypeError):
        return []


def _is_folder(value: Any) -> bool:
    if not isinstance(value, str) or not value.startswith("/") or not value.isprintable():
        return False
    path = posixpath.normpath(value).strip("/")
    return bool(path) and not is_below(f"/{path}", _NOT_KEPT)


def _is_prefix(value: Any) -> bool:
    return isinstance(value, str) and value.isprintable() and not {"", ".", ".."} & {*value.strip("/").split("/")}


def _is_ca(value: Any) -> bool:
    try:
        ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT).load_verify_locations(
            cadata=str(value).encode("ascii", "ignore").decode()
        )
    except (ssl.SSLError, ValueError):
        return False
    return isinstance(value, str) and "PRIVATE KEY" not in value


_QUOTED = "Correct it. In YAML, put digits in quotes."
_FIELDS = {
    "public_keys": Type(
        "a list of public keys age1…",
        lambda value: bool(_keys(value)),
        secret=True,  # it may be the private key
        action="Write the keys themselves. `age-keygen -y key.txt` prints one.",
    ),
    "schedule": Type(
        "a calendar event of systemd",
        lambda value: isinstance(value, str) and _SCHEDULE.fullmatch(f"{value} ") is not None,
        action='Write hourly, daily, "02:15" or "00/6:00", in quotes. The form of cron does not work.',
    ),
    "keep": Type("a whole number, or 0 to keep all", lambda value: re.fullmatch(r"[0-9]{1,9}", str(value)) is not None),
    "folder": Type("an absolute path that outlasts a reset, such as /mnt/backups/kubernetes", _is_folder),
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
    "prefix": Type("a path in the bucket, such as clusters/production", _is_prefix, action=_QUOTED),
    "region": Type("a name such as eu-central-1", like(re.compile(r"[\w-]+", re.ASCII))),
    "access_key": Type("text without spaces and commas", like(re.compile(r"[!-+\--~]+")), secret=True, action=_QUOTED),
    "secret_key": Type("text without a line end", like(re.compile(r"\S(?:.*\S)?")), secret=True, action=_QUOTED),
    "ca": Type("certificates in PEM", _is_ca, secret=True, action="Write the content of the file, and not its path."),
}


def _set(given: Mapping[str, Any]) -> dict[str, Any]:
    return {name: value for name, value in given.items() if value not in (None, "")}


def _fields(
    subject: str, given: Mapping[str, Any], types: Mapping[str, Type], required: Collection[str]
) -> Iterator[Problem]:
    for name in given.keys() - types.keys():
        # Without a space after the colon, YAML makes a password a part of the name.
        word = re.split(r"\W", str(name))[0]
        action = f"Did you mean {near}?" if (near := advice.choice(word, types)) else "Remove it."
        yield Problem(
            CLUSTER, subject, f"the unknown key {word}", f"only {', '.join(types)}", action, "InvalidVariable"
        )
    for name, kind in types.items():
        value = _set(given).get(name)
        if value is None and name in required:
            yield Problem(CLUSTER, f"{subject}.{name}", "none", kind.expected, "Set it.", "MissingVariable")
        elif value is not None and not kind.accepts(value):
            found = "another value" if kind.secret else show(value)
            yield Problem(CLUSTER, f"{subject}.{name}", found, kind.expected, kind.action, "InvalidVariable")


def check(variable: str, given: Mapping[str, Any]) -> Iterator[Problem]:
    """An empty mapping means no backups."""
    if not given:
        return
    yield from _fields(variable, given, _FIELDS, ["public_keys"])
    if isinstance(given.get("s3"), Mapping):
        yield from _fields(
            f"{variable}.s3", given["s3"], _S3_FIELDS, ["endpoint", "bucket", "access_key", "secret_key"]
        )
    places = _set(given).keys() & {"folder", "s3"}
    if len(places) != 1:
        found = "both folder and s3" if places else "neither folder nor s3"
        yield Problem(CLUSTER, variable, found, "one of them", "Choose where the snapshots go.", "InvalidVariable")


def complete(given: Mapping[str, Any]) -> dict[str, Any]:
    """A mapping without problems, with its defaults, and with a ``digest`` of it all."""
    found = {"schedule": "daily", "keep": 14, "folder": "", "s3": {}, **_set(given)}
    found |= {"public_keys": sorted(_keys(found["public_keys"])), "keep": int(found["keep"])}
    schedule = _SCHEDULE.fullmatch(f"{found['schedule']} ")
    if schedule and not schedule["zone"]:
        found["schedule"] += " UTC"  # hosts in different zones would have different periods
    if found["s3"]:
        s3 = {"prefix": "", "region": "us-east-1", "ca": "", **_set(found["s3"])}
        found["s3"] = s3 | {name: s3[name].strip("/") for name in ("endpoint", "prefix")}
    return {**found, "digest": digest("cluster_backup", json.dumps(found, sort_keys=True).encode())}

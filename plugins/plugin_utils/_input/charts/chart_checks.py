# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Checks of the form of ``cluster_charts``, of MetalLB's addresses, and of more images. No message shows values."""

from __future__ import annotations

import ipaddress
import json
import re
from collections.abc import Callable, Iterator, Mapping
from typing import Any

from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER, Problem
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm.values import show

from .. import security

Address = ipaddress.IPv4Address | ipaddress.IPv6Address
IMAGE = re.compile(
    r"[a-zA-Z0-9\[][\w.:\]-]*(/[a-z0-9][a-z0-9._-]*)*(:\w[\w.-]{0,127})?(@sha256:[0-9a-f]{64})?", re.ASCII
)
_NAME = "[a-z0-9]([a-z0-9-]{0,%d}[a-z0-9])?"
_LABEL = "[a-zA-Z0-9]([a-zA-Z0-9._-]{0,61}[a-zA-Z0-9])?"
_URL = r"(https?|oci)://[^\s@?#]+"


def like(pattern: str) -> Callable[[Any], bool]:
    return lambda value: isinstance(value, str) and re.fullmatch(pattern, value) is not None


def is_json(value: Any) -> bool:
    try:
        return isinstance(value, Mapping) and bool(json.dumps(value, allow_nan=False, sort_keys=True))
    except (TypeError, ValueError):
        return False


# By field: what it accepts, and its description.
FIELDS: dict[str, tuple[Callable[[Any], bool], str]] = {
    "name": (like(_NAME % 51), "at most 53 lower-case letters, digits and hyphens"),
    "namespace": (like(_NAME % 61), "at most 63 lower-case letters, digits and hyphens"),
    "chart": (like(rf"{_URL}|(?!-|.*://)[^\x00-\x1f]+"), "a name, a path, or an address without a password"),
    "repository": (like(_URL), "a URL without a password, with https://, http:// or oci://"),
    "version": (like(r"v?\d+\.\d+\.\d+([-+][\w.+-]+)?"), "one exact version, such as 1.2.3"),
    "checksum": (like("sha256:[0-9a-f]{64}"), "sha256: and 64 hexadecimal digits in lower case"),
    "values": (is_json, "a mapping, in which dates with a time are in quotes"),
    "values_files": (lambda value: isinstance(value, list), "a list of paths"),
    "state": (like("present|absent"), "present or absent"),
    "namespace_labels": (
        lambda value: (
            isinstance(value, Mapping)
            and all(map(like(rf"([a-z0-9.-]{{1,253}}/)?{_LABEL}"), value))
            and all(map(like(f"({_LABEL})?"), value.values()))
        ),
        "a mapping of labels, whose values are texts",
    ),
    **dict.fromkeys(
        ("adopt", "early", "once", "skip_crds", "wait"), (lambda value: isinstance(value, bool), "true or false")
    ),
    "timeout_seconds": (
        lambda value: isinstance(value, int) and not isinstance(value, bool) and 0 < value <= 86400,
        "a whole number from 1 to 86400",
    ),
    "ca": (like(r"(?s)(?!.*PRIVATE KEY).*-----BEGIN CERTIFICATE-----.*"), "PEM certificates, without a key"),
}
# Fields of helmfile, of Helm's command line, and of kubernetes.core.helm.
_ADVICE_FOR_FOREIGN_FIELDS = {
    **dict.fromkeys(
        ("installed", "enabled", "condition"),
        "Write state: present instead, or state: absent to uninstall the release.",
    ),
    **dict.fromkeys(("username", "password"), "Move the login to cluster_registry_credentials."),
    **dict.fromkeys(("set", "set_values", "setString"), "Write these settings as nested mappings in values."),
    **dict.fromkeys(("createNamespace", "create_namespace"), "Remove it. The run creates the namespace."),
    **dict.fromkeys(
        ("needs", "dependsOn"),
        "Instead, put this entry after those that it needs. The releases change in the order of the list.",
    ),
    **dict.fromkeys(("url", "repoURL", "repo_url", "chart_repo_url"), "Did you mean repository?"),
    "secrets": "Name the files in values_files. They can be encrypted with ansible-vault.",
}


def _invalid(subject: str, found: str, expected: str, action: str = "Correct it.") -> Problem:
    return Problem(CLUSTER, subject, found, expected, action, "InvalidVariable")


def check_entries(variable: str, charts: list[Any]) -> Iterator[Problem]:
    for index, entry in enumerate(charts):
        yield from _check_entry(f"{variable}[{index}]", entry)


def _check_entry(subject: str, entry: Any) -> Iterator[Problem]:
    if not isinstance(entry, Mapping) or entry.get("name") is None:
        yield _invalid(subject, "no name", "a mapping with name and chart", "See the example in docs/charts.md.")
        return
    yield from security.unknown_keys(subject, entry, FIELDS, _ADVICE_FOR_FOREIGN_FIELDS)
    yield from check_once_is_not_empty(subject, entry)
    for name, (accepts, expected) in FIELDS.items():
        if entry.get(name) is not None and not accepts(entry[name]):
            yield _invalid_field(f"{subject}.{name}", name, entry[name], expected)
    if entry.get("repository") and entry.get("chart") and not like(r"\w[\w.-]*")(entry["chart"]):
        yield _invalid(f"{subject}.chart", show(entry["chart"]), "only the name, because the entry has a repository")


def _invalid_field(subject: str, name: str, value: Any, expected: str) -> Problem:
    if name == "values":
        return _invalid(subject, "another form", expected, "Correct it, or name files in values_files.")
    if name in ("chart", "version") and "sha256:" in str(value):
        action = "Remove it. To pin the chart, set version, and the checksum of its archive."
        return _invalid(subject, "a digest", "none", action)
    if name in ("values_files", "ca"):
        return _invalid(subject, "another form", expected)
    return _invalid(subject, show(value), expected)


def check_once_is_not_empty(subject: str, entry: Mapping[str, Any]) -> Iterator[Problem]:
    """Refuse ``once`` without a value. Read as the default, it would overwrite what another tool has taken over."""
    if entry.get("once", False) is None:
        yield _invalid(f"{subject}.once", "no value", "true or false")


def address_range(text: Any) -> tuple[Address, Address]:
    """Return the first and the last address of a subnet, of a range, or of one address.

    Raises:
        ValueError: it has another form.
    """
    if not isinstance(text, str) or "%" in text:
        raise ValueError(text)
    if "-" not in text:
        network = ipaddress.ip_network(text)
        return network[0], network[-1]
    first, last = (ipaddress.ip_address(part.strip()) for part in text.split("-"))
    if first.version != last.version or int(first) > int(last):
        raise ValueError(text)
    return first, last


def check_addresses(variable: str, pool: list[Any]) -> Iterator[Problem]:
    ranges = []
    for text in pool:
        try:
            first, last = address_range(text)
        except ValueError:
            yield _invalid(variable, show(text), "a subnet, or a range such as 192.0.2.100-192.0.2.120")
            continue
        ranges.append(((first.version, int(first)), (last.version, int(last)), text))
        if "." in text.partition("/")[2]:
            action = f"Write {ipaddress.ip_network(text)}. MetalLB reads no netmask."
            yield _invalid(variable, show(text), "a prefix length", action)
    highest_end, highest_text = (0, 0), ""
    for start, end, text in sorted(ranges):
        if start <= highest_end:
            action = "Merge them into one range. MetalLB refuses a pool whose entries overlap."
            yield _invalid(variable, f"{text}, which overlaps {highest_text}", "each address once", action)
        if end > highest_end:
            highest_end, highest_text = end, text


def check_images(variable: str, names: list[Any]) -> Iterator[Problem]:
    for name in names:
        if not isinstance(name, str) or not IMAGE.fullmatch(name):
            yield _invalid(variable, show(name), "the name of an image, such as registry.example.com/web:1.2")

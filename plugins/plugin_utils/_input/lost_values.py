# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Warnings on parts of charts and patches that a run would lose. No message shows a value of the user."""

from __future__ import annotations

import contextlib
import json
import re
from collections.abc import Iterator, Mapping, Sequence
from typing import Any

import yaml

from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER, Problem
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm.values import find

from . import documents
from .charts.presets import PRESETS
from .charts.release import ABSENT, Release

_PRINTED_AS_WRITTEN = re.compile(r"-?(0|[1-9][0-9]{0,5})(\.[0-9]*[1-9])?")


def in_charts(
    entries: Sequence[Mapping[str, Any]], releases: Sequence[Release], presets: Sequence[Release]
) -> Iterator[Problem]:
    """Check valid entries of ``cluster_charts``. ``presets`` are the releases without these entries."""
    presets_by_name = {preset.name: preset for preset in presets}
    keys = {release.key for release in releases}
    for index, entry in enumerate(entries):
        subject = f"cluster_charts[{index}]"
        for number, file in enumerate(entry.get("values_files") or ()):
            yield from _repeated_keys(f"{subject}.values_files[{number}]", file["text"])
            yield from _changed_versions(f"{subject}.values_files[{number}]", file["text"])
        if f"default/{entry['name']}" in keys:
            yield from _other_namespace(subject, entry)
    for release in releases:
        if release.name in presets_by_name and release.state != ABSENT:
            yield from _replaced_lists(release, presets_by_name[release.name].values)


def in_patches(patches_by_host: Mapping[str, Mapping[str, Any]]) -> Iterator[Problem]:
    texts = {item for patches in patches_by_host.values() for item in patches.items() if isinstance(item[1], str)}
    for name, text in texts:
        yield from _repeated_keys(f"cluster_patches[{name}]", text)


def _repeated_keys(subject: str, text: str) -> Iterator[Problem]:
    with contextlib.suppress(yaml.YAMLError):  # some JSON is no YAML
        if found := documents.repeated_key(text):
            action = "Merge both into one. Only the last one has an effect."
            yield Problem(CLUSTER, subject, found, "each key once", action, "DoubtfulValue")


def _changed_versions(subject: str, text: str) -> Iterator[Problem]:
    with contextlib.suppress(yaml.YAMLError):  # some JSON is no YAML
        for key, digits, line in documents.numbers(text):
            if key.lower().endswith(("tag", "version")) and not _PRINTED_AS_WRITTEN.fullmatch(digits):
                action = "Put it in quotes. Helm reads 1.10 as 1.1, and 20300131 as 2.0300131e+07."
                found = f"a number that Helm changes in line {line}"
                yield Problem(CLUSTER, subject, found, "text", action, "DoubtfulValue")


def _other_namespace(subject: str, entry: Mapping[str, Any]) -> Iterator[Problem]:
    name = entry["name"]
    if name not in PRESETS or entry.get("state") != ABSENT or entry.get("namespace") or entry.get("chart"):
        return
    found = f"no namespace, which means default/{name}"
    action = f"To uninstall the preset, add namespace: {PRESETS[name].namespace}. Otherwise, add namespace: default."
    yield Problem(CLUSTER, subject, found, "the namespace of the release", action, "DoubtfulValue")


def _replaced_lists(release: Release, preset_values: Mapping[str, Any], prefix: str = "") -> Iterator[Problem]:
    """Warn of texts, such as flags and addresses, that follow from other variables. Other lists only place pods."""
    for name, value in preset_values.items():
        path = prefix + name
        if isinstance(value, Mapping):
            yield from _replaced_lists(release, value, f"{path}.")
        if not isinstance(value, list) or find(release.values, path) == value:
            continue
        remaining = json.dumps(release.values)  # a chart can have several lists for flags
        if lost := [item for item in value if isinstance(item, str) and item not in remaining]:
            found, expected = f"{path} without {', '.join(lost)}", "the items of the preset, too"
            action = "Add them to your list. It replaces the list of the preset."
            yield Problem(CLUSTER, release.subject, found, expected, action, "DoubtfulValue")

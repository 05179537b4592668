# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""One entry of ``cluster_charts``."""

from __future__ import annotations

import json
import os
import posixpath
from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import Any

from ansible.utils.vars import merge_hash

from ansible_collections.kubeadm.ha.plugins.module_utils._helm.preset_objects import GATEWAY_API

PRESENT, ABSENT = "present", "absent"


@dataclass(frozen=True)
class Release:
    """A wanted release. docs/charts.md explains the attributes that an entry has.

    Attributes:
        defaults: values below all others. They are not in the digest, so they arrive with the next change.
            The values add to their lists.
        overrides: values above all others, which follow from the state of the cluster. They are not in the digest.
        texts: with ``values_files``, the sources of ``values`` in their order. Helm merges them itself.
        folder: the base of a relative path in ``chart``.
        is_network: it is the pod network.
        preset: the name of its preset; empty without one.
        follows: the user has not chosen its version, so it keeps the installed one.
        is_default: no variable has asked for it, so the state of the cluster decides whether a run installs it.
    """

    name: str
    namespace: str = "default"
    chart: str = ""
    repository: str = ""
    version: str = ""
    checksum: str = ""
    values: Mapping[str, Any] = field(default_factory=dict, repr=False)
    state: str = PRESENT
    namespace_labels: Mapping[str, str] = field(default_factory=dict)
    adopt: bool = False
    timeout_seconds: int = 300
    ca: str = field(default="", repr=False)
    skip_crds: bool = False
    wait: bool = True
    defaults: Mapping[str, Any] = field(default_factory=dict)
    overrides: Mapping[str, Any] = field(default_factory=dict)
    texts: tuple[str, ...] = field(default=(), repr=False)
    folder: str = ""
    is_network: bool = False
    preset: str = ""
    follows: bool = False
    once: bool = False
    early: bool = False
    is_default: bool = False

    @property
    def key(self) -> str:
        return f"{self.namespace}/{self.name}"

    @property
    def for_helm(self) -> str:
        """The text that Helm reads as values."""
        merged = merge_hash(dict(self.defaults), dict(self.values), list_merge="append")
        if not self.texts:
            return json.dumps(merge_hash(merged, dict(self.overrides)), ensure_ascii=False)
        # Helm replaces lists, so those of the defaults follow again, with the user's items.
        lists = {name: merged[name] for name, value in self.defaults.items() if isinstance(value, list)}
        last = [json.dumps(values) for values in (lists, self.overrides) if values]
        texts = (json.dumps(self.defaults), *self.texts, *last)
        return "\n---\n".join(text.removesuffix("\n") for text in texts)

    @property
    def subject(self) -> str:
        return f"release {self.key}"

    @property
    def path(self) -> str:
        """The file or folder of its chart on the controller; empty if the chart is on a server."""
        is_local = not self.repository and "://" not in self.chart
        return os.path.join(self.folder, os.path.expanduser(self.chart)) if is_local else ""

    @property
    def address(self) -> str:
        """The address of a chart on a server, without the version."""
        return f"{self.repository.rstrip('/')}/{self.chart}" if self.repository else self.chart

    @property
    def manifest(self) -> str:
        """The URL of the definitions of Gateway API, which has no chart; empty for all other releases."""
        is_bare = self.repository and self.preset == self.chart == GATEWAY_API
        version = self.version.removeprefix("v")
        return f"{self.repository.rstrip('/')}/v{version}/standard-install.yaml" if is_bare else ""

    @property
    def chart_name(self) -> str:
        return posixpath.basename(self.chart.rstrip("/"))

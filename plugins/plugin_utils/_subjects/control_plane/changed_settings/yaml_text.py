# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Reads and writes the configurations that the cluster and its kubelets keep as YAML. Pure."""

from __future__ import annotations

import json
import re
from collections.abc import Mapping
from functools import lru_cache
from typing import Any

import yaml

from ...._input.documents import ManifestLoader

Document = dict[str, Any]


@lru_cache(maxsize=64)  # most nodes have the same configuration
def load(text: str) -> Document:
    """Return the configuration in this text. Callers share the result, and must not change it."""
    document = yaml.load(text, Loader=ManifestLoader) or {}
    if not isinstance(document, dict):
        raise yaml.YAMLError("no mapping")
    return document


@lru_cache  # most nodes have the same text
def damage(text: str) -> str:
    """Return why ``load`` fails, or an empty text."""
    try:
        load(text)
    except yaml.YAMLError as error:
        mark = getattr(error, "problem_mark", None)
        return f"an error near line {mark.line + 1}" if mark else "another text"
    return ""


class _Dumper(yaml.SafeDumper):
    """Writes YAML as kubeadm does, one field a line."""


def _text(dumper: yaml.SafeDumper, text: str) -> yaml.Node:
    # Go reads more texts as numbers or booleans than PyYAML does, such as 1e3 and y.
    quoted = re.fullmatch(r"[-+]?[\d_]*\.?[\d_]*([eE][-+]?\d+)?|[yYnN]", text)
    return dumper.represent_scalar("tag:yaml.org,2002:str", text, style='"' if quoted else None)


_Dumper.add_representer(str, _text)


def dump(document: Mapping[str, Any]) -> str:
    """Return a configuration as YAML."""
    plain = json.loads(json.dumps(document))  # without the types with which Ansible marks variables
    return yaml.dump(plain, Dumper=_Dumper, width=float("inf"), allow_unicode=True)


def config_map(name: str, key: str, document: Mapping[str, Any]) -> Document:
    """Return the part of a ConfigMap in kube-system that has this configuration."""
    metadata = {"name": name, "namespace": "kube-system"}
    return {"apiVersion": "v1", "kind": "ConfigMap", "metadata": metadata, "data": {key: dump(document)}}

# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""ConfigMaps in kube-system, in which a run leaves one JSON document for later runs."""

from __future__ import annotations

import json

from .._common import constants
from .._common.https_json import Document
from .client import KubeApi


def described(name: str, record: Document) -> Document:
    return {
        "apiVersion": "v1",
        "kind": "ConfigMap",
        "metadata": {"name": name, "namespace": "kube-system"},
        "data": {"record": json.dumps(record, indent=1, sort_keys=True)},
    }


def read(api: KubeApi, name: str) -> Document:
    return parse((api.find(f"{constants.CONFIG_MAPS}/{name}") or {}).get("data") or {})


def parse(data: Document) -> Document:
    """Return the record in a ConfigMap. A damaged one counts as none, so that a run deletes nothing because of it."""
    try:
        return dict(json.loads(data.get("record", "{}")))
    except (ValueError, TypeError):
        return {}


def write(api: KubeApi, name: str, record: Document) -> None:
    path = f"{constants.CONFIG_MAPS}/{name}"
    if not record:
        api.delete(path)
    elif api.find(path):
        api.replace(path, described(name, record))
    else:
        api.create(constants.CONFIG_MAPS, described(name, record))

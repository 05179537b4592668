# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The record of replace.yml, from which a later run continues. It exists until the last host is replaced.

By inventory name, it has the ``stage`` of each host, its ``spare``, and the ``node`` and ``address`` that it had. While
the host is away, it also has the ``marks`` of that node; see ``node_marks``. ``extra_hooks`` has the hooks that the
latest run got as extra variables, for the command that continues it.
"""

from __future__ import annotations

from collections.abc import Mapping

from .._common.https_json import Document
from . import records
from .client import KubeApi

RECORD = "kubeadm-ha-replacement"
WAITING, LEAVING, REINSTALLED, DONE = "waiting", "leaving", "reinstalled", "done"
BEGUN = (LEAVING, REINSTALLED)


def observe(api: KubeApi) -> dict[str, Document]:
    """Return the record without the marks, which no plan needs."""
    entries = records.read(api, RECORD).items()
    return {host: _without_marks(entry) for host, entry in entries if isinstance(entry, dict) and "stage" in entry}


def _without_marks(entry: Document) -> Document:
    return {key: value for key, value in entry.items() if key != "marks"}


def with_hosts(record: Document, planned: Mapping[str, Document]) -> Document:
    """Return the record for the hosts of a plan. Those that an earlier run has come to keep their progress."""
    kept = {
        host: {**record[host], "extra_hooks": entry.get("extra_hooks", {})}
        for host, entry in planned.items()
        if record.get(host, {}).get("stage", WAITING) != WAITING
    }
    return {**planned, **kept}


def at_stage(entry: Document, stage: str) -> Document:
    return {**(_without_marks(entry) if stage == DONE else entry), "stage": stage}


def request_of(record: Mapping[str, Document]) -> str:
    """Return the value of ``replace_hosts`` that continues the replacement."""
    return ",".join(f"{host}={entry['spare']}" if entry.get("spare") else host for host, entry in record.items())

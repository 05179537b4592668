# SPDX-License-Identifier: GPL-3.0-or-later
"""No name of a release disappears."""

from __future__ import annotations

from pathlib import Path

import surface

ROOT = Path(__file__).resolve().parents[2]


def test_released_names_still_exist() -> None:
    # The variable of a playbook still works if a page no longer shows it.
    current = surface.names(ROOT) | {("playbook variable", word) for word in surface.words(ROOT)}
    assert sorted(surface.released() - current) == []


def test_list_has_every_kind_of_name() -> None:
    assert surface.released() >= {
        ("playbook", "site"),
        ("playbook variable", "snapshot_open_host"),
        ("role", "recovery"),
        ("role etcd main variable", "etcd_patience_seconds"),
        ("variable", "cluster_pod_subnet"),
        ("module", "snapshot_key"),
        ("module etcd_static_pod option", "patience_seconds"),
        ("module node_info return", "traces"),
        ("filter", "cri_socket"),
        ("lookup", "snapshots"),
        ("callback", "phases"),
        ("statistic", "reset_removed"),
        ("message", "NumCPU"),
    }

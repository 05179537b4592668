# SPDX-License-Identifier: GPL-3.0-or-later
"""The clusters that a host belongs to, and repeated attempts to remove everything. Other suites reset real hosts."""

from __future__ import annotations

from pathlib import Path
from types import SimpleNamespace

import pytest

from ansible_collections.kubeadm.ha.plugins.module_utils._common import constants
from ansible_collections.kubeadm.ha.plugins.module_utils._common.changes import Change, ChangeFailed
from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes import kubeconfig
from ansible_collections.kubeadm.ha.plugins.module_utils._pki import files as pki
from ansible_collections.kubeadm.ha.plugins.module_utils._pki import x509
from ansible_collections.kubeadm.ha.plugins.module_utils._pki.files import cluster_id
from ansible_collections.kubeadm.ha.plugins.modules import kubeadm_reset
from ansible_collections.kubeadm.ha.tests.unit.plugins.helpers.certificates import authority

OURS, THEIRS = authority().pem, authority().pem
IDS = {pem: cluster_id(x509.parse(pem).public_key_hash) for pem in (OURS, THEIRS)}


def config(ca: str) -> str:
    return kubeconfig.render(cluster="lab", user="kubelet", config=kubeconfig.Kubeconfig("https://192.0.2.10:6443", ca))


@pytest.mark.parametrize(
    ("files", "found"),
    [
        ({}, []),
        ({pki.CLUSTER_CA.public: OURS}, [OURS]),
        ({pki.CLUSTER_CA.public: OURS[:100], constants.KUBELET_CONF: config(OURS)}, [OURS]),
        ({kubeadm_reset.BOOTSTRAP_CONF: config(OURS)}, [OURS]),
        ({pki.CLUSTER_CA.public: OURS, constants.ADMIN_CONF: config(THEIRS)}, [OURS, THEIRS]),
        ({pki.CLUSTER_CA.public: OURS + THEIRS, constants.KUBELET_CONF: config(OURS + THEIRS)}, [OURS]),
        ({pki.CLUSTER_CA.public: OURS + THEIRS, constants.ADMIN_CONF: config(THEIRS)}, [OURS]),
    ],
    ids=["bare", "whole", "cut short", "joining", "contradictory", "rotating", "interrupted while rotating"],
)
def test_cluster_ids_come_from_all_files_with_a_ca(
    files: dict[str, str], found: list[str], monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(kubeadm_reset, "read_text", files.get)
    assert kubeadm_reset.cluster_ids() == sorted(IDS[pem] for pem in found)


@pytest.mark.parametrize("ca", [OURS + THEIRS, THEIRS + OURS])
def test_cluster_whose_ca_is_being_replaced_has_two_ids(ca: str, monkeypatch: pytest.MonkeyPatch) -> None:
    """In the second stage, the hosts have the CAs in different orders. One confirmation is valid for all of them."""
    monkeypatch.setattr(kubeadm_reset, "read_text", {pki.CLUSTER_CA.public: ca}.get)
    assert [kubeadm_reset.cluster_ids(wanted) for wanted in IDS.values()] == [[one] for one in IDS.values()]


def test_kubeconfig_without_a_ca_stays_in_a_preview(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """A preview has no confirmed ID. A kubeconfig without a CA in it may belong to any cluster."""
    (tmp_path / ".kube").mkdir()
    (tmp_path / ".kube/config").write_text(
        "clusters:\n- cluster:\n    server: https://192.0.2.20:6443\n  name: other\n"
    )
    monkeypatch.setattr(kubeadm_reset, "read_text", {"/etc/passwd": f"root:x:0:0:root:{tmp_path}:/bin/sh"}.get)
    module = SimpleNamespace(params={"cluster_id": None}, get_bin_path=lambda *_names, **_options: None)
    assert [*kubeadm_reset.Reset(module, None)._kubeconfigs()] == []


class Host:
    """Things that a reset removes. Some need several attempts, and some appear later."""

    def __init__(self, tries: dict[str, int], hidden: dict[str, str] | None = None) -> None:
        self.tries = tries
        self.hidden = hidden or {}

    def changes(self) -> list[Change]:
        return [Change(name, "there", "", lambda name=name: self.remove(name)) for name in self.tries]

    def remove(self, name: str) -> None:
        self.tries[name] = self.tries.get(name, 1) - 1
        if not self.tries[name]:
            del self.tries[name]
            if name in self.hidden:
                self.tries[self.hidden.pop(name)] = 1


def bring_about(host: Host) -> list[str]:
    return [change.subject for change in kubeadm_reset.bring_about(host, host.changes())]  # type: ignore[arg-type]


def test_reset_repeats_until_nothing_remains() -> None:
    assert bring_about(Host({"pods": 2, "link": 1}, hidden={"link": "route"})) == ["pods", "link", "route"]


def test_reset_reports_what_it_cannot_remove() -> None:
    with pytest.raises(ChangeFailed, match=r"found link after 3 attempts, .*LeftoverFiles"):
        bring_about(Host({"pods": 1, "link": 9}))

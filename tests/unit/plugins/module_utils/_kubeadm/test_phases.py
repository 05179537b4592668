# SPDX-License-Identifier: GPL-3.0-or-later
"""Each phase of ``kubeadm join`` runs once, and no unknown phase is skipped."""

from __future__ import annotations

import pytest

from ansible_collections.kubeadm.ha.plugins.module_utils._common import versions
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm import phases as join_phases

PREPARE = [f"control-plane-prepare/{name}" for name in ("download-certs", "certs", "kubeconfig", "control-plane")]
BEGIN = ["preflight", *PREPARE, "check-etcd", "kubelet-start"]
UPDATE, MARK, ETCD = (f"control-plane-join/{name}" for name in ("update-status", "mark-control-plane", "etcd"))
LATER = ["etcd-join", "kubelet-wait-bootstrap"]
# The phases in cmd/join.go of each version, without the one for an alpha feature in 1.31 and 1.32.
PHASES = {
    "1.20.2": [*BEGIN, ETCD, UPDATE, MARK],
    "1.30.0": [*BEGIN, ETCD, UPDATE, MARK, "wait-control-plane"],
    "1.32.0": [*BEGIN, "kubelet-wait-bootstrap", ETCD, MARK, "wait-control-plane"],
    "1.33.0": [*BEGIN, *LATER, ETCD, MARK, "wait-control-plane"],
    "1.35.0": [*BEGIN, *LATER, ETCD, MARK, "wait-control-plane"],
    "1.36.2": [*BEGIN, *LATER, MARK, "wait-control-plane"],
}


def run_phases(phases: list[str], skipped: list[str]) -> list[str]:
    """The phases that run. Skipping a phase also skips the phases below it."""
    known = {*phases, *(name.split("/")[0] for name in phases)}
    assert known >= {*skipped}, "kubeadm: invalid phase name"
    return [name for name in phases if not {name, name.split("/")[0]} & {*skipped}]


@pytest.mark.parametrize("version", PHASES)
def test_each_phase_runs_before_or_after_etcd(version: str) -> None:
    phases, kubeadm = PHASES[version], versions.parse(version)
    before = run_phases(phases, join_phases.skipped_in_first_part(kubeadm, own_member=True))
    after = run_phases(phases, join_phases.skipped_in_second_part(kubeadm))
    assert before == ["preflight", *PREPARE[:3], "kubelet-start"]
    done_by_the_module = {"check-etcd", "etcd-join", ETCD, "control-plane-prepare/control-plane"}
    assert after == [name for name in phases if name not in {*before, *done_by_the_module}]


@pytest.mark.parametrize("version", PHASES)
def test_without_an_etcd_member_the_manifests_come_before_the_kubelet(version: str) -> None:
    """So a node never exists without them, wherever the join is interrupted."""
    first = run_phases(PHASES[version], join_phases.skipped_in_first_part(versions.parse(version), own_member=False))
    assert first == ["preflight", *PREPARE, "kubelet-start"]

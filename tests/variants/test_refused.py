# SPDX-License-Identifier: GPL-3.0-or-later
"""The plan reports problems of all bare hosts at once, before anything changes."""

from __future__ import annotations

from pathlib import Path

import pytest
from kubelab.settings import HOSTS
from support import playbook

pytestmark = pytest.mark.state("empty")


def test_refuses_a_service_subnet_that_overlaps_with_the_hosts_network(
    hosts: None, inventory: Path, keeps_lab: bool
) -> None:
    if keeps_lab:
        pytest.skip("with --keep-lab, the hosts are not bare")
    asked = '{"cluster_network": "none", "cluster_network_manifests": [], "cluster_service_subnet": "10.210.0.0/28"}'
    run = playbook("-e", asked, inventory=inventory, book="playbooks/plan.yml")
    assert run.code != 0
    refused = run.output.partition("Nothing was changed.")[2]
    for name in ("cp1", "cp2", "w1"):
        card = "eth1" if HOSTS[name].behind_nat else "host0"
        assert f"{name}: address 10.210.0.0/24 on {card}: found an overlap with 10.210.0.0/28" in refused

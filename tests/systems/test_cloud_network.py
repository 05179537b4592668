# SPDX-License-Identifier: GPL-3.0-or-later
"""A network that drops packets with foreign addresses breaks the pod network ``bridge``. The run must say so."""

from __future__ import annotations

import pytest
from release import RELEASE
from support import findings, lab, succeed

pytestmark = pytest.mark.state("empty")

MACHINES = ("cp1", "w1")


@pytest.mark.skipif(RELEASE.minor < 30, reason="needs cluster DNS")
def test_run_fails_until_the_filter_is_off(new_lab):
    groups = {"control_plane": MACHINES[:1], "workers": MACHINES[1:]}
    play = new_lab(groups, cluster_control_plane_endpoint="10.210.0.21:6443", cluster_virtual_ip="")
    lab("imitate", "cloud-network", *MACHINES)
    run = play("-e", "cluster_verify_timeout_seconds=45")
    assert run.code != 0
    assert "[PodNetwork]" in run.output
    assert "filters for foreign addresses" in run.output
    assert "PodNetwork" in findings(play(book="playbooks/health.yml"))
    for name in MACHINES:
        lab("heal", name)
    succeed(play())
    assert findings(succeed(play(book="playbooks/health.yml"))) == set()

# SPDX-License-Identifier: GPL-3.0-or-later
"""One changed flag restarts three API servers."""

from __future__ import annotations

import json

import pytest
from kubelab.settings import HOSTS
from outages import outages, overlapping
from support import CONTROL_PLANES, INVENTORY, host, playbook, succeed, variables
from traffic import Writer

pytestmark = pytest.mark.state("stacked")


def flags(name):
    return host(name).check_output("ps -ww -o args= -C kube-apiserver").split()


def test_control_planes_restart_in_turn_while_a_client_writes():
    lifetime = "4h" if "--event-ttl=3h" in flags("cp1") else "3h"  # a kept lab can have it already
    settings = {**variables(INVENTORY)["cluster_configuration"], "apiServer": {"extraArgs": {"event-ttl": lifetime}}}
    servers = {name: f"{HOSTS[name].address}:6443" for name in CONTROL_PLANES}
    with Writer("in-turn", per_second=2) as writer, outages(servers) as down:
        succeed(playbook("--diff", "-e", json.dumps({"cluster_configuration": settings})))
        writer.goes_on(2)
    print(f"down: {down}; longest gap: {writer.longest_gap:.1f} s at {writer.gap_began}")
    for name in CONTROL_PLANES:
        assert f"--event-ttl={lifetime}" in flags(name), name
    assert {one.host for one in down} == {*CONTROL_PLANES}
    assert overlapping(down) == []
    assert writer.lost() == writer.wrong == []

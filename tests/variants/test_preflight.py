# SPDX-License-Identifier: GPL-3.0-or-later
"""/etc/hosts contains the nodes if the inventory enables it."""

from __future__ import annotations

import pytest
from support import api, host
from variant_cluster import HOSTS, VARIANTS

pytestmark = pytest.mark.state(VARIANTS, read_only=True)

BLOCK = "sed -n '/^# BEGIN kubeadm.ha$/,/^# END kubeadm.ha$/p' /etc/hosts"


@pytest.mark.parametrize("name", HOSTS)
def test_block_contains_every_node(cluster: None, name: str) -> None:
    nodes = api().get("/api/v1/nodes")["items"]
    expected = {
        node["metadata"]["name"]: next(
            entry["address"] for entry in node["status"]["addresses"] if entry["type"] == "InternalIP"
        )
        for node in nodes
    }
    lines = host(name).check_output(BLOCK).splitlines()[1:-1]
    assert {line.split()[1]: line.split()[0] for line in lines} == expected

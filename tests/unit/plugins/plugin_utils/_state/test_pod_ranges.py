# SPDX-License-Identifier: GPL-3.0-or-later
"""Which bridges are stale. tests/operations/test_pod_range.py repairs a real one."""

import pytest

from ansible_collections.kubeadm.ha.plugins.plugin_utils._state import pod_ranges
from ansible_collections.kubeadm.ha.plugins.plugin_utils._state.observation import Observation


@pytest.mark.parametrize(
    ("network", "used", "assigned", "is_stale"),
    [
        ("bridge", ["10.244.1.0/24"], "10.244.5.0/24", True),
        ("flannel", ["10.244.1.0/24", "10.244.5.0/32"], "10.244.5.0/24", True),
        ("flannel", ["10.244.5.0/24", "10.244.5.0/32"], "10.244.5.0/24", False),
        ("bridge", ["10.244.5.0/24", "fd00:5::/64"], "fd00:5::/64", False),
        ("bridge", [], "10.244.5.0/24", False),
        ("bridge", ["10.244.1.0/24"], None, False),
        ("calico", ["10.244.1.0/24"], "10.244.5.0/24", False),
    ],
)
def test_bridge_is_compared_with_the_node_object(network, used, assigned, is_stale):
    looks = {"w1": Observation("w1", "", has_run=True, machine={"bridge_subnets": used})}
    assert bool(list(pod_ranges.stale(network, looks, {"w1": {"pod_cidr": assigned}}))) == is_stale

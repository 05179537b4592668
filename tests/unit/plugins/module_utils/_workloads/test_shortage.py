# SPDX-License-Identifier: GPL-3.0-or-later
"""The tree of shortages answers as a comparison with each node would."""

from hypothesis import given
from hypothesis import strategies as st

from ansible_collections.kubeadm.ha.plugins.module_utils._workloads.node_sets import union
from ansible_collections.kubeadm.ha.plugins.module_utils._workloads.shortage import Shortage

NODES = {"w1": 0b001, "w2": 0b010, "w3": 0b100}
CHANGES = st.lists(st.tuples(st.sampled_from(sorted(NODES)), st.integers(-1, 21)))


@given(st.sets(st.integers(0, 20)), CHANGES)
def test_node_lacks_the_amounts_above_what_it_has_left(amounts, changes):
    shortage, left = Shortage(amounts), {}
    for name, free in changes:
        shortage.set_free(name, NODES[name], free)
        left[name] = free
        for amount in amounts:
            assert shortage.lacking(amount) == union(NODES[one] for one in left if left[one] < amount)

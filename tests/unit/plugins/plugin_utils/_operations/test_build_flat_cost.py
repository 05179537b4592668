# SPDX-License-Identifier: GPL-3.0-or-later
"""A run prepares a host again only if what its own roles get has changed."""

from dataclasses import replace

import pytest

from ansible_collections.kubeadm.ha.plugins.plugin_utils._input.wanted import Details
from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations.site import site
from ansible_collections.kubeadm.ha.tests.unit.plugins.helpers.simulated_cluster import SimulatedCluster


def prepared_again(before, after, hosts_entries=()):
    """Return the hosts of one cluster that a run prepares again when the cluster has grown to the other size."""
    details = Details(hosts_entries=frozenset(hosts_entries))
    small, large = SimulatedCluster(*before).converge(), SimulatedCluster(*after).converge()
    record = {"differences": [], "plan": site.make(small.wanted(details=details), small.looks()).given}
    observations = {host: replace(observation, preparation=record) for host, observation in large.looks().items()}
    plan = site.make(large.wanted(details=details), observations)
    assert plan.refusals == []
    return {host for host in small.looks() if not plan.steps[host].prepared}


def test_new_worker_changes_no_other_host():
    assert prepared_again((3, 1), (3, 2)) == set()


def test_new_control_plane_changes_no_worker():
    assert prepared_again((1, 2), (3, 2)) == {"cp1"}


@pytest.mark.parametrize(
    ("with_entries", "expected"), [(["cp1", "w1", "w2"], {"cp1", "w1", "w2"}), (["w1"], {"cp1", "w1"})]
)
def test_hosts_with_entries_in_their_hosts_file_get_the_new_worker(with_entries, expected):
    assert prepared_again((1, 2), (1, 3), with_entries) == expected

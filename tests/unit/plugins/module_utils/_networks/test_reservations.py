# SPDX-License-Identifier: GPL-3.0-or-later
"""Which pods restart for a new address. tests/networks/test_calico_restore.py has real ones."""

import pytest

from ansible_collections.kubeadm.ha.plugins.module_utils._networks import reservations


def pod(reserved, address, *, ready="True", container="first", **spec):
    return {
        "metadata": {"namespace": "shop", "name": "cart", "annotations": {"cni.projectcalico.org/podIPs": reserved}},
        "spec": spec,
        "status": {
            "phase": "Running",
            "podIP": address,
            "conditions": [{"type": "Ready", "status": ready}],
            "containerStatuses": [{"containerID": container}],
        },
    }


@pytest.mark.parametrize(
    ("document", "is_stale"),
    [
        (pod("10.244.0.1/32", "10.244.0.1"), False),
        (pod("10.244.0.11/32", "10.244.0.1"), True),
        (pod("10.244.0.1/32,fd00::1/128", "fd00::1"), False),
        (pod("10.244.0.2/32", "10.244.0.1", ready="False"), True),
        (pod("10.244.0.2/32", "10.244.0.1", restartPolicy="OnFailure"), False),
        (pod("10.244.0.2/32", "192.0.2.1", hostNetwork=True), False),
        (pod("", "10.244.0.1"), False),
    ],
)
def test_address_is_compared_with_the_reservation(document, is_stale):
    assert reservations.stale_pods([document]) == (["shop/cart"] if is_stale else [])


def test_canal_has_no_reservations_in_the_api():
    assert not reservations.are_in_api([{"type": "calico", "ipam": {"type": "host-local"}}, {"type": "portmap"}])


def test_former_status_does_not_end_the_wait_if_the_pod_gets_its_address_again():
    before = pod("10.244.0.1/32", "10.244.0.2")
    assert not reservations.has_restarted(before, pod("10.244.0.2/32", "10.244.0.2"))
    assert not reservations.has_restarted(before, pod("10.244.0.2/32", "10.244.0.2", container="new", ready="False"))
    assert reservations.has_restarted(before, pod("10.244.0.2/32", "10.244.0.2", container="new"))


def test_pod_of_calico_has_not_restarted_until_its_address_is_reserved():
    before = pod("10.244.0.1/32", "10.244.0.2")
    assert not reservations.has_restarted(before, pod("", "10.244.0.2", container="new"))
    assert not reservations.has_restarted(before, pod("10.244.0.3/32", "10.244.0.2", container="new"))


def test_pod_of_host_local_needs_no_reservation():
    assert reservations.has_restarted(pod("", "10.244.0.2"), pod("", "10.244.0.3", container="new"))

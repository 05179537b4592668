# SPDX-License-Identifier: GPL-3.0-or-later
"""Which pods lack a lease of host-local. tests/operations/test_stale_node.py has real ones."""

import pytest

from ansible_collections.kubeadm.ha.plugins.module_utils._networks import leases

OWNERS = {"10.244.2.3": "c65f"}


def pod(name, address, ready="True", **spec):
    status = {"phase": "Running", "podIP": address, "conditions": [{"type": "Ready", "status": ready}]}
    return {"metadata": {"namespace": "shop", "name": name}, "spec": spec, "status": status}


@pytest.mark.parametrize(
    ("pods", "stale"),
    [
        ([pod("cart", "10.244.2.3")], []),
        ([pod("cart", "10.244.2.3"), pod("web", "10.244.2.4")], ["shop/web"]),
        ([pod("cart", "10.244.2.3"), pod("web", "10.244.2.3")], ["shop/cart", "shop/web"]),
        ([pod("web", "10.244.2.4", ready="False")], []),
        ([pod("job", "10.244.2.4", restartPolicy="Never")], []),
        ([pod("agent", "192.0.2.21", hostNetwork=True), pod("proxy", "192.0.2.21", hostNetwork=True)], []),
    ],
)
def test_stale_pods(pods, stale):
    assert leases.stale_pods(pods, OWNERS) == stale


def test_files_of_the_plugin(tmp_path):
    network = tmp_path / "bridge"
    network.mkdir()
    for name, content in (("10.244.2.3", b"c65f\r\neth0"), ("lock", b""), ("last_reserved_ip.0", b"10.244.2.3")):
        (network / name).write_bytes(content)
    plugins = [{"type": "bridge", "ipam": {"type": "host-local", "dataDir": str(tmp_path)}}, {"type": "portmap"}]
    assert leases.read(leases.folder_of(plugins)) == OWNERS


def test_calico_has_no_leases_on_the_node():
    assert leases.folder_of([{"type": "calico", "ipam": {"type": "calico-ipam"}}]) == ""

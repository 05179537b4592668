# SPDX-License-Identifier: GPL-3.0-or-later
"""The variables of a role cannot read the descriptions of the pod networks, so this file compares them."""

from fnmatch import fnmatchcase
from pathlib import Path

import pytest
import yaml

from ansible_collections.kubeadm.ha.plugins.module_utils._networks import descriptions

PREFLIGHT = Path(__file__).resolve().parents[5] / "roles/preflight/vars/main.yml"
UNMANAGED = yaml.safe_load(PREFLIGHT.read_text())["__preflight_interfaces"]


@pytest.mark.parametrize("network", [descriptions.CALICO, descriptions.FLANNEL], ids=lambda network: network.name)
def test_network_manager_leaves_each_interface_of_the_network_alone(network):
    for interface in network.interfaces:
        assert any(fnmatchcase(interface, pattern) for pattern in UNMANAGED[network.name]), interface

# SPDX-License-Identifier: GPL-3.0-or-later
from __future__ import annotations

import json

import pytest
from ansible.parsing.dataloader import DataLoader
from ansible.template import Templar

from ansible_collections.kubeadm.ha.plugins.lookup.host_settings import LookupModule

VARIABLES = {
    "cluster_kubernetes_version": "1.36.2",
    "cluster_network": "bridge",
    "cluster_kubelet_configuration": {"maxPods": 200},
    "cluster_configuration": {"apiServer": {}},
    "cluster_load_balancer_port": 6443,
    "cluster_virtual_ip_interface": "eth1",
    "cluster_etcd_data_dir": "/srv/etcd",
    "preflight_swap": False,
    "unrelated": 1,
}


def settings_of(groups: list[str]) -> set[str]:
    """The names of the settings for a host in these groups."""
    variables = {**VARIABLES, "group_names": groups}
    lookup = LookupModule(loader=DataLoader(), templar=Templar(DataLoader(), variables=variables))
    lookup._load_name = "host_settings"  # Ansible's loader sets it
    [settings] = lookup.run(["digest"], variables)
    return {*json.loads(settings)} - {"version of kubeadm.ha"}


@pytest.mark.parametrize(
    ("groups", "expected"),
    [
        (["workers"], {"cluster_kubernetes_version", "cluster_network", "preflight_swap"}),
        (["load_balancers", "others"], {"cluster_load_balancer_port", "cluster_virtual_ip_interface"}),
        (["others"], set()),
    ],
)
def test_settings_are_those_that_the_roles_of_the_host_read(groups: list[str], expected: set[str]) -> None:
    assert settings_of(groups) == expected


def test_etcd_hosts_also_have_the_settings_of_etcd() -> None:
    assert {"cluster_etcd_data_dir", "cluster_kubelet_configuration"} <= settings_of(["etcd"])

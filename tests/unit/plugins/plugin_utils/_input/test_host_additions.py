# SPDX-License-Identifier: GPL-3.0-or-later
"""What users may add to their hosts."""

import pytest

from ansible_collections.kubeadm.ha.plugins.plugin_utils._input import host_additions


@pytest.mark.parametrize(
    ("values", "is_refused"),
    [
        ({"cluster_sysctls": {"vm.max_map_count": 262144, "kernel.panic": "10"}}, False),
        ({"cluster_sysctls": {"bad key": 1}}, True),
        ({"cluster_sysctls": {"net.core.somaxconn": "1\nkernel.panic = 1"}}, True),
        ({"cluster_sysctls": {"net.core.somaxconn": True}}, True),
        ({"cluster_sysctls": {"net.ipv4.ip_forward": 0}}, True),
        ({"cluster_sysctls": {"net/ipv4/ip_forward": "0"}}, True),
        ({"cluster_sysctls": {"vm.overcommit_memory": 2}}, True),
        ({"cluster_sysctls": {"net.ipv6.conf.all.disable_ipv6": 1}}, False),
        ({"cluster_sysctls": {"net.ipv6.conf.all.disable_ipv6": 1}, "cluster_pod_subnet": "fd00::/56"}, True),
        ({"cluster_host_packages": ["libstdc++6", "kubectx"], "cluster_host_services": ["wg-quick@wg0"]}, False),
        ({"cluster_host_packages": ["containerd-"]}, True),  # apt would remove it
        ({"cluster_host_packages": ["kubelet"]}, True),
        ({"cluster_host_packages": ["open-iscsi nfs-common"]}, True),
        ({"cluster_host_services": ["firewalld.service"]}, True),
        ({"cluster_kernel_modules": ["--remove"]}, True),
        ({"cluster_host_services": [{"name": "iscsid"}]}, True),
    ],
)
def test_value_that_would_do_harm_is_refused(values, is_refused):
    assert bool(list(host_additions.check("w1", values))) == is_refused


def test_replaced_defaults_get_a_warning():
    replaced = {"w1": {"fs.inotify.max_user_watches": 1}, "w2": {"net.ipv4.ip_forward": 1}}
    assert [problem.host for problem in host_additions.without_forwarding(replaced)] == ["w1"]

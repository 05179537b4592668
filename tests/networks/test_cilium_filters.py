# SPDX-License-Identifier: GPL-3.0-or-later
"""A reset of Cilium with filters of tc, as it runs before Linux 6.6. They also see the packets of SSH."""

import pytest
from kubelab import stack
from support import INVENTORY, KUBECONFIG, cluster_id, host, playbook, succeed, two_nodes, variables

MAPS = "/sys/fs/bpf/tc/globals"
FILTERS = "tc filter show dev host0 ingress; tc filter show dev host0 egress"

pytestmark = [
    pytest.mark.state("empty", older=True),
    pytest.mark.skipif(stack.NO_KUBE_PROXY not in stack.chosen(), reason="needs STACK=cilium+no-kube-proxy"),
]


def test_reset_removes_only_what_is_ciliums_and_the_plan_finds_a_leftover(boot, tmp_path):
    boot("cp1", "w1")
    (chart,) = variables(INVENTORY)["cluster_charts"]
    charts = [{**chart, "values": {"bpf": {"enableTCX": False}}}]
    inventory = two_nodes(tmp_path, "cp1", "w1", cluster_charts=charts, cluster_kubeconfig_path=str(KUBECONFIG))
    succeed(playbook(inventory=inventory))
    worker = host("w1")
    worker.check_output("tc filter add dev host0 egress pref 9 bpf bytecode '1,6 0 0 0,'")
    worker.check_output(f"ln {MAPS}/cilium_lxc {MAPS}/of_another_program")
    assert "cil_from_netdev" in worker.check_output(FILTERS)

    succeed(playbook("-e", f"reset_confirm={cluster_id()}", inventory=inventory, book="playbooks/reset.yml"))
    filters = worker.check_output(FILTERS)
    assert "cil_" not in filters and "bytecode" in filters
    assert worker.check_output(f"ls {MAPS}") == "of_another_program"

    worker.check_output(f"mv {MAPS}/of_another_program {MAPS}/cilium_lxc")
    plan = succeed(playbook(inventory=inventory, book="playbooks/plan.yml"))
    assert "Warning: w1: /sys/fs/bpf: found BPF objects of a former Cilium" in plan.output

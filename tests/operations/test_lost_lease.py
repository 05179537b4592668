# SPDX-License-Identifier: GPL-3.0-or-later
"""site.yml restarts no control plane after another run has taken its lease."""

import json

import pytest
import yaml
from support import INVENTORY, ROOT, host, playbook, variables

pytestmark = pytest.mark.state("stacked")
LEASE = "/var/lib/kubeadm.ha.lease"
# Under the lock that each renewal takes. The next renewal comes within five seconds.
TAKE_THE_LEASE = {
    "hosts": "cp1",
    "gather_facts": False,
    "tasks": [
        {
            "shell": f"""flock /var/lib sed -i 's/"id": "[^"]*"/"id": "another"/' {LEASE} && sleep 12""",
            "changed_when": False,
        }
    ],
}


def test_run_that_has_lost_its_lease_restarts_nothing(tmp_path):
    plan, *phases = yaml.safe_load((ROOT / "playbooks/site.yml").read_text())
    for play in (plan, *phases):
        play["ansible.builtin.import_playbook"] = str(ROOT / "playbooks" / play["ansible.builtin.import_playbook"])
    book = tmp_path / "site.yml"
    book.write_text(yaml.safe_dump([plan, TAKE_THE_LEASE, *phases]))
    settings = {**variables(INVENTORY)["cluster_configuration"], "scheduler": {"extraArgs": {"v": "3"}}}
    manifest = host("cp1").file("/etc/kubernetes/manifests/kube-scheduler.yaml")
    before = manifest.content_string
    try:
        run = playbook("-e", json.dumps({"cluster_configuration": settings}), book=str(book), searched=False)
    finally:
        host("cp1").check_output(f"rm -f {LEASE}")
    assert any(step["subject"] == "cp1" and "restart the pods" in step["action"] for step in run.result["steps"])
    assert run.code != 0
    assert "This run has lost the lease" in run.output
    assert manifest.content_string == before

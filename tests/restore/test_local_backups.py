# SPDX-License-Identifier: GPL-3.0-or-later
"""The backups of a cluster without any variable, with the module local_backup. The tests build on each other."""

import re

import pytest
from restores import DEFAULT, Cluster
from support import CONTROL_PLANES, ROOT, findings, host, lab, playbook, succeed

pytestmark = pytest.mark.state("stacked")

LOCAL, KEY = "/var/backups/kubeadm.ha-local", "/etc/kubeadm-ha-backup.key"
HAND_OVER = f"""
- hosts: cp1
  gather_facts: false
  tasks:
    - import_tasks: {ROOT}/playbooks/_remove_node/tasks/hand_over.yml
      vars:
        __removal: {{heir: cp3, api_host: cp3, role: control plane, files_for_heir: []}}
"""


@pytest.fixture(scope="module")
def cluster(tmp_path_factory):
    return Cluster(tmp_path_factory.mktemp("local"), DEFAULT)


def backups(name):
    return sorted(host(name).check_output(f"find {LOCAL} -type f").split())


def test_each_control_plane_has_a_timer_and_a_backup_that_only_root_reads(cluster):
    for name in CONTROL_PLANES:
        node = host(name)
        assert "kubeadm-ha-backup.timer" in node.check_output("systemctl list-timers --no-legend")
        assert backups(name)
        assert node.check_output(f"find {LOCAL} {KEY} -perm /077 -o ! -user root") == ""
        assert node.run(f"grep -rqa 'PRIVATE KEY' {LOCAL}").rc == 1
    assert "[BackupLocal]" in succeed(cluster.run("health")).output
    again = succeed(cluster.run("site"))
    assert again.changes == set()
    assert "timer |" not in str(again.tasks)


def test_backup_moves_to_a_host_with_another_key(cluster, tmp_path):
    cluster.write("before")
    host("cp1").check_output("kubeadm-ha-backup")
    cluster.write("later")
    (tmp_path / "move.yml").write_text(HAND_OVER)
    succeed(playbook(inventory=cluster.inventory(), book=str(tmp_path / "move.yml")))
    assert backups("cp3")[-1] == backups("cp1")[-1]
    assert "can be restored" in succeed(cluster.run("rehearse_restore", rehearse_restore_snapshot="latest")).output


def test_last_control_plane_restores_the_cluster_without_a_key_and_secrets_can_be_read(cluster):
    assert host("cp3").run("grep -rqa 'of before' /var/lib/etcd").rc == 1, "Secrets are encrypted"
    kept = backups("cp3")
    lab("reinstall", "cp1", "cp2")
    host("cp3").check_output("rm -r /etc/kubernetes/kubeadm.ha/encryption /etc/kubernetes/pki/sa.key")
    run = cluster.restore(recover_snapshot="latest")
    assert re.search(rf"local backup {kept[-1]} on cp3", run.output)
    assert f"The cluster has the data of {kept[-1]}" in " ".join(run.output.split())
    assert (cluster.has("before"), cluster.has("later")) == (True, False)
    assert {*kept} < {*backups("cp3")}
    assert findings(succeed(cluster.run("health"))) == set()
    assert succeed(cluster.run("site")).changes == set()

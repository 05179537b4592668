# SPDX-License-Identifier: GPL-3.0-or-later
"""A new cluster is protected without any variable, and a missing variable ends no protection."""

import pytest
from restores import Cluster
from support import host, lab, playbook, succeed

pytestmark = pytest.mark.state("empty")

KUBECTL = "kubectl --kubeconfig /etc/kubernetes/admin.conf"
OIDC = {"issuer": "https://login.invalid", "client_id": "kubernetes"}


@pytest.fixture(scope="module")
def cluster(lab_of_the_file, tmp_path_factory):
    lab("up", "cp1", "cp3")
    cluster = Cluster(tmp_path_factory.mktemp("cluster"), {"control_plane": ["cp1"]})
    cluster.variables["cluster_control_plane_schedulable"] = True
    succeed(cluster.run("site"))
    cluster.write("first")
    return cluster


def test_etcd_has_no_secret_as_plain_text_and_a_timer_renews_certificates(cluster):
    assert host("cp1").run("grep -rqa /secrets/default/first /var/lib/etcd").rc == 0
    assert host("cp1").run("grep -rqa 'of first' /var/lib/etcd").rc == 1
    assert host("cp1").service("kubeadm-ha-certificates.timer").is_running


def test_missing_variables_end_nothing_also_when_the_api_server_changes(cluster):
    given = {"cluster_pod_security": "restricted", "cluster_audit_log": True, "cluster_oidc": OIDC}
    succeed(cluster.run("site", **given, cluster_certificate_renewal="Sun 04:00"))
    files = "cat /etc/kubernetes/kubeadm.ha/*.yaml /etc/systemd/system/kubeadm-ha-certificates.timer"
    before = host("cp1").check_output(files)
    assert succeed(cluster.run("site")).changes == set()
    succeed(cluster.run("site", cluster_audit_log=False))
    flags = host("cp1").check_output("pgrep --list-full kube-apiserver")
    assert ["--audit" in flags, "--admission-control" in flags, "--authentication" in flags] == [False, True, True]
    assert host("cp1").check_output(files) == before


def test_control_plane_that_the_roles_join_reads_the_secrets(cluster):
    cluster.groups["control_plane"].append("cp3")
    succeed(playbook(inventory=cluster.inventory(), book="tests/security/join_by_roles.yml"))
    secret = f"{KUBECTL} --server https://10.210.0.23:6443 get secret first --output name"
    assert host("cp3").check_output(secret) == "secret/first"

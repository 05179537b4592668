# SPDX-License-Identifier: GPL-3.0-or-later
"""A cluster with etcd on its own hosts loses all of them, or all control planes."""

import pytest
from restore_states import ETCD, ETCD_HOSTS, with_etcd_hosts
from support import host, lab, succeed

pytestmark = pytest.mark.state(ETCD_HOSTS)

SMALL = {"SingleEndpoint"}
CA = "cat /etc/kubernetes/pki/etcd/ca.crt"


@pytest.fixture(scope="module")
def external(tmp_path_factory):
    return with_etcd_hosts(tmp_path_factory.mktemp("external"))


def test_all_etcd_hosts_are_lost_after_a_rotation_of_the_key(external):
    containers = external.start_application("w8")
    given, before = external.snapshot(), (host("etcd1").check_output(CA), containers())
    succeed(external.run("encryption", encryption_action="rotate"))
    host("w7").check_output("rm /etc/kubernetes/kubeadm.ha/encryption/retired.yaml")  # now only the snapshot has it
    lab("reinstall", *ETCD)
    command = external.confirmed(**given)
    assert external.run("recover", env={"KUBEADM_HA_KILL": "Build the first control plane"}, **command).code < 0
    succeed(external.run("recover", **command))
    external.expect_working(warnings=SMALL)
    assert (host("etcd3").check_output(CA), containers()) == before


def test_all_control_planes_are_lost(external):
    given = external.snapshot()
    lab("reinstall", "w7")
    external.restore(**given)
    external.expect_working(warnings=SMALL)


def test_quorum_is_lost_together_with_the_key_of_etcds_ca(external):
    external.snapshot()
    lab("reinstall", "etcd1", "etcd2")
    assert "The restore creates a new one" in external.restore().output
    external.expect_working(later=True, warnings=SMALL)

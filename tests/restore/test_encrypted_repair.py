# SPDX-License-Identifier: GPL-3.0-or-later
"""With a public key in the inventory, a repair keeps only encrypted copies of etcd (module etcd_former_data)."""

import re

import pytest
from restores import Cluster
from support import host, succeed

pytestmark = pytest.mark.state("empty")


def readable_copies(name):
    places = "/var/lib/etcd-* /var/lib/etcd/before-* /var/backups"
    return host(name).run(f"grep -rlsa /registry/namespaces/ {places}").stdout.split()


@pytest.fixture(scope="module")
def cluster(tmp_path_factory):
    cluster = Cluster(tmp_path_factory.mktemp("cluster"), {"control_plane": ["cp1"]}).empty()
    cluster.variables["snapshot_public_key"] = cluster.owner.public
    succeed(cluster.run("site"))
    return cluster


@pytest.fixture(scope="module")
def saved(cluster):
    """The path of the state before a restore."""
    run = cluster.restore(**cluster.snapshot())
    assert not cluster.has("later")
    return re.search(r"The state before the repair is in\s+(\S+)", run.output)[1]


def test_restore_keeps_only_encrypted_copies(saved):
    assert readable_copies("cp1") == []
    former = host("cp1").check_output("find /var/lib/etcd* -name '*before-*'")
    for path in (saved, former):
        assert host("cp1").check_output(f"head -n 1 {path}") == "age-encryption.org/v1"


def test_encrypted_copy_leads_back(cluster, saved):
    cluster.restore(recover_snapshot=saved, recover_private_key=str(cluster.owner.private))
    assert cluster.has("later")
    assert readable_copies("cp1") == []

# SPDX-License-Identifier: GPL-3.0-or-later
"""The data fill etcd's quota. The printed advice, a higher quota, leads back to a healthy cluster."""

import pytest
from release import RELEASE
from restores import Cluster
from support import lab, succeed

from ansible_collections.kubeadm.ha.plugins.module_utils._common.https_json import RequestFailed

pytestmark = pytest.mark.state("empty")

STACKED = {"control_plane": ["w3", "w4", "w5"]}
ETCD_HOSTS = {"control_plane": ["cp1"], "etcd": ["etcd1", "etcd2", "etcd3"]}


def set_quota(cluster, mebibytes):
    flags = {"quota-backend-bytes": str(mebibytes << 20)}
    if "etcd" in cluster.groups:
        cluster.variables |= {
            "cluster_etcd_topology": "external",
            "cluster_etcd_local": RELEASE.etcd,
            "cluster_etcd_extra_args": flags,
        }
    else:
        cluster.variables["cluster_configuration"] = {"etcd": {"local": {**RELEASE.etcd, "extraArgs": flags}}}


def fill_and_raise(cluster):
    document = {"metadata": {"generateName": "ballast-"}, "data": {"text": "x" * 500_000}}
    with pytest.raises(RequestFailed, match="space exceeded"):
        for _number in range(100):
            cluster.api.create("/api/v1/namespaces/default/configmaps", document)
    set_quota(cluster, 256)
    assert "[EtcdAlarm]" in succeed(cluster.run("site")).output
    cluster.write("later")
    cluster.expect_new_pods()
    assert succeed(cluster.run("site")).changes == set()


@pytest.fixture(params=[STACKED, ETCD_HOSTS], ids=["stacked", "etcd hosts"])
def cluster(request, tmp_path):
    made = Cluster(tmp_path, request.param).empty()
    yield made
    lab("power-off", *made.hosts)  # an idle cluster would take the processors from the other one


def test_higher_quota_ends_the_alarm(cluster):
    set_quota(cluster, 16)
    succeed(cluster.run("site"))
    fill_and_raise(cluster)

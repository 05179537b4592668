# SPDX-License-Identifier: GPL-3.0-or-later
"""A cluster with one control plane goes back to before all kinds of changes. Then a drill restores it elsewhere."""

import dataclasses
import json

import pytest
import sites
from charts import kubectl, sample
from kubelab.settings import HOSTS
from restore_states import TOKEN_FILE, with_token_file
from restores import SECRETS, Cluster
from support import eventually, host, lab, succeed

from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes.client import KubeApi
from ansible_collections.kubeadm.ha.plugins.module_utils._pki import files as pki
from ansible_collections.kubeadm.ha.plugins.module_utils._pki import x509

pytestmark = pytest.mark.state(TOKEN_FILE)


# The report names the missing redundancy of such a small cluster.
SMALL = {"EtcdVoters", "SingleEndpoint", "EtcdMemberCount"}
PROXIES = {"cluster_load_balancer": "local", "cluster_control_plane_endpoint": ""}


@pytest.fixture(scope="module")
def small(tmp_path_factory):
    return with_token_file(tmp_path_factory.mktemp("small"))


def test_goes_back_to_before_all_kinds_of_changes(small):
    small.start_application("w4")
    given = small.snapshot()
    former = pki.cluster_id(x509.parse(small.kubeconfig.ca).public_key_hash)
    succeed(small.run("encryption", encryption_action="rotate"))
    for _stage in range(3):
        succeed(small.run("certificates", certificates_rotate_ca=former))
    lab("up", "w5")
    small.groups["workers"] = ["w4", "w5"]
    small.variables |= {"cluster_security_profile": "hardened", "cluster_charts": [sample()]}
    succeed(small.run("site"))
    succeed(small.run("remove_node", remove_node_name="w4"))
    lab("power-off", "w4")
    small.groups["workers"] = ["w5"]
    small.start_application("w5")  # its bridge now has a subnet that the snapshot does not give it
    small.variables |= PROXIES
    succeed(small.run("site", cluster_endpoint_confirm="127.0.0.1:7445"))
    present, keys = small.kubeconfig.ca, "grep -o 'name: key.*' /etc/kubernetes/kubeadm.ha/encryption/config.yaml"
    key = host("w3").check_output(keys)

    run = small.restore(**given)

    for difference in (f"CA: {former} →", "endpoint: 10.210.0.33:6443 →", "nodes that leave: w4", "new nodes: w5"):
        assert difference in run.output
    published = small.api.get("/api/v1/namespaces/kube-system/configmaps/extension-apiserver-authentication")
    assert published["data"]["client-ca-file"] == small.kubeconfig.ca == present
    assert host("w3").check_output(keys) == key
    assert kubectl("w3", "get deployments --namespace demo --output name")
    small.expect_working(warnings=SMALL)


def test_drill_on_other_machines_from_a_bundle_never_contacts_the_former_ones(small, tmp_path):
    small.variables |= {"cluster_security_profile": "hardened"}
    token = small.api.create("/api/v1/namespaces/default/serviceaccounts/default/token", {"spec": {}})["status"][
        "token"
    ]
    given = small.snapshot()
    own = {"cluster_kubeconfig_path": str(tmp_path / "admin"), "cluster_bundle": str(tmp_path / "bundle")}
    drill = Cluster(
        tmp_path, {"control_plane": ["etcd4"], "workers": ["w6"]}, **small.variables | PROXIES | own
    ).empty()
    succeed(drill.run("bundle", bundle_systems=["debian-12"], **sites.registry()))
    lab("imitate", "no-images", *drill.hosts)
    lab("imitate", "air-gap", *drill.hosts)
    for name in small.nodes:
        for new in drill.hosts:  # a rule without a target only counts
            host(name).check_output(f"iptables -t raw -A PREROUTING -s {HOSTS[new].address}")

    drill.restore(**given)

    drill.expect_working(warnings=SMALL)
    assert KubeApi(dataclasses.replace(small.kubeconfig, server=drill.kubeconfig.server)).get(f"{SECRETS}/before")
    for one in (token, "by-hand"):
        review = drill.api.create("/apis/authentication.k8s.io/v1/tokenreviews", {"spec": {"token": one}})
        assert review["status"].get("authenticated"), json.dumps(review["status"])
    for name in small.nodes:
        rules = host(name).check_output("iptables-save -c -t raw").splitlines()
        assert [rule.split()[0] for rule in rules if "-A PREROUTING" in rule] == ["[0:0]"] * 2
    eventually(lambda: small.has("later"), "the former cluster is as it was")

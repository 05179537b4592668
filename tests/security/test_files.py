# SPDX-License-Identifier: GPL-3.0-or-later
"""cluster_control_plane_files in a running cluster, and the files that a replaced control plane gets."""

from __future__ import annotations

import secrets

import pytest
from hardened import MANIFEST, expect_benchmark, expect_one_key, expect_readable, flags, own_server, plant
from support import CANARY, CONTROL_PLANES, beside_the_lab, eventually, findings, host, lab, node_is_ready, succeed

from ansible_collections.kubeadm.ha.plugins.module_utils._common.https_json import JsonClient, unverified_context

pytestmark = pytest.mark.state("hardened")

TOKENS, BY_HAND = "/etc/kubernetes/files/tokens.csv", "/etc/kubernetes/by-hand"


def with_tokens(hardened, content, **flags_and_volumes):
    server = {"extraArgs": {"token-auth-file": TOKENS, **flags_and_volumes.pop("flags", {})}, **flags_and_volumes}
    files = [{"path": TOKENS, "content": content}]
    return hardened.having(
        cluster_control_plane_files=files, **beside_the_lab(cluster_configuration={"apiServer": server})
    )


def new_token():
    token = secrets.token_hex(16)
    CANARY.known.secret("token in a file of the inventory", token.encode())
    return token


def expect_login(token):
    for name in CONTROL_PLANES:
        assert JsonClient(own_server(name).server, unverified_context(), 10, token=token).request("GET", "/version")


def test_plan_refuses_a_flag_whose_file_would_be_missing(hardened):
    volume = {"name": "files", "hostPath": "/etc/kubernetes/files", "mountPath": "/files"}
    server = {"extraArgs": {"token-auth-file": "/files/a", "oidc-ca-file": "/other/b"}, "extraVolumes": [volume]}
    run = hardened.run(cluster_configuration={"apiServer": server}, cluster_limit_anonymous_access=False)
    assert (run.code, run.changes) == (2, set())
    assert "--token-auth-file: found no file /etc/kubernetes/files/a" in run.failures[0]
    assert "--oidc-ca-file: found no volume with /other/b" in run.failures[0]


@pytest.fixture(scope="module")
def token(hardened):
    """A flag for a file of the inventory, and one for a file that a person has put on each control plane."""
    token = new_token()
    for name in CONTROL_PLANES:
        host(name).check_output(f"mkdir -p {BY_HAND} && cp /etc/kubernetes/pki/ca.crt {BY_HAND}/kubelets.crt")
    succeed(both(hardened, f"{token},robot,1\n").run())
    expect_login(token)
    return token


def both(hardened, content):
    volume = {"name": "by-hand", "hostPath": BY_HAND, "mountPath": "/by-hand", "readOnly": True}
    return with_tokens(
        hardened, content, flags={"kubelet-certificate-authority": "/by-hand/kubelets.crt"}, extraVolumes=[volume]
    )


def test_file_with_which_the_pod_does_not_start_is_rolled_back(hardened, token):
    before = {name: host(name).file(MANIFEST).content for name in CONTROL_PLANES}
    run = both(hardened, f"{new_token()}\n").run()
    (failure,) = run.failures
    assert "cp1: kube-apiserver: found an unhealthy pod with its changed settings" in failure
    assert "healthy again" in failure
    assert {name: host(name).file(MANIFEST).content for name in CONTROL_PLANES} == before
    assert {host(name).file(TOKENS).mode for name in CONTROL_PLANES} == {0o600}
    expect_login(token)


def test_replaced_control_plane_gets_all_files_and_a_file_changed_by_hand_is_restored(hardened, token):
    wanted, planted = both(hardened, f"{token},robot,1\n"), plant(5)
    lab("reinstall", "cp1")
    host("cp2").check_output(f"echo other,other,2 >{TOKENS}")
    eventually(lambda: not node_is_ready("cp1"), "cp1 is not Ready")
    succeed(wanted.run("recover", recover_apply=True))
    assert host("cp1").file(f"{BY_HAND}/kubelets.crt").content == host("cp3").file(f"{BY_HAND}/kubelets.crt").content
    expect_login(token)
    expect_readable(planted)
    expect_one_key()
    assert findings(succeed(wanted.run("health"))) == set()


def test_flag_goes_with_its_file(hardened, token):
    succeed(hardened.run())
    assert all("token-auth-file" not in flags(name) for name in CONTROL_PLANES)
    expect_benchmark("cp1", "w2")

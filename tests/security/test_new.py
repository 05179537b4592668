# SPDX-License-Identifier: GPL-3.0-or-later
"""A new cluster has the profile from its first start. It keeps it through a rotation, an upgrade and a new CA.

In a lab with two versions, it begins with the older one. Before 1.34, API servers restart for new keys.
"""

from __future__ import annotations

import re
import secrets

import pytest
from hardened import (
    KEYS,
    SECRETS,
    Settings,
    b64,
    expect_benchmark,
    expect_one_key,
    expect_readable,
    keys_in_etcd,
    own_server,
    plant,
)
from release import newest, older_release, upgrade_target
from support import api, cluster_id, eventually, findings, host, rewritten, succeed
from traffic import Writer

from ansible_collections.kubeadm.ha.plugins.module_utils._common.https_json import RequestFailed

pytestmark = pytest.mark.state("empty", older=True)

OWN = "/etc/kubernetes/files/encryption.yaml"


def with_flag(section, flag, value):
    """The lab's configuration names its image of etcd."""
    return {"etcd": {"local": older_release().etcd}, section: {"extraArgs": {flag: value}}}


@pytest.fixture(scope="module")
def new(boot, tmp_path_factory):
    boot()
    folder = tmp_path_factory.mktemp("new")
    inventory = rewritten(folder, lambda everything: everything["children"]["workers"]["hosts"].pop("w2"))
    scheduler = {"apiVersion": "kubescheduler.config.k8s.io/v1", "kind": "KubeSchedulerConfiguration"}
    scheduler["clientConnection"] = {"kubeconfig": "/etc/kubernetes/scheduler.conf"}
    variables = {
        "cluster_security_profile": "hardened",
        "cluster_encryption": "aescbc",
        "cluster_control_plane_files": [
            {"path": "/etc/scheduler/a.yaml", "content": scheduler, "pods": ["kube-scheduler"]}
        ],
        "cluster_configuration": with_flag("scheduler", "config", "/etc/scheduler/a.yaml"),
    }
    made = Settings(folder, variables, inventory)
    succeed(made.run("site", "--check"))
    succeed(made.run())
    return made


def test_no_secret_was_ever_stored_as_plain_text(new):
    planted = plant(3)
    assert expect_one_key().startswith("key1-")
    assert host("cp2").run(f"grep -rqe token-secret -e {min(planted.values())} /var/lib/etcd").rc == 1
    expect_benchmark("cp3", "w1")
    assert succeed(new.run()).changes == set()


def test_changes_by_hand_are_reported_and_repaired(new):
    host("cp1").check_output(f"chmod 644 {KEYS} && systemctl disable kubelet-approver")
    host("cp2").check_output("rm /opt/kubeadm-ha/kubelet_approver.py")
    api().request("DELETE", "/api/v1/namespaces/kube-system/configmaps/kubeadm-ha-kubelets")
    report = new.run("health").output
    for found in ("0644", "disabled", "no /opt/kubeadm-ha/kubelet_approver.py", "nothing for cp1"):
        assert f"found {found}" in report
    succeed(new.run())
    assert findings(succeed(new.run("health"))) == set()


def cannot_decrypt(name, secret):
    """Whether the API server of this control plane answers with an error of its own, and not with one of etcd."""
    try:
        own_server(name).get(f"{SECRETS}/{secret}")
    except RequestFailed as error:
        return error.status == 500 and not re.search("etcdserver|context|rpc error", str(error))
    return False


def test_other_value_of_a_key_is_reported_and_stops_a_rotation(new):
    (secret,) = plant(1)
    # The search for secrets looks for both values. So the new one is as random as the old one, and in no command.
    swap_halves = r"s|secret: (.{21})(.{21})|secret: \2\1|"
    cp3, copy = host("cp3"), "/etc/kubernetes/keys-before"
    cp3.check_output(f"cp -a {KEYS} {copy} && sed -i -E '{swap_halves}' {KEYS}")
    try:
        assert "[EncryptionKeyLost]" in new.run("encryption", encryption_action="rotate").failures[0]
        eventually(lambda: cannot_decrypt("cp3", secret), "cp3 loads it, and cannot read a Secret")
        assert "cp3: Secret " in new.run("health").output
    finally:
        cp3.check_output(f"cat {copy} >{KEYS} && rm {copy}")
    succeed(new.run("encryption", encryption_action="rewrite"))
    assert findings(succeed(new.run("health"))) == set()


def test_rotates_while_a_client_writes(new):
    with Writer("restarts", per_second=3, kind="secrets") as writer:
        succeed(new.run("encryption", encryption_action="rotate"))
    print(f"longest gap: {writer.longest_gap:.1f} s, of {len(writer.written)} writes")
    assert (writer.lost(), writer.wrong, writer.undecrypted) == ([], [], [])
    assert writer.longest_gap < 5, writer.gap_began
    assert expect_one_key().startswith("key2-")


def test_upgrade_keeps_the_profile(new):
    planted, upgraded = plant(3), new.having(cluster_kubernetes_version=upgrade_target())
    succeed(upgraded.run("upgrade"))
    expect_benchmark("cp1", "w1")
    expect_readable(planted)
    assert succeed(upgraded.run()).changes == set()


def test_new_ca_also_signs_the_kubelets_certificates(new):
    upgraded, former = new.having(cluster_kubernetes_version=newest()), cluster_id()
    for _stage in range(3):
        succeed(upgraded.run("certificates", certificates_rotate_ca=former))
        expect_benchmark("cp1", "w1")
    assert cluster_id() != former
    assert findings(succeed(upgraded.run("health"))) == set()


def test_reset_leaves_no_key_and_no_service(new):
    succeed(new.having(cluster_kubernetes_version=newest()).run("reset", reset_confirm=cluster_id()))
    assert not host("cp1").file("/etc/kubernetes/kubeadm.ha").exists
    assert "kubelet-approver" not in host("cp1").check_output("systemctl list-units --all; systemctl list-unit-files")


def with_own_keys(settings, **keys):
    listed = [{"name": name, "secret": secret} for name, secret in keys.items()]
    resources = [{"resources": ["secrets"], "providers": [{"aesgcm": {"keys": listed}}]}]
    content = {"apiVersion": "apiserver.config.k8s.io/v1", "kind": "EncryptionConfiguration", "resources": resources}
    return settings.having(
        cluster_control_plane_files=[{"path": OWN, "content": content}],
        cluster_configuration=with_flag("apiServer", "encryption-provider-config", OWN),
    )


def test_own_configuration_works_with_the_profile_and_its_key_can_change(new, tmp_path):
    def only_cp1(everything):
        groups = everything["children"]
        groups["control_plane"]["hosts"] = {"cp1": groups["control_plane"]["hosts"]["cp1"]}
        del groups["workers"]

    variables = {"cluster_kubernetes_version": newest(), "cluster_security_profile": "hardened"}
    small = Settings(tmp_path, variables | {"cluster_control_plane_schedulable": True}, rewritten(tmp_path, only_cp1))
    first, second = b64(secrets.token_bytes(32)), b64(secrets.token_bytes(32))
    succeed(with_own_keys(small, first=first).run())
    planted, changed = plant(3), with_own_keys(small, second=second, first=first)
    assert keys_in_etcd() == {"first"}
    output = succeed(changed.run()).output
    assert "[OwnEncryption]" in changed.run("encryption", encryption_action="rotate").failures[0]
    output += succeed(changed.run("encryption", encryption_action="rewrite")).output
    assert keys_in_etcd() == {"second"}
    expect_readable(planted, ["cp1"])
    assert first not in output
    assert second not in output

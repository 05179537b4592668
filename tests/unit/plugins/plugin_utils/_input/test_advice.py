# SPDX-License-Identifier: GPL-3.0-or-later
"""Input that would be lost or refused late is named, with advice that keeps its meaning."""

import pytest

from ansible_collections.kubeadm.ha.plugins.module_utils._common import age
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import describe
from ansible_collections.kubeadm.ha.plugins.plugin_utils._frame.action import input_problems
from ansible_collections.kubeadm.ha.tests.unit.plugins.helpers.inventories import inventory

KEY = age.recipient_of(age.new_identity())
S3 = {"endpoint": "https://s3.example.com", "bucket": "b", "access_key": "a", "secret_key": "s"}


def messages(given):
    loaded = inventory(**given)
    return describe(input_problems(loaded) or loaded.details({}).warnings)


def backup(**keys):
    return {"cluster_backup": {"public_keys": [KEY], "s3": S3, **keys}}


def metrics_server(*flags):
    charts = [{"name": "metrics-server", "values": {"args": list(flags)}}]
    return {"cluster_metrics_server": True, "cluster_kubelet_certificates": False, "cluster_charts": charts}


@pytest.mark.parametrize(
    ("given", "words"),
    [
        (backup(retention="30d"), "keep? It counts snapshots"),
        (backup(keep_days=30), "keep? It counts snapshots"),
        (backup(keep="30d"), "counts snapshots"),
        (backup(cron="0 2 * * *"), "schedule?"),
        (backup(recipients=[KEY]), "public_keys?"),
        (backup(enabled=False), "cluster_backup: none"),
        (backup(region="a"), "into s3"),
        (backup(public_keys=[KEY, "ssh-ed25519 AAAAC3"]), "public_keys[1] is an SSH key"),
        (backup(s3=S3 | {"endpoint": "minio:9000"}), "with https://"),
        (backup(s3=S3 | {"secret_access_key": "a"}), "secret_key?"),
        ({"snapshot_dir": "/a"}, "snapshot_directory?"),
        ({"snapshot_retention_days": 30}, "snapshot_keep? It counts snapshots"),
        ({"cluster_lease_wait_minutes": 5}, "in seconds"),
        ({"cluster_disable_audit_log": True}, "opposite"),
        ({"cluster_pod_security": "unrestricted"}, "Choose one"),
        ({"cluster_hook_after_drain": "a.yml"}, "cluster_hook_after_node?"),
        ({"cluster_plan_anything": 1}, "cluster_plan_anything"),
        ({"cluster_metallb_addresses": ["192.0.2.110", "192.0.2.100-192.0.2.110"]}, "overlaps"),
        ({"cluster_metallb_addresses": ["192.0.2.96/255.255.255.240"]}, "192.0.2.96/28"),
        ({"cluster_oidc": {"issuer": "https://a", "client_id": "b", "username_prefix": "-"}}, "username_prefix"),
        ({"cluster_charts": [{"name": "traefik", "state": "absent"}]}, "namespace: traefik"),
        ({"cluster_patches": {"kubeletconfiguration.yaml": "maxPods: 1\nmaxPods: 2"}}, "again in line 2"),
        (metrics_server("--v=2"), "--kubelet-insecure-tls"),
    ],
)
def test_message_leads_to_what_the_user_meant(given, words):
    text = messages(given)
    assert words in text
    assert "Remove it" not in text


@pytest.mark.parametrize(
    "given",
    [
        backup(schedule="00/6:00 Europe/Berlin"),
        metrics_server("--v=2", "--kubelet-insecure-tls=false"),
        {"snapshot_dir": "/a", "snapshot_directory": "/a"},
        {"cluster_metallb_addresses": ["192.0.2.111", "192.0.2.100-192.0.2.110", "2001:db8::/120"]},
        {"cluster_charts": [{"name": "traefik", "namespace": "default", "state": "absent"}]},
        {"cluster_charts": [{"name": "metrics-server", "state": "absent"}]},
    ],
)
def test_right_form_has_no_message(given):
    assert messages(given) == ""


@pytest.mark.parametrize(
    ("text", "is_lost"), [("a:\n- {b: 1, b: 2}", True), ("a: &a {b: 1}\nc: {<<: *a, b: 2}\n---\na: 1", False)]
)
def test_repeated_key_in_a_file_of_values_is_named(tmp_path, text, is_lost):
    (tmp_path / "values.yml").write_text(text)
    chart = {"name": "web", "chart": "web", "values_files": [f"{tmp_path}/values.yml"]}
    assert ("values_files[0]" in messages({"cluster_charts": [chart]})) == is_lost

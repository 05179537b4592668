# SPDX-License-Identifier: GPL-3.0-or-later
"""A file on a host leads to the same decision in each of its forms. A malformed one leads to no decision."""

from __future__ import annotations

import base64
import copy
import json
import tempfile
from pathlib import Path
from unittest import mock

import pytest
import yaml
from hypothesis import given
from hypothesis import strategies as st

from ansible_collections.kubeadm.ha.plugins.module_utils._common import constants, environment_file, yaml_text
from ansible_collections.kubeadm.ha.plugins.module_utils._control_plane import cluster_ca
from ansible_collections.kubeadm.ha.plugins.module_utils._coredns import corefile
from ansible_collections.kubeadm.ha.plugins.module_utils._etcd import endpoints, initial_state
from ansible_collections.kubeadm.ha.plugins.module_utils._facts import cluster_facts, facts
from ansible_collections.kubeadm.ha.plugins.module_utils._inspection import kubelet_start, next_start, probes
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm import control_plane, kubelet_flags, patches
from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes import components, kubeconfig, published_endpoint
from ansible_collections.kubeadm.ha.plugins.module_utils._node import static_pods
from ansible_collections.kubeadm.ha.plugins.module_utils._security import keys
from ansible_collections.kubeadm.ha.plugins.plugin_utils._subjects.control_plane import settings
from ansible_collections.kubeadm.ha.tests.unit.plugins.helpers.yaml_forms import forms, pod_forms


def pod(name, flags, mount, folder):
    container = {"name": name, "image": f"registry.example/{name}:1", "command": [name, *flags]}
    container["volumeMounts"] = [{"name": "data", "mountPath": mount}]
    volume = {"name": "data", "hostPath": {"path": folder, "type": "Directory"}}
    return {"apiVersion": "v1", "metadata": {"name": name}, "spec": {"containers": [container], "volumes": [volume]}}


def encoded(text):
    return base64.b64encode(text.encode()).decode()


ETCD = pod("etcd", ["--data-dir=/var/lib/etcd", "--initial-cluster=a=https://a:2380"], "/var/lib/etcd", "/srv/restored")
SERVER_FLAGS = ["--encryption-provider-config=/enc/keys.yaml", "--etcd-servers=https://a:1,https://b:1"]
SERVER = pod("kube-apiserver", SERVER_FLAGS, "/enc", "/etc/our keys")
KUBECONFIG = {
    "current-context": "ours",
    "contexts": [{"name": name, "context": {"cluster": name, "user": name}} for name in ("ours", "theirs")],
    "clusters": [
        {"name": name, "cluster": {"server": f"https://{name}:6443", "certificate-authority-data": encoded(name)}}
        for name in ("first", "ours", "theirs")
    ],
    "users": [{"name": name, "user": {"client-key-data": encoded(f"key {name}")}} for name in ("ours", "theirs")],
}
KUBELET = {
    "clusterDNS": ["10.96.0.10", "10.96.0.11"],
    "clusterDomain": "example.local",
    "authentication": {"x509": {"clientCAFile": "/etc/clients.crt"}},
}
CLUSTER = {
    "kubernetesVersion": "v1.34.3",
    "controlPlaneEndpoint": "lb.example:8443",
    "networking": {"podSubnet": "10.244.0.0/16"},
    "etcd": {"external": {"endpoints": ["https://a:1", "https://b:1"], "caFile": "/ca.crt"}},
}


def etcd_files(text):
    with mock.patch.object(facts, "read_text", {constants.ETCD_MANIFEST: text}.get):
        return facts.etcd_files()


@given(pod_forms(ETCD))
def test_member_has_its_data_folder_and_its_image(text):
    assert etcd_files(text)["folder"] == "/srv/restored"
    assert etcd_files(text)["flags"] == {"data-dir": "/var/lib/etcd", "initial-cluster": "a=https://a:2380"}
    assert static_pods.image_of(text) == "registry.example/etcd:1"


@given(pod_forms(ETCD))
def test_changes_of_a_manifest_change_nothing_else(text):
    changed = static_pods.with_image(initial_state.protected(text), "other/etcd:2")
    assert static_pods.flags_of(changed) == {**static_pods.flags_of(text), "initial-cluster-state": "existing"}
    assert (static_pods.image_of(changed), static_pods.etcd_folder_of(changed)) == ("other/etcd:2", "/srv/restored")
    assert changed.count("decoy:1") >= json.dumps(yaml_text.load(text, "")).count("decoy:1")
    assert initial_state.protected(changed) == changed


@given(pod_forms(SERVER))
def test_flag_for_encryption_is_guarded_and_its_file_is_found(text):
    host = {"arguments": {"kube-apiserver": static_pods.arguments_of(text)}, "patched": {}}
    assert settings.lost_encryption("cp1", control_plane.added_by_hand({}, host))
    assert static_pods.named_files(text) == ["/etc/our keys/keys.yaml"]
    assert endpoints.of_manifest(text) == ["https://a:1", "https://b:1"]
    assert endpoints.of_manifest(endpoints.in_manifest(text, ["https://c:1"])) == ["https://c:1"]


@given(forms(SERVER))
def test_copy_of_a_manifest_is_found(text):
    with tempfile.TemporaryDirectory() as folder:
        Path(folder, "copy").write_text(text)
        Path(folder, "notes").write_text("a: b: c")
        assert static_pods.strays(folder) == {f"{folder}/copy": "kube-apiserver"}


@given(forms(KUBECONFIG))
def test_current_context_selects_the_cluster_and_the_user(text):
    assert kubeconfig.parse(text) == kubeconfig.Kubeconfig("https://ours:6443", "ours", key="key ours")
    wanted = copy.deepcopy(KUBECONFIG)
    wanted["clusters"][1]["cluster"] = {"server": "https://[::1]:1", "certificate-authority-data": encoded("new")}
    assert yaml_text.load(kubeconfig.with_ca(kubeconfig.with_server(text, "https://[::1]:1"), "new"), "") == wanted


def test_files_that_a_kubeconfig_names_are_read(tmp_path):
    (tmp_path / "admin.key").write_text("key")
    (tmp_path / "config").write_text("clusters: [cluster: {server: x}]\nusers: [user: {client-key: admin.key}]")
    assert kubeconfig.read(str(tmp_path / "config")).key == "key"


@given(st.data(), st.sampled_from(({}, {"failSwapOn": True}, {"failSwapOn": False})))
def test_kubelet_has_its_settings(data, swap):
    text = data.draw(forms(KUBELET | swap))
    assert probes.cluster_dns(text) == ("10.96.0.10", "kubernetes.default.svc.example.local")
    files = {constants.KUBELET_CONFIGURATION: text, "/etc/fstab": "/swapfile none swap sw 0 0\n"}
    with mock.patch.object(cluster_ca, "read_text", files.get), mock.patch.object(next_start, "read_text", files.get):
        assert cluster_ca._for_clients() == {"/etc/clients.crt"}
        assert [problem.code for problem in next_start._at_boot()] == ["Swap"] * swap.get("failSwapOn", True)


@given(forms(CLUSTER))
def test_cluster_has_its_settings(text):
    assert str(components.recorded_version(text)) == "1.34.3"
    assert published_endpoint.recorded(text) == "lb.example:8443"
    assert [*cluster_facts.cluster_subnets(text).values()] == ["10.244.0.0/16"]
    assert cluster_facts.cluster_etcd(text)["files"] == {"caFile": "/ca.crt"}
    assert endpoints.of_configuration(endpoints.in_configuration(text, ["https://b:1"])) == ["https://b:1"]


@given(forms([{"op": "add", "path": "/spec/containers/0/command/-", "value": "--v=2"}]), forms({"maxPods": 50}))
def test_patches_name_what_they_set(for_pod, for_kubelet):
    with tempfile.TemporaryDirectory() as folder:
        Path(folder, "etcd+json.yaml").write_text(for_pod)
        Path(folder, "kubeletconfiguration.yaml").write_text(for_kubelet)
        assert (patches.flags("etcd", folder), patches.kubelet_fields(folder)) == (["v"], ["maxPods"])


KEYS = {"secretbox:key1-0123abcd": encoded("k" * 32), "identity": ""}


@given(forms(yaml.safe_load(keys.render(KEYS))))
def test_keys_for_secrets_are_read(text):
    assert [*keys.parse(text).items()] == [*KEYS.items()]


@pytest.mark.parametrize(
    "value",
    ['"--a=1 --b=2"', '"--a=1 --b=2" ', "'--a=1 --b=2'", "--a=1 --b=2", '"--a=1 \\\n --b=2"', '"--a 1\n--b 2"'],
)
def test_flags_of_the_kubelet_are_read_as_systemd_does(value, tmp_path):
    text = f'# KUBELET_KUBEADM_ARGS="--c=3"\n KUBELET_KUBEADM_ARGS={value}\nOTHER="x"\n'
    assert kubelet_flags.parse(text) == [("a", "1"), ("b", "2")]
    shortened = kubelet_flags.without(text, ["a"])
    assert (kubelet_flags.parse(shortened), environment_file.variables(shortened)["OTHER"]) == ([("b", "2")], "x")
    (tmp_path / "flags").write_text(text)
    unit = f"ExecStart={{ argv[]=/bin/kubelet $KUBELET_KUBEADM_ARGS ; }}\nEnvironmentFiles={tmp_path}/flags"
    assert " ".join(kubelet_start.command_line(unit)).replace("=", " ") == "/bin/kubelet --a 1 --b 2"


def test_zone_that_shares_its_block_gets_no_second_one():
    text = corefile.with_zone("a.example:53 b.example:53 {\n    forward . 192.0.2.1\n}\n", "a.example", "errors")
    assert [block.zones for block in corefile.blocks(text)] == [("b.example",), ("a.example",)]
    assert corefile.zones(text) == {"a.example": "errors", "b.example": "forward . 192.0.2.1"}


WHOLE = yaml.dump(ETCD)


@pytest.mark.parametrize(
    "text",
    [
        WHOLE.replace("    - etcd", "\t- etcd"),
        WHOLE.replace("- --data-dir", "- 'hunter2 --data-dir"),
        WHOLE.replace("containers", "container"),
        WHOLE[:40],
        "\0" * 100,
        "hunter2",
        "a: *hunter2",
        "a: !!python/object/apply:os.getpid []",
    ],
)
def test_malformed_manifest_is_not_taken_for_one_without_flags(text, tmp_path, monkeypatch):
    (tmp_path / "etcd.yaml").write_text(text)
    monkeypatch.setattr(constants, "MANIFESTS", str(tmp_path))
    with pytest.raises(yaml_text.Malformed, match=rf"{tmp_path}/etcd.yaml: found .* \[MalformedFile]") as refusal:
        etcd_files(text)
    assert "hunter2" not in str(refusal.value)


def test_comments_survive_a_change():
    before = "# ours\na:\n  list:\n  - one  # first\n  - two\n  # end\n  gone: 1\n  value: x  # why\nb: 1\n"
    wanted = {"a": {"list": ["zero", "one", "three"], "value": "y", "new": {"c": "1e3"}}, "b": 1}
    after = "# ours\na:\n  list:\n  - zero\n  - one  # first\n  - three\n  # end\n"
    assert yaml_text.rewrite(before, wanted) == after + "  value: \"y\"  # why\n  new:\n    c: '1e3'\nb: 1\n"


def test_change_of_a_value_does_not_follow_its_anchor():
    assert yaml_text.load(yaml_text.rewrite("a: &x 1\nb: *x\n", {"a": 2, "b": 1}), "") == {"a": 2, "b": 1}

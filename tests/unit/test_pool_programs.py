# SPDX-License-Identifier: GPL-3.0-or-later
"""The decisions of the approver of pools, and of the program with which a machine joins."""

from __future__ import annotations

import base64
import datetime
import itertools
import json
import runpy
import sys
from pathlib import Path
from unittest import mock

import pytest
import yaml
from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec
from hypothesis import given
from hypothesis import strategies as st

from ansible_collections.kubeadm.ha.plugins.module_utils._common import names, versions
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm import patches
from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes import pools
from ansible_collections.kubeadm.ha.plugins.plugin_utils._input.pools import Pool
from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations.pools import user_data

FILES = Path(__file__).parents[2] / "playbooks/files"
with mock.patch.object(sys, "path", [str(FILES), *sys.path]):
    APPROVER = runpy.run_path(str(FILES / "pool_approver.py"))
JOIN = runpy.run_path(str(FILES / "pool_join.py"))

NOW = 1_800_000_000
RECORD = {
    "pools": {"batch": {"addresses": ["192.0.2.0/25"]}, "gpu": {"addresses": ["192.0.2.128/25"]}},
    "reserved": {"lb1": ["192.0.2.5"]},
}
NAME = "batch-192-0-2-7"


def time_text(seconds):
    return datetime.datetime.fromtimestamp(seconds, datetime.timezone.utc).strftime("%Y-%m-%dT%H:%M:%SZ")


def node(name, address, ready="True", seconds=0):
    condition = {"type": "Ready", "status": ready, "lastTransitionTime": time_text(NOW - seconds)}
    return {"metadata": {"name": name}, "status": {"addresses": [{"address": address}], "conditions": [condition]}}


def objection(name, *nodes):
    return APPROVER["client_objection"](name, "batch", RECORD, nodes, NOW)


def spec(subject=f"CN=system:node:{NAME},O=system:nodes", extension=None, **changes):
    request = x509.CertificateSigningRequestBuilder(x509.Name.from_rfc4514_string(subject))
    if extension:
        request = request.add_extension(extension, critical=False)
    signed = request.sign(ec.generate_private_key(ec.SECP256R1()), hashes.SHA256())
    return {
        "request": base64.b64encode(signed.public_bytes(serialization.Encoding.PEM)),
        "signerName": "kubernetes.io/kube-apiserver-client-kubelet",
        "usages": ["digital signature", "client auth"],
        **changes,
    }


def test_only_a_plain_request_of_a_kubelet_names_a_node():
    assert APPROVER["requested_node"](spec()) == NAME
    for wrong in (
        spec(f"CN=system:node:{NAME},O=system:masters"),
        spec(f"CN=system:node:{NAME},O=system:nodes,O=system:masters"),
        spec(f"CN=system:node:{NAME},CN=system:node:cp1,O=system:nodes"),
        spec(f"CN={NAME},O=system:nodes"),
        spec(extension=x509.SubjectAlternativeName([x509.DNSName("kubernetes")])),
        spec(usages=["client auth", "server auth"]),
        spec(signerName="kubernetes.io/kube-apiserver-client"),
        spec(request=base64.b64encode(b"no request")),
    ):
        assert APPROVER["requested_node"](wrong) == ""


def test_token_gets_only_the_free_addresses_of_its_pool():
    parts = itertools.product(
        ["batch", "gpu", "batch-1", ""],
        ["192-0-2", "192-0-3", "192-0", "192-00-2"],
        ["5", "7", "07", "127", "128", "256", "x", "7-7", ""],
    )
    assert [name for name in map("-".join, parts) if not objection(name)] == [NAME, "batch-192-0-2-127"]


@pytest.mark.parametrize(
    ("present", "is_free"),
    [
        (node(NAME, "192.0.2.7", seconds=9999), False),
        (node(NAME, "192.0.2.7", "False", 9999), False),
        (node(NAME, "192.0.2.7", "Unknown", 599), False),
        (node(NAME, "192.0.2.7", "Unknown", 601), True),
        ({"metadata": {"name": NAME}}, False),
        (node("w1", "192.0.2.7", "Unknown", 9999), False),
        (node("w1", "192.0.2.8"), True),
    ],
)
def test_name_is_free_only_after_a_long_silence_of_its_own_node(present, is_free):
    assert (objection(NAME, present) == "") == is_free


def test_name_belongs_to_the_first_request_for_five_minutes():
    claim = APPROVER["with_claim"]
    claims = claim({}, NAME, "first", NOW)
    assert claim(claims, NAME, "first", NOW + 1) == claims
    assert claim(claims, NAME, "second", NOW + 299) is None
    assert claim(claims, NAME, "second", NOW + 301) == {NAME: {"request": "second", "at": NOW + 301}}


def test_approver_and_modules_agree_on_tokens_and_names():
    expires = datetime.datetime.fromtimestamp(NOW, datetime.timezone.utc)
    secret = pools.token_secret("batch", pools.join_tokens.new_token(), expires)
    assert [APPROVER["is_valid"](secret, NOW + offset) for offset in (-1, 1)] == [True, False]
    assert not APPROVER["is_valid"]({"kind": "Status", "code": 404}, NOW)
    groups = base64.b64decode(secret["data"]["auth-extra-groups"]).decode().split(",")
    assert groups == [pools.ALL_TOKENS, f"{APPROVER['POOL_GROUP']}batch"]
    assert APPROVER["RECORD"].endswith(f"/{pools.RECORD}")
    assert names.pool_of({"name": NAME, "labels": {"kubeadm.ha/pool": "batch"}}) == "batch"
    assert names.pool_of({"name": "w1", "labels": {"kubeadm.ha/pool": "batch"}}) == names.pool_of({"name": NAME}) == ""


def settings_of(pool, **cluster):
    described = user_data.Cluster(versions.parse("1.34.3"), "192.0.2.10:6443", f"sha256:{'0' * 64}", **cluster)
    text = user_data.with_token(user_data.template(pool, described), "abcdef.0123456789abcdef")
    assert user_data.without_token(text) == (user_data.template(pool, described), "abcdef")
    return json.loads(yaml.safe_load(text)["write_files"][0]["content"])


@given(st.one_of(st.text(), st.just('\n "token": "000000.0000000000000000"')))
def test_text_of_the_user_reaches_the_machine_as_it_is(text):
    settings = settings_of(Pool("batch", ["192.0.2.0/25"], kubelet={"providerID": text}))
    assert json.loads(JOIN["patches_for"](settings, 1 << 30)[patches.OF_NODE]) == {"providerID": text}


@pytest.mark.parametrize(("gibibytes", "reserved"), [(1, "128Mi"), (4, "512Mi"), (200, "4096Mi")])
def test_machine_reserves_memory_by_its_size(gibibytes, reserved):
    files = JOIN["patches_for"](settings_of(Pool("batch", ["192.0.2.0/25"])), gibibytes << 30)
    assert json.loads(files[patches.DEFAULTS])["systemReserved"]["memory"] == reserved


def test_machine_uses_its_address_in_the_pool_and_a_resolver_that_it_has():
    assert JOIN["choose_address"](["10.0.2.15", "192.0.2.7"], ["192.0.2.0/25"]) == "192.0.2.7"
    with pytest.raises(SystemExit, match="found 10.0.2.15"):
        JOIN["choose_address"](["10.0.2.15"], ["192.0.2.0/25"])
    settings = settings_of(Pool("batch", ["192.0.2.0/25"]), kubelet={"resolvConf": "/run/systemd/resolve/resolv.conf"})
    configuration = JOIN["join_configuration"](settings, NAME, "192.0.2.7", has_resolved=False)
    flags = {flag["name"]: flag["value"] for flag in configuration["nodeRegistration"]["kubeletExtraArgs"]}
    assert flags == {"node-labels": "kubeadm.ha/pool=batch", "node-ip": "192.0.2.7", "resolv-conf": "/etc/resolv.conf"}


def test_approver_judges_the_pending_requests_of_all_signers_and_prints_each_line_once(monkeypatch, capsys):
    def added(name, **status):
        return json.dumps({"type": "ADDED", "object": {"name": name, "status": status}})

    events = [added("pending"), added("of others"), added("decided", conditions=[{"type": "Denied"}])]
    call = mock.Mock(side_effect=[events, OSError("no answer"), events, KeyboardInterrupt])
    lines = {"pending": "is approved", "of others": ""}
    monkeypatch.setattr(APPROVER["kubelet_approver"], "call", call)
    monkeypatch.setattr(APPROVER["kubelet_approver"], "time", mock.Mock())
    monkeypatch.setitem(APPROVER["main"].__globals__, "judge", lambda request: lines[request["name"]])
    with pytest.raises(KeyboardInterrupt):
        APPROVER["main"]()
    assert capsys.readouterr().err == "is approved\nwaiting: no answer\n"
    call.assert_called_with("GET", f"{APPROVER['REQUESTS']}?watch=true&timeoutSeconds=30")

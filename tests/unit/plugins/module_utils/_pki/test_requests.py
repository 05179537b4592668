# SPDX-License-Identifier: GPL-3.0-or-later
"""A host requests missing certificates, and installs only its own."""

from __future__ import annotations

import datetime
import functools
from typing import Any

import pytest
from cryptography.hazmat.primitives import serialization
from cryptography.hazmat.primitives.asymmetric import ed25519
from hypothesis import given
from hypothesis import strategies as st

from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import Refusal
from ansible_collections.kubeadm.ha.plugins.module_utils._common.versions import Version
from ansible_collections.kubeadm.ha.plugins.module_utils._pki import certificates
from ansible_collections.kubeadm.ha.plugins.module_utils._pki import profiles as certificate_profiles
from ansible_collections.kubeadm.ha.plugins.module_utils._pki import requests as certificate_requests
from ansible_collections.kubeadm.ha.plugins.module_utils._pki.profiles import PROFILES, Claims, Host, claims_of
from ansible_collections.kubeadm.ha.tests.unit.plugins.helpers.certificates import (
    VALID_FROM,
    VALID_UNTIL,
    Identity,
    authority,
    ec_key,
)

NOW = VALID_FROM + datetime.timedelta(days=1)
DAY = datetime.timedelta(days=1)
VERSION = Version(20, 2)
ETCD2 = Host("etcd2", "192.0.2.22")
PROFILE = PROFILES["etcd-server"]
PAIR = PROFILE.pair()
WANTED = claims_of(PROFILE, ETCD2, VERSION)
CA_PATH = certificate_profiles.authority_pair().public
OTHER_HASH = "sha256:" + "0" * 64


CAS = [authority("etcd-ca"), authority("etcd-ca")]


def ca(number: int = 0) -> Identity:
    return CAS[number]


@functools.cache
def leaf(claims: Claims = WANTED, by: int = 0, now: datetime.datetime = NOW) -> Identity:
    key = ec_key()
    text = certificates.sign(key.public_key(), claims, certificates.read(ca(by).pem), ca(by).key, now)
    return Identity(certificates.read(text).parsed, key)


def contents(crt: Any = None, key: Any = None, of: Identity | None = None) -> dict[str, Any]:
    made = of or leaf()
    found = {PAIR.public: made.pem if crt is None else crt, PAIR.private: made.key_pem if key is None else key}
    return {path: text for path, text in found.items() if text is not False}


def look(
    found: Any, now: datetime.datetime = NOW, by: int | None = 0, wanted: Claims = WANTED
) -> certificate_requests.Look:
    issuer = None if by is None else certificates.read(ca(by).pem)
    return certificate_requests.look(PAIR, found, wanted, issuer, now)


def without(kind: str, *names: str) -> Claims:
    changed = {"names": WANTED.names, "usages": WANTED.usages}
    changed[kind] = changed[kind] - {*names}
    return Claims(WANTED.common_name, WANTED.organizations, changed["names"], changed["usages"])


KEY_HASH = certificates.key_hash


def test_valid_certificate_needs_no_request() -> None:
    seen = look(contents())
    assert (seen.reason, seen.key_hash) == ("", KEY_HASH(leaf().key_pem))
    assert seen.description.startswith("CN=etcd2 for ")


@given(st.frozensets(st.sampled_from(["DNS:etcd.example.com", "IP:192.0.2.99", "DNS:*.example.com"])))
def test_certificate_with_additional_names_is_valid(more: frozenset[str]) -> None:
    made = Claims("etcd2.example.com", frozenset({"people"}), WANTED.names | more, WANTED.usages)
    assert look(contents(of=leaf(made))).reason == ""


@given(st.frozensets(st.sampled_from(sorted(WANTED.names)), min_size=1))
def test_missing_names_are_the_reason_for_a_request(names: frozenset[str]) -> None:
    assert (
        look(contents(of=leaf(without("names", *names)))).reason == f"a certificate without {', '.join(sorted(names))}"
    )


@pytest.mark.parametrize(
    ("found", "more", "reason"),
    [
        ({}, {}, "no certificate"),
        (contents(crt=False), {}, "no certificate"),
        (contents(key=False), {}, "no key"),
        (contents(crt=""), {}, "an incomplete certificate (no content)"),
        (contents(crt=leaf().pem[:-40]), {}, "an incomplete certificate (no complete certificate)"),
        (contents(key=leaf().key_pem[:-40]), {}, "no key"),
        (contents(key=""), {}, "no key"),
        (contents(key=ca().key_pem), {}, "a certificate of another key"),
        (contents(), {"by": 1}, "a certificate of another CA"),
        (contents(), {"by": None}, "no CA to verify the certificate"),
        (contents(), {"now": VALID_UNTIL}, "a certificate that expired on 2027-01-03 03:04 UTC"),
        (contents(), {"now": VALID_FROM - DAY}, "a certificate that starts on 2026-01-03 02:59 UTC"),
        (contents(of=leaf(without("usages", "client"))), {}, "a certificate that is not for a client"),
    ],
    ids=range(13),
)
def test_reason_for_a_request_is_shown(found: Any, more: Any, reason: str) -> None:
    assert look(found, **more).reason == reason


@pytest.mark.parametrize(
    ("found", "kept"),
    [
        (contents(crt=False), True),
        (contents(crt=""), True),
        (contents(crt="x"), True),
        (contents(key=False), False),
        (contents(key=""), False),
        (contents(key=leaf().key_pem[:50]), False),
        ({}, False),
    ],
    ids=range(7),
)
def test_valid_key_is_kept(found: Any, kept: bool) -> None:
    assert look(found).key_hash == (KEY_HASH(leaf().key_pem) if kept else "")


def test_small_difference_between_clocks_is_no_problem() -> None:
    begins = leaf().certificate.not_valid_before_utc
    assert look(contents(), now=begins - certificates.CLOCKS).reason == ""
    assert "starts on" in look(contents(), now=begins - certificates.CLOCKS - datetime.timedelta(seconds=1)).reason


def encrypted() -> str:
    layout = serialization.PrivateFormat.PKCS8
    return (
        ec_key().private_bytes(serialization.Encoding.PEM, layout, serialization.BestAvailableEncryption(b"x")).decode()
    )


def unsupported() -> str:
    key = ed25519.Ed25519PrivateKey.generate()
    layout = serialization.PrivateFormat.PKCS8
    return key.private_bytes(serialization.Encoding.PEM, layout, serialization.NoEncryption()).decode()


@pytest.mark.parametrize("key", [encrypted, unsupported])
def test_unsupported_key_is_an_error_and_is_not_replaced(key: Any) -> None:
    with pytest.raises(Refusal, match=r"etcd/server\.key: found .*\[UnsupportedKey\]"):
        look(contents(key=key()))


@pytest.mark.parametrize("name", ["crt", "key"])
def test_unreadable_file_is_an_error(name: str) -> None:
    with pytest.raises(Refusal, match="UnreadableFile"):
        look(contents(**{name: IsADirectoryError(21, "Is a directory")}))


@pytest.mark.parametrize(
    ("found", "reason"),
    [
        (contents(), ""),
        ({}, "no certificate"),
        (contents(key=False), "no key"),
        (contents(key=ca().key_pem), "another key"),
        (contents(crt=""), "no content"),
    ],
    ids=range(5),
)
def test_check_mode_needs_no_python_package(found: Any, reason: str, monkeypatch: pytest.MonkeyPatch) -> None:
    issuer = certificates.read(ca().pem)
    monkeypatch.setattr(certificates, "IMPORT_ERROR", "No module named cryptography")
    assert certificate_requests.look(PAIR, found, WANTED, issuer, NOW).reason == reason
    assert certificate_requests.find_ca(ca().pem, CA_PATH, {}) is None


def issued(pem: str | None, of: Identity | None = None, by: int = 0, now: datetime.datetime = NOW) -> str:
    here = certificate_requests.Look("no certificate", KEY_HASH((of or leaf()).key_pem))
    return certificate_requests.check_issued(pem, here, ca(by).pem, WANTED, now)


def test_requested_certificate_is_installed() -> None:
    assert issued(leaf().pem).startswith("CN=etcd2 for DNS:etcd2, ")


@pytest.mark.parametrize(
    ("arguments", "found"),
    [
        ({"pem": None}, "no certificate"),
        ({"pem": ""}, "no certificate"),
        ({"pem": "x"}, "no complete certificate"),
        ({"pem": leaf().pem, "of": leaf(by=1)}, "of another key"),
        ({"pem": leaf().pem, "by": 1}, "of another CA"),
        ({"pem": leaf().pem, "now": NOW + 366 * DAY}, "expired on"),
        ({"pem": leaf(without("names", "IP:::1")).pem, "of": leaf(without("names", "IP:::1"))}, "without IP:::1"),
    ],
    ids=range(7),
)
def test_certificate_that_does_not_match_the_request_is_an_error(arguments: Any, found: str) -> None:
    with pytest.raises(certificates.Unusable, match=found):
        issued(**arguments)


@pytest.mark.parametrize(
    "said",
    [
        Claims("etcd3", frozenset(), WANTED.names, WANTED.usages),
        Claims("etcd2", frozenset({"system:masters"}), WANTED.names, WANTED.usages),
        Claims("etcd2", frozenset(), WANTED.names | {"DNS:etcd3"}, WANTED.usages),
    ],
    ids=["another name", "a group", "more names"],
)
def test_certificate_with_other_properties_is_an_error(said: Claims) -> None:
    with pytest.raises(certificates.Unusable, match="a certificate for "):
        issued(leaf(said).pem, of=leaf(said))


def test_certificate_without_a_key_is_an_error() -> None:
    with pytest.raises(certificates.Unusable, match="no key on this host"):
        certificate_requests.check_issued(
            leaf().pem, certificate_requests.Look("no certificate"), ca().pem, WANTED, NOW
        )


def needed(given: str | None, here: Any, now: datetime.datetime = NOW) -> bool:
    return certificate_requests.ca_is_needed(given, CA_PATH, {} if here is None else {CA_PATH: here}, now)


def test_missing_damaged_or_expired_ca_is_written() -> None:
    renewed = authority("etcd-ca", key=ca().key, not_after=VALID_UNTIL + 365 * DAY)
    assert needed(ca().pem, None)
    assert needed(ca().pem, "")
    assert needed(ca().pem, ca().pem[:100])
    assert needed(renewed.pem, ca().pem, VALID_UNTIL + DAY)
    assert needed(None, None)


def test_existing_ca_is_kept() -> None:
    renewed = authority("etcd-ca", key=ca().key, not_after=VALID_UNTIL + 365 * DAY)
    assert not needed(ca().pem, ca().pem)
    assert not needed(renewed.pem, ca().pem)
    assert not needed(ca().pem, ca(1).pem + ca().pem)  # both CAs are there while the CA is replaced
    assert not needed(None, ca().pem)


def test_other_ca_is_an_error_with_both_hashes() -> None:
    with pytest.raises(Refusal) as refused:
        needed(ca().pem, ca(1).pem)
    for number in (0, 1):
        assert certificates.read(ca(number).pem).identity.public_key_hash in str(refused.value)


def test_ca_comes_from_the_signer_or_from_the_host() -> None:
    def found(given: str | None, here: Any) -> Any:
        return certificate_requests.find_ca(given, CA_PATH, {} if here is None else {CA_PATH: here})

    assert found(ca().pem, ca(1).pem) == certificates.read(ca().pem)
    assert found(None, ca(1).pem) == certificates.read(ca(1).pem)
    assert found(None, None) is found(None, "x") is found("", "") is None
    for text, wrong in (("x", "no complete certificate"), (leaf().pem, "cannot sign others")):
        with pytest.raises(Refusal, match=wrong):
            found(text, None)


def test_hash_of_the_ca_on_the_host() -> None:
    assert (
        certificate_requests.ca_hash(CA_PATH, {CA_PATH: ca().pem})
        == certificates.read(ca().pem).identity.public_key_hash
    )
    assert certificate_requests.ca_hash(CA_PATH, {}) == certificate_requests.ca_hash(CA_PATH, {CA_PATH: "x"}) == ""

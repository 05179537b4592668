# SPDX-License-Identifier: GPL-3.0-or-later
"""Bootstrap tokens have the format of kubeadm, and do not appear in errors."""

from __future__ import annotations

import base64
import datetime
import re
import string

import pytest
from hypothesis import given
from hypothesis import strategies as st

from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes import join_tokens

ALPHABET = string.digits + string.ascii_lowercase
EXPIRES = datetime.datetime(2026, 5, 6, 7, 8, 9, 123456, tzinfo=datetime.timezone.utc)
ids, token_secrets = st.text(ALPHABET, min_size=6, max_size=6), st.text(ALPHABET, min_size=16, max_size=16)


def values(token: join_tokens.Token) -> dict[str, str]:
    data = join_tokens.token_secret(token, EXPIRES, "why")["data"]
    return {key: base64.b64decode(value, validate=True).decode() for key, value in data.items()}


def test_new_token_has_the_format_of_kubeadm() -> None:
    tokens = {str(join_tokens.new_token()) for _index in range(50)}
    assert len(tokens) == 50
    assert all(re.fullmatch(r"[a-z0-9]{6}\.[a-z0-9]{16}", token) for token in tokens)


@given(ids, token_secrets)
def test_text_of_a_token_is_parsed(id_: str, secret: str) -> None:
    assert join_tokens.parse_token(str(join_tokens.Token(id_, secret))) == join_tokens.Token(id_, secret)


@pytest.mark.parametrize(
    "text",
    ["", "abcdef", "abcdef.0123456789abcde", "abcdef.0123456789abcdefg", "ABCDEF.0123456789abcdef",
     "abcdef-0123456789abcdef", " abcdef.0123456789abcdef", "abcdé1.0123456789abcdef"],
)  # fmt: skip
def test_invalid_token_is_an_error_that_does_not_show_it(text: str) -> None:
    with pytest.raises(ValueError, match="BootstrapToken") as refused:
        join_tokens.parse_token(text)
    assert text not in str(refused.value) or not text


@given(ids, token_secrets)
def test_token_is_printed_without_its_secret(id_: str, secret: str) -> None:
    assert secret not in repr(join_tokens.Token(id_, secret)).replace(id_, "", 1)


def test_secret_for_a_token_has_the_name_and_type_for_the_api_server() -> None:
    token = join_tokens.Token("abcdef", "0123456789abcdef")
    document = join_tokens.token_secret(token, EXPIRES, "why")
    assert (document["apiVersion"], document["kind"]) == ("v1", "Secret")
    assert document["type"] == "bootstrap.kubernetes.io/token"
    assert document["metadata"] == {"name": "bootstrap-token-abcdef", "namespace": "kube-system"}
    assert token.path.endswith("/namespaces/kube-system/secrets/bootstrap-token-abcdef")


def test_secret_for_a_token_allows_joins_until_it_expires() -> None:
    assert values(join_tokens.Token("abcdef", "0123456789abcdef")) == {
        "token-id": "abcdef",
        "token-secret": "0123456789abcdef",
        "expiration": "2026-05-06T07:08:09Z",
        "description": "why",
        "usage-bootstrap-authentication": "true",
        "usage-bootstrap-signing": "true",
        "auth-extra-groups": "system:bootstrappers:kubeadm:default-node-token",
    }


def test_certificate_key_has_32_bytes() -> None:
    keys = {join_tokens.new_certificate_key() for _index in range(20)}
    assert len(keys) == 20
    assert all(len(bytes.fromhex(key)) == 32 and key == key.lower() for key in keys)


@given(st.text())
def test_any_text_is_a_token_or_an_error(text: str) -> None:
    try:
        assert str(join_tokens.parse_token(text)) == text
    except ValueError as refused:
        with pytest.raises(ValueError, match="BootstrapToken") as of_same_length:
            join_tokens.parse_token("?" * len(text))
        assert str(refused) == str(of_same_length.value)


def test_token_with_a_line_end_is_an_error() -> None:
    with pytest.raises(ValueError, match="with 24 characters"):
        join_tokens.parse_token("abcdef.0123456789abcdef\n")


@pytest.mark.parametrize("text", ["sha256:" + "0" * 64, "sha256:" + "aBcDeF01" * 8])
def test_valid_discovery_hash_is_accepted(text: str) -> None:
    join_tokens.check_ca_hash(text)


@pytest.mark.parametrize(
    "text", ["", "0" * 64, "sha256:" + "0" * 63, "sha256:" + "0" * 65, "sha512:" + "0" * 64, f"sha256:{'g' * 64}"]
)
def test_invalid_discovery_hash_is_an_error_that_shows_it(text: str) -> None:
    with pytest.raises(ValueError, match="expected sha256: and 64 hexadecimal digits") as refused:
        join_tokens.check_ca_hash(text)
    assert repr(text) in str(refused.value)


@given(st.one_of(st.none(), st.dictionaries(st.sampled_from(("expiration", "x")), st.text())))
def test_any_secret_has_an_expiry_date(data: dict[str, str] | None) -> None:
    moment = join_tokens.expiration(None if data is None else {"data": data})
    assert moment.tzinfo

# SPDX-License-Identifier: GPL-3.0-or-later
"""Differences of charts show changes, and no secret."""

from __future__ import annotations

import base64
import re

import pytest

from ansible_collections.kubeadm.ha.plugins.module_utils._helm import rendered

KEY = "-----BEGIN PRIVATE KEY-----\ngeheimgeheimgeheimgeheim\n-----END PRIVATE KEY-----\n"
IMAGE = f"quay.io/cilium/cilium:v1.19.6@sha256:{'0' * 64}"


def config(**data):
    return {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "web"}, "data": data}


@pytest.mark.parametrize(
    ("values", "text"),
    [
        ({"auth": {"password": "geheim"}}, "user=me pw=geheim"),
        ({"apiKey": 'ge"heim-geheim'}, 'ge"heim-geheim'),
        ({"env": [{"name": "API_TOKEN", "value": "geheim"}]}, "geheim"),
        ({"secrets": {"any": ["geheim"]}}, base64.b64encode(b"geheim").decode()),
        ({"url": "postgres://me:geheim@db"}, "postgres://me:geheim@db"),
        ({"headers": {"Authorization": "Basic geheim"}}, "Basic geheim"),
        ({"auth": {"erlangCookie": "geheim"}}, "geheim"),
        ({"registry": {"auth": "geheim"}, "auth": {"image": IMAGE}}, "geheim"),
        ({"signature": "geheim"}, "geheim"),
        ({"args": ["--dns-api-key=geheim"]}, "--dns-api-key=geheim"),
        ({"args": ["--password", "geheim", IMAGE]}, "geheim"),
        ({"file": "login:\n  clientSecret: 'a geheim' # ours\n"}, "clientSecret: a geheim"),
        ({"file": "bindPW: geheim\n"}, "bindPW: geheim"),
        ({"file": "[mail]\npassword = a geheim\n"}, "password = a geheim"),
        ({"file": '{"user": "me", "token": "geheim"}'}, "token: geheim"),
        ({"source": {"secureJsonData": {"header": "geheim"}}}, "geheim"),
        ({}, KEY),
    ],
)
def test_secret_in_another_object_than_a_secret_is_hidden(values, text):
    (shown,) = rendered.differences([], [config(value=text, image=IMAGE)], values)
    assert "geheim" not in shown["after"]
    assert text not in shown["after"]
    assert IMAGE in shown["after"]


def test_changed_password_is_a_difference_and_a_removed_secret_is_hidden():
    secret = {"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "old"}, "data": {"a": "Z2VoZWlt"}}
    changed, removed = rendered.differences(
        [config(pw="geheim1"), secret], [config(pw="geheim2")], {"password": "geheim2"}, {"password": "geheim1"}
    )
    assert changed["before"] != changed["after"]
    assert (removed["before_header"], removed["after"]) == ("Secret old", "")
    assert not any(word in str([changed, removed]) for word in ("geheim", "Z2VoZWlt"))


@pytest.mark.parametrize(
    "quoted",
    [
        r"\"Top\\\"s3cret \u0026 m\u00f6re@x\\\\y\\nend\"",  # quote, in the JSON of the diff
        r"Top\\\"s3cret \\u0026 möre@x\\\\y\\nend",  # toJson
        "Top%22s3cret+%26+m%C3%B6re%40x%5Cy%0Aend",  # urlquery
        "Top&#34;s3cret &amp; möre@x\\y\n    end",  # html, nindent
    ],
)
def test_secret_is_hidden_in_each_quoting_of_a_chart(quoted):
    shown = rendered.hidden(f"a: {quoted} b", {"password": 'Top"s3cret & möre@x\\y\nend'})
    assert re.sub(r'\\"', "", shown) == "a: (not shown) b"


def test_diff_hides_a_secret_with_a_backslash_before_an_n():
    secret = "geheim\\nanderes"
    (shown,) = rendered.differences([], [config(value=secret)], {"password": secret})
    assert ("geheim" in shown["after"], "anderes" in shown["after"]) == (False, False)


def test_switches_and_names_in_a_text_are_no_secrets():
    values = {
        "args": ["--use-token=true", "--secret-name=webs", "--auth", "--verbose"],
        "file": "secret:\n  name: webs",
    }
    assert [*rendered.secrets(values)] == []
    assert [*rendered.secrets({"tlsSecrets": {"prefix": "webs"}})] == []


def test_prefix_of_a_credential_is_a_secret():
    assert "abcdef" in rendered.secrets({"token": {"prefix": "abcdef"}})
    assert "abcdef" in rendered.secrets({"tlsSecrets": {"prefix": "webs", "content": "abcdef"}})

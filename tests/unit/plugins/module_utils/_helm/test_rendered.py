# SPDX-License-Identifier: GPL-3.0-or-later
"""Messages about charts show no secret."""

from __future__ import annotations

import base64
import json
import re

import pytest

from ansible_collections.kubeadm.ha.plugins.module_utils._helm import rendered

KEY = "-----BEGIN PRIVATE KEY-----\ngeheimgeheimgeheimgeheim\n-----END PRIVATE KEY-----\n"
IMAGE = f"quay.io/cilium/cilium:v1.19.6@sha256:{'0' * 64}"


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
def test_secret_in_a_message_is_hidden(values, text):
    shown = rendered.hidden(f"{text} of {IMAGE}", values)
    assert "geheim" not in shown
    assert text not in shown
    assert IMAGE in shown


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


def test_secret_with_a_backslash_before_an_n_is_hidden():
    secret = "geheim\\nanderes"
    shown = rendered.hidden(json.dumps(secret).replace("\\n", "\n"), {"password": secret})
    assert ("geheim" in shown, "anderes" in shown) == (False, False)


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

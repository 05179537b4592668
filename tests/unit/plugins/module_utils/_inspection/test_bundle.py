# SPDX-License-Identifier: GPL-3.0-or-later
"""A support bundle loses secrets, keeps what helps, and stays within its limits."""

from __future__ import annotations

import base64
import json
import os
import random
import sys
import textwrap
import time

import pytest

from ansible_collections.kubeadm.ha.plugins.module_utils._inspection import bundle

SCRUBBER = bundle.Scrubber()
SECRET = "hunter2hunter2ab"
BODY = textwrap.wrap(base64.b64encode(random.Random(1).randbytes(48 * 5 + 9)).decode(), 64)
PEM = ["-----BEGIN RSA PRIVATE KEY-----", *BODY, "-----END RSA PRIVATE KEY-----"]


@pytest.mark.parametrize(
    "text",
    [
        "join abcdef.$ now",
        "got eyJhbGciOiJSUzI1NiJ9.eyJzdWIiOiJhIn0.$",
        "via http://me:$@proxy:3128",
        "via http://me:a/b@$@proxy:3128",
        "via https://$@example.com",
        "via me:$@proxy:3128",
        "get https://example.com/a?X-Amz-Signature=$",
        "run --token=$",
        "dbPass: $",
        "run --certificate-key $",
        'run --password="two $"',
        "- --password\n- $",
        'log "Authorization: Basic $"',
        "sent Bearer $",
        'log {"clientSecret":"a \\" $"}',
        'log "{\\"password\\":\\"a $\\"}"',
        'log {"name":"DB_PASSWORD","value":"$"}',
        'log {"env":[{"name":"A","value":"$"}]}',
        "log Env:[]EnvVar{EnvVar{Name:A,Value:a,\n$,ValueFrom:nil,},}",
        "  password = 'two $'",
        '  auth = "$"',
        "password: two $",
        "password: |\n  one\n\n  $",
        "- name: oidc-client-secret\n  value: $",
        "  env:\n  - name: A\n    value: $",
        "- env:\n  - value: |\n      name: a\n      $\n    name: A",
        "  env:\n  - name: A\n    value: |\n      name: $",
        "  extraEnvs: [{name: A,\n    value: $}]",
        "    kubectl.kubernetes.io/last-applied-configuration: |\n      $",
        'Environment="A=b" "C=$"',
        "  auth_pass $",
        "  stats auth me:$",
        "  user me insecure-password $",
    ],
)
def test_secret_is_removed_and_the_next_line_stays(text):
    found = SCRUBBER.text(text.replace("$", SECRET) + "\nimage: next\n")
    assert SECRET not in found
    assert found.endswith("\nimage: next\n")


@pytest.mark.parametrize(
    "text",
    [
        "    - --tls-private-key-file=/etc/kubernetes/pki/apiserver.key",
        "    - --enable-bootstrap-token-auth=true",
        "    - --authorization-mode=Node,RBAC",
        "authorization:\n  mode: Webhook",
        f"image: registry.example.com:5000/pause:3.10@sha256:{'ab' * 32}",
        'E1226 kubelet.go:12] "Failed" err="Get \\"https://10.0.0.1:6443/api/v1/nodes?limit=500\\": refused"',
        "open /var/lib/kubelet/pods/volumes/projected/something/long: ValidatingAdmissionPolicyBinding",
        "tokencleaner.go:12] PodReadyToStartContainers",
    ],
)
def test_useful_text_stays(text):
    assert SCRUBBER.text(text) == text


@pytest.mark.parametrize("separator", ["\n", "\\n", " ", "\n2026-01-01T00:00:00 cp1 kubelet[1]: "])
@pytest.mark.parametrize("lines", [PEM, PEM[:3], PEM[3:], PEM[2:-1]], ids=["whole", "head", "tail", "middle"])
def test_key_is_removed_also_in_part(lines, separator):
    found = SCRUBBER.text(separator.join(lines))
    assert [line for line in BODY if line[:8] in found] == []


def test_encoded_key_and_certificate_key_are_removed():
    assert SCRUBBER.text("a " + base64.b64encode("\n".join(PEM).encode()).decode()) == "a ***"
    key = random.Random(2).randbytes(32).hex()
    first, second = SCRUBBER.text(f"{key} {key}").split()
    assert first == second
    assert key[:8] not in first


@pytest.mark.parametrize("form", ['p@ss "wörd', "p%40ss%20%22w%C3%B6rd", 'p@ss \\"w\\u00f6rd', "cEBzcyAid8O2"])
def test_password_of_the_inventory_is_removed_in_each_form(form):
    assert bundle.Scrubber(['p@ss "wörd', ""]).text(f"a {form} b") == "a *** b"


def test_object_keeps_its_structure():
    annotations = {"kubectl.kubernetes.io/last-applied-configuration": SECRET, "a/token": SECRET, "b": "c"}
    given = {"annotations": annotations, "env": [{"name": "A", "value": SECRET}], "args": ["--token", SECRET, "-v"]}
    expected = {"annotations": {"a/token": "***", "b": "c"}, "env": [{"name": "A"}], "args": ["--token", "***", "-v"]}
    assert SCRUBBER.document(given) == expected


@pytest.mark.parametrize("piece", ["a", "-", " ", "a:", "://", "token", "\\", "eyJ", 'token="', "name: "])
def test_long_line_is_scrubbed_in_time(piece):
    begin = time.process_time()
    SCRUBBER.text(piece * (50_000 // len(piece)))
    assert time.process_time() - begin < 1


def test_links_and_pipes_are_not_read(tmp_path):
    (tmp_path / "keys").mkdir()
    for name in ("a", "b"):
        (tmp_path / "keys" / name).write_text(SECRET)
    (tmp_path / "link").symlink_to("keys/a")
    (tmp_path / "folder").symlink_to("keys")
    os.link(tmp_path / "keys/b", tmp_path / "hard")
    os.mkfifo(tmp_path / "pipe")
    for name in ("link", "folder/a", "hard", "pipe"):
        with pytest.raises(bundle.Missing):
            bundle.read_file(str(tmp_path / name), SCRUBBER)


def test_long_sources_keep_whole_lines(tmp_path, monkeypatch):
    monkeypatch.setattr(bundle, "SOURCE_BYTES", 10)
    (tmp_path / "a").write_text("one\ntwo\nthree\nfour\n")
    text, cut = bundle.read_file(str(tmp_path / "a"), SCRUBBER)
    assert (text, "first 10 bytes" in cut) == ("one\ntwo", True)
    text, cut = bundle.read_command(["cat", str(tmp_path / "a")], SCRUBBER)
    assert (text, "last 10 bytes" in cut) == ("four\n", True)


def test_log_has_joined_lines_and_no_audit_events(tmp_path):
    lines = ["stderr P run --tok", 'stdout P {"auditID":"1",', f"stderr F en={SECRET}", 'stdout F "user":"me"}']
    (tmp_path / "0.log").write_text("".join(f"T {line}\n" for line in lines))
    assert bundle.read_log(str(tmp_path / "0.log"), SCRUBBER) == ("T run --token=***\n", "without audit events")


def test_host_has_limits_of_size_and_time():
    hanging = [sys.executable, "-c", "import time; time.sleep(60)"]
    sources = {
        "cut": lambda: ("123456", "why"),
        "large": lambda: ("123456", ""),
        "small": lambda: ("1", ""),
        "hangs": lambda: bundle.read_command(hanging, SCRUBBER),
        "late": lambda: ("1", ""),
    }
    files, notes = bundle.gather(sources.items(), 10, 0.5)
    assert files == {"cut": "123456", "small": "1"}
    assert notes == {
        "cut": "cut: why",
        "large": "missing: over the size limit of the host",
        **dict.fromkeys(("hangs", "late"), "missing: over the time limit"),
    }


def test_endless_list_is_cut_and_stays_json(monkeypatch):
    monkeypatch.setattr(bundle, "LIST_BYTES", 100)
    text, cut = bundle.read_list(lambda _path: {"items": [{"a": 1}], "metadata": {"continue": "x"}}, "/?", SCRUBBER)
    assert len(json.loads(text)) == 7
    assert "size limit" in cut


def test_api_that_cannot_be_asked_is_tried_once(tmp_path, monkeypatch):
    monkeypatch.setattr(bundle.constants, "ADMIN_CONF", str(tmp_path / "none"))
    files, notes = bundle.gather(bundle._of_api(SCRUBBER), 100, 5)
    first, *others = notes.values()
    assert files == {}
    assert "[NoKubeconfig]" in first
    assert set(others) == {"missing: the API server does not answer"}

# SPDX-License-Identifier: GPL-3.0-or-later
"""Credentials for joins are checked before kubeadm runs. Errors that can be temporary are left to kubeadm."""

from __future__ import annotations

import contextlib
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

import pytest

from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import Problem
from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes import client as kube_api
from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes import join_check, join_tokens, kubeconfig
from ansible_collections.kubeadm.ha.plugins.module_utils._pki import x509
from ansible_collections.kubeadm.ha.tests.unit.plugins.helpers import https_server
from ansible_collections.kubeadm.ha.tests.unit.plugins.helpers.certificates import Identity

TOKEN = join_tokens.parse_token("abcdef.0123456789abcdef")
UPLOADED = {"metadata": {"name": "kubeadm-certs"}, "data": {}}


class Cluster:
    """An API server that publishes its CA, and accepts one token."""

    def __init__(self, ca: Identity) -> None:
        text = kubeconfig.render(cluster="", user="", config=kubeconfig.Kubeconfig("https://192.0.2.10:6443", ca.pem))
        self.info: https_server.Answer = (200, {"kind": "ConfigMap", "data": {"kubeconfig": text}})
        self.uploaded: https_server.Answer = (200, UPLOADED)
        self.refusals = 0
        self.server: https_server.Server

    def answer(self, request: https_server.Request) -> https_server.Answer:
        if request.authorization is None:
            return self.info
        assert request.authorization == f"Bearer {TOKEN}"
        if self.refusals:
            self.refusals -= 1
            return 401, {"message": "Unauthorized"}
        return self.uploaded if request.path == join_tokens.UPLOADED else self.info

    @property
    def sent_token(self) -> bool:
        return any(request.authorization for request in self.server.requests)


@pytest.fixture
def cluster(ca: Identity, tmp_path: Path) -> Iterator[Cluster]:
    cluster = Cluster(ca)
    with contextlib.ExitStack() as stack:
        cluster.server = stack.enter_context(https_server.serve(cluster.answer, ca, tmp_path))
        yield cluster


@pytest.fixture
def check(cluster: Cluster, ca: Identity) -> Callable[..., list[Problem]]:
    def run(**changes: Any) -> list[Problem]:
        ca_hash = changes.pop("ca_hash", x509.parse(ca.pem).public_key_hash)
        endpoint = cluster.server.url.partition("//")[2]
        return join_check.check("w1", endpoint, TOKEN, ca_hash, **{"downloads": True, "patience": 0, **changes})

    return run


Check = Callable[..., list[Problem]]


@pytest.mark.parametrize("downloads", [True, False])
def test_valid_credentials_have_no_problem(cluster: Cluster, check: Check, downloads: bool) -> None:
    assert check(downloads=downloads) == []
    assert cluster.server.paths[-1] == (join_tokens.UPLOADED if downloads else kube_api.CLUSTER_INFO)


def test_wrong_discovery_hash_is_an_error_and_the_token_is_not_sent(
    cluster: Cluster, check: Check, ca: Identity
) -> None:
    (problem,) = check(ca_hash=f"sha256:{'0' * 64}")
    assert (problem.host, problem.subject) == ("w1", "discovery hash")
    assert x509.parse(ca.pem).public_key_hash in problem.found
    assert not cluster.sent_token


def test_discovery_hash_can_be_in_upper_case(check: Check, ca: Identity) -> None:
    assert check(ca_hash=x509.parse(ca.pem).public_key_hash.upper()) == []


def test_rejected_token_is_an_error_that_does_not_show_it(cluster: Cluster, check: Check) -> None:
    cluster.refusals = 100
    (problem,) = check()
    assert problem.subject == "bootstrap token abcdef"
    assert TOKEN.secret not in str(problem)
    assert problem.code == "BootstrapToken"


def test_token_that_is_not_known_yet_is_sent_again(
    cluster: Cluster, check: Check, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("time.sleep", lambda _seconds: None)
    cluster.refusals = 3
    assert check(patience=60) == []


def test_missing_uploaded_certificates_are_an_error(cluster: Cluster, check: Check) -> None:
    cluster.uploaded = (404, {"message": "not found"})
    (problem,) = check()
    assert (problem.subject, problem.found) == ("uploaded certificates", "none in the cluster")
    assert check(downloads=False) == []


@pytest.mark.parametrize(("whose", "refused"), [("abcdef", False), ("fedcba", True)], ids=["own", "another's"])
def test_certificates_of_another_run_are_an_error(cluster: Cluster, check: Check, whose: str, refused: bool) -> None:
    cluster.uploaded = (200, join_tokens.upload_for(UPLOADED, whose))
    found = check()
    assert bool(found) == refused
    if refused:
        assert found[0].code == "UploadedCertificates"
        assert found[0].found.endswith("token fedcba")


@pytest.mark.parametrize("answer", [(403, {}), (500, {}), (200, "no JSON")], ids=["forbidden", "fails", "invalid"])
def test_temporary_errors_of_the_api_are_ignored(cluster: Cluster, check: Check, answer: https_server.Answer) -> None:
    cluster.info = answer
    assert check() == []
    assert not cluster.sent_token


def test_missing_permission_to_read_certificates_is_ignored(cluster: Cluster, check: Check) -> None:
    cluster.uploaded = (403, {"message": "forbidden"})
    assert check() == []


def test_endpoint_that_does_not_answer_is_ignored() -> None:
    endpoint = https_server.unused_url().partition("//")[2]
    assert join_check.check("w1", endpoint, TOKEN, f"sha256:{'0' * 64}", downloads=False, patience=0) == []

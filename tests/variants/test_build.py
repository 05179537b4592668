# SPDX-License-Identifier: GPL-3.0-or-later
"""A build with other settings than the lab's own, and a second run that changes nothing."""

from __future__ import annotations

import base64
import contextlib
from collections.abc import Iterator
from pathlib import Path

import pytest
from secrecy import expect_all_kinds_of_secrets
from states import building
from support import Run, api, host, node_is_ready, playbook, succeed
from variant_cluster import RECEIVER_KEY, VARIANTS

pytestmark = pytest.mark.state("empty")


@pytest.fixture(scope="module")
def checked(hosts: None, inventory: Path, keeps_lab: bool) -> Run:
    """The build in check mode, on bare hosts."""
    if keeps_lab:
        pytest.skip("with --keep-lab, the hosts are not bare")
    return succeed(playbook("--check", "--diff", inventory=inventory))


@pytest.fixture(scope="module")
def build(hosts: None, inventory: Path, keeps_lab: bool) -> Iterator[Run]:
    """The run that builds the cluster. Its high verbosity extends the search for secrets."""
    # No test of this file changes the cluster, so it can become the saved state afterwards.
    with contextlib.nullcontext() if keeps_lab else building(VARIANTS):
        yield succeed(playbook("-vvvv", "--diff", inventory=inventory))


def test_check_mode_reports_the_same_changes_as_the_build(checked: Run, build: Run) -> None:
    assert checked.changes == build.changes
    assert checked.subjects == build.subjects


def test_even_number_of_control_planes_gives_a_warning(build: Run) -> None:
    assert "Warning: cluster: control planes: found 2, " in build.output


def test_every_node_is_ready(build: Run) -> None:
    names = {node["metadata"]["name"] for node in api().get("/api/v1/nodes")["items"]}
    assert {"cp1", "cp2", "w1", "trixie1"} <= names
    assert all(node_is_ready(name) for name in names)


def test_output_and_logs_contain_no_secrets_of_the_manifest(build: Run) -> None:
    kept = base64.b64decode(api().get("/api/v1/namespaces/pod-network/secrets/keys")["data"]["psk"])
    # The plain text, and its base64 inside a longer text for each alignment.
    secrets = [kept.decode(), *(base64.b64encode(b" " * lead + kept)[4:28].decode() for lead in range(3))]
    for text in (build.output, host("cp1").check_output("journalctl --no-pager")):
        assert [secret for secret in secrets if secret in text] == []
    assert "Secret keys" in build.output


def test_no_certificates_were_uploaded_and_the_receivers_key_was_deleted(build: Run) -> None:
    assert api().find("/api/v1/namespaces/kube-system/secrets/kubeadm-certs") is None
    assert not host("cp2").file(RECEIVER_KEY).exists


@pytest.mark.parametrize(
    "arguments",
    [pytest.param((), id="run"), pytest.param(("--check", "--diff"), id="check")],
)
def test_second_run_changes_nothing(build: Run, inventory: Path, arguments: tuple[str, ...]) -> None:
    run = succeed(playbook(*arguments, inventory=inventory))
    assert set(run.changed.values()) == {0}


def test_search_covers_all_kinds_of_secrets(build: Run) -> None:
    """The control planes received encrypted keys from each other, so there is no certificate key."""
    expect_all_kinds_of_secrets(control_planes=2, certificate_keys=False)

# SPDX-License-Identifier: GPL-3.0-or-later
"""One run renews certificates that expire soon or have expired.

The playbook uses the modules certificates_plan, certificate_renew, kubelet_certificate and static_pod_restart.
"""

from __future__ import annotations

import json

import pytest
from aging import age
from support import JOBS, NODES, Run, answers, eventually, lab, needs_attention, node_is_ready, succeed
from support import playbook as run_playbook
from traffic import Writer

pytestmark = pytest.mark.state("stacked")

BOOK = "playbooks/certificates.yml"
JOB = f"{JOBS}/certificates.yml"
RENEW = ("-e", "certificates_renew=true")


def playbook(*argv: str, book: str = BOOK) -> Run:
    return run_playbook(*argv, book=book)


def expect_healthy_cluster() -> None:
    eventually(answers, "the API answers")
    for name in NODES:
        eventually(lambda name=name: node_is_ready(name), f"{name} is Ready")


def test_listing_changes_nothing() -> None:
    run = succeed(playbook())
    assert "/etc/kubernetes/pki/apiserver.crt" in run.output
    assert set(run.changed.values()) == {0}
    succeed(playbook(book=JOB))


def test_listing_continues_without_a_host_that_does_not_answer() -> None:
    closed_port = {"ansible_port": "{{ 1 if inventory_hostname == 'w1' else 22 }}"}
    run = needs_attention(playbook("-e", json.dumps(closed_port)))
    assert "/etc/kubernetes/pki/apiserver.crt" in run.output
    assert "[Unreachable]" in run.output


def test_renews_certificates_that_expire_soon_while_a_client_writes() -> None:
    age(days=5)
    assert "[CertificateExpires]" in succeed(playbook(book="playbooks/plan.yml")).output
    assert "[NeedsAttention]" in playbook(book=JOB).output
    with Writer("certificates") as writer:
        succeed(playbook(*RENEW))
        writer.goes_on()
    assert writer.wrong == writer.lost() == []
    print(f"\nrenewal: the longest gap was {writer.longest_gap:.1f} s")
    assert "[CertificateExpires]" not in playbook(book="playbooks/plan.yml").output
    expect_healthy_cluster()
    assert set(succeed(playbook(*RENEW)).changed.values()) == {0}


def test_renews_expired_certificates_without_an_api_server() -> None:
    age(days=-1)
    lab("power-off", *NODES)
    lab("power-on", *NODES)
    plan = playbook(book="playbooks/plan.yml")
    assert plan.code != 0
    assert "[CertificateExpired]" in plan.output
    succeed(playbook(*RENEW))
    expect_healthy_cluster()
    assert set(succeed(playbook(*RENEW)).changed.values()) == {0}

# SPDX-License-Identifier: GPL-3.0-or-later
"""Each certificate that expires soon is renewed or reported."""

from __future__ import annotations

import datetime

import pytest
from hypothesis import given
from hypothesis import strategies as st

from ansible_collections.kubeadm.ha.plugins.module_utils._common import constants
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER, Problem
from ansible_collections.kubeadm.ha.plugins.module_utils._pki import expiry
from ansible_collections.kubeadm.ha.plugins.module_utils._pki import files as pki
from ansible_collections.kubeadm.ha.plugins.module_utils._pki.expiry import Expiry
from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations.certificates.plan import plan
from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations.certificates.request import Host, Request
from ansible_collections.kubeadm.ha.plugins.plugin_utils._subjects.control_plane import certificates
from ansible_collections.kubeadm.ha.tests.unit.plugins.plugin_utils._operations.test_ca_rotation import OLD, cluster

NOW = datetime.datetime(2026, 12, 19, tzinfo=datetime.timezone.utc)
YEAR = datetime.timedelta(days=365)
KEYS = frozenset(str(pair.private) for pair in (pki.CLUSTER_CA, pki.FRONT_PROXY_CA, pki.ETCD_CA))
API_SERVER, ETCD_CLIENT = pki.LEAVES[0].public, pki.ETCD_CLIENT.public
FOREIGN = "/etc/etcd/client.crt"
PATHS = [*expiry.AUTHORITIES, *expiry.BY_KUBEADM, constants.KUBELET_CERTIFICATE, expiry.KUBELET_SERVING.public, FOREIGN]


def until(days: float, *paths: str) -> tuple[Expiry, ...]:
    """Certificates that are valid for a year in total, and for these days from now."""
    ends = NOW + datetime.timedelta(days=days)
    return tuple(Expiry(ends, ends - YEAR, path) for path in paths)


def renewal(hosts, **more):
    return plan(Request(hosts, 30, renew=True, **more))


@given(st.dictionaries(st.sampled_from(PATHS), st.integers(-400, 300)), st.sets(st.sampled_from(sorted(KEYS))))
def test_each_due_certificate_is_renewed_or_reported(lives: dict[str, int], keys: set[str]) -> None:
    found = tuple(one for path, days in lives.items() for one in until(days, path))
    planned = renewal({"cp1": Host(found, authority_keys=frozenset(keys), now=NOW)})
    work = planned.values["hosts"]["cp1"]
    requested = {path for path, kind in expiry.BY_KUBEADM.items() if kind.name in work["requests"]}
    renewed = {*work["kubeadm"], *requested, *work["kubelet"]}
    due = {one.path for one in found if one.is_due(NOW, 30)}
    assert renewed <= due
    assert len(planned.values["warnings_found"]) + len(planned.refusals) == len(due - renewed)


def test_control_plane_signs_with_its_own_keys_and_requests_the_rest() -> None:
    peer = pki.leaf("etcd/peer").public
    hosts = {
        "cp1": Host(until(5, API_SERVER, ETCD_CLIENT), authority_keys=KEYS - {str(pki.ETCD_CA.private)}, now=NOW),
        "etcd1": Host(until(5, peer), authority_keys=KEYS, now=NOW),
        "w1": Host(until(-1, constants.KUBELET_CERTIFICATE), now=NOW),
    }
    planned = renewal(hosts)
    assert planned.refusals == planned.values["warnings_found"] == []
    assert planned.values["signer"] == "etcd1"
    assert planned.values["hosts"]["cp1"]["kubeadm"] == [API_SERVER]
    assert planned.values["hosts"]["cp1"]["requests"] == ["apiserver-etcd-client"]
    assert planned.groups["cp1"] == ["certificates_kubeadm", "certificates_requests", "certificates_pods"]
    assert planned.values["hosts"]["etcd1"]["kubeadm"] == [peer]
    assert planned.groups["w1"] == ["certificates_kubelet", "certificates_token"]
    renewals = [step.action for step in planned.changes if step.subject == "cp1"][:2]
    assert renewals == [f"renew {API_SERVER}", "renew apiserver-etcd-client"]
    assert ("etcd1", f"renew {peer}") in [(step.subject, step.action) for step in planned.changes]
    assert planned.text.count(API_SERVER) == 1, "only in the list of certificates"
    assert "restart" not in planned.text, "the steps stand once"


def test_interrupted_renewal_continues_with_restarts() -> None:
    planned = renewal({"cp1": Host(until(365, API_SERVER), outdated_pods=("etcd",), now=NOW)})
    assert planned.groups == {"cp1": ["certificates_pods"]}
    assert [change.action for change in planned.changes] == ["restart the pods that use former certificates"]


@pytest.mark.parametrize(("days", "is_valid", "is_checked"), [(5, True, True), (-5, True, False), (5, False, False)])
def test_check_before_restarts_prevents_no_urgent_renewal(days, is_valid, is_checked):
    hosts = {"cp1": Host(until(days, API_SERVER), authority_keys=KEYS, now=NOW)}
    groups = renewal(hosts, has_valid_inventory=lambda: is_valid).groups["cp1"]
    assert ("certificates_look_first" in groups) == is_checked
    assert "certificates_kubeadm" in groups


def test_stage_of_the_replacement_is_one_step_and_renews_nothing():
    hosts = {
        name: Host(until(5, constants.KUBELET_CERTIFICATE), now=NOW, trust=ca) for name, ca in cluster(OLD).items()
    }
    planned = renewal(hosts, rotate_ca="a" * 12)
    assert not planned.refusals
    steps = [(change.subject, change.action) for change in planned.changes]
    assert steps == [
        *((host, "do stage 1 of the CA rotation") for host in ("cp1", "cp2", "w1")),
        ("controller", "renew the kubeconfigs that do not trust the same CAs"),
    ]
    assert planned.groups["w1"] == ["certificates_ca_workers", "certificates_ca_first_stage"]


def test_unreachable_host_prevents_a_renewal_but_not_a_list() -> None:
    listing = plan(Request({"w1": None}))
    assert [problem.code for problem in renewal({"w1": None}).refusals] == ["Unreachable"]
    assert [problem.code for problem in listing.left] == ["Unreachable"]
    assert listing.values["warnings_found"] == [*map(str, listing.left)]
    assert listing.refusals == []


def test_expired_ca_prevents_a_renewal() -> None:
    planned = renewal({"cp1": Host(until(-1, pki.CLUSTER_CA.public), now=NOW)})
    assert [problem.code for problem in planned.refusals] == [certificates.EXPIRED]


def test_server_that_still_uses_its_old_certificate_is_reported() -> None:
    (new,), (old,) = until(365, API_SERVER), until(5, "port 6443")
    (line,) = renewal({"cp1": Host((new,), served=(old,), now=NOW)}, renewed=True).failure.splitlines()
    assert line.startswith("cp1: ") and "[CertificateNotRenewed]" in line
    assert renewal({"cp1": Host((new,), served=(new,), now=NOW)}, renewed=True).failure == ""


@pytest.mark.parametrize(
    ("days", "path", "refused", "warned"),
    [
        (5, API_SERVER, [], [certificates.EXPIRES]),
        (-5, API_SERVER, [certificates.EXPIRED], []),
        (-5, constants.SUPER_ADMIN_CONF, [], [certificates.EXPIRED]),
        (5, pki.CLUSTER_CA.public, [], [certificates.EXPIRES]),
    ],
)
def test_plan_of_a_cluster_reports_expiring_certificates(
    days: int, path: str, refused: list[str], warned: list[str]
) -> None:
    refusals, warnings = certificates.check({"cp1": until(days, path)}, NOW)
    assert [problem.code for problem in refusals] == refused
    assert [problem.code for problem in warnings] == warned


def test_expired_certificates_replace_the_error_for_unreachable_api_servers() -> None:
    silent = Problem(CLUSTER, "API servers", "none", "one", "Bring it back.", certificates.SILENT)
    other = Problem("w1", "node name", "a", "b", "Correct it.")
    expired, _warnings = certificates.check({"cp1": until(-5, API_SERVER)}, NOW)
    assert certificates.explained([silent, other], expired) == [*expired, other]
    assert certificates.explained([silent, other], []) == [silent, other]


def test_summary_names_new_certificates_that_expire_within_the_days():
    new = Expiry(NOW + datetime.timedelta(days=100), NOW, API_SERVER)
    summary = plan(Request({"cp1": Host((new,), authority_keys=KEYS, now=NOW)}, 360, renew=True)).values["summary"]
    assert "No certificate" not in summary
    assert f"{API_SERVER} on cp1, on 2027-03-29" in summary


@pytest.mark.parametrize("days", [10, 300])
def test_run_waits_for_the_cluster_only_if_its_plan_has_checked_etcd(days):
    ends = datetime.datetime.now(datetime.timezone.utc) + datetime.timedelta(days=days)
    host = Host(until(300, API_SERVER), authority_keys=KEYS, now=NOW)
    planned = renewal({"cp1": host}, kubeconfigs=[Expiry(ends, ends - YEAR, "/k/jane.kubeconfig")])
    is_due = days < 30
    assert [step.action for step in planned.changes] == ["renew the kubeconfig jane.kubeconfig"] * is_due
    assert planned.values["has_work"] == is_due == (planned.groups == {"cp1": ["certificates_look_first"]})

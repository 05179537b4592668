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
from ansible_collections.kubeadm.ha.plugins.plugin_utils._subjects.control_plane import certificates
from ansible_collections.kubeadm.ha.plugins.plugin_utils._subjects.control_plane.certificates import Look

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


@given(st.dictionaries(st.sampled_from(PATHS), st.integers(-400, 300)), st.sets(st.sampled_from(sorted(KEYS))))
def test_each_due_certificate_is_renewed_or_reported(lives: dict[str, int], keys: set[str]) -> None:
    found = tuple(one for path, days in lives.items() for one in until(days, path))
    plan = certificates.decide({"cp1": Look(found, authority_keys=frozenset(keys), now=NOW)}, 30, renews=True)
    work = plan.work.get("cp1", certificates.Work())
    renewed = {*work.kubeadm, *work.requests, *work.kubelet}
    due = {one.path for one in found if one.is_due(NOW, 30)}
    assert renewed <= due
    assert len(plan.warnings) + len(plan.refusals) == len(due - renewed)


def test_control_plane_signs_with_its_own_keys_and_requests_the_rest() -> None:
    looks = {
        "cp1": Look(until(5, API_SERVER, ETCD_CLIENT), authority_keys=KEYS - {str(pki.ETCD_CA.private)}, now=NOW),
        "etcd1": Look(until(5, pki.leaf("etcd/peer").public), authority_keys=KEYS, now=NOW),
        "w1": Look(until(-1, constants.KUBELET_CERTIFICATE), now=NOW),
    }
    plan = certificates.decide(looks, 30, renews=True)
    assert plan.refusals == plan.warnings == []
    assert plan.signer == "etcd1"
    assert plan.work["cp1"].kubeadm == {API_SERVER: "apiserver"}
    assert plan.work["cp1"].requests == {ETCD_CLIENT: "apiserver-etcd-client"}
    assert plan.work["cp1"].groups == ["certificates_kubeadm", "certificates_requests", "certificates_pods"]
    assert plan.work["etcd1"].kubeadm == {pki.leaf("etcd/peer").public: "etcd-peer"}
    assert plan.work["w1"].groups == ["certificates_kubelet", "certificates_token"]


def test_interrupted_renewal_continues_with_restarts() -> None:
    looks = {"cp1": Look(until(365, API_SERVER), outdated_pods=("etcd",), now=NOW)}
    assert certificates.decide(looks, 30, renews=True).work["cp1"].groups == ["certificates_pods"]


def test_unreachable_host_prevents_a_renewal_but_not_a_list() -> None:
    renewal, listing = (certificates.decide({"w1": None}, 30, renews=renews) for renews in (True, False))
    assert [problem.code for problem in renewal.refusals] == ["Unreachable"]
    assert [problem.code for problem in listing.warnings] == ["Unreachable"]
    assert listing.refusals == []


def test_expired_ca_prevents_a_renewal() -> None:
    plan = certificates.decide({"cp1": Look(until(-1, pki.CLUSTER_CA.public), now=NOW)}, 30, renews=True)
    assert [problem.code for problem in plan.refusals] == [certificates.EXPIRED]


def test_server_that_still_uses_its_old_certificate_is_reported() -> None:
    (new,), (old,) = until(365, API_SERVER), until(5, "port 6443")
    plan = certificates.decide({"cp1": Look((new,), served=(old,), now=NOW)}, 30, renews=True)
    assert [(problem.host, problem.code) for problem in certificates.left(plan)] == [("cp1", "CertificateNotRenewed")]
    assert certificates.left(certificates.decide({"cp1": Look((new,), served=(new,), now=NOW)}, 30, renews=True)) == []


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

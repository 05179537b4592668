# SPDX-License-Identifier: GPL-3.0-or-later
"""The cluster's CA is replaced in three stages, which the plan finds again after any interruption."""

from __future__ import annotations

import datetime
from dataclasses import replace

import pytest

from ansible_collections.kubeadm.ha.plugins.module_utils._common import constants
from ansible_collections.kubeadm.ha.plugins.module_utils._pki.expiry import KUBELET_REQUESTED_SERVING
from ansible_collections.kubeadm.ha.plugins.module_utils._pki.x509 import Certificate
from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations.certificates import ca_rotation
from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations.certificates.ca_rotation import (
    API_SERVER,
    REMOVE,
    SIGN,
    TRUST,
    Trust,
)

BEGINS = datetime.datetime(2026, 12, 20, tzinfo=datetime.timezone.utc)
KUBELET, ADMIN = constants.KUBELET_CERTIFICATE, constants.ADMIN_CONF
NODES = frozenset({"cp1", "cp2", "w1"})


def authority(name: str) -> Certificate:
    digits = f"sha256:{name * 12}"
    return Certificate(digits, digits, "kubernetes", BEGINS, BEGINS, subject_id=name, pem=f"{name}\n")


OLD, NEW, OTHER = authority("a"), authority("b"), authority("c")


def node(name: str, *ca: Certificate, signer: Certificate = OLD, **more: object) -> Trust:
    """A node whose certificates this CA has signed. Names of control planes begin with ``cp``."""
    signs = name.startswith("cp")
    paths = (KUBELET, API_SERVER, ADMIN) if signs else (KUBELET,)
    found = Trust(
        ca=ca,
        trusted={constants.KUBELET_CONF: frozenset(one.public_key_hash for one in ca)},
        signers=dict.fromkeys(paths, signer.subject_id),
        signs=signs,
        node=name,
        nodes=NODES if signs else frozenset(),
    )
    return replace(found, **more)  # type: ignore[arg-type]


def cluster(*ca: Certificate, **more: object) -> dict[str, Trust]:
    return {name: node(name, *ca, **more) for name in sorted(NODES)}  # type: ignore[arg-type]


def advance(hosts: dict[str, Trust], names: frozenset[str] | set[str] = NODES) -> dict[str, Trust]:
    """Do the next stage as the playbook does it, on these hosts only."""
    rotation = ca_rotation.decide(hosts)
    done = dict(hosts)
    for name in sorted(names):
        before, step = hosts[name], rotation.steps[name]
        pems = [*step.ca.splitlines(), *(["b"] if "certificates_ca_first_stage" in step.groups else [])]
        ca = tuple(authority(pem) for pem in dict.fromkeys(pems))
        renewed = {*step.renew, *([KUBELET] if step.kubelet else [])}
        renewed |= {API_SERVER} if "certificates_ca_api_servers" in step.groups else set()
        waits = before.signs and rotation.stage == TRUST and before.ca[0] == OLD
        done[name] = replace(
            node(name, *ca, next=NEW if waits else None),
            signers={path: ca[0].subject_id if path in renewed else by for path, by in before.signers.items()},
        )
    return done


def test_three_stages_replace_it() -> None:
    hosts, stages = cluster(OLD), []
    for _stage in range(3):
        rotation = ca_rotation.decide(hosts)
        assert rotation.former == OLD
        assert ca_rotation.confirm(rotation, "a" * 12) == []
        stages.append(rotation.stage)
        hosts = advance(hosts)
        assert ca_rotation.left(ca_rotation.decide(hosts), rotation.stage) == []
    assert stages == [TRUST, SIGN, REMOVE]
    assert hosts == cluster(NEW, signer=NEW)


@pytest.mark.parametrize("done", range(3))
@pytest.mark.parametrize("names", [{"cp1"}, {"cp1", "cp2"}])  # control planes come first
def test_interrupted_stage_continues_with_the_same_command(done: int, names: set[str]) -> None:
    hosts = cluster(OLD)
    for _stage in range(done):
        hosts = advance(hosts)
    stage = ca_rotation.decide(hosts).stage
    rotation = ca_rotation.decide(advance(hosts, names))
    assert ca_rotation.confirm(rotation, "a" * 12) == []
    assert rotation.stage == stage
    assert [problem.code for problem in ca_rotation.left(rotation, stage)] == ["CertificateNotRenewed"]
    assert ca_rotation.decide(advance(advance(hosts, names))).stage == ca_rotation.decide(advance(hosts)).stage


def test_stage_continues_after_the_loss_of_control_planes() -> None:
    """recover.yml restores etcd on the last one, and deletes the nodes of the others."""
    hosts = advance(advance(cluster(OLD)), {"cp1"})
    for survivor in ("cp1", "cp2"):
        nodes = frozenset({survivor, "w1"})
        left = {name: replace(hosts[name], nodes=nodes if name == survivor else frozenset()) for name in nodes}
        rotation = ca_rotation.decide(left)
        assert (rotation.former, rotation.stage, rotation.problems) == (OLD, SIGN, ())


def test_api_servers_keep_their_certificates_until_the_last_stage() -> None:
    signing = ca_rotation.decide(cluster(OLD, NEW, next=NEW))
    assert signing.steps["cp1"].renew == (ADMIN,)
    assert signing.steps["cp1"].kubelet
    removing = ca_rotation.decide(advance(cluster(OLD, NEW, next=NEW)))
    assert "certificates_ca_api_servers" in removing.steps["cp1"].groups


def test_requested_certificates_of_kubelets_are_replaced_before_the_last_stage() -> None:
    hosts = advance(advance(cluster(OLD)))
    for signer, codes in ((OLD, ["FormerCA"]), (NEW, [])):
        signers = {**hosts["w1"].signers, KUBELET_REQUESTED_SERVING: signer.subject_id}
        rotation = ca_rotation.decide({**hosts, "w1": replace(hosts["w1"], signers=signers)})
        assert rotation.stage == REMOVE
        assert [problem.code for problem in ca_rotation.confirm(rotation, rotation.id)] == codes


def test_one_control_plane_creates_the_ca_and_others_get_copies() -> None:
    rotation = ca_rotation.decide(cluster(OLD))
    copies = [host for host, step in rotation.steps.items() if "certificates_ca_copies" in step.groups]
    assert (rotation.creator, copies) == ("cp1", ["cp2"])
    interrupted = ca_rotation.decide({**cluster(OLD), "cp2": node("cp2", OLD, next=NEW)})
    copies = [host for host, step in interrupted.steps.items() if "certificates_ca_copies" in step.groups]
    assert (interrupted.creator, copies) == ("cp2", ["cp1"])


def test_kubeconfig_without_the_new_ca_repeats_the_first_stage() -> None:
    """kubeadm upgrade writes such kubeconfigs."""
    former = {ADMIN: frozenset({OLD.public_key_hash})}
    hosts = {**cluster(OLD, NEW, next=NEW), "cp2": node("cp2", OLD, NEW, next=NEW, trusted=former)}
    assert ca_rotation.decide(hosts).stage == TRUST


def test_node_that_joined_with_the_former_ca_only_causes_no_third_one() -> None:
    hosts = {**advance(advance(cluster(OLD))), "w1": node("w1", OLD)}
    rotation = ca_rotation.decide(hosts)
    assert rotation.stage == TRUST
    assert not [host for host, step in rotation.steps.items() if "certificates_ca_first_stage" in step.groups]
    for _stage in range(3):
        hosts = advance(hosts)
    assert hosts == cluster(NEW, signer=NEW)


def test_published_former_ca_continues_the_last_stage() -> None:
    rotation = ca_rotation.decide(cluster(NEW, signer=NEW, published=(NEW, OLD)))
    assert (rotation.former, rotation.stage) == (OLD, REMOVE)


def test_repeated_command_does_not_replace_the_new_ca() -> None:
    problems = ca_rotation.confirm(ca_rotation.decide(cluster(NEW, signer=NEW)), "a" * 12)
    assert [(problem.code, problem.found) for problem in problems] == [("Confirmation", "a" * 12)]


@pytest.mark.parametrize(
    ("hosts", "code"),
    [
        (cluster(OLD, nodes=frozenset()), "NoAPIServer"),
        (cluster(OLD, nodes=NODES | {"w2"}), "NotInInventory"),
        ({**cluster(OLD), "cp2": node("cp2", OLD, signs=False)}, "MissingCAKey"),
        ({**cluster(OLD), "cp2": node("cp2", OTHER)}, "ForeignCluster"),
    ],
)
def test_what_stops_it(hosts: dict[str, Trust], code: str) -> None:
    rotation = ca_rotation.decide(hosts)
    assert code in {problem.code for problem in ca_rotation.confirm(rotation, rotation.id)}

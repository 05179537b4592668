# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The next stage of the replacement of the cluster's CA, from what the hosts trust now. Pure.

1. Every host trusts both CAs, and signs with the former one.
2. The new CA signs the certificates of all clients. API servers keep theirs, so former clients still trust them.
3. The new CA signs the certificates of API servers. Then every host trusts the new CA only.

The order follows Kubernetes' guide "Manual Rotation of CA Certificates". No stage is recorded anywhere.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from dataclasses import dataclass, field
from typing import Any

from ansible_collections.kubeadm.ha.plugins.module_utils._common import constants
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER, Problem
from ansible_collections.kubeadm.ha.plugins.module_utils._pki import files as pki
from ansible_collections.kubeadm.ha.plugins.module_utils._pki import x509
from ansible_collections.kubeadm.ha.plugins.module_utils._pki.expiry import KUBELET_REQUESTED_SERVING

from ..._subjects import pools

TRUST, SIGN, REMOVE = 1, 2, 3
STAGES = {
    TRUST: "trust both CAs",
    SIGN: "sign the certificates of all clients with the new CA",
    REMOVE: "sign those of API servers, too, and remove the former CA",
}
COMMAND = "ansible-playbook kubeadm.ha.certificates -i INVENTORY -e certificates_rotate_ca="
API_SERVER = pki.LEAVES[0].public


@dataclass(frozen=True)
class Trust:
    """What a node trusts, from the module ``certificate_info``.

    Attributes:
        ca: the CAs in ca.crt. The first one signs.
        next: the new CA, if its key is on this host and not in use yet.
        trusted: the public key hashes of the CAs in other files, by path.
        signers: by path, the key identifier of the CA that signed the certificate.
        signs: the host has the key of the first CA.
        node: the name of the node.
        nodes: the cluster's nodes; none if the host has no API server that answers.
        published: the CAs that joining nodes get from this API server.
        pool_nodes: those of the nodes that belong to pools.
    """

    ca: tuple[x509.Certificate, ...]
    next: x509.Certificate | None = None
    trusted: Mapping[str, frozenset[str]] = field(default_factory=dict)
    signers: Mapping[str, str] = field(default_factory=dict)
    signs: bool = False
    node: str = ""
    nodes: frozenset[str] = frozenset()
    published: tuple[x509.Certificate, ...] = ()
    pool_nodes: frozenset[str] = frozenset()

    @classmethod
    def from_result(cls, result: Mapping[str, Any], authority_keys: Iterable[str]) -> Trust | None:
        """None for a host outside of the cluster."""
        if not result["ca"]:
            return None
        return cls(
            ca=tuple(x509.parse_all(result["ca"])),
            next=x509.parse(result["next"]) if result["next"] else None,
            trusted={path: frozenset(found) for path, found in result["trusted"].items()},
            signers=result["signers"],
            signs=pki.CLUSTER_CA.private in {*authority_keys},
            node=result["node"],
            nodes=frozenset(result["nodes"]),
            published=tuple(x509.parse_all(result["published"])) if result["published"] else (),
            pool_nodes=frozenset(result.get("pool_nodes", ())),
        )

    def trusts(self, ca: x509.Certificate) -> bool:
        """Whether the whole host does."""
        own = frozenset(one.public_key_hash for one in self.ca)
        return all(ca.public_key_hash in found for found in (own, *self.trusted.values()))

    def signed_by_others(self, ca: x509.Certificate) -> list[str]:
        """The certificates that another CA has signed, and that the playbook can replace.

        A kubelet without one has to request it.
        """
        found = {constants.KUBELET_CERTIFICATE: "", **self.signers}
        return [path for path, signer in found.items() if signer != ca.subject_id and path != KUBELET_REQUESTED_SERVING]


@dataclass(frozen=True)
class Step:
    """What a stage does on a host.

    Attributes:
        ca: the CAs that it trusts afterwards, PEM. In the first stage, the new one can be missing.
        renew: certificates of clients that kubeadm signs.
        kubelet: the kubelet needs another client certificate.
        groups: the inventory groups of the plays that do it.
    """

    ca: str
    renew: tuple[str, ...] = ()
    kubelet: bool = False
    groups: tuple[str, ...] = ()


@dataclass(frozen=True)
class Rotation:
    """The next stage of a replacement.

    Attributes:
        former: the CA to replace; None if no host is in a cluster.
        stage: the next one.
        begun: some host has the new CA already.
        creator: the control plane that has or creates the new CA in the first stage.
        steps: by host.
        problems: why the stage cannot begin.
    """

    former: x509.Certificate | None = None
    stage: int = TRUST
    begun: bool = False
    creator: str = ""
    steps: Mapping[str, Step] = field(default_factory=dict)
    problems: tuple[Problem, ...] = ()

    @property
    def id(self) -> str:
        """The ID of the CA to replace, which the user types."""
        return pki.cluster_id(self.former.public_key_hash) if self.former else ""

    def text(self, *, now: bool) -> list[str]:
        """The lines for people. ``now``: this run does the stage."""
        if not self.former:
            return []
        title = f"stage {self.stage} of {REMOVE}: {STAGES[self.stage]}"
        if now:
            return [f"Replacement of the CA {self.id}, {title}"]
        if self.begun:
            return [f"The CA {self.id} is being replaced. Next is {title}", f"  {COMMAND}{self.id}"]
        return [f"To replace the cluster's CA, which is not necessary for renewals: {COMMAND}{self.id}"]


def decide(hosts: Mapping[str, Trust]) -> Rotation:
    """Find the next stage.

    Args:
        hosts: by inventory name, all nodes of the cluster.
    """
    signers = {host: trust for host, trust in hosts.items() if trust.signs}
    known = {
        one.public_key_hash: one
        for trust in hosts.values()
        for one in (*trust.ca, *filter(None, [trust.next]), *trust.published)
    }
    # A control plane keeps the new CA apart until it signs with it.
    new = {trust.next.public_key_hash for trust in signers.values() if trust.next}
    if not new and len(known) > 1:
        new = {trust.ca[0].public_key_hash for trust in signers.values()}
    former = known.keys() - new
    if not known:
        return Rotation()
    if len(new) > 1 or len(former) != 1:
        return Rotation(problems=(_confused(known),))
    old, successor = known[former.pop()], known[new.pop()] if new else None
    stage = _stage(hosts, successor)
    creator = min(signers, key=lambda host: (hosts[host].next is None, host), default="")
    steps = {host: _step(trust, stage, old, successor, creates=host == creator) for host, trust in hosts.items()}
    problems = (
        *_missing_keys(hosts),
        *_unknown_nodes(hosts),
        *(_former_serving(hosts, old) if stage == REMOVE else ()),
    )
    return Rotation(old, stage, successor is not None, creator, steps, problems)


def _stage(hosts: Mapping[str, Trust], new: x509.Certificate | None) -> int:
    if new is None or not all(trust.trusts(new) and _has_key(trust, new) for trust in hosts.values()):
        return TRUST
    if all(trust.ca[0] == new and {*trust.signed_by_others(new)} <= {API_SERVER} for trust in hosts.values()):
        return REMOVE
    return SIGN


def _has_key(trust: Trust, ca: x509.Certificate) -> bool:
    return not trust.signs or ca in (trust.ca[0], trust.next)


def _step(trust: Trust, stage: int, old: x509.Certificate, new: x509.Certificate | None, *, creates: bool) -> Step:
    groups = ["certificates_ca_control_planes" if trust.signs else "certificates_ca_workers"]
    if stage == TRUST or new is None:
        # A host can need this stage again when no control plane has a copy of the new CA any more.
        groups += [] if new else ["certificates_ca_first_stage"]
        if not creates and not (new and _has_key(trust, new)):
            groups += ["certificates_ca_copies"] if trust.signs else []
        # An interrupted run can have left hosts that sign with the new CA.
        return Step(_pem(dict.fromkeys(filter(None, (trust.ca[0], old, new)))), groups=tuple(groups))
    others = trust.signed_by_others(new)
    if stage == REMOVE:
        return Step(_pem([new]), groups=(*groups, *(["certificates_ca_api_servers"] if API_SERVER in others else [])))
    kubelet = constants.KUBELET_CERTIFICATE in others
    renew = tuple(path for path in others if path not in (API_SERVER, constants.KUBELET_CERTIFICATE))
    groups += ["certificates_token"] if kubelet and not trust.signs else []
    return Step(_pem([new, old]), renew, kubelet, tuple(groups))


def _pem(authorities: Iterable[x509.Certificate]) -> str:
    return "".join(one.pem for one in authorities)


def confirm(rotation: Rotation, given: str) -> list[Problem]:
    """Why this run must not do the stage."""
    if given == rotation.id:
        return [*rotation.problems]
    action = "Check the ID. If the CA with your ID was replaced before, there is nothing left to do."
    expected = f"{rotation.id or 'a cluster'}, the ID of the CA to replace"
    return [*rotation.problems, Problem(CLUSTER, "certificates_rotate_ca", given, expected, action, "Confirmation")]


def left(rotation: Rotation, done: int) -> list[Problem]:
    """Whether this stage, which a run has just done, is still the next one. 0 for none."""
    if not (done and rotation.begun and rotation.stage == done):
        return []
    action = "Run the same command again. If it stays, compare the CAs in /etc/kubernetes on all hosts."
    found, expected = f"stage {done} unfinished", "the next stage"
    return [Problem(CLUSTER, "replacement of the CA", found, expected, action, "CertificateNotRenewed")]


def _missing_keys(hosts: Mapping[str, Trust]) -> list[Problem]:
    action = "Copy it from another control plane or a backup."
    return [
        Problem(host, str(pki.CLUSTER_CA.private), "no file", "the key of the cluster's CA", action, "MissingCAKey")
        for host, trust in hosts.items()
        if API_SERVER in trust.signers and not trust.signs
    ]


def _former_serving(hosts: Mapping[str, Trust], former: x509.Certificate) -> list[Problem]:
    """Kubelets whose clients would refuse them after the last stage, because a person approves their requests."""
    action = "Delete this link on the host, restart the kubelet, and approve its request (kubectl get csr)."
    return [
        Problem(host, KUBELET_REQUESTED_SERVING, "signed by the former CA", "by the new one", action, "FormerCA")
        for host, trust in hosts.items()
        if trust.signers.get(KUBELET_REQUESTED_SERVING) == former.subject_id
    ]


def _unknown_nodes(hosts: Mapping[str, Trust]) -> list[Problem]:
    """Nodes that the run would forget, so that they lose the cluster in the last stage."""
    nodes = frozenset().union(*(trust.nodes for trust in hosts.values()))
    if not nodes:
        action = "See the kubelet's journal on the control planes."
        return [Problem(CLUSTER, "API servers", "none that answers", "one", action, "NoAPIServer")]
    action = "Run this for all hosts, without --limit. Add the host to the inventory. If it is dead, run recover.yml."
    of_pools = frozenset().union(*(trust.pool_nodes for trust in hosts.values()))
    problems = [
        Problem(node, "node", "none of the hosts of this run", "one of them", action, "NotInInventory")
        for node in sorted(nodes - of_pools - {trust.node for trust in hosts.values()})
    ]
    return [*problems, pools.against_ca_rotation(of_pools)] if of_pools else problems


def _confused(known: Mapping[str, x509.Certificate]) -> Problem:
    found = ", ".join(sorted(map(pki.cluster_id, known)))
    action = f"Compare {constants.CLUSTER_CA} and {pki.NEXT_CA.public} on all hosts."
    return Problem(CLUSTER, "CAs", found, "one, and at most one that replaces it", action, "ForeignCluster")

# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""How each certificate that is due is renewed, or why a person has to do it. Pure."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field, replace

from ansible_collections.kubeadm.ha.plugins.module_utils._common import constants
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import Problem
from ansible_collections.kubeadm.ha.plugins.module_utils._pki import expiry
from ansible_collections.kubeadm.ha.plugins.module_utils._pki import files as pki

from ..._state import conflicts
from ..._subjects.control_plane import certificates
from .request import Host, Request


@dataclass(frozen=True)
class Work:
    """What a renewal does on a host.

    Attributes:
        kubeadm: by path, kubeadm's names for the certificates that it signs with the CA keys on the host.
        requests: the same for the certificates that another host has to sign.
        kubelet: the files of the kubelet's own certificates.
        pods: the static pods that an interrupted run has not restarted.
        needs_token: the kubelet needs a bootstrap token.
    """

    kubeadm: Mapping[str, str] = field(default_factory=dict)
    requests: Mapping[str, str] = field(default_factory=dict)
    kubelet: tuple[str, ...] = ()
    pods: tuple[str, ...] = ()
    needs_token: bool = False

    @property
    def paths(self) -> set[str]:
        """The certificates that it renews."""
        return {*self.kubeadm, *self.requests, *self.kubelet}

    @property
    def changes_files_of_pods(self) -> bool:
        return bool(self.kubeadm or self.requests)


@dataclass
class Renewal:
    """The renewal of all hosts.

    Attributes:
        signer: the host that signs the requests for etcd's certificates. It is empty if no host can.
        work: by host that has any.
        refusals: reasons to change nothing.
        warnings: what a person has to do.
    """

    signer: str
    work: dict[str, Work] = field(default_factory=dict)
    refusals: list[Problem] = field(default_factory=list)
    warnings: list[Problem] = field(default_factory=list)


def decide(request: Request) -> Renewal:
    hosts = request.answering
    signers = [name for name, host in hosts.items() if pki.ETCD_CA.private in host.authority_keys]
    renewal = Renewal(signer=min(signers, default=""))

    silent = [conflicts.silent(name) for name in request.hosts if name not in hosts]
    if request.changes_certificates:
        renewal.refusals += silent
    else:
        renewal.warnings += silent

    for name, host in hosts.items():
        work = _work(host, request.days, has_signer=bool(signers))
        if work.paths or work.pods:
            renewal.work[name] = work
        for certificate in host.due(request.days):
            if certificate.path in work.paths:
                continue
            problem = certificates.by_hand(name, certificate, host.now)
            is_expired_ca = certificate.path in expiry.AUTHORITIES and certificate in host.expired
            if is_expired_ca and request.changes_certificates:  # new certificates would be of no use
                renewal.refusals.append(problem)
            else:
                renewal.warnings.append(problem)
    return renewal


def _work(host: Host, days: int, *, has_signer: bool) -> Work:
    due = host.due(days)
    signed_here = expiry.renewable_here(due, host.authority_keys)
    requests = {}
    for certificate in due:
        kind = expiry.BY_KUBEADM.get(certificate.path)
        if has_signer and kind and kind.authority == pki.ETCD_CA and certificate.path not in signed_here:
            requests[certificate.path] = kind.name
    of_kubelet = tuple(certificate.path for certificate in due if certificate.path in certificates.OF_KUBELET)
    needs_token = constants.KUBELET_CERTIFICATE in of_kubelet and pki.CLUSTER_CA.private not in host.authority_keys
    return Work(signed_here, requests, of_kubelet, host.outdated_pods, needs_token)


def unfinished(request: Request, renewal: Renewal) -> Iterator[Problem]:
    """After a renewal, find the certificates that are still due, and servers that still present a former one."""
    action = "Run this again. If it stays, see the kubelet's journal and the pod's log on this host."
    for name, host in request.answering.items():
        paths = renewal.work.get(name, Work()).paths
        in_files = [certificate for certificate in host.certificates if certificate.path in paths]
        lifetimes = {(certificate.begins, certificate.ends) for certificate in host.certificates}
        in_servers = [
            certificate
            for certificate in host.served
            if certificate.is_due(host.now, request.days) and (certificate.begins, certificate.ends) not in lifetimes
        ]
        if in_files or in_servers:
            problem = certificates.expiry_problem(name, in_files + in_servers, host.now, action)
            yield replace(problem, code="CertificateNotRenewed")


def errors_left(request: Request, renewal: Renewal) -> list[Problem]:
    """Return what is wrong after this run: hosts that it could not ask, and expired certificates that stay."""
    errors = [problem for problem in renewal.warnings if problem.code in (conflicts.UNREACHABLE, certificates.EXPIRED)]
    if not request.changes_certificates:
        for name, host in request.answering.items():
            errors += certificates.check({name: host.expired}, host.now)[0]
    return errors

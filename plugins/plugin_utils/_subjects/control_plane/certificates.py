# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Which certificates expire, how they are renewed, and what a person has to do."""

from __future__ import annotations

import datetime
import itertools
from collections.abc import Collection, Iterable, Mapping
from dataclasses import dataclass, field, replace
from typing import Any

from ansible_collections.kubeadm.ha.plugins.module_utils._common import constants
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import MANY, Problem, grouped, report, some
from ansible_collections.kubeadm.ha.plugins.module_utils._pki import expiry
from ansible_collections.kubeadm.ha.plugins.module_utils._pki import files as pki
from ansible_collections.kubeadm.ha.plugins.module_utils._pki.expiry import Expiry

from ..._state import conflicts
from ..._state.observation import Observation
from . import ca_rotation
from .ca_rotation import Rotation, Trust

CONTROLLER = "controller"
EXPIRES, EXPIRED = "CertificateExpires", "CertificateExpired"
COMMAND = "ansible-playbook kubeadm.ha.certificates -i INVENTORY -e certificates_renew=true"
# Nothing in a cluster stops if these have expired.
_SPARE = frozenset({expiry.KUBELET_SERVING.public, constants.SUPER_ADMIN_CONF})
SILENT = "NoAPIServer"  # code of ``build`` if no API server answers
_OF_KUBELET = frozenset({expiry.KUBELET_SERVING.public, constants.KUBELET_CERTIFICATE})


@dataclass(frozen=True)
class Look:
    """What the module ``certificate_info`` found on a host.

    Attributes:
        certificates: in files.
        served: presented by servers.
        authority_keys: paths of CA keys.
        outdated_pods: static pods that run with former certificates.
        member: name and address of the etcd member; empty if there is none.
        now: the host's clock.
        trust: the CAs of its cluster; None outside of one.
    """

    certificates: tuple[Expiry, ...]
    served: tuple[Expiry, ...] = ()
    authority_keys: frozenset[str] = frozenset()
    outdated_pods: tuple[str, ...] = ()
    member: Mapping[str, str] = field(default_factory=dict)
    now: datetime.datetime = datetime.datetime.min.replace(tzinfo=datetime.timezone.utc)
    trust: Trust | None = None

    @classmethod
    def from_result(cls, result: Mapping[str, Any]) -> Look:
        now = datetime.datetime.strptime(result["now"], expiry.TIME).replace(tzinfo=datetime.timezone.utc)
        return cls(
            tuple(map(Expiry.from_dict, result["certificates"])),
            tuple(map(Expiry.from_dict, result["served"])),
            frozenset(result["authority_keys"]),
            tuple(result["outdated_pods"]),
            result["member"],
            now,
            Trust.from_result(result["cluster_ca"], result["authority_keys"]),
        )


@dataclass(frozen=True)
class Work:
    """What has to be done on a host.

    Attributes:
        kubeadm: kubeadm's names for certificates that it renews with the CA keys on the host, by path.
        requests: the same for certificates that another host has to sign.
        kubelet: files of the kubelet's own certificates.
        pods: static pods to restart.
        token: the kubelet needs a bootstrap token.
    """

    kubeadm: Mapping[str, str] = field(default_factory=dict)
    requests: Mapping[str, str] = field(default_factory=dict)
    kubelet: tuple[str, ...] = ()
    pods: tuple[str, ...] = ()
    token: bool = False

    def __bool__(self) -> bool:
        return bool(self.kubeadm or self.requests or self.kubelet or self.pods)

    @property
    def groups(self) -> list[str]:
        """The inventory groups of the plays that do it."""
        parts = {
            "certificates_kubeadm": self.kubeadm,
            "certificates_requests": self.requests,
            "certificates_kubelet": self.kubelet,
            "certificates_token": self.token,
            "certificates_pods": self.kubeadm or self.requests or self.pods,
        }
        return [name for name, needed in parts.items() if needed]

    def __str__(self) -> str:
        parts = {
            "kubeadm certs renew": self.kubeadm.values(),
            "request": self.requests.values(),
            "kubelet": [path.rpartition("/")[2] for path in self.kubelet],
            "restart": self.pods or (["what reads them"] if self.kubeadm or self.requests else []),
        }
        return "; ".join(f"{verb} {', '.join(names)}" for verb, names in parts.items() if names)


@dataclass
class Plan:
    """Certificates by host, and how they are renewed.

    Attributes:
        looks: by inventory name.
        days: certificates are due if they expire within this many days.
        renews: this run renews what is due.
        kubeconfigs: on the controller.
        work: by host, for hosts with something to do.
        signer: the host that signs requests for etcd's certificates; empty if no host can.
        rotation: the next stage of a replacement of the cluster's CA.
        rotates: this run does it, and renews nothing else.
        refusals: reasons to change nothing.
        warnings: what a person has to do.
    """

    looks: dict[str, Look]
    days: int
    renews: bool
    kubeconfigs: tuple[Expiry, ...] = ()
    work: dict[str, Work] = field(default_factory=dict)
    signer: str = ""
    rotation: Rotation = field(default_factory=Rotation)
    rotates: bool = False
    refusals: list[Problem] = field(default_factory=list)
    warnings: list[Problem] = field(default_factory=list)

    def rotate(self, ca: str) -> None:
        """Replace the CA with this ID instead of renewing certificates."""
        self.rotates = True
        self.work.clear()
        self.refusals += ca_rotation.confirm(self.rotation, ca)

    @property
    def untouched(self) -> list[str]:
        """The hosts whose pods this run restarts, unless an interrupted run has begun with that.

        With expired certificates, much cannot work before the renewal. Then there are none.
        """
        if any(one.is_due(look.now, 0) for look in self.looks.values() for one in look.certificates):
            return []
        if self.rotates:
            planes = (host for host, look in self.looks.items() if pki.CLUSTER_CA.private in look.authority_keys)
            return sorted(planes) if self.rotation.stage == ca_rotation.TRUST else []
        return sorted(host for host, work in self.work.items() if self.renews and (work.kubeadm or work.requests))

    @property
    def listed(self) -> list[tuple[str, Expiry]]:
        """Every certificate with its host, soonest expiry first."""
        found = [(host, one) for host, look in self.looks.items() for one in look.certificates]
        found += [(CONTROLLER, one) for one in self.kubeconfigs]
        return sorted(found, key=lambda entry: (entry[1].ends, entry[0], entry[1].path))

    @property
    def errors(self) -> list[Problem]:
        """What is wrong after this run: hosts that it could not ask, and expired certificates that stay."""
        errors = [one for one in self.warnings if one.code in (conflicts.UNREACHABLE, EXPIRED)]
        if not self.renews:
            for host, look in self.looks.items():
                ended = [one for one in look.certificates if one.is_due(look.now, 0)]
                errors += check({host: ended}, look.now)[0]
        return errors

    def summary(self) -> str:
        """What the run has done, if it succeeds."""
        if self.rotates:
            return f"Stage {self.rotation.stage} of the replacement of the CA is done."
        if self.work:
            return f"{'Renewed' if self.renews else 'Due for renewal'}: certificates on {some(sorted(self.work))}."
        return f"No certificate that the run can renew expires within {self.days} days."

    def text(self) -> str:
        """The certificates and the plan for people."""
        width = max((len(host) for host, _one in self.listed), default=0)
        lines = ["Certificates, soonest expiry first (UTC)"]
        listed = self.listed
        shown = listed if len(self.looks) <= MANY else listed[:MANY]
        for host, one in shown:
            ends = "missing" if one.ends == expiry.LOST.ends else f"{one.ends:%Y-%m-%d %H:%M}"
            lines.append(f"  {ends:<16}  {host:<{width}}  {one.path}")
        lines += [f"  and {len(listed) - len(shown)} more"] if len(shown) < len(listed) else []
        if self.work:
            rows = grouped({host: str(work) for host, work in sorted(self.work.items())})
            lines.append(f"Renewal of certificates that expire within {self.days} days, and what it restarts")
            lines += [f"  {host:<{width}}  {work}" for host, work in rows]
            lines += [] if self.renews else [f"  Nothing is renewed now. To renew them: {COMMAND}"]
        elif not self.rotates:
            lines.append("There is nothing to renew on the hosts.")
        return "\n".join([*lines, *self.rotation.text(now=self.rotates), *report(self.warnings)])


def decide(looks: Mapping[str, Look | None], days: int, *, renews: bool, kubeconfigs: Iterable[Expiry] = ()) -> Plan:
    """Plan the renewal.

    Args:
        looks: by inventory name; None for a host that does not answer.
        days: renew what expires within this many days.
        renews: whether this run is to renew it.
        kubeconfigs: on the controller, which are renewed with the others.
    """
    plan = Plan({host: look for host, look in looks.items() if look}, days, renews, tuple(kubeconfigs))
    plan.rotation = ca_rotation.decide({host: look.trust for host, look in plan.looks.items() if look.trust})
    silent = [host for host, look in looks.items() if look is None]
    (plan.refusals if renews else plan.warnings).extend(map(conflicts.silent, silent))
    key = str(pki.ETCD_CA.private)
    plan.signer = min((host for host, look in plan.looks.items() if key in look.authority_keys), default="")
    for host, look in plan.looks.items():
        due = [one for one in look.certificates if one.is_due(look.now, days)]
        work = _work(look, due, requests=bool(plan.signer))
        if work:
            plan.work[host] = work
        renewed = {*work.kubeadm, *work.requests, *work.kubelet}
        for one in due:
            if one.path not in renewed:
                # With an expired CA, new certificates would be of no use.
                blocks = renews and one.path in expiry.AUTHORITIES and one.is_due(look.now, 0)
                (plan.refusals if blocks else plan.warnings).append(_by_hand(host, one, look.now))
    return plan


def left(plan: Plan) -> list[Problem]:
    """What is still to be renewed after a renewal, and servers that still present a former certificate."""
    found = []
    for host, look in plan.looks.items():
        work = plan.work.get(host, Work())
        paths = {*work.kubeadm, *work.requests, *work.kubelet}
        due = [one for one in look.certificates if one.path in paths]
        lives = {(one.begins, one.ends) for one in look.certificates}
        due += [one for one in look.served if one.is_due(look.now, plan.days) and (one.begins, one.ends) not in lives]
        if due:
            action = "Run this again. If it stays, see the kubelet's journal and the pod's log on this host."
            found.append(replace(_problem(host, due, look.now, action), code="CertificateNotRenewed"))
    return found


def _work(look: Look, due: Collection[Expiry], *, requests: bool) -> Work:
    here = expiry.renewable_here(due, look.authority_keys)
    others = {one.path: expiry.BY_KUBEADM[one.path] for one in due if one.path in expiry.BY_KUBEADM.keys() - here}
    of_kubelet = tuple(one.path for one in due if one.path in _OF_KUBELET)
    return Work(
        kubeadm=here,
        requests={
            path: renewal.name for path, renewal in others.items() if requests and renewal.authority == pki.ETCD_CA
        },
        kubelet=of_kubelet,
        pods=look.outdated_pods,
        token=constants.KUBELET_CERTIFICATE in of_kubelet and pki.CLUSTER_CA.private not in look.authority_keys,
    )


def _by_hand(host: str, one: Expiry, now: datetime.datetime) -> Problem:
    """A certificate that this collection cannot renew."""
    if one.path == constants.CLUSTER_CA and not one.is_due(now, 0):
        action = "Replace it. certificates.yml prints the command."
    elif one.path in expiry.AUTHORITIES:
        action = "kubeadm renews no CA. Follow Kubernetes' guide to the manual rotation of CA certificates."
    elif one.path == expiry.KUBELET_REQUESTED_SERVING:
        action = "Approve the request of this kubelet (kubectl get csr)."
    else:
        action = "Renew it where the key of its CA is, and restart what reads it."
    return _problem(host, [one], now, action)


def check(found: Mapping[str, Iterable[Expiry]], now: datetime.datetime) -> tuple[list[Problem], list[Problem]]:
    """The errors and warnings on certificates in the plan of site.yml.

    Args:
        found: certificates that expire soon or have expired, by inventory name.
        now: UTC.

    Returns:
        Refusals, of expired certificates without which a cluster does not work, and warnings.
    """
    refusals, warnings = [], []
    for host, certificates in found.items():
        ours: list[Expiry] = []
        for one in certificates:
            if one.path in expiry.BY_KUBEADM or one.path in _OF_KUBELET:
                ours.append(one)
            else:
                warnings.append(_by_hand(host, one, now))
        ended = [one for one in ours if one.is_due(now, 0) and one.path not in _SPARE]
        others = [one for one in ours if one not in ended]
        refusals += [_problem(host, ended, now, f"Renew them: `{COMMAND}`.")] if ended else []
        warnings += [_problem(host, others, now, f"Renew them: `{COMMAND}`.")] if others else []
    return refusals, warnings


def check_looks(looks: Mapping[str, Observation | None]) -> tuple[list[Problem], list[Problem]]:
    """``check`` for the observations of hosts, by inventory name."""
    found = {host: [*map(Expiry.from_dict, look.certificates)] for host, look in looks.items() if look}
    return check(found, datetime.datetime.now(datetime.timezone.utc))


def explained(refusals: Iterable[Problem], expired: Collection[Problem]) -> list[Problem]:
    """The refusals with expired certificates instead of the API servers that do not answer because of them."""
    return [*expired, *(one for one in refusals if not (expired and one.code == SILENT))]


def _problem(host: str, found: Iterable[Expiry], now: datetime.datetime, action: str) -> Problem:
    ones = sorted(found)
    expired = ones[0].is_due(now, 0)
    by_day = itertools.groupby(ones, lambda one: one.ends.date())

    def state(day: datetime.date) -> str:
        return "no such file" if day == expiry.LOST.ends.date() else f"{'expired' if expired else 'expires'} on {day}"

    return Problem(
        host=host,
        subject="certificates",
        found="; ".join(f"{', '.join(map(_name, group))} ({state(day)})" for day, group in by_day),
        expected="valid ones" if expired else "ones that are valid for longer",
        action=action,
        code=EXPIRED if expired else EXPIRES,
    )


def _name(one: Expiry) -> str:
    """kubeadm's name for a certificate, which is unique on a host; the path of others."""
    return expiry.BY_KUBEADM[one.path].name if one.path in expiry.BY_KUBEADM else one.path

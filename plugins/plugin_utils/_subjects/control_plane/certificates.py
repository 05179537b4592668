# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The errors and warnings on certificates that expire. ``_operations/certificates`` plans their renewal."""

from __future__ import annotations

import datetime
import itertools
from collections.abc import Collection, Iterable, Mapping

from ansible_collections.kubeadm.ha.plugins.module_utils._common import constants
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import Problem
from ansible_collections.kubeadm.ha.plugins.module_utils._pki import expiry
from ansible_collections.kubeadm.ha.plugins.module_utils._pki.expiry import Expiry

from ..._state.observation import Observation

EXPIRES, EXPIRED = "CertificateExpires", "CertificateExpired"
COMMAND = "ansible-playbook kubeadm.ha.certificates -i INVENTORY -e certificates_renew=true"
# Nothing in a cluster stops if these have expired.
_SPARE = frozenset({expiry.KUBELET_SERVING.public, constants.SUPER_ADMIN_CONF})
SILENT = "NoAPIServer"  # code of ``build`` if no API server answers
OF_KUBELET = frozenset({expiry.KUBELET_SERVING.public, constants.KUBELET_CERTIFICATE})


def by_hand(host: str, one: Expiry, now: datetime.datetime) -> Problem:
    """A certificate that this collection cannot renew."""
    if one.path == constants.CLUSTER_CA and not one.is_due(now, 0):
        action = "Replace it. certificates.yml prints the command."
    elif one.path in expiry.AUTHORITIES:
        action = "kubeadm renews no CA. Follow Kubernetes' guide to the manual rotation of CA certificates."
    elif one.path == expiry.KUBELET_REQUESTED_SERVING:
        action = "Approve the request of this kubelet (kubectl get csr)."
    else:
        action = "Renew it where the key of its CA is, and restart what reads it."
    return expiry_problem(host, [one], now, action)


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
            if one.path in expiry.BY_KUBEADM or one.path in OF_KUBELET:
                ours.append(one)
            else:
                warnings.append(by_hand(host, one, now))
        ended = [one for one in ours if one.is_due(now, 0) and one.path not in _SPARE]
        others = [one for one in ours if one not in ended]
        refusals += [expiry_problem(host, ended, now, f"Renew them: `{COMMAND}`.")] if ended else []
        warnings += [expiry_problem(host, others, now, f"Renew them: `{COMMAND}`.")] if others else []
    return refusals, warnings


def check_looks(looks: Mapping[str, Observation | None]) -> tuple[list[Problem], list[Problem]]:
    """``check`` for the observations of hosts, by inventory name."""
    found = {host: [*map(Expiry.from_dict, look.certificates)] for host, look in looks.items() if look}
    return check(found, datetime.datetime.now(datetime.timezone.utc))


def explained(refusals: Iterable[Problem], expired: Collection[Problem]) -> list[Problem]:
    """The refusals with expired certificates instead of the API servers that do not answer because of them."""
    return [*expired, *(one for one in refusals if not (expired and one.code == SILENT))]


def expiry_problem(host: str, found: Iterable[Expiry], now: datetime.datetime, action: str) -> Problem:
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

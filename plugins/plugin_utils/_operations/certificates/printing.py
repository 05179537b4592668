# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The texts of certificates.yml: the list of certificates, the plan, and the summary. Pure."""

from __future__ import annotations

import datetime

from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import MANY, report, some
from ansible_collections.kubeadm.ha.plugins.module_utils._pki import expiry
from ansible_collections.kubeadm.ha.plugins.module_utils._pki.expiry import Expiry

from ..._frame.approval import CONTROLLER
from ..._subjects.control_plane.certificates import COMMAND
from .ca_rotation import Rotation
from .renewal import Renewal
from .request import Request


def listed(request: Request) -> list[tuple[str, Expiry]]:
    """Return every certificate with its host, soonest expiry first."""
    entries = [(name, certificate) for name, host in request.answering.items() for certificate in host.certificates]
    entries += [(CONTROLLER, certificate) for certificate in request.kubeconfigs]
    return sorted(entries, key=lambda entry: (entry[1].ends, entry[0], entry[1].path))


def text(request: Request, renewal: Renewal, rotation: Rotation) -> str:
    entries = listed(request)
    width = max((len(name) for name, _certificate in entries), default=0)
    shown = entries if len(request.answering) <= MANY else entries[:MANY]
    lines = ["Certificates, soonest expiry first (UTC)"]
    for name, certificate in shown:
        ends = "missing" if certificate.ends == expiry.LOST.ends else f"{certificate.ends:%Y-%m-%d %H:%M}"
        lines.append(f"  {ends:<16}  {name:<{width}}  {certificate.path}")
    if len(shown) < len(entries):
        lines.append(f"  and {len(entries) - len(shown)} more")
    if not request.rotates and not renewal.work:
        lines.append("There is nothing to renew on the hosts.")
    if renewal.work and not request.renew:
        lines.append(f"The steps renew what expires within {request.days} days. To apply them: {COMMAND}")
    return "\n".join([*lines, *rotation.text(now=request.rotates), *report(renewal.warnings)])


def summary(request: Request, renewal: Renewal, rotation: Rotation) -> str:
    """Return what the run has done, if it succeeds."""
    if request.rotates:
        return f"Stage {rotation.stage} of the replacement of the CA is done."
    hosts = [*sorted(renewal.work), *([CONTROLLER] if request.due_kubeconfigs else [])]
    too_new = _too_new(request)
    if hosts:
        return f"{'Renewed' if request.renew else 'Due for renewal'}: certificates on {some(hosts)}. {too_new}".strip()
    if too_new:
        return f"Nothing to renew. {too_new}"
    return f"No certificate that the run can renew expires within {request.days} days."


def _too_new(request: Request) -> str:
    """Name the certificates that expire within the days of the request, but have too much of their life left."""
    clock = datetime.datetime.now(datetime.timezone.utc)
    period = datetime.timedelta(days=min(request.days, datetime.timedelta.max.days))
    found = []
    for name, certificate in listed(request):
        now = request.answering[name].now if name in request.answering else clock
        if certificate.ends - now < period and not certificate.is_due(now, request.days):
            found.append((name, certificate))
    if not found:
        return ""
    name, first = found[0]
    return (
        f"Certificates that expire within {request.days} days, but are too new to be renewed: {len(found)}. "
        f"The first is {first.path} on {name}, on {first.ends:%Y-%m-%d}."
    )

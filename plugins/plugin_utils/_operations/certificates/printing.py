# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The texts of certificates.yml: the list of certificates, the plan, and the summary. Pure."""

from __future__ import annotations

import datetime
from collections.abc import Iterator

from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import MANY, grouped, report, some
from ansible_collections.kubeadm.ha.plugins.module_utils._pki import expiry
from ansible_collections.kubeadm.ha.plugins.module_utils._pki.expiry import Expiry

from ..._frame.approval import CONTROLLER
from ..._subjects.control_plane.certificates import COMMAND
from .ca_rotation import Rotation
from .renewal import Renewal, Work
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
    if not request.rotates:
        lines += _renewal_lines(request, renewal, width)
    return "\n".join([*lines, *rotation.text(now=request.rotates), *report(renewal.warnings)])


def _renewal_lines(request: Request, renewal: Renewal, width: int) -> Iterator[str]:
    if not renewal.work:
        yield "There is nothing to renew on the hosts."
        return
    yield f"Renewal of certificates that expire within {request.days} days, and what it restarts"
    for names, work in grouped({name: _describe(work) for name, work in sorted(renewal.work.items())}):
        yield f"  {names:<{width}}  {work}"
    if not request.renew:
        yield f"  Nothing is renewed now. To renew them: {COMMAND}"


def _describe(work: Work) -> str:
    parts = {
        "kubeadm certs renew": list(work.kubeadm.values()),
        "request": list(work.requests.values()),
        "kubelet": [path.rpartition("/")[2] for path in work.kubelet],
        "restart": list(work.pods),
    }
    if work.changes_files_of_pods and not work.pods:
        parts["restart"] = ["what reads them"]
    return "; ".join(f"{verb} {', '.join(names)}" for verb, names in parts.items() if names)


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

# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The rules of a cluster in ufw. A comment marks those of this collection."""

from __future__ import annotations

import re

from .._common.files import find_program, read_text
from .request import Edit, Request, Runner, output

COMMENT = "kubeadm.ha"
# A line of ``ufw show added``. ufw replaces a rule by one that differs only in its action, logging or comment.
_RULE = re.compile(r"^ufw (route )?(?:allow|deny|reject|limit) (?:log(?:-all)? )?(.*?)(?: comment '(.*)')?$", re.M)
_FIRST_WITH_VRRP = [0, 36, 2]


def is_enabled() -> bool:
    """Return whether ufw is enabled. ufw.service is no evidence, because both can differ until the next boot."""
    return bool(re.search(r"^ENABLED=yes", read_text("/etc/ufw/ufw.conf") or "", re.M) and find_program("ufw"))


def needed_edit(run: Runner, request: Request, *, closes: bool) -> Edit:
    """Return the changes of ufw. While it is disabled, it only loses rules, and only if the caller ``closes``."""
    enabled = is_enabled()
    if not enabled and not (closes and find_program("ufw")):
        return Edit()
    version = output(run, ["ufw", "version"]) if request.vrrp_peers else ""
    knows_vrrp = [int(part) for part in re.findall(r"\d+", version.partition("\n")[0])] >= _FIRST_WITH_VRRP
    return edit(output(run, ["ufw", "show", "added"]), rules(request, knows_vrrp=knows_vrrp), adds=enabled)


def rules(request: Request, *, knows_vrrp: bool) -> set[str]:
    """Return the rules for a request, as ufw prints them. ufw has no rules for other protocols."""
    return {
        *(f"allow {port.replace('-', ':')}" for port in request.all_ports),
        *(f"{rule} {net}" for net in request.subnets for rule in ("allow from", "route allow from", "route allow to")),
        *(f"allow from {peer}{' proto vrrp' if knows_vrrp else ''}" for peer in request.vrrp_peers),
    }


def edit(added: str, wanted: set[str], *, adds: bool = True) -> Edit:
    """Return the changes that give ufw these rules, from the output of ``ufw show added``."""
    present = [(f"{route}allow {match}", comment) for route, match, comment in _RULE.findall(added)]
    user_rules = {rule for rule, comment in present if comment != COMMENT}
    before = {rule for rule, _comment in present} - user_rules
    after = wanted - user_rules if adds else wanted & before
    commands = [
        *(["ufw", *rule.split(), "comment", COMMENT] for rule in sorted(after - before)),
        *(["ufw", *rule.replace("allow", "delete allow").split()] for rule in sorted(before - after)),
    ]
    return Edit(sorted(before), sorted(after), commands)

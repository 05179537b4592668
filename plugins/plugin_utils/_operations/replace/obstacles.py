# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Why hosts cannot be replaced. Pure.

The removal and the join of each host have their own checks, but make them only when it is the turn of this host. These
ones refuse before the first change.
"""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import replace
from urllib.parse import urlsplit

from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER, Problem, listed, some
from ansible_collections.kubeadm.ha.plugins.module_utils._etcd import membership
from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes.replacement import BEGUN, DONE, WAITING
from ansible_collections.kubeadm.ha.plugins.module_utils._pki import files as pki

from ..._frame import rolling, rules
from ..._health import standby
from ..._state import conflicts, etcd_views
from ..._subjects.snapshots import last_timer
from .choice import VARIABLE
from .request import Request

_USE_A_SPARE = f"Add a spare machine to the inventory, and name it: -e {VARIABLE}=OLD=NEW."


def of_record(request: Request) -> Iterator[Problem]:
    """Find the differences between this request and the unfinished one that would leave a host half replaced."""
    in_inventory = frozenset().union(*request.groups.values())
    for host, entry in request.record.items():
        is_open = entry["stage"] in BEGUN and host in in_inventory
        is_changed = entry["stage"] != WAITING and request.spares.get(host, entry["spare"]) != entry["spare"]
        if is_changed or (is_open and host not in request.spares):
            expected = f"{host}={entry['spare']}" if entry["spare"] else host
            action = "Finish that run first: repeat its command."
            found = "other hosts than in the run that has not finished"
            yield Problem(CLUSTER, VARIABLE, found, expected, action, "UnfinishedReplacement")
    if request.at(*BEGUN, DONE):  # such a run lets no further host join
        for host in request.at(WAITING):
            if (spare := request.spares[host]) and spare not in request.state.wanted.scope:
                action = "Finish the run that has begun, without this host. Then replace it in a new run."
                yield Problem(spare, "spare machine", "a new host", "a member", action, "UnfinishedReplacement")


def check(made: rolling.Rolling, request: Request) -> None:
    """Add the refusals and warnings for the hosts whose turn has not come yet."""
    state, wanted = request.state, request.state.wanted
    silent_balancers = sorted(wanted.load_balancers - state.answered.keys())
    made.refusals += [conflicts.silent(host, allows_limit=wanted.allows_limit) for host in silent_balancers]
    if made.refusals:
        return
    hosts = set(request.at(WAITING))
    reinstalled = {host for host in hosts if not request.spares[host]}
    made.refusals += _nodes_that_do_not_work(made, request, hosts)
    made.refusals += _waiting_changes(request)
    made.refusals += _endpoint_on(request, hosts)
    made.refusals += _members_of_foreign_etcd(request, hosts)
    made.refusals += _last_timer(request, hosts)
    if request.at(*BEGUN):
        return  # the cluster lacks a host, and this run first brings it back
    made.refusals += conflicts.etcd_alarms(state.members)
    made.refusals += _without_redundancy(request, reinstalled)
    made.refusals += _missing_keys(request, reinstalled)
    made.add(standby.before_reboots(state, reinstalled), wanted.needs)
    drained = {made.names[host] for host in hosts if host in made.names}
    rolling.check_budgets(made, state.api, drained, wanted.needs)
    rolling.look_first(made, state, [], drained)
    if hosts & (wanted.control_plane | wanted.etcd):
        made.refusals += rolling.unhealthy_members(state) + etcd_views.broken_links(state.answered, hosts)
        made.refusals += rolling.missing_control_planes(made, state)
    if reinstalled & _with_members(request) and len(membership.voters(state.members)) == 3:
        action = "No other member may fail until that host is back. With spare machines, there are always three."
        found = "2 while a host is reinstalled"
        made.warnings.append(Problem(CLUSTER, "etcd voters", found, "3", action, "EtcdVoters"))


def _with_members(request: Request) -> frozenset[str]:
    wanted = request.state.wanted
    return wanted.etcd if wanted.external_etcd else wanted.control_plane


def _nodes_that_do_not_work(made: rolling.Rolling, request: Request, hosts: set[str]) -> Iterator[Problem]:
    for host in sorted(hosts & made.names.keys()):
        if problems := rolling.without_node(request.state, host):
            action = f"Run {request.state.join_of(host)} first, or take it out of {VARIABLE}."
            if spare := request.spares[host]:  # a join would bring a retired machine back
                action = (
                    f"If {spare} has already taken its place, remove it from the inventory and from {VARIABLE}. "
                    f"If it is the new machine, write {spare}={host}."
                )
            yield from (replace(problem, action=action) for problem in problems)
        elif made.names[host] not in made.nodes:
            yield rolling.not_ready(made.names[host])


def _waiting_changes(request: Request) -> list[Problem]:
    """Find changes in the inventory that only the reinstalled hosts would get. With spares, the run applies them."""
    steps = [f"{step.subject}: {step.action}" for step in request.site_steps if not step.is_routine]
    if not steps or any(request.spares.values()):
        return []
    found, action = f"steps for site.yml ({some(steps)})", "Run site.yml first, or take the change back."
    return [Problem(CLUSTER, "inventory", found, "none", action, rules.WAITING)]


def _endpoint_on(request: Request, hosts: set[str]) -> Iterator[Problem]:
    """Find the hosts whose own address the clients use."""
    wanted = request.state.wanted
    used = {*request.state.api.endpoint_addresses, wanted.external_endpoint.rpartition(":")[0].strip("[]")}
    for host in sorted(hosts):
        address = request.state.answered[host].address
        if address and address in used:
            subject, found = f"control plane endpoint {wanted.endpoint}", f"{address}, an address of this host"
            action = "Let the endpoint lead to a virtual IP or a load balancer first."
            yield Problem(host, subject, found, "an address of another host", action, "EndpointOnHost")


def _members_of_foreign_etcd(request: Request, hosts: set[str]) -> Iterator[Problem]:
    """Find the hosts that also run a member which this collection can neither remove nor add."""
    external = request.state.api.external_etcd
    if not request.state.wanted.foreign_etcd or not external:
        return
    places = {urlsplit(url).hostname: member.name for member in external.members for url in member.client_urls}
    for host in sorted(hosts):
        seen = request.state.answered[host]
        if name := places.get(seen.address) or places.get(seen.node_name):
            action = "Move this member to another host first. For the etcd of kubespray, run take_over_etcd.yml."
            yield Problem(host, "existing etcd", f"its member {name}", "none", action, "ForeignEtcdData")


def _last_timer(request: Request, hosts: set[str]) -> list[Problem]:
    """Find a bucket or folder for backups that only the leaving hosts know of."""
    storing = {host: seen for host, seen in request.state.answered.items() if seen.backup.get("store")}
    if not storing or storing.keys() - hosts:
        return []
    last = max(storing)
    return last_timer.problems(request.backup_kind, last, {last: storing[last]})


def _without_redundancy(request: Request, reinstalled: set[str]) -> Iterator[Problem]:
    """Find the hosts without which the API would stop. The spares of this run have joined by then."""
    needs = [
        ("etcd members", "etcd" if request.state.wanted.external_etcd else "control_plane", 3),
        ("control planes", "control_plane", 2),
        ("load balancers", "load_balancers", 2),
    ]
    reported: set[str] = set()
    for subject, group, least in needs:
        staying = {host for host in request.groups[group] if not request.spares.get(host)}
        hosts = (reinstalled & staying) - reported
        if hosts and len(staying) < least:
            reported |= hosts
            expected = f"at least {least}, so that one can be reinstalled"
            yield Problem(listed(sorted(hosts)), subject, str(len(staying)), expected, _USE_A_SPARE, "NoRedundancy")


def _missing_keys(request: Request, reinstalled: set[str]) -> Iterator[Problem]:
    """Find the keys without which a reinstalled host could not join again."""
    state, wanted = request.state, request.state.wanted
    if reinstalled & wanted.control_plane:
        pairs = pki.COMMON if wanted.external_etcd else pki.shared_pairs(())
        for host in sorted(wanted.control_plane):
            problems = pki.missing(pairs, dict.fromkeys(state.answered[host].files))
            yield from (replace(problem, host=host) for problem in problems)
    key = str(pki.ETCD_CA.private)
    if reinstalled & wanted.etcd and not any(key in state.answered[host].files for host in wanted.etcd):
        expected, action = "the key on one etcd host, to sign the new certificates", "Copy the key to an etcd host."
        yield Problem(CLUSTER, key, "no key on any etcd host", expected, action, "MissingCAKey")

# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Which hosts ``replace_hosts`` names, and their spare machines. Pure."""

from __future__ import annotations

import difflib
from collections import Counter
from collections.abc import Collection, Iterator, Mapping, Sequence

from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER, Problem, listed

from ..._frame.records import DEAD
from ..._input.inventory import GROUPS

VARIABLE = "replace_hosts"
Groups = Mapping[str, Collection[str]]
"""All groups that Ansible has."""


def read(entries: Sequence[str], groups: Groups) -> tuple[dict[str, str], list[Problem]]:
    """Return the spare of each host to replace, and the errors. A host that is reinstalled has an empty spare."""
    if not entries:
        action = f"Set it, for example -e {VARIABLE}=workers, or -e {VARIABLE}=OLD=NEW for a spare machine."
        return {}, [Problem(CLUSTER, VARIABLE, "nothing", "hosts or groups", action, "MissingVariable")]
    in_cluster = {host for group in GROUPS for host in groups.get(group, ())}
    pairs = [(old, new) for old, equals, new in (entry.partition("=") for entry in entries) if equals]
    names = [entry for entry in entries if "=" not in entry]
    paired = [host for pair in pairs for host in pair]

    problems = [_unknown(old, in_cluster, "a host of the cluster") for old, _new in pairs if old not in in_cluster]
    problems += [_unknown_spare(old, new) for old, new in pairs if new not in in_cluster]
    usable_groups = {name: in_cluster.intersection(hosts) for name, hosts in groups.items() if name != DEAD}
    known = in_cluster | {name for name, hosts in usable_groups.items() if hosts}
    problems += [_unknown(name, known, "a host or a group of the cluster") for name in names if name not in known]
    if problems:
        return {}, problems

    hosts = [name for name in names if name in in_cluster]
    dead = set(groups.get(DEAD, ()))
    of_groups = {host for name in names if name not in in_cluster for host in usable_groups[name]}
    spares = {**dict.fromkeys([*hosts, *(of_groups - dead - {*paired})], ""), **dict(pairs)}
    problems += _named_twice([*hosts, *paired])
    problems += _other_roles(pairs, groups)
    problems += [_dead(host) for host in (*hosts, *paired) if host in dead]
    return dict(sorted(spares.items())), problems


def _unknown(name: str, known: Collection[str], expected: str) -> Problem:
    near = difflib.get_close_matches(name.lower(), sorted(known), n=3)
    action = f"Did you mean {' or '.join(near)}?" if near else f"There are {listed(sorted(known))}."
    return Problem(CLUSTER, VARIABLE, repr(name), expected, action, "InvalidVariable")


def _unknown_spare(old: str, new: str) -> Problem:
    action = f"Add the spare machine to the same groups as {old}, or correct its name."
    return Problem(CLUSTER, VARIABLE, repr(f"{old}={new}"), "a spare in the inventory", action, "InvalidVariable")


def _named_twice(hosts: Sequence[str]) -> Iterator[Problem]:
    for host, count in Counter(hosts).items():
        if count > 1:
            action = "A host is either reinstalled, or has one spare, or is the spare of one other host."
            yield Problem(CLUSTER, VARIABLE, f"{host} twice", "each host once", action, "InvalidVariable")


def _other_roles(pairs: Sequence[tuple[str, str]], groups: Groups) -> Iterator[Problem]:
    def roles(host: str) -> str:
        return " and ".join(group for group in GROUPS if host in groups.get(group, ()))

    for old, new in pairs:
        if roles(old) != roles(new):
            action = f"Put {new} into the same groups as {old}."
            yield Problem(new, "groups", roles(new), f"{roles(old)}, as a spare for {old}", action, "InvalidVariable")


def _dead(host: str) -> Problem:
    action = "This playbook replaces hosts that work. For a dead one, run recover.yml."
    return Problem(host, VARIABLE, f"a host in the group {DEAD}", "one that answers", action, "InvalidVariable")

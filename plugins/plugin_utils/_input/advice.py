# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Parts of messages that users copy: arguments of ansible-playbook, and the value that they have meant."""

from __future__ import annotations

import difflib
import json
import re
import shlex
from collections.abc import Collection, Iterable

from ansible_collections.kubeadm.ha.plugins.module_utils._common.names import find_address

_PLAIN = re.compile(r"\w[\w.-]*")
# Other words for choices of variables. The most similar choice is often the wrong one.
_SYNONYMS = {
    "amd64": ("x86_64", "x86-64", "x64"),
    "arm64": ("aarch64", "armv8"),
    "keep": ("enforcing", "auto"),
    "nft": ("nftables", "nf_tables", "iptables-nft"),
    "none": ("false", "null", "~"),
    "manifest": ("cni", "custom", "canal", "weave", "kube-router", "kube-ovn"),
    "packages": ("apt", "dnf", "yum", "deb", "rpm"),
    "permissive": ("disabled", "false"),
    "stacked": ("internal", "local", "kubeadm"),
    "systemd": ("cgroupv2", "cgroup2"),
}
_NEGATIONS = {"no", "not", "skip", "disable", "disabled", "without", "limit"}
_TIME_UNITS = {"milliseconds", "ms", "seconds", "minutes", "hours", "days"}
COUNTS_SNAPSHOTS = "It counts snapshots, not days: 30 days are 30 daily snapshots, or 720 hourly ones."
# What the name of a variable or a key does not tell.
_MEANINGS = {
    "keep": COUNTS_SNAPSHOTS,
    "snapshot_keep": COUNTS_SNAPSHOTS,
    "schedule": 'It is a calendar event of systemd, such as "02:15".',
    "cluster_hook_before_drain": "It runs before the node is cordoned. cluster_hook_after_node runs when it is back.",
    "cluster_hook_after_node": "It runs when the node is back. No hook runs while the node is drained.",
}
UNKNOWN_KEY = "Use the expected key that has this meaning. If none has, this setting is not supported."


def rename(written: str, suggested: str) -> str:
    """Suggest another name, and say so if the same value would mean something else there."""
    question = f"Did you mean {suggested}?"
    if suggested in _MEANINGS:
        return f"{question} {_MEANINGS[suggested]}"
    written_words, suggested_words = set(words(written)), set(words(suggested))
    removed, added = written_words - suggested_words, suggested_words - written_words
    misspelt = {word for word in added if difflib.get_close_matches(word, removed, cutoff=0.75)}
    if bool(removed & _NEGATIONS) != bool((added - misspelt) & _NEGATIONS):
        return f"{question} Check the value, because this name can mean the opposite."
    if units := (added - misspelt) & _TIME_UNITS:
        return f"{question} Give the value in {min(units)}."
    return question


def words(name: str) -> list[str]:
    """Split a name at underscores, hyphens and capitals."""
    return re.split(r"[-_.]+", re.sub(r"(?<=[a-z])(?=[A-Z])", "_", name).lower())


def choice(value: object, choices: Collection[str]) -> str | None:
    """Return the choice that a value probably means."""
    text = str(value).lower()
    synonyms = [name for name in choices if text in _SYNONYMS.get(name, ())]
    if not synonyms and any(re.fullmatch(rf"(un|no[nt]?)[-_ ]?{re.escape(name)}", text) for name in choices):
        return None  # the most similar choice is the opposite
    candidates = synonyms or difflib.get_close_matches(text, choices, n=1)
    return candidates[0] if candidates else None


def only(hosts: Iterable[str]) -> str:
    """Return the argument that limits a run to these hosts."""
    patterns = [*map(_pattern, hosts)]
    is_plain = len(patterns) > 1 or _PLAIN.fullmatch(patterns[0])
    return f"--limit {shlex.quote(','.join(patterns) + ('' if is_plain else ','))}"


def without(host: str) -> str:
    """Return the argument that leaves a host out."""
    separator = ":" if _PLAIN.fullmatch(host) else ","
    return "--limit " + shlex.quote(f"all{separator}!{_pattern(host)}")


def _pattern(host: str) -> str:
    """Return Ansible's pattern for exactly this host. It needs a comma beside it, or Ansible splits it at colons."""
    if _PLAIN.fullmatch(host) or (find_address(host) and "%" not in host):
        return host
    return "~" + re.sub(r"[^\w\x80-\U0010ffff]", lambda match: f"\\x{ord(match[0]):02x}", host) + r"\Z"


def extra_variable(name: str, value: str) -> str:
    """Return the argument that sets a variable. Ansible splits ``name=value`` at spaces."""
    if re.fullmatch(r"[\w./:-]+", value):
        return f"-e {name}={value}"
    return f"-e {shlex.quote(json.dumps({name: value}, ensure_ascii=False))}"

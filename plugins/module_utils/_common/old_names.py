# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Names of earlier releases that still work: the warning, and return values. docs/compatibility.md lists them."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from .problems import CLUSTER, Problem

# By module: the old name of a return value, and the current one. A dot leads into a value, and * means each entry.
RETURNS = {
    "cluster_plan": {"anchor": "api_host", "carriers": "virtual_ip_hosts", "saw_all": "is_complete"},
    "etcd_restore": {"keys": "key_count"},
    "node_info": {"traces": "kubeadm_files", "programs.*.said": "output", "virtual_ip.carries": "has_address"},
    "recover_plan": {
        "anchor": "api_host",
        "speaker": "etcd_host",
        "passed_over": "skipped_hosts",
        "cases.*.mended": "repaired",
    },
    "virtual_ip_info": {"carries": "has_address"},
}


def warning(subject: str, replacement: str) -> str:
    """Return the text of a warning. Ansible's own deprecations are off in ansible.cfg, and announce a removal."""
    action = "It still works. See docs/compatibility.md."
    return str(Problem(CLUSTER, subject, "a deprecated form", replacement, action, "OldName"))


def with_old_keys(module: str, result: Mapping[str, Any]) -> dict[str, Any]:
    """Return the result of a module, with its values also under their old names."""
    extended = dict(result)
    for old, current in RETURNS.get(module, {}).items():
        extended = _copied(extended, old.split("."), current)
    return extended


def _copied(value: Any, path: list[str], current: str) -> Any:
    step, *rest = path
    if isinstance(value, list):
        return [_copied(child, rest, current) for child in value]
    if not isinstance(value, Mapping):
        return value
    if not rest:
        return {**value, step: value[current]} if current in value else value
    return {name: _copied(child, rest, current) if step in (name, "*") else child for name, child in value.items()}

# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The result of an export, which its parts fill in."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from dataclasses import dataclass, field
from typing import Any

from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import some

HostState = Mapping[str, Any]
"""The state of a host; see ``reading.observe``."""

SUPPLY, LEFT_OUT, UNMANAGED = "supply", "left_out", "unmanaged"


class Template(str):
    """A text that Ansible has to resolve. All other texts stay as they are."""

    __slots__ = ()


@dataclass
class Export:
    """An inventory and its report.

    Attributes:
        title: the first line of the report.
        groups: the hosts of each group.
        variables: of all hosts.
        hosts: the variables of each host.
        files: the contents of the control plane's files, by path.
        notes: by kind and text, the hosts that a line of the report is about.
    """

    title: str = ""
    groups: dict[str, list[str]] = field(default_factory=dict)
    variables: dict[str, Any] = field(default_factory=dict)
    hosts: dict[str, dict[str, Any]] = field(default_factory=dict)
    files: dict[str, str] = field(default_factory=dict)
    notes: dict[str, dict[str, list[str]]] = field(default_factory=lambda: {SUPPLY: {}, LEFT_OUT: {}, UNMANAGED: {}})

    def note(self, kind: str, text: str, hosts: Iterable[str] = ()) -> None:
        self.notes[kind].setdefault(text, []).extend(hosts)

    def set(self, host: str, **variables: Any) -> None:
        """Set those variables of a host that have a value."""
        self.hosts.setdefault(host, {}).update({name: value for name, value in variables.items() if value})

    def require_secret(self, variable: str, host: str) -> None:
        """Let a variable refer to one that the user has to define. Without it, site.yml would remove the secret."""
        name = f"vault_{variable}"
        self.set(host, **{variable: Template(f"{{{{ {name} }}}}")})
        self.note(SUPPLY, f"Define {name} with the value of {variable}. The plan fails without it", [host])

    def lines(self) -> dict[str, list[str]]:
        return {
            kind: [f"{text} ({some(sorted({*hosts}))})" if hosts else text for text, hosts in notes.items()]
            for kind, notes in self.notes.items()
        }

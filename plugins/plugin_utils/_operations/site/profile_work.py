# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What ``profile_steps.py`` has decided for the security profile and the files of the control plane."""

from __future__ import annotations

from dataclasses import dataclass, field
from typing import Any

from ..._frame.plan import Step


@dataclass
class ProfileWork:
    """What site.yml does for the profile. Each set has hosts.

    Attributes:
        files: control planes that get the files of the inventory.
        copies: joining control planes that get copies of the files of another one.
        early: hosts that get their parts before the settings change.
        late: hosts that get their parts, or are checked, at the end of the run.
        kubelet_names: all nodes, if the record of the names in their certificates changes.
        kubelets_first: nodes whose kubelets need their certificates before the API servers verify them.
        encryption_keys: control planes whose keys the run creates, copies or waits for.
        rewriters: control planes, if the run writes all Secrets again.
        cryptography: control planes on which a play of its own installs python3-cryptography.
        with_cryptography: those, and the ones that get this package for copying their keys.
        parts: by host, the parts that it has during the run and at its end.
        objects: the ConfigMap with the names of the kubelets, if it changes.
        changes: the steps for the parts of each host.
        key_change: what happens to the keys on the hosts in ``encryption_keys``.
        lines: the gaps that stay, for the printed plan.
    """

    files: set[str] = field(default_factory=set)
    copies: set[str] = field(default_factory=set)
    early: set[str] = field(default_factory=set)
    late: set[str] = field(default_factory=set)
    kubelet_names: set[str] = field(default_factory=set)
    kubelets_first: set[str] = field(default_factory=set)
    encryption_keys: set[str] = field(default_factory=set)
    rewriters: set[str] = field(default_factory=set)
    cryptography: set[str] = field(default_factory=set)
    with_cryptography: set[str] = field(default_factory=set)
    parts: dict[str, dict[str, list[str]]] = field(default_factory=dict)
    objects: list[dict[str, Any]] = field(default_factory=list)
    changes: list[Step] = field(default_factory=list)
    key_change: str = ""
    lines: list[str] = field(default_factory=list)

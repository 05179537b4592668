# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The check that CoreDNS has the settings of ``cluster_coredns``. Pure."""

from __future__ import annotations

from collections.abc import Iterator

from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER, Problem

from .._subjects.network import coredns
from .finding import WARN, Finding, NotObserved, State, check

_CODE = "CoreDNSSettings"


@check(_CODE, "settings of CoreDNS", "those of cluster_coredns")
def settings(state: State) -> Iterator[Finding]:
    if "present" not in state.api.coredns:
        raise NotObserved(state.api.coredns.get("error", "no CoreDNS"))
    for difference in coredns.differences(state.wanted, state.api):
        yield Finding(
            WARN, Problem(CLUSTER, difference.setting, difference.found, difference.wanted, "Run site.yml.", _CODE)
        )

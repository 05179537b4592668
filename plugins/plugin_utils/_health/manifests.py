# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The check that runs have applied all entries of ``cluster_manifests``. It compares no objects. Pure."""

from __future__ import annotations

from collections.abc import Iterator

from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER, Problem

from .._subjects import manifest_steps
from .finding import WARN, Finding, State, check

_CODE = "ManifestFailed"


@check(_CODE, "manifests", "none that has failed or is missing")
def applied(state: State) -> Iterator[Finding]:
    if not state.wanted.manifests:
        return
    if problems := list(manifest_steps.unreadable_record(state.api)):
        yield from (Finding(WARN, problem) for problem in problems)
        return
    for name in state.wanted.manifests:
        if not state.api.manifests.get("digests", {}).get(name):
            found = "that no run has applied all its objects"
            yield Finding(WARN, Problem(CLUSTER, f"manifest {name}", found, "a complete entry", "Run site.yml.", _CODE))

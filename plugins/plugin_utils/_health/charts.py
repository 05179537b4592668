# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The check of Helm's releases. Pure."""

from __future__ import annotations

from collections.abc import Iterator

from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER, Problem
from ansible_collections.kubeadm.ha.plugins.module_utils._helm.releases import DEPLOYED, UNFINISHED

from .._input.charts.release import ABSENT
from .._subjects.charts import chart_steps as steps
from .._subjects.manifest_steps import is_chart_handed_over
from .finding import FAIL, WARN, Finding, NotObserved, State, check

_CODE = "ReleaseFailed"


@check(_CODE, "releases of Helm", "none that has failed or is missing")
def releases(state: State) -> Iterator[Finding]:
    if error := state.api.releases.get("error"):
        raise NotObserved(error)
    installed = steps.installed(state.api)
    present = (release for release in state.wanted.charts if release.state != ABSENT)
    managed = {release.key: release for release in present if not is_chart_handed_over(release, state.api)}
    for key in sorted(managed.keys() - installed.keys()):
        yield Finding(WARN, Problem(CLUSTER, f"release {key}", "none", "that of the inventory", "Run site.yml.", _CODE))
    for key, revision in installed.items():
        if revision.status == DEPLOYED:
            continue
        namespace, _slash, name = key.partition("/")
        action = f"`helm history {name} --namespace {namespace}` shows why."
        if key in managed:
            action += " site.yml repairs it."
        description = f"revision {revision.number} with the status {revision.status}, {revision.seconds // 60} min old"
        may_finish = (
            revision.status in UNFINISHED and key in managed and revision.seconds < managed[key].timeout_seconds
        )
        status = FAIL if key in managed and not may_finish else WARN
        yield Finding(status, Problem(CLUSTER, f"release {key}", description, "a deployed one", action, _CODE))

# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The warning about probes that have succeeded only after a failure. Pure.

It is not in ``checks.ALL``: it describes a single observation, so no plan and no diagnosis may depend on it.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping
from typing import Any

from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER, Problem

from .finding import WARN, Finding, State

# Kubernetes 1.20 refuses a pod with these words until its new ServiceAccount has a token.
_USUAL_WAIT = "No API token found for service account"
_ACTION = (
    "A later attempt succeeded. If this warning returns, check the load and the log of the target, and the network "
    "to it. For an API server, also check etcd and the load balancer."
)


def findings(state: State, pod_probes: Iterable[Mapping[str, Any]] = ()) -> Iterator[Finding]:
    """Yield at most one warning for each host, from its observation and from the results of ``pod_probe``."""
    by_host = {host: [*observation.repeated] for host, observation in state.answered.items()}
    for result in pod_probes:
        if repeated := result.get("repeated"):
            by_host.setdefault(state.host_of(repeated["node"] or CLUSTER), []).extend(repeated["probes"])
    for host, probes in by_host.items():
        failures = [(target, error) for target, error in probes if _USUAL_WAIT not in error]
        if not failures:
            continue
        target, error = failures[0]
        more_targets = len(dict(failures)) - 1
        subject = f"{target} (and {more_targets} more)" if more_targets else target
        found = f"a failed attempt ({error})"
        yield Finding(WARN, Problem(host, subject, found, "success without a retry", _ACTION, "ProbeRepeated"))

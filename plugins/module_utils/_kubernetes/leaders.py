# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Whether the controller manager and the scheduler have a leader.

After a leader has stopped, the next one waits until the lease ends, by default for 15 s. Meanwhile, Services keep the
addresses of evicted pods, and nothing replaces these pods. Source: leaderelection.go of client-go.
"""

from __future__ import annotations

from collections.abc import Iterable

from .._common import wait
from .._common.problems import CLUSTER, Problem
from .client import KubeApi

LEASES = "/apis/coordination.k8s.io/v1/namespaces/kube-system/leases"


def wait_for(api: KubeApi, components: Iterable[str], seconds: float) -> list[Problem]:
    """Wait until a leader renews the lease of each component. This does not depend on the clocks of the hosts.

    Args:
        api: an API server.
        components: names of the leases. Those that do not exist are left out.
        seconds: how long to wait.

    Returns:
        A problem for each component without a leader.
    """
    waiting: dict[str, str | None] = dict.fromkeys(components)

    def all_renewed() -> bool:
        for name, first in list(waiting.items()):
            lease = api.find(f"{LEASES}/{name}")
            spec = lease["spec"] if lease else {}
            renewed = spec.get("renewTime", "")
            # A new leader fills its caches first. So only its next renewal counts.
            works = first not in (None, renewed) and spec.get("holderIdentity") and renewed != spec.get("acquireTime")
            if works or not lease:
                del waiting[name]
            else:
                waiting[name] = renewed
        return not waiting

    wait.until(all_renewed, seconds)
    return missing(waiting)


def missing(components: Iterable[str]) -> list[Problem]:
    """The problem of each of these components, which have no leader."""
    expected, action = "a leader that renews its lease", "See its log in /var/log/pods on the control planes."
    return [Problem(CLUSTER, name, "no leader", expected, action, "NoLeader") for name in components]

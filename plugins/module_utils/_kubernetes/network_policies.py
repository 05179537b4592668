# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""NetworkPolicy objects in a cluster whose pod network ignores them."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from .._common.problems import CLUSTER, Problem, some

POLICIES = "/apis/networking.k8s.io/v1/networkpolicies"
# Values of cluster_network. Networks from a user's own manifests are not judged.
IGNORED_BY = ("bridge", "flannel")
ENFORCER = "kube-router-policies"
"""The DaemonSet of ``cluster_network_policy``."""
ENFORCERS = f"/apis/apps/v1/daemonsets?fieldSelector=metadata.name={ENFORCER}"


def ignored(network: Mapping[str, Any]) -> list[Problem]:
    """The problem that objects exist which have no effect.

    Args:
        network: see ``cluster_facts.cluster_network``; may be empty.
    """
    policies = network.get("ignored_policies")
    if not policies:
        return []
    return [
        Problem(
            host=CLUSTER,
            subject="NetworkPolicy objects",
            found=f"{some(policies)}, which the pod network {network['network']} ignores",
            expected="none",
            action=(
                "They block no traffic. To enforce them, set cluster_network_policy: true, and run site.yml. "
                "If you accept this, or another program enforces them, false makes it only a warning."
            ),
            code="NetworkPolicyIgnored",
        )
    ]

# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The steps that make a host a member of the cluster, and kubeadm's phases for them. Pure.

A control plane runs the phases of kubeadm join in two parts. Between them, its etcd member joins, and its API server
starts.

kubeadm does not accept unknown phases in its list of skipped phases, so each list depends on the version. check-etcd is
skipped because it fails if any member is down. Sources: cmd/join.go and cmd/phases/join of kubeadm 1.20 and 1.34 to
1.36; the release notes of 1.30, 1.31 and 1.33.
"""

from __future__ import annotations

from collections.abc import Callable, Collection, Mapping
from typing import Any

from .._common.constants import KUBELET_CONF, POD_MANIFESTS
from .._common.versions import Version

# The steps of a plan.
INITIALISE = "initialise"
RESUME = "resume"
JOIN = "join"
REJOIN = "rejoin"
FINISH = "finish"
START = "start"
ADD = "add"
NOTHING = "nothing"

# The phases of kubeadm init that create objects in the API, in their order.
INIT_PHASES = ("upload-config/kubeadm", "upload-config/kubelet", "bootstrap-token", "addon/coredns", "addon/kube-proxy")

# Commands that every version of kubeadm has.
CONTROL_PLANE = ("join", "phase", "control-plane-prepare", "control-plane")
MARK = ("join", "phase", "control-plane-join", "mark-control-plane")


def join_step(
    files: Collection[str],
    node: Mapping[str, Any] | None,
    *,
    control_plane: bool,
    votes: Callable[[], bool] | None = None,
) -> tuple[str, str]:
    """Return the step that a host with files of kubeadm needs to be a member, and the reason.

    Args:
        files: the paths of these files.
        node: the host's node; see ``client.describe_node``.
        control_plane: whether the host has to be a control plane.
        votes: returns whether its etcd member is a voter; None without an etcd member.
    """
    if node is None:
        return (
            REJOIN,
            "its node does not exist: the join was interrupted, or the node was removed while the host was off",
        )
    if not control_plane:
        if KUBELET_CONF not in files:
            return REJOIN, f"kubeadm join was interrupted: no {KUBELET_CONF}"
        return NOTHING, "a worker of the cluster"
    if not node["control_plane"]:
        return FINISH, "the node has no control plane label: it was removed, or kubeadm join was interrupted"
    if votes is not None and not votes():
        return FINISH, "its etcd member is not a voter: it is replaced, or kubeadm join was interrupted"
    # With stacked etcd, the API server comes after the etcd member. The label may be from an earlier installation.
    if votes is not None and not {*POD_MANIFESTS} & {*files}:
        return FINISH, "kubeadm join was interrupted: no manifest of the API server"
    return NOTHING, "a control plane of the cluster"


def skipped_in_first_part(kubeadm: Version, *, own_member: bool) -> list[str]:
    """The phases that need the API server of this host. With an own etcd member, it starts after this one votes."""
    waits = [
        name for name, since in (("kubelet-wait-bootstrap", 31), ("wait-control-plane", 30)) if kubeadm.minor >= since
    ]
    manifests = ["control-plane-prepare/control-plane"] if own_member else []
    return ["check-etcd", *manifests, "control-plane-join", *_etcd_join(kubeadm), *waits]


def skipped_in_second_part(kubeadm: Version) -> list[str]:
    """The phases that have finished when the API server's manifest exists."""
    in_control_plane_join = ["control-plane-join/etcd"] if kubeadm.minor <= 35 else []
    done = ["preflight", "control-plane-prepare", "check-etcd", "kubelet-start"]
    return [*done, *_etcd_join(kubeadm), *in_control_plane_join]


def _etcd_join(kubeadm: Version) -> list[str]:
    """The phase that adds the etcd member since 1.33. Before, it needed an alpha feature gate."""
    return ["etcd-join"] if kubeadm.minor >= 33 else []


def first_missing_phase(finished: Collection[str], skipped: Collection[str]) -> str | None:
    """The first phase of kubeadm init whose objects are missing, or None. Skipped phases do not count."""
    for phase in INIT_PHASES:
        if phase not in finished and phase not in skipped and phase.split("/", maxsplit=1)[0] not in skipped:
            return phase
    return None

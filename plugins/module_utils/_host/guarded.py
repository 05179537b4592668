# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The guards of restarts. ``turn`` locks and checks again. ``change`` and ``kubelet`` wait, roll back and report."""

from __future__ import annotations

import contextlib
import datetime
import glob
import os
import time
from collections.abc import Callable, Iterator

from .._common import constants, wait
from .._common.problems import Problem, Refusal, refuse
from .._etcd import maintenance, membership
from .._etcd.client import Member
from .._etcd.cluster import EtcdCluster
from .._etcd.lock import Lock
from .._kubernetes import client as kube_api
from . import api_servers, kube_vip, pod_logs, stopped_pods, systemd

try:
    from ansible.module_utils.common.warnings import warn
except ImportError:  # the timer for certificates runs without Ansible
    from logging import warning as warn

_NODE_LEASES = "/apis/coordination.k8s.io/v1/namespaces/kube-node-lease/leases"


@contextlib.contextmanager
def turn(
    patience: float,
    cluster: EtcdCluster | None = None,
    *,
    api_server: bool = True,
    others_seconds: float | None = None,
    member: str = "",
    unavoidable: bool = True,
    waits: bool = False,
    expires: bool = False,
    full: bool = False,
) -> Iterator[None]:
    """Hold the lock in etcd, and check under it that the cluster can spare what stops on this host.

    If an API server or a member stops, the virtual IP of kube-vip first moves to another host.

    Args:
        patience: seconds to wait for the lock.
        cluster: by default, the etcd of this host's API server.
        api_server: the API server stops.
        others_seconds: how long to wait for the other API servers; by default ``patience``.
        member: the name of the etcd member that stops.
        unavoidable: see ``membership.restart_problem``.
        waits: first wait until etcd can spare the member.
        expires: see ``Lock.held``.
        full: etcd has no space and grants no lock, so the lock only has to be free. The caller sets the order of hosts.

    Raises:
        Refusal: the other members have no quorum, no other API server is ready, or another run holds the lock.
        RequestFailed: etcd does not answer.
        OSError: a certificate or key cannot be read.
    """

    def problem(members: list[Member]) -> Problem | None:
        return membership.restart_problem(member, maintenance.despite_alarm(members), unavoidable=unavoidable)

    cluster = cluster or api_servers.own_etcd()
    if waits:
        cluster.wait(problem)
    lock = Lock(cluster.ask)
    if full:
        lock.check_free()
    with contextlib.nullcontext() if full else lock.kept(patience, expires=expires):
        if member:
            refuse([problem(cluster.members())])
        if api_server:
            spare_api_server(patience if others_seconds is None else others_seconds)
        if api_server or member:
            hand_over_virtual_ip()
        yield


def hand_over_virtual_ip() -> None:
    """Only plans refuse a missing standby. Here it is a warning, because this restart may be its repair."""
    if problem := kube_vip.hand_over():
        warn(str(problem))


def spare_api_server(patience: float) -> None:
    """Raises Refusal if this host has the last ready one of several API servers."""
    if kube_api.local_is_ready():
        refuse(api_servers.restart_problems(api_servers.answering_api(), patience))


def change(
    pod: str,
    patience: float,
    *,
    write: Callable[[], bool],
    works: Callable[[float], bool],
    put_back: Callable[[], None],
    problem: Callable[[str, bool], Problem],
    works_again: Callable[[], bool] | None = None,
) -> bool:
    """Change a pod during this host's ``turn``, and return whether there was a change.

    Args:
        pod: the name of its manifest, without the suffix.
        patience: seconds to wait for the new pod, and again for the old one.
        write: makes the change, and returns whether there was one. It cleans up after its own errors.
        works: whether the pod that was written at this time is healthy.
        put_back: undoes the change.
        problem: the error, from the end of the pod's log and whether the old pod is healthy again.
        works_again: replaces ``works`` for the old pod.

    Raises:
        Refusal: the pod does not work with the change, which is undone.
    """
    began = time.time()
    if not write():
        return False
    if _starts(pod, began, lambda: works(began), patience):
        return True
    log, undone = pod_logs.last_message(pod) or "nothing", time.time()  # the kubelet soon deletes the log
    put_back()
    raise Refusal([problem(log, _starts(pod, undone, works_again or (lambda: works(undone)), patience))])


def _starts(pod: str, since: float, works: Callable[[], bool], patience: float) -> bool:
    if not wait.until(lambda: _ends_at_once(pod, since) or works(), patience, pause=0.5):
        return False
    return not _ends_at_once(pod, since) or wait.until(works, min(patience, 5.0))


def _ends_at_once(pod: str, since: float) -> bool:
    """Whether the program of a pod that the kubelet created after this time has already ended twice."""
    with contextlib.suppress(FileNotFoundError):  # the kubelet removes old logs
        return any(
            os.stat(path).st_mtime >= since and os.path.exists(f"{path}/{pod}/2.log")  # the number of restarts
            for path in glob.glob(f"{constants.POD_LOGS}/kube-system_{pod}-*")
        )
    return False


def kubelet(
    node: str,
    run: systemd.Runner,
    patience: float,
    api: kube_api.KubeApi | None,
    *,
    problems: Callable[[], list[Problem]],
    works: Callable[[], bool] = lambda: True,
    put_back: Callable[[], None] | None = None,
) -> None:
    """Restart the kubelet with its changed files, and wait until it works and has renewed the Lease of its node.

    The condition Ready would outlast a kubelet that has failed. ``api`` is None if no API server has to answer.

    Raises:
        Refusal: it does not work in time. With ``put_back``, it runs with its old files again.
    """
    # With Type=notify, wrong files make the restart itself fail.
    with contextlib.suppress(Refusal) if put_back else contextlib.nullcontext():
        stopped_pods.restart_kubelet(node, run)
        # The kubelet writes the time of this host's clock.
        since = datetime.datetime.now(datetime.timezone.utc).strftime("%Y-%m-%dT%H:%M:%S.%fZ")

        def reports() -> bool:
            return api is None or api.get(f"{_NODE_LEASES}/{node}")["spec"].get("renewTime", "") >= since

        if wait.until(lambda: works() and reports(), patience):
            return
    found = problems()
    if put_back:
        put_back()
        stopped_pods.restart_kubelet(node, run)
    raise Refusal(found)

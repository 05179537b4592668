# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Restart a static pod or the kubelet without losing etcd's quorum or the last API server.

``turn`` makes hosts restart one at a time, with a lock in etcd. Under the lock it checks the cluster again, because
the cluster may have changed since the run was planned. ``change`` and ``kubelet`` make a change, wait until it works,
and otherwise roll it back. A caller usually combines them::

    with guarded.turn(timeout_seconds, cluster, stops_api_server=False, stops_member="cp1"):
        guarded.change(["etcd"], timeout_seconds, write=..., works=..., put_back=..., problem=...)
"""

from __future__ import annotations

import contextlib
import datetime
import glob
import os
import time
from collections.abc import Callable, Iterator, Sequence

from .._common import constants, wait
from .._common.problems import Problem, Refusal, refuse
from .._etcd import maintenance, membership
from .._etcd.client import Member
from .._etcd.cluster import EtcdCluster
from .._etcd.lock import Lock
from .._kubernetes import client as kube_api
from .._load_balancer import kube_vip
from .._node import api_servers, pod_logs, stopped_pods
from .._system import systemd

try:
    from ansible.module_utils.common.warnings import warn
except ImportError:  # the timer for certificates runs without Ansible
    from logging import warning as warn

_NODE_LEASES = "/apis/coordination.k8s.io/v1/namespaces/kube-node-lease/leases"


@contextlib.contextmanager
def turn(
    timeout_seconds: float,
    cluster: EtcdCluster | None = None,
    *,
    stops_api_server: bool = True,
    other_api_servers_seconds: float | None = None,
    stops_member: str = "",
    allow_two_member_outage: bool = True,
    wait_until_safe: bool = False,
    keep_lock_until_expiry: bool = False,
    etcd_is_full: bool = False,
) -> Iterator[None]:
    """Let the body of the ``with`` statement stop an API server or an etcd member of this host, if that is safe.

    The steps before the body are:

    1. Take the lock in etcd, so that no other host restarts anything at the same time.
    2. If an etcd member stops, check that all members have the same data, and that the others reach each other and
       keep the quorum. Let one of them lead.
    3. If the API server stops, check that another one is ready.
    4. If either stops, move the virtual IP of kube-vip to another host.

    Args:
        timeout_seconds: how long to wait for the lock.
        cluster: the etcd cluster that keeps the lock; by default, the one that this host's API server uses.
        stops_api_server: whether the body stops this host's API server.
        other_api_servers_seconds: how long to wait for another ready API server; by default ``timeout_seconds``.
        stops_member: the name of the etcd member that the body stops; empty if it stops none.
        allow_two_member_outage: whether to accept an outage of an etcd with exactly two voting members, both healthy.
            Neither of them can ever restart without the loss of the quorum.
        wait_until_safe: whether to wait, before step 1, until etcd can spare the member. Step 2 itself does not wait.
        keep_lock_until_expiry: whether to leave the lock until it expires, if the body succeeds. This is for a host
            that shuts down after the body, and so cannot hold the lock itself.
        etcd_is_full: whether etcd has the alarm NOSPACE. It then grants no lease, so step 1 only checks that no other
            run holds the lock. The caller must make sure that the hosts restart one at a time.

    Raises:
        Refusal: step 2 or 3 fails, or another run holds the lock.
        RequestFailed: etcd does not answer.
        OSError: a certificate or key cannot be read.
    """

    def quorum_problem(members: list[Member]) -> Problem | None:
        # A member whose only error is the alarm NOSPACE still votes.
        members = maintenance.despite_alarm(members)
        return membership.restart_problem(stops_member, members, unavoidable=allow_two_member_outage)

    if other_api_servers_seconds is None:
        other_api_servers_seconds = timeout_seconds
    cluster = cluster or api_servers.own_etcd()
    if wait_until_safe:
        cluster.wait(quorum_problem)

    lock = Lock(cluster.ask)
    holding_lock: contextlib.AbstractContextManager[None]
    if etcd_is_full:
        lock.check_free()
        holding_lock = contextlib.nullcontext()
    else:
        holding_lock = lock.kept(timeout_seconds, expires=keep_lock_until_expiry)

    with holding_lock:
        if stops_member:
            members = cluster.examined()
            refuse([quorum_problem(members)])
            for member in members:
                if member.name == stops_member:
                    cluster.spare_election(member)
        if stops_api_server:
            spare_api_server(other_api_servers_seconds)
        if stops_api_server or stops_member:
            hand_over_virtual_ip()
        yield


def hand_over_virtual_ip() -> None:
    """Move the virtual IP of kube-vip to another host, and only warn if that is not possible.

    The plan of an operation refuses a missing standby. Here it is a warning, because this restart may be its repair.
    """
    if problem := kube_vip.hand_over():
        warn(str(problem))


def spare_api_server(timeout_seconds: float) -> None:
    """Check that the cluster can spare this host's API server. One that is not ready can always be spared.

    Raises:
        Refusal: this host has the last ready one of several API servers.
    """
    if kube_api.local_is_ready():
        refuse(api_servers.restart_problems(api_servers.answering_api(), timeout_seconds))


def change(
    pods: Sequence[str],
    timeout_seconds: float,
    *,
    write: Callable[[], bool],
    works: Callable[[float], bool],
    put_back: Callable[[], None],
    problem: Callable[[str, bool], Problem],
    works_again: Callable[[], bool] | None = None,
) -> bool:
    """Change static pods, and roll the change back if they do not become healthy. Call it inside of ``turn``.

    Args:
        pods: the names of their manifests, without the suffix.
        timeout_seconds: how long to wait for the new pod, and again for the old one after a rollback.
        write: makes the change, and returns whether there was one. It cleans up after its own errors.
        works: is given the time of the write or of the rollback, and returns whether the resulting pod is healthy.
        put_back: rolls the change back.
        problem: builds the error from the end of the new pod's log, and from whether the old pod is healthy again.
        works_again: replaces ``works`` after the rollback.

    Returns:
        Whether there was a change.

    Raises:
        Refusal: the pod does not work with the change, which is undone.
    """
    written_at = time.time()
    if not write():
        return False
    if _becomes_healthy(pods, written_at, lambda: works(written_at), timeout_seconds):
        return True

    crashed = (pod for pod in pods if _is_crash_looping(pod, written_at))
    stopped = (pod for pod in pods if not stopped_pods.runs(pod))
    failed_pod = next(crashed, None) or next(stopped, pods[0])
    last_log_message = pod_logs.last_message(failed_pod) or "nothing"  # the kubelet soon deletes the log
    rolled_back_at = time.time()
    put_back()
    old_pod_works = works_again or (lambda: works(rolled_back_at))
    has_recovered = _becomes_healthy(pods, rolled_back_at, old_pod_works, timeout_seconds)
    raise Refusal([problem(last_log_message, has_recovered)])


def _becomes_healthy(pods: Sequence[str], since: float, works: Callable[[], bool], timeout_seconds: float) -> bool:
    """Wait until the pods work, and return whether they do. A pod in a crash loop gets only five more seconds."""

    def one_crashes() -> bool:
        return any(_is_crash_looping(pod, since) for pod in pods)

    if not wait.until(lambda: one_crashes() or works(), timeout_seconds, pause=0.5):
        return False
    if one_crashes():
        return wait.until(works, min(timeout_seconds, 5.0))
    return True


def _is_crash_looping(pod: str, since: float) -> bool:
    """Return whether the container of a pod that the kubelet created after this time has already ended twice."""
    with contextlib.suppress(FileNotFoundError):  # the kubelet removes old logs
        return any(
            os.stat(path).st_mtime >= since and os.path.exists(f"{path}/{pod}/2.log")  # the number of restarts
            for path in glob.glob(f"{constants.POD_LOGS}/kube-system_{pod}-*")
        )
    return False


def kubelet(
    node: str,
    run: systemd.Runner,
    timeout_seconds: float,
    api: kube_api.KubeApi | None,
    *,
    problems: Callable[[], list[Problem]],
    works: Callable[[], bool] = lambda: True,
    put_back: Callable[[], None] | None = None,
) -> None:
    """Restart the kubelet with its changed files, and wait until it works and has renewed the Lease of its node.

    The Lease is the evidence, because the node's condition Ready stays true for a while after its kubelet has failed.

    Args:
        node: the name of this host's node.
        run: runs a command on this host.
        timeout_seconds: how long to wait for the restarted kubelet.
        api: where to read the Lease; None if no API server has to answer.
        problems: builds the errors, before any rollback.
        works: a further condition that the restarted kubelet has to meet.
        put_back: restores the old files; None if there is no rollback.

    Raises:
        Refusal: it does not work in time. With ``put_back``, it runs with its old files again.
    """
    # With Type=notify, wrong files make the restart itself fail. That must lead to the rollback, too.
    with contextlib.suppress(Refusal) if put_back else contextlib.nullcontext():
        stopped_pods.restart_kubelet(node, run)
        # The kubelet writes the time of this host's clock.
        restarted_at = datetime.datetime.now(datetime.timezone.utc).strftime("%Y-%m-%dT%H:%M:%S.%fZ")

        def has_renewed_lease() -> bool:
            return api is None or api.get(f"{_NODE_LEASES}/{node}")["spec"].get("renewTime", "") >= restarted_at

        if wait.until(lambda: works() and has_renewed_lease(), timeout_seconds):
            return
    failures = problems()
    if put_back:
        put_back()
        stopped_pods.restart_kubelet(node, run)
    raise Refusal(failures)

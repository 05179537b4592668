# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Restart static pods one by one, so that they read their files again. The cluster stays available."""

from __future__ import annotations

import contextlib
import glob
import json
import os
import re
import signal
from collections.abc import Callable, Iterator, Sequence

from .._common import constants, ports, wait, yaml_text
from .._common.files import read_text
from .._common.https_json import JsonClient, RequestFailed, unverified_context, url
from .._common.problems import Problem, Refusal, refuse
from .._etcd import client as etcd
from .._etcd import maintenance, membership, space
from .._etcd.cluster import EtcdCluster
from .._kubeadm import orderly_stop
from .._kubernetes import client as kube_api
from .._load_balancer import kube_vip
from .._node import api_servers, static_pods, stopped_pods
from .._system import systemd
from . import guarded

# A program reads these files when it starts. Some programs also follow changes of some of them.
_FILES = re.compile(rf"""(?:{constants.KUBERNETES}|{constants.KUBELET}/pki)/[\w./-]+\.(?:crt|key|conf|pem)\b""")
_KNOWN = (stopped_pods.ETCD, *stopped_pods.CONTROL_PLANE)
_API_SERVER = constants.CONTROL_PLANE_PODS[0]
_HEALTH_PORTS = {"kube-controller-manager": 10257, "kube-scheduler": 10259}
# The kubelet starts a container again within seconds, unless it has ended often. Then it waits for up to five minutes.
_PROMPT_SECONDS = 15.0
_GRACE_SECONDS = 30.0
# Flags by which a pod's processes differ from those of other pods and services with the same program.
_OWN_FLAGS = ("data-dir", "advertise-address", "secure-port")
# Requests to an API server end within seconds. Without ``orderly_stop``, watches last until it is killed.
_REQUEST_SECONDS = 5.0
_SHUTDOWN_UNIT = "kubeadm-ha-shutdown"


def outdated() -> list[str]:
    """Static pods that do not run, or that started before the last change of a file that they read.

    So a run also finds pods that an interrupted renewal did not restart. etcd comes first, because API servers need it.
    """
    pods = {os.path.basename(path)[: -len(".yaml")] for path in glob.glob(f"{constants.MANIFESTS}/*.yaml")}
    ordered = [pod for pod in _KNOWN if pod in pods] + sorted(pods - {*_KNOWN})
    # The program of a pod that kubeadm did not write may have another name, and so seem not to run.
    return [pod for pod in ordered if _is_outdated(pod) or (pod in _KNOWN and not stopped_pods.runs(pod))]


def _is_outdated(pod: str, also_reads: Sequence[str] = ()) -> bool:
    """Whether the pod runs, and started before the last change of a file that it reads."""
    manifest = read_text(stopped_pods.manifest(pod)) or ""
    # Other pods than kubeadm's can name a file anywhere. The kubelet skips those of them that it cannot parse.
    paths = {*_FILES.findall(json.dumps(yaml_text.load_if_valid(manifest))), *also_reads}
    paths.update(static_pods.own_volumes_of(manifest).values() if pod in _KNOWN else ())
    changed = max((os.stat(path).st_mtime for path in paths if os.path.isfile(path)), default=0.0)
    return static_pods.started_before(pod, changed)


def restart(pod: str, host: str, run: systemd.Runner, patience: float, also_reads: Sequence[str] = ()) -> None:
    """Restart a static pod as soon as the cluster stays available without it, and wait until it is healthy.

    Args:
        pod: the name of its manifest, without the suffix.
        host: for messages.
        run: runs a command.
        patience: seconds to wait for other members and servers, and again for this pod.
        also_reads: more files whose changes the pod has to read.

    Raises:
        Refusal: the cluster would not stay available, or the pod does not become healthy.
        RequestFailed: etcd did not grant the lock, or it was lost.
    """
    if pod == stopped_pods.ETCD:
        _restart_member(host, run, patience)
    elif kube_api.local_is_ready():
        with guarded.turn(patience, stops_api_server=pod == _API_SERVER):
            if pod == kube_vip.POD:
                guarded.hand_over_virtual_ip()
            _restart(pod, host, run, patience, also_reads)
    else:  # etcd may have no quorum
        _restart(pod, host, run, patience, also_reads)


def restart_locked(pod: str, host: str, run: systemd.Runner, patience: float, also_reads: Sequence[str] = ()) -> None:
    """Do the same for a pod other than etcd. The caller holds the lock in etcd."""
    if pod == _API_SERVER:
        guarded.spare_api_server(patience)
    _restart(pod, host, run, patience, also_reads)


def change_member(
    name: str,
    cluster: EtcdCluster,
    run: systemd.Runner,
    patience: float,
    write: Callable[[], None],
    put_back: Callable[[], None],
    *,
    unavoidable: bool = False,
    full: bool = False,
) -> None:
    """Change the manifest of this host's etcd member under the lock, and wait until the member is healthy with it.

    Args:
        name: the member's name.
        cluster: its cluster.
        run: runs a command.
        patience: seconds to wait for the lock, and again for the member.
        write: writes the new manifest.
        put_back: writes the old one.
        unavoidable: see ``membership.restart_problem``.
        full: the change raises the quota during the alarm NOSPACE. The last member disarms the alarm.

    Raises:
        Refusal: see ``guarded.turn``, or the member is not healthy in time. Then its old manifest is restored.
        RequestFailed: etcd does not answer.
    """

    def replace() -> bool:
        before = read_text(constants.ETCD_MANIFEST)
        write()
        if read_text(constants.ETCD_MANIFEST) == before:
            return False
        # Before the kubelet starts a changed pod, it deletes the former one from the API (DeleteMirrorPod in its
        # kubelet.go). It waits for a minute for an API server without etcd. After a restart, it does not.
        _end(stopped_pods.ETCD, old)
        stopped_pods.hasten_kubelet(name, run)
        return True

    def undo() -> None:
        put_back()
        stopped_pods.hasten_kubelet(name, run)

    def is_healthy() -> bool:
        return is_healthy_member(name, cluster, full=full)

    def problem(log: str, is_back: bool) -> Problem:
        found = f"an unhealthy member after a change of its manifest (its log ends with: {log})"
        if is_back:
            outcome = "and the member is healthy again"
        else:
            outcome = "but the member is still down. Restart no other member. recover.yml shows how to repair it"
        action = f"Its old manifest was restored, {outcome}. See the kubelet's journal and etcd's log for the cause."
        return Problem(name, f"etcd member {name}", found, "a healthy one", action, "EtcdMemberUnhealthy")

    serves = bool(_pids(_API_SERVER))
    turn = guarded.turn(
        patience,
        cluster,
        stops_api_server=serves,
        stops_member=name,
        allow_two_member_outage=unavoidable,
        wait_until_safe=full,
        etcd_is_full=full,
    )
    with turn, _without_api_server(name, run, patience):
        old = _pids(stopped_pods.ETCD)
        guarded.change(
            [stopped_pods.ETCD],
            patience,
            write=replace,
            works=lambda _since: bool({*_pids(stopped_pods.ETCD)} - {*old}) and is_healthy(),
            put_back=undo,
            works_again=is_healthy,
            problem=problem,
        )
        if full:
            space.disarm_if_raised(cluster, name)


@contextlib.contextmanager
def _without_api_server(host: str, run: systemd.Runner, patience: float) -> Iterator[None]:
    """Stop this host's API server before its etcd member stops. Without an error, wait until it is ready again.

    It cannot serve without its member, and its clients would wait for it. Now they use another API server at once. The
    member also stops within a second, and not after half a minute, because no watch is open.

    Raises:
        Refusal: it does not become ready again.
    """
    old = _pids(_API_SERVER)
    was_ready = bool(old) and kube_api.local_is_ready()  # a load balancer can answer, too
    _end(_API_SERVER, old)
    yield
    if was_ready:
        _wait_until_started(_API_SERVER, host, run, patience)


def has_api_server() -> bool:
    """Whether an API server runs as a static pod of this host."""
    return bool(stopped_pods.found_in_place([_API_SERVER]) and _pids(_API_SERVER))


def end_api_server() -> None:
    """End this host's API server while it still has its etcd. The kubelet starts it again. Call it inside of a turn."""
    _end(_API_SERVER, _pids(_API_SERVER))


@contextlib.contextmanager
def without_wait_for_watches() -> Iterator[None]:
    """Let the body write a new manifest of the API server. Kill the former server once it has only watches left.

    Without ``orderly_stop``, the kubelet would wait 30 s for them. A second SIGTERM would also end the requests.
    """
    if _api_server_stops_in_order():
        yield
        return
    flags = static_pods.flags_of(read_text(stopped_pods.manifest(_API_SERVER)) or "")
    address = flags.get("advertise-address", "127.0.0.1"), int(flags.get("secure-port", constants.API_PORT))
    old = _pids(_API_SERVER) if ports.listens(*address) else []
    yield
    if old and wait.until(lambda: not ports.listens(*address), _GRACE_SECONDS):
        _kill_after(_REQUEST_SECONDS, _API_SERVER, old)


def end_api_server_at_shutdown(run: systemd.Runner) -> None:
    """Let systemd kill the API server shortly after the host's shutdown begins.

    Otherwise, open watches keep API server and etcd running for up to a minute, and clients wait for them. If the host
    does not stop, nothing has changed.
    """
    steps = [f"/bin/sleep {_REQUEST_SECONDS:.0f}", f"-/usr/bin/pkill -KILL -x {_API_SERVER}"]
    stops = [f"--property=ExecStop={step}" for step in steps]
    # It fails if the unit exists since an interrupted run.
    run(["systemd-run", "--quiet", f"--unit={_SHUTDOWN_UNIT}", "--remain-after-exit", *stops, "/bin/true"])


def own_member(host: str, patience: float) -> tuple[str, EtcdCluster]:
    """The name of this host's etcd member, and the cluster as this member shows it.

    Args:
        host: the name if the manifest has none.
        patience: see ``EtcdCluster``.

    Raises:
        OSError: this host has no client certificate for etcd.
    """
    flags = static_pods.flags_of(read_text(constants.ETCD_MANIFEST) or "")
    endpoint = flags.get("listen-client-urls", url("127.0.0.1", constants.ETCD_CLIENT_PORT)).partition(",")[0]
    return flags.get("name", host), EtcdCluster([endpoint], etcd.local_context(), patience=patience)


def check_member_can_stop(host: str) -> None:
    """Check that etcd can spare this host's member, if it has one. This is for a restart outside of ``guarded.turn``.

    Raises:
        Refusal: see ``membership.restart_problem``.
    """
    if os.path.exists(constants.ETCD_MANIFEST):
        with contextlib.suppress(OSError, RequestFailed):  # a member that does not answer may always restart
            name, cluster = own_member(host, _GRACE_SECONDS)
            cluster.wait(lambda members: membership.restart_problem(name, members, unavoidable=True))
            refuse([membership.restart_problem(name, cluster.examined(), unavoidable=True)])


@contextlib.contextmanager
def turn_of_all_pods(host: str, run: systemd.Runner, patience: float, *, is_new_minor: bool) -> Iterator[None]:
    """Let the body start a new kubelet, and wait until the static pods are healthy.

    A kubelet of a new minor version can replace all of them, some seconds after its start. It gives them 2 s to stop.
    So they stop in order before, if the cluster also works while the new kubelet fails to start them.

    Raises:
        Refusal: see ``guarded.turn``, or a pod does not become healthy.
        RequestFailed: etcd does not grant the lock.
    """
    if not (has_api_server() and kube_api.local_is_ready()):  # the restart may be its repair
        guarded.hand_over_virtual_ip()
        _hand_over_etcd_leadership(host)
        yield
        return
    name, cluster = own_member(host, patience) if os.path.exists(constants.ETCD_MANIFEST) else ("", None)
    with guarded.turn(patience, cluster, stops_member=name, wait_until_safe=bool(name)):
        stops_first = is_new_minor and _can_stay_down(cluster)
        with _without_pods(host, run) if stops_first else contextlib.nullcontext():
            yield
        wait_until_healthy(host, patience)


def _can_stay_down(own_etcd: EtcdCluster | None) -> bool:
    keeps_quorum = own_etcd is None or sum(not member.learner for member in own_etcd.members()) >= 3
    return keeps_quorum and bool(api_servers.other_api_servers(kube_api.local_admin()))


@contextlib.contextmanager
def _without_pods(host: str, run: systemd.Runner) -> Iterator[None]:
    """Stop the kubelet, and then each pod of kubeadm before the one that it needs."""
    try:
        systemd.control(run, "stop", "kubelet.service")
        for pod in stopped_pods.found_in_place(reversed(_KNOWN)):
            _end(pod, _pids(pod))
        yield
    except Refusal as refusal:
        down = [pod for pod in stopped_pods.found_in_place(_KNOWN) if not _pids(pod)]
        if not down:
            raise
        found = f"no process of {', '.join(down)}, which the run has stopped for the new kubelet"
        action = "They start as soon as the kubelet works. Until then, restart no other control plane."
        stopped = Problem(host, "static pods", found, "running ones", action, "ComponentDown")
        raise Refusal([*refusal.problems, stopped]) from refusal
    finally:
        run(["systemctl", "start", "kubelet.service"])


def _hand_over_etcd_leadership(host: str) -> None:
    """Check that this host's member can stop, and let another one lead; see ``EtcdCluster.spare_election``."""
    check_member_can_stop(host)
    if os.path.exists(constants.ETCD_MANIFEST):
        with contextlib.suppress(OSError, RequestFailed):  # the election then takes its place
            name, cluster = own_member(host, _PROMPT_SECONDS)
            for member in cluster.members():
                if member.name == name:
                    cluster.spare_election(member)


def is_healthy_member(name: str, cluster: EtcdCluster, *, full: bool = False) -> bool:
    """Whether this member is healthy. With ``full``, the alarm NOSPACE does not count."""
    members = maintenance.despite_alarm(cluster.members()) if full else cluster.members()
    return any(member.name == name and member.healthy for member in members)


def _pids(pod: str) -> list[int]:
    """The ids of the pod's processes."""
    flags = static_pods.flags_of(read_text(stopped_pods.manifest(pod)) or "")
    return stopped_pods.pids(pod, **{name: flags[name] for name in _OWN_FLAGS if name in flags})


def _restart_member(host: str, run: systemd.Runner, patience: float) -> None:
    """Restart etcd. If it has a quorum, do this under the lock for changes of members, and keep it if possible."""
    name, cluster = own_member(host, patience)
    if not wait.until(lambda: is_healthy_member(name, cluster), 0.0):
        _restart(stopped_pods.ETCD, host, run, patience)
        return
    turn = guarded.turn(
        patience, cluster, stops_api_server=bool(_pids(_API_SERVER)), stops_member=name, wait_until_safe=True
    )
    with turn, _without_api_server(host, run, patience):
        _restart(stopped_pods.ETCD, host, run, patience)
        if not wait.until(lambda: is_healthy_member(name, cluster), patience):
            raise Refusal([_unhealthy(host, stopped_pods.ETCD, patience)])


def _restart(pod: str, host: str, run: systemd.Runner, patience: float, also_reads: Sequence[str] = ()) -> None:
    """End the pod's processes if they are outdated, and wait until the kubelet has started it again and it answers."""
    if _is_outdated(pod, also_reads):
        _end(pod, _pids(pod))
    _wait_until_started(pod, host, run, patience)


def _end(pod: str, pids: list[int]) -> None:
    """End these processes of a pod. After a while, kill them."""
    ends_by_itself = pod != _API_SERVER or _api_server_stops_in_order()
    _signal(signal.SIGTERM, pids)
    _kill_after(_GRACE_SECONDS if ends_by_itself else _REQUEST_SECONDS, pod, pids)
    if pids:
        static_pods.note_end(pod)


def _kill_after(seconds: float, pod: str, pids: list[int]) -> None:
    """Wait until these processes of a pod have ended. After this time, kill them."""

    def have_ended() -> bool:
        return not {*pids} & {*_pids(pod)}

    if not wait.until(have_ended, seconds):
        _signal(signal.SIGKILL, pids)
        wait.until(have_ended, _GRACE_SECONDS)


def _api_server_stops_in_order() -> bool:
    has_period = any(orderly_stop.PERIOD_FLAG in flags for _pid, flags in static_pods.processes(_API_SERVER))
    return has_period and kube_api.local_is_ready()


def _signal(number: signal.Signals, pids: list[int]) -> None:
    for pid in pids:
        with contextlib.suppress(ProcessLookupError):
            os.kill(pid, number)


def _wait_until_started(pod: str, host: str, run: systemd.Runner, patience: float) -> None:
    """Wait until the kubelet has started the pod and it answers."""
    if not wait.until(lambda: stopped_pods.runs(pod), _PROMPT_SECONDS):
        stopped_pods.hasten_kubelet(host, run)  # then there is no reason to wait
    _wait_until_healthy(pod, host, patience)


def wait_until_healthy(host: str, patience: float) -> None:
    """Wait until the pods that kubeadm wrote are healthy. The kubelet may have started some of them just now.

    Raises:
        Refusal: one of them does not become healthy.
    """
    for pod in stopped_pods.found_in_place(_KNOWN):
        _wait_until_healthy(pod, host, patience)


def _wait_until_healthy(pod: str, host: str, patience: float) -> None:
    if not wait.until(lambda: stopped_pods.runs(pod) and answers(pod), patience):
        raise Refusal([_unhealthy(host, pod, patience)])


def has_restarted(pod: str, since: float) -> bool:
    """Whether the pod has started after this time, and ``answers``."""
    return stopped_pods.runs(pod) and not static_pods.started_before(pod, since) and answers(pod)


def answers(pod: str) -> bool:
    """Whether a server is healthy. For programs without a health check, whether their process runs.

    Raises:
        RequestFailed: it does not.
    """
    if pod == _API_SERVER:
        return kube_api.local_is_ready()
    if pod in _HEALTH_PORTS:
        JsonClient(url("127.0.0.1", _HEALTH_PORTS[pod]), unverified_context(), 5.0).request("GET", "/healthz")
    return True


def _unhealthy(host: str, pod: str, patience: float) -> Problem:
    return Problem(
        host=host,
        subject=pod,
        found=f"an unhealthy pod {patience:.0f} s after its restart",
        expected="a healthy one",
        action="See its log in /var/log/pods and the kubelet's journal, and run again.",
        code="PodNotHealthy",
    )

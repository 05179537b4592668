# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Observe this control plane, and do the steps of its plan.

A static pod and a self-hosted pod need the same port. The one that comes second crashes until the other has ended.
"""

from __future__ import annotations

import contextlib
import os
import signal
from collections.abc import Callable, Iterable
from dataclasses import replace
from functools import partial
from typing import TypeVar

from .._common import constants, wait
from .._common.files import read_text
from .._common.https_json import Document, RequestFailed
from .._common.problems import Problem, Refusal
from .._control_plane import guarded, pod_restart
from .._kubernetes import client as kube_api
from .._kubernetes import components
from .._node import api_servers, pod_logs, self_hosted, stopped_pods
from .._node.self_hosted import DAEMON_SETS, PODS, PREFIX, SELECTOR
from .._pki import files as pki
from .._pki import x509
from .._system import systemd
from . import daemon_sets, decisions
from .decisions import COMPONENTS, Observation, Plan

T = TypeVar("T")
# Requests end within seconds. Watches would keep an API server running until the kubelet kills it.
_REQUEST_SECONDS = 5.0
# After its second and third crash, the kubelet starts a container again within this time.
_BACK_OFF_SECONDS = 30.0


def observe() -> Observation:
    """Return the state of this host.

    Raises:
        RequestFailed: its API server is ready, but does not answer.
    """
    ca = read_text(constants.CLUSTER_CA)
    local = Observation(
        node=api_servers.own_name(),
        cluster_id=pki.cluster_id(x509.parse(ca).public_key_hash) if ca else "",
        minor=self_hosted.minor(),
        manifests={pod: read_text(stopped_pods.manifest(pod)) or "" for pod in stopped_pods.found_in_place(COMPONENTS)},
        kept=[pod for pod in COMPONENTS if os.path.exists(self_hosted.kept(pod))],
        hosted=[pod for pod in COMPONENTS if self_hosted.uids(PREFIX + pod)],
        ready=kube_api.local_is_ready(),
    )
    if not local.ready:
        return local
    api = kube_api.local_admin()
    nodes = {node["metadata"]["name"]: node for node in api.get(api_servers.NODES)["items"]}
    described = {name: kube_api.describe_node(node) for name, node in nodes.items()}
    control_planes = {name: node for name, node in described.items() if node["control_plane"] or name == local.node}
    mirrors: dict[str, dict[str, Document]] = {}
    for pod in api.get(components.PODS)["items"]:
        metadata = pod["metadata"]
        if "kubernetes.io/config.mirror" in metadata.get("annotations", {}) and _node(pod) in control_planes:
            mirrors.setdefault(metadata["labels"].get("component"), {})[_node(pod)] = pod
    pods: dict[str, list[str]] = {}
    for pod in api.get(PODS + SELECTOR)["items"]:
        pods.setdefault(_node(pod), []).append(_component(pod))
    labels = nodes[local.node]["metadata"].get("labels", {}) if local.node in nodes else {}
    return replace(
        local,
        nodes=control_planes,
        mirrors=mirrors,
        daemon_sets={_component(daemon_set): daemon_set for daemon_set in api.get(DAEMON_SETS + SELECTOR)["items"]},
        pods=pods,
        labelled=[pod for pod in COMPONENTS if daemon_sets.label(pod) in labels],
    )


def _component(document: Document) -> str:
    return str(document["metadata"]["labels"]["k8s-app"]).removeprefix(PREFIX)


def _node(pod: Document) -> str:
    return str(pod["spec"].get("nodeName", ""))


def _pids(name: str) -> list[int]:
    """Return the processes of a static pod or a self-hosted one. Pods of users can run the same programs."""
    uids = self_hosted.uids(name)
    groups = {pid: read_text(f"/proc/{pid}/cgroup") or "" for pid in stopped_pods.pids(name.removeprefix(PREFIX))}
    return [pid for pid, text in groups.items() if any(f"pod{uid}" in text.replace("_", "-") for uid in uids)]


def _kill(pids: Iterable[int]) -> None:
    remaining = list(pids)
    for signal_number in (signal.SIGTERM, signal.SIGKILL):
        for pid in remaining:
            with contextlib.suppress(ProcessLookupError):
                os.kill(pid, signal_number)
        if wait.until(lambda: not any(os.path.exists(f"/proc/{pid}") for pid in remaining), _REQUEST_SECONDS):
            return


def _serves(name: str) -> bool:
    return bool(_pids(name)) and pod_restart.answers(name.removeprefix(PREFIX))


def put_back(pods: Iterable[str]) -> None:
    for pod in pods:
        with contextlib.suppress(FileNotFoundError):
            os.replace(stopped_pods.manifest(pod), decisions.BY_HAND.format(pod))
        os.replace(self_hosted.kept(pod), stopped_pods.manifest(pod))
    with contextlib.suppress(OSError):
        os.rmdir(self_hosted.FOLDER)


class Change:
    """The changes of this host. Methods raise Refusal if a pod does not work in time, and RequestFailed."""

    def __init__(self, node: str, run: systemd.Runner, timeout_seconds: float) -> None:
        self._node, self._run, self._timeout_seconds = node, run, timeout_seconds

    def start_api_server(self) -> None:
        """Wait for the static pod, on a host that had no ready API server."""
        if hosted := [pid for pod in COMPONENTS for pid in _pids(PREFIX + pod)]:
            # Without an API server, a new kubelet knows only static pods. So it does not start these again.
            stopped_pods.restart_kubelet(self._node, self._run)
            _kill(hosted)
        if not wait.until(kube_api.local_is_ready, self._timeout_seconds, pause=1.0):
            action = f"The host has its manifests again. Run recover.yml, and then {self_hosted.WAY_BACK}."
            raise Refusal([decisions.no_api_server(self._node, action)])

    def enter(self, plan: Plan) -> None:
        """Replace the static pods. If a new pod does not work, the host gets all of them back."""
        api = kube_api.local_admin()
        turn = guarded.turn(self._timeout_seconds, other_api_servers_seconds=60)
        with turn if COMPONENTS[0] in plan.switch else contextlib.nullcontext():
            for daemon_set in plan.create:
                api.create(DAEMON_SETS, daemon_set)
            for pod in plan.switch:
                if failure := self._switch(pod):
                    put_back([component for component in COMPONENTS if os.path.exists(self_hosted.kept(component))])
                    if not kube_api.local_is_ready():
                        self.start_api_server()
                    self._leave()
                    action = f"This host has its static pods again. For the other hosts, run {self_hosted.WAY_BACK}."
                    raise Refusal(
                        [Problem(self._node, PREFIX + pod, failure, "a healthy pod", action, "PodNotHealthy")]
                    )
        for pod in COMPONENTS:  # one may have ended while the API server was away
            self._expect(PREFIX + pod, "a healthy pod", partial(_serves, PREFIX + pod))

    def _switch(self, pod: str) -> str:
        """Replace one static pod, and return what has failed; empty if nothing has."""
        # The pod of an interrupted run has crashed often, so the kubelet would wait for minutes.
        former_uids = self._retry(lambda: self._delete_pods([pod]))
        self._retry(lambda: self._label([pod], ""))

        def has_started() -> bool:
            new_pods = (new_pod for new_pod in self._pods([pod]) if new_pod["metadata"]["uid"] not in former_uids)
            return any(
                state.get("containerID")
                for new_pod in new_pods
                for state in new_pod["status"].get("containerStatuses", ())
            )

        if not wait.until(has_started, self._timeout_seconds):
            return (
                f"no container after {self._timeout_seconds:.0f} s (see `kubectl --namespace kube-system get events`)"
            )
        old_pids = _pids(pod)
        os.makedirs(self_hosted.FOLDER, mode=0o700, exist_ok=True)
        os.replace(stopped_pods.manifest(pod), self_hosted.kept(pod))
        _kill(old_pids)
        if not wait.until(lambda: not _pids(pod) and _serves(PREFIX + pod), self._timeout_seconds):
            return (
                f"no answer after {self._timeout_seconds:.0f} s ({pod_logs.last_message(PREFIX + pod, container=pod)})"
            )
        return ""

    def leave(self) -> None:
        """Delete the DaemonSets and this node's pods, and wait for the static pods. Their manifests are in place."""
        with guarded.turn(self._timeout_seconds, stops_api_server=False):  # this also repairs the last control plane
            self._leave()

    def _leave(self) -> None:
        api = kube_api.local_admin()
        for daemon_set in self._retry(lambda: api.get(DAEMON_SETS + SELECTOR)["items"]):
            # The pods of the other nodes continue until it is their turn.
            path = f"{DAEMON_SETS}/{daemon_set['metadata']['name']}?propagationPolicy=Orphan"
            self._retry(partial(api.delete, path))
        self._retry(lambda: self._label(COMPONENTS, None))
        self._retry(lambda: self._delete_pods(COMPONENTS))

        def hosted() -> list[int]:
            return [pid for pod in COMPONENTS for pid in _pids(PREFIX + pod)]

        if not wait.until(lambda: not hosted(), _REQUEST_SECONDS):
            _kill(hosted())
        if not wait.until(lambda: all(map(_pids, COMPONENTS)), _BACK_OFF_SECONDS):
            stopped_pods.restart_kubelet(self._node, self._run)  # it forgets the crashes

        def is_gone() -> bool:
            self._delete_pods(COMPONENTS)
            observed = observe()
            mirrored = all(self._node in observed.mirrors.get(pod, {}) for pod in COMPONENTS)
            return mirrored and not decisions.to_static_pods(observed, "").leaves and all(map(_serves, COMPONENTS))

        self._expect("control plane", "healthy static pods, and no self-hosted ones", is_gone)

    def _pods(self, names: Iterable[str]) -> list[Document]:
        """Return the self-hosted pods of this node and those that wait for the scheduler, the API server last."""
        pods = (pod for pod in kube_api.local_admin().get(PODS + SELECTOR)["items"] if _node(pod) in (self._node, ""))
        return sorted((pod for pod in pods if _component(pod) in names), key=_component, reverse=True)

    def _delete_pods(self, names: Iterable[str]) -> list[str]:
        """Delete this node's self-hosted pods, the API server last. Returns their UIDs."""
        pods = [pod["metadata"] for pod in self._pods(names)]
        for pod in pods:
            if not pod.get("deletionTimestamp"):
                kube_api.local_admin().delete(f"{PODS}/{pod['name']}")
        return [pod["uid"] for pod in pods]

    def _label(self, names: Iterable[str], value: str | None) -> None:
        patch = {"metadata": {"labels": {daemon_sets.label(pod): value for pod in names}}}
        path = f"{api_servers.NODES}/{self._node}"
        kube_api.local_admin().request("PATCH", path, patch, "application/merge-patch+json")

    def _retry(self, request: Callable[[], T]) -> T:
        """Send a request, and once more after a wait, because the API server of this host may be starting."""
        try:
            return request()
        except RequestFailed:
            wait.until(kube_api.local_is_ready, self._timeout_seconds, pause=1.0)
            return request()

    def _expect(self, subject: str, expected: str, condition: Callable[[], bool]) -> None:
        if not wait.until(condition, self._timeout_seconds, pause=1.0):
            found, action = f"none after {self._timeout_seconds:.0f} s", "See /var/log/pods and the kubelet's journal."
            raise Refusal([Problem(self._node, subject, found, expected, action, "PodNotHealthy")])

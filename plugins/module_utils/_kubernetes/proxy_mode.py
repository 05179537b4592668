# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A change of kube-proxy's mode, in the cluster.

kube-proxy reads its ConfigMap only when it starts. So the DaemonSet stays as it is, and a run deletes one pod after the
other. A second ConfigMap, the record, exists until the last node has passed. It has:

- ``nodes``: those that have not passed;
- ``former``: the configuration to which a failure returns;
- ``passed``: whether a node has passed with the present configuration.
"""

from __future__ import annotations

from collections.abc import Collection, Iterator, Mapping

from .._common import constants, wait, yaml_text
from .._common.changes import Change
from .._common.https_json import Document
from .._common.problems import Problem, Refusal
from . import pods
from .client import KubeApi

RECORD_NAME = "kubeadm-ha-proxy-mode"
_RECORD, _CONFIG_MAP = (f"{constants.CONFIG_MAPS}/{name}" for name in (RECORD_NAME, "kube-proxy"))
_PODS = "/api/v1/namespaces/kube-system/pods"
_KUBE_PROXY_PODS = f"{_PODS}?labelSelector=k8s-app%3Dkube-proxy"


def mode_of(configuration: str) -> str:
    mode = yaml_text.load(configuration, "kube-proxy's configuration").get("mode")
    return str(mode) if mode in ("ipvs", "nftables", "userspace") else "iptables"


def configured(api: KubeApi) -> str:
    return str(api.get(_CONFIG_MAP)["data"]["config.conf"])


def waiting(api: KubeApi) -> list[str]:
    return _record(api).get("nodes", "").split()


def pods_on(api: KubeApi, node: str) -> list[Document]:
    return [*api.get(f"{_KUBE_PROXY_PODS}&fieldSelector=spec.nodeName%3D{node}")["items"]]


def has_exited(pod: Document) -> bool:
    return any(
        container.get("restartCount") or "terminated" in container["state"] for container in pods.containers(pod)
    )


def begun(record: Mapping[str, str], present: str, nodes: Collection[str]) -> dict[str, str]:
    """Return the record for another configuration. One with which no node has passed is nothing to return to."""
    former = record["former"] if record and not record["passed"] else present
    return {"nodes": "\n".join(sorted({*nodes, *record.get("nodes", "").split()})), "former": former, "passed": ""}


def begin(api: KubeApi, configuration: str) -> Iterator[Change]:
    return _configure(api, configuration, configured(api))


def undo(api: KubeApi) -> Iterator[Change]:
    """Yield the changes that return to the former configuration.

    All nodes wait again, because any pod may have started with the configuration that has failed.
    """
    if former := _record(api).get("former"):
        yield from _configure(api, former, former)


def _configure(api: KubeApi, wanted: str, fallback: str) -> Iterator[Change]:
    present, record = configured(api), _record(api)
    if present != wanted:
        nodes = [pod["spec"]["nodeName"] for pod in api.each(_KUBE_PROXY_PODS) if "nodeName" in pod["spec"]]
        yield _recording(api, record, begun(record, fallback, nodes))
        yield Change("ConfigMap kube-proxy", present, wanted, lambda: _patch(api, _CONFIG_MAP, {"config.conf": wanted}))


def restart(api: KubeApi, node: str, seconds: float) -> Iterator[Change]:
    old = {pod["metadata"]["name"] for pod in pods_on(api, node)}

    def is_replaced() -> bool:
        names = {pod["metadata"]["name"] for pod in pods_on(api, node)}
        return bool(names) and not names & old

    def replace() -> None:
        for name in old:
            api.delete(f"{_PODS}/{name}")
        if not wait.until(is_replaced, seconds):
            found, action = f"no new one after {seconds} s", "See the events of its DaemonSet, and run health.yml."
            raise Refusal([Problem(node, "pod of kube-proxy", found, "a new one", action, "PodNotHealthy")])

    if node in waiting(api):
        yield Change(f"pod of kube-proxy on {node}", " ".join(sorted(old)), "a new one", replace)


def passed(api: KubeApi, node: str) -> Iterator[Change]:
    record = _record(api)
    if node in (names := record.get("nodes", "").split()):
        remaining = [name for name in names if name != node]
        remaining = remaining if any(api.find(f"/api/v1/nodes/{name}") for name in remaining) else []
        yield _recording(api, record, {**record, "nodes": "\n".join(remaining), "passed": "true"})


def _record(api: KubeApi) -> dict[str, str]:
    return dict((api.find(_RECORD) or {}).get("data") or {})


def _recording(api: KubeApi, before: Mapping[str, str], after: Mapping[str, str]) -> Change:
    def write() -> None:
        if not after["nodes"]:
            api.delete(_RECORD)
        elif before:
            _patch(api, _RECORD, after)
        else:
            api.create(constants.CONFIG_MAPS, {"metadata": {"name": RECORD_NAME}, "data": after})

    return Change(f"ConfigMap {RECORD_NAME}", before.get("nodes", ""), after["nodes"], write)


def _patch(api: KubeApi, path: str, data: Mapping[str, str]) -> None:
    api.request("PATCH", path, {"data": data}, "application/merge-patch+json")

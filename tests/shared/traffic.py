# SPDX-License-Identifier: GPL-3.0-or-later
"""Network traffic for tests: a Service across two nodes, and a client that writes all the time."""

from __future__ import annotations

import itertools
import re
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack
from types import TracebackType
from typing import Any

from release import RELEASE
from support import api, eventually

from ansible_collections.kubeadm.ha.plugins.module_utils._common.https_json import RequestFailed

IMAGE = RELEASE.image("pause")
"""In the lab, this image contains a shell and busybox."""
PODS = "/api/v1/namespaces/default/pods"
SERVICES = "/api/v1/namespaces/default/services"
CONFIG_MAPS = "/api/v1/namespaces/default/configmaps"

WRITES_PER_SECOND = 10


def pod(name: str, node: str, command: list[str], restart: str = "Never") -> dict[str, Any]:
    return {
        "apiVersion": "v1",
        "kind": "Pod",
        "metadata": {"name": name, "labels": {"app": name}},
        "spec": {
            "nodeSelector": {"kubernetes.io/hostname": node},
            "tolerations": [{"operator": "Exists"}],
            "restartPolicy": restart,
            "terminationGracePeriodSeconds": 0,
            "containers": [{"name": "main", "image": IMAGE, "command": ["/bin/busybox", *command]}],
        },
    }


def service(name: str) -> dict[str, Any]:
    return {
        "apiVersion": "v1",
        "kind": "Service",
        "metadata": {"name": name},
        "spec": {"selector": {"app": name}, "ports": [{"port": 80, "targetPort": 8080}]},
    }


def expect_service_across_nodes(server_node: str, client_node: str, family: int = 4) -> str:
    """Let a pod read from a pod on another node through a Service. Return the server's address."""
    server, client, kube = f"server-{server_node}-v{family}", f"client-{client_node}-v{family}", api()
    try:
        kube.create(PODS, pod(server, server_node, ["httpd", "-f", "-p", "8080", "-h", "/bin"], restart="Always"))
        wanted = service(server)
        wanted["spec"].update({"ipFamilies": [f"IPv{family}"]} if RELEASE.minor > 20 else {})
        address = kube.create(SERVICES, wanted)["spec"]["clusterIP"]
        address = f"[{address}]" if family == 6 else address
        fetch = f"until wget -T 5 -q -O /dev/null http://{address}/busybox; do sleep 1; done"
        kube.create(PODS, pod(client, client_node, ["sh", "-c", fetch]))
        eventually(
            lambda: kube.get(f"{PODS}/{client}")["status"]["phase"] == "Succeeded",
            f"{client} on {client_node} reads from {server} on {server_node} through its Service",
        )
        addresses = (one["ip"] for one in kube.get(f"{PODS}/{server}")["status"]["podIPs"])
        return next(one for one in addresses if (":" in one) == (family == 6))
    finally:
        kube.delete(f"{SERVICES}/{server}")
        kube.delete(f"{PODS}/{server}")
        kube.delete(f"{PODS}/{client}")


class Writer:
    """A client that creates ten ConfigMaps a second through the cluster's endpoint, and reads each back.

    Writes start on schedule and do not wait for earlier ones. Each uses its own connection.
    So the client measures the cluster, and not its own delays.

    Attributes:
        written: acknowledged ConfigMaps: value by name.
        wrong: names of acknowledged ConfigMaps that were missing or different when read back.
        undecrypted: the errors of API servers that could not decrypt an object.
        started: the number of writes, with those that failed.
    """

    def __init__(
        self, label: str, per_second: float = WRITES_PER_SECOND, kind: str = "configmaps", client: Any = None
    ) -> None:
        """Ten writes a second need a quarter of a processor. Long tests that do not measure the gap use fewer."""
        self._per_second = per_second
        self.written: dict[str, str] = {}
        self.wrong: list[str] = []
        self.undecrypted: list[str] = []
        self._path = CONFIG_MAPS.replace("configmaps", kind)
        self.started = 0
        self._label = f"{label}-{time.time_ns()}"
        self._api = client or api(timeout=10)
        self._acknowledged: list[float] = []
        self._over = threading.Event()
        self._clock = threading.Thread(target=self._run)

    def __enter__(self) -> Writer:
        self._clock.start()
        with ExitStack() as on_failure:  # a running thread would keep pytest from ending
            on_failure.push(self)
            eventually(lambda: len(self.written) >= self._per_second, "a client writes")
            on_failure.pop_all()
        return self

    def __exit__(
        self, kind: type[BaseException] | None, error: BaseException | None, trace: TracebackType | None
    ) -> None:
        self._over.set()
        self._clock.join()

    def _run(self) -> None:
        # Enough threads for all writes that wait for a timeout at the same time.
        with ThreadPoolExecutor(max_workers=40 * WRITES_PER_SECOND) as pool:
            due = time.monotonic()
            for number in itertools.count():
                if self._over.wait(max(0.0, due - time.monotonic())):
                    return
                self.started += 1
                pool.submit(self._write, f"{self._label}-{number}", f"{time.monotonic_ns():020}")  # also base64
                due += 1 / self._per_second

    def _write(self, name: str, value: str) -> None:
        metadata = {"name": name, "labels": {"writer": self._label}}
        document = {"metadata": metadata, "data": {"value": value}}
        try:
            self._api.create(self._path, document)
            self._acknowledged.append(time.monotonic())
            self.written[name] = value
            read = self._api.find(f"{self._path}/{name}")
        except RequestFailed as error:
            self.undecrypted += (
                [str(error)] if re.search("transform|decrypt|matching (key|prefix)|identity", str(error)) else []
            )
            return  # without an answer, the ConfigMap may exist or not
        if read is None or read["data"]["value"] != value:
            self.wrong.append(name)

    def goes_on(self, writes: int = 0) -> None:
        """Wait until the API has acknowledged this number of further writes, by default those of three seconds."""
        writes = writes or 3 * self._per_second
        wanted = len(self.written) + writes
        eventually(lambda: len(self.written) >= wanted, f"{writes} more writes are acknowledged")

    def lost(self) -> list[str]:
        """Acknowledged ConfigMaps that are now missing or different. Call it after the client has stopped."""
        found = self._api.get(f"{self._path}?labelSelector=writer%3D{self._label}")["items"]
        values = {item["metadata"]["name"]: item["data"]["value"] for item in found}
        return sorted(name for name, value in self.written.items() if values.get(name) != value)

    @property
    def longest_gap(self) -> float:
        """The longest time between two acknowledged writes, in seconds."""
        before, after = self._longest_pause()
        return after - before

    @property
    def gap_began(self) -> str:
        """The time of day when this gap began, to find its cause in the hosts' journals."""
        before, _after = self._longest_pause()
        return time.strftime("%H:%M:%S", time.localtime(time.time() - time.monotonic() + before))

    def _longest_pause(self) -> tuple[float, float]:
        return max(itertools.pairwise(sorted(self._acknowledged)), key=lambda pair: pair[1] - pair[0])

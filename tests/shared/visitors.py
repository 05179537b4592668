# SPDX-License-Identifier: GPL-3.0-or-later
"""An application with a budget, and clients that measure how long it and the API are away."""

import collections
import contextlib
import http.client
import itertools
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass

from support import api, eventually
from traffic import IMAGE, SERVICES, Writer

from ansible_collections.kubeadm.ha.plugins.module_utils._common.https_json import RequestFailed
from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes.client import describe_node

NAME, PORT, REQUESTS_PER_SECOND = "visited", 30081, 5
DEPLOYMENTS = "/apis/apps/v1/namespaces/default/deployments"
BUDGETS = "/apis/policy/v1/namespaces/default/poddisruptionbudgets"


def deploy():
    """Two pods that can also run on control planes, and that serve for some seconds after their eviction."""
    kube, labels, metadata = api(), {"app": NAME}, {"metadata": {"name": NAME}}
    server = {
        "name": "main",
        "image": IMAGE,
        "command": ["sh", "-c", "trap exit TERM; httpd -f -p 8080 -h /etc & wait"],
        "resources": {"requests": {"cpu": "200m"}},  # the lab's hosts share few cores with the run
        "readinessProbe": {"tcpSocket": {"port": 8080}, "periodSeconds": 2, "timeoutSeconds": 5},
        "lifecycle": {"preStop": {"exec": {"command": ["sleep", "5"]}}},
    }
    toleration = {"key": "node-role.kubernetes.io/control-plane", "operator": "Exists"}
    template = {"metadata": {"labels": labels}, "spec": {"containers": [server], "tolerations": [toleration]}}
    specs = {
        DEPLOYMENTS: {"replicas": 2, "selector": {"matchLabels": labels}, "template": template},
        BUDGETS: {"maxUnavailable": 1, "selector": {"matchLabels": labels}},
        SERVICES: {"type": "NodePort", "selector": labels, "ports": [{"port": 8080, "nodePort": PORT}]},
    }
    for path, spec in specs.items():
        if not kube.find(f"{path}/{NAME}"):
            kube.create(path, {**metadata, "spec": spec})
    eventually(lambda: kube.get(f"{DEPLOYMENTS}/{NAME}")["status"].get("readyReplicas") == 2, "the application runs")


def ask(address):
    with contextlib.closing(http.client.HTTPConnection(address, PORT, timeout=5)) as connection:
        connection.request("GET", "/hostname")
        if not connection.getresponse().read().startswith(NAME.encode()):
            raise http.client.HTTPException("another answer")


class Visitor:
    """Sends each request once, on schedule. Like a load balancer, it leaves a node when that is cordoned."""

    def __init__(self):
        self.served, self.failed = [], []
        self._address, self._over = "", threading.Event()
        self._threads = [threading.Thread(target=self._follow), threading.Thread(target=self._visit)]

    def __enter__(self):
        eventually(self._choose_node, "a node serves the application")
        for thread in self._threads:
            thread.start()
        return self

    def __exit__(self, *_error):
        self._over.set()
        for thread in self._threads:
            thread.join()

    def _choose_node(self):
        open_nodes = [describe_node(node) for node in api().nodes() if not node["spec"].get("unschedulable")]
        addresses = [node["address"] for node in open_nodes if node["ready"]]
        if self._address in addresses:
            return True
        for address in addresses:
            with contextlib.suppress(OSError, http.client.HTTPException):
                ask(address)
                self._address = address
                return True
        return False

    def _follow(self):
        while not self._over.wait(1):
            with contextlib.suppress(RequestFailed):
                self._choose_node()

    def _visit(self):
        with ThreadPoolExecutor(max_workers=50) as pool:
            while not self._over.wait(1 / REQUESTS_PER_SECOND):
                pool.submit(self._request, self._address)

    def _request(self, address):
        try:
            ask(address)
            self.served.append(time.monotonic())
        except (OSError, http.client.HTTPException) as error:
            self.failed.append((time.strftime("%X"), address, repr(error)))

    def longest_gap(self, until):
        """Return its seconds, and the time of day at which it began."""
        moments = itertools.pairwise(sorted([*self.served, until]))
        seconds, began = max((later - earlier, earlier) for earlier, later in moments)
        return seconds, time.strftime("%X", time.localtime(time.time() - time.monotonic() + began))


@dataclass
class Gaps:
    """The longest times without an answer, in seconds, and the number of failed requests to the application."""

    api: float = 0.0
    application: float = 0.0
    failed: int = 0
    details: str = ""


@contextlib.contextmanager
def clients():
    """Write to the API and ask the application during the block. No acknowledged write may be lost."""
    deploy()
    gaps = Gaps()
    with Writer("visitors", REQUESTS_PER_SECOND) as writer, Visitor() as visitor:
        yield gaps
        writer.goes_on()
        ended = time.monotonic()
    gaps.api = writer.longest_gap
    gaps.application, began = visitor.longest_gap(ended)
    gaps.failed = len(visitor.failed)
    gaps.details = (
        f"the gaps began at {writer.gap_began} and {began}; {len(writer.written)} of {writer.started} writes; "
        f"{len(visitor.served)} requests served, and {len(visitor.failed)} failed: "
        f"{[*collections.Counter(visitor.failed).items()][:100]}"
    )
    print(gaps)
    assert (writer.wrong, writer.lost()) == ([], [])

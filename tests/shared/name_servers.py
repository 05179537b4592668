# SPDX-License-Identifier: GPL-3.0-or-later
"""Name servers outside of the cluster, and lookups from a pod."""

import contextlib
import re
import socket
import socketserver
import struct
import threading
import time

from charts import kubectl
from kubelab.settings import CONTROLLER_ADDRESS
from support import eventually
from traffic import pod


@contextlib.contextmanager
def answering(address):
    """Yield ADDRESS:PORT of a server that gives every name this address."""

    class Handler(socketserver.BaseRequestHandler):
        def handle(self):
            query, connection = self.request
            question = query[12 : query.index(b"\0", 12) + 5]
            header = query[:2] + struct.pack("!5H", 0x8180, 1, 1, 0, 0)
            answer = struct.pack("!3HIH", 0xC00C, 1, 1, 30, 4) + socket.inet_aton(address)
            connection.sendto(header + question + answer, self.client_address)

    with socketserver.UDPServer((CONTROLLER_ADDRESS, 0), Handler) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        try:
            yield f"{CONTROLLER_ADDRESS}:{server.server_address[1]}"
        finally:
            server.shutdown()


@contextlib.contextmanager
def resolver(cluster, node):
    """Start a pod, and yield a function that looks up one name in it. Drains would refuse a pod that stays."""
    name, pods = f"resolver-{time.time_ns()}", "/api/v1/namespaces/kube-system/pods"
    cluster.api.create(pods, pod(name, node, ["sleep", "3600"]))
    eventually(lambda: cluster.api.get(f"{pods}/{name}")["status"]["phase"] == "Running", f"{name} runs")

    def resolve(asked):
        output = kubectl(cluster.nodes[0], f"exec -n kube-system {name} -- sh -c 'nslookup -type=a {asked}. || true'")
        return "".join(re.findall(r"Name:.*\nAddress: (\S+)", output))

    try:
        yield resolve
    finally:
        cluster.api.delete(f"{pods}/{name}")

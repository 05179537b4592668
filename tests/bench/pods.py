# SPDX-License-Identifier: GPL-3.0-or-later
"""Many pod objects that do not run. The controllers stand still, so that the objects stay as they are."""

import contextlib
import datetime
import http.client
import json
import threading
from concurrent.futures import ThreadPoolExecutor
from urllib.parse import urlsplit

from support import KUBECONFIG, api, eventually, host
from traffic import IMAGE, PODS

from ansible_collections.kubeadm.ha.plugins.module_utils._common.https_json import (
    RequestFailed,
    present_certificate,
    verified_context,
)
from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes import kubeconfig

NODE, REPLICAS = "w1", 10
_LEASE = "/apis/coordination.k8s.io/v1/namespaces/kube-system/leases/kube-controller-manager"
_REPLICA_SETS = "/apis/apps/v1/namespaces/default/replicasets"
_SPEC = {
    "containers": [
        {
            "name": "main",
            "image": IMAGE,
            "env": [{"name": f"SETTING_{number}", "value": "x" * 40} for number in range(20)],
        }
    ],
    "tolerations": [{"key": "node-role.kubernetes.io/control-plane"}],
}
_READY = {"status": {"phase": "Running", "conditions": [{"type": "Ready", "status": "True"}]}}


@contextlib.contextmanager
def standing_still():
    """Take the lease of the controller managers. Nodes then stay Ready without a kubelet."""
    ends = threading.Event()

    def hold():
        while not ends.wait(1):
            now = datetime.datetime.now(datetime.UTC).strftime("%Y-%m-%dT%H:%M:%S.%fZ")
            lease = {"spec": {"holderIdentity": "bench", "renewTime": now, "leaseDurationSeconds": 3600}}
            with contextlib.suppress(RequestFailed):
                api().request("PATCH", _LEASE, lease, "application/merge-patch+json")

    threading.Thread(target=hold, daemon=True).start()
    ends.wait(3)
    leader = host("cp1").check_output("pgrep -x kube-controller")
    host("cp1").check_output(f"kill {leader}")
    eventually(
        lambda: host("cp1").run("pgrep -x kube-controller").stdout.strip() not in ("", leader),
        "a new controller manager that waits for the lease",
    )
    try:
        yield
    finally:
        ends.set()


def add(present, wanted):
    """Bring the pods of the worker from one number to another."""
    create({f"bench-{number}": [NODE] * REPLICAS for number in range(present // REPLICAS, wanted // REPLICAS)})


def create(nodes_by_name):
    """Create a ReplicaSet for each name, with a Ready pod of about 5 kB for each of its nodes."""
    config = kubeconfig.parse(KUBECONFIG.read_text())
    context = verified_context(config.ca)
    present_certificate(context, config.certificate, config.key)

    def over_one_connection(name):
        # A TLS handshake for each of 60,000 requests would cost more than the requests.
        server = http.client.HTTPSConnection(urlsplit(config.server).netloc, context=context, timeout=120)
        with contextlib.closing(server):
            _create_replica_set(server, name, nodes_by_name[name])

    with ThreadPoolExecutor(8) as pool:
        list(pool.map(over_one_connection, nodes_by_name))


def _create_replica_set(server, name, nodes):
    labels = {"labels": {"app": name}}
    spec = {
        "replicas": len(nodes),
        "selector": {"matchLabels": {"app": name}},
        "template": {"metadata": labels, "spec": _SPEC},
    }
    created = _send(server, "POST", _REPLICA_SETS, {"metadata": {"name": name}, "spec": spec})
    uid = created["metadata"]["uid"]
    owner = {"apiVersion": "apps/v1", "kind": "ReplicaSet", "name": name, "uid": uid, "controller": True}
    for index, node in enumerate(nodes):
        metadata = {"name": f"{name}-{index}", **labels, "ownerReferences": [owner]}
        _send(server, "POST", PODS, {"metadata": metadata, "spec": {**_SPEC, "nodeName": node}})
        _send(server, "PATCH", f"{PODS}/{name}-{index}/status", _READY)


def _send(server, method, path, body):
    content_type = "application/merge-patch+json" if method == "PATCH" else "application/json"
    server.request(method, path, json.dumps(body), {"Content-Type": content_type})
    response = server.getresponse()
    answer = json.loads(response.read())
    if response.status >= 300:
        raise RequestFailed(f"{method} {path}: {answer}")
    return answer

# SPDX-License-Identifier: GPL-3.0-or-later
"""Many pod objects on a worker. Its kubelet and the controllers stand still, so that the objects stay as they are."""

import contextlib
import datetime
import threading
from concurrent.futures import ThreadPoolExecutor

from support import api, host
from traffic import IMAGE, PODS

from ansible_collections.kubeadm.ha.plugins.module_utils._common.https_json import RequestFailed

NODE, REPLICAS = "w1", 10
_LEASE = "/apis/coordination.k8s.io/v1/namespaces/kube-system/leases/kube-controller-manager"


@contextlib.contextmanager
def standing_still():
    """Take the lease of the controller managers. The node then stays Ready."""
    ends = threading.Event()

    def hold():
        while not ends.wait(1):
            now = datetime.datetime.now(datetime.UTC).strftime("%Y-%m-%dT%H:%M:%S.%fZ")
            lease = {"spec": {"holderIdentity": "bench", "renewTime": now, "leaseDurationSeconds": 3600}}
            with contextlib.suppress(RequestFailed):
                api().request("PATCH", _LEASE, lease, "application/merge-patch+json")

    threading.Thread(target=hold, daemon=True).start()
    ends.wait(3)
    host("cp1").check_output("pkill -x kube-controller")
    host(NODE).check_output("systemctl stop kubelet")
    try:
        yield
    finally:
        ends.set()


def add(present, wanted):
    """Ready pods of about 5 kB, in ReplicaSets."""
    client = api(60)
    variables = [{"name": f"SETTING_{number}", "value": "x" * 40} for number in range(20)]
    spec = {
        "containers": [{"name": "main", "image": IMAGE, "env": variables}],
        "tolerations": [{"key": "node-role.kubernetes.io/control-plane"}],
    }
    ready = {"status": {"phase": "Running", "conditions": [{"type": "Ready", "status": "True"}]}}

    def one_set(number):
        name = f"bench-{number}"
        labels = {"labels": {"app": name}}
        described = {
            "replicas": REPLICAS,
            "selector": {"matchLabels": {"app": name}},
            "template": {"metadata": labels, "spec": spec},
        }
        made = client.create(
            "/apis/apps/v1/namespaces/default/replicasets", {"metadata": {"name": name}, "spec": described}
        )
        owner = {
            "apiVersion": "apps/v1",
            "kind": "ReplicaSet",
            "name": name,
            "uid": made["metadata"]["uid"],
            "controller": True,
        }
        for pod in (f"{name}-{index}" for index in range(REPLICAS)):
            client.create(
                PODS,
                {"metadata": {"name": pod, **labels, "ownerReferences": [owner]}, "spec": {**spec, "nodeName": NODE}},
            )
            client.request("PATCH", f"{PODS}/{pod}/status", ready, "application/merge-patch+json")

    with ThreadPoolExecutor(8) as pool:
        list(pool.map(one_set, range(present // REPLICAS, wanted // REPLICAS)))

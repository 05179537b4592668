# SPDX-License-Identifier: GPL-3.0-or-later
"""A stand-in for a cloud controller manager. It is a pod that initialises the nodes with the kubectl of its host."""

import json

from kubelab.settings import HOSTS
from traffic import IMAGE

TAINT = "node.cloudprovider.kubernetes.io/uninitialized"
EXTERNAL = {"nodeRegistration": {"kubeletExtraArgs": {"cloud-provider": "external"}}}

_SCRIPT = """
export KUBECONFIG=/etc/kubernetes/admin.conf
trap exit TERM
while sleep 3; do
    for node in $(kubectl get nodes -o custom-columns=:.metadata.name,:.spec.taints | grep "$1" | cut -d ' ' -f 1); do
        kubectl patch node "$node" --subresource status --type merge --patch "$(printenv "$node")" &&
            kubectl patch node "$node" --type merge --patch "$(printenv "$node")" &&
            kubectl taint node "$node" "$1-"
    done
done
"""


def _machine(name):
    addresses = [{"type": "InternalIP", "address": HOSTS[name].address}, {"type": "Hostname", "address": name}]
    return json.dumps({"spec": {"providerID": f"lab://{name}"}, "status": {"addresses": addresses}})


def controller():
    """Return its entry for cluster_manifests."""
    container = {
        "name": "controller",
        "image": IMAGE,
        "command": ["/bin/busybox", "chroot", "/host", "/bin/sh", "-c", _SCRIPT, "controller", TAINT],
        "envFrom": [{"configMapRef": {"name": "cloud"}}],
        "volumeMounts": [{"name": "host", "mountPath": "/host", "mountPropagation": "HostToContainer"}],
    }
    spec = {
        "hostNetwork": True,
        "nodeSelector": {"kubernetes.io/hostname": "cp1"},
        "tolerations": [{"operator": "Exists"}],
        "containers": [container],
        "volumes": [{"name": "host", "hostPath": {"path": "/"}}],
    }
    labels, metadata = {"app": "cloud"}, {"name": "cloud"}
    pods = {"selector": {"matchLabels": labels}, "template": {"metadata": {"labels": labels}, "spec": spec}}
    objects = [
        {
            "apiVersion": "v1",
            "kind": "ConfigMap",
            "metadata": metadata,
            "data": {name: _machine(name) for name in HOSTS},
        },
        {"apiVersion": "apps/v1", "kind": "DaemonSet", "metadata": metadata, "spec": pods},
    ]
    return {"name": "cloud", "namespace": "kube-system", "early": True, "objects": objects}

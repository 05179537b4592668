# SPDX-License-Identifier: GPL-3.0-or-later
"""What stands in the way of an operation. Each obstacle is there for the time of a ``with`` block."""

from contextlib import contextmanager

import signs
from commands import API_SERVER, choose
from lab_cluster import PKI
from support import host

from ansible_collections.kubeadm.ha.plugins.module_utils._common.constants import ENCRYPTION_FOLDER

KUBELET_SETTINGS = "/var/lib/kubelet/config.yaml"


def in_the_way_of(cluster, step, command):
    """Return an obstacle, which describes itself. It is on the last host, where a run would meet it halfway."""
    plane, worker = max(cluster.planes), max(cluster.workers)
    leaving = command.variables.get("remove_node_name")
    choices = {
        "upgrade": [
            full_folder(plane, "/etc/kubernetes/tmp"),
            immutable([plane], API_SERVER),
            immutable([worker], KUBELET_SETTINGS),
            immutable([worker], "/usr/local/bin/kubelet"),
        ],
        # The same pick chooses the setting.
        "settings": [immutable([worker], KUBELET_SETTINGS), immutable([plane], API_SERVER)],
        "add_node": [full_folder(_new_host(cluster), "/etc/kubernetes")],
        "remove_node": [finalizer(cluster, f"{signs.NODES}/{leaving}"), immutable([leaving], KUBELET_SETTINGS)],
        "renew": [immutable(cluster.planes, f"{PKI}/front-proxy-client.crt")],
        "ca_stage": [immutable([worker], f"{PKI}/ca.crt"), immutable([plane], "/etc/kubernetes/admin.conf")],
        "encryption": [immutable([plane], ENCRYPTION_FOLDER)],
    }
    return choose(choices[step.operation], step.pick)


def _new_host(cluster):
    joined = {one["metadata"]["name"] for one in cluster.api.get(signs.NODES)["items"]}
    return next((name for name in cluster.nodes if name not in joined), None)


@contextmanager
def full_folder(name, folder):
    machine = host(name)
    machine.check_output("mkdir -p %s && mount -t tmpfs -o size=1m,mode=755 soak %s", folder, folder)
    machine.check_output("head -c 1M /dev/zero >%s/filling", folder)
    try:
        yield f"{folder} is full on {name}"
    finally:
        machine.check_output("umount %s", folder)


@contextmanager
def immutable(names, path):
    for name in names:
        host(name).check_output("chattr +i %s", path)
    try:
        yield f"{path} is immutable on {', '.join(names)}"
    finally:
        for name in names:
            host(name).check_output("chattr -i %s", path)


@contextmanager
def finalizer(cluster, path):
    def set_finalizers(names):
        cluster.api.request("PATCH", path, {"metadata": {"finalizers": names}}, "application/merge-patch+json")

    set_finalizers(["soak.test/nobody-removes-this"])
    try:
        yield f"{path} has a finalizer"
    finally:
        if cluster.api.find(path):
            set_finalizers(None)

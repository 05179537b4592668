# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Write the manifests again that ``kubeadm alpha selfhosting pivot`` has deleted."""

from __future__ import annotations

import base64
import contextlib
from collections.abc import Iterable
from functools import partial

from .._common import constants, https_json, wait
from .._common.files import read_text
from .._common.https_json import RequestFailed
from .._common.problems import Problem, Refusal
from .._control_plane import init_phase
from .._etcd import client as etcd
from .._etcd import protobuf
from .._kubeadm import patches
from .._kubeadm.command import Kubeadm
from .._kubernetes import kubeconfig
from .._node import api_servers, own_node

_KEY = "/registry/configmaps/kube-system/kubeadm-config"


def write(kubeadm: Kubeadm, node: str, pods: Iterable[str]) -> None:
    server = kubeconfig.parse(read_text(constants.CONTROLLER_MANAGER_CONF) or "").server  # this host's own
    address, port = https_json.split_endpoint(server.removeprefix("https://"))
    endpoint = {"advertiseAddress": address, "bindPort": port}
    config = init_phase.configuration(kubeadm, node, cluster_configuration(node), patches.FOLDER, endpoint)
    for pod in pods:
        init_phase.run(kubeadm, ["control-plane", pod.removeprefix("kube-")], config, patches.FOLDER)


def cluster_configuration(node: str) -> str:
    """Read the ClusterConfiguration from an API server or, after a reboot, from this host's etcd member.

    Raises:
        Refusal: neither has it.
    """
    with contextlib.suppress(RequestFailed):
        if text := own_node.cluster_configuration(api_servers.answering_api()):
            return text
    with contextlib.suppress(RequestFailed, OSError, KeyError, ValueError):
        endpoint = https_json.url(etcd.local_address(), constants.ETCD_CLIENT_PORT)
        request = {"key": etcd.encoded(_KEY), "serializable": True}
        read = partial(etcd.call, endpoint, etcd.local_context(), "/kv/range", 10.0, request)
        wait.until(lambda: bool(read()), 60.0, pause=1.0)  # the host may have just started
        stored = read()["kvs"][0]["value"]
        # After four bytes: runtime.Unknown, whose field 2 is the ConfigMap, whose field 2 has each entry of its data.
        config_map = protobuf.message(base64.b64decode(stored)[4:])[2]
        entries = (protobuf.message(value) for number, value in protobuf.fields(config_map) if number == 2)
        return str({entry[1]: entry[2] for entry in entries}[b"ClusterConfiguration"].decode())
    action = (
        "Run `kubeadm init phase control-plane all --config FILE` there with the cluster's settings. Then run again."
    )
    found = "no API server and no local etcd that has it"
    raise Refusal([Problem(node, "ConfigMap kubeadm-config", found, "one, for the manifests", action, "NoAPIServer")])

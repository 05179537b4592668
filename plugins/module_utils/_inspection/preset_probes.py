# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Check that applications get their volumes, and that the gateway gets its requests."""

from __future__ import annotations

import re
import socket
from collections.abc import Collection, Iterator
from concurrent.futures import ThreadPoolExecutor

from .._kubernetes.client import KubeApi, is_ready

TIMEOUT = "no answer"


def waiting_claims(api: KubeApi) -> Iterator[list[str]]:
    """Yield the class and the name of each pending claim whose provisioner has failed, and the last error."""
    events = api.each("/api/v1/events?fieldSelector=reason=ProvisioningFailed")
    last_errors = {event["involvedObject"].get("uid"): event.get("message", "") for event in events}
    for claim in api.each("/api/v1/persistentvolumeclaims") if last_errors else ():
        if claim["status"].get("phase") == "Pending" and (error := last_errors.get(claim["metadata"]["uid"])):
            yield [claim["spec"].get("storageClassName", ""), "{namespace}/{name}".format(**claim["metadata"]), error]


def lost_volumes(api: KubeApi) -> Iterator[list[str]]:
    """Yield the class, the claim, the node and the folder of each local volume for whose missing folder a pod waits."""
    for event in api.each("/api/v1/events?fieldSelector=reason=FailedMount"):
        if lost := re.search(r'volume "([\w.-]+)" : path "(.*)" does not exist', event.get("message", "")):
            pod = api.find("/api/v1/namespaces/{namespace}/pods/{name}".format(**event["involvedObject"]))
            volume = (api.find(f"/api/v1/persistentvolumes/{lost[1]}") or {}).get("spec", {})
            if pod and pod["status"]["phase"] == "Pending" and "claimRef" in volume:
                claim = "{namespace}/{name}".format(**volume["claimRef"])
                yield [volume.get("storageClassName", ""), claim, event["source"].get("host", ""), lost[2]]


def closed_ports(api: KubeApi, namespaces: Collection[str], nodes: Collection[str]) -> list[list[str]]:
    """Return the node, the pod, the port and the error for each port that does not lead to its node's Ready Traefik.

    Nothing writes the rules for such a port again after a firewall has deleted them.
    """
    host_ports = [
        (pod, port["hostPort"])
        for namespace in namespaces
        for pod in api.each(f"/api/v1/namespaces/{namespace}/pods?labelSelector=app.kubernetes.io/name=traefik")
        if pod["spec"].get("nodeName") in nodes and is_ready(pod) and "deletionTimestamp" not in pod["metadata"]
        for port in pod["spec"]["containers"][0].get("ports", ())
        if port.get("hostPort") and port["protocol"] == "TCP" and not port.get("hostIP")
    ]
    # A policy may reject this host.
    for namespace in {pod["metadata"]["namespace"] for pod, _port in host_ports}:
        if any(api.each(f"/apis/networking.k8s.io/v1/namespaces/{namespace}/networkpolicies")):
            host_ports = [(pod, port) for pod, port in host_ports if pod["metadata"]["namespace"] != namespace]
    with ThreadPoolExecutor(len(host_ports) or 1) as pool:
        errors = pool.map(lambda target: _connect(target[0]["status"]["hostIP"], target[1]), host_ports)
    return [
        [pod["spec"]["nodeName"], "{namespace}/{name}".format(**pod["metadata"]), str(port), error]
        for (pod, port), error in zip(host_ports, errors)
        if error
    ]


def _connect(address: str, port: int) -> str:
    try:
        socket.create_connection((address, port), 3).close()
    except OSError as error:
        return error.strerror or TIMEOUT
    return ""

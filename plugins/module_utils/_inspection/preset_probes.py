# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Whether applications get their volumes, and whether the gateway gets its requests."""

from __future__ import annotations

import re
import socket
from collections.abc import Collection, Iterator
from concurrent.futures import ThreadPoolExecutor

from .._kubernetes.client import KubeApi, is_ready

TIMEOUT = "no answer"


def waiting_claims(api: KubeApi) -> Iterator[list[str]]:
    """The class and the name of each pending claim whose provisioner has failed, and the last error."""
    events = api.each("/api/v1/events?fieldSelector=reason=ProvisioningFailed")
    last = {one["involvedObject"].get("uid"): one.get("message", "") for one in events}
    for claim in api.each("/api/v1/persistentvolumeclaims") if last else ():
        if claim["status"].get("phase") == "Pending" and (error := last.get(claim["metadata"]["uid"])):
            yield [claim["spec"].get("storageClassName", ""), "{namespace}/{name}".format(**claim["metadata"]), error]


def lost_volumes(api: KubeApi) -> Iterator[list[str]]:
    """The class, the claim, the node and the folder of each local volume for whose missing folder a pod waits."""
    for event in api.each("/api/v1/events?fieldSelector=reason=FailedMount"):
        if lost := re.search(r'volume "([\w.-]+)" : path "(.*)" does not exist', event.get("message", "")):
            pod = api.find("/api/v1/namespaces/{namespace}/pods/{name}".format(**event["involvedObject"]))
            volume = (api.find(f"/api/v1/persistentvolumes/{lost[1]}") or {}).get("spec", {})
            if pod and pod["status"]["phase"] == "Pending" and "claimRef" in volume:
                claim = "{namespace}/{name}".format(**volume["claimRef"])
                yield [volume.get("storageClassName", ""), claim, event["source"].get("host", ""), lost[2]]


def closed_ports(api: KubeApi, namespaces: Collection[str], nodes: Collection[str]) -> list[list[str]]:
    """The node, the pod, the port and the error for each port of these nodes that does not lead to its Ready Traefik.

    Nothing writes the rules for such a port again after a firewall has deleted them.
    """
    asked = [
        (pod, port["hostPort"])
        for namespace in namespaces
        for pod in api.each(f"/api/v1/namespaces/{namespace}/pods?labelSelector=app.kubernetes.io/name=traefik")
        if pod["spec"].get("nodeName") in nodes and is_ready(pod) and "deletionTimestamp" not in pod["metadata"]
        for port in pod["spec"]["containers"][0].get("ports", ())
        if port.get("hostPort") and port["protocol"] == "TCP" and not port.get("hostIP")
    ]
    # A policy may reject this host.
    for namespace in {pod["metadata"]["namespace"] for pod, _port in asked}:
        if any(api.each(f"/apis/networking.k8s.io/v1/namespaces/{namespace}/networkpolicies")):
            asked = [one for one in asked if one[0]["metadata"]["namespace"] != namespace]
    with ThreadPoolExecutor(len(asked) or 1) as pool:
        errors = pool.map(lambda one: _connect(one[0]["status"]["hostIP"], one[1]), asked)
    return [
        [pod["spec"]["nodeName"], "{namespace}/{name}".format(**pod["metadata"]), str(port), error]
        for (pod, port), error in zip(asked, errors)
        if error
    ]


def _connect(address: str, port: int) -> str:
    try:
        socket.create_connection((address, port), 3).close()
    except OSError as error:
        return error.strerror or TIMEOUT
    return ""

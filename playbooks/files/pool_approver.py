# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs on each control plane: decides on the certificate requests of the machines of pools.

A node of a pool is named after its pool and its address, such as ``batch-10-0-4-7``. So its name alone says which
address it may have. pools.yml records the pools, and the addresses that belong to hosts of the inventory.

Kubernetes approves the renewal of a client certificate itself, because a node can only renew its own.
"""

from __future__ import annotations

import base64
import datetime
import ipaddress
import json
import time
from collections.abc import Mapping, Sequence
from http import HTTPStatus
from typing import Any

import kubelet_approver
from cryptography import x509
from cryptography.x509.oid import NameOID
from kubelet_approver import NODE, NODES, REQUESTS, call

RECORD = "/api/v1/namespaces/kube-system/configmaps/kubeadm-ha-pools"
TOKENS = "/api/v1/namespaces/kube-system/secrets/bootstrap-token-"
TOKEN_USER, POOL_GROUP = "system:bootstrap:", "system:bootstrappers:kubeadm-ha:pool:"
CLIENT_SIGNER = "kubernetes.io/kube-apiserver-client-kubelet"
CLIENT_USAGES = {"client auth", "digital signature", "key encipherment"}
# A new machine often gets the address of one that is gone, and so its name.
GONE_SECONDS = 600
# From an approval until its node exists, nothing else shows that the name is taken.
CLAIM_SECONDS = 300

Document = Mapping[str, Any]


def place_of(name: str) -> tuple[str, str]:
    """Return the pool and the address in the name of a node. Both are empty for a name of another form."""
    pool, *numbers = name.rsplit("-", 4)
    text = ".".join(numbers)
    try:
        is_address = str(ipaddress.IPv4Address(text)) == text
    except ValueError:
        is_address = False
    return (pool, text) if is_address else ("", "")


def requested_node(spec: Document) -> str:
    """Return the node for which this is a plain request for a kubelet's client certificate; otherwise empty."""
    if spec["signerName"] != CLIENT_SIGNER or not {"client auth"} <= {*spec["usages"]} <= CLIENT_USAGES:
        return ""
    try:
        request = x509.load_pem_x509_csr(base64.b64decode(spec["request"]))
        organization, user = sorted((one.oid.dotted_string, str(one.value)) for one in request.subject)
        is_plain = request.is_signature_valid and not len(request.extensions)
    except Exception:  # whatever the library raises, one request must not stop the others
        return ""
    is_node = organization == (NameOID.ORGANIZATION_NAME.dotted_string, NODES) and user[1].startswith(NODE)
    has_name = user[0] == NameOID.COMMON_NAME.dotted_string
    return user[1].removeprefix(NODE) if is_plain and is_node and has_name else ""


def address_objection(name: str, record: Document, nodes: Sequence[Document]) -> str:
    """Return why no machine of a pool may have the address in this name, or empty."""
    pool, address = place_of(name)
    ranges = record.get("pools", {}).get(pool, {}).get("addresses", ())
    if not any(ipaddress.ip_address(address) in ipaddress.ip_network(one) for one in ranges):
        return f"{address} is not among the addresses of the pool {pool}"
    if any(address in addresses for addresses in record["reserved"].values()):
        return f"{address} belongs to the inventory"
    for node in nodes:
        addresses = [entry["address"] for entry in node.get("status", {}).get("addresses", ())]
        if address in addresses and node["metadata"]["name"] != name:
            return f"{address} belongs to the node {node['metadata']['name']}"
    return ""


def client_objection(name: str, pool: str, record: Document, nodes: Sequence[Document], now: float) -> str:
    """Return why a token of this pool must not get a certificate for the node with this name, or empty."""
    if not name:
        return "it is no request for the client certificate of a kubelet"
    if place_of(name)[0] != pool:
        return f"{name!a} is no name of the pool {pool}"
    if any(node["metadata"]["name"] == name and not _is_gone(node, now) for node in nodes):
        return f"the node {name} exists, and has not been silent for {GONE_SECONDS} s"
    return address_objection(name, record, nodes)


def _is_gone(node: Document, now: float) -> bool:
    """A kubelet that reports its node as not Ready still lives. Only the status Unknown means silence."""
    return any(
        (one["type"], one["status"]) == ("Ready", "Unknown")
        and _seconds(one["lastTransitionTime"]) < now - GONE_SECONDS
        for one in node.get("status", {}).get("conditions", ())
    )


def _seconds(text: str) -> float:
    return datetime.datetime.strptime(text, "%Y-%m-%dT%H:%M:%S%z").timestamp()


def with_claim(claims: Document, name: str, request_id: str, now: float) -> dict[str, Any] | None:
    """Return the recent claims of names with that of this request, or None if another request has the name."""
    recent = {node: claim for node, claim in claims.items() if claim["at"] > now - CLAIM_SECONDS}
    claim = recent.setdefault(name, {"request": request_id, "at": now})
    return recent if claim["request"] == request_id else None


def is_valid(token: Document, now: float) -> bool:
    """Whether the Secret of a token exists and has not expired. A request can be older than a revocation."""
    expiration = token.get("data", {}).get("expiration")
    return bool(expiration) and _seconds(base64.b64decode(expiration).decode()) > now


def read(path: str) -> dict[str, Any]:
    return dict(json.load(call("GET", path)))


def claim_name(config_map: Document, name: str, request_id: str, now: float) -> bool:
    """Take a name for one request. The version of the ConfigMap lets only one of several approvers succeed."""
    claims = with_claim(json.loads(config_map["data"].get("claims", "{}")), name, request_id, now)
    if claims is None:
        return False
    changed = {**config_map, "data": {**config_map["data"], "claims": json.dumps(claims)}}
    if call("PUT", RECORD, changed).status != HTTPStatus.OK:
        raise OSError("another approver has changed the record")  # the next watch begins with this request again
    return True


def judge_client(request: Document, pool: str) -> str:
    """Approve or deny the request of a token. If it stayed pending, it could take the name of a node much later."""
    spec, now = request["spec"], time.time()
    config_map, name = read(RECORD), requested_node(spec)
    record = json.loads(config_map.get("data", {}).get("record", "{}"))
    if not is_valid(read(TOKENS + spec["username"].removeprefix(TOKEN_USER)), now):
        return decide(request, "its token has expired, or is revoked")
    reason = client_objection(name, pool, record, read("/api/v1/nodes")["items"], now)
    if not reason and not claim_name(config_map, name, request["metadata"]["uid"], now):
        reason = f"another machine got the name {name} less than {CLAIM_SECONDS} s ago"
    return decide(request, reason)


def judge_serving(request: Document, name: str) -> str:
    """Approve the request of a pool's node for its own name and address. A person can approve others."""
    record = json.loads(read(RECORD).get("data", {}).get("record", "{}"))
    pool, address = place_of(name)
    if pool not in record.get("pools", {}):
        return ""
    nodes = read("/api/v1/nodes")["items"]
    reason = kubelet_approver.objection(request["spec"], {name: f"{name} {address}"})
    reason = reason or address_objection(name, record, nodes)
    if not reason and all(node["metadata"]["name"] != name for node in nodes):
        reason = "its node does not exist"
    return f"{request['metadata']['name']!a} stays pending: {reason}" if reason else decide(request, "")


def decide(request: Document, objection: str) -> str:
    name, verdict = request["metadata"]["name"], "Denied" if objection else "Approved"
    condition = {"type": verdict, "status": "True", "reason": "KubeadmHaPool", "message": objection}
    call("PUT", f"{REQUESTS}/{name}/approval", {**request, "status": {"conditions": [condition]}}).read()
    line = f"{name!a} of {request['spec']['username']} is {verdict.lower()}"
    return f"{line}: {objection}" if objection else line


def judge(request: Document) -> str:
    """Decide on a pending request, and return the line for the journal. It is empty for the requests of others."""
    spec = request["spec"]
    pools = [group.removeprefix(POOL_GROUP) for group in spec.get("groups", ()) if group.startswith(POOL_GROUP)]
    if pools and spec["username"].startswith(TOKEN_USER):
        return judge_client(request, pools[0])
    name = spec["username"].removeprefix(NODE)
    if spec["signerName"] == kubelet_approver.SIGNER and place_of(name)[0]:
        return judge_serving(request, name)
    return ""


def main() -> None:
    kubelet_approver.watch(kubelet_approver.WATCH, judge)


if __name__ == "__main__":
    main()

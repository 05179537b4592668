# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs on each control plane: approves the requests of kubelets for serving certificates.

A kubelet could ask for the names of another node or of the API server. So a request is approved only if site.yml has
recorded all its names and addresses for this node. Other requests stay pending.
"""

from __future__ import annotations

import base64
import functools
import http.client
import ipaddress
import json
import os
import ssl
import subprocess
import sys
import time
from collections.abc import Callable, Mapping
from typing import Any

from cryptography import x509
from cryptography.x509.oid import NameOID

KUBECONFIG = "/etc/kubernetes/admin.conf"
NAMES = "/api/v1/namespaces/kube-system/configmaps/kubeadm-ha-kubelets"
REQUESTS = "/apis/certificates.k8s.io/v1/certificatesigningrequests"
SIGNER, NODE, NODES = "kubernetes.io/kubelet-serving", "system:node:", "system:nodes"
USAGES = {"server auth", "digital signature", "key encipherment"}
# Each watch begins with all requests. So a pending one is judged again when its names are recorded.
WATCH_SECONDS = 30
WATCH = f"{REQUESTS}?watch=true&timeoutSeconds={WATCH_SECONDS}"


def objection(spec: Mapping[str, Any], names: Mapping[str, str]) -> str:
    """Why a request must not be approved, or empty. ``names`` has the allowed ones by node, with spaces between."""
    user = spec["username"]
    node = user.removeprefix(NODE)
    if spec["signerName"] != SIGNER or not user.startswith(NODE) or NODES not in spec.get("groups", ()):
        return "it is not from a kubelet"
    if "server auth" not in spec["usages"] or not {*spec["usages"]} <= USAGES:
        return "it has other usages"
    try:
        request = x509.load_pem_x509_csr(base64.b64decode(spec["request"]))
        subject = sorted((one.oid.dotted_string, one.value) for one in request.subject)
        extensions = [one.value for one in request.extensions]
        is_signed = request.is_signature_valid
    except Exception:  # whatever the library raises, one request must not stop the others
        return "it cannot be read"
    wanted = [(NameOID.ORGANIZATION_NAME.dotted_string, NODES), (NameOID.COMMON_NAME.dotted_string, user)]
    if not is_signed or subject != wanted:
        return "it has another subject, or a wrong signature"
    if len(extensions) != 1 or not isinstance(extensions[0], x509.SubjectAlternativeName) or not len(extensions[0]):
        return "it has no names, or other extensions"
    allowed = [*map(_name, names.get(node, "").split())]
    others = [str(one.value) for one in extensions[0] if one not in allowed]
    return f"{others!a} is not recorded for the node {node!a}" if others else ""


def _name(text: str) -> x509.GeneralName:
    try:
        return x509.IPAddress(ipaddress.ip_address(text))
    except ValueError:
        return x509.DNSName(text)


@functools.lru_cache(maxsize=1)
def connection_of(path: str, _changed_at: int) -> dict[str, str]:
    """Let kubectl read the current cluster and user of a kubeconfig, because the host may have no PyYAML."""
    command = ["kubectl", f"--kubeconfig={path}", "config", "view", "--minify", "--flatten", "--output=json"]
    config = json.loads(subprocess.check_output(command, env={"PATH": f"{os.environ['PATH']}:/opt/bin"}, timeout=60))
    return {**config["clusters"][0]["cluster"], **config["users"][0]["user"]}


def call(method: str, path: str, body: Mapping[str, Any] | None = None) -> http.client.HTTPResponse:
    """This reads the kubeconfig again after each change, because its certificate is renewed."""
    values = connection_of(KUBECONFIG, os.stat(KUBECONFIG).st_mtime_ns)
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.load_verify_locations(cadata=base64.b64decode(values["certificate-authority-data"]).decode())
    with open(os.memfd_create("client"), "wb", buffering=0) as memory:
        memory.write(b"\n".join(base64.b64decode(values[f"client-{kind}-data"]) for kind in ("certificate", "key")))
        context.load_cert_chain(f"/proc/self/fd/{memory.fileno()}")
    server = values["server"].removeprefix("https://")
    connection = http.client.HTTPSConnection(server, context=context, timeout=WATCH_SECONDS + 10)
    connection.request(method, path, json.dumps(body) if body else None, {"Content-Type": "application/json"})
    response = connection.getresponse()
    if response.status not in (200, 404, 409):  # with these two, the object is gone, or another approver was faster
        raise OSError(f"{method} {path}: status {response.status}")
    return response


def judge(request: dict[str, Any]) -> str:
    """Approve a pending request if that is right, and return the line for the journal."""
    name, spec = request["metadata"]["name"], request["spec"]
    reason = objection(spec, json.load(call("GET", NAMES)).get("data", {}))
    if not reason and call("GET", f"/api/v1/nodes/{spec['username'].removeprefix(NODE)}").status != 200:
        reason = "its node does not exist"
    if reason:
        return f"{name!a} stays pending: {reason}"
    condition = {"type": "Approved", "status": "True", "reason": "KubeadmHaApprove"}
    call("PUT", f"{REQUESTS}/{name}/approval", {**request, "status": {"conditions": [condition]}}).read()
    return f"{name!a} of {spec['username']} is approved"


def watch(path: str, judge_request: Callable[[dict[str, Any]], str]) -> None:
    """Give each pending request of the watch at this path to the judge, and print each line that it returns once."""
    said: set[str] = set()

    def say(line: str) -> None:
        if line and line not in said:
            said.add(line)
            print(line, file=sys.stderr, flush=True)

    while len(said) < 10_000:  # systemd starts it again
        try:
            for line in call("GET", path):
                event = json.loads(line)
                if event["type"] == "ADDED" and not event["object"].get("status", {}).get("conditions"):
                    say(judge_request(event["object"]))
        except (OSError, ValueError, KeyError, subprocess.SubprocessError, http.client.HTTPException) as error:
            say(f"waiting: {error}")
        time.sleep(1)


def main() -> None:
    watch(f"{WATCH}&fieldSelector=spec.signerName={SIGNER}", judge)


if __name__ == "__main__":
    main()

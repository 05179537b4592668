# SPDX-License-Identifier: GPL-3.0-or-later
"""Hosts of the lab as the machines of a pool, and clients with the credentials of such machines."""

import base64
import json

import yaml
from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec
from cryptography.x509.oid import NameOID
from kubelab.settings import HOSTS
from support import STATE, eventually, host, lab

from ansible_collections.kubeadm.ha.plugins.module_utils._common.https_json import JsonClient, verified_context

REQUESTS = "/apis/certificates.k8s.io/v1/certificatesigningrequests"
CLIENT_SIGNER = "kubernetes.io/kube-apiserver-client-kubelet"
# With only this source, cloud-init asks no metadata address. The network and the disks belong to the lab.
ONLY_A_SEED = """datasource_list: [NoCloud]
network: {config: disabled}
growpart: {mode: 'off'}
resize_rootfs: false
"""


def disk(name):
    return STATE / "hosts" / name / "upper"


def make_ready_for_cloud_init(name):
    """The lab's package lists have only what its other tests install."""
    folder = "/etc/cloud/cloud.cfg.d"
    host(name).check_output(f"mkdir -p {folder} && printf %s %s >{folder}/99-lab.cfg", "%s", ONLY_A_SEED)
    host(name).check_output("rm -rf /var/lib/apt/lists/* /var/lib/apt/periodic")


def start(name, user_data):
    """Boot an image as a cloud does. The vendor data gives it the host key that the lab knows."""
    key = STATE / "host_keys" / name
    keys = {"ed25519_private": key.read_text(), "ed25519_public": key.with_suffix(".pub").read_text()}
    seed = disk(name) / "var/lib/cloud/seed/nocloud"
    seed.mkdir(parents=True, exist_ok=True)
    (seed / "meta-data").write_text(f"instance-id: machine-{name}\nlocal-hostname: {name}\n")
    (seed / "vendor-data").write_text(f"#cloud-config\n{yaml.safe_dump({'ssh_keys': keys})}")
    (seed / "user-data").write_text(user_data)
    lab("power-on", name)


def node_of(pool, name):
    return f"{pool}-{HOSTS[name].address.replace('.', '-')}"


def token_in(user_data):
    settings = json.loads(yaml.safe_load(user_data)["write_files"][0]["content"])
    return settings["configuration"]["discovery"]["bootstrapToken"]["token"]


def client_with(token, kubeconfig):
    return JsonClient(kubeconfig.server, verified_context(kubeconfig.ca), 10, token=token)


def ask(client, node, signer=CLIENT_SIGNER, usage="client auth", names=()):
    """Request a certificate for a node, and return the path of the request."""
    subject = [
        x509.NameAttribute(NameOID.ORGANIZATION_NAME, "system:nodes"),
        x509.NameAttribute(NameOID.COMMON_NAME, f"system:node:{node}"),
    ]
    builder = x509.CertificateSigningRequestBuilder().subject_name(x509.Name(subject))
    if names:
        builder = builder.add_extension(x509.SubjectAlternativeName(names), critical=False)
    request = builder.sign(ec.generate_private_key(ec.SECP256R1()), hashes.SHA256())
    spec = {
        "request": base64.b64encode(request.public_bytes(serialization.Encoding.PEM)).decode(),
        "signerName": signer,
        "usages": ["digital signature", usage],
    }
    created = client.request("POST", REQUESTS, {"metadata": {"generateName": "test-"}, "spec": spec})
    return f"{REQUESTS}/{created['metadata']['name']}"


def verdict(api, path):
    """Wait for the decision on a request. Return "Approved", or why it is denied."""
    eventually(lambda: api.get(path)["status"].get("conditions"), "the request is decided", 90)
    (condition,) = api.get(path)["status"]["conditions"]
    return condition.get("message") if condition["type"] == "Denied" else condition["type"]

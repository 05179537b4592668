# SPDX-License-Identifier: GPL-3.0-or-later
"""Which requests of kubelets the service on control planes approves."""

from __future__ import annotations

import base64
import runpy
from ipaddress import ip_address
from pathlib import Path

import pytest
from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec

objection = runpy.run_path(str(Path(__file__).parents[2] / "playbooks/files/kubelet_approver.py"))["objection"]
NAMES = {"w1": "w1 192.0.2.1 2001:DB8:0::1", "w2": "w2 192.0.2.2"}
OWN = [x509.DNSName("w1"), *(x509.IPAddress(ip_address(one)) for one in ("192.0.2.1", "2001:db8::1"))]


def spec(names=OWN, subject="CN=system:node:w1,O=system:nodes", extension=None, **changes):
    request = x509.CertificateSigningRequestBuilder(x509.Name.from_rfc4514_string(subject))
    for one in filter(None, [names and x509.SubjectAlternativeName(names), extension]):
        request = request.add_extension(one, critical=False)
    pem = request.sign(ec.generate_private_key(ec.SECP256R1()), hashes.SHA256()).public_bytes(
        serialization.Encoding.PEM
    )
    return {
        "request": base64.b64encode(pem),
        "signerName": "kubernetes.io/kubelet-serving",
        "username": "system:node:w1",
        "groups": ["system:nodes", "system:authenticated"],
        "usages": ["digital signature", "server auth"],
        **changes,
    }


def test_own_names_and_addresses_are_approved():
    assert objection(spec(), NAMES) == objection(spec(OWN[:1]), NAMES) == ""


@pytest.mark.parametrize(
    "changes",
    [
        {"names": [*OWN, x509.IPAddress(ip_address("192.0.2.2"))]},
        {"names": [*OWN, x509.DNSName("w2")]},
        {"names": [x509.DNSName("*.w1")]},
        {"names": [x509.DNSName("192.0.2.1")]},
        {"names": [*OWN, x509.UniformResourceIdentifier("w1")]},
        {"names": []},
        {"subject": "CN=system:node:w2,O=system:nodes"},
        {"subject": "CN=system:node:w1,O=system:masters,O=system:nodes"},
        {"subject": "CN=system:node:w3,O=system:nodes", "username": "system:node:w3"},
        {"extension": x509.BasicConstraints(ca=True, path_length=None)},
        {"username": "system:node:w2"},
        {"groups": ["system:bootstrappers"]},
        {"usages": ["server auth", "client auth"]},
        {"signerName": "kubernetes.io/kube-apiserver-client"},
        {"request": base64.b64encode(b"nothing")},
    ],
)
def test_other_requests_stay_pending(changes):
    assert objection(spec(**changes), NAMES)

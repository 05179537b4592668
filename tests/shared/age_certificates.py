# SPDX-License-Identifier: GPL-3.0-or-later
"""Changes the expiry date of certificates. Runs on a control plane. Keys, names and usages stay the same.

Usage: age_certificates.py DAYS [PEM [CA]]

With PEM, it prints the new certificate. Without PEM, it changes the files of this host. DAYS may be negative.
"""

from __future__ import annotations

import base64
import datetime
import glob
import re
import sys
from pathlib import Path

from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization

PKI = Path("/etc/kubernetes/pki")
KUBELET = Path("/var/lib/kubelet/pki")
BLOCK = re.compile(r"-----BEGIN CERTIFICATE-----.*?-----END CERTIFICATE-----\n?", re.DOTALL)
EMBEDDED = re.compile(r"(?<=client-certificate-data: )\S+")


def aged(pem: str, days: float, authority: str = "ca") -> str:
    """Sign the certificate again. It is valid for a year, which ends in this number of days."""
    old = x509.load_pem_x509_certificate(pem.encode())
    ca = x509.load_pem_x509_certificate((PKI / f"{authority}.crt").read_bytes())
    key = serialization.load_pem_private_key((PKI / f"{authority}.key").read_bytes(), None)
    ends = datetime.datetime.utcnow() + datetime.timedelta(days=days)
    builder = (
        x509.CertificateBuilder()
        .subject_name(old.subject)
        .issuer_name(ca.subject)
        .public_key(old.public_key())
        .serial_number(x509.random_serial_number())
        .not_valid_before(ends - datetime.timedelta(days=365))
        .not_valid_after(ends)
    )
    for extension in old.extensions:
        builder = builder.add_extension(extension.value, extension.critical)
    return builder.sign(key, hashes.SHA256()).public_bytes(serialization.Encoding.PEM).decode()


def age_host(days: float) -> None:
    for name in glob.glob(f"{PKI}/**/*.crt", recursive=True):
        path = Path(name)
        if path.stem.endswith("ca"):
            continue
        authority = "front-proxy-ca" if "front-proxy" in name else "etcd/ca" if "etcd" in name else "ca"
        path.write_text(aged(path.read_text(), days, authority))
    for path in PKI.parent.glob("*.conf"):
        path.write_text(
            EMBEDDED.sub(
                lambda found: base64.b64encode(aged(base64.b64decode(found[0]).decode(), days).encode()).decode(),
                path.read_text(),
            )
        )
    for path in (KUBELET / "kubelet-client-current.pem", KUBELET / "kubelet.crt"):
        path.write_text(BLOCK.sub(lambda found: aged(found[0], days), path.read_text(), count=1))


if len(sys.argv) > 2:
    print(aged(sys.argv[2], float(sys.argv[1]), *sys.argv[3:]), end="")
else:
    age_host(float(sys.argv[1]))

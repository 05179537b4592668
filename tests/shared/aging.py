# SPDX-License-Identifier: GPL-3.0-or-later
"""Changes when the certificates of a running cluster expire."""

from __future__ import annotations

import base64
import datetime
from collections.abc import Sequence
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from support import CONTROL_PLANES, KUBECONFIG, WORKERS, host

from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes import kubeconfig
from ansible_collections.kubeadm.ha.plugins.module_utils._pki import x509
from ansible_collections.kubeadm.ha.plugins.module_utils._renewal.installed import NAME

AGE = (Path(__file__).parent / "age_certificates.py").read_text()
PKI = "/etc/kubernetes/pki"
CLIENT = "/var/lib/kubelet/pki/kubelet-client-current.pem"
SHOW = f"sed -n '/BEGIN CERTIFICATE/,/END CERTIFICATE/p' {CLIENT}"
# The key does not leave the host.
REPLACE = """
import re, sys
from pathlib import Path

path = Path(sys.argv[1])
path.write_text(re.sub("-----BEGIN CERT.*?-----END CERTIFICATE-----", sys.argv[2], path.read_text(), flags=re.DOTALL))
"""


def age(days: int, control_planes: Sequence[str] = CONTROL_PLANES, workers: Sequence[str] = WORKERS) -> None:
    """Make every certificate of the cluster expire in this number of days.

    A control plane signs the certificates of workers and of the controller, which do not have the CA's key.
    """
    with ThreadPoolExecutor() as pool:
        list(pool.map(_install_library, control_planes))
    signer = host(control_planes[0])
    for name in workers:
        new = signer.check_output("python3 -c %s %s %s", AGE, str(days), host(name).check_output(SHOW))
        host(name).check_output("python3 -c %s %s %s", REPLACE, CLIENT, new)
    config = KUBECONFIG.read_text()
    old = kubeconfig.parse(config).certificate
    new = signer.check_output("python3 -c %s %s %s", AGE, str(days), old) + "\n"
    KUBECONFIG.write_text(
        config.replace(base64.b64encode(old.encode()).decode(), base64.b64encode(new.encode()).decode())
    )
    with ThreadPoolExecutor() as pool:
        list(pool.map(lambda name: host(name).check_output("python3 -c %s %s", AGE, str(days)), control_planes))


def age_etcd(days: int, names: Sequence[str]) -> None:
    """The same for the certificates of an external etcd and its clients. One of these hosts has the CA's key."""
    signer = next(host(name) for name in names if host(name).file(f"{PKI}/etcd/ca.key").exists)
    for one in map(host, names):
        for path in one.check_output(f"find {PKI} -path '*etcd*.crt' ! -name ca.crt").split():
            new = signer.check_output("python3 -c %s %s %s etcd/ca", AGE, str(days), one.file(path).content_string)
            one.check_output("python3 -c %s %s %s", REPLACE, path, new)


def days_left_for_etcd(name: str) -> int:
    """The days until the first certificate of etcd's CA on this host expires."""
    paths = host(name).check_output(f"find {PKI} -path '*etcd*.crt' ! -name ca.crt").split()
    end = min(x509.parse(host(name).file(path).content_string).not_after for path in paths)
    return (end - datetime.datetime.now(datetime.UTC)).days


def fire_timers(names: Sequence[str]) -> dict[str, str]:
    """Run the timers for certificates at once. Return by host the end of the journal if it failed, and else nothing."""
    command = f"systemctl start {NAME} || journalctl --unit {NAME} --lines 20 --output cat"
    with ThreadPoolExecutor(len(names)) as pool:
        return dict(zip(names, pool.map(lambda name: host(name).run(command).stdout, names)))


def _install_library(name: str) -> None:
    """Install what signs certificates in tests, if the host does not have it."""
    install = "apt-get update -qq && apt-get install -qq -y python3-cryptography"
    host(name).check_output(f"python3 -c 'import cryptography' 2>/dev/null || {{ {install}; }}")

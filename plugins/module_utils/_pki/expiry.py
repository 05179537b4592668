# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""When certificates expire, and what renews them.

Source: kubeadm's cmd/kubeadm/app/phases/certs/renewal/manager.go and the kubelet's client-go/util/certificate of 1.36.
"""

from __future__ import annotations

import datetime
from collections.abc import Iterable, Mapping
from dataclasses import dataclass

from .._common import constants
from . import files as pki
from . import x509

TIME = "%Y-%m-%dT%H:%M:%SZ"
DAYS = 30

# The kubelet signs this certificate itself, and makes a new one only if the file is missing.
KUBELET_SERVING = pki.leaf("kubelet", f"{constants.KUBELET}/pki")
# With serverTLSBootstrap, the kubelet requests this one instead.
KUBELET_REQUESTED_SERVING = f"{constants.KUBELET}/pki/kubelet-server-current.pem"
# The kubelet replaces these when 70 to 90 % of their life has passed.
ROTATED = frozenset({constants.KUBELET_CERTIFICATE, KUBELET_REQUESTED_SERVING})
_ROTATED_SHARE = 0.1
# Not every run renews certificates again: those with a short life only when a third of it is left, and others never in
# their first days. A new certificate of kubeadm is valid for 365 days.
_SHORT_LIFE = datetime.timedelta(days=90)
_SHORT_SHARE, _LONG_SHARE = 1 / 3, 0.98
_LONGEST = datetime.timedelta(days=360)

AUTHORITIES = tuple(pair.public for pair in pki.ALL if pair.authority)


@dataclass(frozen=True)
class Renewal:
    """How ``kubeadm certs renew`` renews a certificate.

    Attributes:
        name: kubeadm's name for the certificate.
        authority: the CA that signs it. kubeadm needs the CA's key on the same host.
    """

    name: str
    authority: pki.Pair


def _authority(name: str) -> pki.Pair:
    if name == "front-proxy-client":
        return pki.FRONT_PROXY_CA
    return pki.ETCD_CA if "etcd" in name else pki.CLUSTER_CA


_LEAVES = {pair.public: pair.public[len(pki.FOLDER) + 1 : -len(".crt")].replace("/", "-") for pair in pki.LEAVES}
_KUBECONFIGS = {
    path: path.rpartition("/")[2]
    for path in (
        constants.ADMIN_CONF,
        constants.SUPER_ADMIN_CONF,
        constants.CONTROLLER_MANAGER_CONF,
        constants.SCHEDULER_CONF,
    )
}
BY_KUBEADM = {path: Renewal(name, _authority(name)) for path, name in {**_LEAVES, **_KUBECONFIGS}.items()}


@dataclass(frozen=True, order=True)
class Expiry:
    """The life of a certificate.

    Attributes:
        ends: UTC.
        begins: UTC.
        path: the file that has the certificate.
    """

    ends: datetime.datetime
    begins: datetime.datetime
    path: str

    @classmethod
    def of(cls, path: str, certificate: x509.Certificate) -> Expiry:
        return cls(certificate.not_after, certificate.not_before, path)

    @classmethod
    def from_dict(cls, values: Mapping[str, str]) -> Expiry:
        """From ``as_dict``, as a module returns it."""
        ends, begins = (
            datetime.datetime.strptime(values[name], TIME).replace(tzinfo=datetime.timezone.utc)
            for name in ("ends", "begins")
        )
        return cls(ends, begins, values["path"])

    def as_dict(self) -> dict[str, str]:
        return {"path": self.path, "begins": self.begins.strftime(TIME), "ends": self.ends.strftime(TIME)}

    def is_due(self, now: datetime.datetime, days: int = DAYS) -> bool:
        """Whether it expires within so many days, or has expired. With 0 days: whether it has expired."""
        life = self.ends - self.begins
        share = _SHORT_SHARE if life < _SHORT_LIFE else _LONG_SHARE
        if self.path in ROTATED:
            share = _ROTATED_SHARE
        return self.ends - now < min(datetime.timedelta(days=days), life * share, _LONGEST)


_NEVER = datetime.datetime.fromtimestamp(0, datetime.timezone.utc)
LOST = Expiry(_NEVER, _NEVER, constants.KUBELET_CERTIFICATE)
"""Stands for a kubelet's client certificate whose file is gone. It is renewed like an expired one."""


def renewable_here(found: Iterable[Expiry], files: Iterable[str]) -> dict[str, str]:
    """What ``kubeadm certs renew`` can renew on a host: its names for these certificates, by path.

    Args:
        found: certificates on the host.
        files: paths of CA keys on the host.
    """
    keys = set(files)
    known = {one.path: BY_KUBEADM[one.path] for one in found if one.path in BY_KUBEADM}
    return {path: renewal.name for path, renewal in known.items() if renewal.authority.private in keys}

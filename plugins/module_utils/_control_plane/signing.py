# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Certificates that kubeadm signs with the CA keys on this host. No API server has to answer."""

from __future__ import annotations

import datetime
from collections.abc import Mapping

from .._common import constants, versions, yaml_text
from .._common.files import link_atomic, read_text, write_atomic
from .._common.https_json import RequestFailed
from .._common.problems import Problem, Refusal
from .._kubeadm.command import Kubeadm
from .._kubernetes import kubeconfig
from .._node import api_servers, certificates, own_node
from .._pki.expiry import Expiry

_SIGNING = ("caCertificateValidityPeriod", "certificateValidityPeriod", "encryptionAlgorithm")


def renew(kubeadm: Kubeadm, names: Mapping[str, str]) -> None:
    """Renew certificates on this host.

    Args:
        kubeadm: renews them.
        names: kubeadm's names for them, by path.

    Raises:
        KubeadmFailed: kubeadm failed.
        Refusal: it left certificates as they were.
    """
    before = {one for one in certificates.find() if one.path in names}
    config = configuration(kubeadm.version)
    for name in names.values():
        kubeadm.run(["certs", "renew", name], config=config)
    for path in names:
        if path.endswith(".conf"):
            _trust_all(path)
    # kubeadm also ends with code 0 if it has renewed nothing.
    left = before & {*certificates.find()}
    if left:
        raise Refusal([_not_renewed(one) for one in left])


def _trust_all(path: str) -> None:
    """Copy ca.crt to a kubeconfig if it has several CAs.

    kubeadm copies only the first one (phases/certs/renewal/readwriter.go).
    """
    ca = read_text(constants.CLUSTER_CA) or ""
    if ca.count("-----BEGIN CERTIFICATE-----") > 1:
        write_atomic(path, kubeconfig.with_ca(read_text(path) or "", ca).encode(), 0o600)


def renew_kubelet_client(kubeadm: Kubeadm, node: str) -> None:
    """Give the kubelet of this control plane a client certificate. A kubelet cannot replace an expired one.

    Raises:
        KubeadmFailed: kubeadm failed.
    """
    user = ["--client-name", f"{constants.NODE_USER}{node}", "--org", "system:nodes"]
    command = ["kubeconfig"] if kubeadm.version.minor >= 21 else ["alpha", "kubeconfig"]
    text = kubeadm.run([*command, "user", *user], config=configuration(kubeadm.version))
    found = kubeconfig.parse(text)
    # As the kubelet names and links its files (client-go's util/certificate/certificate_store.go).
    moment = datetime.datetime.now(datetime.timezone.utc).strftime("%Y-%m-%d-%H-%M-%S")
    path = f"{constants.KUBELET}/pki/kubelet-client-{moment}.pem"
    write_atomic(path, (found.certificate + found.key).encode(), 0o600)
    link_atomic(constants.KUBELET_CERTIFICATE, path)


def configuration(kubeadm: versions.Version) -> str:
    """What kubeadm reads for signing: algorithm and validity of the cluster's configuration, if an API server answers.

    With the whole configuration, kubeadm does not renew the client of an external etcd. Without any, it looks up the
    newest version on the internet.
    """
    try:
        cluster = own_node.cluster_configuration(api_servers.answering_api())
    except (RequestFailed, ValueError, OSError):
        cluster = ""
    recorded = yaml_text.load(cluster, "ConfigMap kubeadm-config")
    return yaml_text.dump(
        {
            "apiVersion": f"kubeadm.k8s.io/{versions.config_api(kubeadm)}",
            "kind": "ClusterConfiguration",
            "kubernetesVersion": f"v{kubeadm}",
            **{name: recorded[name] for name in _SIGNING if name in recorded},
        }
    )


def _not_renewed(one: Expiry) -> Problem:
    return Problem(
        host=api_servers.own_name(),
        subject=one.path,
        found=f"the former certificate, which expires on {one.ends:%Y-%m-%d}",
        expected="a renewed one",
        action="Run `kubeadm certs renew` on this host and read its output.",
        code="CertificateNotRenewed",
    )

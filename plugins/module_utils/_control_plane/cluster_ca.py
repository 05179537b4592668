# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The cluster's CA in the files of a host, and its replacement.

During a replacement, ca.crt has both CAs, so that the host trusts both. kubeadm signs with the first one. The
controller manager refuses to sign with such a file (pkg/controller/certificates/signer/ca_provider.go), so it gets one
with the first CA only.
"""

from __future__ import annotations

import contextlib
import os
import re
import shutil
import socket
from typing import Any

from .._common import constants, names, pod_manifest, yaml_text
from .._common.files import finish_together, read_text, write_atomic, write_together
from .._common.https_json import RequestFailed
from .._common.problems import Problem, Refusal
from .._kubeadm.command import Kubeadm
from .._kubernetes import client as kube_api
from .._kubernetes import kubeconfig
from .._node import api_servers, certificates, own_node, static_pods
from .._pki import expiry, x509
from .._pki import files as pki
from . import signing

# The flag for all signers, and those for single ones, such as --cluster-signing-kubelet-client-cert-file.
_SIGNER = re.compile(r"cluster-signing-[a-z-]*cert-file")
_MANIFEST = constants.POD_MANIFESTS[1]
_CA_KEY = str(pki.CLUSTER_CA.private)
_KUBECONFIGS = (
    constants.ADMIN_CONF,
    constants.SUPER_ADMIN_CONF,
    constants.CONTROLLER_MANAGER_CONF,
    constants.SCHEDULER_CONF,
    constants.KUBELET_CONF,
)
# Without this setting, kubeadm looks for a container runtime and fails if it finds two.
_NODE = "---\napiVersion: {api}\nkind: InitConfiguration\nnodeRegistration:\n  criSocket: unix:///run/containerd/containerd.sock\n"


def look() -> dict[str, Any]:
    """What this host trusts, and which CA has signed its certificates.

    Returns:
        - ``ca``: the content of ca.crt. Empty if the host is not in a cluster, or the file is damaged.
        - ``next``: the CA that will replace it, if its key is on this host; PEM or empty.
        - ``trusted``: the public key hashes of the CAs in other files, by path.
        - ``signers``: by path, the key identifier of the CA that signed the certificate.
        - ``node``: the name of the node, or empty.
        - ``nodes``: the names of the cluster's nodes; empty if this host has no API server that answers.
        - ``pool_nodes``: those of them that belong to pools, if there are any.
        - ``published``: the CAs that joining nodes get from this API server; PEM or empty.
    """
    signed = {path for path, renewal in expiry.BY_KUBEADM.items() if renewal.authority == pki.CLUSTER_CA}
    return {
        "ca": _readable(read_text(constants.CLUSTER_CA) or ""),
        "next": next_ca(),
        "trusted": {**_in_kubeconfigs(), **{path: _hashes(read_text(path) or "") for path in _for_clients()}},
        "signers": {
            path: certificate.issuer_id
            for path, certificate in certificates.parsed()
            if path in signed or path in expiry.ROTATED
        },
        "node": own_node.identity() or socket.gethostname().lower(),
        **_cluster(),
    }


def _readable(ca: str) -> str:
    """These CAs, or nothing if one is damaged."""
    return ca if _hashes(ca) else ""


def _hashes(ca: str) -> list[str]:
    try:
        return [one.public_key_hash for one in x509.parse_all(ca)]
    except x509.MalformedCertificate:
        return []


def _in_kubeconfigs() -> dict[str, list[str]]:
    """The CAs in kubeconfigs. Those that refer to ca.crt are left out."""
    found = {}
    for path in _KUBECONFIGS:
        with contextlib.suppress(ValueError):
            found[path] = _hashes(kubeconfig.parse(read_text(path) or "").ca)
    return {path: hashes for path, hashes in found.items() if hashes}


def _for_clients() -> set[str]:
    """The files with the CAs of clients, if an administrator keeps them outside of ca.crt. Nothing here writes them."""
    flags = static_pods.flags_of(read_text(constants.POD_MANIFESTS[0]) or "")
    kubelet = yaml_text.load(read_text(constants.KUBELET_CONFIGURATION), constants.KUBELET_CONFIGURATION)
    of_kubelet = yaml_text.value_at(kubelet, "authentication", "x509", "clientCAFile")
    return {*filter(None, [flags.get("client-ca-file"), of_kubelet])} - {constants.CLUSTER_CA}


def _cluster() -> dict[str, Any]:
    """The nodes and the published CAs from this host's own API server."""
    try:
        api = kube_api.local_admin(5.0)
        nodes = [node["metadata"] for node in api.get(api_servers.NODES)["items"]]
        info = api.find(kube_api.CLUSTER_INFO)
    except (RequestFailed, ValueError):
        return {"nodes": [], "published": ""}
    try:
        published = _readable(kubeconfig.parse(info["data"]["kubeconfig"]).ca) if info else ""
    except (KeyError, ValueError):  # a cluster that nodes cannot join with a token
        published = ""
    found = {"nodes": [node["name"] for node in nodes], "published": published}
    of_pools = [node["name"] for node in nodes if names.pool_of(node)]
    return {**found, "pool_nodes": of_pools} if of_pools else found


def next_ca() -> str:
    """The CA that will replace the present one, if this host has its key; PEM or empty."""
    certificate, key = (read_text(str(path)) for path in pki.NEXT_CA.paths)
    try:
        same = x509.parse(certificate or "").public_key_hash == x509.private_key_hash(key or "")
    except ValueError:  # kubeadm was interrupted
        return ""
    return certificate if certificate and same else ""


def create(kubeadm: Kubeadm) -> None:
    """Let kubeadm create the next CA, with the algorithm and the validity of the cluster's configuration.

    Raises:
        KubeadmFailed: kubeadm failed.
    """
    folder = os.path.dirname(pki.NEXT_CA.public)
    shutil.rmtree(folder, ignore_errors=True)  # exists only after an interrupted run
    os.makedirs(folder, mode=0o700)
    config = signing.configuration(kubeadm.version)
    api = yaml_text.load(config, "ClusterConfiguration")["apiVersion"]
    kubeadm.run(["init", "phase", "certs", "ca"], config=f"{config}certificatesDir: {folder}\n{_NODE.format(api=api)}")


def wanted(ca: str) -> dict[str, str]:
    """The files of this host that depend on the cluster's CA, in the order in which they are written.

    Args:
        ca: the CAs to trust, PEM. The first one signs.

    Raises:
        Refusal: this control plane does not have the key of the first one.
    """
    found = _signing_files(x509.parse_all(ca)) if read_text(_CA_KEY) else {}
    found[constants.CLUSTER_CA] = ca
    texts = {path: text for path in _KUBECONFIGS if (text := read_text(path)) is not None}
    return {**found, **{path: kubeconfig.with_ca(text, ca) for path, text in texts.items()}}


def _signing_files(authorities: list[x509.Certificate]) -> dict[str, str]:
    """The CA's key, and with which certificate the controller manager signs."""
    first, found = authorities[0], {}
    keys = {
        x509.private_key_hash(text): text for path in (_CA_KEY, str(pki.NEXT_CA.private)) if (text := read_text(path))
    }
    if first.public_key_hash not in keys:
        action = "Copy it from another control plane or a backup."
        expected = f"the key of the CA {pki.cluster_id(first.public_key_hash)}"
        raise Refusal([Problem(api_servers.own_name(), _CA_KEY, "another key", expected, action, "MissingCAKey")])
    path = constants.CLUSTER_CA
    if len(authorities) > 1:
        path = pki.SIGNING_CA
        found[path] = first.pem
    manifest = read_text(_MANIFEST)
    if manifest is not None:
        found[_MANIFEST] = _with_signer(manifest, path)
    return {**found, _CA_KEY: keys[first.public_key_hash]}


def keep_signing() -> None:
    """After kubeadm has written the manifest. A controller manager does not start with a signing file of two CAs."""
    manifest = read_text(_MANIFEST) if os.path.exists(pki.SIGNING_CA) else None
    if manifest:
        write({_MANIFEST: as_in_rotation(manifest)})


def as_in_rotation(manifest: str) -> str:
    """Return kubeadm's manifest with the signing file of a CA rotation, if this host is in one."""
    if not os.path.exists(pki.SIGNING_CA):
        return manifest
    return _with_signer(manifest, pki.SIGNING_CA)


def _with_signer(manifest: str, path: str) -> str:
    """Return the manifest in which the cluster's CA signs with this file. A user's own signer stays."""

    def change(name: str, value: str) -> list[tuple[str, str]]:
        return [(name, path if _SIGNER.fullmatch(name) and value in (constants.CLUSTER_CA, pki.SIGNING_CA) else value)]

    return pod_manifest.with_flags(manifest, change)


def write(files: dict[str, str]) -> None:
    """Write these files in their order. A new key of the CA comes first, together with its certificates."""
    left = {path: (text.encode(), 0o644 if path.endswith(".crt") else 0o600) for path, text in files.items()}
    if _CA_KEY in left:
        paths = filter(os.path.exists, left.keys() & {_CA_KEY, constants.CLUSTER_CA, pki.SIGNING_CA})
        write_together(os.path.dirname(_CA_KEY), {os.path.basename(path): left.pop(path) for path in paths})
    for path, (content, mode) in left.items():
        write_atomic(path, content, mode)


def tidy(ca: str) -> None:
    """Remove the copies of CAs that these CAs (PEM) make useless."""
    finish_together(pki.FOLDER)
    authorities = x509.parse_all(ca)
    if len(authorities) == 1 and os.path.exists(pki.SIGNING_CA):
        os.unlink(pki.SIGNING_CA)
    if x509.parse(next_ca() or ca).public_key_hash == authorities[0].public_key_hash:
        shutil.rmtree(os.path.dirname(pki.NEXT_CA.public), ignore_errors=True)

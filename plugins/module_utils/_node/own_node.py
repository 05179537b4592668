# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What this host is in its cluster. Many modules need only this, and ``facts`` would add 300 KB to each of them."""

from __future__ import annotations

import contextlib
import os
from typing import Any

from .._common import constants, https_json, versions, yaml_text
from .._common.files import read_text
from .._common.https_json import Document, RequestFailed
from .._etcd import client as etcd
from .._kubernetes import client as kube_api
from .._kubernetes import kubeconfig
from .._pki import files as pki
from .._pki import x509
from .._runtime import container_runtimes

# Files that kubeadm init or join create, in the order of messages.
_KUBEADM_FILES = (
    constants.KUBELET_CONF,
    constants.BOOTSTRAP_CONF,
    constants.ADMIN_CONF,
    constants.SUPER_ADMIN_CONF,
    constants.CONTROLLER_MANAGER_CONF,
    constants.SCHEDULER_CONF,
    *pki.paths(pki.ALL),
    pki.SIGNING_CA,
    *constants.POD_MANIFESTS,
    constants.ETCD_MANIFEST,
    constants.KUBELET_CONFIGURATION,
)


def identity() -> str | None:
    """Return the name of the node in the kubelet's client certificate; None without one."""
    try:
        name = x509.parse(read_text(constants.KUBELET_CERTIFICATE) or "").common_name
    except x509.MalformedCertificate:
        return None
    return name[len(constants.NODE_USER) :] if name.startswith(constants.NODE_USER) else None


def cri_socket(version: versions.Version) -> str | None:
    """Return the socket of the container runtime in the kubelet's configuration; None if it is not there."""
    flags = read_text(f"{constants.KUBELET}/kubeadm-flags.env")
    instance = read_text(f"{constants.KUBELET}/instance-config.yaml")
    return container_runtimes.socket_of_kubelet(flags, instance, version)


def has_run() -> bool:
    """Return whether the kubelet has a certificate from a running cluster, whose path kubeadm sets in kubelet.conf."""
    text = read_text(constants.KUBELET_CONF) or ""
    try:
        return constants.KUBELET_CERTIFICATE in map(str, kubeconfig.user_of(text).values())
    except ValueError:  # the health report names the damage, and the host must not seem to be new
        return constants.KUBELET_CERTIFICATE in text


def kubelet_configuration() -> Document | None:
    """Return the kubelet's configuration; None if it is malformed, which the health report names."""
    return yaml_text.load_if_valid(read_text(constants.KUBELET_CONFIGURATION))


def kubeadm_files(etcd_data_dir: str = constants.ETCD_DATA_DIR) -> list[str]:
    """Return the existing files of kubeadm, and the data of etcd."""
    return [path for path in (*_KUBEADM_FILES, f"{etcd_data_dir}/member") if os.path.lexists(path)]


def etcd_state(timeout: float, port: int = constants.ETCD_CLIENT_PORT, prefix: str | None = None) -> dict[str, Any]:
    """Read the members from this host's own etcd.

    Args:
        timeout: seconds for one answer.
        port: its client port.
        prefix: count the keys with this prefix; None to count none.

    Returns:
        - ``answers``: it lists its members.
        - ``members``: see ``client.Member``. A learner lists none.
        - ``cluster_id``: in decimal; empty without an answer.
        - ``leader``: it has a leader.
        - ``keys``: the number of keys; None if they were not counted. Counting needs the quorum.
        - ``error``: only without an answer.
    """
    endpoint = https_json.url(etcd.local_address(), port)
    state: dict[str, Any] = {"answers": False, "members": [], "cluster_id": "", "leader": False, "keys": None}
    try:
        context = etcd.local_context()
        status = etcd.call(endpoint, context, "/maintenance/status", timeout)
        state.update(cluster_id=status.get("header", {}).get("cluster_id", ""), leader=bool(status.get("leader")))
        state["members"] = [member.as_dict() for member in etcd.members(endpoint, context, timeout)]
    except (RequestFailed, OSError) as error:
        return {**state, "error": str(error)}
    if prefix and state["leader"]:
        with contextlib.suppress(RequestFailed):
            counted = etcd.call(endpoint, context, "/kv/range", timeout, etcd.count_below(prefix))
            state["keys"] = int(counted.get("count", 0))
    return {**state, "answers": True}


def cluster_configuration(api: kube_api.KubeApi) -> str:
    """Return kubeadm's ClusterConfiguration in the cluster, as YAML; empty if there is none.

    Raises:
        RequestFailed: the API server does not answer.
    """
    return str(((api.find(constants.KUBEADM_CONFIG) or {}).get("data") or {}).get("ClusterConfiguration", ""))


def without_headers(configuration: str | None) -> str:
    """Return a kubelet's configuration, or nothing if it has HTTP headers for static pods, which can be secret."""
    if "staticPodURLHeader" not in (configuration or ""):
        return configuration or ""
    fields = yaml_text.load_if_valid(configuration)
    return "" if fields is None or "staticPodURLHeader" in fields else str(configuration)

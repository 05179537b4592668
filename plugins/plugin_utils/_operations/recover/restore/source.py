# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The data from which a cluster is restored, as far as the plan knows it."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any

from ansible_collections.kubeadm.ha.plugins.module_utils._common import versions
from ansible_collections.kubeadm.ha.plugins.module_utils._pki import files as pki

from ...._subjects.control_plane import settings


@dataclass(frozen=True)
class Source:
    """A snapshot, or the data of a member. What the API server stores encrypted is empty here.

    Attributes:
        path: of the snapshot; empty for the data of a member.
        origin: the path of the local backup of which this is a temporary copy. Later runs know it by that path.
        key_file: the path of the user's private key on the controller, if the snapshot needs one.
        host: the one that has it; empty for the controller.
        taken_at: in seconds since the epoch.
        digest: etcd's checksum of a snapshot.
        size: of the database, in bytes.
        etcd_version: the minor version of the etcd cluster.
        prefix: of the API server's keys.
        authorities: public key hashes of the CAs of the cluster that the data has.
        front_proxies: the same for the front proxy. A CA rotation does not change them.
        cluster: kubeadm's ClusterConfiguration as YAML, as are ``kubelet`` and ``kube_proxy``.
        kube_proxy_image: None without its DaemonSet.
        has_enforcer: it has the DaemonSet of kube-router that enforces NetworkPolicy objects.
        network: the recorded pod network.
        calico_mode: the value of ``cluster_calico_mode`` with which it was applied.
        network_change: the record of an unfinished change of the pod network.
        cilium_values: those that Cilium has kept from such a change.
        nodes: by name, see ``objects.node``.
        used_keys: the labels of the keys of its Secrets.
        webhooks: admission webhooks without which no pod may be created.
        files: the paths of the files in an encrypted snapshot. The next attributes describe them.
        public_keys: by path, the hashes of its intact CAs and shared keys.
        labels: of the collection's encryption keys.
        key_names: of the keys in any EncryptionConfiguration.
        contents: as in ``Security``.
    """

    path: str = ""
    origin: str = ""
    key_file: str = ""
    host: str = ""
    taken_at: float = 0.0
    digest: str = ""
    size: int = 0
    revision: int = 0
    etcd_version: str = ""
    prefix: str = "/registry"
    authorities: Sequence[str] = ()
    front_proxies: Sequence[str] = ()
    cluster: str = ""
    kubelet: str = ""
    kube_proxy: str = ""
    kube_proxy_image: str | None = None
    has_dns: bool = True
    has_enforcer: bool = False
    network: str = ""
    calico_mode: str = ""
    network_change: Mapping[str, Any] = field(default_factory=dict)
    cilium_values: Mapping[str, Any] = field(default_factory=dict)
    nodes: Mapping[str, Mapping[str, Any]] = field(default_factory=dict)
    used_keys: Sequence[str] = ()
    webhooks: Sequence[str] = ()
    files: frozenset[str] = frozenset()
    public_keys: Mapping[str, str] = field(default_factory=dict)
    labels: Sequence[str] = ()
    key_names: Sequence[str] = ()
    contents: Mapping[str, str] = field(default_factory=dict)

    @property
    def title(self) -> str:
        return "the snapshot" if self.path else f"the data on {self.host}"

    @property
    def configuration(self) -> dict[str, Any]:
        return parse_configuration(self.cluster)

    @property
    def version(self) -> versions.Version | None:
        return versions.find(self.configuration.get("kubernetesVersion"))

    @property
    def cluster_ids(self) -> set[str]:
        return {pki.cluster_id(ca) for ca in (*self.authorities, self.public_keys.get(pki.CLUSTER_CA.public)) if ca}


def parse_configuration(text: str) -> dict[str, Any]:
    """Parse a configuration in YAML. A damaged one counts as empty, because the restore replaces it."""
    return {} if settings.damage(text) else settings.load(text)

# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""All declared variables by name."""

from __future__ import annotations

from . import playbooks
from .cluster import (
    add_ons,
    downloads,
    endpoint,
    external_etcd,
    general,
    hosts,
    kubeadm,
    networks,
    runtime,
    security,
    timers,
)
from .kinds import Option, Role, Variable
from .roles import (
    bundle,
    certificates,
    cluster_verify,
    cni,
    container_runtime,
    control_plane_init,
    control_plane_join,
    encryption,
    etcd,
    etcd_maintenance,
    etcd_restore,
    kubernetes_packages,
    load_balancer,
    local_proxy,
    node_labels,
    open_snapshot,
    preflight,
    rehearse_restore,
    reset,
    snapshot,
    virtual_ip,
    worker_join,
)

SUBJECTS: dict[str, dict[str, Variable]] = {
    "cluster": general.CLUSTER,
    "endpoint": endpoint.ENDPOINT,
    "etcd": external_etcd.ETCD,
    "networks": networks.NETWORKS,
    "dns": networks.DNS,
    "kubeadm": kubeadm.KUBEADM,
    "runtime": runtime.RUNTIME,
    "installation": downloads.INSTALLATION,
    "binaries": downloads.BINARIES,
    "packages": downloads.PACKAGES,
    "bundle": downloads.BUNDLE,
    "charts": add_ons.CHARTS,
    "backups": timers.BACKUPS,
    "certificates": timers.CERTIFICATES,
    "labels": hosts.LABELS,
    "pools": hosts.POOLS,
    "hosts": hosts.HOSTS,
    "access": security.ACCESS,
    "security": security.SECURITY,
}
"""Each is one table of docs/variables.md."""
VARIABLES: dict[str, Variable] = dict(sorted(entry for subject in SUBJECTS.values() for entry in subject.items()))

ROLES: dict[str, Role] = {
    "bundle": bundle.ROLE,
    "certificates": certificates.ROLE,
    "cluster_verify": cluster_verify.ROLE,
    "cni": cni.ROLE,
    "container_runtime": container_runtime.ROLE,
    "control_plane_init": control_plane_init.ROLE,
    "control_plane_join": control_plane_join.ROLE,
    "encryption": encryption.ROLE,
    "etcd": etcd.ROLE,
    "etcd_maintenance": etcd_maintenance.ROLE,
    "etcd_restore": etcd_restore.ROLE,
    "kubernetes_packages": kubernetes_packages.ROLE,
    "load_balancer": load_balancer.ROLE,
    "local_proxy": local_proxy.ROLE,
    "node_labels": node_labels.ROLE,
    "open_snapshot": open_snapshot.ROLE,
    "preflight": preflight.ROLE,
    "rehearse_restore": rehearse_restore.ROLE,
    "reset": reset.ROLE,
    "snapshot": snapshot.ROLE,
    "virtual_ip": virtual_ip.ROLE,
    "worker_join": worker_join.ROLE,
}
PLAYBOOKS: dict[str, dict[str, Option]] = {
    "upgrade": playbooks.UPGRADE,
    "reboot": playbooks.REBOOT,
    "recover": playbooks.RECOVER,
    "health": playbooks.HEALTH,
    "pools": playbooks.POOLS,
    "remove_node": playbooks.REMOVE_NODE,
    "replace": playbooks.REPLACE,
    "change_network": playbooks.CHANGE_NETWORK,
    "reset": playbooks.RESET,
    "self_hosting": playbooks.SELF_HOSTING,
    "take_over_etcd": playbooks.TAKE_OVER_ETCD,
}
OPTIONS: dict[str, Option] = {
    **{name: option for role in ROLES.values() for name, option in role.options.items()},
    **{name: option for options in PLAYBOOKS.values() for name, option in options.items()},
    **playbooks.ALL_PLAYBOOKS,
    **playbooks.INTERNAL,
}
"""The variables of all roles and playbooks."""

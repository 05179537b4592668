# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The variables for charts, manifests and the add-ons that the collection installs."""

from __future__ import annotations

import re

from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm.values import Type, like

from ... import value_formats
from ..kinds import Variable

_HELM = Type("a release of Helm 4, such as v4.2.0", like(re.compile(r"v4\.[0-9]+\.[0-9]+")))

CHARTS = {
    "cluster_charts": Variable(list, "[Helm releases](charts.md).", secret=True, groups=("control_plane",)),
    "cluster_manifests": Variable(
        list, "[Plain manifests](manifests.md), which follow the charts.", secret=True, groups=("control_plane",)
    ),
    "cluster_expose_metrics": Variable(
        bool,
        "Whether other hosts can read [the metrics of etcd and Kubernetes](operations/monitoring.md).",
        shared=True,
    ),
    "cluster_network_policy": Variable(
        bool,
        "Whether to [enforce NetworkPolicy objects](applications.md#network-policies) with the pod networks `bridge` "
        "and `flannel`. Without a value, a new cluster does, and `upgrade.yml` brings it to a running one.",
        shared=True,
    ),
    "cluster_storage": Variable(
        str,
        "`local-path` installs [a StorageClass with folders on the nodes](applications.md#storage).",
        default="none",
        choices=("none", "local-path"),
        shared=True,
    ),
    "cluster_gateway": Variable(
        str,
        "`traefik` installs [a controller for Gateway API and Ingress](applications.md#the-gateway).",
        default="none",
        choices=("none", "traefik"),
        shared=True,
    ),
    "cluster_metrics_server": Variable(
        bool, "Whether to install metrics-server, for `kubectl top` and autoscalers.", default=False, shared=True
    ),
    "cluster_metallb_addresses": Variable(
        list,
        "Addresses for Services of type `LoadBalancer`. With them, the run installs MetalLB. Its nodes need port "
        "7946 between them, with TCP and UDP.",
        shared=True,
    ),
    "cluster_helm_version": Variable(
        str,
        "The release of Helm 4 that the controller and a control plane run.",
        default="v4.2.0",
        form=_HELM,
        shared=True,
    ),
    "cluster_helm_url": Variable(
        str,
        "The server with `helm-v4.2.0-linux-amd64.tar.gz`, and its checksum with the suffix `.sha256sum`.",
        default="https://get.helm.sh",
        form=value_formats.SERVER_URL,
        shared=True,
    ),
}

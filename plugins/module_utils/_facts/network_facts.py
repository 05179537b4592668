# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read the state of the pod network from an API server."""

from __future__ import annotations

from typing import Any

from .._common import constants
from .._kubernetes import bridge, network_policies, records
from .._kubernetes import client as kube_api
from .._networks import calico, change

_CILIUM_CONFIG = "/api/v1/namespaces/kube-system/configmaps/cilium-config"


def cluster_network(api: kube_api.KubeApi) -> dict[str, Any]:
    """Return the recorded pod network; empty without a record.

    Returns:
        ``network`` and the names of its ``objects``. If the network ignores NetworkPolicy objects, ``ignored_policies``
        has the names of those that exist. For the network ``bridge``, ``applied`` is ``bridge.is_applied``. For
        Calico, it has ``calico.installation``, and the ``calico_mode`` of the last run. ``built_with_enforcer`` is
        there if the first run has planned kube-router. For Cilium, ``xds_mode`` is how it configures Envoy, and
        ``kept_values`` are from its start beside another network. ``change`` is the record of an unfinished change.

    Raises:
        RequestFailed: the API server does not answer.
    """
    data = (api.find(constants.NETWORK_RECORD) or {}).get("data") or {}
    if "network" not in data:
        return {}
    network = {"network": data["network"], "objects": data.get("objects", "").splitlines()}
    if "policies" in data:
        network["built_with_enforcer"] = True
    if data["network"] == "bridge":
        network["applied"] = bridge.is_applied(api)
    if data["network"] == "calico":
        network |= {**calico.installation(api), "calico_mode": data.get("calico_mode", "")}
    if data["network"] == "cilium":
        network["xds_mode"] = ((api.find(_CILIUM_CONFIG) or {}).get("data") or {}).get("envoy-xds-mode", "")
        if kept_values := records.read(api, change.CILIUM_VALUES):
            network["kept_values"] = kept_values
    if record := records.read(api, change.RECORD):
        network["change"] = record
    if data["network"] in network_policies.IGNORED_BY and not any(api.each(network_policies.ENFORCERS)):
        policies = [entry["metadata"] for entry in api.get(network_policies.POLICIES)["items"]]
        network["ignored_policies"] = sorted(f"{policy['namespace']}/{policy['name']}" for policy in policies)
    return network

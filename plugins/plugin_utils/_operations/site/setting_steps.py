# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The steps of playbooks/_site/settings.yml, which changes a running cluster, in the order of its plays. Pure."""

from __future__ import annotations

from collections.abc import Collection

from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER, listed
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm.control_plane import Difference

from ..._frame.plan import Step, each
from ..._input.wanted import Wanted
from . import build


def of(wanted: Wanted, plan: build.Plan) -> list[Step]:
    """Return the steps, also those without hosts."""
    profile, hosts = plan.profile, sorted(plan.steps)
    kubelets_first = sorted(plan.settings.kubelets.keys() & profile.kubelets_first)
    moving = sorted(plan.move.nodes) if plan.move.runs else []
    following = [host for host in hosts if plan.steps[host].follows]
    readdressed = [host for host in hosts if plan.steps[host].changes_address]
    return [
        *([] if build.initialising(plan) else record(plan)),
        Step("restart the API server with other etcd endpoints", following, "plan_etcd_endpoints"),
        Step("correct the node's address", readdressed, "plan_node_address"),
        Step("install python3-cryptography if it is missing", sorted(profile.cryptography), "plan_cryptography"),
        *(step for step in profile.changes if step.group == "plan_security"),
        Step("", sorted(profile.early), "plan_security"),
        *([] if build.initialising(plan) else kubelet_names(plan)),
        *_kubelets(plan, kubelets_first),
        Step("", sorted(profile.kubelets_first), "plan_kubelets_first"),
        Step(profile.key_change, sorted(profile.encryption_keys), "plan_encryption_keys"),
        *_control_planes(plan),
        *each({host: _moved(plan.move.nodes[host], wanted) for host in moving}, "plan_node_endpoint"),
        *_kubelets(plan, sorted(plan.settings.kubelets.keys() - profile.kubelets_first)),
        *_config_maps(plan),
        *_endpoint_in_config_maps(wanted, plan),
        *_proxy_mode(plan),
    ]


def record(plan: build.Plan) -> list[Step]:
    hosts = sorted(plan.steps) if plan.records else []
    return [Step("record which settings come from the inventory", hosts, "plan_settings_record", CLUSTER)]


def kubelet_names(plan: build.Plan) -> list[Step]:
    description = "record the names that the certificates of the kubelets may have"
    return [Step(description, sorted(plan.profile.kubelet_names), "plan_kubelet_names", CLUSTER)]


def _described(difference: Difference) -> str:
    return f"change {difference.setting}: {difference.found} → {difference.wanted}"


def _differences(plan: build.Plan, hosts: Collection[str], *, of_kubelets: bool) -> list[Step]:
    return [
        Step(_described(difference), sorted(set(places).intersection(hosts)))
        for difference, places in plan.settings.differences.items()
        if (difference in plan.settings.of_kubelets) == of_kubelets
    ]


def _control_planes(plan: build.Plan) -> list[Step]:
    hosts = sorted({*plan.settings.control_planes, *plan.settings.members})
    description = "restart the pods of the control plane that get other settings, one host at a time"
    return [
        Step("", sorted(plan.profile.files), "plan_files"),
        *_differences(plan, plan.steps, of_kubelets=False),
        Step(description, hosts, "plan_control_plane_settings"),
    ]


def _kubelets(plan: build.Plan, hosts: Collection[str]) -> list[Step]:
    recorded = {host: _kept(plan.settings.recorded[host]) for host in hosts if host in plan.settings.recorded}
    changing = [host for host in hosts if host not in recorded]
    return [
        *_differences(plan, hosts, of_kubelets=True),
        Step("restart the kubelet if it gets other settings, one host at a time", changing, "plan_kubelet_settings"),
        *each(recorded, "plan_kubelet_settings"),
    ]


def _kept(names: Collection[str]) -> str:
    return f"record the kubelet's present {', '.join(names)}, so that upgrades keep them"


def _config_maps(plan: build.Plan) -> list[Step]:
    """Return the steps for the ConfigMaps from which kubeadm configures new nodes, and for that of kube-proxy."""
    settings = plan.settings
    steps = [
        Step(f"{_described(difference)}, in the ConfigMap {place}", [CLUSTER])
        for difference, places in settings.differences.items()
        for place in places
        if place not in plan.steps
    ]
    steps += [
        Step(f"{_kept(names)}, in the ConfigMap {place}", [CLUSTER])
        for place, names in settings.recorded.items()
        if place not in plan.steps
    ]
    restarts_proxies = settings.kube_proxy and not plan.proxy_mode.configuration
    description = "restart kube-proxy, one node at a time" if restarts_proxies else ""
    hosts = sorted(plan.steps) if settings.objects or settings.kube_proxy else []
    return [*steps, Step(description, hosts, "plan_cluster_settings", CLUSTER)]


def _moved(former: str, wanted: Wanted) -> str:
    return f"change the endpoint: {former} → {wanted.endpoint}, and restart the kubelet, one host at a time"


def _endpoint_in_config_maps(wanted: Wanted, plan: build.Plan) -> list[Step]:
    if not plan.move.runs or not plan.move.config_maps:
        return []
    names = sorted(plan.move.config_maps)
    restart = ", and restart kube-proxy" if any(name.endswith("kube-proxy") for name in names) else ""
    description = f"change the endpoint to {wanted.endpoint} in the ConfigMaps {listed(names)}{restart}"
    return [Step(description, sorted(plan.steps), "plan_cluster_endpoint", CLUSTER)]


def _proxy_mode(plan: build.Plan) -> list[Step]:
    move = plan.proxy_mode
    control_planes = build.hosts_of(plan, build.CONTROL_PLANE) if move.configuration else []
    return [
        Step(
            "record which nodes wait for the new mode of kube-proxy", control_planes, "plan_cluster_proxy_mode", CLUSTER
        ),
        Step(f"restart kube-proxy in the mode {move.mode}, one node at a time", sorted(move.hosts), "plan_proxy_mode"),
    ]

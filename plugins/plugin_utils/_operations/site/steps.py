# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The steps of a build: what each one does, when it is due, and the group by which its play selects hosts. Pure.

The plan prints the steps in the order of these lists. A step without a description only completes other steps.
"""

from __future__ import annotations

from collections.abc import Collection, Iterable
from dataclasses import dataclass

from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER
from ansible_collections.kubeadm.ha.plugins.module_utils._facts.preparation import INTERRUPTED
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm import phases

from ..._frame.plan import Step
from ..._input.wanted import Wanted
from ..._state.observation import Observation
from ..._subjects.hosts import host_changes
from ..._subjects.manifest_steps import COMPARE
from . import backups, build, etcd_protection, renewals

PREPARE = "plan_prepare"
_NODES = (build.CONTROL_PLANE, build.WORKER)


@dataclass(frozen=True)
class _Host:
    """A host of the run, with its state and with what kubeadm does on it."""

    name: str
    kubeadm: build.Step
    observation: Observation | None

    @property
    def is_node(self) -> bool:
        return self.kubeadm.role in _NODES

    @property
    def is_control_plane(self) -> bool:
        return self.kubeadm.role == build.CONTROL_PLANE

    def when(self, condition: object) -> list[str]:
        """Return the hosts of a step that is due on this host under a condition."""
        return [self.name] if condition else []

    def among(self, hosts: Collection[str]) -> list[str]:
        return self.when(self.name in hosts)


def of(wanted: Wanted, observations: build.Observations, plan: build.Plan) -> list[Step]:
    """Return the steps that are due. A plan with errors has none for its hosts."""
    names = [] if plan.refusals else sorted(plan.steps)
    hosts = [_Host(name, plan.steps[name], observations.get(name)) for name in names]
    steps = []
    for host in hosts:
        steps += _preparation(wanted, plan, host)
        steps += _changed_settings(plan, host)
        steps += etcd_protection.steps(wanted, host.name, host.kubeadm, host.observation)
        steps += _kubeadm(wanted, plan, host)
        steps += _for_the_cluster(plan, host)
    steps += _timers(wanted, plan, hosts)
    steps += _objects(plan, hosts)
    return [step for step in steps if step.hosts]


def without_preparation(steps: Iterable[Step], hosts: Collection[str]) -> list[Step]:
    """Leave out the preparation of hosts that a repair or a restore keeps as they are."""
    return [step for step in steps if step.group != PREPARE or not any(host in hosts for host in step.hosts)]


def _preparation(wanted: Wanted, plan: build.Plan, host: _Host) -> list[Step]:
    state = host.observation or Observation("", "")
    carries_address = wanted.virtual_ip and host.name in plan.virtual_ip_hosts
    in_pods = wanted.virtual_ip and wanted.virtual_ip.in_pods
    return [
        Step("take over the kubelet", host.among(plan.of_kubespray), "plan_kubespray"),
        Step("stop the proxy of kubespray", host.among(plan.unused_proxies), "plan_kubespray_proxy"),
        Step(
            "complete the installation of packages", host.when(state.packages_interrupted), "plan_interrupted_packages"
        ),
        Step("renew the keys of repositories", host.when(state.expired_keys), "plan_expired_keys"),
        Step("open the firewall", host.among(plan.firewalls), "plan_firewall"),
        Step("prepare the host", host.when(not host.kubeadm.prepared), PREPARE),
        Step("", host.when(carries_address and not in_pods), "plan_virtual_ip"),
        Step("", host.when(carries_address and in_pods), "plan_kube_vip"),
        Step("configure the node's proxy", host.among(plan.proxies.hosts), "plan_local_proxy"),
        import_of_images(plan, host.name),
        Step("", host.when(_starts_kubelet(host, plan.voters)), "plan_kubelet_start"),
    ]


def import_of_images(plan: build.Plan, host: str) -> Step:
    """Return the step for the images of a bundle. A restore also needs it before it has restored the data."""
    return Step("import images", [host] if "images" in plan.supply.get(host, ()) else [], "plan_images")


def _starts_kubelet(host: _Host, voters: int) -> bool:
    """Return whether the run starts a kubelet that may have stopped since the host was prepared."""
    if not host.is_node or host.observation is None:
        return False
    if host.kubeadm.action != phases.NOTHING:
        return False  # kubeadm starts it
    if host.observation.etcd.flags and host.observation.etcd.lacks_data(voters):
        return False  # it would start a member of etcd without its data
    if INTERRUPTED in (host.observation.preparation or {}).get("differences", ()):
        return True  # no record tells whether it has stopped
    return "kubelet.service" in host_changes.since_preparation(host.observation)


def _changed_settings(plan: build.Plan, host: _Host) -> list[Step]:
    profile, settings = plan.profile, plan.settings
    moves = plan.move.runs
    return [
        Step("", host.when(plan.records), "plan_settings_record"),
        Step(
            "restart the API server with other etcd endpoints", host.when(host.kubeadm.follows), "plan_etcd_endpoints"
        ),
        Step("correct the node's address", host.when(host.kubeadm.changes_address), "plan_node_address"),
        Step("", host.among(profile.cryptography), "plan_cryptography"),
        Step("", host.among(profile.early), "plan_security"),
        Step("apply the security profile", host.among(profile.late), "plan_security_end"),
        Step("", host.among(profile.kubelets_first), "plan_kubelets_first"),
        Step("change the encryption keys", host.among(profile.encryption_keys), "plan_encryption_keys"),
        Step("", host.among(profile.files), "plan_files"),
        Step(
            "change the control plane's settings", host.when(settings.parts(host.name)), "plan_control_plane_settings"
        ),
        Step("change the kubelet's settings", host.among(settings.kubelets), "plan_kubelet_settings"),
        Step("", host.when(settings.objects or settings.kube_proxy), "plan_cluster_settings"),
        Step("change the endpoint", host.when(moves and host.name in plan.move.nodes), "plan_node_endpoint"),
        Step("change the mode of kube-proxy", host.among(plan.proxy_mode.hosts), "plan_proxy_mode"),
        Step(
            "stop serving the former endpoint",
            host.when(moves and host.name in plan.move.former),
            "plan_former_endpoint",
        ),
        Step("remove the node's proxy", host.when(moves and host.name in plan.move.proxies), "plan_former_proxy"),
        Step("change labels or taints", host.among(plan.labels), "plan_labels"),
    ]


def _kubeadm(wanted: Wanted, plan: build.Plan, host: _Host) -> list[Step]:
    action = host.kubeadm.action
    joins = action in (phases.JOIN, phases.REJOIN, phases.FINISH)
    is_built = action != phases.NOTHING and host.kubeadm.role != build.LOAD_BALANCER
    return [
        Step(str(host.kubeadm), host.when(is_built), rebuilds=True),
        Step("", host.when(action in (phases.INITIALISE, phases.RESUME)), "plan_initialise"),
        Step("", host.when(joins and plan.has_kubespray_folder), "plan_kubespray_folder"),
        Step("", host.when(joins and host.is_control_plane and wanted.details.sealed), "plan_receive"),
        Step("", host.among(plan.profile.copies), "plan_copy_files"),
        Step("", host.when(joins), "plan_join"),
        Step("", host.when(joins and host.is_control_plane), "plan_join_control_plane"),
        Step("", host.when(joins and host.kubeadm.role == build.WORKER), "plan_join_worker"),
    ]


def _for_the_cluster(plan: build.Plan, host: _Host) -> list[Step]:
    """Return the steps that change the whole cluster, and whose plays run with this host."""
    # One node is enough. Ansible goes through the whole inventory for each host that gets a group.
    permits_proxies = plan.proxies.permits and host.name == _first_node(plan)
    changes_proxy_mode = host.is_control_plane and plan.proxy_mode.configuration
    is_cordoned = host.is_node and host.kubeadm.node_name in plan.cordoned
    has_old_images = "old_images" in plan.supply.get(host.name, ())
    return [
        Step(
            "change the endpoint", host.when(plan.move.runs and plan.move.config_maps), "plan_cluster_endpoint", CLUSTER
        ),
        Step("change the mode of kube-proxy", host.when(changes_proxy_mode), "plan_cluster_proxy_mode", CLUSTER),
        Step("spread cluster DNS", host.when(host.is_node and (plan.spreads_dns or plan.coredns)), "plan_dns", CLUSTER),
        Step("write all Secrets again", host.among(plan.profile.rewriters), "plan_encryption", CLUSTER),
        Step("issue client certificates for etcd", host.among(plan.etcd.clients), "plan_etcd_client", CLUSTER),
        Step(
            "record the names in the certificates of the kubelets",
            host.among(plan.profile.kubelet_names),
            "plan_kubelet_names",
            CLUSTER,
        ),
        Step(
            "give the proxies of the nodes their permissions",
            host.when(permits_proxies),
            "plan_local_proxy_permissions",
            CLUSTER,
        ),
        Step("delete images that are no longer needed", host.when(has_old_images), "plan_old_images", CLUSTER),
        Step("uncordon the nodes of an interrupted run", host.when(is_cordoned), "plan_uncordon", CLUSTER),
    ]


def _first_node(plan: build.Plan) -> str | None:
    return next((host for host, kubeadm in plan.steps.items() if kubeadm.role in _NODES), None)


def _timers(wanted: Wanted, plan: build.Plan, hosts: Collection[_Host]) -> list[Step]:
    """Return the steps for backups and renewals. The step for a timer that the run only checks has no description."""
    with_backups = [host.name for host in hosts if backups.is_visited(wanted, host.kubeadm, host.observation)]
    with_renewals = [host.name for host in hosts if renewals.is_visited(wanted, host.kubeadm, host.observation)]
    return [
        *(Step(plan.backup_changes.get(host, ""), [host], "plan_backup") for host in with_backups),
        *(Step(plan.renewal_changes.get(host, ""), [host], "plan_renewal") for host in with_renewals),
    ]


def _objects(plan: build.Plan, hosts: Collection[_Host]) -> list[Step]:
    """Return the steps for the pod network, the changed settings, the charts and the manifests."""
    nodes = [host.name for host in hosts if host.is_node]
    control_planes = [host.name for host in hosts if host.is_control_plane]
    manifests = plan.manifests.get("steps", ())
    return [
        Step(
            "apply the objects of the pod network where they differ" if plan.has_network_objects else "",
            nodes if plan.applies_network else [],
            "plan_network",
            CLUSTER,
            # Only the API server can compare manifests, so each run applies them. The digest has their content.
            is_routine=bool(plan.network) and "applied" not in plan.network,
        ),
        *(Step(line, [CLUSTER]) for line in (*plan.settings.lines(), *plan.coredns)),
        Step("", control_planes if plan.coredns else [], "plan_coredns"),
        *(Step("{action} the chart {namespace}/{name} {version}".format(**chart), [CLUSTER]) for chart in plan.charts),
        Step("", nodes if plan.charts else [], "plan_charts"),
        Step("record which charts are installed only once", [CLUSTER] if plan.manifests.get("changes_charts") else []),
        *(
            Step("{action} the manifest {name}".format(**manifest), [CLUSTER], is_routine=manifest["action"] == COMPARE)
            for manifest in manifests
        ),
        Step("", control_planes if plan.manifests else [], "plan_manifests"),
        Step("", control_planes if any(manifest["early"] for manifest in manifests) else [], "plan_early_manifests"),
    ]

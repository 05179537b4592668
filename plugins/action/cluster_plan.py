# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The plan of site.yml: collects the state of the hosts, prints the plan, and returns it for the next plays."""

from __future__ import annotations

import hashlib
import time
from collections.abc import Collection, Mapping
from pathlib import Path
from typing import Any

from ansible.utils.display import Display

from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import Problem
from ansible_collections.kubeadm.ha.plugins.module_utils._etcd import external as external_etcd
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm import phases
from ansible_collections.kubeadm.ha.plugins.module_utils._pki import files as pki
from ansible_collections.kubeadm.ha.plugins.plugin_utils._plan import (
    build,
    certificates,
    conflicts,
    downloads,
    etcd_settings,
    host_changes,
    host_software,
    kubeadm_input,
    labels,
    machine_checks,
    manifests,
    node_registration,
    pod_network,
    proxied_registries,
    settings,
    variables,
    virtual_ip,
)
from ansible_collections.kubeadm.ha.plugins.plugin_utils._plan import input as cluster_input
from ansible_collections.kubeadm.ha.plugins.plugin_utils._plan.action import (
    CLUSTER_OPTIONS,
    PlanAction,
    gather,
    input_problems,
    module_errors,
    refuse,
    registered,
    wanted_of,
)
from ansible_collections.kubeadm.ha.plugins.plugin_utils._plan.inventory import GROUPS, Inventory

COLLECTION = Path(__file__).resolve().parents[2]


class ActionModule(PlanAction):
    """See plugins/modules/cluster_plan.py for options and return values."""

    OPTIONS = CLUSTER_OPTIONS

    def plan(self, options: dict[str, Any], task_vars: Mapping[str, Any]) -> dict[str, Any]:
        inventory = Inventory(options, task_vars, self._templar)
        cluster = inventory.cluster
        problems = input_problems(inventory, first=options["observation"] is None)
        problems += cluster_input.check_dead(task_vars["groups"], GROUPS)
        groups = {**task_vars["groups"], **inventory.groups}
        errors, unused = cluster_input.unused_groups(groups, (*GROUPS, "cluster_dead"))
        problems += errors
        objects: list[pod_network.Document] = []
        if options["observation"] is None and not problems:
            objects, problems = manifests.load(cluster, task_vars.get("inventory_dir"))
        refuse(problems)
        if options["observation"] is None:
            virtual_ip_hosts = _virtual_ip_hosts(inventory)
            return {
                "checked_at": time.time(),
                "collection": collection_digest(),
                "external_etcd": external_etcd.question(cluster),
                "flags": settings.flags(inventory.applied["cluster_configuration"]),
                "network_objects": sorted(map(pod_network.name, objects)),
                "virtual_ip_hosts": virtual_ip_hosts,
                "outside": _outside(inventory, virtual_ip_hosts),
                "downloads": {host: downloads.needed(inventory, host) for host in inventory.scope},
            }
        wanted = wanted_of(options, inventory)
        seen = gather(options, task_vars)
        made = build.make(wanted, seen, time.time() - (options["looked_since"] or time.time()))
        made.refusals = with_module_errors(made.refusals, registered(options, task_vars))
        changed = host_changes.check(wanted, seen)
        if any(problem.code == certificates.SILENT for problem in made.refusals):
            made.refusals.extend(changed + host_changes.since_last_run(wanted, seen))
        else:
            made.warnings.extend(changed)
        expired, expiring = certificates.check_looks(registered(options, task_vars))
        made.refusals = certificates.explained(made.refusals, expired)
        made.warnings.extend(expiring)
        made.refusals.extend(host_software.missing_packages(inventory.packaged_runtimes(), seen))
        made.refusals.extend(host_software.unmanaged_services(wanted, seen))
        errors, warnings = machine_checks.sort_out(downloads.unavailable(seen), seen, wanted.needs)
        made.refusals.extend(variables.merge(errors, inventory.scope))
        made.warnings.extend(warnings)
        made.warnings.extend(host_software.overwritten_hosts_files(inventory.having("cluster_hosts_entries"), seen))
        made.warnings.extend(kubeadm_input.warnings(cluster))
        made.warnings.extend(inventory.misspelt())
        made.warnings.extend(unused)
        made.warnings.extend(proxied_registries.check(cluster, inventory.host_names()))
        made.warnings.extend(etcd_settings.unread(inventory.set_in_run(etcd_settings.VARIABLES), inventory.groups))
        source = seen[made.api_host] if made.api_host else None
        recorded = source.settings if source else {}
        if inventory.set_in_run(["cluster_dns_domain"]):
            made.refusals.extend(settings.fixed(cluster["cluster_dns_domain"], recorded))
        named = {"clusterName": cluster["cluster_name"]} if inventory.set_in_run(["cluster_name"]) else {}
        made.warnings.extend(settings.unapplied({**inventory.applied["cluster_configuration"], **named}, recorded))
        changed_settings = _changed_settings(inventory, wanted, seen, made, recorded)
        changing = {host: look for host in changed_settings.control_planes if (look := seen[host])}
        made.refusals.extend(conflicts.unfinished_ca(changing) + changed_settings.refusals)
        made.warnings = variables.merge(made.warnings, inventory.scope)
        changed_labels = labels.decide(_node_labels(inventory, made), source.labels) if source else {}
        changes = [] if made.refusals else [changed_settings.text(), labels.text(changed_labels)]
        Display().display("\n".join(filter(None, [build.text(wanted, made), *changes])))
        refuse(made.refusals)
        return _answer(inventory, wanted, seen, made, changed_settings, changed_labels)


def _virtual_ip_hosts(inventory: Inventory) -> dict[str, dict[str, Any]]:
    """The virtual address and its router ID, by host that can have the address."""
    virtual = virtual_ip.of(inventory.cluster)
    if virtual is None:
        return {}
    hosts = inventory.groups["control_plane" if virtual.in_pods else "load_balancers"]
    return {host: {"address": virtual.address, "router_id": virtual.router_id} for host in hosts}


def _outside(inventory: Inventory, virtual_ip_hosts: Collection[str]) -> list[str]:
    """The hosts outside this run whose state the plan needs, control planes first.

    Control planes and etcd hosts need the state of all etcd hosts. The same applies to hosts with a virtual address.
    """
    scope, groups = frozenset(inventory.scope), inventory.groups
    found = [groups["control_plane"]]
    if scope & (groups["control_plane"] | groups["etcd"]):
        found.append(groups["etcd"])
    if scope & frozenset(virtual_ip_hosts):
        found.append(frozenset(virtual_ip_hosts))
    return list(dict.fromkeys(host for hosts in found for host in sorted(hosts - scope)))


def _changed_settings(
    inventory: Inventory,
    wanted: build.Wanted,
    seen: Mapping[str, build.Observation | None],
    made: build.Plan,
    recorded: Mapping[str, Any],
) -> settings.Decision:
    """The settings of existing nodes that this run changes."""
    roles = (build.CONTROL_PLANE, build.WORKER)
    nodes = {
        host: look
        for host, step in made.steps.items()
        if step.action == phases.NOTHING and step.role in roles and (look := seen[host])
    }
    patches = {host: inventory.value(host, "cluster_patches") or {} for host in nodes}
    endpoints = wanted.foreign_etcd.get("endpoints") or made.etcd.endpoints
    complete = wanted.scope >= wanted.control_plane
    return settings.decide(inventory.applied, wanted.version, recorded, nodes, patches, endpoints, complete=complete)


def _node_labels(inventory: Inventory, made: build.Plan) -> dict[str, dict[str, Any]]:
    """The name, labels and taints of each node in this run, by host."""
    return {
        host: {"name": step.node_name, **inventory.nodes[host]}
        for host, step in made.steps.items()
        if step.role in (build.CONTROL_PLANE, build.WORKER)
    }


def _answer(
    inventory: Inventory,
    wanted: build.Wanted,
    seen: Mapping[str, build.Observation | None],
    made: build.Plan,
    changed_settings: settings.Decision,
    changed_labels: Collection[str],
) -> dict[str, Any]:
    """The return values, for the next plays."""
    sealed = inventory.cluster["cluster_certificate_distribution"] == "sealed"
    nodes = _node_labels(inventory, made)
    role = build.ETCD_MEMBER if wanted.external_etcd else build.CONTROL_PLANE
    members = [step for step in made.steps.values() if step.role == role]
    return {
        "api_host": made.api_host,
        "ca": made.ca,
        "cluster_id": pki.cluster_id(made.ca),
        "control_plane_addresses": made.control_plane_addresses,
        "addresses": made.addresses,
        "is_complete": made.is_complete,
        "nodes": sorted(node["name"] for node in nodes.values()),
        "members": sorted(step.node_name for step in members),
        "node_labels": nodes,
        "etcd": _etcd(wanted, made),
        "virtual_ip": virtual_ip.describe(wanted),
        "virtual_ip_hosts": made.virtual_ip_hosts,
        "given": made.given,
        "settings": {name: getattr(changed_settings, name) for name in ("cluster", "kube_proxy", "objects")},
        "changed_settings": changed_settings.lines(),
        "warnings_found": [str(problem) for problem in made.warnings],
        "hosts": {
            host: {
                **_host(
                    step,
                    seen[host],
                    sealed=sealed,
                    groups=_groups_besides(wanted, made, host, changed_labels) + changed_settings.groups(host),
                ),
                "packages": _packages(wanted, made, host),
                "has_runtime": host_software.has_runtime(seen[host], inventory.runtime(host)),
                **_kubelet(wanted, step, host, seen),
                "kubelet_configuration": changed_settings.kubelets.get(host, ""),
            }
            for host, step in made.steps.items()
        },
    }


def _etcd(wanted: build.Wanted, made: build.Plan) -> dict[str, Any]:
    """The etcd members on separate hosts, and the host that signs their certificates."""
    return {
        "authority": made.etcd.authority,
        "external": wanted.foreign_etcd or made.etcd.external(),
        "members": {
            host: {name: getattr(place, name) for name in ("name", "peer_url", "client_url")}
            for host, place in made.etcd.places.items()
        },
        "initial_cluster": made.etcd.initial_cluster,
    }


def _kubelet(
    wanted: build.Wanted, step: build.Step, host: str, seen: Mapping[str, build.Observation | None]
) -> dict[str, str]:
    """The kubelet's ``--node-ip`` and ``--resolv-conf``, and new flags for a node with another address."""
    look = seen[host]
    if look is None:
        return {}
    node_ip = node_registration.node_ip(look, wanted.pods)
    flags = {"kubelet_flags": node_registration.flags(look.kubelet["flags"], node_ip)} if step.changes_address else {}
    resolv_conf = "" if wanted.needs.resolver else host_software.resolv_conf(look, seen)
    return {"node_ip": node_ip, "resolv_conf": resolv_conf, **flags}


def _packages(wanted: build.Wanted, made: build.Plan, host: str) -> list[str]:
    """Packages for later steps. They are installed together with those for the first step."""
    packages = ["python3-cryptography"] if host in {*made.etcd.clients, *wanted.etcd} else []
    if wanted.virtual_ip and not wanted.virtual_ip.in_pods and host in made.virtual_ip_hosts:
        packages.append("keepalived")
    return packages


def _groups_besides(
    wanted: build.Wanted, made: build.Plan, host: str, changed_labels: Collection[str] = ()
) -> list[str]:
    """The groups of a host that do not depend on its action."""
    groups = ["plan_etcd_client"] if host in made.etcd.clients else []
    groups += ["plan_labels"] if host in changed_labels else []
    step = made.steps.get(host)
    if step and step.role in (build.CONTROL_PLANE, build.WORKER):
        groups += ["plan_network"] if made.applies_network else []
        groups += ["plan_uncordon"] if step.node_name in made.cordoned else []
        groups += ["plan_dns"] if made.spreads_dns else []
    if wanted.virtual_ip and host in made.virtual_ip_hosts:
        groups.append("plan_kube_vip" if wanted.virtual_ip.in_pods else "plan_virtual_ip")
    return groups


def _host(
    step: build.Step, look: build.Observation | None, *, sealed: bool = False, groups: Collection[str] = ()
) -> dict[str, Any]:
    """The return value for one host.

    Args:
        step: its step.
        look: its state.
        sealed: control planes that join get the certificates sealed, and not through the API.
        groups: more groups of the host.
    """
    joins = step.action in (phases.JOIN, phases.REJOIN, phases.FINISH)
    role = step.role.replace(" ", "_")
    groups = [*groups, *(["plan_join", f"plan_join_{role}"] if joins else [])]
    if joins and step.role == build.CONTROL_PLANE and sealed:
        groups.append("plan_receive")
    if step.action in (phases.INITIALISE, phases.RESUME):
        groups.append("plan_initialise")
    groups += [] if step.prepared else ["plan_prepare"]
    groups += ["plan_etcd_endpoints"] if step.follows else []
    groups += ["plan_node_address"] if step.changes_address else []
    groups += ["plan_interrupted_packages"] if look and look.packages_interrupted else []
    groups += ["plan_expired_keys"] if look and look.expired_keys else []
    return {
        "action": step.action,
        "plan": str(step),
        "role": step.role,
        "reason": step.reason,
        "node_name": step.node_name,
        "address": step.address,
        "package_manager": look.package_manager if look else "auto",
        "join_role": f"{role}_join",
        "groups": groups,
    }


def with_module_errors(refusals: list[Problem], looks: Mapping[str, Mapping[str, Any]]) -> list[Problem]:
    """The errors, with other ones for hosts that answer, but on which ``node_info`` failed."""
    failed = module_errors({host: look for host, look in looks.items() if look.get("failed")})
    hosts = {problem.host for problem in failed}
    return failed + [one for one in refusals if one.code != conflicts.UNREACHABLE or one.host not in hosts]


def collection_digest(collection: Path = COLLECTION) -> str:
    """A digest of all files of the collection that can change the preparation of a host."""
    digest = hashlib.sha256()
    for folder in ("plugins/module_utils", "plugins/modules", "roles"):
        for path in sorted((collection / folder).rglob("*")):
            if path.is_file() and path.suffix != ".pyc":
                digest.update(f"{path.relative_to(collection)}\0".encode() + path.read_bytes())
    return digest.hexdigest()

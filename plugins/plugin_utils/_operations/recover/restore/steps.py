# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The steps of a restore in their order. playbooks/recover.yml has the plays for their groups. Pure."""

from __future__ import annotations

from collections.abc import Collection, Mapping

from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER, by_value
from ansible_collections.kubeadm.ha.plugins.module_utils._networks import descriptions

from ...._frame.plan import Step
from ...._state.observation import Observation
from . import plan
from .plan import Restore

# The groups of site.yml whose plays run before the API answers. The others follow from a second plan of the build.
_EARLY_GROUPS = (
    "plan_interrupted_packages",
    "plan_expired_keys",
    "plan_firewall",
    "plan_prepare",
    "plan_virtual_ip",
    "plan_local_proxy",
    "plan_images",
    "plan_etcd_client",
    "plan_dns",
)


def of(restore: Restore) -> list[Step]:
    """Return the steps of a restore that has no refusals."""
    return [*_preparation(restore), *_replacement_of_data(restore), *_build(restore)]


def source_of(restore: Restore) -> Step:
    """Return the step by which an approval covers only this state of the data."""
    source = restore.source
    revision = f" with the revision {source.revision}" if source.path else ""
    return _step(f"use {source.title}{revision}", [CLUSTER])


def hosts_with_calico(all_hosts: Mapping[str, Observation | None]) -> frozenset[str]:
    return frozenset(
        host
        for host, observation in all_hosts.items()
        if observation and observation.health and observation.health.pod_network.name == descriptions.CALICO.name
    )


def _step(description: str, hosts: Collection[str], group: str = "") -> Step:
    """A person approves a restore for the whole cluster, and not host by host."""
    return Step(description, sorted(hosts), group, rebuilds=True, covered_by=CLUSTER)


def _preparation(restore: Restore) -> list[Step]:
    """Return the steps during which the cluster still runs."""
    wanted, data_host = restore.wanted, restore.data_host
    groups_by_host = restore.built.groups
    early = {group: [host for host, groups in groups_by_host.items() if group in groups] for group in _EARLY_GROUPS}
    prepared = sorted(early["plan_prepare"])
    rejoining_workers = wanted.workers - restore.staying
    with_other_binaries = [
        worker for worker in rejoining_workers if plan.has_other_version(wanted, restore.observations[worker])
    ]
    is_data_restored = "etcd" in restore.record  # by the interrupted run that this one continues
    restore_data = "restore the data, and check that etcd starts with it"
    return [
        _step("", restore.observations, "restore_hosts"),
        _step("", with_other_binaries, "restore_other_version"),
        _step(f"prepare the host for Kubernetes {wanted.version}", prepared),
        *(_step("", hosts, group) for group, hosts in early.items()),
        _step("", [host for host, paths in restore.keys.receives.items() if paths], "restore_receives"),
        _step("" if is_data_restored else restore_data, [data_host], "restore_data"),
    ]


def _replacement_of_data(restore: Restore) -> list[Step]:
    wanted, backup_host = restore.wanted, restore.backup_host
    with_files = [host for host in restore.cleared if restore.observations[host].files]
    steps = []
    if backup_host:
        steps += [
            _step("stop the API server", wanted.control_plane, "restore_stops"),
            _step("save the present state", [backup_host], "restore_saves"),
        ]
    steps += [
        _step("move kubeadm's files and etcd's data aside", with_files),
        _step("", restore.cleared, "restore_cleared"),
    ]
    for reason, hosts in by_value(restore.losing_pods).items():
        steps.append(_step(f"remove the containers, because {reason}", hosts))
    return steps


def _build(restore: Restore) -> list[Step]:
    etcd_hosts, staying = sorted(restore.wanted.etcd), sorted(restore.staying)
    joining = sorted(restore.nodes.keys() - restore.staying - {restore.first})
    keeping_pods = restore.nodes.keys() - restore.losing_pods.keys()
    return [
        _step("start etcd", etcd_hosts),
        _step("build the first control plane", [restore.first], "restore_first"),
        _step("restart the kubelet; the applications keep running", staying, "restore_staying"),
        _step("join the cluster", joining),
        _step("apply the rest of the inventory, such as users, labels and charts, and verify the cluster", [CLUSTER]),
        _step(
            "restart each pod that has got another address from Calico since the snapshot",
            keeping_pods & hosts_with_calico(restore.observations),
            "recover_pod_addresses",
        ),
    ]

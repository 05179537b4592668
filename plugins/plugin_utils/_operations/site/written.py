# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The files that site.yml writes on running hosts. Pure.

A file is only named if the plan knows that it changes, because people make other ones immutable on purpose.
"""

from __future__ import annotations

from collections.abc import Collection, Iterator

from ansible_collections.kubeadm.ha.plugins.module_utils._common import constants
from ansible_collections.kubeadm.ha.plugins.module_utils._facts.preparation import RECORD as PREPARATION_RECORD
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm import patches, phases
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm.control_plane import SECTIONS
from ansible_collections.kubeadm.ha.plugins.module_utils._node.programs import FLAGS_FILE
from ansible_collections.kubeadm.ha.plugins.module_utils._pki import files as pki
from ansible_collections.kubeadm.ha.plugins.module_utils._rehearsal.writes import Writes
from ansible_collections.kubeadm.ha.plugins.module_utils._runtime.runtime_files import CONTAINERD_CONFIG, DOCKER_CONFIG
from ansible_collections.kubeadm.ha.plugins.module_utils._security import node as security
from ansible_collections.kubeadm.ha.plugins.module_utils._system.settings import SYSCTL_CONF

from ..._frame.plan import Step
from ..._input.wanted import Wanted
from ..._state.observation import Observation
from . import build
from .steps import PREPARE

_API_SERVER = constants.POD_MANIFESTS[0]
# By a difference from the record of the preparation, the file that the roles write because of it.
_PREPARED_FOR_NODES = {
    SYSCTL_CONF: SYSCTL_CONF,
    "cluster_sysctls": SYSCTL_CONF,
    "cluster_kernel_modules": "/etc/modules-load.d/kubeadm-ha.conf",
    "cluster_containerd_settings": CONTAINERD_CONFIG,
    "cluster_containerd_cri_settings": CONTAINERD_CONFIG,
    "cluster_docker_settings": DOCKER_CONFIG,
}
_ONLY_IN_PATCHES = ("kubelet settings that upgrades keep", "kubelet defaults")


def steps(wanted: Wanted, observations: build.Observations, plan: build.Plan) -> Iterator[Step]:
    """Yield a step with the files of each running host. The rehearsal of a join checks those of a new one."""
    for host, kubeadm in sorted(plan.steps.items()):
        state = observations.get(host)
        if state is None or kubeadm.action not in (phases.NOTHING, build.BALANCE):
            continue
        groups = {step.group for step in plan.work if host in step.hosts}
        paths = [
            *(_of_preparation(wanted, plan, host, state, groups) if PREPARE in groups else ()),
            *_of_settings(plan, host),
            *_of_security(plan, host, state),
            *_of_other_steps(wanted, groups, kubeadm.role),
        ]
        if paths:
            yield Step("", [host], writes=Writes(replaced=paths))


def _of_preparation(
    wanted: Wanted, plan: build.Plan, host: str, state: Observation, groups: Collection[str]
) -> Iterator[str]:
    kubeadm, changed = plan.steps[host], (state.preparation or {}).get("differences", ())
    new_roles = {step.role for step in plan.steps.values() if step.action == phases.JOIN}
    yield PREPARATION_RECORD
    if kubeadm.role != build.LOAD_BALANCER:
        yield from (_PREPARED_FOR_NODES[name] for name in changed if name in _PREPARED_FOR_NODES)
        if wanted.details.hosts_entries and new_roles:
            yield "/etc/hosts"
    if kubeadm.role == build.LOAD_BALANCER or kubeadm.balances:
        has_settings = any(name.startswith("cluster_load_balancer_") for name in changed)
        if has_settings or constants.HAPROXY in changed or build.CONTROL_PLANE in new_roles:
            yield constants.HAPROXY
    changes_virtual_ip = constants.KEEPALIVED in changed or any(name.startswith("cluster_virtual_") for name in changed)
    if changes_virtual_ip and "plan_virtual_ip" in groups:
        yield constants.KEEPALIVED


def _of_settings(plan: build.Plan, host: str) -> Iterator[str]:
    settings = plan.settings
    for difference, places in settings.differences.items():
        if host not in places or difference.setting in _ONLY_IN_PATCHES:
            continue
        name = difference.setting
        if name.startswith("patch "):
            yield f"{patches.FOLDER}/{name.removeprefix('patch ')}"
        elif difference in settings.of_kubelets:
            yield constants.KUBELET_CONFIGURATION
            yield from [FLAGS_FILE] if name.startswith("kubelet --") else []
        elif name == "API server certificate":
            yield from pki.leaf("apiserver").paths
        for pod, section in SECTIONS.items():
            if name.startswith((pod, section, f"patch {pod}")):
                yield f"{constants.MANIFESTS}/{pod}.yaml"
    if host in settings.new_own_settings:
        yield f"{patches.FOLDER}/{patches.OF_NODE}"
    if host in settings.kubelet_defaults:
        yield f"{patches.FOLDER}/{patches.DEFAULTS}"
    if host in settings.members:
        yield constants.ETCD_MANIFEST


def _of_security(plan: build.Plan, host: str, state: Observation) -> Iterator[str]:
    profile, present = plan.profile, set(state.security.parts)
    if parts := profile.parts.get(host):
        if present != set(parts["during"]) or present != set(parts["after"]):
            yield security.RECORD
        gets_certificates = security.KUBELET_CERTIFICATES in set(parts["during"]) - present
        if gets_certificates and plan.steps[host].role == build.CONTROL_PLANE:
            yield from (security.APPROVER_UNIT, security.APPROVER_PROGRAM)
    if host in profile.rewriters or (host in profile.encryption_keys and not state.security.keyring.labels):
        yield constants.ENCRYPTION_FILE


def _of_other_steps(wanted: Wanted, groups: Collection[str], role: str) -> Iterator[str]:
    if "plan_files" in groups:
        yield from (file.path for file in wanted.profile.all_files())
    if "plan_etcd_endpoints" in groups:
        yield _API_SERVER
    if "plan_node_address" in groups:
        yield FLAGS_FILE
    if "plan_node_endpoint" in groups:  # the kubelet of a control plane can use its own API server
        yield constants.ADMIN_CONF if role == build.CONTROL_PLANE else constants.KUBELET_CONF

# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The steps that give people access: kubeconfigs on the controller, and the roles of users in the cluster.

The role ``cluster_verify`` carries them out, with the action ``kubeconfigs``.
"""

from __future__ import annotations

import os
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any

from ansible.module_utils.common.validation import check_type_path

from ansible_collections.kubeadm.ha.plugins.module_utils._common.files import read_text
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER, Problem
from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes import records, users
from ansible_collections.kubeadm.ha.plugins.module_utils._pki import expiry

from ..._frame import git_ignore, kubeconfig_files
from ..._frame.approval import CONTROLLER
from ..._frame.kubeconfig_files import Owner
from ..._frame.plan import Step
from ..._input import variables
from ..._input.inventory import Inventory
from ..._input.wanted import Wanted
from ..._state.observation import Observation


@dataclass
class Access:
    """What a run changes about access.

    Attributes:
        administrator: the step for the administrator's kubeconfig, which a new cluster gets early.
        others: the steps for all other files, and for the roles of users.
        refusals: the files that the run must not write.
        former_users: the entries that the run leaves out, because they have the name of a former user.
        new_bindings: the roles that users get.
        record: the ConfigMap with the users and their groups, if it changes.
    """

    administrator: list[Step] = field(default_factory=list)
    others: list[Step] = field(default_factory=list)
    refusals: list[Problem] = field(default_factory=list)
    former_users: dict[str, Problem] = field(default_factory=dict)
    new_bindings: list[users.Binding] = field(default_factory=list)
    record: dict[str, Any] = field(default_factory=dict)


def read(inventory: Inventory, wanted: Wanted, cluster: Observation) -> Access:
    """Compare the files on the controller, and the bindings that a control plane shows, with the inventory."""
    nodes = [host for group in ("control_plane", "workers") for host in inventory.in_order(group)]
    host = next((host for host in nodes if host in wanted.scope), None)
    if host is None:
        return Access()  # the run does not verify the cluster
    options = _options(inventory, host, wanted, cluster)
    former_users = _reused_names(options["users"], cluster.user_groups)
    options["users"] = [user for user in options["users"] if user["name"] not in former_users]
    administrator, *others = kubeconfig_files.owners(options)

    bound = map(users.Bound.from_dict, cluster.user_bindings)
    added, removed = users.decide(bound, users.wanted_bindings(options["users"]))
    access = Access(others=_binding_steps(added, removed), former_users=former_users, new_bindings=added)
    for owner in (administrator, *others):
        steps = access.administrator if owner is administrator else access.others
        name = _shown(owner.path, inventory)
        if kubeconfig_files.reason_to_renew(owner, f"https://{options['endpoint']}", cluster.ca or "", expiry.DAYS):
            steps.append(_file_step(f"write {name} with a new key for {_described(owner)}", owner.path))
            access.refusals += [kubeconfig_files.tracked(owner.path)] if git_ignore.is_tracked(owner.path) else []
        elif os.access(os.path.dirname(os.path.abspath(owner.path)), os.W_OK) and owner.ignore_in_git(check_mode=True):
            steps.append(Step(f"let Git ignore {name}", [CONTROLLER], is_routine=True))
    if options["oidc"]:
        path, present = f"{administrator.path}-oidc", kubeconfig_files.read(administrator.path)
        is_of_cluster = present and present.authority.public_key_hash == cluster.ca
        if read_text(path) != kubeconfig_files.for_oidc(
            options, present.config.ca if is_of_cluster and present else ""
        ):
            access.others.append(_file_step(f"write {_shown(path, inventory)} for OpenID Connect", path))
    record = _record(others, cluster.user_groups, removed)
    if record != cluster.user_groups:
        access.others += _record_steps(record, cluster.user_groups)
        access.record = records.described(users.RECORD, dict(record))
    return access


def _options(inventory: Inventory, host: str, wanted: Wanted, cluster: Observation) -> dict[str, Any]:
    """Return the options that the role gives to the action ``kubeconfigs``."""

    def value(of_role: str, of_cluster: str) -> Any:
        given = inventory.value(host, of_role)
        return inventory.value(host, of_cluster) if given is None else variables.as_role_reads(of_role, given)

    chosen_path = value("cluster_verify_kubeconfig", "cluster_kubeconfig_path")
    path = check_type_path(chosen_path or kubeconfig_files.default_path(inventory.given(host)))
    endpoint = inventory.value(host, "cluster_verify_endpoint") or wanted.endpoint
    if wanted.local_proxy:
        endpoint = wanted.external_endpoint or kubeconfig_files.one_control_plane(cluster.nodes, path)
    listed = value("cluster_verify_users", "cluster_users") or ()
    return {
        "path": path,
        "endpoint": endpoint,
        "cluster": value("cluster_verify_cluster_name", "cluster_name") or variables.DEFAULTS["cluster_name"],
        "user": users.ADMIN,
        "users": [{**user, "path": check_type_path(user.get("path") or "")} for user in listed],
        "oidc": inventory.value(host, "cluster_oidc"),
    }


def _reused_names(listed: Sequence[Mapping[str, Any]], recorded: users.Record) -> dict[str, Problem]:
    former = {name for name, groups in recorded.items() if groups is None}
    return {
        user["name"]: Problem(
            host=CLUSTER,
            subject=f"cluster_users, {user['name']}",
            found="the name of a former user",
            expected="a new name, because the former certificate cannot be revoked, and would get the new rights",
            action=f"Choose another name, such as {user['name']}-2. If that certificate has expired, or may have "
            "these rights, add `reuse_name: true` to the entry.",
            code="FormerUser",
        )
        for user in listed
        if user["name"] in former and not user.get("reuse_name")
    }


def _record(owners: Sequence[Owner], recorded: users.Record, removed: Sequence[users.Bound]) -> users.Record:
    """Return the record after the run. Only its bindings show a user whom an earlier release has added."""
    known = {*recorded, *(bound.binding.user for bound in removed if bound.binding)}
    present = {owner.name: sorted(set(owner.groups)) for owner in owners}
    return {**present, **dict.fromkeys(sorted(known - present.keys()))}


def _record_steps(wanted: users.Record, recorded: users.Record) -> list[Step]:
    """A certificate leaves no trace in the cluster. Only the record tells a new user from a missing kubeconfig."""
    descriptions = [
        f"record {name} as a former user" if groups is None else f"record the user {name}{_in_groups(groups)}"
        for name, groups in wanted.items()
        if (name, groups) not in recorded.items()
    ]
    return [Step(description, [CLUSTER]) for description in descriptions]


def _in_groups(groups: Sequence[str]) -> str:
    return f", in the groups {', '.join(groups)}" if groups else ""


def _binding_steps(added: Sequence[users.Binding], removed: Sequence[users.Bound]) -> list[Step]:
    descriptions = [f"give the user {binding.user} {_role(binding)}" for binding in added]
    for bound in removed:
        if bound.binding:
            descriptions.append(f"take from the user {bound.binding.user} {_role(bound.binding)}")
        else:
            descriptions.append(f"delete the binding {bound.name}, which others have changed")
    return [Step(description, [CLUSTER]) for description in descriptions]


def _role(binding: users.Binding) -> str:
    place = f"the namespace {binding.namespace}" if binding.namespace else "the whole cluster"
    return f"the role {binding.cluster_role} in {place}"


def _described(owner: Owner) -> str:
    if owner.name == users.ADMIN:
        return "the administrator"
    days = f", for {owner.days} days" if owner.days else ""
    return f"the user {owner.name}{_in_groups(owner.groups)}{days}"


def _file_step(description: str, path: str) -> Step:
    """Each job of a pipeline begins without these files, so a missing one says nothing about the cluster."""
    return Step(description, [CONTROLLER], is_routine=not os.path.exists(path), covered_by=CLUSTER)


def _shown(path: str, inventory: Inventory) -> str:
    """Leave out the inventory's folder, which can differ between a plan and its run."""
    return path.removeprefix(f"{inventory.folder}/") if inventory.folder else path

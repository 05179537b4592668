# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Which kubelets get another configuration, and whether ``kubelet-config`` changes. Pure.

A field of a kubelet comes from the first of these that sets it: the node's own variable, a patch of kubeadm, the
variable for all nodes, and the node's present file. The defaults of ``kubelet_defaults`` fill what is left open.
"""

from __future__ import annotations

import json
from collections.abc import Mapping
from dataclasses import dataclass
from functools import cached_property
from typing import Any

from ansible_collections.kubeadm.ha.plugins.module_utils._common import versions
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import Problem
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm.control_plane import NONE, Difference
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm.patches import KUBELET
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm.values import show

from .. import kubelet_defaults, kubelet_patches
from .decision import KUBELET_CONFIG, Decision
from .fields import brief, changes, combined, kubelet_changes, without
from .request import Request
from .yaml_text import Document, config_map, damage, dump, load

# kubeadm sets the first two itself on each node, whatever the configuration has (Default in its
# componentconfigs/kubelet.go, and instance-config.yaml or the flags of the kubelet). The third can have a password.
_NOT_APPLIED = ("rotateCertificates", "containerRuntimeEndpoint", "staticPodURLHeader")
_PREFIX = "kubelet "


@dataclass(frozen=True)
class _Shared:
    """The configuration of all kubelets, in ``kubelet-config``.

    Attributes:
        named: the fields that the inventory sets.
        before: what the cluster has.
        after: the same with the fields that the inventory sets and removes.
    """

    named: Document
    before: Document
    after: Document


def decide(decision: Decision, request: Request) -> None:
    """Add the changes of kubelets to the decision."""
    if not request.recorded:
        return
    variable = request.variables["cluster_kubelet_configuration"]
    named = {name: value for name, value in variable.items() if name not in _NOT_APPLIED}
    before = load(request.recorded.get("kubelet", ""))
    rest, removed = without(before, request.removed.kubelet, _PREFIX)
    shared = _Shared(named, before, combined(rest, named))
    if before:
        _decide_config_map(decision, request, shared, removed)
    for host in sorted(request.nodes):
        _decide_kubelet(decision, _Kubelet(request, shared, host))


def _decide_config_map(decision: Decision, request: Request, shared: _Shared, removed: list[Difference]) -> None:
    differences = [*changes(shared.before, shared.named, _PREFIX), *removed]
    if not differences:
        return
    if not removed and request.nodes and all(_has_named_fields(request, shared, host) for host in request.nodes):
        names = [name for name, value in shared.named.items() if changes(shared.before, {name: value})]
        decision.recorded[KUBELET_CONFIG] = names
    else:
        decision.add(KUBELET_CONFIG, differences)
    decision.objects.append(config_map(versions.kubelet_config_map(request.version), "kubelet", shared.after))


def _has_named_fields(request: Request, shared: _Shared, host: str) -> bool:
    text = request.nodes[host].kubelet.get("configuration", "")
    return not damage(text) and not changes(load(text), combined(shared.named, request.of_nodes.get(host, {})))


def _decide_kubelet(decision: Decision, kubelet: _Kubelet) -> None:
    host = kubelet.host
    if not kubelet.text or damage(kubelet.text):
        decision.refusals += [_unreadable(host, change) for change in kubelet.additions()]
        return
    if not kubelet.has_settings():
        return
    try:
        of_user = kubelet.wanted_by_user()
    except kubelet_patches.DoesNotApply as error:
        decision.refusals.append(_failing_patch(host, *error.args))
        return
    defaults = kubelet.defaults(of_user)
    wanted = combined(of_user, defaults or {})
    changed_fields = kubelet.changed_fields(wanted)
    differences = [*kubelet.changed_patches.values(), *changed_fields, *kubelet.changed_flags]

    # The records in the node's patches can be out of date, although the kubelet runs with the right values.
    own, recorded_own = kubelet.own, kubelet.recorded_own()
    if own != recorded_own:
        decision.new_own_settings.add(host)
    if own != recorded_own and not differences:
        if recorded_own.keys() <= own.keys():
            decision.recorded[host] = [name for name in own if recorded_own.get(name) != own[name]]
            decision.kubelets[host] = kubelet.text
        else:
            names = brief([*recorded_own]), brief([*own])
            differences.append(Difference("kubelet settings that upgrades keep", *names))
    if defaults is not None and defaults != kubelet.recorded_defaults:
        decision.kubelet_defaults[host] = defaults
        if not differences:
            differences.append(Difference("kubelet defaults", show(kubelet.recorded_defaults), show(defaults)))

    if kubelet.node.kubelet.get("restarts"):
        differences.append(Difference("kubelet", "started before its configuration changed", "a restart"))
    if differences:
        decision.add(host, differences)
        decision.of_kubelets.update(differences)
        decision.kubelets[host] = dump(wanted) if changed_fields else kubelet.text


class _Kubelet:
    """The kubelet of one node, with what the inventory wants of it.

    Attributes:
        text: its configuration file.
        own: the fields that the inventory sets only for this node.
        patches: the node's ``cluster_patches``.
        recorded_defaults: the defaults that it has; None for a node that gets no defaults.
        new_patches: the patches that it gets, or gets with another content, by name.
        changed_patches: the same, with those that it loses.
        changed_flags: the flags that it loses or gets.
    """

    def __init__(self, request: Request, shared: _Shared, host: str) -> None:
        self.request, self.shared, self.host, self.node = request, shared, host, request.nodes[host]
        self.text: str = self.node.kubelet.get("configuration", "")
        self.own = request.of_nodes.get(host, {})
        self.patches = request.patches.get(host, {})
        self.recorded_defaults = kubelet_defaults.recorded(self.node)
        self.new_patches = request.added.patches_of(host, self.node, KUBELET)
        self.changed_patches = request.removed.patches_of(host, KUBELET) | self.new_patches
        self.changed_flags = [
            *(Difference(f"kubelet --{name}", "set", NONE) for name in request.removed.kubelet_flags.get(host, ())),
            *request.added.differences.get(host, ()),
        ]

    def additions(self) -> list[Difference]:
        """Return the patches and flags that it gets."""
        return [*self.new_patches.values(), *self.request.added.differences.get(self.host, ())]

    def has_settings(self) -> bool:
        """Return whether the inventory or an earlier run sets anything. Otherwise, the kubelet stays as it is."""
        is_named = self.shared.named or self.own or self.request.removed.kubelet
        is_recorded = self.node.kubelet.get("patch") or self.recorded_defaults is not None
        return bool(is_named or is_recorded or self.changed_patches or self.changed_flags)

    def recorded_own(self) -> Document:
        """Return what the last run has recorded as ``own``, in a patch that upgrades apply."""
        return dict(json.loads(self.node.kubelet.get("patch") or "{}"))

    @cached_property
    def _patched(self) -> set[str]:
        """The fields that its patches set."""
        return kubelet_patches.fields(self.patches)

    @cached_property
    def _removed(self) -> list[str]:
        """The fields that the inventory takes back from all nodes, and that no patch sets here."""
        return [name for name in self.request.removed.kubelet if name.partition(".")[0] not in self._patched]

    @cached_property
    def _inherited(self) -> set[str]:
        """The fields that get their value anew from ``kubelet-config`` and the patches, whatever the file has."""
        before, after = self.shared.before, self.shared.after
        files = self.node.patch_files
        of_former_patches = {name for file in self.changed_patches for name in files.get(file, {}).get("sets", ())}
        of_new_patches = kubelet_patches.fields({name: self.patches[name] for name in self.new_patches})
        # A patch can set one entry of a mapping, and the inventory another one.
        changed_mappings = {
            name for name in self._patched if isinstance(after.get(name), Mapping) and after[name] != before.get(name)
        }
        of_patches = (of_former_patches | of_new_patches | changed_mappings).difference(_NOT_APPLIED)
        return of_patches.union(self.recorded_own())

    def wanted_by_user(self) -> Document:
        """Return its new configuration, without the defaults.

        Raises:
            DoesNotApply: one of its patches fails.
        """
        source = self.shared.after
        if self._inherited & self._patched:
            source = kubelet_patches.applied(source, self.patches)
        present = kubelet_defaults.without_recorded(load(self.text), self.node)
        wanted = {name: value for name, value in present.items() if name not in self._inherited}
        wanted |= {name: source[name] for name in sorted(self._inherited) if name in source}

        # No pod would start after a restart with a driver that somebody has changed only in this file.
        driver = self.node.kubelet.get("driver")
        if driver and driver == self.shared.after.get("cgroupDriver") and "cgroupDriver" not in self._patched:
            wanted["cgroupDriver"] = driver

        wanted, _removed = without(wanted, self._removed)
        of_all_nodes = {name: value for name, value in self.shared.named.items() if name not in self._patched}
        return combined(combined(wanted, of_all_nodes), self.own)

    def defaults(self, of_user: Mapping[str, Any]) -> Document | None:
        """Return the defaults that this configuration leaves open, or None for a node that gets no defaults."""
        if self.recorded_defaults is None:
            return None
        request, node = self.request, self.node
        of_patches = self._patched | kubelet_defaults.patched_fields(node, self.changed_patches)
        flags = kubelet_defaults.flags_of(node, request.removed.kubelet_flags.get(self.host, ()))
        flags |= dict(request.added.kubelet_flags.get(self.host, ()))
        own = kubelet_defaults.Own(of_user, {*self.shared.named, *self.own, *of_patches}, flags)
        defaults = kubelet_defaults.of_running_node(node, own, load(self.text))
        return kubelet_defaults.only_recorded(defaults, node) if request.repairs else defaults

    def changed_fields(self, wanted: Mapping[str, Any]) -> list[Difference]:
        """Return how its file differs from this configuration."""
        present = load(self.text)
        new_values = changes(present, wanted, _PREFIX)

        # Compared the other way round, a field that no longer has a source is one that the new configuration lacks.
        may_vanish = sorted(self._inherited.union(self.recorded_defaults or ()))
        vanished = [
            Difference(f"{_PREFIX}{change.setting}", change.wanted, NONE)
            for change in kubelet_changes(wanted, present, may_vanish)
            if change.found == NONE
        ]

        _rest, removed = without(kubelet_defaults.without_recorded(present, self.node), self._removed, _PREFIX)
        _rest, kept_as_own = without(self.own, self._removed, _PREFIX)
        settled = {change.setting for change in (*new_values, *vanished, *kept_as_own)}
        return [*new_values, *vanished, *(change for change in removed if change.setting not in settled)]


def _unreadable(host: str, change: Difference) -> Problem:
    found = "a configuration that is missing, is damaged, or has staticPodURLHeader"
    action = "Correct it, or make the change by hand. A header can have a password, so no run reads such a file."
    return Problem(host, change.setting, found, "one that the run can read", action, "FixedSetting")


def _failing_patch(host: str, name: str, path: str) -> Problem:
    found, action = f"an operation on {path} that fails", "Correct it. kubeadm would fail with it, too."
    return Problem(
        host, f"cluster_patches[{name}]", found, f"one that fits {KUBELET_CONFIG}", action, "InvalidVariable"
    )

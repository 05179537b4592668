# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Which settings the runs have made, so that they leave the cluster when they leave the inventory. Pure.

A *fragment* is one setting in the form of the variables, such as ``{"cluster_kubelet_configuration": {"maxPods": 9}}``.
The record has the fragments that runs have set, by the name of the setting.
"""

from __future__ import annotations

from collections.abc import Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any

from ansible_collections.kubeadm.ha.plugins.module_utils._common.constants import OWN_VOLUME
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER, Problem
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm import orderly_stop
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm.control_plane import SECTIONS
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm.values import arguments, find
from ansible_collections.kubeadm.ha.plugins.module_utils._security.files import is_below
from ansible_collections.kubeadm.ha.plugins.module_utils._takeover.secrecy import has_secret

from ..._input import setting_names
from ..._input.wanted import APPLIED
from . import additions, former_patches, metrics, settings

Variables = Mapping[str, Any]
Record = dict[str, list[Variables]]

_CLUSTER, _KUBELET, _KUBE_PROXY = APPLIED


@dataclass
class Decision:
    """What a run takes back, and what it records.

    Attributes:
        removed: the names of the settings that leave the cluster.
        foreign: the names of those that stay, although the inventory lacks them.
        during: the record before the first change. An interrupted run can leave hosts with any of its values.
        after: the record after the last change.
    """

    removed: set[str] = field(default_factory=set)
    foreign: list[str] = field(default_factory=list)
    during: Record = field(default_factory=dict)
    after: Record = field(default_factory=dict)
    patches: former_patches.Decision = field(default_factory=former_patches.Decision)
    kubelet_flags: former_patches.Decision = field(default_factory=former_patches.Decision)
    added: additions.Additions = field(default_factory=additions.Additions)
    errors: list[Problem] = field(default_factory=list)

    def with_removed(self, others: settings.Removed) -> settings.Removed:
        def names(prefix: str) -> set[str]:
            return {name.removeprefix(prefix) for name in self.removed if name.startswith(prefix)}

        return settings.Removed(
            flags={pod: {*others.flags.get(pod, ()), *names(f"{pod} --")} for pod in settings.PLACES},
            volumes={pod: {*others.volumes.get(pod, ()), *names(f"{pod} volume ")} for pod in SECTIONS},
            kubelet={*others.kubelet, *names("kubelet ")},
            kube_proxy=names("kube-proxy "),
            patches=self.patches.removed,
            kubelet_flags=self.kubelet_flags.removed,
        )


def decide(
    given: Variables,
    effective: Variables,
    cluster: Mapping[str, Any],
    unwanted: Collection[str],
    *,
    is_complete: bool,
    kubelets: Collection[str] = (),
    exposes_metrics: bool = False,
) -> Decision:
    """Compare the inventory with the ConfigMaps and the record.

    Args:
        given: the variables ``APPLIED`` as the user has written them.
        effective: the same with what other variables add.
        cluster: see ``cluster_facts.cluster_settings``. It is empty for a new cluster.
        unwanted: ``cluster_removed_settings``.
        is_complete: the run has all nodes, so that none keeps an older value.
        kubelets: the configurations that the nodes have.
        exposes_metrics: ``cluster_expose_metrics`` is true, so that its settings count as those of the user.
    """
    record = _readable(cluster.get("record", {}))
    present = of_cluster(cluster)
    named = fragments(effective)
    decision = Decision(removed={*unwanted}, during=dict(record), errors=list(_contradictions(unwanted, named)))

    of_user = fragments(given)
    if exposes_metrics:
        of_user |= {name: fragment for name, fragment in named.items() if name in metrics.LOOPBACK_VALUES}

    for name, fragment in of_user.items():
        if _can_be_secret(name, fragment):
            continue  # an exported inventory lacks it, and must not remove it
        if name in record or _is_change(present.get(name, {}), fragment, kubelets):
            earlier = [value for value in record.get(name, ()) if value != fragment]
            decision.during[name], decision.after[name] = [*earlier, fragment], [fragment]

    for name in record.keys() - named.keys():
        if name in present and all(settings.changes(present[name], value) for value in record[name]):
            continue  # somebody else has changed it since
        if setting_names.is_removable(name):
            decision.removed.add(name)
        else:
            decision.after[name] = record[name]

    decision.removed -= _volumes_in_use({**present, **named}, decision.removed)
    others = present.keys() - named.keys() - decision.removed
    decision.foreign = sorted(
        name for name in others if name in decision.after or _is_worth_naming(name, present[name])
    )
    if not is_complete:
        decision.after = decision.during
    return decision


def of_cluster(cluster: Mapping[str, Any]) -> dict[str, Variables]:
    texts = (cluster.get(key, "") for key in ("cluster", "kubelet", "kube_proxy"))
    return fragments({name: settings.load(text) for name, text in zip(APPLIED, texts) if not settings.damage(text)})


def fragments(variables: Variables) -> dict[str, Variables]:
    """Return each setting by its name."""
    found = {}
    for pod, place in settings.PLACES.items():
        path, section = [_CLUSTER, *place.split(".")], find(variables, f"{_CLUSTER}.{place}") or {}
        flags = arguments(section.get("extraArgs"))
        for flag in dict(flags):
            repeated = [{"name": name, "value": value} for name, value in flags if name == flag]
            found[f"{pod} --{flag}"] = _nested([*path, "extraArgs"], repeated)
        for volume in section.get("extraVolumes") or ():
            found[f"{pod} volume {volume['name']}"] = _nested([*path, "extraVolumes"], [volume])
    for program, variable in (("kubelet", _KUBELET), ("kube-proxy", _KUBE_PROXY)):
        for keys, value in _fields(variables.get(variable) or {}):
            found[f"{program} {'.'.join(keys)}"] = _nested([variable, *keys], value)
    return found


def _fields(document: Variables) -> Iterator[tuple[list[str], Any]]:
    for key, value in document.items():
        if isinstance(value, Mapping):
            yield from (([key, *keys], inner) for keys, inner in _fields(value))
        elif value is not None:
            yield [key], value


def _nested(path: Sequence[str], value: Any) -> Variables:
    return {path[0]: _nested(path[1:], value) if path[1:] else value}


def _value(fragment: Variables) -> Any:
    return next(_fields(fragment))[1]


def _readable(record: Mapping[str, Any]) -> Record:
    lists = {name: values for name, values in record.items() if isinstance(values, list)}
    return {name: values for name, values in lists.items() if all(isinstance(value, Mapping) for value in values)}


def _can_be_secret(name: str, fragment: Variables) -> bool:
    if " --" in name:
        return any(has_secret(f"{flag}={value}") for flag, value in arguments(_value(fragment)))
    return name.startswith("kubelet staticPodURL")


def _is_change(present: Variables, wanted: Variables, kubelets: Collection[str]) -> bool:
    """kubespray configures the kubelets without kubeadm's ConfigMap."""
    if _KUBELET in wanted and kubelets:
        readable = [settings.load(text) for text in kubelets if not settings.damage(text)]
        if not any(settings.changes(found, wanted[_KUBELET]) for found in readable):
            return False
    return bool(settings.changes(present, wanted))


def _volumes_in_use(found: Mapping[str, Variables], removed: Collection[str]) -> set[str]:
    """Return those that have a file of a flag that stays."""
    used = set()
    for name in (name for name in removed if " volume " in name and name in found):
        pod, folder = name.split()[0], _value(found[name])[0]["mountPath"]
        staying = [_value(found[other]) for other in found if other.startswith(f"{pod} ") and other not in removed]
        entries = [entry for listed in staying for entry in listed]
        other_folders = [entry["mountPath"] for entry in entries if "mountPath" in entry]
        paths = [entry["value"] for entry in entries if "value" in entry]
        if any(is_below(path, [folder]) and not is_below(path, other_folders) for path in paths):
            used.add(name)
    return used


def _is_worth_naming(name: str, fragment: Variables) -> bool:
    """kubeadm writes an empty value for many fields that nobody has set."""
    values = [value for _flag, value in arguments(_value(fragment))] if " --" in name else [_value(fragment)]
    if all(value in metrics.LOOPBACK_VALUES.get(name, ()) for value in values):
        return False  # cluster_expose_metrics: false writes kubeadm's own value
    if values == [orderly_stop.FLAGS.get(name.removeprefix("kube-apiserver --"))]:
        return False  # the collection's own
    has_zeros = name.startswith(("kube-proxy ", "kubelet logging.")) and "featureGates." not in name
    is_empty = _value(fragment) in ("", "0s", []) or (has_zeros and not _value(fragment))
    return not is_empty and not setting_names.is_of_kubeadm(name) and f" volume {OWN_VOLUME}" not in name


def _contradictions(unwanted: Collection[str], named: Collection[str]) -> Iterator[Problem]:
    for name in unwanted:
        if any(f"{other}.".startswith(f"{name}.") for other in named):
            found, action = f"{name}, which the inventory also sets", "Remove it from one of the two places."
            yield Problem(CLUSTER, setting_names.VARIABLE, found, "only one of them", action, "ConflictingVariables")

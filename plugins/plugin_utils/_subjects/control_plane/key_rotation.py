# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The stages of encryption at rest. They follow from the control planes' files and from etcd. Pure.

A run chooses one key as its target. All API servers learn to read it, and then all write with it. Every Secret is
written again. The other keys are dropped when etcd has no value for them. "No encryption" is a key like any other.
"""

from __future__ import annotations

from collections.abc import Collection, Iterator, Mapping
from dataclasses import dataclass, field

from ansible_collections.kubeadm.ha.plugins.module_utils._common.constants import ENCRYPTION_FILE
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER, Problem, by_value, some
from ansible_collections.kubeadm.ha.plugins.module_utils._security import keys
from ansible_collections.kubeadm.ha.plugins.module_utils._security.encryption import Keyring
from ansible_collections.kubeadm.ha.plugins.module_utils._security.keys import IDENTITY

SHOW, REWRITE, ROTATE, DISABLE, SHARE = ACTIONS = ("show", "rewrite", "rotate", "disable", "share")
NONE = "none"
CREATE, READ, WRITE, DROP = "create", "read", "write", "drop"
_STAGES = {
    CREATE: "create the key",
    SHARE: "copy the keys to all control planes",
    READ: "wait until every API server can read with them",
    WRITE: "let every API server write with it",
    REWRITE: "write the Secrets again",
    DROP: "drop the other keys, if etcd has no value for them",
}


@dataclass
class Rotation:
    """The plan.

    Attributes:
        target: the label of the key that all Secrets get; empty for a configuration of the user.
        stages: those that are left, in their order.
        needed: the keys that every API server has to read. A host without keys writes with the first one.
        known: all keys that hosts have during this run. Any other one is of another run.
        refusals: errors.
    """

    target: str = ""
    stages: list[str] = field(default_factory=list)
    needed: list[str] = field(default_factory=list)
    known: list[str] = field(default_factory=list)
    refusals: list[Problem] = field(default_factory=list)


def decide(
    action: str, provider: str, rings: Mapping[str, Keyring], used: Collection[str], absent: Collection[str], salt: str
) -> Rotation:
    """Plan one of ``ACTIONS``.

    Args:
        action: ``SHARE`` stops after the first stage, and needs neither all control planes nor the flag on them.
        provider: the value of ``cluster_encryption``.
        rings: by control plane of this run.
        used: the keys of the Secrets in etcd.
        absent: the cluster's other control planes.
        salt: eight hexadecimal digits for the name of a new key.
    """
    if any(ring.configuration and not ring.in_use for ring in rings.values()):
        return _of_the_user(action)
    writers = {ring.writer for ring in rings.values() if ring.writer}
    labels = {label for ring in rings.values() for label in ring.labels}
    kept = labels.union(*(ring.retired for ring in rings.values()))
    is_settled = len(labels) == 1 and _has_only(next(iter(labels)), rings, used)
    fitting = [label for label in labels if label.partition(":")[0] == provider]
    creates = (
        provider != NONE and not absent and action != DISABLE and (not fitting or (action == ROTATE and is_settled))
    )
    if creates:
        target = f"{provider}:key{max(map(keys.serial, kept), default=0) + 1}-{salt}"
    elif action == DISABLE:
        target = IDENTITY
    else:  # only DISABLE turns encryption off
        target = max(fitting or writers or {IDENTITY}, key=lambda label: (keys.serial(label), label))
    # Identity comes first, because hosts that lack keys cannot read anything else.
    needed = [*dict.fromkeys([*sorted(writers, key=keys.serial), target, *sorted(used)])]
    made = Rotation(target, needed=needed, known=sorted(labels | {*needed}))
    if not _has_only(target, rings, used):
        lacks = any({*needed} - {*ring.labels} for ring in rings.values())
        others = [] if action == SHARE else [WRITE, REWRITE, DROP]
        made.stages = [*([CREATE] if creates else []), *([SHARE] if lacks else []), READ, *others]
    made.refusals = [*problems(rings), *_obstacles(action, provider, rings, absent)]
    if unknown := {*used} - kept - {IDENTITY}:
        made.refusals.append(keys.lost(CLUSTER, unknown))
    return made


def _has_only(label: str, rings: Mapping[str, Keyring], used: Collection[str]) -> bool:
    return {*used} <= {label} and all(ring.labels == [label] and ring.confirmed for ring in rings.values())


def is_finished(provider: str, rings: Mapping[str, Keyring]) -> bool:
    """Whether site.yml has nothing to do, as far as the files show."""
    return not decide(REWRITE, provider, rings, (), (), "0" * 8).stages


def problems(rings: Mapping[str, Keyring]) -> Iterator[Problem]:
    """Files with which no run can continue. With new keys, API servers would forget the last copy of the old ones."""
    yield from (keys.changed_by_hand(host, ring.damaged) for host, ring in rings.items() if ring.damaged)
    if any(ring.in_use for ring in rings.values()) and not any(ring.labels or ring.damaged for ring in rings.values()):
        yield keys.lost(CLUSTER, ())
    for label in sorted({label for ring in rings.values() for label in ring.digests}):
        values = by_value({host: ring.digests[label] for host, ring in rings.items() if label in ring.digests})
        if len(values) > 1:
            found = ", ".join(f"one value on {some(hosts)}" for hosts in values.values())
            action = (
                "Only the changed host can read the Secrets that it has written. Save these through its API server, "
                f"copy {ENCRYPTION_FILE} from another control plane, and create them again."
            )
            yield Problem(CLUSTER, f"encryption key {label}", found, "the same on all", action, "EncryptionKeyLost")


def _of_the_user(action: str) -> Rotation:
    if action not in (ROTATE, DISABLE):
        return Rotation(stages=[REWRITE] if action == REWRITE else [])
    found, expected = "a configuration of your own", "the keys of cluster_encryption"
    advice = "Change your file, and then run this playbook with encryption_action=rewrite."
    return Rotation(refusals=[Problem(CLUSTER, "encryption at rest", found, expected, advice, "OwnEncryption")])


def _obstacles(action: str, provider: str, rings: Mapping[str, Keyring], absent: Collection[str]) -> Iterator[Problem]:
    if action in (SHOW, SHARE):
        return
    if absent:
        advice = "They could not read new Secrets. Start them and run without --limit, or remove them with recover.yml."
        found = f"{some(sorted(absent))} without an answer, or outside of this run"
        yield Problem(CLUSTER, "control planes", found, "all of them", advice, "ControlPlaneLeftOut")
    if (action == DISABLE and provider != NONE) or (action == ROTATE and provider == NONE):
        expected = NONE if action == DISABLE else " or ".join(keys.PROVIDERS)
        advice = f"To {action} it, set this in the inventory" + (" and run site.yml." if action == ROTATE else ".")
        yield Problem(CLUSTER, "cluster_encryption", provider, expected, advice, "ConflictingVariables")
    elif without := sorted(host for host, ring in rings.items() if not ring.in_use):
        found = f"no encryption at rest on {some(without)}"
        yield Problem(CLUSTER, "API servers", found, "it on all", "Run site.yml first.", "EncryptionIncomplete")


def text(made: Rotation, rings: Mapping[str, Keyring], used: Mapping[str, int] | None, absent: Collection[str]) -> str:
    """The state, and the stages that are left."""
    lines = ["Encryption at rest"]
    lines += [f"  {host}: {_state(ring)}" for host, ring in sorted(rings.items())]
    lines += [f"  {host}: unknown" for host in sorted(absent)]
    counts = [f"{count} with {_name(label)}" for label, count in sorted((used or {}).items())]
    lines.append(f"  Secrets in etcd: {'unknown' if used is None else ', '.join(counts) or 'none'}")
    if made.stages and not made.refusals:
        lines.append(f"Steps to {_name(made.target)}:" if made.target else "Steps:")
        lines += [f"  {number}. {_STAGES[stage]}" for number, stage in enumerate(made.stages, 1)]
    return "\n".join(lines)


def advice(provider: str, rings: Mapping[str, Keyring]) -> list[str]:
    """What to do about a state that is not that of the inventory."""
    if not any(ring.in_use for ring in rings.values()):
        is_due = provider != NONE and not any(ring.configuration for ring in rings.values())
        return ["To turn it on, run site.yml."] if is_due else []
    if provider == NONE and {ring.writer for ring in rings.values()} != {IDENTITY}:
        return ["The inventory has no encryption. To decrypt the Secrets, run with encryption_action=disable."]
    return [] if is_finished(provider, rings) else ["To finish this change, run with encryption_action=rewrite."]


def _name(label: str) -> str:
    return "no encryption" if label == IDENTITY else f"the key {label}"


def _state(ring: Keyring) -> str:
    if not ring.in_use:
        return f"your own configuration {ring.configuration}" if ring.configuration else "not configured"
    if not ring.labels:
        return "its file is missing or damaged"
    others = f", and also reads with {' and '.join(map(_name, ring.labels[1:]))}" if ring.labels[1:] else ""
    return f"writes with {_name(ring.labels[0])}{others}{'' if ring.confirmed else ' (not loaded yet)'}"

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
STAGES = {
    CREATE: "create the key",
    SHARE: "copy the keys to all control planes",
    READ: "wait until every API server can read with them",
    WRITE: "let every API server write with it",
    REWRITE: "write the Secrets again",
    DROP: "drop the other keys, if etcd has no value for them",
}


@dataclass
class Rotation:
    """The plan for a change of the encryption keys.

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
    action: str,
    provider: str,
    keyrings: Mapping[str, Keyring],
    used: Collection[str],
    absent: Collection[str],
    salt: str,
) -> Rotation:
    """Plan one of ``ACTIONS``.

    Args:
        action: ``SHARE`` stops after the first stage, and needs neither all control planes nor the flag on them.
        provider: the value of ``cluster_encryption``.
        keyrings: the keys of each control plane of this run.
        used: the keys of the Secrets in etcd.
        absent: the cluster's other control planes.
        salt: eight hexadecimal digits for the name of a new key.
    """
    if any(keyring.configuration and not keyring.in_use for keyring in keyrings.values()):
        return _plan_for_user_configuration(action)
    writers = {keyring.writer for keyring in keyrings.values() if keyring.writer}
    labels = {label for keyring in keyrings.values() for label in keyring.labels}
    stored_keys = labels.union(*(keyring.retired for keyring in keyrings.values()))
    is_settled = len(labels) == 1 and _has_only(next(iter(labels)), keyrings, used)
    provider_keys = [label for label in labels if label.partition(":")[0] == provider]
    may_create = provider != NONE and not absent and action != DISABLE
    # An interrupted rotation is finished with the key that it has created.
    needs_key = not provider_keys or (action == ROTATE and is_settled)
    creates_key = may_create and needs_key
    if creates_key:
        target = f"{provider}:key{max(map(keys.serial, stored_keys), default=0) + 1}-{salt}"
    elif action == DISABLE:
        target = IDENTITY
    else:  # only DISABLE turns encryption off
        target = max(provider_keys or writers or {IDENTITY}, key=lambda label: (keys.serial(label), label))
    # Identity comes first, because hosts that lack keys cannot read anything else.
    needed = [*dict.fromkeys([*sorted(writers, key=keys.serial), target, *sorted(used)])]
    rotation = Rotation(target, needed=needed, known=sorted(labels | {*needed}))
    if not _has_only(target, keyrings, used):
        if creates_key:
            rotation.stages.append(CREATE)
        if any({*needed} - {*keyring.labels} for keyring in keyrings.values()):
            rotation.stages.append(SHARE)
        rotation.stages.append(READ)
        if action != SHARE:
            rotation.stages += [WRITE, REWRITE, DROP]
    rotation.refusals = [*problems(keyrings), *_obstacles(action, provider, keyrings, absent)]
    if unknown := {*used} - stored_keys - {IDENTITY}:
        rotation.refusals.append(keys.lost(CLUSTER, unknown))
    return rotation


def _has_only(label: str, keyrings: Mapping[str, Keyring], used: Collection[str]) -> bool:
    return {*used} <= {label} and all(keyring.labels == [label] and keyring.confirmed for keyring in keyrings.values())


def is_finished(provider: str, keyrings: Mapping[str, Keyring]) -> bool:
    """Return whether site.yml has nothing to do, as far as the files show."""
    return not decide(REWRITE, provider, keyrings, (), (), "0" * 8).stages


def problems(keyrings: Mapping[str, Keyring]) -> Iterator[Problem]:
    """Find the key files with which no run can continue.

    With new keys, API servers would forget the last copy of the old ones.
    """
    yield from (keys.changed_by_hand(host, keyring.damaged) for host, keyring in keyrings.items() if keyring.damaged)
    if any(keyring.in_use for keyring in keyrings.values()) and not any(
        keyring.labels or keyring.damaged for keyring in keyrings.values()
    ):
        yield keys.lost(CLUSTER, ())
    for label in sorted({label for keyring in keyrings.values() for label in keyring.digests}):
        values = by_value(
            {host: keyring.digests[label] for host, keyring in keyrings.items() if label in keyring.digests}
        )
        if len(values) > 1:
            found = ", ".join(f"one value on {some(hosts)}" for hosts in values.values())
            action = (
                "Only the changed host can read the Secrets that it has written. Save these through its API server, "
                f"copy {ENCRYPTION_FILE} from another control plane, and create them again."
            )
            yield Problem(CLUSTER, f"encryption key {label}", found, "the same on all", action, "EncryptionKeyLost")


def _plan_for_user_configuration(action: str) -> Rotation:
    if action not in (ROTATE, DISABLE):
        return Rotation(stages=[REWRITE] if action == REWRITE else [])
    found, expected = "a configuration of your own", "the keys of cluster_encryption"
    remedy = "Change your file, and then run this playbook with encryption_action=rewrite."
    return Rotation(refusals=[Problem(CLUSTER, "encryption at rest", found, expected, remedy, "OwnEncryption")])


def _obstacles(
    action: str, provider: str, keyrings: Mapping[str, Keyring], absent: Collection[str]
) -> Iterator[Problem]:
    if action in (SHOW, SHARE):
        return
    if absent:
        remedy = "They could not read new Secrets. Start them and run without --limit, or remove them with recover.yml."
        found = f"{some(sorted(absent))} without an answer, or outside of this run"
        yield Problem(CLUSTER, "control planes", found, "all of them", remedy, "ControlPlaneLeftOut")
    if (action == DISABLE and provider != NONE) or (action == ROTATE and provider == NONE):
        expected = NONE if action == DISABLE else " or ".join(keys.PROVIDERS)
        remedy = f"To {action} it, set this in the inventory" + (" and run site.yml." if action == ROTATE else ".")
        yield Problem(CLUSTER, "cluster_encryption", provider, expected, remedy, "ConflictingVariables")
    elif unencrypted := sorted(host for host, keyring in keyrings.items() if not keyring.in_use):
        found = f"no encryption at rest on {some(unencrypted)}"
        yield Problem(
            CLUSTER, "API servers", found, "encryption on all of them", "Run site.yml first.", "EncryptionIncomplete"
        )


def text(
    rotation: Rotation, keyrings: Mapping[str, Keyring], used: Mapping[str, int] | None, absent: Collection[str]
) -> str:
    """Return the printed plan: the state of each control plane, and the stages that are left."""
    lines = ["Encryption at rest"]
    lines += [f"  {host}: {_state(keyring)}" for host, keyring in sorted(keyrings.items())]
    lines += [f"  {host}: unknown" for host in sorted(absent)]
    counts = [f"{count} with {_name(label)}" for label, count in sorted((used or {}).items())]
    lines.append(f"  Secrets in etcd: {'unknown' if used is None else ', '.join(counts) or 'none'}")
    if rotation.stages and not rotation.refusals:
        lines += [f"The run ends with {_name(rotation.target)}."] if rotation.target else []
    return "\n".join(lines)


def advice(provider: str, keyrings: Mapping[str, Keyring]) -> list[str]:
    """Return what to do about a state that is not that of the inventory."""
    if not any(keyring.in_use for keyring in keyrings.values()):
        is_due = provider != NONE and not any(keyring.configuration for keyring in keyrings.values())
        return ["To turn it on, run site.yml."] if is_due else []
    if provider == NONE and {keyring.writer for keyring in keyrings.values()} != {IDENTITY}:
        return ["The inventory has no encryption. To decrypt the Secrets, run with encryption_action=disable."]
    return [] if is_finished(provider, keyrings) else ["To finish this change, run with encryption_action=rewrite."]


def _name(label: str) -> str:
    return "no encryption" if label == IDENTITY else f"the key {label}"


def _state(keyring: Keyring) -> str:
    if not keyring.in_use:
        return f"your own configuration {keyring.configuration}" if keyring.configuration else "not configured"
    if not keyring.labels:
        return "its file is missing or damaged"
    write_key, *read_keys = keyring.labels
    description = f"writes with {_name(write_key)}"
    if read_keys:
        description += f", and also reads with {' and '.join(map(_name, read_keys))}"
    if not keyring.confirmed:
        description += " (not loaded yet)"
    return description

# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The plan of encryption.yml: the state of encryption at rest, and its next stages. Pure.

``key_rotation`` finds the stages. site.yml and upgrade.yml use this plan too, when they turn encryption on.
"""

from __future__ import annotations

from collections.abc import Collection, Mapping
from typing import Any

from ansible_collections.kubeadm.ha.plugins.module_utils._common.constants import ENCRYPTION_FILE
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER, Problem, report
from ansible_collections.kubeadm.ha.plugins.module_utils._rehearsal.writes import Writes
from ansible_collections.kubeadm.ha.plugins.module_utils._security.encryption import Keyring
from ansible_collections.kubeadm.ha.plugins.module_utils._security.keys import IDENTITY, RETIRED

from ..._frame.plan import Plan, Step
from ..._input.profile_parts import ENCRYPTION, Profile
from ..._state import conflicts, in_force
from ..._subjects.control_plane import key_rotation, settings
from ..._subjects.control_plane.key_rotation import SHARE, SHOW, Rotation
from ..site.effective import with_encryption
from .request import Request

_Answers = Mapping[str, Mapping[str, Any]]
"""The results of ``encryption_keys``, by control plane that has answered."""


def plan(request: Request) -> Plan:
    answers = {host: result for host, result in request.results.items() if "state" in result}
    keyrings = {host: Keyring(**answer["state"]) for host, answer in answers.items()}
    absent = _absent_control_planes(request.results.keys(), answers)
    secrets_by_key = next((answer["secrets"] for answer in answers.values() if answer["secrets"] is not None), None)
    provider = request.provider or _provider(request.profile, keyrings)

    rotation = key_rotation.decide(request.action, provider, keyrings, secrets_by_key or (), absent, request.salt)
    needs_etcd = request.action not in (SHOW, SHARE)
    if not answers or (needs_etcd and secrets_by_key is None):
        advice = "Start the control planes and etcd. recover.yml can help."
        rotation.refusals.append(Problem(CLUSTER, "etcd", "no answer", "its Secrets", advice, "EtcdUnreachable"))
    if request.action == SHOW:
        rotation.stages = []

    text = key_rotation.text(rotation, keyrings, secrets_by_key, absent)
    values = _values(rotation, answers, secrets_by_key) | _settings(request.recorded)
    if request.action == SHOW and answers:
        # It changes nothing, so errors do not stop it.
        lines = [text, *report(rotation.refusals), *key_rotation.advice(provider, keyrings)]
        silent = map(conflicts.silent, request.results.keys() - answers.keys())
        return Plan(text="\n".join(lines), values=values, left=[*rotation.refusals, *silent])

    key = rotation.target.partition("-")[0]  # the rest of a new key's name is random, and would change the digest
    steps = [Step(key_rotation.STAGES[stage], sorted(answers), covered_by=f"key {key}") for stage in rotation.stages]
    if rotation.stages:
        steps += [Step("", [host], writes=_files(request.action, rotation, keys)) for host, keys in keyrings.items()]
    return Plan(steps=steps, text=text, refusals=rotation.refusals, values=values)


def _files(action: str, rotation: Rotation, keyring: Keyring) -> Writes:
    """Return what the stages write on a control plane with these keys."""
    present = set(keyring.labels)
    if action == SHARE:
        return Writes(replaced=[ENCRYPTION_FILE] if set(rotation.needed) - present else [])
    if present - {rotation.target, IDENTITY}:
        return Writes(replaced=[ENCRYPTION_FILE, RETIRED])
    return Writes(replaced=[] if present == {rotation.target} else [ENCRYPTION_FILE])


def _provider(profile: Profile, keyrings: Mapping[str, Keyring]) -> str:
    """Return the provider of the inventory, or that of the present keys if the inventory leaves it open."""
    present = in_force.provider_of(label for keyring in keyrings.values() for label in keyring.labels)
    return profile.keeping({ENCRYPTION: present}).on.get(ENCRYPTION) or key_rotation.NONE


def _absent_control_planes(hosts: Collection[str], answers: _Answers) -> set[str]:
    """Return the control planes that the cluster knows but that have not answered, or else the silent hosts."""
    known_nodes = {name for answer in answers.values() for name in answer["others"] or ()}
    answering_nodes = {answer["node"] for answer in answers.values()}
    return (known_nodes - answering_nodes) or (set(hosts) - answers.keys())


def _values(rotation: Rotation, answers: _Answers, secrets_by_key: Mapping[str, int] | None) -> dict[str, Any]:
    """Return the stages with their options for ``encryption_keys``, and the number of Secrets with each key."""
    nodes = sorted(answer["node"] for answer in answers.values())
    options = {"target": rotation.target, "needed": rotation.needed, "known": rotation.known, "nodes": nodes}
    return {"stages": rotation.stages, "options": options, "secrets": secrets_by_key}


def _settings(recorded: str | None) -> dict[str, Any]:
    """Return the ClusterConfiguration with which API servers read the keys, as a mapping and as text."""
    if not recorded:
        return {}
    cluster = with_encryption(recorded)
    return {"cluster": cluster, "recorded": settings.dump(cluster)}

# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Whether an upgrade encrypts the Secrets of a cluster that stores them as plain text. Pure."""

from __future__ import annotations

from collections.abc import Iterator

from ansible_collections.kubeadm.ha.plugins.module_utils._common import constants
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import Problem, some
from ansible_collections.kubeadm.ha.plugins.module_utils._security import keys

from ...._frame import rolling
from ...._health import capacity, drift
from ...._health import checks as health
from ...._health.finding import State
from ...._input import backup
from ...._input.profile_parts import ENCRYPTION, VARIABLES
from ...._state import in_force
from ...._subjects.control_plane import key_rotation
from ...site.effective import Effective
from . import plan

_VARIABLE, _OFF, _HARDENED, _FIRST_MINOR = VARIABLES[ENCRYPTION]


def offer(state: State, made: rolling.Rolling) -> plan.Protection | None:
    wanted, effective = state.wanted, Effective(state.wanted, state.seen)
    is_left_open = ENCRYPTION in wanted.profile.unset
    provider = wanted.profile.on.get(ENCRYPTION, in_force.DEFAULT_PROVIDER if is_left_open else "")
    keyrings = [observation.security.keyring for observation in effective.control_planes.values()]
    is_encrypted = all(keyring.in_use and keys.IDENTITY not in keyring.labels for keyring in keyrings)
    if not provider or is_encrypted or effective.has_own_encryption:
        return None
    return plan.Protection(
        name="encryption",
        title="the encryption of Secrets in etcd",
        action=f"restart each API server with a key for {provider}, and write all Secrets again",
        hosts=sorted(effective.control_planes),
        options={"provider": provider},
        obstacle=next(_obstacles(state, made, effective), ""),
        choice=None if ENCRYPTION in wanted.profile.on else _choice(state),
    )


def _obstacles(state: State, made: rolling.Rolling, effective: Effective) -> Iterator[str]:
    control_planes = effective.control_planes
    keyrings = {host: observation.security.keyring for host, observation in control_planes.items()}
    if not in_force.supports_encryption(state.wanted):
        yield f"it needs Kubernetes 1.{_FIRST_MINOR} or later"
    if in_force.names_own_encryption(state.wanted):
        yield "the inventory has a configuration of your own, which site.yml applies"
    if absent := effective.absent(only_control_planes=True):
        yield f"it needs all control planes, and this run lacks {some(absent)}"
    for host, observation in control_planes.items():
        if observation.security.missing_library:
            yield f"{host} cannot install python3-cryptography: {observation.security.missing_library}"
    problems = [
        *rolling.missing_control_planes(made, state, awaited=made.cordoned),
        *rolling.unhealthy_members(state),
        *health.problems(state, [capacity.etcd_space], state.answered),
        *key_rotation.problems(keyrings),
    ]
    # After an interruption, the manifests that already have the flag look like changes by hand.
    unchanged = [host for host, keyring in keyrings.items() if not keyring.in_use]
    problems += health.problems(state, [drift.changed_by_hand], unchanged)
    yield from (f"of {problem.host}: {problem.subject}: {problem.found} [{problem.code}]" for problem in problems)


def _choice(state: State) -> Problem | None:
    """Ask first if the user backs up etcd in a way that would not store the new key."""
    jobs = sorted({job for observation in state.answered.values() for job in observation.security.user_backups})
    if jobs:
        backups = f"backups of etcd by {some(jobs)}"
    elif state.wanted.foreign_etcd:
        backups = "an etcd outside of the inventory, with backups of its own"
    elif state.wanted.details.backup == backup.NONE:
        backups = "cluster_backup: none, so any backups of etcd are your own"
    else:
        return None
    action = (
        f"Set it to {in_force.DEFAULT_PROVIDER}, and add the folder {constants.ENCRYPTION_FOLDER} of a control plane "
        f"to these backups. Or set it to {_OFF}, and Secrets stay unencrypted."
    )
    return plan.choice(_VARIABLE, found=f"{backups}, which would lack the key for the Secrets", action=action)

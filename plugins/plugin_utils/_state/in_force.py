# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The protections for which the inventory has no value: a cluster keeps those it has, and gets the defaults. Pure."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from dataclasses import replace
from typing import Any

from ansible_collections.kubeadm.ha.plugins.module_utils._security import encryption, keys

from .._input import profile_parts
from .._input.profile_parts import ENCRYPTION
from .._input.wanted import Wanted
from .observation import Observation

DEFAULT_PROVIDER = "secretbox"
DEFAULT_RENEWAL = "Tue 03:00 UTC"


def settled(wanted: Wanted, seen: Mapping[str, Observation | None], *, recovers: bool = False) -> Wanted:
    """Return the wanted cluster with a value for each protection that the inventory leaves open.

    Args:
        wanted: what the inventory says.
        seen: the state of each host; None if it did not answer.
        recovers: the run is a repair or a restore. It keeps what the cluster or its snapshot has.
    """
    hosts = [observation for _host, observation in sorted(seen.items()) if observation]
    present = _present_parts(hosts)
    if not recovers and is_new(seen) and supports_encryption(wanted) and not names_own_encryption(wanted):
        present.setdefault(ENCRYPTION, DEFAULT_PROVIDER)
    renewal = _renewal(wanted, hosts, recovers=recovers)
    wanted = with_cilium_values(wanted, next(filter(None, (host.network.get("kept_values") for host in hosts)), {}))
    return replace(wanted, profile=wanted.profile.keeping(present), certificate_renewal=renewal)


def with_cilium_values(wanted: Wanted, kept_values: Mapping[str, Any]) -> Wanted:
    """Return the wanted cluster with the port that Cilium has got beside Flannel."""
    port = kept_values.get("tunnelPort")
    return replace(wanted, needs=replace(wanted.needs, cilium_port=port)) if port else wanted


def is_new(seen: Mapping[str, Observation | None]) -> bool:
    """Return whether no host has begun to be a node."""
    return not any(observation.control_plane or observation.has_run for observation in seen.values() if observation)


def supports_encryption(wanted: Wanted) -> bool:
    return wanted.version.minor >= profile_parts.VARIABLES[ENCRYPTION][3]


def names_own_encryption(wanted: Wanted) -> bool:
    """Return whether the inventory gives API servers the user's own configuration, as a flag or in a patch."""
    return encryption.FLAG in str([wanted.details.applied["cluster_configuration"], wanted.details.patches])


def provider_of(labels: Iterable[str]) -> str:
    """Return the provider of the newest of these keys; empty if none of them encrypts."""
    newest = max(labels, key=keys.serial, default=keys.IDENTITY)
    return "" if newest == keys.IDENTITY else newest.partition(":")[0]


def _present_parts(hosts: list[Observation]) -> dict[str, Any]:
    """Return the parts of the profile that any host has, each with the value of its variable."""
    names = {part for host in hosts for part in host.security.parts}
    contents = {path: text for host in hosts for path, text in host.security.contents.items()}
    present = profile_parts.values_of(names, contents)
    # A key counts before any API server reads it, so that the next run finishes an interrupted change.
    if provider := provider_of(label for host in hosts for label in host.security.keyring.labels):
        present[ENCRYPTION] = provider
    return present


def _renewal(wanted: Wanted, hosts: list[Observation], *, recovers: bool) -> str:
    if wanted.certificate_renewal is not None:
        return wanted.certificate_renewal
    schedules = (host.certificate_timer.get("configured") for host in hosts)
    # A repair brings no timer to a cluster without one. But those that a restore has built again may have had it.
    has_survived = any(host.control_plane and not host.etcd.restore for host in hosts)
    return str(next(filter(None, schedules), "" if recovers and has_survived else DEFAULT_RENEWAL))

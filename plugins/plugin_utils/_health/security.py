# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Checks of the security profile and of the control plane's files. Pure."""

from __future__ import annotations

from collections.abc import Iterator

from ansible_collections.kubeadm.ha.plugins.module_utils._common import constants
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER, Problem, by_value, some
from ansible_collections.kubeadm.ha.plugins.module_utils._security import keys
from ansible_collections.kubeadm.ha.plugins.module_utils._security.encryption import Keyring
from ansible_collections.kubeadm.ha.plugins.module_utils._security.files import digest, is_below

from .._input.profile_parts import ENCRYPTION, KUBELET_CA, KUBELET_CERTIFICATES, VARIABLES
from .._state import in_force
from .._state.observation import Observation
from .._state.unfinished import KEY_ROTATION
from .._subjects.control_plane import audit_policy, key_rotation
from .finding import FAIL, PASS, WARN, Finding, NotObserved, State, check, each

_RUN = "Run site.yml."


def _control_planes(state: State) -> dict[str, Observation]:
    control_planes = {host: observation for host, observation in state.answered.items() if observation.control_plane}
    if not control_planes:
        raise NotObserved("no control plane that answers")
    return control_planes


@check("SecurityProfile", "security profile", "as in the inventory")
def parts(state: State) -> Iterator[Finding]:
    control_planes = _control_planes(state)
    summaries = []
    for name in VARIABLES:
        if name == ENCRYPTION:
            continue
        is_on = name in state.wanted.profile.on
        differing = _hosts_that_differ(state, control_planes, name)
        if not differing:
            summaries.append(f"{name} {'on' if is_on else 'off'}")
            continue
        if is_on:
            found, expected, action = f"missing settings on {some(differing)}", "all settings of this part", _RUN
        else:
            found, expected = f"settings of this part on {some(differing)}", "none"
            action = "Run site.yml, which turns it off. Or change its variable."
        problem = Problem(CLUSTER, name, found, f"{expected}, as in the inventory", action, "SecurityProfile")
        yield Finding(WARN, problem)
    if summaries:
        yield Finding(PASS, Problem(CLUSTER, "security profile", ", ".join(summaries), "", "", "SecurityProfile"))


def _hosts_that_differ(state: State, control_planes: dict[str, Observation], part: str) -> list[str]:
    """Return the hosts on which a part of the profile is not as in the inventory."""
    is_on, flags = part in state.wanted.profile.on, state.wanted.profile.part(part).flags
    differing = [
        host
        for host, observation in state.answered.items()
        if observation.has_run and (part in observation.security.parts) != is_on
    ]
    if not is_on:
        return differing
    for host, observation in control_planes.items():
        lacks_flags = any(names.keys() - observation.flags_of(pod).keys() for pod, names in flags.items())
        if lacks_flags and host not in differing:
            differing.append(host)
    return differing


@check("SecurityProfile", "modes, owners and certificates of kubelets", "as the profile needs them")
def hosts(state: State) -> Iterator[Finding]:
    verifies = any(KUBELET_CA in observation.flags_of() for observation in state.answered.values())
    for host, observation in state.answered.items():
        for subject, (found, expected) in observation.security.faults.items():
            status = FAIL if verifies and subject.endswith("10250") else WARN
            yield Finding(status, Problem(host, subject, found, expected, _RUN, "SecurityProfile"))
    records = (observation.security.kubelets for observation in state.answered.values())
    recorded = next((record for record in records if record is not None), None)
    nodes = {
        observation.node_name
        for observation in state.answered.values()
        if KUBELET_CERTIFICATES in observation.security.parts
    }
    if recorded is not None and (unnamed := sorted(nodes - recorded.keys())):
        subject, expected = "ConfigMap kubeadm-ha-kubelets", "the names with which their certificates are renewed"
        yield Finding(
            WARN, Problem(CLUSTER, subject, f"nothing for {some(unnamed)}", expected, _RUN, "SecurityProfile")
        )


@check("FileDiffers", "files of the control planes", "the same on all, and as in the inventory")
def files(state: State) -> Iterator[Finding]:
    digests_by_host = {host: observation.security.files for host, observation in _control_planes(state).items()}
    wanted = {file.path: digest(file.path, file.content.encode()) for file in state.wanted.profile.all_files()}
    for path in sorted({*wanted}.union(*digests_by_host.values())):
        contents = by_value({host: digests.get(path, "") for host, digests in digests_by_host.items()})
        may_stay = {
            host for host in digests_by_host if audit_policy.is_former(state.answered[host], path)
        }  # the plan warns
        if path in wanted and (differing := sorted({*digests_by_host} - may_stay - {*contents.get(wanted[path], ())})):
            found = f"no file or another content on {some(differing)}"
            yield Finding(WARN, Problem(CLUSTER, path, found, "that of the inventory", _RUN, "FileDiffers"))
        elif len(contents) > 1 and not is_below(path, [constants.OWN_FILES]):
            found = ", ".join(
                f"{'one content' if text else 'none'} on {some(holders)}" for text, holders in contents.items()
            )
            action = "Add it to cluster_control_plane_files. If they have to differ, add FileDiffers to health_waivers."
            yield Finding(WARN, Problem(CLUSTER, path, found, "the same on all", action, "FileDiffers"))


@check("EncryptionIncomplete", ENCRYPTION, "as in the inventory")
def encryption(state: State) -> Iterator[Finding]:
    keyrings = {host: observation.security.keyring for host, observation in _control_planes(state).items()}
    yield from each(FAIL, key_rotation.problems(keyrings))
    yield from _unreadable_secrets(state)
    write_keys = {keyring.writer for keyring in keyrings.values() if keyring.writer} - {keys.IDENTITY}
    user_files = {keyring.configuration or "none" for keyring in keyrings.values()}
    user_files -= {"none", constants.ENCRYPTION_FILE}
    yield from _missing_keys(keyrings, write_keys, user_files)
    if user_files:
        yield Finding(PASS, Problem(CLUSTER, ENCRYPTION, "your own configuration", "", "", "EncryptionIncomplete"))
    else:
        yield from _encryption_progress(state, keyrings, write_keys)


def _unreadable_secrets(state: State) -> Iterator[Finding]:
    for host, observation in state.answered.items():
        if name := observation.security.unreadable:
            action = f"Its keys differ from those that have encrypted it. {_RUN} Or restore them from a snapshot."
            error, subject = "an error of its API server", f"Secret {name}"
            yield Finding(FAIL, Problem(host, subject, error, "the decrypted Secret", action, "EncryptionKeyLost"))


def _missing_keys(keyrings: dict[str, Keyring], write_keys: set[str], user_files: set[str]) -> Iterator[Finding]:
    """Find API servers that cannot read what the others write. ``user_files`` are the user's own configurations."""
    for host, keyring in keyrings.items():
        if keyring.in_use:
            missing = write_keys - set(keyring.labels)
        elif keyring.configuration:
            missing = write_keys
        else:
            missing = write_keys | user_files
        if missing and not keyring.damaged:
            found, expected = f"no {some(sorted(missing))}", "those of the other control planes"
            action = f"Its API server cannot read all Secrets. {_RUN}"
            yield Finding(FAIL, Problem(host, "encryption keys", found, expected, action, "EncryptionKeyLost"))


def _encryption_progress(state: State, keyrings: dict[str, Keyring], write_keys: set[str]) -> Iterator[Finding]:
    """Check that the API servers write with the inventory's provider, and that no change of keys is unfinished."""
    provider = state.wanted.profile.on.get(ENCRYPTION, key_rotation.NONE)
    providers_in_use = {label.partition(":")[0] for label in write_keys} or {key_rotation.NONE}
    if providers_in_use != {provider}:
        action = _RUN
        if provider == key_rotation.NONE:
            action = "Set cluster_encryption, or run encryption.yml with encryption_action=disable."
        found, expected = " and ".join(sorted(providers_in_use)), f"{provider}, as in the inventory"
        yield Finding(WARN, Problem(CLUSTER, ENCRYPTION, found, expected, action, "EncryptionIncomplete"))
    elif KEY_ROTATION in state.unfinished:
        yield from each(WARN, state.unfinished[KEY_ROTATION].problems)
    elif any(keyring.damaged for keyring in keyrings.values()):
        return  # ``key_rotation.problems`` has reported it
    elif any(keyring.in_use for keyring in keyrings.values()) and not key_rotation.is_finished(provider, keyrings):
        found, action = "an unfinished change of keys", "Run encryption.yml with encryption_action=rewrite."
        yield Finding(WARN, Problem(CLUSTER, ENCRYPTION, found, "one key on all", action, "EncryptionIncomplete"))
    elif not write_keys and ENCRYPTION in state.wanted.profile.unset and in_force.supports_encryption(state.wanted):
        action = "Run upgrade.yml, which can keep the version. To leave them so, set cluster_encryption to none."
        found, expected = "Secrets without encryption in etcd", "encrypted ones"
        yield Finding(WARN, Problem(CLUSTER, ENCRYPTION, found, expected, action, "EncryptionIncomplete"))
    else:
        found = f"on, with the key {min(write_keys)}" if write_keys else "off"
        yield Finding(PASS, Problem(CLUSTER, ENCRYPTION, found, "", "", "EncryptionIncomplete"))

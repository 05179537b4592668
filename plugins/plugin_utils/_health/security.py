# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Checks of the security profile and of the control plane's files. Pure."""

from __future__ import annotations

from collections.abc import Iterator

from ansible_collections.kubeadm.ha.plugins.module_utils._common import constants
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER, Problem, by_value, some
from ansible_collections.kubeadm.ha.plugins.module_utils._security import keys
from ansible_collections.kubeadm.ha.plugins.module_utils._security.files import digest, is_below

from .._input.profile_parts import ENCRYPTION, KUBELET_CA, KUBELET_CERTIFICATES, VARIABLES
from .._state.observation import Observation
from .._state.unfinished import KEY_ROTATION
from .._subjects.control_plane import audit_policy, key_rotation
from .finding import FAIL, PASS, WARN, Finding, NotObserved, State, check, each

_RUN = "Run site.yml."


def _planes(state: State) -> dict[str, Observation]:
    found = {host: look for host, look in state.looks.items() if look.control_plane}
    if not found:
        raise NotObserved("no control plane that answers")
    return found


@check("SecurityProfile", "security profile", "as in the inventory")
def parts(state: State) -> Iterator[Finding]:
    profile, planes = state.wanted.profile, _planes(state)
    states = []
    for name in (name for name in VARIABLES if name != ENCRYPTION):
        is_on, flags = name in profile.on, profile.part(name).flags
        wrong = [host for host, look in state.looks.items() if look.has_run and (name in look.security.parts) != is_on]
        for host, look in planes.items() if is_on else ():
            lacks = any(names.keys() - look.flags_of(pod).keys() for pod, names in flags.items())
            wrong += [host] if lacks and host not in wrong else []
        if wrong:
            found, expected = f"{'not all of it' if is_on else 'this part'} on {some(wrong)}", "on" if is_on else "off"
            action = _RUN if is_on else "Add its variable to the inventory, or turn it off with site.yml."
            problem = Problem(CLUSTER, name, found, f"{expected}, as in the inventory", action, "SecurityProfile")
            yield Finding(WARN, problem)
        else:
            states.append(f"{name} {'on' if is_on else 'off'}")
    if states:
        yield Finding(PASS, Problem(CLUSTER, "security profile", ", ".join(states), "", "", "SecurityProfile"))


@check("SecurityProfile", "modes, owners and certificates of kubelets", "as the profile needs them")
def hosts(state: State) -> Iterator[Finding]:
    verifies = any(KUBELET_CA in look.flags_of() for look in state.looks.values())
    for host, look in state.looks.items():
        for subject, (found, expected) in look.security.faults.items():
            status = FAIL if verifies and subject.endswith("10250") else WARN
            yield Finding(status, Problem(host, subject, found, expected, _RUN, "SecurityProfile"))
    recorded = next((one.security.kubelets for one in state.looks.values() if one.security.kubelets is not None), None)
    nodes = {one.node_name for one in state.looks.values() if KUBELET_CERTIFICATES in one.security.parts}
    if recorded is not None and (unnamed := sorted(nodes - recorded.keys())):
        subject, expected = "ConfigMap kubeadm-ha-kubelets", "the names with which their certificates are renewed"
        yield Finding(
            WARN, Problem(CLUSTER, subject, f"nothing for {some(unnamed)}", expected, _RUN, "SecurityProfile")
        )


@check("FileDiffers", "files of the control planes", "the same on all, and as in the inventory")
def files(state: State) -> Iterator[Finding]:
    planes = {host: look.security.files for host, look in _planes(state).items()}
    wanted = {file.path: digest(file.path, file.content.encode()) for file in state.wanted.profile.all_files()}
    for path in sorted({*wanted}.union(*planes.values())):
        contents = by_value({host: found.get(path, "") for host, found in planes.items()})
        may_stay = {host for host in planes if audit_policy.is_former(state.looks[host], path)}  # the plan warns
        if path in wanted and (others := sorted({*planes} - may_stay - {*contents.get(wanted[path], ())})):
            found = f"no file or another content on {some(others)}"
            yield Finding(WARN, Problem(CLUSTER, path, found, "that of the inventory", _RUN, "FileDiffers"))
        elif len(contents) > 1 and not is_below(path, [constants.OWN_FILES]):
            found = ", ".join(f"{'one content' if text else 'none'} on {some(on)}" for text, on in contents.items())
            action = "Add it to cluster_control_plane_files. If they have to differ, add FileDiffers to health_waivers."
            yield Finding(WARN, Problem(CLUSTER, path, found, "the same on all", action, "FileDiffers"))


@check("EncryptionIncomplete", ENCRYPTION, "as in the inventory")
def encryption(state: State) -> Iterator[Finding]:
    rings = {host: look.security.keyring for host, look in _planes(state).items()}
    provider = state.wanted.profile.on.get(ENCRYPTION, key_rotation.NONE)
    yield from each(FAIL, key_rotation.problems(rings))
    for host, look in state.looks.items():
        if name := look.security.unreadable:
            action = f"Its keys differ from those that have encrypted it. {_RUN} Or restore them from a snapshot."
            error, subject = "an error of its API server", f"Secret {name}"
            yield Finding(FAIL, Problem(host, subject, error, "the decrypted Secret", action, "EncryptionKeyLost"))
    configurations = by_value({host: ring.configuration or "none" for host, ring in rings.items()})
    writers = {ring.writer for ring in rings.values() if ring.writer} - {keys.IDENTITY}
    own = configurations.keys() - {"none", constants.ENCRYPTION_FILE}
    for host, ring in rings.items():
        lacking = writers - {*ring.labels} if ring.in_use else writers | (set() if ring.configuration else own)
        if lacking and not ring.damaged:
            action, expected = f"Its API server cannot read all Secrets. {_RUN}", "those of the other control planes"
            yield Finding(
                FAIL,
                Problem(host, "encryption keys", f"no {some(sorted(lacking))}", expected, action, "EncryptionKeyLost"),
            )
    found = {label.partition(":")[0] for label in writers} or {key_rotation.NONE}
    in_use = any(ring.in_use for ring in rings.values())
    if own:
        yield Finding(PASS, Problem(CLUSTER, ENCRYPTION, "your own configuration", "", "", "EncryptionIncomplete"))
    elif found != {provider}:
        action = "Set cluster_encryption, or run encryption.yml with encryption_action=disable."
        action = action if provider == key_rotation.NONE else _RUN
        shown, expected = " and ".join(sorted(found)), f"{provider}, as in the inventory"
        yield Finding(WARN, Problem(CLUSTER, ENCRYPTION, shown, expected, action, "EncryptionIncomplete"))
    elif KEY_ROTATION in state.unfinished:
        yield from each(WARN, state.unfinished[KEY_ROTATION].problems)
    elif any(ring.damaged for ring in rings.values()):
        return
    elif in_use and not key_rotation.is_finished(provider, rings):
        shown, action = "an unfinished change of keys", "Run encryption.yml with encryption_action=rewrite."
        yield Finding(WARN, Problem(CLUSTER, ENCRYPTION, shown, "one key on all", action, "EncryptionIncomplete"))
    else:
        shown = f"on, with the key {min(writers)}" if writers else "off"
        yield Finding(PASS, Problem(CLUSTER, ENCRYPTION, shown, "", "", "EncryptionIncomplete"))

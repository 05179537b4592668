#!/usr/bin/python
# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: encryption_keys
short_description: Do one stage of encryption at rest on this control plane
version_added: 1.1.0
description:
  - Internal. It can change in any release.
  - The plan chooses the stages, and the role C(encryption) runs each one on all control planes.
  - Keys leave a host only encrypted for another control plane. Arguments, results and diffs have only their names.
  - An API server of 1.34 or later loads changed keys itself, within a minute. An older one restarts, while another one
    is ready.
requirements:
  - cryptography on the host (package C(python3-cryptography)) to copy keys
author:
  - The kubeadm.ha developers (@kubeadm-ha)
extends_documentation_fragment:
  - kubeadm.ha._attributes
  - kubeadm.ha._attributes.actor
options:
  stage:
    description:
      - V(look) returns the state of this host, and counts the Secrets in etcd.
      - V(create) creates the key O(target).
      - V(request), V(export) and V(share) copy keys. Afterwards, this host has all that are O(needed).
      - V(read) waits until the API server has loaded them.
      - V(write) lets the API server write with O(target).
      - V(rewrite) writes the Secrets again that have another key. Without O(target), it writes all.
      - V(drop) removes all other keys. It refuses if etcd has a value for one of them.
    type: str
    choices: [look, create, request, export, share, read, write, rewrite, drop]
    default: look
  target:
    description: The key that all Secrets get, as C(provider:name), or V(identity) for no encryption.
    type: str
    default: ''
  needed:
    description: The keys that every API server has to read. A host without keys writes with the first one.
    type: list
    elements: str
    default: []
  known:
    description: All keys of this run. V(write) and V(drop) refuse if this host has another one.
    type: list
    elements: str
    default: []
  nodes:
    description: The control planes of this run. V(write) and V(drop) refuse if the cluster has another one.
    type: list
    elements: str
    default: []
  receivers:
    description: For V(export), the public keys from V(request), by host.
    type: dict
    default: {}
  envelopes:
    description: For V(share), the keys that other hosts have exported for this one.
    type: list
    elements: str
    default: []
  timeout_seconds:
    description: How long to wait for the API server, and before a restart for the others.
    type: int
    default: 300
"""

EXAMPLES = r"""
- name: Count the Secrets of each key
  kubeadm.ha.internal.encryption_keys:
  register: found
"""

RETURN = r"""
state:
  description: The names of this host's keys, and whether its API server has loaded them. Its form may change.
  returned: with O(stage=look)
  type: dict
secrets:
  description: The number of Secrets in etcd, by key. None if etcd does not answer.
  returned: with O(stage=look)
  type: dict
node:
  description: The name of this node.
  returned: with O(stage=look)
  type: str
others:
  description: The names of the cluster's other control planes. None if no API server answers.
  returned: with O(stage=look)
  type: list
  elements: str
self_hosted:
  description: Whether the host shows that the control plane is self-hosted; see M(kubeadm.ha.self_hosting).
  returned: with O(stage=look)
  type: bool
public_key:
  description: The key for O(receivers).
  returned: with O(stage=request)
  type: str
envelopes:
  description: The encrypted keys of this host, by receiver.
  returned: with O(stage=export)
  type: dict
rewritten:
  description: The number of Secrets that were written.
  returned: with O(stage=rewrite)
  type: int
"""

import contextlib
from dataclasses import asdict
from typing import Any

from ansible.module_utils.basic import AnsibleModule

from ansible_collections.kubeadm.ha.plugins.module_utils._common import age, constants
from ansible_collections.kubeadm.ha.plugins.module_utils._common.changes import difference
from ansible_collections.kubeadm.ha.plugins.module_utils._common.https_json import RequestFailed
from ansible_collections.kubeadm.ha.plugins.module_utils._common.outcome import reported, require_cryptography
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER, Problem, Refusal, some
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm.command import alone
from ansible_collections.kubeadm.ha.plugins.module_utils._node import api_servers, self_hosted
from ansible_collections.kubeadm.ha.plugins.module_utils._pki import sealing
from ansible_collections.kubeadm.ha.plugins.module_utils._security import encryption, key_reload, keys

STAGES = ["look", "create", "request", "export", "share", "read", "write", "rewrite", "drop"]
# With systemd, /run is in memory.
RECEIVER_KEY = "/run/kubeadm-ha-encryption.key"
PURPOSE = {"keys of": "Secrets"}
_ROUNDS = 3  # a request that began before the change can still store a Secret with the old key


def observe() -> dict[str, Any]:
    observation: dict[str, Any] = {"node": api_servers.own_name(), "secrets": None, "others": None}
    with contextlib.suppress(RequestFailed, OSError, KeyError):  # a new host has no etcd and no API server
        observation["secrets"] = encryption.counts()
    with contextlib.suppress(RequestFailed, OSError, ValueError):
        observation["others"] = sorted(api_servers.other_api_servers(api_servers.answering_api()))
    return {**observation, "state": asdict(encryption.observe()), "self_hosted": self_hosted.found()}


def labels_after(options: dict[str, Any], labels: list[str]) -> list[str]:
    """Return the labels of the API server's keys after this stage."""
    target = options["target"]
    after = {"share": [*labels, *options["needed"]], "write": [target, *labels], "drop": [target]}
    return [*dict.fromkeys(after.get(options["stage"], labels))]


def expect_planned_state(options: dict[str, Any], labels: list[str]) -> None:
    """Refuse if the cluster is not as the plan has seen it."""
    target, drops = options["target"], options["stage"] == "drop"
    if {*labels} - {*options["known"]} or target not in (labels[:1] if drops else labels):
        action = "Another run has changed them. Wait until it ends, and run again."
        raise Refusal(
            [Problem("", "encryption keys", some(labels) or "none", "the keys of this run", action, "AnotherRun")]
        )
    if other_servers := sorted(api_servers.other_api_servers(api_servers.answering_api()).keys() - {*options["nodes"]}):
        found = f"{some(other_servers)} outside of this run"
        raise Refusal(
            [Problem(CLUSTER, "control planes", found, "all of them in this run", "Run again.", "ControlPlaneLeftOut")]
        )
    if drops and (unconverted := {label: count for label, count in encryption.counts().items() if label != target}):
        found, action = f"{sum(unconverted.values())} with {some([*unconverted])}", "All keys stay. Run again."
        raise Refusal([Problem(CLUSTER, "Secrets in etcd", found, f"all with {target}", action, "EncryptionRewrite")])


def rewrite(target: str, check_mode: bool) -> int:
    if check_mode:
        return sum(count for label, count in encryption.counts().items() if label != target)
    total = 0
    for _round in range(_ROUNDS if target else 1):
        rewritten = encryption.rewrite(target or None)
        total += rewritten
        if not rewritten:
            break
    return total


def change(module: AnsibleModule) -> dict[str, Any]:
    options, host_keys = module.params, keys.read()
    stage, target, after = options["stage"], options["target"], labels_after(options, [*host_keys])
    changed = after != [*host_keys] or (stage == "create" and target not in {*host_keys, *keys.read(keys.RETIRED)})
    diff = difference(constants.ENCRYPTION_FILE, "\n".join(host_keys), "\n".join(after))
    if module.check_mode:
        return {"changed": changed, "diff": diff}
    if stage == "create":
        if not keys.LABEL.fullmatch(target) or target == keys.IDENTITY:
            raise ValueError(f"target: found {target!r}, expected one from encryption_plan [InvalidVariable].")
        keys.write(host_keys, {target: keys.new_secret()})  # no API server gets it before the next stage
    elif stage == "share":
        private = sealing.take(RECEIVER_KEY)
        offered = [sealing.unseal(envelope, private, PURPOSE) for envelope in options["envelopes"]]
        keys.add(after, {label: secret for opened in offered for label, secret in opened.items()})
    else:
        if stage != "read":
            expect_planned_state(options, [*host_keys])
            keys.write({label: host_keys[label] for label in after})
        changed |= key_reload.confirm(module.run_command, options["timeout_seconds"])
    return {"changed": changed, "diff": diff}


def run_stage(module: AnsibleModule) -> dict[str, Any]:
    options, stage = module.params, module.params["stage"]
    if stage == "look":
        return observe()
    if stage == "request":
        return {"public_key": "" if module.check_mode else sealing.request(RECEIVER_KEY)}
    if stage == "export":
        host_keys, receivers = {**keys.read(keys.RETIRED), **keys.read()}, options["receivers"].items()
        return {"envelopes": {host: sealing.seal(host_keys, key, PURPOSE) if key else "" for host, key in receivers}}
    if stage == "rewrite":
        count = rewrite(options["target"], module.check_mode)
        return {"changed": bool(count), "rewritten": count}
    with alone(module.check_mode):
        return change(module)


def main() -> None:
    module = AnsibleModule(
        argument_spec={
            "stage": {"type": "str", "choices": STAGES, "default": "look"},
            "target": {"type": "str", "default": ""},
            "needed": {"type": "list", "elements": "str", "default": []},
            "known": {"type": "list", "elements": "str", "default": []},
            "nodes": {"type": "list", "elements": "str", "default": []},
            "receivers": {"type": "dict", "default": {}},
            # Ciphertext, and too much of it for a log.
            "envelopes": {"type": "list", "elements": "str", "default": [], "no_log": True},
            "timeout_seconds": {"type": "int", "default": 300},
        },
        supports_check_mode=True,
    )
    if module.params["stage"] in ("request", "export", "share"):
        require_cryptography(module, age.IMPORT_ERROR)
    with reported(module):
        result = run_stage(module)
    module.exit_json(**{"changed": False, **result})


if __name__ == "__main__":
    main()

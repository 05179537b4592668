#!/usr/bin/python
# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: control_plane_files
short_description: Bring files to a control plane, encrypted for this host
version_added: 1.1.0
description:
  - The files come from the inventory, or from another control plane. No argument, result or diff has a secret file.
  - Restarts nothing. For a running control plane, pass the files to M(kubeadm.ha.control_plane_settings).
requirements:
  - cryptography on the host (package C(python3-cryptography)) for encrypted files, not in check mode
author:
  - The kubeadm.ha developers (@kubeadm-ha)
extends_documentation_fragment:
  - kubeadm.ha._attributes
  - kubeadm.ha._attributes.actor
  - kubeadm.ha._files
options:
  state:
    description:
      - V(sealed) returns C(cluster_control_plane_files) and the files of the security profile, encrypted for this host.
      - V(requested) creates a key pair for one transfer to this host. The private key stays in its memory.
      - V(exported) returns the files that the pods of this control plane read besides those of kubeadm.
      - V(present) writes O(files). It does not replace a file that a person has put on both hosts.
    type: str
    choices: [sealed, requested, exported, present]
    default: present
  kept:
    description: With O(state=sealed), the parts of the profile that stay on without a variable. The plan returns them.
    type: dict
    default: {}
    version_added: 2.0.0
  receivers:
    description: With O(state=exported), the public keys to encrypt the files for, by host.
    type: dict
    default: {}
"""

EXAMPLES = r"""
- name: Encrypt the files of the inventory for this host
  kubeadm.ha.control_plane_files:
    state: sealed
  register: sealed

- name: Write them
  kubeadm.ha.control_plane_files:
    files: "{{ sealed.files }}"
    envelope: "{{ sealed.envelope | default(omit) }}"
"""

RETURN = r"""
files:
  description: The value for O(files).
  returned: with O(state=sealed) and O(state=exported)
  type: list
  elements: dict
envelope:
  description: The value for O(envelope).
  returned: with O(state=sealed) if a file is secret, not in check mode
  type: str
envelopes:
  description: The value for O(envelope), by host.
  returned: with O(state=exported)
  type: dict
public_key:
  description: The key for O(receivers). Empty in check mode.
  returned: with O(state=requested)
  type: str
"""

from typing import Any

from ansible.module_utils.basic import AnsibleModule

from ansible_collections.kubeadm.ha.plugins.module_utils._common import age
from ansible_collections.kubeadm.ha.plugins.module_utils._common.outcome import reported, require_cryptography
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm.command import alone
from ansible_collections.kubeadm.ha.plugins.module_utils._pki import sealing
from ansible_collections.kubeadm.ha.plugins.module_utils._security import file_transfer, files


def run_state(module: AnsibleModule) -> dict[str, Any]:
    options = module.params
    if options["state"] == "exported":
        return file_transfer.export(options["receivers"])
    if options["state"] != "present":  # the action plugin does the rest of "sealed"
        return {"public_key": "" if module.check_mode else sealing.request(files.KEY)}
    with alone(module.check_mode):
        replacement = file_transfer.Replacement(options["files"])
        if not module.check_mode:
            replacement.apply(options["envelope"])
    return {"changed": bool(replacement.paths), "diff": replacement.diffs}


def main() -> None:
    module = AnsibleModule(
        argument_spec={
            "state": {"type": "str", "choices": ["sealed", "requested", "exported", "present"], "default": "present"},
            "kept": {"type": "dict", "default": {}},
            "receivers": {"type": "dict", "default": {}},
            **files.ARGUMENT_SPEC,
        },
        supports_check_mode=True,
    )
    if module.params["state"] in ("sealed", "requested") or module.params["receivers"] or module.params["envelope"]:
        require_cryptography(module, age.IMPORT_ERROR)
    with reported(module):
        result = run_state(module)
    module.exit_json(**{"changed": False, **result})


if __name__ == "__main__":
    main()

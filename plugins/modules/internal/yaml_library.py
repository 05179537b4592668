#!/usr/bin/python
# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: yaml_library
short_description: Give a host without PyYAML the controller's copy
version_added: 2.0.0
description:
  - Internal. It can change in any release.
  - The other modules call it when they find no PyYAML on a host.
  - The copy is in C(/run/kubeadm-ha-python) until the next boot. Without root, it is in C(~/.ansible).
  - Like Ansible's temporary files, the copy is also written in check mode, and counts as no change.
author:
  - The kubeadm.ha developers (@kubeadm-ha)
extends_documentation_fragment:
  - kubeadm.ha._attributes
  - kubeadm.ha._attributes.actor
options:
  files:
    description: The Python files of PyYAML, by name.
    type: dict
    required: true
seealso:
  - module: kubeadm.ha.node_info
"""

EXAMPLES = r"""
- name: Give the host PyYAML
  kubeadm.ha.internal.yaml_library:
    files: "{{ files_of_pyyaml }}"
"""

RETURN = r"""
"""

from ansible.module_utils.basic import AnsibleModule

from ansible_collections.kubeadm.ha.plugins.module_utils._common import yaml_library


def main() -> None:
    # no_log keeps the long texts out of the host's journal.
    module = AnsibleModule(
        argument_spec={"files": {"type": "dict", "required": True, "no_log": True}}, supports_check_mode=True
    )
    try:
        if not yaml_library.is_available():
            yaml_library.store(module.params["files"])
        yaml_library.imported()
    except (OSError, ImportError, SyntaxError) as error:
        module.fail_json(msg=f"{yaml_library.MISSING} The controller's copy does not work here: {error}")
    module.exit_json(changed=False)


if __name__ == "__main__":
    main()

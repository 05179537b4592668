#!/usr/bin/python
# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: host_packages
short_description: Install packages from the repositories of a host
version_added: 1.1.0
description:
  - Runs the module of the host's package manager, such as M(ansible.builtin.apt).
  - With apt, it waits up to ten minutes for other processes, such as automatic updates. It never removes a package.
  - It updates the lists of apt if they are older than a day, or if they lack a package. Check mode does not update
    them, and reports such a package as a change.
  - An error has a code and a remedy. If a package source causes it, it names the file of this source.
author:
  - The kubeadm.ha developers (@kubeadm-ha)
extends_documentation_fragment:
  - kubeadm.ha._attributes
  - kubeadm.ha._attributes.actor
options:
  name:
    description: The packages.
    type: list
    elements: str
    required: true
  use:
    description: The module of the package manager. With V(auto), an additional request finds it.
    type: str
    default: auto
  failure:
    description:
      - For the roles of this collection. The result of another task that has failed with these packages.
      - With it, the module installs nothing, and fails with the explanation of that error.
    type: dict
    version_added: 1.2.0
"""

EXAMPLES = r"""
- name: Install HAProxy
  kubeadm.ha.host_packages:
    name: [haproxy]
"""

RETURN = r"""
package_manager:
  description: The module that was used.
  returned: success
  type: str
  sample: apt
"""

from ansible.module_utils.basic import AnsibleModule

from ansible_collections.kubeadm.ha.plugins.module_utils._common.outcome import reported
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import Refusal, some
from ansible_collections.kubeadm.ha.plugins.module_utils._packages import apt, errors, sources


def main() -> None:
    """The action plugin installs the packages. It runs this module only after a failure."""
    module = AnsibleModule(
        argument_spec={
            "name": {"type": "list", "elements": "str", "required": True},
            "use": {"type": "str", "default": "auto"},
            "failure": {"type": "dict"},
        },
        supports_check_mode=True,
    )
    output = (module.params["failure"] or {}).get("msg", "")
    if "Failed to update apt cache" in output and not module.check_mode:  # python3-apt often gives no reason
        output = module.run_command(["apt-get", "update"], environ_update=apt.ENVIRONMENT)[2] or output
    with reported(module):
        raise Refusal([errors.explain(f"packages {some(module.params['name'])}", output, sources.read())])


if __name__ == "__main__":
    main()

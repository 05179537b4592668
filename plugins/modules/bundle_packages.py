#!/usr/bin/python
# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: bundle_packages
short_description: Install Debian packages from files of a bundle
version_added: 1.1.0
description:
  - Lets apt choose from the packages in an index, without a server. The sources and lists of the host do not change.
  - M(kubeadm.ha.host_packages) calls it if C(cluster_bundle) is set, and copies the files that it asks for.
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
  folder:
    description:
      - A folder on this host with the index C(Packages). The module installs if it also has all needed files.
      - Without it, the module only reports what is missing.
    type: path
"""

EXAMPLES = r"""
- name: Install HAProxy from a copy of a bundle's folder
  kubeadm.ha.bundle_packages:
    name: [haproxy]
    folder: /srv/bundle/packages/debian-12/amd64
"""

RETURN = r"""
lacking:
  description: The packages of O(name) that were not installed.
  returned: success
  type: list
  elements: str
files:
  description: The files that the installation needs, and that O(folder) lacks.
  returned: success
  type: list
  elements: str
system:
  description: The distribution and its version. Empty on a host without apt.
  returned: success
  type: str
  sample: debian-12
architecture:
  description: That of the processor.
  returned: success
  type: str
  sample: amd64
"""

import os
import re
import tempfile
from typing import Any
from urllib.parse import quote, unquote

from ansible.module_utils.basic import AnsibleModule

from ansible_collections.kubeadm.ha.plugins.module_utils._common.changes import ChangeFailed, difference
from ansible_collections.kubeadm.ha.plugins.module_utils._common.files import write_atomic
from ansible_collections.kubeadm.ha.plugins.module_utils._common.outcome import reported
from ansible_collections.kubeadm.ha.plugins.module_utils._facts import machine
from ansible_collections.kubeadm.ha.plugins.module_utils._offline import state
from ansible_collections.kubeadm.ha.plugins.module_utils._packages import apt
from ansible_collections.kubeadm.ha.plugins.module_utils._system import platforms

APT_TIMEOUT_SECONDS = 600


def install(module: AnsibleModule, names: list[str], folder: str, scratch: str) -> dict[str, Any]:
    write_atomic(f"{scratch}/sources.list", f"deb [trusted=yes] copy:{quote(folder)} ./\n".encode(), 0o644)
    options = apt.apart(scratch)
    command = ["apt-get", "install", "--yes", "--no-install-recommends", "--no-remove", *options]
    try:
        apt.run(module, ["apt-get", "update", *options], APT_TIMEOUT_SECONDS)
        uris = apt.run(module, [*command, "--print-uris", *names], APT_TIMEOUT_SECONDS)
        needed = [unquote(name) for name in re.findall(r"^'copy:\S*/([^/']+)'", uris, re.MULTILINE)]
        files = [name for name in needed if not os.path.exists(f"{folder}/{name}")]
        if files and not module.check_mode:
            return {"files": files}
        if not module.check_mode:
            keep_configuration = [f"--option=Dpkg::Options::=--force-conf{policy}" for policy in ("def", "old")]
            apt.run(module, [*command, *keep_configuration, *names], APT_TIMEOUT_SECONDS)
    except ChangeFailed as error:
        raise ChangeFailed(
            f"{', '.join(names)}: found an error of apt, expected packages of the bundle that fit this host "
            f"[MissingPackage]. Run bundle.yml with a new folder, or install them by hand. Output of apt:\n{error}"
        ) from error
    return {"changed": True, "files": files, "diff": [difference("packages", "not installed", " ".join(names))]}


def main() -> None:
    module = AnsibleModule(
        argument_spec={"name": {"type": "list", "elements": "str", "required": True}, "folder": {"type": "path"}},
        supports_check_mode=True,
    )
    has_apt = state.has_apt(module)
    lacking = state.lacking_packages(module, module.params["name"]) if has_apt else module.params["name"]
    system = machine.system().replace(" ", "-") if has_apt else ""
    result = {"changed": False, "lacking": lacking, "files": [], "system": system}
    if lacking and module.params["folder"]:
        with reported(module), tempfile.TemporaryDirectory() as scratch:
            result |= install(module, lacking, module.params["folder"], scratch)
    module.exit_json(architecture=platforms.architecture(), **result)


if __name__ == "__main__":
    main()

#!/usr/bin/python
# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: upgrade_rehearsal
short_description: Let the new kubeadm rehearse the upgrade of this host
version_added: 2.0.0
description:
  - Internal. It can change in any release.
  - Runs the preflight checks and the dry run of the new kubeadm, on copies of the host's files. Then it checks that the
    upgrade can write the real ones.
  - Its action downloads this kubeadm into a temporary folder. Nothing changes, so check mode does the same.
author:
  - The kubeadm.ha developers (@kubeadm-ha)
extends_documentation_fragment:
  - kubeadm.ha._attributes
  - kubeadm.ha._attributes.actor
options:
  step:
    description: What the upgrade does on this host.
    type: str
    choices: [control_plane, kubelet, etcd_host]
    required: true
  version:
    description: That of the new kubeadm.
    type: str
    required: true
  target:
    description: The version at the end of the upgrade.
    type: str
    required: true
  source:
    description:
      - Where kubeadm comes from. It has the C(method) of the installation and the C(package_manager).
      - Depending on the method, it also has the entry C(binary) for M(kubeadm.ha.verified_binaries), or the
        C(repository) with its C(key).
    type: dict
    required: true
  folder:
    description: Has the download of the action.
    type: path
  files:
    description: Further files that the upgrade replaces.
    type: list
    elements: path
    default: []
  gets_runtime_first:
    description: Whether the host gets a new container runtime before kubeadm runs on it.
    type: bool
    default: false
  snapshot:
    description: The C(path) and the C(bytes) of the snapshot, if this host stores it.
    type: dict
    default: {}
  ignored:
    description: Checks of kubeadm whose errors are only warnings.
    type: list
    elements: str
    default: []
"""

EXAMPLES = r"""
- name: Rehearse with the installed kubeadm
  kubeadm.ha.internal.upgrade_rehearsal:
    step: kubelet
    version: 1.34.3
    target: 1.34.3
    source: {method: existing}
"""

RETURN = r"""
obstacles:
  description: What would stop the upgrade.
  returned: success
  type: list
  elements: dict
ignored_obstacles:
  description: What would stop it, if the user did not ignore it.
  returned: success
  type: list
  elements: dict
images:
  description: The images that kubeadm pulls on this host.
  returned: success
  type: list
  elements: str
unknown_plugins:
  description: What kubeadm says about plugins in the Corefile that it does not know.
  returned: success
  type: str
"""

import os
import shutil
from collections.abc import Mapping
from dataclasses import asdict
from typing import Any

from ansible.module_utils.basic import AnsibleModule

from ansible_collections.kubeadm.ha.plugins.module_utils._common import versions
from ansible_collections.kubeadm.ha.plugins.module_utils._common.outcome import reported
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import Problem, Refusal
from ansible_collections.kubeadm.ha.plugins.module_utils._control_plane import upgrade_command
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm.command import Kubeadm, alone
from ansible_collections.kubeadm.ha.plugins.module_utils._node import programs
from ansible_collections.kubeadm.ha.plugins.module_utils._packages import rpm_program
from ansible_collections.kubeadm.ha.plugins.module_utils._rehearsal import causes, copies, host, writes
from ansible_collections.kubeadm.ha.plugins.module_utils._rehearsal.upgrade import Rehearsal
from ansible_collections.kubeadm.ha.plugins.module_utils._snapshot import stream


def downloaded_kubeadm(options: Mapping[str, Any], installed: Mapping[str, Any]) -> str | None:
    """Return the path of the new kubeadm, or None if the host has it."""
    source, path = options["source"], f"{options['folder']}/kubeadm"
    is_installed = installed.get("kubeadm", {}).get("version") == options["version"]
    if source["method"] == "packages" and source["package_manager"] == "dnf" and not is_installed:
        rpm_program.save("kubeadm", options["version"], source["repository"], source["key"], path)
    return path if os.path.exists(path) else None


def executable(download: str) -> str:
    """Return a copy among the other copies, because hardened hosts run no programs in their temporary folders."""
    os.makedirs(copies.KUBEADM_TMP, exist_ok=True)
    path = shutil.copyfile(download, f"{copies.KUBEADM_TMP}/kubeadm")
    os.chmod(path, 0o700)
    return path


def own_writes(options: Mapping[str, Any], installed: Mapping[str, Any]) -> writes.Writes:
    """Return what the collection itself writes in this upgrade."""
    planned = writes.Writes(replaced=[*options["files"]])
    if options["source"]["method"] != "existing":
        for program in installed.values():
            if program["version"] != options["target"]:
                planned.replaced.append(program["path"])
                # The former programs stay on the disk while they run.
                folder = os.path.dirname(program["path"])
                planned.folders[folder] = max(planned.folders.get(folder, 0), 2 * os.path.getsize(program["path"]))
    if snapshot := options["snapshot"]:
        planned.folders[os.path.dirname(snapshot["path"])] = stream.with_reserve(snapshot["bytes"])
    return planned


def rehearse(module: AnsibleModule, lock: int | None) -> dict[str, Any]:
    options, installed = module.params, programs.collect()["programs"]
    ignored = options["ignored"]
    if options["gets_runtime_first"]:
        ignored = upgrade_command.also_ignoring(ignored, "ContainerRuntimeVersion")
    download, planned = downloaded_kubeadm(options, installed), own_writes(options, installed)
    os.environ["PATH"] = os.pathsep.join([*programs.FOLDERS, os.environ.get("PATH", "")])  # kubeadm calls the kubelet
    with copies.of_kubeadm_folders():
        kubeadm = Kubeadm(module, lock, executable(download) if download else "kubeadm")
        if options["step"] == "control_plane" and str(kubeadm.version) != options["version"]:
            action = "Install this version, or correct the file on the download server."
            raise Refusal([Problem("", "kubeadm", str(kubeadm.version), options["version"], action, "KubeadmVersion")])
        rehearsal = Rehearsal(kubeadm, ignored, planned)
        if not causes.is_turned_off(options["ignored"]):
            getattr(rehearsal, options["step"])()
    errors, warnings = host.obstacles(
        planned, versions.parse(options["target"]), module.run_command, options["ignored"]
    )
    return {
        "obstacles": [*map(asdict, rehearsal.problems + errors)],
        "ignored_obstacles": [*map(asdict, warnings)],
        "images": rehearsal.images,
        "unknown_plugins": rehearsal.unknown_plugins,
    }


def main() -> None:
    module = AnsibleModule(
        argument_spec={
            "step": {"type": "str", "choices": ["control_plane", "kubelet", "etcd_host"], "required": True},
            "version": {"type": "str", "required": True},
            "target": {"type": "str", "required": True},
            "source": {"type": "dict", "required": True},
            "folder": {"type": "path"},
            "files": {"type": "list", "elements": "path", "default": []},
            "gets_runtime_first": {"type": "bool", "default": False},
            "snapshot": {"type": "dict", "default": {}},
            "ignored": {"type": "list", "elements": "str", "default": []},
        },
        supports_check_mode=True,
    )
    with reported(module), alone(module.check_mode) as lock:
        result = rehearse(module, lock)
    module.exit_json(changed=False, **result)


if __name__ == "__main__":
    main()

# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Collect what could be restored: a snapshot on the controller, or what the hosts have described."""

from __future__ import annotations

import os
from collections.abc import Mapping
from dataclasses import replace
from typing import Any

from ansible.errors import AnsibleActionFail

from ansible_collections.kubeadm.ha.plugins.module_utils._common import age
from ansible_collections.kubeadm.ha.plugins.module_utils._common.outcome import NO_CRYPTOGRAPHY
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import Problem, Refusal
from ansible_collections.kubeadm.ha.plugins.module_utils._pki import files as pki

from ...._frame.action import registered
from ..diagnosis import ON_CONTROLLER, AvailableSources
from ..triage import AllHosts
from . import encrypted
from .source import Source


def read(
    options: Mapping[str, Any], task_vars: Mapping[str, Any], all_hosts: AllHosts, passphrase: str
) -> AvailableSources:
    """Read the sources that the options of ``recover_plan`` name.

    Raises:
        AnsibleActionFail: the snapshot on the controller or its key cannot be used.
    """
    source_options, hostvars = options["sources"], task_vars["hostvars"]
    results = registered({**options, "observation": source_options["observation"]}, task_vars)
    path = str(source_options["snapshot"])
    sources = {
        host: Source(**result["summary"], path=path, host=host)
        for host, result in results.items()
        if "summary" in result
    }
    if path and source_options["private_key"]:
        ids = [pki.cluster_id(observation.ca) for observation in all_hosts.values() if observation and observation.ca]
        cluster_id = ids[0] if ids else options["confirm"].partition("-")[0]
        private_key = os.path.expanduser(str(source_options["private_key"]))
        source = _on_controller(path, private_key, passphrase, cluster_id)
        origin = source_options.get("origin", "")
        key_file = "" if origin else os.path.abspath(private_key)  # the key of a local backup is this run's own
        sources = {ON_CONTROLLER: replace(source, origin=origin, key_file=key_file)}
    silent = [host for host, observation in all_hosts.items() if not observation]
    absent = [*task_vars["groups"].get("cluster_dead", ()), *silent]
    return AvailableSources(
        sources,
        problems=[Problem(host, *fields) for host, result in results.items() for fields in result.get("problems", ())],
        key_names={host: result.get("key_names", ()) for host, result in results.items()},
        absent={host: str(hostvars[host].get("cluster_node_name") or host).lower() for host in absent},
        is_latest=source_options["is_latest"],
    )


def _on_controller(path: str, private_key: str, passphrase: str, cluster_id: str) -> Source:
    if age.IMPORT_ERROR:
        raise AnsibleActionFail(NO_CRYPTOGRAPHY)
    try:
        return encrypted.source_of(os.path.abspath(encrypted.chosen(path, cluster_id)), private_key, passphrase)
    except age.AgeError as error:
        text = f"controller: recover_snapshot {path}: {error}"
    except Refusal as error:
        text = str(error)
    except OSError as error:
        # The value is not shown, because it may be the key itself.
        subject = "recover_private_key" if error.filename == private_key else "recover_snapshot"
        found, action = f"an error ({error.strerror})", "Set it to the path of the file."
        problem = Problem("controller", subject, found, "a readable file", action, "UnreadableFile")
        if not error.filename:
            action = "Set TMPDIR to a folder with enough space."
            problem = Problem(
                "controller", "temporary copy of the snapshot", found, "space for it", action, "DiskSpace"
            )
        text = str(problem)
    raise AnsibleActionFail(f"Nothing was changed.\n  Error: {text}")

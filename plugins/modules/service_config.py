#!/usr/bin/python
# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: service_config
short_description: Write the files of a service, and restart it if needed
version_added: 0.1.0
description:
  - Writes the files of one systemd service, and enables, starts, restarts or reloads it if needed.
  - Compares the modification times of the files with the last start of the service. So the next run completes an
    interrupted one, and no handler is needed.
author:
  - The kubeadm.ha developers (@kubeadm-ha)
extends_documentation_fragment:
  - kubeadm.ha._attributes
  - kubeadm.ha._attributes.actor
options:
  name:
    description: The systemd unit.
    type: str
    required: true
  files:
    description: The files that the service reads, including its unit files.
    type: list
    elements: dict
    default: []
    suboptions:
      path:
        description: The path of the file.
        type: str
        required: true
      content:
        description: Its content.
        type: str
        required: true
      mode:
        description: Its octal mode.
        type: str
        default: '0644'
      watched:
        description: Whether the service reads a changed file without a restart.
        type: bool
        default: false
      keep_additions:
        description: The file is a static pod. The fields and entries that a person has added to it stay.
        type: bool
        default: false
        version_added: 2.0.0
      validate:
        description: A command that checks the new file. C(%s) is its path.
        type: list
        elements: str
  secrets:
    description:
      - Contents of secret files by path. They are written before O(files) with mode 0600. No diff or log shows them. A
        file without content is removed.
    type: dict
    default: {}
  enabled:
    description: Whether the service starts at boot. By default, this does not change.
    type: bool
  started:
    description: Whether to start the service if it does not run.
    type: bool
    default: false
  on_change:
    description: The systemctl command after a change of the files.
    type: str
    choices: [restart, reload]
    default: restart
  listens_on:
    description:
      - A C(host:port) at which the service accepts TCP connections. If it does not, it is restarted. If it still does
        not after ten seconds, the module fails.
    type: str
  reports:
    description:
      - A request whose answer shows that the service runs with its current files. After a failed reload, some services
        continue with their old settings.
      - If the answer differs, the service is restarted or reloaded. If it still differs after ten seconds, the module
        fails.
    type: dict
    suboptions:
      socket:
        description: The Unix socket of the service.
        type: str
        required: true
      request:
        description: The line to send.
        type: str
        required: true
      answer:
        description: An expected line of the answer.
        type: str
        required: true
  follows_program:
    description: Also restart the service if the file of its program was replaced after it started.
    type: bool
    version_added: 1.0.0
    default: false
  runs_as:
    description:
      - The name of a process of the service, of at most fifteen characters. Use it if the files set this name.
      - If there is no such process, the service is restarted or reloaded. If there is still none after ten seconds, the
        module fails.
    type: str
"""

EXAMPLES = r"""
- name: Limit journald to half a gigabyte
  kubeadm.ha.service_config:
    name: systemd-journald.service
    files:
      - path: /etc/systemd/journald.conf.d/50-size.conf
        content: |
          [Journal]
          SystemMaxUse=512M
    started: true
"""

RETURN = r"""
actions:
  description: The changes in their order. In check mode, the planned ones.
  returned: success
  type: list
  elements: str
  sample: [write /etc/containerd/config.toml, restart containerd]
"""

import socket
import time
from dataclasses import dataclass

from ansible.module_utils.basic import AnsibleModule

from ansible_collections.kubeadm.ha.plugins.module_utils._common.files import WRITTEN, read_text
from ansible_collections.kubeadm.ha.plugins.module_utils._common.https_json import split_endpoint
from ansible_collections.kubeadm.ha.plugins.module_utils._common.outcome import fail
from ansible_collections.kubeadm.ha.plugins.module_utils._common.ports import listens
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import Refusal
from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes import hand_edits
from ansible_collections.kubeadm.ha.plugins.module_utils._system.systemd import Service, ServiceFailed, runs


def answer_to(request: str, path: str) -> list[str]:
    """Send one line to a Unix socket, and return the lines of the answer, if there is one."""
    try:
        with socket.socket(socket.AF_UNIX) as connection:
            connection.settimeout(2)
            connection.connect(path)
            connection.sendall(f"{request}\n".encode())
            with connection.makefile(encoding="utf-8", errors="replace") as lines:
                return [line.strip() for line in lines]
    except OSError:
        return []


@dataclass(frozen=True)
class Lack:
    """Why the service does not run with its files.

    Attributes:
        text: its state for messages.
        serves: it still serves clients, so a reload is enough.
    """

    text: str
    serves: bool


def lack(
    listens_on: str | None, reports: dict[str, str] | None, runs_as: str | None = None, patience: float = 0.0
) -> Lack | None:
    """Why the service does not run with its files after waiting for it, or None.

    Raises:
        ValueError: ``listens_on`` is not host:port.
    """
    deadline = time.monotonic() + patience
    while True:
        found, heard = None, not listens_on or listens(*split_endpoint(listens_on))
        lines = answer_to(reports["request"], reports["socket"]) if reports else []
        if reports and reports["answer"] not in lines:
            text = "a process with old settings" if lines else f"no answer at {reports['socket']}"
            # An old process may listen at another address than the one in the new files.
            found = Lack(text, serves=bool(lines or (listens_on and heard)))
        elif runs_as and not runs(runs_as):
            found = Lack(f"no process with the name {runs_as}", serves=True)
        elif not heard:
            found = Lack(f"no process that listens on {listens_on}", serves=False)
        if found is None or time.monotonic() >= deadline:
            return found
        time.sleep(0.1)


def main() -> None:
    module = AnsibleModule(
        argument_spec={
            "name": {"type": "str", "required": True},
            "files": {
                "type": "list",
                "elements": "dict",
                "default": [],
                "options": {
                    "path": {"type": "str", "required": True},
                    "content": {"type": "str", "required": True},
                    "mode": {"type": "str", "default": "0644"},
                    "watched": {"type": "bool", "default": False},
                    "keep_additions": {"type": "bool", "default": False},
                    "validate": {"type": "list", "elements": "str"},
                },
            },
            # The whole option, because the module's log hides only single lines of nested values.
            "secrets": {"type": "dict", "default": {}, "no_log": True},
            "enabled": {"type": "bool"},
            "started": {"type": "bool", "default": False},
            "on_change": {"type": "str", "choices": ["restart", "reload"], "default": "restart"},
            "listens_on": {"type": "str"},
            "reports": {
                "type": "dict",
                "options": {key: {"type": "str", "required": True} for key in ("socket", "request", "answer")},
            },
            "runs_as": {"type": "str"},
            "follows_program": {"type": "bool", "default": False},
        },
        supports_check_mode=True,
    )
    options, name = module.params, module.params["name"]
    service = Service(module, name)
    evidence = options["listens_on"], options["reports"], options["runs_as"]
    try:
        for path, content in options["secrets"].items():
            service.write_secret(path, content)
        for item in options["files"]:
            if item["keep_additions"] and (present := read_text(item["path"]) or "").startswith(WRITTEN):
                item["content"] = hand_edits.with_additions(present, item["content"])
            service.write(
                item["path"],
                item["content"],
                int(item["mode"], 8),
                item["validate"] or (),
                read_at_start=not item["watched"],
            )
        service.settle(
            enabled=options["enabled"],
            started=options["started"],
            on_change=options["on_change"],
            follows_program=options["follows_program"],
        )
        lacking = lack(*evidence)
        if lacking and not service.actions:
            # A restart would interrupt the clients of an old process.
            verb = options["on_change"] if lacking.serves else "restart"
            service.act(f"{verb} {name}", "systemctl", verb, name)
        if lacking and not module.check_mode:
            lacking = lack(*evidence, patience=10)
            if lacking:
                service.fail(f"{lacking.text} after {', '.join(service.actions)}")
    except (ServiceFailed, Refusal) as error:
        fail(module, str(error))
    except ValueError as error:
        fail(module, f"listens_on: {error}")
    module.exit_json(changed=bool(service.actions), actions=service.actions, diff=service.diffs)


if __name__ == "__main__":
    main()

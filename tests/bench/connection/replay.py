# SPDX-License-Identifier: GPL-3.0-or-later

# ruff: noqa: E402 # Ansible wants DOCUMENTATION before the imports

from __future__ import annotations

DOCUMENTATION = r"""
name: replay
short_description: Answer modules from files
description:
  - Opens no connection, and runs no command. Ansible still builds each module, and reads its answer.
options:
  answers:
    description: The folder with the answers, as C(MODULE/HOST.json), or as C(MODULE.json) for all hosts.
    vars:
      - name: replay_answers
  name:
    description: The host that answers.
    vars:
      - name: replay_name
"""

import re
import time
from pathlib import Path

from ansible.errors import AnsibleConnectionFailure
from ansible.plugins.connection import ConnectionBase

NOW = b'"NOW"'
# As ansible-core 2.19 and 2.18 name the module in their wrapper.
MODULE = re.compile(rb"(?:\nansible_module='|mkdtemp\(prefix='ansible_(?:' \+ ')?)(?:\w+\.)*(\w+?)(?:_payload_)?'[,) ]")


class Connection(ConnectionBase):
    transport = "replay"
    has_pipelining = True
    always_pipeline_modules = True

    def exec_command(self, cmd, in_data=None, sudoable=True):
        super().exec_command(cmd, in_data=in_data, sudoable=sudoable)
        if "echo FOUND" in cmd:
            return 0, b"PLATFORM\nLinux\nFOUND\n/usr/bin/python3\nENDFOUND".removeprefix(_unwanted(cmd)), b""
        if b"osrelease_content" in (in_data or b""):  # ansible-core 2.18 also asks for the distribution
            return 0, b'{"platform_dist_result": ["debian", "12", ""]}', b""
        if folder := re.search(r"echo (ansible-tmp-[\w.-]+)=", cmd):
            return 0, f"{folder[1]}=/tmp/{folder[1]}\n".encode(), b""
        if "echo ~" in cmd or "rm -f -r" in cmd:  # the other commands for the temporary folder of a task
            return 0, b"/root\n", b""
        named = MODULE.search(in_data or b"")
        module, folder = named[1].decode() if named else "", Path(self.get_option("answers"))
        for path in (folder / module / f"{self.get_option('name')}.json", folder / f"{module}.json"):
            if path.exists():
                return 0, path.read_bytes().replace(NOW, str(time.time()).encode()), b""
        raise AnsibleConnectionFailure(f"no answer for {module or cmd}")

    def put_file(self, in_path, out_path):
        raise AnsibleConnectionFailure("a simulated host has no files")

    fetch_file = put_file

    def _connect(self):
        self._connected = True

    def close(self):
        self._connected = False


def _unwanted(command):
    """Only ansible-core 2.18 asks for the platform."""
    return b"" if "echo PLATFORM" in command else b"PLATFORM\nLinux\n"

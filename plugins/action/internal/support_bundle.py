# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Puts what the hosts collect into one archive. It holds the text of one host at a time, and returns none."""

from __future__ import annotations

import gzip
import io
import itertools
import json
import os
import posixpath
import shutil
import tarfile
import tempfile
import time
from collections.abc import Collection, Iterator, Mapping
from pathlib import Path
from typing import Any
from urllib.parse import quote

from ansible import constants
from ansible.errors import AnsibleActionFail, AnsibleError

from ansible_collections.kubeadm.ha.plugins.module_utils._common.files import write_atomic
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER, Problem
from ansible_collections.kubeadm.ha.plugins.module_utils._common.scrubber import Scrubber
from ansible_collections.kubeadm.ha.plugins.plugin_utils._frame import git_ignore, output
from ansible_collections.kubeadm.ha.plugins.plugin_utils._health import formats
from ansible_collections.kubeadm.ha.plugins.plugin_utils._input.inventory import GROUPS, Inventory
from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations.health import bundle_content
from ansible_collections.kubeadm.ha.plugins.plugin_utils._subjects.host_action import HostAction

ALL_BYTES = 256 << 20
ALL_SECONDS = 600
# The check of the inventory refuses a password in cluster_proxy.
_WITH_PASSWORDS = (
    "cluster_registry_credentials",
    "cluster_virtual_ip_password",
    "container_runtime_registry_credentials",
    "virtual_ip_password",
)


class ActionModule(HostAction):
    """See plugins/modules/internal/support_bundle.py for options and return values."""

    TRANSFERS_FILES = False
    _supports_check_mode = True

    def run(self, tmp: str | None = None, task_vars: dict[str, Any] | None = None) -> dict[str, Any]:
        result: dict[str, Any] = {**super().run(tmp, task_vars), "changed": False}
        variables = task_vars or {}
        _validated, options = self.validate_argument_spec(
            {
                "step": {"type": "str", "choices": ["start", "collect", "write"], "required": True},
                "directory": {"type": "path"},
                "report": {"type": "dict"},
                "passwords": {"type": "list", "elements": "str", "default": [], "no_log": True},
                "api": {"type": "bool", "default": False},
            },
            required_if=[("step", step, ["report"]) for step in ("start", "write")],
        )
        step, directory = options["step"], options["directory"]
        if step != "collect" and not directory:
            raise _refusal("health_directory", "none", "a folder for health_bundle", "Add -e health_directory=FOLDER.")
        if step == "collect" and not self._task.no_log:
            raise _refusal("no_log", "false", "true for the step collect", "Add it to the task.")
        if self._task.check_mode:
            return {**result, "hosts": []}
        # Ansible removes this folder at the end of the run, also after a failure.
        parts = Parts(Path(constants.DEFAULT_LOCAL_TMP, "health-bundle"))  # pylint: disable=no-member
        scope = list(variables["ansible_play_hosts_all"])
        if step == "start":
            all_hosts = {host for group in GROUPS for host in variables["groups"].get(group, ())}
            hosts, left_out = bundle_content.choose(
                options["report"], scope, all_hosts, variables["groups"].get("workers", ())
            )
            parts.start(hosts, left_out)
            return {**result, "hosts": hosts}
        if not parts.started():
            raise _refusal("step", step, "start before it", "Add a task with this step.")
        if step == "collect":
            self._collect(parts, options, variables)
            return result
        scrubber = Scrubber({password for host in scope for password in self._passwords(host, variables)})
        try:
            path = parts.write(directory, formats.files(bundle_content.scrubbed(options["report"], scrubber)))
        except OSError as error:
            found = f"{directory} ({error.strerror})"
            raise _refusal("health_directory", found, "a folder to write to", "Choose another folder.") from error
        output.show_last(f"Support bundle: {path}. Its index.json lists what is missing. Read it before you share it.")
        return {**result, "path": path}

    def _passwords(self, host: str, variables: Mapping[str, Any]) -> list[str]:
        values = Inventory.of_groups([host], variables, self._templar).values(host, _WITH_PASSWORDS)
        return bundle_content.passwords(values)

    def _collect(self, parts: Parts, options: Mapping[str, Any], variables: dict[str, Any]) -> None:
        host = self._task.delegate_to or variables["inventory_hostname"]
        if limit := parts.exhausted():
            parts.add(host, {}, {"": f"missing: over the {limit} limit of the bundle"})
            return
        known_passwords = [*options["passwords"], *self._passwords(host, variables)]
        reads_api = options["api"] and not parts.state()["api"]  # only until one host has sent the cluster's objects
        arguments = {"step": "collect", "passwords": known_passwords, "api": reads_api}
        try:
            result = self._execute_module("kubeadm.ha.internal.support_bundle", arguments, task_vars=variables)
        except AnsibleError as error:
            result = {"msg": str(error)}
        if "files" in result:
            parts.add(host, result["files"], result["notes"])
        else:
            reason = Scrubber(known_passwords).text(str(result.get("msg")))[:500]
            parts.add(host, {}, {"": f"missing: {reason}"})


def _refusal(subject: str, found: str, expected: str, advice: str) -> Exception:
    error: Exception = AnsibleActionFail(str(Problem(CLUSTER, subject, found, expected, advice, "InvalidVariable")))
    return error


class Parts:
    """What the hosts have sent so far, in a private folder.

    The folder has one compressed file for each host, and the file ``state`` with these keys:

    * ``deadline``: the time after which no further host is read.
    * ``bytes``: how many bytes the bundle can still take.
    * ``api``: the host that has sent the objects of the cluster, or an empty text.
    * ``absent``: by host that has sent nothing, the reason.
    """

    def __init__(self, folder: Path) -> None:
        self._folder = folder

    def start(self, hosts: Collection[str], left_out: Mapping[str, str]) -> None:
        shutil.rmtree(self._folder, ignore_errors=True)
        self._folder.mkdir(mode=0o700)
        absent = {**dict.fromkeys(hosts, "missing: no answer in time"), **left_out}
        self._save_state({"deadline": time.time() + ALL_SECONDS, "bytes": ALL_BYTES, "api": "", "absent": absent})

    def started(self) -> bool:
        return self._folder.exists()

    def state(self) -> dict[str, Any]:
        return dict(json.loads((self._folder / "state").read_bytes()))

    def _save_state(self, state: Mapping[str, Any]) -> None:
        write_atomic(str(self._folder / "state"), json.dumps(state).encode(), 0o600)

    def exhausted(self) -> str:
        """Return the limit that is reached, or an empty text."""
        state = self.state()
        if state["bytes"] <= 0:
            return "size"
        if time.time() > state["deadline"]:
            return "time"
        return ""

    def add(self, host: str, files: Mapping[str, str], notes: Mapping[str, str]) -> None:
        """Store the files of a host, and the notes for the index. The note without a name is for the whole host."""
        state = self.state()
        size = sum(len(text.encode()) for text in files.values())
        state["bytes"] -= size
        if size and state["bytes"] < 0:
            files, notes = {}, {"": "missing: over the size limit of the bundle"}
        if any(name.startswith("api/") for name in files):
            state["api"] = host
        part = gzip.compress(json.dumps([host, files, notes]).encode(), 1)
        write_atomic(str(self._folder / f"{quote(host, safe='')}.gz"), part, 0o600)
        state["absent"].pop(host, None)
        self._save_state(state)

    def _members(self) -> Iterator[tuple[str, str]]:
        """Yield the path and the text of each file of the hosts, and then the index."""
        state = self.state()
        index = {f"hosts/{host}": note for host, note in state["absent"].items()}
        if not state["api"]:
            index["api"] = "missing: no API server of this run has answered"
        for path in sorted(self._folder.glob("*.gz")):
            host, files, notes = json.loads(gzip.decompress(path.read_bytes()))
            yield from ((_archive_path(host, name, state["api"]), text) for name, text in files.items())
            index |= {_archive_path(host, name, state["api"]): note for name, note in notes.items()}
        yield "index.json", json.dumps({"api_server": state["api"], "notes": index}, indent=1, sort_keys=True) + "\n"

    def write(self, directory: str, report: Mapping[str, str]) -> str:
        """Write the archive, and return its path."""
        name = time.strftime("health-bundle-%Y%m%dT%H%M%SZ", time.gmtime())
        path = Path(directory, f"{name}.tar.gz").absolute()
        path.parent.mkdir(parents=True, exist_ok=True)
        git_ignore.add(path.parent, ["health-bundle-*.tar.gz"])
        handle, temporary = tempfile.mkstemp(dir=path.parent, prefix=f".{name}.")  # with mode 0600
        try:
            with os.fdopen(handle, "wb") as file, tarfile.open(fileobj=file, mode="w:gz", compresslevel=6) as archive:
                for member_path, text in itertools.chain(report.items(), self._members()):
                    _add_member(archive, f"{name}/{member_path}", text.encode())
            Path(temporary).replace(path)
        finally:
            Path(temporary).unlink(missing_ok=True)
            shutil.rmtree(self._folder)
        return str(path)


def _add_member(archive: tarfile.TarFile, path: str, content: bytes) -> None:
    member = tarfile.TarInfo(path)
    member.size = len(content)
    member.mode = 0o600
    member.mtime = int(time.time())
    archive.addfile(member, io.BytesIO(content))


def _archive_path(host: str, name: str, api_host: str) -> str:
    """Return the path in the archive for a file of a host. No name from a host leads out of its folder."""
    path = posixpath.normpath(f"/{name.lstrip('/')}").rstrip("/")
    if host == api_host and path.startswith("/api/"):
        return path[1:]
    return f"hosts/{quote(host, safe=':')}{path}"

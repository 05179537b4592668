# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""systemd services: read their state, and restart them if they do not run with their current files.

The modification times of the files show whether a service has read them. So a run also completes an interrupted one.
"""

from __future__ import annotations

import contextlib
import glob
import os
import signal
import tempfile
import time
from collections.abc import Callable, Iterable, Sequence
from dataclasses import dataclass
from typing import TYPE_CHECKING

from .._common.changes import Change, ChangeFailed, file_change
from .._common.files import read_text, write_atomic
from .._common.problems import Failure
from .._common.scrubber import Scrubber

if TYPE_CHECKING:  # the program for backups imports this file without Ansible
    from ansible.module_utils.basic import AnsibleModule

Runner = Callable[[list[str]], tuple[int, str, str]]

UNIT_FOLDERS = ("/etc/systemd/system/", "/usr/lib/systemd/system/", "/lib/systemd/system/")
_PROPERTIES = (
    "LoadState",
    "ActiveState",
    "UnitFileState",
    "NeedDaemonReload",
    "StateChangeTimestampMonotonic",
    "MainPID",
)


@dataclass(frozen=True)
class Unit:
    """The state of one unit.

    Attributes:
        exists: systemd has loaded the unit.
        active: it runs or is starting.
        enabled: it starts at boot.
        needs_daemon_reload: its files have changed since systemd read them.
        since: its last start or reload in seconds since the epoch, or 0.0.
        replaced: the file of its program was replaced after it started.
    """

    exists: bool
    active: bool
    enabled: bool
    needs_daemon_reload: bool
    since: float
    replaced: bool = False

    def is_older_than(self, changed_at: float) -> bool:
        """Whether it runs and was last started before ``changed_at``, the modification time of a file.

        A time in the future is ignored. It means that the clock was set back.
        """
        return self.active and self.since < changed_at <= time.time()


def properties(output: str) -> list[dict[str, str]]:
    """The properties of each unit from the output of ``systemctl show``.

    The output has one block for each unit, and one line for each property. If a property has several lines, its value
    here has them, too.
    """
    units = []
    for block in output.split("\n\n"):
        unit: dict[str, str] = {}
        for name, separator, value in (line.partition("=") for line in block.splitlines()):
            if separator:
                unit[name] = f"{unit[name]}\n{value}" if name in unit else value
        if unit:
            units.append(unit)
    return units


def show(run: Runner, name: str) -> Unit:
    """The state of one unit. It does not have to exist."""
    _code, output, _error = run(["systemctl", "show", name, "--property=" + ",".join(_PROPERTIES)])
    values = next(iter(properties(output)), {})
    changed = int(values.get("StateChangeTimestampMonotonic") or 0) / 1e6
    return Unit(
        exists=values.get("LoadState") == "loaded",
        active=values.get("ActiveState") in ("active", "activating", "reloading"),
        enabled=values.get("UnitFileState") in ("enabled", "static", "indirect", "generated"),
        needs_daemon_reload=values.get("NeedDaemonReload") == "yes",
        since=time.time() - time.monotonic() + changed if changed else 0.0,
        replaced=is_replaced(values.get("MainPID", "0")),
    )


def control(run: Runner, *arguments: str) -> None:
    """Run ``systemctl``.

    Raises:
        ChangeFailed: with its output.
    """
    code, output, error = run(["systemctl", *arguments])
    if code != 0:
        raise ChangeFailed(
            f"systemctl {' '.join(arguments)}: found exit code {code} ({error.strip() or output.strip()}), "
            "expected 0 [CommandFailed]. Correct the cause."
        )


def is_replaced(pid: str) -> bool:
    """Whether the file of a running program was replaced or removed; see proc(5)."""
    with contextlib.suppress(OSError):  # without a process, the number is 0
        return os.readlink(f"/proc/{pid}/exe").endswith(" (deleted)")
    return False


def runs(name: str) -> bool:
    """Whether this host has a process with this name."""
    for path in glob.iglob("/proc/[0-9]*/comm"):
        try:
            if (read_text(path) or "").rstrip("\n") == name:
                return True
        except ProcessLookupError:  # it has ended
            continue
    return False


class ServiceFailed(Failure):
    """The service does not run with its files."""


class Service:
    """Writes the files of a service, and restarts the service if it has to read them again.

    Attributes:
        actions: the changes in their order. In check mode, the planned ones.
        diffs: the changes of files for Ansible's diff mode.
    """

    def __init__(self, module: AnsibleModule, name: str) -> None:
        self.module = module
        self.name = name
        self.actions: list[str] = []
        self.diffs: list[dict[str, str]] = []
        self._changes: list[tuple[Change, bool]] = []  # each with whether it is secret
        self._read: list[str] = []
        self._must_restart = False

    def write(
        self,
        path: str,
        content: str,
        mode: int = 0o644,
        validate: Sequence[str] = (),
        *,
        read_at_start: bool = True,
        secret: bool = False,
    ) -> None:
        """Write a file if its content differs.

        Args:
            path: the file.
            content: its content.
            mode: its mode, if it is not secret.
            validate: a command that checks the new content. ``%s`` is the path.
            read_at_start: the service reads the file only when it starts.
            secret: only root can read the file, and no diff shows its content.

        Raises:
            ServiceFailed: the command rejects the content. The file has not changed.
        """
        if read_at_start:
            self._read.append(path)
        for change in file_change(path, content, 0o600 if secret else mode):
            if validate:
                self._validate(path, content, validate)
            self._apply(f"write {path}", change, secret=secret)
            self._must_restart |= read_at_start
        if secret and os.path.exists(path) and not _is_secret(path):
            self._apply(f"hide {path}", Change(path, content, content, lambda: os.chmod(path, 0o600)), secret=True)

    def write_secret(self, path: str, content: str) -> None:
        """Write a secret file, or remove it if it has no content."""
        if content:
            self.write(path, content, secret=True)
        else:
            self.remove(path, secret=True)

    def reads(self, paths: Iterable[str]) -> None:
        """Also restart the service after changes of these files, which others write."""
        self._read.extend(paths)

    def remove(self, path: str, *, read_at_start: bool = True, secret: bool = False) -> None:
        """Remove a file if it exists."""
        before = read_text(path)
        if before is not None:
            self._apply(f"remove {path}", Change(path, before, "", lambda: os.unlink(path)), secret=secret)
            self._must_restart |= read_at_start

    def _apply(self, description: str, change: Change, *, secret: bool) -> None:
        secret = secret or _is_secret(change.subject)
        before, after = "(a secret)" if change.before else "", "(another secret)" if change.after else ""
        shown = Change(change.subject, before, after, change.apply) if secret else change
        self.actions.append(description)
        self.diffs.append(shown.diff())
        self._changes.append((change, secret))
        if not self.module.check_mode:
            change.apply()

    def _validate(self, path: str, content: str, command: Sequence[str]) -> None:
        """Check the new content before the file changes."""
        if self.module.get_bin_path(command[0]) is None and self.module.check_mode:
            return  # the same run installs the program first
        with tempfile.NamedTemporaryFile("w", suffix=os.path.basename(path)) as candidate:
            candidate.write(content)
            candidate.flush()
            argv = [part.replace("%s", candidate.name) for part in command]
            # If a script has its own user, keepalived 2.2.7 sends SIGTERM to its process group after the check
            # (lib/notify.c, check_script_secure).
            before = signal.signal(signal.SIGTERM, signal.SIG_IGN)
            try:
                code, output, error = self.module.run_command(argv)
            finally:
                signal.signal(signal.SIGTERM, before)
        if code != 0:
            raise ServiceFailed(
                f"{path}: found settings that {command[0]} rejects, expected valid settings [InvalidConfiguration]. "
                f"Correct them: {error.strip() or output.strip()}"
            )

    def act(self, description: str, *argv: str) -> None:
        """Run a command, except in check mode.

        Raises:
            ServiceFailed: the command fails.
        """
        self.actions.append(description)
        if self.module.check_mode:
            return
        code, output, error = self.module.run_command(list(argv))
        if code != 0:
            self.fail(f"that it could not {description} ({error.strip() or output.strip()})")

    def fail(self, found: str) -> None:
        """
        Raises:
            ServiceFailed: with this state and the end of the journal.
        """
        raise ServiceFailed(
            f"{self.name}: found {found}, expected it to run with its files [ServiceFailed]. Correct the cause. Its "
            f"journal ends with:\n{self.journal()}"
        )

    def settle(
        self,
        *,
        enabled: bool | None = None,
        started: bool = False,
        on_change: str = "restart",
        follows_program: bool = False,
    ) -> None:
        """Enable, start, restart or reload the service if this is needed.

        Args:
            enabled: whether it starts at boot; None to keep this.
            started: start it if it does not run.
            on_change: restart or reload.
            follows_program: also restart it if the file of its program was replaced.

        Raises:
            ServiceFailed: the unit does not exist, or a command fails.
        """
        unit = show(self.module.run_command, self.name)
        unit_files_written = any(change.subject.startswith(UNIT_FOLDERS) for change, _secret in self._changes)
        # `systemctl enable` and `disable` also reload, which takes 0.3 s of processor time.
        reloads_later = unit.exists and enabled not in (None, unit.enabled)
        if (unit.needs_daemon_reload or unit_files_written) and not reloads_later:
            self.act("reload systemd", "systemctl", "daemon-reload")
            if not self.module.check_mode:
                unit = show(self.module.run_command, self.name)
        if not unit.exists and not self.module.check_mode:
            raise ServiceFailed(
                f"{self.name}: found no such unit, expected a systemd unit [MissingUnit]. Install its package."
            )
        if enabled is not None and enabled != unit.enabled:
            verb = "enable" if enabled else "disable"
            self.act(f"{verb} {self.name}", "systemctl", verb, self.name)
        changed_at = max((os.stat(path).st_mtime for path in self._read if os.path.exists(path)), default=0.0)
        if unit.active and unit.replaced and follows_program:
            self.act(f"restart {self.name}", "systemctl", "restart", self.name)
        elif unit.active and (self._must_restart or unit.is_older_than(changed_at)):
            self.act(f"{on_change} {self.name}", "systemctl", on_change, self.name)
        elif started and not unit.active:
            self.act(f"start {self.name}", "systemctl", "start", self.name)

    def roll_back(self) -> bool:
        """Restore the old files and restart the service. Return whether there was a change."""
        for change, secret in reversed(self._changes):
            if change.before:
                write_atomic(change.subject, change.before.encode(), 0o600 if secret else 0o644)
            else:
                with contextlib.suppress(FileNotFoundError):
                    os.unlink(change.subject)
        if any(change.subject.startswith(UNIT_FOLDERS) for change, _secret in self._changes):
            self.module.run_command(["systemctl", "daemon-reload"])
        if self._changes:
            self.module.run_command(["systemctl", "restart", self.name])
        return bool(self._changes)

    def journal(self) -> str:
        """The last lines of the service's journal, without secrets."""
        argv = ["journalctl", "--unit", self.name, "--lines", "10", "--no-pager"]
        return Scrubber().text(self.module.run_command(argv)[1])


def _is_secret(path: str) -> bool:
    """Whether only the owner of a file can read it."""
    return os.path.exists(path) and not os.stat(path).st_mode & 0o077

# SPDX-License-Identifier: GPL-3.0-or-later
"""Interrupts runs: kills the controller with all its processes, or powers off a host."""

from __future__ import annotations

import functools
import json
import shutil
import subprocess
import time
from collections.abc import Callable, Sequence
from pathlib import Path
from typing import Any

import signs
from kubelab.cgroups import ControlGroup
from kubelab.lab import Lab
from kubelab.processes import spawn
from kubelab.settings import HOSTS
from points import BOUNDARY, POWER_LOSS, POWER_OFF, Point, task_of
from support import ROOT, STATE, eventually, lab

from ansible_collections.kubeadm.ha.plugins.module_utils._pki import x509

GROUP = "controller"
"""The control group of the run's processes. It is necessary because Ansible's workers have their own sessions."""

LONGEST_RUN_SECONDS = 2400.0
"""The time limit for a run to reach the point or end."""

GRACE_SECONDS = 30.0
"""How long a run may continue after a host lost its power. Usually, it fails within this time."""

LOG = STATE / "logs" / "chaos-interrupted.log"
BOUNDARIES = STATE / "logs" / "chaos-boundaries.jsonl"


class Controller:
    """A run of a playbook that can be killed. For ``halt`` and ``tested``, see the callback ``boundaries``.

    Runs side by side need their own ``group`` and ``log``. ``env`` has more environment variables.
    """

    def __init__(
        self,
        book: str,
        inventory: Path,
        arguments: Sequence[str],
        halt: list[Any] | None = None,
        tested: list[Any] | None = None,
        *,
        group: str = GROUP,
        log: Path = LOG,
        env: dict[str, str] | None = None,
    ) -> None:
        self._boundaries = BOUNDARIES if log == LOG else log.with_suffix(".boundaries")
        self._group = ControlGroup(group)
        self._group.kill()
        for path in (log, self._boundaries):
            path.parent.mkdir(parents=True, exist_ok=True)
            path.write_text("")
        environment = {
            "ANSIBLE_CONFIG": str(ROOT / "ansible.cfg"),
            "ANSIBLE_FORCE_COLOR": "0",
            "ANSIBLE_CALLBACK_PLUGINS": str(ROOT / "tests/shared/callbacks"),
            "ANSIBLE_CALLBACKS_ENABLED": "boundaries",
            "KUBEADM_HA_BOUNDARIES": str(self._boundaries),
            "KUBEADM_HA_HALT": json.dumps(halt),
            "KUBEADM_HA_TESTED": json.dumps(tested),
            **(env or {}),
        }
        command = ["ansible-playbook", book, "-i", inventory, *arguments]
        self._process = spawn(command, self._group, log, environment, ROOT)

    def wait(self, condition: Callable[[], bool], seconds: float, pause: float = 0.005) -> bool:
        """Return whether the condition became true before the run ended and before the time limit."""
        deadline = time.monotonic() + seconds
        while time.monotonic() < deadline:
            if condition():
                return True
            if self._process.poll() is not None:
                return False
            time.sleep(pause)
        return False

    def end(self) -> int:
        """Wait for the run's end. Return its exit code."""
        try:
            return self._process.wait(LONGEST_RUN_SECONDS)
        finally:
            self.kill()

    def kill(self) -> None:
        """Kill the run and all its processes on this machine. Its processes on hosts continue."""
        self._group.kill()
        self._process.wait()
        self._group.remove()

    @property
    def boundaries(self) -> list[dict[str, Any]]:
        """The lines that the callback ``boundaries`` has written so far."""
        return [json.loads(line) for line in self._boundaries.read_text().splitlines()]

    @property
    def halted(self) -> tuple[Any, ...] | None:
        """Where the callback has halted the run."""
        return tuple(self.boundaries[-1]["halted"]) if '"halted"' in self._boundaries.read_text() else None


def record(book: str, inventory: Path, arguments: Sequence[str]) -> list[dict[str, Any]]:
    """Complete a run of a playbook, and return its boundaries."""
    run = Controller(book, inventory, arguments)
    code = run.end()
    assert code == 0, LOG.read_text()[-4000:]
    return run.boundaries


def interrupt(
    point: Point,
    sign: signs.Sign | None,
    book: str,
    inventory: Path,
    arguments: Sequence[str],
    grace: float = GRACE_SECONDS,
) -> bool:
    """Start a run and interrupt it at a point. Return whether it reached the point.

    Args:
        point: the point.
        sign: appears when the run reaches the point. None for a boundary.
        book, inventory, arguments: of the run.
        grace: how many seconds the run may continue after a host lost its power.
    """
    if sign and sign.exists():
        return False
    run = Controller(book, inventory, arguments, task_of(point) if point.how == BOUNDARY else None)
    try:
        arrived = sign.exists if sign else lambda: bool(run.halted)
        reached = run.wait(arrived, LONGEST_RUN_SECONDS)
        if reached and sign and point.how in (POWER_OFF, POWER_LOSS):
            power_off(sign.host)
            run.wait(lambda: False, grace)
    finally:
        run.kill()
    if reached and sign and point.how == POWER_LOSS:
        signs.path_on_disk(sign.host, sign.path).write_text("")
    if reached and sign and point.how in (POWER_OFF, POWER_LOSS):
        power_on(sign.host)
    return reached


def power_off(name: str) -> None:
    """Freeze all processes of a host, and then power it off."""
    machines = Lab.active()
    machines.machines[name].group.set_frozen(True)
    machines.power_off([HOSTS[name]])


def power_on(name: str) -> None:
    """Boot a host, and wait for the API servers of all complete control planes."""
    lab("power-on", name)
    for machine in Lab.active().installed:
        if machine.running and _has_served(machine.host.name):
            eventually(functools.partial(_serves, machine.host.name), f"the API server of {machine.host.name} answers")


def _has_served(name: str) -> bool:
    kubelet = signs.file(name, f"{signs.KUBERNETES}/kubelet.conf", holds="kubelet-client-current.pem")
    # With an empty manifest after a power loss, the API server starts only after the next run.
    server = signs.file(name, f"{signs.KUBERNETES}/manifests/kube-apiserver.yaml", holds="kube-apiserver")
    return kubelet.exists() and server.exists() and _has_certificate(name)


def _has_certificate(name: str) -> bool:
    """Whether the API server's certificate matches its key. If not, only the next run replaces the certificate."""
    certificate, key = (signs.path_on_disk(name, f"{signs.KUBERNETES}/pki/apiserver.{kind}") for kind in ("crt", "key"))
    try:
        return x509.parse(certificate.read_text()).public_key_hash == x509.private_key_hash(key.read_text())
    except (OSError, ValueError):
        return False


def _serves(name: str) -> bool:
    return signs.found(name, "/api/v1/namespaces/default") is not None


def require_own_lab() -> None:
    """Protect the lab of another clone, which `lab down` would remove.

    Raises:
        LabError: the lab of another clone is running.
    """
    Lab().refuse_another()


def boot_new_lab(*names: str) -> None:
    """Remove the lab, and boot these hosts."""
    require_own_lab()
    lab("down")
    lab("up", *names)


def switch_off(*names: str) -> None:
    """Power off hosts, if they exist and are on."""
    machines = Lab.active()
    machines.power_off([HOSTS[name] for name in names if machines.machines[name].installed])


def reinstall(*names: str) -> None:
    """Boot hosts with new disks. Names and addresses stay."""
    switch_off(*names)
    for machine in (Lab.active().machines[name] for name in names):
        if machine.installed:
            shutil.rmtree(machine.folder)
    lab("up", *names)


def commit() -> str:
    """The tested commit, with ``-dirty`` if the collection has uncommitted changes."""
    git = ["git", "-C", str(ROOT)]
    name = subprocess.run([*git, "rev-parse", "--short", "HEAD"], capture_output=True, text=True, check=True).stdout
    changed = [*git, "diff", "--quiet", "HEAD", "--", "playbooks", "plugins", "roles"]
    return name.strip() + ("-dirty" if subprocess.run(changed, check=False).returncode else "")

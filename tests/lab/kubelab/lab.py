# SPDX-License-Identifier: GPL-3.0-or-later
"""All hosts of the lab, the services for them, and the record of the active lab on this machine."""

from __future__ import annotations

import fcntl
import json
import shutil
import sys
from collections.abc import Callable, Iterable, Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path
from typing import TypeVar

from . import cgroups, firewall, network, progress, sysctls, variables
from .build import Build
from .cgroups import ControlGroup
from .errors import LabError
from .machine import Machine
from .processes import Process, boot_id, launch
from .settings import ACTIVE_RECORD, CONTROLLER_ADDRESS, HOSTS, LAB_SOURCES, MIRROR_PORT, PACKAGE, STATE, Host
from .ssh import Ssh

MIRROR_GROUP = "mirror"

Item = TypeVar("Item")


@dataclass(frozen=True)
class HostStatus:
    """One line of `lab status`."""

    host: str
    address: str
    state: str
    """running, frozen, cut, "cut from PEER ..." or off."""
    uptime_seconds: int | None
    memory_bytes: int


class Lab:
    """A lab whose files are in one clone's state directory."""

    def __init__(self, state: Path = STATE) -> None:
        self.state = state
        self.logs = state / "logs"
        self.ssh = Ssh(state)
        self.machines = {name: Machine(host, state, self.ssh, self.logs) for name, host in HOSTS.items()}
        self._mirror_record = state / "hosts" / "mirror.json"
        self._kubectl = state / "kubectl"

    @classmethod
    def active(cls) -> Lab:
        """The active lab of this machine, also of another clone, and also after a crash. Otherwise this clone's."""
        return cls(Path(record["state"])) if (record := _read_record()) else cls()

    @property
    def installed(self) -> list[Machine]:
        """Hosts that have a disk, on or off."""
        return [machine for machine in self.machines.values() if machine.installed]

    @property
    def running(self) -> list[str]:
        """Names of the hosts that are on."""
        return [name for name, machine in self.machines.items() if machine.running]

    def up(self, names: Iterable[str], build: Build) -> list[str]:
        """Boot the hosts that are off, and return their names."""
        with exclusive():
            self._claim()
            with progress.step("network, keys and mirror"):
                sysctls.raise_needed()
                network.up()
                self.ssh.prepare()
                self._serve(build.mirror, build.variables["cluster_kubernetes_version"])
            missing = [self.machines[name] for name in names if not self.machines[name].running]
            booted = [machine.host.name for machine in missing]
            if missing:
                with progress.step(f"boot {' '.join(booted)}"):
                    together(missing, lambda machine: self._boot(machine, build))
            return booted

    def refuse_another(self) -> None:
        """Raise an error if the lab of another clone runs on this machine."""
        other = Lab.active()
        if other.state != self.state and other.running:
            raise LabError(
                "this machine",
                found=f"the lab of another clone: {' '.join(other.running)}, in {other.state}",
                expected="one lab on a machine",
                do=f"run `{LAB_SOURCES / 'lab'} down`, which removes the active lab",
            )

    def _claim(self) -> None:
        """Make this lab the active one. Remove a crashed lab of another clone first."""
        self.refuse_another()
        record = _read_record()
        if record and Path(record["state"]) != self.state:
            with progress.step(f"remove the crashed lab of {record['state']}"):
                Lab.active()._take_down()
            record = None
        if not record or record["boot"] != boot_id():
            _write_record({"state": str(self.state), "boot": boot_id(), "sysctls": sysctls.read()})

    def _serve(self, tree: Path, version: str) -> None:
        """Start the web server of the mirror for this folder, unless it runs."""
        self._kubectl.unlink(missing_ok=True)
        # This machine may have no kubectl of its own.
        self._kubectl.symlink_to(tree / f"release/v{version}/bin/linux/amd64/kubectl")
        present = Process.load(self._mirror_record)
        if present and present.alive and str(tree) in present.command:
            return
        ControlGroup(MIRROR_GROUP).kill()
        self._mirror_record.parent.mkdir(parents=True, exist_ok=True)
        command = [sys.executable, PACKAGE / "mirror_server.py", tree, CONTROLLER_ADDRESS, str(MIRROR_PORT)]
        launch(command, ControlGroup(MIRROR_GROUP), self.logs / "mirror.log").save(self._mirror_record)

    @staticmethod
    def _boot(machine: Machine, build: Build) -> None:
        if not machine.installed:
            machine.install(build.bases[machine.host.suite], build.stores if machine.host.runs_containers else {})
        machine.power_on()
        machine.wait_for_ssh()

    def power_on(self, hosts: Iterable[Host]) -> None:
        """Boot hosts that are off. Running hosts do not change."""
        machines = [self.require(host, installed=True) for host in hosts]
        together([machine for machine in machines if not machine.running], self._power_on)

    @staticmethod
    def _power_on(machine: Machine) -> None:
        machine.power_on()
        machine.wait_for_ssh()

    def power_off(self, hosts: Iterable[Host]) -> None:
        """Kill hosts, like a power failure."""
        together([self.require(host, installed=True) for host in hosts], Machine.power_off)

    def reinstall(self, hosts: Iterable[Host], build: Build) -> None:
        """Kill hosts, and boot them with empty disks and the same names."""
        machines = [self.require(host, installed=True) for host in hosts]
        firewall.up()  # the mirror may have other addresses now
        together(machines, lambda machine: self._reinstall(machine, build))

    @classmethod
    def _reinstall(cls, machine: Machine, build: Build) -> None:
        machine.power_off()
        machine.remove()
        cls._boot(machine, build)

    def require(self, host: Host, *, installed: bool = False, running: bool = False) -> Machine:
        """The machine of a host. Raise an error if it does not have the required state."""
        machine = self.machines[host.name]
        if running and not machine.running:
            do = f"run `lab power-on {host.name}`" if machine.installed else f"run `lab up {host.name}`"
            raise LabError(f"host {host.name}", found="it is off", expected="a running host", do=do)
        if installed and not machine.installed:
            raise LabError(f"host {host.name}", found="it was never booted", do=f"run `lab up {host.name}`")
        return machine

    def status(self) -> list[HostStatus]:
        """The status of all installed hosts, in the order of ``HOSTS``."""
        partial_cuts = network.cut_from() if network.exists() else {}
        return [self._status(machine, partial_cuts.get(machine.host.name, [])) for machine in self.installed]

    @staticmethod
    def _status(machine: Machine, cut_from: list[str]) -> HostStatus:
        supervisor = machine.supervisor
        if not supervisor:
            state = "off"
        elif machine.group.frozen:
            state = "frozen"
        elif network.unplugged(machine.host):
            state = "cut"
        elif cut_from:
            state = f"cut from {' '.join(cut_from)}"
        else:
            state = "running"
        uptime = int(supervisor.uptime) if supervisor else None
        memory = machine.group.memory if supervisor else 0
        return HostStatus(machine.host.name, machine.host.address, state, uptime, memory)

    def down(self) -> None:
        """Remove everything of the lab except its logs."""
        with exclusive():
            self._take_down()

    def _take_down(self) -> None:
        groups = sorted({*cgroups.left_over(), *self.machines, MIRROR_GROUP})
        together([ControlGroup(name) for name in groups], _end_group)
        if network.usable():
            network.down()
        cgroups.remove_all()
        if (record := _read_record()) and record["boot"] == boot_id():
            sysctls.restore(record["sysctls"])
        if (self.state / "hosts").exists():
            shutil.rmtree(self.state / "hosts")
        for path in (self._kubectl, *self.ssh.files, *variables.files(self.state), *variables.kubeconfigs(self.state)):
            shutil.rmtree(path) if path.is_dir() and not path.is_symlink() else path.unlink(missing_ok=True)
        ACTIVE_RECORD.unlink(missing_ok=True)


def _end_group(group: ControlGroup) -> None:
    if remaining := group.kill():
        found = f"processes {sorted(remaining)} still run after SIGKILL"
        raise LabError(f"control group {group.name}", found=found, do="run `lab down` again")
    group.remove()


def together(items: list[Item], work: Callable[[Item], None]) -> None:
    """Do the work for all items in parallel. Raise the first error after all have ended."""
    if not items:
        return
    with ThreadPoolExecutor(len(items)) as pool:
        for result in [pool.submit(work, item) for item in items]:
            result.result()


def _read_record() -> dict | None:
    try:
        return json.loads(ACTIVE_RECORD.read_text())
    except (FileNotFoundError, json.JSONDecodeError):
        return None


def _write_record(record: dict) -> None:
    half = ACTIVE_RECORD.with_suffix(".new")
    half.write_text(json.dumps(record, indent=2) + "\n")
    half.rename(ACTIVE_RECORD)


@contextmanager
def exclusive() -> Iterator[None]:
    """Allow one command at a time that creates, copies or removes the lab of this machine."""
    with ACTIVE_RECORD.with_suffix(".lock").open("w") as lock:
        try:
            fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except BlockingIOError:
            with progress.step("wait for another command of the lab"):
                fcntl.flock(lock, fcntl.LOCK_EX)
        yield

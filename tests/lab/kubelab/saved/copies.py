# SPDX-License-Identifier: GPL-3.0-or-later
"""Copies a lab into a saved state, and back."""

from __future__ import annotations

import contextlib
import shutil
import signal
import time
from collections.abc import Iterator, Sequence
from pathlib import Path

from .. import progress, readiness, shell, variables
from ..build import Build
from ..errors import LabError
from ..lab import Lab, exclusive, together
from ..machine import Machine, link_store
from . import images
from .catalog import Catalog, Record, code_digest

IMAGE_STORES = ("containerd", "docker")
OTHER_PARTS = ("upper", "kubelet", "etcd", "base.json")

RECIPE = "recipe"
"""With this file in the lab's folder ``hosts``, tests note how they have built the cluster."""

STALE = "stale"
"""With this file in the same folder, a load notes that its state was stale."""


def save(lab: Lab, name: str) -> None:
    """Save the lab, which keeps running. An earlier state of this name stays until the new one is complete."""
    catalog = Catalog(lab.state)
    target = catalog.folder(name)
    with exclusive():
        if not lab.installed:
            raise LabError("the lab", found="it has no hosts", do="run `make cluster` or `lab up` first")
        with progress.step("look at the cluster and its images"):
            record = _describe(lab)
        catalog.root.mkdir(mode=0o700, exist_ok=True)  # the disks have private keys
        with _scratch(catalog) as scratch, progress.step(f"save {' '.join(record.hosts)} as {name}"):
            copy = scratch / "new"
            with _frozen(lab.installed):
                together(record.hosts, lambda host: _copy_disk(lab.state, copy, host))
            _copy_files(lab, lab.state, copy)
            record.write(copy)
            if target.exists():
                target.rename(scratch / "old")
            copy.rename(target)
        _flush(target)


def load(lab: Lab, source: Path, record: Record, build: Build) -> None:
    """Replace the lab with a copy of a saved state, and boot the hosts that were on."""
    lab.down()
    with exclusive(), progress.step(f"copy the disks of {source.name}"):
        together(record.hosts, lambda host: _copy_disk(source, lab.state, host))
        _copy_files(lab, source, lab.state)
        if record.why_stale():
            (lab.state / "hosts" / STALE).touch()
        for machine in lab.installed:
            machine.update_mirrors()
        _flush(lab.state)
    lab.up(record.running, build)


def forget(lab: Lab, name: str) -> None:
    """Delete a state. An interruption leaves no incomplete state under its name."""
    catalog = Catalog(lab.state)
    folder = catalog.existing(name)
    with exclusive(), _scratch(catalog) as scratch:
        folder.rename(scratch / "old")


def _describe(lab: Lab) -> Record:
    kubeconfig = lab.state / "kubeconfig"
    # The API learns only later that a host is gone.
    faults = [f"{entry.host} is {entry.state}" for entry in lab.status() if entry.state != "running"]
    if not faults:
        faults = readiness.why_not_ready(lab, kubeconfig) if kubeconfig.exists() else [f"there is no {kubeconfig}"]
    if faults:
        progress.say(f"warning: a load of this state will not wait for a cluster, because {'; '.join(faults)}")
    return Record(
        saved_at=time.time(),
        code=code_digest(),
        cache_folders=sorted({str(machine.base) for machine in lab.installed}),
        versions=variables.read(lab.state).get("lab_versions", []),
        hosts=[machine.host.name for machine in lab.installed],
        running=lab.running,
        ready=not faults,
        images=images.names(lab),
        has_stale_origin=(lab.state / "hosts" / STALE).exists(),
    )


@contextlib.contextmanager
def _scratch(catalog: Catalog) -> Iterator[Path]:
    """Yield an empty folder. Its name is fixed, so that the next command removes what a killed one has left."""
    folder = catalog.root / ".scratch"
    shutil.rmtree(folder, ignore_errors=True)
    folder.mkdir()
    try:
        yield folder
    finally:
        shutil.rmtree(folder, ignore_errors=True)


@contextlib.contextmanager
def _frozen(machines: Sequence[Machine]) -> Iterator[None]:
    """Freeze all hosts, so that their disks show one moment, as after a power failure of all of them."""
    groups = [machine.group for machine in machines if machine.running and not machine.group.frozen]
    # By default, these signals would end the program and leave the hosts frozen.
    handlers = {number: signal.signal(number, signal.default_int_handler) for number in (signal.SIGHUP, signal.SIGTERM)}
    try:
        for group in groups:
            group.set_frozen(True)
        for group in groups:
            group.wait_until_frozen()
        yield
    finally:
        for group in groups:
            group.set_frozen(False)
        for number, handler in handlers.items():
            signal.signal(number, handler)


def _copy_disk(source: Path, target: Path, host: str) -> None:
    disk, copy = source / "hosts" / host, target / "hosts" / host
    for name in ("work", "root", *IMAGE_STORES):
        (copy / name).mkdir(parents=True)
    # The layers of running containers are linked, too. They still change, but a boot starts new containers.
    for name in IMAGE_STORES:
        link_store(disk / name, copy / name)
    for name in OTHER_PARTS:
        _copy(disk / name, copy / name)


def _copy_files(lab: Lab, source: Path, target: Path) -> None:
    """Copy the SSH keys, the inventory and the kubeconfigs."""
    names = [path.name for path in (*lab.ssh.files, *variables.files(source), *variables.kubeconfigs(source))]
    for name in (*names, f"hosts/{RECIPE}"):
        if (source / name).exists():
            _copy(source / name, target / name)


def _flush(folder: Path) -> None:
    """Write the copy to the disk now. The kernel would do it during the next test, and make etcd wait for seconds."""
    shell.output(["sync", "--file-system", folder])


def _copy(source: Path, target: Path) -> None:
    """Copy with cp, which keeps the devices and attributes by which an overlay marks deleted files."""
    shell.output(["cp", "--archive", "--reflink=auto", "--no-target-directory", source, target])

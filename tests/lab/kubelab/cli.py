# SPDX-License-Identifier: GPL-3.0-or-later
"""The lab's command line."""

from __future__ import annotations

import argparse
import dataclasses
import json
import os
import sys
import time
from collections.abc import Callable, Iterable, Sequence
from pathlib import Path

from . import imitations, network, progress, readiness, registry
from .artifacts import images
from .build import Build, build, build_disk, build_vagrant_box, choose
from .cache import Cache
from .errors import LabError, UsageError
from .lab import HostStatus, Lab
from .releases import Release
from .saved import copies
from .saved.catalog import Catalog
from .settings import (
    CONTROLLER,
    HOSTS,
    STATE,
    SUITE,
    TOPOLOGIES,
    VIRTUAL_MACHINE,
    Host,
    cache_directory,
    host,
)
from .variables import MIRROR, read, variables, write_inventory
from .virtual import VirtualMachine

FAILED, MISUSED = 1, 2

Command = Callable[[argparse.Namespace], None]


def main(arguments: Sequence[str] | None = None) -> int:
    """Run one command, and return 0 for success, 1 for a failure, or 2 for a wrong command line."""
    options = parser().parse_args(arguments)
    # All users of a host must be able to read the folders that are created for it.
    os.umask(0o022)
    try:
        if os.geteuid() != 0:
            raise LabError("user", found=f"number {os.geteuid()}", expected="root (0)", do="run the command with sudo")
        options.run(options)
    except UsageError as error:
        print(f"lab: {error}", file=sys.stderr)
        return MISUSED
    except LabError as error:
        print(f"lab: {error}", file=sys.stderr)
        return FAILED
    except KeyboardInterrupt:
        print("lab: interrupted. Run the same command to continue, or `lab down` to remove everything", file=sys.stderr)
        return FAILED
    return 0


def parser() -> argparse.ArgumentParser:
    """The parser with all commands."""
    top = argparse.ArgumentParser(
        prog="lab",
        description="Run several hosts on this machine, to test kubeadm clusters.",
        epilog=f"Hosts: {' '.join(HOSTS)}. The cache is in $LAB_CACHE, now {cache_directory()}.",
    )
    commands = top.add_subparsers(title="commands", metavar="COMMAND", required=True)

    def command(name: str, run: Command, what: str, more: str = "") -> argparse.ArgumentParser:
        added = commands.add_parser(name, help=what, description=f"{what}. {more}".strip())
        added.set_defaults(run=run)
        return added

    add = command("build", _build, "Build everything that hosts need", "`lab up` also builds what is missing.")
    _add_version(add)

    add = command("release", _release, "Print the version of Kubernetes, its programs and its images, as JSON")
    _add_version(add)

    add = command("up", _up, "Boot hosts, and wait for SSH", "Running hosts do not change.")
    add.add_argument("hosts", nargs="*", metavar="HOST", help="boot only these hosts")
    add.add_argument("--topology", choices=TOPOLOGIES, help="which hosts to boot (default: $TOPOLOGY, or stacked)")
    _add_version(add)

    command("down", _down, "Remove the lab", f"Logs, saved states, the cache and {VIRTUAL_MACHINE} stay.")

    add = command("save", _save, "Save the disks, keys, inventory and kubeconfig", "The lab keeps running.")
    add.add_argument("name", metavar="NAME", help="a state of this name is replaced")
    add = command("load", _load, "Replace the lab with a saved state", "It waits for a cluster that was ready.")
    add.add_argument("name", metavar="NAME")
    add.add_argument("--stale", action="store_true", help="also load a state that no longer fits the code")
    command("saved", _saved, "Show the saved states")
    add = command("forget", _forget, "Delete a saved state")
    add.add_argument("name", metavar="NAME")

    add = command("status", _status, "Show the hosts")
    add.add_argument("--json", action="store_true", help="print JSON")

    add = command("ssh", _ssh, "Run a command, or a shell, on a host")
    add.add_argument("host", metavar="HOST")
    add.add_argument("words", nargs=argparse.REMAINDER, metavar="CMD", help="without it: an interactive shell")

    add = command("logs", _logs, "Show a host's journal", "Without a journal, show the console of the last boot.")
    add.add_argument("host", metavar="HOST")
    add.add_argument("-f", "--follow", action="store_true", help="continue with new lines; the host must run")

    add = command("power-off", _power_off, "Kill hosts, like a power failure", "Their disks stay.")
    add.add_argument("hosts", nargs="+", metavar="HOST")
    add = command("power-on", _power_on, "Boot hosts that are off, from their own disks", "This also ends all cuts.")
    add.add_argument("hosts", nargs="+", metavar="HOST")

    add = command("reinstall", _reinstall, "Kill hosts, and boot them with empty disks", "Names and addresses stay.")
    add.add_argument("hosts", nargs="+", metavar="HOST")
    _add_version(add)

    add = command("imitate", _imitate, "Make hosts more like those of users", "tests/lab/README.md has the kinds.")
    add.add_argument("kind", choices=imitations.KINDS)
    add.add_argument("hosts", nargs="+", metavar="HOST")

    add = command("registry", _registry, "Start a registry with all images", "It prints the variables to use it.")
    add.add_argument("archives", nargs="*", type=Path, metavar="ARCHIVE", help="push these from docker save instead")
    _add_version(add)

    add = command("freeze", _freeze, "Stop all processes of hosts", "The kernel still answers pings.")
    add.add_argument("hosts", nargs="+", metavar="HOST")
    add = command("thaw", _thaw, "Continue frozen hosts")
    add.add_argument("hosts", nargs="+", metavar="HOST")

    peers = f"cut from these hosts only; `{CONTROLLER}` is this machine"
    add = command("cut", _cut, "Disconnect a host from the network", "With --from, only from some hosts.")
    add.add_argument("host", metavar="HOST")
    add.add_argument("--from", dest="peers", nargs="+", default=[], metavar="PEER", help=peers)
    add = command("heal", _heal, "Undo cuts of a host", "Without --from, undo all of them.")
    add.add_argument("host", metavar="HOST")
    add.add_argument("--from", dest="peers", nargs="+", default=[], metavar="PEER", help=peers.replace("cut", "healed"))

    add = command("vm", _vm_up, f"Control the virtual machine {VIRTUAL_MACHINE}", "It has its own kernel.")
    verbs = add.add_subparsers(title="commands", metavar="COMMAND", required=True)
    for verb, run, what in (
        ("up", _vm_up, "boot it with an empty disk, and wait for SSH"),
        ("reboot", _vm_reboot, "shut it down, and boot it again"),
        ("down", _vm_down, "kill it, and delete its disk"),
        ("ssh", _vm_ssh, "run a command, or a shell, on it"),
    ):
        added = verbs.add_parser(verb, help=what, description=f"{what[0].upper()}{what[1:]}.")
        added.set_defaults(run=run)
        if verb == "up":
            added.add_argument("--in-lab", action="store_true", help="make it a host on the running lab's network")
    added.add_argument("words", nargs=argparse.REMAINDER, metavar="CMD", help="without it: an interactive shell")

    command("vagrant-box", _vagrant_box, "Build a box of Debian for Vagrant with libvirt, and print its path")

    command("clean", _clean, "Delete the cache", "The lab must be down.")
    return top


def _add_version(command: argparse.ArgumentParser) -> None:
    command.add_argument(
        "--kubernetes-programs",
        metavar="DIR[:DIR...]",
        default=os.environ.get("KUBERNETES_PROGRAMS"),
        help="folders with the programs of Kubernetes, one for each version (default: $KUBERNETES_PROGRAMS, or the "
        "newest version in the cache, the download server of Kubernetes, conda-forge, or Debian's source package)",
    )
    command.add_argument(
        "--kubernetes-version",
        metavar="VERSION[:VERSION...]",
        default=os.environ.get("KUBERNETES_VERSION"),
        help="the first version of clusters, such as 1.33 or 1.33.4, and more versions for upgrades (default: "
        "$KUBERNETES_VERSION, or the newest available one)",
    )


def _chosen(options: argparse.Namespace, lab: Lab) -> tuple[Cache, Path, list[Release]]:
    """The cache, the log of builds, and the releases. By default, a running lab keeps its version."""
    cache, log = Cache(cache_directory(), lab.logs), lab.logs / "build.log"
    folders, version = options.kubernetes_programs, options.kubernetes_version
    if lab.running and not folders and not version:
        version = ":".join(read(lab.state).get("lab_versions", []))
    return cache, log, choose(cache, log, folders, version)


def _built(options: argparse.Namespace, lab: Lab, names: Iterable[str] = ()) -> Build:
    cache, log, offered = _chosen(options, lab)
    return build(cache, log, offered, {SUITE, *(host(name).suite for name in names)})


def _build(options: argparse.Namespace) -> None:
    _built(options, Lab())
    progress.say(f"everything is built, see {cache_directory()}")


def _release(options: argparse.Namespace) -> None:
    cache, _log, offered = _chosen(options, Lab())
    found = variables(cache, offered)
    shown = {"version": offered[0].version, "programs": str(cache.get(offered[0].programs) / "bin")}
    print(json.dumps(shown | {key: found[f"lab_{key}"] for key in ("images", "etcd", "versions")}, indent=2))


def _up(options: argparse.Namespace) -> None:
    topology = options.topology or os.environ.get("TOPOLOGY") or "stacked"
    if topology not in TOPOLOGIES:
        raise UsageError("TOPOLOGY", found=topology, expected=f"one of {' '.join(TOPOLOGIES)}")
    names = [host(name).name for name in options.hosts] or TOPOLOGIES[topology]
    lab = Lab()
    lab.refuse_another()
    built = _built(options, lab, names)
    booted = lab.up(names, built)
    write_inventory(lab.state, None if options.hosts else topology, built.variables)
    progress.say(f"up: {' '.join(names)}" + ("" if booted else " (they were already running)"))
    print(f"ssh -F {lab.ssh.config} {names[0]}")
    print(f"downloads for hosts: {MIRROR}")


def _down(options: argparse.Namespace) -> None:
    lab = Lab.active()
    with progress.step(f"remove the lab of {lab.state}"):
        lab.down()


def _save(options: argparse.Namespace) -> None:
    lab = Lab()
    lab.refuse_another()
    copies.save(lab, options.name)


def _load(options: argparse.Namespace) -> None:
    lab, name = Lab(), options.name
    lab.refuse_another()
    catalog = Catalog(lab.state)
    record = catalog.record(name)
    if reason := record.why_stale():
        advice = "build and save it again"
        if record.missing_from_cache():
            raise LabError(f"state {name}", found=reason, do=advice)
        if not options.stale:
            raise LabError(f"state {name}", found=reason, do=f"{advice}, or run `lab load {name} --stale`")
        progress.say(f"warning: state {name} is stale: {reason}")
    cache, log = Cache(cache_directory(), lab.logs), lab.logs / "build.log"
    built = build(cache, log, choose(cache, log, None, ":".join(record.versions)))
    copies.load(lab, catalog.folder(name), record, built)
    if record.ready:
        with progress.step("wait for the cluster"):
            readiness.wait(lab, lab.state / "kubeconfig")
    else:
        progress.say("no wait for a cluster, because none was ready when the lab was saved")


def _saved(options: argparse.Namespace) -> None:
    catalog = Catalog(STATE)
    if rows := [_saved_row(catalog, name) for name in catalog.names()]:
        _print_table([("NAME", "SAVED", "KUBERNETES", "HOSTS", "STATUS"), *rows])
    else:
        print("no state is saved")


def _saved_row(catalog: Catalog, name: str) -> tuple[str, ...]:
    try:
        record = catalog.record(name)
    except LabError:
        return name, "-", "-", "-", "damaged"
    saved_at = time.strftime("%Y-%m-%d %H:%M", time.localtime(record.saved_at))
    reason = record.why_stale()
    status = f"stale: {reason}" if reason else "current"
    if not record.ready:
        status += "; no ready cluster"
    return name, saved_at, ":".join(record.versions), " ".join(record.hosts), status


def _forget(options: argparse.Namespace) -> None:
    copies.forget(Lab(), options.name)


def _status(options: argparse.Namespace) -> None:
    lab = Lab.active()
    hosts = lab.status()
    if options.json:
        print(json.dumps({"state": str(lab.state), "hosts": [dataclasses.asdict(entry) for entry in hosts]}, indent=2))
    elif hosts:
        _print_table([("HOST", "ADDRESS", "STATE", "UPTIME", "MEMORY"), *(_row(entry) for entry in hosts)])
    else:
        print("the lab is down")


def _row(entry: HostStatus) -> tuple[str, ...]:
    uptime = "-" if entry.uptime_seconds is None else f"{entry.uptime_seconds // 60}m{entry.uptime_seconds % 60:02}s"
    memory = f"{entry.memory_bytes / 2**20:.0f} MiB" if entry.memory_bytes else "-"
    return entry.host, entry.address, entry.state, uptime, memory


def _print_table(rows: list[tuple[str, ...]]) -> None:
    widths = [max(len(row[column]) for row in rows) for column in range(len(rows[0]))]
    for row in rows:
        print("  ".join(cell.ljust(width) for cell, width in zip(row, widths, strict=True)).rstrip())


def _ssh(options: argparse.Namespace) -> None:
    lab = Lab.active()
    machine = lab.require(host(options.host), running=True)
    sys.stdout.flush()
    words = options.words[1:] if options.words[:1] == ["--"] else options.words
    command = lab.ssh.command(machine.host, *words)
    os.execvp(command[0], command)


def _logs(options: argparse.Namespace) -> None:
    lab = Lab.active()
    machine = lab.require(host(options.host), installed=True, running=options.follow)
    if options.follow:
        command = lab.ssh.command(machine.host, "journalctl", "--follow")
    elif journal := machine.journal():
        command = ["journalctl", f"--directory={journal}"]
    else:
        print(machine.console.read_text(errors="replace"), end="")
        return
    sys.stdout.flush()
    os.execvp(command[0], command)


def _hosts(options: argparse.Namespace) -> list[Host]:
    return [host(name) for name in options.hosts]


def _power_off(options: argparse.Namespace) -> None:
    Lab.active().power_off(_hosts(options))


def _power_on(options: argparse.Namespace) -> None:
    hosts = _hosts(options)
    with progress.step(f"boot {' '.join(options.hosts)}"):
        Lab.active().power_on(hosts)


def _reinstall(options: argparse.Namespace) -> None:
    lab, hosts = Lab.active(), _hosts(options)
    built = _built(options, lab, options.hosts)
    with progress.step(f"reinstall {' '.join(options.hosts)}"):
        lab.reinstall(hosts, built)


def _imitate(options: argparse.Namespace) -> None:
    with progress.step(f"{options.kind} on {' '.join(options.hosts)}"):
        imitations.imitate(Lab.active(), options.kind, _hosts(options))


def _registry(options: argparse.Namespace) -> None:
    lab = Lab.active()
    cache, log, offered = _chosen(options, lab)
    archives = options.archives or sorted(cache.get(images.archives(cache, log, offered)).glob("*.tar"))
    with progress.step(f"push {len(archives)} images to {registry.ADDRESS}"):
        found = registry.serve(cache, lab.state / "hosts/registry", lab.logs / "registry.log", archives)
    print(json.dumps(found, indent=2))


def _freeze(options: argparse.Namespace) -> None:
    lab = Lab.active()
    for machine in [lab.require(entry, running=True) for entry in _hosts(options)]:
        machine.group.set_frozen(True)


def _thaw(options: argparse.Namespace) -> None:
    lab = Lab.active()
    for machine in [lab.require(entry, running=True) for entry in _hosts(options)]:
        machine.group.set_frozen(False)


def _peers(options: argparse.Namespace) -> list[Host | None]:
    """The other hosts of a cut. None is this machine."""
    peers = [None if name == CONTROLLER else host(name) for name in options.peers]
    if options.host in options.peers:
        raise UsageError(f"peer {options.host}", found="the host itself", expected=f"another host, or {CONTROLLER}")
    return peers


def _cut(options: argparse.Namespace) -> None:
    peers = _peers(options)
    machine = Lab.active().require(host(options.host), running=True)
    for entry in peers:
        network.cut(machine.host, entry)
    if not peers:
        network.unplug(machine.host)


def _heal(options: argparse.Namespace) -> None:
    peers = _peers(options)
    machine = Lab.active().require(host(options.host), running=True)
    for entry in peers:
        network.heal(machine.host, entry)
    if not peers:
        network.heal_all(machine.host)
        network.plug(machine.host)


def _virtual_machine() -> VirtualMachine:
    return VirtualMachine(STATE, STATE / "logs")


def _vm_up(options: argparse.Namespace) -> None:
    machine, logs = _virtual_machine(), STATE / "logs"
    built = build_disk(Cache(cache_directory(), logs), logs / "build.log")
    with progress.step(f"boot {VIRTUAL_MACHINE}"):
        machine.up(built, in_lab=options.in_lab)
    print(f"ssh -F {machine.config} {VIRTUAL_MACHINE}")


def _vagrant_box(options: argparse.Namespace) -> None:
    logs = STATE / "logs"
    print(build_vagrant_box(Cache(cache_directory(), logs), logs / "build.log"))


def _vm_reboot(options: argparse.Namespace) -> None:
    machine = _virtual_machine()
    machine.require()
    with progress.step(f"reboot {VIRTUAL_MACHINE}"):
        machine.reboot()


def _vm_down(options: argparse.Namespace) -> None:
    _virtual_machine().down()


def _vm_ssh(options: argparse.Namespace) -> None:
    machine = _virtual_machine()
    machine.require()
    sys.stdout.flush()
    words = options.words[1:] if options.words[:1] == ["--"] else options.words
    command = machine.command(*words)
    os.execvp(command[0], command)


def _clean(options: argparse.Namespace) -> None:
    lab = Lab.active()
    if lab.installed:
        raise LabError("cache", found=f"the lab of {lab.state} uses it", do="run `lab down` first")
    _virtual_machine().down()
    with progress.step(f"remove {cache_directory()}"):
        Cache(cache_directory(), lab.logs).clear()

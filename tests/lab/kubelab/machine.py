# SPDX-License-Identifier: GPL-3.0-or-later
"""A host of the lab, which is a container of systemd-nspawn."""

from __future__ import annotations

import json
import os
import shutil
import socket
import subprocess
import time
import uuid
from collections.abc import Mapping
from pathlib import Path

from . import cards, firewall, network, shell
from .cgroups import ControlGroup
from .errors import LabError
from .processes import Process, launch
from .settings import GO_ENVIRONMENT, HOSTS, LAB_SOURCES, Host
from .ssh import Ssh

BOOT_SECONDS = 90
"""The longest time from the start until SSH works."""

BYTECODE = LAB_SOURCES / "bytecode" / "sitecustomize.py"

REAL_FOLDERS = ("containerd", "docker", "kubelet", "etcd")
"""Folders in /var/lib that are no overlay, because container runtimes cannot create an overlay on another one."""

SYSTEM_CALLS = "add_key keyctl bpf perf_event_open @mount @module"
"""System calls of container runtimes and the kubelet that systemd-nspawn does not allow by default."""

# Each Go program has a thread that sleeps for 20 µs at a time. With less exact timers, it causes fewer interrupts.
_MANAGER = f"""[Manager]
TimerSlackNSec=2ms
DefaultEnvironment={" ".join(GO_ENVIRONMENT)}
"""

# On a real host, all SSH sessions share one weight beside that of the pods. Here, each thread of a module would have
# half the weight of all pods, and etcd would wait for seconds.
_SESSIONS = "[Service]\nNice=10\n"

_POWER = """
# In version 2, a control group with processes gives no controllers to its children. So this shell leaves the host's.
if [ -e /sys/fs/cgroup/cgroup.controllers ]; then
  own=/sys/fs/cgroup$(sed -n 's/^0:://p' /proc/self/cgroup)
  mkdir "$own/power" && echo $$ > "$own/power/cgroup.procs"
  for name in $(cat "$own/cgroup.controllers"); do echo "+$name" > "$own/cgroup.subtree_control"; done
  export BELOW="$own/host"
  FOLDERS=
fi
while "$@"; [ $? = 133 ]; do  # the exit code of systemd-nspawn if the host reboots
  for cable in $CABLES; do ip link delete "$cable" 2>/dev/null; done
  # The kubelet waits 3 s for each container whose control group is left.
  for folder in $FOLDERS; do find "$folder" -mindepth 1 -depth -type d -delete; done
  [ -z "$BELOW" ] || find "$BELOW" -depth -type d -delete
done
"""

_START = """
if [ -n "$BELOW" ]; then
  mkdir -p "$BELOW"
  echo $$ > "$BELOW/cgroup.procs"
fi
# systemd-nspawn leaves locks and folders in /run. This one disappears with the host.
mount -t tmpfs -o mode=755 tmpfs /run
mount -t overlay overlay -o "lowerdir=$LOWER,upperdir=$UPPER,workdir=$WORK" "$ROOT"
exec "$@"
"""


class Machine:
    """A host's files below the lab's state directory, and its processes."""

    def __init__(self, host: Host, state: Path, ssh: Ssh, logs: Path) -> None:
        self.host = host
        self.ssh = ssh
        self.folder = state / "hosts" / host.name
        self.console = logs / f"console-{host.name}.log"
        self.group = ControlGroup(host.name)
        self._process_record = self.folder / "process.json"
        self._base_record = self.folder / "base.json"

    @property
    def upper(self) -> Path:
        """The files that the host has changed."""
        return self.folder / "upper"

    @property
    def installed(self) -> bool:
        return self._base_record.exists()

    @property
    def base(self) -> Path:
        """The folder in the cache with the files that the host has not changed."""
        return Path(json.loads(self._base_record.read_text())["base"])

    @property
    def supervisor(self) -> Process | None:
        """The process that runs systemd-nspawn, if the host is on."""
        process = Process.load(self._process_record)
        return process if process and process.alive else None

    @property
    def running(self) -> bool:
        return self.supervisor is not None

    def install(self, base: Path, stores: Mapping[str, Path]) -> None:
        """Create the host's disk over the base, with its own identity, and with image stores by folder of /var/lib."""
        self.remove()
        for name in ("upper", "work", "root", *REAL_FOLDERS):
            (self.folder / name).mkdir(parents=True)
        for name, store in stores.items():
            link_store(store, self.folder / name)
        self._write_identity()
        self._base_record.write_text(json.dumps({"base": str(base)}) + "\n")

    def remove(self) -> None:
        """Delete the disk of the host, which must be off."""
        if self.folder.exists():
            shutil.rmtree(self.folder)

    def _write_identity(self) -> None:
        addresses = {host.name: host.address for host in HOSTS.values()}
        if self.host.behind_nat:
            # Debian's installer and Vagrant write this address, which is not the one in the cluster.
            addresses[self.host.name] = "127.0.1.1"
        hosts = "".join(f"{address} {name}\n" for name, address in addresses.items())
        hosts += "".join(_mirror_lines())
        key = self.ssh.host_key(self.host)
        files = {
            "etc/hostname": (f"{self.host.name}\n", 0o644),
            "etc/machine-id": (f"{uuid.uuid4().hex}\n", 0o444),
            "etc/hosts": (f"127.0.0.1 localhost\n::1 localhost ip6-localhost\n{hosts}", 0o644),
            "etc/resolv.conf": (firewall.resolvers(), 0o644),
            "etc/systemd/system.conf": (_MANAGER, 0o644),
            "etc/systemd/system/ssh.service.d/priority.conf": (_SESSIONS, 0o644),
            # Calico and Cilium mount a file system there. On most hosts, systemd-nspawn makes /sys a tmpfs without it.
            "etc/tmpfiles.d/bpf.conf": ("d /sys/fs/bpf - - - -\n", 0o644),
            "etc/lab-network": (cards.configuration(self.host), 0o644),
            "etc/ssh/ssh_host_ed25519_key": (key.read_text(), 0o600),
            "etc/ssh/ssh_host_ed25519_key.pub": (key.with_suffix(".pub").read_text(), 0o644),
            "root/.ssh/authorized_keys": (f"{self.ssh.public_identity()}\n", 0o600),
            # As if apt had updated its package lists today.
            "var/lib/apt/periodic/update-success-stamp": ("", 0o644),
        }
        if os.environ.get("LAB_BYTECODE"):
            files["usr/lib/python3/dist-packages/lab_bytecode.py"] = (BYTECODE.read_text(), 0o644)
            files["usr/lib/python3/dist-packages/lab_bytecode.pth"] = ("import lab_bytecode\n", 0o644)
        for folder in sorted({parent for name in files for parent in Path(name).parents[:-1]}):
            (self.upper / folder).mkdir(mode=0o700 if folder.is_relative_to("root") else 0o755)
        for name, (content, mode) in files.items():
            (self.upper / name).write_text(content)
            (self.upper / name).chmod(mode)

    def update_mirrors(self) -> None:
        """Give a saved disk the present addresses of the package mirrors, because the firewall allows no others."""
        file = self.upper / "etc/hosts"
        lines = file.read_text().splitlines(keepends=True)
        endings = tuple(f" {name}\n" for name, _port in firewall.mirrors())
        saved = {line for line in lines if line.endswith(endings)}
        if saved != set(_mirror_lines()):
            file.write_text("".join([line for line in lines if line not in saved] + _mirror_lines()))

    def power_on(self) -> None:
        """Start the host, and do not wait for it."""
        base = self.base
        if not base.is_dir():
            raise LabError(
                f"host {self.host.name}",
                found=f"its base {base} is no longer in the cache",
                do="run `lab down`, then `lab up`",
            )
        self._clear_remains()
        network.heal_all(self.host)
        command = [
            "systemd-nspawn",
            "--boot",
            "--quiet",
            "--register=no",
            "--keep-unit",
            "--capability=all",
            "--resolv-conf=off",
            "--timezone=off",
            "--link-journal=no",
            "--bind=/dev/kmsg",
            f"--system-call-filter={SYSTEM_CALLS}",
            # Newer releases of systemd need this variable to boot with control groups version 1.
            "--setenv=SYSTEMD_CGROUP_ENABLE_LEGACY_FORCE=1",
            f"--machine={self.host.name}",
            f"--directory={self.folder / 'root'}",
            *(f"--bind={self.folder / name}:/var/lib/{name}" for name in REAL_FOLDERS),
        ]
        self.console.unlink(missing_ok=True)
        process = launch(
            # The overlay has its own mount namespace, so it always disappears with the host.
            [
                *("/bin/sh", "-c", _POWER, "sh"),
                *("unshare", "--mount", "/bin/sh", "-ec", _START, "sh", *cards.attach(self.host, command)),
            ],
            self.group,
            self.console,
            CABLES=" ".join(self.host.cables),
            LOWER=str(base),
            UPPER=str(self.upper),
            WORK=str(self.folder / "work"),
            ROOT=str(self.folder / "root"),
            SYSTEMD_NSPAWN_API_VFS_WRITABLE="yes",
        )
        process.save(self._process_record)

    def wait_for_ssh(self) -> None:
        """Wait until SSH can run a command on the host."""
        deadline = time.monotonic() + BOOT_SECONDS
        while not (self._greets() and self.ssh.answers(self.host)):
            if not self.running:
                self._fail("it stopped during its boot")
            if time.monotonic() > deadline:
                self._fail(f"no SSH after {BOOT_SECONDS} s")
            time.sleep(0.1)

    def _fail(self, found: str) -> None:
        raise LabError(
            f"host {self.host.name}",
            found=f"{found}; the end of its console:\n{shell.tail(self.console)}",
            expected=f"SSH at {self.host.address} within {BOOT_SECONDS} s",
            do=f"read {self.console}, and `lab logs {self.host.name}`",
        )

    def _greets(self) -> bool:
        try:
            with socket.create_connection((self.host.address, 22), timeout=1) as connection:
                return connection.recv(4) == b"SSH-"
        except OSError:
            return False

    def power_off(self) -> None:
        """Kill all processes of the host at once. Its disk stays.

        The network is disconnected first, because after a power failure, a kernel closes no connections.
        """
        if network.has_port(self.host):
            network.unplug(self.host)
        network.heal_all(self.host)
        if remaining := self.group.kill():
            raise LabError(
                f"host {self.host.name}",
                found=f"processes {sorted(remaining)} still run after SIGKILL",
                do="see /proc/PID/stack, and run the command again",
            )
        self._clear_remains()

    def _clear_remains(self) -> None:
        """Remove what a killed systemd-nspawn has left."""
        self.group.kill()
        self.group.remove()
        self._process_record.unlink(missing_ok=True)
        for cable in self.host.cables:
            shell.succeeds(["ip", "link", "delete", cable])

    def journal(self) -> Path | None:
        """The host's journal files. You can read them also if the host is off."""
        folder = self.upper / "var/log/journal"
        return folder if folder.is_dir() and any(folder.iterdir()) else None


def _mirror_lines() -> list[str]:
    return [f"{one} {name}\n" for (name, _port), found in firewall.mirrors().items() for one in found]


def link_store(store: Path, target: Path) -> None:
    """Create the image store of a host.

    Blobs and layers are hard links, because no program changes these files. Databases are copied. On another file
    system, everything is copied.
    """
    linked = subprocess.run(["cp", "--archive", "--link", f"{store}/.", target], capture_output=True, check=False)
    if linked.returncode:
        shutil.rmtree(target)
        shell.output(["cp", "--archive", "--reflink=auto", f"{store}/.", target])
        return
    for database in store.rglob("*.db"):
        if database.is_symlink() or not database.is_file():  # in a layer of an image
            continue
        copy = target / database.relative_to(store)
        copy.unlink()
        shutil.copy2(database, copy)

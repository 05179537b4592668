#!/usr/bin/python
# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: node_settings
short_description: Configure the kernel and swap of a host for Kubernetes
version_added: 0.1.0
description:
  - Turns swap off, loads kernel modules, sets sysctls and selects the iptables variant. Makes SELinux permissive, and
    adds the cluster's hosts to C(/etc/hosts). All settings also apply after a reboot.
  - Changes only what differs. A feature that is built into the kernel needs no module.
  - Checks all settings before the first change, and reports all problems at once.
author:
  - The kubeadm.ha developers (@kubeadm-ha)
extends_documentation_fragment:
  - kubeadm.ha._attributes
  - kubeadm.ha._attributes.actor
options:
  swap:
    description:
      - Whether the host may use swap. If false, the module turns it off, removes it from fstab, and masks its systemd
        units. This includes swap in compressed memory. It disables units that an administrator wrote.
    type: bool
    default: true
  shutdown_delay:
    description:
      - Let the kubelet delay a shutdown by more than the 30 s to which the package unattended-upgrades limits it.
    type: bool
    default: false
    version_added: 2.0.0
  modules:
    description:
      - Kernel modules by name. The value is a path or a file system that exists when the kernel has the feature.
        It can be empty.
    type: dict
    default: {}
  optional_modules:
    description: Further kernel modules. If the kernel lacks one, the module only warns.
    type: list
    version_added: 1.2.0
    elements: str
    default: []
  sysctls:
    description:
      - Kernel settings. The module writes them to a file in C(/etc/sysctl.d) that systemd-sysctl reads late. If an even
        later file has another value, the module fails.
      - With IPv6 forwarding, Linux drops a default route from router advertisements. So the module first sets
        C(accept_ra) to 2 for the interfaces that have such a route.
    type: dict
    default: {}
  sysctl_defaults:
    description:
      - Limits of the kernel to raise to these numbers. The module leaves one alone if it is higher, or if O(sysctls) or
        another file in C(sysctl.d) sets it.
    type: dict
    version_added: 1.2.0
    default: {}
  iptables:
    description: The variant of iptables, ip6tables, arptables and ebtables. V(keep) does not change it.
    type: str
    choices: [legacy, nft, keep]
    default: keep
  selinux:
    description: With V(permissive), SELinux only logs violations. V(keep) does not change it.
    type: str
    choices: [permissive, keep]
    default: keep
  selinux_booleans:
    description: Booleans of the SELinux policy to turn on. They are ignored if SELinux is off, or does not have them.
    type: list
    version_added: 1.1.0
    elements: str
    default: []
  unmanaged_interfaces:
    description: Names of interfaces that NetworkManager must not manage, if the host has it. They can end with C(*).
    type: list
    version_added: 1.1.0
    elements: str
    default: []
  hosts:
    description: Addresses by name, for one block in C(/etc/hosts). If it is empty, the module does not change the file.
    type: dict
    default: {}
  hosts_complete:
    description: Whether O(hosts) has all names. Otherwise, other names in the block stay.
    type: bool
    default: true
"""

EXAMPLES = r"""
- name: Let bridged packets pass iptables
  kubeadm.ha.node_settings:
    swap: false
    modules:
      br_netfilter: /proc/sys/net/bridge
    sysctls:
      net.bridge.bridge-nf-call-iptables: 1
      net.ipv4.ip_forward: 1
"""

RETURN = r"""
changes:
  description: What the module changed, or in check mode would change.
  returned: success
  type: list
  elements: str
  sample: [swap /dev/sda2]
"""

import functools
import glob
import os
from collections.abc import Iterator, Sequence

from ansible.module_utils.basic import AnsibleModule

from ansible_collections.kubeadm.ha.plugins.module_utils._common.changes import Change, ChangeFailed, file_change
from ansible_collections.kubeadm.ha.plugins.module_utils._common.files import read_text, write_atomic
from ansible_collections.kubeadm.ha.plugins.module_utils._common.outcome import fail
from ansible_collections.kubeadm.ha.plugins.module_utils._system import (
    logind,
    platforms,
    settings,
    sysctl_defaults,
    sysctls,
)

MODULES_CONF = "/etc/modules-load.d/kubeadm-ha.conf"
SELINUX_CONF = "/etc/selinux/config"
SELINUX_ENFORCE = "/sys/fs/selinux/enforce"
SELINUX_BOOLEANS = "/sys/fs/selinux/booleans"
# setsebool -P writes this file.
SELINUX_KEPT = "/var/lib/selinux/*/active/booleans.local"
# No kernel module adds a sysctl to these folders.
WITHOUT_MODULES = ("/proc/sys/vm/", "/proc/sys/fs/inotify/", "/proc/sys/net/core/")
TOOLS = ("iptables", "ip6tables", "arptables", "ebtables")
# Services that turn swap on without a swap unit: Debian's zram-tools, Ubuntu's zram-config, and dphys-swapfile.
SWAP_SERVICES = ("zramswap.service", "zram-config.service", "dphys-swapfile.service")


class Settings:
    """The changes that a host needs. Each method returns those of one kind of setting, and changes nothing itself."""

    def __init__(self, module: AnsibleModule) -> None:
        self._module = module
        self.problems: list[str] = []
        self._loads = False

    def _run(self, *argv: str) -> tuple[int, str]:
        """Exit code and text. For a missing program, the code is 127."""
        try:
            code, output, error = self._module.run_command(list(argv), handle_exceptions=False)
        except OSError as missing:
            return 127, str(missing)
        return code, output.strip() or error.strip()

    def _must_run(self, *argv: str) -> None:
        code, text = self._run(*argv)
        if code != 0:
            raise ChangeFailed(
                f"{' '.join(argv)}: found exit code {code} ({text}), expected 0 [CommandFailed]. Correct the cause."
            )

    def swap(self) -> Iterator[Change]:
        """Turn swap off, now and after a reboot."""
        for device in settings.active_swaps(read_text("/proc/swaps") or ""):
            yield Change(f"swap {device}", "on", "off", lambda device=device: self._must_run("swapoff", device))
        fstab = read_text("/etc/fstab") or ""
        if settings.without_swap(fstab) != fstab:
            yield from file_change("/etc/fstab", settings.without_swap(fstab), _mode("/etc/fstab"))
        # systemd generates units for swap partitions that are not in fstab.
        properties = "--property=Id,LoadState,UnitFileState,FragmentPath"
        _code, shown = self._run("systemctl", "show", "*.swap", *SWAP_SERVICES, properties)
        for unit in settings.units(shown):
            if unit.remedy:
                after = {"mask": "masked", "disable": "disabled"}[unit.remedy]
                yield Change(f"unit {unit.name}", unit.state, after, lambda unit=unit: self._keep_off(unit))

    def _keep_off(self, unit: settings.Unit) -> None:
        self._must_run("systemctl", str(unit.remedy), unit.name)

    def _load(self, name: str) -> None:
        self._must_run("modprobe", name)

    def modules(self, needed: dict[str, str], optional: Sequence[str] = ()) -> Iterator[Change]:
        """Load the modules of missing kernel features, now and after a reboot."""
        wanted = {**dict.fromkeys(optional, ""), **needed}
        filesystems = (read_text("/proc/filesystems") or "").split()
        for name, given in sorted(wanted.items()):
            folder = f"/sys/module/{name.replace('-', '_')}"
            witness = given or folder
            if witness in filesystems or os.path.exists(witness) or os.path.isdir(folder):
                continue
            code, text = self._run("modprobe", "--dry-run", name)
            if code == 0 and self._run("modprobe", "--dry-run", "--first-time", name)[0] != 0:
                continue  # it is built in, or loaded under another name
            if code != 0 and name not in needed:
                self._module.warn(
                    f"kernel module {name}: found none ({text}), expected it on a node [KernelModule]. "
                    "Install the package with the kernel's modules."
                )
                continue
            # Check mode has not installed the package with the modules.
            if code != 0 and self._module.check_mode and not given:
                self._module.warn(f"kernel module {name}: the run fails unless a new package has it [KernelModule].")
            elif code != 0 and not (self._module.check_mode and platforms.kernel_packages()):
                self.problems.append(
                    f"kernel module {name}: found neither it nor {witness} ({text}), expected one of them "
                    "[KernelModule]. Install the package with the kernel's modules, or another kernel."
                )
                continue
            self._loads = True
            yield Change(f"kernel module {name}", "absent", "loaded", lambda name=name: self._load(name))
        # systemd-modules-load fails for names without a module file, such as features that are built into the kernel.
        loadable = [name for name in wanted if "insmod " in self._run("modprobe", "--show-depends", name)[1]]
        loaded = [name for name in wanted if f"\n{name} " in "\n" + (read_text("/proc/modules") or "")]
        names = sorted({*loadable, *loaded})
        if names or (wanted and os.path.exists(MODULES_CONF)):
            yield from file_change(MODULES_CONF, settings.modules_conf(names), 0o644)

    def sysctls(self, wanted: dict[str, object]) -> Iterator[Change]:
        """Set sysctls, now and after a reboot."""
        if not wanted:
            return
        first = self._advertisements(wanted)
        wanted = {**first, **wanted}
        files = sysctls.files(settings.SYSCTL_CONF)
        ordered = list(files)
        later = {path: files[path] for path in ordered[ordered.index(settings.SYSCTL_CONF) + 1 :]}
        for name, value, path in settings.undone_sysctls(wanted, later):
            self.problems.append(
                f"sysctl {name}: found {value} in {path}, which systemd reads last, expected {wanted[name]} "
                f"[SysctlOverride]. Remove it from this file, or give the file a name that comes before "
                f"{os.path.basename(settings.SYSCTL_CONF)}."
            )
        yield from file_change(settings.SYSCTL_CONF, settings.sysctl_conf(wanted), 0o644)
        for name, value in sorted(wanted.items(), key=lambda item: (item[0] not in first, item[0])):
            path = settings.sysctl_path(name)
            found = read_text(path)
            # br_netfilter adds the settings of the bridge. The module may load it in this run.
            if found is None and (not self._loads or path.startswith(WITHOUT_MODULES)):
                self.problems.append(
                    f"sysctl {name}: found no {path}, expected {value} [UnknownSysctl]. Correct the name, or load its "
                    "kernel module."
                )
            elif found is None or not settings.same_value(found, value):
                before = "absent" if found is None else found.strip()
                apply = functools.partial(self._set_sysctl, path, value, files[settings.SYSCTL_CONF])
                yield Change(f"sysctl {name}", before, str(value), apply)

    @staticmethod
    def _advertisements(wanted: dict[str, object]) -> dict[str, object]:
        """The settings with which the default routes from router advertisements stay."""
        if not settings.same_value(wanted.get("net.ipv6.conf.all.forwarding"), 1):
            return {}
        names = {*map(settings.accept_ra, settings.advertised_interfaces(read_text("/proc/net/ipv6_route") or ""))}
        # A router can be silent during a later run.
        written = settings.sysctl_settings(read_text(settings.SYSCTL_CONF) or "")
        for path in glob.glob("/proc/sys/net/ipv6/conf/*/accept_ra"):
            if written.get(path) == "2":
                names.add(settings.accept_ra(path.split("/")[-2]))
        return dict.fromkeys(names, 2)

    @staticmethod
    def _set_sysctl(path: str, value: object, former_file: str) -> None:
        try:
            sysctls.write(path, value)
        except ChangeFailed:
            # With this value in the file, systemd-sysctl would fail at each boot.
            write_atomic(settings.SYSCTL_CONF, former_file.encode(), 0o644)
            raise

    def iptables(self, variant: str) -> Iterator[Change]:
        """Let the plain names of the tools run this variant."""
        for tool in TOOLS:
            code, query = self._run("update-alternatives", "--query", tool)
            if code != 0:
                continue  # not installed, or the system has only one variant, such as those of the RedHat family
            current, choices = settings.alternative_in_use(query)
            target = next((choice for choice in choices if choice.endswith(f"{tool}-{variant}")), None)
            if target and target != current:
                yield Change(
                    f"alternative {tool}",
                    str(current),
                    target,
                    lambda t=tool, p=target: self._must_run("update-alternatives", "--set", t, p),
                )

    def selinux(self) -> Iterator[Change]:
        """Make SELinux permissive, now and after a reboot."""
        config = read_text(SELINUX_CONF)
        if config is not None:
            yield from file_change(SELINUX_CONF, settings.permissive_selinux(config), _mode(SELINUX_CONF))
        if (read_text(SELINUX_ENFORCE) or "").strip() == "1":
            yield Change("SELinux", "enforcing", "permissive", lambda: sysctls.write(SELINUX_ENFORCE, 0))

    def selinux_booleans(self, names: list[str]) -> Iterator[Change]:
        """Turn booleans on, now and after a reboot."""
        kept = {line for path in glob.glob(SELINUX_KEPT) for line in (read_text(path) or "").split()}
        for name in names:
            now = read_text(f"{SELINUX_BOOLEANS}/{name}")
            if now is not None and not (now.startswith("1") and f"{name}=1" in kept):
                yield Change(f"SELinux {name}", "off", "on", lambda n=name: self._must_run("setsebool", "-P", n, "on"))

    def network_manager(self, interfaces: list[str]) -> Iterator[Change]:
        """Keep NetworkManager away from these interfaces."""
        path = settings.NETWORK_MANAGER_CONF
        if interfaces and self._module.get_bin_path("NetworkManager"):
            for change in file_change(path, settings.network_manager_conf(interfaces), 0o644):
                yield change
                if self._run("systemctl", "is-active", "NetworkManager")[0] == 0:
                    reload = ("systemctl", "reload", "NetworkManager")
                    yield Change("NetworkManager", "running", "reloaded", lambda argv=reload: self._must_run(*argv))

    @staticmethod
    def hosts(entries: dict[str, str], *, complete: bool) -> Iterator[Change]:
        """Add the cluster's hosts to /etc/hosts."""
        if entries:
            text = settings.with_hosts(read_text("/etc/hosts") or "", entries, complete=complete)
            yield from file_change("/etc/hosts", text, 0o644)


def _mode(path: str) -> int:
    return os.stat(path).st_mode & 0o777


def main() -> None:
    module = AnsibleModule(
        argument_spec={
            "swap": {"type": "bool", "default": True},
            "shutdown_delay": {"type": "bool", "default": False},
            "modules": {"type": "dict", "default": {}},
            "optional_modules": {"type": "list", "elements": "str", "default": []},
            "sysctls": {"type": "dict", "default": {}},
            "sysctl_defaults": {"type": "dict", "default": {}},
            "iptables": {"type": "str", "choices": ["legacy", "nft", "keep"], "default": "keep"},
            "selinux": {"type": "str", "choices": ["permissive", "keep"], "default": "keep"},
            "selinux_booleans": {"type": "list", "elements": "str", "default": []},
            "unmanaged_interfaces": {"type": "list", "elements": "str", "default": []},
            "hosts": {"type": "dict", "default": {}},
            "hosts_complete": {"type": "bool", "default": True},
        },
        supports_check_mode=True,
    )
    options, host = module.params, Settings(module)
    made: list[Change] = []
    try:
        limits = {name: int(value) for name, value in options["sysctl_defaults"].items()}
        # All decisions come before the first change, so that a run does the same as check mode reports.
        wanted = [
            *([] if options["swap"] else host.swap()),
            *(logind.changes() if options["shutdown_delay"] else []),
            # Modules come before sysctls, because br_netfilter adds the settings of the bridge.
            *host.modules(options["modules"], options["optional_modules"]),
            *host.sysctls(options["sysctls"]),
            *sysctl_defaults.changes(limits, options["sysctls"]),
            *([] if options["iptables"] == "keep" else host.iptables(options["iptables"])),
            *([] if options["selinux"] == "keep" else host.selinux()),
            *host.selinux_booleans(options["selinux_booleans"]),
            *host.network_manager(options["unmanaged_interfaces"]),
            *host.hosts(options["hosts"], complete=options["hosts_complete"]),
        ]
        if host.problems:
            fail(module, "\n".join(host.problems), changes=[])
        for change in wanted:
            if not module.check_mode:
                change.apply()
            made.append(change)
    except (ChangeFailed, OSError, ValueError) as error:
        fail(module, str(error), changes=[change.subject for change in made])
    module.exit_json(
        changed=bool(made), changes=[change.subject for change in made], diff=[change.diff() for change in made]
    )


if __name__ == "__main__":
    main()

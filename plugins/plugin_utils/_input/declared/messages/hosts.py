# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The codes of messages about the operating system and the hardware of hosts."""

from __future__ import annotations

from ..kinds import Code

CODES = {
    "AddressAtBoot": Code(
        "A host that is to reboot has an address that its boot does not bring back.",
        "Add the address to the settings of the host's network.",
    ),
    "AdvertiseAddress": Code(
        "The address of the host's node is not an address of this host, or other hosts cannot reach it. Or the host "
        "sends from a temporary IPv6 address.",
        "Set `cluster_node_address` of this host to one of its addresses. Turn off temporary addresses.",
    ),
    "ChangedAddress": Code(
        "A control plane or etcd host no longer has the address with which it joined. Its certificates and its etcd "
        "member need this address.",
        "Reserve the old address in the DHCP server, and reboot the host. Or remove the node, and join it again.",
    ),
    "ChangedHost": Code(
        "Sysctls of a host have changed since the last run. If no API server answers, also binaries, services or "
        "files. Or a service does not start at boot.",
        "[recover.yml](operations/recover.md) sets sysctls again. Check whether an upgrade of the system has "
        "replaced or stopped binaries.",
    ),
    "ChangedHostname": Code(
        "The host name has changed since the node joined. The kubelet uses the new name, for which it has no "
        "certificate.",
        "Restore the host name, and restart the kubelet.",
    ),
    "ClockSkew": Code(
        "A host's clock is wrong. It differs from the other hosts' clocks by more than a minute, or a CA is not "
        "valid yet.",
        "Set the clock, and synchronize it with chrony or systemd-timesyncd.",
    ),
    "DefaultRoute": Code(
        "The host has no default route. Without a route, it cannot reach Services.",
        "Add a default route. If a route to `cluster_service_subnet` exists, you can ignore this check.",
    ),
    "DirAvailable-…": Code(
        "A folder that must be empty has files. The code contains its path, with `-` for `/`.",
        "Empty the folder, or move the files away. If etcd has its own file system with `lost+found`, set "
        "`etcd.local.dataDir` in `cluster_configuration` to a folder below the mount point.",
    ),
    "DiskSpace": Code(
        "A disk has too little free space for a node, an upgrade, a snapshot, a restore or a bundle. A node needs 2 "
        "GB and 15% of the disk.",
        "Free some space, or use a larger disk.",
    ),
    "Firewalld": Code(
        "A firewall blocks ports that other hosts need, the traffic of pods, or VRRP between load balancers. Or "
        "firewalld or ufw is active, and the ports of your pod network are unknown.",
        "Set `cluster_firewall: open`, or run the printed commands. If the firewall is already open, remove your own "
        "rule that blocks the port. Open unknown ports of the pod network yourself. See [A firewall](firewall.md).",
    ),
    "Hostname": Code(
        "The node's name is not a DNS name in lower case. Or a load balancer's configuration cannot have the host's "
        "inventory name.",
        "Set `cluster_node_name`, or rename the host.",
    ),
    "HostNotBack": Code(
        "A host does not answer after its reboot.",
        "See its console, start it, and run the same command again. If it is lost, run `recover.yml`.",
    ),
    "HostsFile": Code(
        "cloud-init writes `/etc/hosts` at each boot, and removes the entries of `cluster_hosts_entries`.",
        "Write `manage_etc_hosts: false` to `/etc/cloud/cloud.cfg.d/99-hosts.cfg`, and correct the machine's user "
        "data if it has this setting. Then delete the comment of cloud-init from `/etc/hosts`.",
    ),
    "KernelModule": Code(
        "The kernel lacks a feature that Kubernetes needs.",
        "Install the package with the kernel's modules, or another kernel. On the Red Hat family 10: update the "
        "kernel, install `kernel-modules-extra`, and reboot.",
    ),
    "LeftoverFiles": Code(
        "Hosts have files of an old node or of an incomplete cluster, for example after an interrupted reset.",
        "Run `reset.yml` for these hosts.",
    ),
    "MACAddress": Code("Several hosts have the same MAC address.", "Change it in the hypervisor."),
    "MachineID": Code(
        "Several hosts have the same machine ID, as copies of a disk image do.",
        "Run `rm /etc/machine-id; systemd-machine-id-setup`, and reboot.",
    ),
    "MalformedFile": Code(
        "A file on a host, such as the manifest of a static pod, is not valid YAML, or not an object of its kind. "
        "The message names the line, and quotes nothing.",
        "Correct the file, or put back a copy of it.",
    ),
    "Mem": Code("A control plane has less than 1700 MB of memory.", "Add memory."),
    "MissingUnit": Code("systemd does not have the service.", "Install its package."),
    "MountAtBoot": Code(
        "After a reboot, a data folder would have other mounts than now, or the boot would wait for a missing disk.",
        "Correct `/etc/fstab`, or the mount unit.",
    ),
    "MountInUse": Code(
        "A file system is mounted below `/var/lib/kubelet`, and a reset would delete its data.",
        "Unmount it. `fuser -m` shows the processes that use it.",
    ),
    "NodePorts": Code(
        "Another program uses a port from the range of NodePorts.",
        "Let the program use another port. A Service with the same port would not work.",
    ),
    "NoSecurityUpdates": Code(
        "No repository of a host tells which updates are for security.",
        "Add the distribution's repository for security, or install [all updates](operations/updates.md).",
    ),
    "NotWritable": Code(
        "A planned step cannot write a file or a folder. It is immutable, append-only, or on a read-only mount.",
        "Remove the attribute with `chattr`, or mount the file system for writing.",
    ),
    "NumCPU": Code("A control plane has fewer than 2 CPUs.", "Add CPUs."),
    "OperatingSystem": Code(
        "The collection does not support the operating system. As a warning: this release is newer than the known "
        "ones.",
        "Install a supported system.",
    ),
    "Port-…": Code(
        "Another program uses a port that Kubernetes, etcd or a node-local load balancer needs.",
        "Stop the program (`ss -tlnp` shows it), or let it use another port.",
    ),
    "ProductUUID": Code("Several virtual machines have the same product UUID.", "Change it in the hypervisor."),
    "RebootDue": Code("A host needs a reboot.", "Run `reboot.yml`."),
    "Resolver": Code(
        "`/etc/resolv.conf` has only loopback addresses, which pods cannot reach. Or systemd-resolved no longer runs "
        "on a node that uses its file.",
        "Set `resolvConf` in `cluster_kubelet_configuration` to a file with other DNS servers. Or start "
        "systemd-resolved.",
    ),
    "RestartChanges": Code(
        "A binary or a configuration file has changed since its program started, so the next restart changes what "
        "runs.",
        "Check the change, and restart the program.",
    ),
    "ServiceFailed": Code(
        "A service does not run, or does not accept connections.", "See its journal: `journalctl -u NAME`."
    ),
    "ShutdownDelay": Code(
        "The kubelet cannot [delay a shutdown](kubelet.md#shutdown), so its pods get no time to stop.",
        "Start `systemd-logind`, remove a shorter `InhibitDelayMaxSec` from its files, and restart the kubelet.",
    ),
    "SubordinateIDs": Code(
        "The range of the user `kubelet` in `/etc/subuid` includes the ID 4294967295. From Kubernetes 1.37.3 on, the "
        "kubelet does not start with it.",
        "Shorten the range in `/etc/subuid` and `/etc/subgid`.",
    ),
    "Swap": Code(
        "Swap is on again on a node, for example after a reboot. The kubelet does not start with swap.",
        "Run `swapoff --all` on the host. The next run of `site.yml` keeps swap off. To use swap, set `failSwapOn: "
        "false` in `cluster_kubelet_configuration`.",
    ),
    "SysctlOverride": Code(
        "Another file sets a kernel setting to a wrong value at boot.", "Remove the setting from that file."
    ),
    "SystemVerification": Code(
        "kubeadm or the kubelet does not support the kernel or its cgroups.",
        "Install another kernel, or enable cgroup v2 and the missing controllers.",
    ),
    "TimeSync": Code("No service synchronizes the clock.", "Install chrony, or enable systemd-timesyncd."),
    "UndeletableFiles": Code(
        "A reset cannot delete files: they are immutable, mounted, or on a read-only file system.",
        "Remove the attribute with `chattr`, or change the mount.",
    ),
    "UnknownAddress": Code(
        "The address of a host is unknown, for example because the host does not answer.",
        "Start the host, set its `cluster_node_address`, or remove it from the inventory.",
    ),
    "UnknownSysctl": Code("The kernel does not have this setting.", "Correct its name, or load its kernel module."),
    "UnreadableFile": Code(
        "A file cannot be read, for example a certificate or key.",
        "Correct its path or permissions. If the file or its disk is damaged, restore it from a backup.",
    ),
}

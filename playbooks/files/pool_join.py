# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs on a machine of a pool: joins the cluster with the settings that cloud-init has written.

systemd repeats it after a failure, and at the next boot after an interruption. It deletes the settings, with their
token, when the machine is a node.
"""

from __future__ import annotations

import ipaddress
import json
import os
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterable, Mapping
from pathlib import Path
from typing import Any

SETTINGS = Path("/etc/kubeadm-ha-pool/join.json")
# The service of the pod network bridge reads it.
ENVIRONMENT = Path("/etc/kubeadm-ha-pool/node.env")
CERTIFICATE = Path("/var/lib/kubelet/pki/kubelet-client-current.pem")
KUBELET_CONF = Path("/etc/kubernetes/kubelet.conf")
BOOTSTRAP_CONF = Path("/etc/kubernetes/bootstrap-kubelet.conf")
# kubeadm writes these before it starts the kubelet.
KUBELET_FILES = (BOOTSTRAP_CONF, Path("/var/lib/kubelet/config.yaml"), Path("/var/lib/kubelet/kubeadm-flags.env"))
PATIENCE_SECONDS = 300
RESOLVED = Path("/run/systemd/resolve/resolv.conf")

Settings = Mapping[str, Any]


def choose_address(own: Iterable[str], ranges: list[str]) -> str:
    """Return the first address of this machine that belongs to the pool, or end the program."""
    networks, addresses = [ipaddress.ip_network(text) for text in ranges], list(own)
    for address in addresses:
        if any(ipaddress.ip_address(address) in network for network in networks):
            return address
    sys.exit(
        f"addresses: found {', '.join(addresses) or 'none'}, expected one in {', '.join(ranges)} [Pool]. "
        "Start the machine in such a subnet, or correct cluster_pools."
    )


def own_addresses() -> list[str]:
    links = json.loads(subprocess.check_output(["ip", "-json", "-4", "address", "show", "scope", "global"]))
    return [entry["local"] for link in links for entry in link.get("addr_info", ()) if "local" in entry]


def join_configuration(settings: Settings, name: str, address: str, *, has_resolved: bool) -> dict[str, Any]:
    """Return kubeadm's JoinConfiguration with what only the machine knows."""
    registration = settings["configuration"]["nodeRegistration"]
    flags = [*registration["kubeletExtraArgs"], {"name": "node-ip", "value": address}]
    if settings["expects_resolved"] and not has_resolved:
        flags.append({"name": "resolv-conf", "value": "/etc/resolv.conf"})
    return {**settings["configuration"], "nodeRegistration": {**registration, "name": name, "kubeletExtraArgs": flags}}


def patches_for(settings: Settings, memory: int) -> dict[str, str]:
    """Return the patches by file name, with the reservations for a machine that has so many bytes of memory."""
    fitting = [size for size in settings["sizes"] if memory >= size["from_bytes"]]
    return {**fitting[-1]["patches"], **settings["patches"]}


def join(settings: Settings, name: str, address: str) -> None:
    configuration = join_configuration(settings, name, address, has_resolved=RESOLVED.exists())
    if KUBELET_CONF.exists() or BOOTSTRAP_CONF.exists() or Path("/etc/kubernetes/pki/ca.crt").exists():
        # kubeadm refuses the files of an earlier attempt.
        socket = configuration["nodeRegistration"].get("criSocket")
        options = ["--force", "--skip-phases=remove-etcd-member", *([f"--cri-socket={socket}"] if socket else [])]
        subprocess.run(["kubeadm", "reset", *options], check=True)
    folder = Path(configuration["patches"]["directory"])
    folder.mkdir(parents=True, exist_ok=True)
    memory = os.sysconf("SC_PHYS_PAGES") * os.sysconf("SC_PAGE_SIZE")
    for file_name, text in patches_for(settings, memory).items():
        (folder / file_name).write_text(text, encoding="utf-8")
    with tempfile.NamedTemporaryFile("w", dir="/run", encoding="utf-8") as file:
        json.dump(configuration, file)
        file.flush()
        subprocess.run(["kubeadm", "join", f"--config={file.name}"], check=True)


def earlier_join_ends() -> bool:
    """Let the kubelet finish an interrupted join. A reset could lose a certificate, and the name is given only once."""
    is_configured = all(path.exists() and path.stat().st_size for path in KUBELET_FILES)
    if not is_configured and not (CERTIFICATE.exists() and KUBELET_CONF.exists()):
        return False
    subprocess.run(["systemctl", "start", "kubelet.service"], check=True)
    deadline = time.monotonic() + PATIENCE_SECONDS
    while not CERTIFICATE.exists() and time.monotonic() < deadline:
        time.sleep(1)
    return CERTIFICATE.exists()


def main() -> None:
    settings = json.loads(SETTINGS.read_text(encoding="utf-8"))
    if not earlier_join_ends():
        address = choose_address(own_addresses(), settings["addresses"])
        name = f"{settings['pool']}-{address.replace('.', '-')}"
        endpoint = settings["configuration"]["discovery"]["bootstrapToken"]["apiServerEndpoint"]
        ENVIRONMENT.write_text(f"POOL_NODE={name}\nPOOL_ENDPOINT={endpoint}\n", encoding="utf-8")
        subprocess.run(["systemctl", "try-restart", "bridge-network.service"], check=False)  # other networks lack it
        join(settings, name, address)
    BOOTSTRAP_CONF.unlink(missing_ok=True)
    SETTINGS.unlink()


if __name__ == "__main__":
    try:
        main()
    except subprocess.CalledProcessError as error:
        sys.exit(f"{error} If the kubelet got no certificate, see `journalctl -u pool-approver` on a control plane.")

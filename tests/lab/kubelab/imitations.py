# SPDX-License-Identifier: GPL-3.0-or-later
"""Makes running hosts more like the machines of users. Each script in the folder imitations runs on the host."""

from __future__ import annotations

import shlex
from collections.abc import Sequence
from concurrent.futures import ThreadPoolExecutor

from . import firewall, network, shell, variables
from .lab import Lab
from .settings import CONTROLLER_ADDRESS6, LAB_SOURCES, Host

SCRIPTS = LAB_SOURCES / "imitations"
AIR_GAP, CLOUD_NETWORK, IPV6 = "air-gap", "cloud-network", "ipv6"
KINDS = (*sorted(script.name for script in SCRIPTS.iterdir()), AIR_GAP, CLOUD_NETWORK)


def imitate(lab: Lab, kind: str, hosts: Sequence[Host]) -> None:
    """Change these hosts. tests/lab/README.md says how long each change lasts."""
    for host in hosts:
        lab.require(host, running=True)
    if kind == AIR_GAP:
        firewall.isolate(address for host in hosts for address in (host.address, host.uplink_address))
        return
    if kind == IPV6:
        network.add_ipv6()
    with ThreadPoolExecutor(len(hosts)) as pool:
        list(pool.map(lambda host: _change(lab, kind, host), hosts))


def _change(lab: Lab, kind: str, host: Host) -> None:
    if kind == CLOUD_NETWORK:
        network.filter_addresses(host)
        return
    given = {
        "ADDRESS": host.address,
        "ADDRESS6": host.address6,
        "ROUTER6": CONTROLLER_ADDRESS6,
        "KUBERNETES": variables.read(lab.state)["cluster_package_repository"].rstrip("/"),
    }
    shell.output(["scp", "-F", lab.ssh.config, SCRIPTS / kind, f"{host.name}:/run/imitation"])
    words = ["env", *map("=".join, given.items()), "bash", "-euo", "pipefail", "/run/imitation"]
    shell.run(lab.ssh.command(host, shlex.join(words)), lab.logs / f"{kind}-{host.name}.log")

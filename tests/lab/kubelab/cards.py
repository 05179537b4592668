# SPDX-License-Identifier: GPL-3.0-or-later
"""The network cards of a host: one on the cluster's network, or two, as with Vagrant and VirtualBox.

The first of two cards has the default route, through a NAT router for this host only. Its addresses are the same on all
these hosts. The second card is on the cluster's network.
"""

from __future__ import annotations

from collections.abc import Sequence

from .settings import BRIDGE, CONTROLLER_ADDRESS, PREFIX_LENGTH, Host

NAT_ADDRESS, NAT_ROUTER = "10.0.2.15", "10.0.2.2"
NAT_MAC = "08:00:27:8d:c0:4d"
"""With VirtualBox, this address comes from the disk image."""


def attach(host: Host, nspawn: Sequence[str]) -> list[str]:
    """Return a command that creates the host's cards, and then runs systemd-nspawn.

    It needs its own mount namespace and /run. The network namespaces are mounted there, and disappear with the host.
    """
    if not host.behind_nat:
        return [*nspawn, f"--network-bridge={BRIDGE}"]
    # The MAC address is the same at each boot, because other machines have it in their ARP caches.
    mac = f"08:00:27:00:00:{int(host.address.rpartition('.')[2]):02x}"
    script = f"""
ip netns add host
ip netns add router
ip -netns host link add eth0 address {NAT_MAC} type veth peer name inside netns router
ip link add {host.port} master {BRIDGE} up type veth peer name eth1 address {mac} netns host
ip link add {host.uplink} master {BRIDGE} up type veth peer name outside netns router
ip -netns router -batch - <<END
address add {NAT_ROUTER}/24 dev inside
address add {host.uplink_address}/{PREFIX_LENGTH} dev outside
link set inside up
link set outside up
route add default via {CONTROLLER_ADDRESS}
END
nsenter --net=/run/netns/router /bin/sh -ec '
  sysctl --quiet --write net.ipv4.ip_forward=1
  iptables --table nat --append POSTROUTING --out-interface outside --jump MASQUERADE
'
exec "$@"
"""
    return ["/bin/sh", "-ec", script, "sh", *nspawn, "--network-namespace-path=/run/netns/host"]


def configuration(host: Host) -> str:
    """Return the commands for `ip -batch` that configure the network when the host boots."""
    address = f"{host.address}/{PREFIX_LENGTH}"
    if host.behind_nat:
        cards, gateway = {"eth0": f"{NAT_ADDRESS}/24", "eth1": address}, NAT_ROUTER
    else:
        cards, gateway = {"host0": address}, CONTROLLER_ADDRESS
    up = "".join(f"link set {card} up\naddress replace {own} dev {card}\n" for card, own in cards.items())
    return f"{up}route replace default via {gateway}\n"

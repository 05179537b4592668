# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Checks on a host whether the virtual IP address is in use. The planner's ``virtual_ip`` decides what it means."""

from __future__ import annotations

import ipaddress
import json
import re
import select
import socket
import struct
import subprocess
import time
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any

from .._common import pod_manifest
from .._common.constants import KEEPALIVED
from .._common.files import WRITTEN, read_text
from .._system import commands
from . import kube_vip_manifest

KUBE_VIP_MANIFEST = "/etc/kubernetes/manifests/kube-vip.yaml"

# Long enough for two VRRP packets: most routers send one each second.
LISTEN_SECONDS = 2.2
_PROBE_SECONDS = 0.4

# include/uapi/linux/if_ether.h and if_arp.h; RFC 826 (ARP) and RFC 5227 (probes).
_ETH_P_ARP = 0x0806
_ARP = struct.Struct("!HHBBH6s4s6s4s")
_ARP_REPLY = 2
_ETHERNET_HEADER = 14
# RFC 5798: the protocol's number, and its multicast groups.
_VRRP = 112
_VRRP_GROUPS = {4: "224.0.0.18", 6: "ff02::12"}
# RFC 4861, 4.3, 4.4 and 4.6.1: neighbour solicitation and advertisement, and the options with a link-layer address.
_SOLICITATION, _ADVERTISEMENT = 135, 136
_TARGET_LINK_ADDRESS = 2

Network = Any  # ipaddress has no name for both of its kinds


def look(address: str, router_id: int, interface: str | None = None, seconds: float = LISTEN_SECONDS) -> dict[str, Any]:
    """Look for the address, and for other machines that use it or its router ID.

    On a host that already has the configuration for it, this does not listen, which would take time.

    Returns:
        - ``interface``, ``address``, ``network``, ``mac``: the interface for it, with the host's own address there. All
          are empty if no network of the host contains the address.
        - ``networks``: all networks of the host, each with ``device`` and ``network``.
        - ``wanted``: the requested interface, or empty.
        - ``has_address``: the host has the address now.
        - ``configured``: this collection has configured the host for it.
        - ``answered_by``: MAC addresses of the machines that have the address.
        - ``heard``: see ``parse_vrrp``, with the ``source`` of each packet.
        - ``peers``: see ``peers_of``.
        - ``kube_vip``: its ``image`` and ``times``; see ``kube_vip_manifest``.
    """
    links = interfaces()
    found = choose(links, address, interface)
    text, manifest = read_text(KEEPALIVED), read_text(KUBE_VIP_MANIFEST) or ""
    configured = is_configured(text, address, router_id) or is_in_pod(manifest, address)
    heard = Heard()
    if found["address"] and not configured:
        heard = listen(found["interface"], found["mac"], address, seconds)
    return {
        **found,
        "networks": [{"device": device, "network": network} for device, network, _own, _mac in _networks(links)],
        "wanted": interface or "",
        "has_address": has(links, address),
        "configured": configured,
        "answered_by": sorted(heard.answered_by),
        "heard": heard.packets,
        "peers": peers_of(text) if configured else {},
        "kube_vip": {"image": kube_vip_manifest.image(manifest), "times": kube_vip_manifest.times(manifest)},
    }


def peers_of(keepalived_conf: str | None) -> dict[str, str]:
    """The other hosts in keepalived.conf: addresses by inventory name."""
    lines = re.findall(r"^\s*(\S+) min_ttl \d+ max_ttl \d+ # (\S+)$", keepalived_conf or "", re.MULTILINE)
    return {host: address for address, host in lines}


def is_configured(keepalived_conf: str | None, address: str, router_id: int) -> bool:
    """Whether this collection has configured keepalived for this address and router ID."""
    return (
        keepalived_conf is not None
        and keepalived_conf.startswith(WRITTEN)
        and re.search(rf"^\s*virtual_router_id {router_id}$", keepalived_conf, re.MULTILINE) is not None
        and re.search(rf"^\s*{re.escape(address)}/\d+", keepalived_conf, re.MULTILINE) is not None
    )


def is_in_pod(manifest: str | None, address: str) -> bool:
    """Whether this collection has created a static pod of kube-vip for the address."""
    is_ours = manifest is not None and manifest.startswith(WRITTEN)
    return is_ours and pod_manifest.environment(manifest or "").get("address") == address


def interfaces() -> list[dict[str, Any]]:
    """The output of ``ip -json address``; empty if it fails."""
    try:
        return json.loads(commands.output("ip", "-json", "address"))
    except (OSError, subprocess.SubprocessError, ValueError):
        return []


def has(links: Sequence[Mapping[str, Any]], address: str) -> bool:
    """Whether one of these interfaces has the address."""
    return any(entry["local"] == address for link in links for entry in link.get("addr_info", ()))


def _networks(links: Sequence[Mapping[str, Any]]) -> list[tuple[str, str, str, str]]:
    """For each network of the host: interface, network, own address and MAC address."""
    found = []
    for link in links:
        for entry in link.get("addr_info", ()):
            # DHCPv6 gives an address without its subnet.
            prefix = 64 if entry["prefixlen"] == 128 and entry.get("dynamic") else entry["prefixlen"]
            own = ipaddress.ip_interface(f"{entry['local']}/{prefix}")
            if own.network.num_addresses > 1 and not (
                own.ip.is_loopback or own.ip.is_link_local or entry.get("temporary")
            ):
                found.append((link["ifname"], str(own.network), str(own.ip), link.get("address", "")))
    return found


def choose(links: Sequence[Mapping[str, Any]], address: str, interface: str | None = None) -> dict[str, str]:
    """The interface whose network contains the address. If there are several, the smallest network.

    Args:
        links: the output of ``ip -json address``.
        address: the virtual IP address. It does not count as the interface's own address.
        interface: choose only this one.
    """
    virtual = ipaddress.ip_address(address)
    fitting = [
        (-ipaddress.ip_network(network).prefixlen, device, own, network, mac)
        for device, network, own, mac in _networks(links)
        if virtual in ipaddress.ip_network(network) and own != address and interface in (None, "", device)
    ]
    if not fitting:
        return dict.fromkeys(("interface", "address", "network", "mac"), "")
    # The kernel uses the first address of an interface for new connections.
    _length, device, own, network, mac = min(fitting, key=lambda one: one[:2])
    return {"interface": device, "address": own, "network": network, "mac": mac}


@dataclass
class Heard:
    """The received packets.

    Attributes:
        answered_by: MAC addresses of the machines that have the address.
        packets: distinct VRRP packets; see ``parse_vrrp``, with the ``source``.
    """

    answered_by: set[str] = field(default_factory=set)
    packets: list[dict[str, Any]] = field(default_factory=list)


def listen(interface: str, mac: str, address: str, seconds: float) -> Heard:
    """Ask on the interface which machine has the address, and receive VRRP packets. This changes nothing.

    Raises:
        OSError: the process cannot open raw sockets, which need CAP_NET_RAW.
    """
    version = ipaddress.ip_address(address).version
    heard = Heard()
    with _vrrp_socket(interface, version) as adverts, _neighbour_socket(interface, version) as neighbours:
        ask = _arp_question(mac, address) if version == 4 else _solicitation(mac, address)
        readers: dict[socket.socket, Callable[[bytes, Any], None]] = {
            adverts: lambda packet, sender: _note_vrrp(heard, packet, sender[0], version),
            neighbours: lambda packet, _sender: _note_neighbour(heard, packet, address, version),
        }
        end = time.monotonic() + seconds
        next_question, questions = time.monotonic(), 3
        while (now := time.monotonic()) < end:
            if questions and now >= next_question:
                ask(neighbours, interface)
                next_question, questions = now + _PROBE_SECONDS, questions - 1
            wait = min(end, next_question if questions else end) - time.monotonic()
            for ready in select.select(list(readers), [], [], max(wait, 0))[0]:
                readers[ready](*ready.recvfrom(2048))
    return heard


def wait_for_announcement(link: Mapping[str, Any], address: str, seconds: float) -> None:
    """Wait until another machine announces the address on this link, or until the time is over. This sends nothing.

    Raises:
        OSError: the process cannot open raw sockets, which need CAP_NET_RAW.
    """
    version = ipaddress.ip_address(address).version
    heard = Heard()
    end = time.monotonic() + seconds
    with _neighbour_socket(link["ifname"], version) as neighbours:
        while heard.answered_by <= {link.get("address")} and (left := end - time.monotonic()) > 0:
            if select.select([neighbours], [], [], left)[0]:
                _note_neighbour(heard, neighbours.recv(2048), address, version)


def _vrrp_socket(interface: str, version: int) -> socket.socket:
    group = socket.inet_pton(socket.AF_INET if version == 4 else socket.AF_INET6, _VRRP_GROUPS[version])
    index = socket.if_nametoindex(interface)
    made = socket.socket(socket.AF_INET if version == 4 else socket.AF_INET6, socket.SOCK_RAW, _VRRP)
    made.setsockopt(socket.SOL_SOCKET, socket.SO_BINDTODEVICE, interface.encode())
    if version == 4:  # struct ip_mreqn, ip(7)
        made.setsockopt(socket.IPPROTO_IP, socket.IP_ADD_MEMBERSHIP, struct.pack("4s4si", group, b"\0" * 4, index))
    else:
        made.setsockopt(socket.IPPROTO_IPV6, socket.IPV6_JOIN_GROUP, struct.pack("16si", group, index))
    return made


def _neighbour_socket(interface: str, version: int) -> socket.socket:
    if version == 4:
        made = socket.socket(socket.AF_PACKET, socket.SOCK_RAW, socket.htons(_ETH_P_ARP))
        made.bind((interface, _ETH_P_ARP))
        return made
    made = socket.socket(socket.AF_INET6, socket.SOCK_RAW, socket.IPPROTO_ICMPV6)
    made.setsockopt(socket.SOL_SOCKET, socket.SO_BINDTODEVICE, interface.encode())
    made.setsockopt(socket.IPPROTO_IPV6, socket.IPV6_MULTICAST_HOPS, 255)
    return made


def _raw_mac(mac: str) -> bytes:
    return bytes.fromhex(mac.replace(":", ""))


def _text_mac(raw: bytes) -> str:
    return ":".join(f"{byte:02x}" for byte in raw)


def _arp_question(mac: str, address: str) -> Callable[[socket.socket, str], None]:
    """A probe (RFC 5227). It has no sender address, so that other machines do not store one."""
    own, target = _raw_mac(mac), socket.inet_aton(address)
    question = _ARP.pack(1, 0x0800, 6, 4, 1, own, b"\0" * 4, b"\0" * 6, target)
    frame = b"\xff" * 6 + own + struct.pack("!H", _ETH_P_ARP) + question
    return lambda opened, _interface: _send(lambda: opened.send(frame))


def _solicitation(mac: str, address: str) -> Callable[[socket.socket, str], None]:
    """A neighbour solicitation to the solicited-node multicast address (RFC 4291, 2.7.1)."""
    target = socket.inet_pton(socket.AF_INET6, address)
    group = str(ipaddress.IPv6Address(socket.inet_pton(socket.AF_INET6, "ff02::1:ff00:0")[:13] + target[13:]))
    packet = struct.pack("!BBHI16sBB6s", _SOLICITATION, 0, 0, 0, target, 1, 1, _raw_mac(mac))
    return lambda opened, interface: _send(
        lambda: opened.sendto(packet, (group, 0, 0, socket.if_nametoindex(interface)))
    )


def _send(send: Callable[[], Any]) -> None:
    try:
        send()
    except OSError as error:
        raise OSError(error.errno, f"cannot ask for the virtual IP address: {error.strerror}") from error


def _note_neighbour(heard: Heard, packet: bytes, address: str, version: int) -> None:
    found = parse_arp(packet) if version == 4 else parse_advertisement(packet)
    if found and found[0] == address:
        heard.answered_by.add(found[1])


def parse_arp(frame: bytes) -> tuple[str, str] | None:
    """IP address and MAC address of the sender of an ARP reply or announcement; None for other packets.

    An announcement is a request for the sender's own address (RFC 5227).
    """
    packet = frame[_ETHERNET_HEADER : _ETHERNET_HEADER + _ARP.size]
    if len(packet) < _ARP.size:
        return None
    hardware, protocol, _hardware_length, _length, operation, mac, sender, _target_mac, target = _ARP.unpack(packet)
    if (hardware, protocol) != (1, 0x0800) or not (operation == _ARP_REPLY or sender == target):
        return None
    return socket.inet_ntoa(sender), _text_mac(mac)


def parse_advertisement(packet: bytes) -> tuple[str, str] | None:
    """IP address and MAC address in a neighbour advertisement; None for other packets."""
    if len(packet) < 24 or packet[0] != _ADVERTISEMENT:
        return None
    target, options = str(ipaddress.IPv6Address(packet[8:24])), packet[24:]
    while len(options) >= 8 and options[1]:
        if options[0] == _TARGET_LINK_ADDRESS:
            return target, _text_mac(options[2:8])
        options = options[options[1] * 8 :]
    return target, ""


def _note_vrrp(heard: Heard, packet: bytes, source: str, version: int) -> None:
    # Packets of raw IPv4 sockets begin with the IP header, those of IPv6 do not (raw(7), ipv6(7)).
    content = packet[(packet[0] & 0x0F) * 4 :] if version == 4 and packet else packet
    found = parse_vrrp(content, version)
    if found:
        entry = {"source": source.partition("%")[0], **found}
        if entry not in heard.packets:
            heard.packets.append(entry)


def parse_vrrp(packet: bytes, version: int) -> dict[str, Any] | None:
    """``router_id`` and ``addresses`` of a VRRP packet; None for other packets.

    Versions 2 and 3 have these fields in the same places (RFC 3768 and RFC 5798, 5.1).

    Args:
        packet: without the IP header.
        version: of IP.
    """
    if len(packet) < 8 or packet[0] & 0x0F != 1 or packet[0] >> 4 not in (2, 3):
        return None
    size, family = (4, socket.AF_INET) if version == 4 else (16, socket.AF_INET6)
    parts = [packet[start : start + size] for start in range(8, 8 + packet[3] * size, size)]
    addresses = [socket.inet_ntop(family, part) for part in parts if len(part) == size]
    return {"router_id": packet[1], "addresses": addresses}

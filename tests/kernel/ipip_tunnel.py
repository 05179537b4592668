# SPDX-License-Identifier: GPL-3.0-or-later
"""Gives a host whose kernel lacks IP-in-IP an interface tunl0 to one other host: ipip_tunnel.py ADDRESS"""

import fcntl
import os
import select
import socket
import struct
import sys

TUNSETIFF, IFF_TUN, IFF_NO_PI = 0x400454CA, 0x0001, 0x1000
LARGEST_PACKET = 65535


def main(peer):
    tunnel = os.open("/dev/net/tun", os.O_RDWR)
    fcntl.ioctl(tunnel, TUNSETIFF, struct.pack("16sH22x", b"tunl0", IFF_TUN | IFF_NO_PI))
    outer = socket.socket(socket.AF_INET, socket.SOCK_RAW, socket.IPPROTO_IPIP)
    while True:
        readable, _writable, _failed = select.select([tunnel, outer], [], [])
        if tunnel in readable:
            packet = os.read(tunnel, LARGEST_PACKET)
            if packet[0] >> 4 == 4:  # the kernel also looks for IPv6 routers
                outer.sendto(packet, (peer, 0))
        if outer in readable:
            packet = outer.recv(LARGEST_PACKET)
            header_length = (packet[0] & 0x0F) * 4
            os.write(tunnel, packet[header_length:])


if __name__ == "__main__":
    main(sys.argv[1])

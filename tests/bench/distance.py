# SPDX-License-Identifier: GPL-3.0-or-later
"""Delays the packets from this machine to the SSH port of the lab's hosts. It needs no netem, which small kernels lack.

A relay for whole connections would hide the round trips in which TCP opens its window.
"""

import collections
import contextlib
import fcntl
import select
import socket
import struct
import threading
import time

from kubelab.settings import CONTROLLER_ADDRESS, SUBNET
from kubelab.shell import output

DEVICE, TABLE = "kubelab-far", "210"
UNMASKED = f"iptables -w -t nat {{}} POSTROUTING -o {DEVICE} -j ACCEPT"  # the lab masquerades all but its bridge
TUNSETIFF, IFF_TUN_NO_PI = 0x400454CA, 0x1001


def _forward(tunnel, seconds, over):
    waiting = collections.deque()
    with socket.socket(socket.AF_INET, socket.SOCK_RAW, socket.IPPROTO_RAW) as raw:
        while not over.is_set():
            pause = max(waiting[0][0] - time.monotonic(), 0) if waiting else 0.1
            if select.select([tunnel], [], [], pause)[0] and (packet := tunnel.read(65536))[0] >> 4 == 4:
                waiting.append((time.monotonic() + seconds, packet))
            while waiting and waiting[0][0] <= time.monotonic():
                packet = waiting.popleft()[1]
                raw.sendto(packet, (socket.inet_ntoa(packet[16:20]), 0))


@contextlib.contextmanager
def delayed(seconds, hosts=SUBNET):
    """Each round trip takes this much longer."""
    rule, over = f"iif lo to {hosts} ipproto tcp dport 22 table {TABLE}".split(), threading.Event()
    with open("/dev/net/tun", "r+b", buffering=0) as tunnel:
        fcntl.ioctl(tunnel, TUNSETIFF, struct.pack("16sH22x", DEVICE.encode(), IFF_TUN_NO_PI))
        output(f"ip link set {DEVICE} txqueuelen 10000 up".split())
        output(f"ip route add {hosts} dev {DEVICE} src {CONTROLLER_ADDRESS} table {TABLE}".split())
        output(UNMASKED.format("-I").split())
        output(["ip", "rule", "add", *rule])
        (worker := threading.Thread(target=_forward, args=(tunnel, seconds, over))).start()
        try:
            yield
        finally:
            over.set()
            worker.join()
            output(["ip", "rule", "del", *rule])
            output(UNMASKED.format("-D").split())

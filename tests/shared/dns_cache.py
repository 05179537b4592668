# SPDX-License-Identifier: GPL-3.0-or-later
"""What NodeLocal DNSCache needs on the lab. ADDONS names a folder with its image in node-local-dns/*.tar."""

import os
from pathlib import Path

from support import host

IMAGES = sorted(Path(os.environ.get("ADDONS", "")).glob("node-local-dns/*.tar"))
VERSION = "1.26.7"
# The cache takes an interface that exists. Some kernels cannot create its dummy interface.
_ADD_INTERFACE = "ip link add nodelocaldns type dummy || ip link add nodelocaldns type bridge"


def add_interfaces(names):
    for name in names:
        host(name).check_output(_ADD_INTERFACE)


def keep_interfaces(names):
    """A cache that ends deletes its interface."""
    for name in names:
        host(name).check_output("systemd-run sh -c %s", f"while sleep 1; do {_ADD_INTERFACE}; done 2>/dev/null")


def queries(name):
    """Return how many the cache of this node has answered."""
    lines = host(name).check_output("curl -sSf http://127.0.0.1:9253/metrics").splitlines()
    return sum(int(line.split()[-1]) for line in lines if line.startswith("coredns_dns_requests_total"))

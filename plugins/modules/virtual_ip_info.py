#!/usr/bin/python
# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: virtual_ip_info
short_description: Check that exactly one machine has a virtual IP address
version_added: 0.1.0
description:
  - Finds out with ARP or neighbor discovery which machines have the address. Waits until it is exactly one, and until
    it accepts connections.
  - If two machines have the address, they do not receive each other's VRRP packets.
author:
  - The kubeadm.ha developers (@kubeadm-ha)
extends_documentation_fragment:
  - kubeadm.ha._attributes
  - kubeadm.ha._attributes.reader
options:
  address:
    description: The virtual IP address.
    type: str
    required: true
  port:
    description: A TCP port that accepts connections at this address.
    type: int
    required: true
  settle:
    description: Whether the hosts have just started to elect the owner, so that the first answer may still change.
    type: bool
    default: false
  timeout_seconds:
    description: How long to wait. In check mode, the module does not wait, and does not fail.
    type: int
    default: 15
"""

EXAMPLES = r"""
- name: Check that one of the load balancers has the address
  kubeadm.ha.virtual_ip_info:
    address: 192.0.2.10
    port: 6443
"""

RETURN = r"""
has_address:
  description: Whether this host has the address.
  returned: success
  type: bool
  version_added: 1.0.0
answered_by:
  description: MAC addresses of other machines that have the address.
  returned: success
  type: list
  elements: str
"""

import time
from dataclasses import dataclass

from ansible.module_utils.basic import AnsibleModule

from ansible_collections.kubeadm.ha.plugins.module_utils._common.outcome import fail, reported
from ansible_collections.kubeadm.ha.plugins.module_utils._common.ports import listens
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import Failure
from ansible_collections.kubeadm.ha.plugins.module_utils._load_balancer import virtual_ip_probe

# Machines in the same network answer within milliseconds.
ASK_SECONDS = 0.4
# If two hosts take the address at the same moment, they need about two seconds to agree, at one advertisement a second.
SETTLE_SECONDS = 2.5


@dataclass(frozen=True)
class Seen:
    """The machines that have the address at one moment.

    Attributes:
        has_address: whether this host has it.
        answered_by: MAC addresses of others.
    """

    has_address: bool
    answered_by: tuple[str, ...]

    @property
    def just_one(self) -> bool:
        """Whether exactly one machine has it."""
        return self.has_address + len(self.answered_by) == 1

    def __str__(self) -> str:
        owners = [*(["this host"] if self.has_address else []), *self.answered_by]
        return " and ".join(owners) or "no machine"


def see(address: str) -> Seen:
    """Find out once which machines have the address.

    Raises:
        OSError: the kernel does not support these sockets.
        Failure: the address is in no subnet of this host.
    """
    links = virtual_ip_probe.interfaces()
    found = virtual_ip_probe.choose(links, address)
    if not found["interface"]:
        raise Failure(
            f"{address}: found no interface of this host in its subnet, expected one [VirtualIPSubnet]. Correct the "
            "address."
        )
    heard = virtual_ip_probe.listen(found["interface"], found["mac"], address, ASK_SECONDS)
    return Seen(virtual_ip_probe.has(links, address), tuple(sorted(heard.answered_by)))


def main() -> None:
    module = AnsibleModule(
        argument_spec={
            "address": {"type": "str", "required": True},
            "port": {"type": "int", "required": True},
            "settle": {"type": "bool", "default": False},
            "timeout_seconds": {"type": "int", "default": 15},
        },
        supports_check_mode=True,
    )
    options = module.params
    address, port = options["address"], options["port"]
    deadline = time.monotonic() + options["timeout_seconds"]
    since, last = time.monotonic(), None
    with reported(module):
        while True:
            seen = see(address)
            if seen != last:
                since, last = time.monotonic(), seen
            settled = time.monotonic() - since >= (SETTLE_SECONDS if options["settle"] else 0)
            serves = seen.just_one and settled and listens(address, port)
            if serves or module.check_mode or time.monotonic() > deadline:
                break
    if not serves and not module.check_mode:
        if seen.just_one:
            problem = (
                f"found no program that accepts connections at port {port} of {seen}, expected HAProxy "
                "[ServiceFailed]. See its journal on that host."
            )
        else:
            problem = (
                f"found it on {seen}, expected it on exactly one host [VirtualIPOwner]. See keepalived's journal, and "
                "allow VRRP (IP protocol 112) between the load balancers."
            )
        fail(module, f"{address}: {problem}")
    result = {"has_address": seen.has_address, "answered_by": list(seen.answered_by)}
    module.exit_json(**result)


if __name__ == "__main__":
    main()

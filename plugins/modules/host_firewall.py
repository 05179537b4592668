#!/usr/bin/python
# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: host_firewall
short_description: Open firewalld or ufw for a cluster
version_added: 1.1.0
description:
  - Adds rules to firewalld and ufw if they are active, for now and for the next boot. It never starts or reloads them.
  - Removes the rules that it has added before, and that the options no longer ask for. It never changes other rules.
  - Records its rules in C(/var/lib/kubeadm.ha/firewall.json). M(kubeadm.ha.kubeadm_reset) removes them.
  - M(kubeadm.ha.cluster_plan) returns the options for each host.
author:
  - The kubeadm.ha developers (@kubeadm-ha)
extends_documentation_fragment:
  - kubeadm.ha._attributes
  - kubeadm.ha._attributes.actor
options:
  ports:
    description: Ports and ranges of a node or etcd host, such as V(10250/tcp) or V(30000-32767/udp).
    type: list
    elements: str
    default: []
  protocols:
    description: Numbers of other IP protocols. Only firewalld has rules for them.
    type: list
    elements: str
    default: []
  subnets:
    description:
      - The subnets of pods and Services. The host accepts and forwards packets from them.
      - ufw also forwards packets to them. For this, firewalld needs O(pod_interface).
    type: list
    elements: str
    default: []
  pod_interface:
    description: The interface to which firewalld forwards the packets of other hosts.
    type: str
    default: ""
  load_balancer_port:
    description: The TCP port of the host's load balancer; V(0) for none. It stays open as long as the load balancer.
    type: int
    default: 0
  vrrp_peers:
    description:
      - The addresses of the load balancers with which the host shares a virtual IP.
      - firewalld accepts VRRP from all senders. ufw before 0.36.2 accepts all packets from these addresses.
    type: list
    elements: str
    default: []
  interfaces:
    description: Where other hosts connect. firewalld opens the ports in their zones, or else in the default zone.
    type: list
    elements: str
    default: []
  address:
    description: The address of the host. firewalld also opens the ports in zones with a source that contains it.
    type: str
    default: ""
  required:
    description:
      - The module fails if other rules still block one of these for all hosts. They are single ports, V(pod traffic)
        and V(VRRP).
    type: list
    elements: str
    default: []
"""

EXAMPLES = r"""
- name: Open the firewall of a worker
  kubeadm.ha.host_firewall:
    ports: [10250/tcp, 30000-32767/tcp, 30000-32767/udp]
    subnets: [10.244.0.0/16, 10.96.0.0/12]
    pod_interface: cni0
    interfaces: [eth0]
"""

RETURN = r"""
rules:
  description: The rules of this module in each firewall that it has changed.
  returned: success
  type: list
  elements: str
  sample: [allow 10250/tcp]
"""

import ipaddress
import re
from collections.abc import Iterator

from ansible.module_utils.basic import AnsibleModule

from ansible_collections.kubeadm.ha.plugins.module_utils._common.names import find_address
from ansible_collections.kubeadm.ha.plugins.module_utils._common.outcome import reported
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import Problem, refuse
from ansible_collections.kubeadm.ha.plugins.module_utils._firewall import opening
from ansible_collections.kubeadm.ha.plugins.module_utils._firewall.request import Request
from ansible_collections.kubeadm.ha.plugins.module_utils._host import firewall

_PORTS = re.compile(r"([1-9][0-9]*)(?:-([1-9][0-9]*))?/(?:tcp|udp)")


def _is_port(text: str) -> bool:
    found = _PORTS.fullmatch(text)
    return found is not None and int(found[2] or found[1]) < 65536 and int(found[1]) < int(found[2] or 65536)


def _is_subnet(text: str) -> bool:
    try:
        network = ipaddress.ip_network(text)
    except ValueError:
        return False
    return str(network) == text and 0 < network.prefixlen < network.max_prefixlen


def _wrong(request: Request, required: list[str]) -> Iterator[Problem]:
    """Invalid values, and those that a firewall prints in another form. They would always seem to be missing."""
    names = (firewall.POD_TRAFFIC, firewall.VRRP)
    for option, expected, wrong in (
        ("ports", "a port such as 10250/tcp", [one for one in request.all_ports if not _is_port(one)]),
        ("protocols", "a number", [one for one in request.protocols if not re.fullmatch(r"[0-9]{1,3}", one)]),
        ("subnets", "a subnet such as 10.244.0.0/16", [one for one in request.subnets if not _is_subnet(one)]),
        ("vrrp_peers", "an IP address", [one for one in request.vrrp_peers if str(find_address(one)) != one]),
        ("pod_interface", "a name", [one for one in [request.pod_interface] if not re.fullmatch(r"[\w.+-]*", one)]),
        (
            "required",
            "a single port",
            [one for one in required if one not in names and ("-" in one or not _is_port(one))],
        ),
    ):
        yield from (Problem("", option, repr(one), expected, "Correct it.", "InvalidVariable") for one in wrong)


def _still_blocked(request: Request, required: list[str]) -> Problem | None:
    interfaces = request.interfaces or [""]
    found = firewall.blocked([one for one in required if "/" in one], interfaces[0], interfaces[-1]) if required else []
    blocked = ", ".join(one for one in required if one in found)
    action = (
        "Remove your rule that blocks it. `nft list ruleset` and `iptables --list-rules` show all rules. To ignore "
        "this check, add Firewalld to cluster_kubeadm_ignore_preflight_errors."
    )
    expected = "open after the run has added its rules"
    return Problem("", "firewall", f"{blocked} blocked", expected, action, "Firewalld") if blocked else None


def main() -> None:
    module = AnsibleModule(
        argument_spec={
            "ports": {"type": "list", "elements": "str", "default": []},
            "protocols": {"type": "list", "elements": "str", "default": []},
            "subnets": {"type": "list", "elements": "str", "default": []},
            "pod_interface": {"type": "str", "default": ""},
            "load_balancer_port": {"type": "int", "default": 0},
            "vrrp_peers": {"type": "list", "elements": "str", "default": []},
            "interfaces": {"type": "list", "elements": "str", "default": []},
            "address": {"type": "str", "default": ""},
            "required": {"type": "list", "elements": "str", "default": []},
        },
        supports_check_mode=True,
    )
    options = dict(module.params)
    required = options.pop("required")
    request = Request(**options)
    with reported(module):
        refuse(_wrong(request, required))
        changes = opening.changes(module.run_command, request)
        if not module.check_mode:
            for change in changes:
                change.apply()
            refuse([_still_blocked(request, required)])
    shown = [change for change in changes if change.subject != opening.RECORD]
    module.exit_json(
        changed=bool(shown),
        rules=[rule for change in shown for rule in change.after.splitlines()],
        diff=[change.diff() for change in shown],
    )


if __name__ == "__main__":
    main()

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
from collections.abc import Callable, Iterable, Iterator

from ansible.module_utils.basic import AnsibleModule

from ansible_collections.kubeadm.ha.plugins.module_utils._common.names import find_address
from ansible_collections.kubeadm.ha.plugins.module_utils._common.outcome import reported
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import Problem, refuse
from ansible_collections.kubeadm.ha.plugins.module_utils._firewall import firewall, opening
from ansible_collections.kubeadm.ha.plugins.module_utils._firewall.request import Request

_PORTS = re.compile(r"([1-9][0-9]*)(?:-([1-9][0-9]*))?/(?:tcp|udp)")


def _is_port(text: str) -> bool:
    match = _PORTS.fullmatch(text)
    if match is None:
        return False
    first = int(match[1])
    if not match[2]:
        return first < 65536
    return first < int(match[2]) < 65536


def _is_subnet(text: str) -> bool:
    try:
        network = ipaddress.ip_network(text)
    except ValueError:
        return False
    return str(network) == text and 0 < network.prefixlen < network.max_prefixlen


def _invalid_options(request: Request, required: list[str]) -> Iterator[Problem]:
    """Find invalid values, and those that a firewall prints in another form. They would always seem to be missing."""
    checks: list[tuple[str, str, Iterable[str], Callable[[str], object]]] = [
        ("ports", "a port such as 10250/tcp", request.all_ports, _is_port),
        ("protocols", "a number", request.protocols, re.compile(r"[0-9]{1,3}").fullmatch),
        ("subnets", "a subnet such as 10.244.0.0/16", request.subnets, _is_subnet),
        ("vrrp_peers", "an IP address", request.vrrp_peers, lambda peer: str(find_address(peer)) == peer),
        ("pod_interface", "a name", [request.pod_interface], re.compile(r"[\w.+-]*").fullmatch),
        ("required", "a single port", required, _can_be_required),
    ]
    for option, expected, values, is_valid in checks:
        for value in values:
            if not is_valid(value):
                yield Problem("", option, repr(value), expected, "Correct it.", "InvalidVariable")


def _can_be_required(text: str) -> bool:
    return text in (firewall.POD_TRAFFIC, firewall.VRRP) or ("-" not in text and _is_port(text))


def _still_blocked(request: Request, required: list[str]) -> Problem | None:
    if not required:
        return None
    interfaces = request.interfaces or [""]
    blocked_ports = firewall.blocked([port for port in required if "/" in port], interfaces[0], interfaces[-1])
    blocked = ", ".join(port for port in required if port in blocked_ports)
    action = (
        "Remove your rule that blocks it. `nft list ruleset` and `iptables --list-rules` show all rules. To ignore "
        "this check, add Firewalld to cluster_kubeadm_ignore_preflight_errors."
    )
    expected = "no blocked port after the run has added its rules"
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
        refuse(_invalid_options(request, required))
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

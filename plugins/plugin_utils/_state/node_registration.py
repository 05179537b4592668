# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The address with which a kubelet registers its node.

Without ``--node-ip``, a kubelet resolves its own name. If that fails, it uses the interface of the default route
(NodeAddress in Kubernetes' pkg/kubelet/nodestatus/setters.go). Virtual machines behind NAT all have the same address
there.
"""

from __future__ import annotations

import re
from collections.abc import Collection, Mapping, Sequence
from dataclasses import replace
from typing import Any
from urllib.parse import urlsplit

from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import Problem, listed
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm.values import is_address
from ansible_collections.kubeadm.ha.plugins.module_utils._pki import expiry

from .._input.subnets import Network
from .observation import Observation

_FLAGS = re.compile(r'^(KUBELET_KUBEADM_ARGS=")(.*)"$', re.MULTILINE)
_NODE_IP = re.compile(r"(?:^|\s)--node-ip[= ]\S+")
_FIRST_NODE_IP = re.compile(r"--node-ip[= ]([0-9a-fA-F.:]+)")

KEEP_ADDRESS = (
    "If DHCP has changed it, reserve the old address for this host, and reboot it. To keep the new one, run "
    "remove_node.yml for this host, and then site.yml."
)
"""What to do about a control plane with another address. Its certificates and its etcd member need the old one."""


def restore_name(name: str) -> str:
    """What to do on a host whose kubelet uses a new host name. It has a certificate for the former one."""
    return (
        f"The host name has changed. Run hostnamectl set-hostname {name}, and restart the kubelet. If cloud-init "
        "changes the name at each boot, write `preserve_hostname: true` to /etc/cloud/cloud.cfg.d/99-name.cfg."
    )


def has_own_name(look: Observation) -> bool:
    """Whether the kubelet has a node name of its own, and does not use the host name."""
    return "hostname-override" in (look.kubelet.get("flags") or "") or "hostname-override" in look.kubelet.get(
        "names", ()
    )


def node_ip(look: Observation, pods: Sequence[Network]) -> str:
    """The value of ``--node-ip``: one address, or one of each IP family if the pods have both and the host does, too.

    Empty if none of the host's interfaces has the address, because the kubelet would then register none.
    """
    if not _is_own(look):
        return ""
    other = look.machine.get("second_address")
    return f"{look.address},{other}" if len(pods) > 1 and other else look.address


def flags(text: str, value: str) -> str:
    """The text of kubeadm-flags.env with this ``--node-ip``. A file that kubeadm did not write does not change."""

    def with_node_ip(match: re.Match[str]) -> str:
        others = _NODE_IP.sub("", match[2]).strip()
        return match[1] + f"{others} --node-ip={value}".strip() + '"'

    return _FLAGS.sub(with_node_ip, text)


def lost_address(look: Observation) -> str:
    """The address with which a host became a node or an etcd member, if it no longer has it. Otherwise empty."""
    node_ip = _FIRST_NODE_IP.search(look.kubelet.get("flags", ""))
    peer = urlsplit(look.etcd.flags.get("initial-advertise-peer-urls", "")).hostname
    address, own = node_ip[1] if node_ip else peer, look.machine.get("addresses")
    return address if address and is_address(address) and own is not None and address not in own else ""


def without_unissued_certificates(seen: Mapping[str, Observation | None]) -> dict[str, Observation | None]:
    """The states in which only nodes can have lost the certificate of their kubelet.

    A kubelet writes its kubeconfig before it gets the certificate, so the files of an interrupted join look the same.
    """
    nodes = {name: node for look in seen.values() if look for name, node in look.nodes.items()}
    lost, found = expiry.LOST.as_dict(), dict(seen)
    for host, look in seen.items():
        if not (look and nodes and lost in look.certificates):
            continue
        if look.node_name not in nodes and all(node["address"] != look.address for node in nodes.values()):
            found[host] = replace(look, certificates=tuple(one for one in look.certificates if one != lost))
    return found


def addresses_in_use(joining: Mapping[str, Observation], nodes: Mapping[str, Mapping[str, Any]]) -> list[Problem]:
    """Hosts that would join with the address of another node."""
    return [
        Problem(
            host=host,
            subject="address",
            found=f"{look.address}, which the node {name} has",
            expected="a different one for each host",
            action="Correct its cluster_node_address. If that node was on this host, wait until it is not Ready.",
            code="DuplicateHost",
        )
        for host, look in joining.items()
        for name, node in nodes.items()
        if name != look.node_name and node["ready"] and look.address and node["address"] == look.address
    ]


def wrong_addresses(
    members: Mapping[str, Observation],
    seen: Mapping[str, Observation],
    nodes: Mapping[str, Mapping[str, Any]],
    configured: Collection[str],
) -> tuple[set[str], list[Problem]]:
    """Nodes with another address than their host's.

    The run corrects an address that two hosts have, or that a worker no longer has. It applies the user's address.
    It keeps all others, because the cluster may depend on them. ``host_changes`` reports control planes that no
    longer have their address.

    Args:
        members: hosts that are nodes, by inventory name.
        seen: all hosts that answered.
        nodes: of the cluster, by name.
        configured: hosts with a ``cluster_node_address``.

    Returns:
        The hosts whose kubelets need another ``--node-ip``, and warnings.
    """
    corrected, warnings = set(), []
    for host, look in sorted(members.items()):
        node, lost = nodes.get(look.node_name, {}), lost_address(look)
        registered, current = node.get("address"), look.kubelet.get("node_ip", "")
        if lost and node.get("control_plane"):
            continue
        if not registered or not _is_own(look) or look.address in (registered, current.partition(",")[0]):
            continue
        sharing = {other for other, theirs in seen.items() if registered in theirs.machine.get("addresses", ())}
        sharing |= {name for name, node in nodes.items() if node["ready"] and node["address"] == registered}
        sharing -= {host, look.node_name}
        text = look.kubelet.get("flags", "")
        # A flag from another file would override this one, and a cloud provider registers the addresses itself.
        elsewhere = current and not any(f"--node-ip={address}" in text for address in (current, look.address))
        can_change = _FLAGS.search(text) and not elsewhere and "--cloud-provider=" not in text
        if can_change and (sharing or lost or host in configured):
            corrected.add(host)
            action = "This run sets the kubelet's --node-ip, and restarts the kubelet."
        else:
            action = f"To correct it, set cluster_node_address to {look.address}. To keep it, set {registered}."
            if not can_change:
                action = f"Set --node-ip={look.address} in the file with the kubelet's flags."
        found = registered + (f", also of {listed(sorted(sharing))}" if sharing else "")
        warnings.append(Problem(host, "address of the node", found, look.address, action, "NodeAddress"))
    return corrected, warnings


def _is_own(look: Observation) -> bool:
    return look.address in look.machine.get("addresses", ())

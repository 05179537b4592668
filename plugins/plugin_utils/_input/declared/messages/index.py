# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""All declared message codes."""

from __future__ import annotations

from ..kinds import Code
from . import backups, endpoint, etcd, hosts, inventory, networks, nodes, runs, security, software, workloads

CODES: dict[str, Code] = {
    **backups.CODES,
    **endpoint.CODES,
    **etcd.CODES,
    **hosts.CODES,
    **inventory.CODES,
    **networks.CODES,
    **nodes.CODES,
    **runs.CODES,
    **security.CODES,
    **software.CODES,
    **workloads.CODES,
}

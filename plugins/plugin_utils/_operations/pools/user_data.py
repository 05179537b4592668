# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The user data for cloud-init with which a machine joins its pool. playbooks/files/pool_join.py reads its settings."""

from __future__ import annotations

import json
import re
import stat
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

import yaml

from ansible_collections.kubeadm.ha.plugins.module_utils._common import constants, versions
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm import config as kubeadm_config
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm import patches

from ..._input.pools import Pool
from ..._subjects.control_plane import kubelet_defaults

SETTINGS_FILE = "/etc/kubeadm-ha-pool/join.json"
_PLACEHOLDER = "000000.0000000000000000"
# In the texts of users, JSON puts a backslash before each quote.
_TOKEN_FIELD = re.compile(r'(?m)^( +"token": ")([a-z0-9]{6})\.[a-z0-9]{16}"')


@dataclass(frozen=True)
class Cluster:
    """What all pools of a cluster share.

    Attributes:
        ca_hash: by which a machine recognizes the cluster.
        kubelet: the configuration of all kubelets.
        patches: ``cluster_patches``.
        ignored_checks: ``cluster_kubeadm_ignore_preflight_errors``.
        cri_socket: empty if kubeadm has to find it.
    """

    version: versions.Version
    endpoint: str
    ca_hash: str
    kubelet: Mapping[str, Any] = field(default_factory=dict)
    patches: Mapping[str, Any] = field(default_factory=dict)
    ignored_checks: Sequence[str] = ()
    cri_socket: str = ""


def template(pool: Pool, cluster: Cluster) -> str:
    """Return the user data with a placeholder for the token."""
    settings = json.dumps(_settings(pool, cluster), indent=1, sort_keys=True)
    commands = [["systemctl", "start", "--no-block", "pool-join.service"]]
    lines = [
        "#cloud-config",
        f"# Written by kubeadm.ha for the pool {pool.name}. It has a secret token.",
        "write_files:",
        f"  - path: {SETTINGS_FILE}",
        "    permissions: '0600'",
        "    content: |",
        *(f"      {line}" for line in settings.splitlines()),
        yaml.safe_dump({"runcmd": commands}, default_flow_style=None),
    ]
    return "\n".join(lines)


def with_token(text: str, token: str) -> str:
    return _TOKEN_FIELD.sub(lambda match: f'{match[1]}{token}"', text)


def without_token(text: str) -> tuple[str, str]:
    """Return the template of some user data, and the ID of their token."""
    found = _TOKEN_FIELD.search(text)
    return with_token(text, _PLACEHOLDER), found[2] if found else ""


def is_private(path: Path) -> bool:
    return stat.S_IMODE(path.stat().st_mode) == 0o600


def _settings(pool: Pool, cluster: Cluster) -> dict[str, Any]:
    kubelet = {**cluster.kubelet, **pool.kubelet}
    files = {name: patch for name, patch in cluster.patches.items() if name.startswith(patches.KUBELET)}
    if pool.kubelet:
        files[patches.OF_NODE] = pool.kubelet
    sizes = kubelet_defaults.by_memory(kubelet_defaults.Own(kubelet, named=pool.kubelet))
    return {
        "pool": pool.name,
        "addresses": list(pool.addresses),
        "configuration": _join_configuration(pool, cluster),
        "patches": {name: patches.text_of(patch) for name, patch in files.items()},
        "sizes": [
            {"from_bytes": least, "patches": {patches.DEFAULTS: json.dumps(defaults)}}
            for least, defaults in sizes.items()
        ],
        "expects_resolved": str(kubelet.get("resolvConf")).startswith("/run/systemd/resolve/"),
    }


def _join_configuration(pool: Pool, cluster: Cluster) -> dict[str, Any]:
    labels = {**pool.labels, constants.POOL: pool.name}
    token = {"apiServerEndpoint": cluster.endpoint, "token": _PLACEHOLDER, "caCertHashes": [cluster.ca_hash]}
    registration = {
        "criSocket": cluster.cri_socket or None,
        "ignorePreflightErrors": list(cluster.ignored_checks),
        "kubeletExtraArgs": {"node-labels": ",".join(f"{key}={value}" for key, value in sorted(labels.items()))},
        "taints": pool.recorded["taints"],
    }
    node = {
        "discovery": {"bootstrapToken": token},
        "nodeRegistration": registration,
        "patches": {"directory": patches.FOLDER},
    }
    (document,) = kubeadm_config.render_join(kubeadm_config.Description(node=node), cluster.version)
    return document

# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A worker never has a member of the cluster's etcd, so the data in its /var/lib/etcd is another program's."""

from __future__ import annotations

from collections.abc import Collection, Mapping
from dataclasses import replace

from ansible_collections.kubeadm.ha.plugins.module_utils._common.constants import ETCD_MANIFEST

from .observation import EtcdLook, Observation


def without_foreign_data(
    seen: Mapping[str, Observation | None], workers: Collection[str]
) -> dict[str, Observation | None]:
    """Return the observations as if the workers did not have it. It would count as the remains of a cluster."""

    def cleaned(look: Observation | None) -> Observation | None:
        if look is None or ETCD_MANIFEST in look.files or not any(path.endswith("/member") for path in look.files):
            return look
        files = frozenset(path for path in look.files if not path.endswith("/member"))
        return replace(look, files=files, etcd=EtcdLook(restore=look.etcd.restore))

    return {host: cleaned(look) if host in workers else look for host, look in seen.items()}

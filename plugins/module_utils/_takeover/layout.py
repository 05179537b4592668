# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The folder of certificates and the proxy that kubespray gives to its nodes."""

from __future__ import annotations

import os
import posixpath
from collections.abc import Iterator
from functools import partial

from .._common import constants, wait
from .._common.changes import Change
from .._load_balancer import kubespray_proxy
from .._pki import files as pki


def link() -> Iterator[Change]:
    """Link the two folders of certificates.

    kubeadm-config and kubelet-config name kubespray's folder. kubeadm join and this collection use kubeadm's.
    """
    kubespray_folder = constants.KUBESPRAY_CERTIFICATES
    folder, link_path = (pki.FOLDER, kubespray_folder) if os.path.isdir(pki.FOLDER) else (kubespray_folder, pki.FOLDER)

    def create_link() -> None:
        os.makedirs(folder, 0o755, exist_ok=True)
        os.symlink(folder, link_path)

    if not os.path.lexists(link_path):
        yield Change(link_path, "", f"a link to {folder}", create_link)


def users_of_proxy(timeout_seconds: float) -> list[str]:
    """Return what still uses the proxy after this time. A pod that was just replaced can take a while to end."""
    wait.until(lambda: not kubespray_proxy.own().get("users"), timeout_seconds)
    return [*kubespray_proxy.own().get("users", ())]


def put_proxy_aside() -> Iterator[Change]:
    if path := kubespray_proxy.own().get("manifest"):
        aside = f"{constants.KUBERNETES}/{posixpath.basename(path)}.kubespray"
        yield Change(path, "there", f"moved to {aside}", partial(os.replace, path, aside))

# SPDX-License-Identifier: GPL-3.0-or-later
"""A cluster with other settings than the lab's own, and its saved state."""

from __future__ import annotations

from pathlib import Path

from release import RELEASE
from states import State
from support import STATE, lab, playbook, succeed

HERE = Path(__file__).parent
INVENTORY = HERE / "inventory"
MANIFEST = STATE / "network.manifest"
"""The manifest of the pod network, with the image of the release under test."""
HOSTS = ("cp1", "cp2", "w1", "trixie1")
RECEIVER_KEY = "/run/kubeadm-ha-receiver.key"


def write_manifest() -> None:
    """Write the manifest that the inventory names. A saved state does not contain it."""
    template = (HERE / "network.manifest").read_text()
    MANIFEST.write_text(template.replace("PAUSE_IMAGE", RELEASE.image("pause")))


def prepare_hosts() -> None:
    """Boot the hosts, give each a user with sudo, and give one the Kubernetes programs."""
    lab("up", *HOSTS)
    write_manifest()
    succeed(playbook(inventory=INVENTORY, book=str(HERE / "preinstall.yml")))


def _build() -> None:
    prepare_hosts()
    succeed(playbook(inventory=INVENTORY))


VARIANTS = State("variants", _build)

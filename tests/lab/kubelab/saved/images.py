# SPDX-License-Identifier: GPL-3.0-or-later
"""Lists the container images of hosts, and carries them from one lab to the next."""

from __future__ import annotations

import contextlib
import shlex
import subprocess
from collections.abc import Mapping, Sequence
from pathlib import Path

from .. import shell
from ..errors import LabError
from ..lab import Lab, together
from ..settings import HOSTS

_CTR = "ctr --namespace k8s.io images"


def names(lab: Lab) -> dict[str, list[str]]:
    """Return the images of each host that answers and runs containerd."""
    images = {}

    def ask(host: str) -> None:
        with contextlib.suppress(LabError):
            listed = shell.output(["timeout", "20", *lab.ssh.command(HOSTS[host], f"{_CTR} list --quiet")]).split()
            images[host] = [name for name in listed if not name.startswith("sha256:")]

    together([entry.host for entry in lab.status() if entry.state == "running"], ask)
    return images


def export_to(folder: Path, lab: Lab, images: Mapping[str, Sequence[str]]) -> None:
    """Write an archive with these images for each host."""
    for host, references in images.items():
        with (folder / f"{host}.tar").open("wb") as archive:
            command = lab.ssh.command(HOSTS[host], f"{_CTR} export - {shlex.join(references)}")
            subprocess.run(command, stdin=subprocess.DEVNULL, stdout=archive, check=True)


def import_from(folder: Path, lab: Lab) -> None:
    """Give each running host the images of its archive."""
    for path in folder.glob("*.tar"):
        if path.stem in lab.running:
            with path.open("rb") as archive:
                subprocess.run(lab.ssh.command(HOSTS[path.stem], f"{_CTR} import -"), stdin=archive, check=True)

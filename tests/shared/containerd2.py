# SPDX-License-Identifier: GPL-3.0-or-later
"""containerd 2 with upstream's paths. The programs are those of Debian testing, which run on Debian 12.

CONTAINERD_PROGRAMS=DIR names a folder with those of another release.
"""

from __future__ import annotations

import hashlib
import os
import re
import subprocess
import tarfile
from pathlib import Path

from kubelab import chroot


def pack(folder: Path) -> str:
    """Write the archive and its checksum into the folder ``server``, and return the release."""
    if given := os.environ.get("CONTAINERD_PROGRAMS"):
        programs = Path(given).resolve()
    else:
        chroot.make(folder / "root", folder / "debian.log", "extract", ["containerd"], suite="forky")
        programs = folder / "root/usr/bin"
    printed = subprocess.run([programs / "containerd", "--version"], capture_output=True, text=True, check=True).stdout
    release = re.findall(r" v?(2\.\d+\.\d+)", printed)[0]
    archive = folder / "server" / f"v{release}" / f"containerd-static-{release}-linux-amd64.tar.gz"
    archive.parent.mkdir(parents=True)
    with tarfile.open(archive, "w:gz", compresslevel=1) as tar:
        for name in ("containerd", "containerd-shim-runc-v2", "ctr"):
            tar.add(programs / name, f"bin/{name}")
    Path(f"{archive}.sha256sum").write_text(f"{hashlib.sha256(archive.read_bytes()).hexdigest()}  {archive.name}\n")
    return release

# SPDX-License-Identifier: GPL-3.0-or-later
"""Helm as its server offers it, and a chart repository with the charts of tests/lab/charts."""

from __future__ import annotations

import contextlib
import hashlib
import shutil
import tarfile
import tempfile
from pathlib import Path

from .. import conda, shell, upstream
from ..cache import Artifact
from ..errors import LabError
from ..settings import HELM_VERSION, LAB_SOURCES

CHARTS = LAB_SOURCES / "charts"
ARCHIVE = f"helm-v{HELM_VERSION}-linux-amd64.tar.gz"


def helm() -> Artifact:
    """The program in bin/, and the mirror's folders in served/. Without a source for Helm, there is nothing."""

    def build(target: Path, log: Path) -> None:
        program, served = target / "bin/helm", target / "served"
        program.parent.mkdir()
        served.mkdir()
        with contextlib.suppress(LabError):
            upstream.helm(ARCHIVE, program.parent)
        if not program.exists() and conda.usable():
            with tempfile.TemporaryDirectory(dir=target) as scratch:
                shutil.copy2(
                    conda.create(Path(scratch), [f"kubernetes-helm=={HELM_VERSION}"], log) / "bin/helm", program
                )
        if not program.exists():
            return
        archive = served / "helm" / ARCHIVE
        archive.parent.mkdir()
        with tarfile.open(archive, "w:gz", compresslevel=1) as tar:
            tar.add(program, "linux-amd64/helm")
        digest = hashlib.sha256(archive.read_bytes()).hexdigest()
        archive.with_name(f"{ARCHIVE}.sha256sum").write_text(f"{digest}  {ARCHIVE}\n")
        shell.run([program, "package", *sorted(CHARTS.iterdir()), "--destination", served / "charts"], log)
        shell.run([program, "repo", "index", served / "charts"], log)

    charts = sorted(path for path in CHARTS.rglob("*") if path.is_file())
    ingredients = {"version": HELM_VERSION, "conda": str(conda.usable())}
    return Artifact("helm", "Helm and a chart repository", build, ingredients, (Path(__file__), *charts))

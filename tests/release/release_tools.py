# SPDX-License-Identifier: GPL-3.0-or-later
"""The name of the release file, and commands in the environment with the tools for releases."""

from __future__ import annotations

import os
import subprocess
from pathlib import Path

import yaml

ROOT = Path(__file__).parents[2]
VERSION = yaml.safe_load((ROOT / "galaxy.yml").read_text())["version"]
ARCHIVE = f"kubeadm-ha-{VERSION}.tar.gz"
BEFORE_2_0 = {"lab_before_2_0": True}  # see tests/lab/kubelab/variables.py
TOOLS = dict(os.environ, PATH=f"{ROOT}/.venv/release/bin:{os.environ['PATH']}")
TOOLS.pop("ANSIBLE_CONFIG", None)


def run(folder: Path, *command: str, **environment: str) -> str:
    """Run a command with more environment variables, and return its output."""
    done = subprocess.run(command, cwd=folder, env=TOOLS | environment, check=False, stdout=subprocess.PIPE, text=True)
    assert done.returncode == 0, done.stdout[-6000:]
    return done.stdout

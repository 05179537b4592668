# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Programs on the controller, and their access to registries."""

from __future__ import annotations

import os
import subprocess
import sys
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any

from ansible import constants

from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import without_secrets
from ansible_collections.kubeadm.ha.plugins.module_utils._runtime import container_runtimes
from ansible_collections.kubeadm.ha.plugins.module_utils._system import platforms


class Failed(Exception):
    """A program has failed. The message is the end of its output, in one line."""

    def __init__(self, printed: str) -> None:
        self.printed = printed
        super().__init__(without_secrets(" ".join(printed.split()))[-900:])


def platform() -> tuple[str, str]:
    """Return the controller's architecture and operating system, as downloads name them."""
    return platforms.architecture(), sys.platform


def scratch() -> str:
    """Return a private folder, which Ansible deletes at the end of the run."""
    return str(constants.DEFAULT_LOCAL_TMP)


def output(
    argv: Sequence[str], *, stdin: str = "", environment: Mapping[str, str] | None = None, folder: str | None = None
) -> bytes:
    """Run a program, and return its output.

    Raises:
        Failed: it cannot start, or has an exit code.
    """
    env = {**os.environ, "LC_ALL": "C", **(environment or {})}
    try:
        process = subprocess.run(argv, input=stdin.encode(), capture_output=True, check=False, env=env, cwd=folder)
    except OSError as error:
        raise Failed(f"{argv[0]}: {error.strerror}") from error
    if process.returncode != 0:
        printed = process.stderr
        if b"Unable to get an update" in process.stdout:
            printed = process.stdout[-500:] + printed
        raise Failed(printed.decode(errors="replace").strip() or f"exit code {process.returncode}")
    return process.stdout


def run(argv: Sequence[str], **options: Any) -> str:
    """Run a program like ``output``, and return its output as text."""
    return output(argv, **options).decode(errors="replace")


@dataclass(frozen=True)
class Access:
    """The parsed values of ``cluster_registry_mirrors`` and ``cluster_registry_credentials``."""

    mirrors: container_runtimes.Mirrors
    logins: Mapping[str, tuple[str, str]] = field(repr=False)

    @classmethod
    def of(cls, cluster: Mapping[str, Any]) -> Access:
        mirrors = container_runtimes.parse_mirrors(cluster["cluster_registry_mirrors"])
        return cls(mirrors, container_runtimes.parse_credentials(cluster["cluster_registry_credentials"]))

    def mirror_at(self, host: str) -> container_runtimes.Mirror | None:
        """Return the first mirror on this host. Its settings say how to connect to the host."""
        for mirrors in self.mirrors.values():
            for mirror in mirrors:
                if mirror.host == host:
                    return mirror
        return None

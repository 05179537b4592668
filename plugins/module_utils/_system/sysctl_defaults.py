# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Higher defaults for limits of the kernel, which give way to each setting of the host's owner."""

from __future__ import annotations

import functools
import os
from collections.abc import Collection, Iterator, Mapping

from .._common.changes import Change, file_change
from .._common.files import read_text
from . import settings, sysctls

# systemd reads it first, so it also gives way to a file that someone adds later.
FILE = "/etc/sysctl.d/00-kubeadm-ha-defaults.conf"


def changes(defaults: Mapping[str, int], wanted: Collection[str]) -> Iterator[Change]:
    """Yield the changes that raise the limits. ``wanted`` names the sysctls that this run sets to other values."""
    chosen = _set_by_other_files() | {settings.sysctl_path(name) for name in wanted}
    written = _set_by(FILE) | _set_by(settings.SYSCTL_CONF)
    at_boot, raised = {}, []
    for name, default in defaults.items():
        path = settings.sysctl_path(name)
        # An unprivileged container has the limits of its host, and cannot change them.
        if path in chosen or not os.access(path, os.W_OK):
            continue
        running = int(read_text(path) or 0)
        if running < default or path in written:
            at_boot[name] = default
        if running < default:
            write = functools.partial(sysctls.write, path, default)
            raised.append(Change(f"sysctl {name}", str(running), str(default), write))
    if at_boot:
        yield from file_change(FILE, settings.sysctl_conf(at_boot), 0o644)
    yield from raised


def _set_by_other_files() -> set[str]:
    texts = [text for file, text in sysctls.files().items() if file not in (FILE, settings.SYSCTL_CONF)]
    return {path for text in texts for path in settings.sysctl_settings(text)}


def _set_by(file: str) -> set[str]:
    return set(settings.sysctl_settings(read_text(file) or ""))

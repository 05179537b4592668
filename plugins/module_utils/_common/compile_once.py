# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Ansible sends a module as a zip file, and zipimport compiles each file of it twice: first only to learn its name."""

from __future__ import annotations

import functools
import zipimport


def install(loader: object) -> None:
    """Let the second call reuse the result of the first, if this ``loader`` shows that the process is a module."""
    private = vars(zipimport)  # a Python without this function is only slower
    if isinstance(loader, zipimport.zipimporter) and "_compile_source" in private:
        private["_compile_source"] = functools.lru_cache(maxsize=1)(private["_compile_source"])

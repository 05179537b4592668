# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What a host already has of a bundle."""

from __future__ import annotations

from collections.abc import Collection
from typing import Any

from ansible.module_utils.basic import AnsibleModule

from .._packages import apt
from . import images


def observe(module: AnsibleModule, packages: Collection[str]) -> dict[str, Any]:
    """Return the ``images`` that it keeps, whether they are ``guarded``, and which of these ``packages`` it lacks."""
    return {
        "images": images.held(),
        "guarded": images.is_guarded(module),
        "packages": lacking_packages(module, packages) if has_apt(module) else [],
    }


def has_apt(module: AnsibleModule) -> bool:
    return module.get_bin_path("apt-get") is not None


def lacking_packages(module: AnsibleModule, names: Collection[str]) -> list[str]:
    """Return those of these packages that are neither installed, nor provided by another package."""
    fields = "${db:Status-Status},${Package},${Provides}\\n"
    _code, output, _error = module.run_command(
        ["dpkg-query", "--show", f"--showformat={fields}"], environ_update=apt.ENVIRONMENT, expand_user_and_vars=False
    )
    rows = (line.split(",") for line in output.splitlines())
    return sorted({*names} - {name.strip().partition(" ")[0] for row in rows if row[0] == "installed" for name in row})

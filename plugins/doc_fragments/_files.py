# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The files that a module writes on a control plane. PRIVATE to the collection."""

from __future__ import annotations


class ModuleDocFragment:
    """ARGUMENT_SPEC in module_utils/_security/files.py."""

    DOCUMENTATION = r"""
options:
  files:
    description: The files to write, as M(kubeadm.ha.control_plane_files) returns them. They have no secret.
    type: list
    elements: dict
    default: []
  envelope:
    description: The encrypted contents of these files, from the same module.
    type: str
"""

# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The purposes for which a playbook plans a build. The task says which one it has."""

from __future__ import annotations

BUILD = "build"
"""site.yml and plan.yml: give the cluster all that the inventory has."""
REPAIR = "repair"
"""recover.yml without a confirmation: join the repaired hosts, and keep the settings that the cluster has."""
RESTORE = "restore"
"""recover.yml with the confirmation of a restore: the cluster also gets the settings of the inventory."""
RESTORE_BEGUN = "restore_begun"
"""The same, when this run has prepared the hosts, and the first control plane runs on the restored data."""

ALL = (BUILD, REPAIR, RESTORE, RESTORE_BEGUN)

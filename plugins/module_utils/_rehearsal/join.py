# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""kubeadm rehearses the join of this host. Run it on copies of the host's files, so that no kubelet sees the result."""

from __future__ import annotations

import os
from collections.abc import Collection, Sequence
from dataclasses import dataclass, replace

from .._common import constants
from .._common.problems import CLUSTER, Problem
from .._kubeadm import config as kubeadm_config
from .._kubeadm import phases
from .._kubeadm.command import Kubeadm, KubeadmFailed, flags
from .._node.programs import FLAGS_FILE
from .._pki import files as pki
from . import causes
from .writes import SMALL_FILES, Writes

NOT_TRIED = Problem(
    host=CLUSTER,
    subject="dry run of kubeadm join",
    found="none with --check, which installs no kubeadm and creates no token",
    expected="one on each joining host",
    action="The run does it when the hosts are prepared, and before the first of them joins.",
    code="NotRehearsed",
)
_FIRST_DRY_RUN = 23


def writes(etcd_data_dir: str = "") -> Writes:
    """Return what a join writes."""
    folders = [constants.KUBERNETES, constants.MANIFESTS, pki.FOLDER, constants.KUBELET, f"{constants.KUBELET}/pki"]
    if etcd_data_dir:
        folders.append(etcd_data_dir)
    files = [path for path in (constants.KUBELET_CONFIGURATION, FLAGS_FILE) if os.path.exists(path)]
    return Writes(overwritten=files, folders=dict.fromkeys(folders, SMALL_FILES))


@dataclass(frozen=True)
class Rehearsal:
    """The rehearsal on one host.

    Attributes:
        kubeadm: the installed one.
        description: has the JoinConfiguration.
        ignored: preflight checks.
        secrets: texts that no message may have.
    """

    kubeadm: Kubeadm
    description: kubeadm_config.Description
    ignored: Collection[str]
    secrets: Sequence[str] = ()

    def run(self) -> list[Problem]:
        """Run the phases that only check the host and write files. Then configure the kubelet in a dry run."""
        later = phases.skipped_in_first_part(self.kubeadm.version, own_member=False)
        try:
            self._join(skipped=[*later, "kubelet-start"])
            if self.kubeadm.version.minor >= _FIRST_DRY_RUN:
                # For a control plane, this dry run would look for the manifests of the skipped phase.
                node = {key: value for key, value in self.description.node.items() if key != "controlPlane"}
                as_worker = replace(self, description=kubeadm_config.Description(node=node))
                as_worker._join("--dry-run", skipped=[*later, "preflight", "control-plane-prepare"])
        except KubeadmFailed as error:
            return causes.problems("kubeadm join", error.errors or str(error))
        return []

    def _join(self, *options: str, skipped: Collection[str]) -> None:
        node, version = self.description.node, self.kubeadm.version
        skipping = flags(skip_phases=[*(node.get("skipPhases") or ()), *skipped], ignore_preflight_errors=self.ignored)
        config = kubeadm_config.dump(kubeadm_config.render_join(self.description, version))
        arguments = ["join", *options, *kubeadm_config.arguments(node, version), *skipping]
        self.kubeadm.run(arguments, config=config, secrets=self.secrets)

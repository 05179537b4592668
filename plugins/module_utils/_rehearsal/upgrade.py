# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The new kubeadm rehearses the upgrade of this host, on copies of its files.

A dry run of kubeadm renews no certificate, pulls no image, and writes no manifest for etcd. The copies let it do the
first and the last of them, too. Source: cmd/upgrade and phases/upgrade of kubeadm 1.20, 1.30, 1.34 and 1.37.
"""

from __future__ import annotations

import os
from collections.abc import Collection, Sequence
from dataclasses import dataclass, field

from .._common import constants, yaml_text
from .._common.files import read_text
from .._common.problems import Problem
from .._control_plane import init_phase, manifest_rewrite, signing, stacked_etcd, upgrade_command
from .._kubeadm import config as kubeadm_config
from .._kubeadm.command import Kubeadm, KubeadmFailed, flags
from .._kubernetes import client as kube_api
from .._node import certificates, own_node
from .._node.programs import FLAGS_FILE
from .._pki import expiry
from .._pki import files as pki
from . import causes
from .copies import KUBEADM_TMP
from .writes import SMALL_FILES, Writes

_FIRST_DRY_RUN_OF_ETCD = 27
# kubeadm upgrade does not renew these. The collection does, if they exist.
_OPTIONAL = (constants.SUPER_ADMIN_CONF, *(pair.public for pair in pki.LEAVES if "/etcd/" in pair.public))


@dataclass
class Rehearsal:
    """The rehearsal on one host, with all that it has found.

    Attributes:
        kubeadm: the new one.
        ignored: preflight checks.
        problems: what would stop the upgrade.
        writes: what the upgrade writes.
        images: those that kubeadm pulls.
        unknown_plugins: what kubeadm says about plugins in the Corefile that it does not know.
    """

    kubeadm: Kubeadm
    ignored: Collection[str]
    writes: Writes
    problems: list[Problem] = field(default_factory=list)
    images: list[str] = field(default_factory=list)
    unknown_plugins: str = ""

    def control_plane(self) -> None:
        """Rehearse the module kubeadm_upgrade."""
        self._expect_kubelet_files()
        configuration = own_node.cluster_configuration(kube_api.local_admin())
        self.writes.replaced += constants.POD_MANIFESTS
        self.writes.folders[constants.KUBERNETES] = SMALL_FILES
        with stacked_etcd.patched(configuration) as patch_folder:
            output = self._dry_run_of_control_plane(configuration, patch_folder)
            if "Would change the Server URL" in output:
                self.writes.overwritten.append(constants.KUBELET_CONF)
            if not self.problems:  # the next commands would fail for the same cause
                self._images_and_etcd(configuration, patch_folder)
        if not self.problems:
            self._renew_certificates(has_etcd=os.path.exists(constants.ETCD_MANIFEST))

    def kubelet(self) -> None:
        """Rehearse the module kubelet_upgrade, with the cluster's present version of the configuration."""
        self._expect_kubelet_files()
        options = [*upgrade_command.kubelet_patches(self.kubeadm.version), *flags(ignore_preflight_errors=self.ignored)]
        try:
            self.kubeadm.run(["upgrade", "node", "--dry-run", *options])
        except KubeadmFailed as error:
            self._note("upgrade", error)

    def etcd_host(self) -> None:
        """Rehearse the module etcd_static_pod."""
        self.writes.replaced += [constants.ETCD_MANIFEST, constants.ETCD_CONFIGURATION]
        former = read_text(constants.ETCD_CONFIGURATION)
        if not former:  # the run writes it
            return
        documents = yaml_text.load_all(former, constants.ETCD_CONFIGURATION)
        for document in documents:
            if document["kind"] == "ClusterConfiguration":
                document["kubernetesVersion"] = f"v{self.kubeadm.version}"
        present = read_text(constants.ETCD_MANIFEST) or ""
        try:
            manifest_rewrite.for_etcd_host(self.kubeadm, present, former, kubeadm_config.dump(documents))
        except KubeadmFailed as error:
            self._note("init phase etcd", error)

    def _expect_kubelet_files(self) -> None:
        """kubeadm saves the former configuration, which a dry run does not read."""
        self.writes.folders |= {KUBEADM_TMP: SMALL_FILES, constants.KUBELET: SMALL_FILES}
        self.writes.overwritten += [constants.KUBELET_CONFIGURATION, FLAGS_FILE]
        self._expect_files([constants.KUBELET_CONFIGURATION])

    def _expect_files(self, paths: Sequence[str]) -> None:
        action = "Restore it from a backup, or write it again with `kubeadm init phase`."
        for path in paths:
            if not os.path.isfile(path):
                self.problems.append(
                    Problem("", path, "no file", "the one that kubeadm has written", action, causes.CODE)
                )

    def _dry_run_of_control_plane(self, configuration: str, patch_folder: str) -> str:
        """Before the first upgrade, each host runs ``apply``, because ``node`` would write the former version."""
        ignored = self.ignored
        if self.unknown_plugins:
            ignored = upgrade_command.also_ignoring(ignored, upgrade_command.UNKNOWN_PLUGINS)
        command = upgrade_command.for_control_plane(self.kubeadm.version, configuration, patch_folder, ignored)
        try:
            return self.kubeadm.run([*command, "--dry-run"])
        except KubeadmFailed as error:
            if plugins := causes.failed_checks(error.errors).get(upgrade_command.UNKNOWN_PLUGINS):
                self.unknown_plugins = plugins  # a pod of the new CoreDNS decides on them
                return self._dry_run_of_control_plane(configuration, patch_folder)
            self._note("upgrade", error)
            return ""

    def _images_and_etcd(self, configuration: str, patch_folder: str) -> None:
        wanted = upgrade_command.with_version(configuration, self.kubeadm.version)
        config = init_phase.configuration(self.kubeadm, own_node.identity() or "", wanted, patch_folder)
        manifest = read_text(constants.ETCD_MANIFEST)
        try:
            self.images = upgrade_command.images(self.kubeadm, config)
            if manifest and upgrade_command.is_newer_etcd(upgrade_command.image_of("etcd", self.images), manifest):
                self.writes.replaced.append(constants.ETCD_MANIFEST)
                # Without a dry run, kubeadm also creates the folder for the data.
                dry_run = ["--dry-run"] if self.kubeadm.version.minor >= _FIRST_DRY_RUN_OF_ETCD else []
                init_phase.run(self.kubeadm, ["etcd", "local", *dry_run], config, patch_folder)
        except KubeadmFailed as error:
            self._note("init phase etcd", error)

    def _renew_certificates(self, *, has_etcd: bool) -> None:
        keys = certificates.authority_keys()
        renewed = {
            path: renewal
            for path, renewal in expiry.BY_KUBEADM.items()
            if renewal.authority.private in keys
            and (has_etcd or renewal.authority != pki.ETCD_CA)
            and (path not in _OPTIONAL or os.path.exists(path))
        }
        self._expect_files([*renewed])
        self.writes.overwritten += [*renewed, *pki.paths([pair for pair in pki.LEAVES if pair.public in renewed])]
        config = signing.configuration(self.kubeadm.version)
        failed_authorities = set()
        for renewal in renewed.values():
            if renewal.authority in failed_authorities:  # a wrong key of a CA is one cause
                continue
            try:
                self.kubeadm.run(["certs", "renew", renewal.name], config=config)
            except KubeadmFailed as error:
                self._note(f"certs renew {renewal.name}", error)
                failed_authorities.add(renewal.authority)

    def _note(self, command: str, error: KubeadmFailed) -> None:
        self.problems += causes.problems(f"kubeadm {command}", error.errors or str(error))

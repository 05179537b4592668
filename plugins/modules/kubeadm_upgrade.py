#!/usr/bin/python
# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: kubeadm_upgrade
short_description: Upgrade the control plane pods of this host with kubeadm
version_added: 1.0.0
description:
  - Runs C(kubeadm upgrade apply) on the first control plane, and C(kubeadm upgrade node) on the others. Which one is
    right follows from the version that kubeadm recorded in the cluster.
  - Does nothing if the pods have the version. An interrupted upgrade continues.
  - Holds the collection's lock in etcd during each step. Restarts etcd only if the other members keep the quorum.
  - Applies the patches in C(/etc/kubernetes/patches), and keeps etcd's C(--initial-cluster-state=existing).
  - Restarts etcd itself if this kubeadm has a newer version of it. For this, C(kubeadm upgrade) needs more than a
    minute. This host's API server stops first, so that its clients use another one.
  - In a cluster with 1.27 or later, it gives the API servers C(--shutdown-delay-duration=3s) and
    C(--shutdown-watch-termination-grace-period=20s), unless they have other values. Then they stop in order.
  - From Kubernetes 1.32 on, it exchanges the three pods together, after the checks of kubeadm. If one does not become
    healthy, all get their former manifests back.
  - From Kubernetes 1.32 on, it leaves the CoreDNS of kubespray alone. An older kubeadm cannot skip it.
  - Does not upgrade the kubelet. M(kubeadm.ha.kubelet_upgrade) does.
author:
  - The kubeadm.ha developers (@kubeadm-ha)
extends_documentation_fragment:
  - kubeadm.ha._attributes
  - kubeadm.ha._attributes.actor
options:
  version:
    description:
      - The Kubernetes version, at most one minor version newer than the present one. The host's kubeadm must have this
        version.
    type: str
    required: true
  ignore_preflight_errors:
    description: Checks of kubeadm whose errors are only shown as warnings.
    type: list
    elements: str
    default: []
  lock_timeout_seconds:
    description: How long to wait if another run holds the lock.
    type: int
    default: 300
seealso:
  - module: kubeadm.ha.kubelet_upgrade
  - module: kubeadm.ha.cluster_health
"""

EXAMPLES = r"""
- name: Upgrade the control plane pods
  kubeadm.ha.kubeadm_upgrade:
    version: 1.36.2
"""

RETURN = r"""
reason:
  description: What did not have the version. Empty if nothing was to be done.
  returned: success
  type: str
  sample: kube-apiserver runs 1.35.6
"""

import contextlib
import os
import socket
from collections.abc import Mapping
from typing import Any

from ansible.module_utils.basic import AnsibleModule

from ansible_collections.kubeadm.ha.plugins.module_utils._common import constants, versions, yaml_text
from ansible_collections.kubeadm.ha.plugins.module_utils._common.changes import difference
from ansible_collections.kubeadm.ha.plugins.module_utils._common.files import read_text, write_atomic
from ansible_collections.kubeadm.ha.plugins.module_utils._common.https_json import RequestFailed
from ansible_collections.kubeadm.ha.plugins.module_utils._common.outcome import fail, reported
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import Problem, Refusal
from ansible_collections.kubeadm.ha.plugins.module_utils._control_plane import (
    guarded,
    init_phase,
    pod_exchange,
    pod_restart,
    signing,
    stacked_etcd,
    upgrade_command,
)
from ansible_collections.kubeadm.ha.plugins.module_utils._control_plane.upgrade_command import UNKNOWN_PLUGINS
from ansible_collections.kubeadm.ha.plugins.module_utils._coredns import installed, settings, trial
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm import orderly_stop
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm.command import Kubeadm, KubeadmFailed, alone
from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes import client as kube_api
from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes import components, dns, kept_changes
from ansible_collections.kubeadm.ha.plugins.module_utils._node import certificates, own_node, static_pods
from ansible_collections.kubeadm.ha.plugins.module_utils._pki import expiry
from ansible_collections.kubeadm.ha.plugins.module_utils._runtime import images


def outdated(version: versions.Version, manifests: Mapping[str, str], cluster: Mapping[str, Any]) -> str:
    """What does not have the version yet, in words; empty if everything has it.

    Args:
        version: the wanted one.
        manifests: texts of this host's manifests, by pod.
        cluster: see ``components.describe``.
    """
    for pod, text in manifests.items():
        running = components.image_version(static_pods.image_of(text))
        if running != version:
            return f"{pod} runs {running or 'an unknown version'}"
    if cluster["recorded"] != str(version):
        return f"kubeadm-config has {cluster['recorded'] or 'no version'}"
    # kubeadm upgrades the addons with the last control plane.
    if {*cluster["control_planes"].values()} == {str(version)} and cluster["kube_proxy"] not in ("", str(version)):
        return f"kube-proxy runs {cluster['kube_proxy']}"
    return ""


def look(api: kube_api.KubeApi) -> dict[str, Any]:
    """The versions of the cluster; see ``components.describe``.

    Raises:
        RequestFailed: the API server does not answer.
    """
    configuration = own_node.cluster_configuration(api)
    return components.describe(configuration, api.get(components.PODS)["items"], api.find(components.KUBE_PROXY))


def upgrade_etcd(module: AnsibleModule, kubeadm: Kubeadm, host: str, configuration: str, patch_folder: str) -> None:
    """Renew the certificates of this host's etcd member, and restart it if this kubeadm has a newer image.

    etcd reads renewed certificates for each connection.

    Args:
        module: runs commands.
        kubeadm: the new one.
        host: the name of the node.
        configuration: the text of the ClusterConfiguration.
        patch_folder: see ``stacked_etcd.patched``.

    Raises:
        Refusal: the image is not available, or see ``pod_restart.change_member``.
        KubeadmFailed: kubeadm failed.
        RequestFailed: see ``pod_restart.change_member``.
    """
    found = [one for one in certificates.find() if one.path.startswith(f"{constants.KUBERNETES}/pki/etcd/")]
    signing.renew(kubeadm, expiry.renewable_here(found, certificates.authority_keys()))
    before = read_text(constants.ETCD_MANIFEST) or ""
    wanted = upgrade_command.with_version(configuration, kubeadm.version)
    config = init_phase.configuration(kubeadm, host, wanted, patch_folder)
    image = upgrade_command.image_of("etcd", upgrade_command.images(kubeadm, config))
    if not upgrade_command.is_newer_etcd(image, before):
        return
    if not upgrade_command.ignores(module.params["ignore_preflight_errors"], "ImagePull"):
        images.pull(module, image, "Make it available to this host, and run the same command again.", required=False)
    patience = float(module.params["lock_timeout_seconds"])
    name, cluster = pod_restart.own_member(host, patience)
    pod_restart.change_member(
        name,
        cluster,
        module.run_command,
        patience,
        lambda: init_phase.run(kubeadm, ["etcd", "local"], config, patch_folder),
        lambda: write_atomic(constants.ETCD_MANIFEST, before.encode(), 0o600),
        unavoidable=True,
    )


def new_coredns_accepts_zones(
    module: AnsibleModule, api: kube_api.KubeApi, kubeadm: Kubeadm, host: str, configuration: str
) -> bool:
    """kubeadm refuses plugins that it does not know, such as template. For ``cluster_coredns``, a pod tries them."""
    coredns = installed.read(api)
    if coredns is None or not any(name.startswith(settings.ZONES) for name in coredns.original):
        return False
    image = ""
    if not dns.stays_in_upgrade(configuration, kubeadm.version.minor):
        config = init_phase.configuration(kubeadm, host, upgrade_command.with_version(configuration, kubeadm.version))
        image = upgrade_command.image_of("coredns", upgrade_command.images(kubeadm, config))
    try:
        trial.expect_start_after_upgrade(api, image, host, module.params["lock_timeout_seconds"])
    except Refusal as refusal:
        module.warn(str(refusal.problems[0]))
        return False
    return True


def record_orderly_stop(api: kube_api.KubeApi, configuration: str) -> str:
    """Put the flags into kubeadm-config, and return its text. The former version must know them."""
    cluster = yaml_text.load(configuration, "ConfigMap kubeadm-config")
    wanted = orderly_stop.with_flags(cluster, versions.parse(cluster["kubernetesVersion"]))
    if wanted != cluster:
        configuration = yaml_text.rewrite(configuration, wanted)
        patch = {"data": {"ClusterConfiguration": configuration}}
        api.request("PATCH", constants.KUBEADM_CONFIG, patch, "application/merge-patch+json")
    return configuration


def upgrade(module: AnsibleModule, lock: int | None) -> dict[str, Any]:
    """Upgrade this host's control plane pods to the version, and return the module's result.

    Raises:
        Refusal: it would risk the cluster.
        KubeadmFailed: kubeadm failed, and has restored the previous pods.
        RequestFailed: the API server or etcd does not answer.
    """
    host, version = own_node.identity() or socket.gethostname(), versions.parse(module.params["version"])
    manifests = {pod: read_text(path) or "" for pod, path in zip(constants.CONTROL_PLANE_PODS, constants.POD_MANIFESTS)}
    api = kube_api.local_admin()
    found = look(api)
    reason = outdated(version, manifests, found)
    if not reason:
        return {"changed": False, "reason": ""}
    result = {"changed": True, "reason": reason, "diff": difference("control plane pods", reason, f"all run {version}")}
    if module.check_mode:
        return result
    kubeadm = Kubeadm(module, lock)
    if kubeadm.version != version:
        action = "Install this version first."
        raise Refusal([Problem(host, "kubeadm", str(kubeadm.version), str(version), action, "KubeadmVersion")])
    configuration = own_node.cluster_configuration(api)
    with stacked_etcd.patched(configuration) as folder:
        server = components.image_version(static_pods.image_of(manifests[constants.CONTROL_PLANE_PODS[0]]))
        if server != version and os.path.exists(constants.ETCD_MANIFEST):
            upgrade_etcd(module, kubeadm, host, configuration, folder)
        ignored = module.params["ignore_preflight_errors"]
        checks_plugins = found["recorded"] != str(version) and not upgrade_command.ignores(ignored, UNKNOWN_PLUGINS)
        if checks_plugins and new_coredns_accepts_zones(module, api, kubeadm, host, configuration):
            ignored = [*ignored, UNKNOWN_PLUGINS]
        with guarded.turn(module.params["lock_timeout_seconds"], other_api_servers_seconds=60):
            if upgrade_command.is_first(version, configuration):
                configuration = record_orderly_stop(api, configuration)
            if checks := upgrade_command.preflight(version, configuration, ignored):
                kubeadm.run(checks)
                wanted = upgrade_command.with_version(configuration, version)
                config = init_phase.configuration(kubeadm, host, wanted, folder)
                pod_exchange.exchange(kubeadm, host, config, folder, module.run_command)
            kubeadm.run(upgrade_command.for_control_plane(version, configuration, folder, ignored, bool(checks)))
    with contextlib.suppress(RequestFailed):  # upgrade_settings applies them again at the end
        kept_changes.apply(api)
    return result


def main() -> None:
    module = AnsibleModule(
        argument_spec={
            "version": {"type": "str", "required": True},
            "ignore_preflight_errors": {"type": "list", "elements": "str", "default": []},
            "lock_timeout_seconds": {"type": "int", "default": 300},
        },
        supports_check_mode=True,
    )
    with reported(module):
        try:
            with alone(module.check_mode) as lock:
                result = upgrade(module, lock)
        except KubeadmFailed as error:
            problem = Problem(
                host=own_node.identity() or socket.gethostname(),
                subject="kubeadm upgrade",
                found="a failure",
                expected=f"control plane pods of version {module.params['version']}",
                action="The other control planes serve. A newer etcd stays, and so do new pods that are healthy. "
                "Correct the cause below, and run the same command again. It continues with this host.",
                code="KubeadmUpgrade",
            )
            fail(module, f"{problem}\n{error}")
    module.exit_json(**result)


if __name__ == "__main__":
    main()

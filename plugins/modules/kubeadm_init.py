#!/usr/bin/python
# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: kubeadm_init
short_description: Create a cluster on this host, or complete an interrupted kubeadm init
version_added: 0.1.0
description:
  - Runs C(kubeadm init), unless this host already has a complete cluster. The configuration is only in memory, because
    it contains secrets.
  - After an interruption, it runs C(kubeadm init) again with the existing files. The CA and etcd's data stay the same.
  - It renames keys without a certificate, and empty files after a power cut, to C(*.interrupted). Then kubeadm creates
    new ones. It also renames the data of etcd if the first start was interrupted before the election of a leader. If an
    API server has already used these files, the module does not rename them.
  - A stacked etcd starts first, and then gets C(--initial-cluster-state=existing). See M(kubeadm.ha.etcd_protection).
    If you skip other phases than those of addons, it gets the systemd unit of that module instead.
  - From kubeadm 1.31 on, the timeout of API calls is that of the control plane's start, by default four minutes. To
    change it, set C(timeouts.kubernetesAPICall) in O(node).
  - From 1.27 on, the API server gets C(--shutdown-delay-duration=3s) and
    C(--shutdown-watch-termination-grace-period=20s), unless O(cluster) has other values.
  - It looks only at this host. So check first that no other host has a cluster, as C(plan.yml) does.
author:
  - The kubeadm.ha developers (@kubeadm-ha)
extends_documentation_fragment:
  - kubeadm.ha._attributes
  - kubeadm.ha._attributes.actor
  - kubeadm.ha._kubeadm
options:
  cluster:
    description:
      - A ClusterConfiguration of C(kubeadm.k8s.io/v1beta4), without C(apiVersion) and C(kind).
      - C(extraArgs) may be a mapping, or a list of names and values.
    type: dict
    default: {}
  node:
    description:
      - An InitConfiguration of C(kubeadm.k8s.io/v1beta4).
      - If it has tokens or keys, set C(no_log) on the task.
    type: dict
    default: {}
  kubelet:
    description: A KubeletConfiguration. The module does not change it.
    type: dict
    default: {}
  kube_proxy:
    description: A KubeProxyConfiguration. The module does not change it.
    type: dict
    default: {}
  version:
    description: The Kubernetes version of the new cluster.
    type: str
    required: true
  additions:
    description:
      - More C(extraArgs) and C(extraVolumes) below C(apiServer), C(controllerManager) and C(scheduler), and more fields
        below C(kubelet). O(cluster) and O(kubelet) have precedence. Also more C(apiServer.certSANs).
      - In the same way, more C(etcd.local.extraArgs), and more fields below C(kube_proxy).
    type: dict
    version_added: 1.1.0
    default: {}
  skip_phases:
    description: Phases of C(kubeadm init) to skip.
    type: list
    elements: str
    default: []
  phases:
    description:
      - Only run those of these phases whose ConfigMap is missing in the running cluster. This changes no file.
    type: list
    version_added: 1.1.0
    elements: str
    choices: [upload-config/kubeadm, upload-config/kubelet, bootstrap-token]
    default: []
"""

EXAMPLES = r"""
- name: Create a cluster
  kubeadm.ha.kubeadm_init:
    version: 1.36.2
    cluster:
      controlPlaneEndpoint: 192.0.2.10:6443
      networking:
        podSubnet: 10.244.0.0/16
    node:
      nodeRegistration:
        criSocket: /run/containerd/containerd.sock
"""

RETURN = r"""
reason:
  description: Why the module ran kubeadm, or in check mode would run it.
  returned: when changed
  type: str
  sample: no cluster on this host
set_aside:
  description: Incomplete files of an interrupted C(kubeadm init) that the module renamed.
  returned: when changed
  type: list
  elements: str
"""

import os
import re
from collections.abc import Mapping
from typing import Any

from ansible.module_utils.basic import AnsibleModule

from ansible_collections.kubeadm.ha.plugins.module_utils._common import constants, restore_record, versions
from ansible_collections.kubeadm.ha.plugins.module_utils._common.files import read_each, read_text
from ansible_collections.kubeadm.ha.plugins.module_utils._common.https_json import RequestFailed
from ansible_collections.kubeadm.ha.plugins.module_utils._common.outcome import reported
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import refuse
from ansible_collections.kubeadm.ha.plugins.module_utils._control_plane.first_member import FirstMember
from ansible_collections.kubeadm.ha.plugins.module_utils._etcd import data_dir as etcd_data
from ansible_collections.kubeadm.ha.plugins.module_utils._etcd.join import data_dir
from ansible_collections.kubeadm.ha.plugins.module_utils._facts import cluster_facts
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm import config as kubeadm_config
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm import control_plane, orderly_stop, patches, phases
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm.command import (
    Kubeadm,
    KubeadmFailed,
    alone,
    flags,
    own_remains,
    shown,
)
from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes import client as kube_api
from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes.join_tokens import new_token
from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes.users import ADMINS
from ansible_collections.kubeadm.ha.plugins.module_utils._node import etcd_first_start, own_node
from ansible_collections.kubeadm.ha.plugins.module_utils._pki import files as pki

# Kubeconfigs with client certificates that kubeadm init creates.
CONFS = (
    constants.ADMIN_CONF,
    constants.SUPER_ADMIN_CONF,
    constants.KUBELET_CONF,
    constants.CONTROLLER_MANAGER_CONF,
    f"{constants.KUBERNETES}/scheduler.conf",
)
ASIDE = etcd_first_start.INTERRUPTED
# kubeadm's default for controlPlaneComponentHealthCheck.
CONTROL_PLANE_START = "4m0s"
CLOSED = re.compile(r'https://\S+": .*(EOF|connection reset by peer|client connection lost)')


def reason_to_run(version: versions.Version, skip_phases: list[str], node_name: str | None) -> tuple[str | None, bool]:
    """Why kubeadm init has to run, and whether it continues an interrupted one.

    Raises:
        KubeadmFailed: a cluster has run here, and its API server does not answer.
    """
    if not set(own_node.kubeadm_files()) - set(pki.ETCD_CLIENT_FILES):
        return "no cluster on this host", False
    try:
        api = kube_api.local_admin()
        phase = phases.first_missing_phase(cluster_facts.finished_phases(api, version), skip_phases)
        registered = node_name is None or api.find(f"/api/v1/nodes/{node_name}") is not None
    except RequestFailed as error:
        if own_node.has_run():
            raise KubeadmFailed(
                f"API server of this host: found no answer ({error}), expected one, because a cluster has run here "
                "[NoAPIServer]. See the kubelet's journal, the container runtime, etcd's quorum, and the "
                f"ClusterRoleBinding {ADMINS}. The module does not create a new cluster on this host."
            ) from error
        return f"interrupted before the API server answered ({error})", True
    if phase is None and not registered:
        return f"no node {node_name} in the cluster", True
    return (f"interrupted before the phase {phase}", True) if phase else (None, True)


def incomplete_files(data: str, external_etcd: bool) -> list[str]:
    """Incomplete files of an interrupted kubeadm init, with which the next one would fail.

    The list is empty if an API server may have run here. Its files are in use, so the user has to restore them.
    """
    found = set(own_node.kubeadm_files(data))
    etcd_has_run = f"{data}/member" in found and not etcd_data.is_half_started(data)
    if own_node.has_run() or etcd_has_run or (external_etcd and constants.POD_MANIFESTS[0] in found):
        return []
    of_etcd = {*pki.ETCD_CA.paths, *pki.ETCD_CLIENT.paths} if external_etcd else set()
    incomplete = pki.incomplete(read_each(path for path in pki.paths(pki.ALL) if path not in of_etcd))
    new_ca = not {*pki.CLUSTER_CA.paths}.isdisjoint(incomplete)
    confs = {path: read_text(path) for path in CONFS}
    return incomplete + [path for path, text in confs.items() if text is not None and (new_ca or not text.strip())]


def patient(timeouts: Mapping[str, Any] | None) -> dict[str, Any]:
    """The user's timeouts, with the time for the start of the control plane as the default for API calls.

    In kubeadm 1.34.8, 1.35.5, 1.36.1 and later, an API call waits for the first API server. The default is a minute.
    The time of ``controlPlaneComponentHealthCheck`` begins after that call (cmd/phases/init/waitcontrolplane.go).
    """
    chosen = {name: value for name, value in (timeouts or {}).items() if value is not None}
    return {"kubernetesAPICall": chosen.get("controlPlaneComponentHealthCheck", CONTROL_PLANE_START), **chosen}


def initialise(module: AnsibleModule, lock: int) -> dict[str, Any]:
    """Create the cluster, and return the module's result."""
    options = module.params
    version = versions.parse(options["version"])
    refuse(patches.check("patches", options["patches"], version))
    added = options["additions"]
    kubelet = {**added.get("kubelet", {}), **options["kubelet"]}
    cluster = {**control_plane.extended(options["cluster"], added), **added.get("cluster", {})}
    kube_proxy = {**added.get("kube_proxy", {}), **options["kube_proxy"]}
    options = {**options, "cluster": cluster, "kubelet": kubelet, "kube_proxy": kube_proxy}
    options = {**options, "node": patches.named_in(options["node"], patches.in_options(options))}
    description = kubeadm_config.Description.from_options(options)
    module.no_log_values.update(kubeadm_config.secrets([description.node]))
    description.node.update(kubeadm_config.with_node_ip(description.node, options["node_ip"]))
    node_name = (description.node.get("nodeRegistration") or {}).get("name")
    # The argument --skip-phases replaces the list in the configuration, so it needs both lists.
    named = [*(description.node.get("skipPhases") or ()), *options["skip_phases"]]
    skip_phases = kubeadm_config.skipped_phases(description.cluster, named)
    finished = cluster_facts.finished_phases(kube_api.local_admin(), version) if options["phases"] else []
    missing = [phase for phase in options["phases"] if phase not in finished]
    if options["phases"]:
        reason, again = f"no objects of {', '.join(missing)}" if missing else None, True
    else:
        reason, again = reason_to_run(version, skip_phases, node_name)
    if reason is None:
        return {"changed": False}
    description.cluster.setdefault("kubernetesVersion", f"v{version}")
    description.cluster.update(orderly_stop.with_flags(description.cluster, version))
    if not description.node.get("bootstrapTokens"):
        # kubeadm always creates a token, by default for a day. This one expires at once, because joins get their own.
        description.node["bootstrapTokens"] = [{"token": str(new_token()), "ttl": "1s", "description": "unused"}]
    kubeadm = Kubeadm(module, lock)
    kubeadm_version = kubeadm.version if kubeadm.installed else version
    if versions.config_api(kubeadm_version) == "v1beta4":
        description.node["timeouts"] = patient(description.node.get("timeouts"))
    documents = kubeadm_config.render_init(description, kubeadm_version)
    if missing:
        config, secrets = kubeadm_config.dump(documents), kubeadm_config.secrets(documents)
        for phase in () if module.check_mode else missing:
            quiet = ["--skip-token-print"] if phase == "bootstrap-token" else []
            kubeadm.run(["init", "phase", *phase.split("/"), *quiet], config=config, secrets=secrets)
        return {"changed": True, "reason": reason, "set_aside": [], "diff": [shown("kubeadm init", documents)]}
    files = patches.of_options(options)
    data, external_etcd = data_dir(description.cluster), bool(pki.etcd_client_of(description.cluster))
    incomplete = incomplete_files(data, external_etcd) if again else []
    half_started = again and not external_etcd and etcd_data.is_half_started(data)
    if not module.check_mode:
        for path in incomplete:
            os.replace(path, f"{path}{ASIDE}")
        if half_started:
            half_started = etcd_first_start.put_aside(node_name or "this host", data)
        for change in files:
            change.apply()
        ignored = [*options["ignore_preflight_errors"]]
        if again and "all" not in map(str.lower, ignored):  # kubeadm refuses other names beside this one
            ignored += own_remains(data)
        first_member = FirstMember(kubeadm, documents, kubeadm_config.arguments(description.node, kubeadm_version))
        if not external_etcd and restore_record.read().get("unfinished"):
            skip_phases += first_member.protect()
        elif not external_etcd and first_member.can_start_alone(skip_phases):
            skip_phases += first_member.start_and_protect(module.run_command, data, ignored)
        kubeadm.run(
            [
                *("init", "--skip-token-print"),
                *kubeadm_config.arguments(description.node, kubeadm_version),
                *flags(skip_phases=skip_phases, ignore_preflight_errors=ignored),
            ],
            config=kubeadm_config.dump(documents),
            secrets=kubeadm_config.secrets(documents),
        )
        first_member.watch_unless_protected(module.run_command)
    aside = [*incomplete, *([f"{data}/member"] if half_started else [])]
    moved = [{"before_header": path, "after_header": f"{path}{ASIDE}", "before": "", "after": ""} for path in aside]
    diff = [*moved, *(change.diff() for change in files), shown("kubeadm init", documents)]
    return {"changed": True, "reason": reason, "set_aside": aside, "diff": diff}


def initialise_through_proxy(module: AnsibleModule, lock: int) -> dict[str, Any]:
    """A proxy closes connections while the new API server becomes ready, and kubeadm does not repeat each request."""
    try:
        return initialise(module, lock)
    except KubeadmFailed as error:
        if not CLOSED.search(str(error)):
            raise
    return {**initialise(module, lock), "changed": True}


def main() -> None:
    module = AnsibleModule(
        argument_spec={
            **kubeadm_config.ARGUMENT_SPEC,
            "version": {"type": "str", "required": True},
            "skip_phases": {"type": "list", "elements": "str", "default": []},
            "additions": {"type": "dict", "default": {}},
            "phases": {"type": "list", "elements": "str", "choices": [*phases.INIT_PHASES[:3]], "default": []},
            **kubeadm_config.NODE_SPEC,
        },
        supports_check_mode=True,
    )
    with reported(module), alone(module.check_mode) as lock:
        result = initialise_through_proxy(module, lock)
    module.exit_json(**result)


if __name__ == "__main__":
    main()

#!/usr/bin/python
# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: etcd_static_pod
short_description: Run an etcd member on this host as a static pod
version_added: 0.1.0
description:
  - With O(initial_cluster), starts a member of a new cluster. Otherwise, adds the member to the running cluster as a
    learner, and promotes it when it has the leader's data.
  - If the settings change, restarts the member. Only one member restarts at a time, and the others must have a quorum.
    If the member does not become healthy, the old manifest is restored.
  - If the first start was interrupted before the member could elect a leader, its data is renamed to
    C(member.interrupted).
  - Needs a kubelet that runs static pods, and the certificates of the member.
author:
  - The kubeadm.ha developers (@kubeadm-ha)
extends_documentation_fragment:
  - kubeadm.ha._attributes
  - kubeadm.ha._attributes.actor
options:
  version:
    description: The Kubernetes version.
    type: str
    required: true
  name:
    description: The name of the member.
    type: str
    required: true
  address:
    description: The IP address for clients and other members.
    type: str
    required: true
  client_port:
    description: The port for clients.
    type: int
    default: 2379
  peer_port:
    description: The port for other members.
    type: int
    default: 2380
  data_dir:
    description: The data directory of the member.
    type: path
    default: /var/lib/etcd
  cri_socket:
    description: The socket of the container runtime. By default, kubeadm looks for one.
    type: str
  cluster:
    description:
      - ClusterConfiguration with the fields of C(kubeadm.k8s.io/v1beta4). Settings for etcd are in C(etcd.local).
    type: dict
    default: {}
  initial_cluster:
    description:
      - The value of etcd's C(--initial-cluster), with all first members of a new cluster. Set it only if
        no host has a member of an existing cluster.
      - The module then does not wait for the other members.
    type: str
  endpoints:
    description: Client URLs of the other members of a running cluster.
    type: list
    elements: str
    default: []
  timeout_seconds:
    description: How long to wait for each step of etcd.
    type: int
    version_added: 1.0.0
    default: 300
"""

EXAMPLES = r"""
- name: Add a member to the running cluster
  kubeadm.ha.etcd_static_pod:
    version: 1.36.2
    name: etcd4
    address: 192.0.2.24
    endpoints: ["https://192.0.2.21:2379", "https://192.0.2.22:2379", "https://192.0.2.23:2379"]
"""

RETURN = r"""
reason:
  description: The change. In check mode, the planned change.
  returned: when changed
  type: str
  sample: start with the others
"""

import os
from dataclasses import replace
from typing import Any

from ansible.module_utils.basic import AnsibleModule

from ansible_collections.kubeadm.ha.plugins.module_utils._common import constants, restore_record, versions
from ansible_collections.kubeadm.ha.plugins.module_utils._common.changes import difference
from ansible_collections.kubeadm.ha.plugins.module_utils._common.constants import ETCD_DATA_DIR, ETCD_MANIFEST
from ansible_collections.kubeadm.ha.plugins.module_utils._common.files import read_text, write_atomic
from ansible_collections.kubeadm.ha.plugins.module_utils._common.outcome import reported
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import Refusal, refuse
from ansible_collections.kubeadm.ha.plugins.module_utils._control_plane import manifest_rewrite, pod_restart
from ansible_collections.kubeadm.ha.plugins.module_utils._etcd import client as etcd
from ansible_collections.kubeadm.ha.plugins.module_utils._etcd import data_dir, initial_state, membership, space
from ansible_collections.kubeadm.ha.plugins.module_utils._etcd import join as etcd_join
from ansible_collections.kubeadm.ha.plugins.module_utils._etcd import static_pod as etcd_pod
from ansible_collections.kubeadm.ha.plugins.module_utils._etcd.cluster import EtcdCluster
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm import config as kubeadm_config
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm.command import Kubeadm, alone
from ansible_collections.kubeadm.ha.plugins.module_utils._node import etcd_first_start, static_pods
from ansible_collections.kubeadm.ha.plugins.module_utils._runtime import images


class StaticPod:
    """The static pod of this host's member."""

    def __init__(self, module: AnsibleModule, lock: int | None) -> None:
        options = module.params
        self.place = etcd_pod.Place(
            **{name: options[name] for name in ("name", "address", "client_port", "peer_port", "data_dir")}
        )
        self._options = options
        self._kubeadm = Kubeadm(module, lock)
        self.manifest = read_text(ETCD_MANIFEST) or ""
        self.flags = static_pods.flags_of(self.manifest)
        self.has_data = os.path.isdir(f"{self.place.data_dir}/member")
        self._configuration = read_text(constants.ETCD_CONFIGURATION) or ""
        self.diff: list[dict[str, str]] = []

    def differs(self, first_start: dict[str, str]) -> bool:
        """Whether kubeadm must write the manifest with another configuration. Sets ``diff``."""
        wanted = self._text(first_start)
        if self.manifest and self._configuration == wanted:
            return False
        self.diff = [difference(constants.ETCD_CONFIGURATION, self._configuration, wanted)]
        return True

    def write(self, first_start: dict[str, str]) -> None:
        """Let kubeadm write the manifest. What a person has set in it stays.

        Raises:
            KubeadmFailed: see ``Kubeadm.run``.
        """
        text = self._text(first_start)
        if self.flags:
            manifest = manifest_rewrite.for_etcd_host(self._kubeadm, self.manifest, self._configuration, text)
            write_atomic(ETCD_MANIFEST, manifest.encode(), 0o600)
        else:
            self._kubeadm.run(["init", "phase", "etcd", "local"], config=text)
        write_atomic(constants.ETCD_CONFIGURATION, text.encode(), 0o600)

    def put_back(self) -> None:
        """Restore the old manifest."""
        write_atomic(ETCD_MANIFEST, self.manifest.encode(), 0o600)
        write_atomic(constants.ETCD_CONFIGURATION, self._configuration.encode(), 0o600)

    def _text(self, first_start: dict[str, str]) -> str:
        options = self._options
        version = versions.parse(options["version"])
        described = etcd_pod.description(self.place, options["cluster"], options["cri_socket"], first_start)
        described.cluster.setdefault("kubernetesVersion", f"v{version}")
        kubeadm_version = self._kubeadm.version if self._kubeadm.installed else version
        return kubeadm_config.dump(kubeadm_config.render_init(described, kubeadm_version))


def start(pod: StaticPod, initial_cluster: str, check_mode: bool) -> str | None:
    """Start this member of a new cluster, or continue an interrupted start."""
    state = initial_state.EXISTING if restore_record.read().get("unfinished") else initial_state.NEW
    first_start = {"initial-cluster": initial_cluster, "initial-cluster-state": state}
    half_started = data_dir.is_half_started(pod.place.data_dir)
    if not pod.differs(first_start) and not half_started:
        return None
    if not check_mode:
        if half_started:
            etcd_first_start.put_aside(pod.place.name, pod.place.data_dir)
        pod.write(first_start)
    return "start with the others"


def pull_image(module: AnsibleModule) -> None:
    """Name a failed pull, of which the wait for the members would show only a refused connection.

    It is no error, because a kubelet can have credentials that the container runtime lacks.
    """
    image = static_pods.image_of(read_text(ETCD_MANIFEST) or "")
    try:
        images.pull(module, image, "If the kubelet cannot pull it either, etcd does not start.", required=False)
    except Refusal as refusal:
        module.warn(str(replace(refusal.problems[0], host=module.params["name"])))


def keep(module: AnsibleModule, pod: StaticPod, cluster: EtcdCluster, patience: float) -> str | None:
    """Add this host to the running cluster, or restart its member with changed settings."""
    members = cluster.members()
    own = membership.find(members, name=pod.place.name, peer_urls=[pod.place.peer_url])
    if own is None or not own.started or own.learner or not pod.has_data or not pod.manifest:
        reason = "join the running cluster" if own is None else "finish joining the running cluster"
        if not module.check_mode:
            etcd_join.join(
                cluster,
                name=pod.place.name,
                peer_url=pod.place.peer_url,
                data=f"{pod.place.data_dir}/member",
                start=lambda initial_cluster: pod.write(
                    {"initial-cluster": initial_cluster, "initial-cluster-state": initial_state.EXISTING}
                ),
            )
        return reason
    first_start = etcd_pod.first_start_of(pod.flags)
    if not pod.differs(first_start):
        return None
    if module.check_mode:
        refuse([membership.restart_problem(pod.place.name, cluster.examined())])
    else:
        full = space.FLAG in pod.diff[0]["after"] and space.is_full(cluster)
        if full:
            space.let_others_go_first(cluster, pod.place.name)
        pod_restart.change_member(
            pod.place.name,
            cluster,
            module.run_command,
            patience,
            lambda: pod.write({**first_start, "initial-cluster-state": initial_state.EXISTING}),
            pod.put_back,
            full=full,
        )
    return "restart with changed settings"


def act(module: AnsibleModule, lock: int | None) -> dict[str, Any]:
    """Start, add or update the member, and return the module's result."""
    options = module.params
    pod = StaticPod(module, lock)
    if pod.has_data and pod.manifest:
        refuse(etcd_pod.moved(pod.place, pod.flags))
    if options["initial_cluster"]:
        reason = start(pod, options["initial_cluster"], module.check_mode)
        if reason and not module.check_mode:
            pull_image(module)
    elif module.check_mode and not etcd.has_client_certificate():
        reason = "join the running cluster"
    else:
        patience = float(options["timeout_seconds"])
        # Others first, because this host's member may be joining or leaving.
        endpoints = [*options["endpoints"], pod.place.local_url]
        cluster = EtcdCluster(endpoints, etcd.local_context(), patience=patience)
        reason = keep(module, pod, cluster, patience)
    return {"changed": reason is not None, "diff": pod.diff, **({"reason": reason} if reason else {})}


def main() -> None:
    module = AnsibleModule(
        argument_spec={
            "version": {"type": "str", "required": True},
            "name": {"type": "str", "required": True},
            "address": {"type": "str", "required": True},
            "client_port": {"type": "int", "default": 2379},
            "peer_port": {"type": "int", "default": 2380},
            "data_dir": {"type": "path", "default": ETCD_DATA_DIR},
            "cri_socket": {"type": "str"},
            "cluster": {"type": "dict", "default": {}},
            "initial_cluster": {"type": "str"},
            "endpoints": {"type": "list", "elements": "str", "default": []},
            "timeout_seconds": {"type": "int", "default": 300},
        },
        supports_check_mode=True,
    )
    with reported(module), alone(module.check_mode) as lock:
        result = act(module, lock)
    module.exit_json(**result)


if __name__ == "__main__":
    main()

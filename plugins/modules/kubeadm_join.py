#!/usr/bin/python
# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: kubeadm_join
short_description: Make this host a node of a cluster
version_added: 0.1.0
description:
  - Runs C(kubeadm join), unless this host is already a node. The configuration is only in memory, because it contains
    secrets.
  - A new etcd member always joins as a learner, and becomes a voter when it has all data.
  - If a join was interrupted before the node was registered, the module removes its etcd member and resets the host.
    Then it joins again. After a later interruption, it completes the join.
  - Removes the bridges C(cni0) and C(kube-bridge) if no container uses them, because the node may get another pod
    subnet than it had before a C(kubeadm reset).
  - Before the first change, the module checks the token, the discovery hash and the uploaded certificates at the
    endpoint. With wrong ones, kubeadm would try for five minutes.
  - Control planes join in parallel. Only their etcd members join one after the other, because etcd accepts one learner
    at a time.
author:
  - The kubeadm.ha developers (@kubeadm-ha)
extends_documentation_fragment:
  - kubeadm.ha._attributes
  - kubeadm.ha._attributes.actor
  - kubeadm.ha._kubeadm
options:
  endpoint:
    description: The control plane endpoint, C(host:port).
    type: str
    required: true
  version:
    description: The Kubernetes version of the cluster.
    type: str
    required: true
  token:
    description: A bootstrap token. Check mode does not need it.
    type: str
  ca_hash:
    description: The discovery hash.
    type: str
  control_plane:
    description: Whether the host joins as a control plane.
    type: bool
    default: false
  certificate_key:
    description:
      - The key of the uploaded certificates, for control planes. Without it, the certificates must already be on this
        host, for example from M(kubeadm.ha.pki_import).
    type: str
  node_name:
    description: The node's name.
    type: str
    required: true
  address:
    description: The address that a control plane advertises.
    type: str
  external_etcd:
    description: Whether etcd runs on separate hosts. Then this host gets no etcd member.
    type: bool
    default: false
  etcd_endpoints:
    description: Client URLs of the etcd members, for control planes with stacked etcd.
    type: list
    elements: str
    default: []
  cluster_configuration:
    description: The cluster's ClusterConfiguration in the ConfigMap of kubeadm, for control planes with stacked etcd.
    type: dict
    default: {}
  resolv_conf:
    description:
      - The kubelet's C(--resolv-conf), for a host on which the file in the cluster's configuration does not exist.
      - If it is empty, the kubelet uses the configuration.
    type: str
    version_added: 1.0.0
  node:
    description: More fields of the JoinConfiguration for this node (C(kubeadm.k8s.io/v1beta4)).
    type: dict
    default: {}
  rehearse:
    description:
      - Do not join, but fail if the join would fail. The module checks that the join can write its files.
      - kubeadm runs its checks and its dry run on copies of the host's files, and pulls the images of a control plane.
        This is left out in check mode, and after an interrupted join.
    type: bool
    default: false
    version_added: 2.0.0
"""

EXAMPLES = r"""
- name: Join as a worker
  kubeadm.ha.kubeadm_join:
    endpoint: 192.0.2.10:6443
    version: 1.36.2
    token: "{{ credentials.token }}"
    ca_hash: "{{ credentials.ca_hash }}"
    node_name: w1
"""

RETURN = r"""
reason:
  description: Why the module ran kubeadm, or in check mode would run it.
  returned: when changed
  type: str
  sample: not a member yet
"""

import copy
import glob
import os
import time
from collections.abc import Iterable
from dataclasses import replace
from functools import partial
from typing import Any

from ansible.module_utils.basic import AnsibleModule

from ansible_collections.kubeadm.ha.plugins.module_utils._common import constants, restore_record, versions
from ansible_collections.kubeadm.ha.plugins.module_utils._common.files import read_each, read_text, write_atomic
from ansible_collections.kubeadm.ha.plugins.module_utils._common.https_json import RequestFailed
from ansible_collections.kubeadm.ha.plugins.module_utils._common.outcome import reported
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import Problem, refuse
from ansible_collections.kubeadm.ha.plugins.module_utils._control_plane import cluster_ca, manifest_rewrite
from ansible_collections.kubeadm.ha.plugins.module_utils._etcd import client as etcd
from ansible_collections.kubeadm.ha.plugins.module_utils._etcd import join as etcd_join
from ansible_collections.kubeadm.ha.plugins.module_utils._etcd import membership
from ansible_collections.kubeadm.ha.plugins.module_utils._etcd.cluster import EtcdCluster
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm import config as kubeadm_config
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm import patches, phases
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm.command import (
    Kubeadm,
    KubeadmFailed,
    alone,
    flags,
    shown,
)
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm.phases import FINISH, JOIN, NOTHING, REJOIN
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm.values import arguments as extra_arguments
from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes import client as kube_api
from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes import join_check, join_tokens
from ansible_collections.kubeadm.ha.plugins.module_utils._node import own_node, stopped_pods
from ansible_collections.kubeadm.ha.plugins.module_utils._pki import files as pki
from ansible_collections.kubeadm.ha.plugins.module_utils._rehearsal import causes, copies
from ansible_collections.kubeadm.ha.plugins.module_utils._rehearsal import host as host_rehearsal
from ansible_collections.kubeadm.ha.plugins.module_utils._rehearsal import join as join_rehearsal


def decide(options: dict[str, Any]) -> tuple[str, str]:
    """Choose the action for this host from its files and its node, and return it with the reason.

    Raises:
        RequestFailed: the host has a node's certificate, but the API server does not answer.
        ValueError: the host is a node with another name.
    """
    found = set(own_node.kubeadm_files())
    if not found or (options["control_plane"] and found <= pki.preinstalled(external_etcd=options["external_etcd"])):
        return JOIN, "not a member yet"
    identity = own_node.identity()
    if identity and identity != options["node_name"]:
        raise ValueError(
            f"node name: found {identity} in the kubelet's certificate, expected {options['node_name']} "
            "[FixedSetting]. A node cannot change its name. Set the present name, or remove the node and join it again."
        )
    if not os.path.exists(constants.KUBELET_CERTIFICATE):
        return REJOIN, "interrupted before the kubelet had its certificate"
    node = kube_api.kubelet_api(options["endpoint"]).find(f"/api/v1/nodes/{options['node_name']}")
    return phases.join_step(
        found,
        kube_api.describe_node(node) if node else None,
        control_plane=options["control_plane"],
        votes=None if options["external_etcd"] else lambda: votes(options),
    )


def votes(options: dict[str, Any]) -> bool:
    """Ask the etcd member of this host whether it is a voter.

    Raises:
        RequestFailed: it exists, but does not answer. A wrong guess could lead to a reset.
    """
    state = own_node.etcd_state(5.0)
    # A learner rejects the request for the list of members. After a power cut, an empty manifest starts no etcd, until
    # the join writes it again.
    silent = (
        not state["answers"] and constants.ETCD_MANIFEST in own_node.kubeadm_files() and "learner" not in state["error"]
    )
    if silent and read_text(constants.ETCD_MANIFEST) != "":
        raise RequestFailed(
            f"etcd of this host: found no answer ({state['error']}), expected one [EtcdUnreachable]. See its log in "
            f"{constants.POD_LOGS}."
        )
    members = [etcd.Member.from_dict(member) for member in state["members"]]
    own = membership.find(members, name=options["node_name"], peer_urls=peer_urls(options))
    return own is not None and own.started and not own.learner


def peer_urls(options: dict[str, Any]) -> list[str]:
    """The peer URL that kubeadm gives to the etcd member of this host."""
    return [membership.peer_url(options["address"])] if options["address"] else []


def leave(options: dict[str, Any]) -> None:
    """Remove the etcd member of this host, if it has one."""

    def needed(members: list[etcd.Member]) -> membership.Change | None:
        own = membership.find(members, name=options["node_name"], peer_urls=peer_urls(options))
        return membership.Remove(own) if own else None

    cluster = EtcdCluster(options["etcd_endpoints"], etcd.local_context())
    cluster.change(needed, options["node_name"], least_voters=1)


def describe(options: dict[str, Any]) -> kubeadm_config.Description:
    """The JoinConfiguration from the user's settings and the module's options."""
    node = {key: value for key, value in options["node"].items() if key != "controlPlane"}
    node["nodeRegistration"] = {**(node.get("nodeRegistration") or {}), "name": options["node_name"]}
    token = {
        "apiServerEndpoint": options["endpoint"],
        "token": options["token"],
        "caCertHashes": [options["ca_hash"]] if options["ca_hash"] else None,
    }
    node["discovery"] = {**(node.get("discovery") or {}), "bootstrapToken": token}
    if options["control_plane"]:
        advertised = {"advertiseAddress": options["address"]} if options["address"] else {}
        local = {**((options["node"].get("controlPlane") or {}).get("localAPIEndpoint") or {}), **advertised}
        key = {"certificateKey": options["certificate_key"]} if options["certificate_key"] else {}
        node["controlPlane"] = {**key, "localAPIEndpoint": local}
    return kubeadm_config.Description(node=node)


def credential_problems(
    options: dict[str, Any], token: join_tokens.Token, patience: float = join_check.PATIENCE
) -> list[Problem]:
    """All problems with these credentials that would let the join fail."""
    return join_check.check(
        options["node_name"],
        options["endpoint"],
        token,
        options["ca_hash"],
        downloads=options["control_plane"] and bool(options["certificate_key"]),
        patience=patience,
    )


def undo(kubeadm: Kubeadm, options: dict[str, Any]) -> None:
    """Undo an interrupted join. The etcd member comes first, because its removal needs the certificates on this host.

    Without a certificate key, the shared certificates stay, because kubeadm cannot download them.
    """
    own_member = options["control_plane"] and not options["external_etcd"]
    # If there may be a member but no client certificate, this fails before the reset.
    if own_member and (etcd.has_client_certificate() or os.path.lexists(constants.ETCD_MANIFEST)):
        leave(options)
    pairs = pki.shared_pairs(pki.etcd_client_of(options["cluster_configuration"]))
    kept = read_each(pki.paths(pairs)) if options["control_plane"] and not options["certificate_key"] else {}
    socket = (options["node"].get("nodeRegistration") or {}).get("criSocket")
    # kubeadm also deletes the files that users keep beside its own.
    found = {*glob.glob(f"{pki.FOLDER}/**", recursive=True)} - {*pki.paths((*pki.ALL, pki.NEXT_CA)), pki.SIGNING_CA}
    others = {path: _stored(path) for path in found if options["control_plane"] and os.path.isfile(path)}
    # Without a manifest of etcd, this phase empties /var/lib/etcd, where a service of the host can have its data.
    skipped = [] if own_member and os.path.lexists(constants.ETCD_MANIFEST) else ["--skip-phases=remove-etcd-member"]
    kubeadm.run(["reset", "--force", *skipped, *([f"--cri-socket={socket}"] if socket else [])])
    for path, content in kept.items():
        if isinstance(content, str) and not os.path.lexists(path):
            write_atomic(path, content.encode(), pki.mode(pairs, path))
    for path, (data, mode) in others.items():
        if not os.path.lexists(path):
            write_atomic(path, data, mode)


def remove_unused_bridges(module: AnsibleModule) -> None:
    """``kubeadm reset`` leaves the bridge of the pods. No pod starts while it has an address of another subnet."""
    for bridge in constants.POD_BRIDGES:
        ports = f"/sys/class/net/{bridge}/brif"
        if os.path.isdir(ports) and not os.listdir(ports):
            module.run_command(["ip", "link", "delete", bridge], check_rc=True)


def _stored(path: str) -> tuple[bytes, int]:
    with open(path, "rb") as file:
        return file.read(), os.fstat(file.fileno()).st_mode & 0o777


def speed_up_bootstrap(host: str, module: AnsibleModule, patience: float = 60.0) -> None:
    """Restart the kubelet as soon as this host's own API server is ready. It then requests its certificate at once.

    From 1.33 on, it sends the request to this server only. It tries five times within 30 s, and then pauses for 32 s
    (client-go's util/certificate/certificate_manager.go). After ``patience`` seconds, kubeadm continues to wait.
    """
    deadline = time.monotonic() + patience
    while not os.path.exists(constants.KUBELET_CERTIFICATE) and time.monotonic() < deadline:
        if kube_api.local_is_ready():
            stopped_pods.restart_kubelet(host, module.run_command)
            return
        time.sleep(0.5)


def missing_keys(options: dict[str, Any]) -> list[Problem]:
    """Without the cluster's encryption keys, the API server would not start, after its etcd member has joined."""
    path = constants.ENCRYPTION_FILE
    if not options["control_plane"] or path not in str(options["cluster_configuration"]) or os.path.exists(path):
        return []
    action = "Copy the keys first: set control_plane_join_exporter for the role control_plane_join."
    return [Problem(options["node_name"], path, "no file", "that of the other control planes", action, "MissingFiles")]


def secrets_of(options: dict[str, Any], token: join_tokens.Token) -> list[str]:
    return [secret for secret in (str(token), token.secret, options["certificate_key"]) if secret]


def ignored_checks(options: dict[str, Any]) -> list[str]:
    ignored = [*options["ignore_preflight_errors"]]
    if restore_record.read().get("reused") and "all" not in map(str.lower, ignored):
        # They can have static pods of the user, and the former data of etcd.
        folders = (constants.MANIFESTS, etcd_join.data_dir(options["cluster_configuration"]))
        ignored += [f"DirAvailable-{folder.replace('/', '-')}" for folder in folders]
    return ignored


def rehearse(module: AnsibleModule, kubeadm: Kubeadm, options: dict[str, Any], *, is_new: bool) -> None:
    """Raise a Refusal with all that would stop the join."""
    own_member = options["control_plane"] and not options["external_etcd"]
    planned = join_rehearsal.writes(etcd_join.data_dir(options["cluster_configuration"]) if own_member else "")
    ignored = ignored_checks(options)
    errors, warnings = host_rehearsal.obstacles(
        planned, versions.parse(options["version"]), module.run_command, ignored
    )
    # kubeadm's checks fail for the remains of an interrupted join, which the real step first removes.
    if not errors and is_new and not module.check_mode and not causes.is_turned_off(ignored):
        errors = rehearse_kubeadm(kubeadm, options)
    for problem in warnings:
        module.warn(str(replace(problem, host=options["node_name"])))
    refuse(replace(problem, host=options["node_name"]) for problem in errors)
    if module.check_mode:
        module.warn(str(join_rehearsal.NOT_TRIED))


def rehearse_kubeadm(kubeadm: Kubeadm, options: dict[str, Any]) -> list[Problem]:
    token = join_tokens.parse_token(options["token"] or "")
    refuse([*credential_problems(options, token), *missing_keys(options)])
    rehearsal = join_rehearsal.Rehearsal(
        kubeadm, describe(options), ignored_checks(options), secrets_of(options, token)
    )
    # kubeadm downloads the client of an external etcd to the paths in the cluster's configuration.
    with copies.of_kubeadm_folders(map(os.path.dirname, pki.etcd_client_of(options["cluster_configuration"]))):
        for change in patches.of_options(options):
            change.apply()
        return rehearsal.run()


def join(module: AnsibleModule, lock: int | None) -> dict[str, Any]:
    """Join this host, and return the module's result."""
    options = module.params
    refuse(patches.check("patches", options["patches"], versions.parse(options["version"])))
    kubeadm_config.expect([("JoinConfiguration", options["node"])])
    module.no_log_values.update(kubeadm_config.secrets([options["node"]]))
    node = kubeadm_config.with_node_ip(options["node"], options["node_ip"])
    node = kubeadm_config.with_resolv_conf(node, options["resolv_conf"])
    options = {**options, "node": patches.named_in(node, patches.in_options(options))}
    action, reason = decide(options)
    if action == NOTHING:
        return {"changed": False}
    kubeadm = Kubeadm(module, lock)
    if options["rehearse"]:
        rehearse(module, kubeadm, options, is_new=action == JOIN)
        return {"changed": False}
    kubeadm_version = kubeadm.version if kubeadm.installed else versions.parse(options["version"])
    description = describe(options)
    documents = kubeadm_config.render_join(description, kubeadm_version)
    own_arguments = kubeadm_config.arguments(description.node, kubeadm_version)
    files = patches.of_options(options)
    if not module.check_mode:
        token = join_tokens.parse_token(options["token"] or "")
        join_tokens.check_ca_hash(options["ca_hash"] or "")
        secrets = secrets_of(options, token)
        config = kubeadm_config.dump(documents)
        refuse([*credential_problems(options, token), *missing_keys(options)])
        ignored = ignored_checks(options)

        def run(skip_phases: Iterable[str]) -> None:
            # The argument --skip-phases replaces the list in the configuration, so it needs both lists.
            skipped = [*(description.node.get("skipPhases") or ()), *skip_phases]
            arguments = flags(skip_phases=skipped, ignore_preflight_errors=ignored)
            try:
                kubeadm.run(["join", *own_arguments, *arguments], config=config, secrets=secrets)
            except KubeadmFailed as error:
                # If the credentials became invalid meanwhile, this reason comes before kubeadm's output.
                reasons = credential_problems(options, token, patience=0)
                raise KubeadmFailed("\n".join([*map(str, reasons), str(error)])) from error

        own_member = options["control_plane"] and not options["external_etcd"]
        if action == REJOIN:
            undo(kubeadm, options)
        if action != FINISH:
            remove_unused_bridges(module)
            # Without this folder, the kubelet logs an error each second, and looks for manifests only every 20 s.
            os.makedirs(constants.MANIFESTS, mode=0o700, exist_ok=True)
        for change in files:
            change.apply()
        if own_member:
            if action == FINISH and not all(map(read_text, (constants.ETCD_MANIFEST, *constants.POD_MANIFESTS))):
                # Until the kubelet has connected to its API server, it keeps pods of deleted manifests, and starts no
                # other pods with the same names (deletePod in its kubelet.go). From 1.33 on it waits for the API server
                # of this host, which is one of these pods.
                stopped_pods.restart_kubelet(options["node_name"], module.run_command)
            if action != FINISH:
                run(phases.skipped_in_first_part(kubeadm_version, own_member=True))
            if action != FINISH or not votes(options):
                etcd_join.join(
                    EtcdCluster(options["etcd_endpoints"], etcd.local_context()),
                    name=options["node_name"],
                    peer_url=membership.peer_url(options["address"]),
                    data=f"{etcd_join.data_dir(options['cluster_configuration'])}/member",
                    start=lambda initial_cluster: start_etcd(kubeadm, kubeadm_version, options, initial_cluster),
                )
            # Complete manifests stay, because an administrator may have changed them.
            if not all(map(read_text, constants.POD_MANIFESTS)):
                write = partial(kubeadm.run, [*phases.CONTROL_PLANE, *own_arguments], config=config, secrets=secrets)
                manifest_rewrite.write_for_join(kubeadm, constants.CONTROL_PLANE_PODS, write)
            cluster_ca.keep_signing()
            speed_up_bootstrap(options["node_name"], module)
            run(phases.skipped_in_second_part(kubeadm_version))
        elif action == FINISH:
            kubeadm.run([*phases.MARK], config=config, secrets=secrets)
        elif options["control_plane"]:
            run(phases.skipped_in_first_part(kubeadm_version, own_member=False))
            speed_up_bootstrap(options["node_name"], module)
            run(phases.skipped_in_second_part(kubeadm_version))
        else:
            run(())
    diff = [*(change.diff() for change in files), shown("kubeadm join", documents)]
    return {"changed": True, "reason": reason, "diff": diff}


def start_etcd(
    kubeadm: Kubeadm, kubeadm_version: versions.Version, options: dict[str, Any], initial_cluster: str
) -> None:
    """Write etcd's manifest, with the state "existing". Without its data, the member then creates no new cluster."""
    cluster = copy.deepcopy(options["cluster_configuration"])
    local = cluster.setdefault("etcd", {}).setdefault("local", {})
    first_start = {"initial-cluster": initial_cluster, "initial-cluster-state": "existing"}
    others = [pair for pair in extra_arguments(local.get("extraArgs")) if pair[0] not in first_start]
    pairs = [*others, *first_start.items()]
    as_list = str(cluster.get("apiVersion")).endswith("/v1beta4")
    local["extraArgs"] = [{"name": name, "value": value} for name, value in pairs] if as_list else dict(pairs)
    node = {
        "nodeRegistration": {**(options["node"].get("nodeRegistration") or {}), "name": options["node_name"]},
        "localAPIEndpoint": {"advertiseAddress": options["address"]},
        "patches": options["node"].get("patches"),
    }
    init, *_others = kubeadm_config.render_init(kubeadm_config.Description(node=node), kubeadm_version)
    arguments = kubeadm_config.arguments(node, kubeadm_version)
    command, config = ["init", "phase", "etcd", "local", *arguments], kubeadm_config.dump([init, cluster])
    manifest_rewrite.write_for_join(kubeadm, [stopped_pods.ETCD], partial(kubeadm.run, command, config=config))


def main() -> None:
    module = AnsibleModule(
        argument_spec={
            "endpoint": {"type": "str", "required": True},
            "version": {"type": "str", "required": True},
            "token": {"type": "str", "no_log": True},
            "ca_hash": {"type": "str"},
            "control_plane": {"type": "bool", "default": False},
            "certificate_key": {"type": "str", "no_log": True},
            "node_name": {"type": "str", "required": True},
            "address": {"type": "str"},
            "resolv_conf": {"type": "str"},
            "external_etcd": {"type": "bool", "default": False},
            "etcd_endpoints": {"type": "list", "elements": "str", "default": []},
            "cluster_configuration": {"type": "dict", "default": {}},
            "node": {"type": "dict", "default": {}},
            "rehearse": {"type": "bool", "default": False},
            **kubeadm_config.NODE_SPEC,
        },
        supports_check_mode=True,
    )
    with reported(module), alone(module.check_mode) as lock:
        result = join(module, lock)
    module.exit_json(**result)


if __name__ == "__main__":
    main()

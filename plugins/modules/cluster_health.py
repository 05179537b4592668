#!/usr/bin/python
# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: cluster_health
short_description: Wait until a cluster is healthy
version_added: 0.1.0
description:
  - Checks nodes, API servers, etcd's members, cluster DNS and the endpoint from a control plane. Waits until all of
    them are healthy. Changes nothing.
  - If cluster DNS has pods, one of them must be Ready, unless they wait for a drained node. The module warns if one
    node has most of them.
  - Warns about NetworkPolicy objects that the pod network ignores.
  - Fails with all problems that remain after O(timeout_seconds). The pods that it waited for come first, with their
    events and last log lines. It fails earlier if the pod network can never start on one of the O(nodes).
author:
  - The kubeadm.ha developers (@kubeadm-ha)
extends_documentation_fragment:
  - kubeadm.ha._attributes
  - kubeadm.ha._attributes.reader
options:
  endpoint:
    description: The control plane endpoint, C(host:port).
    type: str
    required: true
  nodes:
    description: Names of the nodes that must exist. The API server of each control plane among them must answer.
    type: list
    elements: str
    default: []
  ready:
    description: Whether the nodes must be Ready. Without a pod network, they can only be registered.
    type: bool
    default: true
  members:
    description: Names of the etcd members that must be healthy.
    type: list
    elements: str
    default: []
  external_etcd:
    description:
      - kubeadm's C(etcd.external), if etcd does not run on the control planes.
    type: dict
    default: {}
  leaders:
    description:
      - Also wait until the controller manager and the scheduler have a leader. This takes at least 2 seconds.
      - Use it before a drain. Without these leaders, Services send requests to evicted pods.
    type: bool
    version_added: 1.0.0
    default: false
  works:
    description:
      - Also wait until the cluster works. It needs leaders, and no crashing pod of the control plane or of kube-proxy
        on the O(nodes). With O(ready), this host must also reach a Service, cluster DNS and its pods.
      - Other critical pods that are not Ready cause warnings, unless they are only starting.
    type: bool
    version_added: 1.1.0
    default: false
  drains:
    description: Names of nodes that are drained next. RV(workloads) describes their pods.
    type: list
    version_added: 1.1.0
    elements: str
    default: []
  workloads:
    description: RV(workloads) from before a drain. Wait until these workloads have as many Ready pods again.
    type: dict
    version_added: 1.1.0
    default: {}
  ignored:
    description: Codes of the checks of O(works) and O(workloads) that only cause warnings, or V(all).
    type: list
    version_added: 1.1.0
    elements: str
    default: []
  timeout_seconds:
    description: How long to wait.
    type: int
    default: 180
"""

EXAMPLES = r"""
- name: Wait for three control planes and two workers
  kubeadm.ha.cluster_health:
    endpoint: 192.0.2.10:6443
    nodes: [cp1, cp2, cp3, w1, w2]
    members: [cp1, cp2, cp3]
"""

RETURN = r"""
ca:
  description: Public key hash of the cluster's CA.
  returned: success
  type: str
nodes:
  description:
    - All nodes by name, with C(ready), C(control_plane), C(address) and C(kubelet).
  returned: success
  type: dict
workloads:
  description:
    - The controllers of the pods on the nodes of O(drains), as C(kind/namespace/name), with their Ready pods.
  returned: success
  type: dict
  version_added: 1.1.0
user_bindings:
  description:
    - The bindings of users that M(kubeadm.ha.user_access) has created, with C(name), C(namespace) and C(binding).
  returned: success
  type: list
  elements: dict
dns:
  description:
    - Cluster DNS with its number of C(pods), the nodes of its C(ready) pods, and the reasons of the C(starting) ones.
      C(crowded) is the node that has more than half of the pods.
  returned: success
  type: dict
  version_added: 1.0.0
network:
  description:
    - The pod network that this collection installed, with the name of the C(network) and the names of its C(objects).
    - If the network ignores NetworkPolicy objects, C(ignored_policies) has the names of those that exist.
  returned: success
  type: dict
  version_added: 1.0.0
members:
  description: etcd's members, with their health and the leader.
  returned: success
  type: list
  elements: dict
"""

import time
from collections.abc import Iterable, Mapping
from concurrent.futures import ThreadPoolExecutor
from dataclasses import replace
from functools import partial
from typing import Any

from ansible.module_utils.basic import AnsibleModule

from ansible_collections.kubeadm.ha.plugins.module_utils._common import constants
from ansible_collections.kubeadm.ha.plugins.module_utils._common.files import read_text
from ansible_collections.kubeadm.ha.plugins.module_utils._common.https_json import RequestFailed
from ansible_collections.kubeadm.ha.plugins.module_utils._common.outcome import fail
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER, Problem
from ansible_collections.kubeadm.ha.plugins.module_utils._etcd import client as etcd
from ansible_collections.kubeadm.ha.plugins.module_utils._etcd import membership
from ansible_collections.kubeadm.ha.plugins.module_utils._etcd.cluster import EtcdCluster
from ansible_collections.kubeadm.ha.plugins.module_utils._facts import network_facts
from ansible_collections.kubeadm.ha.plugins.module_utils._inspection import (
    awaited_pods,
    blocked_network,
    components,
    verdicts,
    verification,
)
from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes import client as kube_api
from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes import dns as cluster_dns
from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes import leaders, network_policies, pods, users
from ansible_collections.kubeadm.ha.plugins.module_utils._networks import pod_routes
from ansible_collections.kubeadm.ha.plugins.module_utils._node import api_servers, own_node
from ansible_collections.kubeadm.ha.plugins.module_utils._pki import files as pki
from ansible_collections.kubeadm.ha.plugins.module_utils._pki import x509

API_SERVER_PODS = "/api/v1/namespaces/kube-system/pods?labelSelector=component%3Dkube-apiserver"


def etcd_members(external: dict[str, Any]) -> list[dict[str, Any]]:
    """etcd's members, or none if etcd does not answer."""
    if not external:
        return own_node.etcd_state(3.0)["members"]
    try:
        context = etcd.client_context(*pki.etcd_client_files(external))
        members = EtcdCluster(external["endpoints"], context, timeout=3.0).members()
    except (RequestFailed, OSError):
        return []
    return [member.as_dict() for member in members]


def external_problems(external: dict[str, Any]) -> list[Problem]:
    """The problem that external etcd has no quorum, as seen from this host. It may not reach all members."""
    from ansible_collections.kubeadm.ha.plugins.module_utils._etcd import external as external_etcd
    from ansible_collections.kubeadm.ha.plugins.module_utils._etcd import probe as etcd_probe

    files = pki.etcd_client_files(external)
    found = etcd_probe.look(external["endpoints"], *files, external_etcd.PREFIX, 3.0)
    answers = [external_etcd.Answer.from_dict(answer) for answer in found["answers"].values()]
    if any(answer.able for answer in answers):
        return []
    errors = sorted({answer.error for answer in answers if answer.error})
    subject, found = f"etcd at {', '.join(external['endpoints'])}", f"no quorum ({'; '.join(errors) or 'no answer'})"
    return [Problem(CLUSTER, subject, found, "a quorum", "See etcd's logs on its hosts.", "EtcdQuorum")]


def silent_api_servers(nodes: Mapping[str, Mapping[str, Any]], names: Iterable[str]) -> list[Problem]:
    """Control planes without a ready API server.

    kubeadm join ends before the API server is ready, so this check reports a failed start. If a firewall blocks the
    connection, the status of the pod counts.
    """
    known = {name: nodes[name] for name in names if name in nodes}
    addresses = {name: node["address"] for name, node in known.items() if node["control_plane"] and node["address"]}

    def ask(address: str) -> str:
        return api_servers.why_not_ready(address, 2.0)

    with ThreadPoolExecutor(max(len(addresses), 1)) as threads:
        errors = {name: error for name, error in zip(addresses, threads.map(ask, addresses.values())) if error}
    ready = ready_api_servers() if errors else set()
    action = "See the kubelet's journal and the log of kube-apiserver on that host."
    return [
        Problem(name, "API server", error, "a ready one", action, "NoAPIServer")
        for name, error in errors.items()
        if name not in ready
    ]


def ready_api_servers() -> set[str]:
    """The nodes with a Ready pod of the API server."""
    try:
        servers = kube_api.local_admin().get(API_SERVER_PODS)["items"]
    except RequestFailed:
        return set()
    return {pod["spec"]["nodeName"] for pod in servers if kube_api.is_ready(pod)}


def ca_hash() -> str | None:
    try:
        return x509.parse_all(read_text(constants.CLUSTER_CA) or "")[0].public_key_hash
    except (x509.MalformedCertificate, OSError):
        return None


def api_state() -> dict[str, Any]:
    """Whether this host's API server ``answers``, with the ``nodes``, ``dns`` and ``network``, or the ``error``."""
    try:
        api = kube_api.local_admin(5.0)
        nodes = api.nodes()
        return {
            "answers": True,
            "nodes": {node["metadata"]["name"]: kube_api.describe_node(node) for node in nodes},
            "dns": cluster_dns.describe(api.get(cluster_dns.PODS)["items"], nodes),
            "network": network_facts.cluster_network(api),
        }
    except RequestFailed as error:
        return {"answers": False, "error": str(error)}


def look(options: dict[str, Any]) -> tuple[dict[str, Any], list[Problem]]:
    """The current state of the cluster, and its problems."""
    problems = []
    api = api_state()
    nodes = api.get("nodes", {})
    if not api["answers"]:
        subject, action = "API server of this host", "See the kubelet's journal on this host."
        problems.append(Problem(CLUSTER, subject, api["error"], "an answer", action, "NoAPIServer"))
    problems += verdicts.of_nodes(nodes, options["nodes"], ready=options["ready"])
    problems += silent_api_servers(nodes, sorted(options["nodes"]))
    routes = [route for route in pod_routes.missing() or () if route.partition(":")[0] in options["nodes"]]
    problems += pod_routes.check(own_node.identity() or CLUSTER, routes)
    problems += cluster_dns.unavailable(api.get("dns", {})) if options["ready"] else []
    members = etcd_members(options["external_etcd"]) if options["members"] or options["external_etcd"] else []
    listed = [*map(etcd.Member.from_dict, members)]
    problems += verdicts.of_members(listed, options["members"])
    if options["external_etcd"]:
        problems += external_problems(options["external_etcd"])
    elif listed:
        problems += filter(None, [membership.quorum_problem(listed, CLUSTER)])
    try:
        kube_api.cluster_info(f"https://{options['endpoint']}", 5.0)
    except RequestFailed as error:
        subject, action = f"control plane endpoint {options['endpoint']}", "Check the load balancer."
        problems.append(Problem(CLUSTER, subject, str(error), "an API server", action, "EndpointUnreachable"))
    return {
        "ca": ca_hash(),
        "nodes": nodes,
        "dns": api.get("dns", {}),
        "network": api.get("network", {}),
        "members": members,
    }, problems


def not_working(options: dict[str, Any], nodes: Mapping[str, Mapping[str, Any]]) -> tuple[list[Problem], list[Problem]]:
    """The errors and warnings of the options ``works`` and ``workloads``."""
    try:
        api = kube_api.local_admin()
        errors, warnings = pods.unavailable(api, options["workloads"]), []
        if options["works"]:
            found, warnings = verification.check(api, nodes, options["nodes"], with_network=options["ready"])
            errors += found
    except RequestFailed as error:
        action = "See the kubelet's journal on this host."
        return [Problem(CLUSTER, "API server of this host", str(error), "an answer", action, "NoAPIServer")], []
    ignored = {code.lower() for code in options["ignored"]}
    waived = [one for one in errors if ignored & {"all", one.code.lower()}]
    hint = "To ignore this check, add {} to cluster_kubeadm_ignore_preflight_errors."
    errors = [replace(one, action=f"{one.action} {hint.format(one.code)}") for one in errors if one not in waived]
    return errors, warnings + waived


def main() -> None:
    module = AnsibleModule(
        argument_spec={
            "endpoint": {"type": "str", "required": True},
            "nodes": {"type": "list", "elements": "str", "default": []},
            "ready": {"type": "bool", "default": True},
            "members": {"type": "list", "elements": "str", "default": []},
            "external_etcd": {"type": "dict", "default": {}},
            "leaders": {"type": "bool", "default": False},
            "works": {"type": "bool", "default": False},
            "drains": {"type": "list", "elements": "str", "default": []},
            "workloads": {"type": "dict", "default": {}},
            "ignored": {"type": "list", "elements": "str", "default": []},
            "timeout_seconds": {"type": "int", "default": 180},
        },
        supports_check_mode=True,
    )
    deadline = time.monotonic() + module.params["timeout_seconds"]
    network = blocked_network.Watch(kube_api.local_admin, module.params["nodes"] if module.params["ready"] else [])
    while True:
        found, problems = look(module.params)
        is_last, warnings = module.check_mode or time.monotonic() >= deadline, []
        if not module.check_mode and found["nodes"] and (is_last or not problems):
            errors, warnings = not_working(module.params, found["nodes"])
            problems += errors
        if is_last or not problems or network.is_blocked():
            break
        time.sleep(1)
    if problems and not module.check_mode:
        evicted = partial(awaited_pods.of_workloads, workloads=module.params["workloads"])
        fail(module, awaited_pods.explain(problems, evicted, awaited_pods.of_system))
    try:
        if module.params["leaders"] and not module.check_mode:
            problems = leaders.wait_for(kube_api.local_admin(), components.electing(), module.params["timeout_seconds"])
            if problems:
                fail(module, awaited_pods.explain(problems, awaited_pods.of_system))
        found["workloads"] = pods.workloads_on(kube_api.local_admin(), module.params["drains"])
        found["user_bindings"] = [one.as_dict() for one in users.bound(kube_api.local_admin())]
    except RequestFailed as error:
        if not module.check_mode:
            fail(module, error)
        found.update(user_bindings=[], workloads={})
    for problem in warnings + cluster_dns.crowding(found["dns"]) + network_policies.ignored(found["network"]):
        module.warn(str(problem))
    module.exit_json(changed=False, **found)


if __name__ == "__main__":
    main()

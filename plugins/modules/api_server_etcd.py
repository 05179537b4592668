#!/usr/bin/python
# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: api_server_etcd
short_description: Change the etcd endpoints of this host's API server
version_added: 0.1.0
description:
  - Sets the endpoints of external etcd in kubeadm's ClusterConfiguration and in the manifest of kube-apiserver. Then
    waits until the API server is ready again.
  - Changes nothing else in both, so patches and manual changes stay.
  - Fails if no other API server is ready, or if etcd has no quorum. Also fails if the endpoints belong to another etcd
    cluster.
  - Run it on one control plane after the other. It holds the collection's lock in etcd meanwhile.
author:
  - The kubeadm.ha developers (@kubeadm-ha)
extends_documentation_fragment:
  - kubeadm.ha._attributes
  - kubeadm.ha._attributes.actor
options:
  endpoints:
    description: Client URLs of etcd in any order.
    type: list
    elements: str
    required: true
  timeout_seconds:
    description: How long to wait if another run holds the lock, and then until the API server is ready again.
    type: int
    default: 240
"""

EXAMPLES = r"""
- name: Use a new member, too
  kubeadm.ha.api_server_etcd:
    endpoints:
      - https://192.0.2.31:2379
      - https://192.0.2.32:2379
      - https://192.0.2.33:2379
"""

RETURN = r"""
endpoints:
  description: The previous endpoints in the manifest of this host.
  returned: success
  type: list
  elements: str
"""

import os
from typing import Any

from ansible.module_utils.basic import AnsibleModule

from ansible_collections.kubeadm.ha.plugins.module_utils._common import constants
from ansible_collections.kubeadm.ha.plugins.module_utils._common.changes import Change
from ansible_collections.kubeadm.ha.plugins.module_utils._common.files import read_text, write_atomic
from ansible_collections.kubeadm.ha.plugins.module_utils._common.outcome import reported
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import Problem, Refusal, refuse
from ansible_collections.kubeadm.ha.plugins.module_utils._control_plane import guarded
from ansible_collections.kubeadm.ha.plugins.module_utils._etcd import endpoints as etcd_endpoints
from ansible_collections.kubeadm.ha.plugins.module_utils._etcd import external as external_etcd
from ansible_collections.kubeadm.ha.plugins.module_utils._etcd import probe as etcd_probe
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm.command import alone
from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes import client as kube_api
from ansible_collections.kubeadm.ha.plugins.module_utils._node import api_servers, static_pods

MANIFEST = constants.POD_MANIFESTS[0]


def main() -> None:
    module = AnsibleModule(
        argument_spec={
            "endpoints": {"type": "list", "elements": "str", "required": True},
            "timeout_seconds": {"type": "int", "default": 240},
        },
        supports_check_mode=True,
    )
    with reported(module), alone(module.check_mode):
        result = follow(module.params["endpoints"], module.params["timeout_seconds"], module.check_mode)
    module.exit_json(**result)


def follow(endpoints: list[str], timeout: float, check_mode: bool) -> dict[str, Any]:
    """Set the endpoints in the configuration and in the manifest, and return the module's result."""
    manifest = read_text(MANIFEST)
    if manifest is None:
        expected, action = "the manifest of kube-apiserver", "Run this on a control plane."
        raise Refusal([Problem("this host", MANIFEST, "no file", expected, action, "NotAControlPlane")])
    before = etcd_endpoints.of_manifest(manifest)
    api = api_servers.answering_api()
    config_map = api.get(constants.KUBEADM_CONFIG)
    restarts = _manifest_change(manifest, endpoints)
    records = _configuration_change(api, config_map, endpoints)
    changes = records + restarts
    # In check mode, the new member may not run yet, because the same run starts it first.
    if changes and not check_mode:
        refuse(etcd_problems(manifest, before, endpoints))
        with guarded.turn(
            timeout, api_servers.own_etcd(endpoints), stops_api_server=bool(restarts), other_api_servers_seconds=60
        ):
            for change in records:
                change.apply()
            for change in restarts:
                restart(change, timeout)
    return {"changed": bool(changes), "endpoints": before, "diff": [change.diff() for change in changes]}


def _configuration_change(api: kube_api.KubeApi, config_map: dict[str, Any], endpoints: list[str]) -> list[Change]:
    text = config_map["data"]["ClusterConfiguration"]
    if external_etcd.same_endpoints(etcd_endpoints.of_configuration(text), endpoints):
        return []
    subject = "ConfigMap kube-system/kubeadm-config, ClusterConfiguration"
    try:
        wanted = etcd_endpoints.in_configuration(text, endpoints)
    except etcd_endpoints.UnknownForm as error:
        raise Refusal([_unknown("cluster", subject, error, endpoints)]) from error

    def apply() -> None:
        # The ConfigMap contains the version that was read, so the API server rejects the change after another one.
        api.replace(
            constants.KUBEADM_CONFIG, {**config_map, "data": {**config_map["data"], "ClusterConfiguration": wanted}}
        )

    return [Change(subject, text, wanted, apply)]


def _manifest_change(text: str, endpoints: list[str]) -> list[Change]:
    if external_etcd.same_endpoints(etcd_endpoints.of_manifest(text), endpoints):
        return []
    try:
        wanted = etcd_endpoints.in_manifest(text, endpoints)
    except etcd_endpoints.UnknownForm as error:
        raise Refusal([_unknown(api_servers.own_name(), MANIFEST, error, endpoints)]) from error
    mode = os.stat(MANIFEST).st_mode & 0o777
    return [Change(MANIFEST, text, wanted, lambda: write_atomic(MANIFEST, wanted.encode(), mode))]


def _unknown(host: str, subject: str, error: Exception, endpoints: list[str]) -> Problem:
    action = f"Change the endpoints by hand to {', '.join(endpoints)}."
    return Problem(host, subject, str(error), "the form of kubeadm", action, "ChangedByHand")


def etcd_problems(manifest: str, before: list[str], endpoints: list[str]) -> list[Problem]:
    """Why the API server must not use these endpoints. They are checked with its own client files."""
    flags = static_pods.flags_of(manifest)
    ca_file, cert_file, key_file = (flags.get(name, "") for name in ("etcd-cafile", "etcd-certfile", "etcd-keyfile"))
    prefix = flags.get("etcd-prefix") or external_etcd.PREFIX
    found = etcd_probe.look(sorted({*before, *endpoints}), ca_file, cert_file, key_file, prefix, 5.0)
    answers = {url: external_etcd.Answer.from_dict(answer) for url, answer in found["answers"].items()}
    return etcd_endpoints.problems(api_servers.own_name(), answers, before, endpoints)


def restart(change: Change, timeout: float) -> None:
    """Run the API server with the new manifest, or else with the old one; see ``guarded.change``."""

    def write() -> bool:
        change.apply()
        return True

    def works(_since: float) -> bool:
        running, endpoints = running_with(), etcd_endpoints.of_manifest(read_text(MANIFEST) or "")
        fine = bool(running) and all(external_etcd.same_endpoints(one, endpoints) for one in running)
        return fine and kube_api.local_is_ready()

    def put_back() -> None:
        write_atomic(MANIFEST, change.before.encode(), os.stat(MANIFEST).st_mode & 0o777)

    def problem(log: str, is_back: bool) -> Problem:
        found = f"not running with the new endpoints, or not ready (its log ends with: {log})"
        outcome = "and it is ready again" if is_back else "but it is still not ready"
        action = f"Its old manifest is restored, {outcome}. See the kubelet's journal for the cause."
        return Problem(api_servers.own_name(), "API server", found, "ready", action, "PodNotHealthy")

    guarded.change(["kube-apiserver"], timeout, write=write, works=works, put_back=put_back, problem=problem)


def running_with() -> list[list[str]]:
    """The etcd endpoints of each running kube-apiserver on this host."""
    processes = static_pods.running("kube-apiserver")
    return [flags["etcd-servers"].split(",") for flags, _began in processes if "etcd-servers" in flags]


if __name__ == "__main__":
    main()

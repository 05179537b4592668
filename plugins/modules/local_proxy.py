#!/usr/bin/python
# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: local_proxy
short_description: Run a proxy to the API servers on this node
version_added: 1.1.0
description:
  - Runs HAProxy as C(local-proxy.service) on a loopback address. It forwards connections to API servers that are ready.
    HAProxy has to be installed. The module does not change C(haproxy.service).
  - Runs C(local-proxy-servers.service), which reads the control planes from the API with the kubelet's certificate.
  - A change of the servers closes no connection to the others. A change of O(endpoints) restarts HAProxy.
  - Other settings, which a new release of the collection can bring, apply from the next start of HAProxy on.
author:
  - The kubeadm.ha developers (@kubeadm-ha)
extends_documentation_fragment:
  - kubeadm.ha._attributes
  - kubeadm.ha._attributes.actor
options:
  endpoints:
    description: Where to listen, each a loopback address with a port, such as V(127.0.0.1:7445) or V([::1]:7445).
    type: list
    elements: str
    default: ["127.0.0.1:7445"]
  servers:
    description:
      - IP addresses of control planes. The module adds them to those that the node knows, and removes none.
      - The node forgets an address if the cluster has no such control plane after a day.
    type: list
    elements: str
    default: []
  permissions:
    description:
      - Instead of changing this host, let the kubelets of the cluster read its nodes. The host has to be a control
        plane. From Kubernetes 1.32 on, nodes cannot follow the cluster without this.
    type: bool
    default: false
  state:
    description: V(absent) removes the services and their files, or the permissions.
    type: str
    choices: [present, absent]
    default: present
"""

EXAMPLES = r"""
- name: Reach three API servers at 127.0.0.1:7445
  kubeadm.ha.local_proxy:
    servers: [192.0.2.11, 192.0.2.12, 192.0.2.13]
"""

RETURN = r"""
actions:
  description: The changes in their order. In check mode, the planned ones.
  returned: success
  type: list
  elements: str
  sample: [write /etc/haproxy/local-proxy.cfg, start local-proxy.service]
"""

import inspect
import os
import time
from collections.abc import Iterable
from functools import partial
from typing import Any

from ansible.module_utils.basic import AnsibleModule

from ansible_collections.kubeadm.ha.plugins.module_utils._common.changes import Change, difference
from ansible_collections.kubeadm.ha.plugins.module_utils._common.files import WRITTEN
from ansible_collections.kubeadm.ha.plugins.module_utils._common.names import find_address, is_loopback_endpoint
from ansible_collections.kubeadm.ha.plugins.module_utils._common.outcome import fail, reported
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import Problem, Refusal
from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes import apply as kube_objects
from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes import bridge
from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes import client as kube_api
from ansible_collections.kubeadm.ha.plugins.module_utils._load_balancer import local_proxy
from ansible_collections.kubeadm.ha.plugins.module_utils._load_balancer import local_proxy_servers as servers
from ansible_collections.kubeadm.ha.plugins.module_utils._system.systemd import Service

PERMISSIONS = bridge.OF_PROXIES
ActionsAndDiffs = tuple[list[str], list[dict[str, str]]]


def problems(options: dict[str, Any], haproxy: str | None) -> Iterable[Problem]:
    endpoints, addresses = options["endpoints"], options["servers"]
    if not endpoints or not all(map(is_loopback_endpoint, endpoints)):
        expected = "loopback addresses with a port, such as 127.0.0.1:7445"
        yield Problem("", "endpoints", repr(endpoints), expected, "Correct them.", "InvalidVariable")
    if (
        not all(map(find_address, addresses))
        or not (addresses or servers.load())
        or len(addresses) > len(servers.OTHERS)
    ):
        expected = f"the IP addresses of 1 to {len(servers.OTHERS)} control planes"
        yield Problem("", "servers", repr(addresses), expected, "Correct them.", "InvalidVariable")
    if not haproxy:
        yield Problem("", "haproxy", "no such program", "HAProxy", "Install its package.", "MissingProgram")


def install(module: AnsibleModule) -> ActionsAndDiffs:
    options = module.params
    # In check mode, the same run would install the package first.
    haproxy = module.get_bin_path("haproxy") or ("/usr/sbin/haproxy" if module.check_mode else "")
    if invalid_options := [*problems(options, haproxy)]:
        raise Refusal(invalid_options)
    proxy, follower = (Service(module, f"{name}.service") for name in (local_proxy.PROXY, local_proxy.FOLLOWER))
    text = local_proxy.configuration(options["endpoints"])
    # A restart ends all connections of the node, so the other settings wait for the next one.
    has_new_endpoints = not local_proxy.serves(options["endpoints"])
    validation = ["haproxy", "-c", "-f", "%s"]
    proxy.write(local_proxy.CONFIGURATION, text, validate=validation, read_at_start=has_new_endpoints)
    follower.write(local_proxy.SCRIPT, f"{WRITTEN}\n{inspect.getsource(servers)}")
    if os.path.realpath(local_proxy.PROGRAM) != os.path.realpath(haproxy):
        proxy.act(f"link {local_proxy.PROGRAM}", "ln", "--symbolic", "--force", haproxy, local_proxy.PROGRAM)
    addresses, known = {str(find_address(server)) for server in options["servers"]}, servers.load()
    if addresses - known.keys():
        proxy.actions.append(f"add the servers {', '.join(sorted(addresses - known.keys()))}")
        before, after = "\n".join(sorted(known)), "\n".join(sorted({*known, *addresses}))
        proxy.diffs.append(difference(servers.STATE, before, after))
        if not module.check_mode:
            with servers.locked():
                servers.save(servers.expecting(servers.load(), addresses, time.time()))
    proxy.write(local_proxy.UNITS[local_proxy.PROXY], local_proxy.proxy_unit())
    proxy.settle(enabled=True, started=True)
    if not module.check_mode:
        try:
            servers.apply(patience=5)
        except OSError as error:
            proxy.fail(f"no answer at {servers.SOCKET} ({error})")
    follower.write(local_proxy.UNITS[local_proxy.FOLLOWER], local_proxy.follower_unit(options["endpoints"][0]))
    follower.settle(enabled=True, started=True)
    return [*proxy.actions, *follower.actions], [*proxy.diffs, *follower.diffs]


def permit(module: AnsibleModule) -> ActionsAndDiffs:
    if module.check_mode and not kube_api.has_admin():  # a run creates the cluster first
        return [*map(kube_objects.title, PERMISSIONS)], [
            kube_objects.difference(None, permission) for permission in PERMISSIONS
        ]
    cluster = kube_objects.Objects(kube_api.local_admin(), PERMISSIONS, check_mode=module.check_mode)
    cluster.keep()
    if cluster.refused:
        fail(module, "\n".join(cluster.refused))
    return cluster.changed, cluster.diffs


def revocation() -> Iterable[Change]:
    api = kube_api.local_admin()

    def delete(path: str) -> None:
        api.request("DELETE", path)

    for permission in PERMISSIONS:
        path = bridge.path(permission)
        if api.find(path):
            yield Change(kube_objects.title(permission), "there", "removed", partial(delete, path))


def remove(module: AnsibleModule) -> ActionsAndDiffs:
    changes = [*(revocation() if module.params["permissions"] else local_proxy.removal(module.run_command))]
    if not module.check_mode:
        for change in changes:
            change.apply()
    return [f"remove {change.subject}" for change in changes], [change.diff() for change in changes]


def main() -> None:
    module = AnsibleModule(
        argument_spec={
            "endpoints": {"type": "list", "elements": "str", "default": ["127.0.0.1:7445"]},
            "servers": {"type": "list", "elements": "str", "default": []},
            "permissions": {"type": "bool", "default": False},
            "state": {"type": "str", "choices": ["present", "absent"], "default": "present"},
        },
        supports_check_mode=True,
    )
    with reported(module):
        if module.params["state"] == "absent":
            actions, diffs = remove(module)
        elif module.params["permissions"]:
            actions, diffs = permit(module)
        else:
            actions, diffs = install(module)
    module.exit_json(changed=bool(actions), actions=actions, diff=diffs)


if __name__ == "__main__":
    main()

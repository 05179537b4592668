#!/usr/bin/python
# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: node_network
short_description: Do one step of a change of the pod network on a node
version_added: 2.0.0
description:
  - Internal. It can change in any release.
  - In check mode, it changes and reports nothing, because each step depends on the ones before it.
author:
  - The kubeadm.ha developers (@kubeadm-ha)
extends_documentation_fragment:
  - kubeadm.ha._attributes
  - kubeadm.ha._attributes.actor
options:
  step:
    description:
      - V(use) gives new pods the network of O(side).
      - V(settle) stops the pods that are still in the other network, and removes their host ports and addresses.
      - V(finish) removes the other network from the node.
    type: str
    choices: [use, settle, finish]
    required: true
  change:
    description: The record of the change, from the plan.
    type: dict
    required: true
  side:
    description: The network of this node.
    type: str
    choices: [former, next]
    required: true
  cri_socket:
    description: The socket of the container runtime. By default, that in the configuration of crictl.
    type: str
"""

EXAMPLES = r"""
- name: Give new pods the next network
  kubeadm.ha.internal.node_network:
    step: use
    change: "{{ change_network_made.change }}"
    side: next
"""

RETURN = "#"

import functools
import os
import time
from collections.abc import Iterable, Iterator

from ansible.module_utils.basic import AnsibleModule

from ansible_collections.kubeadm.ha.plugins.module_utils._common import constants, wait
from ansible_collections.kubeadm.ha.plugins.module_utils._common.changes import Change
from ansible_collections.kubeadm.ha.plugins.module_utils._common.outcome import reported
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import Problem, Refusal
from ansible_collections.kubeadm.ha.plugins.module_utils._networks import (
    cilium_bpf,
    descriptions,
    iptables,
    node_side,
    proxy_rules,
    single_removal,
)
from ansible_collections.kubeadm.ha.plugins.module_utils._networks.change import (
    CODE,
    NEXT,
    SIDES,
    NetworkChange,
    other,
)
from ansible_collections.kubeadm.ha.plugins.module_utils._node.sandboxes import Sandboxes
from ansible_collections.kubeadm.ha.plugins.module_utils._system import mounts

CONFIGURATION_SECONDS = 60
RELOAD_SECONDS = 1
"""The container runtime reads a new CNI configuration within this time, and does not tell when."""
GRACE_SECONDS = 30


def applied(changes: Iterable[Change]) -> list[Change]:
    done = list(changes)
    for change in done:
        change.apply()
    return done


def use(_module: AnsibleModule, change: NetworkChange, side: str) -> list[Change]:
    name = change.side(side).name
    own = wait.result(lambda: node_side.configuration(name), CONFIGURATION_SECONDS)
    if not own:
        action = "See the log of the network's agent on this node, and run the same command again."
        raise Refusal([Problem("", constants.CNI_CONFIGURATIONS, f"no configuration of {name}", "one", action, CODE)])
    # Cilium gives the packets between the networks the address of their node, so that answers take the same way.
    is_asymmetric = change.next.name == descriptions.CALICO.name
    done = applied([*(node_side.loose_path_filter() if is_asymmetric else ()), *node_side.choice(change, side, own)])
    time.sleep(RELOAD_SECONDS if done else 0)
    return done


def settle(module: AnsibleModule, change: NetworkChange, side: str) -> list[Change]:
    return applied([*stopped_pods(module, change, side), *traces_of_pods(module, change, other(side))])


def stopped_pods(module: AnsibleModule, change: NetworkChange, side: str) -> Iterator[Change]:
    """The kubelet starts them again. They are static pods, which the API cannot replace."""
    runtime = Sandboxes(module, module.params["cri_socket"])
    for sandbox in runtime.with_address():
        if change.side_of(sandbox.address) != side:
            stop = functools.partial(runtime.stop, sandbox, GRACE_SECONDS)
            yield Change(f"pod {sandbox.pod}", sandbox.address, "stopped", stop)


def traces_of_pods(module: AnsibleModule, change: NetworkChange, side: str) -> Iterator[Change]:
    """The last pods of this side have ended through the plugins of the other one, which do not know their traces."""
    if change.changes_mode:
        return
    name = change.side(side).name
    if configuration := node_side.configuration(name):
        of_its_pods = functools.partial(iptables.of_containers, cni_network=configuration["name"])
        yield from proxy_rules.rules(module.run_command, of_its_pods)
    for folder in filter(os.path.exists, descriptions.OF_NODES[name].leases):
        yield Change(folder, "there", "removed", functools.partial(mounts.remove, folder))


def finish(module: AnsibleModule, change: NetworkChange, side: str) -> list[Change]:
    run, done = module.run_command, []
    if not change.changes_mode:
        leaving = change.side(other(side)).name
        for obstacle in cilium_bpf.not_removable(run) if leaving == descriptions.CILIUM.name else ():
            module.warn(obstacle)
        done = single_removal.remove(run, leaving, change.subnet_of(other(side)))
    elif side == NEXT:
        done = applied([*single_removal.routes(run, "bird", change.subnet), *single_removal.ip_in_ip(run)])
    return done + applied(node_side.removal())


def main() -> None:
    steps = {"use": use, "settle": settle, "finish": finish}
    module = AnsibleModule(
        argument_spec={
            "step": {"type": "str", "choices": [*steps], "required": True},
            "change": {"type": "dict", "required": True},
            "side": {"type": "str", "choices": [*SIDES], "required": True},
            "cri_socket": {"type": "str"},
        },
        supports_check_mode=True,
    )
    options = module.params
    with reported(module):
        change = NetworkChange.of(options["change"])
        done = [] if module.check_mode else steps[options["step"]](module, change, options["side"])
    module.exit_json(changed=bool(done), diff=[change.diff() for change in done])


if __name__ == "__main__":
    main()

#!/usr/bin/python
# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: etcd_member_info
short_description: List the members of etcd and their health
version_added: 0.1.0
description:
  - Reads the list that a quorum has confirmed, and the status of each member. Changes nothing.
  - Without a quorum, the list is that of one member, and RV(can_fail) is negative.
  - Can wait until members are healthy voters.
author:
  - The kubeadm.ha developers (@kubeadm-ha)
extends_documentation_fragment:
  - kubeadm.ha._etcd
  - kubeadm.ha._attributes
  - kubeadm.ha._attributes.reader
options:
  wait_for:
    description: Names of members that must be healthy voters.
    type: list
    elements: str
    default: []
  timeout_seconds:
    description: How long to wait for them before the module fails.
    type: int
    default: 120
seealso:
  - module: kubeadm.ha.etcd_member
"""

EXAMPLES = r"""
- name: List the members on a control plane
  kubeadm.ha.etcd_member_info:
  register: etcd

- name: Wait on an etcd host until all three members are healthy
  kubeadm.ha.etcd_member_info:
    wait_for: [etcd1, etcd2, etcd3]
"""

RETURN = r"""
members:
  description:
    - All members, each with C(id), C(name), C(peer_urls), C(client_urls), C(learner), C(healthy), C(leader),
      C(version), C(index) and C(error).
    - C(id) is a decimal string. C(name) is empty before the first start. C(index) is the last log entry. C(error) is
      the reason why the member is not healthy. Other keys are for this collection's own use.
  returned: success
  type: list
  elements: dict
voters:
  description: The number of voters.
  returned: success
  type: int
  sample: 3
healthy:
  description: The number of healthy voters.
  returned: success
  type: int
  sample: 3
quorum:
  description: The number of voters that must agree.
  returned: success
  type: int
  sample: 2
can_fail:
  description: How many more voters can fail before etcd stops accepting writes. Negative without a quorum.
  returned: success
  type: int
  sample: 1
"""

from ansible.module_utils.basic import AnsibleModule

from ansible_collections.kubeadm.ha.plugins.module_utils._common.outcome import reported
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER, Problem
from ansible_collections.kubeadm.ha.plugins.module_utils._etcd import client as etcd
from ansible_collections.kubeadm.ha.plugins.module_utils._etcd import cluster as etcd_cluster
from ansible_collections.kubeadm.ha.plugins.module_utils._etcd import membership
from ansible_collections.kubeadm.ha.plugins.module_utils._etcd.client import Member


def unhealthy(names: list[str], members: list[Member]) -> Problem | None:
    """The problem that some of these members are not healthy voters, or None."""
    states = {name: membership.find(members, name=name) for name in names}
    found = [
        f"{name} {membership.state(member) if member else 'not listed'}"
        for name, member in sorted(states.items())
        if not member or member.learner or not member.healthy
    ]
    if not found:
        return None
    action = "See etcd's log on that host, and check its network to the other members."
    return Problem(CLUSTER, "etcd members", "; ".join(found), "healthy voters", action, "EtcdMemberUnhealthy")


def main() -> None:
    module = AnsibleModule(
        argument_spec={
            **etcd_cluster.ARGUMENT_SPEC,
            "wait_for": {"type": "list", "elements": "str", "default": []},
            "timeout_seconds": {"type": "int", "default": 120},
        },
        supports_check_mode=True,
    )
    options = module.params
    with reported(module):
        cluster = etcd_cluster.from_options(options, patience=options["timeout_seconds"])
        if options["wait_for"]:
            cluster.wait(lambda members: unhealthy(options["wait_for"], members))
        members = cluster.members()
    voters = membership.voters(members)
    healthy, quorum = membership.healthy(voters), etcd.quorum(len(voters))
    module.exit_json(
        changed=False,
        members=[member.as_dict() for member in members],
        voters=len(voters),
        healthy=healthy,
        quorum=quorum,
        can_fail=healthy - quorum,
    )


if __name__ == "__main__":
    main()

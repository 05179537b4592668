#!/usr/bin/python
# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: etcd_member
short_description: Add, promote, move or remove a member of etcd
version_added: 0.1.0
description:
  - Fails if a change would put the quorum at risk, and changes nothing.
  - Adds members as learners, and promotes them when they have the leader's data. Before etcd 3.4, there are no
    learners, so new members are voters at once.
  - Makes one change at a time, under a lock in etcd, and reads the members before each change.
  - To add a member, all voters must be healthy, and its peer URLs must not belong to another member.
  - To remove a voter, O(least_voters) others must remain, and the healthy ones must be a quorum.
  - To move a voter, the others must have a quorum without it. Learners cannot move.
  - Waits 30 s for members that do not answer, and O(timeout_seconds) for learners.
  - Does not start an added member. A removed member stops by itself.
author:
  - The kubeadm.ha developers (@kubeadm-ha)
extends_documentation_fragment:
  - kubeadm.ha._etcd
  - kubeadm.ha._attributes
  - kubeadm.ha._attributes.actor
options:
  state:
    description:
      - With V(present), the member exists with these O(peer_urls). It may be a learner, and it may not be started yet.
      - With V(voting), the member is a voter. If it is a learner, the module waits until it can be promoted.
      - With V(absent), the member does not exist.
    type: str
    choices: [present, voting, absent]
    default: present
  name:
    description:
      - The name of the member. A member that was never started has no name, so set O(peer_urls).
      - A started member with another name never matches, even with the same peer URLs.
    type: str
    default: ''
  id:
    description: The decimal id of the member. If it is set, O(name) and O(peer_urls) do not identify the member.
    type: str
    default: ''
  peer_urls:
    description: The URLs of the member for its peers.
    type: list
    elements: str
    default: []
  least_voters:
    description: How many voters must remain after a removal.
    type: int
    default: 2
  timeout_seconds:
    description: How long to wait for another change, for a learner, and for etcd.
    type: int
    default: 300
seealso:
  - module: kubeadm.ha.etcd_member_info
"""

EXAMPLES = r"""
- name: Add a member before its first start
  kubeadm.ha.etcd_member:
    name: cp4
    peer_urls: [https://192.0.2.14:2380]

- name: Make it a voter when it has the leader's data
  kubeadm.ha.etcd_member:
    name: cp4
    state: voting

- name: Remove a member that was never started
  kubeadm.ha.etcd_member:
    peer_urls: [https://192.0.2.14:2380]
    state: absent

- name: Remove the member of a lost host
  kubeadm.ha.etcd_member:
    name: cp2
    state: absent
"""

RETURN = r"""
made:
  description: The changes. In check mode, the next one.
  returned: success
  type: list
  elements: str
  sample: [promote cp4]
members:
  description:
    - All members after the change, in the form of RV(kubeadm.ha.etcd_member_info#module:members).
  returned: success
  type: list
  elements: dict
"""

from typing import Any

from ansible.module_utils.basic import AnsibleModule

from ansible_collections.kubeadm.ha.plugins.module_utils._common.outcome import reported
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import Problem, Refusal
from ansible_collections.kubeadm.ha.plugins.module_utils._etcd import cluster as etcd_cluster
from ansible_collections.kubeadm.ha.plugins.module_utils._etcd import membership
from ansible_collections.kubeadm.ha.plugins.module_utils._etcd.client import Member


def needed(options: dict[str, Any], members: list[Member]) -> membership.Change | None:
    """The next change for these options, or None.

    Raises:
        Refusal: the member does not exist, and cannot be added without its peer URLs.
    """
    urls = tuple(options["peer_urls"])
    member = membership.find(members, member_id=options["id"], name=options["name"], peer_urls=urls)
    if options["state"] == "absent":
        return membership.Remove(member) if member else None
    if member is None:
        if urls and not options["id"]:
            return membership.Add(urls, learner=etcd_cluster.supports_learners(members))
        wanted = options["id"] or options["name"]
        found = f"only {', '.join(membership.title(one) for one in members)}"
        raise Refusal(
            [Problem(wanted, "etcd member", found, wanted, "Set peer_urls to add the member.", "MissingVariable")]
        )
    if urls and sorted(urls) != sorted(member.peer_urls):
        return membership.Move(member, urls)
    return membership.Promote(member) if options["state"] == "voting" and member.learner else None


def main() -> None:
    module = AnsibleModule(
        argument_spec={
            **etcd_cluster.ARGUMENT_SPEC,
            "state": {"type": "str", "choices": ["present", "voting", "absent"], "default": "present"},
            "name": {"type": "str", "default": ""},
            "id": {"type": "str", "default": ""},
            "peer_urls": {"type": "list", "elements": "str", "default": []},
            "least_voters": {"type": "int", "default": 2},
            "timeout_seconds": {"type": "int", "default": 300},
        },
        required_one_of=[["name", "id", "peer_urls"]],
        supports_check_mode=True,
    )
    options = module.params
    with reported(module):
        cluster = etcd_cluster.from_options(options, patience=options["timeout_seconds"])
        before = cluster.members()
        made = cluster.change(
            lambda members: needed(options, members),
            host=options["name"] or options["id"] or options["peer_urls"][0],
            least_voters=options["least_voters"],
            check_mode=module.check_mode,
        )
        after = membership.after(made, before) if module.check_mode else cluster.members()
    module.exit_json(
        changed=bool(made),
        made=[str(change) for change in made],
        members=[member.as_dict() for member in after],
        diff={"before": _lines(before), "after": _lines(after)},
    )


def _lines(members: list[Member]) -> str:
    """One line for each member, sorted, without values that change by themselves."""
    lines = [(one.name or "not started", "learner" if one.learner else "voter", *one.peer_urls) for one in members]
    return "".join(f"{' '.join(words)}\n" for words in sorted(lines))


if __name__ == "__main__":
    main()

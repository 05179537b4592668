#!/usr/bin/python
# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: etcd_maintenance
short_description: Defragment the members of etcd, and end a lack of space
version_added: 1.0.0
description:
  - Defragments one member after the other, the leader last. A member does not answer during its defragmentation. So the
    module starts it only if the other members have a quorum.
  - Chooses members whose database file has at least 100 MiB, of which at least 45 % are free.
  - If etcd has the alarm C(NOSPACE), the module first deletes the history of all keys, and defragments all members. It
    disarms the alarm if the data then fit into the quota.
  - Refuses if etcd has the alarm C(CORRUPT).
  - Runs on a control plane, and connects to etcd with the settings of its API server. So etcd can also run on other
    hosts.
author:
  - The kubeadm.ha developers (@kubeadm-ha)
extends_documentation_fragment:
  - kubeadm.ha._attributes
  - kubeadm.ha._attributes.actor
options:
  force:
    description: Whether to defragment all members.
    type: bool
    default: false
  timeout_seconds:
    description: How long to wait for the defragmentation of one member, and for another run.
    type: int
    default: 600
seealso:
  - module: kubeadm.ha.etcd_member_info
  - module: kubeadm.ha.etcd_snapshot
"""

EXAMPLES = r"""
- name: Defragment members with much free space
  kubeadm.ha.etcd_maintenance:
"""

RETURN = r"""
plan:
  description: The sizes, the steps and all warnings as text.
  returned: always, if etcd answers
  type: list
  elements: str
defragmented:
  description: The members that were defragmented, in this order. In check mode, those that would be.
  returned: success
  type: list
  elements: str
  sample: [cp2, cp3, cp1]
members:
  description:
    - By name, the C(file_bytes) and C(used_bytes) of each member's database and its C(quota_bytes), after the
      maintenance. The quota is 0 if it is not known, and negative if there is none.
  returned: success
  type: dict
alarms:
  description: The alarms that etcd had before.
  returned: success
  type: list
  elements: str
  sample: [NOSPACE]
"""

import contextlib
import socket
import ssl
from typing import Any

from ansible.module_utils.basic import AnsibleModule

from ansible_collections.kubeadm.ha.plugins.module_utils._common import wait
from ansible_collections.kubeadm.ha.plugins.module_utils._common.https_json import RequestFailed
from ansible_collections.kubeadm.ha.plugins.module_utils._common.outcome import fail
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import (
    CLUSTER,
    Problem,
    Refusal,
    refuse,
)
from ansible_collections.kubeadm.ha.plugins.module_utils._etcd import client as etcd
from ansible_collections.kubeadm.ha.plugins.module_utils._etcd import maintenance, membership, space
from ansible_collections.kubeadm.ha.plugins.module_utils._etcd.client import Member
from ansible_collections.kubeadm.ha.plugins.module_utils._etcd.cluster import EtcdCluster
from ansible_collections.kubeadm.ha.plugins.module_utils._etcd.lock import Lock
from ansible_collections.kubeadm.ha.plugins.module_utils._etcd.maintenance import State
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm.command import KubeadmFailed, alone
from ansible_collections.kubeadm.ha.plugins.module_utils._snapshot import archive

# A member may still be busy with the defragmentation of an interrupted run.
SETTLE_SECONDS = 30.0


class Maintenance:
    """The maintenance of one etcd cluster. Every method raises RequestFailed if etcd does not answer."""

    def __init__(self, endpoints: list[str], context: ssl.SSLContext, *, force: bool, timeout: float) -> None:
        self._cluster = EtcdCluster(endpoints, context, patience=timeout)
        self._context, self._force, self._timeout = context, force, timeout

    def look(self) -> State:
        """The state of etcd. If it has no leader, wait for the election of one."""
        return wait.result(self._look, SETTLE_SECONDS, 1, repeats=etcd.waits)

    def _look(self) -> State:
        try:
            found = self._cluster.ask("/maintenance/alarm", {"action": "GET"}).get("alarms", ())
        except RequestFailed:
            members = self._cluster.members()
            if membership.has_quorum(members):
                raise
            return State(members)  # without a quorum, etcd does not list its alarms
        alarms = [(str(one["alarm"]), str(one["memberID"])) for one in found]
        if any(kind == maintenance.CORRUPT for kind, _member in alarms):
            return State((), alarms)  # etcd may answer no other request
        members = maintenance.despite_alarm(self._cluster.examined())
        return State(members, alarms, {one.id: self._cluster.quota(one) for one in members if one.healthy})

    def plan(self) -> tuple[State, list[Member], list[Problem]]:
        """The state, the members to defragment, and why that is refused."""

        def attempt() -> tuple[State, list[Member], list[Problem]]:
            state = self.look()
            chosen = maintenance.choose(state, force=self._force)
            return state, chosen, maintenance.problems(state, chosen)

        return wait.result(attempt, SETTLE_SECONDS, 1, done=lambda made: all(p.code != "EtcdQuorum" for p in made[2]))

    def run(self) -> list[str]:
        """Run the planned steps under the lock, and return the names of the defragmented members.

        Raises:
            Refusal: the cluster is not well enough, another run holds the lock, or the data do not fit into the quota.
        """
        lock, full = Lock(self._cluster.ask), self.look().full
        if full:
            lock.check_free()
        with contextlib.nullcontext() if full else lock.kept(self._timeout):
            state, chosen, problems = self.plan()  # another run may just have done it
            refuse(problems)
            if state.full:
                self._compact()
            done = []
            while chosen:
                done.append(self._defragment(chosen.pop(0)))
                # Another member may lead now.
                left, state = {one.id for one in chosen}, self.look()
                chosen = [one for one in maintenance.choose(state, force=True) if one.id in left]
            if state.full:
                refuse(maintenance.over_quota(self.look()))  # etcd would raise the alarm again at once
                space.disarm(self._cluster)
        return done

    def _defragment(self, member: Member) -> str:
        """Defragment a member as soon as the others have a quorum, and wait until it is healthy again."""

        def own_problem(members: list[Member]) -> Problem | None:
            own = [one for one in maintenance.despite_alarm(members) if one.id == member.id]
            return next(iter(maintenance.unhealthy(own)), None)

        # During the alarm, no member is healthy, so this finds no problem.
        self._cluster.wait(lambda members: maintenance.busy_problem(member, members))
        refuse([maintenance.busy_problem(member, self._cluster.examined())])
        own = EtcdCluster([*member.client_urls], self._context, timeout=self._timeout)
        own.ask("/maintenance/defragment", {})
        self._cluster.wait(own_problem)
        return membership.title(member)

    def _compact(self) -> None:
        """Delete the history of all keys. API servers do this every five minutes, but not without space."""
        revision = self._cluster.ask("/kv/range", {"key": "AA==", "count_only": True})["header"]["revision"]
        try:
            self._cluster.ask("/kv/compaction", {"revision": revision, "physical": True})
        except RequestFailed as error:
            if "has been compacted" not in str(error):  # by an interrupted run
                raise


def main() -> None:
    module = AnsibleModule(
        argument_spec={
            "force": {"type": "bool", "default": False},
            "timeout_seconds": {"type": "int", "default": 600},
        },
        supports_check_mode=True,
    )
    force, timeout = module.params["force"], float(module.params["timeout_seconds"])
    result: dict[str, Any] = {}
    try:
        if timeout < 1:
            raise Refusal(
                [Problem(CLUSTER, "timeout", f"{timeout:g} s", "at least 1 s", "Correct it.", "InvalidVariable")]
            )
        server = archive.own_api_server(socket.gethostname())
        context = etcd.client_context(*server.client)
        work = Maintenance([*server.endpoints], context, force=force, timeout=timeout)
        before, chosen, problems = work.plan()
        result["plan"] = maintenance.text(before, chosen, problems)
        refuse(problems)
        done, after = [membership.title(one) for one in chosen], before
        if chosen and not module.check_mode:
            with alone(module.check_mode):
                done, after = work.run(), work.look()
    except (KubeadmFailed, RequestFailed, Refusal, OSError) as error:
        fail(module, error, **result)
    for problem in maintenance.warnings(after):
        module.warn(str(problem))
    module.exit_json(
        changed=bool(done),
        defragmented=done,
        members=sizes(after),
        alarms=sorted({kind for kind, _member in before.alarms}),
        diff={"before": "", "after": "".join(f"defragment {name}\n" for name in done)},
        **result,
    )


def sizes(state: State) -> dict[str, dict[str, int]]:
    """The size and the quota of each member's database, by name."""
    return {
        membership.title(one): {
            "file_bytes": one.file_bytes,
            "used_bytes": one.used_bytes,
            "quota_bytes": state.quotas.get(one.id, 0),
        }
        for one in state.members
    }


if __name__ == "__main__":
    main()

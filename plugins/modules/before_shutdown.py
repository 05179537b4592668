#!/usr/bin/python
# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: before_shutdown
short_description: Prepare a host of a cluster for its shutdown
version_added: 1.0.0
description:
  - Run this module directly before you stop or reboot a control plane or an etcd host.
  - Waits until the other etcd members have a quorum, and another API server is ready. Then it locks etcd for one
    minute. So no other run stops a member or an API server before this host is down.
  - Fails if the members of etcd have different data, or if the others do not reach each other. Check mode only
    checks etcd.
  - A cluster with one or two members has no quorum without this host. The module accepts this.
  - Moves the virtual IP of kube-vip to another control plane, or warns if none takes it.
  - Then it stops the API server, so that its clients move to another one. The kubelet starts it again, so systemd
    ends it once more, some seconds after the shutdown begins.
  - Does nothing on workers.
author:
  - The kubeadm.ha developers (@kubeadm-ha)
extends_documentation_fragment:
  - kubeadm.ha._attributes
  - kubeadm.ha._attributes.reader
options:
  timeout_seconds:
    description: How long to wait for the other members and API servers, and for another run.
    type: int
    default: 300
seealso:
  - module: ansible.builtin.reboot
  - module: kubeadm.ha.etcd_member_info
"""

EXAMPLES = r"""
- name: Prepare the host, directly before its reboot
  kubeadm.ha.before_shutdown:
"""

RETURN = r"""
member:
  description: The name of this host's member. Empty if it has none.
  returned: success
  type: str
  sample: cp1
"""

import os

from ansible.module_utils.basic import AnsibleModule

from ansible_collections.kubeadm.ha.plugins.module_utils._common import constants
from ansible_collections.kubeadm.ha.plugins.module_utils._common.outcome import reported
from ansible_collections.kubeadm.ha.plugins.module_utils._control_plane import guarded, pod_restart
from ansible_collections.kubeadm.ha.plugins.module_utils._node import api_servers


def lock(patience: float, *, check_mode: bool) -> str:
    """Lock etcd as soon as the cluster can spare this host. Return the name of its member, if it has one.

    Raises:
        Refusal: the other members have no quorum, no other API server is ready, or another run holds the lock.
        RequestFailed: etcd does not answer.
        OSError: this host has no client certificate for etcd.
    """
    if os.path.exists(constants.ETCD_MANIFEST):
        name, cluster = pod_restart.own_member(api_servers.own_name(), patience)
    else:
        name, cluster = "", api_servers.own_etcd()
    if check_mode:
        pod_restart.check_member_can_stop(name)
    else:
        serves = pod_restart.has_api_server()
        with guarded.turn(
            patience,
            cluster,
            stops_api_server=serves,
            stops_member=name,
            wait_until_safe=True,
            keep_lock_until_expiry=True,
        ):
            if serves:  # the host stops before the lock expires
                pod_restart.end_api_server()
    return name


def main() -> None:
    module = AnsibleModule(
        argument_spec={"timeout_seconds": {"type": "int", "default": 300}},
        supports_check_mode=True,
    )
    member, serves = "", pod_restart.has_api_server()
    with reported(module):
        if serves or os.path.exists(constants.ETCD_MANIFEST):
            member = lock(module.params["timeout_seconds"], check_mode=module.check_mode)
        if serves and not module.check_mode:
            pod_restart.end_api_server_at_shutdown(module.run_command)
    module.exit_json(changed=False, member=member)


if __name__ == "__main__":
    main()

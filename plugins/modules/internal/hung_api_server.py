#!/usr/bin/python
# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: hung_api_server
short_description: End an API server that has outlived its kubelet and its etcd member
version_added: 2.0.0
description:
  - Internal. It can change in any release.
  - Such an API server accepts connections, but does not answer. A kubelet that starts beside it needs minutes to start
    etcd. Without it, the kubelet starts both at once.
  - Does nothing while the kubelet or etcd runs. The manifests stay in place.
author:
  - The kubeadm.ha developers (@kubeadm-ha)
extends_documentation_fragment:
  - kubeadm.ha._attributes
  - kubeadm.ha._attributes.actor
options: {}
"""

EXAMPLES = r"""
- name: End the API server before the kubelet starts
  kubeadm.ha.internal.hung_api_server:
"""

RETURN = "#"

import contextlib
import os
import signal

from ansible.module_utils.basic import AnsibleModule

from ansible_collections.kubeadm.ha.plugins.module_utils._common.changes import difference
from ansible_collections.kubeadm.ha.plugins.module_utils._node import stopped_pods
from ansible_collections.kubeadm.ha.plugins.module_utils._system import systemd


def hung_processes(run: systemd.Runner) -> list[int]:
    if systemd.show(run, "kubelet.service").active or stopped_pods.runs(stopped_pods.ETCD):
        return []
    return stopped_pods.pids("kube-apiserver")


def main() -> None:
    module = AnsibleModule(argument_spec={}, supports_check_mode=True)
    pids = hung_processes(module.run_command)
    for pid in () if module.check_mode else pids:
        with contextlib.suppress(ProcessLookupError):
            os.kill(pid, signal.SIGKILL)  # after SIGTERM, it would wait for its requests to etcd
    module.exit_json(changed=bool(pids), diff=[difference("kube-apiserver", "running", "ended")] if pids else [])


if __name__ == "__main__":
    main()

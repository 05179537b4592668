#!/usr/bin/python
# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: kubelet_certificate
short_description: Renew certificates that the kubelet does not renew itself
version_added: 1.0.0
description:
  - A kubelet replaces its client certificate while this is valid. This module renews it if it has expired, or if less
    than a tenth of its life is left. A host with the key of the cluster's CA signs it itself. On other hosts, the
    kubelet requests it from the API server with O(token).
  - The kubelet signs its own certificate for serving, and never replaces it. This module removes it if it expires soon,
    so that the kubelet makes a new one. It does not touch certificates that the kubelet has requested from the cluster.
  - Restarts the kubelet. Containers continue to run.
author:
  - The kubeadm.ha developers (@kubeadm-ha)
extends_documentation_fragment:
  - kubeadm.ha._attributes
  - kubeadm.ha._attributes.actor
options:
  days:
    description: Renew the certificate for serving if it expires within this many days.
    type: int
    default: 30
  replace_client:
    description: Renew the client certificate even if it is valid for long, because another CA has signed it.
    type: bool
    default: false
  token:
    description: A bootstrap token, as M(kubeadm.ha.join_credentials) makes it.
    type: str
  timeout_seconds:
    description: How long to wait for the new certificates.
    type: int
    default: 120
seealso:
  - module: kubeadm.ha.certificate_renew
"""

EXAMPLES = r"""
- name: Renew the kubelet's certificates on a worker
  kubeadm.ha.kubelet_certificate:
    token: "{{ credentials.token }}"
"""

RETURN = r"""
renewed:
  description: The files with renewed certificates. In check mode, those that would be renewed.
  returned: success
  type: list
  elements: str
  sample: [/var/lib/kubelet/pki/kubelet-client-current.pem]
"""

import base64
import contextlib
import json
import os
import socket
from typing import Any

from ansible.module_utils.basic import AnsibleModule

from ansible_collections.kubeadm.ha.plugins.module_utils._common import constants
from ansible_collections.kubeadm.ha.plugins.module_utils._common.files import read_text, write_atomic
from ansible_collections.kubeadm.ha.plugins.module_utils._common.outcome import reported
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import Problem, Refusal
from ansible_collections.kubeadm.ha.plugins.module_utils._control_plane import guarded, signing
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm import kubelet_flags
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm.command import Kubeadm, alone
from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes import kubeconfig
from ansible_collections.kubeadm.ha.plugins.module_utils._node import api_servers, certificates, own_node, stopped_pods
from ansible_collections.kubeadm.ha.plugins.module_utils._pki import expiry
from ansible_collections.kubeadm.ha.plugins.module_utils._pki import files as pki
from ansible_collections.kubeadm.ha.plugins.module_utils._security import node

CLIENT = constants.KUBELET_CERTIFICATE
SERVING = expiry.KUBELET_SERVING.public
REQUESTED = expiry.KUBELET_REQUESTED_SERVING


def due(days: int, *, replace_client: bool = False) -> list[str]:
    """The kubelet's own certificates that have to be renewed here."""
    found = {one.path for one in certificates.due(days)} | ({CLIENT} if replace_client else set())
    paths = [path for path in (CLIENT, SERVING) if path in found]
    if node.KUBELET_CERTIFICATES in node.recorded():  # otherwise, nobody might approve the request
        signer = "".join((read_text(constants.CLUSTER_CA) or "").partition("-----END CERTIFICATE-----")[:2])
        paths += [REQUESTED] if REQUESTED in found or node.serving_error(signer).startswith("another") else []
    return paths


def bootstrap_kubeconfig(token: str) -> str:
    """With this file, the kubelet requests a client certificate from the server that it already uses."""
    known = kubeconfig.parse(read_text(constants.KUBELET_CONF) or "")
    ca = base64.b64encode((known.ca or read_text(constants.CLUSTER_CA) or "").encode()).decode()
    name = "bootstrap"
    document = {
        "apiVersion": "v1",
        "kind": "Config",
        "clusters": [{"name": name, "cluster": {"server": known.server, "certificate-authority-data": ca}}],
        "users": [{"name": name, "user": {"token": token}}],
        "contexts": [{"name": name, "context": {"cluster": name, "user": name}}],
        "current-context": name,
    }
    return json.dumps(document)


def node_name() -> str:
    """The name with which the kubelet registers. It is needed if its certificate is lost."""
    flags = dict(kubelet_flags.parse(read_text(f"{constants.KUBELET}/kubeadm-flags.env") or ""))
    return (flags.get("hostname-override") or socket.gethostname()).lower()


def renew(module: AnsibleModule, lock: int | None, paths: list[str]) -> None:
    """Renew these certificates.

    Raises:
        Refusal: there is nothing to sign the client certificate with, or no certificate has come.
    """
    options: dict[str, Any] = module.params
    host, before, client = api_servers.own_name(), {*certificates.find()}, os.path.realpath(CLIENT)

    def former() -> list[str]:
        """Those of these files that have no new certificate yet."""
        new = {one.path for one in certificates.find() if one not in before and one != expiry.LOST}
        return [path for path in paths if path not in new]

    def problems() -> list[Problem]:
        found, action = f"no new certificate after {patience:.0f} s", "See the kubelet's journal, and run again."
        return [Problem(host, path, found, "a renewed one", action, "CertificateNotRenewed") for path in former()]

    patience = float(options["timeout_seconds"])
    try:
        if CLIENT in paths and os.path.exists(str(pki.CLUSTER_CA.private)):
            signing.renew_kubelet_client(Kubeadm(module, lock), own_node.identity() or node_name())
        elif CLIENT in paths and options["token"]:
            write_atomic(constants.BOOTSTRAP_CONF, bootstrap_kubeconfig(options["token"]).encode(), 0o600)
            if options["replace_client"]:
                with contextlib.suppress(FileNotFoundError):
                    os.unlink(CLIENT)  # a link. With a valid certificate, the kubelet would not request another one
        elif CLIENT in paths:
            action = "Give the module a bootstrap token."
            raise Refusal([Problem(host, CLIENT, "no CA key on this host", "a token", action, "MissingToken")])
        for path in (*reversed(expiry.KUBELET_SERVING.paths if SERVING in paths else ()), *{REQUESTED} & {*paths}):
            with contextlib.suppress(FileNotFoundError):
                os.unlink(path)
        # After an expiry, the API servers may not run yet. So the new certificates are the proof, and not the Lease.
        guarded.kubelet(host, module.run_command, patience, None, works=lambda: not former(), problems=problems)
    finally:
        with contextlib.suppress(FileNotFoundError):
            os.unlink(constants.BOOTSTRAP_CONF)
        if not os.path.lexists(CLIENT) and os.path.exists(client):
            os.symlink(client, CLIENT)
            stopped_pods.restart_kubelet(host, module.run_command)  # which connects with the former one again


def main() -> None:
    module = AnsibleModule(
        argument_spec={
            "days": {"type": "int", "default": expiry.DAYS},
            "replace_client": {"type": "bool", "default": False},
            "token": {"type": "str", "no_log": True},
            "timeout_seconds": {"type": "int", "default": 120},
        },
        supports_check_mode=True,
    )
    with reported(module), alone(module.check_mode) as lock:
        paths = due(module.params["days"], replace_client=module.params["replace_client"])
        if paths and not module.check_mode:
            renew(module, lock, paths)
    diff = {"before": "", "after": "".join(f"{path} renewed\n" for path in paths)}
    module.exit_json(changed=bool(paths), renewed=paths, diff=diff)


if __name__ == "__main__":
    main()

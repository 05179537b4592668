#!/usr/bin/python
# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: cluster_snapshot
short_description: Take an encrypted snapshot of a cluster
version_added: 1.0.0
description:
  - Run it on a control plane. The snapshot contains the data of etcd, and the certificates and keys that the control
    planes share. It also contains the file of the API server's flag C(--encryption-provider-config), if this is set.
  - The file has the age format, and can be decrypted with C(age -d -i key.txt) without this collection. It contains a
    tar file.
  - The data is encrypted before it is written to the disk.
requirements:
  - cryptography for the Python of this host (package C(python3-cryptography)), not in check mode
author:
  - The kubeadm.ha developers (@kubeadm-ha)
extends_documentation_fragment:
  - kubeadm.ha._attributes
  - kubeadm.ha._attributes.actor
attributes:
  idempotent:
    support: none
    details: Each run takes a new snapshot.
options:
  dest:
    description:
      - The path of the snapshot on this host. It gets mode 0600. With C(sudo), it belongs to the login user, who can
        fetch it without C(sudo).
    type: path
    required: true
  public_key:
    description:
      - The public key C(age1…) of the recipient, as C(age-keygen) prints it.
      - An X25519 or RSA key in PEM also works, but is deprecated.
    type: str
    required: true
  timeout_seconds:
    description: How long to wait for each answer of etcd.
    type: int
    default: 30
seealso:
  - module: kubeadm.ha.open_snapshot
  - module: kubeadm.ha.etcd_snapshot
"""

EXAMPLES = r"""
- name: Take a snapshot of the cluster
  kubeadm.ha.cluster_snapshot:
    dest: /var/spool/kubeadm.ha/cluster.tar.age
    public_key: age1wp53e5kn2efmfdz4eyffshcna9f2vgq7avcgwxzlg0qfjny2pulqq7k3xa
  register: snapshot
"""

RETURN = r"""
path:
  description: The path of the snapshot on this host.
  returned: success
  type: str
endpoint:
  description: The client URL of the etcd member that sent the data.
  returned: success
  type: str
cluster_id:
  description: The ID of the cluster.
  returned: success
  type: str
missing:
  description: Files that belong in the snapshot, but are not on this host.
  returned: success
  type: list
  elements: str
  sample: [/etc/kubernetes/pki/etcd/ca.key]
name:
  description: A file name with the cluster's name, its ID and the time.
  returned: success, not in check mode
  type: str
  sample: kubernetes-0123456789ab-20261120T200000Z.tar.age
manifest:
  description:
    - The first file in the snapshot. It has C(cluster_id), C(cluster_name), C(kubernetes_version), C(taken_at), and the
      version and revision of C(etcd).
  returned: success, not in check mode
  type: dict
size_bytes:
  description: The size of the snapshot.
  returned: success, not in check mode
  type: int
header:
  description:
    - Deprecated. The values of RV(manifest), and C(files), C(bytes), C(prefix), C(kube_system_uid) and C(sealed_for).
      C(etcd) also has C(bytes) and C(keys).
  returned: success, not in check mode
  type: dict
"""

import base64
import datetime
import os
import re
import socket
import stat
from collections.abc import Mapping
from dataclasses import dataclass, replace
from typing import Any

from ansible.module_utils.basic import AnsibleModule

from ansible_collections.kubeadm.ha.plugins.module_utils._common import age, constants, old_names
from ansible_collections.kubeadm.ha.plugins.module_utils._common.changes import difference
from ansible_collections.kubeadm.ha.plugins.module_utils._common.files import read_each, replacing
from ansible_collections.kubeadm.ha.plugins.module_utils._common.outcome import reported, require_cryptography
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import Problem, Refusal, refuse
from ansible_collections.kubeadm.ha.plugins.module_utils._etcd import client as etcd
from ansible_collections.kubeadm.ha.plugins.module_utils._pki import files as pki
from ansible_collections.kubeadm.ha.plugins.module_utils._snapshot import archive, contents, database, pem_keys, stream
from ansible_collections.kubeadm.ha.plugins.module_utils._snapshot.archive import ApiServer

# The login user fetches the snapshot, but cannot list the folder.
FOLDER_MODE = 0o711
TIME = "%Y%m%dT%H%M%SZ"
# ConfigMaps in etcd. The text of the second one is YAML.
CLIENT_CA = "/configmaps/kube-system/extension-apiserver-authentication"
KUBEADM_CONFIG = "/configmaps/kube-system/kubeadm-config"


@dataclass(frozen=True)
class ControlPlane:
    """What a snapshot needs from this host.

    Attributes:
        server: how its API server connects to etcd.
        cluster_id: of its CA.
        files: mode and content by path,
        missing: and those that do not exist.
        warnings: damaged or expired certificates. The snapshot contains them anyway.
    """

    server: ApiServer
    cluster_id: str
    files: Mapping[str, tuple[int, str]]
    missing: list[str]
    warnings: list[Problem]


def look(host: str) -> ControlPlane:
    """
    Raises:
        Refusal: this is not a control plane, or a file cannot be read.
    """
    server = archive.own_api_server(host)
    stacked = os.path.exists(constants.ETCD_MANIFEST)
    paths = archive.wanted_files(server, stacked=stacked)
    found = read_each(paths)
    unreadable = [
        Problem(host, path, f"an error ({content.strerror or content})", "a file", "Repair the file.", "UnreadableFile")
        for path, content in found.items()
        if isinstance(content, OSError)
    ]
    refuse(unreadable)
    texts = {path: str(content) for path, content in found.items()}
    pairs = pki.shared_pairs(() if stacked else server.client)
    findings = pki.judge(pairs, texts, datetime.datetime.now(datetime.timezone.utc))
    cluster_id = pki.cluster_id(findings.public_keys.get(pki.CLUSTER_CA.public))
    if not cluster_id:
        action = "Use a control plane that has it."
        raise Refusal([Problem(host, pki.CLUSTER_CA.public, "no certificate", "the cluster's CA", action, "MissingCA")])
    return ControlPlane(
        server,
        cluster_id,
        {path: (stat.S_IMODE(os.stat(path).st_mode), text) for path, text in texts.items()},
        [path for path in paths if path not in texts],
        [replace(one, host=host) for one in findings.problems],
    )


def take(options: Mapping[str, Any], *, check_mode: bool) -> tuple[dict[str, Any], list[Problem]]:
    """Take a snapshot. In check mode, only check if that is possible.

    Returns:
        The module's result, and warnings.

    Raises:
        Refusal: this is not a control plane, or its etcd lacks this cluster's data. Or the disk is full, or another
            run writes the file.
        RequestFailed: etcd does not answer.
        AgeError: the public key is not valid.
        OSError: the file cannot be written.
    """
    host, dest, timeout = socket.gethostname(), options["dest"], float(options["timeout_seconds"])
    recipient, is_pem = options["public_key"], pem_keys.is_public(options["public_key"])
    if not is_pem:
        recipient = age.check_recipient(recipient)
    elif not age.IMPORT_ERROR:
        recipient = pem_keys.fingerprint(pem_keys.public_key(recipient))
    own = look(host)
    context = etcd.client_context(*own.server.client)
    source = stream.choose(own.server.endpoints, context, timeout)

    def stored(key: str) -> bytes:
        request = {"key": etcd.encoded(own.server.prefix.rstrip("/") + key), "serializable": True}
        values = etcd.call(source.endpoint, context, "/kv/range", timeout, request).get("kvs") or [{}]
        return base64.b64decode(values[0].get("value", ""))

    problems = stream.space_problems(dest, source.database_bytes)
    ids = database.cluster_ids(stored(CLIENT_CA))  # none if ConfigMaps are encrypted
    if ids and own.cluster_id not in ids:
        found, action = ", ".join(ids), f"Compare {pki.CLUSTER_CA.public} with the other control planes."
        problems.append(Problem(host, "cluster ID in etcd", found, own.cluster_id, action, "ForeignCluster"))
    if not etcd.has_kubeadm_objects(source.endpoint, context, own.server.prefix, timeout):
        # Snapshots of an empty etcd would replace the good ones, with each scheduled run.
        action = "Run recover.yml, and keep the earlier snapshots."
        problems.append(Problem(host, "etcd", "no objects of kubeadm", "the cluster's data", action, "EtcdDataLost"))
    refuse(problems)
    result: dict[str, Any] = {
        "path": dest,
        "endpoint": source.endpoint,
        "cluster_id": own.cluster_id,
        "missing": own.missing,
    }
    if check_mode:
        return result, own.warnings
    config = stored(KUBEADM_CONFIG)
    manifest = {
        "cluster_id": own.cluster_id,
        "cluster_name": setting(config, b"clusterName") or "kubernetes",
        "kubernetes_version": setting(config, b"kubernetesVersion"),
        "taken_at": datetime.datetime.now(datetime.timezone.utc).strftime(TIME),
        "etcd": {"version": source.version, "revision": source.revision},
    }
    uid = contents.uid(stored(contents.KUBE_SYSTEM))
    everything = {"key": "AA==", "range_end": "AA==", "count_only": True, "serializable": True}
    keys = int(etcd.call(source.endpoint, context, "/kv/range", timeout, everything).get("count", 0))
    with replacing(dest, FOLDER_MODE) as file:
        writer = age.Writer(file, options["public_key"], pem_keys.encrypt_header if is_pem else age.encrypt_header)
        etcd_bytes, pieces = stream.receive(source, context, timeout)
        archive.write(writer, manifest, own.files, etcd_bytes, pieces)
        writer.finish()
        size = file.tell()
        if os.environ.get("SUDO_UID", "").isdigit():
            os.fchown(file.fileno(), int(os.environ["SUDO_UID"]), -1)
    name = archive.name(str(manifest["cluster_name"]), own.cluster_id, str(manifest["taken_at"]))
    header = {
        **manifest,
        "etcd": {"version": source.version, "revision": source.revision, "bytes": etcd_bytes, "keys": keys},
        "files": sorted(own.files),
        "bytes": size,
        "prefix": own.server.prefix,
        "kube_system_uid": uid,
        "sealed_for": recipient,
    }
    return {**result, "name": name, "manifest": manifest, "header": header, "size_bytes": size}, own.warnings


def setting(config: bytes, name: bytes) -> str:
    """A setting of the ClusterConfiguration, as etcd stores it. Empty if it is not there, or encrypted."""
    found = re.search(name + rb""": ['"]?([^\s'"\\]+)""", config)
    return found[1].decode(errors="replace") if found else ""


def main() -> None:
    module = AnsibleModule(
        argument_spec={
            "dest": {"type": "path", "required": True},
            "public_key": {"type": "str", "required": True, "no_log": False},
            "timeout_seconds": {"type": "int", "default": 30},
        },
        supports_check_mode=True,
    )
    require_cryptography(module, age.IMPORT_ERROR)
    dest = module.params["dest"]
    before = "a file" if os.path.lexists(dest) else ""
    with reported(module):
        result, warnings = take(module.params, check_mode=module.check_mode)
    if pem_keys.is_public(module.params["public_key"]):
        module.warn(old_names.warning("public key in PEM", "a key from age-keygen"))
    for warning in warnings:
        module.warn(str(warning))
    for path in result["missing"]:
        module.warn(f"{path}: found none, expected it in the snapshot [MissingFiles]. Keep a copy of it elsewhere.")
    module.exit_json(changed=True, diff=difference(dest, before, "an encrypted snapshot, 0600"), **result)


if __name__ == "__main__":
    main()

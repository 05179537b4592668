#!/usr/bin/python
# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: etcd_former_data
short_description: Encrypt the former data that repairs have kept of an etcd member
version_added: 2.0.0
description:
  - Internal. It can change in any release.
  - The last step of C(recover.yml), if the inventory has a public key for snapshots.
  - Replaces each folder such as C(/var/lib/etcd-before-20260102T030405Z) by a file with the suffix C(.tar.age).
    C(age --decrypt) and C(tar) open it. The folder is deleted when the file is complete.
requirements:
  - cryptography for the Python of this host (package C(python3-cryptography)), if there is such a folder
author:
  - The kubeadm.ha developers (@kubeadm-ha)
extends_documentation_fragment:
  - kubeadm.ha._attributes
  - kubeadm.ha._attributes.actor
options:
  public_key:
    description: The public keys from C(age-keygen), with a line each.
    type: str
    required: true
  data_dir:
    description: The folder of etcd's data. The module also uses the one in etcd's manifest.
    type: path
    default: /var/lib/etcd
seealso:
  - module: kubeadm.ha.etcd_wipe
"""

EXAMPLES = r"""
- name: Encrypt the former data
  kubeadm.ha.internal.etcd_former_data:
    public_key: age1wp53e5kn2efmfdz4eyffshcna9f2vgq7avcgwxzlg0qfjny2pulqq7k3xa
"""

RETURN = r"""
paths:
  description: The new encrypted files.
  returned: success
  type: list
  elements: str
  sample: [/var/lib/etcd-before-20260102T030405Z.tar.age]
"""

import os
import tarfile
from pathlib import Path
from typing import IO, cast

from ansible.module_utils.basic import AnsibleModule

from ansible_collections.kubeadm.ha.plugins.module_utils._common import age, constants
from ansible_collections.kubeadm.ha.plugins.module_utils._common.changes import difference
from ansible_collections.kubeadm.ha.plugins.module_utils._common.files import replacing
from ansible_collections.kubeadm.ha.plugins.module_utils._common.outcome import reported, require_cryptography
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import refuse
from ansible_collections.kubeadm.ha.plugins.module_utils._snapshot import archive, copies, stream
from ansible_collections.kubeadm.ha.plugins.module_utils._system import mounts


def encrypt(folder: str, public_key: str) -> None:
    path = folder + archive.SUFFIX
    # After an interruption, the file is complete, and the folder may not be.
    if not os.path.exists(path):
        refuse(stream.space_problems(path, sum(file.lstat().st_size for file in Path(folder).rglob("*"))))
        with replacing(path) as file:
            writer = age.Writer(file, public_key)
            with tarfile.open(fileobj=cast(IO[bytes], writer), mode="w|") as tar:
                tar.add(folder, os.path.basename(folder))
            writer.finish()
    mounts.remove(folder)


def main() -> None:
    module = AnsibleModule(
        argument_spec={
            "public_key": {"type": "str", "required": True, "no_log": False},
            "data_dir": {"type": "path", "default": constants.ETCD_DATA_DIR},
        },
        supports_check_mode=True,
    )
    with reported(module):
        data_dirs = {module.params["data_dir"], *copies.member_folders(module.params["data_dir"])}
        folders = sorted({path for one in data_dirs for path in copies.former_data(one) if os.path.isdir(path)})
        for folder in () if module.check_mode else folders:
            require_cryptography(module, age.IMPORT_ERROR)
            encrypt(folder, module.params["public_key"])
    module.exit_json(
        changed=bool(folders),
        paths=[folder + archive.SUFFIX for folder in folders],
        diff=[difference(folder, "a folder", "an encrypted archive, 0600") for folder in folders],
    )


if __name__ == "__main__":
    main()

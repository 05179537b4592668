# SPDX-License-Identifier: GPL-3.0-or-later
"""The patches that the module keeps for upgrades."""

import json

from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm import patches


def test_patch_of_the_node_and_a_removal_make_one_list_of_changes(tmp_path, monkeypatch):
    monkeypatch.setattr(patches, "FOLDER", str(tmp_path))
    (tmp_path / "kubeletconfiguration.yaml").write_text("maxPods: 7")
    for change in patches.node_changes({"maxPods": 9}) + patches.removal(["kubeletconfiguration.yaml"]):
        change.apply()
    assert {path.name: json.loads(path.read_text()) for path in tmp_path.iterdir()} == {patches.OF_NODE: {"maxPods": 9}}

# SPDX-License-Identifier: GPL-3.0-or-later
"""The lookup returns the objects of a pod network with a record of them, or all errors."""

from __future__ import annotations

import json
import os
import subprocess
from pathlib import Path
from typing import Any

ROOT = Path(__file__).resolve().parents[4]
FLANNEL = """
apiVersion: v1
kind: ConfigMap
metadata: {name: kube-flannel-cfg, namespace: kube-flannel}
data: {net-conf.json: '{"Network": "10.244.0.0/16"}'}
"""


def look_up(folder: Path, **options: Any) -> Any:
    """The lookup's result in a template: the objects, or Ansible's error message."""
    options = {"pod_subnet": "10.200.0.0/16", "kubernetes_version": "1.20.2", **options}
    (folder / "hosts").write_text("here ansible_connection=local\n")
    (folder / "options.json").write_text(json.dumps({"options": options}))
    done = subprocess.run(
        [
            *("ansible", "here", "-i", folder / "hosts", "-e", f"@{folder / 'options.json'}"),
            *("-m", "ansible.builtin.debug", "-a", "msg={{ query('kubeadm.ha.network_objects', **options) }}"),
        ],
        cwd=ROOT,
        env={
            **os.environ,
            "ANSIBLE_CONFIG": str(ROOT / "ansible.cfg"),
            "ANSIBLE_FORCE_COLOR": "0",
            "ANSIBLE_CALLBACK_RESULT_FORMAT": "json",
        },
        capture_output=True,
        text=True,
        check=False,
    )
    found = done.stdout.partition("=> ")[2]
    return json.loads(found)["msg"] if done.returncode == 0 else done.stdout + done.stderr


def test_objects_have_the_pod_subnet_and_a_record(tmp_path: Path) -> None:
    (tmp_path / "flannel.yml").write_text(FLANNEL)
    record, config = look_up(tmp_path, network="flannel", manifests=["flannel.yml"])
    assert '"10.200.0.0/16"' in config["data"]["net-conf.json"]
    assert record["data"] == {"network": "flannel", "objects": "ConfigMap kube-flannel/kube-flannel-cfg\n"}


def test_all_errors_are_reported_at_once(tmp_path: Path) -> None:
    message = look_up(tmp_path, network="manifest", manifests=["one.yml", "two.yml"])
    assert f"cluster: one.yml: found [Errno 2] No such file or directory: '{tmp_path}/one.yml'" in message
    assert "cluster: two.yml: found" in message


def test_calico_beside_another_network_does_not_mark_its_node_when_it_ends(tmp_path):
    container = {
        "name": "calico-node",
        "image": "calico/node:v3.31.7",
        "env": [],
        "lifecycle": {"preStop": {"exec": {}}},
    }
    metadata = {"name": "calico-node", "namespace": "kube-system"}
    spec = {"template": {"spec": {"containers": [container]}}}
    agents = {"apiVersion": "apps/v1", "kind": "DaemonSet", "metadata": metadata, "spec": spec}
    (tmp_path / "calico.yml").write_text(json.dumps(agents))
    options = {"network": "calico", "manifests": ["calico.yml"]}
    assert "preStop" in json.dumps(look_up(tmp_path, **options))
    reservation, beside = look_up(tmp_path, **options, instead_of_record=[{"kind": "IPReservation"}])
    assert reservation == {"kind": "IPReservation"}
    assert "preStop" not in json.dumps(beside)

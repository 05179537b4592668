# SPDX-License-Identifier: GPL-3.0-or-later
"""The rehearsal gets the new kubeadm from the same place as the role kubernetes_packages."""

from __future__ import annotations

from pathlib import Path
from types import SimpleNamespace

import pytest
import yaml
from ansible import errors
from ansible.parsing.dataloader import DataLoader
from ansible.template import Templar

from ansible_collections.kubeadm.ha.plugins.action.internal import upgrade_rehearsal
from ansible_collections.kubeadm.ha.tests.unit.plugins.helpers.ansible_core import trust_as_template

ROLE = Path(__file__).resolve().parents[4] / "roles/kubernetes_packages"
PLANNED = {"step": "kubelet", "version": "1.34.3"}
REPOSITORY = "https://pkgs.k8s.io/core:/stable:/v1.34/rpm/"
KUBEADM = {
    "url": "https://dl.k8s.io/release/v1.34.3/bin/linux/{architecture}/kubeadm",
    "dest": "/usr/local/bin/kubeadm",
    "version": "v1.34.3",
    "version_command": ["version", "-o", "short"],
}


def trusted(value):
    if isinstance(value, dict):
        return {name: trusted(entry) for name, entry in value.items()}
    if isinstance(value, list):
        return [*map(trusted, value)]
    return trust_as_template(value) if isinstance(value, str) else value


@pytest.mark.parametrize(
    ("method", "source"),
    [
        ("binaries", {"binary": KUBEADM}),
        ("packages", {"repository": REPOSITORY, "key": f"{REPOSITORY}repodata/repomd.xml.key"}),
        ("existing", {}),
    ],
)
def test_source_is_that_of_the_rehearsed_version_and_not_of_the_target(method, source):
    action = upgrade_rehearsal.ActionModule.__new__(upgrade_rehearsal.ActionModule)
    action._task = SimpleNamespace(args={"planned": PLANNED, "package_manager": "dnf"})
    action._templar = Templar(DataLoader())
    action.variables = {"cluster_kubernetes_version": "1.35.1", "cluster_install_method": method}
    if not hasattr(errors, "AnsibleValueOmittedError"):  # ansible-core 2.18
        action.variables["omit"] = "__omit_place_holder__"
    for folder in ("defaults", "vars"):
        action.variables |= trusted(yaml.safe_load((ROLE / folder / "main.yml").read_text()))
    assert action._options_of_role() == {
        **PLANNED,
        "target": "1.35.1",
        "ignored": [],
        "source": {"method": method, "package_manager": "dnf", **source},
    }

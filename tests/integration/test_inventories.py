# SPDX-License-Identifier: GPL-3.0-or-later
"""The plan accepts the example inventories, and each result matches the description in docs/site.md."""

from __future__ import annotations

import re
from pathlib import Path

import pytest
import yaml
from support import ROOT

from ansible_collections.kubeadm.ha.plugins.plugin_utils._frame.action import input_problems
from inventories import load

INVENTORIES = ROOT / "inventories"
EXAMPLES = [
    *(INVENTORIES / name / "hosts.yml" for name in ("external_etcd", "single", "stacked", "vagrant")),
    *sorted((INVENTORIES / "sites").iterdir()),
]


@pytest.mark.parametrize("path", EXAMPLES, ids=lambda path: str(path.relative_to(ROOT / "inventories")))
def test_plan_accepts_the_example(path: Path) -> None:
    secrets = dict.fromkeys(("registry_password", "backup_access_key", "backup_secret_key", "cloud_token"), "s3cret")
    key = "age1wp53e5kn2efmfdz4eyffshcna9f2vgq7avcgwxzlg0qfjny2pulqq7k3xa"
    assert input_problems(load(path, **secrets, backup_public_key=key)) == []


@pytest.mark.parametrize(
    "path",
    [path for path in EXAMPLES if path.parent.name not in ("single", "vagrant")],
    ids=lambda path: str(path.relative_to(INVENTORIES)),
)
def test_example_for_production_survives_the_loss_of_any_host(path: Path) -> None:
    inventory = yaml.safe_load(path.read_text())["all"]
    variables = inventory["vars"]
    sizes = {name: len(group["hosts"]) for name, group in inventory["children"].items()}
    assert sizes["control_plane"] >= 3
    assert sizes.get("etcd", sizes["control_plane"]) >= 3
    assert variables.get("cluster_control_plane_schedulable") or sizes["workers"] >= 2
    if variables.get("cluster_load_balancer") == "local":
        assert "cluster_external_endpoint" in variables
    else:
        in_pods = variables.get("cluster_virtual_ip_provider") == "kube-vip"
        assert sizes["control_plane" if in_pods else "load_balancers"] >= 2
        assert "cluster_virtual_ip" in variables


def test_plan_accepts_the_whole_inventories_of_the_manual(tmp_path: Path) -> None:
    pages = "".join(path.read_text() for path in (ROOT / "README.md", *(ROOT / "docs").rglob("*.md")))
    examples = re.findall(r"(?ms)^```yaml\n(all:\n  vars:.*?)^```", pages)
    assert examples
    for text in examples:
        (tmp_path / "hosts.yml").write_text(text)
        assert input_problems(load(tmp_path / "hosts.yml")) == [], text


def test_missing_password_is_reported() -> None:
    (problem,) = input_problems(load(INVENTORIES / "sites" / "private_registry.yml"))
    assert (problem.subject, problem.code) == ("cluster_registry_credentials", "UndefinedName")


def test_unknown_filter_in_a_template_is_reported(tmp_path: Path) -> None:
    inventory = tmp_path / "hosts.yml"
    inventory.write_text(
        (INVENTORIES / "single" / "hosts.yml").read_text().replace("192.0.2.11:6443", "'{{ 1 | nope }}'")
    )
    (problem,) = input_problems(load(inventory))
    assert (problem.subject, problem.code) == ("cluster_control_plane_endpoint", "InvalidVariable")


def test_every_site_is_described() -> None:
    named = re.findall(r"\(\.\./inventories/sites/(\w+\.yml)\)", (ROOT / "docs" / "site.md").read_text())
    assert sorted(named) == sorted(path.name for path in (ROOT / "inventories" / "sites").iterdir())


def test_older_connection_variables_lead_to_the_same_machine(tmp_path: Path) -> None:
    inventory = tmp_path / "hosts.ini"
    inventory.write_text(
        "[all:vars]\ncluster_kubernetes_version=1.36.2\ncluster_control_plane_endpoint=192.0.2.10:6443\n"
        "[control_plane]\ncp1 ansible_ssh_host=192.0.2.11\n"
        "[workers]\nw1 ansible_host=192.0.2.11 ansible_port=22\n"
        "w2 ansible_host=192.0.2.21 ansible_ssh_port=2201\nw3 ansible_host=192.0.2.21 ansible_port=2202\n"
    )
    found = {(problem.host, problem.code) for problem in input_problems(load(inventory))}
    assert found == {("cp1", "DuplicateHost"), ("w1", "DuplicateHost")}

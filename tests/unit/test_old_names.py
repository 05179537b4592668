# SPDX-License-Identifier: GPL-3.0-or-later
"""Names of earlier releases work, and print a warning."""

from __future__ import annotations

import json
import os
import re
import subprocess
import sys
from pathlib import Path
from types import SimpleNamespace

import pytest
import surface

from ansible_collections.kubeadm.ha.plugins.lookup import renamed
from ansible_collections.kubeadm.ha.plugins.module_utils._common import old_names, versions
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import Refusal
from ansible_collections.kubeadm.ha.plugins.modules import kubeadm_config
from ansible_collections.kubeadm.ha.plugins.plugin_utils._input import old_plans

ROOT = Path(__file__).resolve().parents[2]
FIXTURES = ROOT / "tests/unit/fixtures"
TOKEN, PASSPHRASE = "abcdef.0123456789abcdef", "throwaway"


def run(playbook: Path, folder: Path, variables: dict[str, str]) -> str:
    """Run a playbook in check mode on this machine, with the collection's ansible.cfg. Returns its output."""
    # In place of the package manager.
    (folder / "no_packages.py").write_text('#!/usr/bin/python\n# WANT_JSON\nprint("{}")\n')
    of_hosts = {"ansible_connection": "local", "ansible_python_interpreter": sys.executable}
    inventory = {"all": {"vars": of_hosts}, "control_plane": {"hosts": {"cp1": {}}}}
    (folder / "hosts.json").write_text(json.dumps(inventory))
    given = {"snapshot_open_package_manager": "ansible.legacy.no_packages", **variables}
    (folder / "given.json").write_text(json.dumps(given))
    command = [Path(sys.executable).with_name("ansible-playbook"), playbook, "--check", "--diff", "-vvv"]
    settings = {"ANSIBLE_LIBRARY": str(folder), "ANSIBLE_CALLBACKS_ENABLED": "kubeadm.ha.phases"}
    done = subprocess.run(
        [*command, "-i", folder / "hosts.json", "-e", f"@{folder}/given.json"],
        cwd=ROOT,
        env={**os.environ, **settings, "ANSIBLE_CONFIG": str(ROOT / "ansible.cfg")},
        stdin=subprocess.DEVNULL,
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        text=True,
        check=False,
    )
    assert done.returncode == 0, done.stdout
    return " ".join(done.stdout.split())


def warned(output: str) -> set[str]:
    return set(re.findall(r"\[WARNING]: cluster: ([\w :]+): found [^[]+\[OldName]", output))


def test_old_names_work_and_warn(tmp_path: Path) -> None:
    (tmp_path / "kubeadm").write_text("#!/bin/sh\necho v1.20.2\n")
    (tmp_path / "kubeadm").chmod(0o755)
    variables = {"folder": str(tmp_path), "token": TOKEN, "passphrase": PASSPHRASE}
    output = run(FIXTURES / "old_names.yml", tmp_path, variables)
    modules = ("kubeadm_config", "cluster_snapshot_info", "cluster_snapshot_open", "snapshot_key", *old_plans.MODULES)
    assert warned(output) >= {
        *(f"module {name}" for name in modules),
        *(f"role {name}" for name in renamed.ROLES),
        "callback phases",
        "cluster_plan: variables",
        "cluster_plan: labels",
        "variable snapshot_open_file",
    }
    assert TOKEN not in output
    assert PASSPHRASE not in output


@pytest.mark.parametrize("prefix", ["snapshot_open", "open_snapshot"])
def test_playbook_opens_a_snapshot_with_both_names_of_its_variables(tmp_path: Path, prefix: str) -> None:
    sample, dest = "tests/unit/fixtures/snapshots/format1-x25519", f"{tmp_path}/etcd.db"
    given = {"host": "cp1", "file": f"{sample}.bin", "private_key": f"{sample}.key", "dest": dest}
    output = run(ROOT / "playbooks/open_snapshot.yml", tmp_path, {f"{prefix}_{name}": given[name] for name in given})
    assert f"+{dest}" in output
    assert ("variable snapshot_open_host" in warned(output)) == (prefix == "snapshot_open")


def test_playbook_refuses_a_host_that_the_inventory_lacks(tmp_path):
    given = {"snapshot_open_host": "cp11", "snapshot_open_file": "a", "snapshot_open_private_key": "b"}
    with pytest.raises(AssertionError, match=r"found cp11, expected a host"):
        run(ROOT / "playbooks/open_snapshot.yml", tmp_path, given)


@pytest.mark.parametrize(
    ("given", "expected"),
    [
        ({}, 300),
        ({"etcd_patience_seconds": 9, "etcd_timeout_seconds": 300}, 9),
        ({"etcd_patience_seconds": 9, "etcd_timeout_seconds": 7}, 7),
    ],
)
def test_old_variable_replaces_only_the_default(given: dict[str, int], expected: int) -> None:
    lookup = renamed.LookupModule(templar=SimpleNamespace(template=lambda value: value))
    assert lookup.run(["etcd_timeout_seconds"], given) == [expected]


def test_lookup_has_the_defaults_of_the_roles() -> None:
    defaults = {"open_snapshot_host": "", "snapshot_open_host": ""}
    for role in ("etcd", "open_snapshot", "snapshot_open"):
        defaults |= surface.load((ROOT / f"roles/{role}/defaults/main.yml").read_text())
    for name, (old, default) in renamed.VARIABLES.items():
        assert defaults[name] == defaults[old] == default, name


def test_old_options_become_variables_of_hosts() -> None:
    options = {
        "variables": {"cluster_name": "a"},
        "labels": {"w1": {"a": "b"}},
        "taints": {"w2": ["c:NoSchedule"]},
        "schedulable": {"w1": False},
        "external_etcd": True,
        "skip_phases": ["preflight"],
    }
    assert old_plans.variables(options, "w1") == {
        "cluster_name": "a",
        "cluster_node_labels": {"a": "b"},
        "cluster_control_plane_schedulable": False,
        "cluster_etcd_topology": "external",
        "cluster_kubeadm_skip_phases": ["preflight"],
    }
    defaults = {name: option.get("default") for name, option in old_plans.OPTIONS["cluster_plan"].items()}
    assert old_plans.variables(defaults, "w1") == {}


def test_old_keys_are_added_also_inside_values() -> None:
    result = {"kubeadm_files": ["a"], "programs": {"kubeadm": {"output": "v1"}}, "virtual_ip": None}
    assert old_names.with_old_keys("node_info", result) == {
        **result,
        "traces": ["a"],
        "programs": {"kubeadm": {"output": "v1", "said": "v1"}},
    }


def test_only_the_old_name_of_a_plan_returns_old_groups_and_kinds() -> None:
    case = {"kind": "unhealthy", "subject": "unhealthy", "repaired": True}
    result = {"cases": [case], "groups": {"cp1": ["cluster_kept", "recover_members"]}}
    assert old_plans.result("recover_plan", "recover_plan", result) == {**result, "cases": [{**case, "mended": True}]}
    assert old_plans.result("recover_plan", "recovery_plan", result) == {
        "cases": [{**case, "kind": "ailing", "mended": True}],
        "groups": {"cp1": ["cluster_kept", "recovery_etcd"]},
    }


def test_tables_lead_to_names_that_the_code_has() -> None:
    code = surface.read(path for path in (ROOT / "plugins").rglob("*.py") if not path.name.startswith("old_"))
    assert [name for name in old_plans.VALUES if f'"{name}"' not in code] == []
    for module, keys in old_names.RETURNS.items():
        documented = surface.texts(ROOT / f"plugins/modules/{module}.py")["RETURN"]
        assert [name for name in keys.values() if not re.search(rf"^{name}:|C\({name}\)", documented, re.M)] == []


def test_page_lists_every_old_name() -> None:
    names = {*renamed.ROLES, *old_plans.MODULES, *old_plans.OPTIONS["cluster_plan"]}
    names |= {old for old, _default in renamed.VARIABLES.values()}
    names |= {old.rpartition(".")[2] for keys in old_names.RETURNS.values() for old in keys}
    assert names - set(re.findall(r"`(\w+)`", (ROOT / "docs/compatibility.md").read_text())) == set()


@pytest.mark.parametrize("kind", ["join", "reset", "upgrade"])
def test_kubeadm_config_writes_each_kind(kind: str) -> None:
    (document,) = kubeadm_config.render({"kind": kind, "node": {"dryRun": True}}, versions.parse("1.34.3"))
    assert document == {"apiVersion": "kubeadm.k8s.io/v1beta4", "kind": f"{kind.title()}Configuration", "dryRun": True}


def test_kubeadm_config_refuses_a_kind_that_kubeadm_does_not_read() -> None:
    with pytest.raises(Refusal, match=r"1\.31 \[InvalidVariable]"):
        kubeadm_config.render({"kind": "reset", "node": {}}, versions.parse("1.30.0"))

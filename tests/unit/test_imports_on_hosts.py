# SPDX-License-Identifier: GPL-3.0-or-later
"""What a module imports when it starts. A host has no bytecode of these files, and compiles them in every task."""

from __future__ import annotations

import ast
import os
import subprocess
import sys
from pathlib import Path

import pytest

ROOT = Path(__file__).resolve().parents[2]
COLLECTION = "ansible_collections.kubeadm.ha.plugins."
OF_SERVERS = (
    *("_control_plane.", "_coredns.", "_helm.", "_manifests.", "_workloads.", "_facts.cluster_facts"),
    *("_etcd.cluster", "_etcd.examination", "_etcd.external", "_inspection.cluster", "_inspection.rewrites"),
)
OF_CHANGES = ("cryptography", "_kubeadm.config", "_runtime.runtime_files", "_firewall.firewalld", "_offline.")


def loaded_by(*names: str) -> set[str]:
    """Return what a new Python has loaded after these imports. Names in module_utils begin with their package."""
    program = f"import sys, {', '.join(COLLECTION + name for name in names)}; print(*sys.modules)"
    environment = {**os.environ, "PYTHONPATH": str(ROOT / ".collections")}
    printed = subprocess.check_output([sys.executable, "-c", program], env=environment, text=True)
    return {name.removeprefix(f"{COLLECTION}module_utils.") for name in printed.split()}


@pytest.mark.parametrize(
    ("names", "unwanted"),
    [
        (("modules.node_info", "module_utils._inspection.health"), OF_SERVERS + OF_CHANGES),
        (("modules.reboot_info",), ("_facts.", *OF_SERVERS, *OF_CHANGES)),
        (("modules.cluster_health",), ("_facts.cluster_facts", "_inspection.cluster", "_etcd.external", *OF_CHANGES)),
    ],
)
def test_module_starts_without_code_that_only_some_hosts_need(names, unwanted):
    assert sorted(name for name in loaded_by(*names) if name.startswith(unwanted)) == []


@pytest.mark.parametrize("job", ["_backup.job", "_renewal.job"])
def test_program_of_a_timer_imports_nothing_of_the_collection_later(job):
    """``zip_application.build`` packs only the files that are already imported."""
    paths = (ROOT / f"plugins/module_utils/{name.replace('.', '/')}.py" for name in loaded_by(f"module_utils.{job}"))
    late = [
        f"{path.name}: {function.name}"
        for path in filter(Path.exists, paths)
        for function in ast.walk(ast.parse(path.read_text()))
        if isinstance(function, ast.FunctionDef)
        and any(isinstance(node, ast.ImportFrom) and node.level for node in ast.walk(function))
    ]
    assert late == []

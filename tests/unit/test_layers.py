# SPDX-License-Identifier: GPL-3.0-or-later
"""Where code may be, and what it may import: Ansible sends a module to hosts with everything that it imports."""

from __future__ import annotations

import ast
import graphlib
from collections.abc import Iterable
from pathlib import Path

import pytest

PLUGINS = Path(__file__).resolve().parents[2] / "plugins"
COLLECTION = "ansible_collections.kubeadm.ha.plugins."
# A package may import those to its right.
OF_CONTROLLER = ("_operations", "_frame", "_health", "_subjects", "_state", "_input")
LAYERS = (
    *OF_CONTROLLER,
    "_backup",
    "_rehearsal",
    "_takeover",
    "_rebuild",
    "_snapshot",
    "_self_hosting",
    "_renewal",
    "_coredns",
    "_boot",
    "_workloads",
    "_inspection",
    "_security",
    "_manifests",
    "_helm",
    "_offline",
    "_control_plane",
    "_facts",
    "_load_balancer",
    "_node",
    "_packages",
    "_runtime",
    "_networks",
    "_firewall",
    "_system",
    "_etcd",
    "_kubernetes",
    "_kubeadm",
    "_pki",
    "_common",
)


def imported(path: Path) -> set[str]:
    """The files of the collection that a file imports, as dotted names below plugins/."""
    folder = path.relative_to(PLUGINS).parent.parts
    found = set()
    for node in ast.walk(ast.parse(path.read_text())):
        if not isinstance(node, ast.ImportFrom):
            continue
        base = node.module or ""
        if node.level:
            base = ".".join([*folder[: len(folder) - node.level + 1], *filter(None, [base])])
        elif base.startswith(COLLECTION):
            base = base[len(COLLECTION) :]
        else:
            continue
        names = [f"{base}.{alias.name}" for alias in node.names]
        found |= {name if (PLUGINS / (name.replace(".", "/") + ".py")).exists() else base for name in names}
    return found


IMPORTS = {
    ".".join(path.relative_to(PLUGINS).with_suffix("").parts): imported(path) for path in sorted(PLUGINS.rglob("*.py"))
}


def needed(names: Iterable[str]) -> set[str]:
    """All files that these files import, directly or through others."""
    found, waiting = set(), [other for name in names for other in IMPORTS[name]]
    while waiting:
        other = waiting.pop()
        if other not in found:
            found.add(other)
            waiting += IMPORTS.get(other, ())
    return found


def package(name):
    return name.split(".")[1]


def test_all_code_of_the_controller_is_in_a_layer():
    assert {package(name) for name in IMPORTS if name.startswith("plugin_utils.")} == {*OF_CONTROLLER}


def test_packages_within_a_layer_do_not_import_each_other_in_a_circle():
    parts = graphlib.TopologicalSorter()
    for name, others in IMPORTS.items():
        own, *used = (tuple(one.split(".")[:3]) for one in (name, *others))
        parts.add(own, *{*used} - {own})
    assert ("plugin_utils", "_operations", "recover") in [*parts.static_order()]


def test_each_package_imports_only_those_below_it() -> None:
    wrong = [
        f"{name} imports {other}"
        for name, others in IMPORTS.items()
        for other in others
        if package(name) in LAYERS and LAYERS.index(package(other)) < LAYERS.index(package(name))
    ]
    assert wrong == []


def test_code_for_hosts_imports_nothing_of_the_controller() -> None:
    on_hosts = {name: others for name, others in IMPORTS.items() if name.startswith(("module_utils.", "modules."))}
    assert [
        name for name, others in on_hosts.items() if any(other.startswith("plugin_utils.") for other in others)
    ] == []


def test_code_that_only_the_controller_needs_is_in_plugin_utils() -> None:
    on_hosts = needed(name for name in IMPORTS if name.startswith("modules."))
    assert {name for name in IMPORTS if name.startswith("module_utils.")} - on_hosts == set()


@pytest.mark.parametrize("name", IMPORTS)
def test_imports_have_no_circle(name: str) -> None:
    assert name not in needed([name])

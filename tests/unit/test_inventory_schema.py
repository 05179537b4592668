# SPDX-License-Identifier: GPL-3.0-or-later
"""The schemas for editors mark common mistakes, and nothing that the plan accepts."""

from __future__ import annotations

import json
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest
import yaml
from examples import blocks
from jsonschema import Draft7Validator
from referencing import Registry, Resource

from ansible_collections.kubeadm.ha.plugins.plugin_utils._frame.action import input_problems
from ansible_collections.kubeadm.ha.plugins.plugin_utils._input import variables
from ansible_collections.kubeadm.ha.tests.unit.plugins.helpers.inventories import inventory

ROOT = Path(__file__).resolve().parents[2]
SCHEMAS = {name: json.loads((ROOT / f"meta/{name}.schema.json").read_text()) for name in ("variables", "inventory")}
REGISTRY = Registry().with_resource("variables.schema.json", Resource.from_contents(SCHEMAS["variables"]))
FOLDERS = ("inventories", "extensions", "molecule", "tests/variants")
FILES = [path for folder in FOLDERS for path in sorted((ROOT / folder).rglob("*.yml"))]
INVENTORIES = [path for path in FILES if path.name == "hosts.yml" or path.parent.name == "sites"]
FILES_OF_VARIABLES = [path for path in FILES if {"group_vars", "host_vars"} & {*path.parts}]
DOCUMENTED = {name: value for text in blocks("docs/variables.md") for name, value in yaml.safe_load(text).items()}
ODD_VALUES = (None, "", "text", "yes", "No", "y", "None", "7", True, False, 0, 1, 7, 1.5, [], ["text"], {}, {"a": "b"})


class EditorLoader(yaml.SafeLoader):
    """Reads a value with one of Ansible's tags as text, as an editor does."""


EditorLoader.add_constructor("!vault", EditorLoader.construct_scalar)
EditorLoader.add_constructor("!unsafe", EditorLoader.construct_scalar)


def marks(schema: str, document: Any) -> list[str]:
    validator = Draft7Validator(SCHEMAS[schema], registry=REGISTRY)
    return [f"{error.json_path}: {error.message}" for error in validator.iter_errors(document)]


def read(text: str) -> Any:
    return yaml.load(text, EditorLoader)


def in_the_clone(path: Path) -> str:
    return str(path.relative_to(ROOT))


@pytest.mark.parametrize("name", SCHEMAS)
def test_schema_is_valid(name: str) -> None:
    Draft7Validator.check_schema(SCHEMAS[name])


def test_each_variable_has_its_description_default_and_choices() -> None:
    known = SCHEMAS["variables"]["properties"]
    assert [name for name in variables.VARIABLES if not known[name]["description"]] == []
    assert known["cluster_firewall"]["default"] == "keep"
    assert {"enum": ["keep", "open"]} in known["cluster_firewall"]["anyOf"]


@pytest.mark.parametrize("path", INVENTORIES, ids=in_the_clone)
def test_example_inventory_passes(path: Path) -> None:
    assert marks("inventory", read(path.read_text())) == []


@pytest.mark.parametrize("path", FILES_OF_VARIABLES, ids=in_the_clone)
def test_example_variables_pass(path: Path) -> None:
    assert marks("variables", read(path.read_text())) == []


def test_examples_of_the_manual_pass() -> None:
    pages = [*ROOT.glob("docs/**/*.md"), *ROOT.glob("roles/*/README.md")]
    examples = [example for page in pages for text in blocks(page) for example in yaml.load_all(text, EditorLoader)]
    mappings = [example for example in examples if isinstance(example, dict)]
    assert len(mappings) > 50
    assert [mark for one in mappings for mark in marks("inventory" if "all" in one else "variables", one)] == []


@pytest.mark.parametrize(
    "text",
    [
        "",
        "my_own: {hosts: [1], cluster_nme: x}",
        "clusters: [a]",
        "cluster_id: 7",
        "cluster_network: '{{ network }}'",
        "cluster_users: '{% if a %}{{ b }}{% endif %}'",
        "cluster_configuration: {apiServer: '{{ api_server }}'}",
        "cluster_charts: ['{{ chart }}']",
        "cluster_etcd_client_port: !vault |\n  $ANSIBLE_VAULT;1.1;AES256\n  6162",
        "cluster_firewall: {__ansible_vault: '$ANSIBLE_VAULT;1.1;AES256'}",
        "cluster_virtual_ip_password: !unsafe a{{b",
        "cluster_kubelet_configuration: {failSwapOn: 'no'}",  # an editor reads it as text even without the quotes
    ],
)
def test_templates_secrets_and_own_variables_pass(text: str) -> None:
    assert marks("variables", read(text)) == []


@pytest.mark.parametrize(
    "text",
    [
        "cluster_netwrok: calico",
        "Cluster-network: calico",
        "cluster_dead: [w1]",
        "cluster_network: calcio",
        "cluster_kubernetes_version: 1.30",
        "cluster_dns_cache: maybe",
        "cluster_etcd_client_port: many",
        "cluster_node_labels: [a]",
        "cluster_backup: s3",
        "cluster_backup: {s3: {buckit: a}}",
        "cluster_charts: [{name: a, repo: b}]",
        "cluster_configuration: {apiServer: {certSans: [a]}}",
        "cluster_coredns: {forwarder: [192.0.2.1]}",
        "cluster_kubelet_configuration: {maxPods: many}",
        "cluster_node_taints: [{key: a, effect: Never}]",
        "cluster_proxy: {http_proxy: 'http://proxy.example.com'}",
        "cluster_users: [{name: a, bindings: [{role: view}]}]",
        "reboot_update: maybe",
    ],
)
def test_mistake_is_marked_wherever_variables_can_stand(text: str) -> None:
    wrong = read(text)
    assert marks("variables", wrong)
    assert marks("inventory", {"all": {"vars": wrong}})
    assert marks("inventory", {"all": {"children": {"own": {"children": {"workers": {"hosts": {"w1": wrong}}}}}}})


@pytest.mark.parametrize("text", ["all: {var: {}}", "workers: {hosts: [w1]}", "all: {cluster_network: calico}"])
def test_wrong_structure_of_an_inventory_is_marked(text: str) -> None:
    assert marks("inventory", read(text))


def variations(value: Any) -> Iterator[Any]:
    """Yield the value with an odd one in each of its places."""
    yield from ODD_VALUES
    if isinstance(value, dict):
        yield {**value, "unknown": "text"}
        for key, inner in value.items():
            yield from ({**value, key: other} for other in variations(inner))
    elif isinstance(value, list) and value:
        yield from ([other, *value[1:]] for other in variations(value[0]))


@pytest.mark.parametrize("name", sorted(variables.VARIABLES))
def test_plan_refuses_each_value_that_the_schema_marks(name: str) -> None:
    groups, needed = {"control_plane": ["cp1"]}, {}
    if variables.VARIABLES[name].groups == ("etcd",):
        groups, needed = {**groups, "etcd": ["etcd1"]}, {"cluster_etcd_topology": "external"}
    assert input_problems(inventory(groups, **needed)) == []
    marked = [value for value in variations(DOCUMENTED[name]) if marks("variables", {name: value})]
    assert marked
    assert [value for value in marked if not input_problems(inventory(groups, **needed, **{name: value}))] == []

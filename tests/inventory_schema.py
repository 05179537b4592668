# SPDX-License-Identifier: GPL-3.0-or-later
"""Build the JSON Schemas with which editors complete and check an inventory. ``tests/generate.py`` writes them.

They check names, types and choices. They must accept all that the plan accepts, so other rules stay with the plan.
"""

from __future__ import annotations

import json
import re
from collections.abc import Iterable, Mapping
from typing import Any

from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm import fields, values
from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes import users
from ansible_collections.kubeadm.ha.plugins.module_utils._runtime import container_runtimes
from ansible_collections.kubeadm.ha.plugins.plugin_utils._input import (
    backup,
    coredns,
    installation,
    inventory,
    kubeadm_input,
    security,
    variables,
)
from ansible_collections.kubeadm.ha.plugins.plugin_utils._input.charts import chart_checks
from ansible_collections.kubeadm.ha.plugins.plugin_utils._input.declared import index, playbooks
from ansible_collections.kubeadm.ha.plugins.plugin_utils._input.declared.kinds import Option, Variable
from ansible_collections.kubeadm.ha.plugins.plugin_utils._input.manifests import entry as manifest_entry

Schema = dict[str, Any]

VARIABLES_FILE, INVENTORY_FILE = "variables.schema.json", "inventory.schema.json"
HEAD = {
    "$schema": "http://json-schema.org/draft-07/schema#",  # the newest draft that all editors know
    "$comment": "make generate writes this file.",
}
JSON_TYPES = {str: "string", list: "array", dict: "object"}


def defined(name: str) -> Schema:
    return {"$ref": f"#/definitions/{name}"}


def one_of(*forms: Schema) -> Schema:
    """Accept these forms, and what can stand in the place of any value."""
    return {"anyOf": [*forms, defined("unchecked")]}


def in_any_case(*words: str) -> str:
    """Return a pattern for one of the words. JSON Schema has no flag that ignores the case."""
    either_case = re.sub("[a-z]", lambda letter: f"[{letter[0]}{letter[0].upper()}]", "|".join(words))
    return f"({either_case})"


# INI inventories and surveys pass text. Editors also read yes and 1_000 as text, unlike Ansible.
COMMON = {
    "unchecked": {
        "$comment": "No value, a Jinja template, or a value of ansible-vault.",
        "type": ["null", "string", "object"],
        "pattern": r"^$|\{[{%#]|^\$ANSIBLE_VAULT;",
        "required": ["__ansible_vault"],
    },
    "false": {"type": "string", "pattern": f"^{in_any_case('false', 'no', 'off', '0')}$"},
    "boolean": {
        "anyOf": [
            {"type": "boolean"},
            {"type": "integer", "minimum": 0, "maximum": 1},
            {"type": "string", "pattern": f"^{in_any_case('true', 'yes', 'on', '1')}$"},
            defined("false"),
        ]
    },
    "integer": {
        "type": ["integer", "string"],
        "pattern": r"^\s*[-+]?[0-9][0-9_]*(\.0*)?\s*$",
        "patternErrorMessage": "Expected a whole number.",
    },
}


def mapping(keys: Mapping[str, Schema]) -> Schema:
    return {"type": "object", "properties": dict(keys), "additionalProperties": False}


def list_of(item: Schema) -> Schema:
    return {"type": "array", "items": one_of(item)}


def by_name(value: Schema) -> Schema:
    return {"type": "object", "additionalProperties": one_of(value)}


def with_any_value(keys: Iterable[str]) -> dict[str, Schema]:
    return {key: {} for key in keys}


def expecting(expected: str) -> Schema:
    return {"description": f"Expects {expected}."}


def kubeadm_type(name: str) -> Schema:
    """Translate a type of the table of kubeadm's fields."""
    if name in fields.TYPES:
        return defined(name)
    if name.startswith("list of "):
        return list_of(kubeadm_type(name.removeprefix("list of ")))
    if name.startswith("map of "):
        return by_name(kubeadm_type(name.removeprefix("map of ")))
    if name in values.CHOICES:
        return {"enum": list(values.CHOICES[name])}
    if name == "arguments":
        return {"type": ["object", "array"]}
    if name == "flag":
        return defined("boolean")
    if name in ("number", "count", "percent", "port", "port or 0"):
        return defined("integer")
    return {"type": ["string", "number"]}


def kubeadm_object(name: str) -> Schema:
    keys = {}
    for key, field in fields.fields(name).items():
        keys[key] = {"description": fields.TYPES[name][key].replace(" |", ","), **one_of(kubeadm_type(field.type))}
    if name in fields.KINDS:
        keys |= with_any_value(("apiVersion", "kind"))
    return mapping(keys)


def nested_forms() -> dict[str, Schema]:
    """Return the forms of those lists and mappings whose keys the plan checks."""
    s3 = mapping({key: expecting(field.expected) for key, field in backup._S3_FIELDS.items()})
    of_backup = {key: expecting(field.expected) for key, field in backup._FIELDS.items()}
    chart = {key: expecting(expected) for key, (_accepts, expected) in chart_checks.FIELDS.items()}
    manifest = {key: expecting(expected) for key, (_accepts, expected) in manifest_entry._FIELDS.items()}
    bindings = one_of(list_of(mapping(with_any_value(users._BINDING_KEYS))))
    mirror = {"anyOf": [mapping(with_any_value(container_runtimes._MIRROR_OPTIONS)), {"type": "string"}]}
    return {
        **{name: defined(kind) for name, kind in kubeadm_input.KINDS.items()},
        "cluster_backup": mapping({**of_backup, "s3": one_of(s3)}),
        "cluster_charts": list_of(mapping(chart)),
        "cluster_checksums": mapping(with_any_value(installation.FILES)),
        "cluster_control_plane_files": list_of(mapping(with_any_value(security._FILE_KEYS))),
        "cluster_coredns": mapping(with_any_value(coredns.CHECKS)),
        "cluster_etcd_local": defined("LocalEtcd"),
        "cluster_manifests": list_of(mapping(manifest)),
        "cluster_node_taints": list_of(defined("Taint")),
        "cluster_oidc": mapping(with_any_value(security._OIDC_KEYS)),
        "cluster_proxy": mapping(with_any_value(("http", "https", "no_proxy"))),
        "cluster_registry_credentials": by_name(mapping(with_any_value(sorted(container_runtimes._LOGIN)))),
        "cluster_registry_mirrors": by_name({"anyOf": [list_of(mirror), mirror]}),
        "cluster_users": list_of(mapping({**with_any_value(users._KEYS), "bindings": bindings})),
    }


def plain_text(text: str) -> str:
    """Remove links, which would lead nowhere in an editor, and Ansible's markup."""
    without_links = re.sub(r"\[([^]]+)]\([^)]+\)", r"\1", text)
    return re.sub(r"\b[CVOMP]\((.*?)(#\w+)?\)", r"`\1`", without_links)


def documentation(declared: Variable | Option) -> Schema:
    text = declared.description
    if declared.default_text == "required":
        text += " Required."
    elif declared.default_text:
        text += f" Default: {declared.default_text}."
    elif declared.default not in (None, "", [], {}):
        text += f" Default: {json.dumps(declared.default)}."
    schema = {"description": plain_text(text)}
    return schema if declared.default is None else {**schema, "default": declared.default}


def variable_forms(variable: Variable, nested: Schema | None) -> list[Schema]:
    if nested:
        forms = [nested]
    elif variable.choices:
        forms = [{"enum": list(variable.choices)}]
    elif variable.type in JSON_TYPES:
        forms = [{"type": JSON_TYPES[variable.type]}]
    else:
        forms = [defined("boolean" if variable.type is bool else "integer")]
    if variable.words:
        forms.append({"enum": list(variable.words)})
    if "none" in variable.words:
        forms += [{"enum": [False, 0]}, defined("false")]
    return forms


def option_schema(option: Option) -> Schema:
    """Ansible converts almost every value to a text, a list or a mapping, so only other types have a check."""
    if option.choices and option.type == "str":
        return one_of({"enum": list(option.choices)})
    if option.type == "bool":
        return one_of(defined("boolean"), {"type": "string", "pattern": f"^{in_any_case('y', 'n', 't', 'f')}$"})
    if option.type == "int":
        return one_of(defined("integer"))
    return {}


def of_variables() -> Schema:
    """Return the schema of a file in group_vars or host_vars."""
    nested = nested_forms()
    known = {}
    for name, variable in index.VARIABLES.items():
        known[name] = documentation(variable) | one_of(*variable_forms(variable, nested.get(name)))
    for name in sorted(index.OPTIONS.keys() - playbooks.INTERNAL.keys()):
        known[name] = documentation(index.OPTIONS[name]) | option_schema(index.OPTIONS[name])
    not_ours = (f"^(?!{in_any_case('cluster')}[-_])", f"^({'|'.join(variables._OF_INVENTORIES)})$")
    return {
        **HEAD,
        "type": ["object", "null"],
        "properties": known,
        "patternProperties": with_any_value(not_ours),
        "additionalProperties": False,
        "definitions": COMMON | {name: kubeadm_object(name) for name in fields.TYPES},
    }


def of_inventory() -> Schema:
    """Return the schema of an inventory in YAML."""
    of_host = {"$ref": VARIABLES_FILE}
    groups = {
        "type": ["object", "string", "null"],
        "properties": {name: defined("group") for name in ("all", *inventory.GROUPS, "cluster_dead")},
        "additionalProperties": defined("group"),
    }
    group = {
        "type": ["object", "null"],
        "properties": {
            "hosts": {"type": ["object", "string", "null"], "additionalProperties": of_host},
            "vars": of_host,
            "children": groups,
        },
        "additionalProperties": False,
    }
    return {**HEAD, **groups, "type": "object", "definitions": {"group": group}}

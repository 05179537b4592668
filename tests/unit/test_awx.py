# SPDX-License-Identifier: GPL-3.0-or-later
"""The job templates for AWX fit the playbooks."""

from __future__ import annotations

import json
import re
from pathlib import Path
from typing import Any

import pytest
import yaml

ROOT = Path(__file__).parents[2]
PATTERN = ROOT / "extensions/patterns/kubernetes_cluster"
TEMPLATES = json.loads((PATTERN / "meta/pattern.json").read_text())["aap_resources"]["controller_job_templates"]
QUESTIONS = [
    (template["playbook"], question)
    for template in TEMPLATES
    for question in template.get("survey", {}).get("spec", [])
]

# open_snapshot.yml writes secrets to a host, for a person who works there. The files of the others end with a job.
# self_hosting.yml is only for Kubernetes 1.20.
WITHOUT_TEMPLATE = {
    "open_snapshot.yml",
    "artifacts.yml",
    "bundle.yml",
    "export.yml",
    "take_over_etcd.yml",
    "self_hosting.yml",
}

TYPES = {"int": "integer", "bool": "multiplechoice"}


def source(playbook):
    """A playbook with the files in its folder."""
    path = ROOT / "playbooks" / playbook
    return "".join(file.read_text() for file in (path, *path.with_name(f"_{path.stem}").rglob("*.yml")))


def options(playbook: str) -> dict[str, dict[str, Any]]:
    """The options of all roles that a playbook names."""
    text = source(playbook)
    found = {}
    for role in set(re.findall(r"(?:role|name): kubeadm\.ha\.(\w+)", text)):
        specs = yaml.safe_load((ROOT / "roles" / role / "meta/argument_specs.yml").read_text())["argument_specs"]
        for spec in specs.values():
            found |= spec["options"]
    return found


def test_each_playbook_has_a_template() -> None:
    playbooks = {path.name for path in (ROOT / "playbooks").glob("*.yml")}
    assert {template["playbook"] for template in TEMPLATES} == playbooks - WITHOUT_TEMPLATE
    assert {path.name for path in (PATTERN / "playbooks").iterdir()} == playbooks - WITHOUT_TEMPLATE


@pytest.mark.parametrize(
    ("playbook", "question"), QUESTIONS, ids=[f"{playbook}-{question['variable']}" for playbook, question in QUESTIONS]
)
def test_each_question_sets_a_variable_of_the_playbook(playbook: str, question: dict[str, Any]) -> None:
    option = options(playbook).get(question["variable"])
    if option is None:  # a variable that only the playbook itself uses
        assert question["variable"] in source(playbook)
        return
    assert question["type"] == ("multiplechoice" if "choices" in option else TYPES.get(option["type"], "text"))
    if "choices" in option:
        assert {*question["choices"]} <= {*option["choices"]}
    if option["type"] == "bool":
        assert question["choices"] == ["false", "true"]


def test_a_workflow_does_not_replace_variables() -> None:
    """AWX gives the statistics of a job to the next jobs as extra variables, which override all others."""
    files = [path for folder in ("playbooks", "roles") for path in (ROOT / folder).rglob("*.yml")]
    text = "\n".join(path.read_text() for path in files)
    names = re.findall(r"set_stats:\n +data:\n +(\w+):", text)
    assert names
    assert [name for name in names if len(re.findall(rf"\b{name}\b", text)) != 1] == []

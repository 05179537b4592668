# SPDX-License-Identifier: GPL-3.0-or-later
"""The inventories that release 1.2.0 has shown to its users pass the checks of this one."""

import json
import re
import subprocess

import pytest
import yaml
from release_tools import ROOT

from ansible_collections.kubeadm.ha.plugins.plugin_utils._frame.action import input_problems
from inventories import load

RELEASE = "274e6fe8"
OF_THE_USER = {
    **dict.fromkeys(("registry_password", "backup_access_key", "backup_secret_key", "cloud_token"), "s3cret"),
    "backup_public_key": "age1wp53e5kn2efmfdz4eyffshcna9f2vgq7avcgwxzlg0qfjny2pulqq7k3xa",
}


@pytest.fixture(scope="session")
def tools():
    """This file builds no release."""


@pytest.fixture(scope="module")
def earlier(tmp_path_factory):
    folder = tmp_path_factory.mktemp("earlier")
    archive = subprocess.run(["git", "archive", RELEASE], cwd=ROOT, check=True, stdout=subprocess.PIPE).stdout
    subprocess.run(["tar", "-x", "-C", folder], input=archive, check=True)
    return folder


def examples_of_the_manual(earlier):
    pages = "".join(path.read_text() for path in (earlier / "README.md", *sorted(earlier.glob("docs/**/*.md"))))
    return re.findall(r"(?ms)^```yaml\n(.*?)^```", pages)


def test_whole_inventories_pass(earlier):
    paths = [earlier / f"inventories/{name}/hosts.yml" for name in ("external_etcd", "single", "stacked", "vagrant")]
    paths += earlier.glob("inventories/sites/*.yml")
    for number, text in enumerate(examples_of_the_manual(earlier)):
        if text.startswith("all:\n  vars:"):
            paths.append(earlier / f"manual-{number}.yml")
            paths[-1].write_text(text)
    assert len(paths) > 18
    assert {path.name: found for path in paths if (found := input_problems(load(path, **OF_THE_USER)))} == {}


def test_each_variable_of_the_examples_exists_or_has_its_step(earlier):
    known = json.loads((ROOT / "meta/variables.schema.json").read_text())["properties"]
    documents = [
        document for text in examples_of_the_manual(earlier) for document in yaml.load_all(text, yaml.BaseLoader)
    ]
    names = {name for document in documents if isinstance(document, dict) for name in document}
    ours = {name for name in names if name.startswith("cluster_")}
    assert len(ours) > 50
    steps = (ROOT / "docs/migration.md").read_text()
    assert [name for name in sorted(ours - known.keys()) if f"`{name}`" not in steps] == []

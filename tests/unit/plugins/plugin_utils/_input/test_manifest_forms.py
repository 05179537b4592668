# SPDX-License-Identifier: GPL-3.0-or-later
"""Both kinds of manifests accept what kubectl reads, and refuse a file of which a part would be lost."""

import json

import pytest

from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import Refusal, describe
from ansible_collections.kubeadm.ha.plugins.plugin_utils._input import limits
from ansible_collections.kubeadm.ha.plugins.plugin_utils._input.local_files import Reader
from ansible_collections.kubeadm.ha.plugins.plugin_utils._input.manifests import reading
from ansible_collections.kubeadm.ha.plugins.plugin_utils._input.manifests.entry import Entry

from .test_limits import OBJECT
from .test_limits import read as read_network


def as_json(name, more=""):
    return f'{{"apiVersion": "v1", "kind": "ConfigMap", "metadata": {{"name": "{name}"}}{more}}}'


def read_entry(path):
    try:
        return reading.read(Entry("base", str(path)), Reader("cp1", "", bytes), None).objects, ""
    except Refusal as refusal:
        return [], describe(refusal.problems)


@pytest.fixture(params=[read_entry, read_network], ids=["cluster_manifests", "cluster_network_manifests"])
def read(request, tmp_path):
    def read_text(text, name="a.yaml"):
        (tmp_path / name).write_text(text)
        return request.param(tmp_path / name)

    return read_text


@pytest.mark.parametrize(
    "text",
    [
        f"{as_json('a')}\n{as_json('b')}\n",
        as_json("a") + as_json("b"),
        f"{as_json('a')}\n---\n{as_json('b')}\n---\napiVersion: v1\nkind: List\nitems: null",
        "apiVersion: v1\nkind: ConfigMapList\nitems: [{metadata: {name: a}}, {metadata: {name: b}}]",
    ],
)
def test_file_has_two_objects(read, text):
    assert read(text) == ([json.loads(as_json(name)) for name in "ab"], "")


@pytest.mark.parametrize(
    ("text", "words"),
    [
        (f"{OBJECT}data: {{a: geheim}}\ndata: {{b: c}}", "the key of line 4 again in line 5"),
        (f"{OBJECT}data:\n  a: geheim\n  a: c", "the key of line 5 again in line 6"),
        (as_json("a") + as_json("b", ', "data": {"a": "geheim", "a": "c"}'), "the key a twice"),
        (as_json("a") + as_json("b", ', "data": "geheim')[:-1], "Manifest]"),
        (as_json("a") + as_json("b", ', "data": NaN'), "Manifest]"),
    ],
)
def test_file_that_would_lose_a_part_is_refused(read, text, words):
    _objects, problems = read(text)
    assert words in problems
    assert "geheim" not in problems


def test_key_that_is_repeated_with_the_same_value_loses_nothing(read):
    assert read(f"{OBJECT}data: {{a: b, a: b}}")[0][0]["data"] == {"a": "b"}


def test_download_with_a_repeated_key_is_read_as_by_kubectl(tmp_path):
    (tmp_path / "a").write_text(f"{OBJECT}data: {{a: b, a: c}}")
    entry = Entry("base", "https://example.com/a")
    manifest = reading.read(entry, Reader("cp1", "", bytes), lambda _url, _checksum: f"{tmp_path}/a")
    assert manifest.objects[0]["data"] == {"a": "c"}


@pytest.mark.parametrize(("name", "is_refused"), [("a.yaml.j2", True), ("a.jinja2", True), ("a.yaml", False)])
def test_braces_are_refused_only_in_a_template(read, name, is_refused):
    _objects, problems = read(OBJECT + "data: {a: 'www.{{ domain }}'}", name)
    assert ("Ansible resolves no template" in problems) == is_refused


@pytest.mark.parametrize("content", ["x" * 6 * limits.MIB, "[&a [" + "1," * 500 + "]" + ",*a" * 400 + "]"], ids=len)
def test_limits_apply_to_all_files_of_a_folder_together(tmp_path, content):
    for name in "abc":
        (tmp_path / f"{name}.yaml").write_text(f"{OBJECT}spec: {content}")
    assert read_entry(tmp_path / "a.yaml")[1] == ""
    assert "[InputLimit]" in read_entry(tmp_path)[1]


def test_folder_with_too_many_files_is_refused(tmp_path):
    for number in range(limits.NAMES_IN_A_FOLDER + 1):
        (tmp_path / str(number)).touch()
    assert "too many files" in read_entry(tmp_path)[1]


def test_folder_with_links_to_itself_is_read_once(tmp_path):
    (tmp_path / "a.yaml").write_text(OBJECT)
    for name in "bc":
        (tmp_path / name).symlink_to(tmp_path)
    assert read_entry(tmp_path) == ([json.loads(as_json("a"))], "")

# SPDX-License-Identifier: GPL-3.0-or-later
"""What the plan reads and decides for cluster_manifests."""

import pytest
from ansible.parsing.vault import VaultLib, VaultSecret

from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import Refusal
from ansible_collections.kubeadm.ha.plugins.plugin_utils._input import passed_through
from ansible_collections.kubeadm.ha.plugins.plugin_utils._input.charts.release import Release
from ansible_collections.kubeadm.ha.plugins.plugin_utils._input.local_files import Reader
from ansible_collections.kubeadm.ha.plugins.plugin_utils._input.manifests import reading
from ansible_collections.kubeadm.ha.plugins.plugin_utils._input.manifests.entry import Entry
from ansible_collections.kubeadm.ha.plugins.plugin_utils._state.observation import Observation
from ansible_collections.kubeadm.ha.plugins.plugin_utils._subjects import manifest_steps

VAULT = VaultLib([("default", VaultSecret(b"test"))])
SECRET = "apiVersion: v1\nkind: Secret\nmetadata: {name: NAME}\n"


@pytest.fixture
def read(tmp_path):
    def read_folder(files, **fields):
        for name, content in files.items():
            (tmp_path / name).parent.mkdir(exist_ok=True)
            (tmp_path / name).write_bytes(content if isinstance(content, bytes) else content.encode())
        return reading.read(Entry("base", ".", **fields), Reader("cp1", str(tmp_path), VAULT.decrypt), None)

    return read_folder


@pytest.mark.parametrize(
    ("fields", "message"),
    [
        ({}, "neither source nor objects"),
        ({"source": "a", "objects": [{}]}, "only one of them"),
        ({"url": "a"}, "Did you mean source?"),
        ({"source": "https://example.com/a"}, "without a checksum"),
        ({"source": "https://a:geheim@example.com/a"}, "without login"),
        ({"objects": "geheim"}, "a list of objects"),
        ({"source": "a", "once": None}, "true or false"),
    ],
)
def test_wrong_entry_is_named_without_its_values(fields, message):
    (problem,) = passed_through.check("cluster_manifests", [{"name": "a", **fields}])
    assert message in str(problem)
    assert "geheim" not in str(problem)


def test_folder_has_plain_and_encrypted_files_in_the_order_of_their_names(read):
    files = {
        "c.yml": VAULT.encrypt(SECRET.replace("NAME", "c")),
        "b/z.yaml": SECRET.replace("NAME", "b").replace("\n", "\r\n").encode("utf-16"),
        "a.json": '{"kind": "List", "items": [{"apiVersion": "v1", "kind": "A", "metadata": {"name": "a", "uid": 1}}]}',
        "README.md": "text",
        ".github/ci.yml": "on: push",
    }
    assert [found["metadata"] for found in read(files).objects] == [{"name": name} for name in "abc"]


@pytest.mark.parametrize(
    ("name", "content", "message"),
    [
        ("a.yml", "# geheim", "no object"),
        ("a.yml", "geheim", "object 1"),
        ("a.yml", SECRET + "stringData: {a: *geheim}", "line 4"),
        ("a.yml", SECRET + "stringData: {a: 1234}", "Put numbers in quotes"),
        ("a.yml", SECRET * 2, "---"),
        ("a.yml", SECRET + "sops:\n  mac: ENC[geheim]", "encrypted values"),
        ("kustomization.yaml", "resources: []", "kubectl kustomize"),
    ],
)
def test_wrong_file_is_named_without_its_content(read, name, content, message):
    with pytest.raises(Refusal, match=message) as refused:
        read({name: content})
    assert "geheim" not in str(refused.value)


def test_object_can_have_only_one_source(read):
    first, second = (read({"a.yml": SECRET}, namespace=name) for name in ("a", "b"))
    assert list(manifest_steps.duplicates([first, second], ())) == []
    assert "also in manifest base" in str(*manifest_steps.duplicates([first, first], ()))
    assert "also in the pod network" in str(*manifest_steps.duplicates([first], ["Secret a/NAME"]))


@pytest.mark.parametrize(("digests", "expected"), [({}, False), ({"a": ""}, False), ({"a": "1234"}, True)])
def test_entry_is_handed_over_only_after_it_is_complete(digests, expected):
    cluster = Observation("", "", manifests={"digests": digests})
    assert manifest_steps.is_handed_over(Entry("a", once=True), cluster) is expected
    assert not manifest_steps.is_handed_over(Entry("a", once=True, state="absent"), cluster)


@pytest.mark.parametrize(
    ("status", "recorded", "expected"), [("failed", [], False), ("deployed", [], True), ("failed", ["default/a"], True)]
)
def test_only_the_first_installation_of_a_chart_with_once_is_repaired(status, recorded, expected):
    releases = {"revisions": {"default/a": {"number": 1, "status": status, "seconds": 0}}}
    cluster = Observation("", "", releases=releases, manifests={"charts": recorded})
    assert manifest_steps.is_chart_handed_over(Release("a", once=True), cluster) is expected
    assert not manifest_steps.is_chart_handed_over(Release("a"), cluster)

# SPDX-License-Identifier: GPL-3.0-or-later
"""Entries of cluster_manifests against a real API server."""

import base64
import threading
import uuid

import api_server
import pytest

from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import Refusal
from ansible_collections.kubeadm.ha.plugins.module_utils._manifests import record
from ansible_collections.kubeadm.ha.plugins.module_utils._manifests.change import Change
from ansible_collections.kubeadm.ha.plugins.plugin_utils._input.manifests import reading
from ansible_collections.kubeadm.ha.plugins.plugin_utils._input.manifests.entry import Entry

PASSWORD = 'Kanarien"vogel\\ä'


@pytest.fixture(scope="module")
def api(tmp_path_factory):
    with api_server.running(tmp_path_factory.mktemp("api")) as client:
        yield client


class Namespace:
    """Each test has its own, and its entries begin with this name."""

    def __init__(self, api):
        self.api, self.name = api, f"n{uuid.uuid4().hex[:8]}"

    def entry(self, *objects, suffix="", **fields):
        return reading.read(Entry(self.name + suffix, objects=objects, namespace=self.name, **fields), None, None)

    def apply(self, *entries, check_mode=False):
        change = Change(self.api, check_mode=check_mode)
        change.apply(entries)
        return change

    def remove(self, *, check_mode=False):
        change = Change(self.api, check_mode=check_mode)
        change.remove(self.entry(state="absent", timeout_seconds=2))
        return change

    def path(self, name):
        return f"/api/v1/namespaces/{self.name}/{name}"

    def find(self, name):
        return self.api.find(self.path(name))

    def edit(self, name, **fields):
        self.api.request("PATCH", self.path(name), fields, "application/merge-patch+json")

    def digest(self, suffix=""):
        return record.observe(self.api)["digests"].get(self.name + suffix)

    def definition(self, served="v1"):
        schema = {"openAPIV3Schema": {"type": "object"}}
        versions = [{"name": v, "served": v == served, "storage": v == "v1", "schema": schema} for v in ("v1", "v2")]
        names, group = {"kind": "Widget", "plural": "widgets"}, f"{self.name}.example.com"
        spec = {"group": group, "scope": "Namespaced", "names": names, "versions": versions}
        return described("CustomResourceDefinition", f"widgets.{group}", "apiextensions.k8s.io/v1", spec=spec)

    def widget(self, name="a", version="v1"):
        return described("Widget", name, f"{self.name}.example.com/{version}")


@pytest.fixture
def space(api):
    return Namespace(api)


def described(kind, name, version="v1", **fields):
    return {"apiVersion": version, "kind": kind, "metadata": {"name": name}, **fields}


def config_map(name, **data):
    return described("ConfigMap", name, data=data)


def test_definition_of_a_later_entry_comes_first_and_a_second_run_changes_nothing(space):
    role = described("ClusterRole", f"{space.name}:read all?", "rbac.authorization.k8s.io/v1")
    entries = space.entry(space.widget(), role), space.entry(space.definition(), suffix="-kinds")
    assert len(space.apply(*entries, check_mode=True).objects) == 3
    assert space.digest() is None
    assert space.find("") is None

    assert "Widget a" in space.apply(*entries).objects
    again = space.apply(*entries)
    assert (again.objects, again.changes_record) == ([], False)


def test_object_waits_for_the_kind_of_an_operator(space):
    path = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions"
    threading.Timer(1, space.api.create, (path, space.definition())).start()
    assert "Widget a" in space.apply(space.entry(space.widget())).objects


def test_change_by_hand_is_undone_and_fields_of_others_stay(space):
    entry = space.entry(config_map("a", ours="1"))
    space.apply(entry)
    space.edit("configmaps/a", data={"ours": "2", "theirs": "3"})
    assert space.apply(entry, check_mode=True).objects == space.apply(entry).objects == ["ConfigMap a"]
    assert space.find("configmaps/a")["data"] == {"ours": "1", "theirs": "3"}


def test_key_that_leaves_a_secret_leaves_the_cluster(space):
    space.apply(space.entry(described("Secret", "a", stringData={"old": "1", "new": "2"})))
    space.apply(space.entry(described("Secret", "a", stringData={"new": PASSWORD})))
    assert space.find("secrets/a")["data"] == {"new": base64.b64encode(PASSWORD.encode()).decode()}


def test_diffs_name_fields_without_values(space):
    diffs = [space.apply(space.entry(config_map("a", text=text))).diffs for text in (PASSWORD, PASSWORD * 2)]
    assert diffs[1][0]["after"] == ".data.text: (not shown, changed)\n"
    assert "Kanarien" not in str([diffs, space.remove().diffs])


@pytest.mark.parametrize("spec", [{"type": PASSWORD}, {"ports": PASSWORD}, {"selector": {"a": [PASSWORD]}}])
def test_refused_object_shows_no_value_and_stops_the_later_ones(space, spec):
    wrong = space.entry(config_map("b"), described("Service", "wrong", spec=spec), config_map("c"))
    with pytest.raises(Refusal, match=r"Service wrong: .*spec\.") as refused:
        space.apply(space.entry(config_map("a"), suffix="-first"), wrong)
    assert "vogel" not in str(refused.value)
    assert space.digest("-first")
    assert space.digest() == ""
    assert space.remove().objects == ["ConfigMap b"]


def test_once_creates_only_what_is_missing(space):
    space.apply(space.entry(config_map("a", text="theirs"), suffix="-other"))
    assert space.apply(space.entry(config_map("a", text="ours"), config_map("b"), once=True)).objects == ["ConfigMap b"]
    assert space.find("configmaps/a")["data"] == {"text": "theirs"}


def test_once_corrects_the_objects_of_its_own_failed_run(space):
    wrong = described("Service", "wrong", spec={"ports": "none"})
    with pytest.raises(Refusal):
        space.apply(space.entry(config_map("a", text="first"), wrong, once=True))
    change = space.apply(space.entry(config_map("a", text="corrected"), once=True))
    assert (space.find("configmaps/a")["data"], change.untouched) == ({"text": "corrected"}, [])


def test_removal_keeps_data_and_the_objects_of_others(space):
    spec = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}
    claim = described("PersistentVolumeClaim", "data", spec=spec)
    space.apply(space.entry(described("Namespace", space.name), claim, config_map("former"), config_map("moved")))
    space.api.create(space.path("configmaps"), config_map("theirs"))
    space.apply(
        space.entry(config_map("theirs", more="1"), config_map("last")), space.entry(config_map("moved"), suffix="-b")
    )

    assert space.remove(check_mode=True).objects == space.remove().objects == ["ConfigMap last", "ConfigMap former"]
    assert [found["metadata"]["name"] for found in space.find("configmaps")["items"]] == ["moved", "theirs"]
    assert not space.remove().changes_record


def test_removal_finds_an_object_whose_version_is_no_longer_served(space):
    space.apply(space.entry(space.definition(), space.widget()))
    space.apply(space.entry(space.definition("v2"), space.widget("b", "v2")))
    assert space.remove().objects == ["Widget b", "Widget a"]


def test_removal_names_a_finalizer_and_continues_in_the_next_run(space):
    space.apply(space.entry(config_map("operator"), config_map("held")))
    space.edit("configmaps/held", metadata={"finalizers": ["example.com/hold"]})
    with pytest.raises(Refusal, match=r"example\.com/hold"):
        space.remove()
    space.edit("configmaps/held", metadata={"finalizers": None})
    assert space.remove().objects == ["ConfigMap operator"]


def test_partial_object_keeps_the_fields_of_an_earlier_entry(space):
    space.apply(space.entry(config_map("a", first="1"), once=True))
    space.apply(space.entry(config_map("a", second="2"), suffix="-patch"))
    assert space.find("configmaps/a")["data"] == {"first": "1", "second": "2"}


def test_removal_keeps_an_object_that_somebody_else_has_created_again(space):
    space.apply(space.entry(config_map("a")))
    space.api.delete(space.path("configmaps/a"))
    space.api.create(space.path("configmaps"), config_map("a"))
    assert space.remove().objects == []


def test_check_mode_knows_that_a_renamed_entry_keeps_its_objects(space):
    space.apply(space.entry(config_map("a")))
    change = space.apply(space.entry(config_map("a"), suffix="-new"), check_mode=True)
    change.remove(space.entry(state="absent"))
    assert change.objects == []


def test_check_mode_refuses_a_misspelt_kind_of_kubernetes(space):
    with pytest.raises(Refusal, match="no such kind in v1"):
        space.apply(space.entry(described("Configmap", "a")), check_mode=True)


def test_failed_change_hides_the_former_value_and_leaves_the_entry_incomplete(space):
    def pod(password):
        container = {"name": "a", "image": "a", "env": [{"name": "A", "value": password}]}
        return described("Pod", "a", spec={"containers": [container], "automountServiceAccountToken": False})

    space.apply(space.entry(described("ServiceAccount", "default"), pod(PASSWORD)))
    with pytest.raises(Refusal, match="pod updates may not change") as refused:
        space.apply(space.entry(pod("another")))
    assert "vogel" not in str(refused.value)
    assert space.digest() == ""

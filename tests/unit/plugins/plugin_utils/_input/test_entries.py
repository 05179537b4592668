# SPDX-License-Identifier: GPL-3.0-or-later
"""Input as users write it: it has the intended meaning, or a message names it."""

from __future__ import annotations

import re
from pathlib import Path

import pytest
from ansible.parsing.dataloader import DataLoader
from ansible.parsing.vault import VaultLib, VaultSecret
from ansible.template import Templar

from ansible_collections.kubeadm.ha.plugins.plugin_utils._frame import action
from ansible_collections.kubeadm.ha.plugins.plugin_utils._input import documents, limits, pod_network
from ansible_collections.kubeadm.ha.plugins.plugin_utils._input.inventory import Inventory
from ansible_collections.kubeadm.ha.plugins.plugin_utils._subjects.bundle import helm, manifests
from ansible_collections.kubeadm.ha.tests.unit.plugins.helpers.ansible_core import IS_OLD
from ansible_collections.kubeadm.ha.tests.unit.plugins.helpers.certificates import authority
from ansible_collections.kubeadm.ha.tests.unit.plugins.helpers.hostvars import HostVars, task_vars

ROOT = Path(__file__).resolve().parents[5]
CHART = "cluster_charts:\n- name: web\n  chart: oci://example.com/web\n  version: 1.0.0\n  "
FILE = "cluster_control_plane_files:\n- path: /etc/kubernetes/files/a\n  "
VAULT = [("default", VaultSecret(b"test"))]
ALIASES = "a0: &a0 [1]\n" + "".join(f"a{n + 1}: &a{n + 1} [*a{n}, *a{n}]\n" for n in range(17))
# What the text around an example says.
CONTEXT = {
    "name: cilium": ("cluster_network", "cilium"),
    "imageTag: 3.5": ("cluster_kubernetes_version", "1.33.4"),
    "cluster_load_balancer: local": ("cluster_control_plane_endpoint", None),
    "cluster_virtual_router_id": ("cluster_virtual_ip", "192.0.2.10"),
}
EXAMPLES = [
    pytest.param(text, id=f"{path.name}-{number}")
    for path in (ROOT / "README.md", *sorted((ROOT / "docs").rglob("*.md")))
    for number, text in enumerate(re.findall(r"(?ms)^```yaml\n(.*?)^```", path.read_text()))
    if re.search(r"(?m)^cluster_\w+:", text)
]


@pytest.fixture
def load(tmp_path):
    def run(text, groups=None, **more):
        loader, path = DataLoader(), tmp_path / "all.yml"
        loader.set_vault_secrets(VAULT)
        path.write_text(text)
        given = {"cluster_kubernetes_version": "1.36.2", "cluster_control_plane_endpoint": "192.0.2.10:6443", **more}
        given |= loader.load_from_file(str(path), **({} if IS_OLD else {"trusted_as_template": True}))
        groups = {"control_plane": ["cp1"], **(groups or {})}
        hosts = [host for names in groups.values() for host in names]
        found = task_vars(dict.fromkeys(hosts, given), groups=groups, inventory_dir=str(tmp_path))
        found["hostvars"]._loader = loader
        return Inventory.of_run(hosts, found, Templar(loader))

    return run


def test_values_files_reach_helm_untouched_between_the_preset_and_the_values(load, tmp_path):
    text = 'at: 22:30\nlegend: "{{namespace}}"\nreplicas: 5\npassword: geheim\n'
    (tmp_path / "v").write_bytes(VaultLib(VAULT).encrypt("\ufeff" + text))
    given = "cluster_metrics_server: true\n"
    given += "cluster_charts: [{name: metrics-server, values_files: [v], values: {replicas: 7}}]"
    release = load(given).charts[-1]
    assert f"\n{text}" in release.for_helm
    assert [one["replicas"] for one in documents.load(release.for_helm, limits.VARIABLE) if one] == [1, 5, 7]
    assert release.values["password"] == "geheim"  # so that diffs hide it
    (tmp_path / "v").write_text("at: 22:31")
    assert helm.digest(release) != helm.digest(load(given).charts[0])


@pytest.mark.parametrize("field", ["src: a.txt", "content: \"{{ lookup('file', 'a.txt') }}\""])
def test_relative_file_is_beside_the_inventory(load, tmp_path, field):
    (tmp_path / "a.txt").write_text("{{ text }}")
    assert [one.content for one in load(FILE + field).profile.files] == ["{{ text }}"]


def test_ordinary_input_is_accepted(load):
    fields = "adopt: 'no'\n  timeout_seconds: '600'\n  values: {from: 2024-04-01, tcp: {53: a, b: c}, grafana.ini: {}}"
    found = load(f"cluster_type: proxmox\n{CHART}{fields}\n{FILE}secret: 'false'\n  content: text")
    assert [*action.input_problems(found), *found.details({}).warnings] == []
    assert (found.charts[-1].adopt, found.charts[-1].timeout_seconds, found.profile.files[0].secret) == (
        False,
        600,
        False,
    )
    assert found.charts[-1].values == {"from": "2024-04-01", "tcp": {"53": "a", "b": "c"}, "grafana.ini": {}}


@pytest.mark.parametrize(
    ("text", "words"),
    [
        (CHART + "values_files: [lost.yaml]", "lost.yaml"),
        (CHART + "values_files: ['password: geheim']", "No such file"),
        (CHART + "values_files: [broken]", "in line"),
        (CHART + "values_files: [aliases]", "InputLimit"),
        (CHART + "values: \"{{ (lookup('file', inventory_dir ~ '/aliases') | from_yaml).a0 }}\"", "InputLimit"),
        (CHART + "values: [values.yaml]", "values_files"),
        (CHART + "values: \"{{ lookup('file', 'lost.yaml') }}\"", "lost.yaml"),
        (CHART + "values: {a: '{{ .geheim }}'}", "cluster_charts[0]"),
        (CHART + "installed: false", "absent"),
        (CHART + "password: geheim", "cluster_registry_credentials"),
        (CHART.replace("/web", "/web@sha256:abab"), "checksum"),
        (CHART + "values: \"{{ lookup('file', 'utf16') | from_yaml }}\"", "cluster_charts: found text in another"),
        (FILE + "content: \"{{ lookup('file', 'utf16') }}\"", "expected UTF-8"),
        (FILE + "src: lost.yaml", "lost.yaml"),
        (FILE + "src: broken\n  content: geheim", "only one"),
        ("cluster_kubeconfig_path: '~/config # private'", "comment"),
    ],
)
def test_error_names_the_cause(load, tmp_path, text, words):
    (tmp_path / "broken").write_text("a: *geheim")
    (tmp_path / "aliases").write_text(ALIASES)
    (tmp_path / "utf16").write_text("a: geheim", encoding="utf-16")
    (problem,) = action.input_problems(load(text))
    assert words in str(problem)
    assert "geheim" not in str(problem)


@pytest.mark.parametrize(
    ("text", "words"),
    [
        (CHART + "values: {crds.enabled: true}", "crds.enabled"),
        (CHART + "values: {a: 'geheim {{namespace}}'}", "!unsafe"),
        *[(CHART + "values: {at: 22:30}", "values.at"), (CHART + "values: {tag: 1.10}", "values.tag")] * (not IS_OLD),
        (CHART.replace("/web", "/tigera-operator"), "cluster_network"),
        (FILE + "content: files/geheim.yaml", "src"),
        (FILE + 'content: "\\ufeffgeheim"', "byte order mark"),
        ("cluster_helm_version: v4.2.1", "hooks"),
        ("cluster_kubeconfig_path: '~/config #private'", "comment"),
        ("metallb_enabled: true", "cluster_metallb_addresses"),
        ("health_bundle: y", "true or false"),
        ("snapshot_dir: /srv", "snapshot_directory"),
        ("remove_node_nmae: w1", "remove_node_name"),
    ],
)
def test_doubtful_input_is_accepted_with_a_warning(load, monkeypatch, text, words):
    monkeypatch.setitem(HostVars._variable_manager.extra_vars, "snapshot_dir", "/srv")
    found = load(text)
    assert action.input_problems(found) == []
    (warning,) = found.details({}).warnings
    assert words in str(warning)
    assert "geheim" not in str(warning)


def test_ca_loses_its_byte_order_mark(load):
    pem = authority().pem
    oidc = {"issuer": "https://example.com", "client_id": "a", "ca": "\ufeff" + pem}
    found = load(CHART + "ca: '{{ cluster_oidc.ca }}'", cluster_oidc=oidc)
    assert found.charts[-1].ca == pem
    assert "FEFF" not in found.profile.all_files()[0].content


def test_joined_manifests_lose_no_object(tmp_path):
    (tmp_path / "m").write_text("".join(f"apiVersion: v1\nkind: Secret\nmetadata: {{name: {one}}}\n" for one in "ab"))
    (problem,) = manifests.read_all([pod_network.Source("m", "")], str(tmp_path))[1]
    assert "---" in problem.found


@pytest.mark.parametrize("text", EXAMPLES)
def test_example_of_the_manual_passes_the_checks(load, tmp_path, text):
    for name in re.findall(r"([\w-]+\.(?:pem|crt|yaml))\b", text):
        (tmp_path / name).write_text("a: b" if name.endswith("yaml") else authority().pem)
    more = dict.fromkeys(re.findall(r"\{\{ (\w+) }}", text), "geheim") | {"inventory_dir": str(tmp_path)}
    more |= {name: value for words, (name, value) in CONTEXT.items() if words in text}
    groups = {"load_balancers": ["lb1", "lb2"]} if "cluster_virtual_" in text and "kube-vip" not in text else {}
    found = load(re.sub(r"ansible\.builtin\.|\.\./files/", "", text), groups, **more)
    assert [*map(str, action.input_problems(found))] == []


@pytest.mark.parametrize(("before", "encoding"), [("", "utf-8-sig"), ("", "utf-16"), ("\r\n", "utf-8")])
def test_file_of_ansible_vault_is_decrypted_after_an_editor_has_saved_it(load, tmp_path, before, encoding):
    (tmp_path / "a").write_text(before + VaultLib(VAULT).encrypt("geheim").decode(), encoding)
    assert [one.content for one in load(FILE + "src: a").profile.files] == ["geheim"]


@pytest.mark.parametrize(
    ("entry", "text", "words"),
    [
        (FILE + "src: a", "a: !vault |\n  $ANSIBLE_VAULT;1.1;AES256\n  3030", "the whole file"),
        (FILE + "src: a", "", "nothing in a"),
        (CHART + "values_files: [a]", "a: ENC[AES256_GCM]\nsops:\n  mac: ENC[AES256_GCM]", "the whole file"),
        (CHART + "values_files: [a]", "a: {{ b }}", "in quotes"),
    ],
)
def test_file_that_no_program_could_use_is_refused(load, tmp_path, entry, text, words):
    (tmp_path / "a").write_text(text)
    assert words in " ".join(map(str, action.input_problems(load(entry))))


@pytest.mark.parametrize(("address", "count"), [("192.0.2.1", 1), ("192.0.2.1/32", 0), ("primary", 0)])
def test_address_for_node_ports_needs_a_prefix_length(load, address, count):
    found = load(f"cluster_kube_proxy_configuration: {{nodePortAddresses: [{address}]}}").details({}).warnings
    assert [one.code for one in found] == ["DoubtfulValue"] * count

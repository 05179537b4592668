# SPDX-License-Identifier: GPL-3.0-or-later
"""A setting under a name of kubespray or of an earlier release does not pass silently."""

import re

import pytest

from ansible_collections.kubeadm.ha.plugins.plugin_utils._input import kubespray_names, lost_settings, variables

from .test_values import ROOT, load


def test_each_name_in_the_manual_gets_its_hint_also_if_ours_is_set():
    section = (ROOT / "docs/reference/kubespray.md").read_text().split("## Variables")[1].split("## ")[0]
    rows = re.findall(r"(?m)^\| (`.*`) \| `(\w+)`", section)
    expected = {name: ours for names, ours in rows for name in re.findall(r"\w+", names)}
    assert {"auto_renew_certificates", "cloud_provider", "kubelet_max_pods"} <= expected.keys()
    warnings = load({**dict.fromkeys(expected, "a"), **dict.fromkeys(expected.values(), "b")}).misspelt()
    hints = {warning.subject.split()[1]: re.match(r"Did you mean (\w+)\?", warning.action)[1] for warning in warnings}
    assert hints == expected


def test_translations_name_variables_that_exist():
    assert set(re.findall(r"\bcluster_\w+", str(kubespray_names.TRANSLATIONS))) <= variables.VARIABLES.keys()


def test_variables_of_inventory_plugins_have_no_message():
    inventory = load(dict.fromkeys(("cluster_id", "cluster_uuid", "cluster_type", "cluster_group"), "a"))
    assert inventory.problems + inventory.misspelt(unknown=True) == []


@pytest.mark.parametrize(
    ("name", "right"),
    [
        ("cluster_encrypt_secrets", "cluster_encryption"),
        ("cluster_enable_encryption_at_rest", "cluster_encryption"),
        ("cluster_install_the_metrics_server", "cluster_metrics_server"),
        ("cluster_network_polcy", "cluster_network_policy"),
    ],
)
def test_longer_name_gets_the_variable_that_it_contains(name, right):
    assert variables.unknown("cp1", name).action == f"Did you mean {right}?"


def test_each_removed_variable_in_the_manual_is_refused_with_its_successor():
    rows = re.findall(r"(?m)^\| Variables \| (.*) \| (.*) \|$", (ROOT / "docs/migration.md").read_text())
    assert rows
    for removed, successors in rows:
        for name in re.findall(r"`(.*?)`", removed):
            (problem,) = lost_settings.removed([name.replace("*", "private_key")])
            assert problem.expected.replace("private_key", "*") in successors.replace("`", "").replace("_* ", "_ ")


@pytest.mark.parametrize("names", [["recovery_email"], ["recovery_apply", "recover_apply"]])
def test_own_variable_and_one_beside_its_successor_pass(names):
    assert list(lost_settings.removed(names)) == []


@pytest.mark.parametrize(
    ("text", "advice"), [("cluster_dns_cache:geheim", "-e cluster_dns_cache=VALUE"), ("geheim", "as JSON")]
)
def test_word_that_ansible_drops_is_explained_but_not_shown(text, advice):
    (problem,) = lost_settings.stray_words(text)
    assert advice in problem.action
    assert "geheim" not in str(problem)

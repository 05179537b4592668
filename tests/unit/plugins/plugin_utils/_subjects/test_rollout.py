# SPDX-License-Identifier: GPL-3.0-or-later
"""Which release of Calico or Cilium an upgrade chooses."""

import pytest
import yaml

from ansible_collections.kubeadm.ha.plugins.module_utils._common import versions
from ansible_collections.kubeadm.ha.plugins.plugin_utils._input.charts import presets
from ansible_collections.kubeadm.ha.plugins.plugin_utils._input.charts.release import Release
from ansible_collections.kubeadm.ha.plugins.plugin_utils._subjects.network import rollout


@pytest.mark.parametrize(
    ("running", "is_default", "replaces"),
    [("v3.9.6", True, True), ("v3.32.1", True, False), ("v3.33.0", True, False), ("v3.33.0", False, True)],
)
def test_only_a_named_manifest_takes_calico_back(running, is_default, replaces):
    assert rollout.replaces_calico(running, "v3.32.1", is_default=is_default) == replaces


@pytest.mark.parametrize(
    ("installed", "kubernetes", "chosen", "refused"),
    [
        ("1.18.12", "1.33.4", "1.18.12", False),
        ("1.18.12", "1.34.3", "1.19.6", False),
        ("1.19.2", "1.35.0", "1.20.0", False),
        ("1.21.1", "1.36.0", "1.21.1", False),
        ("1.18.12", "1.35.0", "1.20.0", True),
    ],
)
def test_cilium_changes_only_if_kubernetes_needs_it_and_by_one_minor(installed, kubernetes, chosen, refused):
    version = versions.parse(kubernetes)
    release = rollout.cilium_for(presets._preset("cilium", version.minor, {}), installed, version)
    assert release.version == chosen
    assert bool(rollout.check_cilium(release, installed)) == refused


@pytest.mark.parametrize("texts", [(), ("updateStrategy: {type: RollingUpdate}",)])
def test_pause_overrides_the_strategy_of_the_user(texts):
    release = Release("cilium", values={"updateStrategy": {"type": "RollingUpdate"}}, texts=texts)
    *_earlier, last = yaml.safe_load_all(rollout.paused_cilium(release).for_helm)
    assert last["updateStrategy"]["type"] == "OnDelete"

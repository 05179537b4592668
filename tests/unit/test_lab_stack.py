# SPDX-License-Identifier: GPL-3.0-or-later
"""The option STACK of the lab."""

import pytest
import yaml
from kubelab import stack, variables
from kubelab.errors import LabError


@pytest.mark.parametrize("text", ["weave", "calico,kube-vip", "calico+cilium", "calico+no-kube-proxy"])
def test_wrong_choice_is_refused(monkeypatch, text):
    monkeypatch.setenv("STACK", text)
    with pytest.raises(LabError, match="STACK"):
        stack.chosen()


def test_missing_images_are_named(monkeypatch, tmp_path):
    monkeypatch.setenv("STACK", "calico")
    monkeypatch.setenv("NETWORK_IMAGES", str(tmp_path))
    with pytest.raises(LabError, match=f"{tmp_path}/calico"):
        stack.archives(stack.chosen())


def test_inventory_for_kube_vip_has_no_load_balancers(monkeypatch, tmp_path):
    monkeypatch.setenv("STACK", "kube-vip")
    variables.write_inventory(tmp_path, "external_etcd", {})
    groups = yaml.safe_load((tmp_path / "inventory/hosts.yml").read_text())["all"]["children"]
    assert groups.keys() == {"control_plane", "workers", "etcd"}

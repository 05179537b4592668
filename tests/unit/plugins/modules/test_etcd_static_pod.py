# SPDX-License-Identifier: GPL-3.0-or-later
"""The first start of a member. tests/external has real ones."""

from unittest.mock import Mock

import pytest

from ansible_collections.kubeadm.ha.plugins.modules import etcd_static_pod


@pytest.mark.parametrize("pull_code", [0, 1])
def test_failed_pull_is_a_warning_with_the_host_the_image_and_the_reason(tmp_path, monkeypatch, pull_code):
    manifest = tmp_path / "etcd.yaml"
    manifest.write_text("spec:\n  containers:\n  - command:\n    - etcd\n    image: registry.example/etcd:3.6.5-0\n")
    monkeypatch.setattr(etcd_static_pod, "ETCD_MANIFEST", str(manifest))
    module = Mock(params={"name": "etcd1"}, check_mode=False)
    module.run_command.side_effect = [(1, "", "no such image"), (pull_code, "", "401 Unauthorized")]
    etcd_static_pod.pull_image(module)
    warnings = [call.args[0].partition(", expected")[0] for call in module.warn.call_args_list]
    expected = "etcd1: image registry.example/etcd:3.6.5-0: found a failed pull (401 Unauthorized)"
    assert warnings == ([expected] if pull_code else [])

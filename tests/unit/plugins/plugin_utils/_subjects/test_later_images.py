# SPDX-License-Identifier: GPL-3.0-or-later
"""Images that a chart names outside of its containers."""

from __future__ import annotations

import pytest

from ansible_collections.kubeadm.ha.plugins.plugin_utils._subjects.bundle import later_images


@pytest.mark.parametrize(
    ("text", "images"),
    [
        ("kind: Pod\nspec:\n  containers:\n    - image: tool\n", ["tool"]),
        ('{"initContainers": [{"image": "example.com:5000/a/b:1"}]}', ["example.com:5000/a/b:1"]),
        ("containers: [{image: '{{ .Image }}'}, {image: $IMAGE}, {image: auto}]", []),
        ("containers:\n{{ if .On }}\n- image: [", []),
        ("&again [image, *again]", []),
        (None, []),
    ],
)
def test_pod_in_a_config_map_names_its_images(text, images):
    objects = [{"kind": "ConfigMap", "data": None}, {"kind": "ConfigMap", "data": {"pod.yaml": text}}]
    assert [one["image"] for one in later_images.in_templates(objects)] == images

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


@pytest.mark.parametrize(
    ("spec", "images"),
    [
        ({"args": ["--agent-image=team/agent:1", "--peer=db:5432", "team/other:1"]}, {"team/agent:1"}),
        ({"command": ["run", "--agent-image", "agent:edge", "--peer", "db:5432"]}, {"agent:edge"}),
        ({"args": ["--reloader=example.com/reload:v2"]}, {"example.com/reload:v2"}),
        ({"env": [{"name": "IMAGE_OF_AGENT", "value": "team/agent:1"}]}, {"team/agent:1"}),
        ({"env": [{"name": "DB_IMAGES", "value": "1=team/db:1\n2=team/db:2\n"}]}, {"team/db:1", "team/db:2"}),
        ({"server": {"image": f"db@sha256:{'a' * 64}"}}, {f"db@sha256:{'a' * 64}"}),
        ({"imageRegistry": "example.com:5000", "baseImage": "example.com:5000/db", "image": "logo.png"}, set()),
        ({"args": ["--taint=example.com/new:NoSchedule", "--image=$(NAME):1", "https://example.com/a:1"]}, set()),
        ({"metadata": {"annotations": {"built-from-image": "team/base:1"}}}, set()),
    ],
)
def test_settings_name_images_and_other_things_of_a_similar_form(spec, images):
    assert later_images.in_settings([{"kind": "Database", "spec": spec}]) == images


def test_config_maps_are_read_but_no_secrets_and_no_definitions():
    data = {"driver": "example.com/driver:v1", "settings.yaml": "agentImage: team/agent:1"}
    assert later_images.in_settings([{"kind": "ConfigMap", "data": data}]) == {"example.com/driver:v1", "team/agent:1"}
    assert not later_images.in_settings([{"kind": one, "data": data} for one in ("Secret", "CustomResourceDefinition")])

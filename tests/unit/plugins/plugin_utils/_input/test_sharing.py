# SPDX-License-Identifier: GPL-3.0-or-later
"""A host never gets the value of another one."""

from __future__ import annotations

import pytest

from ansible_collections.kubeadm.ha.plugins.plugin_utils._input.shared_values import Sources


def is_shared(value):
    common = {"value": value, "zone": "a", "name": "{{ inventory_hostname }}", "loop": "{{ loop }}"}
    one, other = {**common, "inventory_hostname": "w1", "rack": 1}, {**common, "inventory_hostname": "w2"}
    sources = Sources()
    return sources.of("value", one) is not None and sources.of("value", one) == sources.of("value", other)


@pytest.mark.parametrize("value", ["text", {"a": [1, None]}, {"a": "{{ zone | default('b') }}"}, "{{ loop }}"])
def test_value_that_is_the_same_on_all_hosts(value):
    assert is_shared(value)


@pytest.mark.parametrize(
    "value",
    [
        "{{ inventory_hostname }}",
        {"a": ["{{ name }}"]},
        {"{{ name }}": 1},
        "{{ rack | default(2) }}",
        "{{ vars['ra' ~ 'ck'] }}",
        "{{ lookup('template', 'file') }}",
        "{{ 10 | random }}",
        "{{ zone | my.own.filter }}",
        "{{ zone is own_test }}",
        "{% include 'file' %}",
        [object()],
    ],
)
def test_value_that_can_differ(value):
    assert not is_shared(value)

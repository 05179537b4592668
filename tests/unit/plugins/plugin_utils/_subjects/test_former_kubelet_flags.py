# SPDX-License-Identifier: GPL-3.0-or-later
"""A flag leaves a kubelet only if its join has written it, and the node can do without it."""

import pytest

from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm import kubelet_flags
from ansible_collections.kubeadm.ha.plugins.plugin_utils._state.observation import Observation
from ansible_collections.kubeadm.ha.plugins.plugin_utils._subjects.control_plane import former_kubelet_flags


def later_run(flag="max-pods", value="50", joined="w1", inventory=(), unwanted=()):
    record = former_kubelet_flags.decide({joined: [(flag, "50")]}, {}, {joined: [(flag, "50")]}, [], []).record
    node = Observation("w1", "", kubelet={"flags": f'KUBELET_KUBEADM_ARGS="--node-ip=192.0.2.1 --{flag}={value}"\n'})
    made = former_kubelet_flags.decide({"w1": inventory}, {"w1": node}, {}, record, unwanted)
    return made.removed, made.kept


@pytest.mark.parametrize("case", [{}, {"joined": "w2", "unwanted": ["kubelet --max-pods"]}], ids=["own", "listed"])
def test_flag_is_removed(case):
    assert later_run(**case) == ({"w1": ["max-pods"]}, set())


@pytest.mark.parametrize("case", [{"value": "60"}, {"joined": "w2"}, {"flag": "root-dir"}], ids=str)
def test_flag_stays_and_is_named(case):
    assert later_run(**case) == ({}, {f"kubelet --{case.get('flag', 'max-pods')}"})


def test_flag_with_another_value_in_the_inventory_stays():
    assert later_run(inventory=[("max-pods", "60")]) == ({}, set())


@pytest.mark.parametrize("flag", ["--v=2", "--v 2", "-v=2", "--v=1  --v=2"])
def test_only_that_flag_leaves_the_file(flag):
    text = '# --v=3\nKUBELET_KUBEADM_ARGS="--vmodule=a--v=1 {}--oom-score-adj -999"\n'
    assert kubelet_flags.without(text.format(f"{flag} "), ["v"]) == text.format("")

# SPDX-License-Identifier: GPL-3.0-or-later
"""A change that does not work is undone. tests/etcd has the lock and the quorum."""

from datetime import datetime, timezone
from types import SimpleNamespace

import pytest

from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import Problem, Refusal
from ansible_collections.kubeadm.ha.plugins.module_utils._control_plane import guarded

PROBLEM = Problem("cp1", "program", "broken", "healthy", "Correct it.", "SettingsRejected")


def now():
    return datetime.now(timezone.utc).strftime("%Y-%m-%dT%H:%M:%S.%fZ")


def test_pod_gets_its_old_manifest_back():
    manifests, reported = ["good"], []

    def change(text):
        return guarded.change(
            ["example"],
            0,
            write=lambda: not manifests.append(text),
            works=lambda _since: manifests[-1] != "bad",
            put_back=manifests.pop,
            problem=lambda _log, restored: reported.append(restored) or PROBLEM,
        )

    assert change("better")
    with pytest.raises(Refusal, match="SettingsRejected"):
        change("bad")
    assert (manifests[-1], reported) == ("better", [True])


@pytest.mark.parametrize(("code", "renews"), [(0, True), (0, False), (1, True)])
def test_kubelet_keeps_a_change_only_if_the_new_process_renews_the_lease(code, renews):
    steps, before, codes = [], now(), iter([code, 0])
    api = SimpleNamespace(get=lambda _path: {"spec": {"renewTime": now() if renews else before}})

    def run(argv):
        steps.append(argv[1])
        return next(codes), "", ""

    try:
        guarded.kubelet("cp1", run, 0, api, put_back=lambda: steps.append("undo"), problems=lambda: [PROBLEM])
    except Refusal as refusal:
        steps += refusal.problems
    assert steps == (["restart"] if renews and not code else ["restart", "undo", "restart", PROBLEM])

# SPDX-License-Identifier: GPL-3.0-or-later
"""Changes by hand are named without secrets, and their patch changes nothing else."""

import pytest

from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes import object_diff

PORTS = [{"containerPort": 53, "protocol": "UDP"}, {"containerPort": 53, "protocol": "TCP"}]


def pod(*others, **changes):
    own = {"name": "dns", "image": "dns:1", "command": ["dns", "--a=1"], "ports": PORTS, "env": [{"name": "A"}]}
    return {"containers": [{**own, **changes}, *others]}


def test_values_that_can_be_secret_are_not_shown():
    present = pod(
        {"name": "more", "args": ["hidden"]}, command=["dns", "--a=hidden"], env=[{"name": "B", "value": "hidden"}]
    )
    found = [*object_diff.differences(present, pod())]
    paths = ["containers[dns].command --a", "containers[dns].env[A]", "containers[dns].env[B]", "containers[more]"]
    assert [one[0] for one in found] == paths
    assert "hidden" not in str(found)
    assert not object_diff.is_printable(object_diff.patch(present, pod()))


def test_patch_has_additions_and_removals_but_not_the_image():
    own = {"env": [{"name": "B"}, {"name": "A", "$patch": "delete"}], "ports": [PORTS[0], {"$patch": "replace"}]}
    assert object_diff.patch(pod(env=[{"name": "B"}], ports=PORTS[:1]), pod()) == {
        "containers": [{"name": "dns", **own}]
    }


FROM_PATCH, BY_HAND, OF_KUBEADM = ({"name": name, "value": "1"} for name in ("FROM_PATCH", "BY_HAND", "OF_KUBEADM"))
SPREAD = {"topologyKey": "zone", "maxSkew": 1, "whenUnsatisfiable": "ScheduleAnyway"}


@pytest.mark.parametrize(
    ("present", "patched", "plain", "expected"),
    [
        ({"a": 2, "b": 1}, {"a": 2, "b": 1}, {"a": 1, "c": 1}, {"a": 1, "c": 1}),
        ({"a": 3, "b": 1, "d": 1}, {"a": 2, "b": 1}, {"a": 1, "c": 1}, {"a": 3, "c": 1, "d": 1}),
        ({"b": 1}, {"a": 1, "b": 1}, {"a": 1}, {}),
        ({"env": [FROM_PATCH, BY_HAND]}, {"env": [FROM_PATCH]}, {}, {"env": [BY_HAND]}),
        (
            {"env": [OF_KUBEADM, FROM_PATCH, BY_HAND]},
            {"env": [OF_KUBEADM, FROM_PATCH]},
            {"env": [OF_KUBEADM]},
            {"env": [OF_KUBEADM, BY_HAND]},
        ),
        (
            {"topologySpreadConstraints": [SPREAD | {"maxSkew": 2}]},
            {"topologySpreadConstraints": [SPREAD]},
            {},
            {"topologySpreadConstraints": [SPREAD | {"maxSkew": 2}]},
        ),
    ],
)
def test_patch_leaves_and_later_changes_stay(present, patched, plain, expected):
    assert object_diff.without_patch(present, patched, plain) == expected

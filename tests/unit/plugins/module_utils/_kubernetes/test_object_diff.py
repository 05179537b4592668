# SPDX-License-Identifier: GPL-3.0-or-later
"""Changes by hand are named without secrets, and their patch changes nothing else."""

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

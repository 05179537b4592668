# SPDX-License-Identifier: GPL-3.0-or-later
"""A rotation is interrupted at each stage. Every Secret stays readable, and the same command continues."""

from __future__ import annotations

import signal

import pytest
from hardened import expect_one_key, expect_readable, keys_in_etcd, own_server, plant
from support import CONTROL_PLANES, eventually, lab, succeed

pytestmark = pytest.mark.state("hardened")

STAGES = (
    "Create the key on one control plane",
    "Add the keys for reading",
    "Wait until the API server can read with all keys",
    "Let the API server write with the new key",
    "Rewrite all Secrets",
    "Drop the former keys, if no value in etcd needs them",
)


def rotate(hardened, **env):
    return hardened.run("encryption", encryption_action="rotate", env=env)


def test_controller_is_killed_after_each_stage(hardened):
    planted = plant(10)
    old = expect_one_key()
    for stage in STAGES[1:]:
        assert rotate(hardened, KUBEADM_HA_KILL=stage).code == -signal.SIGKILL
        planted |= plant(3)  # one through each server
        expect_readable(planted)
    (new,) = keys_in_etcd()
    succeed(rotate(hardened))
    assert expect_one_key() == new != old


def test_control_plane_loses_its_power_in_each_stage(hardened):
    planted = plant(10)
    old = expect_one_key()
    for stage, name in zip(STAGES, ("cp1", "cp2", "cp3", "cp2", "cp1", "cp3"), strict=True):
        assert rotate(hardened, KUBEADM_HA_POWER_OFF=f"{name} {stage}").code != 0
        others = [one for one in CONTROL_PLANES if one != name]
        eventually(lambda others=others: all(own_server(one).get("/readyz") for one in others), "etcd has a leader")
        expect_readable(planted, others)
        if stage == STAGES[0]:
            assert f"{name}: unknown" in succeed(hardened.run("encryption")).output
            assert "[ControlPlaneLeftOut]" in rotate(hardened).failures[-1]
        lab("power-on", name)
        eventually(lambda name=name: bool(own_server(name).request("GET", "/readyz")), f"{name} is ready")
        planted |= plant(3)
        expect_readable(planted)
    succeed(hardened.run("encryption", encryption_action="rewrite"))
    assert expect_one_key() != old
    expect_readable(planted)

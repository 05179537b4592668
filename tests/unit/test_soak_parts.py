# SPDX-License-Identifier: GPL-3.0-or-later
"""Seeds of `make soak` use Calico, Cilium, kube-vip and containerd 2 where their programs are present."""

import os
import shlex
import subprocess
import sys
from pathlib import Path

import plans
import pytest

SEEDS = [str(seed) for seed in range(1, 37)]


@pytest.fixture
def supplied(tmp_path):
    for name in ("calico/images.tar", "cilium/images.tar", "kube-vip/image.tar", "containerd"):
        (tmp_path / name).parent.mkdir(exist_ok=True)
        (tmp_path / name).touch()
    return {"NETWORK_IMAGES": str(tmp_path), "CONTAINERD_PROGRAMS": str(tmp_path)}


def test_seeds_choose_only_parts_that_are_present(tmp_path, supplied):
    def chosen():
        return {part for seed in SEEDS for part in plans.read(tmp_path, supplied | {"SEED": seed}).parts}

    assert chosen() == {"calico", "cilium", "no-kube-proxy", "kube-vip", "containerd2"}
    (tmp_path / "cilium/images.tar").unlink()
    assert chosen() == {"calico", "kube-vip", "containerd2"}


@pytest.mark.parametrize("had_programs", [False, True])
def test_printed_replay_has_the_same_parts(tmp_path, supplied, had_programs):
    for seed in SEEDS:
        plan = plans.read(tmp_path, (supplied if had_programs else {}) | {"SEED": seed})
        replay = dict(word.split("=") for word in shlex.split(plan.command(10))[2:])
        assert plans.read(tmp_path, supplied | replay) == plan


def test_seed_says_what_it_leaves_out(tmp_path, supplied):
    seed = next(seed for seed in SEEDS if "calico" in plans.read(tmp_path, supplied | {"SEED": seed}).parts)
    program = [sys.executable, Path(plans.__file__).with_name("soak")]
    printed = subprocess.check_output(program, env={"PATH": os.defpath, "SEED": seed, "LIST": "1"}, text=True)
    assert "without calico, because NETWORK_IMAGES" in printed
    with pytest.raises(ValueError, match="NETWORK_IMAGES"):
        plans.read(tmp_path, {"SEED": seed, "PARTS": "calico"})


@pytest.mark.parametrize("text", ["calcio", "calico+cilium", "no-kube-proxy", "none+calico"])
def test_wrong_parts_are_refused(tmp_path, supplied, text):
    for seed in SEEDS:
        with pytest.raises(ValueError, match="PARTS: found"):
            plans.read(tmp_path, supplied | {"SEED": seed, "PARTS": text})

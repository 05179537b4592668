# SPDX-License-Identifier: GPL-3.0-or-later
"""The plan of site.yml warns of an imageTag that is no supported next release for the etcd hosts."""

from dataclasses import replace

import pytest

from ansible_collections.kubeadm.ha.plugins.plugin_utils._input.etcd_settings import EtcdSettings
from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations.site import site
from ansible_collections.kubeadm.ha.tests.unit.plugins.helpers.simulated_etcd_hosts import (
    CONTROL_PLANE,
    SimulatedEtcdHosts,
)


def refusals(versions, tag, **wanted):
    """Plan a run for three etcd hosts whose members report these versions."""
    etcd = SimulatedEtcdHosts()
    etcd.run()
    seen = {CONTROL_PLANE: etcd.look(CONTROL_PLANE)}
    for name in etcd.hosts:
        observation = etcd.look(name)
        members = tuple(replace(member, version=version) for member, version in zip(observation.members, versions))
        seen[name] = replace(observation, members=members)
    settings = dict.fromkeys(etcd.hosts, EtcdSettings(image_tag=tag))
    plan = site.make(replace(etcd.wanted(), etcd_settings=settings, **wanted), seen)
    assert {problem.code for problem in plan.refusals} <= {"EtcdVersion"}
    return plan.refusals


@pytest.mark.parametrize(
    ("versions", "tag"),
    [
        (["3.5.24"] * 3, ""),
        (["3.5.24"] * 3, "3.5.26-0"),
        (["3.5.26"] * 3, "3.5.24-0"),
        (["3.5.26"] * 3, "3.6.5-0"),
        (["3.6.11"] * 3, "v3.7.1"),
        (["3.4.13"] * 3, "3.5.24-0"),
        (["3.5.24"] * 3, "build-7-20260101"),
        (["3.6.14", "3.5.30", "3.5.30"], "3.6.14-0"),  # an interrupted run continues
        (["3.6.14", "3.5.30", "3.5.30"], "3.5.30-0"),  # or goes back
        (["3.6.14", "3.6.14", ""], "3.6.14-0"),
    ],
)
def test_supported_steps_are_accepted(versions, tag):
    assert refusals(versions, tag) == []


@pytest.mark.parametrize(
    ("versions", "tag", "expected"),
    [
        (["3.5.24"] * 3, "3.6.14-0", "3.5.26 or a later patch release"),
        (["3.5.26", "3.5.26", "3.5.24"], "3.6.14-0", "3.5.26 or a later patch release"),
        (["3.6.5"] * 3, "v3.7.1", "3.6.11 or a later patch release"),
        (["3.5.30"] * 3, "3.7.1-0", "one minor version at a time"),
        (["3.6.14", "3.6.14", "3.5.30"], "3.7.1-0", "one minor version at a time"),
        (["3.6.14"] * 3, "3.5.30-0", "3.6 or later"),
    ],
)
def test_other_steps_get_an_error_that_names_the_tag(versions, tag, expected):
    problems = refusals(versions, tag)
    assert problems
    assert all(problem.found.startswith(tag) and problem.expected.startswith(expected) for problem in problems)


def test_run_without_etcd_hosts_is_accepted():
    assert refusals(["3.5.30"] * 3, "3.7.1-0", scope=frozenset({CONTROL_PLANE})) == []

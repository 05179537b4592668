# SPDX-License-Identifier: GPL-3.0-or-later
"""What the mode of a build changes in its plan, and what the plan decides for check mode."""

import datetime
from dataclasses import replace

import pytest

from ansible_collections.kubeadm.ha.plugins.module_utils._common.constants import ENCRYPTION_FILE
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER, Problem
from ansible_collections.kubeadm.ha.plugins.plugin_utils._frame.plan import UNCHANGED
from ansible_collections.kubeadm.ha.plugins.plugin_utils._input import variables
from ansible_collections.kubeadm.ha.plugins.plugin_utils._input.profile_parts import Profile
from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations.site import mode
from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations.site.access import Access
from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations.site.content_plan import ContentPlan
from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations.site.plan import RESTORED, Request, plan
from ansible_collections.kubeadm.ha.tests.unit.plugins.helpers.simulated_cluster import SimulatedCluster
from ansible_collections.kubeadm.ha.tests.unit.plugins.helpers.simulated_life import Life

CHART = {"action": "install", "namespace": "apps", "name": "web", "version": "1.0.0", "digest": "abc"}
CHART["reason"] = "not in the cluster yet"
PROBLEM = Problem(CLUSTER, "chart web", "none", "a chart", "Correct it.", "ChartVersion")
RESTORE_RECORD = {"id": "1"}


def planned(purpose=mode.BUILD, cluster=None, observed=None, content=None, **given):
    cluster = cluster or SimulatedCluster(1, 0).converge()
    request = Request(
        mode=purpose,
        check_mode=False,
        wanted=cluster.wanted(),
        observations={host: replace(state, **(observed or {})) for host, state in cluster.looks().items()},
        observed_for_seconds=0,
        today=datetime.date(2026, 1, 1),
        module_errors=[],
        expired=[],
        expiring=[],
        hook_problems=[],
        take_over_confirm="",
        network={},
        network_kept_for="",
        network_is_chart=False,
        read_selinux=lambda _host: None,
        with_enforcer=lambda wanted, _observations: wanted,
        read_content=lambda *_arguments, repairs: ContentPlan() if repairs else content or ContentPlan(),
        read_access=lambda _wanted, _cluster: Access(),
    )
    return plan(replace(request, **given))


def restored():
    return {"etcd": replace(SimulatedCluster(1, 0).converge().looks()["cp1"].etcd, restore=RESTORE_RECORD)}


@pytest.mark.parametrize(
    ("purpose", "is_restored", "installs"),
    [
        (mode.BUILD, False, True),
        (mode.REPAIR, True, False),
        (mode.RESTORE, False, False),
        (mode.RESTORE, True, True),
        (mode.RESTORE_BEGUN, True, True),
    ],
)
def test_only_a_build_and_a_restore_install_charts(purpose, is_restored, installs):
    result = planned(purpose, observed=restored() if is_restored else {}, content=ContentPlan(charts=[CHART]))
    assert result.values["mode"] == purpose
    assert ("plan_charts" in result.groups["cp1"]) == installs
    assert result.digests == ["abc"] * installs


def test_a_chart_stops_a_build_but_no_restore():
    assert planned(content=ContentPlan(errors=[PROBLEM])).refusals == [PROBLEM]
    restore = planned(mode.RESTORE_BEGUN, observed=restored(), content=ContentPlan(errors=[PROBLEM]))
    assert not restore.refusals
    assert "Correct it. Charts and manifests wait for site.yml." in restore.text


@pytest.mark.parametrize("purpose", mode.ALL)
def test_refusal_says_whether_the_data_is_restored(purpose):
    result = planned(purpose, module_errors=[PROBLEM])
    assert (result.refusals, result.groups) == ([PROBLEM], {})
    assert result.heading == (RESTORED if purpose == mode.RESTORE_BEGUN else UNCHANGED)


@pytest.mark.parametrize("check_mode", [False, True])
@pytest.mark.parametrize("encryption", ["none", "secretbox"])
def test_first_key_brings_the_library_for_backups_and_a_file_that_check_mode_lacks(encryption, check_mode):
    cluster, given, encrypts = SimulatedCluster(3, 0), {"cluster_encryption": encryption}, encryption != "none"
    wanted = replace(cluster.wanted(), profile=Profile.of(variables.DEFAULTS | given, [], {}, given))
    observed = {"backup": {"lacks": ["curl", "python3-cryptography"]}}
    values = planned(cluster=cluster, observed=observed, wanted=wanted, check_mode=check_mode).values
    for host in values["hosts"].values():
        assert host["backup_lacks"] == (["curl"] if encrypts else ["curl", "python3-cryptography"])
    assert [file["path"] for file in values["planned_files"]] == [ENCRYPTION_FILE] * (encrypts and check_mode)


def test_repair_changes_encryption_keys_only_if_its_first_plan_has_said_so():
    cluster = Life()
    states = cluster.looks()
    security = states["cp2"].security
    restarting = replace(security, keyring=replace(security.keyring, confirmed=False))
    for host in cluster.control_plane:
        arguments = {"kube-apiserver": ["v=0", f"encryption-provider-config={ENCRYPTION_FILE}"]}
        pods = states[host].control_plane | {"arguments": arguments}
        states = states | {host: replace(states[host], control_plane=pods, security=restarting)}

    def groups(purpose, announced=()):
        return planned(purpose, cluster, observations=states, announced=announced).groups["cp2"]

    assert "plan_encryption" in groups(mode.BUILD)
    assert not {"plan_encryption", "plan_encryption_keys"} & set(groups(mode.REPAIR))
    assert "plan_encryption" in groups(mode.REPAIR, planned(mode.BUILD, cluster, observations=states).changes)

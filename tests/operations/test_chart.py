# SPDX-License-Identifier: GPL-3.0-or-later
"""A chart is installed with a small hardened cluster, repaired after a kill, changed and removed."""

from __future__ import annotations

import re

import pytest
import small_cluster
from charts import history, killed, kubectl, sample
from release import RELEASE, variables
from small_cluster import CONTROL_PLANE, MACHINES
from support import succeed

pytestmark = pytest.mark.state("empty")


@pytest.fixture(scope="module")
def site(boot, tmp_path_factory):
    """Build the cluster with the chart. Return a function that runs site.yml with other fields of the chart."""
    boot(*MACHINES)
    run_playbook = small_cluster.runner(variables()["cluster_release_url"], tmp_path_factory.mktemp("inventory"))

    def run_site(**fields):
        run = run_playbook(RELEASE.version, "site.yml", "--diff", charts=[sample(**fields)])
        assert "Kanarienvogel" not in run.output + str(run.tasks)
        return run

    succeed(run_site())
    return run_site


def objects():
    fields = "jsonpath='{.items[*].kind} {.items[*].text}'"
    return kubectl(CONTROL_PLANE, f"get deployments,greetings --namespace demo --output {fields}").strip()


def test_build_installs_the_chart_once(site):
    assert succeed(site()).changes == set()
    assert (objects(), history(CONTROL_PLANE)) == ("Deployment Greeting hello", ["deployed"])


def test_chart_changes_after_helm_was_killed(site):
    stopped = killed(CONTROL_PLANE, lambda: site(values={"ready": False}))
    assert stopped.code != 0
    assert "[ReleaseFailed]" in stopped.output
    assert history(CONTROL_PLANE) == ["deployed", "pending-upgrade"]

    changed = succeed(site(values={"greeting": "welcome", "password": "Another-Kanarienvogel"}))
    assert "revision 2 has the status pending-upgrade" in changed.output
    assert "+.text: (not shown, changed)" in changed.output
    assert '"welcome"' not in changed.output
    assert (objects(), history(CONTROL_PLANE)) == ("Deployment Greeting welcome", ["superseded", "failed", "deployed"])


def test_wait_ends_early_if_a_pod_can_never_start_and_the_corrected_chart_installs(site):
    # The run's own time limit is shorter than this wait.
    stopped = site(values={"image": "registry.example/No Image"}, timeout_seconds=3000)
    assert stopped.code != 0
    assert re.search(r"pod demo/.*InvalidImageName.*\[AwaitedPod]", stopped.failures[-1].splitlines()[0]), (
        stopped.failures
    )
    assert history(CONTROL_PLANE)[-1] == "failed"
    succeed(site())
    assert (objects(), history(CONTROL_PLANE)[-1]) == ("Deployment Greeting hello", "deployed")


def test_chart_is_removed(site):
    assert "uninstall the chart demo/web" in succeed(site(state="absent")).output
    assert objects() == ""

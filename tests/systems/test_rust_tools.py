# SPDX-License-Identifier: GPL-3.0-or-later
"""A host with sudo-rs and the Rust coreutils, as Ubuntu 26.04 has them, and a user who needs a password for sudo.

The tests run in order, and each continues with the host as the last one left it.
"""

from __future__ import annotations

import functools
import json
import time
from concurrent.futures import ThreadPoolExecutor

import pytest
from kubelab.settings import HOSTS
from owner import create_owner
from release import RELEASE
from support import cluster_id, findings, host, lab, node_is_ready, succeed

pytestmark = [pytest.mark.state("empty"), pytest.mark.skipif(RELEASE.minor < 30, reason="needs containerd 2")]

NODE, PASSWORD = "forky1", "password-of-the-lab"
LEASE = "/var/lib/kubeadm.ha.lease"
ORIGINAL_SUDO = ("-e", "ansible_become_exe=sudo.ws")


@pytest.fixture(scope="module")
def play(new_lab):
    run = new_lab(
        {"control_plane": [NODE]},
        own={NODE: {"ansible_user": "ubuntu", "ansible_become": True, "ansible_become_password": PASSWORD}},
        cluster_control_plane_endpoint=f"{HOSTS[NODE].address}:6443",
        cluster_virtual_ip="",
    )
    # Debian testing has no version, so the plan would refuse it.
    host(NODE).check_output("echo %s >/etc/os-release", 'NAME=Ubuntu\nID=ubuntu\nID_LIKE=debian\nVERSION_ID="26.04"')
    for kind, command, word in (("sudo-rs", "sudo", "sudo-rs"), ("rust-coreutils", "tr", "uutils")):
        if word not in host(NODE).check_output(f"{command} --version 2>&1"):
            lab("imitate", kind, NODE)
        assert word in host(NODE).check_output(f"{command} --version 2>&1")
    return functools.partial(run, seconds=1800)


def with_lease(run):
    """A successful run that has renewed its lease, and has given it back."""
    seen = set()
    with ThreadPoolExecutor(1) as pool:
        running = pool.submit(run)
        while not running.done() and len(seen) < 2:
            seen |= {host(NODE).run(f"cat {LEASE}").stdout} - {""}
            time.sleep(1)
    done = succeed(running.result())
    assert (len(seen), host(NODE).file(LEASE).exists, "OperationRunning" in done.output) == (2, False, False)
    return done


def test_plan_names_the_original_sudo_if_ansible_misses_the_prompt(play):
    run = play(book="playbooks/plan.yml")
    if run.code == 0:
        pytest.skip("this Ansible knows the prompt of sudo-rs")
    assert "ansible_become_exe: sudo.ws" in run.output, run.output


def test_user_with_a_password_builds_a_cluster(play):
    with_lease(lambda: play(*ORIGINAL_SUDO))
    assert node_is_ready(NODE)


def test_second_run_changes_nothing_with_sudo_rs_and_no_password(play):
    host(NODE).check_output("echo 'ubuntu ALL=(ALL) NOPASSWD: ALL' >/etc/sudoers.d/lab")
    try:
        run = succeed(play("-e", "ansible_become_password="))
    finally:
        host(NODE).check_output("rm /etc/sudoers.d/lab")
    assert (run.changes, "OperationRunning" in run.output) == (set(), False)


def test_second_run_changes_nothing_and_the_cluster_is_healthy(play):
    assert succeed(play(*ORIGINAL_SUDO)).changes == set()
    assert findings(succeed(play(*ORIGINAL_SUDO, book="playbooks/health.yml"))) == set()


def test_snapshot_reaches_the_controller(play, tmp_path):
    owner = create_owner(tmp_path)
    given = {"snapshot_public_key": owner.public, "snapshot_directory": str(tmp_path / "kept")}
    succeed(play(*ORIGINAL_SUDO, "-e", json.dumps(given), book="playbooks/snapshot.yml"))
    assert owner.snapshots[0].read_bytes().startswith(b"age-encryption.org")


def test_reset_leaves_no_cluster_and_no_password(play):
    succeed(play(*ORIGINAL_SUDO, "-e", f"reset_confirm={cluster_id()}", book="playbooks/reset.yml"))
    assert not any(host(NODE).file(path).exists for path in ("/etc/kubernetes/pki/ca.key", "/var/lib/etcd/member"))
    assert PASSWORD not in host(NODE).check_output("journalctl --no-pager")

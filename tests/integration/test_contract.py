# SPDX-License-Identifier: GPL-3.0-or-later
"""What all playbooks have in common. No host answers, and the attempts to reach one are recorded."""

import json
from dataclasses import dataclass

import pytest
from support import ROOT, playbook

from ansible_collections.kubeadm.ha.plugins.module_utils._common import age
from ansible_collections.kubeadm.ha.plugins.plugin_utils._frame.records import ALWAYS, NEVER, OPERATIONS

BOOKS = sorted(path.stem for path in ROOT.glob("playbooks/*.yml"))
OFFLINE = ("artifacts", "bundle")
NO_LIMIT = ("change_network", "pools", "recover", "remove_node", "replace", "self_hosting", "take_over_etcd")
CLUSTER = "[control_plane]\ncp1\ncp2\ncp3\n[workers]\nw1\n"
OPTIONS = {
    "certificates": {"certificates_renew": True},
    "encryption": {"encryption_action": "rotate", "cluster_encryption": "secretbox"},
    "export": {"export_path": "{{ inventory_dir }}/exported"},
    "open_snapshot": {f"open_snapshot_{name}": "cp2" for name in ("host", "file", "private_key")},
    "recover": {"recover_apply": True},
    "rehearse_restore": {"rehearse_restore_private_key": "key.txt"},
    "remove_node": {"remove_node_name": "w1"},
    "replace": {"replace_hosts": "w1", "cluster_hook_reinstall": "hook.yml"},
    "reset": {"reset_confirm": "0123456789ab"},
    "snapshot": {"snapshot_public_key": "age1"},
}
by_book = pytest.mark.parametrize("book", BOOKS)
# Each run costs seconds. For the rules that the opening applies in one place, CI takes one playbook of each kind.
IN_CI = ("certificates", "remove_node", "self_hosting", "upgrade")
by_sample = pytest.mark.parametrize(
    "book", [pytest.param(one, marks=[pytest.mark.on_demand] * (one not in IN_CI)) for one in BOOKS]
)


@dataclass
class Outcome:
    code: int
    output: str
    result: dict
    attempts: str

    @property
    def codes(self):
        return {error["code"] for error in self.result["errors"]}


def run(folder, book, groups, *argv, options=None):
    options = OPTIONS if options is None else options
    if book == "pool_image":  # it works on hosts outside of the cluster
        groups = groups.replace("[control_plane]", "[pool_images]")
    ssh, attempts = folder / "ssh", folder / "attempts"
    attempts.touch()
    (folder / "hook.yml").write_text("- ansible.builtin.ping:\n")
    ssh.write_text(f'#!/bin/sh\necho "$@" >>{attempts}\nexit 255\n')
    ssh.chmod(0o700)
    (folder / "hosts.ini").write_text(
        f"{groups}[all:vars]\nansible_ssh_executable={ssh}\n"
        "cluster_kubernetes_version=1.34.3\ncluster_control_plane_endpoint=192.0.2.10:6443\n"
        # Downloads must not leave this machine.
        "cluster_release_url=http://127.0.0.1:1\ncluster_helm_url=http://127.0.0.1:1\n"
    )
    given = ("-e", json.dumps(options.get(book, {})), *argv)
    done = playbook(
        *given, inventory=folder / "hosts.ini", book=f"playbooks/{book}.yml", log=folder / "log", searched=False
    )
    assert done.changes == set()
    assert done.result["operation"] == book, done.output
    return Outcome(done.code, done.output, done.result, attempts.read_text())


def test_each_playbook_has_a_record():
    assert sorted(OPERATIONS) == BOOKS


@by_book
def test_no_hosts_is_an_error(tmp_path, book):
    """Ansible skips a play without hosts silently. A scheduled operation must not report that as a success."""
    done = run(tmp_path, book, "" if book == "export" else "[masters]\ncp1\n")
    assert (done.code != 0, done.result["status"], done.result["next"], done.attempts) == (True, "refused", None, "")
    assert "[MissingHosts]" in done.output
    assert "The inventory has masters." in done.output or book in ("export", "open_snapshot", "pool_image")


@by_book
def test_dead_host_is_not_contacted_and_unreachable_ones_end_the_run(tmp_path, book):
    done = run(tmp_path, book, CLUSTER + "[cluster_dead]\ncp1\n")
    assert " cp1 " not in done.attempts
    assert [error for error in done.result["errors"] if error["host"] == "cp1"] == []
    if book == "take_over_etcd":
        assert done.codes == {"HostLeftOut"}
        done = run(tmp_path, book, CLUSTER)
    elif OPERATIONS[book].groups:
        assert "which this run does not contact: cp1" in done.output
    assert (" cp2 " in done.attempts) == (book not in OFFLINE), done.output
    assert done.code != 0 or book in OFFLINE
    assert book not in NO_LIMIT or "leave the host out with --limit" not in done.output
    if OPERATIONS[book].changes:
        assert done.result["status"] == "refused"
        assert book in ("recover", "pool_image") or done.result["next"]["playbook"] == "recover"


@pytest.mark.parametrize("book", [book for book in BOOKS if OPERATIONS[book].changes not in (NEVER, ALWAYS)])
def test_report_fails_if_no_host_answers(tmp_path, book):
    """The test above has the other playbooks, and these with the variables with which they change the cluster."""
    done = run(tmp_path, book, CLUSTER, options={})
    assert done.code != 0 and done.codes, done.output


@pytest.mark.parametrize(
    ("book", "argv"),
    [
        ("rehearse_restore", ("-e", "rehearse_restore_host=misspelt")),
        ("rehearse_restore", ("--limit", "cp3")),
        ("open_snapshot", ("--limit", "cp3")),
    ],
)
def test_run_without_a_host_for_its_work_fails(tmp_path, book, argv):
    done = run(tmp_path, book, CLUSTER, *argv)
    assert (done.code != 0, done.result["status"], done.codes) == (True, "incomplete", {"MissingHosts"})


@by_sample
def test_check_mode_takes_no_lease_and_a_limit_is_kept_or_refused(tmp_path, book):
    done = run(tmp_path, book, CLUSTER, "--check", "--limit", "cp2")
    assert "kubeadm.ha.lease" not in done.attempts
    assert " w1 " not in done.attempts
    assert (done.codes == {"HostLeftOut"}) == (book in NO_LIMIT), done.output


@by_sample
def test_misspelt_variable_is_named(tmp_path, book):
    done = run(tmp_path, book, CLUSTER, "-e", "cluster_aproved_plan=0123456789-0123456789")
    assert "Did you mean cluster_approved_plan?" in done.output or book == "export"  # it reads foreign inventories
    if book in IN_CI:
        assert (done.codes, done.attempts) == ({"UnknownVariable"}, "")


def test_empty_digest_approves_nothing(tmp_path):
    done = run(tmp_path, "etcd_maintenance", CLUSTER, "-e", "cluster_approved_plan=")
    assert (done.codes, done.attempts) == ({"InvalidVariable"}, "")


@pytest.mark.parametrize(
    ("book", "given", "words"),
    [
        ("recover", "recover_snapshoot=latest", "Did you mean recover_snapshot?"),
        ("snapshot", "snapshot_public_key=/nowhere/key.pub", "found no file /nowhere/key.pub"),
    ],
)
def test_mistake_in_a_variable_of_an_operation_is_named(tmp_path, book, given, words):
    assert words in run(tmp_path, book, CLUSTER, "-e", given).output


@pytest.mark.parametrize(
    ("book", "given", "code"),
    [
        ("site", "cluster_certificate_renewal=Mon 03:00", "InvalidVariable"),
        ("recover", "recovery_snapshot=latest", "UnknownVariable"),
        ("open_snapshot", "snapshot_open_dest=/srv/opened", "UnknownVariable"),
    ],
)
def test_setting_that_would_be_lost_is_refused_before_a_connection(tmp_path, book, given, code):
    done = run(tmp_path, book, CLUSTER, "-e", given)
    assert (done.codes, done.attempts) == ({code}, "")


@pytest.mark.parametrize("as_file", [False, True], ids=["text", "file"])
def test_private_key_in_place_of_the_public_one_is_named_but_not_shown(tmp_path, as_file):
    key = age.new_identity()
    file = tmp_path / "key.txt"
    file.write_text(f"# public key: age1example\n{key}\n")
    done = run(tmp_path, "snapshot", CLUSTER, "-e", f"snapshot_public_key={file if as_file else key}")
    assert "snapshot_public_key: found a private key" in done.output
    assert "age-keygen -y" in done.output
    assert key not in done.output

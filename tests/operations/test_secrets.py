# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs that must not leak secrets: a failed join, and every playbook in check mode and with invalid variables.

The search for secrets reads the output of all runs after the last test; see tests/shared/canary.
"""

from __future__ import annotations

import json
import re
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest
from canary import WITHOUT_HOSTS
from owner import create_owner
from release import RELEASE
from replacements import reinstalling_hook
from support import CANARY, ROOT, api, extended, host, lab, playbook, succeed

pytestmark = pytest.mark.state("stacked")

VERBOSE = ("-vvvv", "--diff")
# test_reset.py runs reset.yml in these ways.
BOOKS = sorted({path.name for path in (ROOT / "playbooks").glob("*.yml")} - {"reset.yml", *WITHOUT_HOSTS})
# They read a snapshot. test_snapshot.py runs them.
NEEDS_A_FILE = {"open_snapshot.yml", "rehearse_restore.yml"}
INVALID, MISSING = "[InvalidVariable]", "[MissingVariable]"
UNKNOWN = ({"cluster_kubernetes_version": "1.99.0"}, "cluster_kubernetes_version", INVALID)
# The variables, and the subject and the code of their error.
WRONG = {
    "certificates.yml": ({"certificates_rotate_ca": "0123456789ab"}, "certificates_rotate_ca", "[Confirmation]"),
    "change_network.yml": ({"change_network_batch": "?"}, "change_network_batch", INVALID),
    "encryption.yml": ({"encryption_action": "?"}, "encryption_action", INVALID),
    # Ansible checks this argument of the role, so the error has no code.
    "etcd_maintenance.yml": ({"etcd_maintenance_force": "?"}, "etcd_maintenance_force", "unable to convert to bool"),
    "export.yml": ({}, "export_path", MISSING),
    "health.yml": UNKNOWN,
    "open_snapshot.yml": ({}, "open_snapshot_file", MISSING),
    "plan.yml": UNKNOWN,
    "pool_image.yml": ({}, "group pool_images", "[MissingHosts]"),
    "pools.yml": ({"pools_revoke": "unknown"}, "pools_revoke", INVALID),
    "reboot.yml": ({"reboot_batch": "?"}, "reboot_batch", INVALID),
    "recover.yml": UNKNOWN,
    "rehearse_restore.yml": ({}, "rehearse_restore_private_key", MISSING),
    "remove_node.yml": ({}, "remove_node_name", MISSING),
    "replace.yml": ({}, "replace_hosts", MISSING),
    "self_hosting.yml": ({"self_hosting_state": "?"}, "self_hosting_state", INVALID),
    "site.yml": UNKNOWN,
    "snapshot.yml": ({"snapshot_public_key": "age1wrong"}, "recipient", "[EncryptionKey]"),
    "take_over_etcd.yml": (
        {"cluster_configuration": {"etcd": {"local": {"unknown": 1}}}},
        "etcd.local.unknown",
        "[UnknownVariable]",
    ),
    "upgrade.yml": ({"upgrade_batch": "?"}, "upgrade_batch", INVALID),
}
# pool_image.yml needs a host outside of the cluster. test_pools.py runs it.
CHECKABLE = [book for book in BOOKS if book not in {*NEEDS_A_FILE, "pool_image.yml"}]
NEWCOMER = "w8"
SECRETS = "/api/v1/namespaces/kube-system/secrets"
KUBEADM = "/usr/local/bin/kubeadm"
COPY = "/etc/kubernetes/configuration-copy"
# A kubeadm that passes its rehearsal. Then it prints its configuration with all secrets, and fails.
LEAKING_KUBEADM = f"""#!/bin/sh
[ "$1" != version ] || exec echo {RELEASE.tag}
case "$*" in *kubelet-start*|*--dry-run*) exit 0 ;; esac
for word; do case $word in --config=*) tr --delete '\\n' < "${{word#--config=}}" | tee /dev/stderr {COPY} ;; esac; done
echo "{KUBEADM}: out of order" >&2
exit 1
"""


@pytest.fixture(scope="module")
def failed_join(tmp_path_factory: pytest.TempPathFactory) -> str:
    """The output of a failed join of a control plane, whose kubeadm prints its secrets. Pipelining is off."""
    lab("up", NEWCOMER)
    inventory = extended(tmp_path_factory.mktemp("newcomer"), control_plane=[NEWCOMER])
    host(NEWCOMER).check_output(f"printf %s %s > {KUBEADM} && chmod +x {KUBEADM}", "%s", LEAKING_KUBEADM)
    run = playbook("--limit", NEWCOMER, *VERBOSE, inventory=inventory, env={"ANSIBLE_PIPELINING": "False"})
    assert run.code != 0
    # The sampler can miss such a short process.
    CANARY.harvest.collect_from_configuration(f"{KUBEADM} of {NEWCOMER}", host(NEWCOMER).file(COPY).content)
    return run.output


def test_failed_join_hides_its_secrets_and_deletes_them(failed_join: str) -> None:
    assert f"{KUBEADM}: out of order" in failed_join
    assert '"token": "********"' in failed_join
    assert '"certificateKey": "********"' in failed_join
    left = {name for secret in api().get(SECRETS)["items"] for name in (secret["type"], secret["metadata"]["name"])}
    assert left.isdisjoint({"bootstrap.kubernetes.io/token", "kubeadm-certs"})
    assert CANARY.harvest.undecrypted_uploads == 0
    lab("power-off", NEWCOMER)


@pytest.fixture(scope="module")
def options(tmp_path_factory: pytest.TempPathFactory) -> dict[str, dict[str, object]]:
    """Variables for the playbooks that need some."""
    folder, hooks = tmp_path_factory.mktemp("snapshots"), tmp_path_factory.mktemp("hooks")
    return {
        "export.yml": {"export_path": str(tmp_path_factory.mktemp("export"))},
        "recover.yml": {"recover_apply": True},
        "remove_node.yml": {"remove_node_name": "w2"},
        "replace.yml": {"replace_hosts": "w2", "cluster_hook_reinstall": reinstalling_hook(hooks)},
        "self_hosting.yml": {"self_hosting_state": "static_pods"},
        "snapshot.yml": {"snapshot_public_key": create_owner(folder).public, "snapshot_directory": str(folder)},
    }


def run_all(given, *argv):
    """The ended runs as futures, by playbook. They change nothing, so two can run at once."""
    with ThreadPoolExecutor(2) as pool:
        return {
            book: pool.submit(playbook, *argv, *VERBOSE, "-e", json.dumps(variables), book=f"playbooks/{book}")
            for book, variables in given.items()
        }


@pytest.fixture(scope="module")
def checks(options):
    return run_all({book: options.get(book, {}) for book in CHECKABLE}, "--check")


@pytest.fixture(scope="module")
def refusals():
    return run_all({book: variables for book, (variables, _subject, _code) in WRONG.items()})


@pytest.mark.parametrize("book", CHECKABLE)
def test_playbook_succeeds_in_check_mode(checks, book):
    succeed(checks[book].result())


def test_repair_in_check_mode_finds_nothing(checks):
    run = checks["recover.yml"].result()
    assert "No problems." in run.output, run.output.partition("Diagnosis of")[2][:3000]
    assert run.changes == set()


@pytest.mark.parametrize("book", BOOKS)
def test_playbook_refuses_missing_or_invalid_variables(refusals, book):
    run, (_variables, subject, code) = refusals[book].result(), WRONG[book]
    # Not the whole output: after an error in a template, it quotes the task's source with the code.
    errors = [*"\n".join(run.failures).splitlines(), *re.findall(r"^ *Error: .*", run.output, re.MULTILINE)]
    assert any(subject in line and code in line for line in errors), "\n".join([run.output[-2000:], *errors])
    assert (run.code != 0, run.changes) == (True, set())


@pytest.mark.parametrize("book", ["certificates.yml", "encryption.yml", "take_over_etcd.yml", "upgrade.yml"])
def test_playbook_changes_nothing_if_everything_is_current(book: str) -> None:
    run = succeed(playbook(*VERBOSE, book=f"playbooks/{book}"))
    assert run.changes == set()


def test_export_has_no_secret(tmp_path: Path) -> None:
    """The diff has its files, so the search covers them."""
    run = succeed(playbook(*VERBOSE, "-e", f"export_path={tmp_path}", book="playbooks/export.yml"))
    assert "cluster_control_plane_endpoint" in run.output


def test_self_hosting_needs_1_20_and_a_confirmation() -> None:
    run = playbook(*VERBOSE, book="playbooks/self_hosting.yml")
    assert (run.code != 0, run.changes) == (True, set())
    assert ("[Confirmation]" if RELEASE.minor == 20 else "[SelfHostingVersion]") in run.failures[0]


def test_way_back_from_self_hosting_leaves_static_pods_alone() -> None:
    run = succeed(playbook(*VERBOSE, "-e", "self_hosting_state=static_pods", book="playbooks/self_hosting.yml"))
    assert run.changes == set()

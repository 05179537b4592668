# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs that must not leak secrets: a failed join, and every playbook in check mode and with invalid variables.

test_z_secrets.py searches the output of all runs afterwards; see tests/shared/canary.
"""

from __future__ import annotations

import contextlib
import json
import secrets
from collections.abc import Iterator
from pathlib import Path

import pytest
from canary import CHECKED, FAILING, WITHOUT_HOSTS, Canary
from owner import create_owner
from release import RELEASE
from support import CANARY, ROOT, STATE, api, extended, host, lab, playbook, succeed

pytestmark = pytest.mark.usefixtures("cluster")

VERBOSE = ("-vvvv", "--diff")
# test_9_reset.py runs reset.yml in these ways, on the same cluster.
BOOKS = sorted({path.name for path in (ROOT / "playbooks").glob("*.yml")} - {"reset.yml", *WITHOUT_HOSTS})
# They read a snapshot. test_3_snapshot.py runs them.
NEEDS_A_FILE = {"open_snapshot.yml", "rehearse_restore.yml"}
UNKNOWN = {"cluster_kubernetes_version": "1.99.0"}
WRONG = {
    "certificates.yml": {"certificates_days": "?"},
    "encryption.yml": {"encryption_action": "?"},
    "etcd_maintenance.yml": {"etcd_maintenance_force": "?"},
    "health.yml": UNKNOWN,
    "plan.yml": UNKNOWN,
    "reboot.yml": {"reboot_batch": "?"},
    "recover.yml": UNKNOWN,
    "site.yml": UNKNOWN,
    "snapshot.yml": {"snapshot_public_key": "?"},
    "take_over_etcd.yml": {"cluster_configuration": {"etcd": {"local": {"unknown": 1}}}},
    "upgrade.yml": {"upgrade_batch": "?"},
}
NEWCOMER = "w8"
SECRETS = "/api/v1/namespaces/kube-system/secrets"
KUBEADM = "/usr/local/bin/kubeadm"
COPY = "/etc/kubernetes/configuration-copy"
# A kubeadm that prints its configuration with all secrets, and fails.
LEAKING_KUBEADM = f"""#!/bin/sh
[ "$1" != version ] || exec echo {RELEASE.tag}
for word; do case $word in --config=*) tr --delete '\\n' < "${{word#--config=}}" | tee /dev/stderr {COPY} ;; esac; done
echo "{KUBEADM}: out of order" >&2
exit 1
"""


@pytest.fixture(scope="module")
def failed_join(cluster: None, tmp_path_factory: pytest.TempPathFactory) -> str:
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
    lab("power-off", NEWCOMER)


def test_only_root_can_access_cluster_files(cluster: None) -> None:
    assert CANARY.insecure_files() == []


@pytest.fixture(scope="module")
def options(cluster: None, tmp_path_factory: pytest.TempPathFactory) -> dict[str, dict[str, str]]:
    """Variables for the playbooks that need some."""
    folder = tmp_path_factory.mktemp("snapshots")
    return {
        "export.yml": {"export_path": str(tmp_path_factory.mktemp("export"))},
        "remove_node.yml": {"remove_node_name": "w2"},
        "self_hosting.yml": {"self_hosting_state": "static_pods"},
        "snapshot.yml": {"snapshot_public_key": create_owner(folder).public, "snapshot_directory": str(folder)},
    }


@pytest.mark.parametrize("book", [book for book in BOOKS if book not in NEEDS_A_FILE])
def test_playbook_succeeds_in_check_mode(options: dict[str, dict[str, str]], book: str) -> None:
    if (book, CHECKED) not in CANARY.ways:  # otherwise, another test ran it
        given = json.dumps(options.get(book, {}))
        succeed(playbook("--check", *VERBOSE, "-e", given, book=f"playbooks/{book}"))


@pytest.mark.parametrize("book", BOOKS)
def test_playbook_refuses_missing_or_invalid_variables(cluster: None, book: str) -> None:
    if (book, FAILING) not in CANARY.ways:
        run = playbook(*VERBOSE, "-e", json.dumps(WRONG.get(book, {})), book=f"playbooks/{book}")
        assert run.code != 0
        assert run.changes == set()


@pytest.mark.parametrize("book", ["certificates.yml", "encryption.yml", "take_over_etcd.yml", "upgrade.yml"])
def test_playbook_changes_nothing_if_everything_is_current(cluster: None, book: str) -> None:
    run = succeed(playbook(*VERBOSE, book=f"playbooks/{book}"))
    assert run.changes == set()


def test_export_has_no_secret(cluster: None, tmp_path: Path) -> None:
    """The diff has its files, so the search covers them."""
    run = succeed(playbook(*VERBOSE, "-e", f"export_path={tmp_path}", book="playbooks/export.yml"))
    assert "cluster_control_plane_endpoint" in run.output


def test_self_hosting_needs_1_20_and_a_confirmation(cluster: None) -> None:
    run = playbook(*VERBOSE, book="playbooks/self_hosting.yml")
    assert (run.code != 0, run.changes) == (True, set())
    assert ("[Confirmation]" if RELEASE.minor == 20 else "[SelfHostingVersion]") in run.failures[0]


def test_way_back_from_self_hosting_leaves_static_pods_alone(cluster: None) -> None:
    run = succeed(playbook(*VERBOSE, "-e", "self_hosting_state=static_pods", book="playbooks/self_hosting.yml"))
    assert run.changes == set()


@contextlib.contextmanager
def leaks(secret: str) -> Iterator[set[str]]:
    """Put a secret into every kind of place. Yield the expected text of each finding."""
    node = host("w1")
    places = ["/tmp/leak", "/run/leak", "/var/lib/leak"]
    here = [Path.home() / ".ansible/tmp/leak", STATE / "logs/leak", Path("/tmp/leak-of-a-canary"), ROOT / "leak"]
    for place in places:
        node.check_output(f"printf %s > {place}", secret)
    node.check_output("logger --tag=leak %s", secret)
    node.check_output("systemd-run --unit=leak --property=Type=exec sh -c %s", f"sleep 600; : {secret}")
    for path in here:
        path.write_text(secret)
    try:
        yield {
            "/root/tmp/leak: ",
            "/root/run/leak: ",
            "w1/upper/var/lib/leak: ",
            "journal of w1: ",
            "/processes: ",
            "/temporary files: ",
            *(f"{path}: " for path in here),
        }
    finally:
        node.check_output(f"systemctl stop leak; rm {' '.join(places)}")
        for path in here:
            path.unlink()


@pytest.mark.on_demand
def test_search_finds_a_planted_secret_in_every_place(cluster: None) -> None:
    """Uses its own search, because the planted secret is not one of the cluster."""
    canary, secret = Canary(STATE), secrets.token_hex(32)
    canary.known.secret("leak", secret.encode())
    with leaks(secret) as expected:
        with canary.watching():
            pass  # it takes a sample at its end
        found = canary.search()
    for place in expected:
        assert any(place in line for line in found), (place, found)

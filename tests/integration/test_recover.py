# SPDX-License-Identifier: GPL-3.0-or-later
"""The plays of recover.yml on this machine, in a copy of the collection whose actions need no cluster."""

from __future__ import annotations

import json
import shutil
import sys
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import pytest
import yaml
from support import JOBS, ROOT, Run, needs_attention, playbook, succeed

from ansible_collections.kubeadm.ha.plugins.module_utils._common.constants import SNAPSHOTS

FAKED = (
    "internal/inventory_check",
    "internal/recover_plan",
    "internal/etcd_former_data",
    "host_packages",
    "cluster_snapshot",
    "etcd_snapshot",
    "open_snapshot",
    "etcd_restore",
    "control_plane_pods",
    "kubelet_restart",
)
WITHOUT_TASKS = (
    "playbooks/_shared/tasks/read_hosts.yml",
    "playbooks/_site/tasks/plan_again.yml",
    "roles/open_snapshot/tasks/library.yml",
)


@dataclass(frozen=True)
class Copy:
    """A copy of the collection that has its folder of snapshots in ``snapshots``."""

    folder: Path

    @property
    def collection(self) -> Path:
        return self.folder / "ansible_collections/kubeadm/ha"

    @property
    def snapshots(self) -> Path:
        return self.folder / "snapshots"

    def run(self, groups: str = "[control_plane]\ncp1", book: str = "playbooks", **variables: Any) -> Run:
        inventory = self.folder / "hosts.ini"
        inventory.write_text(
            f"{groups}\n[all:vars]\nansible_connection=local\nansible_python_interpreter={sys.executable}\n"
            "cluster_control_plane_endpoint=192.0.2.10:6443\ncluster_kubernetes_version=1.36.2\n"
        )
        return playbook(
            "-e",
            json.dumps(variables),
            inventory=inventory,
            book=str(self.collection / book / "recover.yml"),
            env={"ANSIBLE_COLLECTIONS_PATH": str(self.folder)},
            searched=False,
        )

    def restore(self, **variables: Any) -> Run:
        return self.run(recover_apply=True, fake_restores="cp1", **variables)


@pytest.fixture
def copy(tmp_path: Path) -> Copy:
    made = Copy(tmp_path)
    made.snapshots.mkdir()
    for name in ("extensions", "meta", "playbooks", "plugins", "roles"):
        shutil.copytree(ROOT / name, made.collection / name)
    for path in made.collection.rglob("*.yml"):
        path.write_text(path.read_text().replace(SNAPSHOTS, str(made.snapshots)))
    actions = made.collection / "plugins/action"
    for name in FAKED:
        shutil.copy(Path(__file__).with_name("fake_recovery.py"), actions / f"{name}.py")
    runtime = yaml.safe_load((ROOT / "meta/runtime.yml").read_text())
    for name in FAKED:  # a routed action plugin would win against the fake one
        runtime["plugin_routing"]["modules"].pop(name.replace("/", "."), None)
    (made.collection / "meta/runtime.yml").write_text(yaml.safe_dump(runtime))
    for path in WITHOUT_TASKS:
        (made.collection / path).write_text("[]")
    for phase in yaml.safe_load((ROOT / "playbooks/site.yml").read_text())[1:-1]:
        path = made.collection / "playbooks" / phase["ansible.builtin.import_playbook"]
        path.write_text("- {hosts: '!all', gather_facts: false}")
    return made


def restored(run: Run) -> list[str]:
    return [line["result"]["restored"] for line in run.tasks if "restored" in line["result"]]


@pytest.mark.parametrize("key", ["", None])
def test_blank_private_key_restores_the_named_snapshot(copy: Copy, key: str | None) -> None:
    (copy.snapshots / "recover.db").write_text("older data")
    named = copy.snapshots / "named.db"
    named.write_text("wanted data")
    run = copy.restore(recover_snapshot=str(named), recover_private_key=key)
    assert restored(succeed(run)) == ["wanted data"]
    assert named.exists()


def left(copy: Copy) -> set[str]:
    return {path.name for path in copy.snapshots.iterdir()}


ENCRYPTED = {"recover_snapshot": "new.age", "recover_private_key": "key.txt"}


def test_decrypted_snapshot_is_deleted_after_the_restore(copy: Copy) -> None:
    assert restored(succeed(copy.restore(**ENCRYPTED))) == ["decrypted new.age"]
    assert left(copy) == set()


@pytest.mark.parametrize("action", ["etcd_restore_check", "etcd_restore"])
def test_failed_restore_deletes_the_decrypted_snapshot_and_stops_the_run(copy: Copy, action: str) -> None:
    failed = copy.restore(groups="[control_plane]\ncp1\ncp2", fake_fails=action, **ENCRYPTED)
    assert failed.code != 0
    assert f"{action} has failed" in failed.output
    assert left(copy) == set()
    later = "Stop the API server" if action == "etcd_restore_check" else "Set the statistic"
    assert [line["task"] for line in failed.tasks if later in line["task"]] == []
    assert restored(succeed(copy.restore(**ENCRYPTED))) == ["decrypted new.age"]


WITH_PUBLIC_KEY = {"recover_apply": True, "fake_saves": "cp1", "snapshot_public_key": "age1example"}


def test_repair_that_encrypts_its_copies_succeeds(copy):
    assert "It is encrypted" in succeed(copy.run(**WITH_PUBLIC_KEY)).output


@pytest.mark.parametrize(
    ("action", "subject"), [("cluster_snapshot", "/var/backups/kubeadm.ha/"), ("etcd_former_data", "encryption ")]
)
def test_repair_that_cannot_encrypt_a_copy_finishes_and_then_fails(copy, action, subject):
    run = needs_attention(copy.run(fake_fails=action, **WITH_PUBLIC_KEY))
    assert any("Print a summary" in line["task"] for line in run.tasks)
    assert run.result["status"] == "incomplete"
    (error,) = run.result["errors"]
    assert (error["host"], error["subject"][: len(subject)]) == ("cp1", subject)


def test_repair_deletes_what_earlier_runs_have_decrypted_and_a_diagnosis_does_not(copy: Copy) -> None:
    names = {"recover.db", ".recover.db.part", "etcd.db"}
    for name in names:
        (copy.snapshots / name).write_text("older data")
    succeed(copy.run())
    assert left(copy) == names
    succeed(copy.run(recover_apply=True))
    assert left(copy) == {"etcd.db"}
    assert succeed(copy.run(recover_apply=True)).changes == set()


@pytest.mark.parametrize("name", ["snapshots/recover.db", "link.db"])
def test_snapshot_that_the_user_names_stays(copy: Copy, name: str) -> None:
    (copy.snapshots / "recover.db").write_text("wanted data")
    (copy.folder / "link.db").symlink_to(copy.snapshots / "recover.db")
    assert restored(succeed(copy.restore(recover_snapshot=str(copy.folder / name)))) == ["wanted data"]
    assert left(copy) == {"recover.db"}


@pytest.mark.parametrize("apply", [True, False])
def test_first_control_plane_can_be_in_cluster_dead(copy: Copy, apply: bool) -> None:
    """The job imports the playbook, and both read the result."""
    run = succeed(copy.run("[control_plane]\ncp1\ncp2\n[cluster_dead]\ncp1", JOBS, recover_apply=apply))
    statistics = [line["result"]["ansible_stats"]["data"] for line in run.tasks if "ansible_stats" in line["result"]]
    (result,) = [one for one in statistics if "recover_result" in one]
    assert result["recover_result"]["applied"] is apply
    assert "cp1" not in run.contacted

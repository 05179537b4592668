# SPDX-License-Identifier: GPL-3.0-or-later
"""cluster_backup on small clusters, with the modules latest_snapshot and snapshot_etcd_key.

The tests build on each other.
"""

from __future__ import annotations

import io
import json
import re
import subprocess
import tarfile
import time

import pytest
import s3
import support
from kubelab import settings
from owner import create_owner
from support import eventually, findings, host, succeed

pytestmark = pytest.mark.state("empty")

FIRST, SECOND, THIRD, ETCD = "w7", "w8", "w9", "etcd5"
FOLDER = "/srv/the backups/%n $x"
LEFT = "find /etc/systemd /usr/local /var/lib -maxdepth 3 -name 'kubeadm-ha-backup*'"
LATEST = """
- hosts: all
  tasks:
    - include_role: {name: kubeadm.ha.snapshot, tasks_from: latest}
    - assert: {that: __snapshot_latest is file}
"""


class Site:
    """An inventory that the tests change. No run may show the credentials."""

    def __init__(self, folder, server):
        self.folder, self.server, self.owner = folder, server, create_owner(folder)
        self.backup = {"public_keys": [self.owner.public], "schedule": "yearly", "keep": 2, "s3": server.settings}
        self.groups = {"control_plane": [FIRST]}
        self.variables = {
            "cluster_control_plane_endpoint": f"{settings.HOSTS[FIRST].address}:6443",
            "cluster_virtual_ip": "",
            "cluster_encryption": "secretbox",
            "cluster_control_plane_schedulable": True,
            "cluster_kubeconfig_path": str(folder / "kubeconfig"),
            "snapshot_directory": str(folder / "kept"),
        }
        self.secrets = [server.settings[name][:20] for name in ("access_key", "secret_key")]
        (folder / "inventory").mkdir()
        (folder / "latest.yml").write_text(LATEST)

    def run(self, book, *more, backup=None, **given):
        def change(everything):
            everything["vars"] |= {**self.variables, "cluster_backup": self.backup if backup is None else backup}
            everything["children"] = {group: {"hosts": dict.fromkeys(names)} for group, names in self.groups.items()}

        inventory = support.rewritten(self.folder / "inventory", change)
        path = str(self.folder / "latest.yml") if book == "latest" else f"playbooks/{book}.yml"
        arguments, direct = ("--diff", "-e", json.dumps(given), *more), {"no_proxy": settings.CONTROLLER_ADDRESS}
        run = support.playbook(*arguments, inventory=inventory, book=path, env=direct, searched=False)
        assert not any(one in f"{run.output}{run.tasks}" for one in self.secrets)
        return run

    def cluster_id(self):
        return re.search(r"cluster ([0-9a-f]{12})", self.run("plan").output)[1]

    def downloaded(self):
        (path,) = self.folder.glob("kept/.latest/*/*")
        return path

    def decrypted(self, data):
        return subprocess.check_output(["age", "-d", "-i", self.owner.private], input=data)

    def files(self, path):
        with tarfile.open(fileobj=io.BytesIO(self.decrypted(path.read_bytes()))) as tar:
            return {entry.name: tar.extractfile(entry).read() for entry in tar}


@pytest.fixture(scope="module")
def site(boot, tmp_path_factory):
    boot(FIRST, SECOND, THIRD, ETCD)
    with s3.served(tmp_path_factory.mktemp("s3"), settings.CONTROLLER_ADDRESS) as server:
        yield Site(tmp_path_factory.mktemp("site"), server)


def test_build_stores_a_snapshot_and_a_second_run_changes_nothing(site):
    assert "OnCalendar=yearly UTC" in succeed(site.run("site", "--check")).output
    assert site.server.snapshots == []
    succeed(site.run("site", "-vvvv"))
    again, (snapshot,) = succeed(site.run("site")), site.server.snapshots
    assert again.changes == set()
    assert snapshot.name in again.output.partition("SUMMARY")[2]
    everything = site.decrypted(snapshot.read_bytes()) + host(FIRST).run("journalctl --no-pager").stdout_bytes
    assert not any(one.encode() in everything for one in site.secrets)


def test_wrong_password_fails_the_run_and_the_timer_goes_on(site):
    run = site.run("site", backup=site.backup | {"s3": site.server.settings | {"secret_key": "a-wrong-one"}})
    assert run.code != 0
    assert "cluster_backup.s3.secret_key" in run.output
    host(FIRST).check_output("kubeadm-ha-backup && systemctl start kubeadm-ha-backup")
    assert len(site.server.snapshots) == 2


def test_dead_server_is_in_the_health_report_and_stops_no_repair(site):
    site.server.stop()
    try:
        assert host(FIRST).run("kubeadm-ha-backup").rc == 1
        assert "BackupFailed" in findings(site.run("health"))
        assert "[BackupStore]" in succeed(site.run("recover", recover_apply=True)).output
    finally:
        site.server.start()


def test_rehearsal_reads_the_latest_from_the_bucket_also_with_retired_keys(site):
    succeed(site.run("latest", "--check"))
    succeed(site.run("encryption", encryption_action="rotate"))
    host(FIRST).check_output("kubeadm-ha-backup")
    key = str(site.owner.private)
    succeed(site.run("rehearse_restore", rehearse_restore_snapshot="latest", rehearse_restore_private_key=key))
    assert site.downloaded().read_bytes() == site.server.snapshots[-1].read_bytes()
    assert "etc/kubernetes/kubeadm.ha/encryption/retired.yaml" in site.files(site.downloaded())


def test_restore_gets_a_new_backup_and_deletes_none(site):
    before = site.server.snapshots
    given = {"recover_snapshot": str(before[0]), "recover_private_key": str(site.owner.private)}
    confirmation = re.search(r"recover_confirm=([\w-]+)", site.run("recover", **given).output)[1]
    succeed(site.run("recover", recover_apply=True, recover_confirm=confirmation, **given))
    assert site.server.snapshots[:-1] == before
    assert not [code for code in findings(succeed(site.run("health"))) if code.startswith("Backup")]


def test_each_period_has_one_snapshot_also_with_a_dead_control_plane(site):
    def periods():
        return [(path.name[-24:-11], int(path.name[-11:-9]) // 20) for path in site.server.snapshots]

    site.groups["control_plane"] = [FIRST, SECOND, THIRD]
    site.backup |= {"schedule": "*:*:0/20", "keep": 0}
    succeed(site.run("site"))
    count, began = len(periods()), time.monotonic()
    eventually(lambda: len(periods()) >= count + 2, "two snapshots")
    support.lab("power-off", SECOND)
    eventually(lambda: len(periods()) >= count + 4, "two more", 180)
    assert len({*periods()[count:]}) == len(periods()[count:]) <= (time.monotonic() - began) // 20 + 2
    site.groups["cluster_dead"] = [SECOND]
    assert SECOND not in succeed(site.run("snapshot", snapshot_public_key=site.owner.public)).contacted
    del site.groups["cluster_dead"]
    support.lab("power-on", SECOND)


def test_reset_removes_the_timers_and_latest_needs_no_host(site):
    succeed(site.run("reset", reset_confirm=site.server.snapshots[-1].name.split("-")[1]))
    assert [host(name).check_output(LEFT) for name in site.groups["control_plane"]] == ["", "", ""]
    support.lab("power-off", SECOND, THIRD)
    site.groups["control_plane"] = [SECOND, THIRD]
    succeed(site.run("latest"))
    assert site.downloaded().name == site.server.snapshots[-1].name
    site.downloaded().unlink()


def test_folder_gets_the_key_of_external_etcd(site):
    site.groups = {"control_plane": [FIRST], "etcd": [ETCD]}
    site.variables |= {"cluster_etcd_topology": "external", "cluster_etcd_local": "{{ lab_etcd }}"}
    site.backup = {"public_keys": [site.owner.public], "schedule": "yearly", "keep": 1, "folder": FOLDER}
    site.backup["local_disk"] = True
    succeed(site.run("site"))
    assert succeed(site.run("site")).changes == set()
    host(FIRST).check_output("kubeadm-ha-backup")
    succeed(site.run("latest", "--check"))
    assert host(FIRST).check_output("find %s -type f -printf %%f", FOLDER) == site.downloaded().name
    other = site.folder / "kept/.incoming"  # where runs for all clusters once had their downloads
    other.write_text("of another cluster")
    succeed(site.run("snapshot", snapshot_public_key=[site.owner.public]))
    assert other.read_text() == "of another cluster"
    key = host(ETCD).file("/etc/kubernetes/pki/etcd/ca.key").content
    for path in (site.downloaded(), *site.folder.glob(f"kept/*{site.cluster_id()}*")):
        assert site.decrypted(site.files(path)["etc/kubernetes/pki/etcd/ca.key.age"]) == key


def test_full_disk_costs_no_snapshot(site):
    node, listing = host(FIRST), ("find %s -type f -exec sha256sum {} +", FOLDER)
    before, kilobytes = node.check_output(*listing), int(node.check_output("du -sk %s", FOLDER).split()[0])
    small = f"cp -a %s /srv/copy && mount -t tmpfs -o size={kilobytes + 100}k small %s && cp -a /srv/copy/. %s"
    node.check_output(small, FOLDER, FOLDER, FOLDER)
    assert node.run("kubeadm-ha-backup").rc == 1
    assert node.check_output(*listing) == before
    assert re.search(r"free space at .*\[BackupFailed]", site.run("health").output)
    node.check_output("umount %s", FOLDER)


def test_snapshot_warns_if_the_host_with_that_key_does_not_answer(site):
    site.groups["etcd"] = [SECOND]
    run = site.run("snapshot", snapshot_public_key=site.owner.public)
    site.groups["etcd"] = [ETCD]
    assert "[MissingFiles]" in succeed(run).output


def test_none_removes_the_timer_and_keeps_the_snapshots(site):
    succeed(site.run("site", backup="none"))
    assert host(FIRST).check_output(LEFT) == ""
    assert host(FIRST).check_output("find %s -type f", FOLDER)
    assert "timer |" not in str(succeed(site.run("site", backup="none")).tasks)

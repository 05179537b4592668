# SPDX-License-Identifier: GPL-3.0-or-later
"""The protections of a cluster whose inventory has no variable for them, in site.yml and in upgrade.yml."""

from __future__ import annotations

from dataclasses import replace

import pytest

from ansible_collections.kubeadm.ha.plugins.module_utils._common.versions import Version
from ansible_collections.kubeadm.ha.plugins.module_utils._security import user_backups
from ansible_collections.kubeadm.ha.plugins.module_utils._security.encryption import Keyring
from ansible_collections.kubeadm.ha.plugins.module_utils._security.state import FILES_WITH_SETTINGS
from ansible_collections.kubeadm.ha.plugins.plugin_utils._frame import rolling
from ansible_collections.kubeadm.ha.plugins.plugin_utils._health.finding import State
from ansible_collections.kubeadm.ha.plugins.plugin_utils._input.profile_parts import ENCRYPTION, VARIABLES
from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations.recover.restore.configuration import Configuration
from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations.recover.restore.source import Source
from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations.site.effective import Effective
from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations.upgrade.protections import encryption, plan
from ansible_collections.kubeadm.ha.plugins.plugin_utils._state import in_force
from ansible_collections.kubeadm.ha.plugins.plugin_utils._state.observation import Observation

from .test_profile import HARDENED, KEY, NODES, PLAIN, PLANES, Planned, cluster, flags, wanted

BLANK = {name: Observation(name, f"192.0.2.{number}") for number, name in enumerate(NODES, 1)}
KMS = flags(encryption_provider_config="/etc/kubernetes/files/kms.yaml")
OIDC = {"issuer": "https://login.example.com", "client_id": "kubernetes", "username_claim": "email"}
EVERYTHING = {**HARDENED, "cluster_pod_security": "restricted", "cluster_oidc": OIDC}


def having(seen, host, **security):
    return seen | {host: replace(seen[host], security=replace(seen[host].security, **security))}


def contents_of(asked):
    return {file.path: file.content for file in asked.profile.all_files() if file.path in FILES_WITH_SETTINGS}


def built_with(**given):
    asked = wanted(**given)
    return having(Planned(asked, cluster()).applied(), "cp1", contents=contents_of(asked))


def provider(asked, seen, **options):
    return in_force.settled(asked, seen, **options).profile.on.get(ENCRYPTION)


def test_new_cluster_is_encrypted_without_a_variable():
    assert provider(wanted(), BLANK) == provider(wanted(cluster_security_profile="default"), BLANK) == "secretbox"
    assert provider(wanted(cluster_encryption="aescbc"), BLANK) == "aescbc"


def test_new_cluster_gets_no_key_against_the_inventory_or_its_version():
    patched = wanted()
    patched = replace(patched, details=replace(patched.details, patches={"cp1": {"kube-apiserver": str(KMS)}}))
    old = replace(wanted(), version=Version(25, 1))
    for asked in (wanted(cluster_encryption="none"), wanted(configuration=KMS), patched, old):
        assert provider(asked, BLANK) is None


@pytest.mark.parametrize(("minor", "gap"), [(34, "upgrade.yml encrypts them"), (25, "needs Kubernetes 1.26")])
def test_site_names_the_gap_of_a_running_cluster_and_restarts_nothing(minor, gap):
    asked = in_force.settled(replace(wanted(), version=Version(minor, 3)), cluster())
    made = Planned(asked, cluster())
    assert (made.settings.lines(), made.groups, made.errors) == ([], set(), [])
    assert gap in " ".join(made.steps.lines)


def test_site_finishes_an_encryption_that_has_begun():
    seen = having(cluster(), "cp1", keyring=Keyring(["identity", KEY], configuration=""))
    assert "rewriters" in Planned(in_force.settled(wanted(), seen), seen).groups


def test_missing_variables_change_nothing():
    seen = built_with(**EVERYTHING)
    made = Planned(in_force.settled(wanted(), seen), seen)
    assert (made.settings.lines(), made.groups, made.errors, made.warnings) == ([], set(), [], [])


@pytest.mark.parametrize("part", sorted(VARIABLES))
def test_explicit_value_ends_only_its_own_part(part):
    variable, off, *_others = VARIABLES[part]
    settled = in_force.settled(wanted(**{variable: off}), built_with(**EVERYTHING))
    assert settled.profile.on.keys() == VARIABLES.keys() - {part}


def test_flag_that_would_replace_a_kept_part_is_refused():
    seen = built_with(cluster_pod_security="baseline")
    asked = wanted(configuration=flags(disable_admission_plugins="PodSecurity"))
    assert Planned(in_force.settled(asked, seen), seen).errors == ["ConflictingVariables"]


def test_restore_on_new_machines_keeps_the_parts_of_the_snapshot():
    before = wanted(**EVERYTHING)
    recorded = built_with(**EVERYTHING)["cp1"].settings["cluster"]
    source = Source(path="snapshot", cluster=recorded, labels=[KEY], used_keys=[KEY], contents=contents_of(before))
    restored = Configuration(in_force.settled(wanted(), BLANK, recovers=True), source, BLANK["cp1"]).wanted
    assert restored.profile.on.keys() == VARIABLES.keys()
    assert restored.profile.all_files() == before.profile.all_files()


def test_restore_of_an_unencrypted_snapshot_brings_no_key():
    asked = in_force.settled(wanted(), BLANK, recovers=True)
    source = Source(cluster=cluster()["cp1"].settings["cluster"])
    assert Configuration(asked, source, BLANK["cp1"]).wanted.profile.on == {}


def test_rollback_to_an_old_version_keeps_the_keys_without_the_flag_that_it_lacks():
    seen = built_with(cluster_encryption="secretbox")
    asked = in_force.settled(replace(wanted(), version=Version(25, 1)), seen, recovers=True)
    assert [*Effective(asked, {}).additions["apiServer"]["extraArgs"]] == ["encryption-provider-config"]


@pytest.mark.parametrize(
    ("given", "present", "recovers", "schedule"),
    [
        (None, "", False, in_force.DEFAULT_RENEWAL),
        (None, "Sun 04:00 UTC", False, "Sun 04:00 UTC"),
        (None, "Sun 04:00 UTC", True, "Sun 04:00 UTC"),
        (None, "", True, ""),
        ("", "Sun 04:00 UTC", False, ""),
    ],
)
def test_schedule_of_the_timer(given, present, recovers, schedule):
    seen = cluster()
    seen["cp2"] = replace(seen["cp2"], certificate_timer={"schedule": "", "configured": present})
    asked = replace(wanted(), certificate_renewal=given)
    assert in_force.settled(asked, seen, recovers=recovers).certificate_renewal == schedule


def test_restore_on_new_machines_brings_the_timer_also_after_its_first_control_plane_runs():
    first = cluster()["cp1"]
    seen = BLANK | {"cp1": replace(first, etcd=replace(first.etcd, restore={"etcd": "2", "unfinished": False}))}
    asked = replace(wanted(), certificate_renewal=None)
    assert in_force.settled(asked, seen, recovers=True).certificate_renewal == in_force.DEFAULT_RENEWAL


def upgrade(asked, seen, *, continues=False, backup="unset"):
    asked = replace(asked, details=replace(asked.details, backup=backup))
    state = State(in_force.settled(asked, seen), seen)
    return plan.decide([encryption.offer(state, rolling.Rolling(nodes=[*NODES]))], continues=continues)


def test_upgrade_brings_the_encryption_also_after_an_interruption():
    begun = having(cluster(), "cp1", keyring=built_with(cluster_encryption="secretbox")["cp1"].security.keyring)
    for seen in (cluster(), begun):
        assert upgrade(wanted(), seen).result()["encryption"]["hosts"] == [*PLANES]


def test_upgrade_leaves_an_encrypted_cluster_and_the_choices_of_the_user_alone():
    assert upgrade(wanted(), built_with(cluster_encryption="aescbc")) == plan.Protections()
    assert upgrade(wanted(), cluster(PLAIN | KMS)) == plan.Protections()
    assert upgrade(wanted(cluster_encryption="none"), cluster()) == plan.Protections()


def changed_by_hand():
    seen, manifests = cluster(), cluster(PLAIN | flags(v="4"))["cp2"].control_plane
    return seen | {"cp2": replace(seen["cp2"], control_plane=manifests)}


@pytest.mark.parametrize(
    ("asked", "seen", "reason"),
    [
        (replace(wanted(), version=Version(25, 1)), cluster(), "Kubernetes 1.26"),
        (wanted(["cp1", "w1"]), cluster(), "lacks cp2"),
        (wanted(), having(cluster(), "cp2", missing_library="no answer"), "cp2 cannot install"),
        (wanted(), changed_by_hand(), "--v"),
    ],
)
def test_upgrade_names_why_it_leaves_the_encryption_out(asked, seen, reason):
    protections = upgrade(asked, having(seen, "cp1", user_backups=["/etc/cron.d/etcd"]))
    assert (protections.brought, protections.refusals) == ([], [])
    assert reason in protections.lines()[1]


@pytest.mark.parametrize(
    ("changes", "seen"),
    [
        ({}, having(cluster(), "cp2", user_backups=["/etc/cron.d/etcd"])),
        ({"foreign_etcd": {"endpoints": ["https://192.0.2.9:2379"]}}, cluster()),
    ],
)
def test_user_with_own_backups_chooses_first_unless_an_upgrade_continues(changes, seen):
    asked = replace(wanted(), **changes)
    assert [problem.code for problem in upgrade(asked, seen).refusals] == ["ChoiceNeeded"]
    continued = upgrade(asked, seen, continues=True)
    assert (continued.brought, continued.refusals, len(continued.left_out)) == ([], [], 1)
    assert upgrade(replace(wanted(cluster_encryption="secretbox"), **changes), seen).brought


def test_user_who_has_turned_off_our_backups_chooses_first():
    assert [problem.code for problem in upgrade(wanted(), cluster(), backup="none").refusals] == ["ChoiceNeeded"]


def test_jobs_that_back_up_etcd_are_found_and_others_are_not(tmp_path):
    files = {
        "etc/cron.d/direct": "0 3 * * * root etcdctl snapshot save /srv/etcd.db",
        "var/spool/cron/crontabs/root": f"0 3 * * * {tmp_path}/nightly",
        "nightly": "#!/bin/sh\ntar czf /srv/data.tgz /var/lib/etcd",
        "etc/systemd/system/copy.timer": "[Timer]\nUnit=save.service",
        "etc/systemd/system/save.service": "[Service]\nExecStart=/usr/bin/etcdctl snapshot save /srv/etcd.db",
        "etc/cron.daily/other": "#!/bin/sh\n# not etcd\npg_dump >/srv/backup",
        "etc/cron.weekly/defragment": "#!/bin/sh\netcdctl defrag",
        "etc/systemd/system/kubeadm-ha-backup.timer": "[Timer]",
        "etc/systemd/system/kubeadm-ha-backup.service": "[Unit]\nDescription=Backup of etcd",
    }
    for name, text in files.items():
        (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / name).write_text(text)
    found = [path.removeprefix(f"{tmp_path}/") for path in user_backups.on_host(str(tmp_path))]
    assert found == ["etc/cron.d/direct", "etc/systemd/system/save.service", "var/spool/cron/crontabs/root"]


def test_own_configuration_stays_in_force_until_an_explicit_value_ends_it():
    file = {"path": KMS["apiServer"]["extraArgs"][0]["value"], "content": "kind: EncryptionConfiguration"}
    seen = Planned(wanted(files=[file], configuration=KMS), cluster()).applied()
    assert Planned(in_force.settled(wanted(), seen), seen).settings.lines() == []
    assert "--encryption-provider-config" in Planned(wanted(cluster_encryption="none"), seen).settings.lines()[0]

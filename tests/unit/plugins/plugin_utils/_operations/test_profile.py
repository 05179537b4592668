# SPDX-License-Identifier: GPL-3.0-or-later
"""The plan of site.yml and the health report for the profile, on a cluster that follows each plan."""

from __future__ import annotations

from dataclasses import replace

import pytest

from ansible_collections.kubeadm.ha.plugins.module_utils._common.constants import ENCRYPTION_FILE
from ansible_collections.kubeadm.ha.plugins.module_utils._common.versions import Version
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm.control_plane import SECTIONS
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm.values import find
from ansible_collections.kubeadm.ha.plugins.module_utils._security.encryption import Keyring
from ansible_collections.kubeadm.ha.plugins.module_utils._security.state import Security
from ansible_collections.kubeadm.ha.plugins.plugin_utils._health import checks, security
from ansible_collections.kubeadm.ha.plugins.plugin_utils._health.finding import State
from ansible_collections.kubeadm.ha.plugins.plugin_utils._input import passed_through, profile_input, variables
from ansible_collections.kubeadm.ha.plugins.plugin_utils._input.profile_parts import Profile
from ansible_collections.kubeadm.ha.plugins.plugin_utils._input.wanted import APPLIED, Details, Wanted
from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations.site import build, site
from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations.site import profile_steps as steps
from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations.site.effective import Effective, entry
from ansible_collections.kubeadm.ha.plugins.plugin_utils._state.observation import Observation
from ansible_collections.kubeadm.ha.plugins.plugin_utils._subjects.control_plane import audit_policy, settings

PLANES, NODES = ("cp1", "cp2"), ("cp1", "cp2", "w1")
HARDENED = {"cluster_security_profile": "hardened"}
PLAIN = {"apiVersion": "kubeadm.k8s.io/v1beta4", "kubernetesVersion": "v1.34.3"}
KEY = "secretbox:key1-00000000"
FILE = {"path": "/etc/kubernetes/files/tokens.csv", "content": "a,b,1\n"}


def flags(**named):
    return {"apiServer": {"extraArgs": [{"name": name.replace("_", "-"), "value": one} for name, one in named.items()]}}


def wanted(scope=NODES, files=(), configuration=None, **given):
    applied = {name: {} for name in APPLIED} | {"cluster_configuration": configuration or {}}
    return Wanted(
        Version(34, 3),
        "192.0.2.10:6443",
        frozenset(PLANES),
        workers=frozenset({"w1"}),
        scope=frozenset(scope),
        profile=Profile.of(variables.DEFAULTS | given, [*files], {}, given),
        details=Details(applied=applied),
    )


def cluster(configuration=None, kubelet=None, **state):
    """Hosts whose manifests kubeadm has written from this configuration."""
    configuration = PLAIN if configuration is None else configuration
    text = settings.dump({"kind": "KubeletConfiguration", **(kubelet or {})})
    volumes = {
        pod: {one["name"]: one["mountPath"] for one in find(configuration, f"{section}.extraVolumes") or ()}
        for pod, section in SECTIONS.items()
    }
    pods = {
        "arguments": settings.flags(configuration),
        "mounts": {pod: [*one.values()] for pod, one in volumes.items()},
    }
    path = dict(one.split("=", 1) for one in pods["arguments"]["kube-apiserver"]).get("encryption-provider-config", "")
    keyring = Keyring([KEY] if path == ENCRYPTION_FILE else [], configuration=path, confirmed=True)
    of_planes = {
        "api_answers": True,
        "nodes": {name: {"control_plane": name in PLANES} for name in NODES},
        "settings": {"cluster": settings.dump(configuration), "kubelet": text},
        "control_plane": {**pods, "names": [], "patched": {}},
        "security": Security(volumes=volumes, keyring=keyring, **state),
    }
    of_workers = {"security": Security(parts=state.get("parts", []))}
    return {
        name: Observation(
            name,
            f"192.0.2.{number}",
            has_run=True,
            kubelet={"configuration": text},
            **(of_planes if name in PLANES else of_workers),
        )
        for number, name in enumerate(NODES, 1)
    }


class Planned:
    def __init__(self, asked, seen, joining=()):
        self.asked, effective, plan = asked, Effective(asked, seen), build.Plan(api_host="cp1")
        for host in asked.scope:
            role = build.CONTROL_PLANE if host in PLANES else build.WORKER
            plan.steps[host] = build.Step("join" if host in joining else "nothing", role, "", prepared=True)
        self.digests = {file.path: entry(file)["digest"] for file in asked.profile.all_files()}
        nodes = {host: seen[host] for host in asked.scope if host not in joining}
        more = {"removed": effective.removed, "files": self.digests, "complete": asked.scope >= {*PLANES}}
        plan.settings = settings.decide(effective.applied, asked.version, seen["cp1"].settings, nodes, {}, [], **more)
        self.settings, self.steps = plan.settings, steps.decide(effective, plan)
        self.errors, self.warnings = ([one.code for one in some] for some in steps.check(effective, plan))
        self.groups = {name for name, hosts in vars(self.steps).items() if isinstance(hosts, set) and hosts}
        assert not any(plan.settings.undone.values())

    def applied(self):
        kubelet = settings.load(self.settings.kubelets.get("w1", ""))
        names = self.steps.objects[0]["data"] if self.steps.objects else None
        return cluster(
            self.settings.cluster, kubelet, parts=self.steps.parts["w1"]["after"], files=self.digests, kubelets=names
        )


def health(asked, seen):
    found = checks.run(State(asked, seen), [security.parts, security.hosts, security.files, security.encryption])
    return {(one.status, one.problem.code) for one in found if one.status != "pass"}


def test_default_profile_changes_nothing_also_where_a_person_has_set_the_same_flags():
    own = flags(profiling="false", audit_log_maxage="30", anonymous_auth="true")
    made = Planned(wanted(), cluster(PLAIN | own, {"serverTLSBootstrap": True}))
    assert (made.settings.lines(), made.groups, made.errors, made.warnings) == ([], set(), [], [])


def test_profile_is_applied_once_and_turned_off_again_except_for_the_encryption():
    first = Planned(wanted(**HARDENED), cluster(PLAIN | flags(event_ttl="2h")))
    assert first.groups >= {"kubelets_first", "encryption_keys", "rewriters", "files"}
    assert first.steps.objects[0]["data"]["w1"] == "w1 192.0.2.3"
    second = Planned(wanted(**HARDENED), first.applied())
    assert (second.settings.lines(), second.groups, second.warnings) == ([], set(), [])
    assert health(first.asked, first.applied()) == set()
    assert health(first.asked, cluster()) == {
        ("warn", "SecurityProfile"),
        ("warn", "FileDiffers"),
        ("warn", "EncryptionIncomplete"),
    }
    off = Planned(wanted(cluster_security_profile="default", cluster_encryption="none"), first.applied())
    left = [one.partition("=")[0] for some in settings.flags(off.settings.cluster).values() for one in some]
    assert left == ["event-ttl", "encryption-provider-config", "encryption-provider-config-automatic-reload"]
    assert settings.load(off.settings.kubelets["w1"]) == {"kind": "KubeletConfiguration"}
    assert (off.warnings, "rewriters" in off.groups) == (["EncryptionIncomplete"], False)


def test_run_without_all_nodes_verifies_no_kubelet_starts_no_encryption_and_turns_nothing_off():
    limited = Planned(wanted(["cp1"], **HARDENED), cluster())
    assert not [line for line in limited.settings.lines() if "kubelet-certificate" in line or "encryption" in line]
    assert limited.warnings == ["NodesLeftOut"] * 2
    off = Planned(wanted(PLANES, cluster_encryption="secretbox"), Planned(wanted(**HARDENED), cluster()).applied())
    assert off.settings.lines() == []
    assert "kubelet certificates" in off.steps.parts["cp1"]["after"]


def test_changed_file_changes_the_manifest_and_no_line_shows_it():
    before = Planned(wanted(files=[FILE]), cluster()).applied()
    made = Planned(wanted(files=[FILE | {"content": "other,b,1\n"}]), before)
    assert made.settings.control_planes == [*PLANES]
    (volume,) = made.settings.cluster["apiServer"]["extraVolumes"]
    assert volume["name"] not in before["cp1"].security.volumes["kube-apiserver"]
    assert "other" not in str([made.settings.lines(), made.settings.objects]).replace("another", "")


def test_released_audit_policy_stays_until_the_control_plane_changes():
    asked, path, released = (
        wanted(cluster_encryption="none", cluster_audit_log=True),
        audit_policy.FILE.path,
        "735c9cea15cb",
    )
    new = Planned(asked, cluster())
    assert new.digests[path] != released
    assert f"kubeadm-ha-audit-policy-yaml-{released}" in new.applied()["cp1"].security.volumes["kube-apiserver"]
    old, edited = (cluster(new.settings.cluster, parts=["audit log"], files={path: one}) for one in (released, "0"))
    for seen in (old, {**old, "cp2": new.applied()["cp2"]}):
        kept = Planned(asked, seen)
        assert (kept.settings.lines(), kept.groups, kept.warnings) == ([], set(), ["SecurityProfile"])
        assert health(asked, seen) == set()
    with_flag = wanted(configuration=flags(event_ttl="2h"), cluster_audit_log=True)
    for made in (Planned(with_flag, old), Planned(asked, edited)):
        assert (made.steps.files, made.warnings) == ({*PLANES}, [])


def test_flags_of_the_user_have_precedence_and_their_own_encryption_stays():
    own = flags(encryption_provider_config="/etc/kubernetes/pki/kms.yaml")
    made = Planned(wanted(configuration=flags(audit_log_maxage="7"), **HARDENED), cluster(PLAIN | own))
    found = settings.flags(made.settings.cluster)["kube-apiserver"]
    assert {"audit-log-maxage=7", "encryption-provider-config=/etc/kubernetes/pki/kms.yaml"} <= {*found}
    assert (made.errors, "encryption_keys" in made.groups) == ([], False)
    assert Planned(wanted(cluster_encryption="aescbc"), cluster(PLAIN | own)).errors == ["OwnEncryption"]


def test_other_encryption_does_not_replace_keys_that_are_in_use():
    encrypted = Planned(wanted(cluster_encryption="secretbox"), cluster()).applied()
    own = wanted(files=[FILE], configuration=flags(encryption_provider_config=FILE["path"]))
    assert Planned(own, encrypted).errors == ["OwnEncryption"]


def test_flags_of_kubespray_give_way_or_are_refused():
    made = Planned(wanted(**HARDENED), cluster(PLAIN | flags(anonymous_auth="True")))
    assert "anonymous-auth=True" not in settings.flags(made.settings.cluster)["kube-apiserver"]
    assert Planned(wanted(**HARDENED), cluster(PLAIN | flags(oidc_client_id="a"))).errors == ["ConflictingVariables"]


def test_no_control_plane_joins_without_an_encryption_flag_that_only_manifests_have():
    seen = cluster(PLAIN | flags(encryption_provider_config="/etc/kubernetes/pki/keys.yaml"))
    seen["cp1"] = replace(seen["cp1"], settings=cluster()["cp1"].settings)
    seen["cp2"] = Observation("cp2", "192.0.2.2")
    assert Planned(wanted(), seen, joining=["cp2"]).errors == ["ChangedByHand"]


def test_control_plane_joins_a_cluster_whose_flags_are_a_mapping():
    """kubeadm records them so up to Kubernetes 1.30."""
    recorded = "apiVersion: kubeadm.k8s.io/v1beta3\napiServer: {extraArgs: {profiling: 'false'}}"
    seen = cluster()
    seen["cp1"] = replace(seen["cp1"], settings={**seen["cp1"].settings, "cluster": recorded})
    seen["cp2"] = Observation("cp2", "192.0.2.2")
    assert Planned(wanted(cluster_cis_benchmark=True), seen, joining=["cp2"]).errors == []


def test_health_fails_for_a_server_that_lacks_the_key_of_another():
    asked = wanted(cluster_encryption="secretbox")
    seen = Planned(asked, cluster()).applied()
    newer = replace(seen["cp1"].security.keyring, labels=["secretbox:key2-00000000", KEY])
    seen["cp1"] = replace(seen["cp1"], security=replace(seen["cp1"].security, keyring=newer))
    assert health(asked, seen) == {("fail", "EncryptionKeyLost"), ("warn", "EncryptionIncomplete")}


def test_other_value_of_a_key_fails_the_report_and_stops_the_run():
    asked = wanted(cluster_encryption="secretbox")
    seen = Planned(asked, cluster()).applied()
    for name in PLANES:
        keyring = replace(seen[name].security.keyring, digests={KEY: name})
        seen[name] = replace(seen[name], security=replace(seen[name].security, keyring=keyring))
    assert health(asked, seen) == {("fail", "EncryptionKeyLost")}
    assert Planned(asked, seen).errors == ["EncryptionKeyLost"]


def test_health_warns_if_no_certificate_of_a_kubelet_could_be_renewed():
    asked = wanted(**HARDENED)
    seen = Planned(asked, cluster()).applied()
    seen["cp1"] = replace(seen["cp1"], security=replace(seen["cp1"].security, kubelets={}))
    assert health(asked, seen) == {("warn", "SecurityProfile")}


def test_kubelet_certificates_need_their_signer_and_their_feature():
    asked = wanted(configuration={"controllerManager": {"extraArgs": {"controllers": "*,-csrsigning"}}}, **HARDENED)
    kubelets = {"cluster_kubelet_configuration": {"featureGates": {"RotateKubeletServerCertificate": False}}}
    found = profile_input.check(asked.profile, Version(34, 3), asked.details.applied | kubelets)
    assert [one.code for one in found] == ["ConflictingVariables"] * 2


def test_pod_security_needs_its_plugin():
    asked = wanted(configuration=flags(disable_admission_plugins="Priority,PodSecurity"), **HARDENED)
    (problem,) = profile_input.check(asked.profile, Version(34, 3), asked.details.applied)
    assert (problem.subject, problem.code) == ("Pod Security", "ConflictingVariables")


def test_parts_need_their_version_and_exclude_some_flags():
    asked = wanted(configuration=flags(anonymous_auth="false"), **HARDENED)
    found = profile_input.check(asked.profile, Version(31, 4), asked.details.applied)
    assert [one.code for one in found] == ["UnsupportedSetting", "ConflictingVariables"]


@pytest.mark.parametrize(
    "change",
    [
        *({"path": path} for path in ("a/b", "/etc/a b", "/etc/../a", "/etc/kubernetes", "/etc/kubernetes/pki/ca.key")),
        {"path": "/etc/kubernetes/manifests/a.yaml"},
        *({"path": path} for path in ("/etc/passwd", "/root/.ssh/authorized_keys", "hidden,a,1")),
        {"hidden:a": None},
        {"content": ""},
        {"content": "hidden" * 100_000},
        {"content": "hidden PRIVATE KEY", "secret": False},
        {"pods": ["etcd"]},
        {"pods": "kube-scheduler"},
        {"secret": "no"},
        {"source": "hidden"},
    ],
    ids=lambda change: str(change)[:50],
)
def test_wrong_file_is_refused_without_its_content(change):
    assert passed_through.check("cluster_control_plane_files", [FILE]) == []
    (problem,) = passed_through.check("cluster_control_plane_files", [FILE | change])
    assert "hidden" not in str(problem)


@pytest.mark.parametrize(
    "change",
    [
        {"issuer": "http://a"},
        {"issuer": "https://a/.well-known/b"},
        {"client_id": 1},
        {"ca": "/ca.crt"},
        {"scopes": "a"},
        {"groups_prefix": "system:"},
    ],
    ids=str,
)
def test_wrong_issuer_is_refused(change):
    right = {"issuer": "https://login.example.com/realms/a", "client_id": "kubernetes", "groups_prefix": ""}
    assert passed_through.check("cluster_oidc", right) == []
    assert len(passed_through.check("cluster_oidc", right | change)) == 1


@pytest.mark.parametrize("turns_on", [True, False])
def test_repair_keeps_the_profile_of_the_hosts(turns_on):
    hardened = Planned(wanted(**HARDENED), cluster()).applied()
    seen, asked, present = (
        (cluster(), wanted(**HARDENED), wanted()) if turns_on else (hardened, wanted(), wanted(**HARDENED))
    )
    repairs = replace(asked.details, only_repairs=True)
    assert site._keeps_settings(replace(asked, details=repairs), seen)
    assert not site._keeps_settings(asked, seen)
    assert not site._keeps_settings(replace(present, details=repairs), seen)
    assert Effective(asked, seen).present_profile.on == present.profile.on

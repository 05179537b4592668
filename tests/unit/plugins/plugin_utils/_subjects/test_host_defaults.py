# SPDX-License-Identifier: GPL-3.0-or-later
"""A new host gets a supported containerd and a permissive SELinux. Any other host keeps what it has."""

import json
from dataclasses import replace

import pytest
from ansible.template import Templar

from ansible_collections.kubeadm.ha.plugins.module_utils._common import versions
from ansible_collections.kubeadm.ha.plugins.module_utils._facts import preparation
from ansible_collections.kubeadm.ha.plugins.module_utils._packages import download_check
from ansible_collections.kubeadm.ha.plugins.module_utils._runtime import runtime_releases
from ansible_collections.kubeadm.ha.plugins.plugin_utils._input.inventory import Inventory
from ansible_collections.kubeadm.ha.plugins.plugin_utils._input.runtimes import DEFAULT_CONTAINERD, VERSION, Runtime
from ansible_collections.kubeadm.ha.plugins.plugin_utils._input.wanted import Details, Wanted
from ansible_collections.kubeadm.ha.plugins.plugin_utils._state.observation import Observation
from ansible_collections.kubeadm.ha.plugins.plugin_utils._subjects.bundle import downloads
from ansible_collections.kubeadm.ha.plugins.plugin_utils._subjects.hosts import selinux
from ansible_collections.kubeadm.ha.tests.unit.plugins.helpers.hostvars import task_vars
from ansible_collections.kubeadm.ha.tests.unit.plugins.helpers.role_variables import evaluator

MIRROR = {"cluster_release_url": "https://mirror.example.com"}
GAP, REFUSAL = [("warn", "RuntimeEndOfLife")], [("fail", "PackageRepository")]


def inventory(**variables):
    of_all = {"cluster_kubernetes_version": "1.36.2", "cluster_control_plane_endpoint": "192.0.2.10:6443", **variables}
    groups = {"control_plane": ["cp1"], "workers": [], "load_balancers": [], "etcd": [], "scope": ["cp1"]}
    return Inventory(groups, task_vars({"cp1": of_all}), Templar(None))


def plan(installed="", *, reaches_server=True, has_archives=False, repairs=False, **variables):
    """Return the release that site.yml installs on a host that is no node yet, and its findings."""
    given = inventory(**variables)
    version = versions.parse(given.cluster["cluster_kubernetes_version"])
    asked = downloads.needed(given, "cp1")["programs"]
    lacking = {path: url for path, url in asked.items() if path.endswith("containerd") and not reaches_server}
    machine = {"runtime_releases": {"containerd": installed}, "containerd_archives": has_archives}
    host = Observation("cp1", "", machine=machine, unavailable=lacking)
    runtimes = downloads.runtimes_of(given, version)
    wanted = Wanted(version, "", frozenset({"cp1"}), runtimes=runtimes, details=Details(recovers=repairs))
    findings = [(finding.status, finding.problem.code) for finding in downloads.for_site(wanted, {"cp1": host})]
    return downloads.runtime_version(wanted, "cp1", host), findings


@pytest.mark.parametrize(
    ("given", "release", "findings"),
    [
        ({}, DEFAULT_CONTAINERD, []),
        (MIRROR, DEFAULT_CONTAINERD, []),
        ({VERSION: ""}, DEFAULT_CONTAINERD, []),
        ({"installed": "1.6.20"}, "", []),
        ({"installed": "1.6.20", "has_archives": True}, DEFAULT_CONTAINERD, []),  # after an interruption
        ({"installed": "2.9.0", "has_archives": True}, "", []),
        ({VERSION: "distribution", "reaches_server": False}, "", []),
        ({"reaches_server": False}, DEFAULT_CONTAINERD, REFUSAL),
        ({"reaches_server": False, "repairs": True}, "", GAP),
        ({"reaches_server": False, **MIRROR}, "", GAP),
        ({"reaches_server": False, "cluster_containerd_url": "https://m", **MIRROR}, DEFAULT_CONTAINERD, REFUSAL),
        ({"cluster_kubernetes_version": "1.22.1"}, "", GAP),
        ({"cluster_containerd_settings": {"metrics": {"address": "127.0.0.1:1338"}}}, "", GAP),
    ],
)
def test_host_without_containerd_gets_the_default_or_the_plan_says_why_not(given, release, findings):
    assert plan(**given) == (release, findings)


@pytest.mark.parametrize("is_current", [True, False])
def test_bundle_of_an_earlier_release_still_builds_hosts(tmp_path, is_current):
    path = f"programs/v{DEFAULT_CONTAINERD}/containerd-static-{DEFAULT_CONTAINERD}-linux-amd64.tar.gz"
    files = {path: {"sha256": "0", "size": 1}} if is_current else {}
    (tmp_path / "index.json").write_text(json.dumps({"format": 1, "files": files}))
    assert plan(cluster_bundle=str(tmp_path)) == ((DEFAULT_CONTAINERD, []) if is_current else ("", GAP))


def test_host_with_any_containerd_asks_no_server(tmp_path, monkeypatch):
    monkeypatch.setattr(runtime_releases, "PATH", str(tmp_path))
    monkeypatch.setattr(download_check, "_failure", lambda _url: "no route")
    programs = downloads.needed(inventory(cluster_install_method="packages"), "cp1")["programs"]
    assert len(download_check.unavailable(programs)) == 1
    (tmp_path / "containerd").touch(0o755)
    assert download_check.unavailable(programs) == {}


def test_upgrade_brings_the_patch_release_only_to_hosts_with_an_archive():
    runtime = Runtime.from_variables({}, versions.parse("1.36.2"))
    assert runtime.differs("2.3.4", has_archives=True)
    assert not runtime.differs("2.3.4")
    assert not any(runtime.differs(release, has_archives=True) for release in ("1.7.24", "2.3.99", "2.4.0"))


def test_role_alone_installs_only_the_package_for_the_word_distribution():
    assert evaluator("container_runtime", **{VERSION: "distribution"})("{{ container_runtime_version }}") == ""


NEW = Observation("w1", "", machine={"selinux_enforces": True})


@pytest.mark.parametrize(
    ("host", "chosen", "changes"),
    [
        (NEW, None, True),
        (NEW, "keep", False),
        (replace(NEW, preparation={"differences": [preparation.INTERRUPTED]}), None, True),
        (replace(NEW, preparation={"differences": ["/etc/selinux/config"]}), None, False),
        (replace(NEW, has_run=True), None, False),
        (replace(NEW, has_run=True), "permissive", True),
    ],
)
def test_selinux_changes_only_where_the_plan_says_so(host, chosen, changes):
    assert bool(selinux.lines({"w1": chosen}, {"w1": host})) == changes
    given = {"__preflight_plan": {"default_selinux": selinux.default_for(host)}, "cluster_selinux": chosen}
    assert evaluator("preflight", **given)("{{ preflight_selinux }}") == ("permissive" if changes else "keep")


@pytest.mark.parametrize(
    ("enforces", "present", "target", "warns"),
    [(True, "v1.36.2", "1.37.1", True), (True, "v1.37.1", "1.38.0", False), (False, "v1.36.2", "1.37.1", False)],
)
def test_upgrade_warns_once_of_the_new_labels_of_volumes(enforces, present, target, warns):
    host = replace(NEW, machine={"selinux_enforces": enforces})
    assert bool(selinux.before_upgrade({"w1": present}, selinux.versions.parse(target), {"w1": host})) == warns

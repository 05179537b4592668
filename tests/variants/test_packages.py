# SPDX-License-Identifier: GPL-3.0-or-later
"""Programs from a signed apt repository, and programs that a host already has."""

from __future__ import annotations

from pathlib import Path

import pytest
from release import RELEASE, variables
from support import STATE, Run, host, playbook
from variant_cluster import VARIANTS

pytestmark = pytest.mark.state(VARIANTS)

KEY = "/etc/apt/keyrings/kubernetes.asc"
PACKAGE_VERSION = f"{RELEASE.version}-1.1"
# A valid key that did not sign the repository.
OTHER_KEY = "/usr/share/keyrings/debian-archive-bookworm-stable.gpg"

with_packages = pytest.mark.parametrize("name", ["cp1", "cp2"])


@with_packages
def test_apt_trusts_the_repository_only_with_its_own_key(cluster: None, name: str) -> None:
    source = host(name).file("/etc/apt/sources.list.d/kubernetes.sources").content_string
    assert f"URIs: {variables()['cluster_package_repository']}\n" in source
    assert f"Signed-By: {KEY}\n" in source
    assert "BEGIN PGP PUBLIC KEY BLOCK" in host(name).file(KEY).content_string
    assert host(name).run("grep -rl 'The lab' /etc/apt/trusted.gpg.d /usr/share/keyrings").stdout == ""


@with_packages
def test_packages_have_the_wanted_version_and_are_held(cluster: None, name: str) -> None:
    for package in ("kubeadm", "kubelet", "kubectl"):
        assert host(name).package(package).version == PACKAGE_VERSION
        policy = host(name).check_output(f"apt-cache policy {package}")
        assert f"{PACKAGE_VERSION} 1000" in policy
    assert set(host(name).check_output("apt-mark showhold").split()) == {"kubeadm", "kubelet", "kubectl"}
    assert host(name).package("cri-tools").is_installed
    assert host(name).file("/opt/cni/bin/bridge").exists


@with_packages
def test_kubelet_unit_comes_only_from_the_package(cluster: None, name: str) -> None:
    paths = host(name).check_output("systemctl show kubelet --property=FragmentPath,DropInPaths --value").split()
    assert paths == [
        "/lib/systemd/system/kubelet.service",
        "/usr/lib/systemd/system/kubelet.service.d/10-kubeadm.conf",
    ]
    assert not host(name).file("/usr/local/bin/kubeadm").exists
    assert host(name).service("kubelet").is_enabled


def test_existing_programs_stay(cluster: None) -> None:
    assert not host("w1").package("kubelet").is_installed
    assert not host("w1").file("/etc/apt/sources.list.d/kubernetes.sources").exists
    assert not host("w1").file("/usr/local/bin/kubelet").exists
    assert "/opt/bin/kubelet" in host("w1").check_output("pgrep --list-full kubelet")
    assert host("w1").service("kubelet").is_enabled


def held_packages(on: str, inventory: Path, **arguments: str) -> Run:
    """Run only the module held_packages on one host."""
    words = " ".join(f"{key}={value}" for key, value in arguments.items())
    play = [
        "- hosts: all",
        "  gather_facts: false",
        "  tasks:",
        f"    - kubeadm.ha.held_packages: {words}",
        "      args:",
        f"        packages: {{kubectl: {RELEASE.version}-*}}",
        "",
    ]
    book = STATE / "held_packages.yml"
    book.write_text("\n".join(play))
    return playbook("--limit", on, inventory=inventory, book=str(book))


def test_refuses_a_wrong_key_and_leaves_no_files(cluster: None, inventory: Path) -> None:
    url = variables()["cluster_package_repository"]
    run = held_packages("w1", inventory, name="other", url=url, key=f"file://{OTHER_KEY}")
    assert run.code != 0
    assert "[PackageRepository]" in run.output
    assert "NO_PUBKEY" in run.output
    assert host("w1").run("ls /etc/apt/sources.list.d/other* /etc/apt/keyrings/other*").stdout == ""
    assert not host("w1").package("kubectl").is_installed
    assert host("w1").run("apt-get update").rc == 0


def test_apt_verifies_with_the_key_file_on_the_host(cluster: None) -> None:
    """With another key in its place, apt refuses the repository."""
    shell = host("cp2")
    shell.check_output(f"cp {KEY} /root/key && gpgv --version >/dev/null; rm -f /var/lib/apt/lists/*core:*")
    try:
        shell.check_output(f"ln -sf {OTHER_KEY} {KEY}")
        done = shell.run("apt-get update 2>&1")
        assert done.rc != 0 and "is not signed" in done.stdout
    finally:
        shell.check_output(f"rm {KEY} && cp /root/key {KEY}")
    assert shell.run("apt-get update").rc == 0


NEWER_KUBEADM = f"v1.{RELEASE.minor + 1}.0"
TOO_OLD_KUBELET = f"v1.{RELEASE.minor - RELEASE.kubelet_skew - 1}.0"


@pytest.fixture(scope="module")
def plan_with_other_versions(cluster: None, inventory: Path) -> Run:
    """The plan while w1 and cp2 have other versions of programs in a folder that is first in PATH."""
    fakes = {
        ("w1", "kubeadm"): NEWER_KUBEADM,
        ("w1", "kubelet"): TOO_OLD_KUBELET,
        ("cp2", "kubelet"): f"v{RELEASE.other_patch}",
    }
    for (name, program), says in fakes.items():
        path = f"/usr/local/bin/{program}"
        host(name).check_output(f"printf '#!/bin/sh\\necho {says}\\n' > {path} && chmod +x {path}")
    try:
        return playbook(inventory=inventory, book="playbooks/plan.yml")
    finally:
        for name, program in fakes:
            host(name).check_output(f"rm /usr/local/bin/{program}")


@pytest.mark.parametrize(
    ("program", "found", "code"),
    [("kubeadm", NEWER_KUBEADM, "KubeadmVersion"), ("kubelet", TOO_OLD_KUBELET, "KubeletVersion")],
)
def test_plan_warns_of_version_skew_of_existing_programs(
    plan_with_other_versions: Run, program: str, found: str, code: str
) -> None:
    lines = plan_with_other_versions.output.partition("PLAY RECAP")[0].splitlines()
    (warning,) = [line for line in lines if f"Warning: w1: {program}: found {found} (/usr/local/bin/{program})" in line]
    assert f"[{code}]" in warning


def test_build_refuses_to_change_the_version_of_a_node(plan_with_other_versions: Run) -> None:
    assert plan_with_other_versions.code != 0
    refused = f"cp2: /usr/local/bin/kubelet: found v{RELEASE.other_patch}, expected {RELEASE.tag} [KubeletVersion]."
    assert refused in plan_with_other_versions.output

# SPDX-License-Identifier: GPL-3.0-or-later
"""Git does not take a kubeconfig, and Ansible does not read it as inventory. No host is needed."""

import json
import os
import subprocess
import sys
from pathlib import Path

import pytest

from ansible_collections.kubeadm.ha.tests.unit.plugins.action.test_kubeconfigs import ca_hash, write
from ansible_collections.kubeadm.ha.tests.unit.plugins.helpers.certificates import authority

ROOT = Path(__file__).parents[2]


@pytest.fixture
def site(tmp_path):
    folder = tmp_path / "site"
    folder.mkdir()
    (folder / "hosts.yml").write_text("all: {hosts: {cp1: {ansible_connection: local}}}")
    return folder


def git(folder, *argv):
    return subprocess.run(["git", *argv], cwd=folder, capture_output=True, text=True, check=True).stdout


def taken(folder):
    git(folder, "init")
    git(folder, "add", "--all")
    return {*git(folder, "ls-files").splitlines()}


def ansible(inventory, module, arguments, configuration=None):
    """Run one task. By default, Ansible has its own settings, and not those of this collection."""
    empty = inventory.parent.parent / "empty.cfg"
    empty.touch()
    settings = {"ANSIBLE_CONFIG": str(configuration or empty), "ANSIBLE_COLLECTIONS_PATH": str(ROOT / ".collections")}
    return subprocess.run(
        [Path(sys.executable).with_name("ansible"), "cp1", "-i", inventory, "-m", module, "-a", json.dumps(arguments)],
        env={**os.environ, **settings},
        stdin=subprocess.DEVNULL,
        capture_output=True,
        text=True,
        check=False,
    )


def kubeconfigs(site, path, ca):
    arguments = {"path": str(path), "endpoint": "192.0.2.10:6443", "ca_hash": ca_hash(ca)}
    return ansible(site / "hosts.yml", "kubeadm.ha.kubeconfigs", arguments)


def default_path(inventory, **more):
    run = ansible(inventory, "debug", {"msg": "{{ lookup('kubeadm.ha.kubeconfig_path') }}"}, **more)
    assert (run.returncode, run.stderr) == (0, "")
    return next(Path(word) for word in run.stdout.replace('"', " ").split() if word.startswith("/"))


@pytest.mark.parametrize("name", ["kubeconfig", "admin [a]"])
def test_git_takes_neither_the_kubeconfig_nor_its_former_copy(site, name):
    ca = authority("kubernetes")
    (site / ".gitignore").write_text("notes")
    for file in (name, f"{name}.20260102T030405Z", "notes"):
        write(site / file, ca)
    assert "CHANGED" in kubeconfigs(site, site / name, ca).stdout
    assert taken(site) == {".gitignore", "hosts.yml"}
    assert "SUCCESS" in kubeconfigs(site, site / name, ca).stdout


def test_repository_that_ignores_them_gets_no_further_rule(site):
    ca = authority("kubernetes")
    write(site / "kubeconfig", ca)
    (site.parent / ".gitignore").write_text("kubeconfig*\n")
    git(site.parent, "init")
    assert "SUCCESS" in kubeconfigs(site, site / "kubeconfig", ca).stdout
    assert not (site / ".gitignore").exists()


def test_tracked_kubeconfig_gets_no_new_key(site):
    ca = authority("kubernetes")
    text = write(site / "kubeconfig", ca, days=1)
    assert "kubeconfig" in taken(site)
    run = kubeconfigs(site, site / "kubeconfig", ca)
    assert run.returncode != 0
    assert "[TrackedKubeconfig]" in run.stdout + run.stderr
    assert (site / "kubeconfig").read_text() == text


def test_kubeconfig_of_a_folder_is_not_read_as_inventory(site):
    path = default_path(site)
    path.parent.mkdir()
    write(path, authority("kubernetes"))
    assert default_path(site) == default_path(site / "hosts.yml") == site / ".kube/kubeconfig"


def test_kubeconfig_beside_an_inventory_file_stays_in_use_with_the_folder(site):
    assert default_path(site / "hosts.yml") == site / "kubeconfig"
    for name in ("kubeconfig", "kubeconfig-oidc", "kubeconfig.20260102T030405Z", "alice.kubeconfig"):
        write(site / name, authority("kubernetes"))
    assert default_path(site, configuration=ROOT / "ansible.cfg") == site / "kubeconfig"

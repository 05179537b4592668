# SPDX-License-Identifier: GPL-3.0-or-later
"""The digest of a suite or a test file changes with all that can affect it, and with nothing else."""

from __future__ import annotations

import subprocess
from pathlib import Path

import pytest
from exercised import BY_FILE
from passed import Digests

NAMES = {"unit": "unit", "etcd": "etcd", "e2e": "e2e/test_a.py", "scenarios": "scenarios/test_a.py"}


def write(path, text):
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(text)


@pytest.fixture
def clone(tmp_path):
    subprocess.run(["git", "init", "--quiet", tmp_path], check=True)
    write(tmp_path / ".gitignore", ".cache\n")
    return tmp_path


@pytest.mark.parametrize(
    ("path", "affected"),
    [
        ("plugins/modules/a.py", "unit etcd"),
        ("plugins/callback/a.py", "unit etcd e2e scenarios"),
        ("playbooks/site.yml", "unit etcd e2e scenarios"),
        ("roles/a/tasks/main.yml", "unit etcd e2e scenarios"),
        ("tests/shared/a.py", "unit etcd e2e scenarios"),
        ("tests/conftest.py", "unit etcd e2e scenarios"),
        ("docs/messages.md", "unit"),
        ("unknown/file", "unit etcd e2e scenarios"),
        ("tests/runner/a.py", "unit etcd e2e scenarios"),
        ("tests/e2e/conftest.py", "unit e2e"),
        ("tests/e2e/test_a.py", "unit e2e"),
        ("tests/e2e/test_b.py", "unit"),
        ("tests/etcd/test_b.py", "unit etcd"),
        ("README.md", "unit e2e"),
        ("molecule/etcd/a.yml", "unit scenarios"),
        ("docs/tested.md", "unit"),
        ("changelogs/fragments/a.yml", "unit"),
        (".cache/a", ""),
    ],
)
def test_changed_file_affects_the_suites_that_can_read_it(clone, path, affected):
    write(clone / path, "1")
    before = Digests(clone, {})
    write(clone / path, "2")
    after = Digests(clone, {})
    assert [suite for suite, name in NAMES.items() if before.of(name) != after.of(name)] == affected.split()


PRODUCT = {
    "playbooks/reboot.yml": "- import_playbook: _reboot/hosts.yml",
    "playbooks/_reboot/hosts.yml": "- tasks: [kubeadm.ha.internal.reboot_plan:]",
    "plugins/action/internal/reboot_plan.py": "from ...plugin_utils._operations.reboot import plan",
    "plugins/plugin_utils/_operations/reboot/plan.py": "from .order import batches\nADVICE = 'Run reset.yml.'",
    "plugins/plugin_utils/_operations/reboot/order.py": "",
}
OTHER_OPERATION = ("playbooks/reset.yml", "playbooks/_reset/hosts.yml", "plugins/modules/kubeadm_reset.py")


@pytest.mark.parametrize("test", ["run('playbooks/reboot.yml')", "run('reboot')", "from helper import restart"])
@pytest.mark.parametrize("path", [*PRODUCT, *OTHER_OPERATION])
def test_file_is_repeated_only_for_the_operations_that_it_runs(clone, test, path):
    files = {**PRODUCT, **dict.fromkeys(OTHER_OPERATION, ""), "tests/shared/helper.py": "run('kubeadm.ha.reboot')"}
    for name, text in {**files, "tests/e2e/test_a.py": test}.items():
        write(clone / name, text)
    before = Digests(clone, {}).of("e2e/test_a.py")
    write(clone / path, f"{files[path]}\n# changed")
    assert (Digests(clone, {}).of("e2e/test_a.py") != before) == (path in PRODUCT)


def test_each_file_reaches_the_modules_and_playbooks_that_it_is_known_to_run():
    digests = Digests(Path(__file__).parents[2], {})
    for test, names in BY_FILE.items():
        paths = [Path(path) for path in digests.paths_of(test.removeprefix("tests/"))]
        reached = {path.stem for path in paths if path.parts[0] in ("playbooks", "plugins")}
        assert {name.removesuffix(".yml") for name in names} <= reached, test


@pytest.mark.parametrize(("variable", "counts"), [("KUBERNETES_VERSION", True), ("ADDONS", True), ("KUBESPRAY", False)])
def test_variable_affects_the_suites_that_read_it(clone, variable, counts):
    name = "offline/test_a.py"
    assert (Digests(clone, {variable: "1"}).of(name) != Digests(clone, {}).of(name)) == counts

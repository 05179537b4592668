# SPDX-License-Identifier: GPL-3.0-or-later
"""open_snapshot.yml in check mode, with this machine as the host."""

import json
import os
import subprocess
import sys
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
SAMPLE = "tests/unit/fixtures/snapshots/format1-x25519"


def run(folder, **variables):
    # In place of the package manager.
    (folder / "no_packages.py").write_text('#!/usr/bin/python\n# WANT_JSON\nprint("{}")\n')
    of_hosts = {"ansible_connection": "local", "ansible_python_interpreter": sys.executable}
    (folder / "hosts.json").write_text(json.dumps({"all": {"vars": of_hosts}, "control_plane": {"hosts": {"cp1": {}}}}))
    variables["package_manager"] = "ansible.legacy.no_packages"
    given = json.dumps({f"open_snapshot_{name}": value for name, value in variables.items()})
    command = [Path(sys.executable).with_name("ansible-playbook"), "playbooks/open_snapshot.yml", "--check", "--diff"]
    return subprocess.run(
        [*command, "-i", folder / "hosts.json", "-e", given],
        cwd=ROOT,
        env={**os.environ, "ANSIBLE_LIBRARY": str(folder), "ANSIBLE_CONFIG": str(ROOT / "ansible.cfg")},
        stdin=subprocess.DEVNULL,
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        text=True,
        check=False,
    )


def test_playbook_opens_a_snapshot_of_format_1(tmp_path):
    done = run(tmp_path, host="cp1", file=f"{SAMPLE}.bin", private_key=f"{SAMPLE}.key", dest=f"{tmp_path}/etcd.db")
    assert done.returncode == 0, done.stdout
    assert f"+{tmp_path}/etcd.db" in done.stdout


def test_playbook_refuses_a_host_that_the_inventory_lacks(tmp_path):
    done = run(tmp_path, host="cp11", file="a", private_key="b")
    assert done.returncode != 0
    assert "found cp11, expected a host" in " ".join(done.stdout.split())

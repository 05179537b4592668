# SPDX-License-Identifier: GPL-3.0-or-later
"""Ansible skips a play without hosts silently. A scheduled operation must not report that as a success."""

import pytest
from support import playbook


@pytest.mark.parametrize("book", ["certificates", "reboot", "recover", "rehearse_restore", "reset", "upgrade"])
def test_operation_refuses_an_inventory_without_its_groups(tmp_path, book):
    inventory = tmp_path / "hosts.ini"
    inventory.write_text("[masters]\ncp1 ansible_ssh_executable=false\n")
    run = playbook(
        "-e", "rehearse_restore_private_key=key.txt", inventory=inventory, book=f"playbooks/{book}.yml", searched=False
    )
    assert run.code != 0
    assert "[MissingHosts]" in run.output
    assert "The inventory has masters." in run.output

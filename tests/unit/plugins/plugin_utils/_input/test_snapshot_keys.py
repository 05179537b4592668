# SPDX-License-Identifier: GPL-3.0-or-later
"""The keys with which an upgrade encrypts its snapshot."""

import pytest

from ansible_collections.kubeadm.ha.plugins.module_utils._common import age
from ansible_collections.kubeadm.ha.plugins.plugin_utils._input import snapshot_keys

FIRST, SECOND = (age.recipient_from(bytes([byte]) * 32) for byte in (1, 2))


def test_keys_of_the_timer_and_of_a_file_both_count(tmp_path):
    (tmp_path / "keys.txt").write_text(f"\ufeff# the team\r\n{SECOND}\r\n")
    keys, warnings = snapshot_keys.of({"public_keys": [FIRST], "folder": "/srv"}, str(tmp_path / "keys.txt"))
    assert (set(keys.split()), warnings) == ({FIRST, SECOND}, [])


@pytest.mark.parametrize("value", ["AGE-SECRET-KEY-1QQQ", "/nowhere/key.pub", ["age1cut"], {"key": FIRST}, 5])
def test_unusable_value_is_a_warning_that_does_not_show_it(value):
    keys, (warning,) = snapshot_keys.of(None, value)
    assert (keys, warning.code) == ("", "EncryptionKey")
    assert str(value) not in str(warning)


def test_wrong_entry_does_not_cost_the_encryption():
    keys, (warning,) = snapshot_keys.of(None, [FIRST, "/nowhere/key.pub"])
    assert keys == FIRST
    assert "entry 2" in warning.found

# SPDX-License-Identifier: GPL-3.0-or-later
"""The module cluster_backup on a host without python3-cryptography."""

import json
from unittest.mock import Mock

import pytest

from ansible_collections.kubeadm.ha.plugins.modules import cluster_backup


@pytest.mark.parametrize("is_local", [True, False])
def test_missing_package_fails_only_backups_that_the_user_has_configured(monkeypatch, is_local):
    module = Mock(params={"settings": json.dumps({"local": is_local})}, check_mode=False)
    module.exit_json.side_effect = module.fail_json.side_effect = SystemExit
    monkeypatch.setattr(cluster_backup, "AnsibleModule", lambda **_options: module)
    monkeypatch.setattr(cluster_backup.age, "IMPORT_ERROR", "no such module")
    with pytest.raises(SystemExit):
        cluster_backup.main()
    assert (module.warn.called, module.fail_json.called) == (is_local, not is_local)

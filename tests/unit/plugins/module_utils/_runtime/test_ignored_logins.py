# SPDX-License-Identifier: GPL-3.0-or-later
"""Logins for registries that containerd does not read."""

import pytest

from ansible_collections.kubeadm.ha.plugins.module_utils._runtime import containerd_imports


@pytest.mark.parametrize("plugin", [containerd_imports.CRI_V1, containerd_imports.CRI_IMAGES])
def test_login_that_the_dump_lacks_is_named(plugin):
    written = {plugin: {"registry": {"configs": {"example.com": {"auth": {"username": "a", "password": "b"}}}}}}
    assert containerd_imports.ignored_logins(written, written) == []
    assert containerd_imports.ignored_logins(written, {plugin: {"registry": {}}}) == ["example.com"]

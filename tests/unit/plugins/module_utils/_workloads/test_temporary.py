# SPDX-License-Identifier: GPL-3.0-or-later
"""A probe waits for an API server that has just started, but not for a policy."""

import pytest

from ansible_collections.kubeadm.ha.plugins.module_utils._common.https_json import RequestFailed
from ansible_collections.kubeadm.ha.plugins.module_utils._workloads import temporary

NO_ROLES_YET = 'configmaps "kubeadm-config" is forbidden: User "kubernetes-admin" cannot get resource "configmaps"'
QUOTA = 'pods "probe" is forbidden: exceeded quota: none, requested: pods=1, used: pods=0, limited: pods=0'


def forbidden_once(message):
    errors = [RequestFailed(message, 403)]

    def request():
        if errors:
            raise errors.pop()
        return "answer"

    return request


def test_api_server_without_its_roles_is_asked_again():
    assert temporary.with_retries(forbidden_once(NO_ROLES_YET)) == "answer"


def test_quota_ends_the_probe_at_once():
    with pytest.raises(RequestFailed, match="quota"):
        temporary.with_retries(forbidden_once(QUOTA))

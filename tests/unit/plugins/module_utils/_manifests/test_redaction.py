# SPDX-License-Identifier: GPL-3.0-or-later
"""Errors of the API server must not show the values of an object."""

from ansible_collections.kubeadm.ha.plugins.module_utils._manifests import redaction


def test_one_line_of_a_longer_secret_is_hidden():
    text = "token: averyveryverylongword\n  login: admin open-sesame\n"
    wanted = {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "shop"}, "data": {"file": text}}
    shown = redaction.without_values('denied the line "login: admin open-sesame" of shop', wanted, None)
    assert shown == 'denied the line "(not shown)" of shop'

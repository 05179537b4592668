# SPDX-License-Identifier: GPL-3.0-or-later
"""A restore of a snapshot that was taken while a bootstrap token was valid."""

from ansible_collections.kubeadm.ha.plugins.module_utils._rebuild import objects


def field(number, content):
    return bytes([number << 3 | 2, len(content)]) + content


def test_server_changes_and_the_signature_of_a_token_stays():
    kubeconfig = field(1, b"kubeconfig") + field(2, b"clusters:\n- cluster:\n    server: https://old\n")
    signature = field(1, b"jws-kubeconfig-abcdef") + field(2, b"header..signature")
    stored = b"k8s\0" + field(2, field(2, signature) + field(2, kubeconfig))
    restored = objects.with_server(stored, "https://new")
    assert signature in restored and b"https://new" in restored and b"https://old" not in restored

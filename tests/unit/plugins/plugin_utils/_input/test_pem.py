# SPDX-License-Identifier: GPL-3.0-or-later
"""A CA in the inventory passes in each form that Go reads, and a damaged one does not."""

import pytest

from ansible_collections.kubeadm.ha.plugins.plugin_utils._input import pem


@pytest.mark.parametrize("line_end", ["\n", "\r\n", " \n", "\n\n"])
def test_whole_certificates_pass(ca, line_end):
    assert pem.has_only_whole_certificates(f"# Zoë\n{ca.pem}{ca.pem}".replace("\n", line_end))


def test_damaged_certificate_is_found_beside_whole_ones(ca):
    lines = ca.pem.splitlines(keepends=True)
    for damaged in ("".join(lines[:3]), "".join(lines[:3] + lines[4:])):
        assert not pem.has_only_whole_certificates(ca.pem + damaged)
        assert not pem.has_only_whole_certificates(damaged + ca.pem)
    assert not pem.has_only_whole_certificates("/etc/ca.crt")

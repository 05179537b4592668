# SPDX-License-Identifier: GPL-3.0-or-later
"""The check of the credentials of Calico's plugin."""

import base64

import pytest

from ansible_collections.kubeadm.ha.plugins.module_utils._inspection import node_network
from ansible_collections.kubeadm.ha.tests.unit.plugins.helpers import https_server
from ansible_collections.kubeadm.ha.tests.unit.plugins.helpers.certificates import authority

STATUSES = {"Bearer valid": 200, "Bearer expired": 401, "Bearer during-an-outage": 503}


@pytest.fixture
def why_refused(ca, tmp_path):
    def ask(token, trusted=ca):
        url = server.url.replace(https_server.ADDRESS, f"[{https_server.ADDRESS}]")
        data = base64.b64encode(trusted.pem.encode()).decode()
        path = tmp_path / "kubeconfig"
        cluster = f'- cluster:\n    server: {url}\n    certificate-authority-data: "{data}"\n'
        path.write_text(f"clusters:\n{cluster}users:\n- user:\n    token: {token}\n")
        return node_network.why_refused(str(path), 5)

    with https_server.serve(lambda request: (STATUSES[request.authorization], {}), ca, tmp_path) as server:
        yield ask


def test_only_a_refusal_counts_against_the_token(why_refused):
    assert why_refused("valid") == why_refused("during-an-outage") == ""
    assert why_refused("expired") == "a token that the API refuses"


def test_former_ca_is_named(why_refused):
    assert why_refused("valid", authority("former")).startswith("a CA that has not signed")


@pytest.mark.parametrize("optional", [True, False])
def test_file_with_the_node_name_is_needed_unless_it_is_optional(tmp_path, optional):
    path = str(tmp_path / "nodename")
    plugin = {"type": "calico", "nodename_file": path, "nodename_file_optional": optional}
    assert list(node_network.observe([plugin], 1).file_faults) == ([] if optional else [path])

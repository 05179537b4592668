# SPDX-License-Identifier: GPL-3.0-or-later
"""Which API servers get the flag that ends their watches. operations/test_upgrade.py stops a real one."""

import pytest

from ansible_collections.kubeadm.ha.plugins.module_utils._common import versions
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm.orderly_stop import FLAG, with_flag

VERSION = versions.parse("1.27.0")


@pytest.mark.parametrize(
    ("api", "flags", "expected"),
    [
        ("v1beta4", None, [{"name": FLAG, "value": "20s"}]),
        ("v1beta4", [{"name": "v", "value": "2"}], [{"name": "v", "value": "2"}, {"name": FLAG, "value": "20s"}]),
        ("v1beta3", None, {FLAG: "20s"}),
        ("v1beta3", {"v": "2"}, {"v": "2", FLAG: "20s"}),
        ("v1beta4", [{"name": FLAG, "value": "0s"}], [{"name": FLAG, "value": "0s"}]),
    ],
)
def test_flag_is_added_in_the_form_of_the_configuration_unless_the_user_has_set_it(api, flags, expected):
    cluster = {"apiVersion": f"kubeadm.k8s.io/{api}", "apiServer": {"certSANs": ["api"], "extraArgs": flags}}
    assert with_flag(cluster, VERSION)["apiServer"] == {"certSANs": ["api"], "extraArgs": expected}


def test_api_server_that_does_not_know_the_flag_does_not_get_it():
    assert with_flag({}, versions.parse("1.26.15")) == {}

# SPDX-License-Identifier: GPL-3.0-or-later
"""Which API servers get the flags for an orderly stop. operations/test_upgrade.py stops a real one."""

import pytest

from ansible_collections.kubeadm.ha.plugins.module_utils._common import versions
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm.orderly_stop import with_flags

VERSION = versions.parse("1.27.0")
DELAY, PERIOD = "shutdown-delay-duration", "shutdown-watch-termination-grace-period"
ADDED = {DELAY: "3s", PERIOD: "20s"}


def listed(flags):
    return [{"name": name, "value": value} for name, value in flags.items()]


@pytest.mark.parametrize(
    ("api", "flags", "expected"),
    [
        ("v1beta4", None, listed(ADDED)),
        ("v1beta4", listed({"v": "2"}), listed({"v": "2", **ADDED})),
        ("v1beta3", None, ADDED),
        ("v1beta3", {"v": "2"}, {"v": "2", **ADDED}),
        ("v1beta4", listed({PERIOD: "0s"}), listed({PERIOD: "0s", DELAY: "3s"})),
    ],
)
def test_flag_is_added_in_the_form_of_the_configuration_unless_the_user_has_set_it(api, flags, expected):
    cluster = {"apiVersion": f"kubeadm.k8s.io/{api}", "apiServer": {"certSANs": ["api"], "extraArgs": flags}}
    assert with_flags(cluster, VERSION)["apiServer"] == {"certSANs": ["api"], "extraArgs": expected}


def test_api_server_that_does_not_know_the_flag_does_not_get_it():
    assert with_flags({}, versions.parse("1.26.15")) == {}

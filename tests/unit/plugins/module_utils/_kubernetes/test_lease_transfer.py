# SPDX-License-Identifier: GPL-3.0-or-later
"""The races of a transfer. tests/virtual_ip/test_kube_vip.py has real candidates."""

import copy

import pytest

from ansible_collections.kubeadm.ha.plugins.module_utils._common.https_json import RequestFailed
from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes.lease_transfer import transfer


class Election:
    """A Lease that its holder renews after each write if it runs, and once just before the write ``races``."""

    def __init__(self, holder, running, races=0):
        self.lease = {"version": 0, "spec": {"holderIdentity": holder, "renewTime": 0}}
        self.running, self.races, self.writes = running, races, 0

    def renew(self):
        self.lease["version"] += 1
        self.lease["spec"]["renewTime"] += 1

    def get(self, _path):
        return copy.deepcopy(self.lease)

    def replace(self, path, lease):
        self.writes += 1
        if self.writes == self.races:
            self.renew()
        if lease["version"] != self.lease["version"]:
            raise RequestFailed("the object has been modified", 409)
        self.lease = copy.deepcopy({**lease, "version": lease["version"] + 1})
        written = self.get(path)
        if lease["spec"]["holderIdentity"] in self.running:
            self.renew()
        return written


@pytest.mark.parametrize(
    ("election", "holder"),
    [
        pytest.param(("cp1", ["cp1", "cp2"]), "cp2", id="candidate runs"),
        pytest.param(("cp1", ["cp1"]), "cp1", id="candidate is dead"),
        pytest.param(("cp1", ["cp1", "cp2"], 1), "cp2", id="leader renews during the offer"),
        pytest.param(("cp1", ["cp1"], 2), "cp2", id="candidate accepts at the last moment"),
        pytest.param(("cp3", ["cp1"]), "cp1", id="interrupted offer to a dead candidate"),
    ],
)
def test_lease_ends_with_a_holder_that_renews_it(election, holder):
    api = Election(*election)
    assert transfer(api, "lease", "cp1", "cp2", 0.3) == (holder != "cp1")
    assert api.lease["spec"]["holderIdentity"] == holder

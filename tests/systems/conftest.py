# SPDX-License-Identifier: GPL-3.0-or-later
"""Each cluster of this suite gets a lab of its own."""

from __future__ import annotations

import functools

import pytest
from support import ROOT, lab, playbook, rewritten


@pytest.fixture(scope="module")
def new_lab(boot, keeps_lab, tmp_path_factory):
    """Boots the hosts of these groups, and returns a function that runs playbooks for them."""

    def create(groups, own=None, **variables):
        def change(everything):
            everything["vars"].update(variables)
            everything["children"] = {
                group: {"hosts": {name: (own or {}).get(name) for name in names}} for group, names in groups.items()
            }

        if not keeps_lab:
            lab("down")  # a file can build several clusters
        boot(*sorted({name for names in groups.values() for name in names}))
        source = ROOT / "inventories" / ("lab_external_etcd" if "etcd" in groups else "lab")
        return functools.partial(playbook, inventory=rewritten(tmp_path_factory.mktemp("inventory"), change, source))

    return create

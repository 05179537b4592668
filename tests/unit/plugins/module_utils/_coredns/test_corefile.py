# SPDX-License-Identifier: GPL-3.0-or-later
"""A change of the Corefile touches only the named parts."""

import pytest

from ansible_collections.kubeadm.ha.plugins.module_utils._coredns import corefile, settings

TEXT = """\
import custom/*.server
Own.Example.:53 { # a } in a comment
    forward . 192.0.2.9
}
.:53 {
    log . "{remote} } #"
    # forward . 192.0.2.8
    forward . /etc/resolv.conf {
       max_concurrent 1000
    }
}
"""


def test_only_the_forwarders_of_the_root_zone_change():
    changed = corefile.with_forwarders(TEXT, ["192.0.2.1", "[2001:db8::1]:53"])
    assert changed == TEXT.replace("/etc/resolv.conf", "192.0.2.1 [2001:db8::1]:53")


def test_single_forwarder_differs_from_the_default_file_of_kubeadm():
    changed = corefile.with_forwarders(TEXT, ["192.0.2.1"])
    assert "forward . 192.0.2.1 192.0.2.1 {" in changed
    assert corefile.forwarders(changed) == ["192.0.2.1"]


def test_removal_gives_the_former_text_back():
    changed = settings.changed_corefile(TEXT, {"forwarders": "192.0.2.1", "zones.lan": "hosts {\n  192.0.2.2 a.lan\n}"})
    assert corefile.zones(changed) == {
        "own.example": corefile.zones(TEXT)["own.example"],
        "lan": "hosts {\n  192.0.2.2 a.lan\n}",
    }
    assert settings.changed_corefile(changed, {"forwarders": "/etc/resolv.conf", "zones.lan": None}) == TEXT


@pytest.mark.parametrize("body", ["errors\n}\n. {\nwhoami", "hosts {", "errors\n}", 'log "open'])
def test_zone_cannot_reach_beyond_its_block(body):
    assert not corefile.is_body(body)


def test_other_spelling_is_no_change():
    wanted = {"zones.lan": 'log "." # all\ncache 5', "resources.limits.cpu": "0.5", "replicas": "3"}
    present = {"zones.lan": "  log .\n  cache 5\n", "resources.limits.cpu": "500m", "replicas": "2"}
    assert settings.differing(wanted, present) == {"replicas": "3"}

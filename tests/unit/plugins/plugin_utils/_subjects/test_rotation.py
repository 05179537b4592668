# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs of encryption.yml on simulated control planes, interrupted anywhere and followed by any other action."""

from __future__ import annotations

import itertools
from dataclasses import dataclass, field, replace

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from ansible_collections.kubeadm.ha.plugins.module_utils._common.constants import ENCRYPTION_FILE
from ansible_collections.kubeadm.ha.plugins.module_utils._security.encryption import Keyring
from ansible_collections.kubeadm.ha.plugins.modules.internal.encryption_keys import labels_after
from ansible_collections.kubeadm.ha.plugins.plugin_utils._subjects.control_plane import key_rotation

HOSTS = ("cp1", "cp2", "cp3")
OLD, NEW = "secretbox:key1-00000000", "secretbox:key2-00000001"
ACTIONS = [
    ("rotate", "secretbox"),
    ("rotate", "aescbc"),
    ("rewrite", "secretbox"),
    ("rewrite", "none"),
    ("disable", "none"),
]


def ring(*labels, **more):
    return replace(Keyring([*labels], configuration=ENCRYPTION_FILE, confirmed=True), **more)


@dataclass
class Cluster:
    """An API server loads its file at any time after a change. Clients write all the time."""

    files: dict
    loaded: dict
    etcd: set
    salts: object = field(default_factory=itertools.count)

    def plan(self, action, provider):
        rings = {host: ring(*self.files[host], confirmed=self.files[host] == self.loaded[host]) for host in HOSTS}
        return key_rotation.decide(action, provider, rings, self.etcd, (), f"{next(self.salts):08x}")

    def steps(self, made, order):
        options = {"target": made.target, "needed": made.needed}
        for stage in made.stages:
            if stage == "rewrite":
                self.etcd = {self.loaded[order[0]][0]}
                yield
            for host in order if stage in ("share", "read", "write", "drop") else ():
                assert stage != "write" or made.target in self.files[host]
                assert stage != "drop" or self.etcd == {made.target}
                self.files[host] = labels_after({**options, "stage": stage}, self.files[host])
                yield
                if stage != "share":
                    self.loaded[host] = self.files[host]
                    yield

    def serve(self):
        states = [*self.files.values(), *self.loaded.values()]
        self.etcd |= {labels[0] for labels in states}
        assert all(self.etcd <= {*labels} for labels in states)


@settings(max_examples=300)
@given(
    st.sampled_from([OLD, "identity"]),
    st.lists(st.tuples(st.sampled_from(ACTIONS), st.integers(0, 22), st.permutations(HOSTS)), max_size=4),
    st.sampled_from(ACTIONS),
)
def test_every_server_can_always_read_every_secret_and_the_last_run_finishes(first, interrupted, last):
    cluster = Cluster({host: [first] for host in HOSTS}, {host: [first] for host in HOSTS}, {first})
    for (action, provider), steps, order in [*interrupted, (last, None, HOSTS)]:
        made = cluster.plan(action, provider)
        assert made.refusals == []
        for _step in itertools.islice(cluster.steps(made, order), steps):
            cluster.serve()
    assert cluster.etcd == {made.target}
    assert all(labels == [made.target] for labels in cluster.loaded.values())
    assert cluster.plan("rewrite", last[1]).stages == []
    if last != ("rewrite", "none"):
        assert made.target.partition(":")[0] == last[1].replace("none", "identity")


def decide(action="rotate", provider="secretbox", used=(OLD,), absent=(), **rings):
    return key_rotation.decide(action, provider, dict.fromkeys(HOSTS, ring(OLD)) | rings, used, absent, "00000001")


def test_repeated_command_finishes_a_rotation_without_another_key():
    assert (decide().target, decide().stages[0]) == (NEW, "create")
    assert (decide(cp2=ring(OLD, NEW)).target, decide(cp2=ring(OLD, NEW)).stages[0]) == (NEW, "share")


def test_inventory_without_encryption_decrypts_nothing():
    assert decide("rewrite", "none").stages == []


def test_retired_key_returns_if_etcd_needs_it():
    made = decide("rewrite", **dict.fromkeys(HOSTS, ring(NEW, retired=[OLD])))
    assert (made.needed, made.target, made.refusals) == ([NEW, OLD], NEW, [])


def test_running_servers_without_the_flag_keep_writing_plain_text_at_first():
    made = decide("share", used=["identity"], **dict.fromkeys(HOSTS, Keyring(configuration="")))
    assert made.needed == ["identity", "secretbox:key1-00000001"]


@pytest.mark.parametrize(
    ("changes", "code"),
    [
        ({"absent": ["cp4"]}, "ControlPlaneLeftOut"),
        ({"action": "disable"}, "ConflictingVariables"),
        ({"provider": "none"}, "ConflictingVariables"),
        ({"cp2": Keyring(configuration="")}, "EncryptionIncomplete"),
        ({"cp2": ring(damaged=ENCRYPTION_FILE)}, "DamagedFile"),
        ({"cp2": Keyring(configuration="/etc/kms.yaml")}, "OwnEncryption"),
        ({"used": [OLD, "aescbc:other"]}, "EncryptionKeyLost"),
        ({"action": "share", "used": (), **dict.fromkeys(HOSTS, ring())}, "EncryptionKeyLost"),
    ],
)
def test_refuses(changes, code):
    assert [problem.code for problem in decide(**changes).refusals] == [code]

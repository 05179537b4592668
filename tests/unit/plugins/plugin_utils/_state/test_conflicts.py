# SPDX-License-Identifier: GPL-3.0-or-later
"""Conflicts between the hosts and the inventory."""

from __future__ import annotations

import pytest
from hypothesis import given
from hypothesis import strategies as st

from ansible_collections.kubeadm.ha.plugins.module_utils._common import versions
from ansible_collections.kubeadm.ha.plugins.module_utils._pki import files as pki
from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations.site import build, site
from ansible_collections.kubeadm.ha.plugins.plugin_utils._state import conflicts

CONTAINERD, DOCKERSHIM = "/run/containerd/containerd.sock", "/var/run/dockershim.sock"
HOSTS = ("cp1", "cp2", "w1")
sockets = st.sampled_from([None, CONTAINERD, f"unix://{CONTAINERD}", DOCKERSHIM, "/run/dockershim.sock"])


def plain(socket: str) -> str:
    return socket.removeprefix("unix://").replace("/var/run/", "/run/")


@given(st.dictionaries(st.sampled_from(HOSTS), sockets), st.dictionaries(st.sampled_from(HOSTS), sockets.filter(bool)))
def test_other_runtimes_are_reported_for_hosts_in_scope(found: dict[str, str | None], asked: dict[str, str]) -> None:
    wanted = build.Wanted(versions.Version(20, 2), "lb:6443", frozenset(HOSTS), cri_sockets=asked)
    seen = {host: build.Observation(host, "192.0.2.1", cri_socket=socket) for host, socket in found.items()}
    refused = {problem.host for problem in conflicts.other_runtimes(wanted, seen)}
    assert refused == {
        host
        for host, socket in asked.items()
        if (there := found.get(host)) is not None and plain(there) != plain(socket)
    }


@pytest.mark.parametrize(("uuid", "found"), [("a", "the same machine as w1"), ("b", "10.0.2.15, also on w1")])
def test_one_machine_with_two_names_differs_from_a_copied_disk(uuid: str, found: str) -> None:
    """The advice for copies, another node name and another address, would not help."""
    machine = {"machine_id": "m", "product_uuid": "a", "addresses": ["10.0.2.15"]}
    seen = {
        "cp1": build.Observation("one", "10.0.2.15", machine={**machine, "product_uuid": uuid}),
        "w1": build.Observation("one" if uuid == "a" else "two", "10.0.2.15", machine=machine),
    }
    problems = conflicts.duplicates(seen)
    assert [(problem.host, problem.code) for problem in problems] == [("cp1", "DuplicateHost"), ("w1", "DuplicateHost")]
    assert problems[0].found == found


@pytest.mark.parametrize("socket", [CONTAINERD, DOCKERSHIM])
def test_change_of_a_nodes_runtime_is_an_error(socket: str) -> None:
    wanted = build.Wanted(
        versions.Version(20, 2),
        "lb:6443",
        frozenset({"cp1"}),
        scope=frozenset({"cp1"}),
        cri_sockets={"cp1": CONTAINERD},
    )
    made = site.make(wanted, {"cp1": build.Observation("cp1", "192.0.2.1", cri_socket=socket)})
    shown = [problem for problem in made.refusals if problem.subject == "container runtime"]
    assert [problem.expected for problem in shown] == (
        [f"{socket}, which the node uses"] if socket != CONTAINERD else []
    )


@pytest.mark.parametrize(
    ("name", "flags", "advice"),
    [
        ("new", "", "hostnamectl set-hostname old"),
        ("new", "--hostname-override=old", "Set cluster_node_name to old."),
        ("other", "", "Set cluster_node_name to old."),
    ],
)
def test_error_for_a_renamed_node_says_how_to_restore_the_name(name: str, flags: str, advice: str) -> None:
    """A kubelet without --hostname-override has the host's name, whatever cluster_node_name is."""
    look = build.Observation(name, "", identity="old", machine={"hostname": "New"}, kubelet={"flags": flags})
    (problem,) = conflicts.renamed({"w1": look})
    assert (problem.found.split(",")[0], problem.expected, problem.code) == ("old", name, "FixedSetting")
    assert advice in problem.action


@pytest.mark.parametrize(("files", "code"), [(frozenset(), "ForeignCluster"), ({pki.SIGNING_CA}, "UnfinishedCA")])
def test_interrupted_replacement_of_the_ca_differs_from_a_foreign_cluster(files: frozenset[str], code: str) -> None:
    nodes = {
        host: build.Observation(host, "", ca=ca, endpoint_ca="sha256:a", files=frozenset(files))
        for host, ca in (("cp1", "sha256:b"), ("cp2", "sha256:a"))
    }
    problems = conflicts.several_clusters(conflicts.authorities(nodes, nodes), nodes)
    assert {problem.code for problem in problems} == {code}

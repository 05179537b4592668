# SPDX-License-Identifier: GPL-3.0-or-later
"""The plan with an etcd outside of the inventory: the first control plane, client files and endpoints."""

from __future__ import annotations

from dataclasses import replace
from typing import Any

import pytest
from hypothesis import given
from hypothesis import strategies as st

from ansible_collections.kubeadm.ha.plugins.module_utils._common import constants
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import describe
from ansible_collections.kubeadm.ha.plugins.module_utils._etcd import external as external_etcd
from ansible_collections.kubeadm.ha.plugins.module_utils._etcd.external import Answer, Look
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm import phases
from ansible_collections.kubeadm.ha.plugins.module_utils._pki import files as pki
from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations.site import build, site
from ansible_collections.kubeadm.ha.tests.unit.plugins.helpers.simulated_cluster import ENDPOINT, VERSION

HOSTS = ("cp1", "cp2", "cp3")
URLS = tuple(f"https://10.9.0.{number}:2379" for number in (1, 2, 3))
MEMBERS = tuple((str(number), f"e{number}", (url,)) for number, url in enumerate(URLS, 1))
WHOLE = {
    url: Answer(version="3.4.13", cluster="9", member=str(number), leader="1", members=MEMBERS, keys=0)
    for number, url in enumerate(URLS, 1)
}
FILES = {"caFile": "/etc/e/ca.crt", "certFile": "/etc/e/client.crt", "keyFile": "/etc/e/client.key"}
FOREIGN = {"endpoints": list(URLS), **FILES}
HOLDS = Look(answers=WHOLE)
HOLDS_NONE = Look(missing=tuple(FILES.values()), answers=dict.fromkeys(URLS, Answer(asked=False)))
OUR_CA = "sha256:" + "a" * 64
WANTED = build.Wanted(
    version=VERSION,
    endpoint=ENDPOINT,
    control_plane=frozenset(HOSTS),
    external_etcd=True,
    foreign_etcd=FOREIGN,
    scope=frozenset(HOSTS),
)
REGISTRY = {
    name: {"ready": True, "control_plane": True, "address": None, "kubelet": "v1.20.2", "pod_cidr": None}
    for name in HOSTS
}
RECORD = {"topology": "external", "endpoints": list(URLS), "files": FILES}


def bare(name: str, look: Look | None = HOLDS, **values: Any) -> build.Observation:
    return build.Observation(name, f"10.0.0.{HOSTS.index(name) + 1}", external_etcd=look, **values)


def member(name: str, **values: Any) -> build.Observation:
    """A control plane of the running cluster."""
    known: dict[str, Any] = {
        "files": frozenset((constants.KUBELET_CONF, *pki.paths(pki.COMMON), *constants.POD_MANIFESTS))
        | {f"{constants.KUBERNETES}/{conf}.conf" for conf in ("admin", "controller-manager", "scheduler")},
        "ca": OUR_CA,
        "has_run": True,
        "identity": name,
        "endpoint_answers": True,
        "endpoint_ca": OUR_CA,
        "api_answers": True,
        "nodes": REGISTRY,
        "init_phases": frozenset(phases.INIT_PHASES),
        "etcd_record": RECORD,
        "etcd_servers": URLS,
    }
    return bare(name, **{**known, **values})


def grown(look: Look = HOLDS, newcomer: Look = HOLDS_NONE) -> dict[str, build.Observation]:
    """Two control planes, and a third host that has to join and sees etcd differently."""
    registry = {name: REGISTRY[name] for name in ("cp1", "cp3")}
    members = {name: member(name, look=look, nodes=registry) for name in registry}
    return {**members, "cp2": bare("cp2", newcomer, endpoint_answers=True, endpoint_ca=OUR_CA)}


def refused(seen: dict[str, Any], wanted: build.Wanted = WANTED) -> str:
    return describe(site.make(wanted, seen).refusals)


@given(st.frozensets(st.sampled_from(HOSTS)), st.frozensets(st.sampled_from(HOSTS), min_size=1))
def test_initialises_on_a_host_with_the_client_files(holding: frozenset[str], scope: frozenset[str]) -> None:
    seen = {name: bare(name, HOLDS if name in holding else HOLDS_NONE) for name in HOSTS}
    made = site.make(replace(WANTED, scope=scope), seen)
    if holding & scope:
        assert made.refusals == []
        assert made.api_host == min(holding & scope)
        assert made.steps[str(made.api_host)].action == phases.INITIALISE
    else:
        (problem,) = made.refusals
        assert problem.code == "EtcdClientFiles"
        assert problem.expected.endswith(f" on one of {', '.join(sorted(scope))}")


def test_etcd_with_another_cluster_is_an_error() -> None:
    used = Look(answers={url: replace(answer, keys=812) for url, answer in WHOLE.items()})
    seen = {name: bare(name, used) for name in HOSTS}
    assert "cluster: etcd: found 812 keys" in refused(seen)
    # The keys are from an interrupted kubeadm init.
    seen["cp2"] = bare("cp2", used, files=frozenset((constants.CLUSTER_CA, str(pki.CLUSTER_CA.private))), ca=OUR_CA)
    made = site.make(WANTED, seen)
    assert made.refusals == []
    assert made.steps["cp2"].action == phases.RESUME


def test_joining_control_plane_gets_the_client_files() -> None:
    assert refused(grown()) == ""
    text = refused(grown(look=HOLDS_NONE))
    for path in FILES.values():
        assert f"cp1: {path}: found no file, " in text


def test_joining_control_plane_must_reach_etcd() -> None:
    nowhere = dict.fromkeys(URLS, Answer(external_etcd.NO_CONNECTION, "No route to host"))
    seen = grown(newcomer=replace(HOLDS_NONE, answers=nowhere))
    assert refused(seen).count("cp2: etcd endpoint https://10.9.0.") == 3
    # The error does not concern other runs.
    assert refused(seen, replace(WANTED, scope=frozenset(("cp1", "cp3")))) == ""


def test_lost_member_is_a_warning_in_a_running_cluster() -> None:
    look = Look(answers={**WHOLE, URLS[2]: Answer(external_etcd.NO_CONNECTION, "Connection refused")})
    made = site.make(WANTED, {name: member(name, look=look) for name in HOSTS})
    assert made.refusals == []
    assert f"etcd endpoint {URLS[2]}: found Connection refused, seen from cp1, cp2, cp3" in describe(made.warnings)


@pytest.mark.parametrize("lagging", [("cp2",), ("cp1", "cp3"), HOSTS])
def test_api_servers_with_old_endpoints_are_updated(lagging: tuple[str, ...]) -> None:
    seen = {name: member(name, etcd_servers=URLS[:2] if name in lagging else URLS[::-1]) for name in HOSTS}
    made = site.make(WANTED, seen)
    assert made.refusals == []
    assert tuple(name for name, step in made.steps.items() if step.follows) == lagging
    assert str(made.steps[lagging[0]]) == "already joined, update the etcd endpoints"


def test_one_host_updates_the_recorded_endpoints() -> None:
    seen = {name: member(name, etcd_record={**RECORD, "endpoints": URLS[:1]}) for name in HOSTS}
    followers = [name for name, step in site.make(WANTED, seen).steps.items() if step.follows]
    assert followers == ["cp1"]
    limited = site.make(replace(WANTED, scope=frozenset(("cp2", "cp3"))), seen)
    assert [name for name, step in limited.steps.items() if step.follows] == ["cp2"]


def test_current_endpoints_are_not_updated() -> None:
    whole = site.make(WANTED, {name: member(name) for name in HOSTS})
    for made in (whole, site.make(WANTED, grown()), site.make(WANTED, {name: bare(name) for name in HOSTS})):
        assert made.refusals == []
        assert not any(step.follows for step in made.steps.values())


def test_endpoints_of_another_etcd_are_an_error() -> None:
    other = {f"https://10.8.0.{number}:2379": replace(WHOLE[URLS[0]], cluster="8") for number in (1, 2)}
    wanted = replace(WANTED, foreign_etcd={**FOREIGN, "endpoints": list(other)})
    seen = {name: member(name, look=Look(answers={**WHOLE, **other})) for name in HOSTS}
    assert "cluster: etcd endpoints: found cluster 8 at https://10.8.0.1:2379" in refused(seen, wanted)


def test_other_paths_of_client_files_are_an_error() -> None:
    wanted = replace(WANTED, foreign_etcd={**FOREIGN, "keyFile": "/etc/e/other.key"})
    (problem,) = site.make(wanted, {name: member(name) for name in HOSTS}).refusals
    assert (problem.subject, problem.code) == ("cluster_etcd_key_file", "FixedSetting")
    assert (problem.found, problem.expected) == ("/etc/e/other.key", "/etc/e/client.key")


@given(st.permutations(HOSTS), st.frozensets(st.sampled_from(HOSTS)))
def test_order_of_endpoints_does_not_matter(order: list[str], lagging: frozenset[str]) -> None:
    seen = {name: member(name, etcd_servers=URLS[:1] if name in lagging else URLS) for name in HOSTS}
    one, other = site.make(WANTED, seen), site.make(WANTED, {name: seen[name] for name in order})
    assert site.text(WANTED, one) == site.text(WANTED, other)
    assert one.steps == other.steps

# SPDX-License-Identifier: GPL-3.0-or-later
"""Incomplete files of an interrupted kubeadm init are removed, and the timeout for the control plane is used."""

from __future__ import annotations

from collections.abc import Iterable
from unittest import mock

import pytest

from ansible_collections.kubeadm.ha.plugins.module_utils._common import constants
from ansible_collections.kubeadm.ha.plugins.module_utils._etcd import data_dir
from ansible_collections.kubeadm.ha.plugins.module_utils._node import own_node
from ansible_collections.kubeadm.ha.plugins.module_utils._pki import files as pki
from ansible_collections.kubeadm.ha.plugins.modules import kubeadm_init

DATA = "/var/lib/etcd"
WHOLE = dict.fromkeys((*pki.paths(pki.ALL), *kubeadm_init.CONFS), "whole")
LEAF = pki.LEAVES[0]


def incomplete_files(
    files: dict[str, str], *, external: bool = False, has_run: bool = False, kubeadm_files: Iterable[str] = ()
) -> set[str]:
    def read_each(paths: Iterable[str]) -> dict[str, str]:
        return {path: files[path] for path in paths if path in files}

    with (
        mock.patch.object(own_node, "has_run", return_value=has_run),
        mock.patch.object(own_node, "kubeadm_files", return_value=[*files, *kubeadm_files]),
        mock.patch.object(kubeadm_init, "read_each", read_each),
        mock.patch.object(kubeadm_init, "read_text", files.get),
    ):
        return set(kubeadm_init.incomplete_files(DATA, external))


def without(*paths: str | None) -> dict[str, str]:
    return {path: text for path, text in WHOLE.items() if path not in paths}


def test_complete_files_are_kept() -> None:
    assert incomplete_files(WHOLE) == set()
    assert incomplete_files({}) == set()


def test_key_without_its_certificate_is_incomplete() -> None:
    assert incomplete_files(without(LEAF.public)) == {LEAF.private}


@pytest.mark.parametrize("path", kubeadm_init.CONFS)
def test_empty_kubeconfig_is_incomplete(path: str) -> None:
    assert incomplete_files({**WHOLE, path: ""}) == {path}


def test_certificates_of_an_incomplete_ca_are_removed_too() -> None:
    found = incomplete_files({**WHOLE, pki.CLUSTER_CA.public: "\n"})
    assert found == {*pki.CLUSTER_CA.paths, *pki.paths(pki.LEAVES), *kubeadm_init.CONFS}


def test_ca_without_its_key_is_complete() -> None:
    assert incomplete_files(without(pki.CLUSTER_CA.private)) == set()


@pytest.mark.parametrize(
    ("external", "has_run", "kubeadm_files"),
    [(False, True, ()), (False, False, (f"{DATA}/member",)), (True, False, (constants.POD_MANIFESTS[0],))],
    ids=["a node of a cluster", "etcd has data", "API server beside an etcd elsewhere"],
)
def test_ca_that_an_api_server_may_have_used_is_kept(
    external: bool, has_run: bool, kubeadm_files: tuple[str, ...]
) -> None:
    files = {**WHOLE, LEAF.public: ""}
    assert incomplete_files(files, external=external, has_run=has_run, kubeadm_files=kubeadm_files) == set()


def test_etcd_that_has_never_started_was_not_used(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(data_dir, "is_half_started", {DATA}.__contains__)
    files = {**WHOLE, kubeadm_init.CONFS[0]: ""}
    assert incomplete_files(files, kubeadm_files=[f"{DATA}/member"]) == {kubeadm_init.CONFS[0]}


def test_client_files_of_an_external_etcd_are_kept() -> None:
    assert incomplete_files({**WHOLE, pki.ETCD_CLIENT.public: ""}, external=True) == set()
    renewed = incomplete_files({**WHOLE, pki.CLUSTER_CA.private: ""}, external=True)
    assert renewed.isdisjoint(pki.ETCD_CLIENT_FILES)
    assert LEAF.private in renewed


@pytest.mark.parametrize(
    ("said", "api_call"),
    [
        (None, "4m0s"),
        ({"controlPlaneComponentHealthCheck": None, "discovery": "1m"}, "4m0s"),
        ({"controlPlaneComponentHealthCheck": "10m"}, "10m"),
        ({"controlPlaneComponentHealthCheck": "10m", "kubernetesAPICall": "90s"}, "90s"),
    ],
)
def test_first_request_waits_for_the_control_plane(said: dict[str, str | None] | None, api_call: str) -> None:
    told = kubeadm_init.patient(said)
    assert told.pop("kubernetesAPICall") == api_call
    assert told.items() <= (said or {}).items()


def test_init_continues_once_after_a_closed_connection():
    closed = kubeadm_init.KubeadmFailed('Patch "https://127.0.0.1:7445/api/v1/nodes/cp1?timeout=10s": unexpected EOF')
    other = kubeadm_init.KubeadmFailed("kubeadm.yaml: unexpected EOF")
    with mock.patch.object(kubeadm_init, "initialise", side_effect=[closed, {"changed": False}]):
        assert kubeadm_init.initialise_through_proxy(None, 0) == {"changed": True}
    for errors in ([other], [closed, closed]):
        with mock.patch.object(kubeadm_init, "initialise", side_effect=errors), pytest.raises(type(other)):
            kubeadm_init.initialise_through_proxy(None, 0)

# SPDX-License-Identifier: GPL-3.0-or-later
"""The collection's table of fields matches the tables of the APIs."""

from __future__ import annotations

from collections.abc import Iterator

import pytest

from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm import fields as config_fields
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm import values as config_values
from ansible_collections.kubeadm.ha.tests.unit.plugins.helpers import api_tables

JSON_TYPES = {
    "flag": "boolean",
    "number": "integer",
    "count": "integer",
    "percent": "integer",
    "port": "integer",
    "port or 0": "integer",
    "decimal": "number",
    "quantity": "string or integer",
    "duration or nanoseconds": "string or integer",
}
KUBEADM = "kubeadm.k8s.io"
OLDER = ("ClusterConfiguration", "InitConfiguration", "JoinConfiguration")
COMPONENTS = ("KubeletConfiguration", "KubeProxyConfiguration")
# A table of an API, and the minor version for which the collection's table must match it.
TABLES = [
    *((f"{KUBEADM}/v1beta2", kind, "1.20", 20) for kind in OLDER),
    *((f"{KUBEADM}/v1beta3", kind, "1.20", 30) for kind in OLDER),
    *((api, kind, "1.20", 36) for kind, api in config_fields.KINDS.items() if api.startswith(KUBEADM)),
    *((config_fields.KINDS[kind], kind, f"1.{minor}", minor) for kind in COMPONENTS for minor in (20, 36)),
]
# Fields that have another name in older APIs, or are arguments of kubeadm there.
MOVED = {
    "InitConfiguration": {"timeouts.controlPlaneComponentHealthCheck": "string"},
    "JoinConfiguration": {"timeouts.discovery": "string"},
}
MOVED_FROM = {"ClusterConfiguration": {"apiServer.timeoutForControlPlane"}, "JoinConfiguration": {"discovery.timeout"}}
BY_ARGUMENT = {"skipPhases[]": "string", "patches.directory": "string"}


def leaves(kind: str, minor: int | None, *, arguments_are_lists: bool = True) -> dict[str, str]:
    """The type of each value in the collection's table for this kind, in the form of ``api_tables.leaves``."""

    def walk(type_name: str, path: str) -> Iterator[tuple[str, str]]:
        if type_name in config_fields.TYPES:
            for name, field in config_fields.fields(type_name).items():
                if field.is_of(minor):
                    yield from walk(field.type, f"{path}.{name}" if path else name)
        elif type_name == "arguments" and arguments_are_lists:
            yield from ((f"{path}[].{name}", "string") for name in ("name", "value"))
        elif type_name == "arguments":
            yield f"{path}{{}}", "string"
        elif type_name.startswith("list of "):
            yield from walk(type_name[len("list of ") :], f"{path}[]")
        elif type_name.startswith("map of "):
            yield from walk(type_name[len("map of ") :], f"{path}{{}}")
        else:
            yield path, JSON_TYPES.get(type_name, "string")

    return dict(walk(kind, ""))


@pytest.mark.parametrize(("api", "kind", "release", "minor"), TABLES)
def test_table_matches_the_api(api: str, kind: str, release: str, minor: int) -> None:
    expected = api_tables.leaves(api, kind, release)
    older = api in (f"{KUBEADM}/v1beta2", f"{KUBEADM}/v1beta3")
    if older:
        expected = {path: type_ for path, type_ in expected.items() if path not in MOVED_FROM.get(kind, ())}
        expected.update(MOVED.get(kind, {}))
    if api.endswith("v1beta2") and kind != "ClusterConfiguration":
        expected.update(BY_ARGUMENT)
    assert leaves(kind, minor, arguments_are_lists=not older) == expected


@pytest.mark.parametrize(
    ("kind", "minor", "path"),
    [
        ("ClusterConfiguration", 35, "etcd.external.httpEndpoints[]"),
        ("KubeletConfiguration", 31, "failCgroupV1"),
        ("KubeletConfiguration", 22, "memorySwap.swapBehavior"),
        ("KubeletConfiguration", 37, "defaultPodSysctls{}"),
        ("KubeletConfiguration", 38, "serverCertificateKeyAlgorithm"),
        ("KubeProxyConfiguration", 29, "nftables.syncPeriod"),
    ],
)
def test_new_field_of_an_api_exists_from_its_minor_version_on(kind: str, minor: int, path: str) -> None:
    assert path in leaves(kind, minor)
    assert path not in leaves(kind, minor - 1)


@pytest.mark.parametrize("minor", range(21, 36))
@pytest.mark.parametrize("path", ["tracing.endpoint", "logging.sanitization"])
def test_field_that_only_the_first_or_last_version_has_is_accepted_between_them(path: str, minor: int) -> None:
    assert path in leaves("KubeletConfiguration", minor)


def test_each_type_of_the_table_exists_and_is_used() -> None:
    used = {field.type for name in config_fields.TYPES for field in config_fields.fields(name).values()}
    used = {name.rsplit(" of ", 1)[-1] for name in used} - {"arguments"}
    there = {*config_fields.TYPES, *config_values.TYPES, *config_values.CHOICES}
    assert used ^ (there - config_fields.KINDS.keys()) == set()

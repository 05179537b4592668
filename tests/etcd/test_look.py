# SPDX-License-Identifier: GPL-3.0-or-later
"""The checks of an external etcd, on real processes. The plan must report each problem."""

from __future__ import annotations

import base64
import datetime
import tempfile
from collections.abc import Iterable, Iterator, Sequence
from contextlib import contextmanager
from pathlib import Path
from typing import Any

import pytest
from conftest import DEFAULT, LocalEtcd, Member, Program
from cryptography.x509.oid import ExtendedKeyUsageOID

from ansible_collections.kubeadm.ha.plugins.module_utils._common import versions
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import Problem
from ansible_collections.kubeadm.ha.plugins.module_utils._etcd import client as etcd
from ansible_collections.kubeadm.ha.plugins.module_utils._etcd import external as external_etcd
from ansible_collections.kubeadm.ha.plugins.module_utils._etcd import probe as etcd_probe
from ansible_collections.kubeadm.ha.plugins.module_utils._etcd.external import Look
from ansible_collections.kubeadm.ha.tests.unit.plugins.helpers import certificates

KUBERNETES = versions.parse("1.20.2")
PAST = datetime.datetime(2026, 2, 1, tzinfo=certificates.UTC)


class ExternalEtcd:
    """An etcd with one member, and the files of a client."""

    def __init__(self, processes: LocalEtcd, files: Path) -> None:
        self.processes, self.files = processes, files

    @property
    def member(self) -> Member:
        return self.processes.processes["m0"]

    @property
    def url(self) -> str:
        return self.member.client_url

    def call(self, method: str, body: dict[str, Any]) -> Any:
        return etcd.call(self.url, self.processes.context, method, 5.0, body)

    def look(self, *endpoints: str, files: Path | None = None) -> Look:
        folder = files or self.files
        found = etcd_probe.look(
            endpoints or [self.url],
            f"{folder}/ca.crt",
            f"{folder}/client.crt",
            f"{folder}/client.key",
            external_etcd.PREFIX,
            2.0,
        )
        look = Look.from_result(found)
        assert look is not None
        return look


@contextmanager
def running(
    etcd_program: Path,
    ca: certificates.Identity,
    *,
    arguments: Sequence[str] = (),
    not_after: Any = certificates.VALID_UNTIL,
) -> Iterator[ExternalEtcd]:
    with tempfile.TemporaryDirectory(dir="/dev/shm") as folder, tempfile.TemporaryDirectory() as files:
        processes = LocalEtcd(etcd_program, Path(folder), ca)
        own = ca.issue("member", address="127.0.0.1", not_after=not_after)
        client_files(Path(files), ca, ca)
        try:
            if not_after < certificates.VALID_UNTIL:
                own.write(Path(folder), "member")
                member = processes.new()
                member.arguments += arguments
                member.start(state="new")
            else:
                processes.begin(1, *arguments)
            yield ExternalEtcd(processes, Path(files))
        finally:
            processes.end()


def client_files(folder: Path, trusted: certificates.Identity, signer: certificates.Identity) -> Path:
    """The files of a control plane: the CA of the server, and a client certificate."""
    folder.mkdir(exist_ok=True)
    (folder / "ca.crt").write_text(trusted.pem, encoding="ascii")
    signer.issue("kube-apiserver-etcd-client").write(folder, "client")
    return folder


@pytest.fixture(scope="module")
def etcd_program(program: Program) -> Path:
    return program(DEFAULT)


@pytest.fixture(scope="module")
def other_ca() -> certificates.Identity:
    """A CA that etcd does not trust."""
    return certificates.authority("other")


@pytest.fixture(scope="module")
def external(etcd_program: Path, authority: certificates.Identity) -> Iterator[ExternalEtcd]:
    with running(etcd_program, authority) as one:
        yield one


Short = set[tuple[str, str, str]]


def judged(looks: dict[str, Look], *, begins: bool = True) -> tuple[Short, Short]:
    """Errors and warnings by host, subject and code, if all hosts become control planes."""
    errors, warnings = external_etcd.judge(looks, KUBERNETES, new=[*looks], begins=begins)
    return short(errors), short(warnings)


def short(problems: Iterable[Problem]) -> Short:
    return {(one.host, one.subject, one.code) for one in problems}


def only(looks: dict[str, Look]) -> Problem:
    """The only error."""
    (problem,) = external_etcd.judge(looks, KUBERNETES, new=[*looks], begins=True)[0]
    return problem


CLEAN: tuple[Short, Short] = (set(), set())


def test_empty_etcd_is_accepted_for_a_new_cluster(external: ExternalEtcd) -> None:
    look = external.look()
    assert look.holds
    answer = look.answers[external.url]
    assert answer.version.startswith("3.")
    assert answer.keys == 0
    assert answer.members == ((answer.member, "m0", (external.url,)),)
    assert judged({"cp1": look, "cp2": look}) == CLEAN


def test_host_without_client_files_only_checks_the_connection(external: ExternalEtcd, tmp_path: Path) -> None:
    look = external.look(files=tmp_path / "none")
    assert look.answers == {external.url: external_etcd.Answer(asked=False)}
    assert judged({"cp1": look})[0] == {("cluster", "etcd client files", "EtcdClientFiles")}
    assert judged({"cp1": look, "cp2": external.look()}) == CLEAN


def test_unused_port_is_an_error(external: ExternalEtcd) -> None:
    gone = "https://127.0.0.1:1"
    problem = only({"cp1": external.look(external.url, gone)})
    assert short([problem]) == {("cp1", f"etcd endpoint {gone}", "EtcdUnreachable")}
    assert problem.found == "Connection refused"


def test_endpoints_of_two_clusters_are_an_error(
    external: ExternalEtcd, etcd_program: Path, authority: certificates.Identity
) -> None:
    with running(etcd_program, authority) as other:
        problem = only({"cp1": external.look(external.url, other.url)})
        assert problem.code == "EtcdClusterMismatch"
        assert f" at {external.url}" in problem.found
        assert f" at {other.url}" in problem.found
        # A name can have another address on each host, so that each host sees one cluster.
        errors, _warnings = judged({"cp1": external.look(), "cp2": other.look()}, begins=False)
        assert ("cluster", "etcd endpoints", "EtcdClusterMismatch") in errors


def test_server_certificate_of_another_ca_is_an_error(
    external: ExternalEtcd, other_ca: certificates.Identity, etcd_program: Path, tmp_path: Path
) -> None:
    with running(etcd_program, other_ca) as other:
        errors, _warnings = judged({"cp1": external.look(external.url, other.url)})
        assert errors == {("cp1", f"etcd endpoint {other.url}", "EtcdServerCertificate")}


def test_client_certificate_that_etcd_rejects_is_an_error(
    external: ExternalEtcd, other_ca: certificates.Identity, tmp_path: Path
) -> None:
    folder = client_files(tmp_path, ca_of(external), other_ca)
    (folder / "ca.crt").write_text((folder / "ca.crt").read_text() + other_ca.pem)
    errors, _warnings = judged({"cp1": external.look(files=folder)})
    assert errors == {("cp1", f"etcd endpoint {external.url}", "EtcdClientFiles")}


def ca_of(external: ExternalEtcd) -> certificates.Identity:
    class Ca:
        pem = (external.files / "ca.crt").read_text()

    return Ca()  # type: ignore[return-value]


def test_endpoint_that_the_server_certificate_does_not_contain_is_an_error(external: ExternalEtcd) -> None:
    url = external.url.replace("127.0.0.1", "localhost")
    problem = only({"cp1": external.look(url)})
    assert short([problem]) == {("cp1", f"etcd endpoint {url}", "EtcdServerCertificate")}
    assert "127.0.0.1" in problem.found
    assert "localhost" in problem.expected


def test_expired_server_certificate_is_an_error(etcd_program: Path, authority: certificates.Identity) -> None:
    with running(etcd_program, authority, not_after=PAST) as ended:
        for _attempt in range(100):
            look = ended.look()
            if look.answers[ended.url].failure != external_etcd.NO_CONNECTION:
                break
        problem = only({"cp1": look})
        assert problem.code == "EtcdServerCertificate"
        assert "2026-02-01 00:00 UTC" in problem.found


def test_port_for_peers_is_an_error(external: ExternalEtcd) -> None:
    """This port uses TLS, but it does not have etcd's API."""
    problem = only({"cp1": external.look(external.member.peer_url)})
    assert short([problem]) == {("cp1", f"etcd endpoint {external.member.peer_url}", "EtcdUnreachable")}
    assert problem.found == "etcd's port for peers"


def test_etcd_with_the_data_of_a_cluster_is_an_error_only_for_a_new_cluster(
    etcd_program: Path, authority: certificates.Identity
) -> None:
    with running(etcd_program, authority) as used:
        for key in ("/registry/namespaces/default", "/registryother/a", "/other/a"):
            used.call("/kv/put", {"key": base64.b64encode(key.encode()).decode(), "value": "eA=="})
        problem = only({"cp1": used.look()})
        assert problem.code == "EtcdNotEmpty"
        assert problem.found.startswith("1 keys")
        assert judged({"cp1": used.look()}, begins=False) == CLEAN


def test_alarm_is_an_error(etcd_program: Path, authority: certificates.Identity) -> None:
    with running(etcd_program, authority) as full:
        member = full.look().answers[full.url].member
        full.call("/maintenance/alarm", {"action": "ACTIVATE", "memberID": member, "alarm": "NOSPACE"})
        (problem,) = external_etcd.judge({"cp1": full.look()}, KUBERNETES, new=["cp1"])[0]
        assert (problem.code, problem.found) == ("EtcdAlarm", f"NOSPACE of member {int(member):x}")


def test_etcd_with_users_is_a_warning(etcd_program: Path, authority: certificates.Identity) -> None:
    with running(etcd_program, authority) as guarded:
        for method, body in (
            ("/auth/user/add", {"name": "root", "password": "secret"}),
            ("/auth/role/add", {"name": "root"}),
            ("/auth/user/grant", {"user": "root", "role": "root"}),
            ("/auth/enable", {}),
        ):
            guarded.call(method, body)
        assert judged({"cp1": guarded.look()}) == (set(), {("cluster", "etcd authentication", "EtcdUnchecked")})


def test_etcd_without_its_json_api_is_a_warning(etcd_program: Path, authority: certificates.Identity) -> None:
    with running(etcd_program, authority) as bare:
        member = bare.member
        member.kill()
        member.arguments.append("--enable-grpc-gateway=false")
        member.start()
        look = bare.look()
        while look.answers[bare.url].failure:
            look = bare.look()
        assert judged({"cp1": look}) == (set(), {("cluster", "etcd endpoints", "EtcdUnchecked")})


def test_stopped_members_are_reported(local_etcd: LocalEtcd, authority: certificates.Identity, tmp_path: Path) -> None:
    local_etcd.begin(3)
    external = ExternalEtcd(local_etcd, client_files(tmp_path, authority, authority))
    first, second, third = (member.client_url for member in local_etcd.processes.values())
    assert judged({"cp1": external.look(first)}) == (set(), {("cluster", "etcd endpoints", "EtcdEndpoints")})
    local_etcd.processes["m2"].kill()
    while not local_etcd.accepts_writes():
        pass
    look = external.look(first, second, third)
    unreachable = ("cp1", f"etcd endpoint {third}", "EtcdUnreachable")
    errors, warnings = judged({"cp1": look}, begins=False)
    assert errors == set()
    assert unreachable in warnings
    assert unreachable in judged({"cp1": look})[0]
    local_etcd.processes["m1"].kill()
    look = external.look(first)
    while look.answers[first].leader not in ("", "0"):
        look = external.look(first)
    (problem,) = external_etcd.judge({"cp1": look}, KUBERNETES, new=["cp1"])[0]
    assert (problem.code, problem.expected) == ("EtcdQuorum", "at least 2 of 3 members")


@pytest.mark.parametrize(
    ("case", "path", "says"),
    [
        ("other key", "client.key", "not the key of "),
        ("other CA", "client.crt", "a certificate that "),
        ("ended", "client.crt", "a certificate that expired on 2026-02-01 00:00 UTC"),
        ("of a server", "client.crt", "a certificate that is not for clients"),
        ("cut off", "client.crt", "no certificate, or "),
        ("no CA", "ca.crt", "no CA certificate ("),
    ],
)
def test_client_files_that_cannot_work_are_an_error(
    external: ExternalEtcd,
    authority: certificates.Identity,
    other_ca: certificates.Identity,
    tmp_path: Path,
    case: str,
    path: str,
    says: str,
) -> None:
    folder = client_files(tmp_path, authority, other_ca if case == "other CA" else authority)
    if case == "other key":
        (folder / "client.key").write_text(authority.issue().key_pem)
    elif case == "ended":
        authority.issue("client", not_after=PAST).write(folder, "client")
    elif case == "of a server":
        authority.issue("client", purpose=ExtendedKeyUsageOID.SERVER_AUTH).write(folder, "client")
    elif case == "cut off":
        (folder / "client.crt").write_text((folder / "client.crt").read_text()[:200])
    elif case == "no CA":
        (folder / "ca.crt").write_text("nothing")
    (problem, *_others) = external_etcd.judge({"cp1": external.look(files=folder)}, KUBERNETES, new=["cp1"])[0]
    assert short([problem]) == {("cp1", str(folder / path), "EtcdClientFiles")}
    assert problem.found.startswith(says)


def test_missing_client_key_is_an_error(
    external: ExternalEtcd, authority: certificates.Identity, tmp_path: Path
) -> None:
    folder = client_files(tmp_path, authority, authority)
    (folder / "client.key").unlink()
    errors, _warnings = judged({"cp1": external.look(files=folder), "cp2": external.look()})
    assert ("cp1", f"{folder}/client.key", "EtcdClientFiles") in errors


def test_certificate_of_an_intermediate_ca_is_accepted(
    etcd_program: Path, authority: certificates.Identity, tmp_path: Path, external: ExternalEtcd
) -> None:
    """Kubernetes needs only the CA that signed the certificate. By default, OpenSSL also needs the root CA."""
    middle = certificates.intermediate(authority, "etcd-intermediate")
    with running(etcd_program, middle) as below:
        assert judged({"cp1": below.look()}) == CLEAN


def test_result_contains_no_private_key(external: ExternalEtcd) -> None:
    text = repr(external.look())
    assert "PRIVATE KEY" not in text
    assert (external.files / "client.key").read_text().splitlines()[1] not in text


def test_unknown_host_name_does_not_prevent_the_check_of_other_endpoints(external: ExternalEtcd) -> None:
    look = external.look(external.url, "https://nowhere.invalid:2379")
    assert look.answers[external.url].answered
    assert look.answers["https://nowhere.invalid:2379"].failure == external_etcd.NO_CONNECTION

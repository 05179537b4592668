# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A client for etcd's JSON gateway. Hosts of kubeadm have no etcdctl, and etcd's image has no shell.

The gateway sends ids as decimal strings, because JSON numbers cannot hold them. It leaves out fields that are zero or
false. An unstarted member therefore has no name.
"""

from __future__ import annotations

import base64
import ssl
from collections.abc import Callable, Iterable, Iterator
from concurrent.futures import ThreadPoolExecutor
from dataclasses import asdict, dataclass, replace

from .._common import constants, pod_manifest, repeated
from .._common.files import read_text
from .._common.https_json import Document, JsonClient, RequestFailed
from .._common.problems import CLUSTER, Problem

PKI = "/etc/kubernetes/pki/etcd"
# The prefix of API servers' keys (kube-apiserver's --etcd-prefix).
PREFIX = "/registry"
# etcd 3.4 and later serve /v3, 3.3 serves /v3beta, and 3.2 serves /v3alpha (etcd's api_grpc_gateway document).
PREFIXES = ("/v3", "/v3beta", "/v3alpha")
FIRST_WITH_LEARNERS = (3, 4)
FIRST_WITH_LINEARIZABLE_LISTS = (3, 5)

# OpenSSL's X509_V_FLAG_PARTIAL_CHAIN. Python has a name for it since 3.10.
PARTIAL_CHAIN = 0x80000

# Errors of etcd that end by themselves: another member is joining, or the last change has not settled.
# "member not found" is among them. A member's id is a hash of its peer URLs and the current second, so a member that is
# added in the second of its removal gets the removed id.
# Sources: etcd's api/v3rpc/rpctypes/error.go; NewMemberAsLearner in server/etcdserver/api/membership.
TRANSIENT = (
    "member not found",
    "requested lease not found",
    "too many learner members",
    "unhealthy cluster",
    "not enough started members",
    "in sync with leader",
    "leader changed",
    "no leader",
    "request timed out",
    "timed out",
    "too many requests",
    "server stopped",
)

# Those of them with the status of a server error although etcd changed nothing.
REFUSALS = ("unhealthy cluster", "no leader")

# The error of a member that has begun a cluster of its own, and has then been contacted by the former one.
UNLISTED_LEADER = "a leader that is not in its list of members"

_LISTS = ("peer_urls", "client_urls", "unreached")


@dataclass(frozen=True)
class Member:
    """One entry of the member list, with the status that this member reports.

    Attributes:
        index: its last entry of raft's log, or 0 if it does not report one.
        error: why it is not healthy, or empty.
        file_bytes: size of its database file.
        used_bytes: the part of the file that has data.

    Only ``examination`` sets the others:
        data_group: a number that it shares with the members that have the same data; 0 if it was not compared.
        revision: of its data.
        hashed: hashes were compared, and not only revisions.
        has_objects: its data has objects of kubeadm. It is only read if the members differ.
        unreached: ids of the healthy voters to which it has no connection.
    """

    id: str
    name: str
    peer_urls: tuple[str, ...]
    client_urls: tuple[str, ...]
    learner: bool
    healthy: bool = False
    leader: bool = False
    version: str = ""
    index: int = 0
    error: str = ""
    file_bytes: int = 0
    used_bytes: int = 0
    data_group: int = 0
    revision: int = 0
    hashed: bool = False
    has_objects: bool = False
    unreached: tuple[str, ...] = ()

    @property
    def started(self) -> bool:
        """Whether it was ever part of a quorum: it publishes its client URLs as soon as there is a leader.

        The name does not show this. Members of a new cluster have their names before they start.
        """
        return bool(self.client_urls)

    @classmethod
    def from_dict(cls, values: Document) -> Member:
        """From ``as_dict``, after it was part of a module's result."""
        return cls(**{**values, **{name: tuple(values[name]) for name in _LISTS if name in values}})

    def as_dict(self) -> Document:
        return {**asdict(self), **{name: list(getattr(self, name)) for name in _LISTS}}


def quorum(voters: int) -> int:
    """How many of these voters must agree."""
    return voters // 2 + 1


def hexadecimal(number: str) -> str:
    """An id in the form of etcdctl and of etcd's log."""
    return f"{int(number):x}" if number.isdigit() else number


def encoded(text: str) -> str:
    """A key or value in the form of the gateway: base64."""
    return base64.b64encode(text.encode()).decode()


def loopback(listen_urls: str) -> str:
    """The loopback address of a member with these ``--listen-client-urls``.

    kubeadm chooses the one in the family of the advertised address (phases/etcd/local.go).
    """
    return "::1" if "//[::1]:" in listen_urls and "//127.0.0.1:" not in listen_urls else "127.0.0.1"


def local_address() -> str:
    """The loopback address of this host's member, from its manifest."""
    flags = dict(pod_manifest.flags(read_text(constants.ETCD_MANIFEST) or ""))
    return loopback(flags.get("listen-client-urls", ""))


def on_this_host(endpoints: Iterable[str]) -> list[str]:
    """The same endpoints, in which 127.0.0.1 means this host's member, also if it has only IPv6."""
    return [one.replace("//127.0.0.1:", "//[::1]:") if local_address() == "::1" else one for one in endpoints]


def local_context() -> ssl.SSLContext:
    """The TLS context of this host's health check client. kubeadm makes its files on every host with a member.

    Raises:
        OSError: this host has no such files.
    """
    return client_context(f"{PKI}/ca.crt", f"{PKI}/healthcheck-client.crt", f"{PKI}/healthcheck-client.key")


def client_context(ca_file: str, cert_file: str, key_file: str) -> ssl.SSLContext:
    """The TLS context of the client with this certificate.

    Like Kubernetes and etcd, it accepts an intermediate CA as trusted, and ignores a server's common name.

    Raises:
        OSError: a file is missing, or is no certificate or key.
    """
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.verify_flags |= PARTIAL_CHAIN
    context.hostname_checks_common_name = False
    context.load_verify_locations(cafile=ca_file)
    context.load_cert_chain(cert_file, key_file)
    return context


def has_client_certificate() -> bool:
    """Whether this host has valid files of an etcd client."""
    try:
        local_context()
    except OSError:  # OpenSSL's errors are among these
        return False
    return True


def call(
    endpoint: str,
    context: ssl.SSLContext,
    method: str,
    timeout: float,
    body: Document | None = None,
    *,
    before_sending: Callable[[], object] | None = None,
) -> Document:
    """Call one method of the gateway, with the prefix that this etcd serves.

    Args:
        before_sending: see ``JsonClient.request``.

    Raises:
        RequestFailed: no answer, or an error of etcd.
    """
    client = JsonClient(endpoint, context, timeout)
    for prefix in PREFIXES:
        try:
            return client.request("POST", f"{prefix}{method}", body or {}, before_sending=before_sending)
        except RequestFailed as error:
            if not _is_elsewhere(error, prefix):
                raise
    raise AssertionError("unreachable: the last prefix returns or raises")


def stream(endpoint: str, context: ssl.SSLContext, method: str, timeout: float) -> Iterator[Document]:
    """Call a method that returns a stream, and yield each result.

    Raises:
        RequestFailed: no answer, or an error of etcd, which can also come after some results.
    """
    client = JsonClient(endpoint, context, timeout)
    for prefix in PREFIXES:
        started = False
        try:
            for answer in client.stream(f"{prefix}{method}", {}):
                started = True
                if "result" not in answer:
                    # The gateway has already sent its status, so it writes the error into the stream.
                    failure = answer.get("error", answer)
                    reason = failure.get("message", failure) if isinstance(failure, dict) else failure
                    raise RequestFailed(f"POST {endpoint}{prefix}{method}: {reason}", 500)
                yield answer["result"]
            return
        except RequestFailed as error:
            if started or not _is_elsewhere(error, prefix):
                raise


def _is_elsewhere(error: RequestFailed, prefix: str) -> bool:
    """Whether another prefix may answer. A 404 of etcd itself does not depend on the prefix."""
    return error.status == 404 and "etcdserver" not in str(error) and prefix != PREFIXES[-1]


def members(endpoint: str, context: ssl.SSLContext, timeout: float = 3.0, *, sure: bool = False) -> list[Member]:
    """The members that ``endpoint`` lists, each with its own status.

    A member that does not answer is unhealthy.

    Args:
        sure: accept only a list that a quorum has confirmed.

    Raises:
        RequestFailed: ``endpoint`` itself does not answer.
    """
    listed = (_sure_list if sure else _list)(endpoint, context, timeout).get("members", [])
    try:
        places = [tuple(entry.get("clientURLs", ())) for entry in listed]
        # In parallel, so that the first status is not outdated when the last one arrives.
        with ThreadPoolExecutor(max(1, len(places))) as pool:
            states = list(pool.map(lambda urls: _status(urls, context, timeout), places))
        found = [_member(entry, state) for entry, state in zip(listed, states)]
    except (KeyError, TypeError, AttributeError, ValueError) as error:
        raise RequestFailed(
            f"{endpoint}: found another answer, expected a list of etcd members [EtcdUnreachable]. Check the endpoint."
        ) from error
    if len(found) == 1 and found[0].healthy and not found[0].leader:
        return [replace(found[0], healthy=False, error=UNLISTED_LEADER)]
    return sorted(found, key=lambda member: (member.name, member.id))


def _list(endpoint: str, context: ssl.SSLContext, timeout: float) -> Document:
    return call(endpoint, context, "/cluster/member/list", timeout)


def _sure_list(endpoint: str, context: ssl.SSLContext, timeout: float) -> Document:
    """The member list of a linearizable read.

    etcd 3.5 and later have an option for it. etcd 3.4 accepts the option and ignores it, so another linearizable read
    comes first.
    """
    status = call(endpoint, context, "/maintenance/status", timeout)
    if not status.get("leader"):
        raise RequestFailed(
            f"{endpoint}: found no etcd leader, expected one [EtcdQuorum]. Start the other members of etcd.", 503
        )
    if release(status.get("version", "")) >= FIRST_WITH_LINEARIZABLE_LISTS:
        return call(endpoint, context, "/cluster/member/list", timeout, {"linearizable": True})
    call(endpoint, context, "/kv/range", timeout, {"key": "AA==", "count_only": True})
    return _list(endpoint, context, timeout)


def count_below(prefix: str) -> Document:
    """The body for ``/kv/range`` that counts the keys below a prefix. This read needs a quorum."""
    start = prefix.rstrip("/") + "/"
    return {"key": encoded(start), "range_end": encoded(start[:-1] + "0"), "count_only": True}


def has_kubeadm_objects(endpoint: str, context: ssl.SSLContext, prefix: str, timeout: float) -> bool:
    """Whether etcd has one of two objects that ``kubeadm init`` creates. Otherwise, it has lost the cluster's data.

    Raises:
        RequestFailed: the member does not answer.
    """
    keys = ("configmaps/kube-system/kubeadm-config", "clusterrolebindings/kubeadm:kubelet-bootstrap")
    requests = ({"key": encoded(f"{prefix.rstrip('/')}/{key}"), "count_only": True} for key in keys)
    return any(call(endpoint, context, "/kv/range", timeout, request).get("count") for request in requests)


def release(version: str) -> tuple[int, ...]:
    """Major and minor of an etcd version. Without a version the tuple is empty, which is less than any other."""
    return tuple(int(part) for part in version.split(".")[:2] if part.isdigit())


def _member(entry: Document, status: Document) -> Member:
    error = _error(entry["ID"], status)
    return Member(
        id=entry["ID"],
        name=entry.get("name", ""),
        peer_urls=tuple(entry.get("peerURLs", ())),
        client_urls=tuple(entry.get("clientURLs", ())),
        learner=entry.get("isLearner", False),
        healthy=not error,
        leader=status.get("leader") == entry["ID"],
        version=status.get("version", ""),
        index=int(status.get("raftIndex", 0)),
        error=error,
        file_bytes=int(status.get("dbSize", 0)),
        used_bytes=int(status.get("dbSizeInUse", 0)),
    )


def _error(member_id: str, status: Document) -> str:
    """Why a member with this status is not healthy, or empty."""
    if not status:
        return "no answer"
    if status.get("header", {}).get("member_id", member_id) != member_id:
        return "another member answers at its address"
    # etcd reports an alarm as "memberID:1 alarm:NOSPACE ".
    errors = "; ".join(str(error).strip() for error in status.get("errors") or ())
    return errors or ("" if status.get("leader") else "no leader")


def _status(urls: tuple[str, ...], context: ssl.SSLContext, timeout: float) -> Document:
    failures: list[RequestFailed] = []
    for url in urls:
        try:
            status = call(url, context, "/maintenance/status", timeout)
        except RequestFailed as error:
            failures.append(error)
            continue
        repeated.note_request(failures)
        return status
    return {}


def lost_data_problem(host: str, member: Member) -> Problem:
    """A voter without its data. An empty member could vote against entries that the lost one has accepted."""
    return Problem(
        host=host,
        subject="etcd member",
        found=f"no data of the voter {hexadecimal(member.id)} on this host",
        expected="its data",
        action="Run the playbook recover.yml, which replaces the member.",
        code="EtcdDataLost",
    )


def alarm_problem(kind: str, member: str = "") -> Problem:
    """An alarm of etcd.

    Args:
        kind: etcd's name for it, such as NOSPACE.
        member: name or hexadecimal id of the member that raised it; empty if unknown.
    """
    actions = {
        "NOSPACE": "Run the playbook etcd_maintenance.yml, which frees space and disarms the alarm.",
        "CORRUPT": "Replace the member whose data differ, and disarm the alarm (etcd's guide to data corruption).",
    }
    action = actions.get(kind, "See etcd's log.")
    found = f"{kind} of member {member}" if member else kind
    return Problem(CLUSTER, "etcd alarm", found, "none", action, "EtcdAlarm")


def foreign_data_problem(host: str, path: str) -> Problem:
    """Data of a member that the cluster has removed. etcd does not start with it."""
    return Problem(
        host=host,
        subject=path,
        found="data of an etcd member that the cluster does not list",
        expected="no data, or data of a listed member",
        action="Move the folder away if you do not need its data, and run again.",
        code="ForeignEtcdData",
    )


def waits(error: RequestFailed) -> bool:
    """Whether the same request can succeed later: there was no answer, or etcd is not ready."""
    if error.status == 0:
        return "CERTIFICATE" not in str(error)  # OpenSSL does not trust the server, and waiting does not help
    return error.status in (429, 503, 504) or any(reason in str(error) for reason in TRANSIENT)


def rejects(error: RequestFailed) -> bool:
    """Whether etcd has rejected the request. After any other failure, the change can still happen."""
    rejected = error.status != 0 and (error.status < 500 or any(reason in str(error) for reason in REFUSALS))
    return rejected and "timed out" not in str(error)

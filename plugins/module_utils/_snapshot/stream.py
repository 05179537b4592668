# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Take a snapshot of etcd from one of its members.

A snapshot contains the data of this member. A member without contact to the others may miss changes. Therefore the
member first has to answer a read that needs the quorum. After that, it has all changes up to the revision of the read.
Its data must also be that of the other members, which the quorum does not show.
Source: Snapshot in etcd's server/etcdserver/api/v3rpc/maintenance.go.
"""

from __future__ import annotations

import base64
import contextlib
import os
import socket
import ssl
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace

from .._common.files import partial
from .._common.https_json import Document, RequestFailed
from .._common.problems import Problem, Refusal
from .._etcd import agreement, examination
from .._etcd import client as etcd
from .database import CHECKSUM_BYTES, checked

# Free space to leave on the disk: etcd or the kubelet may need it.
LEAST_FREE_BYTES = 64 << 20
_MEGABYTE = 1 << 20
# etcd cancels a read after 5 s and two election timeouts, which are 1 s by default.
_LONGEST_ANSWER_SECONDS = 10.0
_STATUS_SECONDS = 5.0


@dataclass(frozen=True)
class Source:
    """A member that can send a snapshot.

    Attributes:
        endpoint: its client URL.
        database_bytes: size of its database.
        version: of this etcd.
        revision: the snapshot contains at least this revision.
        quorum: whether the revision was read with the quorum.
        warnings: the problems of the members that have other data.
    """

    endpoint: str
    database_bytes: int
    version: str
    revision: int
    quorum: bool
    warnings: tuple[Problem, ...] = ()


def choose(
    endpoints: Sequence[str],
    context: ssl.SSLContext,
    timeout: float,
    *,
    quorum: bool = True,
    prefix: str = etcd.PREFIX,
    hashes: bool = False,
) -> Source:
    """The first member that answers a read with the quorum. If the members differ, one of the majority.

    Args:
        endpoints: client URLs.
        context: a client of etcd.
        timeout: seconds for one answer, at most 10.
        quorum: without it, and if there is no quorum or no majority, the member with the latest revision is taken.
        prefix, hashes: see ``examination.examine``.

    Raises:
        Refusal: the members differ, and no majority has the cluster's data.
        RequestFailed: there is none. The message has the reason for each endpoint.
    """
    timeout = min(timeout, _LONGEST_ANSWER_SECONDS)
    failures = []
    for endpoint in endpoints:
        try:
            return _of_majority(endpoint, context, timeout, prefix=prefix, hashes=hashes)
        except RequestFailed as error:
            failures.append(str(error))
        except Refusal:
            if quorum:
                raise
    alone = []
    for endpoint in () if quorum else endpoints:
        with contextlib.suppress(RequestFailed):
            alone.append(_source(endpoint, context, timeout, quorum=False))
    if alone:
        return max(alone, key=lambda source: source.revision)
    wanted = "one that reads with the quorum" if quorum else "one that answers"
    raise RequestFailed(
        f"etcd: found no member to take a snapshot from ({'; '.join(failures) or 'no endpoint'}), expected {wanted} "
        "[EtcdUnreachable]. Start more members."
    )


def _of_majority(endpoint: str, context: ssl.SSLContext, timeout: float, *, prefix: str, hashes: bool) -> Source:
    source = _source(endpoint, context, timeout, quorum=True)
    listed = etcd.members(endpoint, context, min(timeout, _STATUS_SECONDS))
    if any(member.error == etcd.UNLISTED_LEADER for member in listed):
        found, action = etcd.UNLISTED_LEADER, "Run recover.yml, which replaces this member."
        raise Refusal([Problem(listed[0].name, "etcd member", found, "the cluster's data", action, agreement.CODE)])
    members = examination.examine(listed, context, timeout, prefix=prefix, hashes=hashes)
    differing = agreement.problems(members)
    if agreement.is_undecided(members):
        raise Refusal(differing)
    if differing:
        source = _source(agreement.majority(members)[0].client_urls[0], context, timeout, quorum=True)
    return replace(source, warnings=tuple(differing))


def _source(endpoint: str, context: ssl.SSLContext, timeout: float, *, quorum: bool) -> Source:
    read = {"key": "AA==", "count_only": True, "serializable": not quorum}
    revision = etcd.call(endpoint, context, "/kv/range", timeout, read).get("header", {}).get("revision", 0)
    status = etcd.call(endpoint, context, "/maintenance/status", timeout)
    return Source(
        endpoint=endpoint,
        database_bytes=int(status.get("dbSize", 0)),
        version=str(status.get("version", "")),
        revision=int(revision),
        quorum=quorum,
    )


def with_reserve(size: int) -> int:
    """The free bytes that a file of this size needs."""
    return size + size // 10 + LEAST_FREE_BYTES


def space_problems(path: str, size: int) -> list[Problem]:
    """Check if there is enough free space for a file.

    Args:
        path: of the new file. Its folder may not exist yet.
        size: in bytes.
    """
    folder = os.path.dirname(os.path.abspath(path))
    while not os.path.isdir(folder):
        folder = os.path.dirname(folder)
    state = os.statvfs(folder)
    free, needed = state.f_bavail * state.f_frsize, with_reserve(size)
    with contextlib.suppress(OSError):
        free += os.path.getsize(partial(path))  # an interrupted run left it, and this one overwrites it
    if free >= needed:
        return []
    found, wanted = f"{free // _MEGABYTE} MiB", f"{-(-needed // _MEGABYTE)} MiB"
    action = "Free some space, or choose another folder."
    return [Problem(socket.gethostname(), f"free space at {folder}", found, wanted, action, "DiskSpace")]


def receive(source: Source, context: ssl.SSLContext, timeout: float) -> tuple[int, Iterator[bytes]]:
    """The size of a snapshot, and its pieces. It is complete only if the iterator ends without an error.

    Args:
        source: the member that sends it.
        context: a client of etcd.
        timeout: seconds to wait for each piece.

    Raises:
        RequestFailed: the member does not send it, or not all of it.
        Refusal: it is damaged.
    """
    pieces = (_piece(answer) for answer in etcd.stream(source.endpoint, context, "/maintenance/snapshot", timeout))
    first, remaining = next(pieces, (b"", 0))
    size = len(first) + remaining + CHECKSUM_BYTES

    def whole() -> Iterator[bytes]:
        received = len(first)
        yield first
        for piece, _remaining in pieces:
            received += len(piece)
            yield piece
        if received != size:
            raise RequestFailed(
                f"{source.endpoint}: snapshot: found {received} bytes, expected {size} [EtcdUnreachable]. Run again."
            )

    return size, checked(whole(), f"snapshot of {source.endpoint}")


def _piece(answer: Document) -> tuple[bytes, int]:
    """One piece, and the number of bytes that follow it, without the checksum."""
    return base64.b64decode(answer.get("blob", "")), int(answer.get("remaining_bytes", 0))

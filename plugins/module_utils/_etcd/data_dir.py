# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read cluster and member from etcd's data directory while etcd does not run.

The write-ahead log starts with the ids of cluster and member. The raft entries follow. At the first start of a cluster,
each member writes the initial members as entries of term 1. Entries of a later term come from a leader. A quorum has
elected this leader, so the cluster was formed.

Source: etcd's server/storage/wal (frames and records) and raft's raftpb/raft.proto, the same from 3.2 to 3.6.
"""

from __future__ import annotations

import json
import os
import re
import struct
from collections.abc import Iterator
from typing import Any, BinaryIO

from .protobuf import MalformedMessage, message

# Types of records, and the raft entry type for a change of members.
_METADATA, _ENTRY, _STATE = 1, 2, 3
_CONFIGURATION_CHANGE = 1
# The search for another member stops after this many bytes of the log.
_SEARCHED = 32 * 1024 * 1024
_SEGMENT = re.compile(r"^([0-9a-f]{16})-[0-9a-f]{16}\.wal$")
# A frame's length has 56 bits. etcd limits the size of requests, so a longer frame is not etcd's.
_LENGTH = (1 << 56) - 1
_LONGEST = 64 * 1024 * 1024

# A restore keeps the previous data in this folder until it has finished; see ``restore_steps``.
WORK = "kubeadm.ha-restore"


class MalformedLog(ValueError):
    """The file is no write-ahead log, because it has no metadata."""


def look(folder: str) -> dict[str, Any] | None:
    """Cluster and member of a data directory.

    Returns:
        None without data of a member. Otherwise: ``cluster_id`` and ``member_id`` in decimal, or empty if unknown.
        ``formed``: False only if no leader was ever elected. ``initial_cluster``: the members of the first start as
        ``name=url,name=url``, sorted, or empty if unknown.
    """
    if not os.path.isdir(os.path.join(folder, "member")):
        # An interrupted restore has moved the data there.
        aside = os.path.join(folder, WORK)
        return look(aside) if os.path.isdir(os.path.join(aside, "member")) else None
    unknown = {"cluster_id": "", "member_id": "", "formed": True, "initial_cluster": ""}
    try:
        segments = _segments(folder)
        if not segments:
            return {**unknown, "formed": False}  # etcd was killed before it wrote anything
        with open(segments[0], "rb") as file:
            found = read(file)
    except (OSError, MalformedLog, MalformedMessage):
        return unknown
    return {**found, "formed": found["formed"] or not _is_first(segments[0]) or len(segments) > 1}


def _segments(folder: str) -> list[str]:
    """The files of the write-ahead log, the oldest first.

    Raises:
        OSError: there is no such folder.
    """
    wal = os.path.join(folder, "member", "wal")
    return [os.path.join(wal, name) for name in sorted(os.listdir(wal)) if _SEGMENT.match(name)]


def _is_first(segment: str) -> bool:
    """Whether the log starts with this file. etcd deletes the file when a snapshot has its entries."""
    return int(_SEGMENT.sub(r"\1", os.path.basename(segment)), 16) == 0


def has_log(folder: str) -> bool:
    """Whether there is a write-ahead log.

    After a loss of its data, etcd may fail to join the others. It then leaves an empty database without a log.
    """
    return os.path.isdir(os.path.join(folder, "member", "wal")) and bool(_segments(folder))


def is_half_started(folder: str) -> bool:
    """Whether a first start was interrupted before the member had recorded the initial cluster.

    The log has the member's ids, and no state of raft. When such a member starts again, it has no voters
    (``voters=()``) and can elect no leader. It follows one only if a leader contacts it. It has never voted, so its
    data can be removed.
    """
    try:
        segments = _segments(folder)
        if len(segments) != 1 or not _is_first(segments[0]):
            return False
        named = False
        with open(segments[0], "rb") as file:
            for kind in (record.get(1) for record in _records(file)):
                named = named or kind == _METADATA
                if kind == _STATE:
                    return False
    except OSError:
        return False
    return named


def began_alone(folder: str) -> bool:
    """Whether this data is of a new cluster with this member only.

    The first member of a kubeadm cluster has flags for a new cluster. If it starts after a loss of its data, it creates
    a new cluster with its old ids. It may then serve data that the other members do not have. It stops when a leader
    that has a record of its last log entry contacts it.
    """
    try:
        segments = _segments(folder)
        if not segments or not _is_first(segments[0]):
            return False
        searched = own = 0
        for segment in segments:
            with open(segment, "rb") as file:
                for record in _records(file):
                    data = record.get(3, b"")
                    searched += len(data)
                    if record.get(1) == _METADATA:
                        own = message(data).get(1, 0)
                    if searched > _SEARCHED or (record.get(1) == _ENTRY and _is_of_another(message(data), own)):
                        return False
    except (OSError, MalformedMessage):
        return False
    return own != 0


def _is_of_another(entry: dict[int, Any], own: int) -> bool:
    """Whether this entry adds or changes another member."""
    return entry.get(1) == _CONFIGURATION_CHANGE and bool(message(entry.get(4, b"")).get(3, 0) != own)


def read(file: BinaryIO) -> dict[str, Any]:
    """Read the first file of a write-ahead log up to the first entry of a leader. The result is that of ``look``.

    Raises:
        MalformedLog: the file has no metadata.
    """
    metadata: dict[int, Any] | None = None
    members: dict[str, str] = {}
    formed = False
    for record in _records(file):
        data = record.get(3, b"")
        if record.get(1) == _METADATA:
            metadata = message(data)
        elif record.get(1) == _ENTRY:
            entry = message(data)
            if entry.get(2, 0) > 1:
                formed = True
                break
            if entry.get(1) == _CONFIGURATION_CHANGE:
                members.update(_member(message(entry.get(4, b""))))
    if metadata is None:
        raise MalformedLog("no metadata")
    return {
        "cluster_id": str(metadata.get(2, 0)),
        "member_id": str(metadata.get(1, 0)),
        "formed": formed,
        "initial_cluster": ",".join(f"{name}={url}" for name, url in sorted(members.items())),
    }


def _member(change: dict[int, Any]) -> dict[str, str]:
    try:
        member = json.loads(change.get(4, b""))
        return {member["name"]: ",".join(member["peerURLs"])}
    except (ValueError, KeyError, TypeError):
        return {}


def _records(file: BinaryIO) -> Iterator[dict[int, Any]]:
    """Records up to the end of the log, which is followed by zeros or a truncated record."""
    while len(head := file.read(8)) == 8:
        (word,) = struct.unpack("<Q", head)
        length = word & _LENGTH
        padding = (word >> 56) & 0x7 if word >> 63 else 0
        if not 0 < length <= _LONGEST:
            return
        body = file.read(length + padding)
        if len(body) < length + padding:
            return
        try:
            yield message(body[:length])
        except MalformedMessage:
            return

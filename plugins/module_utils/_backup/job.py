# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""One run of the backup on a control plane. The timer starts ``main``, without Ansible.

All timers fire at once. The host that gets the lock first takes the snapshot, and the others find it in the record.
If it fails or dies, the next one takes over. With local backups, each host takes its own one in turn.
"""

from __future__ import annotations

import argparse
import base64
import contextlib
import json
import os
import secrets
import socket
import sys
import time
from collections.abc import Collection, Iterator, Mapping
from dataclasses import asdict, fields, replace
from pathlib import Path
from typing import Any

from .._common.files import write_atomic
from .._common.https_json import Document
from .._common.problems import Failure, Problem, Refusal, message
from .._etcd import client as etcd
from .._etcd.lock import Lock
from .._snapshot import archive, contents, restore_tool, stream, taking
from .._system import timers
from . import catalog, installed, local, stores
from .record import Record, adopted

ERRORS = (Failure, ValueError, OSError)
LONGEST_SECONDS = 3600
_TIMEOUT_SECONDS = 30


def periods(schedule: str, after: float) -> list[int]:
    return timers.periods(schedule, after, "cluster_backup.schedule")


def problem_of(error: Exception) -> Problem:
    host = socket.gethostname()
    if isinstance(error, Refusal):
        return replace(error.problems[0], host=host)
    return Problem(host, "backup", f"an error ({message(error)})", "none", "Correct the cause.", "BackupFailed")


class Job:
    """The backup of a cluster, as one control plane runs it. Its methods raise ``ERRORS``."""

    # Below the prefix of the API server, because clusters can share an etcd.
    _RECORD_KEY = "/kubeadm.ha/backup"

    def __init__(self, settings: Mapping[str, Any]) -> None:
        self._settings, self._host = settings, socket.gethostname()
        self.store = stores.of(settings)
        self.record = Record()

    def run(self, *, if_due: bool) -> bool:
        """Do the work of the timer, and return whether it has taken a snapshot."""
        with self._locked():
            if self.record.etcd != self._etcd:
                raise self._stale("etcd's data from a restore that has not ended", "Finish it, or run site.yml.")
            if self.record.settings != self._settings["digest"]:
                raise self._stale("other settings than those of the cluster", "Run site.yml.")
            stores.check_mount(self._settings)
            paths = self._paths()
            is_due = self.record.is_due(time.time(), self._periods()[0], taking.observe(self._host).cluster_id)
            if if_due and not is_due and self._has_last(paths):
                return False
            if later := self.record.overtaken_by(paths):
                action = "If this host was lost, run recover.yml. If its cluster is the live one, run site.yml."
                raise self._stale(f"etcd's data from before the restore that began {self.store.name}/{later}", action)
            self._take_snapshot(paths)
            return True

    def adopt(
        self, addresses: Collection[str], etcd_ca_keys: Mapping[str, str] | None, *, repair: bool, is_kept: bool = False
    ) -> bool:
        """Do the work of site.yml: prove new settings with a snapshot. Return whether it has taken one.

        With ``is_kept``, the settings are those that this host had. They do not replace later ones of the cluster.
        """
        with self._locked():
            is_live = self.record.etcd == self._etcd
            if is_kept and is_live and self.record.settings != self._settings["digest"]:
                raise self._stale("other settings than those of the cluster", "Set cluster_backup, and run site.yml.")
            paths, failure = [], None
            try:
                stores.check_mount(self._settings)
                if isinstance(self.store, stores.Folder):
                    self.store.create()
                paths = self.store.paths()
            except Refusal as refusal:
                failure = refusal
            previous, uid = self.record, contents.uid(self._read(contents.KUBE_SYSTEM)).replace("-", "")
            fresh = Record(
                cluster=uid[:12] or secrets.token_hex(6),  # namespaces can be encrypted
                line=secrets.token_hex(3),
                since=int(time.time()),
                etcd=self._etcd,
                members=self._members,
                addresses=sorted(addresses),
                settings=self._settings["digest"],
                etcd_ca_keys=etcd_ca_keys,
                sealed_for=self._settings["public_keys"],
            )
            self.record = adopted(previous, fresh, paths, repair=repair)
            # The snapshot has to know its line. Timers go on with the former settings until the new ones have worked.
            unchanged_fields = ("settings", "etcd_ca_keys", "sealed_for") if not repair else ()
            last = previous.last if previous.folder == self.record.folder and not repair else self.record.last
            self._write(replace(self.record, last=last, **{name: getattr(previous, name) for name in unchanged_fields}))
            if failure:
                raise failure
            if self._has_last(paths) and time.time() < self._next_snapshot_time():
                return False
            self._take_snapshot(paths)
            return True

    def report(self, error: Exception | None) -> None:
        """Keep the outcome for health.yml. Without an answer of etcd, the last good snapshot stays as it was known."""
        status = installed.status() | {"at": time.time(), "error": error and asdict(problem_of(error))}
        status["settings"] = self._settings["digest"]
        if self.record.line:
            status |= {name: getattr(self.record, name) for name in ("cluster", "line", "since", "etcd", "last")}
            status["periods"] = self._periods()
        content = json.dumps(status).encode().ljust(4096)
        try:
            write_atomic(installed.STATUS, content, 0o600)
        except OSError:  # a full disk still has the space of the former file
            with open(installed.STATUS, "r+b") as file:
                file.truncate(file.write(content))

    def warnings(self) -> list[Problem]:
        """Return the warnings of the last snapshot, and what this host lacks to restore it."""
        recorded = [Problem(**problem) for problem in self.record.last.get("warnings", ())]
        return [*recorded, *restore_tool.missing(self._host)]

    def _paths(self) -> list[str]:
        return self.store.paths()

    def _has_last(self, paths: Collection[str]) -> bool:
        """Return whether the last snapshot is still there. Each host can have a folder of its own."""
        last = self.record.last
        is_elsewhere = self._settings["folder"] and last.get("host") != self._host
        return bool(last and (is_elsewhere or last["path"] in paths))

    def _next_snapshot_time(self) -> int:
        """Return when site.yml takes a snapshot again. It leaves one period to the timer, unless that has failed."""
        starts = self._periods()
        return starts[0] if installed.status().get("error") else starts[1]

    def _periods(self) -> list[int]:
        return periods(self._settings["schedule"], self.record.last.get("at", self.record.since))

    @contextlib.contextmanager
    def _spooled(
        self, spool: str, public_key: str, etcd_ca_keys: Mapping[str, str] | None, paths: Collection[str]
    ) -> Iterator[tuple[dict[str, Any], list[Problem]]]:
        """Take a snapshot into a temporary file. Yield its entry for the record, and its warnings."""
        # A name has no fraction of a second.
        while any(time.strftime(taking.TIME, time.gmtime()) in os.path.basename(path) for path in paths):
            time.sleep(0.2)
        began = time.time()
        options = {"public_key": public_key, "etcd_ca_keys": etcd_ca_keys, "timeout_seconds": _TIMEOUT_SECONDS}
        Path(spool).unlink(missing_ok=True)  # a killed run can have left it
        try:
            snapshot, damaged = taking.take({**options, "dest": spool}, check_mode=False)
            path = f"{self.record.folder}/{snapshot['name']}"
            if path in paths:
                found, action = "an earlier snapshot", "Check the clocks of the control planes."
                raise Refusal([Problem(self._host, path, found, "a free name", action, "FileExists")])
            last = {"path": path, "at": began, "host": self._host, "bytes": snapshot["size_bytes"]}
            yield last | {"cluster_id": snapshot["cluster_id"], "missing": snapshot["missing"]}, damaged
        finally:
            Path(spool).unlink(missing_ok=True)

    def _store_snapshot(self, paths: Collection[str]) -> tuple[dict[str, Any], list[Problem]]:
        public_keys = "\n".join(self._settings["public_keys"])
        with self._spooled(installed.SPOOL, public_keys, self.record.etcd_ca_keys, paths) as (last, damaged):
            return last | {"sha256": stores.put_verified(self.store, last["path"], installed.SPOOL)}, damaged

    def _take_snapshot(self, paths: Collection[str]) -> None:
        last, damaged = self._store_snapshot(paths)
        warnings = [
            replace(problem, action=f"{problem.action} Then replace the last backup: run {installed.NAME}.")
            for problem in damaged
        ]
        try:
            # The oldest first, because a bucket can lock objects for some time.
            for expired_path in reversed(catalog.expired(self._paths(), last["path"], self._settings["keep"])):
                self.store.delete(expired_path)
        except Refusal as refusal:
            last["undeleted"] = refusal.problems[0].found
        if isinstance(self.store, stores.Bucket):
            warnings += self.store.kept_versions()
        if warnings:
            last["warnings"] = [asdict(problem) for problem in warnings]
        self.record = replace(self.record, last=last)
        self._write(self.record)

    def _stale(self, found: str, action: str) -> Refusal:
        return Refusal(
            [Problem(self._host, "backup", found, "the data and settings of the live cluster", action, "BackupStale")]
        )

    @contextlib.contextmanager
    def _locked(self) -> Iterator[None]:
        """Connect to etcd, take the lock of the backups, and read the record."""
        server = archive.own_api_server(self._host)
        self._context, self._prefix = etcd.client_context(*server.client), server.prefix.rstrip("/")
        self._source = stream.choose(server.endpoints, self._context, _TIMEOUT_SECONDS, prefix=server.prefix)
        answer = self._call_etcd("/cluster/member/list", {})
        self._etcd, self._members = answer["header"]["cluster_id"], sorted(member["ID"] for member in answer["members"])
        # Each snapshot has the lock of its run, which must not hold in the restored cluster.
        with Lock(self._call_etcd, f"{self._prefix}{self._RECORD_KEY}-lock/{self._etcd}").kept(LONGEST_SECONDS):
            self.record = self._read_record()
            yield

    def _read_record(self) -> Record:
        self._stored = json.loads(self._read(self._RECORD_KEY) or "{}")
        known = {field.name for field in fields(Record)}
        return Record(**{name: value for name, value in self._stored.items() if name in known})

    def _call_etcd(self, method: str, body: Document) -> Document:
        return etcd.call(self._source.endpoint, self._context, method, _TIMEOUT_SECONDS, body)

    def _read(self, key: str) -> bytes:
        values = self._call_etcd("/kv/range", {"key": etcd.encoded(self._prefix + key)}).get("kvs") or [{}]
        return base64.b64decode(values[0].get("value", ""))

    def _write(self, record: Record) -> None:
        if asdict(record) != self._stored:
            self._stored = asdict(record)
            key, value = map(etcd.encoded, (self._prefix + self._RECORD_KEY, json.dumps(self._stored)))
            self._call_etcd("/kv/put", {"key": key, "value": value})


class LocalJob(Job):
    """The local backups of one control plane.

    The hosts share only the name of the folder, by which ``latest`` knows the backups from before a restore.
    """

    _RECORD_KEY = "/kubeadm.ha/local-backup"

    def _paths(self) -> list[str]:
        return installed.local_backups()

    def _has_last(self, paths: Collection[str]) -> bool:
        last = self.record.last
        is_complete = self._settings["etcd_ca_keys"] == installed.settings().get("etcd_ca_keys")
        return bool(last) and is_complete and not local.damage(last["path"], whole=False)

    def _store_snapshot(self, paths: Collection[str]) -> tuple[dict[str, Any], list[Problem]]:
        spool, public_key = f"{installed.LOCAL}/.new", local.public_key()
        has_same_key = self._settings["sealed_for"] == public_key
        etcd_ca_keys = self._settings["etcd_ca_keys"] if has_same_key else {}
        local.make_room(self._source.database_bytes)
        with self._spooled(spool, public_key, etcd_ca_keys, paths) as (last, damaged):
            local.add(last["path"], spool)
        return last, damaged

    def _read_record(self) -> Record:
        record, last = super()._read_record(), installed.status().get("last", {})
        is_current = last.get("path", "").startswith(record.folder)
        return replace(record, settings=self._settings["digest"], last=last if is_current else {})

    def _write(self, record: Record) -> None:
        super()._write(replace(record, settings="", last={}))


def of(settings: Mapping[str, Any]) -> Job:
    return LocalJob(settings) if settings.get("local") else Job(settings)


def main() -> int:
    parser = argparse.ArgumentParser(description="Take a snapshot of the cluster, and store it as cluster_backup says.")
    parser.add_argument("--if-due", action="store_true", help="only if this period has none yet")
    if_due = parser.parse_args().if_due
    job = of(installed.settings())
    try:
        is_new = job.run(if_due=if_due)
    except ERRORS as error:
        sys.stderr.write(f"{problem_of(error)}\n")
        job.report(error)
        return 1
    job.report(None)
    last = job.record.last
    sys.stdout.write(f"{'Stored and verified' if is_new else 'This period has'} {job.store.name}/{last['path']}\n")
    if is_new and "undeleted" in last:
        sys.stdout.write(f"Old snapshots stay, because of {last['undeleted']}.\n")
    if is_new:
        sys.stderr.writelines(f"Warning: {problem}\n" for problem in job.warnings())
    return 0

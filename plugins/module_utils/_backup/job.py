# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""One run of the backup on a control plane. The timer starts ``main``, without Ansible.

All timers fire at once. The host that gets the lock first takes the snapshot, and the others find it in the record.
If it fails or dies, the next one takes over.
"""

from __future__ import annotations

import argparse
import base64
import contextlib
import json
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
from .._host import timers
from .._snapshot import archive, contents, restore_tool, stream, taking
from . import catalog, installed, stores
from .record import Record, adopted

ERRORS = (Failure, ValueError, OSError)
LONGEST_SECONDS = 3600
_TIMEOUT_SECONDS = 30
# Below the prefix of the API server, because clusters can share an etcd.
_RECORD_KEY = "/kubeadm.ha/backup"


def periods(schedule: str, after: float) -> list[int]:
    return timers.periods(schedule, after, "cluster_backup.schedule")


def problem_of(error: Exception) -> Problem:
    host = socket.gethostname()
    if isinstance(error, Refusal):
        return replace(error.problems[0], host=host)
    return Problem(host, "backup", f"an error ({message(error)})", "none", "Correct the cause.", "BackupFailed")


class Job:
    """The backup of a cluster, as one control plane runs it. Its methods raise ``ERRORS``."""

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
            if if_due and not self.record.is_due(
                time.time(), self._periods()[0], taking.observe(self._host).cluster_id
            ):
                return False
            paths = self.store.paths()
            if later := self.record.overtaken_by(paths):
                action = "If this host was lost, run recover.yml. If its cluster is the live one, run site.yml."
                raise self._stale(f"etcd's data from before the restore that began {self.store.name}/{later}", action)
            self._take_snapshot(paths)
            return True

    def adopt(self, addresses: Collection[str], etcd_ca_keys: Mapping[str, str] | None, *, repair: bool) -> bool:
        """Do the work of site.yml: prove new settings with a snapshot. Return whether it has taken one."""
        with self._locked():
            paths, failure = [], None
            try:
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
            # Each host can have a folder of its own.
            has_stored_snapshot = self.record.last and (self._settings["folder"] or self.record.last["path"] in paths)
            if has_stored_snapshot and time.time() < self._next_snapshot_time():
                return False
            self._take_snapshot(paths)
            return True

    def report(self, error: Exception | None) -> None:
        """Keep the outcome for health.yml. Without an answer of etcd, the last good snapshot stays as it was known."""
        status = installed.status() | {"at": time.time(), "error": error and asdict(problem_of(error))}
        status["settings"] = self._settings["digest"]
        if self.record.line:
            status |= {name: getattr(self.record, name) for name in ("cluster", "line", "since", "last")}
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

    def _next_snapshot_time(self) -> int:
        """Return when site.yml takes a snapshot again. It leaves one period to the timer, unless that has failed."""
        starts = self._periods()
        return starts[0] if installed.status().get("error") else starts[1]

    def _periods(self) -> list[int]:
        return periods(self._settings["schedule"], self.record.last.get("at", self.record.since))

    def _take_snapshot(self, paths: Collection[str]) -> None:
        began = time.time()
        options = {
            "dest": installed.SPOOL,
            "public_key": "\n".join(self._settings["public_keys"]),
            "etcd_ca_keys": self.record.etcd_ca_keys,
            "timeout_seconds": _TIMEOUT_SECONDS,
        }
        Path(installed.SPOOL).unlink(missing_ok=True)  # a killed run can have left it
        try:
            snapshot, damaged = taking.take(options, check_mode=False)
            path = f"{self.record.folder}/{snapshot['name']}"
            stores.put_verified(self.store, path, installed.SPOOL)
        finally:
            Path(installed.SPOOL).unlink(missing_ok=True)
        last = {"path": path, "at": began, "cluster_id": snapshot["cluster_id"], "missing": snapshot["missing"]}
        warnings = [
            replace(problem, action=f"{problem.action} Then replace the last backup: run {installed.NAME}.")
            for problem in damaged
        ]
        try:
            # The oldest first, because a bucket can lock objects for some time.
            for expired_path in reversed(catalog.expired(paths, path, self._settings["keep"])):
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
        self._endpoint = stream.choose(server.endpoints, self._context, _TIMEOUT_SECONDS).endpoint
        answer = self._call_etcd("/cluster/member/list", {})
        self._etcd, self._members = answer["header"]["cluster_id"], sorted(member["ID"] for member in answer["members"])
        # Each snapshot has the lock of its run, which must not hold in the restored cluster.
        with Lock(self._call_etcd, f"{self._prefix}{_RECORD_KEY}-lock/{self._etcd}").kept(LONGEST_SECONDS):
            self._stored = json.loads(self._read(_RECORD_KEY) or "{}")
            self.record = Record(
                **{field.name: self._stored[field.name] for field in fields(Record) if field.name in self._stored}
            )
            yield

    def _call_etcd(self, method: str, body: Document) -> Document:
        return etcd.call(self._endpoint, self._context, method, _TIMEOUT_SECONDS, body)

    def _read(self, key: str) -> bytes:
        values = self._call_etcd("/kv/range", {"key": etcd.encoded(self._prefix + key)}).get("kvs") or [{}]
        return base64.b64decode(values[0].get("value", ""))

    def _write(self, record: Record) -> None:
        if asdict(record) != self._stored:
            self._stored = asdict(record)
            key, value = map(etcd.encoded, (self._prefix + _RECORD_KEY, json.dumps(self._stored)))
            self._call_etcd("/kv/put", {"key": key, "value": value})


def main() -> int:
    parser = argparse.ArgumentParser(description="Take a snapshot of the cluster, and store it as cluster_backup says.")
    parser.add_argument("--if-due", action="store_true", help="only if this period has none yet")
    if_due = parser.parse_args().if_due
    settings = json.loads(Path(installed.SETTINGS).read_bytes())
    settings["s3"] |= json.loads(Path(installed.CREDENTIALS).read_bytes())
    job = Job(settings)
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

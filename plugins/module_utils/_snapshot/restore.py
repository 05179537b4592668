# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Restore etcd on this host: move data and manifests, and run the pod that prepares the new data."""

from __future__ import annotations

import base64
import contextlib
import datetime
import errno
import glob
import json
import os
import shutil
import ssl
import time
import uuid
from collections.abc import Callable, Sequence
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from typing import Any

from ansible.module_utils.basic import AnsibleModule

from .._common import constants, wait
from .._common.files import read_text, write_atomic
from .._common.https_json import JsonClient, RequestFailed, url
from .._common.problems import Problem, Refusal, refuse
from .._etcd import client as etcd
from .._etcd import data_dir as etcd_data
from .._etcd import initial_state
from .._kubernetes import client as kube_api
from .._node import pod_logs, static_pods, stopped_pods
from .._pki import x509
from .._runtime import images
from .._security import encryption
from . import database, restore_steps, restore_tool
from .restore_steps import FINISH, PREPARE, SNAPSHOT, START, STOP, TAKE

ONE_SHOT = stopped_pods.manifest(restore_steps.POD)
POD_LOGS = "/var/log/pods"

_PODS = (stopped_pods.ETCD, *stopped_pods.CONTROL_PLANE)
_TOOLS = ("etcdctl", "etcdutl")
_LOOK_SECONDS = 2.0
_CALL_SECONDS = 5.0
# How long a new etcd may take to elect itself.
_START_SECONDS = 30.0


@dataclass(frozen=True)
class Wanted:
    """The options of a restore.

    Attributes:
        source: ``restore_steps.DATA`` or ``SNAPSHOT``.
        cluster_id: the confirmation.
        snapshot: path of an unencrypted snapshot on this host.
        name: the expected name of the member. Empty accepts any, as for the next two.
        peer_url: the expected peer URL.
        data_dir: the expected data directory.
        etcd_version: of the image, if neither etcd nor the image's tag has it.
        endpoints: client URLs of other members, which may still have a quorum.
        timeout: seconds for one step of etcd or of the kubelet.
        replaces: the ID of an etcd cluster that a snapshot may replace although it works, in hexadecimal.
        preview: in check mode. The other members of that cluster leave before the restore.
    """

    source: str
    cluster_id: str
    snapshot: str = ""
    name: str = ""
    peer_url: str = ""
    data_dir: str = ""
    etcd_version: str = ""
    endpoints: tuple[str, ...] = ()
    timeout: float = 300.0
    replaces: str = ""
    preview: bool = False


def kubernetes_ca() -> str | None:
    """The public key hash of the Kubernetes CA on this host."""
    try:
        return x509.parse(read_text(constants.CLUSTER_CA) or "").public_key_hash
    except x509.MalformedCertificate:
        return None


def voters_that_agree(endpoints: Sequence[str], context: ssl.SSLContext | None, patience: float) -> tuple[str, ...]:
    """The voting members of a cluster with a quorum. Empty if no endpoint has a quorum.

    Args:
        endpoints: client URLs.
        context: a client of etcd. None if this host has no certificate.
        patience: seconds to repeat the question, because an election may be in progress.
    """
    if context is None or not endpoints:
        return ()

    def ask(endpoint: str) -> tuple[str, ...]:
        try:
            listed = etcd.members(endpoint, context, _LOOK_SECONDS, sure=True)
        except RequestFailed:
            return ()
        return tuple(member.name or member.id for member in listed if not member.learner)

    with ThreadPoolExecutor(max_workers=len(endpoints)) as threads:
        return wait.result(lambda: max(threads.map(ask, endpoints), key=len), patience, 0.5)


def is_alone(endpoint: str, context: ssl.SSLContext, member: restore_steps.Member) -> bool:
    """Whether this etcd is the leader of a cluster without other members.

    Raises:
        RequestFailed: it does not answer yet.
    """
    status = etcd.call(endpoint, context, "/maintenance/status", _CALL_SECONDS)
    listed = etcd.call(endpoint, context, "/cluster/member/list", _CALL_SECONDS).get("members", [])
    own = status.get("header", {}).get("member_id")
    leads = bool(own) and status.get("leader") == own
    return leads and restore_steps.is_alone(member.name, member.peer_url, listed)


def client_context() -> ssl.SSLContext | None:
    """A client of etcd with this host's certificate. None if there is none."""
    try:
        return etcd.local_context()
    except OSError:
        return None


def _unused_paths(data_dir: str) -> tuple[str, str]:
    """Return a path beside the data directory and one inside it, with the first time from now on that no folder has.

    A fast restore can keep two folders in one second: that of an unfinished restore, and its own.
    """
    moment = datetime.datetime.now(datetime.timezone.utc)
    while True:
        stamp = moment.strftime("%Y%m%dT%H%M%SZ")
        beside, below = f"{data_dir.rstrip('/')}-before-{stamp}", f"{data_dir}/before-{stamp}"
        if not os.path.lexists(beside) and not os.path.lexists(below):
            return beside, below
        moment += datetime.timedelta(seconds=1)


def keep(folder: str, data_dir: str) -> str:
    """Rename a folder in the data directory, so that its name has the time. Returns the new path.

    The new place is beside the data directory, where kubeadm reset does not delete it. If the data directory is a mount
    point, the folder stays inside.
    """
    beside, below = _unused_paths(data_dir)
    try:
        os.rename(folder, beside)
    except OSError as error:
        if error.errno not in (errno.EXDEV, errno.EROFS, errno.EACCES):
            raise
        os.rename(folder, below)
        return below
    return beside


def pull_tool_image(module: AnsibleModule, etcd_image: str) -> str:
    """Return the image that restores data for this one. Pull it if it is another one.

    Raises:
        Refusal: the container runtime cannot pull it.
    """
    image = restore_tool.image_for(etcd_image)
    if image == etcd_image:
        return image
    action = f"A restore needs it, because {etcd_image} has no etcdutl. Add it to your registry, or run bundle.yml."
    try:
        images.pull(module, image, action, required=False)
    except Refusal:
        if restore_tool.is_in_image(module.run_command, etcd_image):  # the user's own build
            return etcd_image
        raise
    return image


class Restorer:
    """A restore on this host. It continues an interrupted one."""

    def __init__(self, wanted: Wanted, restart_kubelet: Callable[[], object]) -> None:
        self._wanted, self._restart_kubelet = wanted, restart_kubelet
        # An interrupted run may have moved the manifest to stop etcd.
        text = read_text(stopped_pods.aside(stopped_pods.ETCD)) or read_text(stopped_pods.manifest(stopped_pods.ETCD))
        self._member = restore_steps.member_of(text, static_pods.flags_of(text)) if text else None
        self.host = wanted.name or (self._member.name if self._member else "") or "this host"
        self._data_dir = self._member.data_dir if self._member else wanted.data_dir
        self._work = f"{self._data_dir}/{restore_steps.WORK}"
        self._target = f"{self._work}/new"
        self._former, self._own = f"{self._work}/member", f"{self._data_dir}/member"
        self._context = client_context()
        self._local = self._member.local_url if self._member else url("127.0.0.1", 2379)
        self._running = self._running_version()
        self._release = restore_steps.release(
            wanted.etcd_version or self._running or (self._member.tag if self._member else "")
        )
        self.warnings: list[str] = []
        self.kept = ""
        self._tool_image = ""

    def next_step(self) -> str:
        aside, kept = bool(stopped_pods.found_aside([stopped_pods.ETCD])), os.path.isdir(self._former)
        return restore_steps.next_step(
            restore_steps.Found(
                aside=aside,
                work=os.path.isdir(self._work),
                prepared=os.path.isdir(f"{self._target}/member"),
                kept=kept,
                member=os.path.isdir(self._own),
                agrees=kept
                and not aside
                and bool(voters_that_agree([self._local], self._context, _START_SECONDS))
                and not self._is_replaced(),  # then the folder is that of an earlier restore
            )
        )

    def check(self) -> None:
        """Check everything before anything is stopped.

        Raises:
            Refusal: the restore is not possible.
        """
        wanted, step = self._wanted, self.next_step()
        begun = step in (TAKE, START, FINISH)
        from_snapshot = wanted.source == SNAPSHOT and not begun
        problems = database.verify(wanted.snapshot, wanted.cluster_id) if from_snapshot else []
        if self._context is None:
            action = "Choose a host that had an etcd member."
            found = "no client certificate for etcd"
            problems.append(Problem(self.host, etcd.PKI, found, "one", action, "EtcdClientFiles"))
        facts = self._facts(step)
        expected = {"name": wanted.name, "initial-advertise-peer-urls": wanted.peer_url, "data-dir": wanted.data_dir}
        problems += restore_steps.refusals(
            facts,
            source=wanted.source,
            etcd_release=self._release,
            cluster_id=wanted.cluster_id,
            expected=expected,
            begun=begun,
        )
        refuse(problems)
        if not begun:
            self.warnings = restore_steps.warnings(wanted.source, self._release)

    def pull(self, module: AnsibleModule) -> None:
        """Get the image that the remaining steps need, before they stop anything. See ``pull_tool_image``."""
        uses_tool = restore_steps.method(self._wanted.source, self._release) != restore_steps.FORCE
        if uses_tool and self.next_step() in (STOP, PREPARE):
            self._tool_image = pull_tool_image(module, self._known_member().image)

    def work(self) -> list[str]:
        """Do the remaining steps, and return their descriptions.

        Raises:
            Refusal: a step failed. Before the old data was renamed, everything is restored.
        """
        step = first = self.next_step()
        steps = {STOP: self._stop, PREPARE: self._prepare, TAKE: self._take, START: self._start, FINISH: self._finish}
        while True:
            steps[step]()
            if step == FINISH:
                self._serve()
                return restore_steps.steps(first)
            step = self.next_step()

    def status(self) -> dict[str, Any]:
        """``revision`` and ``key_count`` of the restored etcd."""
        answer = self._call("/kv/range", {"key": "AA==", "range_end": "AA==", "count_only": True})
        return {"revision": int(answer["header"]["revision"]), "key_count": int(answer.get("count", 0))}

    def _running_version(self) -> str:
        if self._context is None:
            return ""
        try:
            return str(JsonClient(self._local, self._context, _LOOK_SECONDS).request("GET", "/version")["etcdserver"])
        except (RequestFailed, KeyError):
            return ""

    def _facts(self, step: str) -> restore_steps.Facts:
        data = etcd_data.look(self._data_dir) if self._data_dir else None
        return restore_steps.Facts(
            host=self.host,
            ca=kubernetes_ca(),
            member=self._member,
            has_data=data is not None,
            formed=bool(data and data["formed"]),
            kubelet=stopped_pods.runs("kubelet"),
            voters=self._voters(step),
            free_bytes=shutil.disk_usage(self._data_dir).free if os.path.isdir(self._data_dir) else 0,
            data_bytes=_size(self._own),
            database_bytes=_file_size(f"{self._own}/snap/db"),
            snapshot_bytes=_file_size(self._wanted.snapshot),
        )

    def _voters(self, step: str) -> tuple[str, ...]:
        """The voting members that have a quorum now. This host's etcd may be stopped."""
        if step in (TAKE, START, FINISH) or self._member is None:
            return ()
        if step == STOP and self._is_replaced() and (self._wanted.preview or self._is_alone()):
            return ()
        if step == STOP and not (self._wanted.source == SNAPSHOT and self._is_empty()):
            endpoints = {*self._wanted.endpoints, *self._listed_endpoints(), self._local}
        else:
            # An interrupted restore or an empty etcd may answer here, and has a quorum with itself.
            own = set(self._member.flags.get("advertise-client-urls", "").split(","))
            endpoints = {*self._wanted.endpoints, *self._stored_endpoints()} - own
        elections = 10 * int(self._member.flags.get("election-timeout", "1000")) / 1000
        return voters_that_agree(sorted(endpoints), self._context, elections)

    def _is_replaced(self) -> bool:
        if self._wanted.source != SNAPSHOT or not self._wanted.replaces:
            return False
        try:
            return etcd.hexadecimal(self._call("/maintenance/status")["header"]["cluster_id"]) == self._wanted.replaces
        except RequestFailed:
            return False

    def _is_empty(self) -> bool:
        """Whether this host's etcd is the only member, and has started again without the cluster's data."""
        try:
            listed = self._call("/kv/range", {"key": "AA==", "range_end": "AA==", "keys_only": True, "limit": 5000})
            keys = (base64.b64decode(entry["key"]) for entry in listed.get("kvs", ()))
            return self._is_alone() and not listed.get("more") and not any(b"/kubeadm-config" in key for key in keys)
        except RequestFailed:
            return False

    def _listed_endpoints(self) -> set[str]:
        """Client URLs of the members. If this host's etcd does not answer, they come from its data."""
        try:
            listed = self._call("/cluster/member/list").get("members", ())
        except RequestFailed:
            return self._stored_endpoints()
        return {one for member in listed for one in member.get("clientURLs", ())}

    def _stored_endpoints(self) -> set[str]:
        return database.client_urls(f"{self._own}/snap/db", self._known_member().client_port)

    def _call(self, method: str, body: dict[str, Any] | None = None) -> dict[str, Any]:
        if self._context is None:
            raise RequestFailed(
                f"{etcd.PKI}: found no client certificate for etcd, expected one [EtcdClientFiles]. Restore it."
            )
        return etcd.call(self._local, self._context, method, _CALL_SECONDS, body)

    def _is_alone(self) -> bool:
        if self._context is None:
            return False
        return is_alone(self._local, self._context, self._known_member())

    def _known_member(self) -> restore_steps.Member:
        if self._member is None:
            raise AssertionError("check refuses a host without a manifest")
        return self._member

    def _stop(self) -> None:
        if os.path.isdir(self._former):
            keep(self._work, self._data_dir)
        stopped_pods.put_aside(_PODS)
        stopped_pods.end(self.host, stopped_pods.CONTROL_PLANE, self._wanted.timeout)
        stopped_pods.end(self.host, [stopped_pods.ETCD], self._wanted.timeout, data_dir=self._data_dir)

    def _prepare(self) -> None:
        try:
            # An earlier run may have stopped only some of the pods.
            self._stop()
            self._clear()
            self._make_data()
        except (Refusal, RequestFailed, OSError):
            self._clear()
            stopped_pods.put_back(_PODS)
            self._restart_kubelet()
            raise
        if os.path.isdir(self._own):
            os.rename(self._own, self._former)
        else:
            os.mkdir(self._former, 0o700)

    def _make_data(self) -> None:
        wanted, member = self._wanted, self._known_member()
        how = restore_steps.method(wanted.source, self._release)
        os.makedirs(self._work, mode=0o700)
        restore: list[str] = []
        if how == restore_steps.FORCE:
            os.mkdir(self._target, 0o700)
            shutil.copytree(self._own, f"{self._target}/member")
        else:
            source = os.path.realpath(wanted.snapshot) if how == SNAPSHOT else f"{self._own}/snap/db"
            token = f"kubeadm.ha-{uuid.uuid4()}"
            restore = restore_steps.restore_command(
                how, self._release, member, database=source, target=self._target, token=token
            )
        uid = str(uuid.uuid4())
        pod = restore_steps.pod(
            member,
            uid=uid,
            target=self._target,
            restore=restore,
            force=how == restore_steps.FORCE,
            read_only=os.path.dirname(os.path.realpath(wanted.snapshot)) if how == SNAPSHOT else "",
            tool_image=self._tool_image,
        )
        write_atomic(ONE_SHOT, json.dumps(pod, indent=1).encode(), 0o600)
        self._watch(uid)
        self._end_one_shot()
        _give_to_owner_of(self._data_dir, self._target)
        os.sync()

    def _watch(self, uid: str) -> None:
        watch(self.host, uid, self._target, self._is_alone, self._wanted.timeout)

    def _end_one_shot(self) -> None:
        with contextlib.suppress(FileNotFoundError):
            os.unlink(ONE_SHOT)
        stopped_pods.end(self.host, [stopped_pods.ETCD, *_TOOLS], self._wanted.timeout, data_dir=self._target)

    def _clear(self) -> None:
        """Delete the new data of a failed attempt. The old data is never in this folder."""
        self._end_one_shot()
        if os.path.isdir(self._work) and not os.path.isdir(self._former):
            shutil.rmtree(self._work)

    def _take(self) -> None:
        os.rename(f"{self._target}/member", self._own)

    def _start(self) -> None:
        path = stopped_pods.aside(stopped_pods.ETCD)
        text = read_text(path)
        if text is not None:
            _rewrite(constants.ETCD_CONFIGURATION, restore_steps.protected_configuration)
            _rewrite(path, initial_state.protected)
            stopped_pods.put_back([stopped_pods.ETCD])
            # A kubelet that has had no API since its start does not notice that the old pod is gone.
            self._restart_kubelet()
        if not wait.until(self._is_alone, self._wanted.timeout):
            raise Refusal([self._not_ready("etcd", "EtcdUnreachable")])

    def _finish(self) -> None:
        with contextlib.suppress(FileNotFoundError):
            shutil.rmtree(self._target)
        self.kept = keep(self._work, self._data_dir)

    def _serve(self) -> None:
        encryption.cover()
        put_back = stopped_pods.put_back(stopped_pods.CONTROL_PLANE[:1])
        if put_back and not wait.until(kube_api.local_is_ready, self._wanted.timeout):
            raise Refusal([self._not_ready("API server", "NoAPIServer")])
        stopped_pods.put_back(stopped_pods.CONTROL_PLANE[1:])

    def _not_ready(self, subject: str, code: str) -> Problem:
        found = f"no answer within {self._wanted.timeout:.0f} s"
        action = "The restored data is in place. See the container's log and the kubelet's journal, and run again."
        return Problem(self.host, subject, found, "an answer", action, code)


def watch(host: str, uid: str, target: str, answers: Callable[[], bool], timeout: float) -> None:
    """Wait until the etcd in the temporary pod with this UID answers with the data in ``target``.

    Raises:
        Refusal: the restore or etcd failed, or took too long. The message has the end of the log.
    """
    deadline = time.monotonic() + timeout
    while True:
        with contextlib.suppress(RequestFailed):
            if answers():
                return
        logs = _logs(uid)
        # The pod does not restart its containers, so an etcd with a log and without a process has failed.
        ended = restore_steps.ETCD_CONTAINER in logs and not stopped_pods.runs(stopped_pods.ETCD, data_dir=target)
        failed = ended or restore_steps.has_failed(logs.get(restore_steps.RESTORE_CONTAINER, ""))
        if failed or time.monotonic() > deadline:
            raise Refusal([_failure(host, logs, timeout, timed_out=not failed)])
        time.sleep(0.3)


def _failure(host: str, logs: dict[str, str], timeout: float, *, timed_out: bool) -> Problem:
    log = logs.get(restore_steps.ETCD_CONTAINER, "") or logs.get(restore_steps.RESTORE_CONTAINER, "")
    if log:
        state = f"no answer within {timeout:.0f} s" if timed_out else "a failure"
        found = f"{state}. Its log ends with:\n{pod_logs.words(log)}\n"
    else:
        found = f"that the kubelet did not start it within {timeout:.0f} s"
    action = "The old data and manifests are unchanged. See also the kubelet's journal."
    return Problem(host, f"pod {restore_steps.POD}", found, "etcd with the restored data", action, "RestoreFailed")


def _logs(uid: str) -> dict[str, str]:
    """The logs of the pod's containers that have written something, by name."""
    found = {}
    for path in sorted(glob.glob(f"{POD_LOGS}/*_{uid}/*/*.log")):
        text = read_text(path)
        if text:
            found[os.path.basename(os.path.dirname(path))] = text
    return found


def _rewrite(path: str, change: Any) -> None:
    text = read_text(path)
    if text is not None and change(text) != text:
        write_atomic(path, change(text).encode(), os.stat(path).st_mode & 0o777)


def _give_to_owner_of(folder: str, target: str) -> None:
    """etcd may run as another user than the pod that prepared the data."""
    owner = os.stat(folder)
    for root, folders, files in os.walk(target):
        for path in (root, *(os.path.join(root, name) for name in (*folders, *files))):
            os.chown(path, owner.st_uid, owner.st_gid)


def _file_size(path: str) -> int:
    try:
        return os.path.getsize(path)
    except OSError:
        return 0


def _size(folder: str) -> int:
    return sum(_file_size(os.path.join(root, name)) for root, _folders, files in os.walk(folder) for name in files)

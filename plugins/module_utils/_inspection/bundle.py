# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Collect the files of a support bundle on a host, and remove their secrets before they leave the host."""

from __future__ import annotations

import contextlib
import glob
import json
import os
import re
import signal
import stat
import subprocess
import time
from collections.abc import Callable, Iterable, Iterator, Sequence
from functools import partial
from typing import IO, Any, cast
from urllib.parse import quote

from .._common import constants
from .._common.https_json import RequestFailed
from .._common.scrubber import Scrubber
from .._kubernetes import client as kube_api

SOURCE_BYTES, HOST_BYTES, LIST_BYTES, API_BYTES = 512 << 10, 8 << 20, 8 << 20, 32 << 20
SOURCE_SECONDS, HOST_SECONDS, JOURNAL_LINES = 10, 45, 5000

_PODS = (*constants.CONTROL_PLANE_PODS, "etcd", "kube-vip")
_UNITS = (
    *("kubelet", "containerd", "crio", "docker", "cri-docker", "haproxy", "keepalived", "bridge-network"),
    *("local-proxy", "local-proxy-servers"),
)
_FILES = (
    *(f"{constants.MANIFESTS}/{pod}.yaml" for pod in _PODS),
    "/etc/systemd/system/kubelet.service.d/*.conf",
    "/etc/default/kubelet",
    "/etc/sysconfig/kubelet",
    "/etc/containerd/config.toml",
    "/etc/containerd/certs.d/*/hosts.toml",
    "/etc/crio/crio.conf.d/*.conf",
    "/etc/docker/daemon.json",
    f"{constants.CNI_CONFIGURATIONS}/*.conf",
    f"{constants.CNI_CONFIGURATIONS}/*.conflist",
    constants.HAPROXY,
    constants.KEEPALIVED,
    "/etc/haproxy/local-proxy.cfg",
    "/var/lib/kubeadm.ha/local-proxy.json",
    "/etc/hosts",
    "/etc/resolv.conf",
    "/run/systemd/resolve/resolv.conf",
    "/usr/lib/os-release",
)
_JOURNAL = ("journalctl", "--quiet", "--no-pager", "--output=short-iso", f"--lines={JOURNAL_LINES}")
_COMMANDS = {
    "commands/addresses.txt": ("ip", "address"),
    "commands/routes.txt": ("ip", "route", "show", "table", "all"),
    "commands/disks.txt": ("df", "--local", "--human-readable", "--exclude-type=tmpfs", "--exclude-type=overlay"),
    **{f"journals/{unit}.log": (*_JOURNAL, f"--unit={unit}") for unit in _UNITS},
    "journals/kernel.log": (*_JOURNAL, "--dmesg", "--priority=warning"),
}
_SYSTEM = "namespaces/kube-system"
_LISTS = {
    **{
        f"configmap-{name}": f"{constants.CONFIG_MAPS}?fieldSelector=metadata.name={name}&"
        for name in ("kubeadm-config", "kubelet-config", "kube-proxy", "coredns")
    },
    "nodes": "/api/v1/nodes?",
    **{kind: f"/apis/apps/v1/{_SYSTEM}/{kind}?" for kind in ("daemonsets", "deployments", "statefulsets")},
    **{kind: f"/api/v1/{_SYSTEM}/{kind}?" for kind in ("pods", "events")},
    "node-events": "/api/v1/events?fieldSelector=involvedObject.kind=Node&",
}


class Missing(Exception):
    """A source is not in the bundle, for the reason in the message."""


Source = Callable[[], "tuple[str, str]"]
"""Returns its text without secrets, and why it is not complete."""


def collect(passwords: Sequence[str], api: bool) -> dict[str, dict[str, str]]:
    """Return the ``files``, and ``notes`` on what is missing or cut, by name. API objects have names below api/."""
    scrubber = Scrubber(passwords)
    files, notes = gather(_host_sources(scrubber), HOST_BYTES, HOST_SECONDS)
    if api:
        objects, api_notes = gather(_of_api(scrubber), API_BYTES, HOST_SECONDS)
        files, notes = {**files, **objects}, {**notes, **api_notes}
    return {"files": files, "notes": {name: scrubber.text(note) for name, note in notes.items()}}


def gather(
    sources: Iterable[tuple[str, Source]], bytes_left: int, seconds: float
) -> tuple[dict[str, str], dict[str, str]]:
    """Return the texts of the sources that fit into these limits, and the notes on what is missing or cut."""
    files, notes, deadline = {}, {}, time.monotonic() + seconds
    for name, source in sources:
        try:
            with _time_limit(min(SOURCE_SECONDS, deadline - time.monotonic())):
                text, cut = source()
            if len(text.encode()) > bytes_left:
                raise Missing("over the size limit of the host")
            if not text:
                raise Missing(cut or "empty")
        except (Missing, OSError, RequestFailed) as error:
            notes[name] = f"missing: {getattr(error, 'strerror', None) or error}"
            continue
        files[name], bytes_left = text, bytes_left - len(text.encode())
        if cut:
            notes[name] = f"cut: {cut}"
    return files, notes


@contextlib.contextmanager
def _time_limit(seconds: float) -> Iterator[None]:
    def expire(*_arguments: object) -> None:
        raise Missing("over the time limit")

    if seconds <= 0:
        expire()
    former_handler = signal.signal(signal.SIGALRM, expire)
    signal.setitimer(signal.ITIMER_REAL, seconds)
    try:
        yield
    finally:
        signal.setitimer(signal.ITIMER_REAL, 0)
        signal.signal(signal.SIGALRM, former_handler)


def _host_sources(scrubber: Scrubber) -> Iterator[tuple[str, Source]]:
    # Administrators move these two folders to other disks, and leave a link.
    kubelet, logs = os.path.realpath(constants.KUBELET), os.path.realpath(constants.POD_LOGS)
    for pattern in (f"{kubelet}/config.yaml", f"{kubelet}/kubeadm-flags.env", *_FILES):
        for path in sorted(glob.glob(pattern))[:50] or [pattern]:
            yield f"files{path}", partial(read_file, path, scrubber)
    for name, argv in _COMMANDS.items():
        yield name, partial(read_command, argv, scrubber)
    for pod in _PODS:
        log_files = []
        # Only the UID of a static pod has no hyphens.
        for path in glob.glob(f"{logs}/kube-system_{pod}-*_{'[0-9a-f]' * 32}/{pod}/*.log"):
            with contextlib.suppress(OSError):  # the kubelet removes old logs
                log_files.append((os.lstat(path).st_mtime, path))
        for name, (_time, path) in zip((pod, f"{pod}.previous"), sorted(log_files, reverse=True)):
            yield f"pods/{name}.log", partial(read_log, path, scrubber)


def _read(path: str, end: bool) -> bytes:
    """Read at most one byte more than the limit, from the beginning or the end of a regular file."""
    if os.path.realpath(path) != path:
        raise Missing("a link, which is not followed")
    with open(os.open(path, os.O_RDONLY | os.O_NOFOLLOW | os.O_NONBLOCK), "rb") as file:
        status = os.fstat(file.fileno())
        if not stat.S_ISREG(status.st_mode) or status.st_nlink > 1:
            raise Missing("a hard link, or no regular file")
        file.seek(max(0, status.st_size - SOURCE_BYTES - 1) if end else 0)
        return file.read(SOURCE_BYTES + 1)


def _lines(data: bytes, end: bool) -> tuple[str, str]:
    """Return the text, and how it was cut. Only whole lines stay, because the rules may not recognize half a secret."""
    if len(data) <= SOURCE_BYTES:
        return data.decode(errors="replace"), ""
    whole_lines = data.partition(b"\n")[2] if end else data.rpartition(b"\n")[0]
    return whole_lines.decode(
        errors="replace"
    ), f"only the lines in the {'last' if end else 'first'} {SOURCE_BYTES} bytes"


def read_file(path: str, scrubber: Scrubber) -> tuple[str, str]:
    text, cut = _lines(_read(path, end=False), end=False)
    try:
        return json.dumps(scrubber.document(json.loads(text)), indent=1), cut
    except (ValueError, RecursionError):
        return scrubber.text(text), cut


def read_log(path: str, scrubber: Scrubber) -> tuple[str, str]:
    """Read the log of a container, join the long lines that the runtime has split, and leave out audit events.

    An API server can write its audit log between the other lines.
    """
    text, cut = _lines(_read(path, end=True), end=True)
    lines: list[str] = []
    unfinished: dict[str, str] = {}
    for line in text.split("\n"):
        if match := re.match(r"(\S+) (stdout|stderr) ([FP]) (.*)", line):
            unfinished[match[2]] = unfinished.get(match[2], f"{match[1]} ") + match[4]
            if match[3] == "F":
                lines.append(unfinished.pop(match[2]))
    # An event that the limit has cut has only its last fields.
    kept = [line for line in lines if '"auditID"' not in line and '"stageTimestamp"' not in line]
    notes = (cut, "without audit events" if len(kept) < len(lines) else "")
    return scrubber.text("".join(f"{line}\n" for line in kept)), "; ".join(filter(None, notes))


def read_command(argv: Sequence[str], scrubber: Scrubber) -> tuple[str, str]:
    data, path = b"", f"{os.environ.get('PATH', '')}:/usr/sbin:/sbin"
    # pylint: disable-next=ansible-bad-function  # run_command has no limit for the output
    process = subprocess.Popen(argv, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, env={"PATH": path})
    try:
        with cast(IO[bytes], process.stdout) as output:
            while chunk := output.read(SOURCE_BYTES):
                data = (data + chunk)[-SOURCE_BYTES - 1 :]
        code = process.wait()
    finally:
        process.kill()
    text, cut = _lines(data, end=True)
    if not cut and argv[0] == "journalctl" and text.count("\n") >= JOURNAL_LINES:
        cut = f"only the last {JOURNAL_LINES} entries"
    return scrubber.text(text), f"exit code {code}" if code else cut


def _of_api(scrubber: Scrubber) -> Iterator[tuple[str, Source]]:
    answered: list[str] = []

    def read(path: str, first: bool) -> tuple[str, str]:
        if not first and not answered:
            raise Missing("the API server does not answer")
        result = read_list(partial(kube_api.local_admin(5).request, "GET"), path, scrubber)
        answered.append(path)
        return result

    for index, (name, path) in enumerate(_LISTS.items()):
        yield f"api/{name}.json", partial(read, path, index == 0)


def read_list(get: Callable[[str], dict[str, Any]], path: str, scrubber: Scrubber) -> tuple[str, str]:
    """Read a list of the API in pages, and return it as a JSON array. A long list ends in time to keep its start."""
    items: list[str] = []
    size, token, deadline = 0, "", time.monotonic() + SOURCE_SECONDS * 0.7
    while True:
        page = get(f"{path}limit=100&continue={quote(token, safe='')}")
        for item in page.get("items") or ():
            text = json.dumps(scrubber.document(item), indent=1)
            size += len(text) + 2
            if size > LIST_BYTES or time.monotonic() > deadline:
                limit = "size" if size > LIST_BYTES else "time"
                return _array(items), f"only the first {len(items)} objects, because of the {limit} limit"
            items.append(text)
        if not (token := page.get("metadata", {}).get("continue")):
            return _array(items), ""


def _array(items: Iterable[str]) -> str:
    return "[" + ",\n".join(items) + "]\n"

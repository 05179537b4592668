# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Where snapshots are kept: a folder, or a bucket of S3, which curl reaches. Files are never in memory."""

from __future__ import annotations

import base64
import contextlib
import glob
import hashlib
import hmac
import io
import os
import re
import shutil
import subprocess
import tempfile
import time
from collections.abc import Callable, Iterator, Mapping
from typing import Any
from urllib.parse import quote, urlencode, urlsplit
from xml.etree import ElementTree

from .._common.files import replacing, secret_file
from .._common.problems import CLUSTER, Problem, Refusal, refuse
from .._snapshot import stream
from . import mounts

Sink = Callable[[bytes], object]

_CHUNK_BYTES = 1 << 20
# By error code of S3, or exit code of curl.
_ADVICE = {
    "AccessDenied": "Check the credentials, and allow them to list the bucket, and to write and read its objects.",
    "AuthorizationHeaderMalformed": "Correct cluster_backup.s3.region.",
    "InvalidAccessKeyId": "Correct cluster_backup.s3.access_key.",
    "NoSuchBucket": "Create the bucket, or correct cluster_backup.s3.bucket.",
    "PermanentRedirect": "Set cluster_backup.s3.endpoint and region to those of the bucket.",
    "RequestTimeTooSkewed": "Correct the clock of this machine.",
    "SignatureDoesNotMatch": "Correct cluster_backup.s3.secret_key.",
    "60": "Put the server's CA into cluster_backup.s3.ca, and use a name that its certificate has.",
}
_DEFAULT_ADVICE = "Check the server and its free space, cluster_backup.s3.endpoint, and the proxy."
# Some services, such as Backblaze B2, give these answers in normal operation, and expect another attempt.
_TEMPORARY_STATUSES = ("429", "500", "502", "503", "504")
_PAUSES_SECONDS = (1, 2, 4)


class _TemporaryRefusal(Refusal):
    """The request can be repeated, and its sink has got nothing."""


@contextlib.contextmanager
def _file_for_curl(content: str) -> Iterator[tuple[str, int]]:
    """Yield a path and a descriptor, like ``secret_file``. macOS and conda's Python have no files in memory.

    The secret key is never in these files.
    """
    if hasattr(os, "memfd_create") and os.path.isdir("/proc/self/fd"):
        with secret_file(content) as in_memory:
            yield in_memory
        return
    with tempfile.NamedTemporaryFile(buffering=0) as file:
        file.write(content.encode())
        yield file.name, file.fileno()


def _chunks(path: str) -> Iterator[bytes]:
    with open(path, "rb") as file:
        yield from iter(lambda: file.read(_CHUNK_BYTES), b"")


def _digest(path: str, algorithm: str = "sha256") -> bytes:
    digest = hashlib.new(algorithm, usedforsecurity=False)
    for chunk in _chunks(path):
        digest.update(chunk)
    return digest.digest()


class Folder:
    """A folder of this machine. All paths are relative to it. Errors are a ``Refusal``."""

    def __init__(self, path: str) -> None:
        self.name = path

    @contextlib.contextmanager
    def _errors_as_refusal(self) -> Iterator[None]:
        try:
            yield
        except OSError as error:
            found, action = f"an error ({error.strerror})", "Check that it is mounted and writable, and has free space."
            raise Refusal([Problem("", self.name, found, "a folder for snapshots", action, "BackupStore")]) from None

    def create(self) -> None:
        """Create the folder. The timer does not call this, because a missing folder can mean a missing mount."""
        with self._errors_as_refusal():
            os.makedirs(self.name, mode=0o700, exist_ok=True)

    def paths(self) -> list[str]:
        with self._errors_as_refusal():
            names = os.listdir(self.name)
        return names + [os.path.relpath(path, self.name) for path in glob.glob(f"{glob.escape(self.name)}/*/*")]

    def put(self, path: str, source: str) -> None:
        target = f"{self.name}/{path}"
        with self._errors_as_refusal():
            for partial_file in glob.glob(
                f"{glob.escape(os.path.dirname(target))}/.*.part"
            ):  # a killed run has left it
                os.unlink(partial_file)
            refuse(stream.space_problems(target, os.path.getsize(source)))
            with replacing(target) as file:
                file.writelines(_chunks(source))

    def get(self, path: str, sink: Sink) -> None:
        with self._errors_as_refusal():
            for chunk in _chunks(f"{self.name}/{path}"):
                sink(chunk)

    def delete(self, path: str) -> None:
        with self._errors_as_refusal():
            os.unlink(f"{self.name}/{path}")
        with contextlib.suppress(OSError):  # the folder has other files
            os.rmdir(os.path.dirname(f"{self.name}/{path}"))


class Bucket:
    """A prefix in a bucket, with the methods of ``Folder``."""

    def __init__(self, s3: Mapping[str, str], environment: Mapping[str, str]) -> None:
        self._s3, self._environment = s3, environment
        self._prefix = f"{s3['prefix']}/" if s3["prefix"] else ""
        self.name = f"{s3['endpoint']}/{s3['bucket']}/{s3['prefix']}".rstrip("/")
        self._hides_deleted = False

    def paths(self) -> list[str]:
        paths: list[str] = []
        query = {"list-type": "2", "prefix": self._prefix}
        while True:
            answer, page = io.BytesIO(), ElementTree.Element("none")
            self._request("GET", "", answer.write, query=query)
            with contextlib.suppress(ElementTree.ParseError):
                page = ElementTree.fromstring(answer.getvalue())
            if not page.tag.endswith("ListBucketResult"):
                raise self._refusal(
                    "an answer that is not a list of objects", "Set the endpoint to that of the S3 API."
                )
            paths += [(key.text or "").removeprefix(self._prefix) for key in page.iterfind("{*}Contents/{*}Key")]
            query["continuation-token"] = page.findtext("{*}NextContinuationToken", "")
            if not query["continuation-token"]:
                return paths

    def put(self, path: str, source: str) -> None:
        self._request("PUT", path, len, source=source)

    def get(self, path: str, sink: Sink) -> None:
        self._request("GET", path, sink)

    def has_size(self, path: str, size: int) -> bool:
        """Return whether an object has this size. Only its last byte is read."""
        lengths: list[int] = []
        self._request("GET", path, lambda chunk: lengths.append(len(chunk)), offset=size - 1)
        return sum(lengths) in (1, size)  # a server may ignore the range

    def delete(self, path: str) -> None:
        headers = io.BytesIO()
        self._request("DELETE", path, headers.write)
        if re.search(rb"(?im)^x-amz-delete-marker: *true", headers.getvalue()):
            self._hides_deleted = True

    def kept_versions(self) -> list[Problem]:
        """Return a warning if ``delete`` has freed no space, and no known rule of the bucket will."""
        if not self._hides_deleted or self._expires_versions():
            return []
        found, expected = "versioning, which only hides deleted snapshots", "a rule that removes them"
        action = "Add a lifecycle rule that expires noncurrent versions, and allow the credentials to read the rules."
        return [Problem(CLUSTER, self.name, found, expected, action, "BackupVersions")]

    def _expires_versions(self) -> bool:
        answer = io.BytesIO()
        try:
            self._request("GET", "", answer.write, query={"lifecycle": ""})
            rules = ElementTree.fromstring(answer.getvalue()).findall("{*}Rule")
        except (Refusal, ElementTree.ParseError):
            return False
        return any(_expires_snapshots(rule, self._prefix) for rule in rules)

    def _request(
        self,
        method: str,
        path: str,
        sink: Sink,
        *,
        query: Mapping[str, str] | None = None,
        source: str = "",
        offset: int = 0,
    ) -> None:
        for pause in _PAUSES_SECONDS:
            try:
                self._attempt(method, path, sink, query, source, offset)
                return
            except _TemporaryRefusal:
                time.sleep(pause)
        self._attempt(method, path, sink, query, source, offset)

    def _attempt(
        self, method: str, path: str, sink: Sink, query: Mapping[str, str] | None, source: str, offset: int
    ) -> None:
        if not shutil.which("curl"):
            raise Refusal([Problem("", "curl", "none", "this program, for S3", "Install it.", "MissingPackage")])
        url = f"{self._s3['endpoint']}/{self._s3['bucket']}" + quote(f"/{self._prefix}{path}" if path else "")
        if query:
            url += f"?{urlencode(sorted(query.items()), quote_via=quote)}"
        headers = {"x-amz-content-sha256": _digest(source or os.devnull).hex()}
        if source:  # a bucket with Object Lock demands it
            headers["content-md5"] = base64.b64encode(_digest(source, "md5")).decode()
        headers = signed(method, url, headers, self._s3, time.strftime("%Y%m%dT%H%M%SZ", time.gmtime()))
        lines = "".join(f"{name}: {value}\n" for name, value in headers.items())
        with _file_for_curl(lines) as (header_file, header_fd), _file_for_curl(self._s3["ca"]) as (ca_file, ca_fd):
            command = [
                *("curl", "--disable", "--silent", "--show-error", "--globoff", "--write-out", "%{stderr}%{http_code}"),
                *("--connect-timeout", "10", "--speed-limit", "1", "--speed-time", "120" if path else "20"),
                *("--request", method, "--header", f"@{header_file}", "--url", url),
            ]
            if self._s3["ca"]:
                command += ["--cacert", ca_file]
            if source:
                command += ["--upload-file", source]
            if offset:
                command += ["--range", f"{offset}-"]
            if method == "DELETE":
                command.append("--include")
            # pylint: disable-next=ansible-bad-function  # it runs without Ansible, and streams
            with subprocess.Popen(
                command,
                stdout=subprocess.PIPE,
                stderr=subprocess.PIPE,
                env=self._environment,
                pass_fds=(header_fd, ca_fd),
            ) as curl:
                # The status comes last. An error fits into one chunk, so the sink gets each chunk one step late.
                held_back, is_streaming = b"", False
                while curl.stdout and (chunk := curl.stdout.read(_CHUNK_BYTES)):
                    if held_back:
                        sink(held_back)
                        is_streaming = True
                    held_back = chunk
                errors = curl.communicate()[1].decode(errors="replace")
        status = errors[-3:]
        if not curl.returncode and status.startswith("2"):
            sink(held_back)
            return
        # The rest of an error can repeat the access key.
        code_match = re.search(rb"<Code>(\w+)</Code>", held_back)
        code = code_match[1].decode() if code_match else "no code"
        refusal = self._refusal(f"the status {status} ({code}) for {method}", _ADVICE.get(code, _DEFAULT_ADVICE))
        if status in _TEMPORARY_STATUSES and not is_streaming:
            raise _TemporaryRefusal(refusal.problems)
        if curl.returncode:
            reason = errors.partition("\n")[0]
            raise self._refusal(f"no answer to {method} ({reason})", _ADVICE.get(str(curl.returncode), _DEFAULT_ADVICE))
        raise refusal

    def _refusal(self, found: str, action: str) -> Refusal:
        return Refusal([Problem("", self.name, found, "a bucket that accepts the request", action, "BackupStore")])


def _expires_snapshots(rule: ElementTree.Element, prefix: str) -> bool:
    if rule.findtext("{*}Status") != "Enabled" or rule.find("{*}NoncurrentVersionExpiration") is None:
        return False
    # A snapshot has no tags, and only one version.
    if rule.find(".//{*}Tag") is not None or rule.findtext(".//{*}NewerNoncurrentVersions", "0") != "0":
        return False
    return prefix.startswith(rule.findtext(".//{*}Prefix", ""))


def signed(method: str, url: str, headers: Mapping[str, str], s3: Mapping[str, str], now: str) -> dict[str, str]:
    """Return the headers with AWS Signature Version 4.

    S3 refuses what ``--aws-sigv4`` of curl 7.81 (Ubuntu 22.04) signs.
    """
    parts, scope = urlsplit(url), f"{now[:8]}/{s3['region']}/s3/aws4_request"
    headers = dict(sorted({**headers, "host": parts.netloc, "x-amz-date": now}.items()))
    names, lines = ";".join(headers), "".join(f"{name}:{value}\n" for name, value in headers.items())
    canonical_request = "\n".join([method, parts.path, parts.query, lines, names, headers["x-amz-content-sha256"]])
    key = f"AWS4{s3['secret_key']}".encode()
    string_to_sign = f"AWS4-HMAC-SHA256\n{now}\n{scope}\n{hashlib.sha256(canonical_request.encode()).hexdigest()}"
    for text in (*scope.split("/"), string_to_sign):
        key = hmac.digest(key, text.encode(), "sha256")
    credential = f"Credential={s3['access_key']}/{scope}, SignedHeaders={names}, Signature={key.hex()}"
    return {**headers, "authorization": f"AWS4-HMAC-SHA256 {credential}"}


def of(settings: Mapping[str, Any]) -> Folder | Bucket:
    """Return the store of a host. It has the same proxy with Ansible and with the timer."""
    if not settings["s3"]:
        return Folder(settings["folder"])
    return Bucket(settings["s3"], {"PATH": os.environ.get("PATH", os.defpath), **settings["proxy"]})


def check_mount(settings: Mapping[str, Any]) -> None:
    """Refuse a folder of ``cluster_backup`` whose storage is not mounted."""
    if settings["folder"] and not settings.get("local"):
        refuse(mounts.problems(settings["folder"], local_disk=settings.get("local_disk", False)))


def put_verified(store: Folder | Bucket, path: str, source: str) -> str:
    """Store a file, and read it again. Return its SHA-256.

    Raises:
        Refusal: this fails, or the stored file differs.
    """
    store.put(path, source)
    stored = hashlib.sha256()
    store.get(path, stored.update)
    if stored.digest() != _digest(source):
        with contextlib.suppress(Refusal):
            store.delete(path)
        subject, action = f"{store.name}/{path}", "Check the storage. Delete this file if it is still there."
        raise Refusal([Problem("", subject, "other data", "the data that was sent", action, "BackupStore")])
    return stored.hexdigest()

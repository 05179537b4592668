# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Encryption at rest on this control plane: which keys its API server has loaded, and which ones etcd's values need."""

from __future__ import annotations

import base64
import contextlib
import hashlib
import os
import re
from collections import Counter
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass, field
from functools import partial
from urllib.parse import quote

from .._common import constants, wait
from .._common.files import read_text
from .._common.https_json import RequestFailed
from .._common.problems import CLUSTER, Problem, Refusal, some
from .._kubernetes import client as kube_api
from .._node import static_pods, stopped_pods
from . import keys

FLAG = "encryption-provider-config"

_API_SERVER = constants.CONTROL_PLANE_PODS[0]
_LOADED = re.compile(r'^apiserver_encryption_config_controller_last_config_info\{.*\bhash="sha256:(\w+)".*} 1$', re.M)
_PREFIX = re.compile(rb"k8s:enc:(\w+):v\d+:([^:]{1,253}):")
_PAGE, _WRITERS, _ATTEMPTS = 100, 8, 3


@dataclass(frozen=True)
class Keyring:
    """What a control plane has, without any secret.

    Attributes:
        labels: of the keys in its file.
        retired: of the keys that it keeps for old snapshots.
        damaged: one of these two files, if it cannot be read.
        configuration: the file that its API server reads; empty if it reads none, and None without an API server.
        confirmed: this server runs with the present content of the file, or will read it when it starts.
        digests: by label, what tells a key from another one with the same name.
    """

    labels: list[str] = field(default_factory=list)
    retired: list[str] = field(default_factory=list)
    damaged: str = ""
    configuration: str | None = None
    confirmed: bool = False
    digests: dict[str, str] = field(default_factory=dict)

    @property
    def in_use(self) -> bool:
        return self.configuration == constants.ENCRYPTION_FILE

    @property
    def writer(self) -> str | None:
        """Return the key with which its API server writes, if this is known."""
        if self.in_use:
            return self.labels[0] if self.labels else None
        return keys.IDENTITY if self.configuration == "" else None


def observe() -> Keyring:
    flags, keys_by_file, damaged = server_flags(), {}, ""
    for path in (constants.ENCRYPTION_FILE, keys.RETIRED):
        try:
            keys_by_file[path] = keys.read(path)
        except Refusal:
            keys_by_file[path], damaged = {}, path
    active_keys = keys_by_file[constants.ENCRYPTION_FILE]
    digests = {label: hashlib.sha256(secret.encode()).hexdigest()[:8] for label, secret in active_keys.items()}
    configuration = flags.get(FLAG, "") if flags else None
    has_file = configuration == constants.ENCRYPTION_FILE and os.path.exists(configuration)
    confirmed = has_file and (has_read_the_file() or not stopped_pods.runs(_API_SERVER))
    return Keyring([*active_keys], [*keys_by_file[keys.RETIRED]], damaged, configuration, confirmed, digests)


def unreadable(timeout: float) -> str:
    """Return a Secret in etcd for which this API server returns an error of its own, or empty.

    The names come from etcd, because the API server's cache could hide such a Secret.
    """
    with contextlib.suppress(RequestFailed, OSError, KeyError):  # other checks report a missing way to etcd
        for name in {label: name for name, label in next(_pages()).items() if label != keys.IDENTITY}.values():
            try:
                kube_api.local_admin(timeout).find(_path(name))
            except RequestFailed as failure:
                if failure.status == 500 and not re.search("etcdserver|context|rpc error", str(failure)):
                    return name
    return ""


def _path(name: str) -> str:
    namespace, _slash, secret = name.partition("/")
    return f"/api/v1/namespaces/{namespace}/secrets/{quote(secret, safe='')}"


def server_flags() -> dict[str, str]:
    paths = (stopped_pods.manifest(_API_SERVER), stopped_pods.aside(_API_SERVER))
    return static_pods.flags_of(next(filter(None, map(read_text, paths)), ""))


def has_read_the_file() -> bool:
    if not static_pods.started_before(_API_SERVER, os.stat(constants.ENCRYPTION_FILE).st_mtime):
        return stopped_pods.runs(_API_SERVER, encryption_provider_config=constants.ENCRYPTION_FILE)
    return loaded_hash() == hashlib.sha256((read_text(constants.ENCRYPTION_FILE) or "").encode()).hexdigest()


def loaded_hash() -> str:
    """Return the hash of the file that the API server uses. Before 1.34, it does not tell."""
    with contextlib.suppress(RequestFailed):
        if match := _LOADED.search(kube_api.local_admin().get("/metrics").get("text", "")):
            return match[1]
    return ""


def _pages() -> Iterator[dict[str, str]]:
    """Yield pages of the Secrets in etcd, as ``namespace/name`` with the label of the key. No value leaves here."""
    from .._node import api_servers

    flags = server_flags()
    etcd, prefix = api_servers.etcd_of(flags), f"/{flags.get('etcd-prefix', '/registry').strip('/')}/secrets/"
    start, end = prefix.encode(), base64.b64encode(f"{prefix[:-1]}0".encode()).decode()
    while True:
        answer = etcd.ask("/kv/range", {"key": base64.b64encode(start).decode(), "range_end": end, "limit": _PAGE})
        page = {}
        for entry in answer.get("kvs", ()):
            start = base64.b64decode(entry["key"])
            match = _PREFIX.match(base64.b64decode(entry.get("value", "")[:400]))
            label = b":".join(match.groups()).decode(errors="replace") if match else keys.IDENTITY
            page[start.decode()[len(prefix) :]] = label
        yield page
        if not answer.get("more"):
            return
        start += b"\0"


def counts() -> dict[str, int]:
    """Return how many Secrets etcd has for each key.

    Raises:
        RequestFailed: etcd does not answer.
    """
    return dict(Counter(label for page in _pages() for label in page.values()))


def rewrite(target: str | None) -> int:
    """Let the API server store each Secret again that has another key, or all without a target. Return their number.

    Raises:
        Refusal: the API server refuses some of them.
        RequestFailed: etcd does not answer.
    """
    api = kube_api.local_admin(35.0)
    done, failed = 0, 0
    examples: dict[str, str] = {}
    with ThreadPoolExecutor(_WRITERS) as pool:
        for page in _pages():
            names = [name for name, label in page.items() if label != target]
            errors = {
                name: error for name, error in zip(names, pool.map(partial(_rewrite_secret, api), names)) if error
            }
            done += len(names) - len(errors)
            failed += len(errors)
            examples = examples or errors
            if len(errors) == _PAGE:
                break
    if failed:
        subject, found = f"Secrets {some([*examples])}", f"{failed} that were not written ({examples[min(examples)]})"
        action = "All Secrets stay readable. Correct the cause, such as an admission webhook, and run again."
        raise Refusal([Problem(CLUSTER, subject, found, "all with the new key", action, "EncryptionRewrite")])
    return done


def _rewrite_secret(api: kube_api.KubeApi, name: str) -> str:
    """Let the API server store a Secret again, and return the error, or empty.

    An empty patch cannot overwrite a newer value. The API server writes an object if it has an older key.
    """
    path, error = _path(name), ""
    for _attempt in range(_ATTEMPTS):
        try:
            api.request("PATCH", path, {}, "application/merge-patch+json")
            return ""
        except RequestFailed as failure:
            if failure.status == 404:
                return ""
            # The message of a webhook can quote the Secret.
            hook = re.search(r'webhook "[\w.-]+"', str(failure))
            if not failure.status:
                error = "no answer"
            elif hook:
                error = f"status {failure.status} of the {hook[0]}"
            else:
                error = f"status {failure.status}"
    return error


def cover() -> None:
    """After a restore, let the API server read what etcd has now.

    Raises:
        Refusal: this host lacks a key.
        RequestFailed: etcd does not answer.
    """
    if server_flags().get(FLAG) == constants.ENCRYPTION_FILE:
        secrets_by_key: dict[str, int] = {}

        def count() -> bool:
            secrets_by_key.update(counts())
            return True

        wait.until(count, 60.0)  # a restored member may be starting
        keys.add(sorted(secrets_by_key or counts()))

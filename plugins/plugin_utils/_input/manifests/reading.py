# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Reads the objects of an entry of ``cluster_manifests``. All functions raise ``Refusal``."""

from __future__ import annotations

import base64
import json
import os
import re
from collections.abc import Callable, Iterator, Sequence
from dataclasses import replace
from typing import Any

from ansible_collections.kubeadm.ha.plugins.module_utils._common.https_json import Document
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER, Problem, Refusal
from ansible_collections.kubeadm.ha.plugins.module_utils._helm import releases
from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes.apply import BOOKKEEPING
from ansible_collections.kubeadm.ha.plugins.module_utils._manifests.change import Manifest

from .. import documents, limits, pod_network
from ..charts import chart_checks
from ..charts.release import ABSENT
from ..local_files import Reader, as_json
from .entry import Entry

Download = Callable[[str, str], str]
"""Takes a URL and its checksum, and returns the path of the file."""

_SUFFIXES = (".yaml", ".yml", ".json")
_API_VERSION = re.compile(r"([a-z0-9.-]+/)?[a-z0-9-]+")
_RENDER_FIRST = "Write the output of `kubectl kustomize` to a file, and name that file."


def read(entry: Entry, reader: Reader, download: Download) -> Manifest:
    objects = [] if entry.state == ABSENT else list(_objects(entry, reader, download))
    if not objects and entry.state != ABSENT:
        action = f"Correct it. Of a folder, the run reads the files {', '.join(_SUFFIXES)}."
        raise _invalid(f"manifest {entry.name}", "no object", "at least one", action)
    digest = releases.digest(entry.name, [entry.namespace, objects])
    return Manifest(entry.name, entry.namespace, entry.once, entry.timeout_seconds, digest, objects)


def _objects(entry: Entry, reader: Reader, download: Download) -> Iterator[Document]:
    subject = f"manifest {entry.name}"
    if entry.is_url:
        subject, path = f"{subject}, {entry.source}", download(entry.source, entry.checksum)
        text = reader.text(subject, path, limits.MANIFEST)
        yield from _normalized(subject, _documents(subject, text, documents.ObjectLoader))
    elif entry.source:
        yield from _objects_in_files(subject, os.path.abspath(reader.place(entry.source)), reader)
    else:
        yield from _normalized(subject, entry.objects)


def _objects_in_files(subject: str, source: str, reader: Reader) -> Iterator[Document]:
    """Read a file or a folder. The limits of a manifest apply to all its files together."""
    total_size = total_values = 0
    try:
        for path in _files(subject, source, set()):
            file_subject = f"{subject}, {path}"
            text = reader.text(file_subject, path, limits.MANIFEST)
            loaded = _documents(file_subject, text, documents.StrictLoader)
            size, values = limits.MANIFEST.measure(loaded)
            total_size += max(size, len(text))
            total_values += values
            limits.MANIFEST.check(total_size, total_values)
            yield from _normalized(file_subject, loaded)
    except limits.TooLarge as error:
        action = "Check that this is the right source, and divide it among several entries."
        raise Refusal([replace(error.problem(CLUSTER, f"{subject}, {source}"), action=action)]) from None


def _files(subject: str, path: str, seen: set[str]) -> Iterator[str]:
    """Yield the manifests below a path. ``seen`` collects what was listed, because links can lead there again."""
    if not os.path.isdir(path):
        yield path
        return
    try:
        names = sorted(name for name in os.listdir(path) if not name.startswith("."))
    except OSError as error:
        raise _invalid(subject, f"{path} ({error.strerror})", "a readable folder", "Correct it.") from None
    real_folder = os.path.realpath(path)
    listed = {os.path.join(real_folder, name) for name in names}
    if listed <= seen:
        return
    seen |= listed
    if len(seen) > limits.NAMES_IN_A_FOLDER:
        raise limits.TooLarge("too many files", f"at most {limits.NAMES_IN_A_FOLDER:,}")
    for name in names:
        child = os.path.join(path, name)
        if name in ("kustomization.yaml", "kustomization.yml", "Kustomization"):
            raise _invalid(subject, child, "plain manifests", _RENDER_FIRST)
        if name.endswith(".j2"):
            action = "Move it out of the folder, and list it in objects with lookup('template', …) | from_yaml_all."
            raise _invalid(subject, f"the template {child}", "plain manifests", action)
        if name.lower().endswith(_SUFFIXES) or os.path.isdir(child):
            yield from _files(subject, child, seen)


def _documents(subject: str, text: str, loader: type[documents.ObjectLoader]) -> list[Any]:
    try:
        return documents.load(text, limits.MANIFEST, loader)
    except documents.RepeatedKey as error:
        raise Refusal([error.problem(subject)]) from None
    except limits.TooLarge as error:
        raise Refusal([error.problem(CLUSTER, subject)]) from None
    except ValueError as error:  # it can quote a password that begins with * or !
        line = "".join(re.findall(r" in line \d+$", str(error)))
        action = "Correct the file. Objects need --- between them, and Ansible resolves no template in it."
        raise _invalid(subject, f"a mistake{line}", "YAML or JSON", action) from None


def _normalized(subject: str, loaded: Sequence[Any]) -> Iterator[Document]:
    """Check each object, and yield it in the form in which it is applied."""
    # The copy has only the types of JSON, and shares no part with another object through an alias.
    plain = json.loads(json.dumps(as_json(list(loaded))))
    for number, document in enumerate(pod_network.flat(plain), start=1):
        object_subject = f"{subject}, object {number}"
        _check_identity(object_subject, document)
        for name in BOOKKEEPING:  # the output of kubectl get has them, and the API server would refuse them
            document["metadata"].pop(name, None)
        if (document["apiVersion"], document["kind"]) == ("v1", "Secret"):
            _encode_string_data(object_subject, document)
        if document["kind"] == "ClusterRole" and document.get("aggregationRule"):
            document.pop("rules", None)  # a controller writes them, and each run would empty them again
        yield document


def _check_identity(subject: str, document: Any) -> None:
    if isinstance(document, dict) and str(document.get("apiVersion")).startswith("kustomize.config.k8s.io/"):
        raise _invalid(subject, "a file of Kustomize", "plain manifests", _RENDER_FIRST)
    if not pod_network.is_object(document) or not document["metadata"]["name"]:
        raise _invalid(subject, "another form", "a mapping with apiVersion, kind and metadata.name", "Correct it.")
    if not _API_VERSION.fullmatch(document["apiVersion"]):
        raise _invalid(subject, "an invalid apiVersion", "one such as v1 or apps/v1", "Correct it.")
    accepts, expected = chart_checks.FIELDS["namespace"]
    if not accepts(document["metadata"].get("namespace") or "default"):
        raise _invalid(subject, "an invalid metadata.namespace", expected, "Correct it.")


def _encode_string_data(subject: str, secret: Document) -> None:
    """Move ``stringData`` into ``data``. Server-side apply does not remove a key that has left ``stringData``."""
    texts, data = secret.pop("stringData", None) or {}, secret.get("data") or {}
    for values in (texts, data):
        if not isinstance(values, dict) or not all(isinstance(value, str) for value in values.values()):
            action = "Put numbers in quotes. If a variable holds a number, add the filter `| string`."
            raise _invalid(subject, "other data in the Secret", "a mapping of texts", action)
    if texts:
        secret["data"] = {**data, **{key: base64.b64encode(text.encode()).decode() for key, text in texts.items()}}


def _invalid(subject: str, found: str, expected: str, action: str) -> Refusal:
    return Refusal([Problem(CLUSTER, subject, found, expected, action, "InvalidManifest")])

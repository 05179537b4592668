# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read and write kubeconfig files. As for kubectl, the current context selects the cluster and the user."""

from __future__ import annotations

import base64
import json
import os
from dataclasses import dataclass, field

from .._common import yaml_text
from .._common.files import read_text
from .._common.https_json import Document


@dataclass(frozen=True)
class Kubeconfig:
    """The address of an API server, and the files for a connection.

    Attributes:
        server: URL.
        ca: PEM of the CA, or empty.
        certificate: PEM of the client certificate, or empty.
        key: PEM of its private key, or empty.
        token: a bearer token, or empty.
    """

    server: str
    ca: str
    certificate: str = field(default="", repr=False)
    key: str = field(default="", repr=False)
    token: str = field(default="", repr=False)


def parse(text: str) -> Kubeconfig:
    """Read a kubeconfig. What it has in other files stays empty.

    Raises:
        ValueError: it is not YAML, selects no server, or its data is not base64.
    """
    return _connection(_fields(text))


def read(path: str) -> Kubeconfig:
    """Read a kubeconfig, and the files that it names.

    Raises:
        ValueError: it is missing, or see ``parse``.
        OSError: a file cannot be read.
    """
    fields = _fields(read_text(path) or "")

    def content(name: str) -> str:
        named = fields.get(name) and read_text(os.path.join(os.path.dirname(path), str(fields[name])))
        return str(named or "")

    embedded = _connection(fields)
    return Kubeconfig(
        server=embedded.server,
        ca=embedded.ca or content("certificate-authority"),
        certificate=embedded.certificate or content("client-certificate"),
        key=embedded.key or content("client-key"),
        token=embedded.token or content("tokenFile").strip(),
    )


def user_of(text: str) -> Document:
    """The fields of the current user, such as ``client-key``. Raises like ``parse``."""
    return _current(_load(text), "user")


def clusters_in(text: str) -> list[Document]:
    """The fields of all clusters.

    Raises:
        yaml_text.Malformed: it is not YAML.
    """
    lists = yaml_text.load_each(text, "kubeconfig", "clusters")
    return [cluster for clusters in lists for _name, cluster in _entries(clusters, "cluster")]


def with_ca(text: str, ca: str) -> str:
    """A kubeconfig with these CAs (PEM) instead of its embedded ones. Raises like ``parse``."""
    return _with_field(text, "certificate-authority-data", base64.b64encode(ca.encode()).decode())


def with_server(text: str, server: str) -> str:
    """A kubeconfig with this server instead of its own. A text without a cluster stays. Raises like ``parse``."""
    return _with_field(text, "server", server)


def _with_field(text: str, name: str, value: str) -> str:
    document = _load(text)
    cluster = _current(document, "cluster")
    if cluster.get(name):
        cluster[name] = value
    return yaml_text.rewrite(text, document)


def _load(text: str) -> Document:
    try:
        return yaml_text.load(text, "kubeconfig")
    except yaml_text.Malformed as error:
        raise ValueError(f"the kubeconfig is malformed ({error.found})") from None


def _entries(entries: object, kind: str) -> list[tuple[str, Document]]:
    """The name and the fields of each entry in a list of clusters, users or contexts."""
    return [
        (str(entry.get("name")), entry[kind])
        for entry in (entries if isinstance(entries, list) else ())
        if isinstance(yaml_text.value_at(entry, kind), dict)
    ]


def _current(document: Document, kind: str) -> Document:
    """The cluster or the user of the current context; empty if it has none. cluster-info has no context."""
    entries = dict(_entries(document.get(f"{kind}s"), kind))
    context = dict(_entries(document.get("contexts"), "context")).get(str(document.get("current-context")))
    if context is not None:
        return entries.get(str(context.get(kind)), {})
    if len(entries) > 1:
        raise ValueError(f"the kubeconfig has {len(entries)} {kind}s, and no current context")
    return next(iter(entries.values()), {})


def _fields(text: str) -> Document:
    document = _load(text)
    return {**_current(document, "user"), **_current(document, "cluster")}


def _connection(fields: Document) -> Kubeconfig:
    def embedded(name: str) -> str:
        # Go ignores line breaks in base64.
        return base64.b64decode("".join(str(fields.get(name) or "").splitlines()), validate=True).decode()

    if not fields.get("server"):
        raise ValueError("the kubeconfig has no server")
    return Kubeconfig(
        server=str(fields["server"]),
        ca=embedded("certificate-authority-data"),
        certificate=embedded("client-certificate-data"),
        key=embedded("client-key-data"),
        token=str(fields.get("token") or ""),
    )


def render(*, cluster: str, user: str, config: Kubeconfig) -> str:
    """A kubeconfig as YAML in the form of ``parse``."""

    def encode(pem: str) -> str:
        return base64.b64encode(pem.encode()).decode()

    context = json.dumps(f"{user}@{cluster}")
    return f"""apiVersion: v1
kind: Config
clusters:
- cluster:
    certificate-authority-data: {encode(config.ca)}
    server: {config.server}
  name: {json.dumps(cluster)}
contexts:
- context:
    cluster: {json.dumps(cluster)}
    user: {json.dumps(user)}
  name: {context}
current-context: {context}
preferences: {{}}
users:
- name: {json.dumps(user)}
  user:
    client-certificate-data: {encode(config.certificate)}
    client-key-data: {encode(config.key)}
"""

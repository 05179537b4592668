# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read and write kubeconfig files in the form of kubeadm: one cluster and one user, with embedded certificates.

Nodes have no YAML library. kubeadm's files have each key once, on its own line, so the lines are read.
"""

from __future__ import annotations

import base64
import json
import re
from dataclasses import dataclass, field

_LINE = re.compile(r"^\s*(?:- )?([a-z-]+): *(\S.*?)\s*$", re.MULTILINE)
_CA = re.compile(r"^(\s*(?:- )?certificate-authority-data: *)\S+", re.MULTILINE)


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
    """Read a kubeconfig in the form of kubeadm.

    Raises:
        ValueError: it does not have exactly one server, or its data is not base64.
    """
    pairs = _LINE.findall(text)
    values = dict(pairs)
    servers = [value.strip("\"'") for key, value in pairs if key == "server"]
    if len(servers) != 1 or not servers[0]:
        raise ValueError(f"the kubeconfig has {len([*filter(None, servers)])} servers, not one")

    def embedded(key: str) -> str:
        return base64.b64decode(values.get(key, "").strip("\"'"), validate=True).decode()

    return Kubeconfig(
        server=servers[0],
        ca=embedded("certificate-authority-data"),
        certificate=embedded("client-certificate-data"),
        key=embedded("client-key-data"),
        token=values.get("token", "").strip("\"'"),
    )


def with_ca(text: str, ca: str) -> str:
    """A kubeconfig with these CAs (PEM) instead of its own."""
    encoded = base64.b64encode(ca.encode()).decode()
    return _CA.sub(lambda found: found[1] + encoded, text)


def with_server(text: str, server: str) -> str:
    """A kubeconfig with this server instead of its own."""
    return re.sub(r"(?m)^( +server: *)\S+", lambda found: found[1] + server, text)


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

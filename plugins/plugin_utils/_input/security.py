# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Checks of the variables of the security profile, and of the control plane's files. No message shows a content."""

from __future__ import annotations

import difflib
import posixpath
import re
from collections.abc import Collection, Iterator, Mapping
from typing import Any

from ansible_collections.kubeadm.ha.plugins.module_utils._common import constants
from ansible_collections.kubeadm.ha.plugins.module_utils._common.names import is_dns_name
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER, Problem
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm import patches
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm.values import is_host_address, show
from ansible_collections.kubeadm.ha.plugins.module_utils._pki import files as pki
from ansible_collections.kubeadm.ha.plugins.module_utils._pki import x509
from ansible_collections.kubeadm.ha.plugins.module_utils._security.files import LARGEST, is_below
from ansible_collections.kubeadm.ha.plugins.module_utils._security.node import APPROVER_PROGRAM, RECORD

from . import advice

_FILE_KEYS = ("path", "content", "src", "pods", "secret")
_CLAIMS = ("username_claim", "groups_claim")
_OIDC_KEYS = ("issuer", "client_id", "ca", "scopes", *_CLAIMS, "username_prefix", "groups_prefix")
_OIDC_FLAGS = {
    **dict.fromkeys(("ca_file", "ca_cert"), "Did you mean ca? It has the certificates themselves, and not a path."),
    **dict.fromkeys(
        ("required_claim", "required_claims"),
        "To require claims, set the API server's flags in cluster_configuration instead of cluster_oidc.",
    ),
}
_TAKEN = (
    *("/bin", "/dev", "/lib", "/proc", "/run", "/sbin", "/sys", "/tmp", "/usr", "/var/run", "/var/lib/etcd"),
    *("/boot", "/home", "/root", "/var/log", "/etc/systemd", "/etc/ssh", "/etc/sudoers.d", "/etc/cni", "/opt/cni"),
    *("/etc/containerd", "/etc/crio", "/etc/docker", "/etc/haproxy", "/etc/keepalived", RECORD, APPROVER_PROGRAM),
    *(constants.KUBELET, constants.MANIFESTS, constants.OWN_FILES, patches.FOLDER, *pki.paths(pki.ALL)),
    *(f"{constants.KUBERNETES}/{name}.conf" for name in ("admin", "super-admin", "kubelet", "scheduler")),
    constants.CONTROLLER_MANAGER_CONF,
)


def _wrong(subject: str, found: str, expected: str, action: str = "Correct it.") -> Problem:
    return Problem(CLUSTER, subject, found, expected, action, "InvalidVariable")


def unknown_keys(
    subject: str, given: Mapping[Any, Any], known: Collection[str], actions: Mapping[str, str] | None = None
) -> Iterator[Problem]:
    for key in given.keys() - {*known}:
        near = difflib.get_close_matches(str(key), known, n=1)
        action = advice.rename(str(key), near[0]) if near else advice.UNKNOWN_KEY
        if key == "client_secret":
            action = "Remove it. API servers need none, and the kubeconfig is for all users. Use a public client."
        found = f"the key {show(key)}" if re.fullmatch(r"[a-zA-Z_-]{1,24}", str(key)) else "another key"
        yield _wrong(subject, found, f"only {', '.join(known)}", (actions or {}).get(key, action))


def other_files(host: str, variable: str, first: str) -> Problem:
    found, expected = f"another value than on {first}", "the same on all control planes"
    return Problem(host, variable, found, expected, "Set it once, for the group all.", "ConflictingVariables")


def files(variable: str, entries: list[Any]) -> Iterator[Problem]:
    paths: list[str] = []
    for index, one in enumerate(entries):
        here = f"{variable}[{index}]"
        if not isinstance(one, Mapping):
            yield _wrong(here, "no mapping", "one with path and content", "See the example in docs/variables.md.")
            continue
        yield from unknown_keys(here, one, _FILE_KEYS, {"dest": "Did you mean path?"})
        path, content, pods = one.get("path"), one.get("content"), one.get("pods", [])
        if not isinstance(path, str) or not re.fullmatch(r"(/[\w.-]{1,200}){2,12}", path, re.ASCII):
            shown = show(path) if re.fullmatch(r"[/~.].*", str(path)) else "no path, or a relative one"
            yield _wrong(f"{here}.path", shown, "the absolute path of a file, of letters, digits and . _ - /")
        elif posixpath.normpath(path) != path:
            yield _wrong(f"{here}.path", path, "a path without . and ..", f"Write {posixpath.normpath(path)}.")
        elif posixpath.dirname(path) == "/etc" or is_below(path, _TAKEN) or any(is_below(t, [path]) for t in _TAKEN):
            action = f"Choose one such as {constants.KUBERNETES}/files/{posixpath.basename(path)}."
            yield _wrong(f"{here}.path", path, "a path that the system and kubeadm do not use", action)
        elif any(is_below(path, [other]) or is_below(other, [path]) for other in paths):
            yield _wrong(f"{here}.path", path, "a path that no other entry has or contains")
        else:
            paths.append(path)
        if not content or not isinstance(content, (str, Mapping, list)):
            action = "Write the text, or name a file on the controller in src. It must not be empty."
            yield _wrong(f"{here}.content", "nothing, or a number", "text, a mapping or a list", action)
        elif re.search("[\ud800-\udfff]", str(content)) or len(str(content).encode()) > LARGEST // 2:
            yield _wrong(f"{here}.content", "a large or binary file", f"UTF-8 text of at most {LARGEST >> 11} KiB")
        elif one.get("secret") is False and re.search("PRIVATE KEY|key-data|EncryptionConfiguration", str(content)):
            yield _wrong(f"{here}.secret", "false for a file with a key", "true", "Set it to true.")
        if not isinstance(pods, list) or not all(pod in constants.CONTROL_PLANE_PODS for pod in pods):
            yield _wrong(f"{here}.pods", "another value", f"a list of {', '.join(constants.CONTROL_PLANE_PODS)}")
        if not isinstance(one.get("secret", True), bool):
            yield _wrong(f"{here}.secret", "another value", "true or false")


def oidc(variable: str, given: Mapping[str, Any]) -> Iterator[Problem]:
    if not given:
        return
    yield from unknown_keys(variable, given, _OIDC_KEYS, _OIDC_FLAGS)
    for key in ("issuer", "client_id", *(key for key in _OIDC_KEYS[4:] if key in given)):
        value = given.get(key)
        if not isinstance(value, str) or not value.isprintable() or value != value.strip():
            yield _wrong(f"{variable}.{key}", show(value), "one line of text", "Set it, and put numbers in quotes.")
        elif key == "issuer" and not re.fullmatch(r"https://[^\s/@?#]+(/[^\s?#]*)?", value):
            yield _wrong(f"{variable}.{key}", show(value), "a URL with https, without a login and a query")
        elif key == "issuer" and "/.well-known/" in value:
            yield _wrong(f"{variable}.{key}", show(value), "the claim iss of its tokens", "Remove /.well-known/….")
        elif key.endswith("_prefix") and value.startswith("system:"):
            yield _wrong(f"{variable}.{key}", show(value), "a prefix that Kubernetes has not reserved")
        elif not value and not key.endswith("_prefix"):
            yield _wrong(f"{variable}.{key}", "an empty text", "a value")
    scopes = given.get("scopes", [])
    if not isinstance(scopes, list) or not all(isinstance(one, str) and re.fullmatch(r"[!-~]+", one) for one in scopes):
        yield _wrong(f"{variable}.scopes", show(scopes), "a list of words, such as [email, groups]")
    if given.get("ca") and not _has_only_certificates(given["ca"]):
        action = "To read a file on the controller, write {{ lookup('ansible.builtin.file', 'PATH') }}."
        yield _wrong(f"{variable}.ca", "another text", "only PEM certificates", action)


def _has_only_certificates(text: Any) -> bool:
    try:
        return "PRIVATE KEY" not in text and "-----\n" in text.replace("\r", "") and bool(x509.parse_all(text))
    except (TypeError, AttributeError, x509.MalformedCertificate):
        return False


def names(variable: str, given: list[Any]) -> Iterator[Problem]:
    for name in given:
        if not is_host_address(name) and not is_dns_name(name):
            yield _wrong(variable, show(name), "an IP address, or a DNS name in lower case")

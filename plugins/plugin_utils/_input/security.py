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
from ansible_collections.kubeadm.ha.plugins.module_utils._security.files import LARGEST, is_below
from ansible_collections.kubeadm.ha.plugins.module_utils._security.node import APPROVER_PROGRAM, RECORD

from . import advice, pem

_FILE_KEYS = ("path", "content", "src", "pods", "secret")
_CLAIMS = ("username_claim", "groups_claim")
_OIDC_KEYS = ("issuer", "client_id", "ca", "scopes", *_CLAIMS, "username_prefix", "groups_prefix")
_ADVICE_FOR_OIDC_FLAGS = {
    **dict.fromkeys(("ca_file", "ca_cert"), "Did you mean ca? It has the certificates themselves, and not a path."),
    **dict.fromkeys(
        ("required_claim", "required_claims"),
        "To require claims, set the API server's flags in cluster_configuration instead of cluster_oidc.",
    ),
}
_RESERVED_PATHS = (
    *("/bin", "/dev", "/lib", "/proc", "/run", "/sbin", "/sys", "/tmp", "/usr", "/var/run", "/var/lib/etcd"),
    *("/boot", "/home", "/root", "/var/log", "/etc/systemd", "/etc/ssh", "/etc/sudoers.d", "/etc/cni", "/opt/cni"),
    *("/etc/containerd", "/etc/crio", "/etc/docker", "/etc/haproxy", "/etc/keepalived", RECORD, APPROVER_PROGRAM),
    *(constants.KUBELET, constants.MANIFESTS, constants.OWN_FILES, patches.FOLDER, *pki.paths(pki.ALL)),
    *(f"{constants.KUBERNETES}/{name}.conf" for name in ("admin", "super-admin", "kubelet", "scheduler")),
    constants.CONTROLLER_MANAGER_CONF,
)


def _invalid(subject: str, found: str, expected: str, action: str = "Correct it.") -> Problem:
    return Problem(CLUSTER, subject, found, expected, action, "InvalidVariable")


def unknown_keys(
    subject: str, mapping: Mapping[Any, Any], known: Collection[str], actions: Mapping[str, str] | None = None
) -> Iterator[Problem]:
    """Refuse each key that is not known. ``actions`` has the advice for keys that other tools use."""
    for key in mapping.keys() - {*known}:
        similar = difflib.get_close_matches(str(key), known, n=1)
        action = advice.rename(str(key), similar[0]) if similar else advice.UNKNOWN_KEY
        if key == "client_secret":
            action = "Remove it. API servers need none, and the kubeconfig is for all users. Use a public client."
        found = f"the key {show(key)}" if re.fullmatch(r"[a-zA-Z_-]{1,24}", str(key)) else "another key"
        yield _invalid(subject, found, f"only {', '.join(known)}", (actions or {}).get(key, action))


def other_files(host: str, variable: str, first_host: str) -> Problem:
    """Return the problem of a control plane whose files differ from those of the first one."""
    found, expected = f"another value than on {first_host}", "the same on all control planes"
    return Problem(host, variable, found, expected, "Set it once, for the group all.", "ConflictingVariables")


def check_files(variable: str, entries: list[Any]) -> Iterator[Problem]:
    paths: list[str] = []
    for index, entry in enumerate(entries):
        subject = f"{variable}[{index}]"
        if not isinstance(entry, Mapping):
            action = "See the example in docs/variables.md."
            yield _invalid(subject, "no mapping", "a mapping with path and content", action)
            continue
        yield from unknown_keys(subject, entry, _FILE_KEYS, {"dest": "Did you mean path?"})
        if problem := _path_problem(f"{subject}.path", entry.get("path"), paths):
            yield problem
        else:
            paths.append(entry["path"])
        yield from _check_content(subject, entry)
        pods = entry.get("pods", [])
        if not isinstance(pods, list) or not all(pod in constants.CONTROL_PLANE_PODS for pod in pods):
            yield _invalid(f"{subject}.pods", "another value", f"a list of {', '.join(constants.CONTROL_PLANE_PODS)}")
        if not isinstance(entry.get("secret", True), bool):
            yield _invalid(f"{subject}.secret", "another value", "true or false")


def _path_problem(subject: str, path: Any, earlier_paths: list[str]) -> Problem | None:
    if not isinstance(path, str) or not re.fullmatch(r"(/[\w.-]{1,200}){2,12}", path, re.ASCII):
        shown = show(path) if re.fullmatch(r"[/~.].*", str(path)) else "no path, or a relative one"
        return _invalid(subject, shown, "the absolute path of a file, of letters, digits and . _ - /")
    if posixpath.normpath(path) != path:
        return _invalid(subject, path, "a path without . and ..", f"Write {posixpath.normpath(path)}.")
    if posixpath.dirname(path) == "/etc" or _overlaps(path, _RESERVED_PATHS):
        action = f"Choose one such as {constants.KUBERNETES}/files/{posixpath.basename(path)}."
        return _invalid(subject, path, "a path that the system and kubeadm do not use", action)
    if _overlaps(path, earlier_paths):
        return _invalid(subject, path, "a path that no other entry has or contains")
    return None


def _overlaps(path: str, other_paths: Collection[str]) -> bool:
    return any(is_below(path, [other_path]) or is_below(other_path, [path]) for other_path in other_paths)


def _check_content(subject: str, entry: Mapping[str, Any]) -> Iterator[Problem]:
    content = entry.get("content")
    if not content or not isinstance(content, (str, Mapping, list)):
        action = "Write the text, or name a file on the controller in src. It must not be empty."
        yield _invalid(f"{subject}.content", "nothing, or a number", "text, a mapping or a list", action)
    elif re.search("[\ud800-\udfff]", str(content)) or len(str(content).encode()) > LARGEST // 2:
        yield _invalid(f"{subject}.content", "a large or binary file", f"UTF-8 text of at most {LARGEST >> 11} KiB")
    elif entry.get("secret") is False and re.search("PRIVATE KEY|key-data|EncryptionConfiguration", str(content)):
        yield _invalid(f"{subject}.secret", "false for a file with a key", "true", "Set it to true.")


def check_oidc(variable: str, settings: Mapping[str, Any]) -> Iterator[Problem]:
    if not settings:
        return
    yield from unknown_keys(variable, settings, _OIDC_KEYS, _ADVICE_FOR_OIDC_FLAGS)
    for key in ("issuer", "client_id", *(key for key in _OIDC_KEYS[4:] if key in settings)):
        value = settings.get(key)
        if not isinstance(value, str) or not value.isprintable() or value != value.strip():
            yield _invalid(f"{variable}.{key}", show(value), "one line of text", "Set it, and put numbers in quotes.")
        elif key == "issuer" and not re.fullmatch(r"https://[^\s/@?#]+(/[^\s?#]*)?", value):
            yield _invalid(f"{variable}.{key}", show(value), "a URL with https, without a login and a query")
        elif key == "issuer" and "/.well-known/" in value:
            yield _invalid(f"{variable}.{key}", show(value), "the claim iss of its tokens", "Remove /.well-known/….")
        elif key.endswith("_prefix") and value.startswith("system:"):
            yield _invalid(f"{variable}.{key}", show(value), "a prefix that Kubernetes has not reserved")
        elif not value and not key.endswith("_prefix"):
            yield _invalid(f"{variable}.{key}", "an empty text", "a value")
    scopes = settings.get("scopes", [])
    if not isinstance(scopes, list) or not all(
        isinstance(scope, str) and re.fullmatch(r"[!-~]+", scope) for scope in scopes
    ):
        yield _invalid(f"{variable}.scopes", show(scopes), "a list of words, such as [email, groups]")
    if settings.get("ca") and not _has_only_certificates(settings["ca"]):
        action = "To read a file on the controller, write {{ lookup('ansible.builtin.file', 'PATH') }}."
        yield _invalid(f"{variable}.ca", "another text", "only PEM certificates", action)


def _has_only_certificates(text: Any) -> bool:
    if not isinstance(text, str) or "PRIVATE KEY" in text:
        return False
    return "-----\n" in text.replace("\r", "") and pem.has_only_whole_certificates(text)


def check_certificate_names(variable: str, names: list[Any]) -> Iterator[Problem]:
    for name in names:
        if not is_host_address(name) and not is_dns_name(name):
            yield _invalid(variable, show(name), "an IP address, or a DNS name in lower case")

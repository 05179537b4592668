# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The users in ``cluster_users``: checks of the variable, and their role bindings."""

from __future__ import annotations

import difflib
import re
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import asdict, dataclass
from typing import Any, Optional

from .._common.https_json import Document
from .._common.problems import CLUSTER, Problem
from .._common.versions import Version
from .client import KubeApi

# A group with the role cluster-admin. kubeadm binds it since 1.29, and the collection before. Unlike the rights of
# system:masters, this binding can be removed.
ADMINS = "kubeadm:cluster-admins"
ADMIN = "kubeadm-ha-admin"
# The ConfigMap with the groups of each user who has got a certificate. A former user has None.
RECORD = "kubeadm-ha-users"
Record = Mapping[str, Optional[list[str]]]
# The first minor that supports the lifetime of a certificate in its request (spec.expirationSeconds; KEP-2784).
LIFETIME_MINOR = 22

_RBAC = "rbac.authorization.k8s.io"
RBAC_PATH = f"/apis/{_RBAC}/v1"
LABEL, LABEL_VALUE = "kubeadm.ha/access", "user"
_KEYS = ("name", "groups", "days", "path", "bindings", "reuse_name")
_BINDING_KEYS = ("cluster_role", "namespace")
_USER = re.compile(r"[A-Za-z0-9][A-Za-z0-9._@+-]*")
_NAMESPACE = re.compile(r"[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?")


@dataclass(frozen=True, order=True)
class Binding:
    """The binding of a user to a ClusterRole.

    Attributes:
        user: name of the user.
        cluster_role: name of the role.
        namespace: a namespace, or empty for the whole cluster.
    """

    user: str
    cluster_role: str
    namespace: str = ""

    def __str__(self) -> str:
        place = f"in namespace {self.namespace}" if self.namespace else "in the whole cluster"
        return f"user {self.user}: {self.cluster_role} {place}"

    @property
    def name(self) -> str:
        """The name of the binding. It contains the role, because the role of a binding cannot change."""
        return f"kubeadm.ha:{self.user}:{self.cluster_role}"

    def document(self) -> Document:
        """The binding as an object of the API."""
        document = cluster_binding(self.name, self.cluster_role, "User", self.user)
        document["metadata"]["labels"] = {LABEL: LABEL_VALUE}
        if self.namespace:
            document["kind"] = "RoleBinding"
            document["metadata"]["namespace"] = self.namespace
        return document


def cluster_binding(name: str, role: str, kind: str, subject: str) -> Document:
    """A ClusterRoleBinding of one User or Group to a ClusterRole."""
    return {
        "apiVersion": f"{_RBAC}/v1",
        "kind": "ClusterRoleBinding",
        "metadata": {"name": name},
        "roleRef": {"apiGroup": _RBAC, "kind": "ClusterRole", "name": role},
        "subjects": [{"apiGroup": _RBAC, "kind": kind, "name": subject}],
    }


def bindings_path(namespace: str) -> str:
    """The path of the bindings of a namespace, or of the whole cluster."""
    return f"{RBAC_PATH}/namespaces/{namespace}/rolebindings" if namespace else f"{RBAC_PATH}/clusterrolebindings"


@dataclass(frozen=True)
class Bound:
    """An existing binding with the label of the collection.

    Attributes:
        name: name of the object.
        namespace: its namespace, or empty for the whole cluster.
        binding: its content, or None if it was changed so that it is no longer a binding of one user.
    """

    name: str
    namespace: str
    binding: Binding | None

    @classmethod
    def read(cls, found: Mapping[str, Any]) -> Bound:
        """From the object."""
        metadata, role = found["metadata"], found["roleRef"]
        name, namespace = metadata["name"], metadata.get("namespace", "")
        subjects = [(subject["kind"], subject["name"]) for subject in found.get("subjects") or []]
        binding = None
        if role["kind"] == "ClusterRole" and len(subjects) == 1 and subjects[0][0] == "User":
            binding = Binding(subjects[0][1], role["name"], namespace)
        return cls(name, namespace, binding if binding and binding.name == name else None)

    @classmethod
    def from_dict(cls, value: Mapping[str, Any]) -> Bound:
        binding = value["binding"]
        return cls(value["name"], value["namespace"], Binding(**binding) if binding else None)

    def as_dict(self) -> dict[str, Any]:
        return asdict(self)

    def __str__(self) -> str:
        return str(self.binding) if self.binding else f"binding {self.name}, changed by others"


def bound(api: KubeApi) -> list[Bound]:
    """The existing bindings of the collection.

    Raises:
        RequestFailed: the API server does not answer.
    """
    paths = [
        f"{RBAC_PATH}/{kind}?labelSelector={LABEL}%3D{LABEL_VALUE}" for kind in ("clusterrolebindings", "rolebindings")
    ]
    return [Bound.read(found) for path in paths for found in api.get(path)["items"]]


def decide(found: Iterable[Bound], wanted: Iterable[Binding]) -> tuple[list[Binding], list[Bound]]:
    """The bindings to create, and those to delete."""
    found, wanted = set(found), set(wanted)
    return sorted(wanted - {one.binding for one in found}), sorted(
        (one for one in found if one.binding not in wanted), key=str
    )


def wanted_bindings(users: Iterable[Mapping[str, Any]]) -> set[Binding]:
    """The bindings in ``cluster_users``."""
    return {
        Binding(user["name"], one["cluster_role"], one.get("namespace") or "")
        for user in users
        for one in user.get("bindings") or []
    }


def check(users: Sequence[Any], version: Version | None) -> list[Problem]:
    """All problems of ``cluster_users``.

    Args:
        users: the value of the variable.
        version: the Kubernetes version, or None if it is not valid.
    """
    if not all(isinstance(user, Mapping) for user in users):
        expected, action = "a list of users, each with a name", "See the example in docs/variables.md."
        return [_problem("cluster_users", "another form", expected, action)]
    problems = []
    for index, user in enumerate(users, start=1):
        subject = f"cluster_users, {user.get('name') or f'user {index}'}"
        problems += [_problem(subject, *problem) for problem in _user_problems(user, version)]
    for key in ("name", "path"):
        values = [str(user[key]) for user in users if user.get(key)]
        problems += [
            _problem("cluster_users", f"{key} {value} twice", f"a different {key} for each", "Change one of them.")
            for value in sorted({value for value in values if values.count(value) > 1})
        ]
    return problems


def _problem(subject: str, found: str, expected: str, action: str) -> Problem:
    return Problem(CLUSTER, subject, found, expected, action, "InvalidVariable")


def _user_problems(user: Mapping[str, Any], version: Version | None) -> Iterable[tuple[str, str, str]]:
    yield from _unknown(user, _KEYS)
    name, groups, days = user.get("name"), user.get("groups", []), user.get("days")
    if not isinstance(name, str) or not _USER.fullmatch(name) or len(name) > 64:
        yield f"name {name!r}", "at most 64 letters, digits and . _ @ + -", "Correct the name."
    elif name == ADMIN:
        yield f"name {name}", "another name than the administrator's", "Choose another name."
    if not isinstance(groups, list) or not all(isinstance(group, str) and group for group in groups):
        yield f"groups {groups!r}", "a list of names", "Correct the groups."
    else:
        for group in groups:
            if group.startswith("system:") or group == ADMINS:
                yield (
                    f"group {group}",
                    "no group of Kubernetes, because you cannot revoke its rights",
                    "Use bindings, or your own group with bindings to roles.",
                )
    if days is not None and (not isinstance(days, int) or isinstance(days, bool) or days < 1):
        yield f"days {days!r}", "a whole number from 1", "Correct the number."
    elif days is not None and version is not None and version.minor < LIFETIME_MINOR:
        yield (
            f"days with Kubernetes {version}",
            f"Kubernetes 1.{LIFETIME_MINOR} or later",
            "Remove it. Set cluster-signing-duration of the controller manager for all certificates.",
        )
    if "path" in user and not (isinstance(user["path"], str) and user["path"]):
        yield f"path {user['path']!r}", "a path on the controller", "Correct the path, or remove it."
    if not isinstance(user.get("reuse_name", False), bool):
        yield f"reuse_name {user['reuse_name']!r}", "true or false", "Correct the value, or remove it."
    yield from _binding_problems(user.get("bindings", []))


def _binding_problems(bindings: Any) -> Iterable[tuple[str, str, str]]:
    if not isinstance(bindings, list) or not all(isinstance(one, Mapping) for one in bindings):
        yield f"bindings {bindings!r}", "a list, each with a cluster_role", "See the example in docs/variables.md."
        return
    for one in bindings:
        yield from _unknown(one, _BINDING_KEYS)
        role, namespace = one.get("cluster_role"), one.get("namespace", "x")
        if not isinstance(role, str) or not role or "/" in role or "%" in role:
            yield f"cluster_role {role!r}", "the name of a ClusterRole", "Choose one, such as view, edit or admin."
        if not isinstance(namespace, str) or not _NAMESPACE.fullmatch(namespace):
            yield f"namespace {namespace!r}", "the name of a namespace", "Correct it, or remove it for all namespaces."


def _unknown(found: Mapping[str, Any], known: tuple[str, ...]) -> Iterable[tuple[str, str, str]]:
    for key in sorted(map(str, found.keys() - set(known))):
        near = difflib.get_close_matches(key, known, n=1)
        action = f"Did you mean {near[0]}?" if near else "Remove it."
        yield f"an unknown field {key}", f"fields of {', '.join(known)}", action

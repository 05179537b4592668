# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Check the permissions that kubeadm gives. Programs keep their open watches, so that a loss shows only later."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass

from .._common.problems import CLUSTER, Problem
from .._kubernetes.client import KubeApi

SEE = "See docs/runbooks.md."
_ACCOUNT = "system:serviceaccount:kube-system:"
_REQUESTS = {"verb": "create", "group": "certificates.k8s.io", "resource": "certificatesigningrequests"}
_JOINING = "system:bootstrappers:kubeadm:default-node-token"


@dataclass(frozen=True)
class Need:
    """A request of a user or group that must be allowed, and the binding and phase of kubeadm that allow it."""

    subject: str
    what: str
    effect: str
    binding: str
    phase: str
    request: Mapping[str, str]

    @property
    def groups(self) -> Sequence[str]:
        if self.subject.startswith(_ACCOUNT):
            return ("system:serviceaccounts", "system:serviceaccounts:kube-system", "system:authenticated")
        return ("system:unauthenticated",) if self.subject == "system:anonymous" else (self.subject,)

    @property
    def problem(self) -> Problem:
        command = f"kubeadm init phase {self.phase.replace('/', ' ')} --config FILE"
        action = f"{self.effect} Restore {self.binding} and its role, or run `{command}`. {SEE}"
        return Problem(CLUSTER, self.subject, f"no permission to {self.what}", "one", action, "MissingPermissions")


def _addon(name: str, binding: str) -> Need:
    request = {"verb": "watch", "resource": "services"}
    return Need(_ACCOUNT + name, "watch Services", "Its pods cannot start again.", binding, f"addon/{name}", request)


NEEDS = {
    "coredns": _addon("coredns", "the ClusterRoleBinding system:coredns"),
    "kube-proxy": _addon("kube-proxy", "the ClusterRoleBinding kubeadm:node-proxier"),
    "rotation": Need(
        "system:nodes",
        "renew their certificates",
        "Nodes fail when theirs expires.",
        "the ClusterRoleBinding kubeadm:node-autoapprove-certificate-rotation",
        "bootstrap-token",
        {**_REQUESTS, "subresource": "selfnodeclient"},
    ),
    "join": Need(
        _JOINING,
        "request a certificate",
        "No host can join.",
        "the ClusterRoleBinding kubeadm:kubelet-bootstrap",
        "bootstrap-token",
        _REQUESTS,
    ),
    "approval": Need(
        _JOINING,
        "get a certificate approved",
        "A joining host waits until someone approves its request.",
        "the ClusterRoleBinding kubeadm:node-autoapprove-bootstrap",
        "bootstrap-token",
        {**_REQUESTS, "subresource": "nodeclient"},
    ),
    "discovery": Need(
        "system:anonymous",
        "read cluster-info",
        "No host can join.",
        "the RoleBinding kube-public/kubeadm:bootstrap-signer-clusterinfo",
        "bootstrap-token",
        {"verb": "get", "resource": "configmaps", "namespace": "kube-public", "name": "cluster-info"},
    ),
    "configuration": Need(
        "system:nodes",
        "read kubeadm-config",
        "Joins and upgrades of workers fail.",
        "the RoleBinding kube-system/kubeadm:nodes-kubeadm-config",
        "upload-config/kubeadm",
        {"verb": "get", "resource": "configmaps", "namespace": "kube-system", "name": "kubeadm-config"},
    ),
    "kubelet": Need(
        "system:nodes",
        "read kubelet-config",
        "Joins and upgrades of workers fail.",
        "the RoleBinding kube-system/kubeadm:kubelet-config",
        "upload-config/kubelet",
        {"verb": "get", "resource": "configmaps", "namespace": "kube-system", "name": "kubelet-config"},
    ),
}
OF_JOINS = ("join", "approval", "discovery", "configuration", "kubelet")


def forbidden(api: KubeApi) -> Iterator[str]:
    """Yield the keys of the needs that are not met, except those for an add-on or a ConfigMap that does not exist."""
    for key, need in NEEDS.items():
        spec = {"user": need.subject, "groups": need.groups, "resourceAttributes": need.request}
        review = api.request("POST", "/apis/authorization.k8s.io/v1/subjectaccessreviews", {"spec": spec})
        if not review["status"]["allowed"] and _applies(api, key, need):
            yield key


def _applies(api: KubeApi, key: str, need: Need) -> bool:
    if need.subject.startswith(_ACCOUNT):
        return api.find(f"/api/v1/namespaces/kube-system/serviceaccounts/{key}") is not None
    if "name" in need.request:
        return api.find("/api/v1/namespaces/{namespace}/configmaps/{name}".format(**need.request)) is not None
    return True

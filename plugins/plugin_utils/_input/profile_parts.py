# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What the inventory asks for: the parts of the security profile, and what each one adds to a control plane. Pure."""

from __future__ import annotations

import contextlib
import re
from collections.abc import Collection, Mapping
from dataclasses import dataclass, field, replace
from typing import Any

import yaml

from ansible_collections.kubeadm.ha.plugins.module_utils._common import constants
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm.values import arguments, find
from ansible_collections.kubeadm.ha.plugins.module_utils._security import encryption, node, pod_security

API_SERVER = constants.CONTROL_PLANE_PODS[0]
ENCRYPTION, AUDIT, POD_SECURITY = "encryption at rest", "audit log", "Pod Security"
ANONYMOUS, OIDC = "limited anonymous access", "OpenID Connect"
BENCHMARK, KUBELET_CERTIFICATES = node.BENCHMARK, node.KUBELET_CERTIFICATES
KUBELET_CA = "kubelet-certificate-authority"

# By part: its variable, the value that turns it off, its value in the hardened profile, and the first minor for it.
VARIABLES: dict[str, tuple[str, Any, Any, int]] = {
    ENCRYPTION: ("cluster_encryption", "none", "secretbox", 26),
    AUDIT: ("cluster_audit_log", False, True, 20),
    POD_SECURITY: ("cluster_pod_security", "privileged", "baseline", 25),
    ANONYMOUS: ("cluster_limit_anonymous_access", False, True, 32),
    KUBELET_CERTIFICATES: ("cluster_kubelet_certificates", False, True, 20),
    BENCHMARK: ("cluster_cis_benchmark", False, True, 20),
    OIDC: ("cluster_oidc", {}, {}, 30),
}
WITH_DEFAULTS = ("cluster_security_profile", "cluster_oidc")
"""The value of these variables does not show whether the inventory sets them."""
RELOAD_FLAG = f"{encryption.FLAG}-automatic-reload"

_AUDIT_LOGS, _AUDIT_POLICY = "/var/log/kubernetes/audit", f"{constants.OWN_FILES}/audit-policy.yaml"
_AUTHENTICATION = constants.AUTHENTICATION_FILE
_PROBES = ("/healthz", "/livez", "/readyz")
_CIPHERS = [
    f"TLS_ECDHE_{key}_WITH_{cipher}"
    for cipher in ("AES_128_GCM_SHA256", "AES_256_GCM_SHA384")
    for key in ("ECDSA", "RSA")
]
_WRITES = ["create", "update", "patch", "delete", "deletecollection"]
# The first rule that matches counts. Only objects that cannot have a password are logged with their content.
_AUDIT_RULES = [
    {"level": "None", "nonResourceURLs": [f"{path}*" for path in _PROBES]},
    {"level": "Metadata", "resources": [{"group": "", "resources": ["secrets", "serviceaccounts/token"]}]},
    {"level": "None", "resources": [{"group": "coordination.k8s.io"}, {"group": "events.k8s.io"}]},
    {"level": "None", "resources": [{"group": "", "resources": ["events"]}]},
    {
        "level": "None",
        "verbs": ["get", "list", "watch"],
        "userGroups": ["system:nodes", "system:serviceaccounts:kube-system"],
    },
    {
        "level": "None",
        "verbs": ["get", "list", "watch"],
        "users": ["system:apiserver", "system:kube-controller-manager", "system:kube-scheduler"],
    },
    {"level": "Request", "verbs": _WRITES, "resources": [{"group": "rbac.authorization.k8s.io"}]},
    {"level": "Metadata"},
]
# A WebSocket begins with a GET, which the other rules take for a read.
_CONNECTIONS = ["pods/exec", "pods/attach", "pods/portforward", "pods/proxy", "services/proxy", "nodes/proxy"]
_FIRST_AUDIT_RULE = {"level": "Metadata", "resources": [{"group": "", "resources": _CONNECTIONS}]}


@dataclass(frozen=True)
class File:
    """A file on all control planes, and the pods that mount it. Its volume keeps the name for a ``former`` content."""

    path: str
    content: str = field(repr=False)
    pods: tuple[str, ...] = (API_SERVER,)
    secret: bool = False
    former: str = field(default="", repr=False)


@dataclass(frozen=True)
class Part:
    """What one part adds.

    Attributes:
        flags: the flags by pod.
        files: the files that the run writes.
        folders: the folders that the API server mounts, each with whether it only reads it.
        kubelet: fields of the configuration of all kubelets.
        excludes: a pattern for flags of the API server that cannot be set beside it.
    """

    flags: Mapping[str, Mapping[str, str]]
    files: tuple[File, ...] = ()
    folders: Mapping[str, bool] = field(default_factory=dict)
    kubelet: Mapping[str, Any] = field(default_factory=dict)
    excludes: str = ""


@dataclass(frozen=True)
class Profile:
    """The settings in the inventory.

    Attributes:
        on: by part that is on, the value of its variable.
        named: the parts whose own variable is set.
        files: ``cluster_control_plane_files``.
        names: ``cluster_kubelet_certificate_names`` by host.
        unset: the parts that the inventory turns neither on nor off. See ``in_force.settled``.
    """

    on: Mapping[str, Any] = field(default_factory=dict)
    named: frozenset[str] = frozenset()
    files: tuple[File, ...] = ()
    names: Mapping[str, list[str]] = field(default_factory=dict)
    unset: frozenset[str] = frozenset()

    @classmethod
    def of(
        cls, cluster: Mapping[str, Any], files: list[Any], names: Mapping[str, list[str]], given: Collection[str] = ()
    ) -> Profile:
        """Read the profile from variables that ``_input.security`` accepts.

        ``given`` are those of ``WITH_DEFAULTS`` that the inventory sets.
        """
        on = {}
        for part, (_variable, off, _hardened, _since) in VARIABLES.items():
            value = _effective_value(part, cluster)
            if value != off:
                on[part] = value
        named = frozenset(part for part in on if cluster[VARIABLES[part][0]] is not None)
        unset = frozenset(part for part in VARIABLES.keys() - on.keys() if not _is_turned_off(part, cluster, given))
        return cls(on, named, tuple(map(_file_from_entry, files)), names, unset)

    def keeping(self, present: Mapping[str, Any]) -> Profile:
        """Return the profile with those of these parts and values that the inventory does not turn on or off."""
        on = {**self.on, **{part: value for part, value in present.items() if part in self.unset}}
        return replace(self, on={part: on[part] for part in VARIABLES if part in on})

    @property
    def kept(self) -> dict[str, Any]:
        """Return the parts that are on without a variable, with their values."""
        return {part: value for part, value in self.on.items() if part in self.unset}

    def part(self, name: str) -> Part:
        """Return what a part adds. If it is off, the names of its flags and fields are still right."""
        if name in (ANONYMOUS, OIDC):
            return _authentication(name, self.on)
        if name == POD_SECURITY:
            return _pod_security(self.on.get(name, ""))
        return _PARTS_WITHOUT_SETTINGS[name]()

    def all_files(self) -> list[File]:
        """Return the files of the user, and those of the parts."""
        return [*dict.fromkeys((*self.files, *(file for name in self.on for file in self.part(name).files)))]


def _effective_value(part: str, cluster: Mapping[str, Any]) -> Any:
    """Return the value of a part's variable if it is set, and otherwise the default of the profile."""
    variable, off, hardened, _since = VARIABLES[part]
    if cluster[variable] is not None:
        return cluster[variable]
    if cluster["cluster_security_profile"] == "hardened":
        return hardened
    if part == KUBELET_CERTIFICATES and cluster["cluster_metrics_server"]:  # it verifies kubelets
        return hardened
    return off


def _is_turned_off(part: str, cluster: Mapping[str, Any], given: Collection[str]) -> bool:
    """Return whether a part that is not on has an explicit value. The default profile turns off what hardened adds."""
    variable = VARIABLES[part][0]
    if part == OIDC:
        return variable in given
    return cluster[variable] is not None or (part != ENCRYPTION and "cluster_security_profile" in given)


def values_of(parts: Collection[str], contents: Mapping[str, str]) -> dict[str, Any]:
    """Return the value of each of these parts, from the contents of the files that a run has written for them.

    Without its file, Pod Security gets the level of the hardened profile, and OpenID Connect is left out.
    """
    values = {part: hardened for part, (_variable, _off, hardened, _since) in VARIABLES.items()}
    if level := re.search(r"enforce: (baseline|restricted)", contents.get(pod_security.FILE, "")):
        values[POD_SECURITY] = level[1]
    with contextlib.suppress(yaml.YAMLError, LookupError, TypeError, AttributeError):  # the file is damaged
        values[OIDC] = _oidc_of(yaml.safe_load(contents.get(_AUTHENTICATION, ""))["jwt"][-1])
    return {part: value for part, value in values.items() if part in parts and value}


def parts_in(cluster: Mapping[str, Any], contents: Mapping[str, str]) -> set[str]:
    """Return the parts besides the encryption whose flags a ClusterConfiguration has. For hosts without a record."""
    flags = {*arguments(find(cluster, "apiServer.extraArgs"))}
    parts = {part for part in VARIABLES if flags >= {*Profile().part(part).flags[API_SERVER].items()}}
    if not re.search(r"(?m)^anonymous:", contents.get(_AUTHENTICATION, "")):  # it shares its flag with OpenID Connect
        parts.discard(ANONYMOUS)
    return parts - {ENCRYPTION}


def _oidc_of(jwt: Mapping[str, Any]) -> dict[str, Any]:
    """Return the value of ``cluster_oidc`` from which ``_jwt_authenticator`` has made this authenticator."""
    oidc = {"issuer": jwt["issuer"]["url"], "client_id": jwt["issuer"]["audiences"][0]}
    if "certificateAuthority" in jwt["issuer"]:
        oidc["ca"] = jwt["issuer"]["certificateAuthority"]
    for kind, claim in jwt["claimMappings"].items():
        oidc |= {f"{kind}_{key}": value for key, value in claim.items()}
    return oidc


def _file_from_entry(entry: Mapping[str, Any]) -> File:
    return File(
        entry["path"],
        entry["content"] if isinstance(entry["content"], str) else dump(entry["content"]),
        tuple(dict.fromkeys(entry.get("pods") or [API_SERVER])),
        entry.get("secret", True),
    )


def _plain(value: Any) -> Any:
    """Return a copy without Ansible's marked types, and without shared objects, which YAML would write as aliases."""
    if isinstance(value, Mapping):
        return {_plain(key): _plain(child) for key, child in value.items()}
    if isinstance(value, (list, tuple)):
        return [*map(_plain, value)]
    if value is None:
        return None
    for kind in (bool, int, float):
        if isinstance(value, kind):
            return kind(value)
    return "".join(str(value))  # str() alone can return a subclass


def dump(document: Any) -> str:
    return yaml.safe_dump(_plain(document), sort_keys=False, allow_unicode=True, width=1 << 30)


def _encryption() -> Part:
    flags = {encryption.FLAG: constants.ENCRYPTION_FILE, RELOAD_FLAG: "true"}
    return Part({API_SERVER: flags}, folders={constants.ENCRYPTION_FOLDER: True})


def _audit() -> Part:
    policy = {"apiVersion": "audit.k8s.io/v1", "kind": "Policy", "omitStages": ["RequestReceived"]}
    log = {"path": f"{_AUDIT_LOGS}/audit.log", "maxage": "30", "maxbackup": "10", "maxsize": "100"}
    flags = {"audit-policy-file": _AUDIT_POLICY, **{f"audit-log-{name}": value for name, value in log.items()}}
    content = dump(policy | {"rules": [_FIRST_AUDIT_RULE, *_AUDIT_RULES]})
    former = dump(policy | {"rules": _AUDIT_RULES})
    return Part({API_SERVER: flags}, (File(_AUDIT_POLICY, content, former=former),), {_AUDIT_LOGS: False})


def _pod_security(level: str) -> Part:
    defaults = {"enforce": level, "enforce-version": pod_security.VERSION, "warn": "restricted", "audit": "restricted"}
    configuration = {
        "apiVersion": "pod-security.admission.config.k8s.io/v1",
        "kind": "PodSecurityConfiguration",
        "defaults": defaults,
        "exemptions": {"namespaces": pod_security.EXEMPT},
    }
    plugins = [{"name": "PodSecurity", "configuration": configuration}]
    content = dump({"apiVersion": "apiserver.config.k8s.io/v1", "kind": "AdmissionConfiguration", "plugins": plugins})
    flag = "admission-control-config-file"
    return Part({API_SERVER: {flag: pod_security.FILE}}, (File(pod_security.FILE, content),), excludes=flag)


def _authentication(name: str, on: Mapping[str, Any]) -> Part:
    """Return one of the two parts that share the authentication file. With v1beta1, upgrades do not change it."""
    document: dict[str, Any] = {"apiVersion": "apiserver.config.k8s.io/v1beta1", "kind": "AuthenticationConfiguration"}
    if ANONYMOUS in on:
        paths = (*_PROBES, "/api/v1/namespaces/kube-public/configmaps/cluster-info")
        document["anonymous"] = {"enabled": True, "conditions": [{"path": path} for path in paths]}
    if oidc := on.get(OIDC):
        document["jwt"] = [_jwt_authenticator(oidc)]
    flag = "authentication-config"
    excludes = f"{flag}|oidc-.*" + ("|anonymous-auth" if name == ANONYMOUS else "")
    return Part({API_SERVER: {flag: _AUTHENTICATION}}, (File(_AUTHENTICATION, dump(document)),), excludes=excludes)


def _jwt_authenticator(oidc: Mapping[str, Any]) -> dict[str, Any]:
    issuer = {"url": oidc["issuer"], "audiences": [oidc["client_id"]]}
    if ca := oidc.get("ca"):
        # Go skips a certificate after a byte order mark. A file that has others works, and stays as it is.
        is_skipped = ca.startswith("\ufeff-") and ca.count("-----BEGIN") == 1
        issuer["certificateAuthority"] = ca[1:] if is_skipped else ca
    claims = {
        kind: {"claim": oidc.get(f"{kind}_claim", claim), "prefix": oidc.get(f"{kind}_prefix", "oidc:")}
        for kind, claim in (("username", "sub"), ("groups", "groups"))
    }
    # With an empty prefix, the issuer could otherwise name the group system:masters.
    rules = ("!user.username.startsWith('system:')", "user.groups.all(name, !name.startsWith('system:'))")
    checks = [{"expression": rule, "message": "names with system: are reserved"} for rule in rules]
    return {"issuer": issuer, "claimMappings": claims, "userValidationRules": checks}


def _kubelet_certificates() -> Part:
    return Part({API_SERVER: {KUBELET_CA: constants.CLUSTER_CA}}, kubelet={"serverTLSBootstrap": True})


def _benchmark() -> Part:
    shared = {"profiling": "false", "tls-cipher-suites": ",".join(_CIPHERS)}
    flags = dict.fromkeys(constants.CONTROL_PLANE_PODS, shared)
    flags[API_SERVER] = {**shared, "service-account-extend-token-expiration": "false"}
    return Part(flags, kubelet={"tlsCipherSuites": _CIPHERS})


_PARTS_WITHOUT_SETTINGS = {
    ENCRYPTION: _encryption,
    AUDIT: _audit,
    KUBELET_CERTIFICATES: _kubelet_certificates,
    BENCHMARK: _benchmark,
}

# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The supported container runtimes, and the checks of their variables."""

from __future__ import annotations

import difflib
import re
import urllib.parse
from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from typing import Any, NamedTuple

from .._common import versions, yaml_text
from .._common.constants import KUBELET
from .._common.problems import CLUSTER, Problem, Refusal, refuse
from .._kubeadm import kubelet_flags
from . import toml

CONTAINERD, CRIO, DOCKER = "containerd", "crio", "docker"

# The last minor with dockershim (release notes of 1.24).
_LAST_DOCKERSHIM = 23
# With this path, kubeadm 1.20 to 1.23 uses Docker (cmd/kubeadm/app/constants, DefaultDockerCRISocket).
DOCKERSHIM_SOCKET = "/var/run/dockershim.sock"


class RuntimeVersion(NamedTuple):
    """Major and minor version of a container runtime."""

    major: int
    minor: int

    def __str__(self) -> str:
        return f"{self.major}.{self.minor}"


class Runtime(NamedTuple):
    """One container runtime. ``runtime_files`` has its configuration.

    Attributes:
        command: its program, which prints the version with --version.
        service: its systemd unit.
        socket: its default socket.
        folder: the folder with its configuration.
        optional_files: patterns of files for mirrors and credentials. A run removes those that it no longer needs.
        packages: its package by format, deb and rpm.
        assumed: the version that check mode uses before the installation.
    """

    command: str
    service: str
    socket: str
    folder: str
    optional_files: tuple[str, ...]
    packages: Mapping[str, str]
    assumed: RuntimeVersion


RUNTIMES = {
    CONTAINERD: Runtime(
        command="containerd",
        service="containerd.service",
        socket="/run/containerd/containerd.sock",
        folder="/etc/containerd",
        optional_files=("/etc/containerd/certs.d/*/hosts.toml", "/etc/containerd/certs.d/*/*.crt"),
        packages={"deb": "containerd", "rpm": "containerd.io"},
        assumed=RuntimeVersion(1, 7),
    ),
    CRIO: Runtime(
        command="crio",
        service="crio.service",
        socket="/var/run/crio/crio.sock",
        folder="/etc/crio",
        optional_files=(
            "/etc/containers/registries.conf.d/90-kubeadm-ha.conf",
            "/etc/containers/certs.d/*/ca.crt",
            "/etc/crio/kubeadm-ha-auth.json",
        ),
        packages={"deb": "cri-o", "rpm": "cri-o"},
        assumed=RuntimeVersion(1, 28),
    ),
    DOCKER: Runtime(
        command="dockerd",
        service="docker.service",
        socket=DOCKERSHIM_SOCKET,
        folder="/etc/docker",
        optional_files=("/etc/docker/certs.d/*/ca.crt",),
        packages={"deb": "docker.io", "rpm": "docker.io"},
        assumed=RuntimeVersion(20, 10),
    ),
}

_REGISTRY = re.compile(r"(?:\[[0-9A-Fa-f:.]+\]|[A-Za-z0-9](?:[A-Za-z0-9.-]*[A-Za-z0-9])?)(?::[0-9]{1,5})?")
_MIRROR_OPTIONS = ("endpoint", "ca", "skip_verify")
_LOGIN = {"username", "password"}
_CERTIFICATE = re.compile(r"-----BEGIN CERTIFICATE-----\s.+-----END CERTIFICATE-----", re.DOTALL)
_PRIVATE_KEY = re.compile(r"-----BEGIN [A-Z ]*PRIVATE KEY-----")


def parse_version(output: str) -> RuntimeVersion:
    """The version in the output of ``containerd``, ``dockerd`` or ``crio`` with ``--version``.

    Raises:
        ValueError: the output has no version.
    """
    match = re.search(r"\sv?([0-9]+)\.([0-9]+)\b", f" {output}")
    if match is None:
        raise ValueError(f"found {output.strip()!r}, expected a version")
    return RuntimeVersion(int(match[1]), int(match[2]))


def cri_socket(runtime: str, kubernetes: versions.Version, socket: str | None = None) -> str:
    """The socket of a runtime in the form of this Kubernetes version; see ``versions.cri_socket``.

    Args:
        runtime: a key of ``RUNTIMES``.
        kubernetes: the Kubernetes version.
        socket: another socket than the default, with or without ``unix://``.

    Raises:
        ValueError: the runtime is unknown, or this Kubernetes version does not support it.
    """
    expected = ""
    if runtime not in RUNTIMES:
        expected = f"one of {', '.join(RUNTIMES)}"
    elif not socket and runtime == DOCKER and kubernetes.minor > _LAST_DOCKERSHIM:
        expected = f"one that Kubernetes {kubernetes} supports"
    if expected:
        raise ValueError(f"container runtime: found {runtime}, expected {expected} [InvalidVariable].")
    return versions.cri_socket(socket or RUNTIMES[runtime].socket, kubernetes)


def socket_path(socket: str) -> str:
    """The path of a socket without ``unix://``."""
    return socket.removeprefix("unix://")


def same_socket(one: str, other: str) -> bool:
    """Whether two paths are the same socket. /var/run is a link to /run (Filesystem Hierarchy Standard 3.0, 5.13)."""
    return re.sub("^/var/run/", "/run/", socket_path(one)) == re.sub("^/var/run/", "/run/", socket_path(other))


def socket_of_kubelet(flags: str | None, instance: str | None, kubernetes: versions.Version) -> str | None:
    """The socket in the kubelet's configuration, or None.

    Args:
        flags: the content of /var/lib/kubelet/kubeadm-flags.env, or None.
        instance: the content of /var/lib/kubelet/instance-config.yaml, or None. It has the socket from 1.34 on.
        kubernetes: the version of the cluster. Before 1.24, a kubelet without this setting uses Docker.
    """
    socket = dict(kubelet_flags.parse(flags or "")).get("container-runtime-endpoint")
    if socket := socket or yaml_text.load(instance, f"{KUBELET}/instance-config.yaml").get("containerRuntimeEndpoint"):
        return str(socket).strip('"')
    return DOCKERSHIM_SOCKET if flags is not None and kubernetes.minor <= _LAST_DOCKERSHIM else None


def another(host: str, found: str, wanted: str) -> Problem:
    """The problem that a node uses another runtime than the variables say. Its containers cannot move."""
    action = "Set cluster_container_runtime to the old value. To change it, remove the node and add it again."
    return Problem(host, "container runtime", wanted, f"{found}, which the node uses", action, "FixedSetting")


def incompatible(host: str, runtime: str, version: RuntimeVersion, kubernetes: versions.Version) -> list[Problem]:
    """The problem that this Kubernetes does not support this version of a runtime.

    The kubelet uses v1alpha2 of the CRI before 1.26, and v1 from 1.23 on (release notes of 1.23 and 1.26). containerd
    has v1alpha2 before 2.0, and v1 from 1.6 on (docs/containerd-2.0.md, RELEASES.md).
    """
    if runtime == CONTAINERD and version >= (2, 0) and kubernetes.minor < 23:
        expected = "1.7"
    elif runtime == CONTAINERD and version < (1, 6) and kubernetes.minor >= 26:
        expected = "1.6 or later"
    elif runtime == CONTAINERD and (1, 8) <= version < (2, 0):
        expected = "a release of containerd, where 2.0 follows 1.7,"
    else:
        return []
    action = "Set cluster_container_runtime_version to such a release."
    expected = f"{expected} for Kubernetes {kubernetes}"
    return [Problem(host, "containerd", str(version), expected, action, "ContainerRuntimeVersion")]


def deprecated(host: str, reported: str, kubernetes: versions.Version) -> list[Problem]:
    """The warning that this Kubernetes may no longer support a runtime, such as ``containerd://1.7.24``.

    Kubernetes has announced for 1.38 that kubelets need the CRI call RuntimeConfig (KEP-4033). containerd has it from
    2.0 on. It is no error, because earlier dates for this change were put off.
    """
    name, _separator, version = reported.partition("://")
    if name == "cri-o" and not version.startswith(f"1.{kubernetes.minor}."):
        expected = f"1.{kubernetes.minor}, because its minor versions follow those of Kubernetes"
        action = "upgrade.yml installs this version if cluster_crio_repository is not set, or is the one for it."
        return [Problem(host, "CRI-O", version, expected, action, "ContainerRuntimeVersion")]
    if name != CONTAINERD or not version.startswith("1.") or kubernetes.minor < 38:
        return []
    action = (
        "Set cluster_container_runtime_version. For a running cluster, run upgrade.yml with it before you change the "
        "version of Kubernetes. Otherwise, kubeadm may refuse the host, or its kubelet may not start."
    )
    expected = f"2.0 or later for Kubernetes {kubernetes}"
    return [Problem(host, CONTAINERD, version, expected, action, "ContainerRuntimeVersion")]


@dataclass(frozen=True)
class Mirror:
    """One mirror of a registry.

    Attributes:
        scheme: http or https.
        host: its host, with a port if it is not the default.
        prefix: a prefix for the names of images, without slashes at its ends, or empty.
        ca: PEM of the CAs for its certificate, or empty for those of the system.
        skip_verify: do not verify its certificate.
    """

    scheme: str
    host: str
    prefix: str = ""
    ca: str = ""
    skip_verify: bool = False


Mirrors = Mapping[str, "tuple[Mirror, ...]"]


def parse_mirrors(value: Any) -> dict[str, tuple[Mirror, ...]]:
    """Mirrors by registry, from ``cluster_registry_mirrors``.

    Args:
        value: by registry (``docker.io``, ``registry.example.com:5000``), a list of URLs, or of mappings with
            ``endpoint``, ``ca`` and ``skip_verify``.

    Raises:
        Refusal: with all problems of the value.
    """
    problems: list[Problem] = []
    if not isinstance(value, Mapping):
        action = "See the example in docs/variables.md."
        raise Refusal([_wrong("", "another type", "a mapping of registries to lists of mirrors", action)])
    mirrors = {}
    for registry, endpoints in value.items():
        if not _REGISTRY.fullmatch(str(registry)):
            expected = "the host of a registry, with its port if any"
            problems.append(_wrong("", repr(registry), expected, "Remove the scheme and the path."))
        if not isinstance(endpoints, (list, tuple)) or not endpoints:
            found = "another type" if endpoints else "no mirror"
            problems.append(_wrong(registry, found, "a list of mirrors", "Write [https://mirror.example.com]."))
            continue
        parsed = [mirror for endpoint in endpoints if (mirror := _mirror(str(registry), endpoint, problems))]
        if len({(mirror.host, mirror.prefix) for mirror in parsed}) < len(parsed):
            problems.append(_wrong(registry, "a mirror twice", "each mirror once", "Remove one of them."))
        mirrors[str(registry)] = tuple(parsed)
    refuse(problems)
    return mirrors


def parse_credentials(value: Mapping[Any, Any]) -> dict[str, tuple[str, str]]:
    """User name and password by registry, from ``cluster_registry_credentials``.

    Raises:
        Refusal: with all problems of the value. They do not show it.
    """
    subject, credentials, problems = "cluster_registry_credentials", {}, []
    for registry, login in value.items():
        if not _REGISTRY.fullmatch(str(registry)):
            expected = "the host of each registry, with its port if any"
            found, action = "another form", "Remove the scheme and the path."
            problems.append(Problem(CLUSTER, subject, found, expected, action, "InvalidVariable"))
        elif not isinstance(login, Mapping) or set(login) != _LOGIN or not all(login.values()):
            found, expected = "another form", "a username and a password"
            problems.append(
                Problem(CLUSTER, f"{subject}[{registry}]", found, expected, "Correct it.", "InvalidVariable")
            )
        elif not all(isinstance(value, str) for value in login.values()):
            # YAML changes 0123 to 83.
            found, action = "a username or password that is not text", "Put it in quotes."
            problems.append(Problem(CLUSTER, f"{subject}[{registry}]", found, "text", action, "InvalidVariable"))
        elif any(value != value.strip() for value in login.values()):
            found, expected = "a space or a line end around the username or password", "only the values"
            problems.append(
                Problem(CLUSTER, f"{subject}[{registry}]", found, expected, "Remove it.", "InvalidVariable")
            )
        else:
            credentials[str(registry)] = (login["username"], login["password"])
    refuse(problems)
    return credentials


def _wrong(registry: Any, found: str, expected: str, action: str) -> Problem:
    subject = f"cluster_registry_mirrors[{registry}]" if registry else "cluster_registry_mirrors"
    return Problem(CLUSTER, subject, found, expected, action, "InvalidVariable")


def _mirror(registry: str, value: Any, problems: list[Problem]) -> Mirror | None:
    options = value if isinstance(value, Mapping) else {"endpoint": value}
    before = len(problems)
    for name in options:
        if name not in _MIRROR_OPTIONS:
            near = difflib.get_close_matches(str(name), _MIRROR_OPTIONS, n=1)
            action = f"Did you mean {near[0]}?" if near else "Remove it."
            if name in _LOGIN:
                action = "Set cluster_registry_credentials instead."
            problems.append(_wrong(registry, f"{name}", f"one of {', '.join(_MIRROR_OPTIONS)}", action))
    endpoint, ca = options.get("endpoint"), options.get("ca") or ""
    try:
        url = urllib.parse.urlsplit(endpoint if isinstance(endpoint, str) else "")
    except ValueError:
        url = urllib.parse.urlsplit("")
    if "@" in str(endpoint):
        action = "Set cluster_registry_credentials instead."
        problems.append(_wrong(registry, "a user name or password in a URL", "a URL without them", action))
    elif url.scheme not in ("http", "https") or not _REGISTRY.fullmatch(url.netloc) or url.query or url.fragment:
        expected = "a URL such as https://mirror.example.com"
        problems.append(_wrong(registry, repr(endpoint), expected, "Correct the URL."))
    if ca and (not isinstance(ca, str) or not _CERTIFICATE.search(ca) or _PRIVATE_KEY.search(ca)):
        # The value is not shown, because it may be a key.
        action = "Set ca to the content of the file with the CA."
        problems.append(_wrong(registry, "another text in ca", "PEM certificates without a key", action))
    if not isinstance(options.get("skip_verify", False), bool):
        found = f"skip_verify {options['skip_verify']!r}"
        action = "Write it without quotes. In a template, add `| bool`."
        problems.append(_wrong(registry, found, "true or false", action))
    if len(problems) > before:
        return None
    ca = ca.replace("\ufeff", "")  # Go ignores a certificate after a byte order mark
    return Mirror(url.scheme, url.netloc, url.path.strip("/"), ca, options.get("skip_verify", False))


def has_table(settings: Any, names: frozenset[str]) -> bool:
    """Whether settings of containerd have a table with one of these names, at any depth."""
    if not isinstance(settings, Mapping):
        return False
    return bool(settings.keys() & names) or any(has_table(inner, names) for inner in settings.values())


def refused_by_docker(host: str, mirrors: Mirrors) -> list[Problem]:
    """Mirrors that Docker does not support. It supports only those of Docker Hub, without a path (dockerd(8))."""
    subject, action = "cluster_registry_mirrors", "Change the mirrors of this host, or use another container runtime."
    unsupported = [
        (f"mirrors of {registry}", "mirrors of docker.io") for registry in mirrors if registry != "docker.io"
    ]
    unsupported += [
        (f"{mirror.host}/{mirror.prefix}", "a mirror without a path")
        for mirror in mirrors.get("docker.io", ())
        if mirror.prefix
    ]
    return [
        Problem(host, subject, found, f"{expected} for Docker", action, "ConflictingVariables")
        for found, expected in unsupported
    ]


def check(host: str, settings: Mapping[str, Any], kubernetes: versions.Version) -> Iterator[Problem]:
    """The problems with the runtime variables of one host.

    Args:
        host: its inventory name.
        settings: its variables by name. They may be missing or None.
        kubernetes: the Kubernetes version.
    """
    runtime = settings.get("cluster_container_runtime")
    if runtime == DOCKER and kubernetes.minor > _LAST_DOCKERSHIM:
        others = " or ".join(other for other in RUNTIMES if other != DOCKER)
        expected, action = f"{others} for Kubernetes {kubernetes}", "Choose one of them."
        yield Problem(host, "cluster_container_runtime", "docker", expected, action, "UnsupportedSetting")
    credentials = settings.get("cluster_registry_credentials") or {}
    try:
        parse_credentials(credentials)
    except Refusal as refusal:
        yield from refusal.problems
    if credentials and runtime == DOCKER:
        action = "Use another container runtime, or imagePullSecrets in the pods."
        subject = "cluster_registry_credentials"
        yield Problem(host, subject, "credentials", "no credentials for Docker", action, "ConflictingVariables")
    for name in ("cluster_containerd_cri_settings", "cluster_containerd_settings"):
        if has_table(settings.get(name), frozenset({"auth"})):
            # Ansible writes the other options of modules into the journal.
            action = "Set cluster_registry_credentials instead."
            yield Problem(host, name, "the login of a registry", "no login", action, "InvalidVariable")
    for name in ("cluster_containerd_cri_settings", "cluster_containerd_settings", "cluster_crio_settings"):
        try:
            toml.dump(settings.get(name) or {})
        except ValueError as error:
            subject, found = f"{name}.{str(error).partition(':')[0]}", "nothing, or a value that TOML does not have"
            expected, action = "text, a number, true or false, a list, or a table", "For the default, remove it."
            yield Problem(host, subject, found, expected, action, "InvalidVariable")
    try:
        mirrors = parse_mirrors(settings.get("cluster_registry_mirrors") or {})
    except Refusal as refusal:
        yield from refusal.problems
    else:
        if runtime == DOCKER:
            yield from refused_by_docker(host, mirrors)

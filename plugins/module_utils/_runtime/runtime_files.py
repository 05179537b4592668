# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The configuration files of the container runtimes.

Sources: containerd's docs/cri/config.md, docs/hosts.md and its migration from version 2 to 3 (plugins/cri/*/plugin.go,
migrateConfig); CRI-O's crio.conf.d(5), containers-registries.conf(5) and containers-certs.d(5); dockerd(8).
"""

from __future__ import annotations

import base64
import copy
import json
import re
from collections.abc import Collection, Iterator, Mapping
from dataclasses import dataclass, field
from typing import Any

from .._common import constants
from .._common.problems import CLUSTER, Problem, refuse
from . import toml
from .container_runtimes import CONTAINERD, CRIO, DOCKER, Mirror, Mirrors, RuntimeVersion, has_table, socket_path
from .containerd_imports import CRI_IMAGES, CRI_RUNTIME, CRI_V1

Settings = dict[str, Any]

HEADER = "# Written by kubeadm.ha.\n"
CRICTL = "/etc/crictl.yaml"
CONTAINERD_CONFIG = constants.CONTAINERD_CONFIG
CONTAINERD_ORIGINAL = constants.CONTAINERD_ORIGINAL
CONTAINERD_DROP_INS = "/etc/containerd/conf.d/*.toml"
CONTAINERD_HOSTS = "/etc/containerd/certs.d"
CRIO_PACKAGE_CONFIG = "/etc/crio/crio.conf.d/10-crio.conf"
CRIO_CONFIG = "/etc/crio/crio.conf.d/90-kubeadm-ha.conf"
CRIO_REGISTRIES = "/etc/containers/registries.conf.d/90-kubeadm-ha.conf"
CRIO_CERTIFICATES = "/etc/containers/certs.d"
CRIO_CREDENTIALS = "/etc/crio/kubeadm-ha-auth.json"
DOCKER_CONFIG = "/etc/docker/daemon.json"
DOCKER_CERTIFICATES = "/etc/docker/certs.d"
CNI_CONFIG = "/etc/cni/net.d"

# The default version of containerd's configuration, by the first containerd with this version (version/version.go).
# Other tools write their drop-ins in the same version.
_CONFIG_VERSIONS = (((2, 3), 4), ((2, 0), 3), ((0, 0), 2))
# systemd expands specifiers, which begin with %, and the escapes of C.
_IN_UNITS = str.maketrans({"%": "%%", "\\": "\\\\", '"': '\\"', "\n": "\\n", "\r": "\\r"})
_SERVER_SETTINGS = frozenset(
    {
        "disable_tcp_service",
        "stream_server_address",
        "stream_server_port",
        "stream_idle_timeout",
        "enable_tls_streaming",
        "x509_key_pair_streaming",
    }
)
_IMAGE_SETTINGS = frozenset(
    {
        "registry",
        "image_decryption",
        "max_concurrent_downloads",
        "image_pull_progress_timeout",
        "image_pull_with_sync_fs",
        "stats_collect_period",
        # Only in containerd 2.
        "concurrent_layer_fetch_buffer",
        "pinned_images",
        "runtime_platforms",
        "use_local_image_pull",
    }
)
# Tables of a registry that can contain passwords.
_SECRET_TABLES = frozenset({"auth", "auths", "headers"})
# Settings that were in the table containerd before version 3.
SNAPSHOT_SETTINGS = frozenset({"snapshotter", "disable_snapshot_annotations", "discard_unpacked_layers"})
# Tables that are below plugins in version 4 (serviceMigrate in containerd's config.go).
_TABLES_BEFORE_4 = {
    "grpc": "io.containerd.server.v1.grpc",
    "ttrpc": "io.containerd.server.v1.ttrpc",
    "metrics": "io.containerd.server.v1.metrics",
}


@dataclass(frozen=True)
class RuntimeFile:
    """One file of a runtime.

    Attributes:
        path: its path.
        content: its content.
        read_at_start: the runtime reads it only when it starts, and not for each pull.
        validate: a command that checks it, with ``%s`` for its path, or empty.
        secret: it contains a password.
    """

    path: str
    content: str
    read_at_start: bool = False
    validate: tuple[str, ...] = ()
    secret: bool = False


@dataclass(frozen=True)
class Wanted:
    """The wanted settings of a runtime.

    Attributes:
        sandbox_image: the pause image.
        cgroup_driver: systemd or cgroupfs.
        socket: the runtime's socket, for crictl.
        cni_bin_dir: the folder of the CNI plugins.
        mirrors: by registry, in the order in which they are tried.
        credentials: user name and password by registry.
        cri: settings of containerd's CRI plugin, with their names in containerd 1 for any version.
        cri_of_others: settings of containerd's CRI plugin that other tools have added. They stay.
        settings: more settings in the format of the runtime's file. They override all others.
        crio_base: the file of CRI-O's package, which defines its runtimes; empty without one.
    """

    sandbox_image: str
    cgroup_driver: str
    socket: str
    cni_bin_dir: str = "/opt/cni/bin"
    mirrors: Mirrors = field(default_factory=dict)
    credentials: Mapping[str, tuple[str, str]] = field(default_factory=dict, repr=False)
    cri: Mapping[str, Any] = field(default_factory=dict)
    cri_of_others: Mapping[str, Any] = field(default_factory=dict)
    settings: Mapping[str, Any] = field(default_factory=dict)
    crio_base: str = ""


def render(runtime: str, version: RuntimeVersion, wanted: Wanted) -> list[RuntimeFile]:
    """All files for this runtime.

    Raises:
        Refusal: the settings contradict each other.
        ValueError: TOML has no such value.
    """
    files = {CONTAINERD: _containerd, CRIO: _crio, DOCKER: _docker}[runtime](version, wanted)
    endpoint = f"unix://{socket_path(wanted.socket)}"
    if not re.fullmatch(r"unix://[\w./@+=,~-]+", endpoint):
        endpoint = json.dumps(endpoint, ensure_ascii=False)
    return [
        *files,
        RuntimeFile(CRICTL, f"{HEADER}runtime-endpoint: {endpoint}\nimage-endpoint: {endpoint}\n"),
    ]


def proxy_file(service: str, environment: Mapping[str, str]) -> RuntimeFile:
    """The drop-in that gives a service these environment variables."""
    lines = [f'Environment="{name}={value.translate(_IN_UNITS)}"\n' for name, value in sorted(environment.items())]
    path = f"/etc/systemd/system/{service}.d/90-kubeadm-ha-proxy.conf"
    return RuntimeFile(path, f"{HEADER}[Service]\n{''.join(lines)}" if lines else "", read_at_start=True)


def merged(below: Mapping[str, Any], above: Mapping[str, Any]) -> Settings:
    """Merge two tables. ``above`` overrides the values of ``below``."""
    result = {**below}
    for name, value in above.items():
        both = isinstance(value, Mapping) and isinstance(below.get(name), Mapping)
        result[name] = merged(below[name], value) if both else value
    return result


def _containerd(version: RuntimeVersion, wanted: Wanted) -> Iterator[RuntimeFile]:
    config = _sorted(merged(_containerd_config(version, wanted), wanted.settings))
    validate = ("containerd", "--config", "%s", "config", "dump")
    content, secret = HEADER + toml.dump(config), has_table(config, _SECRET_TABLES)
    yield RuntimeFile(CONTAINERD_CONFIG, content, read_at_start=True, validate=validate, secret=secret)
    for registry, mirrors in wanted.mirrors.items():
        folder = f"{CONTAINERD_HOSTS}/{registry}"
        hosts = {}
        for mirror in mirrors:
            host: Settings = {"capabilities": ["pull", "resolve"]}
            if mirror.prefix:
                host["override_path"] = True
            if mirror.ca:
                host["ca"] = f"{folder}/{_file_name(mirror)}.crt"
                yield RuntimeFile(host["ca"], HEADER + _line_ended(mirror.ca))
            if mirror.skip_verify:
                host["skip_verify"] = True
            path = f"/v2/{mirror.prefix}" if mirror.prefix else ""
            hosts[f"{mirror.scheme}://{mirror.host}{path}"] = host
        # containerd tries the hosts in this order, and then the registry itself.
        yield RuntimeFile(f"{folder}/hosts.toml", HEADER + toml.dump({"host": hosts}))


def _login(registry: str, username: str, password: str) -> Settings:
    """containerd's table for a registry. For Docker Hub, it needs the name of the server."""
    return {
        {"docker.io": "registry-1.docker.io"}.get(registry, registry): {
            "auth": {"username": username, "password": password}
        }
    }


def _containerd_config(version: RuntimeVersion, wanted: Wanted) -> Settings:
    ours: Settings = {
        "sandbox_image": wanted.sandbox_image,
        "cni": {"bin_dir": wanted.cni_bin_dir, "conf_dir": CNI_CONFIG},
        "containerd": {
            "runtimes": {
                "runc": {
                    "runtime_type": "io.containerd.runc.v2",
                    "options": {"SystemdCgroup": wanted.cgroup_driver == "systemd"},
                }
            }
        },
    }
    refuse(mixed_mirrors(wanted.cri, wanted.mirrors))
    if not _has_old_mirrors(wanted.cri):
        ours["registry"] = {"config_path": CONTAINERD_HOSTS}
    elif version >= (2, 0):
        # 2.2.0 and 2.2.1 have a default folder, which excludes these mirrors. Source: containerd/containerd#12612.
        ours["registry"] = {"config_path": ""}
    for registry, login in wanted.credentials.items():
        # Nothing else has passwords for mirrors. containerd 2.4.3 announces its removal for 2.7 (RELEASES.md).
        ours = merged(ours, {"registry": {"configs": _login(registry, *login)}})
    cri = merged(merged(wanted.cri_of_others, ours), wanted.cri)
    config_version = _config_version(version)
    refuse(unread_settings(version, wanted.settings))
    return {
        "imports": [CONTAINERD_DROP_INS],
        "version": config_version,
        "plugins": {CRI_V1: cri} if config_version == 2 else _version_3(cri, version),
    }


def _config_version(version: RuntimeVersion) -> int:
    return next(number for first, number in _CONFIG_VERSIONS if version >= first)


def unread_settings(version: RuntimeVersion, settings: Mapping[str, Any]) -> list[Problem]:
    """Settings of other versions of the configuration. containerd ignores them without an error."""
    config_version = _config_version(version)
    expected = f"settings of version {config_version} for containerd {version}"
    return [
        Problem(CLUSTER, "cluster_containerd_settings", found, expected, action, "UnsupportedSetting")
        for found, action in _not_read(config_version, settings)
    ]


def _not_read(config_version: int, settings: Mapping[str, Any]) -> Iterator[tuple[str, str]]:
    """Settings that this version of the configuration does not have, each with an action for the user."""
    plugins = settings.get("plugins", {})
    if config_version == 2:
        foreign = sorted({CRI_IMAGES, CRI_RUNTIME} & set(plugins))
    else:
        foreign = [CRI_V1] if set(plugins.get(CRI_V1, {})) - _SERVER_SETTINGS else []
    for name in foreign:
        yield f"the table plugins.{name!r}", "Use cluster_containerd_cri_settings, which works with all versions."
    if settings.get("version", config_version) != config_version:
        yield f"version = {settings['version']!r}", "Remove it. Use cluster_containerd_cri_settings for CRI settings."
    if config_version >= 4:
        for name in sorted(_TABLES_BEFORE_4.keys() & settings.keys()):
            yield f"the table {name!r}", f"Move its settings to the table plugins.{_TABLES_BEFORE_4[name]!r}."


def _has_old_mirrors(cri: Mapping[str, Any]) -> bool:
    """Whether the user's settings have mirrors in containerd's old format, which excludes the new one."""
    registry = cri.get("registry", {})
    return "mirrors" in registry or any("tls" in config for config in registry.get("configs", {}).values())


def mixed_mirrors(cri: Mapping[str, Any], mirrored: Collection[str]) -> list[Problem]:
    """Refuse mirrors in both of containerd's formats. ``mirrored`` has the registries of cluster_registry_mirrors."""
    registry = cri.get("registry", {})
    if mirrored and _has_old_mirrors(cri):
        found, expected = "mirrors or tls", "no mirrors, because cluster_registry_mirrors has some"
    elif registry.get("mirrors") and registry.get("config_path"):
        found, expected = "mirrors and config_path", "only one of them"
    else:
        return []
    subject, action = "cluster_containerd_cri_settings.registry", "Use cluster_registry_mirrors for all."
    return [Problem(CLUSTER, subject, found, expected, action, "ConflictingVariables")]


def _version_3(cri: Mapping[str, Any], version: RuntimeVersion) -> Settings:
    """The CRI settings in the tables of version 3 and later, which has three plugins instead of one."""
    cri = copy.deepcopy(dict(cri))
    images = {"pinned_images": {"sandbox": cri.pop("sandbox_image")}}
    images = merged(images, {name: cri.pop(name) for name in list(cri) if name in _IMAGE_SETTINGS})
    containerd = cri.get("containerd", {})
    images.update({name: containerd.pop(name) for name in list(containerd) if name in SNAPSHOT_SETTINGS})
    server = {name: cri.pop(name) for name in list(cri) if name in _SERVER_SETTINGS}
    for runtime in containerd.get("runtimes", {}).values():
        if "sandbox_mode" in runtime:
            runtime.setdefault("sandboxer", runtime.pop("sandbox_mode"))
    network = cri.get("cni", {})
    if version >= (2, 1) and "bin_dir" in network:  # 2.1 supports several folders
        network.setdefault("bin_dirs", [network.pop("bin_dir")])
        network.pop("bin_dir", None)
    return {CRI_IMAGES: images, CRI_RUNTIME: cri, **({CRI_V1: server} if server else {})}


def _crio(_version: RuntimeVersion, wanted: Wanted) -> Iterator[RuntimeFile]:
    config = merged(
        {
            "crio": {
                "api": {"listen": socket_path(wanted.socket)},
                "image": {
                    "pause_image": wanted.sandbox_image,
                    **({"global_auth_file": CRIO_CREDENTIALS} if wanted.credentials else {}),
                },
                "network": {"network_dir": f"{CNI_CONFIG}/", "plugin_dirs": [f"{wanted.cni_bin_dir}/"]},
                "runtime": {
                    "cgroup_manager": wanted.cgroup_driver,
                    # cgroupfs has no slices.
                    "conmon_cgroup": "system.slice" if wanted.cgroup_driver == "systemd" else "pod",
                },
            }
        },
        wanted.settings,
    )
    # CRI-O reads --config-dir last, and accepts a single file there.
    first, last = (wanted.crio_base, "%s") if wanted.crio_base else ("%s", "")
    validate = ("crio", "--config", first, "--config-dir", last, "config")
    yield RuntimeFile(CRIO_CONFIG, HEADER + toml.dump(_sorted(config)), read_at_start=True, validate=validate)
    if wanted.mirrors:
        registries = [
            {"location": registry, "mirror": [_crio_mirror(mirror) for mirror in mirrors]}
            for registry, mirrors in wanted.mirrors.items()
        ]
        yield RuntimeFile(CRIO_REGISTRIES, HEADER + toml.dump({"registry": registries}), read_at_start=True)
    if wanted.credentials:
        logins = {
            registry: {"auth": base64.b64encode(":".join(login).encode()).decode()}
            for registry, login in sorted(wanted.credentials.items())
        }
        yield RuntimeFile(CRIO_CREDENTIALS, json.dumps({"auths": logins}, indent=2) + "\n", secret=True)
    yield from _authorities(CRIO_CERTIFICATES, wanted.mirrors)


def _crio_mirror(mirror: Mirror) -> Settings:
    location = "/".join(part for part in (mirror.host, mirror.prefix) if part)
    insecure = mirror.skip_verify or mirror.scheme == "http"
    return {"location": location, **({"insecure": True} if insecure else {})}


def _docker(version: RuntimeVersion, wanted: Wanted) -> Iterator[RuntimeFile]:
    hub = wanted.mirrors.get("docker.io", ())
    insecure = [mirror.host for mirror in hub if mirror.skip_verify]
    config = merged(
        {
            # Containers continue to run during a restart of Docker.
            "live-restore": True,
            # The kubelet does not rotate Docker's logs.
            "log-driver": "json-file",
            "log-opts": {"max-size": "100m"},
            **({"registry-mirrors": [f"{mirror.scheme}://{mirror.host}" for mirror in hub]} if hub else {}),
            **({"insecure-registries": insecure} if insecure else {}),
        },
        wanted.settings,
    )
    others = [option for option in config.get("exec-opts", []) if not option.startswith("native.cgroupdriver=")]
    config["exec-opts"] = [f"native.cgroupdriver={wanted.cgroup_driver}", *others]
    validate = ("dockerd", "--validate", "--config-file=%s") if version >= (23, 0) else ()
    content = json.dumps(config, indent=2, sort_keys=True) + "\n"
    yield RuntimeFile(DOCKER_CONFIG, content, read_at_start=True, validate=validate)
    yield from _authorities(DOCKER_CERTIFICATES, {"docker.io": hub})


def _authorities(folder: str, mirrors: Mirrors) -> Iterator[RuntimeFile]:
    """The CAs of the mirrors, in one file for each host."""
    texts: dict[str, list[str]] = {}
    for mirror in (mirror for several in mirrors.values() for mirror in several if mirror.ca):
        known = texts.setdefault(mirror.host, [])
        known.extend([mirror.ca] if mirror.ca not in known else [])
    for host, several in texts.items():
        yield RuntimeFile(f"{folder}/{host}/ca.crt", HEADER + "".join(_line_ended(text) for text in several))


def _file_name(mirror: Mirror) -> str:
    return "_".join(part.replace(":", "_").replace("/", "_") for part in (mirror.host, mirror.prefix) if part)


def _line_ended(text: str) -> str:
    return text if text.endswith("\n") else text + "\n"


def _sorted(table: Mapping[str, Any]) -> Settings:
    """A table with sorted names, so that another order in the variables does not restart the runtime."""
    return {
        name: _sorted(value) if isinstance(value, Mapping) else value
        for name, value in sorted(table.items(), key=lambda item: str(item[0]))
    }

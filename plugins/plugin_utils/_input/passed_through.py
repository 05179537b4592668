# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Checks of what lists and mappings pass on to other programs, which would ignore it or read something else."""

from __future__ import annotations

import contextlib
import difflib
import ipaddress
import re
from collections.abc import Callable, Iterator, Mapping
from typing import Any

from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER, Problem, Refusal
from ansible_collections.kubeadm.ha.plugins.module_utils._host import container_runtimes
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm.values import find, show
from ansible_collections.kubeadm.ha.plugins.module_utils._pki import x509

from . import backup, coredns, documents, limits, schedules, security, setting_names
from .charts import chart_checks
from .manifests import entry as manifest_entry

# Of ``kubeadm init --help``, also those that only some versions have.
_SUBPHASES = {
    "addon": "coredns kube-proxy",
    "certs": "ca apiserver apiserver-kubelet-client front-proxy-ca front-proxy-client etcd-ca etcd-server etcd-peer "
    "etcd-healthcheck-client apiserver-etcd-client sa",
    "control-plane": "apiserver controller-manager scheduler",
    "etcd": "local",
    "kubeconfig": "admin super-admin kubelet controller-manager scheduler",
    "kubelet-finalize": "enable-client-cert-rotation experimental-cert-rotation",
    "upload-config": "kubeadm kubelet",
}
PHASES = (
    *("preflight", "kubelet-start", "wait-control-plane", "upload-certs", "mark-control-plane", "bootstrap-token"),
    *("show-join-command", *_SUBPHASES),
    *(f"{phase}/{inner}" for phase, names in _SUBPHASES.items() for inner in names.split()),
)
# By their names, the flags of Kubernetes' programs that take fractions, and those that take durations.
FRACTION_FLAGS = re.compile(r".*-(qps|chance|rate|tolerance|zone-threshold|factor|fraction|ratio)")
DURATION_FLAGS = re.compile(
    r"(?!min-request-timeout|eviction-(max-pod|soft)-grace-period)"
    r".*-(timeout|ttl|period|duration|interval|deadline|frequency|expiration|backoff|delay|wait|stabilization)"
)
_POD_FIELDS = ("apiVersion", "kind", "metadata", "spec", "status")
_OPERATIONS = ("add", "remove", "replace", "move", "copy", "test")
# As Go reads an exception (golang.org/x/net/http/httpproxy).
_EXCEPTION = re.compile(r"\*|((\*?\.)?\w[\w.-]*|\[[0-9a-fA-F:.]+])(:[0-9]+)?")

Problems = Iterator[Problem]


def check(variable: str, value: Any) -> list[Problem]:
    """The problems in the value of a ``cluster_`` variable, which has the variable's type."""
    return [*_CHECKS[variable](variable, value)] if variable in _CHECKS else []


def _wrong(subject: str, found: str, expected: str, action: str) -> Problem:
    return Problem(CLUSTER, subject, found, expected, action, "InvalidVariable")


def _phases(variable: str, phases: list[str]) -> Problems:
    for phase in phases:
        if phase and phase not in PHASES:
            word = phase.lower().replace(" ", "/").removesuffix("/all")
            near = [one for one in PHASES if word in (one, one.partition("/")[2])]
            near = near or difflib.get_close_matches(word, PHASES, n=1)
            action = f"Did you mean {' or '.join(near)}?" if near else "See kubeadm init --help."
            action = "Write each phase as an item of the list." if "," in phase else action
            yield _wrong(variable, show(phase), "a phase of kubeadm init", action)


def _schedule(variable: str, schedule: str) -> Problems:
    if advice := schedules.advice(schedule):
        yield _wrong(variable, show(schedule), "a calendar event of systemd, such as Mon 03:00", advice)


def _ignored(variable: str, names: list[str]) -> Problems:
    for name in names:
        if len(name.split()) > 1:
            yield _wrong(variable, show(name), "the name of one check", "Write each name as an item of the list.")


def _flags(subject: str, given: Any, program: str) -> Problems:
    pairs = [*given.items()] if isinstance(given, Mapping) else []
    if isinstance(given, (list, tuple)):
        pairs = [(one.get("name"), one.get("value")) for one in given if isinstance(one, Mapping)]
    for name, value in pairs:
        here, text = f"{subject}.{name}", str(value)
        is_version = "version" in str(name) and re.fullmatch(r"1\.[0-9]{2}", text)
        if program != "etcd" and DURATION_FLAGS.fullmatch(str(name)) and re.fullmatch(r"(?!0$)[0-9.]+", text):
            yield _wrong(here, show(value), "a duration with its unit", f"Write the unit, such as {text}s or {text}h.")
        elif isinstance(value, float) and not is_version and not FRACTION_FLAGS.fullmatch(str(name)):
            action = "Put it in quotes. Without them, YAML reads 1.30 as 1.3."
            yield _wrong(here, f"the decimal number {text}", "text or a whole number", action)
        elif program == "kubelet" and isinstance(value, str) and "'" not in text and re.search(r"\S\s+\S", text):
            action = "Remove them. systemd would split the flag there."
            yield _wrong(here, f"spaces in {show(value)}", "a value without spaces", action)


def _configuration(variable: str, body: Mapping[str, Any]) -> Problems:
    for path, program in (
        *((f"{one}.extraArgs", one) for one in ("apiServer", "controllerManager", "scheduler")),
        ("etcd.local.extraArgs", "etcd"),
        ("nodeRegistration.kubeletExtraArgs", "kubelet"),
    ):
        yield from _flags(f"{variable}.{path}", find(body, path), program)


def _patches(variable: str, patches: Mapping[str, Any]) -> Problems:
    for name, content in patches.items():
        here, is_list = f"{variable}[{name}]", "+json." in str(name)
        if not content or not isinstance(content, (str, list if is_list else dict)):
            continue  # patches.check reports it
        expected = "a list of operations, each with op and path" if is_list else "a mapping of the fields to change"
        try:
            found = documents.load(content, limits.VARIABLE) if isinstance(content, str) else [content]
        except limits.TooLarge as error:
            yield error.problem(CLUSTER, here)
            continue
        except ValueError as error:
            yield _wrong(here, f"text that is not YAML ({error})", expected, "Correct the patch.")
            continue
        if not found or not all(isinstance(one, list if is_list else dict) for one in found):
            action = "Write the patch itself. To read a file, write {{ lookup('ansible.builtin.file', 'PATH') }}."
            if any(isinstance(one, (list, dict)) for one in found):
                action = "A list of operations needs +json in the name, and a mapping must not have it."
            yield _wrong(here, "text with another content", expected, action)
        elif is_list and not all(_is_operation(one) for operations in found for one in operations):
            action = f"Use one of {', '.join(_OPERATIONS)} as op, and start the path with /."
            yield _wrong(here, "another form", expected, action)
        elif not is_list and not str(name).startswith("kubeletconfiguration"):
            for field in {str(field) for one in found for field in one if field not in _POD_FIELDS}:
                action = "Write the fields as in the manifest, such as spec.containers. kubeadm ignores others."
                if not field.startswith("$"):  # a directive of strategic patches
                    yield _wrong(here, f"the field {show(field)}", "metadata or spec", action)


def _is_operation(value: Any) -> bool:
    path = value.get("path") if isinstance(value, Mapping) else None
    return isinstance(path, str) and path[:1] in ("", "/") and value.get("op") in _OPERATIONS


def _proxy(variable: str, proxy: Mapping[str, Any]) -> Problems:
    given = proxy.get("no_proxy")
    for text in given if isinstance(given, (list, tuple)) else [given]:
        for entry in map(str.strip, text.split(",") if isinstance(text, str) else ()):
            if entry and not _is_exception(entry):
                expected = "one host, domain or subnet, such as harbor.example.com, .example.com or 10.0.0.0/8"
                action = "Write a list, or put commas between them." if re.search(r"[\s;|]", entry) else "Correct it."
                yield _wrong(f"{variable}.no_proxy", show(entry), expected, action)


def _is_exception(entry: str) -> bool:
    with contextlib.suppress(ValueError):
        return "%" not in entry and bool(ipaddress.ip_network(entry, strict=False))
    return _EXCEPTION.fullmatch(entry) is not None


def _mirrors(variable: str, given: Mapping[str, Any]) -> Problems:
    try:
        mirrors = container_runtimes.parse_mirrors(given)
    except Refusal:
        return  # container_runtimes.check reports it
    for registry, mirror in ((registry, one) for registry, several in mirrors.items() for one in several):
        here, parts = f"{variable}[{registry}]", mirror.prefix.split("/")
        url = f"{mirror.scheme}://{mirror.host}"
        if registry in ("index.docker.io", "hub.docker.com"):
            yield _wrong(here, "a name that no image has", "docker.io for Docker Hub", "Rename it.")
        if "v2" in (parts[0], parts[-1]):
            right = "/".join([url, *(part for part in parts if part != "v2")])
            action = f"The run adds /v2 itself. Write {right}."
            yield _wrong(here, f"/v2 in {url}/{mirror.prefix}", "only the path before the names of images", action)
        elif mirror.prefix and not all(re.fullmatch(r"[\w.~-]+", part, re.ASCII) for part in parts):
            expected = "a path of letters, digits and . _ -"
            yield _wrong(here, show(f"{url}/{mirror.prefix}"), expected, "Write each mirror as an item of the list.")
        if mirror.ca and not _has_certificate(mirror.ca):
            action = "Keep the lines of the file as they are. In YAML, write the text after | and not after >."
            yield _wrong(here, f"a damaged certificate in the ca of {url}", "PEM certificates", action)


def _has_certificate(pem: str) -> bool:
    """Go ignores a certificate whose first and last line have anything else."""
    for block in re.findall(r"(?m)^-----BEGIN CERTIFICATE-----[ \t\r]*\n[^-]*^-----END CERTIFICATE-----", pem):
        with contextlib.suppress(x509.MalformedCertificate):
            return bool(x509.parse(block))
    return False


def _tables(variable: str, settings: Mapping[str, Any]) -> Problems:
    """Container runtimes ignore tables that they do not know."""
    for name, value in settings.items():
        if "." in str(name):
            action = "Write each part of the name as a mapping of its own. Only names of plugins keep their dots."
            yield _wrong(variable, f"the name {show(name)}", "a name without dots", action)
        elif variable == "cluster_crio_settings" and name != "crio":
            yield _wrong(variable, f"the name {show(name)}", "only the table crio", "Write it below crio.")
        elif variable == "cluster_containerd_cri_settings" and name == "plugins":
            action = "Write only what is below the name of the plugin."
            yield _wrong(variable, "the table plugins", "settings of the CRI plugin", action)
        elif name in ("plugins", "crio", "registry", "containerd", "cni") and not isinstance(value, Mapping):
            yield _wrong(f"{variable}.{name}", show(value), "a mapping", "Write its settings below it.")


_CHECKS: dict[str, Callable[[str, Any], Problems]] = {
    **dict.fromkeys(("cluster_configuration", "cluster_init_configuration"), _configuration),
    **dict.fromkeys(("cluster_containerd_cri_settings", "cluster_containerd_settings"), _tables),
    "cluster_backup": backup.check,
    "cluster_bundle_images": chart_checks.images,
    "cluster_bundle_skip_images": chart_checks.images,
    "cluster_certificate_renewal": _schedule,
    "cluster_charts": chart_checks.entries,
    "cluster_coredns": coredns.check,
    "cluster_manifests": manifest_entry.check,
    "cluster_metallb_addresses": chart_checks.addresses,
    "cluster_crio_settings": _tables,
    "cluster_etcd_extra_args": lambda variable, flags: _flags(variable, flags, "etcd"),
    "cluster_join_configuration": _configuration,
    "cluster_kubeadm_ignore_preflight_errors": _ignored,
    "cluster_kubeadm_skip_phases": _phases,
    "cluster_control_plane_files": security.files,
    "cluster_kubelet_certificate_names": security.names,
    "cluster_oidc": security.oidc,
    "cluster_patches": _patches,
    "cluster_proxy": _proxy,
    "cluster_registry_mirrors": _mirrors,
    "cluster_removed_settings": setting_names.check,
}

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
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm import orderly_stop
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm.values import find, show
from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes import node_labels
from ansible_collections.kubeadm.ha.plugins.module_utils._runtime import container_runtimes

from . import advice, backup, coredns, documents, limits, pem, pools, schedules, security, setting_names
from .charts import chart_checks
from .manifests import entry as manifest_entry

# The phases in ``kubeadm init --help``, also those that only some versions have.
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
    *(f"{phase}/{subphase}" for phase, names in _SUBPHASES.items() for subphase in names.split()),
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
    """Return the problems in the value of a ``cluster_`` variable, which has the variable's type."""
    return [*_CHECKS[variable](variable, value)] if variable in _CHECKS else []


def _invalid(subject: str, found: str, expected: str, action: str) -> Problem:
    return Problem(CLUSTER, subject, found, expected, action, "InvalidVariable")


def _check_phases(variable: str, phases: list[str]) -> Problems:
    for phase in phases:
        if phase and phase not in PHASES:
            yield _invalid(variable, show(phase), "a phase of kubeadm init", _phase_advice(phase))


def _phase_advice(phase: str) -> str:
    if "," in phase:
        return "Write each phase as an item of the list."
    name = phase.lower().replace(" ", "/").removesuffix("/all")
    similar = [known for known in PHASES if name in (known, known.partition("/")[2])]
    similar = similar or difflib.get_close_matches(name, PHASES, n=1)
    return f"Did you mean {' or '.join(similar)}?" if similar else "See kubeadm init --help."


def _check_schedule(variable: str, schedule: str) -> Problems:
    if not schedules.has_form(schedule):
        yield schedules.invalid(variable, schedule)


def _check_ignored_names(variable: str, names: list[str]) -> Problems:
    for name in names:
        if len(name.split()) > 1:
            yield _invalid(variable, show(name), "the name of one check", "Write each name as an item of the list.")


def _flag_pairs(flags: Any) -> list[tuple[Any, Any]]:
    """Return the names and values in both forms of ``extraArgs``: a mapping, or a list."""
    if isinstance(flags, Mapping):
        return list(flags.items())
    if isinstance(flags, (list, tuple)):
        return [(flag.get("name"), flag.get("value")) for flag in flags if isinstance(flag, Mapping)]
    return []


def _check_flags(subject: str, flags: Any, program: str) -> Problems:
    for name, value in _flag_pairs(flags):
        flag_subject, text = f"{subject}.{name}", str(value)
        is_version = "version" in str(name) and re.fullmatch(r"1\.[0-9]{2}", text)
        if re.search("[A-Z]", str(name)) or name == "cloud_provider":  # the plan has to recognize the latter
            action = f"Did you mean {'-'.join(advice.words(str(name)))}?"
            yield _invalid(subject, f"the flag {name}", "a name in lower case, with hyphens", action)
        elif program != "etcd" and DURATION_FLAGS.fullmatch(str(name)) and re.fullmatch(r"(?!0$)[0-9.]+", text):
            yield _invalid(
                flag_subject, show(value), "a duration with its unit", f"Write the unit, such as {text}s or {text}h."
            )
        elif name in orderly_stop.FLAGS and text.startswith("-"):
            yield _invalid(flag_subject, show(value), "no negative duration", "To turn it off, write 0s.")
        elif isinstance(value, float) and not is_version and not FRACTION_FLAGS.fullmatch(str(name)):
            action = "Put it in quotes. Without them, YAML reads 1.30 as 1.3."
            yield _invalid(flag_subject, f"the decimal number {text}", "text or a whole number", action)
        elif program == "kubelet" and isinstance(value, str) and "'" not in text and re.search(r"\S\s+\S", text):
            action = "Remove them. systemd would split the flag there."
            yield _invalid(flag_subject, f"spaces in {show(value)}", "a value without spaces", action)


def _check_configuration(variable: str, body: Mapping[str, Any]) -> Problems:
    for path, program in (
        *((f"{component}.extraArgs", component) for component in ("apiServer", "controllerManager", "scheduler")),
        ("etcd.local.extraArgs", "etcd"),
        ("nodeRegistration.kubeletExtraArgs", "kubelet"),
    ):
        yield from _check_flags(f"{variable}.{path}", find(body, path), program)
    for path in ("nodeRegistration.taints", "registerWithTaints"):
        yield from _check_taints(f"{variable}.{path}", find(body, path))
    for name, value in _flag_pairs(find(body, "nodeRegistration.kubeletExtraArgs")):
        if name == "register-with-taints" and value:
            taints = [_parse_taint(text) for text in str(value).split(",")]
            yield from _check_taints(f"{variable}.nodeRegistration.kubeletExtraArgs.{name}", taints)


def _parse_taint(text: str) -> dict[str, str]:
    """Read the form ``key=value:effect``."""
    label, _colon, effect = text.partition(":")
    key, _equals, value = label.partition("=")
    return {"key": key, "value": value, "effect": effect}


def _check_taints(subject: str, taints: Any) -> Problems:
    """The API server would refuse the node. The check of the fields reports wrong types, and missing keys."""
    seen = set()
    for index, taint in enumerate(taints if isinstance(taints, (list, tuple)) else ()):
        key, value, effect = find(taint, "key"), find(taint, "value") or "", str(find(taint, "effect"))
        if not key or not isinstance(key, str) or not isinstance(value, str):
            continue
        if not node_labels.is_valid(key, value):
            action = "Write key and value as separate fields." if "=" in key else "Correct the taint."
            found = f"the key {show(key)} with the value {show(value)}"
            yield _invalid(f"{subject}[{index}]", found, "a key and a value that are valid for labels", action)
        elif (key, effect) in seen:
            yield _invalid(subject, f"{key}:{effect} twice", "each key and effect once", "Remove one of them.")
        seen.add((key, effect))


def _check_patches(variable: str, patches: Mapping[str, Any]) -> Problems:
    for name, content in patches.items():
        yield from _check_patch(f"{variable}[{name}]", str(name), content)


def _check_patch(subject: str, name: str, content: Any) -> Problems:
    is_json_patch = "+json." in name
    document_type = list if is_json_patch else dict
    if not content or not isinstance(content, (str, document_type)):
        return  # patches.check reports it
    expected = "a list of operations, each with op and path" if is_json_patch else "a mapping of the fields to change"
    try:
        loaded: list[Any] = documents.load(content, limits.VARIABLE) if isinstance(content, str) else [content]
    except limits.TooLarge as error:
        yield error.problem(CLUSTER, subject)
        return
    except ValueError as error:
        yield _invalid(subject, f"text that is not YAML ({error})", expected, "Correct the patch.")
        return
    if not loaded or not all(isinstance(document, document_type) for document in loaded):
        action = "Write the patch itself. To read a file, write {{ lookup('ansible.builtin.file', 'PATH') }}."
        if any(isinstance(document, (list, dict)) for document in loaded):
            action = "A list of operations needs +json in the name, and a mapping must not have it."
        yield _invalid(subject, "text with another content", expected, action)
    elif is_json_patch and not all(_is_operation(operation) for document in loaded for operation in document):
        action = f"Use one of {', '.join(_OPERATIONS)} as op, and start the path with /."
        yield _invalid(subject, "another form", expected, action)
    elif not is_json_patch and not name.startswith("kubeletconfiguration"):
        yield from _check_pod_fields(subject, loaded)


def _check_pod_fields(subject: str, patches: list[Any]) -> Problems:
    for field in {str(field) for patch in patches for field in patch if field not in _POD_FIELDS}:
        if not field.startswith("$"):  # a directive of strategic patches
            action = "Write the fields as in the manifest, such as spec.containers. kubeadm ignores others."
            yield _invalid(subject, f"the field {show(field)}", "metadata or spec", action)


def _is_operation(value: Any) -> bool:
    path = value.get("path") if isinstance(value, Mapping) else None
    return isinstance(path, str) and path[:1] in ("", "/") and value.get("op") in _OPERATIONS


def _check_proxy(variable: str, proxy: Mapping[str, Any]) -> Problems:
    no_proxy = proxy.get("no_proxy")
    for text in no_proxy if isinstance(no_proxy, (list, tuple)) else [no_proxy]:
        for entry in map(str.strip, text.split(",") if isinstance(text, str) else ()):
            if entry and not _is_exception(entry):
                expected = "one host, domain or subnet, such as harbor.example.com, .example.com or 10.0.0.0/8"
                action = "Write a list, or put commas between them." if re.search(r"[\s;|]", entry) else "Correct it."
                yield _invalid(f"{variable}.no_proxy", show(entry), expected, action)


def _is_exception(entry: str) -> bool:
    with contextlib.suppress(ValueError):
        return "%" not in entry and bool(ipaddress.ip_network(entry, strict=False))
    return _EXCEPTION.fullmatch(entry) is not None


def _check_mirrors(variable: str, settings: Mapping[str, Any]) -> Problems:
    try:
        mirrors_by_registry = container_runtimes.parse_mirrors(settings)
    except Refusal:
        return  # container_runtimes.check reports it
    for registry, mirrors in mirrors_by_registry.items():
        for mirror in mirrors:
            yield from _check_mirror(f"{variable}[{registry}]", registry, mirror)


def _check_mirror(subject: str, registry: str, mirror: container_runtimes.Mirror) -> Problems:
    url, parts = f"{mirror.scheme}://{mirror.host}", mirror.prefix.split("/")
    if registry in ("index.docker.io", "hub.docker.com"):
        yield _invalid(subject, "a name that no image has", "docker.io for Docker Hub", "Rename it.")
    if "v2" in (parts[0], parts[-1]):
        corrected = "/".join([url, *(part for part in parts if part != "v2")])
        action = f"The run adds /v2 itself. Write {corrected}."
        yield _invalid(subject, f"/v2 in {url}/{mirror.prefix}", "only the path before the names of images", action)
    elif mirror.prefix and not all(re.fullmatch(r"[\w.~-]+", part, re.ASCII) for part in parts):
        expected = "a path of letters, digits and . _ -"
        yield _invalid(subject, show(f"{url}/{mirror.prefix}"), expected, "Write each mirror as an item of the list.")
    if mirror.ca and not _has_certificate(mirror.ca):
        action = "Keep the lines of the file as they are. In YAML, write the text after | and not after >."
        yield _invalid(subject, f"a damaged certificate in the ca of {url}", "PEM certificates", action)


def _has_certificate(text: str) -> bool:
    """Return whether Go finds a certificate. It ignores one whose first or last line has anything else."""
    blocks = re.findall(r"(?m)^-----BEGIN CERTIFICATE-----[ \t\r]*\n[^-]*^-----END CERTIFICATE-----", text)
    return any(map(pem.is_certificate, blocks))


def _check_tables(variable: str, settings: Mapping[str, Any]) -> Problems:
    """Refuse tables that a container runtime does not know, because it would ignore them."""
    for name, value in settings.items():
        if "." in str(name):
            action = "Write each part of the name as a mapping of its own. Only names of plugins keep their dots."
            yield _invalid(variable, f"the name {show(name)}", "a name without dots", action)
        elif variable == "cluster_crio_settings" and name != "crio":
            yield _invalid(variable, f"the name {show(name)}", "only the table crio", "Write it below crio.")
        elif variable == "cluster_containerd_cri_settings" and name == "plugins":
            action = "Write only what is below the name of the plugin."
            yield _invalid(variable, "the table plugins", "settings of the CRI plugin", action)
        elif name in ("plugins", "crio", "registry", "containerd", "cni") and not isinstance(value, Mapping):
            yield _invalid(f"{variable}.{name}", show(value), "a mapping", "Write its settings below it.")


_CHECKS: dict[str, Callable[[str, Any], Problems]] = {
    **dict.fromkeys(("cluster_configuration", "cluster_init_configuration"), _check_configuration),
    **dict.fromkeys(("cluster_containerd_cri_settings", "cluster_containerd_settings"), _check_tables),
    "cluster_backup": backup.check,
    "cluster_bundle_images": chart_checks.check_images,
    "cluster_bundle_skip_images": chart_checks.check_images,
    "cluster_certificate_renewal": _check_schedule,
    "cluster_charts": chart_checks.check_entries,
    "cluster_coredns": coredns.check,
    "cluster_manifests": manifest_entry.check,
    "cluster_metallb_addresses": chart_checks.check_addresses,
    "cluster_crio_settings": _check_tables,
    "cluster_etcd_extra_args": lambda variable, flags: _check_flags(variable, flags, "etcd"),
    "cluster_join_configuration": _check_configuration,
    "cluster_kubeadm_ignore_preflight_errors": _check_ignored_names,
    "cluster_kubeadm_skip_phases": _check_phases,
    "cluster_control_plane_files": security.check_files,
    "cluster_kubelet_configuration": _check_configuration,
    "cluster_node_kubelet_configuration": _check_configuration,
    "cluster_kubelet_certificate_names": security.check_certificate_names,
    "cluster_oidc": security.check_oidc,
    "cluster_patches": _check_patches,
    "cluster_pools": pools.check,
    "cluster_proxy": _check_proxy,
    "cluster_registry_mirrors": _check_mirrors,
    "cluster_removed_settings": setting_names.check,
}

# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Warnings on valid input that probably has another effect than its author wants. No message shows a value."""

from __future__ import annotations

import contextlib
import linecache
import re
from collections.abc import Iterable, Iterator, Mapping
from typing import Any

from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER, Problem

from . import units
from .charts.release import ABSENT, Release

_POD_NETWORK_CHART = re.compile(r"(cilium|calico|tigera-operator|flannel|antrea|kube-ovn)(-v?\d.*\.tgz)?")
_ENDINGS = r"\.(ini|ya?ml|json|toml|conf|cfg|xml|properties|txt|csv|pem|crt|key|j2)"
_PATH = re.compile(rf"[\w./~-]+{_ENDINGS}|(~|\.\.?|/etc|/home|files)/[\w./-]+")
_WITH_AMOUNTS = (".limits", ".requests", ".kubeReserved", ".systemReserved", ".evictionHard", ".evictionSoft")
_PRINTED_JINJA_FUNCTION = re.compile(r"<class '(jinja2\.|range'|dict')|<function [\w.<>]+ at 0x")


def check(cluster: Mapping[str, Any], releases: Iterable[Release]) -> Iterator[Problem]:
    for name, value in cluster.items():
        if isinstance(value, (Mapping, list)):
            yield from _check_nested(name, value)
        elif isinstance(value, str) and re.fullmatch(r".*\s[#;].*", value):
            yield _warning(name, "a comment in the value", "only the value", "Put a comment on a line of its own.")
    for address in cluster["cluster_kube_proxy_configuration"].get("nodePortAddresses") or ():
        if re.fullmatch(r"[\da-fA-F.:]+", str(address)):
            subject, action = "cluster_kube_proxy_configuration.nodePortAddresses", "Add a prefix length, such as /32."
            yield _warning(subject, "an address, with which kube-proxy does not start", "a subnet", action)
    if cluster["cluster_helm_version"] == "v4.2.1":
        found = "v4.2.1, in which hooks of charts can hang"
        yield _warning("cluster_helm_version", found, "another release", "Remove it to use the default.")
    if cluster["cluster_oidc"].get("username_prefix") == "-":
        action = 'For no prefix, write "". Only the flag --oidc-username-prefix reads - like that.'
        yield _warning("cluster_oidc.username_prefix", "-, which gives names such as -alice", "a prefix", action)
    for release in releases:
        if release.state != ABSENT:
            yield from _check_release(release, cluster["cluster_network"])


def _check_release(release: Release, network: str) -> Iterator[Problem]:
    if _POD_NETWORK_CHART.fullmatch(release.chart_name) and not release.is_network and network != "none":
        found = f"a second pod network beside cluster_network: {network}"
        action = "Remove the entry. Or set cluster_network before the first build."
        yield _warning(release.subject, found, "only one", action)
    for name in map(str, release.values):
        if re.fullmatch(r"[\w-]+(\.[\w-]+|\[\d+])+", name) and not _is_file_name(name, release.values[name]):
            action = "Write a.b as a: {b: ...}. Helm splits names only after --set."
            yield _warning(release.subject, f"the name {name} in its values", "nested mappings", action)


def _is_file_name(name: str, value: Any) -> bool:
    """Return whether a name with dots is that of a file, such as grafana.ini in Grafana's chart."""
    return bool(_PATH.fullmatch(name)) and isinstance(value, (Mapping, str))


def _check_nested(subject: str, value: Any) -> Iterator[Problem]:
    if isinstance(value, Mapping):
        for name in value:
            if subject.endswith(_WITH_AMOUNTS):
                yield from _check_amount(subject, str(name), value[name])
            if name != "values_files":
                yield from _check_nested(f"{subject}.{name}", value[name])
    elif isinstance(value, list):
        for index, element in enumerate(value):
            yield from _check_nested(f"{subject}[{index}]", element)
    elif not isinstance(value, str):
        pattern = r"\d+(:\d+)+"
        if subject.lower().endswith(("tag", "version")):
            pattern += r"|\d+\.\d*0\b"
        if re.match(pattern, _as_written(value)):
            action = "Put it in quotes. YAML reads 22:30 as 1350, and 1.10 as 1.1."
            yield _warning(subject, "a number that YAML has changed", "text", action)
    elif _PRINTED_JINJA_FUNCTION.search(value):
        yield _warning(subject, "a template that prints a function of Jinja", "text", "Write !unsafe before the value.")
    elif re.search("(?m)^\ufeff", value) and not subject.startswith("cluster_patches"):
        yield _warning(
            subject, "a byte order mark", "none, because programs can misread it", "Save the file without it."
        )
    elif re.fullmatch(r"cluster_control_plane_files\[\d+]\.content", subject) and _PATH.fullmatch(value):
        yield _warning(subject, "a path", "the text of the file", "Write src instead of content, or use a lookup.")


def _check_amount(subject: str, name: str, amount: Any) -> Iterator[Problem]:
    resource = name.removesuffix(".available")
    # Large machines have hundreds of cores.
    if resource != "cpu" and units.probably_meant(resource, amount):
        action = "Write the unit. Without one, it counts bytes, and m means thousandths of a byte."
        yield _warning(f"{subject}.{name}", "a tiny amount", units.EXPECTED[resource], action)


def _as_written(value: Any) -> str:
    """Return the line of a number in its file, from the number on. Ansible records the place from 2.19 on."""
    with contextlib.suppress(AttributeError, TypeError):
        for tag in value._ansible_tags_mapping.values():
            if type(tag).__name__ == "Origin":
                return linecache.getline(tag.path, tag.line_num)[tag.col_num - 1 :]
    return ""


def _warning(subject: str, found: str, expected: str, action: str) -> Problem:
    return Problem(CLUSTER, subject, found, expected, action, "DoubtfulValue")

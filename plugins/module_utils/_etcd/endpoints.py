# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The etcd endpoints of API servers, and the rules for a change of them. Pure.

The endpoints are part of two texts: the API server's manifest and the cluster's ClusterConfiguration. Users may have
changed both, so only the endpoints are replaced.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import TYPE_CHECKING, Any

from .._common import pod_manifest, yaml_text
from .._common.problems import Problem
from .client import hexadecimal

if TYPE_CHECKING:
    from .external import Answer

_FLAG = "etcd-servers"


class UnknownForm(ValueError):
    """The text does not have the form of kubeadm."""


def of_manifest(text: str | None) -> list[str]:
    """The endpoints in an API server's manifest, or none if the flag is missing or repeated."""
    found = _values(text or "")
    return found[0].split(",") if len(found) == 1 else []


def _values(manifest: str) -> list[str]:
    return [value for name, value in pod_manifest.flags(manifest) if name == _FLAG]


def in_manifest(text: str, endpoints: Sequence[str]) -> str:
    """The manifest with these endpoints.

    Raises:
        UnknownForm: it does not have the flag --etcd-servers exactly once.
    """
    if (count := len(_values(text))) != 1:
        raise UnknownForm(f"{count} lines with --etcd-servers")
    return pod_manifest.with_flags(text, lambda name, value: [(name, ",".join(endpoints) if name == _FLAG else value)])


def of_configuration(text: str) -> list[str]:
    """The endpoints of external etcd in a ClusterConfiguration, or none."""
    return _endpoints(yaml_text.load_if_valid(text))


def in_configuration(text: str, endpoints: Sequence[str]) -> str:
    """The ClusterConfiguration with these endpoints. ``httpEndpoints`` change too if they were the same.

    Raises:
        UnknownForm: it has no list of etcd endpoints.
    """
    cluster = yaml_text.load(text, "ConfigMap kubeadm-config")
    if not (before := _endpoints(cluster)):
        raise UnknownForm("no list below etcd.external.endpoints")
    external = cluster["etcd"]["external"]
    external |= {name: [*endpoints] for name in ("endpoints", "httpEndpoints") if external.get(name) == before}
    return yaml_text.rewrite(text, cluster)


def _endpoints(cluster: Mapping[str, Any] | None) -> list[str]:
    endpoints = yaml_text.value_at(cluster, "etcd", "external", "endpoints")
    return endpoints if isinstance(endpoints, list) else []


def problems(host: str, answers: Mapping[str, Answer], before: Sequence[str], wanted: Sequence[str]) -> list[Problem]:
    """Why an API server must not change to these endpoints.

    Args:
        host: the host of the API server.
        answers: the current answer of each endpoint in ``before`` and ``wanted``.
        before: the endpoints in use.
        wanted: the new endpoints.
    """
    clusters = {answers[url].cluster for url in before if answers[url].answered}
    if not clusters:
        action = "Start one of these members. Only they show whether the new endpoints belong to the same cluster."
        found = f"no answer from {', '.join(before) or 'any'}"
        return [Problem(host, "etcd endpoints in use", found, "an answer from one of them", action, "EtcdUnreachable")]
    advertised = {url.rstrip("/") for answer in answers.values() for _id, _name, urls in answer.members for url in urls}
    found = []
    for url in wanted:
        answer, subject = answers[url], f"etcd endpoint {url}"
        if answer.answered and answer.cluster not in clusters:
            shown = f"etcd cluster {hexadecimal(answer.cluster)}"
            known = ", ".join(sorted(map(hexadecimal, clusters)))
            action = "Correct the endpoints."
            found.append(Problem(host, subject, shown, f"{known}, the one in use", action, "EtcdClusterMismatch"))
        elif answer.learner:
            action = "Promote the learner first, because it does not serve API servers."
            found.append(Problem(host, subject, "a learner", "a voter", action, "EtcdLearner"))
        elif not answer.answered and url not in before and url.rstrip("/") not in advertised:
            action = "Start this member first, or remove the endpoint."
            shown = answer.error or "no member with this URL"
            found.append(Problem(host, subject, shown, "a member of the cluster in use", action, "EtcdUnreachable"))
    if not any(answers[url].led and answers[url].keys is not None for url in wanted):
        answering = sum(1 for url in wanted if answers[url].answered)
        shown = f"{answering} of {len(wanted)} endpoints with an answer, and none with a quorum"
        action = "Start the other members of etcd first."
        found.append(Problem(host, "etcd quorum", shown, "at least 1 with a quorum", action, "EtcdQuorum"))
    return found


def restart_problems(host: str, *, own: bool, others: int, ready: int) -> list[Problem]:
    """Why an API server must not restart now.

    Args:
        host: the host of the API server.
        own: this API server is ready. Otherwise it may always restart.
        others: the number of other API servers in the cluster.
        ready: the number of these that are ready.
    """
    if not own or not others or ready:
        return []
    shown, expected = f"0 of {others} others ready", "at least 1 during the restart"
    return [Problem(host, "API servers", shown, expected, "Start another API server first.", "NoAPIServer")]

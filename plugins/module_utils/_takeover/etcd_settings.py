# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""From the settings of kubespray's etcd service to those of a stacked etcd. Pure."""

from __future__ import annotations

import re
from collections.abc import Collection, Iterator, Mapping
from typing import Any

from .._common import environment_file, yaml_text
from .._common.https_json import url
from .._common.problems import CLUSTER, Problem, some
from .._etcd import membership
from .._etcd.client import Member
from .._kubeadm.values import arguments

CODE = "EtcdTakeOver"
_KEPT = (
    *("heartbeat-interval", "election-timeout", "quota-backend-bytes", "max-request-bytes", "max-txn-ops"),
    *("auto-compaction-mode", "auto-compaction-retention", "cipher-suites", "tls-min-version", "metrics", "log-level"),
)
# kubeadm sets these, or etcd 3.6 no longer has them.
_REPLACED = re.compile(
    r"name|data-dir|initial-.*|(advertise|listen)-(client|peer)-urls|(peer-)?(trusted-ca-file|cert-file|key-file"
    r"|client-cert-auth)|snapshot-count|max-(snapshots|wals)|proxy|enable-v2"
    r"|experimental-(initial-corrupt-check|watch-progress-notify-interval)"
)


def flags_of(environment: str) -> dict[str, str]:
    """Return the variables in an environment file of systemd, with the names of etcd's flags."""
    variables = environment_file.variables(environment).items()
    return {name[5:].lower().replace("_", "-"): value for name, value in variables if name.startswith("ETCD_")}


def local(flags: Mapping[str, str], user_settings: Mapping[str, Any]) -> dict[str, Any]:
    """Return kubeadm's ``etcd.local``. The user's settings have precedence, but the data stay where they are."""
    kept = {name: flags[name] for name in _KEPT if name in flags}
    return {
        **user_settings,
        "dataDir": flags["data-dir"],
        "extraArgs": kept | dict(arguments(user_settings.get("extraArgs"))),
    }


def stacked(configuration: str, settings: Mapping[str, Any]) -> str:
    """Return the text of a ClusterConfiguration with this ``etcd.local``."""
    cluster = yaml_text.load(configuration, "ConfigMap kubeadm-config")
    flags: Any = settings["extraArgs"]
    if cluster.get("apiVersion") == "kubeadm.k8s.io/v1beta4":
        flags = [{"name": name, "value": value} for name, value in flags.items()]
    return yaml_text.rewrite(configuration, {**cluster, "etcd": {"local": {**settings, "extraArgs": flags}}})


def check_service(
    host: str, address: str, flags: Mapping[str, str], user_settings: Mapping[str, Any]
) -> Iterator[Problem]:
    """Find what a member of kubeadm would do differently from this service."""
    for name, port in (("advertise-client-urls", 2379), ("initial-advertise-peer-urls", 2380)):
        if flags.get(name) != url(address, port):
            action = "A stacked member has the address of its API server. This etcd stays an existing etcd."
            yield Problem(host, f"etcd's --{name}", flags.get(name, "none"), url(address, port), action, CODE)
    known = local({**flags, "data-dir": ""}, user_settings)["extraArgs"]
    if lost := sorted(name for name in flags if name not in known and not _REPLACED.fullmatch(name)):
        action = "Add them to etcd.local.extraArgs in cluster_configuration, or delete them from /etc/etcd.env."
        yield Problem(
            host, "flags of etcd", f"{some(lost)} only in its service", "none that the pod would lack", action, CODE
        )


def check_members(members: Collection[Member], addresses: Collection[str], hosts_in_run: int) -> Iterator[Problem]:
    """Check that each control plane has one member, and that all of them are in the run."""
    peers = sorted(peer_url for member in members for peer_url in member.peer_urls)
    wanted = sorted(map(membership.peer_url, addresses))
    if peers != wanted or len(members) < 3 or any(member.learner for member in members):
        expected = f"three or more voters, one on each control plane ({some(wanted)})"
        yield Problem(CLUSTER, "members of etcd", some(peers), expected, "This etcd stays an existing etcd.", CODE)
    elif hosts_in_run != len(members):
        action = "Run without --limit, with all control planes in the inventory."
        yield Problem(
            CLUSTER, "control planes", f"{hosts_in_run} in this run", str(len(members)), action, "HostLeftOut"
        )


def check_image(host: str, tag: str, running: str) -> Iterator[Problem]:
    """Refuse another minor version. The service has to be able to start again with the data, if the pod fails."""
    if re.findall(r"\d+", tag)[:2] != running.split(".")[:2]:
        expected, action = f"the minor version of {running}", "Correct it, or remove it."
        yield Problem(host, "etcd.local.imageTag", tag, expected, action, "InvalidVariable")

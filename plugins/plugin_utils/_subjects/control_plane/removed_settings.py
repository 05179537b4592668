# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Settings of a running cluster that its next version does not have, so that a component would not start. Pure.

The checks of the inventory find them in variables. A cluster can have others, which the inventory does not name.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from typing import Any

from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER, Problem
from ansible_collections.kubeadm.ha.plugins.module_utils._common.versions import Version
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm import check as config_check
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm import retired
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm.control_plane import SECTIONS
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm.values import arguments, find

from . import settings


def check(recorded: Mapping[str, Any], version: Version) -> list[Problem]:
    """Feature gates and flags in the configurations that kubeadm keeps in the cluster.

    Args:
        recorded: see ``cluster_facts.cluster_settings``.
        version: the next version.
    """
    cluster = settings.load(recorded.get("cluster", ""))
    local = find(cluster, "etcd.local") or {}
    flags = [name for name, _value in arguments(local.get("extraArgs"))]
    return [
        _problem(place, f"the feature gate {gate}", version)
        for place, gate in _gates(cluster, recorded)
        if retired.FEATURE_GATES.get(gate, version.minor + 1) <= version.minor
    ] + [
        _problem("kubeadm-config: etcd.local.extraArgs", f"the flag {flag}", version)
        for flag in config_check.removed_etcd_flags(flags, local.get("imageTag"), version)
    ]


def check_etcd_tag(recorded: Mapping[str, Any], version: Version) -> list[Problem]:
    """Return a problem if the cluster pins a stacked etcd that does not work with the next kubeadm's static pod.

    The upgrade leaves such members as they are. They fail when kubeadm next writes their pod, as in a join.

    Args:
        recorded: see ``cluster_facts.cluster_settings``.
        version: the next version.
    """
    tag = find(settings.load(recorded.get("cluster", "")), "etcd.local.imageTag")
    needed = config_check.needed_etcd(tag, version.minor)
    if not needed:
        return []
    return [
        Problem(
            host=CLUSTER,
            subject="ConfigMap kube-system/kubeadm-config: etcd.local.imageTag",
            found=str(tag),
            expected=f"{needed} or later, without which no control plane can join with kubeadm {version}",
            action="Delete this field there and in the inventory, so that the upgrade installs the etcd of kubeadm: "
            "kubectl --namespace kube-system edit configmap kubeadm-config",
            code="EtcdVersion",
        )
    ]


def check_kubelet(host: str, kubelet: Mapping[str, Any], version: Version) -> list[Problem]:
    """Flags of a running kubelet. The upgrade removes those in kubeadm's file, but not in units and other files.

    Args:
        host: its inventory name.
        kubelet: see ``facts.kubelet``.
        version: the next version.
    """
    own = {word.partition("=")[0] for word in kubelet.get("flags", "").replace('"', " ").split()}
    return [
        Problem(
            host=host,
            subject="kubelet",
            found=f"the flag --{flag}",
            expected=f"flags of the kubelet {version}",
            action="Remove it from /etc/default/kubelet or the unit. The new kubelet does not start with it.",
            code="UnsupportedSetting",
        )
        for flag in kubelet.get("names", ())
        if retired.KUBELET_FLAGS.get(flag, version.minor + 1) <= version.minor and f"--{flag}" not in own
    ]


def _gates(cluster: Mapping[str, Any], recorded: Mapping[str, Any]) -> Iterator[tuple[str, str]]:
    """The feature gates of all components, each with its place."""
    for section in SECTIONS.values():
        for name, value in arguments(find(cluster, f"{section}.extraArgs")):
            if name == "feature-gates":
                for gate in value.split(","):
                    # Such as "A=true,kube:B=false".
                    yield f"kubeadm-config: {section}.extraArgs", gate.partition("=")[0].rpartition(":")[2].strip()
    for name, place in (("kubelet", "kubelet-config"), ("kube_proxy", "kube-proxy")):
        for gate in settings.load(recorded.get(name, "")).get("featureGates") or ():
            yield f"{place}: featureGates", gate


def _problem(place: str, found: str, version: Version) -> Problem:
    return Problem(
        host=CLUSTER,
        subject=f"ConfigMap kube-system/{place}",
        found=found,
        expected=f"settings of Kubernetes {version}",
        action="Remove it as docs/operations/upgrade.md describes, with a run of site.yml before the upgrade.",
        code="UnsupportedSetting",
    )

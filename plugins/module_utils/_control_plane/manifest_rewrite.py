# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Let kubeadm write the manifest of a static pod again, and keep what a person has set in it.

kubeadm writes into another folder. So the kubelet never sees a manifest without the person's changes, also if the run
is interrupted.
"""

from __future__ import annotations

import contextlib
import glob
import os
import tempfile
from collections.abc import Callable, Collection, Iterable, Iterator, Mapping, Sequence
from typing import Any

from .._common import constants, pod_manifest, wait, yaml_text
from .._common.files import read_text, write_atomic
from .._etcd import static_pod as etcd_pod
from .._kubeadm import config as kubeadm_config
from .._kubeadm import control_plane, patches
from .._kubeadm.command import Kubeadm
from .._kubeadm.values import arguments
from .._kubernetes import hand_edits
from .._kubernetes.hand_edits import FLAGS, Key
from .._node import api_servers, own_node, static_pods, stopped_pods
from . import init_phase

# etcd keeps the manifest of an older kubeadm until its image changes. Only some versions write these flags.
_VARYING_FOR_ETCD = {
    "feature-gates": "InitialCorruptCheck=true",
    "watch-progress-notify-interval": "5s",
    "experimental-initial-corrupt-check": "true",
    "experimental-watch-progress-notify-interval": "5s",
}
_FIXED_FOR_ETCD = {(FLAGS, name) for name in control_plane.FIXED_FOR_ETCD}
_PROBES = ("livenessProbe", "readinessProbe", "startupProbe")
_ETCD_DATA = "etcd-data"


def rendered(kubeadm: Kubeadm, write: Callable[[], object]) -> dict[str, str]:
    """Return by pod the manifests that kubeadm writes in this call. The kubelet does not get them."""
    with tempfile.TemporaryDirectory(prefix="kubeadm-ha-", dir="/run") as folder:
        with kubeadm.manifests_in(folder):
            write()
        return {pod: text for pod in static_pods.NAMES if (text := read_text(f"{folder}/{pod}.yaml"))}


def merged(present: str, formers: Sequence[str], new: str, settled: Collection[Key]) -> str:
    """Return the new manifest with the changes by hand in the present one. See ``hand_edits.kept``."""
    if not pod_manifest.load(present) or present in formers:
        return new
    former_pods = [*map(pod_manifest.load, formers)]
    pod = hand_edits.kept(pod_manifest.load(present), former_pods, pod_manifest.load(new), settled)
    return yaml_text.rewrite(present, pod)


def for_configuration(
    kubeadm: Kubeadm, host: str, pod: str, cluster: str, folder: str, settled: Collection[Key]
) -> str:
    """Return the manifest that a pod of this control plane gets with another configuration.

    The former configuration is kubeadm-config with the host's patches. A run changes both after the pods.

    Args:
        kubeadm: writes the manifests.
        host: the name of this node.
        pod: such as ``kube-scheduler`` or ``etcd``.
        cluster: the text of the new ClusterConfiguration.
        folder: has the new patches.
        settled: see ``hand_edits.kept``.

    Raises:
        KubeadmFailed: kubeadm refuses a configuration.
        RequestFailed: no API server answers.
    """
    phase = ["etcd", "local"] if pod == stopped_pods.ETCD else ["control-plane", pod.removeprefix("kube-")]

    def render(configuration: str, patch_folder: str) -> str:
        config = init_phase.configuration(kubeadm, host, configuration, patch_folder)
        return rendered(kubeadm, lambda: init_phase.run(kubeadm, phase, config, patch_folder))[pod]

    present, new = read_text(stopped_pods.manifest(pod)) or "", render(cluster, folder)
    if present == new:
        return new
    recorded = wait.result(_recorded, 60.0, done=lambda _text: True, repeats=lambda _error: True) or cluster
    formers = [render(recorded, patches.FOLDER)]
    if present != formers[0] and glob.glob(f"{patches.FOLDER}/{pod}*"):
        formers.append(render(recorded, ""))  # the pod may not have had its patches yet
    return merged(present, formers, new, {*settled, *(settled_for_etcd(present, new) if phase[0] == "etcd" else ())})


def _recorded() -> str:
    return own_node.cluster_configuration(api_servers.answering_api())


def settled_by_plan(pod: str, cluster: Mapping[str, Any], host: Mapping[str, Any]) -> set[Key]:
    """Return the flags and mounts of a pod that a plan names as changes. For ``host``, see ``facts.control_plane``.

    The plan refuses to undo those that were set by hand, unless the user has agreed.
    """
    named = [*control_plane.differences(cluster, host), *control_plane.added_by_hand(cluster, host)]
    volumes = yaml_text.value_at(cluster, control_plane.SECTIONS[pod], "extraVolumes") or ()
    paths = [
        volume["mountPath"]
        for volume in volumes
        if volume["mountPath"] not in host["mounts"].get(pod, ()) or volume["name"].startswith(constants.OWN_VOLUME)
    ]
    paths += _after(f"{pod} volume ", control_plane.mounts_by_hand(cluster, host))
    return {*settled_flags(pod, named), *(("volumeMounts", path) for path in paths)}


def settled_flags(pod: str, differences: Iterable[control_plane.Difference]) -> set[Key]:
    return {(FLAGS, name) for name in _after(f"{pod} --", differences)}


def _after(prefix: str, differences: Iterable[control_plane.Difference]) -> list[str]:
    return [one.setting.removeprefix(prefix) for one in differences if one.setting.startswith(prefix)]


def settled_for_etcd(present: str, new: str) -> set[Key]:
    """Return what differs between manifests of etcd without any change by hand, and where the member has its data."""
    flags = static_pods.flags_of(present)
    varying = (name for name, value in _VARYING_FOR_ETCD.items() if flags.get(name, value) == value)
    settled = {(FLAGS, name) for name in (*varying, "initial-cluster", "initial-cluster-state", "data-dir")}
    settled |= {("etcd", "ports"), ("volumes", _ETCD_DATA), *((probe, "httpGet") for probe in _PROBES)}
    for manifest in (present, new):
        mounts = pod_manifest.main_container(pod_manifest.load(manifest)).get("volumeMounts") or ()
        settled |= {("volumeMounts", mount["mountPath"]) for mount in mounts if mount["name"] == _ETCD_DATA}
    versions = {etcd_pod.version_of(static_pods.image_of(manifest)) for manifest in (present, new)}
    return settled | ({("etcd", "image")} if len(versions) > 1 else set())


def for_etcd_host(kubeadm: Kubeadm, present: str, former_configuration: str, configuration: str) -> str:
    """Return the manifest that the member on an etcd host gets with another configuration of kubeadm."""

    def render(text: str) -> str:
        return rendered(kubeadm, lambda: kubeadm.run(["init", "phase", "etcd", "local"], config=text))["etcd"]

    def cluster_in(documents: list[Any]) -> Any:
        return next(document for document in documents if document["kind"] == "ClusterConfiguration")

    cluster = cluster_in(yaml_text.load_all(configuration, "configuration"))
    former = yaml_text.load_all(former_configuration or configuration, constants.ETCD_CONFIGURATION)
    cluster_in(former)["kubernetesVersion"] = cluster["kubernetesVersion"]  # a new kubeadm may refuse the former one
    new = render(configuration)
    named = {(FLAGS, name) for name, _value in arguments(yaml_text.value_at(cluster, "etcd", "local", "extraArgs"))}
    settled = named | _FIXED_FOR_ETCD | settled_for_etcd(present, new)
    return merged(present, [render(kubeadm_config.dump(former))], new, settled)


def remember(pod: str) -> None:
    """Move the manifest that a repair has put aside to the place where ``write_for_join`` finds it."""
    os.makedirs(os.path.dirname(_remembered(pod)), mode=0o700, exist_ok=True)
    os.replace(stopped_pods.aside(pod), _remembered(pod))


def _remembered(pod: str) -> str:
    return f"{stopped_pods.FOLDER}-until-join/{pod}.yaml"


def write_for_join(kubeadm: Kubeadm, pods: Collection[str], write: Callable[[], object]) -> None:
    """Give a joining host the manifests that kubeadm writes for these pods, with the changes by hand that they had."""
    formers = {pod: read_text(stopped_pods.manifest(pod)) or read_text(_remembered(pod)) for pod in pods}
    if not any(formers.values()):
        write()
        return
    for pod, new in rendered(kubeadm, write).items():
        write_atomic(stopped_pods.manifest(pod), _for_join(pod, formers[pod] or "", new).encode(), 0o600)
        with contextlib.suppress(OSError):  # there is no such file, or the folder still has other pods
            os.unlink(_remembered(pod))
            os.rmdir(os.path.dirname(_remembered(pod)))


def _for_join(pod: str, former: str, new: str) -> str:
    def place(manifest: str) -> Iterator[Any]:
        """A manifest for another version or address is outdated, and differs without any change by hand."""
        yield static_pods.image_of(manifest).rpartition(":")[2] if pod != stopped_pods.ETCD else ""
        yield from map(static_pods.flags_of(manifest).get, ("advertise-address", "initial-advertise-peer-urls"))

    try:
        if [*place(former)] != [*place(new)]:
            return new
    except yaml_text.Malformed:  # a power failure has cut it off
        return new
    if pod != stopped_pods.ETCD:
        return merged(former, [new], new, ())
    return merged(former, [new], new, _FIXED_FOR_ETCD | settled_for_etcd(former, new))

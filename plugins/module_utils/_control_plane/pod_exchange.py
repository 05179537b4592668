# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Give the control plane pods of this host their new version together.

The kubelet starts the successor of a static pod only after a pause of 10 to 15 s. ``kubeadm upgrade`` exchanges one pod
after the other, and so waits three times. It leaves a pod alone that has its new manifest, and then does not renew its
certificates either. Source: cmd/kubeadm/app/phases/upgrade/staticpods.go.
"""

from __future__ import annotations

import contextlib
from collections.abc import Mapping
from functools import cache, partial

from .._common import constants, wait
from .._common.files import read_text, write_atomic
from .._common.problems import Problem
from .._kubeadm.command import Kubeadm
from .._kubernetes import client as kube_api
from .._kubernetes import components
from .._node import certificates, static_pods, stopped_pods
from .._pki import expiry
from .._system import systemd
from . import guarded, init_phase, manifest_rewrite, pod_restart, signing

_API_SERVER = constants.CONTROL_PLANE_PODS[0]
_START_SECONDS = 300.0  # as in kubeadm
_MIRROR_SECONDS = 12.0
"""The kubelet tries to replace a mirror pod while the pod starts, which takes 10 s, and then only every 60 to 90 s."""


def exchange(kubeadm: Kubeadm, host: str, config: str, patch_folder: str, run: systemd.Runner) -> None:
    """Renew the certificates, write the new manifests, and wait for their pods. Call it inside of ``guarded.turn``.

    Args:
        kubeadm: the new one.
        host: the name of the node.
        config: has the new version; see ``init_phase.configuration``.
        patch_folder: see ``stacked_etcd.patched``.
        run: runs a command.

    Raises:
        KubeadmFailed: kubeadm refuses the configuration. No manifest has changed.
        Refusal: a new pod does not become healthy. All three have their former manifests again.
    """
    phase = ["control-plane", "all"]
    rendered = manifest_rewrite.rendered(kubeadm, lambda: init_phase.run(kubeadm, phase, config, patch_folder))
    present = {pod: read_text(stopped_pods.manifest(pod)) or "" for pod in rendered}
    new = {
        pod: text for pod, text in rendered.items() if static_pods.image_of(text) != static_pods.image_of(present[pod])
    }
    if not new:
        return
    former = {pod: present[pod] for pod in new}
    signing.renew(kubeadm, _certificates_of_the_pods())

    unhealthy: list[str] = []

    def put_back() -> None:
        unhealthy.extend(pod for pod in new if not wait.until(partial(pod_restart.answers, pod), 0.0))
        _write(former)

    def problem(log: str, is_back: bool) -> Problem:
        state = "are healthy again" if is_back else "are still down"
        return Problem(
            host=host,
            subject=", ".join(unhealthy) or "mirror pods",
            found=f"no healthy pod after the exchange (its log ends with: {log})",
            expected=f"one of version {kubeadm.version}",
            action=f"The previous pods are restored, and {state}. A newer etcd stays. The events of the pod and the "
            "kubelet's journal show the cause. Correct it, and run the same command again.",
            code="KubeadmUpgrade",
        )

    def write() -> bool:
        with pod_restart.without_wait_for_watches() if _API_SERVER in new else contextlib.nullcontext():
            _write(new)
        return True

    @cache
    def hasten_mirror_pods_once() -> None:
        if not wait.until(lambda: _api_shows(host, new), _MIRROR_SECONDS):
            stopped_pods.hasten_kubelet(host, run)

    def works(since: float) -> bool:
        if not all(pod_restart.has_restarted(pod, since) for pod in new):
            return False
        hasten_mirror_pods_once()
        return _api_shows(host, new)

    guarded.change(
        [*new],
        _START_SECONDS,
        write=write,
        works=works,
        put_back=put_back,
        works_again=lambda: all(pod_restart.answers(pod) for pod in former),
        problem=problem,
    )


def _certificates_of_the_pods() -> dict[str, str]:
    found = [one for one in certificates.find() if not one.path.startswith(f"{constants.KUBERNETES}/pki/etcd/")]
    return expiry.renewable_here(found, certificates.authority_keys())


def _write(manifests: Mapping[str, str]) -> None:
    for pod, text in manifests.items():
        write_atomic(stopped_pods.manifest(pod), text.encode(), 0o600)


def _api_shows(host: str, manifests: Mapping[str, str]) -> bool:
    """Whether the mirror pods have these versions. kubeadm upgrades the addons only if they all do."""
    api = kube_api.local_admin()
    for pod, manifest in manifests.items():
        image = api.get(f"/api/v1/namespaces/kube-system/pods/{pod}-{host}")["spec"]["containers"][0]["image"]
        if components.image_version(image) != components.image_version(static_pods.image_of(manifest)):
            return False
    return True

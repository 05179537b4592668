# SPDX-License-Identifier: GPL-3.0-or-later
"""kube-vip's static pod: the API server accepts it, and the kubelet starts it. The lab has no image of kube-vip."""

from __future__ import annotations

from pathlib import Path
from typing import Any

import pytest
import yaml
from support import ROOT, api, eventually, host
from traffic import IMAGE
from variant_cluster import VARIANTS

from ansible_collections.kubeadm.ha.plugins.module_utils._common.https_json import RequestFailed

pytestmark = [pytest.mark.state(VARIANTS), pytest.mark.usefixtures("cluster")]

PODS = sorted((ROOT / "tests/unit/fixtures/kube_vip").glob("*.pod"))
MACHINE = "cp2"
MANIFEST = "/etc/kubernetes/manifests/kube-vip.yaml"


@pytest.mark.parametrize("path", PODS, ids=lambda path: path.stem)
def test_api_server_accepts_the_rendered_pod(path: Path) -> None:
    created = api().create("/api/v1/namespaces/kube-system/pods?dryRun=All", yaml.safe_load(path.read_text()))
    assert environment(created) == environment(yaml.safe_load(path.read_text()))


def environment(pod: dict[str, Any]) -> dict[str, str]:
    """The environment variables with a value. The API server completes the others, which refer to the pod's fields."""
    (container,) = pod["spec"]["containers"]
    return {entry["name"]: entry.get("value", "") for entry in container["env"]}


def mirror() -> dict[str, Any]:
    """The pod as the kubelet reports it. Empty: the kubelet does not report it."""
    try:
        return api().get(f"/api/v1/namespaces/kube-system/pods/kube-vip-{MACHINE}")
    except RequestFailed:
        return {}


def test_kubelet_starts_the_pod_with_its_capabilities_and_the_kubeconfig() -> None:
    """Uses another image, so the container starts but kube-vip does not run."""
    pod = next(path for path in PODS if path.stem == "three").read_text()
    pod = pod.replace(yaml.safe_load(pod)["spec"]["containers"][0]["image"], IMAGE)
    machine = host(MACHINE)
    machine.check_output(f"printf %s %s > {MANIFEST}", "%s", pod)
    try:
        eventually(
            lambda: any(
                status.get("containerID") for status in mirror().get("status", {}).get("containerStatuses", ())
            ),
            "the container exists",
        )
        assert mirror()["spec"]["hostNetwork"]
    finally:
        machine.check_output(f"rm {MANIFEST}")
    eventually(lambda: not mirror(), "the pod is gone")

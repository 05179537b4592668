# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Ask the API server which running pods a Pod Security Standard would refuse."""

from __future__ import annotations

import re
from concurrent.futures import ThreadPoolExecutor
from functools import partial

from .._common import constants, pod_manifest, yaml_text
from .._common.files import read_text
from .._kubernetes.client import KubeApi

FILE = f"{constants.OWN_FILES}/admission.yaml"
EXEMPT = ("kube-system",)
VERSION = "v1.30"
"""The version of the enforced standard. With ``latest``, an upgrade could refuse pods that run today."""

_LABEL = "pod-security.kubernetes.io/enforce"


def is_enforced(level: str) -> bool:
    flags = dict(pod_manifest.flags(read_text(constants.POD_MANIFESTS[0]) or ""))
    values = yaml_text.values_in(yaml_text.load_if_valid(read_text(FILE)))  # site.yml writes a damaged one again
    return FILE in flags.values() and any(path[-1:] == ("enforce",) and value == level for path, value in values)


def refused(api: KubeApi, level: str) -> dict[str, list[str]]:
    """Return the refused pods and the reasons, for each namespace without a level of its own. It changes nothing.

    Raises:
        RequestFailed: the API server does not answer.
    """
    namespaces = api.get(f"/api/v1/namespaces?labelSelector=!{_LABEL}&fieldSelector=status.phase=Active")["items"]
    names = [namespace["metadata"]["name"] for namespace in namespaces if namespace["metadata"]["name"] not in EXEMPT]
    with ThreadPoolExecutor(8) as pool:
        return {name: pods for name, pods in zip(names, pool.map(partial(_violations, api, level), names)) if pods}


def _violations(api: KubeApi, level: str, namespace: str) -> list[str]:
    labels, warnings = {_LABEL: level, f"{_LABEL}-version": VERSION}, list[str]()
    path, body = f"/api/v1/namespaces/{namespace}?dryRun=All", {"metadata": {"labels": labels}}
    api.request("PATCH", path, body, "application/merge-patch+json", warnings=warnings)
    texts = (re.sub(r'^299 - "|"$|\\', "", warning) for warning in warnings)
    return [text for text in texts if not text.startswith("existing pods in namespace")]

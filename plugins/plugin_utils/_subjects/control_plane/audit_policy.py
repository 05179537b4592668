# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The audit policy of release 1.0.0. It stays until a run restarts the control plane for another reason. Pure."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from functools import cache

from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER, Problem, some
from ansible_collections.kubeadm.ha.plugins.module_utils._security.files import digest

from ..._input.profile_parts import AUDIT, Profile
from ..._state.observation import Observation

(FILE,) = Profile().part(AUDIT).files


@cache
def _former_digest() -> str:
    return digest(FILE.path, FILE.former.encode())


def is_former(observation: Observation, path: str = FILE.path) -> bool:
    """Return whether this file of the host is exactly the policy of release 1.0.0."""
    return path in observation.security.files and observation.security.files[path] == _former_digest()


def warnings(control_planes: Mapping[str, Observation]) -> Iterator[Problem]:
    """Warn if these control planes, which the run leaves as they are, still use the former policy."""
    users = (
        host
        for host, observation in control_planes.items()
        if observation.flags_of().get("audit-policy-file") == FILE.path
    )
    if hosts := sorted(host for host in users if is_former(control_planes[host])):
        found = f"that of release 1.0.0 on {some(hosts)}"
        expected = "one that logs exec, attach, port-forward and proxy of the service accounts in kube-system"
        action = (
            "The next upgrade, or change of the control plane's settings, replaces it. To restart the API servers "
            f"with it now, run `echo >> {FILE.path}` on these hosts, and then site.yml."
        )
        yield Problem(CLUSTER, "audit policy", found, expected, action, "SecurityProfile")

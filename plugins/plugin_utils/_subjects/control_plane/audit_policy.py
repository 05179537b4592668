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
def _former() -> str:
    return digest(FILE.path, FILE.former.encode())


def is_former(look: Observation, path: str = FILE.path) -> bool:
    """Whether this file of the host is exactly that policy."""
    return path in look.security.files and look.security.files[path] == _former()


def warnings(planes: Mapping[str, Observation]) -> Iterator[Problem]:
    """For the control planes that a run leaves as they are."""
    users = (host for host, look in planes.items() if look.flags_of().get("audit-policy-file") == FILE.path)
    if hosts := sorted(host for host in users if is_former(planes[host])):
        found = f"that of release 1.0.0 on {some(hosts)}"
        expected = "one that logs exec, attach, port-forward and proxy of the service accounts in kube-system"
        action = (
            "The next upgrade, or change of the control plane's settings, replaces it. To restart the API servers "
            f"with it now, run `echo >> {FILE.path}` on these hosts, and then site.yml."
        )
        yield Problem(CLUSTER, "audit policy", found, expected, action, "SecurityProfile")

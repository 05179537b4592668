# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Images of the container runtime."""

from __future__ import annotations

from ansible.module_utils.basic import AnsibleModule

from .._common.problems import Problem, Refusal


def pull(module: AnsibleModule, image: str, action: str, *, required: bool = True) -> bool:
    """Pull the image, and return whether the container runtime did not have it.

    Args:
        module: runs crictl.
        image: its name.
        action: what the user can do if the container runtime cannot pull it.
        required: fail without crictl. Otherwise, the kubelet pulls the image.

    Raises:
        Refusal: the container runtime cannot pull it.
    """
    crictl = module.get_bin_path("crictl", required=required, opt_dirs=["/usr/local/bin", "/opt/bin"])
    if crictl is None or module.run_command([crictl, "--timeout=10s", "inspecti", image])[0] == 0:  # by default 2 s
        return False
    if module.check_mode:
        return True
    code, _output, error = module.run_command([crictl, "pull", image])
    if code != 0:
        found = f"a failed pull ({(error.strip().splitlines() or ['no error'])[-1]})"
        raise Refusal([Problem("", f"image {image}", found, "the image", action, "ImagePull")])
    return True

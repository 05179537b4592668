# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The image with etcdutl, without which etcd 3.6 cannot be restored.

Kubernetes built its images of etcd 3.6.0 to 3.6.4 with only etcd and etcdctl (its cluster/images/etcd/Makefile).
1.34.0 and 1.34.1 use one of them. From 3.6.5-0 on, the images are etcd's own (kubernetes#134251).
"""

from __future__ import annotations

import contextlib
import os
import re
import shutil
import subprocess
from collections.abc import Iterator

from .._common import constants, yaml_text
from .._common.files import read_text
from .._common.problems import Problem, Refusal
from .._node import static_pods
from .._runtime import runtime_releases
from .._system import commands, systemd

PROGRAM = "/usr/local/bin/etcdutl"
MOUNT_POINT = "/run/kubeadm.ha-etcdutl"
CRICTL_CONFIG = "/etc/crictl.yaml"

# Only the tags of Kubernetes end with a revision.
_WITHOUT_TOOL = re.compile(r":3\.6\.[0-4]-\d+(@\S+)?$")
_FIRST_TAG_WITH_TOOL = ":3.6.5-0"


def image_for(etcd_image: str) -> str:
    """Return the image that restores data for this one. It is in the same repository, and usually the same image."""
    return _WITHOUT_TOOL.sub(_FIRST_TAG_WITH_TOOL, etcd_image)


def _needs_other_image(etcd_image: str) -> bool:
    """Return whether the etcd on this host lacks etcdutl. A user's own build with such a tag can have it."""
    if image_for(etcd_image) == etcd_image:
        return False
    members = (pid for pid, _flags in static_pods.processes("etcd") if static_pods.is_trusted(pid, "etcd"))
    return not any(os.path.lexists(f"/proc/{pid}/root{PROGRAM}") for pid in members)


def missing(host: str) -> list[Problem]:
    """Warn if a restore of this host's member depends on an image that the host does not have."""
    try:
        etcd_image = static_pods.image_of(read_text(constants.ETCD_MANIFEST) or "")
    except OSError:
        return []
    if not _needs_other_image(etcd_image):
        return []
    image = image_for(etcd_image)
    try:
        commands.output(_path_of("crictl"), "--timeout=10s", "inspecti", image)
    except (OSError, subprocess.SubprocessError):
        expected = f"this image for a restore, because {etcd_image} has no etcdutl"
        action = f"Run `crictl pull {image}` on this host. With a bundle, run bundle.yml and site.yml."
        return [Problem(host, f"image {image}", "none", expected, action, "RestoreImage")]
    return []


def is_in_image(run: systemd.Runner, image: str) -> bool:
    """Return whether the image has etcdutl. An image that cannot be read counts as one without it."""
    try:
        with mounted(run, image) as program:
            return os.path.lexists(program)
    except Refusal:
        return False


@contextlib.contextmanager
def mounted(run: systemd.Runner, image: str) -> Iterator[str]:
    """Mount an image that containerd has, and yield the path of etcdutl. Unlike a pod, the cluster does not see this.

    Raises:
        Refusal: the image cannot be mounted, for example because the host has another container runtime.
    """
    endpoint = str(yaml_text.read(CRICTL_CONFIG).get("runtime-endpoint"))
    address = [f"--address={endpoint.removeprefix('unix://')}"] if endpoint.startswith("unix://") else []
    # With env, a missing ctr does not end the module.
    images = ["env", _path_of("ctr"), *address, "--namespace=k8s.io", "images"]
    unmount = [*images, "unmount", "--rm", MOUNT_POINT]
    os.makedirs(MOUNT_POINT, mode=0o700, exist_ok=True)
    run(unmount)  # after a killed run
    try:
        code, _output, error = run([*images, "mount", image, MOUNT_POINT])
        if code != 0:
            found, expected = f"an error ({error.strip()})", "a containerd that mounts it"
            action = f"Install etcdutl 3.6 as {PROGRAM} on this host. Only a rehearsal needs that."
            raise Refusal([Problem("", f"image {image}", found, expected, action, "RestoreImage")])
        yield f"{MOUNT_POINT}{PROGRAM}"
    finally:
        run(unmount)
        with contextlib.suppress(OSError):
            os.rmdir(MOUNT_POINT)


def _path_of(program: str) -> str:
    return shutil.which(program, path=f"{os.environ.get('PATH', '')}:{runtime_releases.PATH}:/opt/bin") or program

# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The flags of static pods: those in a manifest, and those of the running program.

Each function that gets a manifest raises ``yaml_text.Malformed`` if it has content, but no Pod.
"""

from __future__ import annotations

import contextlib
import glob
import os
import re
import time
from collections.abc import Iterator

from .._common import constants, https_json, pod_manifest, yaml_text
from .._common.files import read_text
from .._common.https_json import Document

NAMES = (*constants.CONTROL_PLANE_PODS, "etcd")

_ENDED = "/run/kubeadm-ha-ended-"
_API_ENDPOINT = "kubeadm.kubernetes.io/kube-apiserver.advertise-address.endpoint"
READS = re.compile(r"(?<!log-)(file|config|certificate|key|authority)$")


def flags_of(manifest: str) -> dict[str, str]:
    """The flags in a manifest, without dashes, and their values."""
    return dict(pod_manifest.flags(manifest))


def arguments_of(manifest: str) -> list[str]:
    """The flags in a manifest, as ``name=value`` without dashes. A flag can be there several times."""
    return [f"{name}={value}" for name, value in pod_manifest.flags(manifest)]


def _mounts(pod: Document) -> list[Document]:
    return [mount for mount in pod_manifest.main_container(pod).get("volumeMounts") or () if mount.get("mountPath")]


def mounts_of(manifest: str) -> list[str]:
    """The paths of volumes in the main container of a manifest."""
    return [str(mount["mountPath"]) for mount in _mounts(pod_manifest.load(manifest))]


def volumes_of(manifest: str) -> dict[str, str]:
    """The same paths by the name of their volume."""
    return {str(mount.get("name")): mount["mountPath"].rstrip("/") for mount in _mounts(pod_manifest.load(manifest))}


def own_volumes_of(manifest: str) -> dict[str, str]:
    """Those that the collection has added. They have the same path on the host."""
    return {name: path for name, path in volumes_of(manifest).items() if name.startswith(constants.OWN_VOLUME)}


def host_path_of(manifest: str, path: str) -> str:
    """The folder of the host that the pod of a manifest sees at this path."""
    pod = pod_manifest.load(manifest)
    volumes = yaml_text.value_at(pod, "spec", "volumes") or ()
    folders = {volume.get("name"): yaml_text.value_at(volume, "hostPath", "path") for volume in volumes}
    mounts = {
        mount["mountPath"].rstrip("/"): os.path.join(folder, mount.get("subPath") or "").rstrip("/")
        for mount in _mounts(pod)
        if (folder := folders.get(mount.get("name")))
    }
    mount = max((one for one in mounts if f"{path}/".startswith(f"{one}/")), key=len, default=None)
    return path if mount is None else mounts[mount] + path[len(mount) :]


def etcd_folder_of(manifest: str, default: str = constants.ETCD_DATA_DIR) -> str:
    """The folder of the host with the data of this manifest's etcd."""
    variables = pod_manifest.environment(manifest)
    folder = flags_of(manifest).get("data-dir") or variables.get("ETCD_DATA_DIR") or default
    for name, value in variables.items():
        folder = folder.replace(f"$({name})", value)  # as the kubelet does
    return host_path_of(manifest, folder)


def named_files(manifest: str) -> list[str]:
    """The files of this host that flags in a manifest name for reading."""
    mounts = [f"{mount.rstrip('/')}/" for mount in mounts_of(manifest)]
    named = {
        host_path_of(manifest, path)
        for flag, path in flags_of(manifest).items()
        if READS.search(flag) and f"{path}/".startswith(tuple(mounts))  # other files are in the image
    }
    return sorted(named)


def missing_files(manifest: str) -> list[str]:
    """Those of them, and those of the collection's volumes, that do not exist."""
    own = (path for path in own_volumes_of(manifest).values() if not path.startswith("/var/log/"))
    return sorted(path for path in {*named_files(manifest), *own} if not os.path.exists(path))


def strays(folder: str = constants.MANIFESTS) -> dict[str, str]:
    """By path, other files that describe a pod of kubeadm. The kubelet skips only names that begin with a dot."""
    paths = {*glob.glob(f"{folder}/*")} - {f"{folder}/{name}.yaml" for name in NAMES}
    # The kubelet also skips a file that it cannot parse.
    pods = {path: yaml_text.load_if_valid(read_text(path)) for path in sorted(paths) if os.path.isfile(path)}
    return {path: name for path, pod in pods.items() if (name := yaml_text.value_at(pod, "metadata", "name")) in NAMES}


def image_of(manifest: str) -> str:
    """The image of the main container in a manifest; empty without one."""
    return str(pod_manifest.main_container(pod_manifest.load(manifest)).get("image") or "")


def with_image(manifest: str, image: str) -> str:
    """The manifest with another image for its main container."""
    pod = pod_manifest.load(manifest)
    pod_manifest.main_container(pod)["image"] = image
    return yaml_text.rewrite(manifest, pod)


def api_endpoint_of(manifest: str) -> str | None:
    """``host:port`` of an API server from kubeadm's annotation in its manifest, or None.

    The server's certificate contains this address. The flag ``--advertise-address`` can be another one of the user.
    """
    endpoint = yaml_text.value_at(pod_manifest.load(manifest), "metadata", "annotations", _API_ENDPOINT)
    return str(endpoint) if endpoint else None


def local_endpoint_of(manifest: str) -> Document:
    """kubeadm's ``localAPIEndpoint`` of this API server; empty if the manifest does not have its address."""
    endpoint = api_endpoint_of(manifest)
    if endpoint is None:
        return {}
    address, port = https_json.split_endpoint(endpoint)
    return {"advertiseAddress": address, "bindPort": port}


def started_before(program: str, moment: float) -> bool:
    """Whether a process of this program started before this time, in seconds since the epoch."""
    boot = time.time() - time.clock_gettime(time.CLOCK_BOOTTIME)
    return any(boot + began < moment for _flags, began in running(program))


def note_end(pod: str) -> None:
    """Note that a run has just ended the processes of this pod. The kubelet records this like a crash."""
    with contextlib.suppress(OSError), open(_ENDED + pod, "w", encoding="ascii"):  # the restart has to go on
        os.utime(_ENDED + pod)


def ended_seconds(pod: str) -> float | None:
    """How long ago a run has ended the processes of this pod; None if no run has since the host started."""
    try:
        return time.time() - os.stat(_ENDED + pod).st_mtime
    except OSError:
        return None


def running(program: str) -> Iterator[tuple[dict[str, str], float]]:
    """The processes of a program: their flags, and their start times in seconds since boot."""
    ticks = os.sysconf("SC_CLK_TCK")
    for pid, flags in processes(program):
        try:
            with open(f"/proc/{pid}/stat", encoding="ascii", errors="replace") as stat:
                # proc(5): the start time is the 20th field after the name, which is in parentheses.
                began = int(stat.read().rpartition(")")[2].split()[19])
        except (OSError, IndexError, ValueError):
            continue  # it has ended
        yield flags, began / ticks


def is_trusted(pid: int, pod: str, logs: str = constants.POD_LOGS, proc: str = "/proc") -> bool:
    """Whether root may run the program of a process. Other pods can have programs with the name of this static pod.

    The kubelet names the folder of the pod's logs, and its control group, after the pod's UID.
    """
    groups = read_text(f"{proc}/{pid}/cgroup") or ""
    uids = (folder.rpartition("_")[2] for folder in glob.glob(f"{logs}/kube-system_{pod}-*"))
    return "kubepods" not in groups or any(f"pod{uid}" in groups for uid in uids)


def processes(program: str) -> Iterator[tuple[int, dict[str, str]]]:
    """The processes of a program: their ids and flags.

    Some images start the program with another one, so its name can also be the first argument.
    """
    for pid in filter(str.isdigit, os.listdir("/proc")):
        try:
            with open(f"/proc/{pid}/cmdline", "rb") as command:
                words = command.read().decode(errors="replace").rstrip("\0").split("\0")
        except OSError:
            continue
        if program in map(os.path.basename, words[:2]):
            yield int(pid), {flag.name: flag.value for flag in pod_manifest.flags_in(words)}

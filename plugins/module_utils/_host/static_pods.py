# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The flags of static pods: those in a manifest, and those of the running program."""

from __future__ import annotations

import contextlib
import functools
import glob
import json
import os
import re
import time
from collections.abc import Iterator, Mapping

from .._common import constants, https_json
from .._common.files import read_text
from .._common.https_json import Document

NAMES = (*constants.CONTROL_PLANE_PODS, "etcd")

_ENDED = "/run/kubeadm-ha-ended-"
_POD_NAME = re.compile(r"""^metadata:\n(?:  .*\n)*?  name: ['"]?([\w-]+)""", re.MULTILINE)
_FLAG = re.compile(r"""^\s*- ['"]?--([a-z0-9-]+)=(.*?)['"]?$""", re.MULTILINE)
# kubeadm continues a text on the next line at the first space after 80 characters.
_ARGUMENT = re.compile(r"^( *)- (['\"]?--.*(?:\n\1 +\S.*)*)$", re.MULTILINE)
_CONTINUED = re.compile(r"\n *")
READS = re.compile(r"(?<!log-)(file|config|certificate|key|authority)$")
_IMAGE = re.compile(r"^(\s*image: )['\"]?([^\s'\"]+)['\"]?$", re.MULTILINE)
_MOUNT = re.compile(r"""^ *(?:- )?mountPath: ['"]?(\S+?)['"]?(?: +#.*| *)$""", re.MULTILINE)
_API_ENDPOINT = re.compile(
    r"""^\s*kubeadm\.kubernetes\.io/kube-apiserver\.advertise-address\.endpoint: ['"]?(\S+?)['"]?$""", re.MULTILINE
)


def flags_of(manifest: str) -> dict[str, str]:
    """The flags in a manifest of kubeadm, without dashes, and their values."""
    return dict(_FLAG.findall(manifest))


def arguments_of(manifest: str) -> list[str]:
    """The arguments in a manifest of kubeadm, as ``name=value`` without dashes. A flag can be there several times."""

    def unquoted(text: str) -> str:
        if text.startswith('"'):
            with contextlib.suppress(ValueError):  # YAML has more escapes than JSON
                return str(json.loads(text))
        return text[1:-1].replace("''", "'") if text.startswith("'") else text

    return [unquoted(_CONTINUED.sub(" ", text))[2:] for _indentation, text in _ARGUMENT.findall(manifest)]


def mounts_of(manifest: str) -> list[str]:
    """The paths of volumes in the pod of a manifest."""
    return _MOUNT.findall(manifest)


@functools.lru_cache(maxsize=16)  # each flag that names a file asks twice
def volumes_of(manifest: str, key: str = "mountPath") -> Mapping[str, str]:
    """By the name of a volume, the value of this key."""
    items = [" ".join(item.split()) + " " for item in re.split(r"^ *- (?=\w+:)", manifest, flags=re.MULTILINE)]
    pairs = ((re.search(r"\bname: (\S+)", item), re.search(rf"\b{key}: ['\"]?([^\s'\"]+)", item)) for item in items)
    return {name[1]: value[1].rstrip("/") for name, value in pairs if name and value}


def own_volumes_of(manifest: str) -> dict[str, str]:
    """Those that the collection has added. They have the same path on the host."""
    return {name: path for name, path in volumes_of(manifest).items() if name.startswith(constants.OWN_VOLUME)}


def host_path_of(manifest: str, path: str) -> str:
    """The folder of the host that the pod of a manifest sees at this path."""
    folders = volumes_of(manifest, "hostPath: (?:type: \\w+ )?path")
    mounts = {mount: folders[name] for name, mount in volumes_of(manifest).items() if name in folders}
    mount = max((one for one in mounts if f"{path}/".startswith(f"{one}/")), key=len, default=None)
    return path if mount is None else mounts[mount] + path[len(mount) :]


def etcd_folder_of(manifest: str, default: str = constants.ETCD_DATA_DIR) -> str:
    """The folder of the host with the data of this manifest's etcd."""
    return host_path_of(manifest, flags_of(manifest).get("data-dir") or default)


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
    found = {path: _POD_NAME.search(read_text(path) or "") for path in sorted(paths) if os.path.isfile(path)}
    return {path: name[1] for path, name in found.items() if name and name[1] in NAMES}


def image_of(manifest: str) -> str:
    """The image of the first container in a manifest of kubeadm; empty without one."""
    found = _IMAGE.search(manifest)
    return found[2] if found else ""


def with_image(manifest: str, image: str) -> str:
    """The manifest with another image for its first container."""
    return _IMAGE.sub(lambda found: found[1] + image, manifest, count=1)


def api_endpoint_of(manifest: str) -> str | None:
    """``host:port`` of an API server from kubeadm's annotation in its manifest, or None.

    The server's certificate contains this address. The flag ``--advertise-address`` can be another one of the user.
    """
    found = _API_ENDPOINT.search(manifest)
    return found[1] if found else None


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
                words = command.read().decode(errors="replace").split("\0")
        except OSError:
            continue
        if program in map(os.path.basename, words[:2]):
            pairs = (word[2:].partition("=") for word in words if word.startswith("--"))
            yield int(pid), {name: value for name, _sign, value in pairs}

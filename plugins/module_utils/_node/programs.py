# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Kubernetes' programs on a host: their paths and versions, whether apt holds them, and the kubelet's unit."""

from __future__ import annotations

import contextlib
import os
import re
import shutil
import subprocess
from collections.abc import Mapping
from typing import Any

from .._common import constants, versions
from .._common.files import WRITTEN, read_text
from .._packages import apt
from .._system import systemd

# Modules look for kubeadm in these folders before the PATH.
FOLDERS = ("/usr/local/bin", "/opt/bin")
FLAGS_FILE = "/var/lib/kubelet/kubeadm-flags.env"

_ASK = {"kubeadm": ["version", "-o", "short"], "kubelet": ["--version"], "kubectl": ["version", "--client"]}
_VERSION = re.compile(r"\bv[0-9]+\.[0-9]+\.[0-9][\w.+-]*")
_PATIENCE_SECONDS = 20.0
_ARGUMENTS = re.compile(r"^(?:ExecStart|Environment)=(.*)$", re.MULTILINE)
_FLAG = re.compile(r"(?<![\w-])--([a-z][a-z0-9-]*)")
# Flags in the drop-in of Kubernetes' packages.
_USUAL_FLAGS = {"bootstrap-kubeconfig", "kubeconfig", "config"}


def collect() -> dict[str, Any]:
    """The installed programs.

    Returns:
        - ``programs``: by name, the ``path``, the ``version`` (None if it is not a release), ``output`` and ``held``.
          ``output`` is the version that the program prints. ``held`` is whether the user has put its package on hold.
        - ``kubelet_unit``: the ``path`` of the unit's file (None if it does not exist).
          ``own`` lists the unit's files that this collection has written.
          ``reads_flags`` is whether the unit reads the flags of kubeadm.
          ``flags`` names the flags that the user has added to the files that the collection would replace.
          ``kubespray`` is only there for a kubelet that still has to be taken over; see ``_of_kubespray``.
    """
    paths = {name: path for name in _ASK if (path := find(name))}
    commands = {name: [path, *_ASK[name]] for name, path in paths.items()}
    commands["dpkg"] = ["dpkg-query", "--show", f"--showformat={apt.STATUS_FORMAT}", *_ASK]
    properties = "LoadState,FragmentPath,DropInPaths,EnvironmentFiles"
    commands["systemd"] = ["systemctl", "show", "kubelet.service", f"--property={properties}"]
    output = _ask(commands)
    # If the collection has put packages on hold, it has also written this file.
    ours = (read_text(f"{apt.PREFERENCES}/kubernetes.pref") or "").startswith(WRITTEN)
    packages = {} if ours else apt.parse_status(output["dpkg"])
    return {
        "programs": {
            name: {
                "path": path,
                **_printed_version(output[name]),
                "held": name in packages and packages[name].held,
            }
            for name, path in paths.items()
        },
        "kubelet_unit": _unit(output["systemd"]),
    }


def find(name: str) -> str | None:
    """The path of the program that modules run."""
    folders = [*FOLDERS, os.environ.get("PATH", ""), "/usr/sbin", "/sbin"]
    return shutil.which(name, path=os.pathsep.join(folders))


def _ask(commands: Mapping[str, list[str]]) -> dict[str, str]:
    """The output of each command. They run in parallel. If a command fails to start or to end, its output is empty."""
    running: dict[str, subprocess.Popen[str]] = {}
    for name, argv in commands.items():
        with contextlib.suppress(OSError):
            # pylint: disable-next=ansible-bad-function  # run_command cannot run programs in parallel
            running[name] = subprocess.Popen(
                argv,
                stdin=subprocess.DEVNULL,
                stdout=subprocess.PIPE,
                stderr=subprocess.DEVNULL,
                text=True,
                errors="replace",
                env={**os.environ, "LC_ALL": "C"},
            )
    output = dict.fromkeys(commands, "")
    for name, process in running.items():
        try:
            output[name] = process.communicate(timeout=_PATIENCE_SECONDS)[0]
        except subprocess.TimeoutExpired:
            process.kill()
            process.communicate()
    return output


def _printed_version(output: str) -> dict[str, str | None]:
    """The version in the output of a program, and its text. The version is None if it is not a release."""
    match = _VERSION.search(output)
    printed = match.group() if match else (output.strip().splitlines() or [""])[0]
    version = versions.find(printed)
    return {"version": version and str(version), "output": printed}


def _unit(output: str) -> dict[str, Any]:
    """The kubelet's unit from the output of ``systemctl show``."""
    unit = next(iter(systemd.properties(output)), {})
    fragment = unit.get("FragmentPath") or None if unit.get("LoadState") == "loaded" else None
    paths = [path for path in (fragment, *unit.get("DropInPaths", "").split()) if path]
    texts = {path: read_text(path) or "" for path in paths}
    replaced = [text for path, text in texts.items() if path == fragment or path.endswith("/10-kubeadm.conf")]
    arguments = " ".join(_ARGUMENTS.findall("\n".join(replaced).replace("\\\n", " ")))
    return {
        "path": fragment,
        "own": [path for path, text in texts.items() if text.startswith(WRITTEN)],
        "reads_flags": FLAGS_FILE in unit.get("EnvironmentFiles", "").split(),
        "flags": sorted({*_FLAG.findall(arguments)} - _USUAL_FLAGS),
        **_of_kubespray(fragment, unit.get("EnvironmentFiles", "").split()),
    }


def _of_kubespray(fragment: str | None, environment_files: list[str]) -> dict[str, Any]:
    """Its ``configuration``, and the names of the ``extras`` that would be lost with kubespray's unit."""
    is_read = constants.KUBESPRAY_FLAGS in environment_files and FLAGS_FILE not in environment_files
    configuration, copy = read_text(constants.KUBESPRAY_KUBELET), read_text(constants.KUBESPRAY_UNIT)
    if not configuration or not (is_read or copy):
        return {}
    extras = re.findall(r"(?m)^(Exec(?!Start=)\w+|IPAddress\w+|Environment)=", copy or read_text(fragment or "") or "")
    extras += re.findall(r"(?m)^(?!KUBE|PATH=)(\w+)=", read_text(constants.KUBESPRAY_FLAGS) or "")
    shown = "" if "staticPodURLHeader" in configuration else configuration  # it can have a password
    return {"kubespray": {"configuration": shown, "extras": sorted({*extras})}}

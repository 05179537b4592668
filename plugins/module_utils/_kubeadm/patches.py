# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Patches that kubeadm applies to the files and objects that it creates. They are files in one folder.

Sources: kubeadm's help for --experimental-patches of 1.20, kubernetes#110405 (kubeletconfiguration), #124820
(corednsdeployment) and #138090 (kubeproxydaemonset).
"""

from __future__ import annotations

import contextlib
import difflib
import glob
import json
import os
import re
import shutil
import tempfile
from collections.abc import Collection, Iterator, Mapping
from dataclasses import replace
from functools import partial
from pathlib import Path
from typing import Any

from .._common import pod_manifest, versions, yaml_text
from .._common.changes import Change, file_change
from .._common.files import read_text
from .._common.problems import CLUSTER, Problem
from .values import show

FOLDER = "/etc/kubernetes/patches"
KUBELET = "kubeletconfiguration"
COREDNS = "corednsdeployment"
OF_NODE = "kubeletconfigurationzz-kubeadm-ha+merge.json"
"""It has ``cluster_node_kubelet_configuration``. kubeadm applies the files in the order of their names."""
DEFAULTS = "kubeletconfiguration-kubeadm-ha+merge.json"
"""It has the reservations and the times for a shutdown that this node gets, because the user has set none."""

# Targets of patches, with the first minor of kubeadm that supports them.
TARGETS = {
    "etcd": 20,
    "kube-apiserver": 20,
    "kube-controller-manager": 20,
    "kube-scheduler": 20,
    "kubeletconfiguration": 25,
    "corednsdeployment": 31,
    "kubeproxydaemonset": 37,
}
_NAME = re.compile(r"(?P<target>[a-z-]+)(?P<suffix>[A-Za-z0-9._-]*)(\+(?P<type>\w+))?\.(json|yaml)", re.ASCII)


def check(subject: str, patches: Any, version: versions.Version | None, host: str = CLUSTER) -> list[Problem]:
    """All problems of patches.

    Args:
        subject: the name of the variable.
        patches: by file name, the content as text or as YAML data.
        version: the version of kubeadm, or None if it is unknown.
        host: the host of the problems.
    """
    if not isinstance(patches, Mapping):
        expected, action = "a mapping of file names to patches", "See the example in docs/variables.md."
        return [Problem(host, subject, show(patches), expected, action, "InvalidVariable")]
    problems = []
    targets = [target for target, since in TARGETS.items() if version is None or version.minor >= since]
    for name, content in patches.items():
        here = f"{subject}[{name}]"
        match = _NAME.fullmatch(name) if isinstance(name, str) else None
        target = match and next((target for target in targets if match["target"].startswith(target)), None)
        if match is None or target is None or (match["type"] or "merge") not in ("strategic", "merge", "json"):
            written = re.split(r"[+.]", str(name))[0]
            near = difflib.get_close_matches(written, [other for other in targets if other != written], n=1)
            expected = f"target[suffix][+patchtype].json or .yaml, with one of the targets {', '.join(targets)}"
            action = "Use a name such as kube-apiserver0+merge.yaml."
            if near and not written.startswith(tuple(targets)):
                action = f"Did you mean {near[0]}?"
            problems.append(Problem(host, here, "a name that kubeadm ignores", expected, action, "InvalidVariable"))
            continue
        form, word = (list, "a list of operations") if match["type"] == "json" else (dict, "a mapping")
        if not isinstance(content, (str, form)) or not content:
            expected, action = f"{word}, or text", "Write the patch, or remove its name."
            problems.append(Problem(host, here, show(content), expected, action, "InvalidVariable"))
    return problems


def changes(patches: Mapping[str, Any]) -> list[Change]:
    """The changes after which the folder contains exactly these patches."""
    found = added(patches)
    for name in sorted(os.listdir(FOLDER)) if os.path.isdir(FOLDER) else ():
        found += [] if name in patches else _removed(name)
    return found


def added(patches: Mapping[str, Any]) -> list[Change]:
    """The changes after which the folder also has these patches."""
    return [change for name, content in sorted(patches.items()) for change in _written(name, content)]


def of_options(options: Mapping[str, Any]) -> list[Change]:
    """The changes for the options of ``config.NODE_SPEC``. Without ``patches``, other files stay."""
    own = options["kubelet_patch"]
    if options["patches"]:
        return changes(in_options(options))
    return node_changes(own) + default_changes(options.get("kubelet_defaults"))


def in_options(options: Mapping[str, Any]) -> dict[str, Any]:
    """All patches in the options of ``config.NODE_SPEC``, by file name."""
    own = {OF_NODE: options["kubelet_patch"] or None, DEFAULTS: options.get("kubelet_defaults")}
    return {**options["patches"], **{name: fields for name, fields in own.items() if fields is not None}}


def default_changes(fields: Mapping[str, Any] | None) -> list[Change]:
    """The changes after which ``DEFAULTS`` has these fields. With None, it stays as it is."""
    return [] if fields is None else _written(DEFAULTS, fields)


def as_now(name: str) -> Change:
    """The change that later gives a patch its present content again, or removes it if there is none."""
    text = read_text(f"{FOLDER}/{name}")

    def put_back() -> None:
        for change in _removed(name) if text is None else _written(name, text):
            change.apply()

    return Change(f"{FOLDER}/{name}", "", "", put_back)


def node_changes(fields: Mapping[str, Any]) -> list[Change]:
    """The changes after which ``OF_NODE`` has these fields."""
    return _written(OF_NODE, fields) if fields else _removed(OF_NODE)


def removal(names: Collection[str]) -> list[Change]:
    """The changes after which the folder lacks these patches. Their diffs have no content."""
    paths = [path for path in sorted(glob.glob(f"{FOLDER}/*")) if os.path.basename(path) in names]
    return [Change(path, "there", "removed", partial(os.unlink, path)) for path in paths]


def update(removed: Collection[str], new: Mapping[str, Any], *targets: str) -> list[Change]:
    """The changes that remove and write those patches that are for these targets. Their diffs have no content."""
    written = added({name: content for name, content in new.items() if name.startswith(targets)})
    return [
        *(replace(change, before="another content" if change.before else "", after="written") for change in written),
        *removal([name for name in removed if name.startswith(targets)]),
    ]


@contextlib.contextmanager
def staged(removed: Collection[str], new: Mapping[str, Any]) -> Iterator[str]:
    """A temporary folder with the patches that this host has after ``update``."""
    with tempfile.TemporaryDirectory(prefix="kubeadm-ha-") as folder:
        for path in filter(os.path.isfile, glob.glob(f"{FOLDER}/*")):
            if os.path.basename(path) not in removed:
                shutil.copy(path, folder)
        for name, content in new.items():
            Path(folder, os.path.basename(name)).write_text(text_of(content), "utf-8")
        yield folder


def target_of(name: str) -> str:
    return next(target for target in TARGETS if name.startswith(target))


def text_of(content: Any) -> str:
    return content if isinstance(content, str) else json.dumps(content, indent=2, sort_keys=True) + "\n"


def _written(name: str, content: Any) -> list[Change]:
    return list(file_change(f"{FOLDER}/{name}", text_of(content), 0o600))


def _removed(name: str) -> list[Change]:
    path = f"{FOLDER}/{name}"
    return [Change(path, read_text(path) or "", "", lambda: os.unlink(path))] if os.path.isfile(path) else []


def flags(target: str, folder: str = FOLDER) -> list[str]:
    """The names of the flags in this host's patches of a pod."""
    words = [str(value) for _path, value in yaml_text.values_in(_documents(target, folder))]
    return sorted({flag.name for flag in pod_manifest.flags_in(words)})


def have_path(target: str, path: str, folder: str = FOLDER) -> bool:
    """Whether this host's patches of a pod have this path."""
    values = (str(value) for _path, value in yaml_text.values_in(_documents(target, folder)))
    return any(path in (value, value.partition("=")[2]) for value in values)


def kubelet_fields(folder: str = FOLDER, target: str = KUBELET) -> list[str]:
    """The names of the fields that this host's patches of the kubelet set."""
    names: set[str] = set()
    for patch in _documents(target, folder):
        if isinstance(patch, list):  # a JSON patch
            names.update(str(yaml_text.value_at(step, "path")).lstrip("/").partition("/")[0] for step in patch)
        elif isinstance(patch, dict):
            names.update(patch)
    return sorted(names)


def _documents(target: str, folder: str) -> list[Any]:
    """A malformed patch sets nothing, because kubeadm refuses it. A run must be able to replace it."""
    documents = []
    for path in sorted(glob.glob(f"{folder}/{target}*")):
        with contextlib.suppress(yaml_text.Malformed):
            documents += yaml_text.load_all(read_text(path) or "", path)
    return documents


def named_in(node: Mapping[str, Any], patches: Mapping[str, Any]) -> dict[str, Any]:
    """A node's configuration with the folder, if there are patches."""
    return {**node, "patches": {"directory": FOLDER}} if patches else {**node}

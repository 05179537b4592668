# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Find what kubeadm would undo when it writes the static pods, CoreDNS and kube-proxy again.

The installed kubeadm writes them in a dry run. It has the cluster's version, so each difference is a change by hand.
"""

from __future__ import annotations

import glob
import json
import os
import re
import shutil
import subprocess
import tempfile
from collections.abc import Collection, Mapping
from concurrent.futures import ThreadPoolExecutor
from typing import Any, NamedTuple

from .._common import constants, pod_manifest, versions, yaml_text
from .._common.files import find_program, read_text
from .._common.https_json import Document, RequestFailed
from .._common.problems import Problem, Refusal
from .._common.proxy import without_proxy
from .._control_plane import cluster_ca
from .._kubeadm import orderly_stop, patches
from .._kubernetes import components, object_diff
from .._kubernetes.client import KubeApi
from .._kubernetes.kept_changes import ADDONS
from .._node import own_node, static_pods

TARGETS = {"coredns": patches.COREDNS, "kube-proxy": "kubeproxydaemonset"}
FIRST_MINOR = 27  # older phases lack --dry-run or --print-manifest
_VARYING_FOR_ETCD = re.compile(
    r"--(initial-cluster|experimental-|watch-progress-|feature-gates=InitialCorruptCheck=true$)"
)


class Change(NamedTuple):
    """The changes by hand to one object.

    Attributes:
        differences: see ``object_diff.differences``.
        patch: it keeps them, except for the image. It can contain secrets.
        files: patches of the inventory that this host lacks, and that keep further changes.
        error: why the object was not compared.
    """

    differences: list[tuple[str, str, str]]
    patch: Document
    files: dict[str, Any]
    error: str = ""


def observe(api: KubeApi, wanted_patches: Mapping[str, Any]) -> dict[str, Change]:
    """Return the changes by static pod or add-on. It is empty in the middle of an upgrade, where versions differ."""
    cluster = own_node.cluster_configuration(api)
    deployed = components.describe(cluster, api.get(components.PODS)["items"], api.find(components.KUBE_PROXY))
    version = versions.find(deployed["recorded"])
    if not version or {*deployed["control_planes"].values(), deployed["kube_proxy"]} - {"", str(version)}:
        return {}
    try:
        installed = _run("kubeadm", "version", "-o", "short").strip()
    except (OSError, subprocess.SubprocessError):
        installed = "without a version"
    if installed != f"v{version}" or version.minor < FIRST_MINOR:
        return {"static pods and add-ons": Change([], {}, {}, f"kubeadm {installed} cannot show those of {version}")}

    def compare(name: str) -> Change:
        files = {file: content for file, content in wanted_patches.items() if file.startswith(TARGETS.get(name, name))}
        try:
            change = _compare(api, name, cluster, version, {})
            patched = _compare(api, name, cluster, version, files) if files and change.differences else change
        except subprocess.CalledProcessError as error:
            return Change([], {}, {}, f"`{' '.join(error.cmd[:5])}` fails")  # its message can quote a secret
        except (OSError, subprocess.SubprocessError, RequestFailed, LookupError, ValueError, Refusal) as error:
            return Change([], {}, {}, str(error)[:300])
        # A patch that would change something else waits for site.yml.
        return patched if {*patched.differences} < {*change.differences} else change

    names = [*static_pods.NAMES, *ADDONS]
    with ThreadPoolExecutor(3) as pool:
        return dict(zip(names, pool.map(compare, names)))


def describe(api: KubeApi, wanted_patches: Mapping[str, Any]) -> dict[str, Any]:
    """Return ``observe`` without secrets: ``differences``, ``error``, and the ``patch`` as text if it is printable."""
    return {
        name: {
            "differences": change.differences,
            "error": change.error,
            "patch": json.dumps(change.patch) if object_diff.is_printable(change.patch) else "",
        }
        for name, change in observe(api, wanted_patches).items()
        if change.differences or change.error
    }


def coredns_deployment(api: KubeApi, removed: Collection[str] = (), added: Mapping[str, Any] | None = None) -> Document:
    """Return what kubeadm would write with this host's patches, without the removed and with the added ones."""
    cluster = own_node.cluster_configuration(api)
    try:
        version = versions.parse(_run("kubeadm", "version", "-o", "short").strip())
        printed = render("coredns", cluster, version, added or {}, removed)
    except subprocess.SubprocessError:  # its message can quote a secret
        action = f"Check the files in {patches.FOLDER} with `kubeadm init phase addon coredns --print-manifest`."
        problem = Problem("", "CoreDNS", "no manifest from kubeadm", "its Deployment", action, "SettingsRejected")
        raise Refusal([problem]) from None
    return _with_defaults(api, "coredns", "Deployment", printed)


def _with_defaults(api: KubeApi, add_on: str, kind: str, printed: str) -> Document:
    """Return the workload among the printed objects, as the API server would store it."""
    # The output is no YAML stream: messages about patches come first, and CoreDNS has no line break after the dashes.
    _messages, *texts = re.split(r"(?m)^---", printed)
    documents = [yaml_text.load(text, add_on) for text in texts]
    workload = [document for document in documents if document.get("kind") == kind].pop()
    return api.request("PUT", f"{ADDONS[add_on]}?dryRun=All", workload)


def _compare(api: KubeApi, name: str, cluster: str, version: versions.Version, files: dict[str, Any]) -> Change:
    no_change = Change([], {}, files)
    if name in ADDONS:
        if not (present := api.find(ADDONS[name])):
            return no_change
        written = _with_defaults(api, name, present["kind"], render(name, cluster, version, files))
    else:
        manifest = read_text(f"{constants.MANIFESTS}/{name}.yaml")
        if not manifest:
            return no_change
        texts = (manifest, cluster_ca.as_in_rotation(render(name, cluster, version, files)))
        present, written = map(pod_manifest.load, texts)
    present, written = map(object_diff.essence, (present, written))
    present_containers, written_containers = (
        manifest_object["spec"].get("template", manifest_object)["spec"]["containers"]
        for manifest_object in (present, written)
    )
    if name == "etcd":
        _drop_varying_etcd_fields(*(_named(name, one) for one in (present_containers, written_containers)))
    if name == "kube-apiserver":
        _drop_missing_orderly_stop(*(_named(name, one) for one in (present_containers, written_containers)))
    differences = [*object_diff.differences(present, written)]
    # A patch with these fields would keep them at this version.
    versioned_fields = ["image"] if name in ADDONS else ["image", "command"]
    for container in present_containers:
        if container["name"] == name:
            container |= {key: _named(name, written_containers)[key] for key in versioned_fields}
    return Change(differences, object_diff.patch(present, written) if differences else {}, files)


def _named(name: str, containers: list[Document]) -> Document:
    return next((container for container in containers if container["name"] == name), containers[0])


def _drop_missing_orderly_stop(present: Document, written: Document) -> None:
    missing = {f"--{flag}={value}" for flag, value in orderly_stop.FLAGS.items()} - {*present["command"]}
    written["command"] = [argument for argument in written["command"] if argument not in missing]


def _drop_varying_etcd_fields(present: Document, written: Document) -> None:
    """Remove from both containers of etcd what differs without any change by hand.

    A join sets other flags than init. And etcd keeps the manifest of an older kubeadm until its image changes.
    """
    if "readinessProbe" not in present:
        written.pop("readinessProbe", None)
    for container in (present, written):
        flags = [argument for argument in container["command"] if not _VARYING_FOR_ETCD.match(argument)]
        container |= {"image": "", "ports": [], "command": flags}
        for probe in ("livenessProbe", "readinessProbe", "startupProbe"):
            container.get(probe, {}).pop("httpGet", None)


def render(
    name: str, cluster: str, version: versions.Version, files: Mapping[str, Any], removed: Collection[str] = ()
) -> str:
    """Return the manifest that kubeadm would write, with the host's patches and these further ones."""
    with tempfile.TemporaryDirectory(prefix="kubeadm-ha-", dir="/run") as folder:
        for path in filter(os.path.isfile, glob.glob(f"{patches.FOLDER}/*")):
            if os.path.basename(path) not in removed:
                shutil.copy(path, folder)
        for file, content in files.items():
            with open(f"{folder}/{os.path.basename(file)}", "w", encoding="utf-8") as patch:
                patch.write(content if isinstance(content, str) else json.dumps(content))
        init = {
            "apiVersion": yaml_text.load(cluster, "ConfigMap kubeadm-config")["apiVersion"],
            "kind": "InitConfiguration",
            "localAPIEndpoint": static_pods.local_endpoint_of(read_text(constants.POD_MANIFESTS[0]) or ""),
            "nodeRegistration": {"name": own_node.identity(), "criSocket": own_node.cri_socket(version)},
            "patches": {"directory": folder},
        }
        if name in ADDONS:
            phase = ["addon", name, "--print-manifest"]
        elif name == "etcd":
            phase = ["etcd", "local", "--dry-run"]
        else:
            phase = ["control-plane", name.removeprefix("kube-"), "--dry-run"]
        with tempfile.TemporaryDirectory(prefix="kubeadm-ha-", dir="/run") as output:
            command = ("kubeadm", "init", "phase", *phase, "--config=/dev/stdin")
            configuration = f"{json.dumps(init)}\n---\n{cluster}"
            printed = _run(*command, stdin=configuration, KUBEADM_INIT_DRYRUN_DIR=output)
            if name in ADDONS:
                return printed
            return read_text(glob.glob(f"{output}/**/{name}.yaml", recursive=True)[0]) or ""


def _run(program: str, *arguments: str, stdin: str = "", **environment: str) -> str:
    path, variables = find_program(program) or f"/opt/bin/{program}", {**os.environ, **without_proxy(), **environment}
    # pylint: disable-next=ansible-bad-function  # run_command has no timeout
    return subprocess.run(
        [path, *arguments], input=stdin, env=variables, capture_output=True, text=True, check=True, timeout=30
    ).stdout

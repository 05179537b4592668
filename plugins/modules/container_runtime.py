#!/usr/bin/python
# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: container_runtime
short_description: Configure a container runtime for Kubernetes
version_added: 0.1.0
description:
  - Writes the configuration of an installed container runtime for its version, and restarts the service if needed.
  - If the runtime does not work with the new files, restores the old ones and fails.
  - An interrupted run is completed by the next one.
  - containerd's file imports C(/etc/containerd/conf.d/*.toml). A warning names the settings that an imported file
    replaces.
  - Runtimes that other tools have added to containerd's file stay, and so does C(enable_cdi). The original file is kept
    as C(/etc/containerd/config.toml.orig).
  - containerd keeps its folders and its snapshotter, unless the options set others. It also keeps the mirrors, the
    logins and C(enable_selinux) of the original file.
  - Fails if the host is a node that uses another runtime.
author:
  - The kubeadm.ha developers (@kubeadm-ha)
extends_documentation_fragment:
  - kubeadm.ha._attributes
  - kubeadm.ha._attributes.actor
options:
  name:
    description: The container runtime. V(docker) needs Kubernetes before 1.24.
    type: str
    choices: [containerd, crio, docker]
    default: containerd
  version:
    description:
      - The release that the service must run, such as V(2.3.7). For CRI-O, it can be a minor version. Drain a node
        before you change it.
      - containerd's programs must be in C(/opt/containerd-releases/VERSION/bin). The module selects them in a drop-in
        of the unit, and links C(containerd) and C(ctr) in C(/usr/local/bin) to them.
      - CRI-O must be installed with this version. The module restarts it if an older program still runs.
      - If it is not set, the service keeps its programs.
    type: str
    version_added: 1.1.0
  kubernetes_version:
    description: The Kubernetes version.
    type: str
    required: true
  sandbox_image:
    description: The pause image. Not used with V(docker).
    type: str
    required: true
  cgroup_driver:
    description: The cgroup driver. It must be the same for the kubelet.
    type: str
    choices: [systemd, cgroupfs]
    default: systemd
  socket:
    description: Another socket than the default.
    type: str
  cni_bin_dir:
    description: The folder of the CNI plugins. Not used with V(docker).
    type: str
    default: /opt/cni/bin
  registry_mirrors:
    description:
      - Mirrors by registry, in the order in which they are tried. A mirror is a URL, or a mapping of C(endpoint), C(ca)
        (the certificate as text) and C(skip_verify).
      - A path in the URL is put before the names of images. V(docker) supports only mirrors of C(docker.io), without a
        path.
    type: dict
    default: {}
  registry_credentials:
    description:
      - User names and passwords, by the host of the registry or mirror. Not with V(docker).
      - The file that contains them is readable only by root, and no diff shows it.
    type: list
    version_added: 1.0.0
    elements: dict
    default: []
    suboptions:
      registry:
        description: The host, with its port if any.
        type: str
        required: true
      login:
        description: For this registry.
        type: dict
        required: true
        suboptions:
          username:
            description: The user.
            type: str
            required: true
          password:
            description: The password or token.
            type: str
            required: true
  environment:
    description:
      - Environment variables of the service, such as those for a proxy. P(kubeadm.ha.proxy_environment#filter) makes
        them.
    type: dict
    version_added: 1.0.0
    default: {}
  cri_settings:
    description:
      - Settings of containerd's CRI plugin, with their names in containerd 1 (C(plugins."io.containerd.grpc.v1.cri")).
        They also work with later versions.
    type: dict
    default: {}
  settings:
    description:
      - More settings in the format of the runtime's file. They override all others. The file is
        C(/etc/containerd/config.toml), C(/etc/crio/crio.conf.d/90-kubeadm-ha.conf) or C(/etc/docker/daemon.json).
    type: dict
    default: {}
"""

EXAMPLES = r"""
- name: Configure containerd
  kubeadm.ha.container_runtime:
    kubernetes_version: 1.36.2
    sandbox_image: "{{ '1.36.2' | kubeadm.ha.sandbox_image }}"
    registry_mirrors:
      docker.io: [https://mirror.example.com]
"""

RETURN = r"""
version:
  description: The version of the runtime.
  returned: when it is installed
  type: str
  sample: "1.7"
actions:
  description: The changes in their order. In check mode, the planned ones.
  returned: success
  type: list
  elements: str
  sample: [write /etc/containerd/config.toml, restart containerd.service]
"""

import dataclasses
import glob
import os
import re
import socket
import tempfile
from collections.abc import Callable
from typing import Any

from ansible.module_utils.basic import AnsibleModule

from ansible_collections.kubeadm.ha.plugins.module_utils._common import versions, wait
from ansible_collections.kubeadm.ha.plugins.module_utils._common.files import read_text
from ansible_collections.kubeadm.ha.plugins.module_utils._common.outcome import reported
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import Problem, Refusal, refuse
from ansible_collections.kubeadm.ha.plugins.module_utils._node import own_node
from ansible_collections.kubeadm.ha.plugins.module_utils._runtime import (
    container_runtimes,
    containerd_imports,
    containerd_kept,
    runtime_files,
    runtime_releases,
    toml,
)
from ansible_collections.kubeadm.ha.plugins.module_utils._runtime.container_runtimes import CONTAINERD, CRIO, DOCKER
from ansible_collections.kubeadm.ha.plugins.module_utils._system.systemd import Service, ServiceFailed

PATIENCE_SECONDS = 20.0


def installed_version(module: AnsibleModule, command: str, release: str) -> container_runtimes.RuntimeVersion | None:
    """The version of the installed runtime, or None. In check mode, also None if it is not the wanted release yet.

    Raises:
        Refusal: it is another release.
    """
    path = module.get_bin_path(command)
    if path is None:
        return None
    _code, output, _error = module.run_command([path, "--version"], check_rc=True)
    found = runtime_releases.number(output)
    if not release or runtime_releases.fits(found, release):
        return container_runtimes.parse_version(output)
    if module.check_mode:
        return None
    action = "Install this version first, as the role container_runtime does."
    raise Refusal([Problem("this host", path, found or "no version", release, action, "ContainerRuntimeVersion")])


def use_release(name: str, release: str) -> str:
    """Let this module run the programs of containerd's release. Return their folder; empty for those of the package.

    Raises:
        Refusal: the release has another form.
    """
    if release and not re.fullmatch(r"[0-9]+\.[0-9]+(\.[0-9]+)?", release):
        expected = "a release such as 2.3.7"
        raise Refusal([Problem("this host", "version", repr(release), expected, "Correct it.", "InvalidVariable")])
    if name != CONTAINERD:
        return ""
    folder = runtime_releases.FOLDER.format(release) if release else runtime_releases.selected()
    if folder:
        os.environ["PATH"] = f"{folder}:{os.environ.get('PATH', '')}"
    return folder


def lack_of_containerd(module: AnsibleModule, path: str) -> str | None:
    """Why the kubelet cannot use containerd, or None. containerd also runs without its CRI plugin."""
    if not module.get_bin_path("ctr"):
        return None if accepts(path) else f"no answer at {path}"
    code, output, error = module.run_command(["ctr", "--address", path, "plugins", "ls"])
    if code != 0:
        return error.strip() or output.strip()
    state = re.search(r"^io\.containerd\.grpc\.v1\s+cri\s.*?(\S+)\s*$", output, re.MULTILINE)
    if state is None:
        return "no CRI plugin (see disabled_plugins)"
    return None if state[1] == "ok" else f"its CRI plugin in the state {state[1]}"


def lack_of_docker(module: AnsibleModule, _path: str) -> str | None:
    """Why the kubelet cannot use Docker, or None. The kubelet contains dockershim."""
    return None if accepts("/run/docker.sock") else "no answer at /run/docker.sock"


def lack_of_answer(_module: AnsibleModule, path: str) -> str | None:
    """Why the kubelet cannot use another runtime, or None."""
    return None if accepts(path) else f"no answer at {path}"


LACKS: dict[str, Callable[[AnsibleModule, str], str | None]] = {CONTAINERD: lack_of_containerd, DOCKER: lack_of_docker}


def accepts(path: str) -> bool:
    """Whether a process accepts connections at a Unix socket."""
    try:
        with socket.socket(socket.AF_UNIX) as connection:
            connection.settimeout(2)
            connection.connect(path)
        return True
    except OSError:
        return False


def lacking(module: AnsibleModule, name: str, path: str, patience: float) -> str | None:
    """Why the kubelet cannot use the runtime after waiting for it, or None."""
    lack = LACKS.get(name, lack_of_answer)
    return wait.result(lambda: lack(module, path), patience, 0.2, done=lambda found: found is None)


def stale(name: str, files: list[runtime_files.RuntimeFile]) -> list[str]:
    """Files of earlier runs for mirrors and credentials that are no longer needed."""
    wanted = {file.path for file in files}
    found = {path for pattern in container_runtimes.RUNTIMES[name].optional_files for path in glob.glob(pattern)}
    ours = (runtime_files.HEADER, '{\n  "auths"')  # JSON has no comments, but only the collection uses this path
    return sorted(path for path in found - wanted if (read_text(path) or "").startswith(ours))


def dumped(module: AnsibleModule, path: str) -> dict[str, Any]:
    """The settings in a file and its imports, as containerd reads them. Empty for an invalid file."""
    code, output, _error = module.run_command(["containerd", "--config", path, "config", "dump"])
    return toml.load(output) if code == 0 else {}


def dumped_content(module: AnsibleModule, content: str) -> dict[str, Any]:
    """The same for the content of a new file."""
    with tempfile.NamedTemporaryFile("w", suffix=".toml") as candidate:
        candidate.write(content)
        candidate.flush()
        return dumped(module, candidate.name)


def in_effect_of(module: AnsibleModule, content: str) -> dict[str, Any]:
    """The settings below ``plugins`` for the content of a new file."""
    return dumped_content(module, content).get("plugins", {})


def dumped_original(module: AnsibleModule, found: str, now: dict[str, Any]) -> dict[str, Any]:
    """The settings from before the first run. ``found`` is the present file, and ``now`` has its settings."""
    if not found.startswith(runtime_files.HEADER):
        return now
    has_copy = os.path.exists(runtime_files.CONTAINERD_ORIGINAL)
    return dumped(module, runtime_files.CONTAINERD_ORIGINAL) if has_copy else {}


def beside_others(
    module: AnsibleModule, version: container_runtimes.RuntimeVersion, wanted: runtime_files.Wanted
) -> list[runtime_files.RuntimeFile]:
    """containerd's files, with the runtimes that other tools have added, and the settings that a host keeps."""
    files = runtime_files.render(CONTAINERD, version, wanted)
    found, content = read_text(runtime_files.CONTAINERD_CONFIG), files[0].content
    if found not in (None, content):
        now, planned = dumped(module, runtime_files.CONTAINERD_CONFIG), dumped_content(module, content)
        others = containerd_imports.left_out(now.get("plugins", {}), planned.get("plugins", {}))
        wanted = containerd_kept.added(wanted, now=now, planned=planned, original=dumped_original(module, found, now))
        files = runtime_files.render(CONTAINERD, version, dataclasses.replace(wanted, cri_of_others=others))
        content = files[0].content
    if glob.glob(runtime_files.CONTAINERD_DROP_INS):
        alone = in_effect_of(module, re.sub(r"^imports = .*\n", "", content, flags=re.MULTILINE))
        written = toml.load(content)["plugins"]
        replaced = containerd_imports.overridden(written, alone, in_effect_of(module, content))
        if replaced:
            module.warn(
                f"{runtime_files.CONTAINERD_DROP_INS}: found {', '.join(replaced)}, expected the collection's values "
                "[OverriddenSetting]. Remove these settings there. If nvidia-ctk has copied them, run "
                "`nvidia-ctk runtime configure --runtime=containerd` again."
            )
    return files


def warn_of_ignored_logins(module: AnsibleModule, content: str) -> None:
    """containerd ignores settings that it no longer knows, and has announced the end of this one."""
    effective = dumped(module, runtime_files.CONTAINERD_CONFIG).get("plugins", {})
    ignored = containerd_imports.ignored_logins(toml.load(content)["plugins"], effective)
    if effective and ignored:
        module.warn(
            f"containerd config dump: found no login for {', '.join(ignored)}, expected those of "
            "cluster_registry_credentials [IgnoredLogin]. Remove the drop-in that replaces them, or set "
            "cluster_container_runtime_version to a release that reads registry.configs, such as 2.4.3."
        )


def keep_original(service: Service) -> None:
    """Copy the original configuration before the first change."""
    found = read_text(runtime_files.CONTAINERD_CONFIG) or runtime_files.HEADER
    if not found.startswith(runtime_files.HEADER) and not os.path.exists(runtime_files.CONTAINERD_ORIGINAL):
        # It may contain passwords of registries.
        service.write_secret(runtime_files.CONTAINERD_ORIGINAL, found)


def keep(module: AnsibleModule) -> dict[str, Any]:
    """Configure the runtime, and return the module's result."""
    options, name = module.params, module.params["name"]
    kubernetes = versions.parse(options["kubernetes_version"])
    endpoint = container_runtimes.cri_socket(name, kubernetes, options["socket"])
    used = own_node.cri_socket(kubernetes)
    if used and not container_runtimes.same_socket(used, endpoint):
        raise Refusal([container_runtimes.another("this host", used, endpoint)])
    mirrors = container_runtimes.parse_mirrors(options["registry_mirrors"])
    credentials = container_runtimes.parse_credentials(
        {login["registry"]: login["login"] for login in options["registry_credentials"]}
    )
    runtime = container_runtimes.RUNTIMES[name]
    release = options["version"] or ""
    folder = use_release(name, release)
    version = installed_version(module, runtime.command, release)
    if version is None and not module.check_mode:
        raise ServiceFailed(
            f"{name}: found no {runtime.command} in the PATH, expected a program [MissingProgram]. Install {name}."
        )
    shown_version = version or (container_runtimes.parse_version(release) if release else runtime.assumed)
    if version is None:
        module.warn(f"{name} is not installed yet. Check mode shows the files for version {shown_version}.")
    problems = container_runtimes.incompatible("this host", name, shown_version, kubernetes)
    if name == DOCKER:
        problems += container_runtimes.refused_by_docker("this host", mirrors)
    refuse(problems)
    for problem in container_runtimes.deprecated("this host", f"{name}://{shown_version}", kubernetes):
        module.warn(str(problem))
    wanted = runtime_files.Wanted(
        sandbox_image=options["sandbox_image"],
        cgroup_driver=options["cgroup_driver"],
        socket=endpoint,
        cni_bin_dir=options["cni_bin_dir"],
        mirrors=mirrors,
        credentials=credentials,
        cri=options["cri_settings"],
        settings=options["settings"],
        crio_base=next(iter(glob.glob(runtime_files.CRIO_PACKAGE_CONFIG)), ""),
    )
    if name == CONTAINERD and version:
        files = beside_others(module, version, wanted)
    else:
        files = runtime_files.render(name, shown_version, wanted)
    service = Service(module, runtime.service)
    path = container_runtimes.socket_path(endpoint)
    try:
        if folder:  # first, because a new containerd reads an old configuration, but not the other way round
            service.write(runtime_releases.DROP_IN, runtime_releases.drop_in(folder, runtime_releases.arguments()))
        if name == CONTAINERD:
            keep_original(service)
            service.reads(glob.glob(runtime_files.CONTAINERD_DROP_INS))
        for file in files:
            service.write(
                file.path,
                file.content,
                validate=file.validate if version else (),
                read_at_start=file.read_at_start,
                secret=file.secret,
            )
        proxy = runtime_files.proxy_file(runtime.service, options["environment"])
        if proxy.content:
            service.write(proxy.path, proxy.content)
        else:
            service.remove(proxy.path)
        for old in stale(name, files):
            service.remove(old, read_at_start=name == CRIO)
        service.settle(enabled=True, started=True, follows_program=bool(release))
        found = None if module.check_mode else lacking(module, name, path, PATIENCE_SECONDS if service.actions else 0.0)
        if found and not service.actions:
            service.act(f"restart {runtime.service}", "systemctl", "restart", runtime.service)
            found = lacking(module, name, path, PATIENCE_SECONDS)
        if found:
            service.fail(f"{found} after {', '.join(service.actions)}")
    except ServiceFailed as error:
        restored = not module.check_mode and service.roll_back()
        raise ServiceFailed(f"{error}" + ("\nIts old files were restored." if restored else "")) from error
    if name == CONTAINERD and credentials and not module.check_mode:
        warn_of_ignored_logins(module, files[0].content)
    if folder:
        service.actions += [f"link {link}" for link in runtime_releases.link(folder, check_mode=module.check_mode)]
    result: dict[str, Any] = {"changed": bool(service.actions), "actions": service.actions, "diff": service.diffs}
    return {**result, "version": str(version)} if version else result


def main() -> None:
    module = AnsibleModule(
        argument_spec={
            "name": {"type": "str", "choices": list(container_runtimes.RUNTIMES), "default": CONTAINERD},
            "version": {"type": "str"},
            "kubernetes_version": {"type": "str", "required": True},
            "sandbox_image": {"type": "str", "required": True},
            "cgroup_driver": {"type": "str", "choices": ["systemd", "cgroupfs"], "default": "systemd"},
            "socket": {"type": "str"},
            "cni_bin_dir": {"type": "str", "default": "/opt/cni/bin"},
            "registry_mirrors": {"type": "dict", "default": {}},
            "registry_credentials": {
                "type": "list",
                "elements": "dict",
                "default": [],
                "options": {
                    "registry": {"type": "str", "required": True},
                    "login": {
                        "type": "dict",
                        "required": True,
                        "options": {
                            "username": {"type": "str", "required": True},
                            "password": {"type": "str", "required": True, "no_log": True},
                        },
                    },
                },
            },
            "environment": {"type": "dict", "default": {}},
            "cri_settings": {"type": "dict", "default": {}},
            "settings": {"type": "dict", "default": {}},
        },
        supports_check_mode=True,
    )
    with reported(module):
        result = keep(module)
    module.exit_json(**result)


if __name__ == "__main__":
    main()

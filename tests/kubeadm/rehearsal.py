# SPDX-License-Identifier: GPL-3.0-or-later
"""A control plane without a kubelet, in its own namespaces, and rehearsals of a restore on it.

Its files have their usual paths, but are in memory. test_rehearsal.py starts this program, and reads its last line.
"""

from __future__ import annotations

import json
import os
import shutil
import signal
import subprocess
import sys
import time
from collections.abc import Callable, Mapping
from pathlib import Path
from typing import Any

import yaml

from ansible_collections.kubeadm.ha.plugins.action import open_snapshot
from ansible_collections.kubeadm.ha.plugins.module_utils._common import age, constants, wait
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import Refusal
from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes import client
from ansible_collections.kubeadm.ha.plugins.module_utils._node import stopped_pods
from ansible_collections.kubeadm.ha.plugins.module_utils._pki import sealing
from ansible_collections.kubeadm.ha.plugins.module_utils._snapshot import decryption, rehearsal
from ansible_collections.kubeadm.ha.plugins.modules import cluster_snapshot

ADDRESS = "192.0.2.1"
SNAPSHOT, KEY = "/run/cluster.tar.age", "/run/key.txt"
SECRETS = "/api/v1/namespaces/default/secrets"
CONFIG_MAPS = "/api/v1/namespaces/kube-system/configmaps"
SECONDS = 240.0


def run(command: list[Any], environ_update: Mapping[str, str] | None = None) -> tuple[int, str, str]:
    """Run a command as modules do."""
    environment = {**os.environ, **(environ_update or {})}
    done = subprocess.run(command, capture_output=True, text=True, env=environment, check=False)
    return done.returncode, done.stdout, done.stderr


def until(condition: Callable[[], bool]) -> None:
    assert wait.until(condition, SECONDS)


def prepare(kubeadm: str, configuration: str) -> None:
    """Write the files of a control plane."""
    subprocess.run(["mount", "--make-rprivate", "/"], check=True)
    subprocess.run(["mount", "-t", "tmpfs", "tmpfs", "/run"], check=True)
    for folder in ("/etc", "/var"):
        layers = {"lowerdir": folder, "upperdir": f"/run/changed{folder}", "workdir": f"/run/work{folder}"}
        for layer in (layers["upperdir"], layers["workdir"]):
            os.makedirs(layer)
        options = ",".join(f"{name}={value}" for name, value in layers.items())
        subprocess.run(["mount", "-t", "overlay", "overlay", "-o", options, folder], check=True)
    subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
    subprocess.run(["ip", "address", "add", ADDRESS, "dev", "lo"], check=True)
    Path("/run/kubeadm.yaml").write_text(configuration, encoding="utf-8")
    for phase in ("certs all", "kubeconfig all", "etcd local", "control-plane apiserver"):
        command = [kubeadm, "init", "phase", *phase.split(), "--config=/run/kubeadm.yaml"]
        subprocess.run(command, check=True, stdout=sys.stderr)
    if os.path.exists(constants.SUPER_ADMIN_CONF):
        os.replace(constants.SUPER_ADMIN_CONF, constants.ADMIN_CONF)  # admin.conf has no rights yet


def start(programs: Mapping[str, str]) -> None:
    """Start etcd and the API server with the flags in their manifests."""
    for pod, folder in programs.items():
        manifest = yaml.safe_load(Path(stopped_pods.manifest(pod)).read_text(encoding="utf-8"))
        command = manifest["spec"]["containers"][0]["command"]
        subprocess.Popen([f"{folder}/{pod}", *command[1:]], stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
    until(client.local_is_ready)


def create_secret(name: str) -> None:
    client.local_admin().create(SECRETS, {"metadata": {"name": name}, "stringData": {"value": name}})


def rehearse() -> int:
    """Start a rehearsal in another process, because modules are processes too. It writes its result to a file."""
    public_key = sealing.request(decryption.KEY)
    _manifest, file_key = open_snapshot.read_manifest(SNAPSHOT, KEY, "")
    header = age.encrypt_header(file_key, public_key).decode()
    process = os.fork()
    if process:
        return process
    result: dict[str, Any] = {}
    copy = shutil.copy(SNAPSHOT, f"{SNAPSHOT}.copy")
    try:
        work = rehearsal.Rehearsal(rehearsal.look(), run, SECONDS)
        result = {**rehearsal.result(work.work(copy, header)), "seconds": work.seconds}
    except Refusal as error:
        result = {"refused": [problem.code for problem in error.problems]}
    finally:
        Path("/run/result").write_text(json.dumps(result), encoding="utf-8")
        os._exit(0)


def rehearsal_result() -> dict[str, Any]:
    os.waitpid(rehearse(), 0)
    return dict(json.loads(Path("/run/result").read_text(encoding="utf-8")))


def remains() -> list[str]:
    """The leftovers of a rehearsal: its folder and its processes."""
    programs = [name for name in (rehearsal.ETCD, rehearsal.API_SERVER) for _pid in stopped_pods.pids(name)[1:]]
    return [*programs, *([rehearsal.FOLDER] if os.path.exists(rehearsal.FOLDER) else [])]


def remains_after_kill() -> bool:
    """Kill a rehearsal while its API server starts. Return whether anything remains afterwards."""
    process = rehearse()
    until(lambda: rehearsal.API_SERVER in remains())
    os.kill(process, signal.SIGKILL)
    os.waitpid(process, 0)
    deadline = time.monotonic() + 10
    while remains() and time.monotonic() < deadline:
        time.sleep(0.1)
    return bool(remains())


def main() -> None:
    arguments = json.loads(sys.argv[1])
    prepare(arguments["kubeadm"], arguments["configuration"])
    start(arguments["programs"])
    # A snapshot is refused if etcd has no object of kubeadm.
    client.local_admin().create(CONFIG_MAPS, {"metadata": {"name": "kubeadm-config"}})
    for name in ("a", "b"):
        create_secret(name)
    identity = age.new_identity()
    Path(KEY).write_text(identity, encoding="ascii")
    options = {"dest": SNAPSHOT, "public_key": age.recipient_of(identity), "timeout_seconds": 10}
    cluster_snapshot.take(options, check_mode=False)
    create_secret("c")
    results: dict[str, Any] = {
        "result": rehearsal_result(),
        "remains": remains(),
        "remains_after_kill": remains_after_kill(),
    }
    client.local_admin().get(f"{SECRETS}/c")
    print(json.dumps(results))


if __name__ == "__main__":
    main()

# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs the program that KUBEONE names on the lab's hosts. The manifest is that of KubeOne 1.12.

KubeOne is spared its add-ons, the routes of pods, and the repositories. The wrappers in ``kubeone_hosts`` give it the
settings that containers need.
"""

import os
import shlex
from pathlib import Path

import yaml
from kubelab.settings import HOSTS, STATE
from measuring import run
from release import RELEASE
from support import host

PROGRAM = Path(os.environ["KUBEONE"]).absolute() if os.environ.get("KUBEONE") else None
FILES = Path(__file__).with_name("kubeone_hosts")


def prepare(name, nodes):
    """Prepare a new host. It gets routes to the pods of these nodes."""
    for wrapper in (FILES / "wrappers").iterdir():
        path = f"/usr/local/sbin/{wrapper.name}"
        host(name).check_output(f"printf %s {shlex.quote(wrapper.read_text())} >{path} && chmod +x {path}")
    numbers = [HOSTS[node].address.rpartition(".")[2] for node in (name, *nodes)]
    script = ["bash", "-c", (FILES / "prepare").read_text(), "prepare", RELEASE.etcd["imageTag"], *numbers]
    host(name).check_output(shlex.join(script))
    use_repository(name, RELEASE.version)


def use_repository(name, version):
    host(name).check_output(f"use-repository {version.rpartition('.')[0]}")


def apply(folder, version, endpoint, control_planes, workers):
    def hosts(names):
        key = str(STATE / "id_ed25519")
        return [{"hostname": name, "privateAddress": HOSTS[name].address, "sshPrivateKeyFile": key} for name in names]

    manifest = {
        "apiVersion": "kubeone.k8c.io/v1beta2",
        "kind": "KubeOneCluster",
        "name": "lab",
        "versions": {"kubernetes": version},
        "apiEndpoint": {"host": endpoint},
        "cloudProvider": {"none": {}},
        "clusterNetwork": {"cni": {"external": {}}},
        "features": {"metricsServer": {"enable": False}, "nodeLocalDNS": {"deploy": False}},
        "systemPackages": {"configureRepositories": False},
        "controlPlane": {"hosts": hosts(control_planes)},
        "staticWorkers": {"hosts": hosts(workers)},
    }
    (folder / "kubeone.yaml").write_text(yaml.safe_dump(manifest))
    run(PROGRAM, "apply", "--manifest", "kubeone.yaml", "--auto-approve", tree=folder)

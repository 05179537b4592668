# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs the checkout of kubespray that KUBESPRAY names on the lab's hosts, with the lab as its only server.

The lab lacks Calico, so plain commands configure a bridge first. kubespray gets Debian's builds of containerd 2
and runc as its downloads. The benchmark spares it this work. The variables are those of kubespray 2.30.
"""

from __future__ import annotations

import contextlib
import hashlib
import json
import os
import re
import resource
import shutil
import subprocess
import sys
import tarfile
import urllib.request
from pathlib import Path

import containerd2
import yaml
from kubelab import chroot
from kubelab.artifacts.images import Image
from kubelab.settings import CONTROLLER_ADDRESS, HOSTS, REGISTRY_PORT, STATE, cache_directory
from release import RELEASE, variables
from support import host, playbook, served, succeed

CHECKOUT = Path(os.environ["KUBESPRAY"]).absolute() if os.environ.get("KUBESPRAY") else None
REGISTRY = f"{CONTROLLER_ADDRESS}:{REGISTRY_PORT}"
ETCD = "3.5.26"
OPEN_FILES = min(65535, resource.getrlimit(resource.RLIMIT_NOFILE)[1] - 1)

FOR_THE_LAB = {
    **{f"{name}_image_repo": REGISTRY for name in ("gcr", "docker", "quay", "github")},
    **{name: [CONTROLLER_ADDRESS] for name in ("upstream_dns_servers", "nameservers", "ntp_servers")},
    **dict.fromkeys(("deploy_container_engine", "download_container", "enable_nodelocaldns"), False),
    **dict.fromkeys(("enable_dns_autoscaler", "kubelet_fail_swap_on", "kubelet_protect_kernel_defaults"), False),
    "ansible_user": "root",
    "ansible_ssh_common_args": f"-F {STATE / 'ssh_config'}",
    "etcd_version": ETCD,
    "nginx_image_tag": "lab",
    "kube_network_plugin": "cni",
    "resolvconf_mode": "none",
    "kube_proxy_mode": "iptables",
    "kube_proxy_conntrack_max_per_core": 0,
    "kubelet_swap_behavior": "NoSwap",
    "kubeadm_ignore_preflight_errors": ["SystemVerification"],
    "auto_renew_certificates": True,
}
# The lab's mirror has only the packages that a cluster needs. PREPARE installs them.
PACKAGES = {"pkgs": {"openssl": []}, "pkgs_to_remove": {}}

PREPARE = """
mkdir -p /etc/systemd/system/etcd.service.d /etc/bash_completion.d
# The lab's etcd does not tell systemd that it is ready.
printf '[Service]\\nType=exec\\n' > /etc/systemd/system/etcd.service.d/lab.conf
curl -sSf $CRICTL | tar -xz -C /usr/local/bin
echo 'runtime-endpoint: unix:///run/containerd/containerd.sock' > /etc/crictl.yaml
curl -sSf $FILES/nginx.tar | ctr --namespace k8s.io images import -
apt-get install -qq -y python3-apt iptables conntrack socat openssl iputils-ping ebtables >/dev/null </dev/null
"""


def subnet(name):
    return f"10.233.{64 + list(HOSTS).index(name)}.0/24"


def bridge(name):
    """Give a host the configuration of its pod network."""
    import bare  # it reads the variables of the running lab

    text = bare.conflist(subnet(name))
    host(name).check_output("mkdir -p /etc/cni/net.d && echo %s > /etc/cni/net.d/10-own.conflist", text)


def routes(*names):
    for name in names:
        others = (f"ip route replace {subnet(one)} via {HOSTS[one].address}" for one in names if one != name)
        host(name).check_output(" && ".join(others) or "true")


def _ansible():
    """The folder of the release of Ansible that the checkout needs."""
    requirements = CHECKOUT / "requirements.txt"
    folder = cache_directory() / f"kubespray-{hashlib.sha256(requirements.read_bytes()).hexdigest()[:12]}"
    if not (folder / "installed").exists():
        subprocess.run([sys.executable, "-m", "venv", folder], check=True)
        subprocess.run([folder / "bin/pip", "install", "--quiet", "--requirement", requirements], check=True)
        (folder / "installed").touch()
    return folder / "bin"


def _write_files(folder, release):
    """The archive of etcd, a stand-in for the programs that it does not install, and an image of Debian's nginx."""
    with tarfile.open(folder / "etcd.tar.gz", "w:gz", compresslevel=1, dereference=True) as archive:
        for name in ("etcd", "etcdctl", "etcdutl"):
            archive.add(release.programs / name, f"etcd-v{ETCD}-linux-amd64/{name}")
    with tarfile.open(folder / "unused.tar.gz", "w:gz") as archive:
        archive.addfile(tarfile.TarInfo("unused"))
    subprocess.run(["apt-get", "download", "-qq", "nginx", "libnginx-mod-stream"], cwd=folder, check=True)
    for package in folder.glob("*.deb"):
        subprocess.run(["dpkg", "--extract", package, folder / "nginx"], check=True)
    program, module = "usr/sbin/nginx", "usr/lib/nginx/modules/ngx_stream_module.so"
    files = {name: folder / "nginx" / name for name in (program, module)}
    libraries = subprocess.run(["ldd", files[program]], capture_output=True, text=True, check=True).stdout
    files |= {path[1:]: Path(path).resolve() for path in re.findall(r"(/\S+) \(0x", libraries)}
    for name, text in {
        "etc/passwd": "root:x:0:0::/:/x\nnobody:x:65534:65534::/:/x\n",
        "etc/group": "root:x:0:\nnogroup:x:65534:\n",
        "var/log/nginx/error.log": "",
        "var/lib/nginx/empty": "",
    }.items():
        files[name] = folder / Path(name).name
        files[name].write_text(text)
    command = [f"/{program}", "-g", f"daemon off; load_module /{module};"]
    Image(f"{REGISTRY}/library/nginx:lab", files, entrypoint=command).write(folder / "nginx.tar")


def _runtime(folder, files):
    """Write what kubespray needs to install containerd. Return the addresses by program, and the variables."""
    release = containerd2.pack(folder)
    chroot.make(folder / "runc", folder / "debian.log", "extract", ["runc"])
    with tarfile.open(folder / "nerdctl.tar.gz", "w:gz", dereference=True) as archive:
        archive.add(shutil.which("true"), "nerdctl")  # it would only pull images
    paths = {
        "containerd": next(folder.glob("server/*/*.tar.gz")).relative_to(folder),
        "runc": "runc/usr/sbin/runc",
        "nerdctl": "nerdctl.tar.gz",
    }
    return {name: f"{files}/{path}" for name, path in paths.items()}, {
        "deploy_container_engine": True,
        "containerd_version": release,
        # Without CAP_SYS_RESOURCE, no host can lower an OOM score, or raise a limit of this machine.
        "containerd_extra_runtime_args": {"restrict_oom_score_adj": True},
        "containerd_base_runtime_spec_rlimit_nofile": OPEN_FILES,
    }


def _downloads(files, of_runtime, version):
    """The variables with the addresses and checksums of all that it downloads."""
    lab = variables()
    programs = f"{lab['cluster_release_url']}/v{version}/bin/linux/amd64"
    urls = {name: f"{programs}/{name}" for name in ("kubelet", "kubectl", "kubeadm")}
    urls |= dict.fromkeys(("runc", "containerd", "nerdctl"), f"{files}/unused.tar.gz") | of_runtime
    urls["etcd"] = f"{files}/etcd.tar.gz"
    urls["cni"] = "{cluster_cni_plugins_url}/{0}/cni-plugins-linux-amd64-{0}.tgz".format(
        lab["cluster_cni_plugins_version"], **lab
    )
    urls["crictl"] = "{cluster_crictl_url}/{0}/crictl-{0}-linux-amd64.tar.gz".format(
        lab["cluster_crictl_version"], **lab
    )
    found = dict.fromkeys(("github_url", "dl_k8s_io_url", "storage_googleapis_url", "get_helm_url"), files)
    for name, url in urls.items():
        with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(url) as content:
            checksum = f"sha256:{hashlib.file_digest(content, 'sha256').hexdigest()}"
        found[f"{name}_download_url"] = url
        found |= {f"{name}_{kind}_checksum": checksum for kind in ("binary", "archive")}
    return found


class Kubespray:
    """An inventory of kubespray in a folder, and its playbooks."""

    def __init__(self, folder, files, with_runtime, version):
        self._version = version
        self.folder, self.inventory = folder, folder / "inventory.yml"
        urls, self._runtime = _runtime(folder / "files", files) if with_runtime else ({}, {})
        self._files, self._downloads, self._ansible = files, _downloads(files, urls, version), _ansible()

    def prepare(self, control_planes, workers, **of_workers):
        """Write the inventory, and prepare those of its hosts that are not nodes yet."""
        import bare  # it reads the variables of the running lab

        def hosts(names, more):
            own = ("ansible_host", "ip", "access_ip")
            return {"hosts": {name: dict.fromkeys(own, HOSTS[name].address) | more for name in names}}

        groups = {"kube_control_plane": hosts(control_planes, {}), "kube_node": hosts(workers, of_workers)}
        groups["etcd"] = {"children": {"kube_control_plane": None}}
        common = FOR_THE_LAB | {"kube_version": self._version} | self._downloads | self._runtime
        everything = {"children": groups, "vars": common}
        self.inventory.write_text(yaml.safe_dump({"all": everything}, sort_keys=False))
        new = [
            name for name in (*control_planes, *workers) if not host(name).file("/etc/kubernetes/kubelet.env").exists
        ]
        script = f"set -e\nmkdir -p /etc/containerd\n{bare.CONTAINERD}{PREPARE}"
        if self._runtime:
            script = f"set -e{PREPARE}dpkg --remove containerd runc\nrm -r /etc/containerd"
        given = {"FILES": self._files, "CRICTL": self._downloads["crictl_download_url"]}
        bare.in_parallel(lambda name: (bare.ssh(name, script, **given), bridge(name)), new)
        routes(*control_planes, *workers)

    def upgrade_arguments(self, version):
        """The arguments of upgrade-cluster.yml, for an inventory without the container runtime."""
        return "-e", json.dumps({"kube_version": version, **_downloads(self._files, {}, version)})

    def export(self):
        """Run export.yml, and return its folder."""
        of_lab = {
            name: value for name, value in variables().items() if re.search("_url|(l|ns|m)_version|_errors", name)
        }
        folder = self.folder / "exported"
        given = json.dumps({**of_lab, "export_path": str(folder)})
        succeed(playbook("-b", "-e", given, inventory=self.inventory, book="playbooks/export.yml", searched=False))
        return folder

    def play(self, book, *argv):
        environment = {
            **{name: value for name, value in os.environ.items() if not name.startswith(("ANSIBLE_", "PYTHON"))},
            "PATH": f"{self._ansible}:{os.environ['PATH']}",
            "ANSIBLE_CACHE_PLUGIN_CONNECTION": str(self.folder / "facts"),
            "ANSIBLE_SSH_ARGS": "-o ControlMaster=auto -o ControlPersist=120s",
            "ANSIBLE_FORKS": "50",  # as in our ansible.cfg
        }
        command = [self._ansible / "ansible-playbook", book, "-i", self.inventory, "-b", "-e", json.dumps(PACKAGES)]
        log = STATE / "logs" / "kubespray.log"
        with log.open("a") as stream:
            streams = {"stdin": subprocess.DEVNULL, "stdout": stream, "stderr": stream}
            if subprocess.run([*command, *argv], cwd=CHECKOUT, env=environment, check=False, **streams).returncode:
                sys.exit(f"{book} of kubespray failed: see {log}")


@contextlib.contextmanager
def ready(folder, with_runtime=False, release=RELEASE):
    """kubespray, with a server for its downloads. It needs a running lab, and installs this release."""
    if not CHECKOUT or not (CHECKOUT / "cluster.yml").is_file():
        sys.exit(f"KUBESPRAY must name a checkout of kubespray, with its cluster.yml. It is {CHECKOUT or 'not set'}.")
    (folder / "files").mkdir()
    _write_files(folder / "files", release)
    with served(folder / "files") as files:
        yield Kubespray(folder, files, with_runtime, release.version)

# SPDX-License-Identifier: GPL-3.0-or-later
"""The virtual machine, ready to join a cluster."""

import subprocess

import testinfra
from support import STATE, host, lab

MACHINE = "vm1"
SSH = STATE / "vm" / "ssh_config"
IMAGES = ("kube-proxy", "coredns", "pause")


def copy_images(control_plane) -> None:
    """Copy a worker's images from the control plane. The machine reaches no registry."""
    present = host(control_plane).check_output("ctr --namespace k8s.io images list --quiet").split()
    names = [image for image in present if image.rpartition("/")[2].startswith(IMAGES)]
    sent = ["ssh", "-F", STATE / "ssh_config", control_plane, "ctr --namespace k8s.io images export -", *names]
    received = ["ssh", "-F", SSH, MACHINE, "ctr --namespace k8s.io images import -"]
    with subprocess.Popen(sent, stdout=subprocess.PIPE) as source:
        subprocess.run(received, stdin=source.stdout, stdout=subprocess.DEVNULL, check=True)
    assert source.returncode == 0


def as_worker(control_plane):
    """The machine on the lab's network, with containerd and its images."""
    try:
        lab("vm", "up", "--in-lab")
        found = testinfra.get_host(f"ssh://{MACHINE}", ssh_config=str(SSH))
        resolvers = host(control_plane).file("/etc/resolv.conf").content_string
        found.check_output(f"resize2fs /dev/nvme0n1 && echo '{resolvers}' > /etc/resolv.conf")
        found.check_output("apt-get update && apt-get install --yes --no-install-recommends containerd")
        copy_images(control_plane)
        yield found
    finally:
        lab("vm", "down")

# SPDX-License-Identifier: GPL-3.0-or-later
"""Compare Leases of kube-vip on a busy machine: how fast the address moves, and how often it moves without need."""

import contextlib
import os
import subprocess
import tempfile
import time
from pathlib import Path

from kubelab import stack
from support import api, eventually, host, import_images, lab, playbook, rewritten, succeed
from traffic import Writer

HOSTS = ("cp1", "cp2", "cp3")
ADDRESS = "10.210.0.10"
MANIFEST = "/etc/kubernetes/manifests/kube-vip.yaml"
LEASES = ((10, 7), (7, 5), (5, 3))
"""The duration and the deadline for a renewal, in seconds."""
REPETITIONS = 2


def archives():
    return sorted(stack.folder(stack.KUBE_VIP).glob("*.tar"))


def build():
    def change(everything):
        everything["children"] = {"control_plane": {"hosts": dict.fromkeys(HOSTS)}}
        everything["vars"] |= {"cluster_virtual_ip_provider": "kube-vip", "cluster_control_plane_schedulable": True}

    lab("down")
    lab("up", *HOSTS)
    import_images(HOSTS, archives())
    with tempfile.TemporaryDirectory() as folder:
        succeed(playbook(inventory=rewritten(Path(folder), change)))


def holders():
    return [name for name in HOSTS if host(name).check_output(f"ip -oneline address show to {ADDRESS}")]


def process(name):
    return host(name).run("pgrep -x kube-vip").stdout


def settle(duration):
    runs = f"grep -qzx vip_leaseduration={duration} /proc/$(pgrep -x kube-vip)/environ"
    ready = "kubectl --kubeconfig /etc/kubernetes/controller-manager.conf get --raw /readyz"
    eventually(lambda: all(host(name).run(f"{runs} && {ready}").rc == 0 for name in HOSTS), "all hosts can serve")
    eventually(lambda: len(holders()) == 1 and api().nodes(), "one host has the address")


def configure(duration, deadline):
    edits = {"vip_leaseduration": duration, "vip_renewdeadline": deadline}
    script = ";".join(f'/name: {name}/{{n;s/".*"/"{seconds}"/}}' for name, seconds in edits.items())
    for name in HOSTS:
        host(name).check_output(f"sed '{script}' {MANIFEST} >/etc/new && mv /etc/new {MANIFEST}")


@contextlib.contextmanager
def busy_processors():
    loops = [subprocess.Popen(["sh", "-c", "while :; do :; done"]) for _number in range(os.cpu_count())]
    try:
        yield
    finally:
        for loop in loops:
            loop.kill()
            loop.wait()


def lose_holder():
    """Return the longest gap between two writes."""
    (holder,) = holders()
    with busy_processors(), Writer("lost", per_second=4) as writer:
        lab("cut", holder)
        writer.goes_on()
    lab("heal", holder)
    return writer.longest_gap


def stall_etcd():
    """Stop all members for three seconds, as a shared disk can. Return the gap, and whether the holder has ended."""
    (holder,) = holders()
    former = process(holder)
    with busy_processors(), Writer("stalled", per_second=4) as writer:
        start = int(time.time()) + 3
        pause = (
            f"until [ $(date +%s) -ge {start} ]; do sleep .05; done; pkill -STOP -x etcd; sleep 3; pkill -CONT -x etcd"
        )
        for name in HOSTS:
            host(name).check_output(f"({pause}) >/dev/null 2>&1 &")
        time.sleep(12)
        writer.goes_on()
    return writer.longest_gap, process(holder) != former


def measure():
    """Return the gaps after the loss of the holder by the duration of the Lease, and print all results."""
    build()
    gaps = {}
    for duration, deadline in LEASES:
        configure(duration, deadline)
        for _number in range(REPETITIONS):
            settle(duration)
            stalled, has_ended = stall_etcd()
            settle(duration)
            gaps.setdefault(duration, []).append(lose_holder())
            outcome = "ends" if has_ended else "stays"
            results = f"lost holder {gaps[duration][-1]:.1f} s; stalled etcd {stalled:.1f} s, the holder {outcome}"
            print(f"Lease {duration} s: {results}", flush=True)
    return gaps

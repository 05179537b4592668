# SPDX-License-Identifier: GPL-3.0-or-later
"""Measures the performance goals. Each is a ratio of two measurements in the same run.

It removes the lab and boots a new one. Ratios are higher on slow processors, because Ansible needs more computing time
than plain commands. So compare only results from the same machine and day. The arguments are names of parts; without
any, all run. With KUBESPRAY or KUBEONE, only these comparisons run. The part `unchanged` runs only by its name. It uses
the cluster of `make cluster`, and leaves it running.
"""

from __future__ import annotations

import contextlib
import dataclasses
import json
import re
import shutil
import statistics
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

import add_ons
import distance
import drains
import hosts as many_hosts
import kubeone
import kubespray
import leases
import nodes as many_nodes
import over_kubeone
import over_kubespray
import pods as many_pods
import simulation
import sites
from kubelab.artifacts.images import Image
from kubelab.settings import TOPOLOGIES
from measuring import Figure, lab, plain_commands, run, say, seconds, site, table, with_load
from owner import create_owner
from release import RELEASE, newest
from support import INVENTORY, ROOT, STATE, api, cluster_id, executions, extended, host, rewritten

DEAD = "cp3"
NEW = "w3"
RELEASED = "fbac968f"
# With a virtual IP, site.yml waits for the load balancers before it starts nodes. The plain commands do not wait.
INSTALL_LIMITS = {"stacked": 2.5, "external_etcd": 2.5}
# The plain commands start with the name of the dead host. recover.yml first has to find it. It also takes a snapshot,
# updates the load balancers and verifies the result. This is half of its time.
REPLACE_LIMIT = 3.5
UPGRADE_LIMIT = 1.3
ADD_WORKER_LIMIT = 5.5
NOOP_LIMIT = 6
# A run that prepares all hosts again takes four times as long.
NEXT_RUN_LIMIT = 1.5
# The settings of a cluster that plain commands built.
PLAIN_CLUSTER = {
    "cluster_control_plane_endpoint": "10.210.0.11:6443",
    "cluster_virtual_ip": "",
    "cluster_network": "none",
}
ENCRYPTED = "cluster_encryption=secretbox"
# An interpreter for modules. It records the seconds and the memory of the one that writes the Secrets again.
MEASURED_PYTHON = """#!/usr/bin/python3
import resource, subprocess, sys, time
begin = time.monotonic()
done = subprocess.run(["/usr/bin/python3", *sys.argv[1:]], stdout=subprocess.PIPE)
if b'"rewritten"' in done.stdout:
    with open("/run/rewrite", "w") as file:
        print(time.monotonic() - begin, resource.getrusage(resource.RUSAGE_CHILDREN).ru_maxrss / 1024, file=file)
sys.stdout.buffer.write(done.stdout)
sys.exit(done.returncode)
"""
EACH_MODULE = MEASURED_PYTHON.replace("""b'"rewritten"' in""", "").replace('"w"', '"a"')

# Values of 20 kB, outside of the API server's keys. Three caches of 1 GB would measure the API servers instead.
# It sends gRPC, because etcd needs minutes to read so much JSON.
FILL_ETCD = """
import os, subprocess, sys
os.chdir("/etc/kubernetes/pki/etcd")
curl = "curl -sSi --http2 --cacert ca.crt --cert server.crt --key server.key -H content-type:application/grpc"
curl += " --data-binary @- https://127.0.0.1:2379/etcdserverpb.KV/Txn"
def field(number, data):
    size = len(data)
    return bytes([number << 3 | 2, size & 127 | 128, size >> 7 & 127 | 128, size >> 14]) + data
for megabyte in range(int(sys.argv[1]), int(sys.argv[2])):
    puts = (field(1, f"/bench/{megabyte}/{number}".encode()) + field(2, os.urandom(20_000)) for number in range(50))
    message = b"".join(field(2, field(2, put)) for put in puts)
    answer = subprocess.check_output(curl.split(), input=len(message).to_bytes(5, "big") + message)
    assert b"grpc-status: 0" in answer, answer
"""


def new_lab(topology: str) -> None:
    lab("down")
    lab("up", "--topology", topology)


def build_bare(topology: str) -> float:
    say(f"{topology}: booting hosts, building with plain commands ...")
    new_lab(topology)
    commands = plain_commands()
    bare = seconds(lambda: commands.build(topology))
    say(f"  {bare:.1f} s")
    return bare


def build(topology: str) -> float:
    say(f"{topology}: booting new hosts, building with site.yml ...")
    new_lab(topology)
    ours = seconds(site)
    say(f"  {ours:.1f} s")
    return ours


def ratio(key: str, limit: float, ours: float, bare: float, goal: float | None = None) -> Figure:
    """The ratio of the collection's time to that of plain commands, on the same kind of hosts."""
    return Figure(key, limit, ours / bare, f"{ours:.1f} s over {bare:.1f} s", goal)


def install_over_bare(topology: str) -> Figure:
    """The time of a build with site.yml, divided by that of plain commands."""
    bare = build_bare(topology)
    return ratio("install_over_bare", INSTALL_LIMITS[topology], build(topology), bare)


def replace_control_plane(work: Callable[[], None]) -> float:
    """Replace a dead control plane with a new host of the same name. Return the seconds it took."""
    say(f"replacing {DEAD} after it was powered off and reinstalled ...")
    lab("power-off", DEAD)
    shutil.rmtree(STATE / "hosts" / DEAD)
    lab("up", DEAD)
    took = seconds(work)
    say(f"  {took:.1f} s")
    return took


def recover() -> None:
    run("ansible-playbook", "playbooks/recover.yml", "-i", INVENTORY, "-e", "recover_apply=true")


def stacked() -> list[Figure]:
    """The figures for stacked etcd. Each cluster is measured for all its figures before the next is built."""
    bare_build, bare_replace = build_bare("stacked"), replace_control_plane(lambda: plain_commands().replace(DEAD))
    lab("up", NEW)
    bare_worker = seconds(lambda: plain_commands().add_worker(NEW))
    del plain_commands().NODES[NEW]  # later parts build a cluster without it
    return [
        ratio("install_over_bare", INSTALL_LIMITS["stacked"], build("stacked"), bare_build),
        *without_changes("stacked"),
        ratio("replace_control_plane", REPLACE_LIMIT, replace_control_plane(recover), bare_replace),
        *new_workers(bare_worker),
    ]


def next_run_over_noop(key: str, inventory: Path) -> Figure:
    """The first run of site.yml after an operation, divided by the median of the three runs after it."""
    first = seconds(lambda: site(inventory=inventory))
    later = statistics.median(seconds(lambda: idle(inventory=inventory)) for _round in range(3))
    return ratio(key, NEXT_RUN_LIMIT, first, later)


def describe_plain_cluster(everything: dict[str, Any]) -> None:
    """Change the group ``all`` of an inventory. The load balancers stay as the plain commands configured them."""
    everything["vars"].update(PLAIN_CLUSTER)
    del everything["children"]["load_balancers"]


def upgrade() -> list[Figure]:
    """The time of an upgrade per host, divided by that of plain commands. It needs a lab with two versions."""
    lab("up")
    target = newest()
    if target == RELEASE.version:
        say("no upgrade: set KUBERNETES_VERSION=OLDER:NEWER")
        return []
    build_bare("stacked")
    say(f"upgrading from {RELEASE.version} to {target} with plain commands ...")
    commands = plain_commands()
    bare = seconds(lambda: commands.upgrade(target)) / len(commands.NODES)
    say(f"  {bare:.1f} s per host")
    build_bare("stacked")
    say("taking the cluster over, and upgrading it with upgrade.yml ...")
    with tempfile.TemporaryDirectory() as folder:
        inventory = rewritten(Path(folder), describe_plain_cluster)
        site(inventory=inventory)
        rewritten(inventory, lambda everything: everything["vars"].update(cluster_kubernetes_version=target), inventory)
        ours = seconds(lambda: run("ansible-playbook", "playbooks/upgrade.yml", "-i", inventory)) / len(commands.NODES)
        say(f"  {ours:.1f} s per host")
        next_run = next_run_over_noop("run_after_upgrade_over_noop", inventory)
    return [ratio("upgrade_over_bare", UPGRADE_LIMIT, ours, bare), next_run]


def ping_all() -> None:
    run("ansible", "all", "-m", "ping", "-i", INVENTORY)


def without_changes(topology: str) -> list[Figure]:
    """A run without changes: remote executions for each host, and its time divided by that of a ping."""
    say("runs without changes ...")
    site()
    counts = executions(TOPOLOGIES[topology], site)
    rounds = [(seconds(idle), seconds(ping_all)) for _round in range(5)]
    noop, ping = map(statistics.median, zip(*rounds, strict=True))
    say(f"  {noop:.1f} s, ping {ping:.1f} s, {max(counts.values())} executions")
    by_kind: dict[str, int] = {}
    for name, count in counts.items():
        kind = name.rstrip("0123456789")
        by_kind[kind] = max(count, by_kind.get(kind, 0))
    most = ", ".join(f"{kind} {count}" for kind, count in by_kind.items())
    return [
        Figure("noop_executions_per_host", 2, max(counts.values()), f"by its sshd's journal; {most}"),
        ratio("noop_over_ping", NOOP_LIMIT, noop, ping, goal=3),
        *reports(),
    ]


def play(book, *argv):
    return seconds(lambda: run("ansible-playbook", f"playbooks/{book}.yml", "-i", INVENTORY, *argv))


def reports():
    rounds = [(play("plan"), play("health"), play("health", "-e", "health_probe_pods=true")) for _round in range(3)]
    plan, health, probed = map(statistics.median, zip(*rounds, strict=True))
    return [ratio("health_over_plan", 1.8, health, plan), ratio("health_with_probes_over_plan", 3, probed, plan)]


def pods():
    """The report and the plan of reboots, with ten times as many pods."""
    new_lab("single")
    site()
    host("cp1").check_output("printf %s %s >/opt/measured && chmod +x /opt/measured", "%s", EACH_MODULE)
    given = json.dumps(
        {
            "ansible_python_interpreter": "{{ '/opt/measured' if inventory_hostname == 'cp1' else 'python3' }}",
            "health_fail_on": "never",
            "reboot_force": True,
        }
    )
    took = []
    with many_pods.standing_still():
        host(many_pods.NODE).check_output("systemctl stop kubelet")
        for present, wanted in ((0, 500), (500, 5000)):
            say(f"the report and the plan with {wanted} pods ...")
            many_pods.add(present, wanted)
            took.append([play("health", "-e", given), play("reboot", "--check", "-e", given)])
    memory = max(map(float, host("cp1").check_output("cat /run/rewrite").split()[1::2])) * 2**20 / 1e6
    times = zip(("health", "drain_plan"), *took, strict=True)
    figures = [ratio(f"{name}_5000_over_500_pods", 10, many, few) for name, few, many in times]
    return [*figures, Figure("module_mb_with_5000_pods", 150, memory, "the largest process of any module")]


def nodes():
    """The report, and the plans of reboots and of an upgrade, with ten times as many nodes."""
    new_lab("single")
    with tempfile.TemporaryDirectory() as folder:
        inventory = rewritten(
            Path(folder), lambda everything: everything["vars"].update(cluster_pod_subnet=simulation.PODS)
        )
        site(inventory=inventory)
        host("cp1").check_output("printf %s %s >/opt/measured && chmod +x /opt/measured", "%s", EACH_MODULE)
        return [Figure(*figure) for figure in many_nodes.figures(inventory, say)]


def forecast() -> list[Figure]:
    """The processor time of the forecast of drains, with ten times as many nodes. It needs no lab."""
    return [Figure(*figure) for figure in drains.figures(say)]


def idle(tree: Path = ROOT, inventory: Path = INVENTORY, more: tuple[str, ...] = ()) -> None:
    output = run("ansible-playbook", "site.yml", "-i", inventory, *more, tree=tree)
    if {*re.findall(r": ok=\d+\s+changed=(\d+)", output)} != {"0"}:
        sys.exit(f"{output}\nThis run of {tree} should have changed nothing.")


def unchanged() -> list[Figure]:
    """A run without changes, divided by that of the release. The trees take turns, because the load varies."""
    command = ("ansible-playbook", "site.yml", "-i", INVENTORY)

    with tempfile.TemporaryDirectory() as folder:
        released = Path(folder)
        run("git", "archive", "--output", released / "tree.tar", RELEASED)
        run("tar", "-xf", "tree.tar", tree=released)
        times: dict[Path, list[float]] = {released: [], ROOT: []}
        for tree in (released, ROOT) * 2:
            say(f"runs without changes with {RELEASED if tree == released else 'this clone'} ...")
            more = ("-e", "lab_before_2_0=true") if tree == released else ()
            run(*command, *more, tree=tree)  # it prepares hosts again that another tree has prepared
            took = [seconds(lambda tree=tree, more=more: idle(tree, more=more)) for _round in range(3)]
            say("  " + ", ".join(f"{one:.1f} s" for one in took))
            times[tree] += took
    # That release saves a fifth with shortcuts that rely on the internals of Python.
    return [ratio("noop_over_release", 1.4, statistics.median(times[ROOT]), statistics.median(times[released]))]


def presets():
    """A run without changes with the presets for policies, storage and the gateway, divided by one without them.

    The two inventories take turns on one cluster, because the machine's speed changes within minutes. The pods of the
    presets run during both, so the result also says how busy the processors are at rest, without and with these pods.
    """
    if not add_ons.PRESENT:
        say("the presets need ADDONS=DIR")
        return []
    new_lab("stacked")
    with tempfile.TemporaryDirectory() as folder, add_ons.repository() as url:
        mirrors, inventories, at_rest = add_ons.mirrors(), [], []
        for given in (mirrors, {**mirrors, **add_ons.ALL, "cluster_charts": add_ons.entries(url)}):
            own = Path(tempfile.mkdtemp(dir=folder))
            inventories.append(rewritten(own, lambda everything, given=given: everything["vars"].update(given)))
            site(inventory=inventories[-1])
            time.sleep(10)  # new pods settle
            at_rest.append(with_load(lambda: time.sleep(15))[1])
        rounds = [[seconds(lambda one=one: idle(inventory=one)) for one in inventories] for _round in range(5)]
    without, with_them = map(statistics.median, zip(*rounds, strict=True))
    found = ratio("noop_with_presets_over_without", 1.3, with_them, without)
    return [dataclasses.replace(found, how=f"{found.how}; at rest {' and '.join(at_rest)}")]


def delay():
    """A build and a run without changes with round trips of 50 ms to the hosts, divided by those without a delay."""

    def runs(way):
        new_lab("stacked")
        with way:
            return seconds(site), statistics.median(seconds(site) for _round in range(5))

    near, far = runs(contextlib.nullcontext()), runs(distance.delayed(0.05))
    return [ratio(f"{key}_50_ms_over_0", 1.3, *took) for key, *took in zip(("install", "noop"), far, near, strict=True)]


def external() -> list[Figure]:
    """The same figures for external etcd. Their names begin with ``external_``."""
    figures = [install_over_bare("external_etcd"), *without_changes("external_etcd")]
    return [dataclasses.replace(figure, key=f"external_{figure.key}") for figure in figures]


def add_worker(name: str, simulated: int) -> float:
    """Seconds to add a worker. The inventory contains this number of other workers, which do not exist."""
    with tempfile.TemporaryDirectory() as folder:
        names = [name, *(f"simulated{number}" for number in range(simulated))]
        inventory = extended(Path(folder), workers=names)
        return seconds(lambda: site("--limit", name, inventory=inventory))


def new_workers(bare: float) -> list[Figure]:
    """One more worker beside plain commands, the run after it, and one more worker in a large inventory.

    For the two sizes of the inventory, the better of two runs counts.
    """
    say("adding workers w3 to w6 ...")
    lab("up", NEW)
    first = add_worker(NEW, 0)
    with tempfile.TemporaryDirectory() as folder:
        next_run = next_run_over_noop("run_after_worker_over_noop", extended(Path(folder), workers=[NEW]))
    lab("up", "w4", "w5", "w6")
    alone = min(first, add_worker("w5", 0))
    crowded = min(add_worker("w4", 200), add_worker("w6", 200))
    say(f"  {alone:.1f} s alone, {crowded:.1f} s among 200")
    return [
        ratio("add_worker_over_bare", ADD_WORKER_LIMIT, first, bare),
        next_run,
        ratio("add_worker_200_over_0", 1.2, crowded, alone),
    ]


def rotate(count: int) -> tuple[Figure, float]:
    """Rotate the key with this number of Secrets. Return the rewrite's time, and its memory in MiB."""
    say(f"rotating the key with {count} Secrets ...")
    client, path, node = api(), "/api/v1/namespaces/default/secrets", host("cp1")
    present = 1 + client.get(f"{path}?limit=1")["metadata"].get("remainingItemCount", -1)
    secret = {"metadata": {"generateName": "bench-"}, "stringData": {"value": "x" * 1024}}
    with ThreadPoolExecutor(8) as pool:
        list(pool.map(lambda _number: client.create(path, secret), range(present, count)))
    node.check_output("printf %s %s >/opt/measured && chmod +x /opt/measured", "%s", MEASURED_PYTHON)
    given = f"{ENCRYPTED} encryption_action=rotate ansible_python_interpreter=/opt/measured"
    whole = seconds(lambda: run("ansible-playbook", "playbooks/encryption.yml", "-i", INVENTORY, "-e", given))
    ours, memory = map(float, node.check_output("cat /run/rewrite && rm /run/rewrite").split())
    # All Secrets have the present key, so the API server stores none of these. This favours kubectl.
    kubectl = "kubectl --kubeconfig /etc/kubernetes/admin.conf"
    bare = seconds(lambda: node.check_output(f"{kubectl} get secrets -A -o json | {kubectl} replace -f - >/dev/null"))
    say(f"  {whole:.1f} s in all, the rewrite {ours:.1f} s with {memory:.1f} MiB, kubectl {bare:.1f} s")
    return ratio(f"rewrite_{count}_over_kubectl", 1.5, ours, bare), memory


def encryption() -> list[Figure]:
    new_lab("single")
    site("-e", ENCRYPTED)
    (few, little), (many, much) = rotate(1_000), rotate(10_000)
    return [
        few,
        many,
        Figure("rewrite_memory_10000_over_1000", 1.1, much / little, f"{much:.1f} over {little:.1f} MiB"),
    ]


def largest_process(work, names="ansible-playboo"):
    """The seconds of some work, and the most memory that an Ansible process has had meanwhile, in MB."""
    most = 0
    with ThreadPoolExecutor(1) as pool:
        running = pool.submit(seconds, work)
        while not running.done():
            for pid in subprocess.run(["pgrep", "-x", names], capture_output=True, check=False).stdout.split():
                with contextlib.suppress(OSError, TypeError):  # it has ended
                    status = Path(f"/proc/{int(pid)}/status").read_text()
                    most = max(most, int(re.search(r"VmHWM:\s+(\d+)", status)[1]) * 1024 / 1e6)
            time.sleep(0.5)
    return running.result(), most


def lose_and_restore(topology, folder):
    """Take a snapshot, and restore it on empty machines. Return the seconds and the largest process of both."""
    owner, names = create_owner(Path(tempfile.mkdtemp(dir=folder))), "ansible-playboo|python3.*"  # also on the hosts

    def play(book, **given):
        command = ("ansible-playbook", f"playbooks/{book}.yml", "-i", INVENTORY, "-e", json.dumps(given))
        took, memory = largest_process(lambda: run(*command), names)
        say(f"  {book}.yml: {took:.1f} s, {memory:.0f} MB")
        return took, memory

    taken = play("snapshot", snapshot_public_key=owner.public, snapshot_directory=str(owner.folder / "kept"))
    given = {"recover_snapshot": str(owner.snapshots[0]), "recover_private_key": str(owner.private)}
    lab("reinstall", *TOPOLOGIES[topology])
    return taken, play("recover", recover_apply=True, recover_confirm=cluster_id(), **given)


def restore():
    """A restore on empty machines, divided by their build. Then the same cluster with 100 MB and 1 GB in etcd."""
    built, measured = build("stacked"), {}
    with tempfile.TemporaryDirectory(dir="/var/tmp") as folder:
        for before, size in ((0, 0), (0, 100), (100, 1000)):
            say(f"snapshot and restore with {size} MB more in etcd ...")
            host("cp1").check_output("python3 -c %s %s %s", FILL_ETCD, str(before), str(size))
            measured[size] = lose_and_restore("stacked", folder)
    memory = "snapshot {:.0f}, restore {:.0f}".format(*(one[1] for one in measured[1000]))
    return [
        ratio("restore_over_build", 1.5, measured[0][1][0], built),
        ratio("snapshot_1000_mb_over_100", 10, measured[1000][0][0], measured[100][0][0]),
        ratio("restore_1000_mb_over_100", 10, measured[1000][1][0], measured[100][1][0]),
        Figure("restore_process_mb", 200, max(one[1] for both in measured.values() for one in both), f"1 GB: {memory}"),
    ]


def bundle() -> list[Figure]:
    """A build from a bundle, divided by one that pulls from the lab's registry. Hosts have no images."""
    hosts = TOPOLOGIES["stacked"]
    with tempfile.TemporaryDirectory(dir="/var/tmp") as folder:
        mirrors, given = Path(folder, "registry.json"), f"cluster_bundle={folder}/bundle"
        say("building with images from the registry ...")
        sites.new_lab(*hosts)
        variables = sites.registry()
        mirrors.write_text(json.dumps(variables))
        pulled = seconds(lambda: site("-e", f"@{mirrors}"))
        say(f"  {pulled:.1f} s; making a bundle, and building from it ...")
        book = ["ansible-playbook", "playbooks/bundle.yml", "-i", INVENTORY, "-e", f"{given} bundle_systems=debian-12"]
        making = largest_process(lambda: run(*book, "-e", f"@{mirrors}"))[1]
        sites.new_lab(*hosts)
        lab("imitate", "air-gap", *hosts)
        ours, building = largest_process(lambda: site("-e", given))
        say(f"  {ours:.1f} s; adding an image of 1 GB ...")
        large = Path(folder, "large")
        run("dd", "if=/dev/urandom", f"of={large}", "bs=1M", "count=1000")
        Image("registry.k8s.io/large:1", {"large": large}).write(Path(folder, "large.tar"))
        mirrors.write_text(json.dumps(sites.registry(Path(folder, "large.tar"))))
        more = ["-e", json.dumps({"cluster_bundle_images": ["registry.k8s.io/large:1"]})]
        making_large = largest_process(lambda: run(*book, *more, "-e", f"@{mirrors}"))[1]
        with_large = largest_process(lambda: site("-e", given, *more, "--limit", "w1"))[1]
    sizes = (making, building, making_large, with_large)
    how = "bundle.yml {:.0f}, site.yml {:.0f}; with an image of 1 GB {:.0f} and {:.0f}".format(*sizes)
    return [ratio("bundle_over_registry", 1.3, ours, pulled), Figure("bundle_process_mb", 300, max(sizes), how)]


def growth() -> list[Figure]:
    """plan.yml on ten hosts with SSH, and on more that are simulated, before and after the build."""
    more = ["w3", "w4", "w5"]
    new_lab("stacked")
    lab("up", *more)
    with tempfile.TemporaryDirectory() as folder:
        inventory = extended(Path(folder), workers=more)
        of_new = [*many_hosts.figures(inventory)]
        site(inventory=inventory)
        return [Figure(*figure) for figure in (*of_new, *many_hosts.figures(inventory))]


def kube_vip() -> list[Figure]:
    if not leases.archives():
        print("kube_vip needs NETWORK_IMAGES=DIR with kube-vip/*.tar")
        return []
    means = {duration: statistics.mean(gaps) for duration, gaps in leases.measure().items()}
    return [Figure("lease_7_over_lease_10", 0.9, means[7] / means[10], f"{means[7]:.1f} s over {means[10]:.1f} s")]


PARTS = {
    "stacked": stacked,
    "external_etcd": external,
    "upgrade": upgrade,
    "encryption": encryption,
    "restore": restore,
    "bundle": bundle,
    "hosts": growth,
    "pods": pods,
    "nodes": nodes,
    "forecast": forecast,
    "presets": presets,
    "delay": delay,
    "kube_vip": kube_vip,
    "kubespray": over_kubespray.figures,
    "kubeone": over_kubeone.figures,
}


def main() -> None:
    peers = {"kubespray": kubespray.CHECKOUT, "kubeone": kubeone.PROGRAM}
    parts = sys.argv[1:] or [name for name, given in peers.items() if given] or PARTS
    figures = [figure for part in parts for figure in {**PARTS, "unchanged": unchanged}[part]()]
    print(re.sub(r" +$", "", table(figures), flags=re.MULTILINE))
    STATE.mkdir(parents=True, exist_ok=True)
    results = STATE / "bench.json"
    earlier = json.loads(results.read_text()) if results.exists() else {}
    results.write_text(json.dumps(earlier | {figure.key: round(figure.value, 3) for figure in figures}, indent=2))
    if {*parts} - {"unchanged", "forecast"}:
        lab("down")
    sys.exit(not figures or any(figure.value > figure.limit for figure in figures))


if __name__ == "__main__":
    main()

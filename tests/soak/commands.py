# SPDX-License-Identifier: GPL-3.0-or-later
"""One function for each operation. It prepares what a user would, such as the inventory, and returns the command."""

import json
import os
import re
import shutil
import time

import aging
import parts
import pod_ranges
import replacements
import signs
import sites
import yaml
from invariants import stored
from lab_cluster import PKI
from release import newest
from restores import SECRETS
from runs import Attempt, Command, must
from support import host

API_SERVER = "/etc/kubernetes/manifests/kube-apiserver.yaml"


def choose(choices, pick):
    return choices[pick % len(choices)]


def perform(cluster, command):
    """Do what another operation needs first."""
    must(cluster, command)
    command.afterwards()


def applied(cluster, setting):
    """For each host with this setting, whether it has the value of the inventory."""
    names, path, text = {
        "max_pods": (cluster.nodes, "/var/lib/kubelet/config.yaml", "maxPods: {}"),
        "event_ttl": (cluster.planes, API_SERVER, "--event-ttl={}m"),
        "port": ([cluster.lane.balancer], "/etc/haproxy/haproxy.cfg", ":{}"),
    }[setting]
    return [
        text.format(cluster.memory.settings[setting]) in cluster.read(name, path).replace('"', "") for name in names
    ]


def fill_bundle(cluster, **more):
    if cluster.shape.bundle:
        mirrors = cluster.folder / "mirrors.json"
        mirrors.touch(0o600)
        mirrors.write_text(json.dumps(sites.registry()))
        must(cluster, Command("bundle", {"bundle_systems": ["debian-12"], **more}, ("-e", f"@{mirrors}")))


def site(cluster, pick):
    return Command("site")


def settings(cluster, pick):
    setting = choose(["max_pods", "event_ttl"], pick)
    cluster.memory.settings[setting] += 1
    return Command("site", achieved=lambda: all(applied(cluster, setting)))


def add_node(cluster, pick):
    """Add the missing control plane, or else the second worker."""
    planes = cluster.lane.servers[: cluster.most_planes]
    if {*planes, *cluster.lane.workers} <= {*cluster.nodes}:
        perform(cluster, remove_node(cluster, 0))
    return _add(cluster, next(one for one in (*planes, *cluster.lane.workers) if one not in cluster.nodes))


def _add(cluster, name):
    if name in cluster.memory.removed:
        cluster.memory.removed.remove(name)
    else:
        cluster.install(name)
    (cluster.workers if name in cluster.lane.workers else cluster.planes).append(name)
    if former_range := cluster.memory.pod_ranges.get(name):
        pod_ranges.skip(cluster, former_range)

    def note_range():
        present_range = pod_ranges.of_node(cluster, name)
        cluster.note(f"  {name} has the pod range {present_range}, and had {former_range or 'none'}")

    return Command("site", achieved=lambda: cluster.api.find(f"{signs.NODES}/{name}"), afterwards=note_range)


def remove_node(cluster, pick):
    if not cluster.workers[1:] + cluster.spare_planes:
        perform(cluster, _add(cluster, cluster.lane.workers[1]))
    name = choose(cluster.workers[1:] + cluster.spare_planes, pick)
    cluster.memory.pod_ranges[name] = pod_ranges.of_node(cluster, name)

    def forget():
        (cluster.workers if name in cluster.workers else cluster.planes).remove(name)
        cluster.memory.removed.append(name)

    return Command("remove_node", {"remove_node_name": name}, achieved=lambda: _empty(cluster, name), afterwards=forget)


def replace(cluster, pick):
    """Reinstall one host."""
    names = [*cluster.workers, *cluster.spare_planes, *cluster.memory.groups.get("etcd", ())]
    name = choose(names, pick)
    replacements.mark([name])
    return Command("replace", {"replace_hosts": name}, achieved=lambda: not replacements.marked([name]))


def change_network(cluster, pick):
    """Move to a network whose images are there. Without one, the run has to find nothing to do."""
    later = {"bridge": [parts.CALICO, parts.CILIUM], parts.CALICO: [parts.CILIUM]}.get(cluster.network, [])
    possible = [name for name in later if name in parts.possible(cluster.shape) and not parts.lack(name, os.environ)]
    cluster.choose_network(choose(possible or [cluster.network], pick))

    def has_ended():
        path = "/api/v1/namespaces/kube-system/configmaps/kubeadm-ha-network"
        return cluster.api.get(path)["data"]["network"] == cluster.network and not cluster.api.find(f"{path}-change")

    return Command("change_network", achieved=has_ended)


def pools(cluster, pick):
    """Declare a pool without machines, and delete it again."""
    given = {"cluster_pools": {"soak": {"addresses": ["192.0.2.0/24"]}}}
    if cluster.shape.families != (4,) or cluster.memory.endpoint == "local":
        return Command("pools", given, refused=True)
    created = []

    def tokens():
        return cluster.api.get("/api/v1/namespaces/kube-system/secrets?labelSelector=kubeadm.ha/pool")["items"]

    def delete():
        created.extend(tokens())
        must(cluster, Command("pools"))

    return Command("pools", given, achieved=lambda: len(created) == 1 and not tokens(), afterwards=delete)


def _empty(cluster, name):
    return not any(cluster.read(name, path) for path in (*signs.CONFS, f"{PKI}/ca.crt", f"{PKI}/etcd/ca.crt"))


def endpoint(cluster, pick):
    """Move to a proxy on each node, or away from it."""
    memory = cluster.memory
    other = "virtual_ip" if cluster.shape.endpoint == "local" else cluster.shape.endpoint
    memory.endpoint = other if memory.endpoint == "local" else "local"
    if memory.endpoint == "virtual_ip" and "load_balancers" not in memory.groups and not cluster.has_kube_vip:
        cluster.install(cluster.lane.balancer)
        memory.groups["load_balancers"] = [cluster.lane.balancer]
    fill_bundle(cluster)  # the other endpoint needs other packages

    def moved():
        return all(cluster.endpoint in cluster.read(name, "/etc/kubernetes/kubelet.conf") for name in cluster.workers)

    return Command("site", {"cluster_endpoint_confirm": cluster.endpoint}, achieved=moved)


def upgrade(cluster, pick):
    former, cluster.memory.version = cluster.memory.version, newest()
    fill_bundle(cluster, bundle_upgrade_from=former)
    return Command("upgrade", achieved=lambda: all(newest() in cluster.read(one, API_SERVER) for one in cluster.planes))


def reboot(cluster, pick):
    """Let one host ask for a reboot. With one pick in twelve, all do, and with another, a package has an update."""
    names = [*cluster.nodes, *cluster.memory.groups.get("etcd", ())]
    if pick == 8:
        return _update(names)
    due = names if pick == 11 else [choose(names, pick)]
    for name in due:
        host(name).check_output("touch /run/reboot-required")
    return Command(
        "reboot",
        options=("--limit", ",".join(due)) if pick < 9 else (),
        achieved=lambda: not any(host(name).file("/run/reboot-required").exists for name in due),
    )


def _update(names):
    """A tilde makes a version older."""
    for name in names:
        host(name).check_output("sed -i '/^Package: sed$/,/^$/s/^Version: .*/&~old/' /var/lib/dpkg/status")
    return Command(
        "reboot",
        {"reboot_update": True},
        achieved=lambda: not any("~old" in host(name).package("sed").version for name in names),
    )


def recover(cluster, pick):
    return Command("recover", {"recover_apply": True})


def snapshot(cluster, pick):
    former, written = {*cluster.owner.snapshots}, {**cluster.memory.written}

    def remember():
        cluster.memory.snapshots |= {str(path): written for path in {*cluster.owner.snapshots} - former}
        cluster.memory.networks |= {str(path): cluster.network for path in {*cluster.owner.snapshots} - former}
        cluster.memory.restored = False

    given = {"snapshot_public_key": cluster.owner.public, "snapshot_directory": str(cluster.folder / "kept")}
    return Command("snapshot", given, achieved=lambda: {*cluster.owner.snapshots} - former, afterwards=remember)


def restore(cluster, pick):
    memory, marker = cluster.memory, f"later-{time.time_ns()}"
    path = choose([*memory.snapshots], pick)
    cluster.choose_network(memory.networks.get(path, cluster.network))
    cluster.api.create(SECRETS, {"metadata": {"name": marker}})
    given = {"recover_snapshot": path, "recover_private_key": str(cluster.owner.private)}
    diagnosis = Attempt(cluster, Command("recover", given)).complete()  # it fails if the cluster has a fault
    confirmation = re.search(r"recover_confirm=([\w-]+)", diagnosis.run.output)
    assert confirmation, f"no confirmation for the restore: {diagnosis}"
    earlier = {*memory.written}

    def accept_loss():
        """The writes between the snapshot and the first one of the restored cluster are gone, and no others."""
        names, found = [*memory.written], stored(cluster)
        for name in names:
            if name in found and name not in earlier:
                break
            del memory.written[name]
        memory.written |= memory.snapshots[path]
        memory.restored = True

    return Command(
        "recover",
        given | {"recover_apply": True, "recover_confirm": confirmation[1]},
        achieved=lambda: not cluster.api.find(f"{SECRETS}/{marker}"),
        afterwards=accept_loss,
    )


def rehearse_restore(cluster, pick):
    if cluster.memory.restored or cluster.id not in [*cluster.memory.snapshots][-1]:
        perform(cluster, snapshot(cluster, pick))
    given = {"rehearse_restore_private_key": str(cluster.owner.private), "snapshot_directory": f"{cluster.folder}/kept"}
    return Command("rehearse_restore", given, refused=cluster.shape.topology == "external")


def renew(cluster, pick):
    """One certificate expires in ten days. Its CA is one that no other step replaces."""
    name, path = choose(cluster.planes, pick), f"{PKI}/front-proxy-client.crt"
    aging._install_library(name)
    aged = host(name).check_output("python3 -c %s 10 %s front-proxy-ca", aging.AGE, cluster.read(name, path))
    host(name).check_output("python3 -c %s %s %s", aging.REPLACE, path, aged)
    return Command("certificates", {"certificates_renew": True}, achieved=lambda: aged not in cluster.read(name, path))


def ca_stage(cluster, pick):
    if not cluster.has_two_cas:
        cluster.memory.former_ca = cluster.id
    before = cluster.id, cluster.has_two_cas
    given = {"certificates_rotate_ca": cluster.memory.former_ca}
    return Command("certificates", given, achieved=lambda: (cluster.id, cluster.has_two_cas) != before)


def encryption(cluster, pick):
    if not cluster.memory.encrypted:
        cluster.memory.encrypted = True
        perform(cluster, Command("site"))

    def keys():
        return {*must(cluster, Command("encryption")).statistic("encryption_result")["secrets_before"]}

    former = keys()
    return Command("encryption", {"encryption_action": "rotate"}, achieved=lambda: not keys() & former)


def etcd_maintenance(cluster, pick):
    return Command("etcd_maintenance", {"etcd_maintenance_force": True})


def health(cluster, pick):
    folder = cluster.folder / f"health-{time.time_ns()}"
    return Command("health", {"health_directory": str(folder)}, achieved=(folder / "health.json").exists)


def export(cluster, pick):
    folder = cluster.folder / f"export-{time.time_ns()}"

    def describes_cluster():
        found = yaml.load((folder / "group_vars/all.yml").read_text(), yaml.BaseLoader)
        hosts = (folder / "hosts.yml").read_text()
        has_nodes = all(f"{name}:" in hosts for name in cluster.nodes)
        return has_nodes and found["cluster_kubernetes_version"].lstrip("v") == cluster.memory.version

    def delete_incomplete_export():
        shutil.rmtree(folder, ignore_errors=True)  # its error advises a new folder

    given = {"export_path": str(folder)}
    return Command("export", given, achieved=describes_cluster, before_retry=delete_incomplete_export)


def self_hosting(cluster, pick):
    """There and back. Only Kubernetes 1.20 gets there; later versions refuse, and have no way to go back."""
    possible = cluster.memory.version.startswith("1.20.")
    there = Attempt(cluster, Command("self_hosting", {"self_hosting_confirm": cluster.id})).complete()
    assert there.status == ("done" if possible else "refused"), str(there)
    return Command(
        "self_hosting",
        {"self_hosting_state": "static_pods"},
        achieved=lambda: all(cluster.read(name, API_SERVER) for name in cluster.planes),
        refused=False if possible else None,
    )


def take_over_etcd(cluster, pick):
    """No cluster of this test has the etcd of kubespray."""
    return Command("take_over_etcd", {"take_over_confirm": cluster.id}, refused=None)


def reset(cluster, pick):
    """Reset a host that has left. Without one, try it with a node, which has to be refused."""
    given = {"reset_confirm": cluster.id}
    if not cluster.memory.removed:
        return Command("reset", given, ("--limit", cluster.workers[0]), refused=True)
    name, extra = choose(cluster.memory.removed, pick), cluster.folder / "removed.ini"
    extra.write_text(f"[workers]\n{name}\n")
    return Command("reset", given, ("-i", str(extra), "--limit", name), achieved=lambda: _empty(cluster, name))


def reset_all(cluster):
    attempt = must(cluster, Command("reset", {"reset_confirm": cluster.id}))
    assert all(_empty(cluster, name) for name in cluster.hosts), f"files are left: {attempt}"

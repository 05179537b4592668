# SPDX-License-Identifier: GPL-3.0-or-later
"""The cluster of one seed: its hosts, its inventory, its API, and what the test remembers of it."""

from __future__ import annotations

import functools
import json
import time
from contextlib import ExitStack
from dataclasses import asdict, dataclass, field, replace
from pathlib import Path
from tempfile import TemporaryDirectory

import charts
import containerd2
import interruptions
import replacements
import seeds
import signs
from ansible.utils.vars import merge_hash
from kubelab import stack
from kubelab.settings import HOSTS, Host
from owner import Owner
from parts import CONTAINERD_2
from release import RELEASE
from support import INVENTORY, ROOT, STATE, import_images, lab, rewritten, served, variables
from traffic import IMAGE

from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes import kubeconfig
from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes.client import KubeApi
from ansible_collections.kubeadm.ha.plugins.module_utils._pki import files as pki
from ansible_collections.kubeadm.ha.plugins.module_utils._pki import x509

PKI = "/etc/kubernetes/pki"
POD_SUBNETS = {4: "10.244.0.0/16", 6: "fd00:244::/56"}
SERVICE_SUBNETS = {4: "10.96.0.0/12", 6: "fd00:96::/108"}
EXTENDED = ("cluster_configuration", "cluster_kubelet_configuration")
"""The test adds to these variables of the lab, and does not replace them."""
FIRST_SETTINGS = {"max_pods": 100, "event_ttl": 60, "port": 6443}
# With kubeadm's intervals, two idle clusters need half of a small machine, and etcd loses its leader under load.
HEARTBEAT, ELECTION, PROBE = 300, 3000, {"readinessProbe": {"periodSeconds": 5}}
LEADER = {"leader-elect-retry-period": "5s", "leader-elect-renew-deadline": "20s", "leader-elect-lease-duration": "25s"}


@dataclass(frozen=True)
class Lane:
    """The hosts of one soak. ``servers`` become control planes and etcd hosts."""

    servers: tuple
    workers: tuple
    balancer: str
    virtual: Host


LANES = {
    1: Lane(("cp1", "cp2", "cp3", "w4", "w5"), ("w1", "w2"), "lb1", Host("virtual", "10.210.0.17")),
    2: Lane(("etcd1", "etcd2", "etcd3", "etcd4", "etcd5"), ("w3", "w9"), "lb2", Host("virtual", "10.210.0.18")),
}
LANE_OF_STATES = replace(LANES[1], virtual=Host("virtual", "10.210.0.10"))


@dataclass
class Memory:
    """All that a later process needs to continue."""

    lane: int
    groups: dict
    endpoint: str
    version: str = RELEASE.version
    settings: dict = field(default_factory=FIRST_SETTINGS.copy)
    encrypted: bool = False
    former_ca: str = ""
    removed: list = field(default_factory=list)
    pod_ranges: dict = field(default_factory=dict)
    """By node, the range for pods that it had before its last removal."""
    written: dict = field(default_factory=dict)
    """The acknowledged writes that the cluster must have."""
    snapshots: dict = field(default_factory=dict)
    """By path, the writes that a snapshot must have."""
    networks: dict = field(default_factory=dict)
    """By the path of a snapshot, its pod network."""
    restored: bool = False
    """Whether there was a restore after the newest snapshot."""
    state: str = ""
    """The state of the tests from which the cluster comes, if any."""
    parts: list = field(default_factory=list)


class Cluster:
    def __init__(self, seed, lane, state="", parts=()):
        self._servers = ExitStack()
        self._seed = seed
        self.shape, self.folder = seeds.shape(seed, state), STATE.resolve() / "soak" / str(seed)
        self.kubeconfig = self.folder / "kubeconfig"
        self.owner, self.api, self.off = Owner(self.folder), _Client(self), set()
        hosts = LANES[lane]
        groups = {"control_plane": [*hosts.servers[: self.most_planes]], "workers": [hosts.workers[0]]}
        if self.shape.topology == "external":
            groups["etcd"] = [*hosts.servers[self.most_planes :]]
        if self.shape.endpoint in ("balancer", "virtual_ip") and stack.KUBE_VIP not in parts:
            groups["load_balancers"] = [hosts.balancer]
        self.memory = Memory(
            lane, groups, self.shape.endpoint, encrypted=self.shape.hardened, state=state, parts=[*parts]
        )

    def close(self) -> None:
        self._servers.close()

    def save(self):
        (self.folder / "memory.json").write_text(
            json.dumps(asdict(replace(self.memory, written={**self.memory.written})))
        )

    def load(self):
        self.memory = Memory(**json.loads((self.folder / "memory.json").read_text()))
        self.shape = seeds.shape(self._seed, self.memory.state)

    def note(self, text, *, shown=False):
        line = f"{time.strftime('%H:%M:%S')} {text}"
        with (self.folder / "soak.log").open("a") as log:
            print(line, file=log)
        if shown:
            print(line, flush=True)

    @property
    def lane(self):
        return LANE_OF_STATES if self.memory.state else LANES[self.memory.lane]

    @property
    def most_planes(self) -> int:
        return {"single": 1, "external": 2, "stacked": 3}[self.shape.topology]

    @property
    def bundle(self) -> Path | None:
        return self.folder.parent / f"bundle-{self.memory.lane}" if self.shape.bundle else None

    @property
    def has_kube_vip(self) -> bool:
        return stack.KUBE_VIP in self.memory.parts

    @property
    def _stack(self) -> list[str]:
        return [part for part in self.memory.parts if part in stack.PARTS]

    @property
    def network(self) -> str:
        return next((part for part in self.memory.parts if part in stack.NETWORKS), "bridge")

    def choose_network(self, name: str) -> None:
        """Put it into the inventory, and give the nodes its images."""
        if name != self.network:
            chosen = [name] if name in stack.NETWORKS else []
            self.memory.parts = [*(part for part in self.memory.parts if part != self.network), *chosen]
            import_images(self.nodes, stack.archives(chosen))

    @functools.cached_property
    def _containerd_2(self) -> dict[str, str]:
        """Serve its archive, and return the variables for it."""
        folder = Path(self._servers.enter_context(TemporaryDirectory()))
        release = containerd2.pack(folder)
        # With another URL, a soak that continues would prepare all nodes again.
        url = self._servers.enter_context(served(folder / "server", port=18200 + self.memory.lane))
        return {"cluster_containerd_url": url, "cluster_container_runtime_version": release}

    @property
    def planes(self):
        return self.memory.groups["control_plane"]

    @property
    def workers(self):
        return self.memory.groups["workers"]

    @property
    def nodes(self):
        return [*self.workers, *self.planes]

    @property
    def hosts(self):
        return [name for names in self.memory.groups.values() for name in names]

    @property
    def spare_planes(self):
        """The control planes of which the cluster can lose one."""
        enough = len(self.planes) == self.most_planes > 1
        return self.planes[self.shape.endpoint == "direct" :] if enough else []

    def _used(self, lane: int) -> Path:
        return self.folder.parent / f"lane-{lane}.hosts"

    def clear_lane(self):
        """Power off the hosts of the lane's former cluster."""
        used = self._used(self.memory.lane)
        if used.exists():
            interruptions.switch_off(*{*used.read_text().split()})
            used.unlink()

    def mark_as_used(self, *names: str) -> None:
        """Let the next soak in their lane power these hosts off. A state has hosts in both lanes."""
        for number, lane in LANES.items():
            if own := {*lane.servers, *lane.workers, lane.balancer}.intersection(names):
                with self._used(number).open("a") as used:
                    print(*own, file=used)

    def install(self, *names):
        """Boot empty machines."""
        self.mark_as_used(*names)
        interruptions.reinstall(*names)
        if 6 in self.shape.families:
            lab("imitate", "ipv6", *names)
        nodes = [name for name in names if HOSTS[name].runs_containers]
        import_images(nodes, stack.archives(self._stack))
        if self.shape.bundle and nodes:
            lab("imitate", "no-images", *nodes)

    def read(self, name, path):
        """A file of a host, which may be off. Empty if it is missing."""
        found = signs.path_on_disk(name, path)
        return found.read_text() if found.is_file() else ""

    @property
    def id(self):
        return pki.cluster_id(x509.private_key_hash(self.read(self.planes[0], f"{PKI}/ca.key")))

    @property
    def has_two_cas(self):
        return any(self.read(name, f"{PKI}/ca.crt").count("BEGIN") > 1 for name in self.planes)

    def address(self, machine, family=None):
        return machine.address6 if (family or self.shape.families[0]) == 6 else machine.address

    def socket(self, machine, port=6443):
        address = self.address(machine)
        return f"[{address}]:{port}" if ":" in address else f"{address}:{port}"

    @property
    def endpoint(self):
        return {
            "local": "127.0.0.1:7445",
            "direct": self.socket(HOSTS[self.lane.servers[0]]),
            "balancer": self.socket(HOSTS[self.lane.balancer], self.memory.settings["port"]),
            "virtual_ip": self.socket(self.lane.virtual, self.memory.settings["port"]),
        }[self.memory.endpoint]

    def inventory(self, folder):
        """Write the present inventory."""
        folder.mkdir(parents=True, exist_ok=True)
        # The lab's inventory may still have the profile or the topology of a state.
        base = INVENTORY if self.memory.state else ROOT / "inventories/lab"

        def change(everything):
            groups = self.memory.groups
            everything["children"] = {name: {"hosts": dict.fromkeys(hosts)} for name, hosts in groups.items()}
            everything["vars"] |= self._variables(variables(base))

        return rewritten(folder, change, base)

    def _variables(self, usual):
        shape, memory = self.shape, self.memory
        virtual = "load_balancers" in memory.groups and shape.endpoint != "balancer"
        virtual = virtual or self.has_kube_vip
        given = {
            "cluster_kubeconfig_path": str(self.kubeconfig),
            "cluster_kubernetes_version": memory.version,
            "cluster_package_repository": usual["cluster_package_repository"].replace(
                f"v{RELEASE.series}", f"v{memory.version.rpartition('.')[0]}"
            ),
            "cluster_control_plane_endpoint": self.endpoint,
            "cluster_virtual_ip": self.address(self.lane.virtual) if virtual else "",
            "cluster_pod_subnet": ",".join(POD_SUBNETS[one] for one in shape.families),
            "cluster_service_subnet": ",".join(SERVICE_SUBNETS[one] for one in shape.families),
        }
        given = merge_hash({name: value for name, value in usual.items() if name in EXTENDED} | given, self._settings())
        if not memory.state:
            given = merge_hash(given, self._frugal())
        if memory.endpoint == "local":
            addresses = {name: self.address(HOSTS[name]) for name in self.hosts}
            given |= {"cluster_load_balancer": "local", "soak_addresses": addresses}
            given["cluster_node_address"] = "{{ soak_addresses[inventory_hostname] }}"
        if shape.topology == "external":
            given |= {"cluster_etcd_topology": "external", "cluster_etcd_local": RELEASE.etcd}
        if shape.hardened:
            given["cluster_security_profile"] = "hardened"
        elif memory.encrypted:
            given["cluster_encryption"] = "aescbc"
        if shape.bundle:
            given |= {"cluster_bundle": str(self.bundle), "cluster_bundle_images": [IMAGE]}
        given["cluster_hook_reinstall"] = self._reinstalling_hook()
        given["cluster_kubeadm_skip_phases"] = [*usual["cluster_kubeadm_skip_phases"]]
        stack.add_variables(given, self._stack)
        if CONTAINERD_2 in memory.parts:
            given |= self._containerd_2
        if shape.charts:
            given["cluster_charts"] = [*given.get("cluster_charts", ()), charts.sample()]
            given["cluster_control_plane_schedulable"] = True  # for its pod, while the only worker is drained
        return given

    def _reinstalling_hook(self) -> str:
        """It gives a node or an etcd host what ``install`` gives it."""
        imitations = [*["ipv6"] * (6 in self.shape.families), *["no-images"] * self.shape.bundle]
        return replacements.reinstalling_hook(self.folder, imitations=imitations, archives=stack.archives(self._stack))

    def _settings(self) -> dict:
        """Return the variables that steps change. A state was built without them, and gets each with its change."""
        values = self.memory.settings
        given = {}
        if not self.memory.state or values["max_pods"] != FIRST_SETTINGS["max_pods"]:
            given["cluster_kubelet_configuration"] = {"maxPods": values["max_pods"]}
        if not self.memory.state or values["event_ttl"] != FIRST_SETTINGS["event_ttl"]:
            given["cluster_configuration"] = {"apiServer": {"extraArgs": {"event-ttl": f"{values['event_ttl']}m"}}}
        return given

    def _frugal(self):
        timing = {"extraArgs": {"heartbeat-interval": str(HEARTBEAT), "election-timeout": str(ELECTION)}}
        is_external = self.shape.topology == "external"
        probed = ["kube-apiserver", *["kube-scheduler", "etcd"] * (RELEASE.minor > 30)]
        return {
            "cluster_patches": {f"{one}.yaml": {"spec": {"containers": [{"name": one, **PROBE}]}} for one in probed},
            "cluster_kubelet_configuration": {"nodeStatusUpdateFrequency": "5s"},
            "cluster_configuration": {
                "controllerManager": {"extraArgs": LEADER},
                "scheduler": {"extraArgs": LEADER},
                "etcd": {} if is_external else {"local": RELEASE.etcd | timing},
            },
        } | (
            {"cluster_etcd_heartbeat_milliseconds": HEARTBEAT, "cluster_etcd_election_milliseconds": ELECTION}
            if is_external
            else {}
        )


class _Client:
    """A KubeApi with the kubeconfig that the last run has written."""

    def __init__(self, cluster):
        self._cluster = cluster

    def __getattr__(self, name):
        cluster, server = self._cluster, None
        if cluster.memory.endpoint == "local" and cluster.off:  # the kubeconfig may name the dead host
            server = next(f"https://{cluster.socket(HOSTS[one])}" for one in cluster.planes if one not in cluster.off)
        return getattr(_api(cluster.kubeconfig.read_text(), server), name)


@functools.cache
def _api(text, server):
    config = kubeconfig.parse(text)
    return KubeApi(replace(config, server=server or config.server), 15)

# SPDX-License-Identifier: GPL-3.0-or-later
"""The playbooks on a simulated cluster with stacked etcd. The real plans decide, and this file carries them out.

A playbook is a generator. It first yields its refusals, and then pauses wherever it can be killed.
"""

import copy
import datetime
import pickle
from dataclasses import dataclass, field, replace

from ansible.module_utils.common.validation import check_type_list

from ansible_collections.kubeadm.ha.plugins.module_utils._common import constants, versions
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import Refusal, refuse
from ansible_collections.kubeadm.ha.plugins.module_utils._etcd import membership
from ansible_collections.kubeadm.ha.plugins.module_utils._etcd.client import Member
from ansible_collections.kubeadm.ha.plugins.module_utils._inspection.cluster import Cluster
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm import phases
from ansible_collections.kubeadm.ha.plugins.module_utils._pki import files as pki
from ansible_collections.kubeadm.ha.plugins.module_utils._pki.x509 import Certificate
from ansible_collections.kubeadm.ha.plugins.module_utils._security.encryption import Keyring
from ansible_collections.kubeadm.ha.plugins.module_utils._security.state import Security
from ansible_collections.kubeadm.ha.plugins.modules.internal.encryption_keys import labels_after
from ansible_collections.kubeadm.ha.plugins.plugin_utils._input.wanted import Details
from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations.certificates import ca_rotation
from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations.reboot import reboot
from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations.recover import diagnosis, recover
from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations.recover.restore.source import Source
from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations.remove_node import remove_node
from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations.site import site
from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations.upgrade import upgrade
from ansible_collections.kubeadm.ha.plugins.plugin_utils._state import conflicts
from ansible_collections.kubeadm.ha.plugins.plugin_utils._subjects.control_plane import key_rotation

from .simulated_cluster import ENDPOINT, Damaged, Host

FIRST, PROVIDER = versions.parse("1.34.1"), "secretbox"
_BEGINS = datetime.datetime(2026, 1, 1, tzinfo=datetime.timezone.utc)
_LOOKS = {}  # most sequences pass through the same states
_SIGNED = (constants.KUBELET_CERTIFICATE, constants.ADMIN_CONF, ca_rotation.API_SERVER)


def digest(ca):
    return f"sha256:{ca:04x}" + "a" * 60


def authority(ca):
    return Certificate(digest(ca), digest(ca), "kubernetes", _BEGINS, _BEGINS, subject_id=str(ca), pem=f"{ca}\n")


@dataclass
class Disk:
    """What a node has besides kubeadm's files. A CA is a number, and ``flag`` the value of one of the API server."""

    kubeadm: versions.Version = FIRST
    kubelet: versions.Version = FIRST
    pods: versions.Version = FIRST
    endpoint: str = ENDPOINT
    flag: int = 0
    cas: tuple = (1,)
    next_ca: int = 0
    signers: dict = field(default_factory=lambda: dict.fromkeys(_SIGNED, 1))
    keys: tuple = (f"{PROVIDER}:key1-00000000",)
    etcd: str = "1"
    snapshots: tuple = ()


class Life(Damaged):
    """``version``, ``endpoint``, ``flag`` and the groups are the inventory, and ``stored`` is what etcd holds."""

    def __init__(self):
        super().__init__(3, 2)
        self.version, self.endpoint, self.flag = FIRST, ENDPOINT, 0
        self.disks, self.records, self.stored, self.snapshots, self.options = {}, {}, Disk(), [], {}
        self.converge()
        self.play("snapshot", {})

    # The state.

    def _create_ca(self, host):
        super()._create_ca(host)
        self.stored = Disk(*[self.version] * 3, self.endpoint, self.flag)
        self.disks[host.name], host.ca = replace(self.stored), digest(1)

    def _receive_certificates(self, host, files):
        super()._receive_certificates(host, files)
        source = next(self.disks[name] for name, one in self.hosts.items() if self.api_answers(one))
        self._install(host, source.cas, source.keys)

    def _install(self, host, cas, keys):
        version, host.ca = self.wanted().version, digest(cas[0])
        signers = dict.fromkeys(_SIGNED, cas[0])
        self.disks[host.name] = replace(
            self.stored, kubeadm=version, kubelet=version, cas=cas, signers=signers, keys=keys
        )

    def _register(self, host):
        super()._register(host)
        self.nodes[host.name]["kubelet"] = f"v{self.disks[host.name].kubelet}"

    def healthy(self, member):
        return super().healthy(member) and self.disks[member.host.name].etcd == self.stored.etcd

    def as_result(self, member):
        return super().as_result(member) | {"version": "3.6.11"}

    def pass_time(self):
        for name, node in self.nodes.items():
            node["ready"] = self.hosts[name].up and self.hosts[name].has_run

    def add(self, group):
        name = f"{'w' if group == 'workers' else 'cp'}{len(self.hosts)}"
        self.hosts[name] = Host(name, f"10.0.1.{len(self.hosts)}")
        setattr(self, group, getattr(self, group) | {name})

    def wanted(self, scope=None, **changes):
        applied = {**Details().applied, "cluster_configuration": {"apiServer": {"extraArgs": {"v": str(self.flag)}}}}
        confirmed = self.options.get("cluster_endpoint_confirm", "")
        return super().wanted(
            scope,
            version=versions.find(self.options.get("cluster_kubernetes_version")) or self.version,
            endpoint=self.endpoint,
            details=Details(applied, confirmed_endpoint=confirmed, dead=frozenset(self.given_up)),
            **changes,
        )

    def looks(self, scope=None):
        of_hosts = (self.hosts, self.data, self.disks, self.records, self.given_up)
        state = pickle.dumps((of_hosts, self.nodes, self.members, self.stored, self.finished_phases, scope))
        if state not in _LOOKS:
            _LOOKS[state] = super().looks(scope)
        return _LOOKS[state]

    def answering(self):
        return {host: look for host, look in self.looks().items() if look}

    def look(self, name):
        look = super().look(name)
        if look:
            look = replace(look, etcd=replace(look.etcd, restore=self.records.get(name, {})))
        if not look or not look.files:
            return look
        disk, server = self.disks[name], f"https://{self.disks[name].endpoint}"
        values = {
            "preparation": {"differences": [], "plan": []},
            "programs": {
                one: {"version": str(version), "output": f"v{version}", "path": f"/usr/local/bin/{one}"}
                for one, version in (("kubeadm", disk.kubeadm), ("kubelet", disk.kubelet))
            },
            "kubelet": {
                "other_cas": [*map(digest, disk.cas[1:])],
                **({"next_ca": digest(disk.next_ca)} if disk.next_ca else {}),
            },
            "endpoint_use": {
                "servers": dict.fromkeys(look.files & {constants.ADMIN_CONF, constants.KUBELET_CONF}, server)
            },
            "etcd": replace(look.etcd, cluster_id=look.etcd.cluster_id and disk.etcd, snapshots=disk.snapshots),
        }
        if name in self.control_plane:
            values["public_keys"] = self._keys(look.ca)
        if constants.POD_MANIFESTS[0] in look.files:
            values |= self._control_plane(look, disk)
        return replace(look, **values, **(self._shown() if look.api_answers else {}))

    @staticmethod
    def _keys(ca):
        return {
            path: ca if pair == pki.CLUSTER_CA else "sha256:c" for pair in pki.shared_pairs() for path in pair.paths
        }

    @staticmethod
    def _control_plane(look, disk):
        return {
            "files": look.files | ({pki.SIGNING_CA} if disk.cas[1:] else set()),
            "security": Security(
                keyring=Keyring([*disk.keys], configuration=constants.ENCRYPTION_FILE, confirmed=True)
            ),
            "control_plane": {
                **{name: {} for name in ("mounts", "patched", "missing")},
                "arguments": {"kube-apiserver": [f"v={disk.flag}"]},
                "names": [ENDPOINT.partition(":")[0]],
                "image": f"registry.k8s.io/kube-apiserver:v{disk.pods}",
                "server": f"https://{look.address}:6443",
            },
        }

    def _configuration(self):
        return (
            "apiVersion: kubeadm.k8s.io/v1beta4\n"
            f"kubernetesVersion: v{self.stored.pods}\ncontrolPlaneEndpoint: {self.stored.endpoint}\n"
            f"imageRepository: registry.k8s.io\napiServer: {{extraArgs: [{{name: v, value: '{self.stored.flag}'}}]}}\n"
        )

    def _shown(self):
        pods = {name: str(self.disks[name].pods) for name, node in self.nodes.items() if node["control_plane"]}
        down = {name: {"Ready": "stopped"} for name, node in self.nodes.items() if not node["ready"]}
        return {
            "nodes": {name: {**node} for name, node in self.nodes.items()},
            "versions": {"control_planes": pods, "recorded": str(self.stored.pods)},
            "settings": {"cluster": self._configuration()},
            "servers": {"kube-public/cluster-info": f"https://{self.stored.endpoint}"},
            "cluster_health": Cluster(down, self.drained, [], [], {}, {}, [], "", [], [], [], [], ""),
        }

    @property
    def drained(self):
        return [name for name, node in self.nodes.items() if node.get("drained")]

    def faults(self):
        """What is wrong, by the codes of the health report, which this does not ask. Dead workers do not count."""
        if not self.works:
            return {"NoAPIServer"}
        joined = {name: self.disks[name] for name, look in self.answering().items() if look.has_run}
        planes = [disk for name, disk in joined.items() if name in self.control_plane]
        running = {self.disks[name].pods for name, node in self.nodes.items() if node["control_plane"]}
        running |= {self.disks[name].kubelet for name, node in self.nodes.items() if node["ready"]}
        found = {
            "EtcdMemberUnhealthy": not all(map(self.healthy, self.members)),
            "EtcdClusterMismatch": any(disk.etcd != self.stored.etcd for disk in planes),
            "NoAPIServer": any(not self.api_answers(self.hosts[name]) for name in joined.keys() & self.control_plane),
            "NodeNotReady": any(self.hosts[name].up and not node["ready"] for name, node in self.nodes.items()),
            "NotANode": self.answering().keys() - self.nodes.keys(),
            "CordonedNode": self.drained,
            "VersionSkew": running != {self.stored.pods},
            "UnfinishedCA": any(disk.cas[1:] for disk in joined.values()),
            "EncryptionIncomplete": len({key for disk in planes for key in disk.keys}) > 1,
            "StaleEndpoint": {disk.endpoint for disk in (*joined.values(), self.stored)} != {self.endpoint},
        }
        return {code for code, wrong in found.items() if wrong}

    # The playbooks.

    def play(self, playbook, variables, killed_after=None):
        """Return the refusals. ``pauses`` is the number of places at which the run could be killed."""
        self.options, self.pauses, dead = variables, 0, self.given_up
        steps = getattr(self, f"_play_{playbook}", lambda: iter([[]]))()
        try:
            if refusals := next(steps):
                return refusals
            keeps_quorum = self.has_quorum and playbook != "reset" and "recover_confirm" not in variables
            for _pause in steps:
                assert self.has_quorum or not keeps_quorum
                if self.pauses == killed_after:
                    break
                self.pauses += 1
            assert self.has_quorum or not keeps_quorum
        except Refusal as refusal:
            return refusal.problems
        finally:
            self.options, self.given_up = {}, dead
            self.pass_time()
        return []

    def _restart(self, name):
        """Fewer than three voters cannot spare one, as the plans say."""
        others = [one for one in self.voters if one.host.name != name]
        assert len(self.voters) < 3 or 2 * sum(map(self.healthy, others)) > len(self.voters), f"{name} takes the quorum"

    def _guarded_restart(self, name):
        """As in the modules, for playbooks that leave this check to them."""
        refuse([membership.restart_problem(name, self._listed(), unavoidable=True)])
        self._restart(name)

    def _listed(self):
        return [Member.from_dict(self.as_result(one)) for one in self.members]

    def _await(self, names):
        assert all(self.nodes[name]["ready"] for name in names), f"the run waits in vain for one of {names}"

    def _play_site(self):
        made = self.plan()
        yield made.refusals
        for host in made.settings.control_planes:
            self.disks[host].flag = self.flag
            yield
        if made.settings.control_planes:
            self.stored.flag = self.flag
        for disk in (*map(self.disks.get, made.move.nodes), self.stored) if made.move.runs else ():
            disk.endpoint = self.endpoint
            yield
        for host in sorted(made.steps, key=lambda host: (made.steps[host].action != phases.INITIALISE, host)):
            if made.steps[host].action != phases.NOTHING:
                if host in self.control_plane and self.members and not self.member_of(self.hosts[host]):
                    change = membership.Add((membership.peer_url(self.hosts[host].address),), True)
                    refuse([membership.problem(change, self._listed(), host)])
                self._apply(made, host, None)
                yield
        self._uncordon(made.cordoned)

    def _uncordon(self, names):
        for name in names:
            self.nodes[name]["drained"] = False

    def _play_upgrade(self):
        wanted = self.wanted()
        made = upgrade.decide(wanted, self.looks(), upgrade.Ask())
        yield made.refusals
        for host in wanted.control_plane if made.affects_etcd(wanted) else ():
            self.disks[host].snapshots = ("before.db",)
        for version, hosts in zip(made.path, made.rounds):
            for host in hosts:
                self._await(made.control_planes)
                self._restart(host)
                self.disks[host].kubeadm = self.disks[host].pods = version
                yield
                self.stored.pods = version
        for host in made.kubelets:
            self._await(made.control_planes)
            self.nodes[host]["drained"] = True
            yield
            self._restart(host)
            self.disks[host].kubeadm = self.disks[host].kubelet = wanted.version
            self._register(self.hosts[host])
            self._uncordon([host])
        self._uncordon(made.cordoned)
        self._await(made.nodes)

    def _play_reboot(self):
        made = reboot.decide(self.wanted(), self.looks(), reboot.Ask(force=bool(self.options.get("reboot_force"))))
        yield made.refusals
        self._await(made.nodes)
        self._uncordon(made.cordoned)
        for host in made.hosts:
            self.nodes[host]["drained"] = True
            yield
            self._restart(host)
            self._uncordon([host])

    def _play_remove_node(self):
        hosts = {
            name: remove_node.Host(frozenset([group]))
            for group in ("control_plane", "workers")
            for name in getattr(self, group)
        }
        name, looks = self.options["remove_node_name"], self.looks()
        request = remove_node.Request(name, hosts, self.endpoint, wanted=self.wanted())
        if not (source := remove_node.choose_api_host(looks, request)):
            yield [conflicts.no_api_server(self.control_plane)]
        made = remove_node.decide(request, looks, source, remove_node.locate(request, looks, source))
        yield made.refusals
        if made.drains:
            self.nodes[name]["drained"] = True
            yield
        if made.target.member:
            self.members.remove(self.member_of(self.hosts[name]))
            yield
        if made.resets:
            self.reinstall(name)
            yield
        self.nodes.pop(name, None)

    def rotation(self):
        trusts = {}
        for name, look in self.answering().items():
            if look.has_run:
                disk, signs = self.disks[name], name in self.control_plane
                trusts[name] = ca_rotation.Trust(
                    tuple(map(authority, disk.cas)),
                    authority(disk.next_ca) if disk.next_ca else None,
                    signers={path: str(disk.signers[path]) for path in (_SIGNED if signs else _SIGNED[:1])},
                    signs=signs,
                    node=name,
                    nodes=frozenset(look.nodes),
                )
        return ca_rotation.decide(trusts)

    def _play_certificates(self):
        made, given = self.rotation(), self.options.get("certificates_rotate_ca")
        silent = [conflicts.silent(host) for host, look in self.looks().items() if not look]
        yield silent or (ca_rotation.confirm(made, given) if given is not None else [])
        steps = dict(sorted(made.steps.items())) if given else {}
        for host in sorted(made.steps.keys() & self.control_plane) if self.options else ():
            self._guarded_restart(host)
            if given and made.stage == ca_rotation.TRUST and self.disks[host].cas[0] == int(made.former.subject_id):
                self.disks[host].next_ca = self.disks[host].cas[0] + 1
        for host, step in steps.items():
            disk, new = self.disks[host], int(made.former.subject_id) + 1
            disk.cas = tuple(dict.fromkeys([*map(int, step.ca.split()), new]))
            disk.next_ca *= disk.cas[0] != new
            renewed = [
                *step.renew,
                *_SIGNED[:1] * step.kubelet,
                *_SIGNED[2:] * ("certificates_ca_api_servers" in step.groups),
            ]
            disk.signers, self.hosts[host].ca = disk.signers | dict.fromkeys(renewed, new), digest(disk.cas[0])
            yield

    def _play_encryption(self):
        rings = {host: look.security.keyring for host, look in sorted(self.answering().items()) if look.api_answers}
        if not rings:
            yield [conflicts.no_api_server(self.control_plane)]
        absent = [name for name, node in self.nodes.items() if node["control_plane"] and name not in rings]
        made = key_rotation.decide(
            self.options["encryption_action"], PROVIDER, rings, self.stored.keys, absent, "0" * 8
        )
        yield made.refusals
        for stage in made.stages:
            if stage == key_rotation.REWRITE:
                self.stored.keys = (made.target,)
            for host in rings if stage in (key_rotation.SHARE, key_rotation.WRITE, key_rotation.DROP) else ():
                options = {"stage": stage, "target": made.target, "needed": made.needed}
                self.disks[host].keys = tuple(labels_after(options, [*self.disks[host].keys]))
                yield

    def _play_snapshot(self):
        yield [] if self.works else [conflicts.no_api_server(self.control_plane)]
        self.snapshots.append(self._saved(f"/{len(self.snapshots)}"))

    def _saved(self, path, host=""):
        ca = self.hosts[host].ca if host else self._ca()
        nodes = {name: {**node, "addresses": [node["address"]]} for name, node in self.nodes.items()}
        source = Source(
            path,
            host,
            digest=path,
            authorities=[ca],
            cluster=self._configuration(),
            nodes=nodes,
            public_keys=self._keys(ca),
            kube_proxy_image=f"p:v{self.stored.pods}",
        )
        return source, replace(self.stored), copy.deepcopy(self.nodes)

    def _play_reset(self):
        yield [conflicts.silent(host) for host, look in self.looks().items() if not look]
        for name, host in self.hosts.items():  # the user resets a dead host before it returns
            self.reset(host)
            self.data.pop(name, None)
        self.nodes, self.members, self.finished_phases, self.records, self.snapshots = {}, [], set(), {}, []

    def _play_recover(self):
        wanted, seen, path = self.wanted(), self.looks(), self.options.get("recover_snapshot")
        ask = recover.Ask(
            frozenset(check_type_list(self.options.get("recover_forget", []))),
            self.options.get("recover_confirm", ""),
            bool(path),
            bool(path),
        )
        saved = (
            {"": self.snapshots[int(path[1:])]}
            if path
            else {host: self._saved("", host) for host in sorted(self.data) if seen.get(host)}
        )
        absent = {host: host for host in self.control_plane | self.workers if not seen.get(host)}
        read = diagnosis.AvailableSources({host: one[0] for host, one in saved.items()}, absent=absent)
        found = self.diagnosis = diagnosis.diagnose(wanted, seen, ask, read)
        yield found.recovery.refusals
        if not self.options.get("recover_apply"):
            return
        if found.is_confirmed:
            yield from self._restore(found.restore, *saved[found.restore.source.host][1:])
        for action in () if found.is_confirmed else found.recovery.actions[:-1]:
            self._act(action)
            if action.kind == recover.CLEAR:
                self.reinstall(action.on)
                self.records[action.on] = {**found.returned_hosts.record, "reused": True}
            yield
        self.pass_time()
        self.given_up |= found.recovery.skipped_hosts
        joins = self._play_site()
        refusals = next(joins)  # pylint: disable=stop-iteration-return  # it always yields them first
        assert not refusals, "site.yml refuses what the diagnosis has planned"
        yield from joins

    def plan(self, scope=None):
        wanted = self.wanted(scope)
        details = replace(wanted.details, recovers="recover_apply" in self.options)
        return site.make(replace(wanted, details=details), self.looks(scope))

    def _restore(self, made, stored, nodes):
        record = {"etcd": str(int(self.stored.etcd) + 1), **made.record, "reused": True}
        first, ca = self.hosts[made.first], int(made.keys.ca[7:11], 16)
        for name in made.cleared:
            self.reinstall(name)
        first.ca, first.files, self.members = made.keys.ca, {*pki.SHARED}, []
        self.records |= {
            name: {**record, "unfinished": name in self.control_plane or None} for name in made.observations
        }
        if made.source.path:
            yield
        self.nodes = {name: {**node} for name, node in nodes.items() if name not in made.deleted}
        for _stage, act in self._init(first):
            act()
        self.stored = replace(stored, pods=made.wanted.version, endpoint=self.endpoint, etcd=record["etcd"])
        self._install(first, (ca,), stored.keys)
        self._register(first)
        for name in made.staying:
            self.disks[name].endpoint = self.endpoint
            self._register(self.hosts[name])
        self.records |= {name: {**record, "unfinished": False} for name in made.observations}
        yield

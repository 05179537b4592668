# SPDX-License-Identifier: GPL-3.0-or-later
"""A simulated cluster in memory: hosts, nodes, etcd members, and the phases of kubeadm.

It returns the state of each host as ``node_info`` does. It runs the steps of a plan like ``kubeadm init``, ``join`` and
``reset``, and can kill them before any stage. The modules' own checks before a change are the real code.

Sources: kubeadm's cmd/phases/{init,join,reset} of 1.20, and of 1.33, where the kubelet of a control plane requests its
certificate from its own API server. The module kubeadm_join replaces kubeadm's phase for etcd.
"""

from __future__ import annotations

import dataclasses
from collections.abc import Callable, Collection, Iterable
from dataclasses import dataclass, field
from types import SimpleNamespace
from typing import Any
from unittest import mock

from ansible_collections.kubeadm.ha.plugins.module_utils._common import constants, versions
from ansible_collections.kubeadm.ha.plugins.module_utils._common.https_json import RequestFailed
from ansible_collections.kubeadm.ha.plugins.module_utils._etcd import membership
from ansible_collections.kubeadm.ha.plugins.module_utils._etcd.client import Member
from ansible_collections.kubeadm.ha.plugins.module_utils._facts import cluster_facts
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm import phases
from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes import client as kube_api
from ansible_collections.kubeadm.ha.plugins.module_utils._node import own_node
from ansible_collections.kubeadm.ha.plugins.module_utils._pki import files as pki
from ansible_collections.kubeadm.ha.plugins.modules import kubeadm_init, kubeadm_join
from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations.recover import recover, triage
from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations.site import build, site
from ansible_collections.kubeadm.ha.plugins.plugin_utils._state.observation import EtcdLook
from ansible_collections.kubeadm.ha.tests.unit.plugins.helpers.observations import observation

ENDPOINT = "192.0.2.10:6443"
VERSION = versions.parse("1.20.2")
FOREIGN_CA = "sha256:" + "f" * 64
ADMIN_CONF = "/etc/kubernetes/admin.conf"
ETCD_DATA = "/var/lib/etcd/member"
_FOLDER = constants.KUBERNETES
_LEAVES = pki.paths(pki.LEAVES)
_CONFS = (ADMIN_CONF, f"{_FOLDER}/controller-manager.conf", f"{_FOLDER}/scheduler.conf")
_BOOTSTRAP_CONF = f"{_FOLDER}/bootstrap-kubelet.conf"
_KUBELET_CONFIG = "/var/lib/kubelet/config.yaml"
_API_SERVER = f"{_FOLDER}/manifests/kube-apiserver.yaml"
_ETCD = f"{_FOLDER}/manifests/etcd.yaml"
_PODS = tuple(f"{_FOLDER}/manifests/{pod}.yaml" for pod in constants.CONTROL_PLANE_PODS)

Stage = tuple[str, Callable[[], None]]


class Killed(Exception):
    """The run was killed."""


class Failed(Exception):
    """kubeadm, etcd or a module has failed."""


@dataclass
class Host:
    """One machine."""

    name: str
    address: str
    files: set[str] = field(default_factory=set)
    ca: str | None = None
    has_run: bool = False
    identity: str | None = None
    up: bool = True


@dataclass
class SimulatedMember:
    """An entry of etcd's member list."""

    id: str
    host: Host
    learner: bool = False
    started: bool = False


class SimulatedCluster:
    """The hosts of a cluster and their state.

    Attributes:
        created_cas: the number of created cluster CAs.
        admin_has_rights: whether admin.conf has permissions. From 1.29 on, kubeadm binds them when the API server runs.
    """

    def __init__(
        self,
        control_plane: int = 3,
        workers: int = 1,
        *,
        version: versions.Version = VERSION,
        external_etcd: bool = False,
        sealed: bool = False,
    ) -> None:
        self.version, self.external_etcd, self.sealed = version, external_etcd, sealed
        self.control_plane = frozenset(f"cp{number}" for number in range(1, control_plane + 1))
        self.workers = frozenset(f"w{number}" for number in range(1, workers + 1))
        self.hosts = {
            name: Host(name, f"10.0.0.{number}")
            for number, name in enumerate(sorted(self.control_plane | self.workers), start=11)
        }
        self.nodes: dict[str, dict[str, Any]] = {}
        self.members: list[SimulatedMember] = []
        self.finished_phases: set[str] = set()
        self.created_cas = 0
        self.admin_has_rights = version.minor < 29
        self._last_id = 2**63

    # The state.

    def healthy(self, member: SimulatedMember) -> bool:
        return member.started and member.host.up and ETCD_DATA in member.host.files

    @property
    def voters(self) -> list[SimulatedMember]:
        return [member for member in self.members if not member.learner]

    @property
    def has_quorum(self) -> bool:
        return self.external_etcd or 2 * sum(map(self.healthy, self.voters)) > len(self.voters)

    def member_of(self, host: Host) -> SimulatedMember | None:
        return next((member for member in self.members if member.host is host), None)

    def etcd_answers(self, host: Host) -> bool:
        """Whether this host's etcd returns the members. A learner does not."""
        member = self.member_of(host)
        return member is not None and not member.learner and self.healthy(member) and self.has_quorum

    def api_answers(self, host: Host) -> bool:
        if self.external_etcd:
            return host.up and {_API_SERVER, _KUBELET_CONFIG} <= host.files
        return self.etcd_answers(host) and {_API_SERVER, _ETCD} <= host.files

    @property
    def works(self) -> bool:
        return any(map(self.api_answers, self.hosts.values()))

    def is_complete(self, name: str) -> bool:
        """Whether this host has joined completely."""
        host, node = self.hosts[name], self.nodes.get(name)
        if node is None or constants.KUBELET_CONF not in host.files:
            return False
        if name in self.workers:
            return True
        member = self.member_of(host)
        votes = self.external_etcd or (member is not None and member.started and not member.learner)
        return bool(node["control_plane"]) and votes

    def look(self, name: str) -> build.Observation | None:
        """What ``node_info`` returns for a host, converted by the real code."""
        host = self.hosts[name]
        if not host.up:
            return None
        published = "bootstrap-token" in self.finished_phases
        api = {"answers": True, "nodes": self.nodes, "finished_phases": sorted(self.finished_phases)}
        if not self.admin_has_rights:
            api = {"answers": False, "forbids": True, "error": "403 nodes is forbidden"}
        silent = {"answers": False, "error": "connection refused"}
        return observation(
            {
                "node_name": name,
                "address": host.address,
                "package_manager": "apt",
                "kubeadm_files": sorted(host.files),
                "ca": host.ca,
                "problems": [],
                "has_run": host.has_run,
                "identity": host.identity,
                "endpoint": {
                    "answers": self.works,
                    "ca": self._ca() if self.works and published else None,
                    "error": None,
                },
                "api": (api if self.api_answers(host) else silent) if ADMIN_CONF in host.files else None,
                "etcd": self.etcd_of(host) if _ETCD in host.files else None,
            }
        )

    def _ca(self) -> str | None:
        return next(host.ca for host in self.hosts.values() if self.api_answers(host))

    def etcd_of(self, host: Host) -> dict[str, Any]:
        """The members as this host's etcd returns them, in the form of ``own_node.etcd_state``."""
        if not self.etcd_answers(host):
            return {"answers": False, "error": "connection refused", "members": []}
        return {"answers": True, "members": [self.as_result(member) for member in self.members]}

    def as_result(self, member: SimulatedMember) -> dict[str, Any]:
        """A member in the form of ``etcd.Member.as_dict``."""
        return {
            "id": member.id,
            "name": member.host.name if member.started else "",
            "peer_urls": [f"https://{member.host.address}:2380"],
            "client_urls": [f"https://{member.host.address}:2379"] if member.started else [],
            "learner": member.learner,
            "healthy": self.healthy(member),
            "leader": False,
            "version": "3.4.13" if member.started else "",
        }

    # The plan.

    def wanted(self, scope: Collection[str] | None = None, **changes: Any) -> build.Wanted:
        everything = self.control_plane | self.workers
        values = {
            "version": self.version,
            "endpoint": ENDPOINT,
            "control_plane": self.control_plane,
            "workers": self.workers,
            "external_etcd": self.external_etcd,
            "scope": frozenset(everything if scope is None else scope),
        }
        return build.Wanted(**{**values, **changes})

    def looks(self, scope: Collection[str] | None = None) -> dict[str, build.Observation | None]:
        everything = self.control_plane | self.workers
        return {name: self.look(name) for name in self.control_plane | set(everything if scope is None else scope)}

    def plan(self, scope: Collection[str] | None = None, **changes: Any) -> build.Plan:
        return site.make(self.wanted(scope, **changes), self.looks(scope))

    # The runs.

    def run(
        self,
        scope: Collection[str] | None = None,
        *,
        kills: dict[str, int] | None = None,
        kubelets_continue: bool = True,
        order: Iterable[str] = (),
    ) -> build.Plan:
        """One run of site.yml.

        Args:
            scope: ``--limit``.
            kills: the stage before which kubeadm is killed, by host.
            kubelets_continue: whether started kubelets continue to work after kubeadm was killed.
            order: hosts that join first.
        """
        made = self.plan(scope)
        if made.refusals:
            return made
        kills = kills or {}
        first = [host for host, step in made.steps.items() if step.action in (phases.INITIALISE, phases.RESUME)]
        rest = sorted(made.steps.keys() - set(first), key=[*order, *sorted(made.steps)].index)
        for name in [*first, *rest]:
            try:
                self._apply(made, name, kills.get(name))
            except (Killed, Failed) as end:
                if kubelets_continue and isinstance(end, Killed):
                    self._kubelet_continues(self.hosts[name])
                if name in first:
                    break  # any_errors_fatal: no host joins an incomplete control plane
        return made

    def pass_time(self) -> None:
        """Wait until the node controller has noticed dead kubelets."""
        for name, node in self.nodes.items():
            node["ready"] = self.hosts[name].up and constants.KUBELET_CONF in self.hosts[name].files

    def converge(self) -> SimulatedCluster:
        """Run until every host has joined."""
        for _round in range(5):
            self.run()
            self.pass_time()
        assert all(map(self.is_complete, self.hosts))
        return self

    def _apply(self, made: build.Plan, name: str, killed_before: int | None) -> None:
        host, action = self.hosts[name], self.action_on_host(made.steps[name].action, self.hosts[name])
        stages: list[Stage] = []
        if action == phases.INITIALISE:
            stages = self._init(host)
        elif action in (phases.JOIN, phases.REJOIN, phases.FINISH):
            stages = self._join(host, action)
        for index, (_stage, act) in enumerate(stages):
            if index == killed_before:
                raise Killed
            act()

    def action_on_host(self, planned: str, host: Host) -> str:
        """The action that the module chooses after its own check of the host."""
        if planned in (phases.NOTHING, build.BALANCE):
            return phases.NOTHING
        joins = planned not in (phases.INITIALISE, phases.RESUME)
        if joins and not (self.works and self.finished_phases >= {"upload-config/kubeadm", "bootstrap-token"}):
            raise Failed("no cluster to join yet")
        with (
            mock.patch.object(cluster_facts, "finished_phases", lambda _api, _version: self.finished_phases),
            mock.patch.multiple(
                own_node,
                kubeadm_files=lambda: sorted(host.files),
                has_run=lambda: host.has_run,
                identity=lambda: host.identity,
                etcd_state=lambda _timeout: self.etcd_of(host),
            ),
            mock.patch.multiple(
                kube_api,
                local_admin=lambda: self._admin_client(host),
                kubelet_api=lambda _endpoint: self._kubelet_client(host),
            ),
            mock.patch.object(kubeadm_join, "os", self._files_of(host)),
        ):
            if not joins:
                reason, _again = kubeadm_init.reason_to_run(self.version, [], host.name)
                return phases.INITIALISE if reason else phases.NOTHING
            return kubeadm_join.decide(
                {
                    "endpoint": ENDPOINT,
                    "node_name": host.name,
                    "version": str(self.version),
                    "address": host.address,
                    "control_plane": host.name in self.control_plane,
                    "external_etcd": self.external_etcd,
                }
            )[0]

    def _admin_client(self, host: Host) -> object:
        if not self.api_answers(host):
            raise RequestFailed("connection refused")
        if not self.admin_has_rights:
            raise RequestFailed("403 nodes is forbidden", 403)
        return self._kubelet_client(host)

    def _kubelet_client(self, host: Host) -> object:
        def find(_path: str) -> dict[str, Any] | None:
            node = self.nodes.get(host.name)
            label = {"node-role.kubernetes.io/master": ""} if node and node["control_plane"] else {}
            return node and {"metadata": {"name": host.name, "labels": label}}

        return SimpleNamespace(find=find)

    def _files_of(self, host: Host) -> object:
        """The functions of ``os`` that modules/kubeadm_join.py needs."""
        exists = {*host.files, *([constants.KUBELET_CERTIFICATE] if host.has_run else [])}
        return SimpleNamespace(path=SimpleNamespace(exists=exists.__contains__, isdir=exists.__contains__))

    def _init(self, host: Host) -> list[Stage]:
        etcd: list[Stage] = [
            ("etcd", lambda: host.files.add(_ETCD)),
            ("the kubelet starts etcd and the API server", lambda: self._first_member(host)),
        ]
        return [
            ("certs", lambda: self._create_ca(host)),
            ("kubeconfig", lambda: host.files.update(_CONFS, [constants.KUBELET_CONF])),
            ("kubelet-start", lambda: host.files.add(_KUBELET_CONFIG)),
            ("control-plane", lambda: host.files.update(_PODS)),
            *([] if self.external_etcd else etcd),
            ("the kubelet registers the node", lambda: self._register(host)),
            ("wait-control-plane", self._bind_admin),
            ("upload-config/kubeadm", lambda: self.finished_phases.add("upload-config/kubeadm")),
            ("upload-config/kubelet", lambda: self.finished_phases.add("upload-config/kubelet")),
            ("mark-control-plane", lambda: self._mark(host)),
            ("bootstrap-token", lambda: self.finished_phases.add("bootstrap-token")),
            ("kubelet-finalize", lambda: self._finalize(host)),
            ("addon/coredns", lambda: self.finished_phases.add("addon/coredns")),
            ("addon/kube-proxy", lambda: self.finished_phases.add("addon/kube-proxy")),
        ]

    def _join_worker(self, host: Host) -> list[Stage]:
        return [
            ("preflight", lambda: self._preflight(host)),
            ("kubelet-start: ca", lambda: self._receive_certificates(host, (constants.CLUSTER_CA,))),
            ("kubelet-start: check", lambda: self._fail_if_the_node_is_ready(host)),
            ("kubelet-start", lambda: host.files.update((_BOOTSTRAP_CONF, _KUBELET_CONFIG))),
            ("the kubelet gets its certificate", lambda: self._get_certificate(host)),
            ("the kubelet registers the node", lambda: self._register(host)),
        ]

    def _join(self, host: Host, action: str) -> list[Stage]:
        """The stages of ``join`` in modules/kubeadm_join.py."""
        own_member = host.name in self.control_plane and not self.external_etcd
        member = self.member_of(host)
        votes = member is not None and member.started and not member.learner
        mark: list[Stage] = [("mark-control-plane", lambda: self._mark(host))]
        if action == phases.FINISH and (not own_member or votes):
            manifests: list[Stage] = [("control-plane", lambda: host.files.update(_PODS))]
            return [*(manifests if own_member else []), *mark]
        copied: list[Stage] = [("pki_import", lambda: self._receive_certificates(host, pki.SHARED))]
        copied = copied if self.sealed and host.name in self.control_plane else []
        undo = self._undo(host) if action == phases.REJOIN else []
        if host.name in self.workers:
            return undo + self._join_worker(host)
        certs: list[Stage] = [
            ("preflight", lambda: self._preflight(host, copied=pki.SHARED)),
            ("download-certs", lambda: self._download(host)),
            ("certs", lambda: host.files.update(_LEAVES)),
            ("kubeconfig", lambda: host.files.update(_CONFS)),
        ]
        pods: list[Stage] = [("control-plane", lambda: host.files.update(_PODS))]
        kubelet_start: list[Stage] = [
            ("kubelet-start: check", lambda: self._fail_if_the_node_is_ready(host)),
            ("kubelet-start", lambda: host.files.update((_BOOTSTRAP_CONF, _KUBELET_CONFIG))),
        ]
        kubelet: list[Stage] = [
            ("the kubelet gets its certificate", lambda: self._get_certificate(host)),
            ("the kubelet registers the node", lambda: self._register(host)),
        ]
        etcd: list[Stage] = [
            ("etcd: add the member", lambda: self._add_member(host)),
            ("etcd: manifest", lambda: host.files.add(_ETCD)),
            ("the kubelet starts etcd", lambda: self._start_member(host)),
            ("etcd: promote", lambda: self._promote(host)),
        ]
        if self.external_etcd:
            return copied + undo + certs + pods + kubelet_start + kubelet + mark
        begun = [] if action == phases.FINISH else certs + kubelet_start
        last = etcd + pods + kubelet if self.version.minor >= 33 else kubelet + etcd + pods
        return copied + undo + begun + last + mark

    def _undo(self, host: Host) -> list[Stage]:
        return [
            ("remove the etcd member", lambda: self._remove_member(host)),
            ("reset", lambda: self._reset_except_copied_certificates(host)),
        ]

    def _reset_except_copied_certificates(self, host: Host) -> None:
        ca, kept = host.ca, host.files & pki.SHARED
        self.reset(host)
        if self.sealed and host.name in self.control_plane:
            host.ca, host.files = ca, kept

    def _download(self, host: Host) -> None:
        """With copied certificates there is no certificate key, so that kubeadm downloads nothing."""
        if not self.sealed:
            self._receive_certificates(host, pki.SHARED)

    def _kubelet_continues(self, host: Host) -> None:
        """A running kubelet starts static pods and registers its node, also after kubeadm was killed."""
        if _KUBELET_CONFIG not in host.files:
            return
        if _ETCD in host.files and self.members and self.member_of(host):
            self._start_member(host)
        elif _ETCD in host.files and not self.members:
            self._first_member(host)
        if _BOOTSTRAP_CONF in host.files and self.works:
            self._get_certificate(host)
        if constants.KUBELET_CONF in host.files and self.works:
            self._register(host)

    def _create_ca(self, host: Host) -> None:
        if host.ca is None:
            self.created_cas += 1
            host.ca = f"sha256:{self.created_cas:064x}"
        host.files.update(pki.SHARED, _LEAVES)

    def _receive_certificates(self, host: Host, files: Iterable[str]) -> None:
        host.ca = self._ca()
        host.files.update(files)

    def _preflight(self, host: Host, copied: frozenset[str] = frozenset()) -> None:
        if host.files - copied:
            raise Failed("FileAvailable")
        if self.sealed and copied - host.files:
            raise Failed("failure loading certificate")

    def _fail_if_the_node_is_ready(self, host: Host) -> None:
        if self.nodes.get(host.name, {}).get("ready"):
            raise Failed(f"a node {host.name} that is Ready exists already")

    def _get_certificate(self, host: Host) -> None:
        host.files.discard(_BOOTSTRAP_CONF)
        host.files.add(constants.KUBELET_CONF)
        self._finalize(host)

    @staticmethod
    def _finalize(host: Host) -> None:
        host.has_run, host.identity = True, host.name

    def _register(self, host: Host) -> None:
        fresh = {"ready": False, "control_plane": False, "kubelet": f"v{self.version}", "pod_cidr": None}
        self.nodes.setdefault(host.name, {**fresh, "address": host.address})

    def _bind_admin(self) -> None:
        self.admin_has_rights = True

    def _mark(self, host: Host) -> None:
        self.nodes[host.name]["control_plane"] = True

    def _new_member(self, host: Host, *, learner: bool = False) -> SimulatedMember:
        self._last_id += 1
        member = SimulatedMember(str(self._last_id), host, learner=learner)
        self.members.append(member)
        return member

    def _first_member(self, host: Host) -> None:
        if not self.members:
            self._new_member(host)
        self._start_member(host)

    def _add_member(self, host: Host) -> None:
        if self.member_of(host):
            return
        if not all(map(self.healthy, self.voters)) or any(member.learner for member in self.members):
            raise Failed("etcdserver: unhealthy cluster")
        self._new_member(host, learner=True)

    def _start_member(self, host: Host) -> None:
        host.files.add(ETCD_DATA)
        member = self.member_of(host)
        assert member is not None
        member.started = True

    def _promote(self, host: Host) -> None:
        member = self.member_of(host)
        assert member is not None
        member.learner = False

    def _remove_member(self, host: Host) -> None:
        member = self.member_of(host)
        if member is None:
            return
        others = [voter for voter in self.voters if voter is not member]
        if not member.learner and not 2 * sum(map(self.healthy, others)) > len(others):
            raise Failed("etcd quorum")
        self.members.remove(member)

    @staticmethod
    def reset(host: Host) -> None:
        """Remove everything, as ``kubeadm reset`` or a new installation does."""
        host.files.clear()
        host.ca, host.has_run, host.identity = None, False, None


NOBODY = Host("nobody", "10.9.9.9", up=False)


class Damaged(SimulatedCluster):
    """A cluster in which the data on each host belongs to a member.

    Attributes:
        given_up: hosts in the group cluster_dead.
        removed: healthy voters that were removed.
    """

    def __init__(self, control_plane: int = 3, workers: int = 1) -> None:
        super().__init__(control_plane, workers)
        self.data: dict[str, str] = {}
        self.given_up: frozenset[str] = frozenset()
        self.removed: list[str] = []

    def healthy(self, member: SimulatedMember) -> bool:
        return super().healthy(member) and self.data.get(member.host.name) == member.id

    def _start_member(self, host: Host) -> None:
        super()._start_member(host)
        member = self.member_of(host)
        assert member is not None
        if self.data.setdefault(host.name, member.id) != member.id:
            raise Failed("data of another member")

    def _add_member(self, host: Host) -> None:
        if self.member_of(host) is None and ETCD_DATA in host.files:
            raise Failed("data of a member that is none")
        super()._add_member(host)

    def look(self, name: str) -> build.Observation | None:
        look = super().look(name)
        if look is None:
            return None
        told = self.data.get(name) if ETCD_DATA in look.files else None
        own = EtcdLook(
            answers=look.etcd.answers,
            leader=look.etcd.answers,
            cluster_id="1" if told else "",
            data=bool(told),
            formed=bool(told),
            member_id=told or "",
        )
        return dataclasses.replace(look, etcd=own)

    def wanted(self, scope: Any = None, **changes: Any) -> build.Wanted:
        made = super().wanted(scope, **changes)
        kept = {group: getattr(made, group) - self.given_up for group in ("control_plane", "workers", "scope")}
        return dataclasses.replace(made, **kept)

    def looks(self, scope: Any = None) -> dict[str, build.Observation | None]:
        return {name: look for name, look in super().looks(scope).items() if name not in self.given_up}

    # Damages.

    def die(self, name: str) -> None:
        self.hosts[name].up = False

    def reinstall(self, name: str) -> None:
        self.hosts[name].up = True
        self.reset(self.hosts[name])
        self.data.pop(name, None)

    def lose_data(self, name: str) -> None:
        self.hosts[name].files.discard(ETCD_DATA)
        self.data.pop(name, None)

    def leave_unstarted(self, *, learner: bool = False) -> None:
        self._new_member(NOBODY, learner=learner)

    def be_taken_out(self, name: str) -> None:
        """Remove its member and its node, but do not reset the host."""
        self._remove_member(self.hosts[name])
        self.nodes.pop(name, None)

    # The repair.

    def diagnose(self, **asked: Any) -> recover.Recovery:
        self.given_up = frozenset()
        return triage.diagnose(self.wanted(), self.looks(), recover.Ask(**asked))

    def recover(self, **asked: Any) -> recover.Recovery:
        made = self.diagnose(**asked)
        if made.refusals:
            return made
        for action in made.actions:
            self._act(action)
        self.given_up = frozenset(made.skipped_hosts)
        for _round in range(3):
            self.run()
            self.pass_time()
        return made

    def _act(self, action: recover.Action) -> None:
        if action.kind == recover.REMOVE_MEMBER:
            (member,) = (one for one in self.members if one.id == action.subject)
            listed = [Member.from_dict(self.as_result(one)) for one in self.members]
            change = membership.Remove(next(one for one in listed if one.id == member.id))
            assert membership.problem(change, listed, "", least_voters=1) is None
            if self.healthy(member) and not member.learner:
                self.removed.append(member.host.name)
            self.members.remove(member)
        elif action.kind == recover.DELETE_NODE:
            assert not self.nodes.pop(action.subject)["ready"] or not self.hosts[action.subject].files
        elif action.kind == recover.WIPE:
            self.hosts[action.on].files -= {ETCD_DATA, constants.ETCD_MANIFEST, _API_SERVER}
            self.data.pop(action.on, None)

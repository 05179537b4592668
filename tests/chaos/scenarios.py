# SPDX-License-Identifier: GPL-3.0-or-later
"""The interrupted runs: the state before each, the signs of its progress, and the expected result."""

from __future__ import annotations

import hashlib
import json
import subprocess
import time
from collections.abc import Callable, Collection
from dataclasses import replace
from pathlib import Path
from typing import Any

import interruptions
import points
import signs
from interruptions import LONGEST_RUN_SECONDS, boot_new_lab, reinstall
from kubelab.settings import HOSTS as LAB
from points import KILL, Point
from release import RELEASE
from signs import (
    CONFIG_MAPS,
    NODES,
    Sign,
    api_object,
    file,
    files,
    labelled,
    learner,
    member,
    voter,
    within_one_step,
    written,
)
from support import INVENTORY, ROOT, STATE, Run, api, eventually, host, lab, playbook, rewritten, succeed

from ansible_collections.kubeadm.ha.plugins.module_utils._common.https_json import RequestFailed

KEPT = STATE / "chaos"
"""Inventories, recorded boundaries, and the logs of failed trials."""

ENVIRONMENT = {"ANSIBLE_SSH_ARGS": "-o ControlMaster=auto -o ControlPersist=2s -o ServerAliveInterval=5"}
"""For completed runs: SSH connections end early, because the next trial reinstalls the hosts."""


class Scenario:
    """One kind of run.

    Attributes:
        name: the first part of the points' keys.
        book: the playbook.
        arguments: the playbook's arguments.
        control_planes, workers, etcd, balancers: the hosts in its inventory.
    """

    name: str
    book = "site.yml"
    arguments: tuple[str, ...] = ()
    control_planes: tuple[str, ...] = ("cp1", "cp2")
    workers: tuple[str, ...] = ("w1",)
    etcd: tuple[str, ...] = ()
    balancers: tuple[str, ...] = ("lb1",)

    def begin(self) -> None:
        """Put the hosts into the initial state for the run."""
        raise NotImplementedError

    def discard(self) -> None:
        """Note that the hosts cannot be used again."""

    def signs(self) -> list[list[Sign]]:
        """The signs of the run's progress, in order, grouped by the job on a host."""
        raise NotImplementedError

    @property
    def hosts(self) -> tuple[str, ...]:
        return (*self.balancers, *self.etcd, *self.control_planes, *self.workers)

    @property
    def inventory(self) -> Path:
        """An inventory of these hosts. The endpoint is the load balancer, or else the only control plane."""
        return _inventory(self.name, self.control_planes, self.workers, self.etcd, self.balancers)

    def trials(
        self,
        ways: Collection[str] = points.WAYS,
        chain: int = 1,
        is_left: Callable[[Point], bool] = lambda _point: True,
    ) -> list[list[Point]]:
        """All points in trials. ``begin`` has to run before each trial.

        Args:
            ways: the ways to interrupt a run.
            chain: the maximum number of points in a trial. After a kill, the module continues on its host past the
                other points of its job. So the next point must belong to another job.
            is_left: returns whether a point still has to be tested.
        """
        trials = []
        for how in (way for way in points.WAYS if way in ways):
            jobs = [[point for point in job if is_left(point)] for job in self._jobs(how)]
            if how == points.BOUNDARY:
                trials += points.in_sequence(filter(None, jobs), chain)
            elif how == KILL and chain > 1:
                trials += points.in_parallel(jobs, chain)
            else:
                trials += points.in_sequence(([point] for job in jobs for point in job), chain)
        return trials

    def _jobs(self, how: str) -> list[list[Point]]:
        """All points for a way to interrupt a run, grouped by the job on a host, or by state for boundaries."""
        if how == points.BOUNDARY:
            return points.boundary_trials(self.name, self._boundaries())
        applies: dict[str, Callable[[Sign], bool]] = {
            points.POWER_OFF: lambda _sign: True,
            points.POWER_LOSS: lambda sign: bool(sign.path),
            KILL: lambda sign: sign.step,
        }
        return [
            [Point(self.name, how, f"{sign.host} {sign.what}") for sign in filter(applies[how], job)]
            for job in self.signs()
        ]

    def _boundaries(self) -> list[dict[str, Any]]:
        """The boundaries of an undisturbed run. They are recorded again when playbooks or roles change."""
        digest = hashlib.sha256()
        for path in sorted(path for folder in ("playbooks", "roles") for path in (ROOT / folder).rglob("*.yml")):
            digest.update(path.read_bytes())
        kept = KEPT / f"boundaries-{self.name}-{digest.hexdigest()[:12]}.json"
        if not kept.exists():
            self.begin()
            recorded = interruptions.record(self.book, self.inventory, self.arguments)
            KEPT.mkdir(parents=True, exist_ok=True)
            kept.write_text(json.dumps(recorded))
        return list(json.loads(kept.read_text()))

    def interrupt(self, point: Point, grace: float = interruptions.GRACE_SECONDS) -> bool:
        """Start the run and interrupt it at a point. Return whether it reached the point."""
        every = (one for job in self.signs() for one in job)
        sign = next((one for one in every if f"{one.host} {one.what}" == point.where), None)
        assert sign or point.how == points.BOUNDARY, f"{point.key}: no such sign"
        return interruptions.interrupt(point, sign, self.book, self.inventory, self.arguments, grace)

    def finish(self) -> None:
        """Run the playbook again, and a third time.

        Raises:
            AssertionError: the cluster is not complete, or the third run changed something.
        """
        before = self.authorities()
        again = self._run("again")
        assert again.code == 0, f"the second run ended with {again.code}: {errors(again)}"
        self.expect_complete_cluster()
        assert not before or self.authorities() <= before, f"found the CA {self.authorities()}, expected {before}"
        third = self._run("third")
        assert third.code == 0, f"the third run ended with {third.code}: {errors(third)}"
        assert not third.changes, f"the third run changed {sorted(third.changes)}"

    def _run(self, which: str) -> Run:
        log = STATE / f"logs/chaos-{which}.log"
        return playbook(
            *self.arguments,
            book=self.book,
            inventory=self.inventory,
            env=ENVIRONMENT,
            log=log,
            seconds=LONGEST_RUN_SECONDS,
        )

    def authorities(self) -> set[str]:
        """The hashes of the complete CA certificates on control planes and workers."""
        places = [
            signs.path_on_disk(name, f"{signs.KUBERNETES}/pki/ca.crt") for name in (*self.control_planes, *self.workers)
        ]
        texts = [place.read_bytes() for place in places if place.exists()]
        return {hashlib.sha256(text).hexdigest() for text in texts if b"END CERTIFICATE" in text}

    def expect_complete_cluster(self) -> None:
        """Expect exactly the wanted nodes, all Ready and none cordoned, healthy etcd members that all vote, and one CA.

        Raises:
            AssertionError: this is not so within a minute.
        """
        wanted = {*self.control_planes, *self.workers}
        eventually(lambda: _usable_nodes() == (wanted, wanted), f"nodes {sorted(wanted)} are Ready, none cordoned", 60)
        members = self.etcd or self.control_planes
        eventually(lambda: etcd_is_healthy(members), f"{members} are healthy etcd voters", 60)
        assert len(self.authorities()) == 1, f"CAs: found {self.authorities()}, expected one"


class Build(Scenario):
    """site.yml on bare hosts."""

    name = "build"

    def begin(self) -> None:
        boot_new_lab(*self.hosts)

    def signs(self) -> list[list[Sign]]:
        return [
            [*files("lb1", "/usr/sbin/haproxy"), file("lb1", "/etc/haproxy/haproxy.cfg", holds="kube_apiserver")],
            _signs_of_preparation("cp1"),
            _signs_of_init("cp1"),
            [*_signs_of_control_plane("cp2", by="cp1"), labelled("cp2", by="cp1")],
            _signs_of_worker("w1", by="cp1"),
        ]


class External(Scenario):
    """site.yml with external etcd on bare hosts. The only control plane is the endpoint."""

    name = "external"
    control_planes = ("cp1",)
    workers = ()
    etcd = ("etcd1", "etcd2", "etcd3")
    balancers = ()

    def begin(self) -> None:
        boot_new_lab(*self.hosts)

    def signs(self) -> list[list[Sign]]:
        return [
            _on_disk(files("etcd1", "pki/etcd/ca.key", "pki/etcd/ca.crt", "pki/etcd/peer.crt")),
            [
                *files("etcd2", "/etc/systemd/system/kubelet.service.d/20-etcd-service-manager.conf"),
                *_on_disk(files("etcd2", "pki/etcd/peer.key", "pki/etcd/ca.crt", "pki/etcd/peer.crt")),
                *files("etcd2", "manifests/etcd.yaml", "kubeadm-etcd.yaml", "/var/lib/etcd/member"),
            ],
            [
                *_on_disk(files("cp1", "pki/apiserver-etcd-client.key", "pki/apiserver-etcd-client.crt")),
                *files("cp1", "pki/ca.crt"),
            ],
        ]


class ScaleUp(Scenario):
    """site.yml with a third control plane and a second worker in the inventory."""

    name = "scale_up"
    control_planes = ("cp1", "cp2", "cp3")
    workers = ("w1", "w2")
    new = ("cp3", "w2")

    def __init__(self) -> None:
        self._base: _Base | None = None

    def begin(self) -> None:
        if self._base and self._base.remove(*self.new):
            reinstall(*self.new)
            return
        build = Build()
        build.begin()
        succeed(playbook(inventory=build.inventory, env=ENVIRONMENT))
        self.use_running_cluster()
        lab("up", *self.new)

    def use_running_cluster(self) -> None:
        """Use the running cluster as the state before the run."""
        self._base = _Base("cp1", "lb1")

    def discard(self) -> None:
        self._base = None

    def signs(self) -> list[list[Sign]]:
        return [
            _signs_of_preparation("cp3"),
            [*_signs_of_control_plane("cp3", by="cp1"), labelled("cp3", by="cp1")],
            _signs_of_worker("w2", by="cp1"),
        ]


class Operation(Scenario):
    """A run on a running cluster. Trials build the cluster once, and then use it again.

    Attributes:
        since: the time at which the cluster was ready for the run. What is written later shows the run's progress.
    """

    control_planes = ("cp1", "cp2", "cp3")
    workers = ("w1", "w2")

    def __init__(self) -> None:
        self._complete = False
        self.since = 0.0

    def begin(self) -> None:
        if not self._complete:
            boot_new_lab(*self.hosts)
            succeed(playbook(inventory=self.inventory, env=ENVIRONMENT))
        self.use_running_cluster()
        self._complete = True

    def use_running_cluster(self) -> None:
        """Give the run something to do on the running cluster."""
        self.since = time.time()

    def discard(self) -> None:
        self._complete = False

    def after_power_failure(self, name: str, where: str) -> None:
        """Restore the reason for the run, if a host has lost it with its power at this task or sign."""

    def written_files(self, name: str, *paths: str) -> list[Sign]:
        """The signs that the run has written files. Paths can be relative to /etc/kubernetes."""
        return [
            written(name, path if path.startswith("/") else f"{signs.KUBERNETES}/{path}", self.since) for path in paths
        ]


class Replace(Operation):
    """recover.yml after the first control plane died and was reinstalled with the same name."""

    name = "replace"
    book = "playbooks/recover.yml"
    arguments = ("-e", "recover_apply=true")
    workers = ()
    victim, survivor = "cp1", "cp2"

    def __init__(self) -> None:
        super().__init__()
        self._member: str | None = None
        self._node: str | None = None

    def use_running_cluster(self) -> None:
        """Reinstall a control plane of the running cluster."""
        self._member = (member(self.victim, self.survivor) or {}).get("ID")
        self._node = signs.identity(f"{NODES}/{self.victim}", self.survivor)
        assert self._member and self._node, f"{self.victim} is no member, so it cannot be replaced"
        reinstall(self.victim)

    def signs(self) -> list[list[Sign]]:
        return [
            [
                signs.member_gone(self.victim, self.survivor, self._member),
                signs.node_gone(self.victim, self.survivor, self._node),
            ],
            _signs_of_preparation(self.victim),
            _signs_of_control_plane(self.victim, self.survivor, self._member, self._node),
        ]


class _Base:
    """The state of a cluster before hosts were added. Restoring it is faster than a build."""

    def __init__(self, anchor: str, balancer: str) -> None:
        self._anchor = anchor
        self._balancer = balancer
        self._balancing = host(balancer).file("/etc/haproxy/haproxy.cfg").content_string
        self._configuration = signs.api_of(anchor).get(f"{CONFIG_MAPS}/kubeadm-config")["data"]

    def remove(self, *names: str) -> bool:
        """Remove hosts from the cluster without contacting them. Return whether the cluster always answered."""
        interruptions.switch_off(*names)
        try:
            for name in names:
                if own := member(name, self._anchor):
                    signs.etcd(self._anchor, "cluster/member/remove", {"ID": own["ID"]})
            kube = signs.api_of(self._anchor, timeout=10)
            for name in names:
                kube.delete(f"{NODES}/{name}")
                for pod in kube.get(f"/api/v1/pods?fieldSelector=spec.nodeName%3D{name}")["items"]:
                    metadata = pod["metadata"]
                    path = f"/api/v1/namespaces/{metadata['namespace']}/pods/{metadata['name']}"
                    kube.delete(f"{path}?gracePeriodSeconds=0")
            configuration = kube.get(f"{CONFIG_MAPS}/kubeadm-config")
            kube.replace(f"{CONFIG_MAPS}/kubeadm-config", {**configuration, "data": self._configuration})
        except (RequestFailed, OSError, ValueError):
            return False
        writing = ["ssh", "-F", str(STATE / "ssh_config"), self._balancer]
        command = "cat > /etc/haproxy/haproxy.cfg && systemctl reload haproxy"
        subprocess.run([*writing, command], input=self._balancing, text=True, check=True)
        return True


def _inventory(
    name: str,
    control_planes: tuple[str, ...],
    workers: tuple[str, ...],
    etcd: tuple[str, ...],
    balancers: tuple[str, ...],
) -> Path:
    folder = KEPT / f"inventory-{name}"
    folder.mkdir(parents=True, exist_ok=True)
    groups = {"control_plane": control_planes, "workers": workers, "etcd": etcd, "load_balancers": balancers}

    def reduce(everything: dict[str, Any]) -> None:
        endpoint = LAB[(balancers or control_planes)[0]].address
        everything["vars"] |= {"cluster_control_plane_endpoint": f"{endpoint}:6443", "cluster_virtual_ip": ""}
        if etcd:
            everything["vars"] |= {"cluster_etcd_topology": "external", "cluster_etcd_local": "{{ lab_etcd }}"}
        everything["children"] = {group: {"hosts": dict.fromkeys(names)} for group, names in groups.items() if names}

    return rewritten(folder, reduce, INVENTORY)


def _on_disk(signs_of_files: list[Sign]) -> list[Sign]:
    """Mark files that are complete as soon as they exist, because kubeadm does not write them."""
    return [replace(sign, path="") for sign in signs_of_files]


def _signs_of_preparation(name: str) -> list[Sign]:
    return [
        *files(name, "/etc/containerd/config.toml", "/usr/local/bin/kubelet", "/opt/cni/bin/bridge"),
        *files(name, "/etc/systemd/system/kubelet.service", "/opt/kubeadm-ha/bridge_network.py"),
    ]


def _signs_of_init(name: str) -> list[Sign]:
    return [
        *within_one_step(
            *files(name, "pki/ca.key", "pki/ca.crt", "pki/front-proxy-ca.crt", "pki/etcd/ca.crt", "pki/sa.key")
        ),
        *within_one_step(*files(name, "admin.conf", "kubelet.conf", "scheduler.conf")),
        *files(name, "manifests/etcd.yaml", "/var/lib/kubelet/config.yaml"),
        *within_one_step(*files(name, "/var/lib/kubelet/pki/kubelet-client-current.pem", "/var/lib/etcd/member")),
        file(name, f"{signs.KUBERNETES}/manifests/etcd.yaml", holds="state=existing", what="etcd protected"),
        *files(name, "manifests/kube-apiserver.yaml"),
        api_object(name, "API", "/api/v1/namespaces/default", by=name),
        api_object(name, "kubeadm-config", f"{CONFIG_MAPS}/kubeadm-config", by=name),
        api_object(name, "kubelet-config", f"{CONFIG_MAPS}/{RELEASE.kubelet_config_map}", by=name),
        labelled(name, by=name),
        api_object(name, "cluster-info", "/api/v1/namespaces/kube-public/configmaps/cluster-info", by=name),
        file(
            name, f"{signs.KUBERNETES}/kubelet.conf", holds="kubelet-client-current.pem", what="kubelet.conf finalized"
        ),
        api_object(name, "kube-proxy", "/apis/apps/v1/namespaces/kube-system/daemonsets/kube-proxy", by=name),
    ]


def _signs_of_control_plane(
    name: str, by: str, old_member: str | None = None, old_node: str | None = None
) -> list[Sign]:
    return [
        *within_one_step(*files(name, "pki/ca.key", "pki/sa.pub")),
        *within_one_step(*files(name, "pki/etcd/peer.crt", "pki/apiserver.crt")),
        *files(name, "admin.conf"),
        *_signs_of_kubelet(name),
        api_object(name, f"node {name}", f"{NODES}/{name}", by, old_node),
        learner(name, by, started=False),
        *within_one_step(*files(name, "manifests/etcd.yaml", "/var/lib/etcd/member")),
        learner(name, by, started=True),
        voter(name, by, old_member),
        *within_one_step(*files(name, "manifests/kube-apiserver.yaml", "manifests/kube-scheduler.yaml")),
        api_object(name, "API", "/api/v1/namespaces/default", by=name),
    ]


def _signs_of_worker(name: str, by: str) -> list[Sign]:
    return [
        *_signs_of_kubelet(name, "pki/ca.crt"),
        api_object(name, f"node {name}", f"{NODES}/{name}", by=by),
    ]


def _signs_of_kubelet(name: str, *more: str) -> list[Sign]:
    """The signs of a kubelet that requests its certificate."""
    return [
        *within_one_step(*files(name, "bootstrap-kubelet.conf", *more, "/var/lib/kubelet/config.yaml")),
        *within_one_step(*files(name, "kubelet.conf", "/var/lib/kubelet/pki/kubelet-client-current.pem")),
    ]


def _usable_nodes() -> tuple[set[str], set[str]]:
    """The names of all nodes, and those of the Ready ones that are not cordoned."""
    nodes = api().get(NODES)["items"]
    usable = {
        node["metadata"]["name"]
        for node in nodes
        if any(one["type"] == "Ready" and one["status"] == "True" for one in node["status"]["conditions"])
        and not node["spec"].get("unschedulable")
    }
    return {node["metadata"]["name"] for node in nodes}, usable


def etcd_is_healthy(names: tuple[str, ...]) -> bool:
    """Whether exactly these hosts are voters of one cluster with one leader, and none reports an error."""
    try:
        statuses = [signs.etcd(name, "maintenance/status") for name in names]
        members = signs.etcd(names[0], "cluster/member/list")["members"]
    except (RequestFailed, OSError, ValueError):
        return False
    return (
        {one.get("name") for one in members if not one.get("isLearner")} == set(names)
        and len(members) == len(names)
        and len({status["header"]["cluster_id"] for status in statuses}) == 1
        and len({status.get("leader") for status in statuses}) == 1
        and not any(status.get("errors") for status in statuses)
    )


def errors(run: Run) -> str:
    """The error messages of a failed run."""
    return " | ".join(run.failures)[:1500] or " | ".join(run.output.splitlines()[-5:])

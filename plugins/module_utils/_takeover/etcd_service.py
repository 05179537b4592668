# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Replace kubespray's etcd service on a control plane with a static pod that has the same data, ID and CA.

The service's file is put aside last. While it exists, the member has not finished its move.
"""

from __future__ import annotations

import contextlib
import os
import posixpath
from collections.abc import Iterator, Mapping
from functools import partial
from typing import Any

from .._common import constants, wait
from .._common.changes import Change
from .._common.files import read_text, write_atomic
from .._common.problems import Failure, Problem, Refusal, some
from .._control_plane import guarded, init_phase, stacked_etcd
from .._etcd import client as etcd
from .._etcd import membership, static_pod
from .._facts import cluster_facts, facts
from .._kubeadm import control_plane
from .._kubeadm.command import Kubeadm
from .._kubernetes import client as kube_api
from .._node import api_servers, own_node, static_pods, stopped_pods
from .._pki import files as pki
from .._system import systemd
from . import etcd_settings, kubelet
from .etcd_settings import CODE

SERVICE, ENVIRONMENT = "etcd.service", "/etc/etcd.env"
RENAMED_ENVIRONMENT = f"{ENVIRONMENT}.kubespray"
_CERTIFICATES_BY_PHASE = {
    "etcd-server": "etcd/server",
    "etcd-peer": "etcd/peer",
    "etcd-healthcheck-client": "etcd/healthcheck-client",
    "apiserver-etcd-client": "apiserver-etcd-client",
}


class Service:
    """The member of this control plane, before, during or after its move.

    Raises:
        Refusal: this host has no such member.
        RequestFailed: no API server answers.
    """

    def __init__(
        self, kubeadm: Kubeadm, run: systemd.Runner, user_settings: Mapping[str, Any], timeout_seconds: float
    ) -> None:
        self._kubeadm, self._run, self._user_settings, self._timeout_seconds = (
            kubeadm,
            run,
            user_settings,
            timeout_seconds,
        )
        self._host, manifest = api_servers.own_name(), read_text(constants.POD_MANIFESTS[0]) or ""
        self._flags = etcd_settings.flags_of(read_text(ENVIRONMENT) or read_text(RENAMED_ENVIRONMENT) or "")
        self._api_server_flags = static_pods.flags_of(manifest)
        self._address = static_pods.local_endpoint_of(manifest).get("advertiseAddress", "")
        self._api = api_servers.answering_api()
        self.recorded = own_node.cluster_configuration(self._api)
        self.is_done = cluster_facts.cluster_etcd(self.recorded).get("topology") == "stacked"
        if not self.is_done and "data-dir" not in self._flags:
            expected, action = "the settings of a member of kubespray", "This etcd stays an existing etcd."
            raise Refusal([Problem(self._host, ENVIRONMENT, "none", expected, action, CODE)])
        self._etcd = api_servers.etcd_of(self._api_server_flags)

    def stacked(self, **defaults: str) -> str:
        """Return the ClusterConfiguration after the move."""
        if self.is_done:
            return self.recorded
        return etcd_settings.stacked(
            self.recorded, {**defaults, **etcd_settings.local(self._flags, self._user_settings)}
        )

    def problems(self, hosts_in_run: int) -> Iterator[Problem]:
        node_objects = self._api.get(api_servers.NODES)["items"]
        nodes = {node["metadata"]["name"]: kube_api.describe_node(node) for node in node_objects}
        addresses = [node["address"] for node in nodes.values() if node["control_plane"]]
        yield from etcd_settings.check_members(self._etcd.members(), addresses, hosts_in_run)
        yield from self._health_problems(is_ready=nodes.get(self._host, {}).get("ready", False))
        yield from etcd_settings.check_service(self._host, self._address, self._flags, self._user_settings)
        if "imageTag" in self._user_settings:
            yield from etcd_settings.check_image(self._host, str(self._user_settings["imageTag"]), self._version())
        if kubelet.is_pending():
            action = "Take the cluster over with site.yml first."
            yield Problem(self._host, "kubelet.service", "the files of kubespray", "kubeadm's", action, "KubeletUnit")
        if "etcd-servers-overrides" in self._api_server_flags:
            action = "This etcd stays an existing etcd."
            yield Problem(self._host, "API server", "a second etcd for events", "one etcd", action, CODE)
        for source, target in self._ca_files().items():
            if not read_text(source):
                action = "Copy it from the first member, with mode 0600."
                yield Problem(self._host, source, "no file", "this file of etcd's CA", action, "MissingCAKey")
            elif read_text(target) not in (None, read_text(source)):
                yield Problem(self._host, target, "another CA", f"none, or {source}", "Move it away.", "FileExists")

    def _health_problems(self, *, is_ready: bool) -> Iterator[Problem]:
        if not (is_ready and systemd.show(self._run, "kubelet.service").active):
            found = "a stopped kubelet, or a node that is not Ready"
            expected = "a working kubelet, to run the member's pod"
            yield Problem(self._host, "kubelet", found, expected, "Start it, and see its journal.", "NodeNotReady")
        is_moving = os.path.exists(ENVIRONMENT) and not systemd.show(self._run, SERVICE).enabled
        if (member := self._own_member()) and not member.healthy and not is_moving:
            expected = "a healthy member, to keep the quorum while another one moves"
            action = f"Start {SERVICE if os.path.exists(ENVIRONMENT) else 'its pod'}, and see its log."
            yield Problem(self._host, "etcd member", "an unhealthy member", expected, action, "EtcdMemberUnhealthy")

    def by_hand(self, recorded: Mapping[str, Any]) -> Iterator[Problem]:
        """Refuse changes by hand in the manifests, because kubeadm writes them again."""
        observed = facts.control_plane()
        changes = control_plane.added_by_hand(recorded, observed) + control_plane.mounts_by_hand(recorded, observed)
        if changes:
            shown, action = (
                some([change.setting for change in changes]),
                "Add them to cluster_configuration with site.yml.",
            )
            yield Problem(self._host, "manifests", shown, "nothing that kubeadm-config lacks", action, "ChangedByHand")

    def _ca_files(self) -> dict[str, str]:
        """Return kubeadm's path for each of kubespray's files of etcd's CA."""
        certificate = self._flags.get("trusted-ca-file", "")
        key = f"{posixpath.dirname(certificate)}/ca-key.pem"
        return {key: str(pki.ETCD_CA.private), certificate: pki.ETCD_CA.public}

    def _version(self) -> str:
        """Return the newest version among the members, because this member may be stopped."""
        return max((member.version for member in self._etcd.members()), key=static_pod.numbers)

    def _config(self, patches: str = "") -> str:
        """Return kubeadm's configuration with the running release of etcd.

        kubeadm-config does not get that release, so that upgrades continue with kubeadm's.
        """
        return init_phase.configuration(
            self._kubeadm, self._host, self.stacked(imageTag=f"{self._version()}-0"), patches
        )

    def preparation(self) -> Iterator[Change]:
        """Yield the changes that the pod needs, and that the service does not notice."""
        for source, target in self._ca_files().items():
            if not os.path.exists(target):
                mode = 0o644 if target == pki.ETCD_CA.public else 0o600
                content = (read_text(source) or "").encode()
                yield Change(target, "", f"a copy of {source}", partial(write_atomic, target, content, mode))
        for phase, name in _CERTIFICATES_BY_PHASE.items():
            if not os.path.exists(f"{pki.FOLDER}/{name}.crt"):
                yield Change(f"{pki.FOLDER}/{name}.crt", "", "signed by etcd's CA", partial(self._certify, phase, name))

    def _certify(self, phase: str, name: str) -> None:
        with contextlib.suppress(FileNotFoundError):  # kubeadm writes the key first, and refuses one without its pair
            os.unlink(f"{pki.FOLDER}/{name}.key")
        init_phase.run(self._kubeadm, ["certs", phase], self._config())

    def image(self) -> str:
        images = self._kubeadm.run(["config", "images", "list"], config=self._config()).split()
        return next(image for image in images if "/etcd:" in image)

    def move(self) -> Iterator[Change]:
        if os.path.exists(ENVIRONMENT):
            yield Change(SERVICE, "runs the member", "replaced by a static pod", self._switch)
            yield Change(
                ENVIRONMENT,
                "there",
                f"renamed to {RENAMED_ENVIRONMENT}",
                partial(os.replace, ENVIRONMENT, RENAMED_ENVIRONMENT),
            )

    def _own_member(self) -> etcd.Member | None:
        return next(
            (member for member in self._etcd.members() if membership.peer_url(self._address) in member.peer_urls), None
        )

    def _is_healthy(self, name: str) -> bool:
        return bool((member := self._own_member()) and member.healthy and member.name == name)

    def _switch(self) -> None:
        """Stop the service and start the pod. Start the service again if the pod does not become healthy."""

        def write() -> bool:
            with stacked_etcd.patched(self.recorded) as patches:
                config = self._config(patches)
                systemd.control(self._run, "disable", "--now", SERVICE)
                try:
                    init_phase.run(self._kubeadm, ["etcd", "local"], config, patches)
                except Failure:
                    self._restore()
                    raise
            return True

        def problem(log: str, _restored: bool) -> Problem:
            found = f"an unhealthy member in its new pod (its log ends with: {log})"
            is_back = wait.until(lambda: self._is_healthy(self._flags["name"]), 0.0)
            outcome = "runs it again" if is_back else "was started again, but the member is still down"
            action = f"{SERVICE} {outcome}, and the next members stay. Correct the cause, and run again."
            return Problem(self._host, "etcd member", found, "a healthy member", action, "EtcdMemberUnhealthy")

        name = member.name if (member := self._own_member()) else ""
        with guarded.turn(
            self._timeout_seconds, self._etcd, stops_api_server=False, stops_member=name, allow_two_member_outage=False
        ):
            guarded.change(
                ["etcd"],
                self._timeout_seconds,
                write=write,
                works=lambda _since: stopped_pods.runs("etcd", name=self._host) and self._is_healthy(self._host),
                put_back=self._restore,
                works_again=lambda: True,  # _restore waits for the service
                problem=problem,
            )

    def _restore(self) -> None:
        with contextlib.suppress(FileNotFoundError):
            os.unlink(constants.ETCD_MANIFEST)
        stopped_pods.end(self._host, ["etcd"], 60.0, name=self._host)
        systemd.control(self._run, "enable", "--now", SERVICE)
        wait.until(lambda: self._is_healthy(self._flags["name"]), self._timeout_seconds, pause=1.0)

    def record(self) -> Iterator[Change]:
        patch = {"data": {"ClusterConfiguration": self.stacked()}}

        def apply() -> None:
            self._api.request("PATCH", constants.KUBEADM_CONFIG, patch, "application/merge-patch+json")

        yield Change("ConfigMap kubeadm-config", "external etcd", "stacked etcd", apply)

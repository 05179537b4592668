# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Prepare the restored data beside a cluster that may still run, and prove that the inventory's etcd starts with it.

That etcd runs in a temporary static pod, on free ports of the loopback address, with certificates of its own.
"""

from __future__ import annotations

import contextlib
import json
import os
import shutil
import socket
import time
import uuid
from collections.abc import Iterator, Mapping
from typing import Any

from ansible.module_utils.basic import AnsibleModule

from .._common import constants, restore_record
from .._common.files import read_text, write_atomic
from .._common.problems import Problem, Refusal, refuse
from .._etcd import client as etcd
from .._etcd import data_dir as etcd_data
from .._etcd import static_pod
from .._kubeadm import config as kubeadm_config
from .._kubeadm.command import Kubeadm
from .._node import stopped_pods
from .._runtime import container_runtimes, images
from .._snapshot import restore, restore_steps, stream
from . import adaptation

WORK = "kubeadm.ha-new"
"""A folder in etcd's data directory, so that a rename moves the data into place. ``ready`` in it has complete data."""

_UNIT = "kubeadm-ha-restore.service"
_SECONDS = 600.0
# The revision follows the clock, faster than any cluster writes. So it also grows if one snapshot is restored twice.
_REVISIONS_A_SECOND = 100_000


def cluster_of(folder: str) -> str:
    """Return the ID of the etcd cluster in a data directory, or the empty text without one."""
    return str((etcd_data.look(folder) or {}).get("cluster_id", ""))


def member_in(folder: str) -> str:
    """Return the folder with the data of this host's member, also if a restore has not moved it into place."""
    places = [f"{folder}/{inner}member" for inner in ("", f"{WORK}/ready/", f"{etcd_data.WORK}/")]
    return next(filter(os.path.isdir, places), places[0])


def end_temporary_pod(module: AnsibleModule, data_dir: str) -> None:
    """Stop the temporary etcd and its kubelet, also those that a killed run has left."""
    _remove_pod(f"{data_dir}/{WORK}/next")
    module.run_command(["systemctl", "stop", _UNIT])


def _remove_pod(target: str) -> None:
    with contextlib.suppress(FileNotFoundError):
        os.unlink(restore.ONE_SHOT)
    stopped_pods.end("", ["etcd", "etcdctl", "etcdutl"], _SECONDS, data_dir=target)


class Preparation:
    """Does everything that can fail before a restore stops the first server."""

    def __init__(
        self, module: AnsibleModule, kubeadm: Kubeadm, plan: Mapping[str, Any], host_plan: Mapping[str, Any]
    ) -> None:
        self._module, self._kubeadm, self._plan, self._host_plan = module, kubeadm, plan, host_plan
        self._work = f"{host_plan['data_dir']}/{WORK}"
        self._next, self._ready, self._pki = (f"{self._work}/{name}" for name in ("next", "ready", "pki"))
        node = {
            "nodeRegistration": {"name": host_plan["name"], "criSocket": host_plan["socket"]},
            "localAPIEndpoint": {"advertiseAddress": host_plan["address"]},
        }
        description = kubeadm_config.Description({**plan["images"], "certificatesDir": self._pki}, node)
        self._config = kubeadm_config.dump(kubeadm_config.render_init(description, kubeadm.version))
        self._tool_image = ""

    def pull(self, *names: str) -> list[str]:
        """Get the images of these static pods, and return them."""
        all_images = self._kubeadm.run(["config", "images", "list"], config=self._config).split()
        needed = [image for image in all_images if image.rpartition("/")[2].startswith(names)]
        if self._has_docker:
            return needed
        for image in needed:
            images.pull(self._module, image, "The cluster is unchanged. Correct it, and run again.", required=False)
        return needed

    def existing_etcd_id(self) -> str:
        """Return the ID of the etcd cluster that an interrupted run of this plan has made, if it is here."""
        etcd_id = str(self._plan["record"].get("etcd", ""))
        return etcd_id if etcd_id in map(cluster_of, (self._host_plan["data_dir"], self._ready)) else ""

    def create_data(self) -> str:
        """Create the data, and return the ID of its etcd cluster.

        Raises:
            Refusal: the disk is full, or this etcd does not work with the data.
        """
        (image,) = self.pull("etcd:")
        release = restore_steps.release(static_pod.version_of(image)) or static_pod.numbers(self._plan["etcd_version"])
        if release[:2] < static_pod.numbers(self._plan["etcd_version"])[:2]:
            expected, action = f"{self._plan['etcd_version']} or later", "Set the snapshot's version in the inventory."
            raise Refusal([Problem("", "image of etcd", image, expected, action, "EtcdVersion")])
        self._tool_image = restore.pull_tool_image(self._module, image)
        source = restore_steps.SNAPSHOT if self._plan["snapshot"] else restore_steps.DATA
        for warning in restore_steps.warnings(source, release):
            self._module.warn(warning)
        restore_record.update(reused=True)
        self._clean_up()
        copies = 1 if self._plan["snapshot"] else 2
        refuse(stream.space_problems(self._next, copies * (self._plan["size"] + restore_steps.LOG_BYTES)))
        try:
            os.makedirs(self._host_plan["data_dir"], mode=0o700, exist_ok=True)
            os.makedirs(self._work, mode=0o700, exist_ok=True)
            for name in ("etcd-ca", "etcd-server"):
                self._kubeadm.run(["init", "phase", "certs", name], config=self._config)
            self._start_kubelet()
            self._restore(self._member(image), release)
            os.sync()
            shutil.rmtree(self._ready, ignore_errors=True)
            os.rename(self._next, self._ready)
        finally:
            self._clean_up()
        return cluster_of(self._ready)

    def _clean_up(self) -> None:
        end_temporary_pod(self._module, self._host_plan["data_dir"])
        for folder in (self._next, self._pki, f"{self._work}/copy"):
            shutil.rmtree(folder, ignore_errors=True)
        with contextlib.suppress(OSError):
            os.rmdir(self._work)

    def _restore(self, member: restore_steps.Member, release: restore_steps.Release) -> None:
        source_kind, database = restore_steps.SNAPSHOT, os.path.realpath(self._plan["snapshot"])
        if not self._plan["snapshot"]:
            shutil.copytree(
                member_in(self._host_plan["old_data_dir"] or self._host_plan["data_dir"]), f"{self._next}/member"
            )
            if restore_steps.forces(release):
                with self._etcd(member, []):
                    pass  # it has written the end of its log to the database
            os.rename(self._next, f"{self._work}/copy")
            source_kind, database = restore_steps.DATABASE, f"{self._work}/copy/member/snap/db"
        bump = max(restore_steps.BUMP, int(time.time()) * _REVISIONS_A_SECOND - self._plan["revision"])
        command = restore_steps.restore_command(
            source_kind,
            release,
            member,
            database=database,
            target=self._next,
            token=f"kubeadm.ha-{uuid.uuid4()}",
            bump=bump,
        )
        with self._etcd(member, command, os.path.dirname(database)) as call:
            adaptation.adapt(call, self._plan)

    def _member(self, image: str) -> restore_steps.Member:
        with (
            socket.create_server(("127.0.0.1", 0)) as client_socket,
            socket.create_server(("127.0.0.1", 0)) as peer_socket,
        ):
            client_url, peer_url = (
                f"https://127.0.0.1:{listener.getsockname()[1]}" for listener in (client_socket, peer_socket)
            )
        files = {"trusted-ca-file": "ca.crt", "cert-file": "server.crt", "key-file": "server.key"}
        tls = {"client-cert-auth": "true", **{flag: f"{self._pki}/etcd/{name}" for flag, name in files.items()}}
        flags = {
            "name": self._host_plan["name"],
            "data-dir": self._host_plan["data_dir"],
            "initial-advertise-peer-urls": self._host_plan["peer_url"],
            "advertise-client-urls": client_url,
            "listen-client-urls": client_url,
            "listen-peer-urls": peer_url,
            "quota-backend-bytes": str(self._plan["size"] + (2 << 30)),
            **{f"{side}{flag}": value for side in ("", "peer-") for flag, value in tls.items()},
        }
        return restore_steps.Member(flags, image)

    @contextlib.contextmanager
    def _etcd(
        self, member: restore_steps.Member, command: list[str], read_only_folder: str = ""
    ) -> Iterator[adaptation.Call]:
        """Run etcd after this command. Without one, it drops the other members from the data that it finds."""
        uid = str(uuid.uuid4())
        context = etcd.client_context(*(member.flags[f"{name}-file"] for name in ("trusted-ca", "cert", "key")))

        def call(method: str, body: dict[str, Any], seconds: float = 60.0) -> dict[str, Any]:
            return etcd.call(member.local_url, context, method, seconds, body)

        pod = restore_steps.pod(
            member,
            uid=uid,
            target=self._next,
            restore=command,
            force=not command,
            read_only=read_only_folder,
            tool_image=self._tool_image,
        )
        write_atomic(restore.ONE_SHOT, json.dumps(pod, indent=1).encode(), 0o600)
        restore.watch("", uid, self._next, lambda: bool(call("/kv/range", {"key": "AA=="}, 5.0)), _SECONDS)
        yield call
        _remove_pod(self._next)

    @property
    def _has_docker(self) -> bool:
        return container_runtimes.same_socket(self._host_plan["socket"], container_runtimes.DOCKERSHIM_SOCKET)

    def _start_kubelet(self) -> None:
        """Start a kubelet without a cluster, unless one runs. A kubelet works with every container runtime."""
        configured = any(map(read_text, (constants.KUBELET_CONF, constants.SERVICE_MANAGER)))
        if configured and stopped_pods.runs("kubelet"):
            return
        configuration = {
            **self._host_plan["kubelet"],
            "apiVersion": "kubelet.config.k8s.io/v1beta1",
            "kind": "KubeletConfiguration",
            "staticPodPath": constants.MANIFESTS,
            "authentication": {"anonymous": {"enabled": False}, "webhook": {"enabled": False}},
            "authorization": {"mode": "AlwaysAllow"},
            "healthzPort": 0,
            **dict.fromkeys(("enableServer", "rotateCertificates", "serverTLSBootstrap"), False),
        }
        endpoint, path = (
            f"unix://{container_runtimes.socket_path(self._host_plan['socket'])}",
            f"{self._pki}/kubelet.json",
        )
        flags = [f"--config={path}", f"--cert-dir={self._pki}", f"--hostname-override={self._host_plan['name']}"]
        if self._kubeadm.version.minor >= 27:
            configuration["containerRuntimeEndpoint"] = endpoint
        elif not self._has_docker:
            flags += ["--container-runtime=remote", f"--container-runtime-endpoint={endpoint}"]
        write_atomic(path, json.dumps(configuration).encode(), 0o600)
        os.makedirs(constants.MANIFESTS, mode=0o700, exist_ok=True)
        program = self._module.get_bin_path("kubelet", required=True, opt_dirs=[os.path.dirname(self._kubeadm.path)])
        self._module.run_command(["systemd-run", f"--unit={_UNIT}", "--collect", program, *flags], check_rc=True)

# SPDX-License-Identifier: GPL-3.0-or-later
"""The interrupted operations of a running cluster."""

from __future__ import annotations

import datetime
import json

from aging import age
from kubelab.settings import HOSTS as LAB
from release import upgrade_arguments, upgrade_target
from scenarios import ENVIRONMENT, Operation, errors
from signs import KUBERNETES, NODES, Sign, cordoned, etcd, started, within_one_step
from support import INVENTORY, api, beside_the_lab, cluster_id, host, playbook, succeed, variables

from ansible_collections.kubeadm.ha.plugins.module_utils._common.https_json import certificate_of
from ansible_collections.kubeadm.ha.plugins.module_utils._pki import x509

API_SERVER = f"{KUBERNETES}/manifests/kube-apiserver.yaml"
KUBELET_CLIENT = "/var/lib/kubelet/pki/kubelet-client-current.pem"
KUBELET_CONFIGURATION = "/var/lib/kubelet/config.yaml"

CHANGED_SETTINGS = INVENTORY / "group_vars" / "all" / "settings.yml"
"""Later operations read it, too. Their site.yml would remove settings that were only passed with -e."""


class Settings(Operation):
    """site.yml with changed settings of each component."""

    name = "settings"

    def __init__(self) -> None:
        super().__init__()
        self._value = 110

    def use_running_cluster(self) -> None:
        self._value += 1
        minutes = f"{self._value}m"
        settings = {
            "cluster_configuration": {
                "apiServer": {"certSANs": [self._server], "extraArgs": {"event-ttl": minutes}},
                "scheduler": {"extraArgs": {"kube-api-qps": str(self._value)}},
                "etcd": variables(INVENTORY)["cluster_configuration"]["etcd"],
            },
            "cluster_kubelet_configuration": {"maxPods": self._value},
            "cluster_kube_proxy_configuration": {"conntrack": {"maxPerCore": 0, "tcpCloseWaitTimeout": minutes}},
        }
        CHANGED_SETTINGS.write_text(json.dumps(beside_the_lab(**settings)))
        super().use_running_cluster()

    @property
    def _server(self) -> str:
        """The new name in the certificates of API servers."""
        return f"trial-{self._value}.example.com"

    def signs(self, control_plane: str = "cp2", worker: str = "w1") -> list[list[Sign]]:
        return [
            self.written_files(
                control_plane, "pki/apiserver.key", "manifests/kube-apiserver.yaml", "manifests/kube-scheduler.yaml"
            ),
            self.written_files(worker, KUBELET_CONFIGURATION),
        ]

    def expect_complete_cluster(self) -> None:
        super().expect_complete_cluster()
        for name in self.control_planes:
            assert self._server in served(name, 6443).names, f"{name} serves its former certificate"
            assert f"--event-ttl={self._value}m" in host(name).file(API_SERVER).content_string
        for name in (*self.control_planes, *self.workers):
            assert f"maxPods: {self._value}\n" in host(name).file(KUBELET_CONFIGURATION).content_string


class Renew(Operation):
    """certificates.yml while all certificates expire in five days."""

    name = "renew"
    book = "playbooks/certificates.yml"
    arguments = ("-e", "certificates_renew=true")

    def use_running_cluster(self) -> None:
        age(days=5)
        super().use_running_cluster()

    def signs(self, control_plane: str = "cp2", worker: str = "w1") -> list[list[Sign]]:
        renewed = self.written_files(control_plane, "pki/apiserver.crt", "pki/etcd/server.crt", "admin.conf")
        return [
            within_one_step(*renewed),
            self.written_files(control_plane, KUBELET_CLIENT),
            [started(control_plane, pod, self.since) for pod in ("etcd", "kube-apiserver")],
            self.written_files(worker, KUBELET_CLIENT),
        ]

    def expect_complete_cluster(self) -> None:
        super().expect_complete_cluster()
        soon = datetime.datetime.now(datetime.timezone.utc) + datetime.timedelta(days=30)
        servers = [(name, port) for name in self.control_planes for port in (6443, 2379, 2380, 10250)]
        former = [server for server in servers if served(*server).not_after < soon]
        assert not former, f"{former} serve their former certificates"


class Reboot(Operation):
    """reboot.yml while a control plane and a worker need a reboot."""

    name = "reboot"
    book = "playbooks/reboot.yml"

    def __init__(self, *needing: str) -> None:
        super().__init__()
        self._needing = needing or ("cp2", "w1")

    def use_running_cluster(self) -> None:
        for name in self._needing:
            host(name).check_output("touch /run/reboot-required")
        super().use_running_cluster()

    def after_power_failure(self, name: str, where: str) -> None:
        if "Uncordon the node, unless" not in where:  # the last task for a host
            host(name).check_output("touch /run/reboot-required")

    def signs(self, control_plane: str = "cp2", worker: str = "w1") -> list[list[Sign]]:
        return [
            [cordoned(control_plane, by="cp3"), started(control_plane, "etcd", self.since)],
            [cordoned(worker, by="cp3"), started(worker, "kube-proxy", self.since)],
        ]


class TrustNewCA(Operation):
    """certificates.yml in the first stage of the replacement of the cluster's CA."""

    name = "trust_new_ca"
    book = "playbooks/certificates.yml"
    stage = 1

    def use_running_cluster(self) -> None:
        self.arguments = ("-e", f"certificates_rotate_ca={cluster_id()}")
        for _earlier in range(1, self.stage):
            succeed(self._run("earlier"))
        super().use_running_cluster()

    def signs(self) -> list[list[Sign]]:
        return [
            self.written_files("cp1", "pki/next/ca.key"),
            self.written_files("cp2", "pki/next/ca.crt"),
            [
                *self.written_files("cp2", "pki/ca-signing.crt", "pki/ca.crt"),
                started("cp2", "kube-apiserver", self.since),
            ],
            self.written_files("w1", "pki/ca.crt"),
        ]

    def finish(self) -> None:
        """Run the playbook until it refuses, because the CA has been replaced. Then site.yml changes nothing.

        Raises:
            AssertionError: the CA was not replaced, the cluster is not complete, or site.yml changed something.
        """
        for _stage in range(self.stage, 5):  # after an interruption at its end, the stage is complete
            run = self._run("again")
            if "[Confirmation]" in run.output:
                break
            assert run.code == 0, f"a run ended with {run.code}: {errors(run)}"
        assert "[Confirmation]" in run.output, f"the CA {self.arguments[1]} was not replaced"
        self.expect_complete_cluster()
        site = playbook(inventory=self.inventory, env=ENVIRONMENT)
        assert site.code == 0, f"site.yml ended with {site.code}: {errors(site)}"
        assert not site.changes, f"site.yml changed {sorted(site.changes)}"


class SignWithNewCA(TrustNewCA):
    """The second stage."""

    name = "sign_with_new_ca"
    stage = 2

    def signs(self) -> list[list[Sign]]:
        return [
            [
                *self.written_files(
                    "cp2", "pki/ca.key", "pki/ca.crt", "pki/apiserver-kubelet-client.crt", KUBELET_CLIENT
                ),
                started("cp2", "kube-apiserver", self.since),
            ],
            self.written_files("w1", "pki/ca.crt"),
            # Then the kubelet has no client certificate, until it gets a new one.
            self.written_files("w1", "bootstrap-kubelet.conf"),
        ]


class RemoveFormerCA(TrustNewCA):
    """The third stage."""

    name = "remove_former_ca"
    stage = 3

    def signs(self) -> list[list[Sign]]:
        return [
            [*self.written_files("cp2", "pki/apiserver.crt"), started("cp2", "kube-apiserver", self.since)],
            self.written_files("cp2", "pki/ca.crt"),
            self.written_files("w1", "pki/ca.crt"),
        ]


class Upgrade(Operation):
    """upgrade.yml to the lab's newest version."""

    name = "upgrade"
    book = "playbooks/upgrade.yml"

    def use_running_cluster(self) -> None:
        self.arguments = upgrade_arguments()
        super().use_running_cluster()

    def signs(self, control_plane: str = "cp2", worker: str = "w1") -> list[list[Sign]]:
        kubelet = (KUBELET_CONFIGURATION, "/usr/local/bin/kubelet")
        return [
            self.written_files(control_plane, "manifests/etcd.yaml", "manifests/kube-apiserver.yaml"),
            [cordoned(control_plane, by="cp3"), *self.written_files(control_plane, *kubelet)],
            [cordoned(worker, by="cp3"), *self.written_files(worker, *kubelet)],
        ]

    def expect_complete_cluster(self) -> None:
        super().expect_complete_cluster()
        versions = {node["status"]["nodeInfo"]["kubeletVersion"] for node in api().get(NODES)["items"]}
        assert versions == {f"v{upgrade_target()}"}

    def finish(self) -> None:
        super().finish()
        # It would install or configure what the upgrade has left out.
        assert succeed(playbook(*self.arguments, inventory=self.inventory, env=ENVIRONMENT)).changes == set()
        self.discard()  # Kubernetes cannot go back


class UpgradeEtcdHosts(Upgrade):
    """upgrade.yml with etcd on its own hosts. The only control plane is the endpoint."""

    name = "upgrade_etcd_hosts"
    control_planes = ("cp1",)
    etcd = ("etcd1", "etcd2", "etcd3")
    workers = balancers = ()

    def signs(self, member: str = "etcd2") -> list[list[Sign]]:
        return [self.written_files(member, "/usr/local/bin/kubelet", "manifests/etcd.yaml", "kubeadm-etcd.yaml")]

    def expect_complete_cluster(self) -> None:
        super().expect_complete_cluster()
        for name in self.etcd:
            running = host(name).check_output("/proc/$(pidof kubelet)/exe --version")
            assert running == f"Kubernetes v{upgrade_target()}", f"{name} runs its former kubelet"
        assert len({etcd(name, "maintenance/status")["version"] for name in self.etcd}) == 1


def served(name: str, port: int) -> x509.Certificate:
    """The certificate that a server of a host presents."""
    found = certificate_of(LAB[name].address, port, 5.0)
    assert found, f"no server at port {port} of {name}"
    return x509.parse(found)


OPERATIONS = (Settings, Renew, Reboot, TrustNewCA, SignWithNewCA, RemoveFormerCA, Upgrade, UpgradeEtcdHosts)

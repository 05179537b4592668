# SPDX-License-Identifier: GPL-3.0-or-later
"""The restore of an etcd that has lost its quorum, with real etcd and etcdctl. Containers are replaced by processes."""

from __future__ import annotations

import base64
import functools
import json
import shutil
import subprocess
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import pytest
from conftest import DEFAULT, LocalEtcd, Member, Program
from kubelet import Kubelet

from ansible_collections.kubeadm.ha.plugins.module_utils._common import constants
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import Refusal
from ansible_collections.kubeadm.ha.plugins.module_utils._etcd import client as etcd
from ansible_collections.kubeadm.ha.plugins.module_utils._node import stopped_pods
from ansible_collections.kubeadm.ha.plugins.module_utils._pki import x509
from ansible_collections.kubeadm.ha.plugins.module_utils._pki.files import cluster_id
from ansible_collections.kubeadm.ha.plugins.module_utils._snapshot import restore as etcd_restorer
from ansible_collections.kubeadm.ha.plugins.module_utils._snapshot import restore_steps
from ansible_collections.kubeadm.ha.plugins.module_utils._snapshot.restore import Restorer, Wanted
from ansible_collections.kubeadm.ha.tests.unit.plugins.helpers import certificates


class Killed(BaseException):
    """The module's process was killed."""


@dataclass
class Host:
    """The host of the member that survives in a cluster of three."""

    kubelet: Kubelet
    member: Member
    etcd: LocalEtcd
    manifests: Path
    programs: Path
    cluster_id: str

    @property
    def manifest(self) -> Path:
        return self.manifests / "etcd.yaml"

    def restore(self, **options: Any) -> Restorer:
        wanted = Wanted(**{"source": "data", "cluster_id": self.cluster_id, "timeout": 30.0, **options})
        restorer = Restorer(wanted, self.kubelet.restart)
        restorer.check()
        restorer.work()
        return restorer

    def ask(self, method: str, body: dict[str, Any] | None = None) -> dict[str, Any]:
        return etcd.call(self.member.client_url, self.etcd.context, method, 3.0, body)

    def put(self, key: str, value: str = "x") -> None:
        """Write a key through any member that has a quorum."""
        self.etcd.cluster().ask("/kv/put", {"key": etcd.encoded(key), "value": etcd.encoded(value)})

    def stored_keys(self) -> set[str]:
        answer = self.ask("/kv/range", {"key": "AA==", "range_end": "AA=="})
        return {base64.b64decode(entry["key"]).decode() for entry in answer.get("kvs", ())}

    def names(self) -> list[str]:
        return [member["name"] for member in self.ask("/cluster/member/list")["members"]]

    def save(self, path: Path) -> Path:
        """Take a snapshot with etcdctl."""
        folder = self.etcd.folder
        files = [f"--cacert={folder}/ca.crt", f"--cert={folder}/member.crt", f"--key={folder}/member.key"]
        command = [self.programs / "etcdctl", f"--endpoints={self.member.client_url}", *files, "snapshot", "save", path]
        subprocess.run(command, check=True, capture_output=True)
        return path

    def kept(self) -> list[Path]:
        return sorted(self.member.data.parent.glob(f"{self.member.name}-before-*/member"))


def flags(process: Member, pki: Path) -> dict[str, Any]:
    files = {
        f"{prefix}{kind}-file": pki / name
        for prefix in ("", "peer-")
        for kind, name in (("cert", "member.crt"), ("key", "member.key"), ("trusted-ca", "ca.crt"))
    }
    return {
        "advertise-client-urls": process.client_url,
        "client-cert-auth": "true",
        "data-dir": process.data,
        "election-timeout": 500,
        "heartbeat-interval": 50,
        "initial-advertise-peer-urls": process.peer_url,
        "initial-cluster": f"{process.name}={process.peer_url}",
        "listen-client-urls": process.client_url,
        "listen-peer-urls": process.peer_url,
        "name": process.name,
        "peer-client-cert-auth": "true",
        **files,
    }


MANIFEST = """\
apiVersion: v1
kind: Pod
metadata:
  name: etcd
  namespace: kube-system
spec:
  containers:
  - command:
    - etcd
{flags}
    image: {image}
    name: etcd
"""


@pytest.fixture
def host(
    local_etcd: LocalEtcd, program: Program, authority: certificates.Identity, monkeypatch: pytest.MonkeyPatch
) -> Iterator[Host]:
    """The first of three healthy members. Its manifest from ``kubeadm init`` can start a new cluster."""
    public_key_hash = x509.parse(authority.pem).public_key_hash
    root = local_etcd.folder / "host"
    manifests = root / "manifests"
    manifests.mkdir(parents=True)
    pki = local_etcd.folder
    for kind in ("crt", "key"):
        shutil.copy(pki / f"member.{kind}", pki / f"healthcheck-client.{kind}")
    programs = program(DEFAULT).parent
    monkeypatch.setattr(etcd, "PKI", str(pki))
    monkeypatch.setattr(constants, "MANIFESTS", str(manifests))
    monkeypatch.setattr(stopped_pods, "FOLDER", str(root / "aside"))
    monkeypatch.setattr(etcd_restorer, "ONE_SHOT", str(manifests / "etcd-restore.yaml"))
    monkeypatch.setattr(etcd_restorer, "POD_LOGS", str(root / "logs"))
    monkeypatch.setattr(constants, "ETCD_CONFIGURATION", str(root / "cause"))
    monkeypatch.setattr(etcd_restorer, "kubernetes_ca", lambda: public_key_hash)
    local_etcd.begin(3)
    first = local_etcd.processes["m0"]
    first.kill()
    lines = "\n".join(f"    - --{name}={value}" for name, value in flags(first, pki).items())
    version = subprocess.check_output([programs / "etcd", "--version"], text=True).split()[2]
    (manifests / "etcd.yaml").write_text(MANIFEST.format(flags=lines, image=f"registry.k8s.io/etcd:{version}-0"))
    kubelet = Kubelet(manifests, root / "logs", programs)
    monkeypatch.setattr(
        stopped_pods, "pids", lambda name, **said: [1] if name == "kubelet" else kubelet.pids(name, **said)
    )
    local_etcd.wait_until(lambda: local_etcd.is_healthy(local_etcd.processes), "three healthy members")
    made = Host(kubelet, first, local_etcd, manifests, programs, cluster_id(public_key_hash))
    # The restore reads from it which cluster a snapshot belongs to.
    published = {"metadata": {}, "data": {"client-ca-file": authority.pem}}
    made.put("/registry/configmaps/kube-system/extension-apiserver-authentication", json.dumps(published))
    yield made
    kubelet.end()


def lose_the_others(host: Host) -> None:
    for name in ("m1", "m2"):
        host.etcd.processes[name].wipe()


def test_restore_is_refused_while_the_other_members_have_a_quorum(host: Host) -> None:
    text = host.manifest.read_text()
    host.manifest.unlink()
    host.etcd.wait_until(lambda: not host.kubelet.pids("etcd"))
    aside = Path(stopped_pods.aside(stopped_pods.ETCD))
    aside.parent.mkdir()
    aside.write_text(text)
    with pytest.raises(Refusal, match=r"\(m0, m1, m2\).*EtcdHasQuorum"):
        host.restore()
    assert aside.read_text() == text


@pytest.mark.parametrize("sees_the_api", [True, False])
def test_remaining_data_becomes_the_new_cluster(host: Host, sees_the_api: bool) -> None:
    host.kubelet.sees_the_api = sees_the_api
    host.put("a")
    before = host.manifest.read_text()
    with pytest.raises(Refusal, match=r"\(m0, m1, m2\).*EtcdHasQuorum"):
        host.restore()
    assert host.manifest.read_text() == before
    lose_the_others(host)
    restorer = host.restore()
    assert host.names() == ["m0"]
    assert host.stored_keys() >= {"a"}
    status = restorer.status()
    assert status["key_count"] == len(host.stored_keys()) and status["revision"] > 1
    host.put("b")
    (kept,) = host.kept()
    assert restorer.kept == str(kept.parent) and (kept / "wal").is_dir()
    after = host.manifest.read_text()
    assert after.replace("    - --initial-cluster-state=existing\n", "") == before
    assert {path.name for path in host.manifests.iterdir()} == {"etcd.yaml"}
    with pytest.raises(Refusal, match="EtcdHasQuorum"):
        host.restore()


def test_snapshot_becomes_a_new_cluster_with_other_ids(host: Host, tmp_path: Path) -> None:
    host.put("a")
    snapshot = host.save(tmp_path / "etcd.db")
    host.put("b")
    former = host.ask("/maintenance/status")["header"]
    lose_the_others(host)
    host.restore(source="snapshot", snapshot=str(snapshot))
    assert "a" in host.stored_keys() and "b" not in host.stored_keys()
    now = host.ask("/maintenance/status")["header"]
    assert (now["cluster_id"], now["member_id"]) != (former["cluster_id"], former["member_id"])
    assert now["cluster_id"] != former["cluster_id"]
    assert host.names() == ["m0"]


def test_member_without_data_does_not_start_an_empty_cluster_after_a_restore(host: Host) -> None:
    lose_the_others(host)
    host.restore()
    text = host.manifest.read_text()
    host.manifest.unlink()
    host.etcd.wait_until(lambda: not host.kubelet.pids("etcd"))
    shutil.rmtree(host.member.data)
    host.manifest.write_text(text)
    log = host.manifests.parent / "logs/kube-system_etcd-host_hash/etcd/0.log"
    host.etcd.wait_until(lambda: "could not retrieve cluster information" in log.read_text())


def appended(command: Callable[..., list[str]], word: str, *arguments: Any, **options: Any) -> list[str]:
    """The command with one more argument."""
    return [*command(*arguments, **options), word]


def die(_self: Restorer) -> None:
    """Replace a step, as if the process were killed before it."""
    raise Killed


def test_failed_restore_changes_nothing_and_shows_the_reason(
    host: Host, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    snapshot = host.save(tmp_path / "etcd.db")
    lose_the_others(host)
    before = host.manifest.read_text()
    wrong = functools.partial(appended, restore_steps.restore_command, "--no-such-flag")
    monkeypatch.setattr(restore_steps, "restore_command", wrong)
    with pytest.raises(Refusal, match=r"Error: unknown flag: --no-such-flag"):
        host.restore(source="snapshot", snapshot=str(snapshot))
    assert host.manifest.read_text() == before
    assert {path.name for path in host.manifests.iterdir()} == {"etcd.yaml"}
    assert {path.name for path in host.member.data.iterdir()} == {"member"}
    assert not host.kept()


def leave_a_restore_unfinished(host: Host, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """Return a snapshot from before it, which lacks the key ``a``."""
    snapshot = host.save(tmp_path / "etcd.db")
    lose_the_others(host)
    with monkeypatch.context() as patched:
        patched.setattr(Restorer, "_finish", die)
        with pytest.raises(Killed):
            host.restore()
    host.put("a")
    return snapshot


def test_unfinished_restore_does_not_affect_the_next_one(
    host: Host, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    snapshot = leave_a_restore_unfinished(host, tmp_path, monkeypatch)
    text = host.manifest.read_text()
    host.manifest.unlink()
    host.etcd.wait_until(lambda: not host.kubelet.pids("etcd"))
    shutil.rmtree(host.member.data / "member")
    host.manifest.write_text(text)
    host.restore(source="snapshot", snapshot=str(snapshot))
    assert "a" not in host.stored_keys()
    assert len(host.kept()) == 2
    assert host.names() == ["m0"]


def test_folder_of_an_earlier_restore_does_not_make_the_next_one_a_success(host, tmp_path, monkeypatch):
    """A power failure has come just before the last rename."""
    snapshot = leave_a_restore_unfinished(host, tmp_path, monkeypatch)
    present = int(host.ask("/maintenance/status")["header"]["cluster_id"])
    host.restore(source="snapshot", snapshot=str(snapshot), replaces=f"{present:x}")
    assert "a" not in host.stored_keys()


# tests/unit kills a restore at every step, with a simulated etcd.
@pytest.mark.parametrize(
    ("step", "late"),
    [
        ("_take", True),
        *(
            pytest.param(step, late, marks=pytest.mark.on_demand)
            for step, late in (("_watch", False), ("_watch", True), ("_take", False), ("_finish", False))
        ),
    ],
)
def test_next_run_finishes_a_killed_restore(
    host: Host, tmp_path: Path, monkeypatch: pytest.MonkeyPatch, step: str, late: bool
) -> None:
    host.put("a")
    snapshot = host.save(tmp_path / "etcd.db")
    lose_the_others(host)
    done = getattr(Restorer, step)

    def killed(self: Restorer, *arguments: Any) -> None:
        if late:
            done(self, *arguments)
        raise Killed

    with monkeypatch.context() as patched:
        patched.setattr(Restorer, step, killed)
        with pytest.raises(Killed):
            host.restore(source="snapshot", snapshot=str(snapshot))
    host.restore(source="snapshot", snapshot=str(snapshot))
    assert host.names() == ["m0"]
    assert "a" in host.stored_keys()
    assert len(host.kept()) == 1
    assert {path.name for path in host.manifests.iterdir()} == {"etcd.yaml"}
    assert {path.name for path in host.member.data.iterdir()} == {"member"}

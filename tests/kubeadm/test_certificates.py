# SPDX-License-Identifier: GPL-3.0-or-later
"""Certificates from the role are the same as those of kubeadm, and real etcd accepts them.

The role runs on this machine for four hosts, each with its own folder /etc. It runs in check mode, then
normally, then once more.
"""

from __future__ import annotations

import functools
import itertools
import json
import os
import re
import shutil
import socket
import ssl
import subprocess
import sys
from collections.abc import Iterator
from contextlib import ExitStack
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import pytest
import yaml
from cryptography import x509
from cryptography.hazmat.primitives.asymmetric import rsa
from kubelab.artifacts.parts import parts
from kubelab.cache import Cache
from kubelab.settings import STATE, cache_directory
from release import RELEASE
from support import ROOT, Run, playbook, succeed

from ansible_collections.kubeadm.ha.plugins.module_utils._common import wait
from ansible_collections.kubeadm.ha.plugins.module_utils._etcd import client as etcd

# The CA of kubeadm 1.20 has the serial number 0.
pytestmark = pytest.mark.filterwarnings("ignore:Parsed a serial number")

AUTHORITY, MEMBERS, CLIENT = "etcd1", ("etcd2", "etcd3"), "cp1"
HOSTS = {name: f"192.0.2.{20 + int(name[-1])}" for name in (AUTHORITY, *MEMBERS)} | {CLIENT: "192.0.2.11"}
MORE_NAMES = {"etcd2": ["etcd.example.com", "192.0.2.99"]}
PHASES = {
    "etcd-server": "etcd/server",
    "etcd-peer": "etcd/peer",
    "etcd-healthcheck-client": "etcd/healthcheck-client",
    "apiserver-etcd-client": "apiserver-etcd-client",
}
PAIRS = [f"{name}.{kind}" for name in PHASES.values() for kind in ("crt", "key")]
# Replaces /etc for one host with an overlay on this machine's /etc.
INTERPRETER = """#!/bin/sh
exec unshare --mount sh -c '
mount -t overlay overlay -o lowerdir=/etc,upperdir={folder}/etc,workdir={folder}/work /etc && exec {python} "$@"
' python "$@"
"""
CHECK, RUN, AGAIN = "check", "run", "again"


@dataclass(frozen=True)
class Hosts:
    """The hosts after the role has run.

    Attributes:
        folder: contains a folder for each host.
        run: the output and results of ansible-playbook.
    """

    folder: Path
    run: Run

    def pki(self, host: str) -> Path:
        return self.folder / host / "etc" / "kubernetes" / "pki"


def role_without_packages(folder: Path) -> None:
    """Copy the role without its tasks that install packages, because they would change this machine."""
    shutil.copytree(ROOT / "roles" / "etcd", folder / "roles" / "etcd")
    path = folder / "roles" / "etcd" / "tasks" / "certificates.yml"
    tasks = [task for task in yaml.safe_load(path.read_text()) if "kubeadm.ha.host_packages" not in task]
    path.write_text(yaml.safe_dump(tasks, sort_keys=False))


def inventory(folder: Path) -> Path:
    hosts = {}
    for name in HOSTS:
        for part in ("etc", "work"):
            (folder / name / part).mkdir(parents=True)
        interpreter = folder / name / "python"
        interpreter.write_text(INTERPRETER.format(folder=folder / name, python=sys.executable))
        interpreter.chmod(0o755)
        hosts[name] = {
            "ansible_connection": "local",
            "ansible_python_interpreter": str(interpreter),
            **({"cluster_etcd_local": {"serverCertSANs": MORE_NAMES[name]}} if name in MORE_NAMES else {}),
        }
    path = folder / "hosts.yml"
    path.write_text(yaml.safe_dump({"all": {"hosts": hosts}}))
    return path


def role_task(when: str, **variables: Any) -> dict[str, Any]:
    identities = {name: {"node_name": name, "address": address} for name, address in HOSTS.items()}
    return {
        "name": when,
        "ansible.builtin.import_role": {"name": "etcd", "tasks_from": "certificates"},
        "check_mode": when == CHECK,
        "diff": True,
        "vars": {
            "cluster_kubernetes_version": RELEASE.version,
            "etcd_authority": AUTHORITY,
            "etcd_hosts": identities,
            **variables,
        },
    }


@pytest.fixture(scope="module")
def hosts(program: Path, tmp_path_factory: pytest.TempPathFactory) -> Hosts:
    folder = tmp_path_factory.mktemp("certificates")
    role_without_packages(folder)
    plays = [
        {"hosts": hosts, "gather_facts": False, "tasks": [role_task(when, **variables) for when in (CHECK, RUN, AGAIN)]}
        for hosts, variables in (
            ([AUTHORITY, *MEMBERS], {}),
            ([CLIENT], {"etcd_profiles": ["apiserver-etcd-client"]}),
        )
    ]
    book = folder / "certificates.yml"
    book.write_text(yaml.safe_dump(plays, sort_keys=False))
    env = {"PATH": f"{program.parent}:{os.environ['PATH']}"}
    log = folder / "certificates.log"
    run = playbook("-vvv", inventory=inventory(folder), book=str(book), env=env, log=log, searched=False)
    return Hosts(folder, succeed(run))


def certificate(path: Path) -> x509.Certificate:
    return x509.load_pem_x509_certificate(path.read_bytes())


def files(folder: Path) -> dict[str, int]:
    """The mode of each file, by its path below the folder."""
    found = [path for path in folder.rglob("*") if path.is_file()]
    return {str(path.relative_to(folder)): path.stat().st_mode & 0o777 for path in found}


def kubeadm(program: Path, *argv: str) -> str:
    done = subprocess.run([program, *argv], capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stdout + done.stderr
    return done.stdout


def configuration(path: Path, host: str, certificates: Path) -> Path:
    """Write the configuration for a member as in the documentation of Kubernetes."""
    address = HOSTS[host]
    shared = {"apiVersion": f"kubeadm.k8s.io/{RELEASE.kubeadm_api}"}
    sans = {"serverCertSANs": [address, *MORE_NAMES.get(host, ())], "peerCertSANs": [address]}
    documents = [
        {
            **shared,
            "kind": "InitConfiguration",
            "nodeRegistration": {"name": host, "criSocket": RELEASE.socket("containerd")},
            "localAPIEndpoint": {"advertiseAddress": address},
        },
        {
            **shared,
            "kind": "ClusterConfiguration",
            "kubernetesVersion": RELEASE.tag,
            "certificatesDir": str(certificates),
            "etcd": {"local": sans},
        },
    ]
    path.write_text(yaml.safe_dump_all(documents))
    return path


@pytest.fixture(scope="module")
def kubeadm_files(hosts: Hosts, program: Path, tmp_path_factory: pytest.TempPathFactory) -> Path:
    """The certificates of kubeadm for etcd2, with the same CA."""
    folder = tmp_path_factory.mktemp("kubeadm")
    (folder / "etcd").mkdir()
    for name in ("ca.crt", "ca.key"):
        shutil.copy(hosts.pki(AUTHORITY) / "etcd" / name, folder / "etcd" / name)
    config = configuration(folder / "kubeadm.yaml", "etcd2", folder)
    for phase in PHASES:
        kubeadm(program, "init", "phase", "certs", phase, f"--config={config}")
    return folder


def usages(one: x509.Certificate) -> list[tuple[Any, bool]]:
    found = [one.extensions.get_extension_for_class(kind) for kind in (x509.ExtendedKeyUsage, x509.KeyUsage)]
    return [(extension.value, extension.critical) for extension in found]


def names(one: x509.Certificate) -> set[x509.GeneralName]:
    found = [
        extension.value for extension in one.extensions if isinstance(extension.value, x509.SubjectAlternativeName)
    ]
    return {name for value in found for name in value}


@pytest.mark.parametrize("name", PHASES.values())
def test_certificate_is_the_same_as_that_of_kubeadm(hosts: Hosts, kubeadm_files: Path, name: str) -> None:
    ours, theirs = (certificate(folder / f"{name}.crt") for folder in (hosts.pki("etcd2"), kubeadm_files))
    assert ours.subject == theirs.subject
    assert ours.issuer.public_bytes() == theirs.issuer.public_bytes()
    assert usages(ours) == usages(theirs)
    assert names(ours) == names(theirs)
    assert ours.signature_algorithm_oid == theirs.signature_algorithm_oid
    identifiers = [one.extensions.get_extension_for_class(x509.AuthorityKeyIdentifier).value for one in (ours, theirs)]
    assert identifiers[0] == identifiers[1]
    for one in (ours, theirs):
        assert isinstance(one.public_key(), rsa.RSAPublicKey)
        assert one.public_key().key_size == 2048
    # Both are valid for a year, but they were not signed in the same second.
    assert abs((ours.not_valid_after_utc - theirs.not_valid_after_utc).total_seconds()) < 300
    begins_later = abs((ours.not_valid_before_utc - theirs.not_valid_before_utc).total_seconds())
    assert begins_later < 300 if RELEASE.backdates_certificates else begins_later == 0


@pytest.mark.parametrize("name", PHASES.values())
def test_files_have_the_modes_and_format_of_kubeadm(hosts: Hosts, kubeadm_files: Path, name: str) -> None:
    for kind in ("crt", "key"):
        ours, theirs = (folder / f"{name}.{kind}" for folder in (hosts.pki("etcd2"), kubeadm_files))
        assert ours.stat().st_mode == theirs.stat().st_mode
        assert ours.read_text().splitlines()[0] == theirs.read_text().splitlines()[0]


@pytest.mark.parametrize("host", HOSTS)
def test_each_host_has_only_the_files_that_it_needs(hosts: Hosts, host: str) -> None:
    wanted = [*PAIRS, "etcd/ca.crt"]
    wanted = {AUTHORITY: [*wanted, "etcd/ca.key"], CLIENT: [*PAIRS[-2:], "etcd/ca.crt"]}.get(host, wanted)
    assert files(hosts.pki(host)) == {name: 0o600 if name.endswith(".key") else 0o644 for name in wanted}


def test_private_keys_are_not_copied_or_printed(hosts: Hosts) -> None:
    private = [path.read_text() for host in HOSTS for path in hosts.pki(host).rglob("*.key")]
    assert len(set(private)) == len(private) == 14
    # The first lines contain the public key, which requests contain too.
    lines = {line for text in private for line in text.splitlines()[7:-1]}
    said = hosts.run.output + json.dumps(hosts.run.tasks)
    assert "BEGIN CERTIFICATE REQUEST" in said
    assert "PRIVATE KEY" not in said
    assert {line for line in lines if line in said} == set()


@pytest.mark.parametrize("phase", PHASES)
@pytest.mark.parametrize("host", MEMBERS)
def test_kubeadm_accepts_the_certificates(hosts: Hosts, program: Path, tmp_path: Path, host: str, phase: str) -> None:
    """Without the CA's key, kubeadm fails if it rejects a certificate. This host does not have the key."""
    folder = Path(shutil.copytree(hosts.pki(host), tmp_path / "pki"))
    before = {path: path.read_bytes() for path in folder.rglob("*.*")}
    said = kubeadm(program, "init", "phase", "certs", phase, f"--config={configuration(tmp_path / 'c', host, folder)}")
    assert re.search(rf'Using existing {PHASES[phase]} .*|Using the existing "{PHASES[phase]}"', said), said
    assert {path: path.read_bytes() for path in folder.rglob("*.*")} == before


def test_kubeadm_accepts_the_certificates_beside_the_key_of_the_ca(hosts: Hosts, program: Path, tmp_path: Path) -> None:
    folder = Path(shutil.copytree(hosts.pki("etcd2"), tmp_path / "pki"))
    shutil.copy(hosts.pki(AUTHORITY) / "etcd" / "ca.key", folder / "etcd")
    before = {path: path.read_bytes() for path in folder.rglob("*.*")}
    for phase in PHASES:
        kubeadm(program, "init", "phase", "certs", phase, f"--config={configuration(tmp_path / 'c', 'etcd2', folder)}")
    assert {path: path.read_bytes() for path in folder.rglob("*.*")} == before


def test_kubeadm_lists_the_certificates_with_their_expiry_and_ca(hosts: Hosts, program: Path) -> None:
    said = kubeadm(program, "certs", "check-expiration", f"--cert-dir={hosts.pki('etcd2')}")
    # The last column shows whether the CA's key is elsewhere. kubeadm 1.20 shows the wrong value.
    found = dict(re.findall(r"^(\S+) +\w{3} \d\d, .* UTC +364d +(\S+) +(?:yes|no)", said, re.MULTILINE))
    assert found == dict.fromkeys(
        ("apiserver-etcd-client", "etcd-healthcheck-client", "etcd-peer", "etcd-server"), "etcd-ca"
    )


class Runs:
    """The results of a task of the role on a host: in check mode, in the first run and in the second run."""

    def __init__(self, hosts: Hosts, task: str) -> None:
        self._lines = [line for line in hosts.run.tasks if line["task"].endswith(task)]

    def of(self, host: str) -> list[dict[str, Any]]:
        return [line["result"] for line in self._lines if line["host"] == host and not line["result"].get("skipped")]


REQUESTED, CREATED = "request certificates", "the authority's own certificates"
SIGNED, INSTALLED = "Sign all requests", "Install the signed certificates"
CALLS = [
    *((REQUESTED, host) for host in (*MEMBERS, CLIENT)),
    (CREATED, AUTHORITY),
    *((INSTALLED, host) for host in (*MEMBERS, CLIENT)),
]


@pytest.mark.parametrize(("task", "host"), CALLS)
def test_check_mode_shows_the_changes_and_the_second_run_makes_none(hosts: Hosts, task: str, host: str) -> None:
    check, run, *again = Runs(hosts, task).of(host)
    assert (check["changed"], run["changed"]) == (True, True)
    assert check["reasons"] == run["reasons"]
    shown = [json.dumps(result["diff"]) for result in (check, run)]
    # In check mode, the expiry date and the fingerprint are not available yet.
    shown[1] = re.sub(r", until [^\\]*", "", shown[1])
    assert shown[0] == shown[1]
    # Without a request, no certificate is installed.
    assert len(again) == (0 if task == INSTALLED else 1)
    assert all((result["changed"], result["reasons"], result.get("diff")) == (False, {}, None) for result in again)


@pytest.mark.parametrize(
    ("module", "task", "host"),
    [
        ("certificate_request", REQUESTED, "etcd2"),
        ("certificate_request", INSTALLED, "etcd2"),
        ("etcd_authority", CREATED, AUTHORITY),
        ("certificate_issue", SIGNED, AUTHORITY),
    ],
)
def test_modules_return_the_documented_values(hosts: Hosts, module: str, task: str, host: str) -> None:
    source = (ROOT / "plugins" / "modules" / f"{module}.py").read_text()
    documented = yaml.safe_load(source.split('RETURN = r"""')[1].split('"""')[0])
    always = {name for name, value in documented.items() if value["returned"].startswith("success")}
    for result in Runs(hosts, task).of(host):
        returned = {name for name in result if not name.startswith("_")} - {"changed", "diff", "invocation", "failed"}
        returned -= {"ansible_facts", "warnings", "deprecations"}
        assert always <= returned <= documented.keys()


def test_one_task_signs_the_certificates_of_all_hosts(hosts: Hosts) -> None:
    signed = [line for line in hosts.run.tasks if line["task"].endswith(SIGNED) and not line["result"].get("skipped")]
    assert {line["on"] for line in signed} == {AUTHORITY}
    assert [{*line["result"]["certificates"]} for line in signed] == [set(), {AUTHORITY, *MEMBERS}, set(), {CLIENT}]


def free_ports(count: int) -> list[int]:
    with ExitStack() as stack:
        sockets = [stack.enter_context(socket.socket()) for _number in range(count)]
        for one in sockets:
            one.bind(("127.0.0.1", 0))
        return [one.getsockname()[1] for one in sockets]


@pytest.fixture(scope="module")
def cluster(hosts: Hosts, tmp_path_factory: pytest.TempPathFactory) -> Iterator[list[str]]:
    """The client URLs of three members. Each has the certificates of its host, and the flags of a static pod."""
    folder = tmp_path_factory.mktemp("etcd")
    etcd_program = Cache(cache_directory(), STATE / "logs").get(parts(folder / "build.log")) / "root/usr/bin/etcd"
    members = (AUTHORITY, *MEMBERS)
    free = free_ports(2 * len(members))
    ports = dict(zip(members, zip(free[::2], free[1::2], strict=True), strict=True))
    initial = ",".join(f"{name}=https://127.0.0.1:{peer}" for name, (peer, _client) in ports.items())
    running = []
    for name, (peer, client) in ports.items():
        pki = hosts.pki(name) / "etcd"
        settings = {
            "name": name,
            "data-dir": folder / name,
            "listen-peer-urls": f"https://127.0.0.1:{peer}",
            "initial-advertise-peer-urls": f"https://127.0.0.1:{peer}",
            "listen-client-urls": f"https://127.0.0.1:{client}",
            "advertise-client-urls": f"https://127.0.0.1:{client}",
            "initial-cluster": initial,
            "cert-file": pki / "server.crt",
            "key-file": pki / "server.key",
            "trusted-ca-file": pki / "ca.crt",
            "peer-cert-file": pki / "peer.crt",
            "peer-key-file": pki / "peer.key",
            "peer-trusted-ca-file": pki / "ca.crt",
            # On a busy machine, the default intervals cause elections.
            "heartbeat-interval": 500,
            "election-timeout": 5000,
        }
        arguments = ["--client-cert-auth", "--peer-client-cert-auth"]
        arguments += [f"--{key}={value}" for key, value in settings.items()]
        with (folder / f"{name}.log").open("wb") as log:
            running.append(subprocess.Popen([etcd_program, *arguments], stdout=log, stderr=log))
    try:
        yield [f"https://127.0.0.1:{client}" for _peer, client in ports.values()]
    finally:
        for process in running:
            process.kill()
            process.wait()


def context(pki: Path, name: str) -> ssl.SSLContext:
    return etcd.client_context(f"{pki}/etcd/ca.crt", f"{pki}/{name}.crt", f"{pki}/{name}.key")


def serves(url: str, client: ssl.SSLContext) -> bool:
    """Whether a member accepts a write of this client, and reports all members as healthy."""
    etcd.call(url, client, "/kv/put", 3.0, {"key": "dGVzdA==", "value": "dGVzdA=="})
    healthy = {member.name for member in etcd.members(url, client) if member.healthy}
    return healthy == {AUTHORITY, *MEMBERS}


def test_members_accept_each_other_and_their_clients(hosts: Hosts, cluster: list[str]) -> None:
    """A write needs two members, so it fails if they reject each other's certificates."""
    clients = [(CLIENT, "apiserver-etcd-client"), ("etcd3", "etcd/healthcheck-client")]
    for url, (host, name) in itertools.product(cluster, clients):
        client = context(hosts.pki(host), name)
        assert wait.until(functools.partial(serves, url, client), 60.0), f"{url} with {name} of {host}"

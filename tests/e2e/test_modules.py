# SPDX-License-Identifier: GPL-3.0-or-later
"""Calls modules on real hosts and a real cluster. tests/shared/exercised.py names the tests of the others.

Each call runs in check mode, for real, and a second time. Check mode reports the same changes as the real call, and the
second call changes nothing. Results match the documentation and contain no secret. Other calls have invalid arguments
and must fail with a helpful message. All calls are tasks of one play.
"""

from __future__ import annotations

import json
import re
from collections.abc import Mapping
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import pytest
import yaml
from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec
from cryptography.x509.oid import NameOID
from release import RELEASE
from support import ROOT, Run, extended, host, lab, playbook, succeed

pytestmark = pytest.mark.state("stacked")

BARE, NODE, CONTROL_PLANE = "w4", "w1", "cp1"
HOSTS = (BARE, CONTROL_PLANE, NODE)
# The inventory sets both variables; see .lab/kubernetes.yml.
PROGRAMS = f"{{{{ cluster_release_url }}}}/{RELEASE.tag}/bin/linux/amd64"
REPOSITORY = "{{ cluster_package_repository }}"
ENDPOINT = "10.210.0.10:6443"
CHECK, RUN, AGAIN = "check", "run", "again"

# Ansible adds these keys to results with the path of an existing file.
PATH_KEYS = {"gid", "group", "mode", "owner", "size", "state", "uid"}
# Modules that return some documented values only in a complete operation, and the tests of these values.
PARTIAL = {
    "internal.encryption_keys": "tests/security/test_rotation.py, of a rotation",
}
SECRET = re.compile(r"PRIVATE KEY|\b[a-z0-9]{6}\.[a-z0-9]{16}\b|\b[0-9a-f]{64}\b")
# Ansible itself adds these keys to results.
ANSIBLE_KEYS = {
    "ansible_facts",
    "changed",
    "deprecations",
    "diff",
    "exception",
    "failed",
    "invocation",
    "msg",
    "warnings",
}


@dataclass(frozen=True)
class Call:
    """One call of a module.

    Attributes:
        module: the module's name.
        on: the host that runs it.
        args: the module's arguments.
        name: distinguishes calls of the same module.
        changes: whether the first real call reports a change.
        again: whether the second real call reports a change.
        refused: expected texts in the error message. Empty if the call has to succeed.
    """

    module: str
    on: str
    args: Mapping[str, Any]
    name: str = ""
    changes: bool = True
    again: bool = False
    refused: tuple[str, ...] = ()

    def __str__(self) -> str:
        return f"{self.module} {self.name or ('refused' if self.refused else '')}".strip()

    def register(self, when: str) -> str:
        return "tried_" + re.sub(r"\W", "_", f"{self}_{when}")

    def task(self, when: str) -> dict[str, Any]:
        return {
            "name": f"{self}, {when}",
            f"kubeadm.ha.{self.module}": dict(self.args),
            "check_mode": when == CHECK,
            "diff": True,
            "ignore_errors": True,  # a failure is a result, too
            "register": self.register(when),
        }


def binary(**options: str) -> dict[str, Any]:
    return {
        "binaries": [
            {
                "url": f"{PROGRAMS}/kubeadm",
                "dest": "/usr/local/bin/kubeadm",
                "version": RELEASE.tag,
                "version_command": ["version", "-o", "short"],
                **options,
            }
        ]
    }


def held(**options: Any) -> dict[str, Any]:
    packages = {"kubectl": f"{RELEASE.version}-*", "kubernetes-cni": "*"}
    key = f"{REPOSITORY}Release.key"
    return {"name": "kubernetes", "url": REPOSITORY, "key": key, "packages": packages, **options}


def objects(kind: str) -> dict[str, Any]:
    metadata = {"name": "tried", "namespace": "default"}
    return {"objects": [{"apiVersion": "v1", "kind": kind, "metadata": metadata, "data": {"key": "value"}}]}


def signing_request() -> str:
    name = x509.Name([x509.NameAttribute(NameOID.COMMON_NAME, "jane")])
    request = x509.CertificateSigningRequestBuilder().subject_name(name)
    signed = request.sign(ec.generate_private_key(ec.SECP256R1()), hashes.SHA256())
    return signed.public_bytes(serialization.Encoding.PEM).decode()


DESCRIPTION = {"cluster": {"kubernetesVersion": RELEASE.tag, "controlPlaneEndpoint": ENDPOINT}}
MISSPELLED = {"cluster": {"controlPlaneEndpoin": ENDPOINT}}
SUGGESTION = (
    "cluster: ClusterConfiguration.controlPlaneEndpoin: found an unknown field, ",
    "Did you mean controlPlaneEndpoint?",
)
UNSUPPORTED_FIELD, UNSUPPORTED_VALUE = RELEASE.field_of_others
UNSUPPORTED = (f"cluster: ClusterConfiguration.{UNSUPPORTED_FIELD}: found a field ", "[UnsupportedSetting]")
LOOK = {"endpoint": ENDPOINT, "version": RELEASE.version}
RUNTIME = {
    "kubernetes_version": RELEASE.version,
    "sandbox_image": RELEASE.image("pause"),
    "cri_settings": {"restrict_oom_score_adj": True},
}
NODE_NAME = {"endpoint": ENDPOINT, "version": RELEASE.version, "node_name": NODE}
ETCD_HOST = {"version": RELEASE.version, "node_name": NODE, "address": "192.0.2.21"}
GHOST = {"apiVersion": "v1", "kind": "Node", "metadata": {"name": "ghost"}}
JANE = {"user": "jane", "cluster_role": "view", "namespace": "tried"}
CREDENTIALS = Call("join_credentials", CONTROL_PLANE, {"control_plane": True}, again=True)
NO_CRYPTOGRAPHY = ("cryptography: found none for /usr/bin/python3", "Install python3-cryptography")
NO_ADMIN = ("/etc/kubernetes/admin.conf: found no file, expected a kubeconfig [NoKubeconfig].",)

# Each host runs its calls in this order.
CALLS = [
    Call("node_info", BARE, LOOK, name="bare", changes=False),
    Call(
        "verified_binaries",
        BARE,
        binary(sha256="0" * 64),
        name="of another checksum",
        refused=("/kubeadm: found SHA-256 ", f"expected {'0' * 64} [Checksum]"),
    ),
    Call(
        "verified_binaries",
        BARE,
        binary(url=f"{PROGRAMS}/kubeadn"),
        name="that the mirror lacks",
        refused=("Failure downloading ", "/kubeadn.sha256"),
    ),
    Call("verified_binaries", BARE, binary()),
    Call(
        "held_packages",
        BARE,
        held(key="file:///usr/share/keyrings/debian-archive-bookworm-stable.gpg"),
        name="of another key",
        refused=(f"/v{RELEASE.series}/deb/: found ", "[PackageRepository]", "NO_PUBKEY"),
    ),
    Call("held_packages", BARE, held()),
    Call(
        "held_packages",
        BARE,
        held(name="again"),
        name="of a repository that is known",
        refused=("/etc/apt/sources.list.d/kubernetes.sources: found ", ".list.d/again.sources [DuplicateRepository]"),
    ),
    Call(
        "held_packages",
        BARE,
        held(packages={"kubectl": "1.19.0-*"}),
        name="that it lacks",
        refused=(f"kubectl: found {RELEASE.version}-1.1, expected 1.19.0-* [MissingPackage]",),
    ),
    Call(
        "node_settings",
        BARE,
        {
            "swap": False,
            "modules": {"br_netfilter": "/proc/sys/net/bridge"},
            "sysctls": {"net.ipv4.conf.all.log_martians": 1, "net.bridge.bridge-nf-call-iptables": 1},
            "iptables": "legacy",
            "selinux": "permissive",
            "hosts": {"registry.example.com": "192.0.2.80"},
        },
    ),
    Call(
        "node_settings",
        BARE,
        {"modules": {"nowhere_to_be_found": "/nowhere"}, "sysctls": {"net.ipv4.ip_forwad": 1}},
        refused=(
            "kernel module nowhere_to_be_found: found neither it nor /nowhere",
            "[KernelModule]",
            "sysctl net.ipv4.ip_forwad: found no /proc/sys/net/ipv4/ip_forwad, expected 1",
        ),
    ),
    Call(
        "service_config",
        BARE,
        {
            "name": "systemd-journald.service",
            "files": [
                {"path": "/etc/systemd/journald.conf.d/50-size.conf", "content": "[Journal]\nSystemMaxUse=64M\n"}
            ],
            "started": True,
        },
    ),
    Call(
        "service_config",
        BARE,
        {
            "name": "systemd-journald.service",
            "files": [
                {
                    "path": "/etc/systemd/journald.conf.d/51-refused.conf",
                    "content": "wrong\n",
                    "validate": ["grep", "right", "%s"],
                }
            ],
        },
        refused=("/etc/systemd/journald.conf.d/51-refused.conf: found ", "[InvalidConfiguration]"),
    ),
    Call(
        "service_config",
        BARE,
        {
            "name": "systemd-journald.service",
            "secrets": {"/etc/systemd/journald.conf.d/52-secret.conf": f"# {'f' * 64}\n"},
            "runs_as": "systemd-journal",
        },
        name="with a secret",
    ),
    Call("virtual_ip_info", BARE, {"address": "10.210.0.11", "port": 6443}, changes=False),
    Call(
        "virtual_ip_info",
        BARE,
        {"address": "10.210.0.250", "port": 6443, "timeout_seconds": 1},
        refused=("10.210.0.250: found it on no machine", "[VirtualIPOwner]"),
    ),
    Call("container_runtime", BARE, RUNTIME),
    Call(
        "container_runtime",
        BARE,
        {**RUNTIME, "name": "docker", "kubernetes_version": "1.24.0"},
        refused=("container runtime: found docker, expected one that Kubernetes 1.24.0 supports",),
    ),
    Call(
        "container_runtime",
        BARE,
        {**RUNTIME, "registry_mirrors": {"docker.io": ["mirror.example.com"]}},
        name="mirrored from nowhere",
        refused=("cluster_registry_mirrors[docker.io]: found 'mirror.example.com', expected a URL",),
    ),
    Call("kubeadm_init", BARE, {"version": RELEASE.version, **MISSPELLED}, name="misspelt", refused=SUGGESTION),
    Call(
        "kubeadm_init",
        BARE,
        {"version": RELEASE.version, "cluster": {UNSUPPORTED_FIELD: UNSUPPORTED_VALUE}},
        refused=UNSUPPORTED,
    ),
    Call("kubernetes_objects", BARE, objects("ConfigMap"), name="without a cluster", refused=NO_ADMIN),
    Call("internal.host_prepared", BARE, {"settings": "{}"}),
    Call("certificate_info", CONTROL_PLANE, {}, changes=False),
    Call("certificate_renew", CONTROL_PLANE, {"days": 0}, changes=False),
    Call("static_pod_restart", CONTROL_PLANE, {}, changes=False),
    Call("kubeadm_upgrade", CONTROL_PLANE, {"version": RELEASE.version}, changes=False),
    Call("kubelet_certificate", NODE, {"days": 0}, changes=False),
    Call("kubelet_upgrade", NODE, {"version": RELEASE.version, "endpoint": ENDPOINT}, changes=False),
    Call("node_info", CONTROL_PLANE, LOOK, name="of a control plane", changes=False),
    Call(
        "node_info",
        CONTROL_PLANE,
        {**LOOK, "version": "latest"},
        refused=("'latest' is not a Kubernetes version of the form 1.x.y",),
    ),
    Call("kubernetes_objects", CONTROL_PLANE, objects("ConfigMap")),
    Call(
        "kubernetes_objects",
        CONTROL_PLANE,
        objects("Nothing"),
        refused=("the server has no kind v1 Nothing",),
    ),
    Call(
        "cluster_health",
        CONTROL_PLANE,
        {"endpoint": ENDPOINT, "nodes": [CONTROL_PLANE, NODE], "members": [CONTROL_PLANE]},
        changes=False,
    ),
    Call(
        "cluster_health",
        CONTROL_PLANE,
        {"endpoint": "10.210.0.11:9", "nodes": ["nowhere"], "members": ["nobody"], "timeout_seconds": 1},
        refused=(
            "nowhere: node: found no such node, expected a Ready node [NodeNotReady]. See ",
            "nobody: etcd member: found no such member, expected a healthy voter [EtcdMemberUnhealthy]. See ",
            "cluster: control plane endpoint 10.210.0.11:9: found ",
        ),
    ),
    Call("cluster_dns", CONTROL_PLANE, {}, changes=False),
    Call("cluster_dns", NODE, {}, refused=NO_ADMIN),
    Call(
        "kubeadm_init",
        CONTROL_PLANE,
        {
            "version": RELEASE.version,
            "skip_phases": "{{ cluster_kubeadm_skip_phases }}",
            "node": {"nodeRegistration": {"name": CONTROL_PLANE}},
        },
        changes=False,
    ),
    Call(
        "api_server_etcd",
        CONTROL_PLANE,
        {"endpoints": ["https://10.210.0.41:2379"]},
        name="of stacked etcd",
        refused=("no list below etcd.external.endpoints, expected the form of kubeadm [ChangedByHand].",),
    ),
    Call("etcd_member_info", CONTROL_PLANE, {}, changes=False),
    Call("etcd_member", CONTROL_PLANE, {"peer_urls": ["https://10.210.0.99:2380"]}, name="announced"),
    Call("etcd_member", CONTROL_PLANE, {"peer_urls": ["https://10.210.0.99:2380"], "state": "absent"}, name="absent"),
    Call(
        "etcd_member",
        CONTROL_PLANE,
        {"name": "nobody"},
        refused=("nobody: etcd member: found only ", ", expected nobody [MissingVariable]."),
    ),
    Call("etcd_maintenance", CONTROL_PLANE, {"force": True}, again=True),
    Call("etcd_maintenance", NODE, {}, refused=("kube-apiserver.yaml: found none, ", "[NotAControlPlane]")),
    Call("reboot_info", NODE, {}, changes=False),
    Call("etcd_snapshot", CONTROL_PLANE, {"dest": "/var/backups/kubeadm.ha/tried.db", "force": True}, again=True),
    Call(
        "etcd_snapshot",
        CONTROL_PLANE,
        {"dest": "/var/backups/kubeadm.ha/tried.db"},
        refused=("[FileExists]",),
        name="existing file",
    ),
    Call(
        "etcd_snapshot",
        CONTROL_PLANE,
        {"dest": "/var/backups/kubeadm.ha/other.db", "endpoints": ["https://127.0.0.1:1"]},
        refused=(
            "(POST https://127.0.0.1:1/v3/kv/range: ",
            "expected one that reads with the quorum [EtcdUnreachable]. Start more members.",
        ),
    ),
    CREDENTIALS,
    Call(
        "join_credentials",
        CONTROL_PLANE,
        {"state": "absent", "token_id": f"{{{{ {CREDENTIALS.register(RUN)}.token_id }}}}"},
        name="absent",
    ),
    Call(
        "join_credentials",
        CONTROL_PLANE,
        {"state": "absent", "token_id": f"{{{{ {CREDENTIALS.register(AGAIN)}.token_id }}}}"},
        name="absent, the second token",
    ),
    Call(
        "user_access",
        CONTROL_PLANE,
        {"requests": [{"user": "jane", "request": signing_request()}], "bind_administrators": True},
        again=True,
    ),
    Call("user_access", CONTROL_PLANE, {"bind": [JANE]}, name="bound"),
    Call(
        "user_access",
        CONTROL_PLANE,
        {"unbind": [{"name": "kubeadm.ha:jane:view", "namespace": "tried"}]},
        name="unbound",
    ),
    Call(
        "user_access",
        CONTROL_PLANE,
        {"requests": [{"user": "jane", "request": "not a request"}]},
        name="no request",
        refused=("CertificateSigningRequest", "spec.request"),
    ),
    Call(
        "container_runtime",
        NODE,
        {**RUNTIME, "name": RELEASE.other_runtime},
        name="of a node",
        refused=(
            f"container runtime: found {RELEASE.socket(RELEASE.other_runtime)}, "
            f"expected {RELEASE.socket('containerd')}",
            "[FixedSetting]",
        ),
    ),
    Call(
        "user_access",
        CONTROL_PLANE,
        {"bind": [{**JANE, "cluster_role": "veiw"}]},
        name="no role",
        refused=("cluster: ClusterRole veiw: found none", "[MissingRole]"),
    ),
    Call(
        "kubeconfigs",
        CONTROL_PLANE,
        {"path": "{{ playbook_dir }}/kubeconfig", "endpoint": ENDPOINT, "users": [{"name": "joe"}]},
    ),
    Call(
        "kubeconfigs",
        CONTROL_PLANE,
        {"path": "/tmp/one", "endpoint": ENDPOINT, "users": [{"name": "joe", "path": "/tmp/one"}]},
        refused=("path: found /tmp/one for the administrator and for a user", "[ConflictingVariables]"),
    ),
    Call("node_labels", CONTROL_PLANE, {"nodes": [{"name": NODE, "labels": {"example.com/tried": ""}}]}),
    Call("node_labels", CONTROL_PLANE, {"nodes": [{"name": NODE}]}, name="as it was"),
    Call(
        "node_labels",
        CONTROL_PLANE,
        {"nodes": [{"name": "nowhere"}], "timeout_seconds": 1},
        refused=("nowhere: node: found no node", "[NodeNotReady]"),
    ),
    # A node without a machine.
    Call("kubernetes_objects", CONTROL_PLANE, {"objects": [GHOST]}, name="node"),
    Call("node_drain", CONTROL_PLANE, {"name": "ghost"}),
    Call("node_drain", CONTROL_PLANE, {"name": "ghost", "state": "schedulable"}, name="undone"),
    Call("node_drain", NODE, {"name": "ghost"}, refused=("[NoKubeconfig]",)),
    Call("cluster_node", CONTROL_PLANE, {"name": "ghost"}),
    Call("cluster_node", CONTROL_PLANE, {"name": "gho"}, changes=False, name="of a prefix"),
    Call("cluster_node", NODE, {"name": "ghost"}, refused=NO_ADMIN),
    Call("pki_export", NODE, {"receivers": {"cp9": "x"}}, refused=NO_CRYPTOGRAPHY),
    Call("cluster_snapshot", NODE, {"dest": "/root/none", "public_key": ""}, refused=NO_CRYPTOGRAPHY),
    Call("open_snapshot", NODE, {"src": "/", "private_key": "/", "dest": "/root/none"}, refused=NO_CRYPTOGRAPHY),
    Call("rehearse_restore", NODE, {"src": "/", "private_key": "/"}, refused=NO_CRYPTOGRAPHY),
    Call("pki_import", NODE, {"state": "requested", "host": NODE}, refused=NO_CRYPTOGRAPHY),
    Call("etcd_authority", NODE, ETCD_HOST, refused=NO_CRYPTOGRAPHY),
    Call("certificate_request", NODE, {**ETCD_HOST, "state": "requested"}, refused=NO_CRYPTOGRAPHY),
    Call("certificate_issue", NODE, {"version": RELEASE.version}, refused=NO_CRYPTOGRAPHY),
    Call("control_plane_files", NODE, {"state": "requested"}, refused=NO_CRYPTOGRAPHY),
    Call("internal.encryption_keys", CONTROL_PLANE, {}, changes=False),
    Call("node_security", NODE, {"parts": ["CIS benchmark"]}),
    Call("node_security", NODE, {}, name="undone"),
    Call("interrupted_packages", NODE, {}, changes=False),
    Call("join_credentials", NODE, {}, refused=NO_ADMIN),
    Call("kubeadm_join", NODE, NODE_NAME, changes=False),
    Call(
        "kubeadm_join",
        NODE,
        {**NODE_NAME, "node_name": "another"},
        refused=(f"node name: found {NODE} in the kubelet's certificate, expected another [FixedSetting]",),
    ),
    Call(
        "kubeadm_reset",
        NODE,
        {"cluster_id": "0" * 12, "cri_socket": "/run/containerd/containerd.sock"},
        refused=("cluster: found ", f" on this host, expected {'0' * 12} [ForeignCluster]"),
    ),
]
# These calls would turn the bare host into a node, so they run only in check mode. Builds run them for real.
TOKEN = "abcdef.0123456789abcdef"
CHECK_ONLY = [
    Call("kubeadm_init", BARE, {"version": RELEASE.version, **DESCRIPTION}, name="on a bare host"),
    Call(
        "kubeadm_join",
        BARE,
        {**NODE_NAME, "node_name": BARE, "token": TOKEN, "ca_hash": f"sha256:{'0' * 64}"},
        name="on a bare host",
    ),
]
ACCEPTED = [call for call in CALLS if not call.refused]
REFUSED = [call for call in CALLS if call.refused]

Results = dict[str, dict[str, Any]]


@pytest.fixture(scope="module")
def results(tmp_path_factory: pytest.TempPathFactory) -> Results:
    """The result of every call, by the name of its task."""
    lab("up", BARE)
    folder = extended(tmp_path_factory.mktemp("modules"), workers=[BARE])
    turns = [(call, when) for call in CALLS for when in ((RUN,) if call.refused else (CHECK, RUN, AGAIN))]
    turns += [(call, CHECK) for call in CHECK_ONLY]
    for name in HOSTS:
        own = [call.task(when) for call, when in turns if call.on == name]
        (folder / f"calls-{name}.yml").write_text(yaml.safe_dump(own, sort_keys=False))
    # Hosts run their calls in order, and do not wait for each other.
    tasks = [{"ansible.builtin.include_tasks": "calls-{{ inventory_hostname }}.yml"}]
    play = {"hosts": ":".join(HOSTS), "gather_facts": False, "strategy": "ansible.builtin.free", "tasks": tasks}
    book = folder / "modules.yml"
    book.write_text(yaml.safe_dump([play], sort_keys=False))
    run = recorded(inventory=folder / "hosts.yml", book=str(book), log=folder / "modules.log")
    return {line["task"]: {**line["result"], "failed": line["outcome"] != "ok"} for line in run.tasks}


def recorded(**options: Any) -> Run:
    """Run a playbook without the search for secrets, because these calls have no ``no_log``."""
    return succeed(playbook(**options, searched=False))


def of(results: Results, call: Call, when: str) -> dict[str, Any]:
    return results[f"{call}, {when}"]


def shown(result: dict[str, Any]) -> list[dict[str, Any]]:
    """The parts of the diff that show a change."""
    diff = result.get("diff") or []
    return [part for part in (diff if isinstance(diff, list) else [diff]) if part.get("before") != part.get("after")]


each_accepted = pytest.mark.parametrize("call", ACCEPTED, ids=str)
each_refused = pytest.mark.parametrize("call", REFUSED, ids=str)


def documented(module: str) -> dict[str, Any]:
    source = (ROOT / "plugins" / "modules" / f"{module.replace('.', '/')}.py").read_text()
    return yaml.safe_load(source.split('RETURN = r"""')[1].split('"""')[0]) or {}


@each_accepted
def test_check_mode_reports_the_same_changes_as_the_run(results: Results, call: Call) -> None:
    check, run = of(results, call, CHECK), of(results, call, RUN)
    assert not check["failed"], check
    assert not run["failed"], run
    assert (check["changed"], run["changed"]) == (call.changes, call.changes)
    assert shown(check) == shown(run)


@each_accepted
def test_second_call_changes_nothing(results: Results, call: Call) -> None:
    again = of(results, call, AGAIN)
    assert not again["failed"], again
    assert again["changed"] == call.again, again
    if not call.again:
        assert not shown(again)


@each_accepted
def test_result_matches_the_documentation(results: Results, call: Call) -> None:
    described = documented(call.module)
    for when in (CHECK, RUN, AGAIN):
        returned = {key for key in of(results, call, when) if not key.startswith("_")} - ANSIBLE_KEYS
        assert returned <= described.keys() | (PATH_KEYS if "path" in returned else set())
        assert {key for key, value in described.items() if value["returned"] == "success"} <= returned
    changed = {key for key, value in described.items() if value["returned"] == "when changed"}
    if call.changes:
        assert changed <= of(results, call, RUN).keys()
        assert changed <= of(results, call, CHECK).keys()


@pytest.mark.parametrize("module", sorted({call.module for call in ACCEPTED} - PARTIAL.keys()))
def test_calls_return_all_documented_values(results: Results, module: str) -> None:
    returned = {key for call in ACCEPTED if call.module == module for key in of(results, call, RUN)}
    returned |= {key for call in CHECK_ONLY if call.module == module for key in of(results, call, CHECK)}
    assert documented(module).keys() <= returned


@each_accepted
def test_diff_and_arguments_contain_no_secret(results: Results, call: Call) -> None:
    for when in (CHECK, RUN, AGAIN):
        result = of(results, call, when)
        assert not SECRET.search(json.dumps(result.get("diff") or ""))
        assert not SECRET.search(json.dumps(result.get("invocation") or ""))


@pytest.mark.parametrize("call", CHECK_ONLY, ids=str)
def test_check_mode_of_kubeadm_reports_reason_and_configuration(results: Results, call: Call) -> None:
    result = of(results, call, CHECK)
    assert (result["changed"], bool(result["reason"])) == (True, True)
    assert ENDPOINT in json.dumps(result["diff"])
    assert TOKEN not in json.dumps(result)
    assert not host(BARE).file("/etc/kubernetes").exists


@each_refused
def test_error_message_describes_the_problem(results: Results, call: Call) -> None:
    result = of(results, call, RUN)
    assert result["failed"], result
    for text in call.refused:
        assert text in result["msg"], result["msg"]
    assert not result.get("changed")
    # The message contains no traceback and no secret.
    assert "Traceback" not in result["msg"]
    assert not SECRET.search(result["msg"].replace("0" * 64, "").replace(result_checksum(result["msg"]), ""))


def result_checksum(message: str) -> str:
    """The checksum of a download in a message. It looks like a secret, but it is not one."""
    found = re.search(r"found SHA-256 ([0-9a-f]{64})", message)
    return found[1] if found else "-"


def test_invalid_file_is_not_written(results: Results) -> None:
    assert not host(BARE).file("/etc/systemd/journald.conf.d/51-refused.conf").exists


# CAs of kubeadm 1.20 have the serial number 0.
@pytest.mark.filterwarnings("ignore:Parsed a serial number")
def test_only_the_owner_can_read_the_kubeconfig_and_the_clusters_ca_signed_the_certificate(results: Results) -> None:
    (kubeconfig,) = (call for call in CALLS if call.module == "kubeconfigs" and not call.refused)
    path = Path(of(results, kubeconfig, RUN)["path"])
    assert path.stat().st_mode & 0o777 == 0o600
    (signed,) = (call for call in ACCEPTED if call.module == "user_access" and not call.name)
    result = of(results, signed, RUN)
    authority = x509.load_pem_x509_certificate(result["ca"].encode())
    x509.load_pem_x509_certificate(result["certificates"]["jane"].encode()).verify_directly_issued_by(authority)

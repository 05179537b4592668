# SPDX-License-Identifier: GPL-3.0-or-later
"""One run of health.yml on a healthy cluster: it has no finding, and the module support_bundle leaks no secret."""

from __future__ import annotations

import base64
import contextlib
import json
import secrets
import subprocess
import tarfile
from pathlib import Path

import pytest
from canary import MARK, search
from canary.harvest import Harvest
from canary.shapes import Known
from cryptography.hazmat.primitives import serialization
from cryptography.hazmat.primitives.asymmetric import rsa
from release import RELEASE, has_coredns
from support import CANARY, CONTROL_PLANES, HOSTS, NODES, STATE, WARNINGS_OF_THE_MACHINE, api, playbook, succeed

pytestmark = pytest.mark.state("stacked")

SYSTEM = "/api/v1/namespaces/kube-system"
REGISTRIES = "/etc/containerd/certs.d"
REPORT = {"health.json", "health.html", "health.xml", "health.prom"}


def on_worker(script):
    """The script is in no command line."""
    subprocess.run(["ssh", "-F", STATE / "ssh_config", "w1", "sh -e"], input=script, text=True, check=True)


def plant(stack, known, mark, password):
    """A journal cannot forget, so its secrets are made up and open nothing."""

    def secret(label, size=12):
        value = secrets.token_hex(size)
        known.secret(f"planted {label}", value.encode())
        return value

    form = (serialization.Encoding.PEM, serialization.PrivateFormat.PKCS8, serialization.NoEncryption())
    pem = rsa.generate_private_key(65537, 2048).private_bytes(*form)
    known.private_key("planted key", pem)
    lines = [
        mark,
        f"joining with abcdef.{secret('bootstrap token', 8)} and {secret('certificate key', 32)}",
        f"sent eyJhbGciOiJSUzI1NiJ9.eyJzdWIiOiJhIn0.{secret('JWT')}",
        f"proxy http://me:{secret('proxy password')}@proxy.invalid:3128",
        f"started with --client-secret={secret('flag')}",
        f"&Container{{Env:[]EnvVar{{EnvVar{{Name:A,Value:{secret('logged env')},ValueFrom:nil,}},}},}}",
        f"the registry has refused {password}",
        f"data {base64.b64encode(pem).decode()}",
        *pem.decode().splitlines(),
        *pem.decode().splitlines()[2:-2],
    ]
    entry = "".join(f"MESSAGE={line}\n" for line in lines)
    comments = "".join(f"# {line}\n" for line in lines)
    stack.callback(on_worker, f"rm -rf {REGISTRIES}/*.invalid; rmdir --ignore-fail-on-non-empty {REGISTRIES}")
    on_worker(
        f"mkdir -p {REGISTRIES}/file.invalid {REGISTRIES}/link.invalid\n"
        f"ln -s /var/lib/kubelet/pki/kubelet-client-current.pem {REGISTRIES}/link.invalid/hosts.toml\n"
        f"cat >{REGISTRIES}/file.invalid/hosts.toml <<'END'\n{comments}END\n"
        f"logger --journald <<'END'\nOBJECT_SYSTEMD_UNIT=kubelet.service\n{entry}END\n"
    )
    applied = {"kubectl.kubernetes.io/last-applied-configuration": secret("annotation")}
    container = {"name": "a", "image": RELEASE.image("pause"), "env": [{"name": "PLAIN", "value": secret("env")}]}
    container["args"] = ["--password", secret("argument")]
    for kind, content in (
        ("secrets", {"stringData": {"plain": secret("Secret")}}),
        ("pods", {"spec": {"schedulerName": "none", "containers": [container]}}),
    ):
        api().create(f"{SYSTEM}/{kind}", {"metadata": {"name": mark, "annotations": applied}, **content})
        stack.callback(api().delete, f"{SYSTEM}/{kind}/{mark}")


def test_healthy_cluster_has_no_finding_and_its_bundle_has_no_secret(tmp_path):
    known, mark, password = Known(), f"planted-{secrets.token_hex(4)}", secrets.token_hex(10)
    known.secret("the inventory's password", password.encode())
    reports, given = tmp_path / "reports", tmp_path / "variables.json"
    credentials = {"registry.invalid": {"username": "me", "password": password}}
    given.write_text(json.dumps({"health_directory": str(reports), "cluster_registry_credentials": credentials}))
    with contextlib.ExitStack() as stack:
        plant(stack, known, mark, password)
        run = succeed(playbook("-vvvv", "-e", f"@{given}", "-e", "health_bundle=true", book="playbooks/health.yml"))

    assert run.changes == set()
    findings = json.loads((reports / "health.json").read_text())["findings"]
    codes = {one["code"] for one in findings if one["status"] != "pass"} - WARNINGS_OF_THE_MACHINE
    assert codes == (set() if has_coredns() else {"ClusterDNS", "PodNetwork"})
    (archive,) = reports.glob("health-bundle-*.tar.gz")
    assert {path.name for path in reports.iterdir()} == {*REPORT, archive.name, ".gitignore"}
    assert archive.stat().st_mode & 0o777 == 0o600

    with tarfile.open(archive) as opened:
        files = {one.name.partition("/")[2]: opened.extractfile(one).read().decode() for one in opened}
    unpacked = tmp_path / "unpacked"
    unpacked.mkdir()
    for name, text in files.items():
        (unpacked / name.replace("/", " ")).write_text(text)
    # That folder has the run's output, results and temporary files, also those on the hosts.
    assert search.files(known, [unpacked, Path(CANARY.environment()[MARK])]) == {}
    real = Known()
    harvest = Harvest(STATE, real)
    harvest.collect()
    assert harvest.keys >= 14 * len(CONTROL_PLANES)
    real.labels |= CANARY.known.labels
    assert search.files(real, [unpacked]) == {}
    assert "PRETTY_NAME" not in run.output + json.dumps(run.tasks)

    assert files.keys() >= REPORT
    assert all("PRETTY_NAME" in files[f"hosts/{name}/files/usr/lib/os-release"] for name in HOSTS)
    for name in ("journals/kubelet.log", f"files{REGISTRIES}/file.invalid/hosts.toml"):
        assert mark in files[f"hosts/w1/{name}"]
        assert "http://***@proxy.invalid:3128" in files[f"hosts/w1/{name}"]
    assert "--etcd-servers=https://" in files["hosts/cp2/files/etc/kubernetes/manifests/kube-apiserver.yaml"]
    assert '"level":"info"' in files["hosts/cp3/pods/etcd.log"]
    assert "backend" in files["hosts/lb1/files/etc/haproxy/haproxy.cfg"]
    assert {one["metadata"]["name"] for one in json.loads(files["api/nodes.json"])} == set(NODES)
    (pod,) = (one for one in json.loads(files["api/pods.json"]) if one["metadata"]["name"] == mark)
    assert pod["spec"]["containers"][0]["env"] == [{"name": "PLAIN"}]
    assert "controlPlaneEndpoint" in files["api/configmap-kubeadm-config.json"]
    assert json.loads(files["api/events.json"])
    assert "a link" in json.loads(files["index.json"])["notes"][f"hosts/w1/files{REGISTRIES}/link.invalid/hosts.toml"]

# SPDX-License-Identifier: GPL-3.0-or-later
"""A running cluster gets the hardened profile and OpenID Connect in one run, while a client uses Secrets."""

from __future__ import annotations

import ipaddress
import json
import os
import subprocess

import pytest
from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from hardened import b64, expect_benchmark, expect_one_key, expect_readable, plant, stored, with_issuer
from kubelab import settings
from support import CONTROL_PLANES, KUBECONFIG, STATE, api, eventually, findings, host, succeed
from traffic import Writer, pod

from ansible_collections.kubeadm.ha.plugins.module_utils._common.https_json import (
    JsonClient,
    RequestFailed,
    unverified_context,
)
from ansible_collections.kubeadm.ha.tests.unit.plugins.helpers import certificates

pytestmark = pytest.mark.state("stacked")

REQUESTS = "/apis/certificates.k8s.io/v1/certificatesigningrequests"


def with_host_network(name):
    made = pod(name, "w1", ["sleep", "3600"])
    made["spec"]["hostNetwork"] = True
    return made


@pytest.fixture(scope="module")
def issuer(tmp_path_factory):
    with with_issuer(tmp_path_factory.mktemp("issuer")) as running:
        yield running


@pytest.fixture(scope="module")
def changed(hardened, issuer):
    """The Secrets from before, the run, the client, and the settings."""
    api().create("/api/v1/namespaces/default/pods", with_host_network("legacy"))
    planted = plant(20)
    oidc = {"issuer": issuer.url, "client_id": "kubernetes", "ca": issuer.ca.pem, "groups_prefix": ""}
    wanted = hardened.having(cluster_oidc=oidc)
    assert succeed(wanted.run("site", "--check")).changes
    with Writer("profile", per_second=3, kind="secrets") as writer:
        run = succeed(wanted.run())
        writer.goes_on()
    return planted, run, writer, wanted


def test_client_loses_nothing_and_hardly_waits(changed):
    planted, _run, writer, _wanted = changed
    print(f"longest gap: {writer.longest_gap:.1f} s, of {len(writer.written)} writes")
    assert (writer.lost(), writer.wrong, writer.undecrypted) == ([], [], [])
    assert writer.longest_gap < 5, writer.gap_began
    expect_readable(planted)


def test_etcd_has_no_secret_as_plain_text(changed):
    assert expect_one_key() != "identity"
    assert not any(value.encode() in b"".join(stored()) for value in changed[0].values())


def test_second_run_changes_nothing_and_the_cluster_is_healthy(changed):
    assert succeed(changed[3].run()).changes == set()
    assert findings(succeed(changed[3].run("health"))) == set()


def test_passes_the_benchmark(changed):
    expect_benchmark("cp2", "w1")


def test_plan_names_the_pods_that_are_refused_afterwards(changed):
    assert "pods in the namespace default: found legacy: host namespaces" in changed[1].output
    with pytest.raises(RequestFailed, match='violates PodSecurity "baseline'):
        api().create("/api/v1/namespaces/default/pods", with_host_network("refused"))
    api().create("/api/v1/namespaces/kube-system/pods?dryRun=All", with_host_network("exempt"))
    api().delete("/api/v1/namespaces/default/pods/legacy")


def test_audit_log_names_who_has_read_a_secret_and_not_its_content(changed):
    name, value = min(changed[0].items())
    expect_readable({name: value}, ["cp3"])
    log = "/var/log/kubernetes/audit/audit.log"
    event = json.loads(host("cp3").check_output(f"grep {name} {log} | tail -n 1"))
    assert (event["level"], event["verb"], event["user"]["username"]) == ("Metadata", "get", "kubeadm-ha-admin")
    assert all(b64(value.encode()) not in host(one).file(log).content_string for one in CONTROL_PLANES)


def test_audit_log_has_the_connections_of_accounts_in_kube_system_and_not_their_reads(changed):
    request = "/api/v1/namespaces/kube-system/serviceaccounts/default/token"
    token = api().request("POST", request, {"spec": {}})["status"]["token"]
    read = "/api/v1/namespaces/default/pods/audited"
    connections = {f"{read}/{name}" for name in ("exec", "attach", "portforward", "proxy")}
    for path in (read, *connections):
        status(path, token)

    def logged():
        found = (host(one).run(f"grep {read} /var/log/kubernetes/audit/audit.log").stdout for one in CONTROL_PLANES)
        return {json.loads(line)["requestURI"] for text in found for line in text.splitlines()}

    eventually(lambda: logged() == connections, "only the connections in the audit log")


def status(path, token=""):
    try:
        JsonClient(api().server, unverified_context(), 10, token=token).request("GET", path)
    except RequestFailed as error:
        return error.status
    return 200


def test_anonymous_clients_reach_only_health_checks_and_cluster_info(changed):
    paths = ("/readyz", "/livez", "/api/v1/namespaces/kube-public/configmaps/cluster-info", "/version", "/api")
    assert [*map(status, paths)] == [200, 200, 200, 401, 401]


def test_users_log_in_with_tokens_of_the_issuer(changed, issuer, tmp_path):
    plugin = tmp_path / "kubectl-oidc_login"
    answer = {"apiVersion": "client.authentication.k8s.io/v1", "kind": "ExecCredential"}
    answer["status"] = {"token": issuer.token(sub="jane", groups=["developers"])}
    plugin.write_text(f"#!/bin/sh\necho \"$@\" >{tmp_path}/arguments\necho '{json.dumps(answer)}'\n")
    plugin.chmod(0o700)
    command = [STATE / "kubectl", f"--kubeconfig={KUBECONFIG}-oidc", "auth", "whoami", "--output=json"]
    environment = {**os.environ, "PATH": f"{tmp_path}:{STATE}:{os.environ['PATH']}"}
    eventually(lambda: all(status("/version", answer["status"]["token"]) == 200 for _try in range(3)), "a login")
    user = json.loads(subprocess.check_output(command, env=environment))["status"]["userInfo"]
    assert (user["username"], user["groups"]) == ("oidc:jane", ["developers", "system:authenticated"])
    assert f"--oidc-issuer-url={issuer.url} --oidc-client-id=kubernetes" in (tmp_path / "arguments").read_text()
    assert status("/version", issuer.token(sub="without-groups")) == 200
    for claims in ({"aud": "another"}, {"exp": 1}, {"groups": ["system:masters"]}):
        assert status("/version", issuer.token(sub="jane", **claims)) == 401


def request_as_w1(name, *names):
    subject = x509.Name.from_rfc4514_string("CN=system:node:w1,O=system:nodes")
    request = x509.CertificateSigningRequestBuilder(subject).add_extension(x509.SubjectAlternativeName(names), False)
    pem = request.sign(certificates.ec_key(), hashes.SHA256()).public_bytes(serialization.Encoding.PEM)
    usages = ["digital signature", "server auth"]
    spec = {"request": b64(pem), "signerName": "kubernetes.io/kubelet-serving", "usages": usages}
    body = json.dumps({"metadata": {"name": name}, "spec": spec})
    command = f"kubectl --kubeconfig /etc/kubernetes/kubelet.conf create --raw {REQUESTS} --filename -"
    host("w1").check_output(f"printf %s %s | {command}", "%s", body)


def test_only_a_nodes_own_names_are_approved_also_between_runs(changed):
    own, other = (x509.IPAddress(ipaddress.ip_address(settings.HOSTS[name].address)) for name in ("w1", "cp1"))
    request_as_w1("other-address", own, other)
    request_as_w1("other-name", own, x509.DNSName("kubernetes"))
    request_as_w1("own", own, x509.DNSName("w1"))
    eventually(lambda: "certificate" in api().get(f"{REQUESTS}/own")["status"], "the right request is signed")
    for name in ("other-address", "other-name"):
        assert api().get(f"{REQUESTS}/{name}")["status"] == {}
        assert f"'{name}' stays pending" in host("cp1").check_output("journalctl --unit=kubelet-approver")
        api().delete(f"{REQUESTS}/{name}")
    host("w2").check_output("rm /var/lib/kubelet/pki/kubelet-server-* && systemctl restart kubelet")
    eventually(lambda: api().get("/api/v1/nodes/w2/proxy/healthz") == {"text": "ok"}, "w2 has a new certificate")

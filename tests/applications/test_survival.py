# SPDX-License-Identifier: GPL-3.0-or-later
"""Applications and changes by hand survive an upgrade, and a reboot of all hosts."""

import contextlib
import http.client
import json
import re
import threading
import time

import pytest
import yaml
from kubelab.settings import HOSTS
from objects import (
    budget,
    create,
    database,
    described,
    kubectl,
    play,
    pod_spec,
    report,
    run_on,
    temporary_objects,
    wait_for,
    workload,
)
from release import upgrade_target, variables
from support import api, eventually, host, node_is_ready, succeed

from ansible_collections.kubeadm.ha.plugins.module_utils._common.https_json import RequestFailed

pytestmark = pytest.mark.state("stacked", older=True)

CONFIGURATION = "/api/v1/namespaces/kube-system/configmaps/kubeadm-config"
SCHEDULER = "/etc/kubernetes/manifests/kube-scheduler.yaml"
WORKERS = ("w1", "w2")
# It stops gracefully if each "start" has its "stop".
JOURNAL = "trap 'echo stop >>/data/log; exit' TERM; echo start >>/data/log; sleep infinity & wait"


def configure(text):
    api().request("PATCH", CONFIGURATION, {"data": {"ClusterConfiguration": text}}, "application/merge-patch+json")


def wait_for_kubelet(name):
    """A node that is still Ready can yet lose that state for the time in which its API server was away."""

    def renewed_at():
        return api().get(f"/apis/coordination.k8s.io/v1/namespaces/kube-node-lease/leases/{name}")["spec"]["renewTime"]

    before = renewed_at()
    eventually(lambda: renewed_at() != before, "its kubelet renews the Lease")
    eventually(lambda: node_is_ready(name), "its node is Ready", 180)


def test_new_programs_refuse_flags_and_removed_apis_are_named_before_the_first_restart(undo):
    if not upgrade_target().startswith("1.34."):
        pytest.skip("these flags are chosen for 1.34")
    before = api().get(CONFIGURATION)["data"]["ClusterConfiguration"]
    undo(configure, before)
    changed = yaml.safe_load(before)
    flags = {
        "apiServer": ("cloud-provider", "external"),
        "controllerManager": ("feature-gates", "JobPodReplacementPolicy=false"),
    }
    for section, (name, value) in flags.items():
        changed[section].setdefault("extraArgs", []).append({"name": name, "value": value})
    configure(yaml.safe_dump(changed))
    # Only one API server serves this API, and so only its metrics show the request.
    group, path = "admissionregistration.k8s.io/v1beta1", SCHEDULER.replace("scheduler", "apiserver")
    read = f"kubectl --kubeconfig /etc/kubernetes/admin.conf -s https://{HOSTS['cp3'].address}:6443 get --raw"
    request = f"{read} /readyz && {read} /apis/{group}/validatingadmissionpolicies"
    undo(wait_for_kubelet, "cp3")
    undo(eventually, lambda: "NotFound" in host("cp3").run(request).stderr, "the former API server")
    change = f"sed 's,- kube-apiserver$,&\\n    - --runtime-config={group}=true,' {path} >/root/new"
    run_on(undo, "cp3", f"cp -p {path} /root/old && {change} && mv /root/new {path}", f"mv /root/old {path}")
    eventually(lambda: host("cp3").run(request).rc == 0, "the deprecated API")
    wait_for_kubelet("cp3")
    ignored = [*variables()["cluster_kubeadm_ignore_preflight_errors"], "ChangedByHand"]
    run = play("upgrade", cluster_kubernetes_version=upgrade_target(), cluster_kubeadm_ignore_preflight_errors=ignored)
    assert f"validatingadmissionpolicies of {group}: found requests to the API server on cp3," in run.output
    assert (run.code, run.changes, temporary_objects()) == (2, set(), [])
    assert "flags of kube-apiserver: found unknown flag: --cloud-provider" in run.output
    assert "cannot set feature gate JobPodReplacementPolicy to false" in run.output


class Visitor(threading.Thread):
    """Sends each request once. Like a load balancer with a graceful drain, it uses a node that is not cordoned."""

    def __init__(self):
        super().__init__(daemon=True)
        self.served, self.failed, self.ends, self.node = 0, [], threading.Event(), "w1"
        threading.Thread(target=self.follow, daemon=True).start()

    def follow(self):
        while not self.ends.wait(1):
            with contextlib.suppress(RequestFailed):
                if api().get(f"/api/v1/nodes/{self.node}")["spec"].get("unschedulable"):
                    self.node = "cp1" if self.node == "w1" else "w1"

    def run(self):
        while not self.ends.wait(0.1):
            with contextlib.closing(
                http.client.HTTPConnection(HOSTS[self.node].address, 30080, timeout=5)
            ) as connection:
                try:
                    connection.request("GET", "/hostname")
                    assert connection.getresponse().read().startswith(b"shop-")
                    self.served += 1
                except (OSError, http.client.HTTPException, AssertionError) as error:
                    self.failed.append((time.strftime("%X"), self.node, repr(error)))


def deploy(undo):
    server = {
        "command": ["sh", "-c", "trap exit TERM; httpd -f -p 8080 -h /etc & wait"],
        "readinessProbe": {"tcpSocket": {"port": 8080}, "periodSeconds": 2, "timeoutSeconds": 5},
        "lifecycle": {"preStop": {"exec": {"command": ["sleep", "5"]}}},
    }
    service = described(
        "v1/Service", "shop", type="NodePort", selector={"app": "shop"}, ports=[{"port": 8080, "nodePort": 30080}]
    )
    shop = workload("shop", pod_spec(container=server, terminationGracePeriodSeconds=30), replicas=2)
    create(undo, shop, service, budget("shop", "shop"), budget("db", "db"))
    database(undo, "db", WORKERS, {"command": ["sh", "-c", JOURNAL]}, terminationGracePeriodSeconds=30)
    wait_for("deployment/shop", "statefulset/db")


def test_applications_and_changes_by_hand_survive_an_upgrade_and_all_reboots(undo):
    kubectl("-n kube-system set resources deployment coredns --limits=memory=600Mi")
    kubectl("-n kube-system set env daemonset kube-proxy PASSWORD=never-printed")
    host("cp2").check_output(f"sed 's/cpu: 100m/cpu: 150m/' {SCHEDULER} >/root/new && mv /root/new {SCHEDULER}")
    deploy(undo)
    wait_for("-n kube-system deployment/coredns", "-n kube-system daemonset/kube-proxy")
    given = {"cluster_kubernetes_version": upgrade_target()}
    refused = play("upgrade", "--check", "-vvv", **given)
    assert (refused.code, refused.changes) == (2, set())
    plan = refused.output
    assert re.search(r"limits.memory: found 600Mi, expected 170Mi.*corednsdeployment", plan)
    assert "kube-proxy containers[kube-proxy].env[PASSWORD]" in plan
    assert "never-printed" not in plan
    name, patch = re.search(
        r"Error: cp2: kube-scheduler .* add the patch (\S+) to cluster_patches: ({.*})", plan
    ).groups()
    given["cluster_patches"] = {name: json.loads(patch)}

    visitor = Visitor()
    undo(visitor.ends.set)
    visitor.start()
    first = succeed(play("upgrade", upgrade_max_nodes=4, **given))
    assert first.result["next"]["repeat"]
    assert kubectl("get nodes").count(upgrade_target()) == 4
    assert not succeed(play("upgrade", upgrade_max_nodes=4, **given)).result["next"]
    assert kubectl("get nodes").count(upgrade_target()) == 5
    holder, other = sorted(("lb1", "lb2"), key=lambda name: "10.210.0.10/" not in host(name).check_output("ip address"))
    reboot = succeed(play("reboot", reboot_force=True, **given))
    visitor.ends.set()

    order = [line["on"] for line in reboot.tasks if line["task"] == "Reboot"]
    assert order == ["cp1", "cp2", "cp3", *WORKERS, other, holder]
    assert "600Mi" in kubectl("-n kube-system get deployment coredns -o yaml")
    assert "never-printed" in kubectl("-n kube-system get daemonset kube-proxy -o yaml")
    assert [host(name).file(SCHEDULER).contains("cpu: 150m") for name in ("cp1", "cp2")] == [False, True]
    for pod in ("db-0", "db-1"):
        assert kubectl(f"exec {pod} -- cat /data/log").split() == ["start", "stop", "start", "stop", "start"]
    print(f"{visitor.served} requests")
    assert (visitor.failed, visitor.served > 1000) == ([], True)
    assert report(health_probe_pods=True, **given).keys() - {f"warn cp{n} ComponentRestarts" for n in "123"} == {
        "warn cluster ChangedByHand"
    }

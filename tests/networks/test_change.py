# SPDX-License-Identifier: GPL-3.0-or-later
"""A running cluster gets another pod network, while clients use the API and an application.

NETWORK_IMAGES has the folders that tests/lab/README.md describes for STACK, and kube-router/*.tar. Select one change
with, for example, `-k flannel-cilium`. The tests of one change build on each other.
"""

import os
import re
import signal
import subprocess

import pytest
from kubelab import stack
from kubelab.settings import HOSTS
from network_changes import NETWORK_VARIABLES, leftovers, part_of, variables_of
from release import upgrade_target
from replacements import expect_settled
from restores import DEFAULT, Cluster
from support import ROOT, ansible_environment, eventually, findings, host, import_images, succeed
from traffic import IMAGE, PODS, pod
from visitors import REQUESTS_PER_SECOND, clients, deploy

from ansible_collections.kubeadm.ha.plugins.module_utils._common.https_json import RequestFailed

pytestmark = pytest.mark.state("empty", older=True)

SMALL = {"control_plane": ["cp1"], "workers": ["w1", "w2"]}
WARNINGS = {"SingleEndpoint", "ComponentRestarts"}
HOST_PORT = 18080
POLICIES = "/apis/networking.k8s.io/v1/namespaces/default/networkpolicies"
# The lab's kernel has no IP-in-IP. The change from bgp has the same steps.
CHANGES = ("bridge-calico", "bridge-cilium", "flannel-calico", "flannel-cilium", "calico-cilium", "bgp-calico")
# By change: a subnet with too few ranges for both networks, and the one for which the plan has to ask.
FULL = {"bridge-calico": ("10.244.0.0/21", "10.244.0.0/20"), "flannel-cilium": ("10.244.0.0/22", "10.244.0.0/21")}


def archives(change):
    names = {part_of(name).replace("bridge", "kube-router") for name in change.split("-")}
    names |= {"kube-router"} if "flannel" in names else set()
    return [sorted(stack.folder(name).glob("*.tar")) for name in sorted(names)]


def with_images(change):
    return pytest.param(change, marks=pytest.mark.skipif(not all(archives(change)), reason="needs NETWORK_IMAGES"))


class Changing(Cluster):
    def __init__(self, folder, change):
        self.former, self.next = change.split("-")
        self.subnets = dict(zip((self.former, self.next), FULL.get(change, ["10.244.0.0/16"] * 2), strict=True))
        groups = DEFAULT if change == CHANGES[0] else SMALL
        super().__init__(folder, groups, cluster_network_policy=None)
        self.variables["cluster_kubeconfig_path"] = str(ROOT / ".lab/kubeconfig")
        self.choose(self.former)

    def choose(self, network):
        others = {name: value for name, value in self.variables.items() if name not in NETWORK_VARIABLES}
        self.variables = others | variables_of(network) | {"cluster_pod_subnet": self.subnets[network]}

    def kubectl(self, arguments):
        return host("cp1").check_output(f"kubectl --kubeconfig /etc/kubernetes/admin.conf {arguments}")

    def moved(self):
        return [name for name in self.nodes if host(name).file("/etc/cni/net.d/00-kubeadm-ha-next.conflist").exists]

    def leftovers(self, network):
        return leftovers(network, self.nodes, "cp1")

    def agents(self):
        return [pod for pod in self.api.each(f"{PODS}?labelSelector=app%3Dagent") if pod["status"].get("podIP")]

    def admitted(self):
        """Return whether a pod that no policy selects as a client reaches the pods of the DaemonSet."""
        name = self.kubectl("get pods --selector app=visited --field-selector status.phase=Running -o name").split()[0]
        fetch = "wget -T 3 -qO /dev/null http://{}:8080/hostname && echo yes || echo no"
        addresses = [agent["status"]["podIP"] for agent in self.agents()]
        return {self.kubectl(f"exec {name} -- sh -c '{fetch.format(address)}'") for address in addresses} == {"yes"}

    def expect_only(self, staying, leaving):
        if staying in ("bgp", "ipip"):
            assert "vxlan" not in self.kubectl("get ippools -o jsonpath={..vxlanMode}").replace("Never", "")
        else:
            eventually(lambda: not self.leftovers(leaving), f"nothing is left of {leaving}: {self.leftovers(leaving)}")
        expect_settled(self, WARNINGS)


def expect_short(gaps):
    """While one of the application's two pods is out of reach, there is no gap, but half of the requests fail."""
    assert gaps.api <= 2 and gaps.application <= 2 and gaps.failed <= 2 * REQUESTS_PER_SECOND, gaps


def start_agents(cluster):
    """A DaemonSet with a host port, which no drain moves. Its policy admits no pod of the application."""
    template = pod("agent", "", ["httpd", "-f", "-p", "8080", "-h", "/etc"], restart="Always")
    del template["spec"]["nodeSelector"], template["metadata"]["name"]
    template["spec"]["containers"][0] |= {"image": IMAGE, "ports": [{"containerPort": 8080, "hostPort": HOST_PORT}]}
    spec = {"selector": {"matchLabels": {"app": "agent"}}, "template": {"metadata": template["metadata"]}}
    spec["template"]["spec"] = template["spec"]
    cluster.api.create("/apis/apps/v1/namespaces/default/daemonsets", {"metadata": {"name": "agent"}, "spec": spec})
    cluster.kubectl("rollout status daemonset agent --timeout 2m")
    eventually(cluster.admitted, "the application reaches the agents")
    closed = {"podSelector": {"matchLabels": {"app": "agent"}}}
    cluster.api.create(POLICIES, {"metadata": {"name": "closed"}, "spec": closed})
    eventually(lambda: not cluster.admitted(), "the policy applies")


@pytest.fixture(scope="module", params=[with_images(change) for change in CHANGES])
def cluster(request, tmp_path_factory):
    cluster = Changing(tmp_path_factory.mktemp("change"), request.param).empty()
    import_images(cluster.nodes, [path for paths in archives(request.param) for path in paths])
    succeed(cluster.run("site"))
    deploy()
    start_agents(cluster)
    cluster.before = cluster.snapshot()
    cluster.choose(cluster.next)
    return cluster


@pytest.fixture(scope="module")
def consent(cluster):
    """Calico keeps its policies while it changes its mode. Each other change is refused without the consent."""
    preview = cluster.run("change_network", "--check")
    if cluster.former == "bgp":
        succeed(preview)
        return {}
    assert [error["code"] for error in preview.result["errors"]] == ["Confirmation"], preview.output
    assert "default/closed" in preview.output
    return {"change_network_confirm": re.search(r"change_network_confirm=([\w-]+)", preview.output)[1]}


def test_plan_names_the_playbook_and_its_preview_changes_nothing(cluster, consent):
    former_subnet, subnet = cluster.subnets.values()
    if former_subnet != subnet:
        too_small = cluster.run("change_network", cluster_pod_subnet=former_subnet, **consent)
        assert f"set cluster_pod_subnet to {subnet}" in too_small.output, too_small.output
    plan = cluster.run("plan")
    assert len(plan.result["errors"]) == 1, plan.output
    assert "Next, run ansible-playbook kubeadm.ha.change_network" in plan.output, plan.output
    preview = succeed(cluster.run("change_network", "--check", **consent))
    assert preview.changes == set()
    assert "Step for" in preview.output
    assert not [line for line in cluster.leftovers(cluster.former) if "kubeadm-ha-" in line or "network-change" in line]


def test_canary_and_a_killed_run_are_continued_and_taken_back(cluster, consent):
    if cluster.former == "flannel" or cluster.former == "calico":
        pytest.skip("the way back from Calico, Cilium and VXLAN runs with the other changes")
    with clients() as gaps:
        succeed(cluster.run("change_network", change_network_max_nodes=1, **consent))
        assert cluster.moved() == ["w1"]
        assert findings(succeed(cluster.run("health"))) - WARNINGS == {"NetworkChange"}
        if cluster.former != "bgp":
            with pytest.raises(RequestFailed, match=r"after change_network\.yml has ended"):
                cluster.api.create(POLICIES, {"metadata": {"name": "later"}, "spec": {"podSelector": {}}})
        for book in ("site", "upgrade"):
            refused = cluster.run(book)
            assert (refused.changes, refused.result["next"]["playbook"]) == (set(), "change_network"), refused.output

        argv = ["ansible-playbook", "playbooks/change_network.yml", "-i", cluster.inventory()]
        with subprocess.Popen(argv, cwd=ROOT, env=ansible_environment(), start_new_session=True) as run:
            try:
                eventually(lambda: run.poll() is not None or "w2" in cluster.moved(), "the second node moves", 600)
            finally:
                os.killpg(run.pid, signal.SIGKILL)
        assert cluster.kubectl("get node w2 -o jsonpath={.spec.unschedulable}") == "true"
        succeed(cluster.run("change_network", change_network_max_nodes=1))
        assert cluster.moved() == ["w1", "w2"]

        cluster.choose(cluster.former)
        succeed(cluster.run("change_network"))
    cluster.expect_only(cluster.former, cluster.next)
    eventually(lambda: not cluster.admitted(), "the policy applies again")
    cluster.choose(cluster.next)
    expect_short(gaps)


def test_all_nodes_move_while_clients_go_on(cluster, consent):
    with clients() as gaps:
        succeed(cluster.run("change_network", **consent))
    if len({*cluster.subnets.values()}) > 1:
        succeed(cluster.run("site"))
        settings = cluster.kubectl("get pods,configmaps --namespace kube-system --output yaml")
        found = re.findall(r"(?:cluster-cidr=|clusterCIDR: |podSubnet: )([\d./]+)", settings)
        assert found == [cluster.subnets[cluster.next]] * (len(cluster.groups["control_plane"]) + 2)
    cluster.expect_only(cluster.next, cluster.former)
    assert succeed(cluster.run("change_network")).changes == set()

    eventually(lambda: not cluster.admitted(), "the next network enforces the policy")
    cluster.api.delete(f"{POLICIES}/closed")
    eventually(cluster.admitted, "the application reaches the agents")
    for name in cluster.nodes:
        url = f"http://{HOSTS[name].address}:{HOST_PORT}/hostname"
        assert subprocess.check_output(["curl", "--silent", "--max-time", "5", url], text=True).startswith("agent-")
    expect_short(gaps)


def test_cluster_is_upgraded_and_restored_afterwards(cluster):
    cluster.variables["cluster_kubernetes_version"] = upgrade_target()
    succeed(cluster.run("upgrade"))
    cluster.restore(**cluster.snapshot())
    cluster.expect_working(warnings=WARNINGS)


def test_snapshot_from_before_the_change_restores_with_its_own_network(cluster):
    refused = cluster.run("recover", **cluster.before)
    assert "as in the snapshot [FixedSetting]" in refused.output, refused.output
    cluster.choose(cluster.former)
    cluster.restore(**cluster.before)
    cluster.expect_working(warnings=WARNINGS)
    if cluster.former != "bgp":
        assert cluster.leftovers(cluster.next) == []

# SPDX-License-Identifier: GPL-3.0-or-later
"""A user who restores a cluster, and what has to work afterwards."""

import base64
import json
import re
import time

from kubelab.settings import HOSTS
from owner import create_owner
from release import has_coredns
from sites import Site
from support import KUBECONFIG, STATE, eventually, findings, host, lab, needs_attention, playbook, succeed
from traffic import PODS, SERVICES, pod, service

from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes import kubeconfig
from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes.client import KubeApi

SECRETS = "/api/v1/namespaces/default/secrets"
DEFAULT = {"control_plane": ["cp1", "cp2", "cp3"], "workers": ["w1", "w2"], "load_balancers": ["lb1", "lb2"]}


class Cluster(Site):
    """An inventory with its own kubeconfig, and a key pair for its snapshots."""

    def __init__(self, folder, groups, **variables):
        (folder / "inventory").mkdir(parents=True)
        super().__init__(folder / "inventory", dict(groups), {"cluster_kubeconfig_path": str(KUBECONFIG)})
        if "load_balancers" not in groups:
            endpoint = f"{HOSTS[groups['control_plane'][0]].address}:6443"
            self.variables = {"cluster_control_plane_endpoint": endpoint, "cluster_kubeconfig_path": f"{folder}/admin"}
        self.variables |= variables
        self.owner = create_owner(folder, self.folder)

    @property
    def hosts(self):
        return [name for names in self.groups.values() for name in names]

    @property
    def nodes(self):
        return [*self.groups["control_plane"], *self.groups.get("workers", ())]

    @property
    def kubeconfig(self):
        with open(self.variables["cluster_kubeconfig_path"]) as file:
            return kubeconfig.parse(file.read())

    @property
    def api(self):
        return KubeApi(self.kubeconfig, 30)

    def run(self, book, *argv, env=None, **given):
        log = STATE / f"logs/restore/{time.strftime('%H%M%S')}-{self.nodes[0]}-{book}.log"
        return playbook(
            "-e",
            json.dumps(given),
            *argv,
            inventory=self.inventory(),
            book=f"playbooks/{book}.yml",
            env=env,
            log=log,
            seconds=1800,
        )

    def empty(self):
        lab("up", *self.hosts)
        lab("reinstall", *self.hosts)
        return self

    def write(self, name):
        self.api.create(SECRETS, {"metadata": {"name": name}, "stringData": {"text": f"of {name}"}})

    def has(self, name):
        found = self.api.find(f"{SECRETS}/{name}")
        return bool(found) and base64.b64decode(found["data"]["text"]).decode() == f"of {name}"

    def snapshot(self):
        """The variables that name a new snapshot. It has the Secret ``before``, and lacks the Secret ``later``."""
        for name in ("before", "later"):
            self.api.delete(f"{SECRETS}/{name}")
        self.write("before")
        self.inventory()
        former = self.owner.snapshots
        succeed(self.owner.take())
        self.write("later")
        (taken,) = {*self.owner.snapshots} - {*former}
        return {"recover_snapshot": str(taken), "recover_private_key": str(self.owner.private)}

    def confirmed(self, **given):
        """These variables, and those that the diagnosis advises."""
        diagnosis = self.run("recover", **given)
        if "no restore needed" not in diagnosis.output:
            needs_attention(diagnosis)
        assert diagnosis.changes == set()
        assert "Step for" in diagnosis.output, diagnosis.output
        return {
            **given,
            "recover_apply": True,
            "recover_confirm": re.search(r"recover_confirm=([\w-]+)", diagnosis.output)[1],
        }

    def restore(self, **given):
        return succeed(self.run("recover", **self.confirmed(**given)))

    def start_application(self, node):
        """Return a function for the IDs of all its containers, with those that have ended."""
        name, api = f"application-{time.time_ns()}", self.api
        document = pod(name, node, ["sleep", "86400"], restart="Always")
        document["spec"]["containers"][0]["name"] = name
        api.create(PODS, document)
        eventually(lambda: api.get(f"{PODS}/{name}")["status"]["phase"] == "Running", f"{name} runs")
        return lambda: [host(node).check_output(f"crictl ps {one} --quiet --name {name}") for one in ("", "--all")]

    def expect_new_pods(self):
        """Each node starts a pod that resolves the name of a new Service, and reads from it."""
        api, server = self.api, f"server-{time.time_ns()}"
        api.create(PODS, pod(server, self.nodes[-1], ["httpd", "-f", "-p", "8080", "-h", "/bin"]))
        address = api.create(SERVICES, service(server))["spec"]["clusterIP"]
        resolve = (
            f"nslookup -type=a {server}.default.svc.cluster.local | grep -q {address}" if has_coredns() else "true"
        )
        script = f"until {resolve} && wget -T 5 -q -O /dev/null http://{address}/busybox; do sleep 1; done"
        clients = [
            api.create(PODS, pod(f"{server}-{one}", one, ["sh", "-c", script]))["metadata"]["name"]
            for one in self.nodes
        ]
        for name in clients:
            eventually(lambda name=name: api.get(f"{PODS}/{name}")["status"]["phase"] == "Succeeded", f"{name} ends")
        for path in (f"{SERVICES}/{server}", *(f"{PODS}/{name}" for name in (server, *clients))):
            api.delete(path)

    def expect_working(self, *, later=False, warnings=()):
        assert (self.has("before"), self.has("later")) == (True, later)
        assert sorted(node["metadata"]["name"] for node in self.api.get("/api/v1/nodes")["items"]) == sorted(self.nodes)
        self.expect_new_pods()
        report = succeed(self.run("health"))
        assert findings(report) <= {*warnings}, report.output
        assert succeed(self.run("site")).changes == set()

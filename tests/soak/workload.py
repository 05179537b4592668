# SPDX-License-Identifier: GPL-3.0-or-later
"""An application with a budget that serves the text of a Secret, and a visitor who asks for it each second."""

import http.client
import threading
import time

from kubelab.settings import HOSTS
from release import RELEASE, has_coredns
from restores import SECRETS
from support import eventually
from traffic import PODS, SERVICES, pod, service

NAME, TEXT, PORT = "shop", "open-all-year", 30080
DEPLOYMENTS = "/apis/apps/v1/namespaces/default/deployments"


def install(api):
    named, selector = {"metadata": {"name": NAME}}, {"selector": {"matchLabels": {"app": NAME}}}
    spec = pod(NAME, "", ["httpd", "-f", "-p", "8080", "-h", "/secret"], restart="Always")["spec"]
    del spec["nodeSelector"]
    spec["tolerations"] = [{"key": RELEASE.control_plane_key, "operator": "Exists"}]
    # By default, a pod on a dead host would use up the budget for five minutes.
    lost = {"key": "node.kubernetes.io/unreachable", "operator": "Exists", "effect": "NoExecute"}
    spec["tolerations"].append(lost | {"tolerationSeconds": 45})
    spec["terminationGracePeriodSeconds"] = 2
    spec["volumes"] = [{"name": "secret", "secret": {"secretName": NAME}}]
    spec["containers"][0] |= {
        "volumeMounts": [{"name": "secret", "mountPath": "/secret"}],
        "readinessProbe": {"httpGet": {"path": "/text", "port": 8080}, "periodSeconds": 3, "timeoutSeconds": 3},
    }
    template = {"metadata": {"labels": {"app": NAME}}, "spec": spec}
    exposed = service(NAME)
    exposed["spec"]["type"] = "NodePort"
    exposed["spec"]["ports"][0]["nodePort"] = PORT
    for path, document in {
        SECRETS: named | {"stringData": {"text": TEXT}},
        DEPLOYMENTS: named | {"spec": selector | {"replicas": 2, "template": template}},
        RELEASE.budgets: named | {"spec": selector | {"minAvailable": 1}},
        SERVICES: exposed,
    }.items():
        api.create(path, document)


def expect_new_pods(cluster):
    """Each node starts a pod that mounts the Secret, resolves the Service, and gets the same text from it."""
    api = cluster.api
    address = api.get(f"{SERVICES}/{NAME}")["spec"]["clusterIP"]
    kind, server = ("aaaa", f"[{address}]") if ":" in address else ("a", address)
    checks = [f"grep -q {TEXT} /secret/text", f"wget -T 5 -q -O - http://{server}/text | grep -q {TEXT}"]
    checks += [f"nslookup -type={kind} {NAME}.default.svc.cluster.local | grep -q {address}"] * has_coredns()
    names = {node: f"probe-{node}-{time.time_ns()}" for node in cluster.nodes}
    try:
        for node, name in names.items():
            probe = pod(name, node, ["sh", "-c", f"until {' && '.join(checks)}; do sleep 1; done"])
            probe["spec"]["volumes"] = [{"name": "secret", "secret": {"secretName": NAME}}]
            probe["spec"]["containers"][0]["volumeMounts"] = [{"name": "secret", "mountPath": "/secret"}]
            eventually(lambda name=name, probe=probe: api.find(f"{PODS}/{name}") or api.create(PODS, probe), name)
        for node, name in names.items():
            eventually(
                lambda name=name: api.get(f"{PODS}/{name}")["status"]["phase"] == "Succeeded",
                f"a new pod on {node} reaches the application",
            )
    finally:
        for name in names.values():
            api.delete(f"{PODS}/{name}")


class Visitor(threading.Thread):
    """Asks one node after the other until one answers, like a load balancer."""

    def __init__(self, cluster):
        super().__init__(daemon=True)
        self._cluster, self._served, self._gap = cluster, time.monotonic(), 0.0

    def run(self):
        while True:
            if any(self._serves(node) for node in self._cluster.nodes):
                now = time.monotonic()
                self._gap, self._served = max(self._gap, now - self._served), now
            time.sleep(1)

    def _serves(self, node):
        connection = http.client.HTTPConnection(self._cluster.address(HOSTS[node]), PORT, timeout=2)
        try:
            connection.request("GET", "/text")
            return connection.getresponse().read().decode() == TEXT
        except (OSError, http.client.HTTPException):
            return False
        finally:
            connection.close()

    def longest_gap(self):
        """Wait for an answer. Return the longest time without one since the last call, in seconds."""
        last = self._served
        eventually(lambda: self._served > last, "the application answers")
        gap, self._gap = self._gap, 0.0
        return gap

# SPDX-License-Identifier: GPL-3.0-or-later
"""The presets for policies, storage and the gateway, with upstream's charts, and an application that needs all three.

ADDONS is the folder of tests/offline/test_addons.py. It also has standard-install.yaml of Gateway API, the charts of
Traefik and local-path-provisioner, and the images of these two, of kube-router and of busybox.
"""

import contextlib
import http.client
import json
import os
import re
import shlex
import shutil
import ssl
import subprocess
import tempfile
from pathlib import Path

import pytest
import sites
import yaml
from kubelab.artifacts.helm import helm
from kubelab.cache import Cache
from kubelab.settings import cache_directory
from kubelab.shell import output
from support import ROOT, STATE, eventually, served

from ansible_collections.kubeadm.ha.plugins.plugin_utils._input.charts.presets import PRESETS

FOLDER = Path(os.environ.get("ADDONS", "")).resolve()
PRESENT = (FOLDER / "standard-install.yaml").exists()
MARKS = [pytest.mark.skipif(not PRESENT, reason="ADDONS must name a folder with the presets")]
ALL = {"cluster_network_policy": True, "cluster_storage": "local-path", "cluster_gateway": "traefik"}
HOST = "shop.example.com"
INGRESS = """
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: {name: shop, namespace: shop}
spec:
  rules:
    - host: ingress.example.com
      http: {paths: [{path: /, pathType: Prefix, backend: {service: {name: shop, port: {number: 80}}}}]}
"""


@contextlib.contextmanager
def repository():
    with tempfile.TemporaryDirectory() as folder:
        shutil.copytree(FOLDER / "charts", folder, dirs_exist_ok=True)
        os.mkdir(release := f"{folder}/v{PRESETS['gateway-api'].versions[0].number}")
        shutil.copy(FOLDER / "standard-install.yaml", release)
        output([Cache(cache_directory(), STATE / "logs").get(helm()) / "bin/helm", "repo", "index", folder])
        with served(folder) as url:
            yield url


def mirrors():
    sites.registry()
    return sites.registry(*(FOLDER / "images").glob("*.tar"))


def entries(url, *more):
    """They change only the server of the charts."""
    return [{"name": name, "repository": url} for name in ("local-path-provisioner", "traefik", "gateway-api", *more)]


def page(address, host=HOST, *, tls=False):
    """The text of the answer, or the error."""
    connection = http.client.HTTPConnection(address, timeout=5)
    if tls:
        connection = http.client.HTTPSConnection(address, timeout=5, context=ssl._create_unverified_context())
    with contextlib.closing(connection):
        try:
            connection.request("GET", "/", headers={"Host": host})
            return connection.getresponse().read().decode().strip()
        except (OSError, http.client.HTTPException) as error:
            return repr(error)


class Shop:
    """The example of the manual, in a ``restores.Cluster``."""

    def __init__(self, cluster):
        self.cluster, self.text = cluster, "order 4711"

    def kubectl(self, command, given=None):
        argv = [STATE / "kubectl", "--kubeconfig", self.cluster.variables["cluster_kubeconfig_path"], "-n", "shop"]
        done = subprocess.run([*argv, *shlex.split(command)], input=given, capture_output=True, text=True, check=False)
        assert done.returncode == 0, done.stderr
        return done.stdout

    def create(self, *kinds):
        blocks = re.findall(r"(?s)```yaml\n(apiVersion.*?)```", (ROOT / "docs/applications.md").read_text())
        objects = yaml.safe_load_all("---\n".join([*blocks, INGRESS]))
        self.kubectl("apply -f -", yaml.safe_dump_all(one for one in objects if not kinds or one["kind"] in kinds))

    def deploy(self):
        self.create()
        self.kubectl("rollout status deployment/shop --timeout=400s")
        self.kubectl(f"exec deployment/shop -- sh -c 'echo {self.text} >/data/index.html'")

    def expect_served(self, address):
        for host, tls in ((HOST, False), ("ingress.example.com", False), ("ingress.example.com", True)):
            eventually(lambda h=host, t=tls: page(address, h, tls=t) == self.text, f"the page of {host}", 300)

    def expect_clients(self, *, blocked):
        """New pods on the application's node and on another one. With the label of the policy, both get through."""
        (pod,) = json.loads(self.kubectl("get pods -l app=shop --field-selector status.phase=Running -o json"))["items"]
        own, image = pod["spec"]["nodeName"], pod["spec"]["containers"][0]["image"]
        nodes = (own, next(one for one in reversed(self.cluster.nodes) if one != own))
        for node in nodes:
            spec = json.dumps({"spec": {"nodeName": node, "terminationGracePeriodSeconds": 0}})
            self.kubectl(f"run {node} --image={image} -l role=client,test=1 --overrides='{spec}' -- sleep 3600")

        def answers():
            script = f"for one in shop {pod['status']['podIP']}:8080; do wget -T 5 -qO- http://$one || echo no; done"
            return {line for node in nodes for line in self.kubectl(f"exec {node} -- sh -c '{script}'").splitlines()}

        try:
            self.kubectl("wait --for=condition=Ready pod -l test --timeout=180s")
            eventually(lambda: answers() == {self.text}, "answers for the allowed pods")
            self.kubectl("label pods -l test role-")
            eventually(lambda: answers() == {"no" if blocked else self.text}, "the effect of the policy")
        finally:
            self.kubectl("delete pods -l test")

    def health(self, **given):
        """By status, the codes of the report, and its text."""
        run = self.cluster.run("health", **given)
        (made,) = (line["result"]["report"] for line in run.tasks if "report" in line["result"])
        found = {}
        for one in made["findings"]:
            found.setdefault(one["status"], set()).add(one["code"])
        return found, run.output

    def expect_healthy(self):
        found, text = self.health(health_probe_pods=True)
        assert found["pass"] >= {"LocalStorage", "GatewayController"}, text
        has_kube_router = bool(self.cluster.variables.get("cluster_network_policy"))
        assert ("PolicyEnforcement" in found["pass"]) == has_kube_router, text
        assert "fail" not in found, text

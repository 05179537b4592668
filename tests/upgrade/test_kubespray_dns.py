# SPDX-License-Identifier: GPL-3.0-or-later
"""A takeover keeps the DNS cache that kubespray has installed. It needs KUBESPRAY=DIR and ADDONS=DIR."""

import json
import re

import dns_cache
import kubespray
import pytest
import yaml
from charts import kubectl
from support import host, import_images, playbook, succeed
from traffic import IMAGE

pytestmark = [
    pytest.mark.state("empty"),
    pytest.mark.skipif(not (kubespray.CHECKOUT and dns_cache.IMAGES), reason="needs KUBESPRAY and ADDONS"),
]

WITH_CACHE = {"enable_nodelocaldns": True, "nodelocaldns_version": dns_cache.VERSION}


@pytest.fixture(scope="module")
def site(boot, tmp_path_factory):
    """Return a function that runs site.yml with the exported inventory."""
    boot("cp1")
    import_images(["cp1"], dns_cache.IMAGES)
    dns_cache.keep_interfaces(["cp1"])
    with kubespray.ready(tmp_path_factory.mktemp("kubespray")) as theirs:
        theirs.prepare(["cp1"], [])
        inventory = yaml.safe_load(theirs.inventory.read_text())
        inventory["all"]["children"]["kube_node"]["hosts"] = {"cp1": None}
        theirs.inventory.write_text(yaml.safe_dump(inventory))
        # With the cache, this part would load the kernel module dummy, which the lab's hosts cannot do.
        theirs.play("cluster.yml", "--tags", "bootstrap_os,preinstall")
        inventory["all"]["vars"] |= WITH_CACHE
        theirs.inventory.write_text(yaml.safe_dump(inventory))
        theirs.play("cluster.yml", "--skip-tags", "bootstrap_os")
    folder = theirs.export()
    confirmation = re.search(r"[0-9a-f]{12}", (folder / "report.txt").read_text())[0]

    def run(**given):
        given = json.dumps({"take_over_confirm": confirmation, **given})
        return playbook("-e", given, inventory=folder / "hosts.yml", searched=False)

    return run


def lookup(name):
    """Return what nslookup prints in a new pod."""
    kubectl("cp1", f"run lookup --restart=Never --image={IMAGE} --command -- /bin/busybox nslookup -type=a {name}.")
    kubectl("cp1", "wait pod/lookup --for 'jsonpath={.status.phase}=Succeeded' --timeout 1m")
    return kubectl("cp1", "logs lookup")


def test_new_pod_asks_the_same_cache_after_the_takeover(site):
    kubectl("cp1", "rollout status daemonset/nodelocaldns --namespace kube-system --timeout 2m")
    process = host("cp1").check_output("pgrep -x node-cache")
    succeed(site())
    assert host("cp1").check_output("pgrep -x node-cache") == process
    assert re.search(
        r"Server:\s+169.254.25.10.*Address: 10.233.0.1", lookup("kubernetes.default.svc.cluster.local"), re.DOTALL
    )
    assert succeed(site()).changes == set()


def test_second_cache_is_refused(site):
    run = site(cluster_dns_cache=True)
    assert (run.code != 0, run.changes) == (True, set())
    assert "nodelocaldns" in str(run.failures)

# SPDX-License-Identifier: GPL-3.0-or-later
"""The first example of each public module runs in check mode, with the lab's addresses, version and files."""

import ast
import subprocess

import pytest
import yaml
from release import variables
from support import ROOT, cluster_id, host, playbook, rewritten

pytestmark = pytest.mark.state("stacked", read_only=True)

MODULES = sorted(path.stem for path in ROOT.glob("plugins/modules/*.py"))
HOSTS = {"kubeadm_join": "w1", "pod_bridge": "w1", "virtual_ip_info": "lb1", "host_packages": "lb1"}
NEEDS_MORE = {
    "a bundle": "bundle_images bundle_packages offline_bundle",
    "a snapshot": "open_snapshot rehearse_restore",
    "a chart": "helm_release",
    "a package server": "held_packages",
    "the answer of another module": "certificate_issue pki_export export_inventory",
}
"""tests/shared/exercised.py names the test that gives these modules what they need."""
REFUSED = {
    "api_server_etcd": "ChangedByHand",
    "etcd_restore": "EtcdHasQuorum",
    "etcd_static_pod": "FixedSetting",
    "etcd_wipe": "EtcdMemberInUse",
    "network_agent": "NetworkUpgrade",
    "self_hosting": "SelfHostingVersion",
}
"""These examples are for another kind of cluster, or a broken one. The modules say so with these codes."""
RUN = [name for name in MODULES if name not in " ".join(NEEDS_MORE.values()).split()]


def first_example(module, replacements):
    tree = ast.parse((ROOT / f"plugins/modules/{module}.py").read_text())
    (text,) = (node.value.value for node in tree.body if ast.unparse(node).startswith("EXAMPLES ="))
    for shown, own in replacements.items():
        text = text.replace(shown, own)
    task = yaml.safe_load(text)[0]
    task.pop("register", None)  # no example may depend on that of another module
    return task


def write_files(folder):
    """Write the files that the examples read on the controller."""
    (folder / "kubelet.yaml").write_text(host("cp1").file("/var/lib/kubelet/config.yaml").content_string)
    kubectl = "kubectl --kubeconfig /etc/kubernetes/admin.conf --namespace kube-system"
    kube_proxy = host("cp1").check_output(rf"{kubectl} get configmap kube-proxy -o jsonpath='{{.data.config\.conf}}'")
    (folder / "kube-proxy.yaml").write_text(kube_proxy)
    request = "openssl req -new -newkey rsa:2048 -nodes -subj /CN=jane -keyout jane.key -out jane.csr"
    subprocess.run(request.split(), cwd=folder, check=True, capture_output=True)


@pytest.fixture(scope="module")
def results(lab_of_the_file, tmp_path_factory):
    folder = rewritten(tmp_path_factory.mktemp("examples"), lambda everything: None)
    write_files(folder)
    lab = variables()
    version = lab["cluster_kubernetes_version"].removeprefix("v")
    replacements = {
        "https://dl.k8s.io/release": lab["cluster_release_url"],
        "192.0.2.11, 192.0.2.12, 192.0.2.13": "10.210.0.21, 10.210.0.22, 10.210.0.23",
        "192.0.2.": "10.210.0.",
        "1.36.2": version,
        "1.34.2": version,
        "0123456789ab": f'"{cluster_id()}"',
        "3f8a6c01d2e4": f'"{cluster_id()}"',
        "w3": "w2",
    }
    credentials = {"token": "abcdef.0123456789abcdef", "ca_hash": f"sha256:{'0' * 64}"}
    plays = [
        {
            "hosts": HOSTS.get(module, "cp1"),
            "gather_facts": False,
            "vars": {"credentials": credentials},
            "tasks": [first_example(module, replacements) | {"name": module, "ignore_errors": True}],
        }
        for module in RUN
    ]
    (folder / "examples.yml").write_text(yaml.safe_dump(plays))
    run = playbook("--check", inventory=folder / "hosts.yml", book=str(folder / "examples.yml"), searched=False)
    return {task["task"]: task for task in run.tasks}


@pytest.mark.parametrize("module", RUN)
def test_example_works(module, results):
    task = results[module]
    if module in REFUSED:
        assert f"[{REFUSED[module]}]" in task["result"]["msg"]
    else:
        assert task["outcome"] == "ok", task["result"].get("msg")

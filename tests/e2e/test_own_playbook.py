# SPDX-License-Identifier: GPL-3.0-or-later
"""The playbook of docs/own_playbook.md builds a cluster from the public roles and modules."""

import examples
import pytest
import yaml
from support import api, playbook, rewritten, succeed

pytestmark = pytest.mark.state("empty")


@pytest.fixture(scope="module")
def build(boot, tmp_path_factory):
    """A function that runs the playbook, after its first run."""
    inventory, plays = examples.blocks(examples.OWN_PLAYBOOK, {"192.0.2.": "10.210.0."})
    shown = yaml.safe_load(inventory)["all"]

    def describe(everything):
        endpoint = shown["vars"]["cluster_control_plane_endpoint"]
        everything["vars"].update(cluster_control_plane_endpoint=endpoint, cluster_virtual_ip="")
        everything["children"] = shown["children"]

    boot(*(name for group in shown["children"].values() for name in group["hosts"]))
    folder = rewritten(tmp_path_factory.mktemp("own"), describe)
    (folder / "build.yml").write_text(plays)

    def run():
        return succeed(playbook(inventory=folder / "hosts.yml", book=str(folder / "build.yml")))

    run()
    return run


def test_all_nodes_are_ready(build):
    nodes = api().get("/api/v1/nodes")["items"]
    ready = {
        node["metadata"]["name"]
        for node in nodes
        for condition in node["status"]["conditions"]
        if (condition["type"], condition["status"]) == ("Ready", "True")
    }
    assert ready == {"cp1", "cp2", "cp3", "w1"}


def test_cluster_keeps_no_token_and_no_uploaded_certificates(build):
    secrets = api().get("/api/v1/namespaces/kube-system/secrets")["items"]
    names = [secret["metadata"]["name"] for secret in secrets]
    assert [name for name in names if name.startswith(("bootstrap-token-", "kubeadm-certs"))] == []


def test_second_run_changes_nothing(build):
    assert build().changes == set()

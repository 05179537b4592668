# SPDX-License-Identifier: GPL-3.0-or-later
"""Without a variable, a host without containerd gets upstream's archive, and another one keeps its own with its data.

No package has the default release. So the tests run a copy of the collection that has another default.
"""

import functools
import json
import shutil

import pytest
from containerd2 import pack
from support import ROOT, api, host, lab, served, succeed

from ansible_collections.kubeadm.ha.plugins.plugin_utils._input.runtimes import DEFAULT_CONTAINERD

pytestmark = pytest.mark.state("empty")

OWN_SETTINGS = """
set -e
mkdir /data && ln -s /var/lib/containerd /data/containerd
cat >/etc/containerd/config.toml <<END
version = 2
root = "/data/containerd"
[plugins."io.containerd.grpc.v1.cri".registry.mirrors."quay.io"]
  endpoint = ["https://cache.example.com"]
END
systemctl restart containerd
"""
OWN_ARGUMENTS = """
mkdir -p /etc/systemd/system/containerd.service.d && cd /etc/systemd/system/containerd.service.d &&
printf '[Service]\\nExecStart=\\nExecStart=/usr/bin/containerd --log-level warn\\n' >10-own.conf &&
systemctl daemon-reload
"""


@pytest.fixture(scope="module")
def run(new_lab):
    groups = {"control_plane": ["cp1"], "workers": ["w1"]}
    return new_lab(groups, cluster_control_plane_endpoint="10.210.0.21:6443", cluster_virtual_ip="")


@pytest.fixture(scope="module")
def archive(run, tmp_path_factory):
    """The release and its server, which needs the network of the running lab."""
    folder = tmp_path_factory.mktemp("containerd")
    release = pack(folder)
    with served(folder / "server") as url:
        yield release, url


@pytest.fixture(scope="module")
def play(run, archive, tmp_path_factory):
    collections = tmp_path_factory.mktemp("collections")
    copy = collections / "ansible_collections/kubeadm/ha"
    shutil.copytree(ROOT, copy, ignore=shutil.ignore_patterns(".*", "tests"))
    source = copy / "plugins/plugin_utils/_input/runtimes.py"
    source.write_text(source.read_text().replace(DEFAULT_CONTAINERD, archive[0]))
    lab("imitate", "cloud-image", "w1")
    host("cp1").check_output(OWN_SETTINGS)
    return functools.partial(run, book="kubeadm.ha.site", env={"ANSIBLE_COLLECTIONS_PATH": str(collections)})


def test_plan_refuses_a_server_that_lacks_the_release(play, archive):
    refused = play("-e", f"cluster_containerd_url={archive[1]}/empty")
    assert [(one["host"], one["code"]) for one in refused.result["errors"]] == [("w1", "PackageRepository")]


def test_next_run_installs_the_release_although_the_package_is_there_by_then(play, archive):
    release, url = archive
    wrong = {"cluster_containerd_url": url, "cluster_checksums": {"containerd": "0" * 64}}
    assert "[Checksum]" in play("-e", json.dumps(wrong)).output
    assert host("w1").package("containerd").is_installed
    host("w1").check_output(OWN_ARGUMENTS)
    succeed(play("-e", f"cluster_containerd_url={url}"))
    runtimes = {
        node["metadata"]["name"]: node["status"]["nodeInfo"]["containerRuntimeVersion"] for node in api().nodes()
    }
    assert release in runtimes["w1"]
    assert runtimes["cp1"].startswith("containerd://1.6.")


def test_new_release_keeps_the_arguments_of_the_unit(archive):
    command = host("w1").check_output("ps -o args= -p $(systemctl show --property=MainPID --value containerd)")
    assert command == f"/opt/containerd-releases/{archive[0]}/bin/containerd --log-level warn"


def test_host_with_its_own_containerd_keeps_its_data_folder_and_its_mirror():
    running = host("cp1").check_output("containerd config dump")
    assert 'root = "/data/containerd"' in running
    assert "https://cache.example.com" in running


def test_second_run_changes_nothing(play, archive):
    assert succeed(play("-e", f"cluster_containerd_url={archive[1]}")).changes == set()

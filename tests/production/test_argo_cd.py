# SPDX-License-Identifier: GPL-3.0-or-later
"""One run with the example of the manual builds a cluster on which Argo CD deploys an application from git.

The folder argo-cd in ADDONS has upstream's chart as chart.tgz, and its images of Argo CD and Redis as images.tar.
"""

import json
import os
import re
import subprocess
from pathlib import Path

import pytest
import yaml
from kubelab.settings import CONTROLLER_ADDRESS
from release import RELEASE
from restores import Cluster
from support import ROOT, eventually, host, import_images, succeed

ARGO_CD = Path(os.environ.get("ADDONS", ""), "argo-cd").resolve()
APPLICATION = "/apis/argoproj.io/v1alpha1/namespaces/argocd/applications/root"
GIT_PORT = 19418

pytestmark = [
    pytest.mark.state("empty"),
    pytest.mark.skipif(not ARGO_CD.is_dir(), reason="needs argo-cd in ADDONS"),
]


@pytest.fixture
def repository(tmp_path):
    """Yield the URL of a repository with a pod, and with another setting for Argo CD itself."""
    folder = tmp_path / "git/platform"
    (folder / "production").mkdir(parents=True)
    containers = [{"name": "web", "image": RELEASE.image("pause")}]
    for document in (
        {"kind": "Pod", "metadata": {"name": "web"}, "spec": {"containers": containers}},
        {"kind": "ConfigMap", "metadata": {"name": "argocd-rbac-cm", "namespace": "argocd"}, "data": {"scopes": "[a]"}},
    ):
        (folder / f"production/{document['kind']}.json").write_text(json.dumps({"apiVersion": "v1", **document}))
    for command in ("init -b main", "add .", "-c user.name=test -c user.email=test@example.com commit -m web"):
        subprocess.run(["git", "-C", folder, *command.split()], check=True)
    options = ["--export-all", "--reuseaddr", f"--listen={CONTROLLER_ADDRESS}", f"--port={GIT_PORT}"]
    with subprocess.Popen(["git", "daemon", f"--base-path={folder.parent}", *options]) as daemon:
        yield f"git://{CONTROLLER_ADDRESS}:{GIT_PORT}/platform"
        daemon.terminate()


@pytest.fixture
def cluster(tmp_path):
    empty = Cluster(tmp_path, {"control_plane": ["cp1"]}, cluster_control_plane_schedulable=True).empty()
    host("cp1").check_output("apt-get install --yes --no-install-recommends containerd")
    import_images(["cp1"], [ARGO_CD / "images.tar"])
    return empty


def example(url):
    text = re.search(r"(?s)### Argo CD\n\n```yaml\n(.*?)```", (ROOT / "docs/manifests.md").read_text())[1]
    variables = yaml.safe_load(text.replace("https://git.example.com/platform.git", url))
    local = {"chart": str(ARGO_CD / "chart.tgz"), "repository": None, "values": {"dex": {"enabled": False}}}
    variables["cluster_charts"][0] |= local
    return variables


def test_argo_cd_deploys_an_application_and_keeps_what_it_has_taken_over(cluster, repository):
    cluster.variables |= example(repository)
    # The git protocol has no login.
    for name in ("username", "password"):
        del cluster.variables["cluster_manifests"][0]["objects"][0]["stringData"][name]
    succeed(cluster.run("site"))
    api = cluster.api

    def is_deployed():
        status = api.get(APPLICATION).get("status", {})
        return [status.get(part, {}).get("status") for part in ("sync", "health")] == ["Synced", "Healthy"]

    eventually(is_deployed, "Argo CD has deployed the application", 240)
    assert api.get("/api/v1/namespaces/default/pods/web")["status"]["phase"] == "Running"

    api.request("PATCH", APPLICATION, {"spec": {"source": {"targetRevision": "HEAD"}}}, "application/merge-patch+json")
    cluster.variables["cluster_charts"][0]["values"]["configs"] = {"rbac": {"scopes": "[b]"}}
    assert succeed(cluster.run("site")).changes == set()
    assert api.get(APPLICATION)["spec"]["source"]["targetRevision"] == "HEAD"
    assert api.get("/api/v1/namespaces/argocd/configmaps/argocd-rbac-cm")["data"]["scopes"] == "[a]"

# SPDX-License-Identifier: GPL-3.0-or-later
"""A cluster whose images all come from a registry with a password and a private CA, and charts on it."""

from __future__ import annotations

import json
import shutil

import pytest
import sites
from charts import PASSWORD, helm, history, kubectl, sample
from kubelab import registry
from kubelab.artifacts.helm import CHARTS
from kubelab.artifacts.helm import helm as helm_artifact
from kubelab.cache import Cache
from kubelab.settings import cache_directory
from kubelab.shell import output
from kubelab.variables import MIRROR
from release import RELEASE
from support import STATE, findings, host, succeed

pytestmark = pytest.mark.state("empty")

LOG = STATE / "logs/registry.log"


@pytest.fixture(scope="module")
def site(tmp_path_factory):
    LOG.unlink(missing_ok=True)  # logs outlast a lab, and the requests of another one prove nothing
    sites.without_images("cp1", "w1")
    made = sites.Site(tmp_path_factory.mktemp("site"), {"control_plane": ["cp1"], "workers": ["w1"]}, sites.registry())
    assert host("cp1").check_output("ctr --namespace k8s.io images list --quiet") == ""
    succeed(made.play("site"))
    return made


def test_all_images_come_from_the_registry(site):
    log = LOG.read_text()
    for name, tag in (image.split(":") for image in RELEASE.images):
        assert f"{name}:{tag}" in host("cp1").check_output("ctr --namespace k8s.io images list --quiet").split()
        assert any(f"/v2/{name}/manifests/{tag}" in line and "containerd" in line for line in log.splitlines())
    assert "401" in host("w1").check_output(f"curl -sk -o /dev/null -w '%{{http_code}}' https://{registry.ADDRESS}/v2/")
    assert host("w1").run(f"curl -s https://{registry.ADDRESS}/v2/").rc == 60  # the system does not know the CA


def test_wrong_charts_are_refused_before_any_change(site):
    entries = [
        sample(name="old", version="9.9.9"),
        sample(name="other", checksum=f"sha256:{'0' * 64}"),
        sample({"image": None}, name="incomplete"),
        {"name": "nowhere", "chart": "charts/none.tgz"},
    ]
    run = site.play("site", cluster_charts=entries)
    assert run.code != 0
    assert run.changes == set()
    for words in ("demo/old", "[UnreadableChart]", "[Checksum]", "image is required", "charts/none.tgz"):
        assert words in run.output


def test_chart_from_the_registry_is_installed_once(site):
    tools, secrets = Cache(cache_directory(), STATE / "logs").get(helm_artifact()), STATE / "hosts/registry"
    flags = [f"--ca-file={secrets}/trust/ca.crt", f"--registry-config={secrets}/logins.json"]
    output(
        [tools / "bin/helm", "push", tools / "served/charts/sample-1.0.0.tgz", f"oci://{registry.ADDRESS}/c", *flags]
    )
    entries = [sample(repository=f"oci://{registry.ADDRESS}/c")]
    checked = succeed(site.play("site", "--check", "--diff", "-vvvv", cluster_charts=entries))
    assert {"Deployment web", "Secret web"} <= {subject for _host, subject in checked.subjects}
    assert not host("cp1").file("/opt/kubeadm-ha/helm").exists
    assert "demo" not in kubectl("cp1", "get namespaces")
    installed = succeed(site.play("site", "--diff", "-vvvv", cluster_charts=entries))
    assert installed.subjects == checked.subjects
    for secret in (PASSWORD, (secrets / "password").read_text()):
        assert secret not in checked.output + installed.output
    assert succeed(site.play("site", cluster_charts=entries)).changes == set()
    assert succeed(site.play("site")).changes == set()  # without its entry, it stays
    assert history("cp1") == ["deployed"]


def test_archive_with_a_url_must_have_the_version_of_its_entry(site):
    entry = sample(chart=f"{MIRROR}/charts/sample-1.0.0.tgz", repository=None, version="2.0.0")
    assert "found version 1.0.0" in site.play("plan", cluster_charts=[entry]).output


def test_definitions_are_upgraded_before_their_objects(site, tmp_path):
    chart = shutil.copytree(CHARTS / "sample", tmp_path / "sample")
    for name, before in (("crds/greeting.yaml", "text: {type: string}"), ("templates/all.tpl", "text: {{")):
        added = "loud: {type: boolean}\n            " if "crds" in name else "loud: true\n"
        (chart / name).write_text((chart / name).read_text().replace(before, added + before))
    succeed(site.play("site", cluster_charts=[sample(chart=str(chart), repository=None)]))
    assert kubectl("cp1", "get greeting web --namespace demo --output jsonpath={.loud}") == "true"


def test_health_reports_a_failed_release_and_the_run_still_writes_the_kubeconfig(site, tmp_path):
    entries = [sample({"ready": False}, timeout_seconds=5), sample(name="later")]
    run = site.play("site", cluster_charts=entries, cluster_kubeconfig_path=str(tmp_path / "kubeconfig"))
    assert run.code != 0
    assert "timeout_seconds" in run.output
    assert (tmp_path / "kubeconfig").exists()
    health = site.play("health", cluster_charts=entries)
    assert health.code != 0
    assert findings(health) == {"ReleaseFailed", "NeedsAttention"}
    assert "demo/later: found none" in health.output
    succeed(site.play("site", cluster_charts=[sample()]))
    assert findings(succeed(site.play("health", cluster_charts=[sample()]))) == set()


def test_change_by_hand_is_named_and_existing_objects_need_adopt(site):
    helm("cp1", "rollback web 1 --namespace demo")
    assert "[ChangedByHand]" in succeed(site.play("plan", cluster_charts=[sample()])).output
    kubectl("cp1", "create secret generic second --namespace demo --from-literal=password=mine")
    assert "adopt: true" in site.play("site", cluster_charts=[sample(name="second")]).output
    succeed(site.play("site", cluster_charts=[sample(name="second", adopt=True)]))
    assert json.loads(helm("cp1", "status second --namespace demo --output json"))["info"]["status"] == "deployed"


def test_release_with_client_side_apply_is_adopted(site):
    """Helm 3 installs all releases in this way."""
    entry = sample(name="third", adopt=True)
    values = ",".join(f"{name}={value}" for name, value in entry["values"].items())
    chart = f"{entry['repository']}/sample-1.0.0.tgz"
    helm("cp1", f"install third {chart} --namespace demo --server-side=false --set {values}")
    succeed(site.play("site", cluster_charts=[entry]))
    assert history("cp1", "third --namespace demo") == ["superseded", "deployed"]

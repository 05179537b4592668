# SPDX-License-Identifier: GPL-3.0-or-later
"""Hosts without images that reach no server become a cluster. It is extended, upgraded and repaired.

This covers the modules offline_bundle, bundle_packages and bundle_images.
"""

from __future__ import annotations

import hashlib
import json
import signal
import subprocess

import pytest
import sites
from charts import history, sample
from kubelab import registry
from kubelab.settings import cache_directory
from kubelab.shell import output
from release import newest, older_release, upgrade_target, variables
from support import ROOT, STATE, ansible_environment, api, eventually, findings, host, lab, node_is_ready, succeed
from traffic import PODS, pod

pytestmark = pytest.mark.state("empty", older=True)

GROUPS = {"load_balancers": ["lb1", "lb2"], "control_plane": ["cp1", "cp2", "cp3"], "workers": ["w1"]}
HOSTS = [name for names in GROUPS.values() for name in names]
LATER = ("trixie1", "forky1")  # with containerd 1.7 and 2
LOGIN = STATE / "hosts/registry"
# With these, the kubelet deletes all unused images, five minutes after its start.
FULL_DISK = {"imageGCHighThresholdPercent": 1, "imageGCLowThresholdPercent": 0, "imageMinimumGCAge": "1ns"}


def skopeo(*argv, side=""):
    return output(["skopeo", *argv, f"--{side}cert-dir={LOGIN}/trust", f"--authfile={LOGIN}/logins.json"])


def digest(content):
    return f"sha256:{hashlib.sha256(content).hexdigest()}"


@pytest.fixture(scope="module")
def mirrors():
    sites.without_images(*HOSTS, *LATER)
    lab("imitate", "cloud-image", "w1")
    lab("imitate", "air-gap", *HOSTS, *LATER)
    return sites.registry()


@pytest.fixture(scope="module")
def listed(mirrors, tmp_path_factory):
    """An image for several architectures, which is named by the digest of its list, as in Cilium's chart."""
    folder, entries = tmp_path_factory.mktemp("image"), []
    skopeo("copy", f"docker://{registry.ADDRESS}/{older_release().image('pause')}", f"dir:{folder}", side="src-")
    manifest = json.loads((folder / "manifest.json").read_text())
    config = json.loads((folder / manifest["config"]["digest"][7:]).read_text())
    # containerd 1 also asks for the 32-bit platforms that the host could run.
    for name in ("386", "arm/v7", "arm64", "amd64"):
        platform = {"os": "linux", **dict(zip(("architecture", "variant"), name.split("/")))}
        changed = json.dumps({**config, **platform, "author": "tests"}).encode()
        (folder / digest(changed)[7:]).write_bytes(changed)
        own = json.dumps(
            {**manifest, "config": {**manifest["config"], "digest": digest(changed), "size": len(changed)}}
        )
        (folder / f"{digest(own.encode())[7:]}.manifest.json").write_text(own)
        entries.append(
            {"mediaType": manifest["mediaType"], "digest": digest(own.encode()), "size": len(own), "platform": platform}
        )
    kind = "application/vnd.docker.distribution.manifest.list.v2+json"
    top = json.dumps({"schemaVersion": 2, "mediaType": kind, "manifests": entries}, indent=3).encode()
    (folder / "manifest.json").write_bytes(top)
    for tag in ("1", "2"):
        target = f"docker://{registry.ADDRESS}/registry.k8s.io/two:{tag}"
        skopeo("copy", "--all", "--preserve-digests", f"dir:{folder}", target, side="dest-")
    return f"registry.k8s.io/two:1@{digest(top)}"


@pytest.fixture(scope="module")
def bundle(tmp_path_factory):
    return tmp_path_factory.mktemp("bundle")


@pytest.fixture(scope="module")
def site(listed, bundle, tmp_path_factory):
    given = {
        "cluster_bundle": str(bundle),
        "cluster_bundle_images": [listed, "registry.k8s.io/two:2"],
        "cluster_charts": [sample({"image": listed})],
        "bundle_systems": ["debian-12", "debian-13"],
    }
    return sites.Site(tmp_path_factory.mktemp("site"), dict(GROUPS), given)


def stamps(bundle):
    index = json.loads((bundle / "index.json").read_text())["files"]
    return {path: (bundle / path).stat().st_mtime_ns for path in index}


def images(name):
    return host(name).check_output("ctr --namespace k8s.io images list --quiet").split()


def test_bundle_continues_after_a_kill_and_has_all_of_the_list(site, bundle, mirrors):
    argv = ["ansible-playbook", "playbooks/bundle.yml", "-i", site.inventory(**mirrors)]
    with subprocess.Popen(argv, cwd=ROOT, env=ansible_environment(), stdout=subprocess.DEVNULL) as process:
        eventually(lambda: len([*bundle.glob("images/*/*.tar")]) > 1, "two images")
        children = output(["pgrep", "--parent", str(process.pid)]).split()
        process.send_signal(signal.SIGKILL)
        subprocess.run(["kill", "-KILL", "--", *children, *(f"-{one}" for one in children)], check=False)
    before = stamps(bundle)
    assert " of " in succeed(site.play("bundle", **mirrors)).output
    assert before.items() < stamps(bundle).items()
    assert [*bundle.glob(".part*/*")] == []
    assert succeed(site.play("bundle")).changes == set()  # it needs no registry for this
    succeed(site.play("artifacts"))
    listing = json.loads((site.folder / ".artifacts.json").read_text())["artifacts"]
    names = {one["name"] for one in listing}
    assert {*older_release().images, "haproxy", "keepalived", "containerd", "kubelet", "helm", "sample"} <= names
    assert len([*bundle.glob("images/amd64/*")]) == sum(one["kind"] == "image" for one in listing)


def test_push_keeps_the_digests(site, mirrors, listed):
    (mirror,) = mirrors["cluster_registry_mirrors"]["registry.k8s.io"]
    inside = {"registry.k8s.io": [{**mirror, "endpoint": f"https://{registry.ADDRESS}/inside"}]}
    given = {**mirrors, "cluster_registry_mirrors": inside, "bundle_push": True}
    pushed = succeed(site.play("bundle", "-vvvv", **given))
    assert pushed.changes
    assert (LOGIN / "password").read_text() not in pushed.output
    assert succeed(site.play("bundle", **given)).changes == set()

    def manifest(place, image):
        return skopeo("inspect", "--raw", f"docker://{registry.ADDRESS}/{place}/{image.partition('/')[2]}")

    for image in (*older_release().images, "registry.k8s.io/two:1"):
        assert manifest("inside", image) == manifest("registry.k8s.io", image)
    only = json.loads(manifest("inside", "registry.k8s.io/two:2"))["manifests"]
    assert only == json.loads(manifest("inside", "registry.k8s.io/two:1"))["manifests"][-1:]


def test_plan_names_missing_and_damaged_files_and_a_small_disk(site, bundle):
    (kubelet,), (haproxy,) = bundle.glob("programs/**/kubelet"), bundle.glob("packages/debian-12/*/haproxy_*")
    content = haproxy.read_bytes()
    haproxy.write_bytes(content[:-1] + b"x")
    kubelet.rename(bundle / "aside")
    host("w1").check_output("mount -t tmpfs -o size=200m none /var/lib/containerd")
    try:
        run = site.play(
            "site",
            cluster_bundle_images=["registry.k8s.io/absent:1"],
            cluster_charts=[sample({"image": older_release().image("pause"), "pullPolicy": "Always"})],
        )
    finally:
        haproxy.write_bytes(content)
        (bundle / "aside").rename(kubelet)
        host("w1").check_output("umount /var/lib/containerd")
    assert run.code != 0
    assert run.changes == set()
    errors = [line for line in run.output.splitlines() if "Error: " in line]
    for words, code in (
        (str(kubelet), "MissingArtifact"),
        (str(haproxy), "DamagedArtifact"),
        ("absent:1", "MissingArtifact"),
        ("MB for images", "DiskSpace"),
        ("Always", "ImagePullPolicy"),
    ):
        assert any(words in line and f"[{code}]" in line for line in errors), (words, errors)


def test_build_needs_no_server(site, listed):
    for url in ("http://10.210.0.1:8080", "http://deb.debian.org"):
        assert all(host(name).run(f"curl --max-time 5 {url}").rc for name in ("cp2", "w1", "lb1"))
    succeed(site.play("site"))
    assert succeed(site.play("site")).changes == set()
    (running,) = api().get("/api/v1/namespaces/demo/pods")["items"]
    assert running["status"]["containerStatuses"][0]["imageID"].endswith(listed.partition("@")[2])
    assert older_release().image("etcd") not in images("w1")
    assert findings(succeed(site.play("health"))) == set()


@pytest.fixture(scope="module")
def extended(site):
    ignored = [*variables()["cluster_kubeadm_ignore_preflight_errors"], "OperatingSystem"]
    site.groups["workers"] = ["w1", *LATER]
    site.variables["cluster_kubeadm_ignore_preflight_errors"] = ignored


def test_new_hosts_get_only_what_they_lack(site, extended):
    run = succeed(site.play("site", "--limit", ",".join(LATER)))
    assert run.contacted == {*LATER, "cp1"}
    host("w1").check_output("rm /var/lib/kubeadm.ha/images/*kube-proxy*")  # containerd still has it
    host("w1").check_output(
        "truncate --size=999 /var/lib/kubeadm.ha/images/*two_2.tar; ctr -n k8s.io i rm registry.k8s.io/two:2"
    )
    sent = [
        line for line in succeed(site.play("site", "-vvv", "--limit", "w1")).output.splitlines() if "> PUT " in line
    ]
    assert all("two_" in line for line in sent)
    assert sent


def test_upgrade_needs_its_files_and_changes_no_chart(site, extended, bundle, mirrors):
    site.variables |= {"cluster_kubernetes_version": upgrade_target(), "upgrade_batch": "3"}
    refused = site.play("upgrade")
    assert "[MissingArtifact]" in refused.output
    assert refused.changes == set()
    before = stamps(bundle)
    succeed(site.play("bundle", **mirrors, bundle_upgrade_from=older_release().version))
    assert before.items() < stamps(bundle).items()
    assert "kube-proxy" in site.play("upgrade", "--limit", "control_plane").output
    succeed(
        site.play(
            "upgrade", cluster_charts=[sample({"image": site.variables["cluster_bundle_images"][0], "greeting": "new"})]
        )
    )
    nodes = api().get("/api/v1/nodes")["items"]
    assert {node["status"]["nodeInfo"]["kubeletVersion"] for node in nodes} == {f"v{newest()}"}
    assert history("cp1") == ["deployed"]
    kept = host("cp2").check_output("ls /var/lib/kubeadm.ha/images")
    assert f"kube-apiserver_v{newest()}" in kept
    assert older_release().version not in kept
    assert "pinned" not in host("cp2").check_output(
        f"ctr -n k8s.io images list name=={older_release().image('kube-apiserver')}"
    )


def test_control_plane_is_replaced(site, extended):
    lab("reinstall", "cp1")
    lab("imitate", "no-images", "cp1")
    eventually(lambda: not node_is_ready("cp1"), "its node is not Ready")
    succeed(site.play("recover", "-e", "recover_apply=true"))
    assert node_is_ready("cp1")
    assert findings(succeed(site.play("health"))) == set()


@pytest.fixture(scope="module")
def collected(extended):
    """The kubelets of the workers have deleted unused images."""
    path, settings = "/var/lib/kubelet/config.yaml", "".join(f"{key}: {value}\n" for key, value in FULL_DISK.items())
    api().delete("/apis/apps/v1/namespaces/demo/deployments/web")  # its pod uses the image
    for name in ("w1", *LATER):
        with min(cache_directory().glob("images-*/kube-scheduler*")).open("rb") as archive:
            argv = ["ssh", "-F", STATE / "ssh_config", name, "ctr --namespace k8s.io images import -"]
            subprocess.run(argv, stdin=archive, capture_output=True, check=True)
        host(name).check_output(f"cp {path} /root; sed -i '/^imageMinimumGCAge/d' {path}; printf %s >>{path}", settings)
        host(name).check_output("systemctl stop kubeadm-ha-images.timer; systemctl restart kubelet")
    for name in ("w1", *LATER):
        eventually(lambda name=name: "kube-scheduler" not in str(images(name)), "an image of the user is deleted", 400)
        host(name).check_output(f"cp /root/config.yaml {path}; systemctl restart kubelet")


@pytest.mark.parametrize("name", ["w1", *LATER])
def test_images_survive_the_garbage_collection_and_a_reboot(collected, name):
    node, unused = host(name), "registry.k8s.io/two:2"
    if name == "w1":  # its containerd ignores the pin
        eventually(lambda: unused not in images(name), "the kubelet deletes it", 30)
        node.check_output("systemctl start kubeadm-ha-images.timer")
        eventually(lambda: unused in images(name), "the timer imports it", 90)
    else:
        assert json.loads(node.check_output(f"crictl inspecti {unused}"))["status"]["pinned"]
    node.check_output(f"crictl rmi {unused}")
    lab("power-off", name)
    lab("power-on", name)
    eventually(lambda: unused in node.run("ctr -n k8s.io images list --quiet").stdout, "an import at the boot", 45)
    wanted = pod(name, name, ["true"])
    wanted["spec"]["containers"][0]["image"] = unused
    api().create(PODS, wanted)
    eventually(lambda: api().get(f"{PODS}/{name}")["status"]["phase"] == "Succeeded", "a pod runs it")

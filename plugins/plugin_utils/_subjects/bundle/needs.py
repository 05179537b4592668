# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Everything that an inventory needs from outside. artifacts.yml, bundle.yml and the plans use this one list."""

from __future__ import annotations

import functools
import tempfile
from collections.abc import Callable, Collection, Iterable, Mapping, Sequence
from dataclasses import dataclass, field, replace
from typing import Any

from ansible_collections.kubeadm.ha.plugins.module_utils._common import versions
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER, Problem, Refusal
from ansible_collections.kubeadm.ha.plugins.module_utils._common.versions import Version
from ansible_collections.kubeadm.ha.plugins.module_utils._helm import rendered
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm import config as kubeadm_config
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm.values import find
from ansible_collections.kubeadm.ha.plugins.module_utils._snapshot import restore_tool

from ..._input import documents, limits, pod_network, variables, virtual_ip
from ..._input.charts.release import ABSENT, Release
from ..._input.inventory import Inventory
from ..._input.manifests import reading
from . import artifacts, later_images, manifests, software, tools
from .artifacts import IMAGE, Artifact, Platform, Reference
from .helm import Helm
from .store import Store


@dataclass(frozen=True)
class Ask:
    """What the inventory does not say.

    Attributes:
        platforms: by host, those that it has, or can have.
        versions: of Kubernetes, for which nodes need everything.
        between: versions that only control planes go through in an upgrade.
        releases: the charts.
        networks: versions of Kubernetes whose default manifest of the pod network is needed.
        etcd_images: by host, one for an upgrade.
    """

    platforms: Mapping[str, Collection[Platform]]
    versions: Sequence[Version]
    between: Sequence[Version] = ()
    releases: Sequence[Release] = ()
    networks: Sequence[str] = ()
    etcd_images: Mapping[str, Collection[str]] = field(default_factory=dict)


@dataclass
class Needs:
    """The list.

    Attributes:
        hosts: by host. ``CLUSTER`` has what the controller reads or runs.
        passing: by host, the names of images that only the steps of an upgrade need.
        always_pulled: images that the kubelet would ask a registry for, although it has them.
        problems: why it is incomplete.
        optional: images that only settings and templates name. No pod may ever use them, so none stops a run.
            It also has those ``for_restores``, which earlier bundles lack.
        pulled_later: like ``always_pulled``, for templates.
        for_restores: images that only a restore needs.
    """

    hosts: dict[str, set[Artifact]] = field(default_factory=lambda: {CLUSTER: set()})
    passing: dict[str, set[str]] = field(default_factory=dict)
    always_pulled: set[str] = field(default_factory=set)
    problems: list[Problem] = field(default_factory=list)
    optional: set[str] = field(default_factory=set)
    pulled_later: set[str] = field(default_factory=set)
    for_restores: set[str] = field(default_factory=set)

    def all(self) -> list[Artifact]:
        everything = set[Artifact]().union(*self.hosts.values())
        # The same file with and without a checksum of the inventory.
        distinct = {(one.path, one.name, one.version, one.source): one for one in sorted(everything)}
        return sorted(distinct.values(), key=lambda one: (artifacts.KINDS.index(one.kind), one))


def collect(inventory: Inventory, ask: Ask, store: Store) -> Needs:
    """Make the list. kubeadm and Helm name the images, so this runs them. They and the charts come from the store."""
    needs, cluster = Needs(), inventory.cluster
    of_pods = _of_pods(cluster, _objects(inventory, ask, store, needs), needs)
    later, required = {*needs.optional}, set[str]()

    @functools.cache
    def listed(version: Version, configuration: str) -> list[str]:
        cpu, first = tools.platform()[0], inventory.with_kubelet[0]
        kubeadm = software.release(inventory, first, "kubeadm", cpu, version)
        if {one.architecture for one in ask.platforms.get(first, ())} != {cpu}:  # the checksum is for that host
            kubeadm = replace(kubeadm, sha256="")
        needs.hosts[CLUSTER].add(kubeadm)
        return _noting(needs, lambda: _list_images(store.program(kubeadm), configuration))

    for host, platforms in ask.platforms.items():
        found = needs.hosts[host] = set()
        is_plane = host in inventory.groups["control_plane"]
        images, passing = set[str](), {*ask.etcd_images.get(host, ())}
        for_restores = set[str]()
        if host in inventory.with_kubelet:
            images |= _of_host(inventory, host) | (set() if host in inventory.groups["etcd"] else of_pods)
            for version in (*ask.versions, *ask.between):
                everything = listed(version, _configuration(inventory, host, version))
                is_passed = version in ask.between
                of_kubeadm = _of_kubeadm(inventory, host, version, everything, is_passed=is_passed)
                (passing if is_passed else images).update(of_kubeadm)
                if not is_passed:
                    for_restores |= {str(Reference.parse(restore_tool.image_for(name))) for name in of_kubeadm}
        images, passing = ({str(Reference.parse(name)) for name in names} for names in (images, passing))
        required |= images | passing
        needs.for_restores |= for_restores
        images |= for_restores
        if host in inventory.with_kubelet and host not in inventory.groups["etcd"]:
            images |= later
        needs.passing[host] = passing - images
        for platform in platforms:
            cpu = platform.architecture
            found |= {Artifact(IMAGE, name, architecture=cpu) for name in images | passing}
            for version in ask.versions:
                found.update(software.packages(inventory, host, platform, version))
                found.update(software.programs(inventory, host, cpu, version).values())
            for version in ask.between if is_plane else ():
                steps = [
                    *software.programs(inventory, host, cpu, version).values(),
                    *software.packages(inventory, host, platform, version),
                ]
                found.update(one for one in steps if one.name == "kubeadm")
            if is_plane and ask.releases:
                found.add(
                    artifacts.helm(
                        cluster, cpu, sha256=(inventory.value(host, "cluster_checksums") or {}).get("helm", "")
                    )
                )
    needs.for_restores -= required
    needs.optional = (needs.optional - required) | needs.for_restores
    return needs


def _noting(needs: Needs, work: Callable[[], list[Any]]) -> list[Any]:
    try:
        return work()
    except Refusal as refusal:
        needs.problems += refusal.problems
        return []


def _objects(inventory: Inventory, ask: Ask, store: Store, needs: Needs) -> Sequence[Mapping[str, Any]]:
    """Those of manifests and charts."""
    cluster, objects = inventory.cluster, []
    sources = [
        one for version in ask.networks for one in manifests.sources({**cluster, "cluster_kubernetes_version": version})
    ]
    for source in dict.fromkeys(inventory.manifests_of_role() or sources):
        places = [source.place]
        if source.is_url:
            needs.hosts[CLUSTER].add(manifest := artifacts.manifest(source.place, source.checksum))
            places = _noting(needs, lambda: [store.file(manifest)])  # noqa: B023, it runs at once
        read, problems = manifests.read_all(
            [pod_network.Source(one, source.checksum) for one in places], inventory.folder
        )
        objects += [one for _place, found in read for one in rendered.objects(found)]
        needs.problems += problems
    for entry in inventory.manifests:
        try:
            objects += reading.read(entry, inventory.reader(), store.manifest).objects
        except Refusal as refusal:
            # With a finished bundle, only a run that applies the entry refuses it. It must not stop a repair.
            needs.problems += refusal.problems if store.online else ()
            continue
        if entry.is_url and entry.state != ABSENT:
            needs.hosts[CLUSTER].add(artifacts.manifest(entry.source, entry.checksum))
    helm = Helm(cluster, store)
    for release in (one for one in ask.releases if one.state != ABSENT):
        needs.hosts[CLUSTER] |= {
            artifacts.helm(cluster, *tools.platform()),
            *[artifacts.chart(release)] * (not release.path),
        }
        objects += _noting(needs, functools.partial(helm.objects, release, str(ask.versions[-1])))
    return objects


def _of_pods(cluster: Mapping[str, Any], objects: Sequence[Mapping[str, Any]], needs: Needs) -> set[str]:
    """The images that all nodes must have. Those that a program may start later go to ``needs.optional``."""

    def kept(names: Iterable[str]) -> set[str]:
        skipped = cluster["cluster_bundle_skip_images"]
        return {name for name in names if not any(map(Reference.parse(name).matches, skipped))}

    containers, templates = [*artifacts.containers(objects)], [*later_images.in_templates(objects)]
    needs.always_pulled = kept(one["image"] for one in containers if _is_always_pulled(one))
    needs.pulled_later = kept(one["image"] for one in templates if _is_always_pulled(one)) - needs.always_pulled
    later = kept({*(one["image"] for one in templates), *later_images.in_settings(objects)})
    needs.optional = {str(Reference.parse(name)) for name in later}
    return {*cluster["cluster_bundle_images"], *kept(one["image"] for one in containers)}


def _is_always_pulled(container: Mapping[str, Any]) -> bool:
    default = "Always" if str(Reference.parse(container["image"])).endswith(":latest") else ""
    return (container.get("imagePullPolicy") or default) == "Always"


def _of_host(inventory: Inventory, host: str) -> set[str]:
    """The images of static pods that kubeadm does not know."""
    if host not in inventory.groups["control_plane"]:
        return set()
    patches = (inventory.value(host, "cluster_patches") or {}).values()
    read = [documents.load(one, limits.VARIABLE) if isinstance(one, str) else one for one in patches]
    found = {one["image"] for one in artifacts.containers(read)}
    if (virtual := virtual_ip.of(inventory.cluster)) and virtual.in_pods:
        found.add(inventory.value(host, "virtual_ip_image") or variables.role_defaults()["virtual_ip_image"])
    return found


def _configuration(inventory: Inventory, host: str, version: Version) -> str:
    """The fields of the ClusterConfiguration that change the names of images."""
    given = inventory.applied["cluster_configuration"]
    etcd, repository = find(given, "etcd.local"), given.get("imageRepository")
    if host in inventory.groups["etcd"]:
        etcd, repository = inventory.value(host, "cluster_etcd_local"), None
    repository = repository or inventory.cluster["cluster_image_repository"]

    def image(section: Mapping[str, Any] | None) -> dict[str, Any]:
        return {name: value for name, value in (section or {}).items() if name in ("imageRepository", "imageTag")}

    document = {
        "apiVersion": f"kubeadm.k8s.io/{versions.config_api(version)}",
        "kind": "ClusterConfiguration",
        "kubernetesVersion": f"v{version}",
        "etcd": {"local": image(etcd)},
        "dns": image(given.get("dns")),
    }
    return kubeadm_config.dump([document | ({"imageRepository": repository} if repository else {})])


def _list_images(kubeadm: str, configuration: str) -> list[str]:
    with tempfile.NamedTemporaryFile("w", dir=tools.scratch()) as file:
        print(configuration, file=file, flush=True)
        try:
            return tools.run([kubeadm, "config", "images", "list", f"--config={file.name}"]).split()
        except tools.Failed as error:
            action = "The controller must run Linux. Check cluster_configuration."
            problem = Problem(CLUSTER, "kubeadm config images list", str(error), "names", action, "KubeadmFailed")
            raise Refusal([problem]) from error


def _of_kubeadm(
    inventory: Inventory, host: str, version: Version, listed: Iterable[str], *, is_passed: bool
) -> set[str]:
    """Those of kubeadm's images that this host runs, and the sandbox image of its container runtime."""
    cluster = inventory.cluster
    is_external = cluster["cluster_etcd_topology"] == "external"
    skipped = kubeadm_config.skipped_phases(
        inventory.applied["cluster_configuration"], cluster["cluster_kubeadm_skip_phases"]
    )
    if host in inventory.groups["etcd"]:
        names = set() if is_passed else {"etcd", "pause"}
    elif host in inventory.groups["control_plane"]:
        names = {"kube-apiserver", "kube-controller-manager", "kube-scheduler", "pause", *["etcd"] * (not is_external)}
        # Before 1.31, kubeadm pulls the images of addons that it skips.
        names |= (
            {"coredns", "kube-proxy"}
            if version.minor < 31 and "ImagePull" not in cluster["cluster_kubeadm_ignore_preflight_errors"]
            else set()
        )
    else:
        names = {"pause"}
    if host not in inventory.groups["etcd"] and "addon" not in skipped:
        names |= {name for name in ("coredns", "kube-proxy") if f"addon/{name}" not in skipped}
    found = {image for image in listed if Reference.parse(image).path.rpartition("/")[2] in names}
    sandbox = inventory.value(host, "container_runtime_sandbox_image")
    return (
        found
        if is_passed
        else {*found, sandbox or versions.sandbox_image(version, cluster["cluster_image_repository"])}
    )

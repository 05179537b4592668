# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Everything that an inventory needs from outside. artifacts.yml, bundle.yml and the plans use this one list."""

from __future__ import annotations

import functools
import tempfile
from collections.abc import Callable, Collection, Iterable, Iterator, Mapping, Sequence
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
class Request:
    """The platforms and versions for which to list the downloads. The inventory does not say them.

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
    """The downloads that the controller and each host need.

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
        distinct = {
            (artifact.path, artifact.name, artifact.version, artifact.source): artifact
            for artifact in sorted(everything)
        }
        return sorted(distinct.values(), key=lambda artifact: (artifacts.KINDS.index(artifact.kind), artifact))


def collect(inventory: Inventory, request: Request, store: Store) -> Needs:
    """List all downloads. kubeadm and Helm name the images, so this runs them. They and charts come from the store."""
    needs = Needs()
    pod_images = _pod_images(inventory.cluster, _objects(inventory, request, store, needs), needs)
    required: set[str] = set()

    @functools.cache
    def list_kubeadm_images(version: Version, configuration: str) -> list[str]:
        cpu, first = tools.platform()[0], inventory.with_kubelet[0]
        kubeadm = software.release(inventory, first, "kubeadm", cpu, version)
        if {platform.architecture for platform in request.platforms.get(first, ())} != {cpu}:
            kubeadm = replace(kubeadm, sha256="")  # the checksum is for that host
        needs.hosts[CLUSTER].add(kubeadm)
        return _record_refusal(needs, lambda: _list_images(store.program(kubeadm), configuration))

    for host, platforms in request.platforms.items():
        host_artifacts = needs.hosts[host] = set()
        is_node = host in inventory.with_kubelet and host not in inventory.groups["etcd"]
        images, passing, for_restores = _host_images(inventory, request, host, list_kubeadm_images)
        if is_node:
            images |= _normalized(pod_images)
        required |= images | passing
        needs.for_restores |= for_restores
        images |= for_restores
        if is_node:
            images |= needs.optional
        needs.passing[host] = passing - images
        for platform in platforms:
            host_artifacts |= {Artifact(IMAGE, name, architecture=platform.architecture) for name in images | passing}
            host_artifacts.update(_host_software(inventory, request, host, platform))
    needs.for_restores -= required
    needs.optional = (needs.optional - required) | needs.for_restores
    return needs


def _normalized(images: Iterable[str]) -> set[str]:
    return {str(Reference.parse(name)) for name in images}


def _host_images(
    inventory: Inventory, request: Request, host: str, list_kubeadm_images: Callable[[Version, str], list[str]]
) -> tuple[set[str], set[str], set[str]]:
    """Return the system images that a host keeps, those for the steps of an upgrade, and those for a restore."""
    lasting: set[str] = set()
    passing = set(request.etcd_images.get(host, ()))
    for_restores: set[str] = set()
    if host in inventory.with_kubelet:
        lasting |= _extra_static_pod_images(inventory, host)
        for version in (*request.versions, *request.between):
            all_images = list_kubeadm_images(version, _configuration(inventory, host, version))
            is_intermediate = version in request.between
            images = _kubeadm_images(inventory, host, version, all_images, is_intermediate=is_intermediate)
            if is_intermediate:
                passing |= images
            else:
                lasting |= images
                for_restores |= {restore_tool.image_for(name) for name in images}
    return _normalized(lasting), _normalized(passing), _normalized(for_restores)


def _host_software(inventory: Inventory, request: Request, host: str, platform: Platform) -> Iterator[Artifact]:
    """Yield the packages and programs of a host."""
    cpu = platform.architecture
    for version in request.versions:
        yield from software.packages(inventory, host, platform, version)
        yield from software.programs(inventory, host, cpu, version).values()
    if host not in inventory.groups["control_plane"]:
        return
    for version in request.between:
        programs = software.programs(inventory, host, cpu, version).values()
        packages = software.packages(inventory, host, platform, version)
        yield from (artifact for artifact in (*programs, *packages) if artifact.name == "kubeadm")
    if request.releases:
        checksums = inventory.value(host, "cluster_checksums") or {}
        yield artifacts.helm(inventory.cluster, cpu, sha256=checksums.get("helm", ""))


def _record_refusal(needs: Needs, function: Callable[[], list[Any]]) -> list[Any]:
    """Call the function. If it refuses, add its problems to ``needs``, and return an empty list."""
    try:
        return function()
    except Refusal as refusal:
        needs.problems += refusal.problems
        return []


def _objects(inventory: Inventory, request: Request, store: Store, needs: Needs) -> Sequence[Mapping[str, Any]]:
    """Return the objects of all manifests and charts, and add their downloads to ``needs``."""
    return [
        *_network_objects(inventory, request, store, needs),
        *_manifest_objects(inventory, store, needs),
        *_chart_objects(inventory, request, store, needs),
    ]


def _network_objects(inventory: Inventory, request: Request, store: Store, needs: Needs) -> Iterator[Mapping[str, Any]]:
    sources: list[pod_network.Source] = []
    for version in request.networks:
        sources += manifests.sources({**inventory.cluster, "cluster_kubernetes_version": version})
    for source in dict.fromkeys(inventory.manifests_of_role() or sources):
        paths = [source.place]
        if source.is_url:
            manifest = artifacts.manifest(source.place, source.checksum)
            needs.hosts[CLUSTER].add(manifest)
            paths = _record_refusal(needs, lambda: [store.file(manifest)])  # noqa: B023, it runs at once
        files, problems = manifests.read_all(
            [pod_network.Source(path, source.checksum) for path in paths], inventory.folder
        )
        for _path, content in files:
            yield from rendered.objects(content)
        needs.problems += problems


def _manifest_objects(inventory: Inventory, store: Store, needs: Needs) -> list[Mapping[str, Any]]:
    objects: list[Mapping[str, Any]] = []
    for entry in inventory.manifests:
        try:
            objects += reading.read(entry, inventory.reader(), store.manifest).objects
        except Refusal as refusal:
            # With a finished bundle, only a run that applies the entry refuses it. It must not stop a repair.
            if store.online:
                needs.problems += refusal.problems
            continue
        if entry.is_url and entry.state != ABSENT:
            needs.hosts[CLUSTER].add(artifacts.manifest(entry.source, entry.checksum))
    return objects


def _chart_objects(inventory: Inventory, request: Request, store: Store, needs: Needs) -> Iterator[Mapping[str, Any]]:
    helm = Helm(inventory.cluster, store)
    for release in request.releases:
        if release.state == ABSENT:
            continue
        needs.hosts[CLUSTER].add(artifacts.helm(inventory.cluster, *tools.platform()))
        if not release.path:
            needs.hosts[CLUSTER].add(artifacts.chart(release))
        yield from _record_refusal(needs, functools.partial(helm.objects, release, str(request.versions[-1])))


def _pod_images(cluster: Mapping[str, Any], objects: Sequence[Mapping[str, Any]], needs: Needs) -> set[str]:
    """Return the images that all nodes must have. Those that a program may start later go to ``needs.optional``."""

    def not_skipped(names: Iterable[str]) -> set[str]:
        skipped = cluster["cluster_bundle_skip_images"]
        return {name for name in names if not any(map(Reference.parse(name).matches, skipped))}

    def images_of(containers: Iterable[Mapping[str, Any]]) -> set[str]:
        return not_skipped(container["image"] for container in containers)

    containers, templates = [*artifacts.containers(objects)], [*later_images.in_templates(objects)]
    needs.always_pulled = images_of(filter(_is_always_pulled, containers))
    needs.pulled_later = images_of(filter(_is_always_pulled, templates)) - needs.always_pulled
    needs.optional = _normalized(images_of(templates) | not_skipped(later_images.in_settings(objects)))
    return {*cluster["cluster_bundle_images"], *images_of(containers)}


def _is_always_pulled(container: Mapping[str, Any]) -> bool:
    default = "Always" if str(Reference.parse(container["image"])).endswith(":latest") else ""
    return (container.get("imagePullPolicy") or default) == "Always"


def _extra_static_pod_images(inventory: Inventory, host: str) -> set[str]:
    """Return the images of static pods that kubeadm does not know."""
    if host not in inventory.groups["control_plane"]:
        return set()
    patches = (inventory.value(host, "cluster_patches") or {}).values()
    parsed = [documents.load(patch, limits.VARIABLE) if isinstance(patch, str) else patch for patch in patches]
    images = {container["image"] for container in artifacts.containers(parsed)}
    if (virtual := virtual_ip.of(inventory.cluster)) and virtual.in_pods:
        images.add(inventory.value(host, "virtual_ip_image") or variables.role_defaults()["virtual_ip_image"])
    return images


def _configuration(inventory: Inventory, host: str, version: Version) -> str:
    """Return a ClusterConfiguration with only the fields that change the names of images."""
    configuration = inventory.applied["cluster_configuration"]
    etcd, repository = find(configuration, "etcd.local"), configuration.get("imageRepository")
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
        "dns": image(configuration.get("dns")),
    }
    if repository:
        document["imageRepository"] = repository
    return kubeadm_config.dump([document])


def _list_images(kubeadm: str, configuration: str) -> list[str]:
    with tempfile.NamedTemporaryFile("w", dir=tools.scratch()) as file:
        print(configuration, file=file, flush=True)
        try:
            return tools.run([kubeadm, "config", "images", "list", f"--config={file.name}"]).split()
        except tools.Failed as error:
            action = "The controller must run Linux. Check cluster_configuration."
            problem = Problem(
                CLUSTER, "kubeadm config images list", str(error), "a list of images", action, "KubeadmFailed"
            )
            raise Refusal([problem]) from error


def _kubeadm_images(
    inventory: Inventory, host: str, version: Version, all_images: Iterable[str], *, is_intermediate: bool
) -> set[str]:
    """Return those of kubeadm's images that this host runs, and the sandbox image of its container runtime."""
    cluster = inventory.cluster
    skipped = kubeadm_config.skipped_phases(
        inventory.applied["cluster_configuration"], cluster["cluster_kubeadm_skip_phases"]
    )
    if host in inventory.groups["etcd"]:
        names = set() if is_intermediate else {"etcd", "pause"}
    elif host in inventory.groups["control_plane"]:
        names = {"kube-apiserver", "kube-controller-manager", "kube-scheduler", "pause"}
        if cluster["cluster_etcd_topology"] != "external":
            names.add("etcd")
        # Before 1.31, kubeadm pulls the images of addons that it skips.
        if version.minor < 31 and "ImagePull" not in cluster["cluster_kubeadm_ignore_preflight_errors"]:
            names |= {"coredns", "kube-proxy"}
    else:
        names = {"pause"}
    if host not in inventory.groups["etcd"] and "addon" not in skipped:
        names |= {name for name in ("coredns", "kube-proxy") if f"addon/{name}" not in skipped}
    images = {image for image in all_images if Reference.parse(image).path.rpartition("/")[2] in names}
    sandbox = inventory.value(host, "container_runtime_sandbox_image")
    if not is_intermediate:
        images.add(sandbox or versions.sandbox_image(version, cluster["cluster_image_repository"]))
    return images

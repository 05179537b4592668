# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The steps that upgrade a running cluster, or the reasons to refuse it.

Pure. If etcd is too old for its next minor version, each member first restarts with a newer patch release. Then etcd
hosts are upgraded, and go straight to the target version. Control planes go through every minor version, one
host at a time. Kubelets follow when all API servers have the target version, so each node is drained once. They may be
three minor versions older than the API server until then (two before 1.28). This also limits how far one run goes.
A host gets a new container runtime in the same step as its kubelet, also if only the runtime changes.

Source: Kubernetes' version skew policy; cmd/kubeadm/app/phases/upgrade of 1.36.
"""

from __future__ import annotations

from collections.abc import Collection, Iterable, Mapping
from dataclasses import dataclass, field, replace
from typing import Any

from ansible_collections.kubeadm.ha.plugins.module_utils._common import versions
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER, Problem, grouped, listed
from ansible_collections.kubeadm.ha.plugins.module_utils._common.versions import Version
from ansible_collections.kubeadm.ha.plugins.module_utils._etcd import external as external_etcd
from ansible_collections.kubeadm.ha.plugins.module_utils._etcd import static_pod as etcd_pod
from ansible_collections.kubeadm.ha.plugins.module_utils._etcd.client import Member
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm.control_plane import ETCD_FOLDER, Difference
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm.values import find
from ansible_collections.kubeadm.ha.plugins.module_utils._pki import files as pki
from ansible_collections.kubeadm.ha.plugins.module_utils._runtime import container_runtimes, runtime_releases

from ..._frame import drain_order, rolling
from ..._health import checks as health
from ..._health import drift, restarts, standby
from ..._health.finding import State
from ..._input import installation, runtimes
from ..._input.wanted import Wanted
from ..._state import conflicts, etcd_views
from ..._state.findings import FAIL, WARN, Finding, each
from ..._state.observation import Observation
from ..._subjects import pools
from ..._subjects.bundle import downloads, software
from ..._subjects.control_plane import etcd_hosts, etcd_versions, removed_settings, settings
from ..._subjects.hosts import machine_checks
from . import new_version
from .protections.plan import Protections

MOST_ROUNDS = 3
"""How many minor versions one run can cross: as many as a kubelet may be older than its API server."""

# By the first Kubernetes minor with a new minor of etcd: the release that the members must have before.
ETCD_BEFORE = {34: etcd_versions.BEFORE_NEXT_MINOR[3, 5], 37: etcd_versions.BEFORE_NEXT_MINOR[3, 6]}
# The image of etcd's own releases. Kubernetes 1.31 to 1.33 have no newer one than 3.5.24.
_ETCD_IMAGE = "quay.io/coreos/etcd"
# Only these machine checks can fail because of an upgrade.
_MACHINE_CHECKS = ("SystemVerification", "DiskSpace")


@dataclass(frozen=True)
class Ask:
    """The options of an upgrade.

    Attributes:
        releases: patch releases of the minor versions between, by minor.
        batch: how many workers are upgraded at once, a number or a percentage; empty for ``batches.merging``.
        etcd_image: with which members restart if they are too old for the next minor version of etcd; empty for that
            of etcd's own releases.
        max_nodes: after how many drained nodes the run ends; empty for all.
    """

    releases: Mapping[int, Version] = field(default_factory=dict)
    batch: str = ""
    etcd_image: str = ""
    max_nodes: str = ""


@dataclass
class Upgrade(rolling.Rolling):
    """The plan of an upgrade.

    Attributes:
        current: the oldest version of a control plane; None if it is unknown.
        between: minor versions on the way whose patch release is not known yet.
        path: the versions that control planes go through; empty if they have the target version.
        rounds: for each of them, the control planes that are upgraded to it.
        kubelets: hosts whose kubelet is upgraded, with its version before, from the node.
        etcd: etcd hosts that are upgraded, in this order, with the Kubernetes version that they were installed for.
        etcd_images: hosts whose etcd member first restarts with a newer patch release, in this order, with its image.
        runtimes: hosts whose container runtime is upgraded, with its release before. They are also in ``kubelets`` or
            in ``etcd``.
        network_hosts: hosts whose pod of the pod network is replaced.
        kube_vip: by host, the options of the module ``kube_vip_upgrade``.
        protections: those of a new cluster that this one lacks.
    """

    current: Version | None = None
    between: list[int] = field(default_factory=list)
    path: list[Version] = field(default_factory=list)
    rounds: list[list[str]] = field(default_factory=list)
    kubelets: dict[str, str] = field(default_factory=dict)
    etcd: dict[str, str] = field(default_factory=dict)
    etcd_images: dict[str, str] = field(default_factory=dict)
    runtimes: dict[str, str] = field(default_factory=dict)
    network_hosts: list[str] = field(default_factory=list)
    kube_vip: dict[str, dict[str, Any]] = field(default_factory=dict)
    protections: Protections = field(default_factory=Protections)

    def affects_etcd(self, wanted: Wanted) -> bool:
        """Whether etcd members or API servers can restart. A new CRI-O creates all pods of its host again."""
        return bool(self.path or self.etcd or self.runtimes.keys() & wanted.control_plane)


def decide(wanted: Wanted, seen: Mapping[str, Observation | None], ask: Ask) -> Upgrade:
    """Plan the upgrade of the hosts in scope to the wanted version.

    Args:
        wanted: the cluster that the inventory describes.
        seen: the state of each checked host; None if it did not answer.
        ask: the user's options.
    """
    batch = ask.batch or "1"
    made, state = Upgrade(refusals=drain_order.check("upgrade", batch, ask.max_nodes)), State(wanted, seen)
    everyone, members, cluster = state.answered, state.members, rolling.begin(made, state)
    if cluster is None:
        return made
    _plan_runtimes(made, wanted, everyone)
    _plan_etcd_hosts(made, wanted, everyone, members)
    _plan_control_planes(made, wanted, cluster, ask)
    _plan_kubelets(made, state, cluster)
    rolling.take_turns(made, state, made.kubelets, batch, ask.max_nodes, begins_here=not made.path and not made.etcd)
    made.runtimes = {host: release for host, release in made.runtimes.items() if host not in made.order.later}
    made.refusals += _foreign(made, wanted)
    if made.path or made.kubelets or made.etcd:
        _check_cluster(made, state)
        _check_hosts(made, wanted, everyone)
        _check_runtimes(made, wanted, everyone, cluster)
        made.refusals += conflicts.unfinished_ca(everyone) + conflicts.etcd_alarms(members)
        drained = {made.names[host] for host in made.kubelets}
        rolling.check_budgets(made, cluster, drained, wanted.needs)
        made.refusals += removed_settings.check(cluster.settings, wanted.version)
    if made.path:
        made.warnings += removed_settings.check_etcd_tag(cluster.settings, wanted.version)
    _look_first(made, state)
    if made.affects_etcd(wanted):
        made.refusals += _check_etcd(made, state)
    if made.path or made.etcd.keys() & _old_etcd_hosts(wanted, everyone):
        _plan_old_members(made, wanted, everyone, members, ask.etcd_image)
    return made


def unknown_minors(state: State, ask: Ask) -> tuple[list[int], str]:
    """Return the minor versions on the way whose patch release is not known, and the host that asks for them."""
    made = Upgrade()
    if cluster := rolling.begin(made, state):
        _plan_control_planes(made, state.wanted, cluster, ask)
    return made.between, made.api_host


def _plan_runtimes(made: Upgrade, wanted: Wanted, looks: Mapping[str, Observation]) -> None:
    """Find the hosts whose container runtime is upgraded, and check that they can download it."""
    for host in sorted(wanted.scope & looks.keys()):
        runtime, look = wanted.runtime_of(host), looks[host]
        found = look.release_of(runtime)
        if runtime.differs(found, has_archives=look.machine.get("containerd_archives", False)):
            made.runtimes[host] = found or "unknown"
            made.refusals += runtimes.check_change(host, runtime, found)
            path = software.containerd_path(runtime.version)
            lacking = replace(look, unavailable={name: why for name, why in look.unavailable.items() if name == path})
            made.add(downloads.unavailable({host: lacking}), wanted.needs)


def _check_runtimes(made: Upgrade, wanted: Wanted, looks: Mapping[str, Observation], cluster: Observation) -> None:
    """Check that the container runtimes fit the target version of Kubernetes."""
    for host in sorted({*made.kubelets, *made.etcd}):
        runtime, look = wanted.runtime_of(host), looks[host]
        before = runtime.reported(look.release_of(runtime))
        if not runtime_releases.number(before):
            before = cluster.nodes.get(look.node_name, {}).get("runtime") or ""
        coming = runtime.version if runtime.version.count(".") == 2 else f"{runtime.version}.0"
        after = runtime.reported(coming) if host in made.runtimes else before
        if after.startswith(container_runtimes.CONTAINERD) and (release := runtime_releases.number(after)):
            version = container_runtimes.parse_version(release)
            made.refusals += container_runtimes.incompatible(host, runtime.name, version, wanted.version)
        # The new kubeadm runs on control planes before they get their new runtime.
        is_late = runtime.name == container_runtimes.CONTAINERD and any(host in hosts for hosts in made.rounds)
        made.warnings += container_runtimes.deprecated(host, before if is_late else after, wanted.version)


def _plan_etcd_hosts(
    made: Upgrade, wanted: Wanted, looks: Mapping[str, Observation], members: Collection[Member]
) -> None:
    """Find the etcd hosts that are upgraded. The leader is the last one, so that it changes only once."""
    roles = {member.name: member.leader for member in members}
    hosts = wanted.scope & (_old_etcd_hosts(wanted, looks) | (wanted.etcd & made.runtimes.keys()))
    for host in sorted(hosts, key=lambda host: (roles.get(looks[host].node_name, False), host)):
        before = looks[host].etcd.kubernetes
        version = versions.find(before)
        if looks[host].node_name not in roles:
            made.refusals.append(_no_member(host))
        elif version and version > wanted.version:
            made.refusals.append(_downgrade(host, "etcd host", version, wanted.version))
        else:
            made.etcd[host] = before or "unknown"


def _old_etcd_hosts(wanted: Wanted, looks: Mapping[str, Observation]) -> set[str]:
    """The etcd hosts that do not have the target version."""
    return {host for host in wanted.etcd & looks.keys() if looks[host].etcd.kubernetes != str(wanted.version)}


def _plan_control_planes(made: Upgrade, wanted: Wanted, cluster: Observation, ask: Ask) -> None:
    """Find the versions up to the target, and the control planes that need each one."""
    planes = cluster.versions.get("control_planes", {})
    running = {name: versions.find(planes.get(name)) for name in made.control_planes}
    recorded, proxy = (versions.find(cluster.versions.get(name)) for name in ("recorded", "kube_proxy"))
    unknown = sorted(name for name, version in running.items() if version is None)
    if unknown or recorded is None:
        made.refusals += [_unknown_version(name) for name in unknown or [CLUSTER]]
        return
    known = {name: version for name, version in running.items() if version}
    made.current, newest = min(*known.values(), recorded), max(*known.values(), recorded)
    if newest > wanted.version:
        made.refusals.append(_downgrade(CLUSTER, "control planes", newest, wanted.version))
        return
    hosts = {name: host for host, name in _hosts(made, wanted).items()}
    if made.current == wanted.version:
        # The last step of the last control plane upgrades kube-proxy, and may have been interrupted.
        if proxy and proxy < wanted.version:
            made.path, made.rounds = [wanted.version], [[made.api_host]]
        return
    between = range(made.current.minor + 1, wanted.version.minor)
    # An earlier run may have got to a later patch release.
    releases = {
        minor: max(
            version for version in (ask.releases.get(minor), *known.values()) if version and version.minor == minor
        )
        for minor in between
        if minor in ask.releases
    }
    made.between = [minor for minor in between if minor not in releases]
    made.refusals += missing_releases(made.between) + _too_far(made.current, wanted.version)
    made.path = [*releases.values(), wanted.version]
    for version in made.path:
        late = {name for name, own in known.items() if own < version}
        # The others are upgraded to the version in kubeadm's record, so the first host must complete its upgrade to it.
        names = late if recorded >= version else {*known}
        made.rounds.append(sorted(hosts[name] for name in names if name in hosts))


def _plan_kubelets(made: Upgrade, state: State, cluster: Observation) -> None:
    """Find the kubelets that are upgraded, and nodes that the target version leaves behind."""
    wanted = state.wanted
    for name, node in sorted(cluster.nodes.items()):
        version = versions.find(node["kubelet"])
        if version is None:
            continue
        found = made.warnings if name in made.dead and not node["ready"] else made.refusals
        if version > wanted.version:
            found.append(_downgrade(f"node {name}", "kubelet", version, wanted.version))
        elif rule := versions.kubelet_rule(version, wanted.version):
            problem = _left_behind(name, version, wanted.version, rule)
            found.append(replace(problem, action=pools.NEW_MACHINES) if "pool" in node else problem)
    made.warnings += pools.outdated_images(cluster, made.current or wanted.version, wanted.version)
    for host in sorted(wanted.scope & made.names.keys()):
        node = cluster.nodes.get(made.names[host])
        if (problems := rolling.without_node(state, host)) or node is None:
            made.refusals += problems
        # After an interruption, a node may report the new version before its last steps.
        elif node["kubelet"] != f"v{wanted.version}" or node.get("drained") or host in made.runtimes:
            made.kubelets[host] = node["kubelet"] or "unknown"


def _check_cluster(made: Upgrade, state: State) -> None:
    """Check that the run includes all hosts that it needs, and that their nodes are Ready."""
    wanted, looks = state.wanted, state.answered
    lagging = {
        "ControlPlaneLeftOut": ("control planes", {host for hosts in made.rounds for host in hosts}),
        "EtcdHostLeftOut": ("etcd hosts", _old_etcd_hosts(wanted, looks) if made.path else set()),
    }
    made.refusals += [
        Problem(
            host=CLUSTER,
            subject="--limit",
            found=f"{listed(sorted(hosts - wanted.scope))} left out, with an older version",
            expected=f"all {kind} in the run, or all of them at {wanted.version}",
            action=f"Run without --limit, or with --limit {'etcd:' if wanted.etcd else ''}control_plane first.",
            code=code,
        )
        for code, (kind, hosts) in lagging.items()
        if hosts - wanted.scope
    ]
    if made.path or made.runtimes.keys() & wanted.control_plane:
        made.refusals += rolling.missing_control_planes(made, state)
    elif made.kubelets.keys() & wanted.control_plane:  # a new kubelet restarts the static pods of its host
        made.refusals += rolling.missing_control_planes(made, state, awaited=made.control_planes)
    ready = {*made.nodes}
    for host in made.kubelets:
        if host in wanted.workers and looks[host].node_name not in ready:
            made.warnings.append(rolling.not_ready(looks[host].node_name))


def _look_first(made: Upgrade, state: State) -> None:
    """Refuse what misleads the upgrade, and changes by hand that kubeadm undoes when it writes the manifests."""
    rewritten = {host for hosts in made.rounds for host in hosts}
    misleading = health.problems(state, [drift.config_maps, drift.role_labels], state.answered)
    if any(problem.subject.endswith(settings.KUBEADM_CONFIG) for problem in misleading):
        made.refusals = [problem for problem in made.refusals if problem.code != "UnknownVersion"]
    findings = [Finding(FAIL, problem, ignorable="cluster-info" in problem.subject) for problem in misleading]
    restarted = {*rewritten, *made.kubelets, *made.etcd}
    for problem in health.problems(state, [drift.stray_manifests, *restarts.HOST_CHECKS], restarted):
        findings.append(Finding(FAIL if problem.code != "ChangedHost" else WARN, problem))
    for problem in health.problems(state, [drift.changed_by_hand], rewritten):
        loses_data = settings.lost_encryption(problem.host, [Difference(problem.subject, problem.found, "")])
        findings.append(Finding(FAIL, problem, ignorable=not loses_data and problem.subject != ETCD_FOLDER))
    findings += each(FAIL, health.problems(state, [drift.kubelets_by_hand], {*rewritten, *made.kubelets}))
    for problem in new_version.surprises(state, rewritten):
        undoes_static_pod = problem.code == "ChangedByHand" and problem.host != CLUSTER
        findings.append(Finding(FAIL if undoes_static_pod else WARN, problem))
    findings += each(FAIL, new_version.replaced_coredns(state.answered[made.api_host], made.path))
    findings += standby.before_api_server_restarts(state, rewritten)
    rolling.look_first(made, state, findings, {made.names[host] for host in made.kubelets})


def _check_etcd(made: Upgrade, state: State) -> list[Problem]:
    """Unhealthy members, and versions of an etcd outside of the inventory that the target does not support."""
    wanted, looks = state.wanted, state.answered
    if wanted.foreign_etcd:
        views = {host: look.external_etcd for host, look in looks.items() if look.external_etcd}
        refusals, warnings = external_etcd.judge(
            views, wanted.version, endpoints=wanted.foreign_etcd.get("endpoints", [])
        )
        made.warnings += warnings
        return refusals
    return rolling.unhealthy_members(state) + etcd_views.broken_links(looks, wanted.scope)


def _plan_old_members(
    made: Upgrade, wanted: Wanted, looks: Mapping[str, Observation], members: Collection[Member], image: str
) -> None:
    """Find members that need a newer patch release before the next minor version of etcd. The leader is the last one.

    Args:
        image: from the user; empty for that of etcd's own releases.
    """
    scope = wanted.scope & (wanted.etcd or wanted.control_plane) & looks.keys()
    hosts = {looks[host].node_name: host for host in scope}
    tag = find(settings.load(looks[made.api_host].settings.get("cluster", "")), "etcd.local.imageTag")
    for member in sorted(members, key=lambda member: (member.leader, member.name)):
        running = etcd_pod.numbers(member.version)
        own = wanted.etcd_of(hosts.get(member.name, "")).image_tag if wanted.external_etcd else tag
        if etcd_pod.numbers(str(own or ""))[:2] == running[:2]:
            continue  # the user's tag keeps it at its minor version
        for minor, release in ETCD_BEFORE.items():
            if wanted.version.minor < minor or not release[:2] <= running < release:
                continue
            needed = ".".join(map(str, release))
            finding = Finding(FAIL, _old_etcd(member, needed))
            errors, warnings = machine_checks.sort_out([finding], {member.name}, wanted.needs)
            made.warnings += warnings
            if not errors or member.name not in hosts:
                made.refusals += errors
                continue
            made.etcd_images[hosts[member.name]] = image or etcd_image(release)
            if image and not release <= etcd_pod.numbers(etcd_pod.version_of(image)) < (release[0], release[1] + 1):
                made.refusals.append(_wrong_image(image, needed))


def etcd_image(release: tuple[int, ...]) -> str:
    return f"{_ETCD_IMAGE}:v{'.'.join(map(str, release))}"


def _old_etcd(member: Member, needed: str) -> Problem:
    """A member that has to get a newer patch release before the next minor version of etcd."""
    return Problem(
        host=member.name,
        subject="etcd member",
        found=f"version {member.version}",
        expected=f"{needed} or later, before an upgrade to the next minor version of etcd",
        action="Include its host in the inventory and in the run, which then restarts the member with this version.",
        code="EtcdVersion",
    )


def _wrong_image(image: str, needed: str) -> Problem:
    expected = f"an image of etcd {needed} or a later patch release, with this version as its tag"
    return Problem(CLUSTER, "upgrade_etcd_image", image, expected, "Correct it.", "InvalidVariable")


def _check_hosts(made: Upgrade, wanted: Wanted, looks: Mapping[str, Observation]) -> None:
    """Check the hosts for the new version: kernel, control groups, disk space, and the source of its programs."""
    with_new_pods = {one for hosts in made.rounds for one in hosts}
    for host in sorted({*made.etcd, *made.kubelets, *with_new_pods} & looks.keys()):
        look, settings = looks[host], wanted.installations.get(host, installation.Installation())
        candidate = machine_checks.Candidate(
            host, look.node_name, look.address, look.machine, control_plane=host in wanted.control_plane
        )
        unit = etcd_hosts.kubelet_unit(look) if host in made.etcd else look.kubelet_unit
        findings = machine_checks.check_node(candidate, wanted.version, wanted.needs)
        lasting = [finding for finding in findings if finding.problem.code in _MACHINE_CHECKS]
        if host in with_new_pods or host in made.etcd:
            # A kubelet that needs space deletes the images of a stopped pod, which then may not start again.
            lasting = [replace(one, status=FAIL) if one.problem.code == "DiskSpace" else one for one in lasting]
        made.add(lasting, wanted.needs)
        if host in made.kubelets:
            made.refusals += removed_settings.check_kubelet(host, look.kubelet, wanted.version)
        made.refusals += installation.check_kubelet_files(host, unit) or installation.check_new_node(
            host, settings, wanted.version, look.programs, unit, look.package_manager
        )
        if settings.method == installation.EXISTING and len(made.path) > 1 and host in wanted.control_plane:
            made.refusals.append(
                Problem(
                    host=host,
                    subject="cluster_install_method",
                    found=f"existing, and a way over {', '.join(map(str, made.path))}",
                    expected="one minor version at a time, as the host has one kubeadm",
                    action=f"Set cluster_kubernetes_version to {made.path[0]}, and install its programs.",
                    code="ConflictingVariables",
                )
            )


def missing_releases(minors: Iterable[int]) -> list[Problem]:
    """Minor versions on the way whose patch release is not known."""
    return [
        Problem(
            host=CLUSTER,
            subject="upgrade_versions",
            found=f"no release of 1.{minor}, which control planes have to go through",
            expected="one, as the download server does not name its newest release",
            action=f"Add it, such as upgrade_versions: [1.{minor}.0].",
            code="MissingVariable",
        )
        for minor in minors
    ]


def _too_far(current: Version, target: Version) -> list[Problem]:
    """More minor versions than one run crosses. Usually, the version skew of the kubelets is refused first."""
    if target.minor - current.minor <= MOST_ROUNDS:
        return []
    nearest = f"1.{current.minor + MOST_ROUNDS}"
    found = f"{target}, from {current}"
    expected = f"at most {MOST_ROUNDS} minor versions in one run"
    action = f"Set it to the newest release of {nearest} first."
    return [Problem(CLUSTER, "cluster_kubernetes_version", found, expected, action, "KubeletVersion")]


def _hosts(made: Upgrade, wanted: Wanted) -> dict[str, str]:
    """Node names of all hosts that the inventory has as control planes."""
    return {host: made.names.get(host) or wanted.node_name(host) for host in wanted.control_plane}


def _foreign(made: Upgrade, wanted: Wanted) -> list[Problem]:
    """Control planes that no run can upgrade, as the inventory does not have them."""
    unknown = sorted({*made.control_planes} - {*_hosts(made, wanted).values()}) if made.path else []
    return [
        Problem(
            host=f"node {name}",
            subject="inventory",
            found="no host for this control plane",
            expected="every control plane in it",
            action="Add the host to the inventory. If it no longer exists, remove_node.yml removes its node.",
            code="NotInInventory",
        )
        for name in unknown
    ]


def _no_member(host: str) -> Problem:
    action = "Run site.yml with the cluster's present version first, or leave the host out with --limit."
    return Problem(host, "etcd member", "none", "a member of the cluster", action, "NoEtcdMember")


def _unknown_version(host: str) -> Problem:
    return Problem(
        host=host,
        subject="version of the control plane",
        found="no pods of kube-apiserver, kube-controller-manager and kube-scheduler with a release's tag"
        if host != CLUSTER
        else "none in the ConfigMap kube-system/kubeadm-config",
        expected="a release of the form v1.x.y",
        action="If the host has just joined, wait two minutes. Otherwise, see the image tags of its static pods.",
        code="UnknownVersion",
    )


def _downgrade(host: str, subject: str, found: Version, target: Version) -> Problem:
    action = "Set cluster_kubernetes_version to this version or a later one. For a rollback, use recover.yml."
    return Problem(host, subject, f"version {found}", f"{target} or older", action, "Downgrade")


def _left_behind(name: str, kubelet: Version, target: Version, rule: str) -> Problem:
    nearest = next(
        minor
        for minor in range(target.minor, kubelet.minor - 1, -1)
        if versions.kubelet_rule(kubelet, Version(minor, 0)) is None
    )
    return Problem(
        host=f"node {name}",
        subject="kubelet",
        found=f"version {kubelet}",
        expected=rule,
        action=f"Upgrade the cluster to 1.{nearest} first, with this node.",
        code="KubeletVersion",
    )


def _changes(wanted: Wanted, made: Upgrade, host: str, kubelet: str, before: str) -> str:
    """The versions that change on a host, for the printed plan."""
    runtime, before = wanted.runtime_of(host), before.removeprefix("v")
    changes = [f"{runtime.name} {made.runtimes[host]} -> {runtime.version}"] if host in made.runtimes else []
    if before != str(wanted.version) or not changes:
        changes.append(f"{kubelet} {before} -> {wanted.version}")
    return ", ".join(changes)


def text(wanted: Wanted, made: Upgrade) -> str:
    """The printed plan: the versions, what restarts on each host, and the warnings."""
    cluster = f", cluster {pki.cluster_id(made.ca)}" if made.ca else ""
    lines = [f"Upgrade to Kubernetes {versions.described(wanted.version)}{cluster}"]
    if made.path:
        lines[0] += f", from {made.current}"
        lines += [f"  control planes, one at a time: {' -> '.join(map(str, made.path))}"]
    if made.etcd_images:
        images = ", ".join(sorted({*made.etcd_images.values()}))
        lines.append(f"  first, etcd restarts with {images}, one member at a time: {', '.join(made.etcd_images)}")
    rows = [(host, _changes(wanted, made, host, "kubelet and etcd restart,", old)) for host, old in made.etcd.items()]
    for host in sorted({*made.kubelets, *(one for hosts in made.rounds for one in hosts)}):
        steps = [str(version) for version, hosts in zip(made.path, made.rounds) if host in hosts]
        pods = "control plane pods" if wanted.external_etcd else "etcd and control plane pods"
        restarts = [f"{pods} restart for {', '.join(steps)}"] if steps else []
        if host in made.kubelets:
            restarts.append(f"drained once, {_changes(wanted, made, host, 'kubelet', made.kubelets[host])}")
            if host in wanted.control_plane:
                restarts[-1] += ", which can restart the static pods"
        rows.append((host, "; then ".join(restarts)))
    rows = grouped(dict(rows))
    width = max((len(host) for host, _steps in rows), default=0)
    lines += [f"  {host:<{width}}  {steps}" for host, steps in rows]
    has_other_steps = made.order.resumed or made.network_hosts or made.kube_vip or made.protections.brought
    if not (rows or made.refusals or has_other_steps):
        lines.append("  Nothing to do: every host of this run has this version.")
    lines += [] if made.refusals else made.protections.lines()
    return "\n".join([*lines, *rolling.closing_lines(made)])

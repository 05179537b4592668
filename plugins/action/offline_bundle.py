# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Lists what an inventory needs, downloads it into a bundle, and pushes its images. It contacts no host."""

from __future__ import annotations

import contextlib
import json
import os
from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import replace
from functools import partial
from typing import Any

from ansible.errors import AnsibleActionFail
from ansible.utils.display import Display

from ansible_collections.kubeadm.ha.plugins.module_utils._common import versions
from ansible_collections.kubeadm.ha.plugins.module_utils._common.files import read_text, write_atomic
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER, Problem, Refusal, report
from ansible_collections.kubeadm.ha.plugins.plugin_utils._frame import action, output
from ansible_collections.kubeadm.ha.plugins.plugin_utils._input.inventory import GROUPS, Inventory
from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations.bundle import bundle_options, requirements
from ansible_collections.kubeadm.ha.plugins.plugin_utils._subjects.bundle import (
    debs,
    needs,
    software,
    store,
    tools,
)
from ansible_collections.kubeadm.ha.plugins.plugin_utils._subjects.bundle.artifacts import (
    IMAGE,
    PACKAGE,
    Artifact,
    Platform,
)
from ansible_collections.kubeadm.ha.plugins.plugin_utils._subjects.bundle.registries import Registries

_Step = tuple[str, Callable[[], object]]
"""The name of a download or a push, and the function that does it."""


class ActionModule(action.PlanAction):
    """See plugins/modules/offline_bundle.py for options and return values."""

    OPTIONS = {
        "state": {"type": "str", "choices": ["listed", "present"], "default": "listed"},
        "systems": {"type": "list", "elements": "str", "default": []},
        "architectures": {"type": "list", "elements": "str", "default": []},
        "upgrade_from": {"type": "str", "default": ""},
        "versions": {"type": "list", "elements": "str", "default": []},
        "etcd_image": {"type": "str", "default": ""},
        "sources": {"type": "dict", "default": {}},
        "push": {"type": "bool", "default": False},
        "dest": {"type": "path"},
    }

    def plan(self, options: dict[str, Any], task_vars: Mapping[str, Any]) -> dict[str, Any]:
        hosts = sorted({host for group in GROUPS for host in task_vars["groups"].get(group, ())})
        inventory = Inventory.of_groups(hosts, task_vars, self._templar)
        action.refuse(action.input_problems(inventory))
        bundle_path = inventory.cluster["cluster_bundle"]
        makes_bundle = options["state"] == "present"
        problems = list(bundle_options.check(options, versions.parse(inventory.cluster["cluster_kubernetes_version"])))
        bundle_problems = list(
            requirements.check_input(inventory, options, task_vars.get("ansible_inventory_sources", ()))
        )
        if makes_bundle:
            problems += bundle_problems
        action.refuse(problems)
        options = {**options, "systems": options["systems"] or ["debian-12"]}

        # Even the list needs downloads, such as charts. A run that does not write the bundle keeps them in the cache.
        writes_bundle = makes_bundle and not self._task.check_mode
        try:
            folder = store.Store(bundle_path if writes_bundle else store.cache(), online=True, announce=_announce)
            request = bundle_options.to_request(inventory, options, partial(_newest_release, inventory, folder))
            needed = needs.collect(inventory, request, folder)
            if needed.problems:
                raise Refusal(needed.problems)
            if not makes_bundle:
                return self._list(needed.all(), options["dest"])
            bundle = folder if writes_bundle else store.Store(bundle_path, online=True)
            return self._make_bundle(inventory, options, needed, bundle)
        except Refusal as refusal:
            raise AnsibleActionFail(
                "\n".join(["The result is incomplete. Run again to continue.", *report((), refusal.problems)])
            ) from None

    def _list(self, artifacts: Sequence[Artifact], dest: str | None) -> dict[str, Any]:
        output.show_last(bundle_options.text(artifacts))
        records = bundle_options.as_records(artifacts)
        return {"changed": self._write_list(dest, records), "artifacts": records}

    def _write_list(self, path: str | None, records: list[dict[str, str]]) -> bool:
        """Write the list as JSON if the user has named a file, and return whether that changes the file."""
        text = json.dumps({"artifacts": records}, indent=2) + "\n"
        try:
            if not path or read_text(path) == text:
                return False
            if not self._task.check_mode:
                write_atomic(path, text.encode(), 0o644)
                output.show_last(f"The list is in {os.path.abspath(path)}.")
        except OSError as error:
            found = f"{path} ({error.strerror})"
            action.refuse([Problem(CLUSTER, "bundle_list", found, "a file to write", "Correct it.", "InvalidVariable")])
        return True

    def _make_bundle(
        self, inventory: Inventory, options: Mapping[str, Any], needed: needs.Needs, bundle: store.Store
    ) -> dict[str, Any]:
        """Download what the bundle lacks, and push its images to the mirrors if the user asks for it."""
        access = tools.Access.of(inventory.cluster)
        artifacts = needed.all()
        optional_images = requirements.optional_images(needed)
        paths_by_image: dict[str, list[str]] = {}
        for artifact in artifacts:
            if artifact.kind == IMAGE:
                paths_by_image.setdefault(artifact.name, []).append(artifact.path)
        missing_mirrors = list(requirements.without_mirror(paths_by_image.keys() - optional_images, access))
        if options["push"]:
            action.refuse(missing_mirrors)
        for problem in requirements.systems_without_apt(options["systems"]):
            output.warn(problem)

        supported = [artifact for artifact in artifacts if requirements.can_hold(artifact)]
        lacking = [artifact for artifact in supported if not bundle.has(artifact)]
        if self._task.check_mode:
            output.show_last(bundle_options.text(lacking))
        else:
            downloads = list(_downloads(supported, lacking, bundle, Registries(access, bundle), options["sources"]))
            optional = optional_images | requirements.optional_containerd(inventory)
            for left_out in _run_downloads(downloads, lacking, optional):
                lacking.remove(left_out)
                if left_out.kind == IMAGE:
                    paths_by_image[left_out.name].remove(left_out.path)
        pushed = self._push(paths_by_image, lacking, optional_images, access, bundle) if options["push"] else []

        megabytes = sum(entry["size"] for entry in bundle.files.values()) // 1_000_000
        changes = f"{len(bundle.fetched)} of them new"
        if options["push"]:
            changes += f", {len(pushed)} images pushed"
        output.show_last(f"The bundle {bundle.folder} has {len(bundle.files)} files with {megabytes} MB, {changes}.")
        return {
            "changed": bool(lacking or bundle.fetched or pushed),
            "artifacts": bundle_options.as_records(artifacts),
            "fetched": bundle.fetched,
            "pushed": pushed,
        }

    def _push(
        self,
        paths_by_image: Mapping[str, list[str]],
        lacking: Sequence[Artifact],
        optional_images: Mapping[str, str],
        access: tools.Access,
        bundle: store.Store,
    ) -> list[str]:
        """Copy the images to the mirrors, and return the names of those that a mirror did not have."""
        registries = Registries(access, bundle)
        # Check mode has not downloaded these, so it cannot compare them with the mirror.
        not_downloaded = {artifact.name for artifact in lacking} if self._task.check_mode else set()
        pushed = []

        def push(name: str) -> None:
            if problems := list(requirements.without_mirror([name], access)):
                raise Refusal(problems)
            if name in not_downloaded or registries.push(name, paths_by_image[name], check_mode=self._task.check_mode):
                pushed.append(name)

        pushes = [(f"push {name}", partial(push, name)) for name, paths in paths_by_image.items() if paths]
        _run_steps(pushes, {f"push {name}": advice for name, advice in optional_images.items()})
        return pushed


def _announce(name: str) -> None:
    Display().vv(f"Downloading {name}")


def _newest_release(inventory: Inventory, folder: store.Store, minor: int) -> str:
    """Return the release of a minor version that the bundle has already, or else the last one."""
    with contextlib.suppress(Refusal):
        server = software.setting(
            inventory, inventory.with_kubelet[0], "kubernetes_packages_release_url", "cluster_release_url"
        )
        for release in folder.releases():
            if release.minor == minor and folder.folder != store.cache():
                return str(release)
        return store.text_at(f"{server}/stable-1.{minor}.txt")
    return ""


def _downloads(
    artifacts: Sequence[Artifact],
    lacking: Sequence[Artifact],
    bundle: store.Store,
    registries: Registries,
    sources: Mapping[str, list[str]],
) -> Iterator[_Step]:
    """Yield a step for each lacking file or image, and one for all packages of each platform that lacks any."""
    for artifact in lacking:
        if artifact.kind == IMAGE:
            yield str(artifact), partial(registries.fetch, artifact)
        elif artifact.kind != PACKAGE:
            yield str(artifact), partial(bundle.file, artifact)
    platforms = {Platform(artifact.system, artifact.architecture) for artifact in lacking if artifact.kind == PACKAGE}
    for platform in sorted(platforms):
        names = {artifact.name for artifact in artifacts if artifact.path == platform.packages and not artifact.source}
        lines = sources.get(platform.system) or debs.sources(platform)
        yield f"packages {' '.join(platform)}", partial(debs.fetch, bundle, platform, names, lines)


def _run_downloads(
    downloads: Sequence[_Step], lacking: Sequence[Artifact], optional: Mapping[str, str]
) -> list[Artifact]:
    """Run the downloads, and return those that were not available. ``optional`` has their advice, by name."""
    advice_by_step = {str(artifact): optional[artifact.name] for artifact in lacking if artifact.name in optional}
    failed_steps = _run_steps(downloads, advice_by_step)
    return [artifact for artifact in lacking if str(artifact) in failed_steps]


def _run_steps(steps: Sequence[_Step], advice_by_optional_step: Mapping[str, str]) -> set[str]:
    """Do all that is possible, and report the errors together. Return the optional steps that have failed."""
    problems, failed = [], set()
    for number, (name, step) in enumerate(steps, start=1):
        Display().display(f"  {number} of {len(steps)}: {name}")
        try:
            step()
        except Refusal as refusal:
            if name in advice_by_optional_step:
                failed.add(name)
                for problem in refusal.problems:
                    advice = f"{problem.action} {advice_by_optional_step[name]}"
                    output.warn(replace(problem, action=advice))
            else:
                problems += refusal.problems
    if problems:
        raise Refusal(problems)
    return failed

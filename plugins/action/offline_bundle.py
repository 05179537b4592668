# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Lists what an inventory needs, downloads it into a bundle, and pushes its images. It contacts no host."""

from __future__ import annotations

import contextlib
import json
import os
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from dataclasses import replace
from functools import partial
from pathlib import Path
from typing import Any

from ansible.errors import AnsibleActionFail
from ansible.utils.display import Display

from ansible_collections.kubeadm.ha.plugins.module_utils._common import versions
from ansible_collections.kubeadm.ha.plugins.module_utils._common.files import read_text, write_atomic
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER, Problem, Refusal, report
from ansible_collections.kubeadm.ha.plugins.plugin_utils._input.inventory import GROUPS, Inventory
from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations import action, bundle_options
from ansible_collections.kubeadm.ha.plugins.plugin_utils._subjects.bundle import (
    debs,
    needs,
    software,
    store,
    tools,
    verification,
)
from ansible_collections.kubeadm.ha.plugins.plugin_utils._subjects.bundle.artifacts import (
    IMAGE,
    PACKAGE,
    Artifact,
    Platform,
    Reference,
)
from ansible_collections.kubeadm.ha.plugins.plugin_utils._subjects.bundle.registries import Registries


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
        cluster, downloads = inventory.cluster, options["state"] == "present"
        problems = [*bundle_options.check(options, versions.parse(cluster["cluster_kubernetes_version"]))]
        action.refuse(problems + [*_lacking(inventory, options, task_vars)] * downloads)
        options = {**options, "systems": options["systems"] or ["debian-12"]}
        writes = downloads and not self._task.check_mode
        try:
            folder = store.Store(
                cluster["cluster_bundle"] if writes else store.cache(), online=True, announce=_announce
            )
            listed = needs.collect(
                inventory, bundle_options.ask(inventory, options, partial(_newest, inventory, folder)), folder
            )
            if listed.problems:
                raise Refusal(listed.problems)
            everything = listed.all()
            if downloads:
                return self._bundle(
                    inventory,
                    options,
                    listed,
                    folder if writes else store.Store(cluster["cluster_bundle"], online=True),
                )
            Display().display(bundle_options.text(everything))
            records = bundle_options.as_records(everything)
            return {"changed": self._write(options["dest"], records), "artifacts": records}
        except Refusal as refusal:
            raise AnsibleActionFail(
                "\n".join(["The result is incomplete. Run again to continue.", *report((), refusal.problems)])
            ) from None

    def _write(self, path: str | None, records: list[dict[str, str]]) -> bool:
        text = json.dumps({"artifacts": records}, indent=2) + "\n"
        try:
            if not path or read_text(path) == text:
                return False
            if not self._task.check_mode:
                write_atomic(path, text.encode(), 0o644)
                Display().display(f"The list is in {os.path.abspath(path)}.")
        except OSError as error:
            found = f"{path} ({error.strerror})"
            action.refuse([Problem(CLUSTER, "bundle_list", found, "a file to write", "Correct it.", "InvalidVariable")])
        return True

    def _bundle(
        self, inventory: Inventory, options: Mapping[str, Any], needed: needs.Needs, folder: store.Store
    ) -> dict[str, Any]:
        access, listed, optional = tools.Access.of(inventory.cluster), needed.all(), _advice_by_image(needed)
        images: dict[str, list[str]] = {}
        for one in (one for one in listed if one.kind == IMAGE):
            images.setdefault(one.name, []).append(one.path)
        action.refuse([*_without_mirror(images.keys() - optional, access)] * options["push"])
        for system in sorted({*options["systems"]} - {*debs.SUITES}):
            found, advice = (
                f"{system}, whose packages a bundle cannot have",
                "Its hosts need their own repositories, or must have the packages.",
            )
            Display().warning(
                str(Problem(CLUSTER, "bundle_systems", found, "a system with apt", advice, store.MISSING))
            )
        wanted = [one for one in listed if one.kind != PACKAGE or one.system in debs.SUITES]
        lacking = [one for one in wanted if not folder.has(one)]
        pushed: list[str] = []
        if self._task.check_mode:
            Display().display(bundle_options.text(lacking))
        else:
            downloads = _downloads(wanted, lacking, folder, Registries(access, folder), options["sources"])
            failed = _each([*downloads], {str(one): optional[one.name] for one in lacking if one.name in optional})
            for one in [one for one in lacking if str(one) in failed]:
                lacking.remove(one)
                images[one.name].remove(one.path)
        if options["push"]:
            registries, absent = Registries(access, folder), {one.name for one in lacking if self._task.check_mode}

            def push(name: str) -> None:
                if problems := [*_without_mirror([name], access)]:
                    raise Refusal(problems)
                if name in absent or registries.push(name, images[name], check_mode=self._task.check_mode):
                    pushed.append(name)

            pushes = [(f"push {name}", partial(push, name)) for name, paths in images.items() if paths]
            _each(pushes, {f"push {name}": advice for name, advice in optional.items()})
        size = sum(entry["size"] for entry in folder.files.values()) // 1_000_000
        done = f"{len(folder.fetched)} of them new" + f", {len(pushed)} images pushed" * options["push"]
        Display().display(f"The bundle {folder.folder} has {len(folder.files)} files with {size} MB, {done}.")
        return {
            "changed": bool(lacking or folder.fetched or pushed),
            "artifacts": bundle_options.as_records(listed),
            "fetched": folder.fetched,
            "pushed": pushed,
        }


def _announce(name: str) -> None:
    Display().vv(f"Downloading {name}")


def _newest(inventory: Inventory, folder: store.Store, minor: int) -> str:
    """The release of a minor version that the bundle has already, or the last one."""
    with contextlib.suppress(Refusal):
        server = software.setting(
            inventory, inventory.with_kubelet[0], "kubernetes_packages_release_url", "cluster_release_url"
        )
        known = [str(one) for one in folder.releases() if one.minor == minor and folder.folder != store.cache()]
        return known[0] if known else store.text_at(f"{server}/stable-1.{minor}.txt")
    return ""


def _lacking(inventory: Inventory, options: Mapping[str, Any], task_vars: Mapping[str, Any]) -> Iterator[Problem]:
    folder = inventory.cluster["cluster_bundle"]
    if not folder:
        yield Problem(
            CLUSTER, "cluster_bundle", "none", "the folder to write", "Set it to an absolute path.", "MissingVariable"
        )
    if not options["systems"]:
        expected = f"those of the hosts, from {', '.join(bundle_options.SYSTEMS)}"
        yield Problem(
            CLUSTER, "bundle_systems", "none", expected, "Set it. This run contacts no host.", "MissingVariable"
        )
    path = Path(folder or "/").expanduser().resolve()
    for source in (Path(one).resolve() for one in task_vars.get("ansible_inventory_sources", ())):
        if path.is_relative_to(source) and not any(part.startswith(".") for part in path.relative_to(source).parts):
            advice = "Choose another folder. Ansible would read each file as an inventory."
            yield Problem(CLUSTER, "cluster_bundle", f"a folder in {source}", "one outside", advice, "InvalidVariable")
    yield from () if options["push"] else verification.conflicts(inventory)


def _without_mirror(images: Iterable[str], access: tools.Access) -> Iterator[Problem]:
    for registry in sorted({Reference.parse(name).registry for name in images} - {*access.mirrors}):
        found, expected = f"no mirror for {registry}", "one to which bundle_push can copy its images"
        yield Problem(CLUSTER, "cluster_registry_mirrors", found, expected, "Add your registry.", "MissingVariable")


def _downloads(
    wanted: Sequence[Artifact],
    lacking: Sequence[Artifact],
    folder: store.Store,
    registries: Registries,
    sources: Mapping[str, list[str]],
) -> Iterator[tuple[str, Callable[[], object]]]:
    for one in lacking:
        if one.kind != PACKAGE:
            yield str(one), partial(registries.fetch if one.kind == IMAGE else folder.file, one)
    for platform in sorted({Platform(one.system, one.architecture) for one in lacking if one.kind == PACKAGE}):
        names = {one.name for one in wanted if one.path == platform.packages and not one.source}
        lines = sources.get(platform.system) or debs.sources(platform)
        yield f"packages {' '.join(platform)}", partial(debs.fetch, folder, platform, names, lines)


def _advice_by_image(needed: needs.Needs) -> dict[str, str]:
    """For the warning if an optional image is not available."""
    advice = dict.fromkeys(needed.optional, "If no pod uses this image, add it to cluster_bundle_skip_images.")
    return advice | dict.fromkeys(needed.for_restores, "Without this image, etcd cannot be restored.")


def _each(steps: Sequence[tuple[str, Callable[[], object]]], optional: Mapping[str, str]) -> set[str]:
    """Do all that is possible, and report the errors together. Return the optional steps that have failed."""
    problems, failed = [], set()
    for number, (name, step) in enumerate(steps, start=1):
        Display().display(f"  {number} of {len(steps)}: {name}")
        try:
            step()
        except Refusal as refusal:
            if name in optional:
                failed.add(name)
                for one in refusal.problems:
                    advice = f"{one.action} {optional[name]}"
                    Display().warning(str(replace(one, action=advice)))
            else:
                problems += refusal.problems
    if problems:
        raise Refusal(problems)
    return failed

# SPDX-License-Identifier: GPL-3.0-or-later
"""The clusters from which test files start. Each is built on its first use, saved, and then loaded for each file."""

from __future__ import annotations

import contextlib
import datetime
import importlib.metadata
import inspect
import json
import os
import shutil
import tempfile
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from pathlib import Path
from unittest import mock

from kubelab import stack
from kubelab.errors import LabError
from kubelab.lab import Lab
from kubelab.saved import catalog, copies, images
from release import RELEASE
from support import INVENTORY, ROOT, STATE, lab, playbook, rewritten, succeed, wait_until_ready

CATALOG = catalog.Catalog(STATE)
RECIPE = Path("hosts", copies.RECIPE)


@dataclass(frozen=True)
class State:
    """A cluster, and the function that boots its hosts and builds it."""

    name: str
    build: Callable[[], object]

    @property
    def saved_name(self) -> str:
        """The name for `lab load`."""
        is_older = os.environ["KUBERNETES_VERSION"] != ":".join(RELEASE.offered)
        name = "-".join(["test", self.name, *stack.chosen()])
        return f"{name}-older" if is_older else name

    def ingredients(self) -> dict[str, object]:
        """Return all that decides what a build of this state gives."""
        shared, suite = Path(__file__).parent, Path(inspect.getfile(self.build)).parent
        sources = [Path(__file__), shared / "support.py"]
        if suite != shared:
            sources += shared.glob("*.py")
            sources += [path for path in suite.rglob("*") if not path.name.startswith("test_")]
        return {
            "the collection or the lab": catalog.code_digest(),
            "the code that builds it": catalog.digest(sources),
            "the version of Kubernetes": [os.environ["KUBERNETES_VERSION"], str(RELEASE.programs)],
            "a file in NETWORK_IMAGES": stack.fingerprint(),
            "the version of Ansible": importlib.metadata.version("ansible-core"),
            # A cluster of yesterday has missed its daily backup, and health.yml says so.
            "the day": datetime.datetime.now(datetime.UTC).date().isoformat(),
        }


def _build_stacked() -> None:
    lab("up", "--topology", "stacked")
    succeed(playbook())


def _build_hardened() -> None:
    lab("up", "--topology", "stacked")
    (INVENTORY / "group_vars/all/profile.yml").write_text("cluster_security_profile: hardened\n")
    succeed(playbook())


def boot_external_etcd() -> None:
    """Boot the topology without cp3 and w2. The quorum does not need them, and runs are faster without them."""

    def reduce(everything) -> None:
        del everything["children"]["control_plane"]["hosts"]["cp3"]
        del everything["children"]["workers"]["hosts"]["w2"]
        if stack.KUBE_VIP in stack.chosen():
            del everything["children"]["load_balancers"]

    lab("up", "lb1", "lb2", "etcd1", "etcd2", "etcd3", "cp1", "cp2", "w1")
    shutil.rmtree(INVENTORY)  # its files are links into the clone
    INVENTORY.mkdir()
    rewritten(INVENTORY, reduce, ROOT / "inventories/lab_external_etcd")


def _build_external_etcd() -> None:
    boot_external_etcd()
    succeed(playbook())


STATES = {
    "stacked": State("stacked", _build_stacked),
    "hardened": State("hardened", _build_hardened),
    "external_etcd": State("external_etcd", _build_external_etcd),
}


def load(state: State, say: Callable[[str], object] = print) -> None:
    """Replace the lab with a fresh copy of this state. Build the state first if it is missing or stale."""
    if reason := why_unusable(state):
        say(f"Building the state {state.saved_name}, because {reason}.")
        _build(state)
    # Also after a build, so that a test gets the same cluster whether or not it is the first one.
    lab("load", state.saved_name)


def why_unusable(state: State) -> str:
    """Return why the state has to be built, or an empty text."""
    if state.saved_name not in CATALOG.names():
        return "it was not saved yet"
    try:
        record, recipe = _read(state)
    except (LabError, OSError, ValueError):
        return "it is damaged, or was not built by the tests"
    if recipe["state"] != state.name:
        return f"it has the cluster of the state {recipe['state']}"
    for name, value in state.ingredients().items():
        if recipe["ingredients"].get(name) != value:
            return f"{name} has changed"
    return record.why_stale() if record.ready else "its cluster was not ready"


@contextlib.contextmanager
def building(state: State) -> Iterator[None]:
    """Let a test build this state's cluster itself. Save the result if that spares other files a build."""
    ingredients = state.ingredients()
    yield
    if why_unusable(state) and not imported_images(state):
        _save(state, ingredients, imported={})
        wait_until_ready()  # the hosts were frozen for some seconds


def imported_images(state: State) -> dict[str, list[str]]:
    """Return the images that were added to the saved state by hand, by host."""
    try:
        record, recipe = _read(state)
    except (LabError, OSError, ValueError):
        return {}
    added = {host: sorted(set(names) - set(recipe["own_images"])) for host, names in record.images.items()}
    return {host: names for host, names in added.items() if names}


def _read(state: State) -> tuple[catalog.Record, dict]:
    return CATALOG.record(state.saved_name), json.loads((CATALOG.folder(state.saved_name) / RECIPE).read_text())


def _build(state: State) -> None:
    ingredients, imported = state.ingredients(), imported_images(state)
    with mock.patch.dict(os.environ, LAB_BYTECODE="1"):
        if imported:
            _boot_with_images(state, imported)
        else:
            lab("down")
        state.build()
    _save(state, ingredients, imported)


def _boot_with_images(state: State, imported: dict[str, list[str]]) -> None:
    """Boot new hosts, and give them these images of the stale state."""
    with tempfile.TemporaryDirectory(dir=STATE) as folder:
        lab("load", state.saved_name, "--stale")
        images.export_to(Path(folder), Lab(), imported)
        lab("down")
        lab("up", *imported)
        images.import_from(Path(folder), Lab())


def _save(state: State, ingredients: dict[str, object], imported: dict[str, list[str]]) -> None:
    wait_until_ready()
    own_images = set().union(*images.names(Lab()).values()).difference(*imported.values())
    recipe = {"state": state.name, "ingredients": ingredients, "own_images": sorted(own_images)}
    (STATE / RECIPE).write_text(json.dumps(recipe, indent=2))
    lab("save", state.saved_name)

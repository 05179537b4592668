# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Sends a host the archives of those images that it lacks."""

from __future__ import annotations

import os
from collections.abc import Iterator
from typing import Any

from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER, Problem, Refusal
from ansible_collections.kubeadm.ha.plugins.plugin_utils._subjects.bundle.delivery import Delivering
from ansible_collections.kubeadm.ha.plugins.plugin_utils._subjects.bundle.store import MISSING

_BATCH_BYTES = 1_000_000_000  # the temporary folder can be on a small file system


class ActionModule(Delivering):
    """See plugins/modules/bundle_images.py for the options and results."""

    def deliver(self) -> dict[str, Any]:
        arguments = dict(self._task.args)
        paths = {_key(path): path for path in arguments.pop("files", None) or ()}
        if not paths:
            return self.call("bundle_images", arguments)
        store = self.store
        if any("names" not in store.files.get(path, {}) for path in paths.values()):
            action = "Set cluster_bundle, and use the paths in its index."
            raise Refusal([Problem(CLUSTER, "files", "other paths", "images of a bundle", action, MISSING)])
        images = {key: {"key": key, "names": store.files[path]["names"]} for key, path in paths.items()}
        # The first call has no archives, and only asks which images the host lacks.
        result = self.call("bundle_images", {**arguments, "images": list(images.values())})
        for batch in self._batches([paths[key] for key in result.get("lacking", ())]):
            if result.get("failed"):
                break
            archives = [
                {**images[_key(path)], "archive": self.send(store.place(path)), "sha256": store.files[path]["sha256"]}
                for path in batch
            ]
            imported = self.call("bundle_images", {**arguments, "images": archives, "exclusive": False})
            result = {**imported, "diff": [*result["diff"], *imported.get("diff", ())]}
        return result

    def _batches(self, paths: list[str]) -> Iterator[list[str]]:
        """Group the archives. A batch ends with the one that takes it over ``_BATCH_BYTES``."""
        batch, size = [], 0
        for path in paths:
            batch.append(path)
            size += self.store.files[path]["size"]
            if size > _BATCH_BYTES:
                yield batch
                batch, size = [], 0
        if batch:
            yield batch


def _key(path: str) -> str:
    """Return the name by which the module knows the archive of an image."""
    return os.path.basename(path).removesuffix(".tar")

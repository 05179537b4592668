# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Sends a host the archives of those images that it lacks."""

from __future__ import annotations

import os
from typing import Any

from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER, Problem, Refusal
from ansible_collections.kubeadm.ha.plugins.plugin_utils._subjects.bundle.delivery import Delivering
from ansible_collections.kubeadm.ha.plugins.plugin_utils._subjects.bundle.store import MISSING

_BATCH_BYTES = 1_000_000_000  # the temporary folder can be on a small file system


class ActionModule(Delivering):
    """See plugins/modules/bundle_images.py for the options and results."""

    def deliver(self) -> dict[str, Any]:
        arguments = dict(self._task.args)
        paths = {os.path.basename(path).removesuffix(".tar"): path for path in arguments.pop("files", None) or ()}
        if not paths:
            return self.call("bundle_images", arguments)
        store = self.store
        if any("names" not in store.files.get(path, {}) for path in paths.values()):
            action = "Set cluster_bundle, and use the paths in its index."
            raise Refusal([Problem(CLUSTER, "files", "other paths", "images of a bundle", action, MISSING)])
        images = {key: {"key": key, "names": store.files[path]["names"]} for key, path in paths.items()}
        result = self.call("bundle_images", {**arguments, "images": [*images.values()]})
        lacking, batch, size = [*result.get("lacking", ())], [], 0
        while lacking and not result.get("failed"):
            path = paths[key := lacking.pop(0)]
            entry = store.files[path]
            batch.append({**images[key], "archive": self.send(store.place(path)), "sha256": entry["sha256"]})
            size += entry["size"]
            if size > _BATCH_BYTES or not lacking:
                done = self.call("bundle_images", {**arguments, "images": batch, "exclusive": False})
                result, batch, size = {**done, "diff": [*result["diff"], *done.get("diff", ())]}, [], 0
        return result

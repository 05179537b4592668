# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Helm on the controller. It fetches and renders charts, and contacts no cluster."""

from __future__ import annotations

import base64
import contextlib
import json
import os
import re
import shutil
import tempfile
from collections.abc import Mapping
from functools import cached_property
from pathlib import Path
from typing import Any
from urllib.parse import urlsplit

from ansible_collections.kubeadm.ha.plugins.module_utils._common.files import write_atomic
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER, Problem, Refusal
from ansible_collections.kubeadm.ha.plugins.module_utils._helm import releases, rendered

from ..._input import documents, limits
from ..._input.charts.release import Release
from . import artifacts, tools
from .store import Store, download, sha256

UNREADABLE, INVALID = "UnreadableChart", "InvalidChart"
_NOISE = re.compile(r'wanted/|"wanted" |Use --debug flag to render out invalid YAML')


def digest(release: Release) -> str:
    """A text that changes with the chart and the values. A server is not asked, because versions do not change.

    Raises:
        Refusal: the chart is a path that cannot be read, or has another checksum.
    """
    path, chart = Path(release.path), [release.checksum or release.address, release.version]
    try:
        if release.path and path.is_dir():
            (path / "Chart.yaml").stat()
            files = (Path(folder, name) for folder, _inner, names in os.walk(path, followlinks=True) for name in names)
            chart = [f"{one.relative_to(path)} {sha256(one)}" for one in sorted(files)]
        elif release.path:
            chart = [sha256(path)]
    except OSError as error:
        action = "Correct the path, which begins at the inventory's folder. A chart on a server needs a repository."
        raise _refusal(release, f"no {error.filename} ({error.strerror})", "a chart", action) from error
    if release.path and release.checksum not in ("", f"sha256:{chart[0]}"):
        found = "a folder" if path.is_dir() else f"sha256:{chart[0]}"
        raise _refusal(release, found, f"a file with {release.checksum}", "Check the file.", "Checksum")
    return releases.digest(
        json.dumps([chart, release.namespace_labels], sort_keys=True), release.texts or release.values
    )


def _refusal(release: Release, found: str, expected: str, action: str, code: str = UNREADABLE) -> Refusal:
    return Refusal([Problem(CLUSTER, release.subject, found, expected, action, code)])


def _as_chart(release: Release, manifest: str) -> str:
    """A chart with the definitions of a manifest in its folder crds, from which nothing is ever deleted.

    The admission policy in that of Gateway API is left out, because it would bind the owners of other definitions.
    """
    texts = re.split(rb"(?m)^---\s*$", Path(manifest).read_bytes())
    definitions = [one for one in texts if re.search(rb"(?m)^kind: CustomResourceDefinition\s*$", one)]
    if not definitions:
        raise _refusal(release, f"no definition in {release.manifest}", "a manifest", "Check its repository.")
    folder = Path(tempfile.mkdtemp(dir=tools.scratch()))
    (folder / "crds").mkdir()
    (folder / "crds/all.yaml").write_bytes(b"---".join(definitions))
    (folder / "Chart.yaml").write_text(
        json.dumps({"apiVersion": "v2", "name": release.name, "version": release.version})
    )
    return str(folder)


class Helm:
    """The pinned Helm of an inventory. All methods raise ``Refusal``."""

    def __init__(self, cluster: Mapping[str, Any], store: Store) -> None:
        self._cluster, self._store = cluster, store
        self._access = tools.Access.of(cluster)
        self._kinds: set[str] = set()

    @cached_property
    def _program(self) -> str:
        return self._store.program(artifacts.helm(self._cluster, *tools.platform()))

    def chart(self, release: Release) -> str:
        """The archive of a release's chart."""
        path = release.path or self._store.file(artifacts.chart(release), lambda target: self._pull(release, target))
        path = _as_chart(release, path) if release.manifest else path
        if not os.path.isdir(path):
            return path
        folder = tempfile.mkdtemp(dir=tools.scratch())
        self._helm(release, UNREADABLE, "package", os.path.abspath(path), f"--destination={folder}")
        return str(next(Path(folder).iterdir()))

    def _pull(self, release: Release, target: str) -> None:
        url = urlsplit(release.address)
        login, mirror = self._access.logins.get(url.netloc), self._access.mirror_at(url.netloc)
        with tempfile.TemporaryDirectory(dir=tools.scratch()) as folder:
            os.mkdir(f"{folder}/chart")
            ca = release.ca or (mirror.ca if mirror else "")
            write_atomic(f"{folder}/ca.crt", ca.encode(), 0o600)
            flags = [f"--destination={folder}/chart", *[f"--ca-file={folder}/ca.crt"] * bool(ca)]
            flags += [f"--version={release.version}"] * bool(release.version)
            name, unverified = release.manifest or release.address, bool(mirror and mirror.skip_verify)
            flags += ["--insecure-skip-tls-verify"] * unverified
            # Passwords are in files, because everyone can read arguments.
            if url.scheme == "oci":
                flags += ["--plain-http"] * bool(mirror and mirror.scheme == "http")
                if login:
                    logins = {"auths": {url.netloc: {"auth": base64.b64encode(":".join(login).encode()).decode()}}}
                    write_atomic(f"{folder}/logins.json", json.dumps(logins).encode(), 0o600)
                    flags.append(f"--registry-config={folder}/logins.json")
            elif release.manifest or not release.repository:
                options = dict(zip(("url_username", "url_password"), login or ()))
                trust = {"ca_path": f"{folder}/ca.crt" if ca else None, "validate_certs": not unverified}
                download(
                    name,
                    target,
                    **options,
                    **trust,
                    force_basic_auth=bool(login),
                    unredirected_headers=["Authorization"],
                )
                return
            else:
                repository = {"name": "wanted", "url": release.repository, "caFile": f"{folder}/ca.crt" if ca else ""}
                repository |= dict(zip(("username", "password"), login or ()))
                listed = [{**repository, "insecure_skip_tls_verify": unverified}]
                write_atomic(f"{folder}/repositories.yaml", json.dumps({"repositories": listed}).encode(), 0o600)
                own = [f"--repository-config={folder}/repositories.yaml", f"--repository-cache={folder}"]
                flags += own
                self._helm(release, UNREADABLE, "repo", "update", *own)
                name = f"wanted/{release.chart}"
            self._helm(release, UNREADABLE, "pull", name, *flags, f"--content-cache={folder}/content")
            shutil.move(next(Path(folder, "chart").iterdir()), target)

    def chart_version(self, release: Release) -> str:
        """Return the version that the chart states, whatever its entry says."""
        shown = self._helm(release, UNREADABLE, "show", "chart", os.path.abspath(self.chart(release)))
        return str(documents.load(shown, limits.MANIFEST)[0]["version"])

    def objects(self, release: Release, kubernetes: str, *, hooks: bool = True) -> list[dict[str, Any]]:
        """What the release would have in a new cluster. It knows the kinds that earlier calls have defined."""
        chart = os.path.abspath(self.chart(release))
        if release.version and not release.repository:
            found = self.chart_version(release)
            if found.removeprefix("v") != release.version.removeprefix("v"):
                raise _refusal(release, f"version {found} in {release.chart}", release.version, "Correct the entry.")
        flags = [f"--namespace={release.namespace}", f"--kube-version={kubernetes}", "--include-crds", "--skip-tests"]
        flags += [*(f"--api-versions={one}" for one in sorted(self._kinds)), *["--no-hooks"] * (not hooks)]
        values = release.for_helm
        text = self._helm(release, INVALID, "template", release.name, chart, "--values=-", *flags, stdin=values)
        try:
            objects = [*rendered.objects(documents.load(text, limits.CHART))]
        except ValueError as error:
            raise _refusal(release, str(error), "objects in YAML", "Correct the chart.", INVALID) from error
        for one in objects:
            with contextlib.suppress(LookupError, TypeError):  # another kind, or the API server names the mistake
                groups = [f"{one['spec']['group']}/{version['name']}" for version in one["spec"]["versions"]]
                self._kinds.update(groups, [f"{group}/{one['spec']['names']['kind']}" for group in groups])
        return objects

    def _helm(self, release: Release, code: str, *argv: str, stdin: str = "") -> str:
        try:
            return tools.run([self._program, *argv], stdin=stdin, environment={"KUBECONFIG": os.devnull})
        except tools.Failed as error:
            text = tools.Failed(_NOISE.sub("", rendered.hidden(error.printed, release.values)))
            expected = (
                "values that the chart accepts" if code == INVALID else f"the chart {release.address} {release.version}"
            )
            action = (
                "Correct its entry."
                if code == INVALID or release.path
                else ("Check its entry, cluster_registry_credentials, and https_proxy on the controller.")
            )
            raise _refusal(release, f"an error of Helm ({text})", expected.strip(), action, code) from None

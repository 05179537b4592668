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
from ansible_collections.kubeadm.ha.plugins.module_utils._helm import redaction, releases, rendered

from ..._input import documents, limits
from ..._input.charts.release import Release
from . import artifacts, tools
from .store import Store, download, sha256

UNREADABLE, INVALID = "UnreadableChart", "InvalidChart"
_NOISE = re.compile(r'wanted/|"wanted" |Use --debug flag to render out invalid YAML')


def digest(release: Release) -> str:
    """Return a text that changes with the chart and the values. No server is asked, because versions do not change.

    Raises:
        Refusal: the chart is a path that cannot be read, or has another checksum.
    """
    path, chart = Path(release.path), [release.checksum or release.address, release.version]
    try:
        if release.path and path.is_dir():
            (path / "Chart.yaml").stat()
            files = (Path(folder, name) for folder, _inner, names in os.walk(path, followlinks=True) for name in names)
            chart = [f"{file.relative_to(path)} {sha256(file)}" for file in sorted(files)]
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
    """Return a chart with a manifest's definitions in its folder crds, from which nothing is ever deleted.

    The admission policy of Gateway API's manifest is left out, because it would bind the owners of other definitions.
    """
    texts = re.split(rb"(?m)^---\s*$", Path(manifest).read_bytes())
    definitions = [text for text in texts if re.search(rb"(?m)^kind: CustomResourceDefinition\s*$", text)]
    if not definitions:
        raise _refusal(release, f"no definition in {release.manifest}", "a manifest", "Check its repository.")
    folder = Path(tempfile.mkdtemp(dir=tools.scratch()))
    (folder / "crds").mkdir()
    (folder / "crds/all.yaml").write_bytes(b"---".join(definitions))
    (folder / "Chart.yaml").write_text(
        json.dumps({"apiVersion": "v2", "name": release.name, "version": release.version})
    )
    return str(folder)


def _download_file(url: str, target: str, login: tuple[str, str] | None, ca_file: str, *, skip_verify: bool) -> None:
    credentials = {"url_username": login[0], "url_password": login[1]} if login else {}
    download(
        url,
        target,
        **credentials,
        ca_path=ca_file or None,
        validate_certs=not skip_verify,
        force_basic_auth=bool(login),
        unredirected_headers=["Authorization"],
    )


def _write_repository(
    folder: str, url: str, login: tuple[str, str] | None, ca_file: str, *, skip_verify: bool
) -> list[str]:
    """Write a repositories.yaml with one repository, named ``wanted``. Return the flags with which Helm uses it."""
    credentials = {"username": login[0], "password": login[1]} if login else {}
    repository = {
        "name": "wanted",
        "url": url,
        "caFile": ca_file,
        **credentials,
        "insecure_skip_tls_verify": skip_verify,
    }
    write_atomic(f"{folder}/repositories.yaml", json.dumps({"repositories": [repository]}).encode(), 0o600)
    return [f"--repository-config={folder}/repositories.yaml", f"--repository-cache={folder}"]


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
        """Return the path of the archive of a release's chart."""
        path = release.path or self._store.file(artifacts.chart(release), lambda target: self._pull(release, target))
        if release.manifest:
            path = _as_chart(release, path)
        if not os.path.isdir(path):
            return path
        folder = tempfile.mkdtemp(dir=tools.scratch())
        self._helm(release, UNREADABLE, "package", os.path.abspath(path), f"--destination={folder}")
        return str(next(Path(folder).iterdir()))

    def _pull(self, release: Release, target: str) -> None:
        """Download a chart from an OCI registry, a URL or a chart repository, or the manifest that stands for one."""
        url = urlsplit(release.address)
        login, mirror = self._access.logins.get(url.netloc), self._access.mirror_at(url.netloc)
        ca = release.ca or (mirror.ca if mirror else "")
        skip_verify = bool(mirror and mirror.skip_verify)
        name = release.manifest or release.address
        with tempfile.TemporaryDirectory(dir=tools.scratch()) as folder:
            os.mkdir(f"{folder}/chart")
            write_atomic(f"{folder}/ca.crt", ca.encode(), 0o600)
            ca_file = f"{folder}/ca.crt" if ca else ""
            flags = [f"--destination={folder}/chart"]
            if ca_file:
                flags.append(f"--ca-file={ca_file}")
            if release.version:
                flags.append(f"--version={release.version}")
            if skip_verify:
                flags.append("--insecure-skip-tls-verify")
            # Passwords are in files, because everyone can read arguments.
            if url.scheme == "oci":
                if mirror and mirror.scheme == "http":
                    flags.append("--plain-http")
                if login:
                    logins = {"auths": {url.netloc: {"auth": base64.b64encode(":".join(login).encode()).decode()}}}
                    write_atomic(f"{folder}/logins.json", json.dumps(logins).encode(), 0o600)
                    flags.append(f"--registry-config={folder}/logins.json")
            elif release.manifest or not release.repository:
                _download_file(name, target, login, ca_file, skip_verify=skip_verify)
                return
            else:
                repository_flags = _write_repository(
                    folder, release.repository, login, ca_file, skip_verify=skip_verify
                )
                flags += repository_flags
                self._helm(release, UNREADABLE, "repo", "update", *repository_flags)
                name = f"wanted/{release.chart}"
            self._helm(release, UNREADABLE, "pull", name, *flags, f"--content-cache={folder}/content")
            shutil.move(next(Path(folder, "chart").iterdir()), target)

    def chart_version(self, release: Release) -> str:
        """Return the version that the chart states, whatever its entry says."""
        metadata = self._helm(release, UNREADABLE, "show", "chart", os.path.abspath(self.chart(release)))
        return str(documents.load(metadata, limits.MANIFEST)[0]["version"])

    def objects(self, release: Release, kubernetes: str, *, hooks: bool = True) -> list[dict[str, Any]]:
        """Render the release as for a new cluster. Helm is told the kinds that earlier calls have defined."""
        chart = os.path.abspath(self.chart(release))
        if release.version and not release.repository:
            chart_version = self.chart_version(release)
            if chart_version.removeprefix("v") != release.version.removeprefix("v"):
                raise _refusal(
                    release, f"version {chart_version} in {release.chart}", release.version, "Correct the entry."
                )
        flags = [f"--namespace={release.namespace}", f"--kube-version={kubernetes}", "--include-crds", "--skip-tests"]
        flags += [f"--api-versions={kind}" for kind in sorted(self._kinds)]
        if not hooks:
            flags.append("--no-hooks")
        values = release.for_helm
        text = self._helm(release, INVALID, "template", release.name, chart, "--values=-", *flags, stdin=values)
        try:
            objects = [*rendered.objects(documents.load(text, limits.CHART))]
        except ValueError as error:
            raise _refusal(release, str(error), "objects in YAML", "Correct the chart.", INVALID) from error
        for document in objects:
            with contextlib.suppress(LookupError, TypeError):  # another kind, or the API server names the mistake
                groups = [f"{document['spec']['group']}/{version['name']}" for version in document["spec"]["versions"]]
                self._kinds.update(groups, [f"{group}/{document['spec']['names']['kind']}" for group in groups])
        return objects

    def _helm(self, release: Release, code: str, *argv: str, stdin: str = "") -> str:
        try:
            return tools.run([self._program, *argv], stdin=stdin, environment={"KUBECONFIG": os.devnull})
        except tools.Failed as error:
            printed = redaction.without_chart_values(error.printed, release.values, (release.name, release.namespace))
            text = tools.Failed(_NOISE.sub("", printed))
            expected, action = "values that the chart accepts", "Correct its entry."
            if code != INVALID:
                expected = f"the chart {release.address} {release.version}"
                if not release.path:
                    action = "Check its entry, cluster_registry_credentials, and https_proxy on the controller."
            raise _refusal(release, f"an error of Helm ({text})", expected.strip(), action, code) from None

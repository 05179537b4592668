# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Copy images between registries and a bundle, with skopeo.

A bundle has one OCI archive for each image and architecture, which ``ctr`` imports as it is. It has the registry's
own bytes, also those of the list of all architectures, so all digests stay. skopeo's format ``dir`` is the step
between, because its OCI format converts Docker's manifests.
"""

from __future__ import annotations

import base64
import contextlib
import dataclasses
import hashlib
import io
import json
import os
import shutil
import tarfile
import tempfile
from collections.abc import Iterator, Mapping, Sequence
from pathlib import Path
from typing import Any

from ansible_collections.kubeadm.ha.plugins.module_utils._common.files import write_atomic
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER, Problem, Refusal
from ansible_collections.kubeadm.ha.plugins.module_utils._runtime.container_runtimes import Mirror

from . import tools
from .artifacts import IMAGE, Artifact, Reference
from .store import Store

_OCI = "application/vnd.oci.image"
_OTHERS = "others"
"""In the place of an architecture: the rest of a list whose digest is in the image's name. Only a registry needs it."""


def _digest(content: bytes) -> str:
    return f"sha256:{hashlib.sha256(content).hexdigest()}"


def _repository_url(mirror: Mirror, image: Reference) -> str:
    return "/".join(filter(None, (f"docker://{mirror.host}", mirror.prefix, image.path)))


def instance(manifests: Sequence[Mapping[str, Any]], architecture: str) -> str:
    """Return the digest for an architecture in a manifest list, or an empty text if the list has none."""
    matching = []
    for manifest in manifests:
        platform = manifest.get("platform", {})
        if platform.get("os") == "linux" and platform.get("architecture") == architecture:
            matching.append(manifest)
    if not matching:
        return ""
    # The plainest variant runs everywhere. Only for 32-bit ARM, the newest one is chosen.
    choose = max if architecture == "arm" else min
    return str(choose(matching, key=lambda manifest: manifest["platform"].get("variant", ""))["digest"])


class Registries:
    """The registries and mirrors of an inventory. All methods raise ``Refusal``."""

    def __init__(self, access: tools.Access, store: Store) -> None:
        self._access, self._store = access, store
        self._unreachable_mirrors: set[str] = set()
        if not shutil.which("skopeo"):
            action = "Install the package skopeo."
            raise Refusal(
                [Problem(CLUSTER, "skopeo", "none on the controller", "version 1.6 or later", action, "MissingProgram")]
            )

    def fetch(self, artifact: Artifact) -> None:
        """Add an image to the store, from the first mirror that has it, or from its registry."""
        self._store.file(artifact, lambda target: self._fetch(artifact, target))

    def _fetch(self, artifact: Artifact, target: str) -> dict[str, Any]:
        image = Reference.parse(artifact.name)
        origin = self._access.mirror_at(image.registry) or Mirror("https", image.registry)
        errors = []
        for mirror in (*self._access.mirrors.get(image.registry, ()), dataclasses.replace(origin, prefix="")):
            if mirror.host in self._unreachable_mirrors and mirror.host != image.registry:
                continue
            try:
                return self._fetch_from(mirror, artifact, target)
            except tools.Failed as error:
                errors.append(str(error).rpartition("msg=")[2].strip('"').replace('\\"', ""))
                if "pinging" in str(error):
                    self._unreachable_mirrors.add(mirror.host)
        action = "Check its name, cluster_registry_credentials, and https_proxy on the controller."
        raise Refusal(
            [Problem(CLUSTER, str(artifact), f"an error ({'; '.join(errors)})", "the image", action, "ImagePull")]
        )

    def _fetch_from(self, mirror: Mirror, artifact: Artifact, target: str) -> dict[str, Any]:
        """Write the archive of an image to ``target``, and return the fields for its entry in the index."""
        image = Reference.parse(artifact.name)
        top_manifest = self._manifest(mirror, image)
        if image.digest not in ("", _digest(top_manifest)):
            raise tools.Failed(f"{mirror.host} has the digest {_digest(top_manifest)}")
        instances = json.loads(top_manifest).get("manifests", ())
        digest = instance(instances, artifact.architecture) if instances else _digest(top_manifest)
        folder = f"{target}.blobs"
        if digest:
            self._download(mirror, image, [digest], folder)
            configuration = json.loads(Path(folder, digest.partition(":")[2]).read_bytes())["config"]["digest"]
            cpu = json.loads(Path(folder, configuration.partition(":")[2]).read_bytes()).get("architecture")
        if not digest or cpu != artifact.architecture:
            action = "Choose another image, or remove this architecture from bundle_architectures."
            raise Refusal(
                [Problem(CLUSTER, str(artifact), "only other architectures", "this one", action, "Architecture")]
            )
        names = image.names(_digest(top_manifest))
        _pack(target, folder, top_manifest, names)
        if not (image.digest and instances):
            return {"names": names}
        other_architectures = Artifact(IMAGE, artifact.name, architecture=_OTHERS)
        other_digests = [entry["digest"] for entry in instances if entry["digest"] != digest]

        def fetch_others(path: str) -> None:
            self._download(mirror, image, other_digests, f"{path}.blobs")
            _pack(path, f"{path}.blobs", top_manifest, names)

        self._store.file(other_architectures, fetch_others)
        return {"names": names, "needs": [other_architectures.path]}

    def _manifest(self, mirror: Mirror, image: Reference) -> bytes:
        with self._flags(mirror, "") as flags:
            name = _repository_url(mirror, image) + (f"@{image.digest}" if image.digest else f":{image.tag}")
            return tools.output(["skopeo", "--command-timeout=120s", "inspect", "--raw", *flags, name])

    def _download(self, mirror: Mirror, image: Reference, digests: Sequence[str], folder: str) -> None:
        """Put these manifests and their blobs into a folder, each with its digest as its name."""
        os.makedirs(folder, exist_ok=True)
        for digest in digests:
            with tempfile.TemporaryDirectory(dir=os.path.dirname(folder)) as copy, self._flags(mirror, "src-") as flags:
                self._copy(*flags, "--remove-signatures", f"{_repository_url(mirror, image)}@{digest}", f"dir:{copy}")
                os.unlink(f"{copy}/version")
                os.rename(f"{copy}/manifest.json", f"{copy}/{digest.partition(':')[2]}")
                for name in os.listdir(copy):
                    os.replace(f"{copy}/{name}", f"{folder}/{name}")

    @staticmethod
    def _copy(*arguments: str) -> None:
        tools.run(["skopeo", "copy", "--quiet", "--preserve-digests", "--retry-times=2", *arguments])

    @contextlib.contextmanager
    def _flags(self, mirror: Mirror, side: str) -> Iterator[list[str]]:
        """Yield skopeo's flags for a mirror. The password is in a file, because everyone can read arguments."""
        with tempfile.TemporaryDirectory(dir=tools.scratch()) as folder:
            flags = []
            if mirror.skip_verify or mirror.scheme == "http":
                flags.append(f"--{side}tls-verify=false")
            if mirror.ca:
                write_atomic(f"{folder}/ca.crt", mirror.ca.encode(), 0o600)
                flags.append(f"--{side}cert-dir={folder}")
            if login := self._access.logins.get(mirror.host):
                logins = {"auths": {mirror.host: {"auth": base64.b64encode(":".join(login).encode()).decode()}}}
                write_atomic(f"{folder}/logins.json", json.dumps(logins).encode(), 0o600)
                flags.append(f"--{side}authfile={folder}/logins.json")
            yield flags

    def _has_image(self, mirror: Mirror, image: Reference, manifest: bytes, instances: Sequence[str]) -> bool:
        """Return whether the mirror has this manifest. For a tag, a list with all these instances is enough."""
        try:
            remote = self._manifest(mirror, image._replace(digest="") if image.tag else image)
        except tools.Failed:
            return False
        if remote == manifest:
            return True
        if image.digest or not instances:
            return False
        return set(instances) <= {entry["digest"] for entry in json.loads(remote).get("manifests", ())}

    def push(self, name: str, paths: Sequence[str], *, check_mode: bool) -> bool:
        """Copy an image from these archives to the first mirror of its registry. Return False if that has it."""
        image = Reference.parse(name)
        mirror = self._access.mirrors[image.registry][0]
        archives = [self._store.place(part) for path in paths for part in self._store.with_parts(path)]
        top_manifest, instances = _pushable_manifest(archives)
        if self._has_image(mirror, image, top_manifest, instances):
            return False
        if check_mode:
            return True
        with tempfile.TemporaryDirectory(dir=tools.scratch()) as folder, self._flags(mirror, "dest-") as flags:
            _unpack(archives, folder)
            for digest in instances:
                blob = f"{folder}/{digest.partition(':')[2]}"
                shutil.copy(blob, f"{blob}.manifest.json")
            Path(folder, "manifest.json").write_bytes(top_manifest)
            target = _repository_url(mirror, image) + (f":{image.tag}" if image.tag else f"@{image.digest}")
            try:
                self._copy("--all", *flags, f"dir:{folder}", target)
            except tools.Failed as error:
                action = "Check cluster_registry_credentials, and that this user may write there."
                raise Refusal(
                    [Problem(CLUSTER, target, f"an error ({error})", "a pushed image", action, "ImagePush")]
                ) from error
        return True


def _pack(target: str, folder: str, top_manifest: bytes, names: Sequence[str]) -> None:
    """Write an OCI archive with the blobs in the folder. The same image always gives the same archive."""
    Path(folder, _digest(top_manifest).partition(":")[2]).write_bytes(top_manifest)
    document = json.loads(top_manifest)
    kind = document.get("mediaType") or f"{_OCI}.{'index' if 'manifests' in document else 'manifest'}.v1+json"
    descriptor = {"mediaType": kind, "digest": _digest(top_manifest), "size": len(top_manifest)}
    index = {
        "schemaVersion": 2,
        "manifests": [{**descriptor, "annotations": {"io.containerd.image.name": name}} for name in names],
    }
    with tarfile.open(target, "w") as archive:
        for name, content in (("oci-layout", {"imageLayoutVersion": "1.0.0"}), ("index.json", index)):
            member = tarfile.TarInfo(name)
            member.size = len(text := json.dumps(content).encode())
            archive.addfile(member, io.BytesIO(text))
        for blob in sorted(Path(folder).iterdir()):
            member = tarfile.TarInfo(f"blobs/sha256/{blob.name}")
            member.size = blob.stat().st_size
            with blob.open("rb") as file:
                archive.addfile(member, file)


def _read(archive: tarfile.TarFile, name: str) -> bytes:
    return (archive.extractfile(name) or io.BytesIO()).read()


def _pushable_manifest(archives: Sequence[str]) -> tuple[bytes, list[str]]:
    """Return a manifest that a registry accepts, and its digests. A list cannot name what the archives lack."""
    present = set()
    for path in archives:
        with tarfile.open(path) as archive:
            present |= {f"sha256:{os.path.basename(name)}" for name in archive.getnames()}
            digest = json.loads(_read(archive, "index.json"))["manifests"][0]["digest"]
            top_manifest = _read(archive, f"blobs/{digest.replace(':', '/')}")
    document = json.loads(top_manifest)
    instances = [entry for entry in document.get("manifests", ()) if entry["digest"] in present]
    if instances != document.get("manifests", []):
        top_manifest = json.dumps({**document, "manifests": instances}).encode()
    return top_manifest, [entry["digest"] for entry in instances]


def _unpack(archives: Sequence[str], folder: str) -> None:
    for path in archives:
        with tarfile.open(path) as archive:
            for member in archive:
                if member.name.startswith("blobs/") and (content := archive.extractfile(member)):
                    with open(os.path.join(folder, os.path.basename(member.name)), "wb") as file:
                        shutil.copyfileobj(content, file)

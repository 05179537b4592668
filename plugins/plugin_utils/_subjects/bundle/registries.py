# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Copies images between registries and a bundle, with skopeo.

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
from ansible_collections.kubeadm.ha.plugins.module_utils._host.container_runtimes import Mirror

from . import tools
from .artifacts import IMAGE, Artifact, Reference
from .store import Store

_OCI = "application/vnd.oci.image"
_OTHERS = "others"
"""In the place of an architecture: the rest of a list whose digest is in the image's name. Only a registry needs it."""


def _digest(content: bytes) -> str:
    return f"sha256:{hashlib.sha256(content).hexdigest()}"


def _at(mirror: Mirror, image: Reference) -> str:
    return "/".join(filter(None, (f"docker://{mirror.host}", mirror.prefix, image.path)))


def instance(listed: Sequence[Mapping[str, Any]], architecture: str) -> str:
    """The digest for an architecture in a list; empty without one. The plainest variant runs everywhere."""
    fits = [
        one
        for one in listed
        if (one.get("platform", {}).get("os"), one.get("platform", {}).get("architecture")) == ("linux", architecture)
    ]
    choose = max if architecture == "arm" else min
    return str(choose(fits, key=lambda one: one["platform"].get("variant", ""))["digest"]) if fits else ""


class Registries:
    """The registries and mirrors of an inventory. All methods raise ``Refusal``."""

    def __init__(self, access: tools.Access, store: Store) -> None:
        self._access, self._store = access, store
        self._silent: set[str] = set()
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
            if mirror.host in self._silent and mirror.host != image.registry:
                continue
            try:
                return self._fetch_from(mirror, artifact, target)
            except tools.Failed as error:
                errors.append(str(error).rpartition("msg=")[2].strip('"').replace('\\"', ""))
                self._silent |= {mirror.host} if "pinging" in str(error) else set()
        action = "Check its name, cluster_registry_credentials, and https_proxy on the controller."
        raise Refusal(
            [Problem(CLUSTER, str(artifact), f"an error ({'; '.join(errors)})", "the image", action, "ImagePull")]
        )

    def _fetch_from(self, mirror: Mirror, artifact: Artifact, target: str) -> dict[str, Any]:
        image = Reference.parse(artifact.name)
        top = self._manifest(mirror, image)
        if image.digest not in ("", _digest(top)):
            raise tools.Failed(f"{mirror.host} has the digest {_digest(top)}")
        listed = json.loads(top).get("manifests", ())
        own = instance(listed, artifact.architecture) if listed else _digest(top)
        folder = f"{target}.blobs"
        if own:
            self._download(mirror, image, [own], folder)
            configuration = json.loads(Path(folder, own.partition(":")[2]).read_bytes())["config"]["digest"]
            cpu = json.loads(Path(folder, configuration.partition(":")[2]).read_bytes()).get("architecture")
        if not own or cpu != artifact.architecture:
            action = "Choose another image, or remove this architecture from bundle_architectures."
            raise Refusal(
                [Problem(CLUSTER, str(artifact), "only other architectures", "this one", action, "Architecture")]
            )
        names = image.names(_digest(top))
        _pack(target, folder, top, names)
        if not (image.digest and listed):
            return {"names": names}
        others = Artifact(IMAGE, artifact.name, architecture=_OTHERS)
        rest = [one["digest"] for one in listed if one["digest"] != own]

        def fetch_others(path: str) -> None:
            self._download(mirror, image, rest, f"{path}.blobs")
            _pack(path, f"{path}.blobs", top, names)

        self._store.file(others, fetch_others)
        return {"names": names, "needs": [others.path]}

    def _manifest(self, mirror: Mirror, image: Reference) -> bytes:
        with self._flags(mirror, "") as flags:
            name = _at(mirror, image) + (f"@{image.digest}" if image.digest else f":{image.tag}")
            return tools.output(["skopeo", "--command-timeout=120s", "inspect", "--raw", *flags, name])

    def _download(self, mirror: Mirror, image: Reference, digests: Sequence[str], folder: str) -> None:
        """Put these manifests and their blobs into a folder, each with its digest as its name."""
        os.makedirs(folder, exist_ok=True)
        for digest in digests:
            with tempfile.TemporaryDirectory(dir=os.path.dirname(folder)) as copy, self._flags(mirror, "src-") as flags:
                self._copy(*flags, "--remove-signatures", f"{_at(mirror, image)}@{digest}", f"dir:{copy}")
                os.unlink(f"{copy}/version")
                os.rename(f"{copy}/manifest.json", f"{copy}/{digest.partition(':')[2]}")
                for name in os.listdir(copy):
                    os.replace(f"{copy}/{name}", f"{folder}/{name}")

    @staticmethod
    def _copy(*arguments: str) -> None:
        tools.run(["skopeo", "copy", "--quiet", "--preserve-digests", "--retry-times=2", *arguments])

    @contextlib.contextmanager
    def _flags(self, mirror: Mirror, side: str) -> Iterator[list[str]]:
        """The password is in a file, because everyone can read arguments."""
        with tempfile.TemporaryDirectory(dir=tools.scratch()) as folder:
            flags = [f"--{side}tls-verify=false"] * (mirror.skip_verify or mirror.scheme == "http")
            if mirror.ca:
                write_atomic(f"{folder}/ca.crt", mirror.ca.encode(), 0o600)
                flags.append(f"--{side}cert-dir={folder}")
            if login := self._access.logins.get(mirror.host):
                logins = {"auths": {mirror.host: {"auth": base64.b64encode(":".join(login).encode()).decode()}}}
                write_atomic(f"{folder}/logins.json", json.dumps(logins).encode(), 0o600)
                flags.append(f"--{side}authfile={folder}/logins.json")
            yield flags

    def push(self, name: str, paths: Sequence[str], *, check_mode: bool) -> bool:
        """Copy an image from these archives to the first mirror of its registry. Return False if that has it."""
        image = Reference.parse(name)
        mirror = self._access.mirrors[image.registry][0]
        archives = [self._store.place(part) for path in paths for part in self._store.with_parts(path)]
        top, instances = _whole(archives)
        with contextlib.suppress(tools.Failed):
            there = self._manifest(mirror, image._replace(digest="") if image.tag else image)
            if there == top or (
                not image.digest
                and instances
                and {*instances} <= {one["digest"] for one in json.loads(there).get("manifests", ())}
            ):
                return False
        if check_mode:
            return True
        with tempfile.TemporaryDirectory(dir=tools.scratch()) as folder, self._flags(mirror, "dest-") as flags:
            _unpack(archives, folder)
            for one in (digest.partition(":")[2] for digest in instances):
                shutil.copy(f"{folder}/{one}", f"{folder}/{one}.manifest.json")
            Path(folder, "manifest.json").write_bytes(top)
            target = _at(mirror, image) + (f":{image.tag}" if image.tag else f"@{image.digest}")
            try:
                self._copy("--all", *flags, f"dir:{folder}", target)
            except tools.Failed as error:
                action = "Check cluster_registry_credentials, and that this user may write there."
                raise Refusal(
                    [Problem(CLUSTER, target, f"an error ({error})", "a pushed image", action, "ImagePush")]
                ) from error
        return True


def _pack(target: str, folder: str, top: bytes, names: Sequence[str]) -> None:
    """The same image always gives the same archive."""
    Path(folder, _digest(top).partition(":")[2]).write_bytes(top)
    document = json.loads(top)
    kind = document.get("mediaType") or f"{_OCI}.{'index' if 'manifests' in document else 'manifest'}.v1+json"
    descriptor = {"mediaType": kind, "digest": _digest(top), "size": len(top)}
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


def _whole(archives: Sequence[str]) -> tuple[bytes, list[str]]:
    """The manifest that a registry accepts, and the digests in it. A list cannot name what the archives lack."""
    present = set()
    for path in archives:
        with tarfile.open(path) as archive:
            present |= {f"sha256:{os.path.basename(name)}" for name in archive.getnames()}
            digest = json.loads(_read(archive, "index.json"))["manifests"][0]["digest"]
            top = _read(archive, f"blobs/{digest.replace(':', '/')}")
    document = json.loads(top)
    listed = [one for one in document.get("manifests", ()) if one["digest"] in present]
    if listed != document.get("manifests", []):
        top = json.dumps({**document, "manifests": listed}).encode()
    return top, [one["digest"] for one in listed]


def _unpack(archives: Sequence[str], folder: str) -> None:
    for path in archives:
        with tarfile.open(path) as archive:
            for member in archive:
                if member.name.startswith("blobs/") and (content := archive.extractfile(member)):
                    with open(os.path.join(folder, os.path.basename(member.name)), "wb") as file:
                        shutil.copyfileobj(content, file)

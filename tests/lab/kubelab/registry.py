# SPDX-License-Identifier: GPL-3.0-or-later
"""Debian's docker-registry on this machine, with a password and a private CA."""

from __future__ import annotations

import base64
import json
import secrets
import socket
import subprocess
import time
from collections.abc import Iterable
from pathlib import Path
from typing import Any

from . import chroot, packages, shell
from .cache import Artifact, Cache
from .cgroups import ControlGroup
from .errors import LabError
from .processes import Process, launch
from .settings import CONTROLLER_ADDRESS, REGISTRY_PORT

ADDRESS = f"{CONTROLLER_ADDRESS}:{REGISTRY_PORT}"
USER = "lab"


def _program(log: Path) -> Artifact:
    """It is only unpacked. The package would start a registry on all addresses."""

    def build(target: Path, log: Path) -> None:
        chroot.make(target / "root", log, "extract", ["docker-registry"])

    return Artifact("registry", "docker-registry", build, packages.candidates(["docker-registry"], log))


def serve(cache: Cache, folder: Path, log: Path, archives: Iterable[Path]) -> dict[str, Any]:
    """Start the registry unless it runs, push these docker-archives, and return the variables of an inventory.

    The image ``ghcr.io/a/b`` becomes ``ghcr.io/a/b`` below the registry's address.
    """
    packages.install_missing(log, {"skopeo": "skopeo", "openssl": "openssl"})
    running = Process.load(folder / "process.json")
    if not (running and running.alive):
        _start(cache.get(_program(log)) / "root/usr/bin/docker-registry", folder, log)
    known = folder / "registries.json"
    registries = {*json.loads(known.read_text())} if known.exists() else set()
    for archive in archives:
        flags = [f"--dest-cert-dir={folder}/trust", f"--dest-authfile={folder}/logins.json", "--dest-compress-level=1"]
        link = folder / "archive"  # skopeo accepts no colon in the path
        link.unlink(missing_ok=True)
        link.symlink_to(archive.absolute())
        for name in json.loads(shell.output(["tar", "-xOf", archive, "manifest.json"]))[0]["RepoTags"]:
            registries.add(name.partition("/")[0])
            shell.run(["skopeo", "copy", *flags, f"docker-archive:{link}", f"docker://{ADDRESS}/{name}"], log)
    known.write_text(json.dumps(sorted(registries)))
    ca = (folder / "trust/ca.crt").read_text()
    return {
        "cluster_registry_mirrors": {
            name: [{"endpoint": f"https://{ADDRESS}/{name}", "ca": ca}] for name in sorted(registries)
        },
        "cluster_registry_credentials": {ADDRESS: {"username": USER, "password": (folder / "password").read_text()}},
    }


def _start(program: Path, folder: Path, log: Path) -> None:
    (folder / "trust").mkdir(parents=True, exist_ok=True)
    folder.chmod(0o700)
    ca, password = folder / "trust/ca.crt", secrets.token_hex(12)
    new = ["openssl", "req", "-x509", "-noenc", "-days=30", "-newkey=ec", "-pkeyopt=ec_paramgen_curve:P-256"]
    shell.run([*new, "-subj=/CN=CA of the lab", f"-keyout={folder}/ca.key", f"-out={ca}"], log)
    new += [f"-CA={ca}", f"-CAkey={folder}/ca.key", f"-addext=subjectAltName=IP:{CONTROLLER_ADDRESS}"]
    new += ["-addext=basicConstraints=CA:FALSE", "-subj=/CN=registry"]
    shell.run([*new, f"-keyout={folder}/server.key", f"-out={folder}/server.crt"], log)
    # The registry accepts only bcrypt, which Python does not have.
    script = f"print crypt(<STDIN>, '$2b$04${secrets.token_hex(11)}')"
    hashed = subprocess.run(["perl", "-e", script], input=password, capture_output=True, text=True, check=True).stdout
    (folder / "htpasswd").write_text(f"{USER}:{hashed}\n")
    (folder / "password").write_text(password)
    login = base64.b64encode(f"{USER}:{password}".encode()).decode()
    (folder / "logins.json").write_text(json.dumps({"auths": {ADDRESS: {"auth": login}}}))
    settings = {
        "version": 0.1,
        "storage": {"filesystem": {"rootdirectory": f"{folder}/data"}},
        "auth": {"htpasswd": {"realm": "lab", "path": f"{folder}/htpasswd"}},
        "http": {"addr": ADDRESS, "tls": {"certificate": f"{folder}/server.crt", "key": f"{folder}/server.key"}},
    }
    (folder / "config.yml").write_text(json.dumps(settings))
    launch([program, "serve", folder / "config.yml"], ControlGroup("registry"), log).save(folder / "process.json")
    for _attempt in range(100):
        with socket.socket() as probe:
            if probe.connect_ex((CONTROLLER_ADDRESS, REGISTRY_PORT)) == 0:
                return
        time.sleep(0.1)
    raise LabError("the registry", found=f"no answer at {ADDRESS}", do=f"run `lab up` first, and read {log}")

#!/usr/bin/python
# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: verified_binaries
short_description: Download programs and verify their checksums
version_added: 0.1.0
description:
  - Downloads programs or archives, verifies their SHA-256 checksums, and installs them.
  - Tries a download up to three times, unless the server refuses it.
  - Contacts no server if the installed program has the wanted version, and the checksum if one is set.
  - If C(cluster_bundle) is set, the files come from this folder of the controller instead.
author:
  - The kubeadm.ha developers (@kubeadm-ha)
extends_documentation_fragment:
  - kubeadm.ha._attributes
  - kubeadm.ha._attributes.actor
options:
  binaries:
    description: The programs to install.
    type: list
    elements: dict
    required: true
    suboptions:
      url:
        description:
          - The URL of a program, or of an archive (C(.tgz) or C(.tar.gz)).
          - The module replaces C({architecture}) with that of the host, such as V(amd64) or V(arm64).
        type: str
        required: true
      sha256:
        description:
          - The hexadecimal checksum of the download. If it is not set, the module downloads it from the URL with
            O(binaries[].checksum_suffix) appended.
          - If it is set and the URL is not an archive, the module also compares it with the installed program.
        type: str
      checksum_suffix:
        description: The suffix of the file with the checksum on the server.
        type: str
        version_added: 1.1.0
        default: .sha256
      dest:
        description: The program's path, or the folder for the files of an archive.
        type: path
        required: true
      members:
        description: Required files of an archive. Each one must accept O(binaries[].version_command).
        type: list
        elements: str
        default: []
      versioned:
        description: Those of O(binaries[].members) that must have O(binaries[].version). If it is empty, all of them.
        type: list
        version_added: 1.1.0
        elements: str
        default: []
      version:
        description:
          - The version in the output of the program. There, it can have a C(v) before it.
          - The module does not replace a program with C(version unknown) in its output. CNI plugins from packages of a
            distribution have this output.
        type: str
      version_command:
        description: Arguments with which the program prints its version.
        type: list
        elements: str
        default: [--version]
  download_only:
    description:
      - Only download and verify the files, into C(/var/cache/kubeadm.ha). A later call installs and deletes them.
      - A failed download is then a warning, because the later call tries again.
    type: bool
    default: false
    version_added: 1.1.0
  download_to:
    description:
      - Only download and verify the files, into this existing folder. The module also does this in check mode.
      - It leaves out the programs that are installed.
    type: path
    version_added: 2.0.0
  timeout_seconds:
    description: How long to wait for an answer of a server.
    type: int
    default: 30
"""

EXAMPLES = r"""
- name: Install kubeadm
  kubeadm.ha.verified_binaries:
    binaries:
      - url: https://dl.k8s.io/release/v1.34.2/bin/linux/amd64/kubeadm
        dest: /usr/local/bin/kubeadm
        version: v1.34.2
        version_command: [version, -o, short]
"""

RETURN = r"""
installed:
  description: Paths that the module installed, or in check mode would install.
  returned: success
  type: list
  elements: str
architecture:
  description: That of the host.
  returned: success
  type: str
  version_added: 1.1.0
  sample: amd64
"""

import contextlib
import os
import re
import shutil
import tarfile
from pathlib import Path
from typing import Any

from ansible.module_utils.basic import AnsibleModule

from ansible_collections.kubeadm.ha.plugins.module_utils._common import constants, download
from ansible_collections.kubeadm.ha.plugins.module_utils._common.changes import ChangeFailed, difference
from ansible_collections.kubeadm.ha.plugins.module_utils._common.outcome import fail
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import without_secrets
from ansible_collections.kubeadm.ha.plugins.module_utils._system import platforms

PAUSE_SECONDS = 2.0


def is_archive(url: str) -> bool:
    return url.endswith((".tgz", ".tar.gz"))


def kept_path(binary: dict[str, Any]) -> str:
    """It has no version, so a later upgrade replaces what an abandoned one has left."""
    return os.path.join(constants.DOWNLOADS, os.path.basename([*binary["members"], binary["dest"]][0]))


class Installer:
    """Installs programs. It verifies a new program before it replaces the old one."""

    def __init__(self, module: AnsibleModule, timeout: int) -> None:
        self._module, self._timeout = module, timeout

    def found(self, binary: dict[str, Any]) -> str:
        """The wanted version if it is installed, or a description of the difference."""
        paths = self._paths(binary)
        missing = [path for path in paths if not os.access(path, os.X_OK)]
        if missing:
            return f"no {', '.join(missing)}"
        if binary["sha256"] and not is_archive(binary["url"]) and self._module.sha256(paths[0]) != binary["sha256"]:
            return "another checksum"
        wanted = self.wanted(binary)
        paths = [os.path.join(binary["dest"], member) for member in binary.get("versioned") or ()] or paths
        versions = (self._version(path, binary) for path in paths if binary["version"] is not None)
        return next((version for version in versions if version != wanted), wanted)

    @staticmethod
    def wanted(binary: dict[str, Any]) -> str:
        return binary["version"] or binary["sha256"] or "present"

    @staticmethod
    def _paths(binary: dict[str, Any]) -> list[str]:
        if is_archive(binary["url"]):
            return [os.path.join(binary["dest"], member) for member in binary["members"]]
        return [binary["dest"]]

    def _version(self, path: str, binary: dict[str, Any]) -> str:
        try:
            code, output, error = self._module.run_command([path, *binary["version_command"]], handle_exceptions=False)
        except OSError as problem:  # a power cut may leave an empty file
            return str(problem)
        text = (output + error).strip()
        wanted = binary["version"]
        pattern = rf"(?<![\w.])v?{re.escape(wanted)}(?![\w.])|\bversion unknown\b"
        if code == 0 and re.search(pattern, text):
            return wanted
        return text.splitlines()[0] if text else f"exit code {code}"

    def install(self, binary: dict[str, Any]) -> None:
        """Download, verify, replace.

        Raises:
            ChangeFailed: the download, or the program in it, is not the expected one.
        """
        url, dest = platforms.for_this_host(binary["url"]), binary["dest"]
        path = self._verified(binary)
        if is_archive(url):
            self._unpack(path, dest)
        else:
            self._place(path, dest, 0o755)
        Path(path).unlink(missing_ok=True)
        if self.found(binary) != self.wanted(binary):
            raise ChangeFailed(
                f"{dest}: found {self.found(binary)}, expected {self.wanted(binary)} [WrongProgram]. "
                f"Correct the file at {url}."
            )

    def keep(self, binary: dict[str, Any]) -> bool:
        """Download a file for a later ``install``. Return whether the host did not have it."""
        if self._module.check_mode:
            return not os.path.exists(kept_path(binary))
        path = self._verified(binary)
        if path != kept_path(binary):
            self._place(path, kept_path(binary), 0o600)
        return path != kept_path(binary)

    def save(self, binary: dict[str, Any], folder: str) -> None:
        """Download a file into a folder, with the name of its URL."""
        shutil.copyfile(self._verified(binary), os.path.join(folder, os.path.basename(binary["url"].strip())))

    def _verified(self, binary: dict[str, Any]) -> str:
        url, kept = platforms.for_this_host(binary["url"]), kept_path(binary)
        expected = binary["sha256"] or self._published_checksum(url + binary.get("checksum_suffix", ".sha256"))
        if os.access(kept, os.R_OK) and self._module.sha256(kept) == expected:
            return kept
        path = self._fetch(url)
        digest = self._module.sha256(path)
        if digest != expected:
            raise ChangeFailed(
                f"{url}: found SHA-256 {digest}, expected {expected} [Checksum]. Check the mirror and the proxy."
            )
        return path

    def _fetch(self, url: str) -> str:
        # With pipelining, Ansible's default folder is missing on a new host. Ansible would create it with a warning.
        with contextlib.suppress(OSError, RuntimeError):
            os.makedirs(Path.home() / ".ansible/tmp", mode=0o700, exist_ok=True)
        path = os.path.join(self._module.tmpdir, "download")
        try:
            download.save(url, path, PAUSE_SECONDS, timeout=self._timeout, context=download.tls_context())
        except download.ERRORS as error:
            text = f"Failure downloading {url}: found {error}, expected the file [PackageRepository]."
            raise ChangeFailed(without_secrets(f"{text} Check the version, the server and the proxy.")) from error
        return path

    def _published_checksum(self, url: str) -> str:
        with open(self._fetch(url), encoding="ascii", errors="replace") as file:
            checksum = re.match(r"[0-9a-f]{64}\b", file.read())
        if not checksum:
            raise ChangeFailed(f"{url}: found no SHA-256, expected one [Checksum]. Set the checksum yourself.")
        return checksum[0]

    def _unpack(self, archive_path: str, dest: str) -> None:
        """Install the regular files of an archive, without their folders."""
        modes = {}
        with tarfile.open(archive_path) as archive:
            for member in archive:  # a list of the members would decompress everything once more
                source, name = archive.extractfile(member) if member.isfile() else None, os.path.basename(member.name)
                if source:
                    with open(os.path.join(self._module.tmpdir, name), "wb") as file:
                        shutil.copyfileobj(source, file)
                    modes[name] = 0o755 if member.mode & 0o111 else 0o644
        for name, mode in modes.items():
            self._place(os.path.join(self._module.tmpdir, name), os.path.join(dest, name), mode)

    def _place(self, path: str, dest: str, mode: int) -> None:
        os.makedirs(os.path.dirname(dest), exist_ok=True)
        self._module.atomic_move(path, dest)
        os.chmod(dest, mode)
        with open(dest, "rb") as file:
            os.fsync(file.fileno())


def main() -> None:
    module = AnsibleModule(
        argument_spec={
            "binaries": {
                "type": "list",
                "elements": "dict",
                "required": True,
                "options": {
                    "url": {"type": "str", "required": True},
                    "sha256": {"type": "str"},
                    "checksum_suffix": {"type": "str", "default": ".sha256"},
                    "dest": {"type": "path", "required": True},
                    "members": {"type": "list", "elements": "str", "default": []},
                    "versioned": {"type": "list", "elements": "str", "default": []},
                    "version": {"type": "str"},
                    "version_command": {"type": "list", "elements": "str", "default": ["--version"]},
                },
            },
            "download_only": {"type": "bool", "default": False},
            "download_to": {"type": "path"},
            "timeout_seconds": {"type": "int", "default": 30},
        },
        supports_check_mode=True,
    )
    installer = Installer(module, module.params["timeout_seconds"])
    installed, diffs = [], []
    for binary in module.params["binaries"]:
        found, wanted = installer.found(binary), installer.wanted(binary)
        if found == wanted:
            continue
        if module.params["download_only"]:
            try:
                diffs += [difference(kept_path(binary), "", wanted)] * installer.keep(binary)
            except (ChangeFailed, OSError) as error:
                module.warn(without_secrets(str(error)))
                break  # each further file would wait for the same server
            continue
        installed.append(binary["dest"])
        diffs.append(difference(binary["dest"], found, wanted))
        try:
            if module.params["download_to"]:
                installer.save(binary, module.params["download_to"])
            elif not module.check_mode:
                installer.install(binary)
        except (ChangeFailed, OSError, tarfile.TarError) as error:
            fail(module, str(error), installed=installed[:-1])
    module.exit_json(changed=bool(diffs), installed=installed, architecture=platforms.architecture(), diff=diffs)


if __name__ == "__main__":
    main()

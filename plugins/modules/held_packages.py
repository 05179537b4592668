#!/usr/bin/python
# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: held_packages
short_description: Install packages of one version from a signed apt repository, and keep them at it
version_added: 0.1.0
description:
  - Adds a flat repository with its key, pins the wanted versions of its packages, installs the packages and holds them.
  - Before it adds a repository, the module verifies the index with the key.
  - If a C(.list) file already has the repository, as in kubeadm's installation guide, the module uses it and its
    key. It refuses this if O(key) is the text of a key.
  - If the wanted versions are installed, the module contacts no server. Otherwise it fetches the index of this
    repository only. In check mode it does so in a temporary folder.
author:
  - The kubeadm.ha developers (@kubeadm-ha)
extends_documentation_fragment:
  - kubeadm.ha._attributes
  - kubeadm.ha._attributes.actor
options:
  name:
    description: The name of the repository's files in C(/etc/apt).
    type: str
    required: true
  url:
    description: The URL of the repository, with a slash at its end.
    type: str
    required: true
  key:
    description:
      - The repository's public key in ASCII armor, or its URL.
      - The module downloads the key from a URL when the repository is new. It downloads it again if the key on the host
        does not verify the index. It accepts the second key if the fingerprint is the same, as with a later expiry
        date. To accept another fingerprint, remove the old key from C(/etc/apt/keyrings).
    type: str
    required: true
  packages:
    description:
      - The version of each package, with apt's wildcards, such as V(1.34.2-*). The module pins and holds these
        packages.
      - With V(*), any version is enough, and the module does not hold the package.
    type: dict
    required: true
  downgrade:
    description: Whether the module may replace a package with an older version.
    type: bool
    default: false
  download_to:
    description:
      - In check mode, also download the packages that would be installed, and put their programs into this folder.
    type: path
    version_added: 2.0.0
  timeout_seconds:
    description: How long to wait for other processes that use apt, and for an answer of a server.
    type: int
    default: 300
"""

EXAMPLES = r"""
- name: Install kubeadm, and keep its version
  kubeadm.ha.held_packages:
    name: kubernetes
    url: https://pkgs.k8s.io/core:/stable:/v1.34/deb/
    key: https://pkgs.k8s.io/core:/stable:/v1.34/deb/Release.key
    packages:
      kubeadm: 1.34.2-*
      cri-tools: "*"
"""

RETURN = r"""
actions:
  description: What the module did, or in check mode would do, in this order.
  returned: success
  type: list
  elements: str
  sample: [add the repository kubernetes, install kubeadm=1.34.2-1.1, hold kubeadm]
"""

import glob
import os
import re
import shutil
import tempfile
from dataclasses import replace
from typing import Any

from ansible.module_utils.basic import AnsibleModule
from ansible.module_utils.urls import Request

from ansible_collections.kubeadm.ha.plugins.module_utils._common import download
from ansible_collections.kubeadm.ha.plugins.module_utils._common.changes import (
    Change,
    ChangeFailed,
    difference,
    file_change,
)
from ansible_collections.kubeadm.ha.plugins.module_utils._common.files import read_text, write_atomic
from ansible_collections.kubeadm.ha.plugins.module_utils._common.outcome import fail
from ansible_collections.kubeadm.ha.plugins.module_utils._packages import apt, errors, openpgp, sources

# From Debian 13 on, apt refuses signatures of version 3, and SHA-1. Source: kubernetes/release#3869.
OUTDATED_SIGNATURE = (
    "This host's apt refuses the outdated kind of signature that the repository has. Choose a newer version or another "
    "repository. For Kubernetes, you can also set cluster_install_method to binaries."
)
KEY_SIZE_LIMIT = 1 << 20


class Packages:
    """One repository and the wanted packages from it, on this host."""

    def __init__(self, module: AnsibleModule) -> None:
        self._module, options = module, module.params
        self._name, self._url, self._key = options["name"], options["url"], options["key"]
        self._packages: dict[str, str] = {name: str(version) for name, version in options["packages"].items()}
        self._downgrade, self._patience = options["downgrade"], options["timeout_seconds"]
        self._given = self._key.lstrip("\ufeff").encode() if apt.is_armoured(self._key.encode()) else None
        self._origin = "the inventory" if self._given else self._key
        self._source = f"{apt.SOURCES}/{self._name}.sources"
        self._key_path = ""
        self._scratch = ""
        # In check mode, these options let apt keep its lists in the temporary folder. The host's lists do not change.
        self._elsewhere: list[str] = []
        self._fresh = False
        self.actions: list[str] = []
        self.diffs: list[dict[str, str]] = []

    def bring_about(self) -> None:
        """Add the repository, and install and hold the packages.

        Raises:
            ChangeFailed: a step failed. ``actions`` has the steps before it.
        """
        with tempfile.TemporaryDirectory() as self._scratch:
            os.chmod(self._scratch, 0o755)  # apt reads keys as another user
            self._know_repository()
            chosen = self._choose()
            if self._module.check_mode and self._module.params["download_to"]:
                self._unpack(chosen, self._module.params["download_to"])
        for change in file_change(f"{apt.PREFERENCES}/{self._name}.pref", apt.preferences(self._packages), 0o644):
            self._do("pin versions", change.diff(), change.apply)
        self._install(chosen)
        self._hold()

    def _do(self, action: str, diff: dict[str, str], apply: Any) -> None:
        if not self._module.check_mode:
            apply()
        self.actions.append(action)
        self.diffs.append(diff)

    # The repository.

    def _know_repository(self) -> None:
        present = read_text(self._source)
        for key_path in (apt.key_file(self._name, self._given or b""), f"{apt.KEYRINGS}/{self._name}.asc"):
            key_is_there = read_text(key_path) == self._key if self._given else os.path.exists(key_path)
            if key_is_there and present == apt.source(self._url, key_path, self._origin):
                self._key_path = key_path
                if key_path in apt.expired_keys():
                    self._replace_expired_key()
                return
        if other := self._other_source():
            self._source = other
        else:
            self._take(self._given or self._fetch_key(), f"add the repository {self._name}")

    def _take(self, key: bytes, action: str) -> None:
        """Write a key, and the source with its path, if the key verifies the index."""
        key_path = apt.key_file(self._name, key)
        content = apt.source(self._url, key_path, self._origin)
        self._try(key)

        def write() -> None:
            write_atomic(key_path, key, 0o644)
            write_atomic(self._source, content.encode(), 0o644)

        change = Change(self._source, read_text(self._source) or "", content, write)
        self._do(action, change.diff(), change.apply)

    def _refresh(self) -> None:
        """Fetch the index of the repository. The owner may have given the key a later expiry date.

        Raises:
            ChangeFailed: neither the present key verifies the index, nor the one at the URL.
        """
        try:
            self._update(self._source)
        except ChangeFailed as refusal:
            if self._given or not self._key_path:  # the user manages the key
                raise
            self._take(self._renewed_key(refusal), f"renew the key of the repository {self._name}")

    def _replace_expired_key(self) -> None:
        """With one expired key, python-apt, and so Ansible's module apt, can update no index at all."""
        try:
            self._refresh()
        except ChangeFailed as error:
            self._module.warn(f"{self._key_path}: found an expired key, expected a valid one [ExpiredKey]. {error}")

    def _renewed_key(self, refusal: ChangeFailed) -> bytes:
        """The present key at the URL, if it has the same fingerprint as the key on this host."""
        with open(self._key_path, "rb") as file:
            known = file.read()
        key = self._fetch_key()
        if key == known:
            raise ChangeFailed(f"{refusal}\nThis host already has the key at this URL.") from refusal
        try:
            before, after = ({one.fingerprint for one in openpgp.read(each)} for each in (known, key))
        except ValueError as error:
            raise ChangeFailed(
                f"{refusal}\nThe key at this URL cannot be compared with {self._key_path}: {error}."
            ) from error
        if before != after:
            raise ChangeFailed(
                f"{refusal}\nThe key at this URL has the fingerprint {', '.join(sorted(after))}, but this host trusts "
                f"{', '.join(sorted(before))}. If the owner of the repository has announced the new key, remove "
                f"{self._key_path} from this host and run again."
            ) from refusal
        return key

    def _other_source(self) -> str:
        """The user's own file with this repository, or empty.

        Raises:
            ChangeFailed: the module cannot use it. apt does not work at all with two keys for one repository.
        """
        entry = re.compile(rf"^[^#\n]*{re.escape(self._url.rstrip('/'))}", re.MULTILINE)
        for path in ["/etc/apt/sources.list", *sorted(glob.glob(f"{apt.SOURCES}/*"))]:
            if path != self._source and path.endswith((".list", ".sources")) and entry.search(read_text(path) or ""):
                if path.endswith(".list") and not self._given:
                    return path
                raise ChangeFailed(
                    f"{path}: found {self._url}, expected it only in {self._source} [DuplicateRepository]. "
                    f"Remove it from {path}."
                )
        return ""

    def _fetch_key(self) -> bytes:
        try:
            return Request().open("GET", self._key, timeout=30, context=download.tls_context()).read(KEY_SIZE_LIMIT)
        except Exception as error:  # Request raises what the scheme's library raises
            raise ChangeFailed(
                f"{self._key}: found no answer ({error}), expected the key of the repository [PackageRepository]. "
                "Check the URL and whether this host can connect to it, or use the text of the key."
            ) from error

    def _try(self, key: bytes) -> None:
        """Fetch the index with a source outside of /etc/apt, because a wrong one there stops all use of apt."""
        key_path = os.path.join(self._scratch, os.path.basename(apt.key_file(self._name, key)))
        source = os.path.join(self._scratch, "candidate.sources")
        write_atomic(key_path, key, 0o644)
        write_atomic(source, apt.source(self._url, key_path, self._origin).encode(), 0o644)
        self._update(source)

    def _update(self, source: str) -> None:
        """Fetch the index of this one source."""
        only = [f"Dir::Etc::sourcelist={source}", "Dir::Etc::sourceparts=/dev/null", "APT::Get::List-Cleanup=false"]
        flags = []
        if self._module.check_mode:
            hooks = os.path.join(self._scratch, "hooks.conf")
            write_atomic(hooks, apt.NO_HOOKS.encode(), 0o644)
            flags.append(f"--config-file={hooks}")
            lists = os.path.join(self._scratch, "lists")
            os.makedirs(os.path.join(lists, "partial"), exist_ok=True)
            only += [f"Dir::State::lists={lists}", "Dir::Cache::pkgcache=", "Dir::Cache::srcpkgcache="]
            self._elsewhere = [f"--option={setting}" for setting in only]
        failing = ["APT::Update::Error-Mode=any", "Acquire::Retries=3"]
        try:
            options = [f"--option={setting}" for setting in [*only, *failing]]
            apt.run(self._module, ["apt-get", "update", *flags, *options], self._patience)
        except ChangeFailed as error:
            action = f"Check the URL and the key ({self._key.splitlines()[0]})."
            if "Policy rejected" in str(error):
                action = OUTDATED_SIGNATURE
            raise ChangeFailed(
                f"{self._url}: found no index with a valid signature, expected one [PackageRepository]. {action} "
                f"Output of apt:\n{error}"
            ) from error
        self._fresh = True

    # The packages.

    def _installed(self) -> dict[str, apt.Installed]:
        # dpkg-query returns 1 if one of the packages is not in its database.
        query = ["dpkg-query", "--show", f"--showformat={apt.STATUS_FORMAT}", *self._packages]
        _code, output, _error = self._module.run_command(query, environ_update=apt.ENVIRONMENT)
        return apt.parse_status(output)

    def _choose(self) -> dict[str, str]:
        """The version of each package to install.

        Raises:
            ChangeFailed: the repository does not have the wanted version, or it is older than the installed one.
        """
        found = self._installed()
        lacking = [name for name, wanted in self._packages.items() if not apt.is_satisfied(found.get(name), wanted)]
        if not lacking:
            return {}
        known = self._known(lacking)
        if not self._fresh and lacking != list(self._matching(known, lacking)):
            self._refresh()
            known = self._known(lacking)
        chosen = self._matching(known, lacking)
        for name in lacking:
            if name not in chosen:
                raise ChangeFailed(
                    f"{name}: found {', '.join(known.get(name, [])) or 'no version'}, expected {self._packages[name]} "
                    f"[MissingPackage]. Choose a version that {self._url} has."
                )
            if name in found and not self._downgrade and self._is_older(chosen[name], found[name].version):
                raise ChangeFailed(
                    f"{name}: found {found[name].version}, expected the older {chosen[name]} [Downgrade]. To replace "
                    "it anyway, set downgrade to true."
                )
        return chosen

    def _install(self, chosen: dict[str, str]) -> None:
        if not chosen:
            return
        words = [name if self._packages[name] == apt.ANY else f"{name}={version}" for name, version in chosen.items()]
        found = self._installed()
        if not self._module.check_mode:
            if apt.interrupted() or not all(package.whole for package in found.values()):
                self._run([*apt.CONFIGURE])
            settings = [f"DPkg::Lock::Timeout={self._patience}"]
            settings += [f"Dpkg::Options::=--force-conf{kept}" for kept in ("def", "old")]
            flags = ["--yes", "--no-install-recommends", "--no-remove", "--allow-change-held-packages"]
            flags += ["--allow-downgrades"] if self._downgrade else []
            self._run(["apt-get", "install", *flags, *(f"--option={setting}" for setting in settings), *words])
        self.actions.append(f"install {' '.join(words)}")
        for name, version in chosen.items():
            before = found[name].version if name in found else "not installed"
            self.diffs.append(difference(name, before, version))

    def _unpack(self, chosen: dict[str, str], folder: str) -> None:
        os.chdir(self._scratch)  # apt downloads only into the working folder
        for name, version in chosen.items():
            self._run(
                ["apt-get", "download", *self._elsewhere, "--option=APT::Sandbox::User=root", f"{name}={version}"]
            )
        for path in glob.glob("*.deb"):
            self._run(["dpkg-deb", "--extract", path, "unpacked"])
        for path in glob.glob("unpacked/usr/bin/*"):
            shutil.copy(path, folder)
        os.chdir(folder)

    def _matching(self, known: dict[str, list[str]], names: list[str]) -> dict[str, str]:
        found = {name: [v for v in known.get(name, []) if apt.matches(v, self._packages[name])] for name in names}
        return {name: versions[0] for name, versions in found.items() if versions}

    def _known(self, names: list[str]) -> dict[str, list[str]]:
        _code, output, _error = self._module.run_command(
            ["apt-cache", *self._elsewhere, "madison", *names], environ_update=apt.ENVIRONMENT
        )
        return apt.parse_madison(output)

    def _is_older(self, version: str, than: str) -> bool:
        return self._module.run_command(["dpkg", "--compare-versions", version, "lt", than])[0] == 0

    def _hold(self) -> None:
        held = {name for name, package in self._installed().items() if package.held}
        loose = [name for name, wanted in self._packages.items() if wanted != apt.ANY and name not in held]
        if not loose:
            return
        if not self._module.check_mode:
            self._run(["apt-mark", "hold", *loose])
        self.actions.append(f"hold {' '.join(loose)}")

    def _run(self, argv: list[str]) -> None:
        try:
            apt.run(self._module, argv, self._patience)
        except ChangeFailed as error:
            problem = errors.explain(" ".join(argv[:2]), str(error), sources.read())
            raise ChangeFailed(str(replace(problem, host="this host"))) from error


def main() -> None:
    module = AnsibleModule(
        argument_spec={
            "name": {"type": "str", "required": True},
            "url": {"type": "str", "required": True},
            "key": {"type": "str", "required": True, "no_log": False},
            "packages": {"type": "dict", "required": True},
            "downgrade": {"type": "bool", "default": False},
            "download_to": {"type": "path"},
            "timeout_seconds": {"type": "int", "default": 300},
        },
        supports_check_mode=True,
    )
    packages = Packages(module)
    try:
        packages.bring_about()
    except (ChangeFailed, OSError) as error:
        fail(module, str(error), actions=packages.actions)
    module.exit_json(changed=bool(packages.actions), actions=packages.actions, diff=packages.diffs)


if __name__ == "__main__":
    main()

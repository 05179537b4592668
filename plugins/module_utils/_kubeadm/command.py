# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Run kubeadm. Configuration and secrets are passed in memory, and its output is returned without secrets."""

from __future__ import annotations

import contextlib
import fcntl
import functools
import os
import time
from collections.abc import Iterable, Iterator
from typing import TYPE_CHECKING, Any

from .._common import versions
from .._common.changes import difference
from .._common.constants import MANIFESTS
from .._common.files import secret_file
from .._common.problems import Failure
from .._common.proxy import without_proxy
from . import config as kubeadm_config

if TYPE_CHECKING:  # the timer for certificates imports this file without Ansible
    from ansible.module_utils.basic import AnsibleModule

LOCK = "/run/kubeadm-ha.lock"

# Preflight checks of kubeadm that fail after an interrupted kubeadm, apart from the one for etcd's data.
OWN_REMAINS = (
    "FileAvailable--etc-kubernetes-manifests-kube-apiserver.yaml",
    "FileAvailable--etc-kubernetes-manifests-kube-controller-manager.yaml",
    "FileAvailable--etc-kubernetes-manifests-kube-scheduler.yaml",
    "FileAvailable--etc-kubernetes-manifests-etcd.yaml",
    "Port-6443",
    "Port-10250",
    "Port-10257",
    "Port-10259",
    "Port-2379",
    "Port-2380",
)


def own_remains(etcd_data_dir: str) -> list[str]:
    """Preflight checks that fail because of the files and processes of an interrupted kubeadm."""
    return [f"DirAvailable-{etcd_data_dir.replace('/', '-')}", *OWN_REMAINS]


class KubeadmFailed(Failure):
    """kubeadm has failed or cannot run. The message may end with its output. ``errors`` is its standard error."""

    def __init__(self, message: str, errors: str = "") -> None:
        super().__init__(message)
        self.errors = errors


@contextlib.contextmanager
def alone(check_mode: bool, patience: float = 900.0, path: str | None = None) -> Iterator[int | None]:
    """Hold the lock for kubeadm on this host. The caller must read the host's state under this lock.

    If the controller is killed, kubeadm continues to run. It has inherited the descriptor, so it still holds the lock,
    and the next run waits until it ends. ``path`` is the lock of another program.

    Yields:
        The descriptor that kubeadm must inherit, or None in check mode.

    Raises:
        KubeadmFailed: another run still holds the lock after these seconds.
    """
    if check_mode:
        yield None
        return
    descriptor = os.open(path or LOCK, os.O_CREAT | os.O_RDWR, 0o600)
    deadline = time.monotonic() + patience
    try:
        while True:
            try:
                fcntl.flock(descriptor, fcntl.LOCK_EX | fcntl.LOCK_NB)
                break
            except BlockingIOError:
                if time.monotonic() > deadline:
                    raise KubeadmFailed(
                        f"{path or LOCK}: found it locked by another run for {patience:.0f} s, expected it unlocked "
                        "[KubeadmRunning]. Wait until that process ends, or end it. fuser shows its id."
                    ) from None
                time.sleep(0.5)
        yield descriptor
    finally:
        os.close(descriptor)


class Kubeadm:
    """The kubeadm of this host.

    Args:
        module: runs the commands.
        lock: the descriptor from ``alone``, for commands that change this host.
    """

    def __init__(self, module: AnsibleModule, lock: int | None = None, path: str = "kubeadm") -> None:
        self._module = module
        self._wrapper: list[str] = []
        self._inherited = () if lock is None else (lock,)
        self.path = module.get_bin_path(path, opt_dirs=["/usr/local/bin", "/opt/bin"]) or path

    @property
    def installed(self) -> bool:
        return os.access(self.path, os.X_OK)

    @functools.cached_property
    def version(self) -> versions.Version:
        """The version that it reports."""
        text = self.run(["version", "-o", "short"])
        try:
            return versions.parse(text)
        except ValueError as error:
            raise KubeadmFailed(f"{self.path} version: {error}") from error

    def run(self, argv: list[str], *, config: str | None = None, secrets: Iterable[str] = ()) -> str:
        """Run kubeadm and return its standard output.

        Args:
            argv: everything after the program's name.
            config: the content for --config. It is passed in memory, because it may contain secrets.
            secrets: texts to remove from the output and from errors.

        Raises:
            KubeadmFailed: exit code other than 0.
        """
        if config is None:
            return self._run(argv, self._inherited, secrets)
        with secret_file(config) as (path, descriptor):
            return self._run([*argv, f"--config={path}"], (descriptor, *self._inherited), secrets)

    @contextlib.contextmanager
    def manifests_in(self, folder: str) -> Iterator[None]:
        """In this block, kubeadm sees this folder in the place of the manifests. Older versions have no dry run."""
        script = 'mount --bind "$1" "$2" && shift 2 && exec "$@"'
        self._wrapper = ["unshare", "--mount", "sh", "-c", script, "sh", folder, MANIFESTS]
        try:
            yield
        finally:
            self._wrapper = []

    def _run(self, argv: list[str], descriptors: tuple[int, ...], secrets: Iterable[str]) -> str:
        if not self.installed:
            raise KubeadmFailed(
                "kubeadm: found no program, expected it in the PATH, /usr/local/bin or /opt/bin [MissingProgram]. "
                "Install it first."
            )
        # kubeadm calls crictl and kubelet by name. Their folder may not be in the PATH of an SSH session.
        path = ":".join([os.path.dirname(self.path), os.environ.get("PATH", ""), "/usr/sbin:/sbin"])
        code, output, error = self._module.run_command(
            [*self._wrapper, self.path, *argv], pass_fds=descriptors, environ_update={"PATH": path, **without_proxy()}
        )
        for secret in secrets:
            output, error = output.replace(secret, "********"), error.replace(secret, "********")
        if code != 0:
            last = "\n".join([*output.strip().splitlines()[-5:], *error.strip().splitlines()[-20:]])
            raise KubeadmFailed(
                f"kubeadm {' '.join(argv[:2])}: found exit code {code}, expected 0 [KubeadmFailed]. "
                f"Its output ends with:\n{last}",
                error,
            )
        return output


def flags(*, skip_phases: Iterable[str] = (), ignore_preflight_errors: Iterable[str] = ()) -> list[str]:
    """Arguments that every version accepts together with --config."""
    arguments = []
    for name, values in (("skip-phases", skip_phases), ("ignore-preflight-errors", ignore_preflight_errors)):
        joined = ",".join(values)
        if joined:
            arguments.append(f"--{name}={joined}")
    return arguments


def shown(command: str, documents: list[dict[str, Any]]) -> dict[str, str]:
    """The configuration of a command for diff mode, without secrets."""

    def withhold(value: Any) -> Any:
        if isinstance(value, dict):
            return {
                key: "********" if key in kubeadm_config.SECRET_FIELDS else withhold(item)
                for key, item in value.items()
            }
        return [withhold(item) for item in value] if isinstance(value, list) else value

    return difference(command, "", kubeadm_config.dump([withhold(document) for document in documents]))

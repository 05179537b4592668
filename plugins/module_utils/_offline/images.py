# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Images of a bundle on a host.

The kubelet deletes unused images when the disk fills, and nothing could pull them again. containerd protects images
with a label from 1.6.22 and 1.7.3 on, but Debian 12 has 1.6.20. So the host also keeps each archive, and a timer
imports what is missing.
"""

from __future__ import annotations

import contextlib
import glob
import os
import shlex
from collections.abc import Iterator, Mapping, Sequence
from typing import Any

from ansible.module_utils.basic import AnsibleModule

from .._common.changes import Change, ChangeFailed, file_change
from .._common.files import WRITTEN, read_text, write_atomic
from .._runtime import runtime_releases
from .._system import platforms, systemd

FOLDER = "/var/lib/kubeadm.ha/images"
"""It has KEY.tar for each image, and KEY.names with its names. The last name has the digest."""
SERVICE, TIMER = "kubeadm-ha-images.service", "kubeadm-ha-images.timer"
PROGRAM = f"{FOLDER}/restore"
_UNITS = "/etc/systemd/system"
_PIN = "io.cri-containerd.pinned"

_RESTORE = """#!/bin/sh
{written} It imports the images of the bundle that containerd lacks.
images() {{ {ctr} images "$@"; }}
present=$(images list --quiet) || exit
for names in {folder}/*.names; do
    [ -e "$names" ] && printf '%s\\n' "$present" | grep -qvxFf - "$names" || continue
    images import "${{names%.names}}.tar" || images import {platform} "${{names%.names}}.tar" || failed=1
    while read -r name; do images label "$name" {pin}=pinned >/dev/null || failed=1; done <"$names"
done
exit "${{failed:-0}}"
"""
_FILES = {
    f"{_UNITS}/{SERVICE}": f"""{WRITTEN}
[Unit]
Description=Import missing images of the bundle
After=containerd.service
Before=kubelet.service

[Service]
Type=oneshot
Environment=PATH={runtime_releases.PATH}
ExecStart=/bin/sh {PROGRAM}
TimeoutStartSec=15min
LogLevelMax=notice
SyslogLevel=notice

[Install]
WantedBy=multi-user.target
""",
    f"{_UNITS}/{TIMER}": f"""{WRITTEN}
[Timer]
OnActiveSec=1min
OnUnitInactiveSec=1min
AccuracySec=5s

[Install]
WantedBy=timers.target
""",
}


def held() -> dict[str, str]:
    """Return the digest of each image that this host keeps, by key."""
    texts = {os.path.basename(path)[: -len(".names")]: read_text(path) for path in glob.glob(f"{FOLDER}/*.names")}
    complete = {key: text for key, text in texts.items() if text and os.path.exists(f"{FOLDER}/{key}.tar")}
    return {key: text.strip().rpartition("@")[2] for key, text in complete.items()}


def is_guarded(module: AnsibleModule) -> bool:
    """Return whether the timer runs, also after a reboot, and its last import has succeeded."""
    timer = systemd.show(module.run_command, TIMER)
    has_failed = module.run_command(["systemctl", "is-failed", "--quiet", SERVICE])[0] == 0
    return timer.active and timer.enabled and os.path.exists(PROGRAM) and not has_failed


class Images:
    """The images in the containerd at this socket."""

    def __init__(self, module: AnsibleModule, socket: str) -> None:
        self._module = module
        self._ctr = ["ctr", f"--address={socket}", "--namespace=k8s.io"]
        # Without it, containerd 1 also wants 386 on amd64, and arm on arm64. It is the second attempt, because it
        # excludes other variants of the processor.
        self._platform = f"--platform=linux/{platforms.architecture()}"

    def keep(self, image: Mapping[str, Any]) -> bool:
        """Keep an image from its archive, or from containerd if it has it. Return False without both."""
        archive, names = f"{FOLDER}/{image['key']}.tar", image["names"]
        os.makedirs(FOLDER, mode=0o700, exist_ok=True)
        with contextlib.suppress(FileNotFoundError):
            os.unlink(f"{FOLDER}/{image['key']}.names")
        if image["archive"]:
            if (checksum := self._module.sha256(image["archive"])) != image["sha256"]:
                raise ChangeFailed(
                    f"image {names[0]}: found SHA-256 {checksum} on this host, expected {image['sha256']} [Checksum]. "
                    "Check the bundle and the free space, and run again."
                )
            self._module.atomic_move(image["archive"], archive)
            os.chown(archive, 0, 0)
            if self._run(*self._ctr, "images", "import", archive)[0] != 0:
                self._images("import", self._platform, archive)
        elif self._has(names):
            if self._run(*self._ctr, "images", "export", archive, *names)[0] != 0:  # its layers were discarded
                return False
        else:
            return False
        with open(archive, "rb") as file:
            os.fsync(file.fileno())
        for name in names:
            self._images("label", name, f"{_PIN}=pinned")
        write_atomic(f"{FOLDER}/{image['key']}.names", "".join(f"{name}\n" for name in names).encode(), 0o600)
        return True

    def _has(self, names: Sequence[str]) -> bool:
        filters = [f'name=="{name}"' for name in names]
        rows = [line.split() for line in self._images("list", *filters).splitlines()[1:]]
        return {(row[0], row[2]) for row in rows} == {(name, names[-1].rpartition("@")[2]) for name in names}

    def release(self, key: str) -> None:
        """Let the kubelet delete an image when it needs the space. It stays if another one has the same name."""
        names = (read_text(f"{FOLDER}/{key}.names") or "").split()
        shared_names = {
            name
            for other_key in held()
            if other_key != key
            for name in (read_text(f"{FOLDER}/{other_key}.names") or "").split()
        }
        for name in {*names} - shared_names:
            self._run(*self._ctr, "images", "label", name, f"{_PIN}=")  # it fails if the image is gone
        for suffix in ("names", "tar"):
            with contextlib.suppress(FileNotFoundError):
                os.unlink(f"{FOLDER}/{key}.{suffix}")

    def guard(self) -> Iterator[Change]:
        """Yield the changes that start the timer."""
        program = _RESTORE.format(
            written=WRITTEN, ctr=shlex.join(self._ctr), folder=FOLDER, pin=_PIN, platform=self._platform
        )
        files = [
            change for path, text in {PROGRAM: program, **_FILES}.items() for change in file_change(path, text, 0o644)
        ]
        yield from files
        if files or not is_guarded(self._module):
            yield Change(TIMER, "stopped", "started", self._start)

    def _start(self) -> None:
        self._succeed("systemctl", "enable", SERVICE, TIMER)
        self._succeed("systemctl", "start", TIMER)
        self._run("systemctl", "reset-failed", SERVICE)

    def restore(self) -> list[str]:
        """Import the kept images that containerd lacks now. Drop damaged archives, and return their keys."""
        if self._run("sh", PROGRAM)[0] == 0:
            return []
        present = {*self._images("list", "--quiet").split()}
        lost = [key for key in held() if not {*(read_text(f"{FOLDER}/{key}.names") or "").split()} <= present]
        for key in lost:
            self.release(key)
        return lost

    def removal(self) -> Iterator[Change]:
        """Yield the removal of the timer and the archives. The images stay in containerd."""
        if any(map(os.path.exists, (*_FILES, FOLDER))):
            yield Change("images of the bundle", "kept", "no longer protected", self._remove)

    def _remove(self) -> None:
        self._run("systemctl", "disable", "--now", TIMER, SERVICE)
        for key in held():
            self.release(key)
        for path in (*_FILES, *glob.glob(f"{FOLDER}/*"), *glob.glob(f"{FOLDER}/.*")):
            with contextlib.suppress(FileNotFoundError):
                os.unlink(path)
        self._succeed("systemctl", "daemon-reload")
        with contextlib.suppress(FileNotFoundError):
            os.rmdir(FOLDER)

    def _images(self, *argv: str) -> str:
        return self._succeed(*self._ctr, "images", *argv)

    def _succeed(self, *argv: str) -> str:
        code, output, error = self._run(*argv)
        if code != 0:
            last = (error.strip().splitlines() or [f"exit code {code}"])[-1]
            raise ChangeFailed(
                f"{shlex.join(argv)}: found an error ({last}), expected the images of the bundle [ImagePull]. "
                "Check containerd and the free space, and run again."
            )
        return output

    def _run(self, *argv: str) -> tuple[int, str, str]:
        code, output, error = self._module.run_command(["env", f"PATH={runtime_releases.PATH}", *argv])
        return code, output, error

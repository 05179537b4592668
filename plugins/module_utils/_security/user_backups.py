# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Finds the scheduled jobs with which the user backs up etcd. Such a backup has no key for encrypted Secrets."""

from __future__ import annotations

import contextlib
import glob
import json
import os
import re
from collections.abc import Iterator

from .._kubernetes.client import KubeApi

_CRON_FILES = ("/etc/crontab", "/etc/cron.*/*", "/var/spool/cron/*", "/var/spool/cron/crontabs/*")
_TIMERS = ("/etc/systemd/system/*.timer", "/etc/systemd/system/*.wants/*.timer")
_OWN_PREFIX = "kubeadm-ha-"
_COPIES = re.compile(r"snapshot|backup|\b(tar|rsync|restic|borg)\b", re.IGNORECASE)
_PATH = re.compile(r"/[\w./-]+")
_LONGEST_SCRIPT = 1 << 16


def on_host(root: str = "") -> list[str]:
    """Return the files of cron and the services of timers that back up etcd, themselves or with a script."""
    cron_files = {path for pattern in _CRON_FILES for path in glob.glob(root + pattern)}
    return [path for path in sorted({*cron_files, *_services_of_timers(root)}) if _backs_up_etcd(_with_scripts(path))]


def in_cluster(api: KubeApi) -> list[str]:
    """Return the CronJobs that back up etcd.

    Raises:
        RequestFailed: the API server does not answer.
    """
    return [
        "CronJob {namespace}/{name}".format(**job["metadata"])
        for job in api.each("/apis/batch/v1/cronjobs")
        if _backs_up_etcd(json.dumps([job["metadata"]["name"], job["spec"]["jobTemplate"].get("spec")]))
    ]


def _backs_up_etcd(text: str) -> bool:
    return "etcd" in text.lower() and bool(_COPIES.search(text))


def _services_of_timers(root: str) -> Iterator[str]:
    for timer in {os.path.realpath(path) for pattern in _TIMERS for path in glob.glob(root + pattern)}:
        folder, name = os.path.split(timer)
        if not name.startswith(_OWN_PREFIX):
            unit = re.search(r"(?m)^Unit=(\S+)", _beginning(timer))
            yield os.path.join(folder, unit[1] if unit else name.replace(".timer", ".service"))


def _with_scripts(path: str) -> str:
    """Return the commands in a file, and those in the scripts that it names."""
    commands = _without_comments(_beginning(path))
    scripts = (text for text in map(_beginning, _PATH.findall(commands)) if text.startswith("#!"))
    return "\n".join([commands, *map(_without_comments, scripts)])


def _without_comments(text: str) -> str:
    return re.sub(r"(?m)^\s*#.*", "", text)


def _beginning(path: str) -> str:
    if os.path.isfile(path) and not path.startswith(("/proc/", "/sys/")):
        with contextlib.suppress(OSError), open(path, encoding="utf-8", errors="replace") as file:
            return file.read(_LONGEST_SCRIPT)
    return ""

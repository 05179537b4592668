# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The line of a log that tells why a program has stopped."""

from __future__ import annotations

import glob
import os
import re

from .._common import constants
from .._host import pod_logs

_LONGEST = 300
_READ = 64 * 1024
# Fatal errors, then other errors, in the forms of klog, cobra, zap, CoreDNS, Calico, Cilium and Go's runtime.
_KINDS = (
    re.compile(r'^(F\d{4} |Error: |panic: |fatal error: |\[FATAL])|"level":"(fatal|panic)"|"command failed"'),
    re.compile(r"\[(FATAL|PANIC)]\[|\blevel=(fatal|panic)\b"),
    re.compile(r'^(E\d{4} |\[ERROR])|"level":"error"|\[ERROR]\[|\blevel=error\b'),
)
_NOISE = re.compile(r'^[EFIW]\d{4} [\d:.]+ +\d+ \S+] |"(ts|caller|stacktrace)":"[^"]*",?')


def decisive(log: str) -> str:
    """The last fatal error, or else the last error, or else the last line. A usage or a stack trace may follow it."""
    return last_error(log) or _shortened(log.strip().rpartition("\n")[2])


def last_error(log: str) -> str:
    """The last fatal error, or else the last error, or else nothing."""
    lines = log.splitlines()
    return _shortened(next((line for kind in _KINDS for line in reversed(lines) if kind.search(line)), ""))


def _shortened(line: str) -> str:
    return _NOISE.sub("", line).strip()[:_LONGEST]


def of_static_pod(pod: str, folder: str = constants.POD_LOGS) -> str:
    """``decisive`` for the newest log of a static pod that is not empty."""
    try:
        for path in sorted(glob.glob(f"{folder}/kube-system_{pod}-*/{pod}/*.log"), key=os.path.getmtime, reverse=True):
            with open(path, "rb") as file:
                file.seek(max(0, os.path.getsize(path) - _READ))
                if text := file.read().decode(errors="replace"):
                    return decisive(pod_logs.words(text, len(text)))
    except OSError:  # the kubelet removes old logs
        pass
    return ""

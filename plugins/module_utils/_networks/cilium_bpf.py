# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The BPF programs of Cilium, which keep working after its pods have ended.

Without kube-proxy, they translate the addresses of Services. The next cluster on the host would reach the former pods.
"""

from __future__ import annotations

import functools
import glob
import os
import platform
import re
import shutil
from collections.abc import Iterator, Sequence

from .._common.changes import Change
from .._common.files import find_program
from .._system.commands import Runner, output_of

LINKS = "/sys/fs/bpf/cilium"
MAPS = "/sys/fs/bpf/tc/globals/cilium_*"

_FILTER = re.compile(r"protocol (\S+) pref (\d+) bpf .*handle (\S+) (?:cil_|cilium|bpf_(?:netdev|network|host)\S*\.o)")


def pins() -> list[str]:
    """Return the paths that keep its programs and maps in the kernel."""
    links = [os.path.join(folder, name) for folder, _folders, names in os.walk(LINKS) for name in names]
    return sorted([*links, *glob.glob(MAPS)])


def removal(run: Runner) -> Iterator[Change]:
    """Yield the changes that remove Cilium's programs, and then its maps.

    A program that has lost its maps would drop the packets of the host, also those of SSH.
    """
    if os.path.isdir(LINKS):
        yield Change(f"BPF links in {LINKS}", "there", "removed", lambda: shutil.rmtree(LINKS))
    maps = sorted(glob.glob(MAPS))
    if maps and not _why_maps_stay(run):
        yield Change(f"BPF maps {MAPS}", "\n".join(maps), "", functools.partial(_remove_maps, run))


def not_removable(run: Runner) -> list[str]:
    """Return what ``removal`` leaves, with the advice. The next plan finds these maps, too."""
    if glob.glob(MAPS) and (reason := _why_maps_stay(run)):
        return [f"{MAPS}: {reason}; reboot this host before it joins a cluster"]
    return []


def _why_maps_stay(run: Runner) -> str:
    if not find_program("tc"):
        return "their removal needs the program tc"
    if [int(number) for number in re.findall(r"\d+", platform.release())[:2]] < [5, 7]:
        return "before Linux 5.7, Cilium's programs for sockets have no links"
    if " xdp" in output_of(run, "ip", "-oneline", "link"):
        return "an XDP program may still use them"
    return ""


def _remove_maps(run: Runner) -> None:
    for interface in _interfaces_with_filters(run):
        for direction in ("ingress", "egress"):
            _remove_filters(run, ("dev", interface, direction))
    for path in glob.glob(MAPS):
        os.unlink(path)


def _interfaces_with_filters(run: Runner) -> list[str]:
    return re.findall(r"(?m)^qdisc clsact \S+ dev (\S+)", output_of(run, "tc", "qdisc", "show"))


def _remove_filters(run: Runner, place: Sequence[str]) -> None:
    """Delete Cilium's tc filters. Before Linux 6.6, a program on an interface is such a filter, which has no link."""
    for protocol, priority, handle in _FILTER.findall(output_of(run, "tc", "filter", "show", *place)):
        selector = ("protocol", protocol, "pref", priority, "handle", handle, "bpf")
        output_of(run, "tc", "filter", "delete", *place, *selector)

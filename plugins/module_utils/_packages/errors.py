# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Errors of apt and dnf as messages with a code, the file of the source, and a remedy. Pure."""

from __future__ import annotations

import re
from collections.abc import Mapping
from typing import NamedTuple

from .._common.problems import Problem, without_secrets
from . import apt, sources

_SHOWN_LINES = 10
# Progress, and warnings about sources that work.
_NOISE = re.compile(r"N: |(Hit|Get|Ign):\d|W: .*(legacy trusted\.gpg|configured multiple times|unsandboxed|weak algo)")


class Cause(NamedTuple):
    pattern: str
    code: str
    expected: str
    action: str


# The first match counts. A full disk, for example, also makes downloads and signatures fail.
CAUSES = (
    Cause(
        r"No space left on device|enough free space|more space (needed )?on",
        "DiskSpace",
        "space for the packages",
        "Free some space on the host.",
    ),
    Cause(
        rf"{apt.LOCKED.pattern}|Failed to lock apt|lockfile is held",
        "PackageFailed",
        "no other process that installs packages",
        "Wait until it has ended. Do not delete the lock.",
    ),
    Cause(
        r"dpkg was interrupted",
        "InterruptedPackages",
        "no interrupted installation",
        "Run `dpkg --configure -a` on the host.",
    ),
    Cause(
        r"Malformed (entry|line|stanza)|is not known on (line|stanza)|Conflicting values set|Parsing file",
        "PackageRepository",
        "valid entries that agree with each other",
        "Correct the entry that the error names.",
    ),
    Cause(
        r"is not valid yet|Release file .* is expired",
        "PackageRepository",
        "an index that is valid now",
        "Check the clock of the host. If it is right, use a mirror that is up to date.",
    ),
    Cause(
        r"changed its '\w+' value",
        "PackageRepository",
        "the same release as before",
        "If you expect this change, run `apt-get update --allow-releaseinfo-change` on the host.",
    ),
    Cause(
        r"NO_PUBKEY|EXPKEYSIG|Missing key|GPG (error|signature|check)|signature verification",
        "PackageRepository",
        "a valid signature",
        "Install the present key of this source, or disable the source if the host does not need it.",
    ),
    Cause(
        r"Failed to (fetch|download|update apt cache)|a Release file|is not signed|valid baseurl",
        "PackageRepository",
        "a source that answers",
        "Check the URL, the login and cluster_proxy. If the source was shut down, replace or disable it.",
    ),
    Cause(
        r"No package .*available|installation candidate|Unable to locate package|No match for argument",
        "MissingPackage",
        "a source that has the package",
        "Enable the repositories of the distribution, or choose a version that they have.",
    ),
    Cause(
        r"[Uu]nmet dependencies|held broken packages|remove is disabled|Depsolve Error",
        "PackageFailed",
        "packages that fit the installed ones",
        "Update or remove the package that conflicts.",
    ),
)
_OTHER = Cause("", "PackageFailed", "none", "Correct the cause. See also /var/log/apt/term.log or /var/log/dnf.log.")


def explain(subject: str, output: str, files: Mapping[str, str]) -> Problem:
    """Return the problem behind the output of a failed command, without the name of the host.

    Args:
        subject: what has failed. The files of sources replace it, if the error is about some.
        output: of apt, dnf or their modules.
        files: see ``sources.read``.
    """
    lines = [*dict.fromkeys(line.strip() for line in output.splitlines() if line.strip() and not _NOISE.match(line))]
    error = "\n".join(lines)
    cause = next((cause for cause in CAUSES if re.search(cause.pattern, error)), _OTHER)
    if cause.code == "PackageRepository" and (paths := sources.named_in(error, files)):
        subject = f"package source in {', '.join(paths)}"
    found = f"an error ({without_secrets(' '.join(lines[-_SHOWN_LINES:]))})"
    return Problem("", subject, found, cause.expected, f"{cause.action} Then run the same command again.", cause.code)

# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Asks the servers from which this host has to download programs."""

from __future__ import annotations

import os
import shutil
from collections.abc import Mapping
from concurrent.futures import ThreadPoolExecutor
from http.client import HTTPException
from urllib.error import HTTPError
from urllib.request import Request, build_opener

from .._runtime import runtime_releases
from .._system import platforms

_TIMEOUT_SECONDS = 5
# With other statuses, the download may still work: it tries again, and can log in.
_REFUSED = (403, 404, 407, 410)


def unavailable(programs: Mapping[str, str]) -> dict[str, str]:
    """Programs that do not exist, and whose download is not available.

    Args:
        programs: paths, each with the URL of a file that its installation needs. Only URLs of HTTP are asked.
            A relative path stands for a program of this name in any of the usual folders.

    Returns:
        By path, the server and the reason.
    """
    lacking = {path: url for path, url in programs.items() if url.startswith("http") and not _exists(path)}
    lacking = {path: platforms.for_this_host(url) for path, url in lacking.items()}
    urls = {*lacking.values()}
    with ThreadPoolExecutor() as pool:
        failures = dict(zip(urls, pool.map(_failure, urls)))
    return {path: f"{url} ({failures[url]})" for path, url in lacking.items() if failures[url]}


def _exists(path: str) -> bool:
    if os.path.isabs(path):
        return os.path.exists(path)
    return shutil.which(os.path.basename(path), path=runtime_releases.PATH) is not None


def _failure(url: str) -> str:
    try:
        # Not HEAD, which the signed URLs behind redirects can refuse. The content is not read.
        build_opener().open(Request(url, headers={"User-Agent": "ansible-httpget"}), timeout=_TIMEOUT_SECONDS).close()
    except HTTPError as error:
        has_login = os.path.exists(os.environ.get("NETRC") or os.path.expanduser("~/.netrc"))
        return f"status {error.code}" if error.code in _REFUSED and not has_login else ""
    except (OSError, HTTPException, ValueError) as error:
        return str(getattr(error, "reason", error))
    return ""

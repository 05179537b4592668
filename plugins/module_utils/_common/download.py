# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Download a file, with retries."""

from __future__ import annotations

import contextlib
import errno
import functools
import shutil
import ssl
import time
from http.client import HTTPException
from typing import Any
from urllib.error import HTTPError

from ansible.module_utils.urls import Request

ERRORS = (OSError, HTTPException, ValueError)
_ATTEMPTS = 3


@functools.cache
def tls_context() -> ssl.SSLContext:
    """Return the context for downloads on hosts. It trusts the system's CAs, as ``download_check`` does.

    Ansible's own context loads them a second time as DER, which fails with some versions of Python and OpenSSL.
    Source: python/cpython#151504.
    """
    return ssl.create_default_context()


def save(url: str, path: str, pause: float, **options: Any) -> None:
    """Download the URL to the path, or raise the last of the ``ERRORS``.

    The pause grows with each attempt. ``Request.open`` gets the options.
    """
    for attempt in range(1, _ATTEMPTS + 1):
        try:
            answer = Request().open("GET", url, http_agent="ansible-httpget", **options)
            with contextlib.closing(answer), open(path, "wb") as file:
                shutil.copyfileobj(answer, file, 1 << 20)
                if getattr(answer, "length", None):  # Python does not report a connection that ends too early
                    raise HTTPException("an incomplete answer")
            return
        except ERRORS as error:
            is_refused = isinstance(error, HTTPError) and error.code < 500 and error.code != 429
            if is_refused or attempt == _ATTEMPTS or getattr(error, "errno", None) == errno.ENOSPC:
                raise
            time.sleep(pause * attempt)

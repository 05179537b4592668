# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Removes the data of an interrupted first start of etcd, so that the member can start again.

After a power cut between the first two writes of its log, a member cannot elect a leader. In a new cluster, no other
member contacts it, so it would wait forever.
"""

from __future__ import annotations

import contextlib
import os
import shutil

from .._common import constants
from .._etcd import data_dir as etcd_data
from . import stopped_pods

INTERRUPTED = ".interrupted"
"""The suffix of files that an interruption left incomplete, once they are renamed."""

_STOP_SECONDS = 60.0


def put_aside(host: str, data_dir: str) -> bool:
    """Stop the member and rename its data, unless it has recorded its cluster. Return whether the data was renamed.

    The manifest is removed, and the caller writes a new one. Data of earlier attempts is empty, and is deleted.

    Raises:
        Refusal: it cannot be stopped.
    """
    with contextlib.suppress(FileNotFoundError):
        os.unlink(constants.ETCD_MANIFEST)
    stopped_pods.end(host, [stopped_pods.ETCD], _STOP_SECONDS, data_dir=data_dir)
    if not etcd_data.is_half_started(data_dir):
        return False
    member = f"{data_dir}/member"
    shutil.rmtree(f"{member}{INTERRUPTED}", ignore_errors=True)
    os.rename(member, f"{member}{INTERRUPTED}")
    return True

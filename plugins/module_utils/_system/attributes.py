# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The attributes with which a file or a folder resists even root."""

from __future__ import annotations

import fcntl
import os
import struct

# FS_IOC_GETFLAGS, FS_IMMUTABLE_FL and FS_APPEND_FL of linux/fs.h; see ioctl_iflags(2).
_GET_FLAGS = 0x80086601
_FLAGS = {"i": 0x10, "a": 0x20}
NAMES = {"i": "immutable", "a": "append-only"}


def protecting(path: str) -> list[str]:
    """Return the letters that chattr has for them."""
    if os.path.islink(path) or not (os.path.isfile(path) or os.path.isdir(path)):
        return []
    try:
        flags = _flags_of(path)
    except OSError:  # the file system has no such attributes; that of BPF does not even open its files
        return []
    return [letter for letter, flag in _FLAGS.items() if flags & flag]


def _flags_of(path: str) -> int:
    descriptor = os.open(path, os.O_RDONLY | os.O_NONBLOCK)
    try:
        return int(struct.unpack_from("i", fcntl.ioctl(descriptor, _GET_FLAGS, bytes(8)))[0])
    finally:
        os.close(descriptor)

# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What the tasks of a run know of each other.

Each task runs in a process of its own, and a task that fails can set no variable. So they share files in the temporary
folder that Ansible creates for a run, and deletes at its end.
"""

from __future__ import annotations

import json
import os
from pathlib import Path
from typing import Any

from ansible import constants


def folder() -> Path:
    return Path(constants.DEFAULT_LOCAL_TMP) / "kubeadm.ha"


def read(name: str = "run") -> dict[str, Any]:
    try:
        return dict(json.loads((folder() / name).read_text()))
    except OSError:
        return {}


def write(name: str = "run", /, **values: Any) -> None:
    folder().mkdir(exist_ok=True)
    (new := folder() / f"new-{os.getpid()}").write_text(json.dumps(values))
    new.replace(folder() / name)


def add(**values: Any) -> None:
    write(**read() | values)

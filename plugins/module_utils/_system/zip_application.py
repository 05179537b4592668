# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Programs that are made of the code of this collection, and that run on a host without Ansible."""

from __future__ import annotations

import inspect
import io
import os
import sys
import zipfile
from pathlib import Path
from types import ModuleType

from .._common import yaml_library
from .._common.changes import difference
from .._common.files import write_atomic
from . import systemd


def build(main: ModuleType) -> bytes:
    """Return a zip application of the files that this process has imported from the collection, without their times.

    It has PyYAML, too, because the host may have no package with it.
    """
    root = __name__.rsplit(".", 2)[0]
    entry = main.__name__.replace(root, "kubeadm_ha")
    sources = {"__main__.py": f"from {entry} import main\nraise SystemExit(main())\n"}
    sources |= {f"yaml/{name}": source for name, source in yaml_library.sources().items()}
    for name, module in [*sys.modules.items()]:
        if f"{name}.".startswith(f"{root}."):
            path = name.replace(root, "kubeadm_ha").replace(".", "/")
            if hasattr(module, "__path__"):
                sources[f"{path}/__init__.py"] = ""
            else:
                sources[f"{path}.py"] = inspect.getsource(module)
    file = io.BytesIO()
    file.write(f"#!{sys.executable} -I\n".encode())
    with zipfile.ZipFile(file, "w") as application:
        for path, source in sorted(sources.items()):
            application.writestr(zipfile.ZipInfo(path), source)
    return file.getvalue()


def install(service: systemd.Service, path: str, main: ModuleType, *, check_mode: bool) -> None:
    content = build(main)
    if not os.access(path, os.X_OK) or Path(path).read_bytes() != content:
        service.actions.append(f"write {path}")
        service.diffs.append(difference(path, "", "the program of this version of kubeadm.ha"))
        if not check_mode:
            write_atomic(path, content, 0o700)
